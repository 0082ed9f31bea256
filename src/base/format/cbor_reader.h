// SPDX-License-Identifier: MIT
// Reads CBOR one item at a time with libcbor's stream decoder, without allocation. The caller
// applies its own rules: valid UTF-8, finite floats, shortest encoding, nesting depth.
#ifndef BASE_FORMAT_CBOR_READER_H
#define BASE_FORMAT_CBOR_READER_H

#include <cbor.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum token_kind {
    TOKEN_UINT,
    TOKEN_NINT,
    TOKEN_FLOAT,
    TOKEN_BYTES,
    TOKEN_TEXT,
    TOKEN_ARRAY,
    TOKEN_MAP,
    TOKEN_BOOL,
    TOKEN_NULL,
    TOKEN_UNSUPPORTED // an indefinite length, a break, a tag, or `undefined`
};

// A scalar, a string, or the header of an array or map, whose elements follow as separate tokens.
// Reading a token sets `kind` and the fields of that kind only.
struct cbor_token {
    enum token_kind kind;
    uint64_t number;      // an integer (TOKEN_NINT means -1 - number), or an array or map size
    double real;          // TOKEN_FLOAT
    const uint8_t *bytes; // TOKEN_BYTES, TOKEN_TEXT: points into the input
    size_t len;
    bool truth; // TOKEN_BOOL
};

extern const struct cbor_callbacks cbor_reader_callbacks; // for cbor_read_token() only

// Reads the first token of the `len` bytes at `at` and stores its encoded size in `used`. Returns
// false if the token is malformed or truncated. Inlined to keep the firmware within its size limit.
__attribute__((always_inline)) static inline bool
cbor_read_token(const uint8_t *at, size_t len, struct cbor_token *token, size_t *used)
{
    struct cbor_decoder_result result = cbor_stream_decode(at, len, &cbor_reader_callbacks, token);
    *used = result.read;
    return result.status == CBOR_DECODER_FINISHED;
}

#endif
