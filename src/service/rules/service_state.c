// SPDX-License-Identifier: MIT
#include "service_state.h"

#include "base/util/hash.h"
#include "base/util/watchdog_times.h"
#include "runner_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define REPORT_LIFE_NS (10 * NS_PER_S)
#define LIST_LIFE_NS (25 * NS_PER_S) // of a report that has only the list of resources
#define HOLD_MAX_NS (86400 * NS_PER_S)
#define UNMOUNT_MAX_S 86400
#define FAILURE_LIFE_NS (10 * NS_PER_MINUTE)

enum { RESOURCES_MAX = 64, KIND_MAX_BYTES = 16, NAME_MAX_BYTES = 128, DIGEST_DIGITS = 8 };

// These sentences are part of the protocol.
#define PENDING_PREDECESSOR "for any previous leader's "
static const char *const obstacles[OBSTACLES] = {
    [OBSTACLE_NEVER_LEADS] = "it is configured not to lead",
    [OBSTACLE_DISABLED] = "it is disabled",
    [OBSTACLE_UNHEALTHY] = "a health check fails there",
    [OBSTACLE_DEPARTING] = "its agent is stopping",
};

void service_state_free(struct service_state *state)
{
    json_decref(state->resources);
    json_decref(state->digests);
}

void service_state_add_runner(struct service_state *state)
{
    state->had_runner = true;
    state->failed -= state->failed > 0;
}

void service_state_end_runner(struct service_state *state, bool has_failed, int64_t now_ns)
{
    state->had_runner = has_failed;
    if (has_failed) {
        state->failed += state->failed < RUNNERS_MAX;
        state->failed_ns = now_ns;
    }
}

void service_state_forget(struct service_state *state)
{
    state->had_runner = false;
    state->failed = 0;
}

// --- Reports -------------------------------------------------------------------------------------

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static bool has_text(const json_t *object, const char *key, const char *wanted)
{
    return strcmp(text_of(object, key), wanted) == 0;
}

static int number_of(const json_t *object, const char *key, int limit)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return number > 0 && number <= limit ? (int)number : 0;
}

static void read_text(const json_t *object, const char *key, char text[CONDITION_TEXT_MAX + 1])
{
    if (condition_is_text(json_object_get(object, key), CONDITION_TEXT_MAX)) {
        snprintf(text, CONDITION_TEXT_MAX + 1, "%s", text_of(object, key));
    }
}

static bool is_valid(const json_t *resources, const json_t *digests)
{
    const json_t *item;
    size_t i;
    bool is_list = json_is_array(resources) && json_array_size(resources) <= RESOURCES_MAX &&
                   json_array_size(digests) <= CONDITION_DIGESTS_MAX;
    json_array_foreach(resources, i, item)
    {
        is_list &= json_object_size(item) == 3 &&
                   condition_is_text(json_object_get(item, "kind"), KIND_MAX_BYTES) &&
                   condition_is_text(json_object_get(item, "name"), NAME_MAX_BYTES) &&
                   condition_is_text(json_object_get(item, "state"), KIND_MAX_BYTES);
    }
    json_array_foreach(digests, i, item)
    {
        is_list &= condition_is_text(json_object_get(item, "name"), CONDITION_TEXT_MAX);
    }
    return is_list;
}

// Resources start from the first and stop from the last, so the service waits for the last one that
// is stopping, or else for the first that does not run.
static void note_resource(struct service_state *state, const json_t *resource)
{
    struct condition *reported = &state->reported;
    const char *kind = text_of(resource, "kind"), *name = text_of(resource, "name");
    bool is_running = has_text(resource, "state", "running");
    bool is_stuck = has_text(resource, "state", "stuck");
    if (is_stuck) {
        snprintf(reported->stuck, sizeof reported->stuck, "%s %s", kind, name);
    }
    if (is_stuck || has_text(resource, "state", "stopping") || (state->is_up && !is_running)) {
        snprintf(reported->pending, sizeof reported->pending, "%s %s is %s", kind, name,
                 text_of(resource, "state"));
    }
    state->is_up &= is_running;
    state->is_down &=
        has_text(resource, "state", "stopped") || has_text(resource, "state", "absent");
    state->may_outlive |=
        strcmp(kind, "vip") != 0 && strcmp(kind, "exec") != 0 && strcmp(kind, "check") != 0;
}

bool service_state_report(struct service_state *state, const json_t *report, bool has_key,
                          int64_t now_ns)
{
    const json_t *resources = json_is_array(report) ? report : json_object_get(report, "resources");
    const json_t *digests = json_object_get(report, "digests"), *item;
    size_t i;
    state->watchdog_s = number_of(report, "watchdog", WATCHDOG_TIMEOUT_MAX_S);
    if (resources == NULL && json_is_boolean(json_object_get(report, "active"))) {
        state->is_active = json_is_true(json_object_get(report, "active"));
        double unmount_s = json_number_value(json_object_get(report, "unmount"));
        state->succession.unmount_ns = (int64_t)(MAX(0, MIN(unmount_s, UNMOUNT_MAX_S)) * 1e9);
        state->is_up = false; // the last list is that of an earlier run
        return true;
    }
    if (!is_valid(resources, digests)) {
        return false;
    }
    service_state_free(state);
    state->resources = json_array_size(resources) > 0 ? json_deep_copy(resources) : NULL;
    state->digests = has_key || !json_is_true(json_object_get(report, "secret"))
                         ? json_deep_copy(digests)
                         : json_pack("[{s:s}]", "name", "files or arguments without `key-file`");
    state->expires_ns = now_ns + (resources == report ? LIST_LIFE_NS : REPORT_LIFE_NS);
    state->generation = json_integer_value(json_object_get(report, "generation"));
    state->is_up = state->resources != NULL;
    state->may_outlive = false;
    state->can_probe = json_is_integer(json_object_get(report, "probed"));
    state->is_inconclusive = json_is_true(json_object_get(report, "inconclusive"));
    state->probed = json_integer_value(json_object_get(report, "probed"));
    state->is_down = true;
    state->is_paused = json_is_true(json_object_get(report, "paused"));
    state->reported = (struct condition){.tests = number_of(report, "tests", INT32_MAX),
                                         .digest_count = (int)json_array_size(state->digests)};
    state->reported.has_restart_policy = json_is_true(json_object_get(report, "autostart"));
    state->reported.latent = json_is_true(json_object_get(report, "broken")) ? LATENT_PROGRAM : 0;
    read_text(report, "unready", state->reported.unready);
    json_array_foreach(state->digests, i, item)
    {
        state->reported.digests[i] = (uint32_t)json_integer_value(json_object_get(item, "digest"));
    }
    json_array_foreach(resources, i, item)
    {
        note_resource(state, item);
    }
    // Name no resource if all have stopped, because any of them may have failed.
    if (state->is_down && json_array_size(resources) > 1) {
        snprintf(state->reported.pending, CONDITION_TEXT_MAX, "all resources are stopped");
    }
    // A report that was under way when the service failed proves nothing.
    if (state->is_up && state->failed == 0) {
        state->failed_ns = 0;
    }
    return true;
}

bool service_state_is_reported(const struct service_state *state, int64_t now_ns)
{
    return state->resources != NULL && now_ns < state->expires_ns;
}

bool service_state_holds_role(const struct service_state *state, bool is_exiting, int64_t now_ns)
{
    if (!state->is_active || (!state->may_outlive && state->watchdog_s == 0)) {
        return false;
    }
    if (is_exiting && !service_state_is_reported(state, now_ns)) {
        return false;
    }
    return now_ns < state->unsteady_ns + HOLD_MAX_NS;
}

const char *service_state_digest_name(const struct service_state *state, int index)
{
    return text_of(json_array_get(state->digests, (size_t)index), "name");
}

static enum obstacle obstacle_of(const struct service_context *context)
{
    bool has_runners = context->placement->self->runners > 0;
    if (context->never_leads && (context->is_declared || has_runners)) {
        return OBSTACLE_NEVER_LEADS;
    }
    if (context->obstacle[0] != '\0' || !has_runners || context->is_enabled) {
        return OBSTACLE_OTHER;
    }
    if (context->is_disabled) {
        return OBSTACLE_DISABLED;
    }
    return context->is_unhealthy ? OBSTACLE_UNHEALTHY : OBSTACLE_DEPARTING;
}

struct condition service_state_condition(const struct service_state *state,
                                         const struct service_context *context)
{
    const struct host_record *self = context->placement->self;
    bool is_stopping = context->is_stopping && (self->runners > 0 || state->is_active);
    bool is_reported = service_state_is_reported(state, context->now_ns);
    bool is_down = is_reported && !state->is_up;
    bool has_role = context->is_leader || is_stopping;
    bool is_expected = context->is_declared || state->had_runner;
    struct condition condition = is_reported ? state->reported : (struct condition){0};
    condition.lacks = state->failed > 0 ? state->failed : self->runners == 0 && is_expected;
    condition.needs_lease = state->is_active && state->may_outlive;
    condition.is_starting = is_down && context->is_leader;
    condition.is_failing =
        is_down && state->failed_ns != 0 && context->now_ns - state->failed_ns < FAILURE_LIFE_NS;
    condition.is_failing |=
        context->placement->failures > 1 && context->now_ns < self->backoff_end_ns;
    condition.check = self->runners > 0 ? context->check : 0;
    // A plain member announces nothing, or one expiring CA would make a whole fleet send.
    if (is_expected || context->retains_lease || context->holds_shards) {
        condition.latent |= context->latent;
    }
    condition.is_disabled = context->is_disabled;
    condition.obstacle_kind = obstacle_of(context);
    const char *sentence = obstacles[condition.obstacle_kind];
    snprintf(condition.obstacle, sizeof condition.obstacle, "%s",
             sentence != NULL ? sentence : context->obstacle);
    if (!has_role) {
        condition.pending[0] = '\0';
    }
    condition.watchdog_s = state->watchdog_s;
    if (condition.is_starting && succession_must_wait(&state->succession, context->now_ns)) {
        condition.awaits_watchdog = true;
        snprintf(condition.pending, CONDITION_TEXT_MAX,
                 "the start waits %g s " PENDING_PREDECESSOR "%s",
                 (double)succession_wait_ns(&state->succession) / 1e9,
                 state->succession.timeout_s > 0 ? "watchdog" : "disks");
    }
    if (!is_reported && state->resources != NULL && context->runners.servers > 0) {
        snprintf(has_role ? condition.pending : condition.unready, CONDITION_TEXT_MAX,
                 "`actorctl serve` does not respond");
    } else if (!is_reported && is_stopping && state->is_active) {
        snprintf(condition.pending, CONDITION_TEXT_MAX,
                 "`actorctl serve` must run again to confirm the stop");
    } else if (is_stopping && condition.pending[0] == '\0') {
        snprintf(condition.pending, CONDITION_TEXT_MAX, "a command or hook is stopping");
    }
    return condition;
}

static bool may_be_active(const struct service_state *state, const struct service_context *context)
{
    if (context->is_leader || context->is_stopping || context->holds_shards) {
        return true;
    }
    return service_state_is_reported(state, context->now_ns) && !state->is_down;
}

enum service_phase service_state_phase(const struct service_state *state,
                                       const struct service_context *context,
                                       const struct host_record *self)
{
    const struct runner_summary *runners = &context->runners;
    bool is_reported = service_state_is_reported(state, context->now_ns);
    // A runner that has lost its connection still counts for a moment.
    bool have_started = runners->running >= MAX(runners->count, self->runners);
    const struct phase_facts facts = {.is_leader = context->is_leader,
                                      .is_disconnected = self->wants_service && runners->count == 0,
                                      .is_unconfirmed =
                                          !have_started || (runners->servers > 0 && !is_reported),
                                      .is_active = may_be_active(state, context),
                                      .is_unattended = state->is_active && !is_reported,
                                      .is_paused = is_reported && state->is_paused};
    return phase_of(self, &facts).phase;
}

// Whether an order should keep waiting for this host.
static bool is_busy(enum service_phase phase, const struct service_context *context)
{
    switch (phase) {
    case SERVICE_STARTING:
    case SERVICE_PAUSED:
        return true;
    case SERVICE_STOPPING:
        return context->is_stopping || context->is_stopped;
    case SERVICE_STOPPED:
    case SERVICE_UP:
        return context->awaits_test;
    case SERVICE_STUCK:
    case SERVICE_UNKNOWN:
        break;
    }
    return false;
}

int64_t service_state_flags(const struct service_state *state,
                            const struct service_context *context, const struct host_record *self)
{
    const struct runner_summary *runners = &context->runners;
    enum service_phase phase = service_state_phase(state, context, self);
    bool has_service = self->wants_service || context->retains_lease;
    bool serves = has_service && !context->never_leads;
    bool is_able = host_hindrance(self, 0, context->now_ns) < HINDRANCE_BACKOFF;
    bool is_pausable = runners->count == 1 && runners->servers == 1 && runners->outdated == 0;
    bool is_paused = service_state_is_reported(state, context->now_ns) && state->is_paused;
    return flag_if(serves, REPORT_SERVES) |
           flag_if(serves && is_able && self->condition.lacks == 0, REPORT_ABLE) |
           flag_if(context->is_leader || context->is_stopping, REPORT_LEADS) |
           flag_if(may_be_active(state, context), REPORT_ACTIVE) |
           flag_if(has_service && phase == SERVICE_UP, REPORT_UP) |
           flag_if(is_busy(phase, context), REPORT_BUSY) | flag_if(is_pausable, REPORT_PAUSABLE) |
           flag_if(phase == SERVICE_STARTING, REPORT_STARTING) |
           flag_if(phase == SERVICE_STOPPING, REPORT_STOPPING) | flag_if(is_paused, REPORT_PAUSED);
}

struct probe_facts service_state_probe_facts(const struct service_state *state,
                                             const struct service_context *context)
{
    bool is_reported = service_state_is_reported(state, context->now_ns);
    return (struct probe_facts){.can_probe = is_reported && state->can_probe,
                                .is_expected = context->is_declared && !is_reported,
                                .may_outlive = state->may_outlive,
                                .is_active =
                                    is_reported && !state->is_down && !state->is_inconclusive,
                                .probed = state->probed};
}

// --- Conditions in announcements -----------------------------------------------------------------

bool condition_is_text(const json_t *text, size_t max_bytes)
{
    const unsigned char *bytes = (const unsigned char *)json_string_value(text);
    size_t len = json_string_length(text);
    for (size_t i = 0; i < len; i++) {
        bool is_c1 = bytes[i] == 0xc2 && bytes[i + 1] < 0xa0;
        if (bytes[i] < ' ' || bytes[i] == 0x7f || is_c1) {
            return false;
        }
    }
    return len > 0 && len <= max_bytes;
}

void condition_write(const struct condition *condition, json_t *object)
{
    char digests[CONDITION_DIGESTS_MAX * DIGEST_DIGITS + 1] = "";
    for (int i = 0; i < condition->digest_count; i++) {
        snprintf(digests + i * DIGEST_DIGITS, DIGEST_DIGITS + 1, "%08" PRIx32,
                 condition->digests[i]);
    }
    json_t *value,
        *all = json_pack("{s:i, s:i, s:i, s:b, s:b, s:b, s:b, s:s, s:s, s:s, s:s, s:s}", "lacks",
                         condition->lacks, "check", condition->check, "tests", condition->tests,
                         "failing", condition->is_failing, "starting", condition->is_starting,
                         "disabled", condition->is_disabled, "autostart",
                         condition->has_restart_policy, "cause", condition->obstacle, "stuck",
                         condition->stuck, "pending", condition->pending, "unready",
                         condition->unready, "digests", digests);
    json_object_set_new(all, "watchdog", json_integer(condition->watchdog_s));
    json_object_set_new(all, "latent", json_integer(condition->latent));
    const char *key;
    json_object_foreach(all, key, value)
    {
        if (json_is_true(value) || json_integer_value(value) > 0 || json_string_length(value) > 0) {
            json_object_set(object, key, value);
        }
    }
    json_decref(all);
}

struct condition condition_read(const json_t *object)
{
    size_t count = json_string_length(json_object_get(object, "digests")) / DIGEST_DIGITS;
    struct condition condition = {.lacks = number_of(object, "lacks", RUNNERS_MAX),
                                  .check = number_of(object, "check", RUNNERS_MAX),
                                  .tests = number_of(object, "tests", INT32_MAX),
                                  .is_failing = json_is_true(json_object_get(object, "failing")),
                                  .is_starting = json_is_true(json_object_get(object, "starting")),
                                  .is_disabled = json_is_true(json_object_get(object, "disabled")),
                                  .digest_count = (int)MIN(count, CONDITION_DIGESTS_MAX)};
    condition.has_restart_policy = json_is_true(json_object_get(object, "autostart"));
    condition.watchdog_s = number_of(object, "watchdog", WATCHDOG_TIMEOUT_MAX_S);
    condition.latent = number_of(object, "latent", INT32_MAX);
    read_text(object, "cause", condition.obstacle);
    read_text(object, "stuck", condition.stuck);
    read_text(object, "pending", condition.pending);
    read_text(object, "unready", condition.unready);
    condition.awaits_watchdog = strstr(condition.pending, PENDING_PREDECESSOR) != NULL;
    for (enum obstacle kind = OBSTACLE_NEVER_LEADS; kind < OBSTACLES; kind++) {
        if (strcmp(condition.obstacle, obstacles[kind]) == 0) {
            condition.obstacle_kind = kind;
        }
    }
    for (int i = 0; i < condition.digest_count; i++) {
        char digits[DIGEST_DIGITS + 1] = "";
        memcpy(digits, text_of(object, "digests") + i * DIGEST_DIGITS, DIGEST_DIGITS);
        condition.digests[i] = (uint32_t)strtoul(digits, NULL, 16);
    }
    return condition;
}

// A text is replaced and not removed, because its presence is a fact.
bool condition_shorten(json_t *object)
{
    static const char *const keys[] = {"cause", "pending", "unready", "stuck"};
    static const char ellipsis[] = "...";
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (json_string_length(json_object_get(object, keys[i])) >= sizeof ellipsis) {
            return json_object_set_new(object, keys[i], json_string(ellipsis)) == 0;
        }
    }
    return json_object_del(object, "digests") == 0;
}

uint64_t condition_hash(const struct condition *condition)
{
    const int numbers[] = {condition->watchdog_s,  condition->lacks,
                           condition->check,       condition->tests,
                           condition->is_failing,  condition->is_starting,
                           condition->is_disabled, condition->has_restart_policy,
                           condition->latent};
    const char *const texts[] = {condition->obstacle, condition->stuck, condition->pending,
                                 condition->unready};
    uint64_t hash = 0; // both functions keep it 0 for an input of 0
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        hash = murmur_mix(hash + (uint64_t)numbers[i]);
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        hash = fnv1a(hash, texts[i], strlen(texts[i]) + 1);
    }
    return fnv1a(hash, condition->digests, (size_t)condition->digest_count * sizeof(uint32_t));
}
