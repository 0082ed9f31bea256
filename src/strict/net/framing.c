// SPDX-License-Identifier: MIT
// Splits a byte stream into frames or records, reassembling those that span several reads, and
// writes frames.
#include "framing.h"
#include "base/util/byte_order.h"
#include "mesh.h"

#include <string.h>

enum { LENGTH_BYTES = 4 };

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

// Appends newly read bytes to a partly received frame or record, and delivers it once it is
// complete.
static bool complete(const struct framing_splitter *splitter, void *context, struct buffer *partial,
                     const uint8_t **bytes, size_t *len)
{
    for (;;) {
        size_t buffered = buffer_len(partial);
        size_t size = splitter->size(context, buffer_front(partial), buffered);
        if (size == 0) {
            return false;
        }
        if (size <= buffered) {
            bool ok = splitter->deliver(context, buffer_front(partial), size);
            buffer_consume(partial, size);
            return ok;
        }
        size_t more = smaller(size - buffered, *len);
        if (more == 0) {
            return true;
        }
        if (!buffer_add(partial, *bytes, more)) {
            return false;
        }
        *bytes += more;
        *len -= more;
    }
}

bool framing_split(const struct framing_splitter *splitter, void *context, struct buffer *partial,
                   const uint8_t *bytes, size_t len)
{
    if (buffer_len(partial) > 0 && !complete(splitter, context, partial, &bytes, &len)) {
        return false;
    }
    while (len > 0) {
        size_t size = splitter->size(context, bytes, len);
        if (size > len) {
            return buffer_add(partial, bytes, len);
        }
        if (size == 0 || !splitter->deliver(context, bytes, size)) {
            return false;
        }
        bytes += size;
        len -= size;
    }
    return true;
}

static size_t size_of_frame(void *context, const uint8_t *bytes, size_t len)
{
    (void)context;
    if (len < LENGTH_BYTES) {
        return FRAME_HEADER_BYTES;
    }
    uint64_t body = be_load(bytes, LENGTH_BYTES);
    return body <= MESH_FRAME_MAX ? FRAME_HEADER_BYTES + (size_t)body : 0;
}

static bool deliver_frame(void *context, const uint8_t *frame, size_t len)
{
    const struct frame_reader *frames = context;
    return frames->on_frame(frames->context, frame[LENGTH_BYTES], frame + FRAME_HEADER_BYTES,
                            len - FRAME_HEADER_BYTES);
}

bool framing_read(struct frame_reader *frames, const uint8_t *bytes, size_t len)
{
    static const struct framing_splitter splitter = {.size = size_of_frame,
                                                     .deliver = deliver_frame};
    return framing_split(&splitter, frames, &frames->partial, bytes, len);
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
