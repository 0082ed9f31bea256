// SPDX-License-Identifier: MIT
// Sends requests to the leader, and serves them on the leader.
#include "leader_rpc.h"

#include "base/util/byte_order.h"
#include "base/util/time_units.h"
#include "strict/replica/raft_codec.h"

enum { REQUEST_BYTES = 18, RESPONSE_BYTES = 18 };
enum { CHANGE_RETRY_MS = 20 };

void leader_rpc_init(struct leader_rpc *rpc, struct replica *replica, int64_t change_timeout_ns,
                     void (*on_response)(void *context, const struct rpc_response *response),
                     bool (*admit)(void *context, uint64_t id), void *context)
{
    *rpc = (struct leader_rpc){.replica = replica,
                               .change_timeout_ns = change_timeout_ns,
                               .on_response = on_response,
                               .admit = admit,
                               .context = context};
}

// --- Serving requests on the leader --------------------------------------------------------------

static void respond(struct leader_rpc *rpc, const struct rpc_pending *pending,
                    enum raft_result result, uint64_t index)
{
    struct rpc_response response = {pending->type, pending->ticket, result, index};
    uint8_t bytes[RESPONSE_BYTES] = {(uint8_t)response.type, (uint8_t)result};
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    if (pending->from == replica_id(rpc->replica)) {
        rpc->on_response(rpc->context, &response);
        return;
    }
    be_store(bytes + 2, response.ticket, 8);
    be_store(bytes + 10, response.index, 8);
    mesh_send(replica_mesh(rpc->replica), pending->from, FRAME_RPC_RESPONSE, &body, 1);
}

static void add_pending(struct leader_rpc *rpc, struct rpc_pending pending)
{
    if (rpc->count == RPC_PENDING_MAX) {
        respond(rpc, &pending, RAFT_BUSY, 0);
        return;
    }
    rpc->list[rpc->count++] = pending;
}

static bool has_lease(const struct leader_rpc *rpc)
{
    int64_t until_ns = raft_lease_until_ns(replica_raft(rpc->replica));
    return until_ns != 0 && replica_now_ns() < until_ns;
}

static void serve_read_index(struct leader_rpc *rpc, struct rpc_pending pending)
{
    pending.at = ++rpc->ticket;
    add_pending(rpc, pending);
    replica_input(rpc->replica, (struct raft_input){.type = RAFT_IN_READ, .ticket = pending.at});
}

static enum raft_result propose_role(struct leader_rpc *rpc, uint64_t id, enum raft_role role)
{
    return replica_input(rpc->replica,
                         (struct raft_input){.type = RAFT_IN_CHANGE, .change = {id, role}});
}

// Proposes a membership change, and keeps it pending or responds with the refusal. A voter that has
// just been added or has just reconnected gets some time for its first response (rule Q27).
static void try_change(struct leader_rpc *rpc, struct rpc_pending pending, bool is_retry)
{
    const struct raft *raft = replica_raft(rpc->replica);
    enum raft_result result = propose_role(rpc, pending.change.id, pending.change.role);
    if (result == RAFT_ACCEPTED) {
        pending.at = raft_last(raft);
        add_pending(rpc, pending);
        return;
    }
    if (result != RAFT_CHANGING) {
        respond(rpc, &pending, result, 0);
        return;
    }

    uint64_t missing = raft_missing_voter(raft, pending.change.id, pending.change.role);
    if (replica_now_ns() >= pending.change.until_ns || (missing == 0 && !is_retry)) {
        respond(rpc, &pending, result, missing);
        return;
    }

    // Only a member responds to the leader, so a node that is to vote becomes an observer first.
    struct raft_peer peer;
    if (pending.change.role == RAFT_VOTER && pending.change.id != replica_id(rpc->replica) &&
        !raft_peer(raft, pending.change.id, &peer)) {
        propose_role(rpc, pending.change.id, RAFT_OBSERVER);
    }
    pending.change.retry_ns = replica_now_ns() + CHANGE_RETRY_MS * NS_PER_MS;
    add_pending(rpc, pending);
    replica_schedule_poll(rpc->replica, pending.change.retry_ns);
}

static void change(struct leader_rpc *rpc, struct rpc_pending pending,
                   const struct rpc_request *request)
{
    if (request->role != RAFT_NO_MEMBER && !rpc->admit(rpc->context, request->id)) {
        respond(rpc, &pending, RAFT_REFUSED, 0);
        return;
    }

    pending.change.id = request->id;
    pending.change.role = request->role;
    pending.change.until_ns = replica_now_ns() + rpc->change_timeout_ns;
    try_change(rpc, pending, false);
}

static void switch_version(struct leader_rpc *rpc, struct rpc_pending pending, uint32_t version)
{
    uint8_t command[16];
    size_t len = objects_command_version(command, sizeof command, version);
    enum raft_result result = replica_propose(rpc->replica, command, len, &pending.at);
    if (result == RAFT_ACCEPTED) {
        add_pending(rpc, pending);
    } else {
        respond(rpc, &pending, result, 0);
    }
}

static void serve(struct leader_rpc *rpc, uint64_t from, const struct rpc_request *request)
{
    struct rpc_pending pending = {.type = request->type, .from = from, .ticket = request->ticket};
    if (!raft_is_leader(replica_raft(rpc->replica))) {
        respond(rpc, &pending, RAFT_NOT_LEADER, 0);
        return;
    }
    switch (request->type) {
    case RPC_LEASE_READ:
        if (has_lease(rpc)) {
            respond(rpc, &pending, RAFT_ACCEPTED, replica_applied(rpc->replica));
            return;
        }
        serve_read_index(rpc, pending);
        return;
    case RPC_READ_INDEX:
        serve_read_index(rpc, pending);
        return;
    case RPC_KEEPALIVE: {
        bool is_alive = has_lease(rpc) && objects_keepalive(replica_objects(rpc->replica),
                                                            request->id, replica_now_ns());
        respond(rpc, &pending, is_alive ? RAFT_ACCEPTED : RAFT_NO_CHANGE,
                replica_applied(rpc->replica));
        return;
    }
    case RPC_RECONFIGURE:
        change(rpc, pending, request);
        return;
    case RPC_TRANSFER: {
        struct raft_input input = {.type = RAFT_IN_TRANSFER, .id = request->id};
        respond(rpc, &pending, replica_input(rpc->replica, input), 0);
        return;
    }
    case RPC_VERSION:
        switch_version(rpc, pending, (uint32_t)request->id);
        return;
    case RPC_TYPES:
        return;
    }
}

// Responds to and removes all pending reads whose read number is at most `ticket`.
static void complete_reads(struct leader_rpc *rpc, uint64_t ticket, enum raft_result result)
{
    for (uint32_t i = 0; i < rpc->count;) {
        struct rpc_pending pending = rpc->list[i];
        bool is_read = pending.type == RPC_READ_INDEX || pending.type == RPC_LEASE_READ;
        if (!is_read || pending.at > ticket) {
            i++;
            continue;
        }
        rpc->list[i] = rpc->list[--rpc->count];
        respond(rpc, &pending, result, replica_applied(rpc->replica));
    }
}

void leader_rpc_on_effect(struct leader_rpc *rpc, const struct raft_effect *effect)
{
    if (effect->type == RAFT_READS_READY) {
        complete_reads(rpc, effect->ticket, RAFT_ACCEPTED);
    } else if (effect->type == RAFT_READS_FAILED) {
        complete_reads(rpc, UINT64_MAX, RAFT_NOT_LEADER);
    }
}

static bool is_waiting_change(const struct rpc_pending *pending)
{
    return pending->type == RPC_RECONFIGURE && pending->at == 0;
}

// Goes backwards, because a change that stays pending returns to the end of the list.
static void retry_changes(struct leader_rpc *rpc)
{
    for (uint32_t i = rpc->count; i-- > 0;) {
        if (i >= rpc->count || !is_waiting_change(&rpc->list[i])) {
            continue;
        }
        struct rpc_pending pending = rpc->list[i];
        if (replica_now_ns() < pending.change.retry_ns) {
            replica_schedule_poll(rpc->replica, pending.change.retry_ns);
            continue;
        }
        rpc->list[i] = rpc->list[--rpc->count];
        try_change(rpc, pending, true);
    }
}

void leader_rpc_poll(struct leader_rpc *rpc)
{
    retry_changes(rpc);

    const struct raft *raft = replica_raft(rpc->replica);
    for (uint32_t i = 0; i < rpc->count;) {
        struct rpc_pending pending = rpc->list[i];
        bool is_complete = raft_committed(raft) >= pending.at;
        bool is_entry = pending.type == RPC_RECONFIGURE || pending.type == RPC_VERSION;
        if (!is_entry || is_waiting_change(&pending) || (!is_complete && raft_is_leader(raft))) {
            i++;
            continue;
        }
        rpc->list[i] = rpc->list[--rpc->count];
        respond(rpc, &pending, is_complete ? RAFT_ACCEPTED : RAFT_NOT_LEADER, pending.at);
    }
}

// --- Sending requests and receiving frames -------------------------------------------------------

bool leader_rpc_send(struct leader_rpc *rpc, const struct rpc_request *request)
{
    const struct raft *raft = replica_raft(rpc->replica);
    uint8_t bytes[REQUEST_BYTES] = {(uint8_t)request->type, (uint8_t)request->role};
    if (raft_is_leader(raft)) {
        serve(rpc, replica_id(rpc->replica), request);
        return true;
    }
    be_store(bytes + 2, request->ticket, 8);
    be_store(bytes + 10, request->id, 8);
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    return raft_leader(raft) != 0 &&
           mesh_send(replica_mesh(rpc->replica), raft_leader(raft), FRAME_RPC_REQUEST, &body, 1);
}

bool leader_rpc_receive_request(struct leader_rpc *rpc, uint64_t from, const uint8_t *body,
                                size_t len)
{
    if (len != REQUEST_BYTES || body[0] >= RPC_TYPES || body[1] > RAFT_NO_MEMBER) {
        return false;
    }
    serve(rpc, from,
          &(struct rpc_request){.type = (enum rpc_type)body[0],
                                .role = (enum raft_role)body[1],
                                .ticket = be_load(body + 2, 8),
                                .id = be_load(body + 10, 8)});
    return true;
}

bool leader_rpc_receive_response(struct leader_rpc *rpc, const uint8_t *body, size_t len)
{
    if (len != RESPONSE_BYTES || body[0] >= RPC_TYPES || body[1] > RAFT_REFUSED) {
        return false;
    }
    rpc->on_response(rpc->context, &(struct rpc_response){.type = (enum rpc_type)body[0],
                                                          .result = (enum raft_result)body[1],
                                                          .ticket = be_load(body + 2, 8),
                                                          .index = be_load(body + 10, 8)});
    return true;
}
