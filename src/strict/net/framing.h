// SPDX-License-Identifier: MIT
// Framing on a byte stream: a 4-byte big-endian body length, a type byte, and the body.
#ifndef STRICT_NET_FRAMING_H
#define STRICT_NET_FRAMING_H

#include "base/os/buffer.h"

#include <uv.h>

enum { FRAME_HEADER_BYTES = 5 };

// Splits a byte stream into self-delimiting pieces, such as frames or encrypted records. Each piece
// is delivered whole, and is copied only if it spans several reads.
struct framing_splitter {
    // Returns the length of the piece that starts with `bytes`: more than `len` if more bytes are
    // needed to tell, or 0 if the bytes are invalid.
    size_t (*size)(void *context, const uint8_t *bytes, size_t len);
    // Receives a complete piece; returns false to stop reading.
    bool (*deliver)(void *context, const uint8_t *piece, size_t len);
};

// Consumes bytes and stores an incomplete last piece in `partial`. Returns false if the stream must
// end: a piece is invalid, `deliver` has returned false, or memory has run out.
bool framing_split(const struct framing_splitter *splitter, void *context, struct buffer *partial,
                   const uint8_t *bytes, size_t len);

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
