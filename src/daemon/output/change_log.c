// SPDX-License-Identifier: MIT
// Logs each change of a group's steady leader, and the joins and leaves of its register. Changes of
// the connection are logged by the library.
#include "daemon/agent/agent.h"

#include "daemon/base/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { PERIOD_MS = 5000, LINES_PER_PERIOD = 10, NAMES_BYTES = 160 };

// The joins, or the leaves, of one group in the present period. Beyond the first few, they share
// one line at its end.
struct burst {
    unsigned lines, held, named;
    char names[NAMES_BYTES];
};

struct change_log {
    struct agent *agent;
    uv_timer_t timer;
    struct {
        struct burst joins, leaves;
    } groups[GROUPS_MAX];
};

// --- Joins and leaves ----------------------------------------------------------------------------

static void end_period(struct burst *burst, const struct agent_group *group, const char *verb)
{
    if (burst->held > 0) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %u more %s: %s%s", group->settings->name,
                   burst->held, verb, burst->names, burst->named < burst->held ? ", ..." : "");
    }
    // A burst that goes on gets no further single lines.
    *burst = (struct burst){.lines = burst->held > LINES_PER_PERIOD ? LINES_PER_PERIOD : 0};
}

static void flush_group(void *self, struct agent_group *group)
{
    struct change_log *log = self;
    end_period(&log->groups[group->number].joins, group, "joined");
    end_period(&log->groups[group->number].leaves, group, "left");
}

static void on_timer(uv_timer_t *timer)
{
    struct change_log *log = timer->data;
    struct agent_group *group = NULL;
    while ((group = agent_next_group(log->agent, group)) != NULL) {
        flush_group(log, group);
        if (log->groups[group->number].joins.lines + log->groups[group->number].leaves.lines > 0) {
            uv_timer_start(timer, on_timer, PERIOD_MS, 0);
        }
    }
}

static void hold(struct burst *burst, const char *name)
{
    size_t used = strlen(burst->names);
    burst->held++;
    if (used + sizeof ", " + strlen(name) <= sizeof burst->names) {
        snprintf(burst->names + used, sizeof burst->names - used, "%s%s", used > 0 ? ", " : "",
                 name);
        burst->named++;
    }
}

static void on_register_changed(void *self, struct agent_group *group,
                                const struct actor_event *event, const char *json, bool is_station)
{
    struct change_log *log = self;
    const bool is_join = event->type == ACTOR_EVENT_JOIN;
    struct burst *burst =
        is_join ? &log->groups[group->number].joins : &log->groups[group->number].leaves;
    const char *kind = is_station ? "station" : "member";
    (void)json;
    if (group->agent->settings->log_level < ACTOR_LOG_NOTICE) {
        return;
    }
    if (!uv_is_active((uv_handle_t *)&log->timer)) {
        uv_timer_start(&log->timer, on_timer, PERIOD_MS, 0);
    }
    if (burst->lines == LINES_PER_PERIOD) {
        hold(burst, event->member);
        return;
    }
    burst->lines++;
    if (is_join) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s %s %s", event->group, kind, event->member,
                   strcmp(event->reason, "returned") == 0 ? "returned" : "joined");
    } else {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s %s left: %s", event->group, kind, event->member,
                   group_state_reason_text(event->reason));
    }
}

// --- The leader ----------------------------------------------------------------------------------

static const char *self_suffix(const struct actor_event *event, const char *name)
{
    return strcmp(name, event->node) == 0 ? " (this node)" : "";
}

static void log_leader(const struct steady_leader *steady, const struct actor_event *event)
{
    char history[160] = "the first leader since this node joined";
    if (steady->name[0] == '\0' && steady->is_out_of_sight) {
        log_printf(ACTOR_LOG_NOTICE,
                   "group %s: this node is disconnected, and cannot tell who leads", event->group);
        return;
    }
    if (steady->name[0] == '\0') {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s%s is no longer the steady leader: %s",
                   event->group, steady->previous, self_suffix(event, steady->previous),
                   steady->cause);
        return;
    }
    if (steady->is_out_of_sight) {
        snprintf(history, sizeof history, "and %s led before the outage", steady->previous);
    } else if (steady->previous[0] != '\0') {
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
    if (group->state.steady.has_changed) {
        log_leader(&group->state.steady, event);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_change_log(struct agent *agent, void **self)
{
    struct change_log *log = *self = calloc(1, sizeof *log);
    if (log == NULL) {
        return STATUS_ERROR;
    }
    log->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &log->timer);
    log->timer.data = log;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct change_log *log = self;
    uv_close((uv_handle_t *)&log->timer, NULL);
}

const struct module change_log_module = {.open = open_change_log,
                                         .event = on_event,
                                         .register_changed = on_register_changed,
                                         .leave = flush_group,
                                         .stop = stop,
                                         .free = free};
