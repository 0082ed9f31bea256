// SPDX-License-Identifier: MIT
// Requests to the leader, which may be this member: confirmation of reads, session keepalives,
// membership changes, leadership transfers and version changes. Each request gets at most one
// response, which repeats the request's id (`ticket`).
#ifndef STRICT_CLIENT_LEADER_RPC_H
#define STRICT_CLIENT_LEADER_RPC_H

#include "strict/replica/replica.h"

enum rpc_type {
    // Asks the leader up to which log index this member must apply before it serves a linearizable
    // read. The leader responds once a majority has confirmed that it still leads. One response
    // also covers this member's earlier read requests (rule Q6).
    RPC_READ_INDEX,
    // Asks which log index a read must wait for. While the leader's lease is valid, the leader
    // responds without contacting other members.
    RPC_LEASE_READ,
    RPC_KEEPALIVE,   // keepalive for session `id`
    RPC_RECONFIGURE, // give member `id` a `role`; the leader responds once the change is committed
    RPC_TRANSFER,    // transfer leadership to `id`, or to any voter if 0
    // Switch the application-defined objects to version `id` of their commands. The leader responds
    // once the switch is committed.
    RPC_VERSION,
    RPC_TYPES,
};

struct rpc_request {
    enum rpc_type type;
    uint64_t ticket, id;
    enum raft_role role;
};

struct rpc_response {
    enum rpc_type type;
    uint64_t ticket;
    enum raft_result result; // RAFT_ACCEPTED on success, otherwise the reason for the refusal
    // For a read: the log index that must be applied before the read is served. For a change: the
    // index of its log entry, or 0 if it was not logged. With RAFT_CHANGING: the id of the voter
    // that the new majority lacks, or 0. A receiver rejects an unknown value of `result`.
    uint64_t index;
};

enum { RPC_PENDING_MAX = 256 };

// A request that is pending on the leader.
struct rpc_pending {
    enum rpc_type type;
    uint64_t from, ticket;
    // What the request waits for. For a read: the read's sequence number in Raft, which Raft must
    // report as ready. For a change: the index of its log entry, which must be committed.
    uint64_t at;
    // A membership change whose `at` is 0 is not logged yet, and waits for its majority.
    struct {
        uint64_t id;
        enum raft_role role;
        int64_t retry_ns, until_ns;
    } change;
};

struct leader_rpc {
    struct replica *replica;
    int64_t change_timeout_ns; // how long a membership change waits for a silent voter
    // Receives the leader's response to a request. May also be called from within
    // leader_rpc_send().
    void (*on_response)(void *context, const struct rpc_response *response);
    bool (*admit)(void *context, uint64_t id); // returns whether the node may be given a role
    void *context;
    uint64_t ticket; // number of the last read that this member, as leader, asked Raft to confirm
    struct rpc_pending list[RPC_PENDING_MAX];
    uint32_t count;
};

void leader_rpc_init(struct leader_rpc *rpc, struct replica *replica, int64_t change_timeout_ns,
                     void (*on_response)(void *context, const struct rpc_response *response),
                     bool (*admit)(void *context, uint64_t id), void *context);

// Sends a request to the leader. Returns false if no leader is reachable.
bool leader_rpc_send(struct leader_rpc *rpc, const struct rpc_request *request);

// Handlers for FRAME_RPC_REQUEST and FRAME_RPC_RESPONSE. Both return false for a malformed frame.
bool leader_rpc_receive_request(struct leader_rpc *rpc, uint64_t from, const uint8_t *body,
                                size_t len);
bool leader_rpc_receive_response(struct leader_rpc *rpc, const uint8_t *body, size_t len);

// Responds to pending reads on RAFT_READS_READY and RAFT_READS_FAILED.
void leader_rpc_on_effect(struct leader_rpc *rpc, const struct raft_effect *effect);
// Proposes the changes that wait, and responds to pending changes once they are committed or
// leadership is lost.
void leader_rpc_poll(struct leader_rpc *rpc);

#endif
