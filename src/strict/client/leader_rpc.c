// SPDX-License-Identifier: MIT
// Sends requests to the leader, and serves them on the leader.
#include "leader_rpc.h"

#include "strict/replica/raft_codec.h"
#include "util/byte_order.h"

enum { QUESTION_BYTES = 18, REPLY_BYTES = 18 };

void leader_rpc_init(struct leader_rpc *a, struct replica *member,
                     void (*on_reply)(void *context, const struct rpc_response *reply),
                     void *context)
{
    *a = (struct leader_rpc){.member = member, .on_reply = on_reply, .context = context};
}

// --- Serving requests on the leader --------------------------------------------------------------

static void answer(struct leader_rpc *a, const struct rpc_pending *asked, enum raft_result result,
                   uint64_t index)
{
    struct rpc_response reply = {asked->rpc_type, asked->ticket, result, index};
    uint8_t bytes[REPLY_BYTES] = {(uint8_t)reply.rpc_type, (uint8_t)result};
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    if (asked->from == replica_id(a->member)) {
        a->on_reply(a->context, &reply);
        return;
    }
    be_store(bytes + 2, reply.ticket, 8);
    be_store(bytes + 10, reply.index, 8);
    mesh_send(replica_mesh(a->member), asked->from, FRAME_RPC_RESPONSE, &body, 1);
}

static void keep(struct leader_rpc *a, struct rpc_pending asked)
{
    if (a->count == RPC_PENDING_MAX) {
        answer(a, &asked, RAFT_BUSY, 0);
        return;
    }
    a->list[a->count++] = asked;
}

static bool is_tagged(const struct leader_rpc *a)
{
    int64_t until_ns = raft_lease_until_ns(replica_raft(a->member));
    return until_ns != 0 && replica_now_ns() < until_ns;
}

static void read_sure(struct leader_rpc *a, struct rpc_pending asked)
{
    asked.at = ++a->ticket;
    keep(a, asked);
    replica_input(a->member, (struct raft_input){.type = RAFT_IN_READ, .ticket = asked.at});
}

static void change(struct leader_rpc *a, struct rpc_pending asked,
                   const struct rpc_request *request)
{
    struct raft_input input = {.type = RAFT_IN_CHANGE, .change = {request->id, request->role}};
    enum raft_result result = replica_input(a->member, input);
    if (result != RAFT_ACCEPTED) {
        answer(a, &asked, result, 0);
        return;
    }
    asked.at = raft_last(replica_raft(a->member));
    keep(a, asked);
}

static void switch_version(struct leader_rpc *a, struct rpc_pending asked, uint32_t version)
{
    uint8_t command[16];
    size_t len = objects_command_version(command, sizeof command, version);
    enum raft_result result = replica_propose(a->member, command, len, &asked.at);
    if (result == RAFT_ACCEPTED) {
        keep(a, asked);
    } else {
        answer(a, &asked, result, 0);
    }
}

static void serve(struct leader_rpc *a, uint64_t from, const struct rpc_request *request)
{
    struct rpc_pending asked = {request->rpc_type, from, request->ticket, 0};
    if (!raft_is_leader(replica_raft(a->member))) {
        answer(a, &asked, RAFT_NOT_LEADER, 0);
        return;
    }
    switch (request->rpc_type) {
    case RPC_LEASE_READ:
        if (is_tagged(a)) {
            answer(a, &asked, RAFT_ACCEPTED, replica_applied(a->member));
            return;
        }
        read_sure(a, asked);
        return;
    case RPC_READ_INDEX:
        read_sure(a, asked);
        return;
    case RPC_KEEPALIVE: {
        bool lives = is_tagged(a) &&
                     objects_keepalive(replica_objects(a->member), request->id, replica_now_ns());
        answer(a, &asked, lives ? RAFT_ACCEPTED : RAFT_NO_CHANGE, replica_applied(a->member));
        return;
    }
    case RPC_RECONFIGURE:
        change(a, asked, request);
        return;
    case RPC_TRANSFER: {
        struct raft_input input = {.type = RAFT_IN_TRANSFER, .id = request->id};
        answer(a, &asked, replica_input(a->member, input), 0);
        return;
    }
    case RPC_VERSION:
        switch_version(a, asked, (uint32_t)request->id);
        return;
    case RPC_TYPES:
        return;
    }
}

// Responds to and removes all pending reads up to `ticket`.
static void answer_reads(struct leader_rpc *a, uint64_t ticket, enum raft_result result)
{
    for (uint32_t i = 0; i < a->count;) {
        struct rpc_pending asked = a->list[i];
        bool is_read = asked.rpc_type == RPC_READ_INDEX || asked.rpc_type == RPC_LEASE_READ;
        if (!is_read || asked.at > ticket) {
            i++;
            continue;
        }
        a->list[i] = a->list[--a->count];
        answer(a, &asked, result, replica_applied(a->member));
    }
}

void leader_rpc_on_effect(struct leader_rpc *a, const struct raft_effect *effect)
{
    if (effect->type == RAFT_READS_READY) {
        answer_reads(a, effect->ticket, RAFT_ACCEPTED);
    } else if (effect->type == RAFT_READS_FAILED) {
        answer_reads(a, UINT64_MAX, RAFT_NOT_LEADER);
    }
}

void leader_rpc_poll(struct leader_rpc *a)
{
    const struct raft *raft = replica_raft(a->member);
    for (uint32_t i = 0; i < a->count;) {
        struct rpc_pending asked = a->list[i];
        bool is_over = raft_committed(raft) >= asked.at;
        bool is_entry = asked.rpc_type == RPC_RECONFIGURE || asked.rpc_type == RPC_VERSION;
        if (!is_entry || (!is_over && raft_is_leader(raft))) {
            i++;
            continue;
        }
        a->list[i] = a->list[--a->count];
        answer(a, &asked, is_over ? RAFT_ACCEPTED : RAFT_NOT_LEADER, asked.at);
    }
}

// --- Sending requests and receiving frames -------------------------------------------------------

bool leader_rpc_send(struct leader_rpc *a, const struct rpc_request *request)
{
    const struct raft *raft = replica_raft(a->member);
    uint8_t bytes[QUESTION_BYTES] = {(uint8_t)request->rpc_type, (uint8_t)request->role};
    if (raft_is_leader(raft)) {
        serve(a, replica_id(a->member), request);
        return true;
    }
    be_store(bytes + 2, request->ticket, 8);
    be_store(bytes + 10, request->id, 8);
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    return raft_leader(raft) != 0 &&
           mesh_send(replica_mesh(a->member), raft_leader(raft), FRAME_RPC_REQUEST, &body, 1);
}

bool leader_rpc_receive_request(struct leader_rpc *a, uint64_t from, const uint8_t *body,
                                size_t len)
{
    if (len != QUESTION_BYTES || body[0] >= RPC_TYPES || body[1] > RAFT_NO_MEMBER) {
        return false;
    }
    serve(a, from,
          &(struct rpc_request){.rpc_type = (enum rpc_type)body[0],
                                .role = (enum raft_role)body[1],
                                .ticket = be_load(body + 2, 8),
                                .id = be_load(body + 10, 8)});
    return true;
}

bool leader_rpc_receive_response(struct leader_rpc *a, const uint8_t *body, size_t len)
{
    if (len != REPLY_BYTES || body[0] >= RPC_TYPES || body[1] > RAFT_LAST_VOTER) {
        return false;
    }
    a->on_reply(a->context, &(struct rpc_response){.rpc_type = (enum rpc_type)body[0],
                                                   .result = (enum raft_result)body[1],
                                                   .ticket = be_load(body + 2, 8),
                                                   .index = be_load(body + 10, 8)});
    return true;
}
