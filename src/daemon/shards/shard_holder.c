// SPDX-License-Identifier: MIT
#include "shard_holder.h"

#include "asyncactor/sharding.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/hooks/hooks.h"
#include "format/shard_layout.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

enum { POLL_MS = 5 };

enum shard_phase {
    PHASE_FREE,
    PHASE_WORKING,
    PHASE_AWAITS_RUNNER, // and then the hooks
    PHASE_AWAITS_HOOKS,
};

struct holding {
    struct agent_group *group;
    struct shard_client runner; // `connection` is NULL without one
    int64_t asked_ns;           // since when the runner owes a report, or 0
    int64_t promised_ns;        // the last `until` that a runner got: its commands end by then
    int64_t hooks_end_ns;       // the time limit for the queued `unshard` hooks
    int64_t failing;            // the shard that the runner reports as failing, or -1
    uv_timer_t timer;
    uint8_t phases[SHARD_LAYOUT_COUNT_MAX];
    uint64_t epochs[SHARD_LAYOUT_COUNT_MAX];
};

struct shard_holder {
    struct holding *groups[GROUPS_MAX]; // NULL until the group uses shards
};

static struct holding *holding_of(const struct agent_group *group)
{
    return group->agent->shard_holder->groups[group->number];
}

static struct holding *open_holding(struct agent_group *group)
{
    struct holding *holding = holding_of(group);
    if (holding == NULL && (holding = calloc(1, sizeof *holding)) != NULL) {
        holding->group = group;
        uv_timer_init(actor_link_loop(group->agent->link), &holding->timer);
        holding->timer.data = holding;
        group->agent->shard_holder->groups[group->number] = holding;
    }
    return holding;
}

// --- Releasing -----------------------------------------------------------------------------------

static void release_stopped(uv_timer_t *timer)
{
    struct holding *holding = timer->data;
    struct agent_group *group = holding->group;
    bool has_hooks[SHARD_LAYOUT_COUNT_MAX] = {0}, polls = false;
    int64_t now_ns = clock_boottime_ns();
    bool has_runner = holding->runner.connection != NULL;
    if (now_ns < holding->hooks_end_ns) {
        hooks_mark_unshards(group, has_hooks);
    }
    for (uint32_t shard = 0; shard < SHARD_LAYOUT_COUNT_MAX; shard++) {
        uint8_t *phase = &holding->phases[shard];
        if (*phase == PHASE_AWAITS_RUNNER && !has_runner && now_ns >= holding->promised_ns) {
            *phase = PHASE_AWAITS_HOOKS;
        }
        if (*phase == PHASE_AWAITS_HOOKS && !has_hooks[shard]) {
            *phase = PHASE_FREE;
            group->held_shards--;
            actor_release_shard(group->actor, shard);
        }
        polls |= *phase == PHASE_AWAITS_HOOKS || (*phase == PHASE_AWAITS_RUNNER && !has_runner);
    }
    if (polls) {
        uv_timer_start(timer, release_stopped, POLL_MS, 0);
    } else if (group->held_shards == 0) {
        group->agent->await_stop(group->agent);
    }
}

static void review_soon(struct holding *holding)
{
    uv_timer_start(&holding->timer, release_stopped, 0, 0);
}

// --- The runner ----------------------------------------------------------------------------------

bool shard_holder_is_free(const struct agent_group *group)
{
    const struct holding *holding = holding_of(group);
    return holding == NULL || (holding->runner.connection == NULL && group->held_shards == 0);
}

bool shard_holder_register(struct agent_group *group, const struct shard_client *client)
{
    struct holding *holding = open_holding(group);
    if (holding != NULL) {
        holding->runner = *client;
        holding->asked_ns = 0;
        holding->failing = -1;
        actor_retain_shards(group->actor, true);
    }
    return holding != NULL;
}

static bool has_any_runner(const struct agent_group *group)
{
    const struct holding *holding = holding_of(group);
    return holding != NULL && holding->runner.connection != NULL;
}

bool shard_holder_has_runner(const struct agent_group *group, const char *id)
{
    return has_any_runner(group) && strcmp(holding_of(group)->runner.id, id) == 0;
}

bool shard_holder_has_program(const struct agent_group *group)
{
    return group->settings->shards != NULL || has_any_runner(group);
}

int64_t shard_holder_failing(const struct agent_group *group)
{
    return has_any_runner(group) ? holding_of(group)->failing : -1;
}

static void forget_runner(struct holding *holding)
{
    holding->runner.connection = NULL;
    actor_set_shards(holding->group->actor, NULL);
    review_soon(holding);
}

static void drop_runner(struct holding *holding)
{
    void *connection = holding->runner.connection;
    forget_runner(holding);
    holding->runner.close(connection);
}

void shard_holder_report(struct agent_group *group, const json_t *report)
{
    struct holding *holding = holding_of(group);
    const json_t *pair, *stopped = json_object_get(report, "stopped");
    const json_t *failing = json_object_get(report, "failing");
    size_t i;
    holding->asked_ns = 0;
    holding->failing = json_is_integer(failing) ? json_integer_value(failing) : -1;
    json_array_foreach(stopped, i, pair)
    {
        uint64_t shard = (uint64_t)json_integer_value(json_array_get(pair, 0));
        uint64_t epoch = (uint64_t)json_integer_value(json_array_get(pair, 1));
        if (shard < SHARD_LAYOUT_COUNT_MAX && holding->phases[shard] == PHASE_AWAITS_RUNNER &&
            holding->epochs[shard] == epoch) {
            holding->phases[shard] = PHASE_AWAITS_HOOKS;
        }
    }
    review_soon(holding);
    if (json_is_true(json_object_get(report, "left"))) {
        holding->promised_ns = 0;
        drop_runner(holding);
    }
}

void shard_holder_disconnect(struct agent *agent, const void *connection)
{
    for (int i = 0; i < GROUPS_MAX; i++) {
        struct holding *holding = agent->shard_holder->groups[i];
        if (holding != NULL && holding->runner.connection == connection) {
            forget_runner(holding);
        }
    }
}

// A frozen runner would otherwise keep shards that nothing works on.
static void forward(struct holding *holding, const struct actor_event *event, const char *json)
{
    const struct agent_group *group = holding->group;
    if (holding->asked_ns != 0 && event->mono_ns > holding->asked_ns + 2 * group->state.gap_ns) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: runner %s does not respond: is it frozen? -> giving up its shards",
                   group->settings->name, holding->runner.id);
        drop_runner(holding);
        return;
    }
    if (holding->asked_ns == 0 && event->shard != NULL) {
        holding->asked_ns = event->mono_ns;
    }
    if (event->type != ACTOR_EVENT_SETUP) {
        holding->promised_ns = MAX(holding->promised_ns, event->until_ns);
    }
    holding->runner.send(holding->runner.connection, json);
}

// --- The owners ----------------------------------------------------------------------------------

static void add_owner(void *object, uint32_t shard, const char *name, const char *owner)
{
    (void)shard;
    json_array_append_new(json_object_get(object, "names"), json_string(name));
    json_array_append_new(json_object_get(object, "owners"),
                          owner != NULL ? json_string(owner) : json_null());
}

json_t *shard_holder_json(const struct agent_group *group)
{
    char other[65] = "";
    if (actor_shard_owners(group->actor, NULL, NULL) == 0) {
        return json_null();
    }
    actor_other_layout(group->actor, other, sizeof other);
    json_t *object = json_pack("{s:[], s:[], s:s?}", "names", "owners", "other_layout",
                               other[0] != '\0' ? other : NULL);
    actor_shard_owners(group->actor, add_owner, object);
    return object;
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct holding *holding = holding_of(group);
    (void)self;
    if (holding == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_SETUP && group->settings->shards != NULL) {
        actor_retain_shards(group->actor, true);
        actor_set_shards(group->actor, group->settings->shards);
    } else if (event->type == ACTOR_EVENT_SHARD) {
        group->held_shards += holding->phases[event->shard_number] == PHASE_FREE;
        holding->phases[event->shard_number] = PHASE_WORKING;
        holding->epochs[event->shard_number] = event->epoch;
    } else if (event->type == ACTOR_EVENT_UNSHARD) {
        holding->phases[event->shard_number] = PHASE_AWAITS_RUNNER;
        // Hooks run one at a time, so their limits add up.
        holding->hooks_end_ns = MAX(holding->hooks_end_ns, event->mono_ns) +
                                hooks_time_ns(group->settings, ACTOR_EVENT_UNSHARD);
        review_soon(holding);
    }
    if (holding->runner.connection != NULL &&
        (event->shard != NULL || event->type == ACTOR_EVENT_SHARDS ||
         event->type == ACTOR_EVENT_SETUP)) {
        forward(holding, event, json);
    }
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    (void)self;
    *has_memory &= group->settings->shards == NULL || open_holding(group) != NULL;
}

static void on_part(void *self, struct agent_group *group)
{
    struct shard_holder *holder = self;
    struct holding *holding = holding_of(group);
    holder->groups[group->number] = NULL;
    group->held_shards = 0;
    if (holding != NULL) {
        if (holding->runner.connection != NULL) {
            holding->runner.close(holding->runner.connection);
        }
        uv_close((uv_handle_t *)&holding->timer, free_handle_data);
    }
}

static enum status open_holder(struct agent *agent, void **self)
{
    *self = agent->shard_holder = calloc(1, sizeof *agent->shard_holder);
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

const struct module shard_holder_module = {
    .open = open_holder, .join = on_join, .event = on_event, .part = on_part, .free = free};
