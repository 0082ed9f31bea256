// SPDX-License-Identifier: MIT
// The module for event hooks, which passes events to programs and webhooks.
#include "hooks.h"

#include "daemon/agent/role_state.h"
#include "hook_event.h"
#include "hook_exec.h"
#include "hook_feed.h"
#include "webhook.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { SHUTDOWN_MS = 1800 }; // time for a group's last hooks; the agent exits within 2 s

struct hooks;

struct group_hooks {
    struct hooks *owner;
    struct group_hooks *next;        // in the list of groups that were left
    struct group_settings *settings; // a private copy of the group's name and hook settings
    struct group_settings *previous; // the pre-reload copy, kept for a running hook; or NULL
    struct role_state roles;
    struct hook_exec *exec;
    struct webhooks *webhooks;
    struct hook_feed *feed;
    uv_timer_t end;     // after this node has left the group, expires when the hooks must end
    int64_t stop_by_ns; // deadline for the hooks that run when the leadership is lost
};

struct hooks {
    uv_loop_t *loop;
    struct group_hooks *groups[GROUPS_MAX];
    struct group_hooks *left; // groups that were left, and whose last hooks still run
};

// --- Events --------------------------------------------------------------------------------------

static void enqueue(struct group_hooks *group_hooks, enum actor_event_type type, const char *json,
                    bool is_reassert)
{
    hook_exec_enqueue(group_hooks->exec, type, json, is_reassert);
    webhooks_enqueue(group_hooks->webhooks, type, json, is_reassert);
}

static void reassert(struct group_hooks *group_hooks, const struct actor_event *event)
{
    const struct utc_text time = utc_text(event->time_ms);
    const struct role_state_now now = {time.text, event->mono_ns};
    for (int role = 0; role < ROLE_COUNT; role++) {
        enum actor_event_type type;
        char *json = role_state_reassert(&group_hooks->roles, (enum event_subject)role, now, &type);
        if (json != NULL) {
            enqueue(group_hooks, type, json, true);
        }
        free(json);
    }
}

int64_t hooks_time_ns(const struct group_settings *settings, enum actor_event_type type)
{
    int64_t sum_ns = 0, longest_ns = 0;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        int64_t item_ns = hook->task.timeout_ns + HOOK_EXEC_GRACE_MS * NS_PER_MS;
        sum_ns += hook_event_matches(hook->events, type) ? item_ns : 0;
        longest_ns = item_ns > longest_ns ? item_ns : longest_ns;
    }
    return sum_ns > 0 ? sum_ns + longest_ns : 0;
}

int64_t hooks_stop_time_ns(const struct group_settings *settings)
{
    return hooks_time_ns(settings, ACTOR_EVENT_UNSTEADY);
}

void hooks_mark_unshards(const struct agent_group *group, bool *marks)
{
    const struct group_hooks *group_hooks = group->agent->hooks->groups[group->number];
    hook_exec_mark_unshards(group_hooks->exec, marks);
    webhooks_mark_unshards(group_hooks->webhooks, marks);
}

static bool is_stopping(const void *self, const struct agent_group *group)
{
    const struct hooks *hooks = self;
    const struct group_hooks *group_hooks = hooks->groups[group->number];
    return group_hooks != NULL && clock_boottime_ns() < group_hooks->stop_by_ns &&
           (hook_exec_is_stopping(group_hooks->exec) ||
            webhooks_are_stopping(group_hooks->webhooks));
}

bool hooks_are_stopping(const struct agent_group *group)
{
    return is_stopping(group->agent->hooks, group);
}

void hooks_delay_start(const struct agent_group *group, bool is_delayed)
{
    const struct group_hooks *group_hooks = group->agent->hooks->groups[group->number];
    if (group_hooks != NULL && group_hooks->exec != NULL) {
        hook_exec_delay_start(group_hooks->exec, is_delayed);
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    const struct hooks *hooks = self;
    struct group_hooks *group_hooks = hooks->groups[group->number];
    if (group_hooks == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_UNSTEADY) {
        group_hooks->stop_by_ns = event->mono_ns + hooks_stop_time_ns(group_hooks->settings);
        if ((group->disable_reasons & DISABLED_BY_DEPARTURE) != 0) {
            hook_exec_prepare_leave(group_hooks->exec);
        }
    }
    bool must_reassert = role_state_must_reassert(&group_hooks->roles, event);
    if (role_state_event(&group_hooks->roles, event, json) && !event_is_unconfirmed(event)) {
        enqueue(group_hooks, event->type, json, false);
    }
    if (must_reassert) {
        reassert(group_hooks, event);
    }
}

void hooks_send(const struct agent_group *group, enum actor_event_type type, const char *json)
{
    struct group_hooks *group_hooks = group->agent->hooks->groups[group->number];
    if (group_hooks != NULL) {
        enqueue(group_hooks, type, json, false);
    }
}

static void feed_queues(void *context)
{
    const struct group_hooks *group_hooks = context;
    hook_exec_feed(group_hooks->exec, hook_feed_source(group_hooks->feed));
    webhooks_feed(group_hooks->webhooks, hook_feed_source(group_hooks->feed));
}

// Returns NULL unless the group is joined.
static struct hook_feed *feed_of(const struct hooks *hooks, const struct agent_group *group)
{
    return hooks->groups[group->number] != NULL ? hooks->groups[group->number]->feed : NULL;
}

static void on_journal_grown(void *self, struct agent_group *group)
{
    if (feed_of(self, group) != NULL) {
        hook_feed_wake(feed_of(self, group));
    }
}

static void on_register_changed(void *self, struct agent_group *group,
                                const struct actor_event *event, const char *json, bool is_station)
{
    (void)event;
    (void)json;
    (void)is_station;
    on_journal_grown(self, group);
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    if (feed_of(self, group) != NULL) {
        hook_feed_add_causes(feed_of(self, group), causes);
    }
}

static void test_receivers(void *self, struct agent_group *group, const char *text)
{
    (void)text;
    if (feed_of(self, group) != NULL) {
        hook_feed_test(feed_of(self, group));
    }
}

static void list_receivers(void *self, const struct agent_group *group, struct json_t *list)
{
    if (feed_of(self, group) != NULL) {
        hook_feed_list(feed_of(self, group), list);
    }
}

static void on_verdict(void *self, struct agent_group *group, const char *json)
{
    (void)self;
    hooks_send(group, HOOK_EVENT_VERDICT, json);
}

// --- Life cycle ----------------------------------------------------------------------------------

// The module is always opened, because a reload may add hooks.
static enum status open_hooks(struct agent *agent, void **self)
{
    struct hooks *hooks = calloc(1, sizeof *hooks);
    if (hooks == NULL) {
        return STATUS_ERROR;
    }
    hooks->loop = actor_link_loop(agent->link);
    *self = agent->hooks = hooks;
    return STATUS_OK;
}

static void free_copy(struct group_settings *copy)
{
    if (copy == NULL) {
        return;
    }
    for (int i = 0; i < copy->hook_count; i++) {
        hook_action_free(&copy->hooks[i].task);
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
        has_memory = hook_action_copy(&from->hooks[i].task, &to->hooks[i].task);
        to->hook_count++;
    }
    if (!has_memory) {
        free_copy(to);
        return NULL;
    }
    return to;
}

// Returns how much longer the hooks that ran when this node left the group `name` may still take.
// After a rejoin, new hooks wait that long.
static int64_t wait_ms(const struct hooks *hooks, const char *name)
{
    int64_t max_ms = 0;
    for (const struct group_hooks *left = hooks->left; left != NULL; left = left->next) {
        int64_t left_ms = (int64_t)uv_timer_get_due_in(&left->end);
        if (strcmp(left->settings->name, name) == 0 && left_ms > max_ms) {
            max_ms = left_ms;
        }
    }
    return max_ms;
}

// Creates the group's hook state. This is done even if the group has no hooks, because a reload may
// add hooks, which must then be told whether this node leads.
static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct hooks *hooks = self;
    const char *name = group->settings->name;
    struct group_hooks *group_hooks = calloc(1, sizeof *group_hooks);
    hooks->groups[group->number] = group_hooks;
    if (group_hooks == NULL) {
        *has_memory = false;
        return;
    }
    if (hooks_stop_time_ns(group->settings) > 0) {
        agent_group_retain_lease(group, DEPARTURE_HOOKS);
    }
    group_hooks->owner = hooks;
    uv_timer_init(hooks->loop, &group_hooks->end);
    group_hooks->end.data = group_hooks;
    group_hooks->settings = copy_settings(group->settings);
    *has_memory &= group_hooks->settings != NULL &&
                   role_state_init(&group_hooks->roles, name, actor_link_name(group->agent->link));
    if (*has_memory) {
        group_hooks->exec = hook_exec_new(hooks->loop, group_hooks->settings, wait_ms(hooks, name));
        group_hooks->webhooks = webhooks_new(hooks->loop, group_hooks->settings);
        *has_memory = group_hooks->exec != NULL && group_hooks->webhooks != NULL;
    }
    if (*has_memory) {
        group_hooks->feed = hook_feed_new(group, feed_queues, group_hooks);
        *has_memory = group_hooks->feed != NULL && hook_feed_configure(group_hooks->feed);
    }
}

// Switches to the hooks in `settings`. Returns false, and keeps the old hooks, if out of memory.
static bool replace_hooks(struct group_hooks *group_hooks, const struct group_settings *settings)
{
    struct group_settings *copy = copy_settings(settings);
    struct webhooks *webhooks = copy != NULL ? webhooks_new(group_hooks->owner->loop, copy) : NULL;
    if (webhooks == NULL) {
        free_copy(copy);
        return false;
    }
    webhooks_inherit(webhooks, group_hooks->webhooks);
    group_hooks->webhooks = webhooks;
    if (hook_exec_update(group_hooks->exec, copy) == group_hooks->settings) {
        free_copy(group_hooks->previous);
        group_hooks->previous = group_hooks->settings;
    } else {
        free_copy(group_hooks->settings);
    }
    group_hooks->settings = copy;
    return true;
}

// Installs the new hooks, and sends this node's current leadership state and member index to all
// hooks. New hooks learn the state this way, and existing hooks can undo changes made by other
// programs.
static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    const struct hooks *hooks = self;
    struct group_hooks *group_hooks = hooks->groups[group->number];
    const struct actor_event now = {.time_ms = clock_realtime_ms(), .mono_ns = clock_boottime_ns()};
    (void)old;
    *has_memory &=
        replace_hooks(group_hooks, group->settings) && hook_feed_configure(group_hooks->feed);
    if (hooks_stop_time_ns(group_hooks->settings) > 0) {
        agent_group_retain_lease(group, DEPARTURE_HOOKS);
    } else {
        agent_group_step(group, DEPARTURE_NO_HOOKS, (struct departure_facts){0});
    }
    reassert(group_hooks, &now);
}

static void free_group(struct group_hooks *group_hooks)
{
    hook_exec_free(group_hooks->exec);
    webhooks_free(group_hooks->webhooks);
    hook_feed_free(group_hooks->feed);
    role_state_free(&group_hooks->roles);
    free_copy(group_hooks->settings);
    free_copy(group_hooks->previous);
    uv_close((uv_handle_t *)&group_hooks->end, free_handle_data);
}

// Frees the hook state of a group that this node has left, once the time for its last hooks is
// over. At shutdown the state is not in the list `left`: the timer then only wakes the loop, and
// part() frees the state.
static void on_end(uv_timer_t *timer)
{
    struct group_hooks *group_hooks = timer->data, **at = &group_hooks->owner->left;
    while (*at != NULL && *at != group_hooks) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        *at = group_hooks->next;
        free_group(group_hooks);
    }
}

static void leave(void *self, struct agent_group *group)
{
    struct hooks *hooks = self;
    struct group_hooks *group_hooks = hooks->groups[group->number];
    if (group_hooks != NULL) {
        uv_update_time(hooks->loop);
        uv_timer_start(&group_hooks->end, on_end, SHUTDOWN_MS, 0);
        hook_exec_begin_shutdown(group_hooks->exec, SHUTDOWN_MS);
        hook_feed_stop(group_hooks->feed);
        webhooks_begin_shutdown(group_hooks->webhooks);
    }
}

static bool group_is_busy(const struct group_hooks *group_hooks)
{
    return uv_is_active((const uv_handle_t *)&group_hooks->end) &&
           (hook_exec_is_busy(group_hooks->exec) || webhooks_are_busy(group_hooks->webhooks) ||
            hook_feed_is_busy(group_hooks->feed));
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

// Frees the group's hook state. If hooks are still running, on_end() or stop() frees it later.
static void part(void *self, struct agent_group *group)
{
    struct hooks *hooks = self;
    struct group_hooks *group_hooks = hooks->groups[group->number];
    hooks->groups[group->number] = NULL;
    if (group_hooks != NULL && group_is_busy(group_hooks)) {
        group_hooks->next = hooks->left;
        hooks->left = group_hooks;
    } else if (group_hooks != NULL) {
        free_group(group_hooks);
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
}

const struct module hooks_module = {.open = open_hooks,
                                    .join = join,
                                    .event = on_event,
                                    .register_changed = on_register_changed,
                                    .journal_grown = on_journal_grown,
                                    .add_causes = add_causes,
                                    .test_receivers = test_receivers,
                                    .list_receivers = list_receivers,
                                    .verdict = on_verdict,
                                    .is_stopping = is_stopping,
                                    .reload = on_reload,
                                    .leave = leave,
                                    .is_busy = is_busy,
                                    .part = part,
                                    .stop = stop,
                                    .free = free};
