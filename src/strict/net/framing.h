// SPDX-License-Identifier: MIT
// Framing on a byte stream: a 4-byte big-endian body length, a type byte, and the body.
#ifndef STRICT_NET_FRAMING_H
#define STRICT_NET_FRAMING_H

#include "pieces.h"

#include <uv.h>

enum { FRAME_HEADER_BYTES = 5 };

typedef bool frame_fn(void *context, uint8_t type, const uint8_t *body, size_t len);

struct frame_reader {
    frame_fn *on_frame; // returns false to stop reading
    void *context;
    struct buffer partial;
};

// Consumes bytes and calls on_frame for each complete frame. Returns false if a body exceeds
// MESH_FRAME_MAX, on_frame returns false, or memory runs out.
bool framing_read(struct frame_reader *frames, const uint8_t *bytes, size_t len);

// Appends a frame whose body is `parts`, `len` bytes in total. Returns false if memory runs out.
bool framing_write(struct buffer *to, uint8_t type, const uv_buf_t *parts, size_t count,
                   size_t len);

#endif
