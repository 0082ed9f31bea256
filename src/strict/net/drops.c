// SPDX-License-Identifier: MIT
// Counters and rate-limited log messages for rejected connections.
#include "drops.h"

#include <inttypes.h>
#include <stdio.h>

enum { PAUSE_MS = 60000 };

static const struct {
    const char *name, *why;
} reasons[MESH_DROPS] = {
    [MESH_DROP_KEY] = {"key", "it has another key, or none"},
    [MESH_DROP_FOREIGN] = {"foreign", "it is of another cluster"},
    [MESH_DROP_VERSION] = {"version", "it speaks another version of the protocol"},
    [MESH_DROP_BROKEN] = {"broken", "what came is not from a member, or was changed on its way"},
    [MESH_DROP_SLOW] = {"slow", "it has not proven its key in time"},
    [MESH_DROP_MANY] = {"many", "too many others are there that have proven no key"},
};

const char *mesh_drop_name(enum mesh_drop drop)
{
    return reasons[drop].name;
}

bool mesh_count_drop(struct mesh_drops *drops, enum mesh_drop drop, const char *place,
                     uint64_t now_ms, char *line, size_t size)
{
    drops->counts[drop]++;
    if (now_ms < drops->next_ms[drop]) {
        drops->unlogged[drop]++;
        return false;
    }
    int len =
        snprintf(line, size, "the connection with %s was closed: %s", place, reasons[drop].why);
    if (drops->unlogged[drop] > 0 && len > 0 && (size_t)len < size) {
        snprintf(line + len, size - (size_t)len,
                 " (as were %" PRIu64 " others since the last line)", drops->unlogged[drop]);
    }
    drops->unlogged[drop] = 0;
    drops->next_ms[drop] = now_ms + PAUSE_MS;
    return true;
}
