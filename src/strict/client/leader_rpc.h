// SPDX-License-Identifier: MIT
// Requests to the leader, which may be this member: read barriers, session keepalives, membership
// changes, leadership transfers and version changes. Each request has a ticket and at most one
// response.
#ifndef STRICT_ASKS_H
#define STRICT_ASKS_H

#include "strict/replica/replica.h"

enum ask {
    ASK_READ,     // Q6: get a read index confirmed by a majority. The response also covers earlier
                  // tickets
    ASK_LEASE,    // get a read index under the leader's lease
    ASK_SIGN,     // keepalive for session `id`
    ASK_CHANGE,   // give member `id` a `role`; the response follows the commit
    ASK_TRANSFER, // transfer leadership to `id`, or to any voter if 0
    ASK_VERSION,  // switch to command version `id`; the response follows the commit
    ASK_KINDS,
};

struct question {
    enum ask ask;
    uint64_t ticket, id;
    enum raft_role role;
};

struct reply {
    enum ask ask;
    uint64_t ticket;
    enum raft_refusal refusal; // RAFT_TAKEN: success
    uint64_t index;            // reads: the log index that must be applied first
};

enum { ASKS_MAX = 256 };

// A request that is pending on the leader.
struct asked {
    enum ask ask;
    uint64_t from, ticket;
    uint64_t at; // the leader's own read ticket, or the log index to commit
};

struct asks {
    struct member *member;
    // May also be called from within asks_send().
    void (*on_reply)(void *context, const struct reply *reply);
    void *context;
    uint64_t ticket; // the last read ticket that this member gave to Raft as leader
    struct asked list[ASKS_MAX];
    uint32_t count;
};

void asks_init(struct asks *asks, struct member *member,
               void (*on_reply)(void *context, const struct reply *reply), void *context);

// Sends a request to the leader. Returns false if no leader is reachable.
bool asks_send(struct asks *asks, const struct question *question);

// Handlers for FRAME_ASK and FRAME_TOLD. Both return false for a malformed frame.
bool asks_hear_question(struct asks *asks, uint64_t from, const uint8_t *body, size_t len);
bool asks_hear_reply(struct asks *asks, const uint8_t *body, size_t len);

// Responds to pending reads on RAFT_READY and RAFT_UNREADY.
void asks_told(struct asks *asks, const struct raft_effect *effect);
// Responds to pending changes once they are committed or leadership is lost.
void asks_round(struct asks *asks);

#endif
