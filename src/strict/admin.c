// SPDX-License-Identifier: MIT
// Sends administrative requests to the leader: to change a member's role, or to switch the
// application-defined objects to a newer version.
#include "strict_internal.h"

#include <cbor.h>
#include <stdio.h>
#include <string.h>

enum { REFUSAL_MAX = 256, CBOR_HEAD_MAX = 9 };

static void complete_with(struct admin_request *admin, int result, const void *answer, size_t len)
{
    struct admin_request last = *admin;
    admin->ticket = 0;
    if (last.on_response != NULL) {
        last.on_response(last.context, result, answer, len, 0);
    }
}

static void complete_request(struct admin_request *admin, int result)
{
    complete_with(admin, result, NULL, 0);
}

// Completes a change that the leader has refused because the new majority needs `voter` (rule Q27).
static void refuse_change(const struct actor_strict *s, struct admin_request *admin, uint64_t voter)
{
    char text[REFUSAL_MAX];
    snprintf(text, sizeof text,
             "refused: the cluster would lose its majority, because %s is silent or still catching "
             "up; bring that node back, or remove it first",
             strict_member_name(s, voter).text);

    uint8_t answer[CBOR_HEAD_MAX + REFUSAL_MAX];
    size_t len = strlen(text);
    size_t head = cbor_encode_string_start(len, answer, sizeof answer);
    memcpy(answer + head, text, len + 1);
    complete_with(admin, ACTOR_BUSY, answer, head + len);
}

void admin_poll(struct actor_strict *s, int64_t now_ns)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket != 0 && now_ns >= s->admin[i].until_ns) {
            complete_request(&s->admin[i], ACTOR_UNKNOWN);
        } else if (s->admin[i].ticket != 0) {
            replica_schedule_poll(s->replica, s->admin[i].until_ns);
        }
    }
}

void admin_on_disconnect(struct actor_strict *s, uint64_t id)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket != 0 && s->admin[i].leader == id) {
            s->admin[i].until_ns = 0;
            replica_schedule_poll(s->replica, replica_now_ns());
        }
    }
}

void admin_abort_all(struct actor_strict *s)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket != 0) {
            complete_request(&s->admin[i], ACTOR_UNKNOWN);
        }
    }
}

static int result_of(const struct rpc_response *response)
{
    switch (response->result) {
    case RAFT_ACCEPTED:
        return ACTOR_DONE;
    case RAFT_NO_CHANGE:
        return ACTOR_EXISTS;
    case RAFT_NOT_LEADER:
        // The next leader may still commit an entry that this one has logged.
        return response->index != 0 ? ACTOR_UNKNOWN : ACTOR_NO_LEADER;
    case RAFT_CHANGING:
    case RAFT_BUSY:
        return ACTOR_BUSY;
    case RAFT_LAST_VOTER:
        return ACTOR_BAD;
    case RAFT_REFUSED:
        return ACTOR_DENIED;
    case RAFT_TOO_LONG:
    case RAFT_TOO_MANY:
        break;
    }
    return ACTOR_FULL;
}

void admin_on_response(struct actor_strict *s, const struct rpc_response *response)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (response->ticket == 0 || s->admin[i].ticket != response->ticket) {
            continue;
        }
        if (response->result == RAFT_CHANGING && response->index != 0) {
            refuse_change(s, &s->admin[i], response->index);
        } else {
            complete_request(&s->admin[i], result_of(response));
        }
    }
}

static bool send_request(struct actor_strict *s, struct rpc_request request, int64_t timeout_ns,
                         actor_answer_fn *on_done, void *context)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket == 0) {
            request.ticket = ++s->ticket;
            s->admin[i] = (struct admin_request){
                request.ticket, calls_deadline_ns(replica_now_ns(), timeout_ns), on_done, context,
                raft_leader(replica_raft(s->replica))};
            if (!leader_rpc_send(&s->rpc, &request)) {
                complete_request(&s->admin[i], ACTOR_NO_LEADER);
            }
            replica_schedule_poll(s->replica, replica_now_ns());
            return true;
        }
    }
    return false;
}

int actor_strict_change(struct actor_strict *s, const char *node, enum actor_role role,
                        int64_t timeout_ns, actor_answer_fn *on_done, void *context)
{
    STRICT_LOCK_SCOPE(s);
    uint64_t id = (enum raft_role)role == RAFT_NO_MEMBER
                      ? membership_id_to_remove(&s->membership, node)
                      : membership_id(&s->membership, node);
    if (id == 0) {
        return ACTOR_EINVAL;
    }
    struct rpc_request request = {.type = RPC_RECONFIGURE, .id = id, .role = (enum raft_role)role};
    return send_request(s, request, timeout_ns, on_done, context) ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_strict_set_version(struct actor_strict *s, unsigned version, int64_t timeout_ns,
                             actor_answer_fn *on_done, void *context)
{
    STRICT_LOCK_SCOPE(s);
    struct raft_members members = strict_members(s);
    for (uint32_t i = 0; i < members.count; i++) {
        if (membership_version(&s->membership, members.list[i].id) < version) {
            return ACTOR_EINVAL;
        }
    }
    struct rpc_request request = {.type = RPC_VERSION, .id = version};
    return send_request(s, request, timeout_ns, on_done, context) ? ACTOR_OK : ACTOR_ESTATE;
}
