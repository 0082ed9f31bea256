// SPDX-License-Identifier: MIT
// Logs one line for each change of the steady leader or of a member. The library logs the link.
#include "daemon/agent/leader_track.h"
#include "daemon/agent/module.h"

#include "daemon/base/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum status open_change_log(struct agent *agent, void **self)
{
    (void)agent;
    *self = calloc(GROUPS_MAX, sizeof(struct leader_track));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct leader_track *tracks = self;
    (void)has_memory;
    tracks[group->number] = (struct leader_track){0};
}

static const char *mark_own(const struct actor_event *event, const char *name)
{
    return strcmp(name, event->node) == 0 ? " (this node)" : "";
}

static void log_leader(const struct leader_track *track, const struct actor_event *event)
{
    char history[160] = "the first since this node joined";
    if (track->leader[0] == '\0') {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s%s is no longer the steady leader: %s",
                   event->group, track->previous, mark_own(event, track->previous), track->cause);
        return;
    }
    if (track->previous[0] != '\0') {
        snprintf(history, sizeof history, "after %s (%s)", track->previous, track->cause);
    }
    log_printf(ACTOR_LOG_NOTICE, "group %s: %s%s is the steady leader, epoch %" PRIu64 ", %s",
               event->group, track->leader, mark_own(event, track->leader), event->epoch, history);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct leader_track *track = (struct leader_track *)self + group->number;
    bool has_changed = leader_track_event(track, event);
    (void)json;
    if (group->agent->settings->log_level < ACTOR_LOG_NOTICE) {
        return;
    }
    if (event->type == ACTOR_EVENT_JOIN) {
        bool is_back = event->reason != NULL && strcmp(event->reason, "returned") == 0;
        log_printf(ACTOR_LOG_NOTICE, "group %s: member %s %s", event->group, event->member,
                   is_back ? "returned" : "joined");
    } else if (event->type == ACTOR_EVENT_LEAVE) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: member %s left: %s", event->group, event->member,
                   leader_track_reason(event->reason));
    }
    if (has_changed) {
        log_leader(track, event);
    }
}

const struct module change_log_module = {
    .open = open_change_log, .join = join, .event = on_event, .free = free};
