// SPDX-License-Identifier: MIT
// The module that keeps each group's register, with its timer and its connection.
#include "group_register.h"

#include "asyncactor/presence.h"
#include "base/util/hash.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/file_wait.h"
#include "daemon/agent/uv_handle.h"
#include "lib/private/agent_calls.h"
#include "presence/state_topics.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

// --- The timer -----------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

static void wake_by(struct group_register *self, int64_t at_ns)
{
    if (at_ns < self->timer_ns) {
        int64_t wait_ns = MAX(at_ns - clock_boottime_ns(), 0);
        self->timer_ns = at_ns;
        uv_timer_start(&self->timer, on_timer, (uint64_t)(wait_ns / NS_PER_MS) + 1, 0);
    }
}

void register_wake_by(struct group_register *self, int64_t at_ns)
{
    wake_by(self, at_ns);
}

static void log_dropped(struct group_register *self, struct name_register *names)
{
    // A flood of new names drops others all the time.
    if (names->dropped.count == 0 || clock_boottime_ns() - self->dropped_ns < NS_PER_S) {
        return;
    }
    char more[32] = "";
    if (names->dropped.count > 1) {
        snprintf(more, sizeof more, " and %" PRIu32 " more", names->dropped.count - 1);
    }
    log_printf(ACTOR_LOG_NOTICE,
               "group %s: dropped the missing name %s%s, after the time `forget` or for lack of "
               "room (`expected` keeps a name)",
               self->group->settings->name, names->dropped.last, more);
    names->dropped.count = 0;
    self->dropped_ns = clock_boottime_ns();
}

static void on_timer(uv_timer_t *timer)
{
    struct group_register *self = timer->data;
    self->timer_ns = REGISTER_NEVER;
    if (self->has_left) {
        wake_by(self, clock_boottime_ns() + FILE_WAIT_POLL_MS * NS_PER_MS); // for is_busy()
        return;
    }
    // The stations' next batch would hide that the members' last one is complete.
    if (self->is_connected && actor_client_unacked(self->client) == 0) {
        state_topics_settle(&self->members.names, clock_boottime_ns());
    }
    if (self->has_stations) {
        wake_by(self, station_driver_run(self));
        wake_by(self, watch_driver_run(self));
    }
    wake_by(self, member_driver_run(self));
    wake_by(self, mute_driver_step(self, (struct mute_input){.type = MUTE_INPUT_TIMER}));
    wake_by(self, register_write_member_states(self));
    log_dropped(self, &self->members.names);
    log_dropped(self, &self->station_register.names);
    hearing_update(self);
    wake_by(self, summary_run(self));
    wake_by(self, register_journal_run(self));
}

// --- The connection ------------------------------------------------------------------------------

static void on_client(void *context, const struct actor_client_event *event)
{
    struct group_register *self = context;
    if (summary_on_client(self, event)) {
        return;
    }
    register_connection_event(self, event);
    if (self->has_stations) {
        station_driver_event(self, event);
        watch_driver_event(self, event);
        wake_by(self, station_publisher_deadline(&self->stations));
        wake_by(self, register_store_deadline(&self->station_store));
    }
    if (event->type != ACTOR_CLIENT_MESSAGE) {
        wake_by(self, 0);
    }
}

static bool open_client(struct group_register *self)
{
    const struct group_settings *settings = self->group->settings;
    const char *const filters[] = {NULL}; // subscriptions.c adds them
    char suffix[16];
    snprintf(suffix, sizeof suffix, "r%08" PRIx32, fnv1a32_text(settings->name));
    if (actor_client_new(&self->client, self->link, suffix, filters, on_client, self) != ACTOR_OK) {
        return false;
    }
    if (settings->watches.count > 0) {
        client_serve_watches(self->client);
    }
    return true;
}

static void close_client(struct group_register *self)
{
    actor_client_free(self->client);
    self->client = NULL;
}

// --- Module callbacks ----------------------------------------------------------------------------

static struct group_register *active(const struct agent_group *group)
{
    struct group_register *self = group->names;
    return self != NULL && !self->has_left ? self : NULL;
}

static void on_late_left(void *context, const char *name)
{
    struct group_register *self = active(context);
    if (self != NULL) {
        member_driver_late_left(self, name);
        wake_by(self, self->members_ns);
    }
}

// Rule R24: the member may have been the publisher, and only the publisher writes its state topic.
static void check_publisher(struct group_register *self, const struct actor_event *event)
{
    if (!self->has_stations) {
        return;
    }
    if (event->type == ACTOR_EVENT_JOIN || event->type == ACTOR_EVENT_LEAVE) {
        station_publisher_check(&self->stations);
        wake_by(self, 0);
    }
}

static void take_event(struct agent_group *group, const struct actor_event *event)
{
    struct group_register *self = active(group);
    if (self == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        self->has_left = true; // the name's joins and leaves are the other process's
        close_client(self);
    } else {
        member_driver_event(self, event);
        wake_by(self, mute_driver_event(self, event));
        check_publisher(self, event);
    }
    wake_by(self, self->has_left ? 0 : self->members_ns);
}

// Takes a leader's leave once the questions have confirmed it (rule H6).
static void on_final_leave(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)actor;
    take_event(context, event);
}

static void on_join(void *module, struct agent_group *group, bool *has_memory)
{
    struct group_register *self = group->names = calloc(1, sizeof *self);
    (void)module;
    if (self == NULL) {
        *has_memory = false;
        return;
    }
    self->group = group;
    actor_config_set_late_left(group->settings->config, on_late_left, group);
    actor_config_set_final_leave(group->settings->config, on_final_leave, group);
    self->link = events_link_of(group->agent->events_link, group->agent);
    self->has_stations = group->settings->has_stations;
    snprintf(self->topic, TOPIC_MAX, "%s/%s", actor_link_prefix(self->link), group->settings->name);
    uv_timer_init(actor_link_loop(group->agent->link), &self->timer);
    self->timer.data = self;
    self->timer_ns = REGISTER_NEVER;
    mute_driver_open(self, has_memory);
    *has_memory &= register_journal_open(self) && member_driver_open(self);
    if (*has_memory && self->has_stations) {
        *has_memory = station_driver_open(self);
    }
    if (*has_memory) {
        register_journal_start(self);
    }
    hearing_open(self, has_memory);
    if (*has_memory && group->settings->has_states) {
        *has_memory = summary_open(self) && open_client(self);
    }
}

static void on_event(void *module, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    (void)module;
    (void)json;
    // The leader may have lost only its heartbeats. Roles must follow such a leave at once, but the
    // register waits for on_final_leave() (rule H6).
    if (event->is_tentative) {
        return;
    }
    take_event(group, event);
}

static void on_message(void *module, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct group_register *self = active(group);
    (void)module;
    if (self != NULL) {
        member_driver_message(self, sender, payload, len);
        wake_by(self, self->members_ns);
        const struct mute_input input = {.type = MUTE_INPUT_TELL, .message = payload, .len = len};
        wake_by(self, mute_driver_step(self, input));
    }
}

static void on_announced(void *module, const char *about)
{
    const struct agent *agent = module;
    (void)about;
    for (int i = 0; i < GROUPS_MAX; i++) {
        struct group_register *self = active(&agent->groups[i]);
        if (self != NULL) {
            self->is_described = false;
        }
    }
}

static void on_reload(void *module, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)module;
    (void)old;
    (void)has_memory;
    if (group->names->has_stations) {
        station_driver_reload(group->names);
    }
    group->names->revision++; // other names may be expected
    wake_by(group->names, 0); // to store what the reload dismisses
}

static void on_leave(void *module, struct agent_group *group)
{
    struct group_register *self = active(group);
    (void)module;
    if (self == NULL) {
        return;
    }
    self->has_left = true;
    mute_driver_step(self, (struct mute_input){.type = MUTE_INPUT_STOP});
    member_driver_stop(self);
    summary_stop(self);
    close_client(self);
    register_journal_stop(self);
    wake_by(self, 0);
}

static bool is_busy(const void *module)
{
    const struct agent *agent = module;
    for (int i = 0; i < GROUPS_MAX; i++) {
        if (agent->groups[i].names != NULL) {
            return atomic_file_any_is_writing();
        }
    }
    return false;
}

static void on_part(void *module, struct agent_group *group)
{
    struct group_register *self = group->names;
    (void)module;
    if (self != NULL) {
        close_client(self);
        subscriptions_free(&self->subscriptions);
        free(self->watching);
        register_journal_close(self);
        stored_record_close(&self->hearing.record);
        mute_driver_close(self);
        uv_close((uv_handle_t *)&self->timer, free_handle_data);
    }
    group->names = NULL;
}

static bool is_configured(void *agent, const char *group)
{
    return agent_find_group(agent, group) != NULL;
}

static void on_reloaded(void *module, const struct reload_report *report)
{
    (void)report;
    journal_close_unused(is_configured, module);
}

static void free_module(void *module)
{
    (void)module;
    journal_close_all();
}

static enum status open_module(struct agent *agent, void **module)
{
    *module = agent->settings->is_station ? NULL : agent; // a station knows no other node
    return STATUS_OK;
}

const struct module register_module = {.open = open_module,
                                       .join = on_join,
                                       .event = on_event,
                                       .message = on_message,
                                       .announced = on_announced,
                                       .reload = on_reload,
                                       .leave = on_leave,
                                       .is_busy = is_busy,
                                       .part = on_part,
                                       .reloaded = on_reloaded,
                                       .free = free_module};
