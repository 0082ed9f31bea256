// SPDX-License-Identifier: MIT
// Counts rejected connections by reason, and logs each reason at most once a minute.
#ifndef STRICT_DROPS_H
#define STRICT_DROPS_H

#include "mesh.h"

struct drops {
    uint64_t counts[WIRE_DROPS];
    uint64_t untold[WIRE_DROPS];  // rejections since the last log line
    uint64_t next_ms[WIRE_DROPS]; // the earliest time of the next log line
};

// Counts a rejection. Returns true if it has written a message to `line` for the caller to log.
bool drops_count(struct drops *drops, enum wire_drop drop, const char *place, uint64_t now_ms,
                 char *line, size_t size);

#endif
