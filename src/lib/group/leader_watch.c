// SPDX-License-Identifier: MIT
#include "leader_watch.h"

#include "group.h"

#include <string.h>

static bool is_self(const struct actor *actor, const char *name)
{
    return strcmp(name, actor->link->config.name) == 0;
}

void leader_watch_run(struct actor *actor)
{
    struct leader_watch *watch = &actor->leader_watch;
    char name[sizeof watch->name] = "";
    actor_steady_leader(actor, name, sizeof name);
    if (watch->on_change == NULL || strcmp(name, watch->name) == 0) {
        return;
    }

    memcpy(watch->name, name, sizeof name);
    bool was_busy = link_begin_callback(actor->link);
    watch->on_change(watch->context, name, is_self(actor, name));
    link_end_callback(actor->link, was_busy);
}

int64_t leader_watch_deadline_ns(const struct actor *actor)
{
    const struct leader_watch *watch = &actor->leader_watch;
    // A node that leaves forgets the leader, although that leader's lease has not ended.
    if (watch->on_change == NULL || actor->link->shutdown) {
        return NEVER;
    }

    char name[sizeof watch->name] = "";
    actor_steady_leader(actor, name, sizeof name);
    if (strcmp(name, watch->name) != 0) {
        // The call is due since the last step. The link's timer would take an older time for a
        // pause of the process, and wait.
        return actor->link->callback_ns;
    }

    // Events report the end of this node's own lease, and of any lease in a strict group.
    if (name[0] == '\0' || is_self(actor, name) || actor->election_ops != NULL) {
        return NEVER;
    }
    return engine_followed_until_ns(actor->engine);
}
