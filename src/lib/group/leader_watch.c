// SPDX-License-Identifier: MIT
#include "leader_watch.h"

#include "group.h"

#include <string.h>

static bool is_self(const struct actor *actor, const char *name)
{
    return strcmp(name, actor->link->config.name) == 0;
}

const char *leader_watch_current(const struct actor *actor)
{
    // No event reports that another node's lease has ended.
    bool has_ended = actor->election_ops == NULL && !is_self(actor, actor->steady_leader) &&
                     clock_boottime_ns() >= engine_followed_until_ns(actor->engine);
    return has_ended ? "" : actor->steady_leader;
}

void leader_watch_run(struct actor *actor)
{
    struct leader_watch *watch = &actor->leader_watch;
    const char *name = leader_watch_current(actor);
    if (watch->on_change == NULL || strcmp(name, watch->name) == 0) {
        return;
    }

    memcpy(watch->name, name, strlen(name) + 1);
    bool was_busy = link_begin_callback(actor->link);
    watch->on_change(watch->context, watch->name, is_self(actor, watch->name));
    link_end_callback(actor->link, was_busy);
}

int64_t leader_watch_deadline_ns(const struct actor *actor)
{
    const struct leader_watch *watch = &actor->leader_watch;
    // A node that leaves forgets the steady leader, although that leader's lease has not ended.
    if (watch->on_change == NULL || actor->link->shutdown) {
        return NEVER;
    }

    const char *name = leader_watch_current(actor);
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
