// SPDX-License-Identifier: MIT
// Counts rejected connections by reason, and logs each reason at most once a minute.
#ifndef STRICT_NET_DROPS_H
#define STRICT_NET_DROPS_H

#include "mesh.h"

struct mesh_drops {
    uint64_t counts[MESH_DROPS];
    uint64_t unlogged[MESH_DROPS]; // rejections since the last log line
    uint64_t next_ms[MESH_DROPS];  // the earliest time of the next log line
};

// Counts a rejection. Returns true if it has written a message to `line` for the caller to log.
bool mesh_count_drop(struct mesh_drops *drops, enum mesh_drop drop, const char *place,
                     uint64_t now_ms, char *line, size_t size);

#endif
