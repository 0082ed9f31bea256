// SPDX-License-Identifier: MIT
// Reassembles pieces that span several reads.
#include "pieces.h"

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

// Appends the missing bytes to the partial piece, and delivers the piece once it is complete.
static bool complete(const struct framing_splitter *pieces, void *context, struct buffer *partial,
                     const uint8_t **bytes, size_t *len)
{
    for (;;) {
        size_t there = buffer_len(partial);
        size_t size = pieces->size(context, buffer_front(partial), there);
        if (size == 0) {
            return false;
        }
        if (size <= there) {
            bool goes_on = pieces->take(context, buffer_front(partial), size);
            buffer_consume(partial, size);
            return goes_on;
        }
        size_t more = smaller(size - there, *len);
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

bool framing_split(const struct framing_splitter *pieces, void *context, struct buffer *partial,
                   const uint8_t *bytes, size_t len)
{
    if (buffer_len(partial) > 0 && !complete(pieces, context, partial, &bytes, &len)) {
        return false;
    }
    while (len > 0) {
        size_t size = pieces->size(context, bytes, len);
        if (size > len) {
            return buffer_add(partial, bytes, len);
        }
        if (size == 0 || !pieces->take(context, bytes, size)) {
            return false;
        }
        bytes += size;
        len -= size;
    }
    return true;
}
