// SPDX-License-Identifier: MIT
// Splits a byte stream into frames, and writes frames.
#include "framing.h"
#include "mesh.h"
#include "util/byte_order.h"

#include <string.h>

enum { LENGTH_BYTES = 4 };

static size_t size_of_frame(void *context, const uint8_t *bytes, size_t len)
{
    (void)context;
    if (len < LENGTH_BYTES) {
        return FRAME_HEADER_BYTES;
    }
    uint64_t body = be_load(bytes, LENGTH_BYTES);
    return body <= MESH_FRAME_MAX ? FRAME_HEADER_BYTES + (size_t)body : 0;
}

static bool take_frame(void *context, const uint8_t *frame, size_t len)
{
    const struct frame_reader *frames = context;
    return frames->on_frame(frames->context, frame[LENGTH_BYTES], frame + FRAME_HEADER_BYTES,
                            len - FRAME_HEADER_BYTES);
}

bool framing_read(struct frame_reader *frames, const uint8_t *bytes, size_t len)
{
    static const struct framing_splitter type = {.size = size_of_frame, .take = take_frame};
    return framing_split(&type, frames, &frames->partial, bytes, len);
}

bool framing_write(struct buffer *to, uint8_t type, const uv_buf_t *parts, size_t count, size_t len)
{
    uint8_t *frame = buffer_extend(to, FRAME_HEADER_BYTES + len);
    if (frame == NULL) {
        return false;
    }
    be_store(frame, len, LENGTH_BYTES);
    frame[LENGTH_BYTES] = type;
    frame += FRAME_HEADER_BYTES;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].len > 0) {
            memcpy(frame, parts[i].base, parts[i].len);
            frame += parts[i].len;
        }
    }
    return true;
}
