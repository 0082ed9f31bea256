// SPDX-License-Identifier: MIT
// The public API for creating a cluster, either from scratch or from one surviving member after a
// majority has been lost.
#include "strict/cluster/bootstrap_driver.h"
#include "strict_internal.h"

int actor_strict_create(struct actor_strict *s, actor_answer_fn *on_done, void *context)
{
    STRICT_LOCK_SCOPE(s);
    if (s->on_created != NULL) {
        return ACTOR_ESTATE;
    }
    s->on_created = on_done;
    s->created_context = context;
    s->has_created = false;
    replica_schedule_poll(s->replica, replica_now_ns());
    return ACTOR_OK;
}

static void poll_solo(struct actor_strict *s)
{
    if (s->wants_solo && replica_force_new_cluster(s->replica, 0)) {
        s->wants_solo = false;
        // This member has just replaced its cluster with a new one. If it led the old cluster, tell
        // the application that its leadership has ended.
        strict_end_role(s, "lease");
    }
}

void strict_poll_create(struct actor_strict *s, int64_t now_ns)
{
    poll_solo(s);
    actor_answer_fn *on_created = s->on_created;
    if (on_created != NULL && !bootstrap_driver_create_alone(&s->membership, now_ns)) {
        s->on_created = NULL;
        on_created(s->created_context, s->has_created ? ACTOR_DONE : ACTOR_EXISTS, NULL, 0, 0);
    }
    s->has_created |= s->on_created != NULL && replica_cluster(s->replica) != 0;
}

int actor_strict_solo(struct actor_strict *s)
{
    STRICT_LOCK_SCOPE(s);
    if (replica_cluster(s->replica) == 0 || raft_last(replica_raft(s->replica)) == 0) {
        return ACTOR_ESTATE;
    }
    s->wants_solo = true;
    poll_solo(s);
    return ACTOR_OK;
}
