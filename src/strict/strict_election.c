// SPDX-License-Identifier: MIT
// Implements a group's leadership operations with Raft: querying the lease, handing over
// leadership, and disabling this node as a leader.
#include "strict_internal.h"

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
    return leadership_until_ns(&s->role, replica_raft(s->replica));
}

// Passes on a request of the application. Its events follow from the next poll.
static bool request(struct actor_strict *s, enum leadership_input_type type, uint64_t id)
{
    bool is_accepted = strict_step_role(s, (struct leadership_input){type, .id = id}, NULL);
    replica_schedule_poll(s->replica, replica_now_ns());
    return is_accepted;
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
    return request(s, LEADERSHIP_HAND_OVER, id) ? ACTOR_OK : ACTOR_EINVAL;
}

static void enable(void *context, bool enabled)
{
    request(context, enabled ? LEADERSHIP_ENABLE : LEADERSHIP_DISABLE, 0);
}

static void release(void *context)
{
    request(context, LEADERSHIP_RELEASE, 0);
}

const struct election_ops strict_election_ops = {.on_message = on_message,
                                                 .link_changed = on_link_changed,
                                                 .until_ns = until_ns,
                                                 .hand_over = hand_over,
                                                 .enable = enable,
                                                 .release = release};
