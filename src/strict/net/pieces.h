// SPDX-License-Identifier: MIT
// Reassembles self-delimiting pieces from a byte stream. Each piece is delivered whole, and is
// copied only if it spans several reads.
#ifndef STRICT_NET_PIECES_H
#define STRICT_NET_PIECES_H

#include "os/buffer.h"

struct framing_splitter {
    // Returns the length of the piece that starts with `bytes`: more than `len` if more bytes are
    // needed to tell, or 0 if the bytes are invalid.
    size_t (*size)(void *context, const uint8_t *bytes, size_t len);
    bool (*take)(void *context, const uint8_t *piece, size_t len); // false: stop reading
};

// Consumes bytes and stores an incomplete last piece in `begun`. Returns false if the stream must
// end: a piece is invalid, `take` has returned false, or memory has run out.
bool framing_split(const struct framing_splitter *pieces, void *context, struct buffer *partial,
                   const uint8_t *bytes, size_t len);

#endif
