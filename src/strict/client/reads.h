// SPDX-License-Identifier: MIT
// The client side of reads, at three consistency levels. Callbacks run in reads_poll() and
// reads_free(), and may call any function of this header.
#ifndef STRICT_CLIENT_READS_H
#define STRICT_CLIENT_READS_H

#include "calls.h"
#include "leader_rpc.h"

enum read_consistency {
    READ_LINEARIZABLE, // linearizable: the leader confirms with a majority
    READ_LEASE,        // linearizable while the leader's lease holds; only the leader is asked
    READ_LOCAL,        // served from this member's state, which may be stale
};

struct pending_read;
STAILQ_HEAD(pending_read_list, pending_read);

struct reads {
    struct replica *replica;
    struct leader_rpc *rpc;
    int64_t response_timeout_ns;
    // Pending reads. A read needs a log index from the leader: `unsent` reads have not asked for it
    // yet, `requested` reads await the response, and `waiting` reads wait until this member has
    // applied the log up to that index.
    struct pending_read_list unsent, requested, waiting;
    uint64_t ticket;
    int64_t requested_ns;
};

void reads_init(struct reads *reads, struct replica *replica, struct leader_rpc *rpc,
                int64_t response_timeout_ns);
void reads_free(struct reads *reads); // completes pending reads with CALLS_NO_LEADER

// Queues a read. Returns false if memory runs out. An invalid read completes with OBJECTS_BAD.
bool reads_submit(struct reads *reads, enum read_consistency level,
                  const struct calls_request *call);

// Forces an immediate timeout of each read for which matches(the read's context, wanted) is true.
void reads_expire_matching(struct reads *reads,
                           bool (*matches)(const void *context, const void *wanted),
                           const void *wanted);

void reads_on_response(struct reads *reads, const struct rpc_response *response);
void reads_poll(struct reads *reads, int64_t now_ns);

#endif
