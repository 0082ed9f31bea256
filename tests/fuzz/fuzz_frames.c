// SPDX-License-Identifier: MIT
// Fuzzes the reader of frames. The first byte tells how the others are cut when they arrive; the
// frames must be those that a plain reading of the whole finds.
#include "strict/net/framing.h"
#include "strict/net/mesh.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { REFUSED = 0xee }; // a type that is no member's

struct reading {
    const uint8_t *bytes;
    size_t len, at;
    bool is_refused;
};

static size_t length_at(const uint8_t *bytes)
{
    return (size_t)bytes[0] << 24 | (size_t)bytes[1] << 16 | (size_t)bytes[2] << 8 | bytes[3];
}

static bool check_frame(void *context, uint8_t type, const uint8_t *body, size_t len)
{
    struct reading *r = context;
    assert(r->len - r->at >= FRAME_HEADER_BYTES && len <= r->len - r->at - FRAME_HEADER_BYTES);
    assert(length_at(r->bytes + r->at) == len && r->bytes[r->at + 4] == type);
    assert(len == 0 || memcmp(r->bytes + r->at + FRAME_HEADER_BYTES, body, len) == 0);
    r->at += FRAME_HEADER_BYTES + len;
    r->is_refused = type == REFUSED;
    return !r->is_refused;
}

// The reading goes on when all that is left may become a frame.
static void check_end(const struct reading *r, bool goes_on)
{
    const uint8_t *rest = r->bytes + r->at;
    size_t len = r->len - r->at;
    bool is_too_long = len >= 4 && length_at(rest) > MESH_FRAME_MAX;
    if (goes_on) {
        assert(!r->is_refused && !is_too_long);
        assert(len < FRAME_HEADER_BYTES || len < FRAME_HEADER_BYTES + length_at(rest));
    } else {
        assert(r->is_refused || is_too_long);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len == 0) {
        return 0;
    }
    struct reading reading = {.bytes = bytes + 1, .len = len - 1};
    struct frame_reader frames = {.on_frame = check_frame, .context = &reading};
    bool goes_on = true;
    for (size_t at = 0, cut = bytes[0]; at < reading.len && goes_on; cut = cut * 5 + 1) {
        size_t left = reading.len - at, size = cut % 61 + 1;
        size = size < left ? size : left;
        uint8_t *piece = malloc(size); // so that a byte too far is found
        assert(piece != NULL);
        memcpy(piece, reading.bytes + at, size);
        goes_on = framing_read(&frames, piece, size);
        free(piece);
        at += size;
    }
    check_end(&reading, goes_on);
    assert(frames.partial.capacity <= 2 * (size_t)MESH_FRAME_MAX);
    buffer_free(&frames.partial);
    return 0;
}
