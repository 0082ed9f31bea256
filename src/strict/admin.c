// SPDX-License-Identifier: MIT
// Sends administrative requests to the leader: to change a member's role, or to switch the
// application-defined objects to a newer version.
#include "strict_internal.h"

static void complete_request(struct admin_request *admin, int result)
{
    struct admin_request last = *admin;
    admin->ticket = 0;
    if (last.on_response != NULL) {
        last.on_response(last.context, result, NULL, 0, 0);
    }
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

void admin_on_response(struct actor_strict *s, const struct rpc_response *response)
{
    int result = response->result == RAFT_ACCEPTED     ? ACTOR_DONE
                 : response->result == RAFT_NO_CHANGE  ? ACTOR_EXISTS
                 : response->result == RAFT_NOT_LEADER ? ACTOR_NO_LEADER
                 : response->result == RAFT_CHANGING   ? ACTOR_BUSY
                 : response->result == RAFT_BUSY       ? ACTOR_BUSY
                 : response->result == RAFT_LAST_VOTER ? ACTOR_BAD
                 : response->result == RAFT_REFUSED    ? ACTOR_DENIED
                                                       : ACTOR_FULL;
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (response->ticket != 0 && s->admin[i].ticket == response->ticket) {
            complete_request(&s->admin[i], result);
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
