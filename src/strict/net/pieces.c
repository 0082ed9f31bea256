// SPDX-License-Identifier: MIT
// Reassembles pieces that span several reads.
#include "pieces.h"

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

// Appends the missing bytes to the partial piece, and delivers the piece once it is complete.
static bool complete(const struct pieces *pieces, void *context, struct buffer *begun,
                     const uint8_t **bytes, size_t *len)
{
    for (;;) {
        size_t there = buffer_len(begun);
        size_t size = pieces->size(context, buffer_front(begun), there);
        if (size == 0) {
            return false;
        }
        if (size <= there) {
            bool goes_on = pieces->take(context, buffer_front(begun), size);
            buffer_take(begun, size);
            return goes_on;
        }
        size_t more = smaller(size - there, *len);
        if (more == 0) {
            return true;
        }
        if (!buffer_add(begun, *bytes, more)) {
            return false;
        }
        *bytes += more;
        *len -= more;
    }
}

bool pieces_read(const struct pieces *pieces, void *context, struct buffer *begun,
                 const uint8_t *bytes, size_t len)
{
    if (buffer_len(begun) > 0 && !complete(pieces, context, begun, &bytes, &len)) {
        return false;
    }
    while (len > 0) {
        size_t size = pieces->size(context, bytes, len);
        if (size > len) {
            return buffer_add(begun, bytes, len);
        }
        if (size == 0 || !pieces->take(context, bytes, size)) {
            return false;
        }
        bytes += size;
        len -= size;
    }
    return true;
}
