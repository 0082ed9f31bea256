// SPDX-License-Identifier: MIT
// Sets and validates a group's configuration, and computes the resulting time bounds.
#include "actor_config.h"
#include "asyncactor/presence.h"
#include "base/util/lease_times.h"
#include "value_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// The longest configurable wait for a stable membership: one week, which is enough even for the
// longest allowed leadership period (`cycle`).
#define SETTLE_MAX_NS (604800 * NS_PER_S)

#define DRAIN_MAX_NS (86400 * NS_PER_S)
#define LEAVE_AFTER_MAX_NS (604800 * NS_PER_S)

struct actor_config *actor_config_new(void)
{
    struct actor_config *config = calloc(1, sizeof *config);
    if (config == NULL) {
        return NULL;
    }
    strcpy(config->group, "default");
    config->params = params_default;
    config->enabled = true;
    config->is_confirmed = true;
    config->value_len = 1; // the default value is 0, which CBOR encodes as one zero byte
    return config;
}

void actor_config_free(struct actor_config *config)
{
    if (config != NULL) {
        link_config_free_settings(config->witness);
    }
    free(config);
}

const char *actor_config_why(const struct actor_config *config)
{
    return config != NULL ? config->errors.message : actor_strerror(ACTOR_ENOMEM);
}

int actor_config_set_group(struct actor_config *config, const char *group)
{
    if (config == NULL || group == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (!name_is_valid(name_of(group)) || strcmp(group, "@") == 0) {
        return config_error(&config->errors, __func__,
                            "a group's name must be 1 to 64 bytes of UTF-8, without control "
                            "characters, '/', '+' or '#', and not @ alone");
    }
    memcpy(config->group, group, strlen(group) + 1);
    return config_error_clear(&config->errors, __func__);
}

// Stores `changed`, a copy of the parameters with one new value, if that value is within its
// bounds. The ratio of `cycle_ns` to `gap_ns` is left to actor_config_check(), because the two may
// be set in any order.
static int set_params(struct actor_config *config, const char *setter, const struct params *changed)
{
    struct params alone = *changed;
    if (alone.cycle_ns != config->params.cycle_ns) {
        alone.gap_ns = NS_PER_S / 100;
    } else {
        alone.cycle_ns = 86400 * NS_PER_S;
    }
    const char *problem = params_validate(&alone);
    if (problem != NULL) {
        return config_error(&config->errors, setter, "%s", problem);
    }
    config->params = *changed;
    return config_error_clear(&config->errors, setter);
}

int actor_config_set_version(struct actor_config *config, int64_t version)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.version = version;
    return set_params(config, __func__, &params);
}

int actor_config_set_cycle(struct actor_config *config, int64_t cycle_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.cycle_ns = cycle_ns;
    return set_params(config, __func__, &params);
}

int actor_config_set_gap(struct actor_config *config, int64_t gap_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.gap_ns = gap_ns;
    return set_params(config, __func__, &params);
}

int actor_config_set_nodes(struct actor_config *config, int nodes)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.nodes = nodes;
    return set_params(config, __func__, &params);
}

int actor_config_set_splits(struct actor_config *config, int splits)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.splits = splits;
    return set_params(config, __func__, &params);
}

int actor_config_set_n_hosts(struct actor_config *config, int n_hosts)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct params params = config->params;
    params.n_hosts = n_hosts;
    return set_params(config, __func__, &params);
}

int actor_config_set_force_in(struct actor_config *config, bool force_in)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->params.force_in = force_in;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_settle(struct actor_config *config, int64_t settle_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (settle_ns <= 0 || settle_ns > SETTLE_MAX_NS) {
        return config_error(&config->errors, __func__,
                            "settle must be above 0 and at most 604800 s");
    }
    config->settle_ns = settle_ns;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_drain(struct actor_config *config, int64_t drain_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (drain_ns < 0 || drain_ns > DRAIN_MAX_NS) {
        return config_error(&config->errors, __func__, "drain must be 0 to 86400 s");
    }
    config->drain_ns = drain_ns;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_confirmed(struct actor_config *config, bool confirmed)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->is_confirmed = confirmed;
    return ACTOR_OK;
}

int actor_config_set_leave_after(struct actor_config *config, int64_t leave_after_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (leave_after_ns < 0 || leave_after_ns > LEAVE_AFTER_MAX_NS) {
        return config_error(&config->errors, __func__, "leave_after must be 0 to 604800 s");
    }
    config->leave_after_ns = leave_after_ns;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_ask_after(struct actor_config *config, int64_t ask_after_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (ask_after_ns < 0 || (ask_after_ns > ASK_AFTER_MAX_NS && ask_after_ns != NEVER)) {
        return config_error(&config->errors, __func__,
                            "ask_after must be 0 to 604800 s, or INT64_MAX for never");
    }
    config->ask_after_ns = ask_after_ns;
    return config_error_clear(&config->errors, __func__);
}

void actor_config_set_final_leave(struct actor_config *config, actor_event_fn *on_leave,
                                  void *context)
{
    if (config == NULL) {
        return;
    }
    config->on_final_leave = on_leave;
    config->final_leave_context = context;
}

static int refuse_lease(struct actor_config *config, const char *setter)
{
    int64_t min_ns = params_lease_ns(&config->params, ACTOR_LEASE_SHORTEST);
    int64_t max_ns = params_lease_ns(&config->params, ACTOR_LEASE_LONGEST);
    return config_error(&config->errors, setter,
                        "lease must be %.9g to %.9g s, which is 2 gap to 2 cycle + 2 gap",
                        (double)min_ns / NS_PER_S, (double)max_ns / NS_PER_S);
}

int actor_config_set_lease(struct actor_config *config, int64_t lease_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (lease_ns < ACTOR_LEASE_SHORTEST) {
        return refuse_lease(config, __func__);
    }
    config->lease_ns = lease_ns;
    config->is_lease_set = true;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_prefer(struct actor_config *config, int prefer)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (prefer < 0 || prefer > PREFER_MAX) {
        return config_error(&config->errors, __func__, "prefer must be 0 to 100");
    }
    config->preference.prefer = (uint8_t)prefer;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_prefer(const struct actor_config *config)
{
    return config != NULL ? config->preference.prefer : 0;
}

int actor_config_set_never(struct actor_config *config, bool never)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->preference.never = never;
    config->is_never_set = true;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_preempt(struct actor_config *config, bool preempt)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->preference.preempt = preempt;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_locked(struct actor_config *config, bool locked)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->locked = locked;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_value(struct actor_config *config, const char *json)
{
    if (config == NULL || json == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    char error_text[ERROR_MESSAGE_MAX];
    uint8_t value[VALUE_MAX_BYTES];
    size_t len = 0;
    if (json_value_to_cbor(json, value, sizeof value, &len, error_text, sizeof error_text) != 0) {
        return config_error(&config->errors, __func__, "%s", error_text);
    }
    memcpy(config->value, value, len);
    config->value_len = len;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_enabled(struct actor_config *config, bool enabled)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->enabled = enabled;
    return config_error_clear(&config->errors, __func__);
}

int actor_config_set_raw(struct actor_config *config, bool raw)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->raw = raw;
    return config_error_clear(&config->errors, __func__);
}

void actor_config_set_recorded(struct actor_config *config, bool recorded)
{
    if (config == NULL) {
        return;
    }
    config->recorded = recorded;
}

int actor_config_set_takeover(struct actor_config *config, enum actor_takeover takeover)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    switch (takeover) {
    case ACTOR_TAKEOVER_AT_ONCE:
        config->takeover = TAKEOVER_AT_ONCE;
        return config_error_clear(&config->errors, __func__);
    case ACTOR_TAKEOVER_AFTER_LEASE:
        config->takeover = TAKEOVER_AFTER_LEASE;
        return config_error_clear(&config->errors, __func__);
    case ACTOR_TAKEOVER_SLOT:
        config->takeover = TAKEOVER_SLOT;
        return config_error_clear(&config->errors, __func__);
    }
    return config_error(&config->errors, __func__,
                        "takeover must be one of the ACTOR_TAKEOVER_* values");
}

void actor_config_set_late_left(struct actor_config *config, actor_late_left_fn *on_late_left,
                                void *context)
{
    if (config == NULL) {
        return;
    }
    config->on_late_left = on_late_left;
    config->late_left_context = context;
}

void actor_config_set_told(struct actor_config *config, actor_told_fn *on_told, void *context)
{
    if (config == NULL) {
        return;
    }
    config->on_told = on_told;
    config->told_context = context;
}

int64_t config_requested_lease(const struct actor_config *config,
                               const struct actor_link_config *link)
{
    if (config->is_lease_set) {
        return config->lease_ns;
    }
    bool saves_traffic = link != NULL && (link->is_minimal || link->is_metered);
    return saves_traffic ? ACTOR_LEASE_LONGEST : LEASE_DEFAULT_NS;
}

static int64_t lease_of(const struct actor_config *config, const struct actor_link_config *link)
{
    int64_t lease_ns = params_lease_ns(&config->params, config_requested_lease(config, link));
    return config->voters.count > 0 && lease_ns > VOTING_HOLD_NS ? VOTING_HOLD_NS : lease_ns;
}

void actor_config_times(const struct actor_config *config, struct actor_times *times)
{
    if (config == NULL || times == NULL) {
        return;
    }
    const struct params *params = &config->params;
    int64_t slack_ns = params_slack_ns(params), lease_ns = lease_of(config, NULL);
    int64_t steady_ns = failover_bound_silent_ns(params, lease_ns, params->gap_ns);
    *times = (struct actor_times){
        .cycle_ns = params->cycle_ns,
        .gap_ns = params->gap_ns,
        .settle_ns = config->settle_ns != 0
                         ? config->settle_ns
                         : params->cycle_ns + params->gap_ns * 9 / 2 + 2 * slack_ns,
        .drain_ns = config->drain_ns,
        .told_turn_ns = failover_bound_notified_turn_ns(params),
        .turn_ns = failover_bound_turn_ns(params, params->gap_ns),
        .told_steady_ns = steady_ns,
        .steady_ns = steady_ns,
        .turns_a_day = 86400e9 / (double)(params->cycle_ns - params->gap_ns),
    };
}

int64_t actor_config_steady_time(const struct actor_config *config, enum actor_steady_time which)
{
    if (config == NULL) {
        return 0;
    }
    const struct params *params = &config->params;
    int64_t lease_ns = lease_of(config, NULL);
    switch (which) {
    case ACTOR_TIME_LEASE:
        return lease_ns;
    case ACTOR_TIME_HEARTBEAT:
        return config->voters.count > 0 ? params_voting_heartbeat_ns(params, lease_ns)
                                        : params_heartbeat_ns(params, lease_ns);
    case ACTOR_TIME_FAILOVER_PROMPT:
        return failover_bound_killed_ns(params, params->gap_ns / 4);
    case ACTOR_TIME_FAILOVER_SILENT:
        return failover_bound_silent_ns(params, lease_ns, params->gap_ns / 4);
    }
    return 0;
}

int64_t actor_config_leave_time(const struct actor_config *config,
                                const struct actor_link_config *link, enum actor_leave_time which,
                                uint32_t members)
{
    if (config == NULL || link == NULL) {
        return 0;
    }
    const struct link_kind kind = link_config_kind(link);
    const struct leave_times times = silence_leave_times(
        &kind, config->ask_after_ns, &config->params,
        config->preference.never ? 0 : lease_of(config, link), MIN(members, ENGINE_NODES_MAX));
    switch (which) {
    case ACTOR_LEAVE_ASK_AFTER:
        return times.ask_after_ns;
    case ACTOR_LEAVE_CRASH:
        return times.crash_ns;
    case ACTOR_LEAVE_POWER_LOSS:
        return times.power_loss_ns;
    case ACTOR_LEAVE_UNREPORTED:
        return times.unreported_ns;
    }
    return 0;
}

static bool is_lease_allowed(const struct actor_config *config)
{
    return config->lease_ns <= 0 ||
           params_lease_ns(&config->params, config->lease_ns) == config->lease_ns;
}

static const char *check_settle(const struct actor_config *config)
{
    int64_t min_ns = config->params.cycle_ns + config->params.gap_ns * 9 / 2;
    return config->settle_ns != 0 && config->settle_ns < min_ns
               ? "settle must be at least cycle + 4.5 gap"
               : NULL;
}

// Checks the constraints between settings, which may have been set in any order.
static int check_constraints(struct actor_config *config)
{
    const char *problem = params_validate(&config->params);
    if (problem == NULL && !is_lease_allowed(config)) {
        return refuse_lease(config, NULL);
    }
    if (problem == NULL && config->voters.count > 0) {
        problem = voting_config_check_params(&config->params);
    }
    if (problem == NULL) {
        problem = check_settle(config);
    }
    return problem != NULL ? config_error(&config->errors, NULL, "%s", problem) : ACTOR_OK;
}

int actor_config_check(struct actor_config *config)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    int error = config_error_check(&config->errors);
    return error == ACTOR_OK ? check_constraints(config) : error;
}
