// SPDX-License-Identifier: MIT
#include "shard_holder.h"

#include "asyncactor/sharding.h"
#include "base/format/shard_layout.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "daemon/hooks/hooks.h"
#include "daemon/http/stream.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

enum { POLL_MS = 5, FAILING_TOLD_MAX = 24 };

// An owner repeats its failing shards. They outlast a few lost messages, and a move.
static const char failing_prefix[] = "failing-shards:";
#define FAILING_REPEAT_NS NS_PER_S
#define FAILING_LIFE_NS (4 * NS_PER_S)

enum shard_phase {
    PHASE_FREE,
    PHASE_WORKING,
    PHASE_AWAITS_RUNNER, // and then the hooks
    PHASE_AWAITS_HOOKS,
};

struct holding {
    struct agent_group *group;
    struct shard_client runner;     // `connection` is NULL without one
    int64_t asked_ns;               // since when the runner owes a report, or 0
    int64_t promised_ns;            // the last `until` that a runner got: its commands end by then
    int64_t hooks_end_ns;           // the time limit for the queued `unshard` hooks
    int64_t read_ns;                // since when the runner may have had unread events
    json_t *failing;                // the number and name of each shard that it reports as failing
    int64_t told_ns;                // when the group was told of those
    json_int_t restarts, restarted; // ordered, and reported as done; -1: it cannot restart
    bool lacks_program;
    struct {
        int64_t until_ns;
        char name[SHARD_NAME_MAX + 1];
    } failures[SHARD_LAYOUT_COUNT_MAX]; // on any host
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
        holding->read_ns = holding->restarts = holding->restarted = 0;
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
    return group->settings->shards != NULL || group->settings->declares_shards ||
           has_any_runner(group);
}

const char *shard_holder_failing(const struct agent_group *group, uint32_t shard, int64_t now_ns)
{
    const struct holding *holding = holding_of(group);
    bool is_failing = holding != NULL && now_ns < holding->failures[shard].until_ns;
    return is_failing ? holding->failures[shard].name : NULL;
}

const char *shard_holder_obstacle(const struct agent_group *group)
{
    if (!group->settings->declares_shards) {
        return NULL;
    }
    if (!has_any_runner(group)) {
        return "`actorctl serve` is not connected, or does not respond";
    }
    return holding_of(group)->lacks_program ? "their program is missing or not executable" : NULL;
}

const char *shard_holder_restart(const struct agent_group *group)
{
    struct holding *holding = holding_of(group);
    if (!has_any_runner(group) || holding->restarted < 0) {
        return "no runner of this release has the shards there";
    }
    holding->restarts++;
    stream_send_event(holding->runner.connection, "{\"event\": \"restart\"}");
    return NULL;
}

bool shard_holder_is_restarting(const struct agent_group *group)
{
    return has_any_runner(group) &&
           MAX(holding_of(group)->restarted, 0) < holding_of(group)->restarts;
}

static void forget_runner(struct holding *holding)
{
    holding->runner.connection = NULL;
    json_array_clear(holding->failing);
    actor_set_shards(holding->group->actor, NULL);
    review_soon(holding);
}

static void drop_runner(struct holding *holding)
{
    void *connection = holding->runner.connection;
    forget_runner(holding);
    stream_end(connection);
}

void shard_holder_report(struct agent_group *group, const json_t *report)
{
    struct holding *holding = holding_of(group);
    const json_t *pair, *stopped = json_object_get(report, "stopped");
    const json_t *restarted = json_object_get(report, "restarted");
    json_t *failing = json_object_get(report, "all_failing");
    size_t i;
    holding->asked_ns = 0;
    holding->restarted = restarted != NULL ? json_integer_value(restarted) : -1;
    holding->lacks_program = json_is_true(json_object_get(report, "lacks_program"));
    json_decref(holding->failing);
    holding->failing = failing != NULL
                           ? json_incref(failing)
                           : json_pack("[[O, s]]", json_object_get(report, "failing"), "");
    while (json_array_remove(holding->failing, FAILING_TOLD_MAX) == 0) {
    }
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
    if (holding->read_ns == 0 || !stream_has_unread(holding->runner.connection)) {
        holding->read_ns = event->mono_ns;
    }
    int64_t silent_ns = holding->asked_ns != 0 ? holding->asked_ns : holding->read_ns;
    if (event->mono_ns > silent_ns + 2 * group->state.gap_ns) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: runner %s does not respond: is it frozen? -> giving up its shards",
                   group->settings->name, holding->runner.id);
        drop_runner(holding);
        return;
    }
    if (holding->asked_ns == 0 && event->shard != NULL) {
        holding->asked_ns = event->mono_ns;
    }
    if (event->shard != NULL || event->type == ACTOR_EVENT_SHARDS) {
        holding->promised_ns = MAX(holding->promised_ns, event->until_ns);
    }
    stream_send_event(holding->runner.connection, json);
}

// --- Failing shards ------------------------------------------------------------------------------

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    size_t skip = sizeof failing_prefix - 1;
    (void)self;
    (void)sender;
    if (len <= skip || memcmp(payload, failing_prefix, skip) != 0) {
        return;
    }
    json_t *list = json_loadb((const char *)payload + skip, len - skip, 0, NULL);
    struct holding *holding = open_holding(group); // an agent without shards reports them too
    for (size_t i = 0; holding != NULL && i < json_array_size(list); i++) {
        json_int_t shard;
        const char *name;
        if (json_unpack(json_array_get(list, i), "[I, s]", &shard, &name) == 0 &&
            (uint64_t)shard < SHARD_LAYOUT_COUNT_MAX) {
            snprintf(holding->failures[shard].name, SHARD_NAME_MAX + 1, "%s", name);
            holding->failures[shard].until_ns =
                clock_boottime_ns() + FAILING_LIFE_NS + 2 * group->state.gap_ns;
        }
    }
    json_decref(list);
}

static void tell_failing(struct holding *holding, int64_t now_ns)
{
    char text[sizeof failing_prefix +
              FAILING_TOLD_MAX * (sizeof "[1023,\"\"]," + SHARD_NAME_MAX + SHARD_NAME_MAX)];
    size_t len = sizeof failing_prefix - 1;
    if (json_array_size(holding->failing) == 0 || now_ns < holding->told_ns + FAILING_REPEAT_NS) {
        return;
    }
    holding->told_ns = now_ns;
    memcpy(text, failing_prefix, len);
    len += json_dumpb(holding->failing, text + len, sizeof text - len, JSON_COMPACT);
    if (len <= sizeof text) {
        actor_tell(holding->group->actor, text, len);
        on_message(NULL, holding->group, NULL, text, len);
    }
}

// --- The owners ----------------------------------------------------------------------------------

static void add_owner(void *object, uint32_t shard, const char *name, const char *owner)
{
    (void)shard;
    json_array_append_new(json_object_get(object, "names"), json_string(name));
    json_array_append_new(json_object_get(object, "owners"),
                          owner != NULL ? json_string(owner) : json_null());
}

static void note_vacancy(void *are_owned, uint32_t shard, const char *name, const char *owner)
{
    (void)shard;
    (void)name;
    *(bool *)are_owned &= owner != NULL;
}

bool shard_holder_are_all_owned(const struct agent_group *group)
{
    bool are_owned = true;
    return actor_shard_owners(group->actor, note_vacancy, &are_owned) > 0 && are_owned;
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

// Follows the declared shards without taking any, so that the verdict misses them without a runner.
static void watch_declared(const struct agent_group *group)
{
    if (group->settings->declares_shards && !has_any_runner(group)) {
        json_t *layout = raw_values_service_member(group->agent->settings->raw_values,
                                                   group->settings->name, "shards");
        actor_set_shards(group->actor, json_string_value(layout));
        actor_set_shards(group->actor, NULL);
        json_decref(layout);
    }
}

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
    } else if (event->type == ACTOR_EVENT_SETUP) {
        watch_declared(group);
    } else if (event->type == ACTOR_EVENT_SHARDS) {
        tell_failing(holding, event->mono_ns);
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
    // Turns show whether a runner without shards still reads.
    if (holding->runner.connection != NULL &&
        (event->shard != NULL || event->type == ACTOR_EVENT_SHARDS ||
         event->type == ACTOR_EVENT_SETUP || event->type == ACTOR_EVENT_SLOT)) {
        forward(holding, event, json);
    }
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    (void)self;
    *has_memory &= !shard_holder_has_program(group) || open_holding(group) != NULL;
}

static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)old;
    on_join(self, group, has_memory);
    watch_declared(group);
}

static void on_part(void *self, struct agent_group *group)
{
    struct shard_holder *holder = self;
    struct holding *holding = holding_of(group);
    holder->groups[group->number] = NULL;
    group->held_shards = 0;
    if (holding != NULL) {
        if (holding->runner.connection != NULL) {
            stream_end(holding->runner.connection);
        }
        json_decref(holding->failing);
        uv_close((uv_handle_t *)&holding->timer, free_handle_data);
    }
}

static enum status open_holder(struct agent *agent, void **self)
{
    *self = agent->shard_holder = calloc(1, sizeof *agent->shard_holder);
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

const struct module shard_holder_module = {.open = open_holder,
                                           .join = on_join,
                                           .event = on_event,
                                           .message = on_message,
                                           .reload = on_reload,
                                           .part = on_part,
                                           .free = free};
