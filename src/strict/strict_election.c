// SPDX-License-Identifier: MIT
// Implements a group's leadership operations with Raft: querying the lease, handing over
// leadership, and disabling this node as a leader.
#include "strict_internal.h"

// Tells Raft whether work of the application relies on the lease (rule Q25).
static void update_retention(struct actor_strict *s)
{
    bool is_retained = s->actor->retains_lease && (s->is_tagged || s->is_stopping);
    if (is_retained != s->is_retained) {
        s->is_retained = is_retained;
        replica_input(s->replica,
                      (struct raft_input){.type = RAFT_IN_RETAIN, .is_retained = is_retained});
    }
}

// Returns whether the requested successor has acknowledged a heartbeat since the request. Cancels
// the hand-over if it has not done so within an election timeout (rule Q25).
static bool await_confirmation(struct actor_strict *s)
{
    if (raft_successor(replica_raft(s->replica), s->successor, s->asked_ns) != 0) {
        return true;
    }
    if (replica_now_ns() - s->asked_ns >= s->config.election_ns) {
        s->is_handing_over = false;
        strict_log(s, ACTOR_LOG_WARNING,
                   "the successor does not respond, so this member stays the leader (see actorctl "
                   "strict status)");
    }
    return false;
}

// Returns the voter `id` if it acknowledges heartbeats, and otherwise 0.
static uint64_t live_successor(const struct actor_strict *s, uint64_t id)
{
    return raft_successor(replica_raft(s->replica), id, replica_now_ns() - s->config.election_ns);
}

// Hands leadership to another member if the application has asked for that or has disabled this
// node. An application may choose to finish its work first (rule L7); the transfer then waits until
// the application reports that it has stopped.
void strict_poll_handover(struct actor_strict *s)
{
    int64_t end_ns = raft_lease_until_ns(replica_raft(s->replica));
    update_retention(s);
    if (end_ns == 0 ||
        !(s->is_disabled || s->is_stopping || (s->is_handing_over && await_confirmation(s)))) {
        return;
    }
    if (s->is_tagged) {
        s->is_stopping = s->actor->retains_lease;
        strict_emit_untag(s, "handover");
        if (s->is_stopping) {
            strict_emit_stopping(s, end_ns);
        }
    }
    if (s->is_stopping && !s->is_released) {
        return;
    }
    uint64_t successor = s->is_handing_over ? live_successor(s, s->successor) : 0;
    s->is_handing_over = false;
    replica_input(s->replica, (struct raft_input){.type = RAFT_IN_TRANSFER, .id = successor});
    if (s->is_stopping) {
        strict_emit_stopping(s, 0);
    }
}

static bool on_message(void *context, const char *sender, const void *bytes, size_t len)
{
    struct actor_strict *s = context;
    return membership_receive_hello(&s->membership, sender, bytes, len);
}

static void on_link_changed(void *context, bool up)
{
    struct actor_strict *s = context;
    if (up) {
        membership_on_link_up(&s->membership);
    }
}

static int64_t until_ns(const void *context)
{
    const struct actor_strict *s = context;
    return !s->is_tagged || s->is_disabled ? 0 : raft_lease_until_ns(replica_raft(s->replica));
}

static int hand_over(void *context, const char *node)
{
    struct actor_strict *s = context;
    uint64_t id = node[0] != '\0' ? membership_id(&s->membership, node) : 0;
    if (until_ns(s) == 0) {
        return ACTOR_ESTATE;
    }
    if (id == 0 && node[0] != '\0') {
        return ACTOR_EINVAL;
    }
    if (s->actor->retains_lease) {
        if (live_successor(s, id) == 0) {
            return ACTOR_EINVAL;
        }
        s->is_handing_over = true;
        s->asked_ns = replica_now_ns();
        s->successor = id;
        replica_schedule_poll(s->replica, replica_now_ns());
        return ACTOR_OK;
    }
    struct raft_input input = {.type = RAFT_IN_TRANSFER, .id = id};
    return replica_input(s->replica, input) == RAFT_ACCEPTED ? ACTOR_OK : ACTOR_EINVAL;
}

static void enable(void *context, bool enabled)
{
    struct actor_strict *s = context;
    s->is_disabled = !enabled;
    replica_schedule_poll(s->replica, replica_now_ns());
}

static void release(void *context)
{
    struct actor_strict *s = context;
    s->is_released = s->is_stopping;
    replica_schedule_poll(s->replica, replica_now_ns());
}

const struct election_ops strict_election_ops = {.on_message = on_message,
                                                 .link_changed = on_link_changed,
                                                 .until_ns = until_ns,
                                                 .hand_over = hand_over,
                                                 .enable = enable,
                                                 .release = release};
