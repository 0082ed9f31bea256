// SPDX-License-Identifier: MIT
// Maintains each group's list of nodes and their addresses (struct directory), which other modules
// export and the API serves.
#include "daemon/agent/module.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "directory.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

// A transport reports all present nodes within PRESENCE_TIMEOUT_MS after the link is up
// (rule H1).
enum { PRESENCE_TIMEOUT_MS = 5000, WAIT_MAX_MS = 86400000 };

struct tracker {
    struct agent *agent;
    uv_timer_t timer;
    char *about; // this node's addresses and tags as JSON; NULL: not known yet
    bool is_about_new;
    // For each group, when the restored nodes count as absent unless they have reappeared; 0: that
    // time has passed, INT64_MAX: the link is down.
    int64_t confirm_by_ms[GROUPS_MAX];
    bool has_left[GROUPS_MAX];
};

static void notify_if_changed(struct agent_group *group, bool has_changed)
{
    if (has_changed) {
        CALL_MODULES(group->agent, directory_changed, group);
    }
}

// --- Expiry --------------------------------------------------------------------------------------

static void set_self(struct tracker *tracker, struct agent_group *group)
{
    const char *name = actor_link_name(tracker->agent->link);
    if (tracker->about != NULL) {
        notify_if_changed(
            group, directory_set_self(group->directory, name, tracker->about, clock_realtime_ms()));
    }
}

// Marks restored nodes that have not reappeared as absent, and removes nodes that have been absent
// for the --forget time. Returns the milliseconds until the next such deadline.
static int64_t expire_entries(struct tracker *tracker, struct agent_group *group)
{
    int64_t *until_ms = &tracker->confirm_by_ms[group->number];
    int64_t now_ms = clock_realtime_ms(),
            after_ms = tracker->agent->settings->forget_ns / NS_PER_MS;
    int64_t clock_ms = clock_boottime_ns() / NS_PER_MS;
    if (*until_ms != 0 && clock_ms >= *until_ms) {
        *until_ms = 0;
        notify_if_changed(group, directory_expire_unconfirmed(group->directory, now_ms));
    }
    notify_if_changed(group, directory_forget(group->directory, now_ms, after_ms));
    int64_t due_ms = directory_forget_due_ms(group->directory, after_ms);
    int64_t wait_ms = due_ms == INT64_MAX ? WAIT_MAX_MS : due_ms - now_ms;
    return *until_ms != 0 && *until_ms - clock_ms < wait_ms ? *until_ms - clock_ms : wait_ms;
}

static void on_timer(uv_timer_t *timer)
{
    struct tracker *tracker = timer->data;
    int64_t wait_ms = WAIT_MAX_MS;
    for (struct agent_group *group = agent_next_group(tracker->agent, NULL); group != NULL;
         group = agent_next_group(tracker->agent, group)) {
        if (tracker->is_about_new) {
            set_self(tracker, group);
        }
        int64_t group_ms = expire_entries(tracker, group);
        wait_ms = group_ms < wait_ms ? group_ms : wait_ms;
    }
    tracker->is_about_new = false;
    if (wait_ms < WAIT_MAX_MS) {
        uv_timer_start(timer, on_timer, (uint64_t)(wait_ms > 0 ? wait_ms + 1 : 1), 0);
    }
}

static void schedule_update(struct tracker *tracker)
{
    uv_timer_start(&tracker->timer, on_timer, 0, 0);
}

// --- Events --------------------------------------------------------------------------------------

// Stores this node's new addresses and tags. A timer updates the directories, because this callback
// must not call the library.
static void on_announced(void *self, const char *about)
{
    struct tracker *tracker = self;
    free(tracker->about);
    tracker->about = strdup(about);
    tracker->is_about_new = true;
    schedule_update(tracker);
}

static void on_link_up(struct tracker *tracker, struct agent_group *group)
{
    struct actor_times times;
    int64_t *until_ms = &tracker->confirm_by_ms[group->number];
    actor_config_times(group->settings->config, &times);
    if (*until_ms != 0) {
        *until_ms =
            clock_boottime_ns() / NS_PER_MS + PRESENCE_TIMEOUT_MS + times.settle_ns / NS_PER_MS;
        schedule_update(tracker);
    }
    notify_if_changed(group, directory_set_link(group->directory, true));
}

// A broker that stops publishes the wills of its clients just before it closes this connection.
// Members that were lost within the last gap have therefore probably not failed, even if the
// library has not held their `peer` events for so long.
static void on_link_down(struct tracker *tracker, struct agent_group *group)
{
    struct actor_times times;
    actor_config_times(group->settings->config, &times);
    bool has_restored =
        directory_restore_lost(group->directory, (clock_boottime_ns() - times.gap_ns) / NS_PER_MS);

    // No node can reappear before the link is up again.
    tracker->confirm_by_ms[group->number] = INT64_MAX;
    notify_if_changed(group, directory_set_link(group->directory, false) || has_restored);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct tracker *tracker = self;
    (void)json;
    if (tracker->has_left[group->number]) {
        return;
    }
    if (event->type == ACTOR_EVENT_PEER) {
        notify_if_changed(group, directory_update_peer(group->directory, event));
        if (!event->here) {
            schedule_update(tracker);
        }
    } else if (event->type == ACTOR_EVENT_LEAVE && strcmp(event->reason, "lost") == 0) {
        directory_note_lost(group->directory, event->member, clock_boottime_ns() / NS_PER_MS);
    } else if (event->type == ACTOR_EVENT_LINK_UP) {
        on_link_up(tracker, group);
    } else if (event->type == ACTOR_EVENT_LINK_DOWN) {
        on_link_down(tracker, group);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_tracker(struct agent *agent, void **self)
{
    struct tracker *tracker = calloc(1, sizeof *tracker);
    if (tracker == NULL) {
        return STATUS_ERROR;
    }
    tracker->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &tracker->timer);
    tracker->timer.data = tracker;
    *self = tracker;
    return STATUS_OK;
}

// Creates the group's list of known nodes. Nodes restored from a previous run get no deadline to
// reappear yet, because this node cannot tell who is absent until it is connected.
static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct tracker *tracker = self;
    group->directory = directory_new();
    tracker->confirm_by_ms[group->number] = INT64_MAX;
    tracker->has_left[group->number] = false;
    if (group->directory == NULL) {
        *has_memory = false;
        return;
    }
    set_self(tracker, group);
}

// Recomputes the expiry times, because the reload may have changed --forget.
static void on_reloaded(void *self, const struct reload_report *report)
{
    (void)report;
    schedule_update(self);
}

// Marks this node as disconnected in the group's node list and ignores later events, so the entries
// keep their last state.
static void leave(void *self, struct agent_group *group)
{
    struct tracker *tracker = self;
    tracker->has_left[group->number] = true;
    notify_if_changed(group, directory_set_link(group->directory, false));
}

static void part(void *self, struct agent_group *group)
{
    (void)self;
    directory_free(group->directory);
    group->directory = NULL;
}

static void stop(void *self)
{
    struct tracker *tracker = self;
    uv_close((uv_handle_t *)&tracker->timer, NULL);
}

static void free_tracker(void *self)
{
    struct tracker *tracker = self;
    free(tracker->about);
    free(tracker);
}

const struct module tracker_module = {.open = open_tracker,
                                      .join = join,
                                      .event = on_event,
                                      .announced = on_announced,
                                      .reloaded = on_reloaded,
                                      .leave = leave,
                                      .part = part,
                                      .stop = stop,
                                      .free = free_tracker};
