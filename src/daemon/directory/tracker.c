// SPDX-License-Identifier: MIT
// Maintains the directory of each group, which other modules export and the API serves.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "directory.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

// A transport reports all present nodes within TOLD_WITHIN_MS after the link is up (H1).
enum { TOLD_WITHIN_MS = 5000, WAIT_MAX_MS = 86400000 };

struct keeper {
    struct agent *agent;
    uv_timer_t timer;
    char *about; // this node's announcement; NULL: none yet
    bool is_about_new;
    int64_t doubted_until_ms[GROUPS_MAX]; // when unconfirmed restored entries expire; 0: done
    bool has_left[GROUPS_MAX];
};

static void tell(struct agent_group *group, bool has_changed)
{
    if (has_changed) {
        group->agent->directory_changed(group);
    }
}

// --- Expiry --------------------------------------------------------------------------------------

static void set_self(struct keeper *keeper, struct agent_group *group)
{
    const char *name = actor_link_name(keeper->agent->link);
    if (keeper->about != NULL) {
        tell(group, directory_set_self(group->directory, name, keeper->about, clock_realtime_ms()));
    }
}

// Expires entries. Returns the milliseconds until the next expiry.
static int64_t look_at(struct keeper *keeper, struct agent_group *group)
{
    int64_t *until_ms = &keeper->doubted_until_ms[group->number];
    int64_t now_ms = clock_realtime_ms(), after_ms = keeper->agent->settings->forget_ns / NS_PER_MS;
    int64_t clock_ms = clock_boottime_ns() / NS_PER_MS;
    if (*until_ms != 0 && clock_ms >= *until_ms) {
        *until_ms = 0;
        tell(group, directory_expire_unconfirmed(group->directory, now_ms));
    }
    tell(group, directory_forget(group->directory, now_ms, after_ms));
    int64_t due_ms = directory_forget_due_ms(group->directory, after_ms);
    int64_t wait_ms = due_ms == INT64_MAX ? WAIT_MAX_MS : due_ms - now_ms;
    return *until_ms != 0 && *until_ms - clock_ms < wait_ms ? *until_ms - clock_ms : wait_ms;
}

static void look(uv_timer_t *timer)
{
    struct keeper *keeper = timer->data;
    int64_t wait_ms = WAIT_MAX_MS;
    for (struct agent_group *group = agent_next_group(keeper->agent, NULL); group != NULL;
         group = agent_next_group(keeper->agent, group)) {
        if (keeper->is_about_new) {
            set_self(keeper, group);
        }
        int64_t its_ms = look_at(keeper, group);
        wait_ms = its_ms < wait_ms ? its_ms : wait_ms;
    }
    keeper->is_about_new = false;
    if (wait_ms < WAIT_MAX_MS) {
        uv_timer_start(timer, look, (uint64_t)(wait_ms > 0 ? wait_ms + 1 : 1), 0);
    }
}

static void look_soon(struct keeper *keeper)
{
    uv_timer_start(&keeper->timer, look, 0, 0);
}

// --- Events --------------------------------------------------------------------------------------

// This callback must not call the library.
static void on_announced(void *self, const char *about)
{
    struct keeper *keeper = self;
    free(keeper->about);
    keeper->about = strdup(about);
    keeper->is_about_new = true;
    look_soon(keeper);
}

static void on_link(struct keeper *keeper, struct agent_group *group, bool is_up)
{
    struct actor_times times;
    int64_t *until_ms = &keeper->doubted_until_ms[group->number];
    actor_config_times(group->settings->config, &times);
    if (is_up && *until_ms != 0) {
        *until_ms = clock_boottime_ns() / NS_PER_MS + TOLD_WITHIN_MS + times.settle_ns / NS_PER_MS;
        look_soon(keeper);
    }
    tell(group, directory_set_link(group->directory, is_up));
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct keeper *keeper = self;
    (void)json;
    if (keeper->has_left[group->number]) {
        return;
    }
    if (event->type == ACTOR_EVENT_PEER) {
        tell(group, directory_update_peer(group->directory, event));
        if (!event->here) {
            look_soon(keeper);
        }
    } else if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_LINK_DOWN) {
        on_link(keeper, group, event->type == ACTOR_EVENT_LINK_UP);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_keeper(struct agent *agent, void **self)
{
    struct keeper *keeper = calloc(1, sizeof *keeper);
    if (keeper == NULL) {
        return STATUS_ERROR;
    }
    keeper->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &keeper->timer);
    keeper->timer.data = keeper;
    *self = keeper;
    return STATUS_OK;
}

// Restored entries cannot expire before the link is up, because absence is unknown until then.
static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct keeper *keeper = self;
    group->directory = directory_new();
    keeper->doubted_until_ms[group->number] = INT64_MAX;
    keeper->has_left[group->number] = false;
    if (group->directory == NULL) {
        *has_memory = false;
        return;
    }
    set_self(keeper, group);
}

// --forget may have changed.
static void on_reloaded(void *self, const struct reload_report *report)
{
    (void)report;
    look_soon(self);
}

// Later events are ignored: the entries keep their last state, and the link is shown as down.
static void leave(void *self, struct agent_group *group)
{
    struct keeper *keeper = self;
    keeper->has_left[group->number] = true;
    tell(group, directory_set_link(group->directory, false));
}

static void part(void *self, struct agent_group *group)
{
    (void)self;
    directory_free(group->directory);
    group->directory = NULL;
}

static void stop(void *self)
{
    struct keeper *keeper = self;
    uv_close((uv_handle_t *)&keeper->timer, NULL);
}

static void free_keeper(void *self)
{
    struct keeper *keeper = self;
    free(keeper->about);
    free(keeper);
}

const struct module tracker_module = {.open = open_keeper,
                                      .join = join,
                                      .event = on_event,
                                      .announced = on_announced,
                                      .reloaded = on_reloaded,
                                      .leave = leave,
                                      .part = part,
                                      .stop = stop,
                                      .free = free_keeper};
