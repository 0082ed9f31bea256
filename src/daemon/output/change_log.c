// SPDX-License-Identifier: MIT
// Logs one line when the group's steady leader changes, or a member joins or leaves. Changes of the
// connection are logged by the library.
#include "daemon/agent/module.h"

#include "daemon/base/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum status open_change_log(struct agent *agent, void **self)
{
    *self = agent; // the module has no state, but NULL would disable it
    return STATUS_OK;
}

static const char *self_suffix(const struct actor_event *event, const char *name)
{
    return strcmp(name, event->node) == 0 ? " (this node)" : "";
}

static void log_leader(const struct steady_leader *steady, const struct actor_event *event)
{
    char history[160] = "the first leader since this node joined";
    if (steady->name[0] == '\0') {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s%s is no longer the steady leader: %s",
                   event->group, steady->previous, self_suffix(event, steady->previous),
                   steady->cause);
        return;
    }
    if (steady->previous[0] != '\0') {
        snprintf(history, sizeof history, "after %s (%s)", steady->previous, steady->cause);
    }
    log_printf(ACTOR_LOG_NOTICE, "group %s: %s%s is the steady leader, epoch %" PRIu64 ", %s",
               event->group, steady->name, self_suffix(event, steady->name), event->epoch, history);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    (void)self;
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
                   group_state_reason_text(event->reason));
    }
    if (group->state.steady.has_changed) {
        log_leader(&group->state.steady, event);
    }
}

const struct module change_log_module = {.open = open_change_log, .event = on_event};
