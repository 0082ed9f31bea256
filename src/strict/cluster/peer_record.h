// SPDX-License-Identifier: MIT
// The names and endpoints of the members, as stored and as sent in FRAME_HELLOS. Each record is a
// name and the text of a hello, both terminated by a NUL. The first record is the writer's own.
#ifndef STRICT_CLUSTER_PEER_RECORD_H
#define STRICT_CLUSTER_PEER_RECORD_H

#include "discovery.h"

enum { PEER_RECORD_MAX = NODE_NAME_MAX + HELLO_MAX + 1 };

struct peer_record {
    const char *name; // the node's name; points into the parsed buffer
    struct hello hello;
};

// Writes a node's name and announcement as one record, and returns the length.
size_t peer_record_write(char to[PEER_RECORD_MAX], const char *name, const struct hello *hello);

// Parses the record at `*bytes` and advances past it. Returns false if no bytes remain (`*len` is
// then 0) or if the record is malformed (`*len` is then nonzero).
bool peer_record_read(struct peer_record *record, const char **bytes, size_t *len);

#endif
