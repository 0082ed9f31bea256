// SPDX-License-Identifier: MIT
// Splits a fuzz target's input into lines and words.
#ifndef TESTS_FUZZ_INPUT_LINES_H
#define TESTS_FUZZ_INPUT_LINES_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct span {
    const uint8_t *bytes;
    size_t len;
};

// Removes the bytes up to the next `separator` from `rest`, and returns them without it.
static inline struct span span_take(struct span *rest, char separator)
{
    const uint8_t *end = memchr(rest->bytes, separator, rest->len);
    const struct span part = {rest->bytes, end != NULL ? (size_t)(end - rest->bytes) : rest->len};
    const size_t used = part.len + (end != NULL);

    rest->bytes += used;
    rest->len -= used;
    return part;
}

// Removes the first byte, and returns it. Returns 0 if there is none.
static inline uint8_t span_take_byte(struct span *rest)
{
    if (rest->len == 0) {
        return 0;
    }
    rest->len--;
    return *rest->bytes++;
}

// Returns a copy of the exact size, so that a sanitizer sees a read past its end. The caller frees
// the copy, as it does that of span_text().
static inline uint8_t *span_copy(struct span span)
{
    uint8_t *copy = malloc(span.len > 0 ? span.len : 1);
    assert(copy != NULL);
    return memcpy(copy, span.bytes, span.len);
}

// Returns a copy with a NUL at its end.
static inline char *span_text(struct span span)
{
    char *text = calloc(span.len + 1, 1);
    assert(text != NULL);
    return memcpy(text, span.bytes, span.len);
}

#endif
