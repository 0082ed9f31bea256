// SPDX-License-Identifier: MIT
// The client side of reads, at three consistency levels. Callbacks run in queries_round() and
// queries_free(), and may call any function of this header.
#ifndef STRICT_QUERIES_H
#define STRICT_QUERIES_H

#include "calls.h"
#include "leader_rpc.h"

enum query_level {
    QUERY_SURE,  // linearizable: the leader confirms with a majority
    QUERY_LEASE, // current by the leader's lease
    QUERY_HERE,  // local and possibly stale
};

struct query;
STAILQ_HEAD(query_list, query);

struct queries {
    struct member *member;
    struct asks *asks;
    int64_t patience_ns;
    // Reads that need a read index, have requested it, or wait until it is applied.
    struct query_list fresh, asked, waiting;
    uint64_t ticket;
    int64_t asked_ns;
};

void queries_init(struct queries *queries, struct member *member, struct asks *asks,
                  int64_t patience_ns);
void queries_free(struct queries *queries); // completes pending reads with CALLER_NO_LEADER

// Queues a read. Returns false if memory runs out. An invalid read completes with OBJECTS_BAD.
bool queries_add(struct queries *queries, enum query_level level, const struct caller_call *call);

void queries_reply(struct queries *queries, const struct reply *reply);
void queries_round(struct queries *queries, int64_t now_ns);

#endif
