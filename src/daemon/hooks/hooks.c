// SPDX-License-Identifier: MIT
// Event hooks: programs and HTTP receivers.
#include "daemon/agent/module.h"
#include "daemon/agent/role_state.h"
#include "hook_event.h"
#include "hook_exec.h"
#include "webhook.h"

#include "daemon/agent/agent.h"
#include "daemon/base/now.h"
#include "daemon/base/utc.h"
#include "daemon/http/client.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { LAST_MS = 1800 }; // time for a group's last hooks; the agent exits within 2 s

struct hooks;

struct group_hooks {
    struct hooks *owner;
    struct group_hooks *next;        // in the list of groups that were left
    struct group_settings *settings; // a copy of the name and the hooks
    struct group_settings *previous; // a copy that a running program may still need; NULL: none
    struct roles roles;
    struct programs *programs;
    struct receivers *receivers;
    uv_timer_t end;     // the deadline of the last hooks
    int64_t stop_by_ns; // the deadline of the `unsteady` hooks
};

struct hooks {
    uv_loop_t *loop;
    struct client *client; // NULL until an HTTP hook needs the client
    struct group_hooks *groups[GROUPS_MAX];
    struct group_hooks *left; // groups that were left, and whose last hooks still run
};

// --- Events --------------------------------------------------------------------------------------

static void tell(struct group_hooks *group, enum actor_event_type type, const char *json,
                 bool is_reassert)
{
    programs_tell(group->programs, type, json, is_reassert);
    receivers_tell(group->receivers, type, json, is_reassert);
}

static void reassert(struct group_hooks *group, const struct actor_event *event)
{
    const struct utc_text time = utc_text(event->time_ms);
    const struct roles_now now = {time.text, event->mono_ns};
    for (int role = 0; role < ROLES; role++) {
        enum actor_event_type type;
        char *json = roles_reassert(&group->roles, (enum subject)role, now, &type);
        if (json != NULL) {
            tell(group, type, json, true);
        }
        free(json);
    }
}

// Returns the longest total time of the `unsteady` hooks, including one hook that is already
// running. 0: the group has no such hooks.
static int64_t stop_time_ns(const struct group_settings *settings)
{
    int64_t sum_ns = 0, longest_ns = 0;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        int64_t its_ns = hook->task.timeout_ns + PROGRAM_GRACE_MS * INT64_C(1000000);
        sum_ns += retell_is_for(hook->events, ACTOR_EVENT_UNSTEADY) ? its_ns : 0;
        longest_ns = its_ns > longest_ns ? its_ns : longest_ns;
    }
    return sum_ns > 0 ? sum_ns + longest_ns : 0;
}

static bool is_stopping(const void *self, const struct seat *seat)
{
    const struct hooks *hooks = self;
    const struct group_hooks *group = hooks->groups[seat->number];
    return group != NULL && now_ns() < group->stop_by_ns &&
           (programs_are_stopping(group->programs) || receivers_are_stopping(group->receivers));
}

static void on_event(void *self, struct seat *seat, const struct actor_event *event,
                     const char *json)
{
    const struct hooks *hooks = self;
    struct group_hooks *group = hooks->groups[seat->number];
    if (group == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_UNSTEADY) {
        group->stop_by_ns = event->mono_ns + stop_time_ns(group->settings);
        if ((seat->held_back & HELD_BY_DEPARTURE) != 0) {
            programs_hurry(group->programs);
        }
    }
    bool must_reassert = roles_must_reassert(&group->roles, event);
    if (roles_event(&group->roles, event, json)) {
        tell(group, event->type, json, false);
    }
    if (must_reassert) {
        reassert(group, event);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

// The module is always opened, because a reload may add hooks.
static enum status open_hooks(struct agent *agent, void **self)
{
    struct hooks *hooks = calloc(1, sizeof *hooks);
    if (hooks == NULL) {
        return STATUS_TROUBLE;
    }
    hooks->loop = actor_link_loop(agent->link);
    *self = hooks;
    return STATUS_OK;
}

static void free_copy(struct group_settings *copy)
{
    if (copy == NULL) {
        return;
    }
    for (int i = 0; i < copy->hook_count; i++) {
        task_free(&copy->hooks[i].task);
    }
    free(copy->hooks);
    free((char *)copy->name);
    free(copy);
}

// NULL: out of memory.
static struct group_settings *copy_settings(const struct group_settings *from)
{
    struct group_settings *to = calloc(1, sizeof *to);
    if (to == NULL) {
        return NULL;
    }
    to->name = strdup(from->name);
    to->hooks = calloc((size_t)from->hook_count + 1, sizeof *to->hooks);
    bool has_memory = to->name != NULL && to->hooks != NULL;
    for (int i = 0; has_memory && i < from->hook_count; i++) {
        to->hooks[i].events = from->hooks[i].events;
        has_memory = task_copy(&from->hooks[i].task, &to->hooks[i].task);
        to->hook_count++;
    }
    if (!has_memory) {
        free_copy(to);
        return NULL;
    }
    return to;
}

static bool needs_client(const struct group_settings *settings)
{
    bool needs = false;
    for (int i = 0; i < settings->hook_count; i++) {
        needs |= settings->hooks[i].task.url != NULL;
    }
    return needs;
}

// After a rejoin, returns how long the last programs of the previous membership may still run.
static int64_t wait_ms(const struct hooks *hooks, const char *name)
{
    int64_t most_ms = 0;
    for (const struct group_hooks *left = hooks->left; left != NULL; left = left->next) {
        int64_t left_ms = (int64_t)uv_timer_get_due_in(&left->end);
        if (strcmp(left->settings->name, name) == 0 && left_ms > most_ms) {
            most_ms = left_ms;
        }
    }
    return most_ms;
}

// NULL: out of memory.
static struct receivers *open_receivers(struct hooks *hooks, const struct group_settings *settings)
{
    if (hooks->client == NULL && needs_client(settings)) {
        hooks->client = client_open(hooks->loop);
        if (hooks->client == NULL) {
            return NULL;
        }
    }
    return receivers_new(hooks->loop, hooks->client, settings);
}

// The roles are tracked in a group without hooks too, because a reload may add some.
static void join(void *self, struct seat *seat, bool *has_memory)
{
    struct hooks *hooks = self;
    const char *name = seat->settings->name;
    struct group_hooks *group = calloc(1, sizeof *group);
    hooks->groups[seat->number] = group;
    if (group == NULL) {
        *has_memory = false;
        return;
    }
    if (stop_time_ns(seat->settings) > 0) {
        seat_retain_lease(seat);
    }
    group->owner = hooks;
    uv_timer_init(hooks->loop, &group->end);
    group->end.data = group;
    group->settings = copy_settings(seat->settings);
    *has_memory &= group->settings != NULL &&
                   roles_init(&group->roles, name, actor_link_name(seat->agent->link));
    if (*has_memory) {
        group->programs = programs_new(hooks->loop, group->settings, wait_ms(hooks, name));
        group->receivers = open_receivers(hooks, group->settings);
        *has_memory = group->programs != NULL && group->receivers != NULL;
    }
}

// False: out of memory, and the old hooks stay.
static bool replace_hooks(struct group_hooks *group, const struct group_settings *settings)
{
    struct group_settings *copy = copy_settings(settings);
    struct receivers *receivers = copy != NULL ? open_receivers(group->owner, copy) : NULL;
    if (receivers == NULL) {
        free_copy(copy);
        return false;
    }
    receivers_inherit(receivers, group->receivers);
    group->receivers = receivers;
    if (programs_update(group->programs, copy) == group->settings) {
        free_copy(group->previous);
        group->previous = group->settings;
    } else {
        free_copy(group->settings);
    }
    group->settings = copy;
    return true;
}

// The reassertion gives new hooks the current roles, and lets old hooks repair external changes.
static void on_reload(void *self, struct seat *seat, const struct group_settings *old,
                      bool *has_memory)
{
    const struct hooks *hooks = self;
    struct group_hooks *group = hooks->groups[seat->number];
    const struct actor_event now = {.time_ms = now_utc_ms(), .mono_ns = now_ns()};
    (void)old;
    *has_memory &= replace_hooks(group, seat->settings);
    if (stop_time_ns(group->settings) > 0) {
        seat_retain_lease(seat);
    }
    reassert(group, &now);
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void free_group(struct group_hooks *group)
{
    programs_free(group->programs);
    receivers_free(group->receivers);
    roles_free(&group->roles);
    free_copy(group->settings);
    free_copy(group->previous);
    uv_close((uv_handle_t *)&group->end, on_closed);
}

// Frees a group that was left. At shutdown the group is not in that list: the timer only wakes the
// loop, and part() frees the group.
static void on_end(uv_timer_t *timer)
{
    struct group_hooks *group = timer->data, **at = &group->owner->left;
    while (*at != NULL && *at != group) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        *at = group->next;
        free_group(group);
    }
}

static void leave(void *self, struct seat *seat)
{
    struct hooks *hooks = self;
    struct group_hooks *group = hooks->groups[seat->number];
    if (group != NULL) {
        uv_update_time(hooks->loop);
        uv_timer_start(&group->end, on_end, LAST_MS, 0);
        programs_end(group->programs, LAST_MS);
        receivers_end(group->receivers);
    }
}

static bool group_is_busy(const struct group_hooks *group)
{
    return uv_is_active((const uv_handle_t *)&group->end) &&
           (programs_are_busy(group->programs) || receivers_are_busy(group->receivers));
}

static bool is_busy(const void *self)
{
    const struct hooks *hooks = self;
    bool is_busy = false;
    for (int i = 0; i < GROUPS_MAX; i++) {
        is_busy |= hooks->groups[i] != NULL && group_is_busy(hooks->groups[i]);
    }
    for (const struct group_hooks *left = hooks->left; left != NULL; left = left->next) {
        is_busy |= group_is_busy(left);
    }
    return is_busy;
}

// A group whose last hooks still run is freed later, by on_end() or stop().
static void part(void *self, struct seat *seat)
{
    struct hooks *hooks = self;
    struct group_hooks *group = hooks->groups[seat->number];
    hooks->groups[seat->number] = NULL;
    if (group != NULL && group_is_busy(group)) {
        group->next = hooks->left;
        hooks->left = group;
    } else if (group != NULL) {
        free_group(group);
    }
}

static void stop(void *self)
{
    struct hooks *hooks = self;
    while (hooks->left != NULL) {
        struct group_hooks *first = hooks->left;
        hooks->left = first->next;
        free_group(first);
    }
    client_close(hooks->client);
}

const struct sink hooks_sink = {.open = open_hooks,
                                .join = join,
                                .event = on_event,
                                .is_stopping = is_stopping,
                                .reload = on_reload,
                                .leave = leave,
                                .is_busy = is_busy,
                                .part = part,
                                .stop = stop,
                                .free = free};
