// SPDX-License-Identifier: MIT
#include "settings.h"

#include "base/os/ip_prefix.h"
#include "base/util/time_units.h"
#include "command_line.h"
#include "config_file.h"
#include "job_settings.h"
#include "raw_values.h"

#include "asyncactor/presence.h"
#include "asyncactor/transport.h"
#include "asyncactor/voting.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// A profile is a named set of defaults for a kind of network.
static const struct {
    const char *profile, *setting, *value;
} profile_values[] = {
    {"lan", "cycle", "5"},
    // The gap of lan depends on the transport; see lan_gap().
    {"metered", "lease", "longest"},
    {"metered", "keepalive", "30"},
    {"metered", "topics", "group"},
    {"minimal", "lease", "longest"},
    {"minimal", "keepalive", "120"},
    {"minimal", "topics", "members"},
    {"station", "keepalive", "120"},
    {"station", "topics", "none"},
    {"station", "never", "true"},
    {"quiet", "keepalive", "120"},
    {"quiet", "topics", "none"},
    {"quiet", "never", "true"},
};

static bool is_tcp_url(const char *url)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    return info != NULL && !info->is_datagram;
}

// Whether the main transport or any redundant link uses TCP. One such link is enough to need the
// longer TCP timing, because all other links may fail. So is a witness.
static bool uses_tcp(const struct raw_values *raw_values)
{
    bool uses = is_tcp_url(raw_values_text(raw_values, "transport"));
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        uses |= raw->setting == option_by_name("link") && is_tcp_url(raw->text);
        uses |= raw->setting == option_by_name("witness");
    }
    return uses;
}

static const char *lan_gap(const struct raw_values *raw_values)
{
    const char *url = raw_values_text(raw_values, "transport");
    if (url != NULL && strncmp(url, "serf:", strlen("serf:")) == 0) {
        return LAN_GAP_SERF;
    }
    return uses_tcp(raw_values) ? LAN_GAP_TCP : LAN_GAP;
}

static bool add_profile_value(struct raw_values *raw_values, const char *name, const char *value)
{
    return raw_values_add(raw_values, option_by_name(name), FROM_PROFILE, NULL, "--profile", value);
}

// Adds the values of the chosen profile, if any, with the lowest precedence. Returns false if out
// of memory.
static bool expand_profile(struct raw_values *raw_values)
{
    const char *profile = raw_values_text(raw_values, "profile");
    if (profile == NULL) {
        return true;
    }

    for (size_t i = 0; i < sizeof profile_values / sizeof *profile_values; i++) {
        if (strcmp(profile_values[i].profile, profile) == 0 &&
            !add_profile_value(raw_values, profile_values[i].setting, profile_values[i].value)) {
            return false;
        }
    }
    if (strcmp(profile, "lan") == 0) {
        return add_profile_value(raw_values, "gap", lan_gap(raw_values));
    }
    return true;
}

#define NO_ROLE "a station has no steady role"
#define NO_MEMBERS "a station knows no members"
#define NO_TOPICS "a station publishes only its reports"

// The settings that a station cannot have. The library checks those of the link.
static const struct {
    const char *setting, *reason;
    const char *harmless; // a value that is allowed, or NULL
} excluded[] = {
    {"service", NO_ROLE, NULL},
    {"never", NO_ROLE, "true"},
    {"voters", NO_ROLE, NULL},
    {"witness", NO_ROLE, NULL},
    {"strict", NO_MEMBERS, NULL},
    {"shards", NO_MEMBERS, NULL},
    {"bloc", NO_MEMBERS, NULL},
    {"peers", NO_MEMBERS, NULL},
    {"hosts-file", NO_MEMBERS, NULL},
    {"redis", NO_MEMBERS, NULL},
    {"topics", NO_TOPICS, "none"},
    {"events-to", NO_TOPICS, NULL},
    {"homeassistant", NO_TOPICS, "false"},
    {"homeassistant-names", NO_TOPICS, "false"},
    {"summary", NO_TOPICS, "false"},
    {"stations", NO_TOPICS, "false"},
    {"states", NO_TOPICS, "false"},
    {"watch", NO_TOPICS, NULL},
};

static const char *find_objection(const struct raw_value *raw)
{
    for (size_t i = 0; i < sizeof excluded / sizeof *excluded; i++) {
        if (strcmp(raw->setting->name, excluded[i].setting) == 0) {
            bool is_harmless =
                excluded[i].harmless != NULL && strcmp(raw->text, excluded[i].harmless) == 0;
            return is_harmless ? NULL : excluded[i].reason;
        }
    }
    return NULL;
}

static void check_station(const struct settings *settings, struct diagnostics *errors)
{
    const struct raw_values *raw_values = settings->raw_values;
    if (settings->group_count > 1) {
        diagnostics_add(errors, "profile",
                        "a station has only one group, because its connection has one will; run "
                        "one actord for each group");
    }
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        const char *objection = find_objection(raw);
        const char *group = raw->setting->is_per_group ? settings->groups[0].name : NULL;
        if (objection != NULL && raw_values_is_effective(raw_values, raw, group)) {
            diagnostics_add(errors, raw->where, "%s; remove this, or use another profile",
                            objection);
        }
    }
}

// The library keeps a minimal node from leading until it asks. Raft elects a leader in any case.
static void await_jobs_if_minimal(struct settings *settings)
{
    for (int i = 0; i < settings->group_count && settings->is_minimal; i++) {
        struct group_settings *group = &settings->groups[i];
        if (group->is_strict) {
            actor_config_set_never(group->config, group->never_leads);
        } else {
            group->awaits_job = !group->never_leads && !group->competes;
        }
    }
}

// On a broker, `never` with `topics = none` promises one packet a turn, as the profile minimal
// does.
static void keep_turns_only_groups_quiet(struct settings *settings)
{
    if (settings->topics != TOPICS_NONE || !uses_tcp(settings->raw_values)) {
        return;
    }
    for (int i = 0; i < settings->group_count; i++) {
        const struct group_settings *group = &settings->groups[i];
        if (settings_never_leads(settings, group) && group->ask_after_ns == 0) {
            actor_config_set_ask_after(group->config, INT64_MAX);
        }
    }
}

// The system's file is closed to other users, whose agents still start if they name a transport.
// In a closed directory, the file may exist.
static bool uses_default_file(struct raw_values *raw_values, struct diagnostics *errors)
{
    if (raw_values->command != NULL) {
        return false;
    }
    if (access(SETTINGS_FILE, R_OK) == 0) {
        return true;
    }
    if (errno == ENOENT || errno == ENOTDIR) {
        return false;
    }

    if (raw_values_text(raw_values, "transport") != NULL) {
        diagnostics_add(&raw_values->warnings, SETTINGS_FILE,
                        "this user cannot read it -> the file is ignored (-c names another one)");
    } else {
        diagnostics_add(errors, "configuration",
                        "cannot read " SETTINGS_FILE ": %s; run as root or in the group actord, or "
                        "name a file with -c or a transport with -t (local: for this host only)",
                        strerror(errno));
    }
    return false;
}

// Returns the last file named on the command line, else the default file if that exists, else NULL.
// A job does not use the default file, which has the ports, hooks and name of the system's agent.
static const char *find_file(struct raw_values *raw_values, struct diagnostics *errors)
{
    const char *path = NULL;
    for (int i = 0; i < raw_values->count; i++) {
        if (strcmp(raw_values->all[i].setting->name, "config") == 0) {
            path = raw_values->all[i].text;
        }
    }
    return path == NULL && uses_default_file(raw_values, errors) ? SETTINGS_FILE : path;
}

// Uses the password, certificate and key files that systemd provides (LoadCredential=) as defaults
// for the corresponding settings.
static void find_credentials(struct raw_values *raw_values)
{
    static const struct {
        const char *setting, *file;
    } known[] = {{"password-file", "password"}, {"ca", "ca"}, {"cert", "cert"}, {"key", "key"}};
    const char *directory = getenv("CREDENTIALS_DIRECTORY");
    char path[512];
    for (size_t i = 0; i < sizeof known / sizeof *known && directory != NULL; i++) {
        snprintf(path, sizeof path, "%s/%s", directory, known[i].file);
        if (access(path, R_OK) == 0) {
            raw_values_add(raw_values, option_by_name(known[i].setting), FROM_CREDENTIALS, NULL,
                           path, path);
        }
    }
}

bool settings_init(struct settings *settings, struct diagnostics *diagnostics)
{
    *settings = (struct settings){
        .link = actor_link_config_new(),
        .raw_values = calloc(1, sizeof *settings->raw_values),
        .log_level = ACTOR_LOG_NOTICE,
        .bloc = {.timeout_ns = 4 * NS_PER_S},
        .grace_ns = -1,
        .forget_ns = 604800 * NS_PER_S,
        .redis = {.interval_ns = 10 * NS_PER_S},
    };
    if (settings->link == NULL || settings->raw_values == NULL) {
        diagnostics_add(diagnostics, "settings", "out of memory");
        return false;
    }
    return true;
}

void settings_apply(struct settings *settings, struct diagnostics *diagnostics)
{
    raw_values_apply(settings->raw_values, settings, diagnostics);
    job_settings_complete(settings, diagnostics);
    await_jobs_if_minimal(settings);
    keep_turns_only_groups_quiet(settings);
}

bool settings_read(struct settings *settings, int argc, char **argv,
                   struct diagnostics *diagnostics)
{
    if (!settings_init(settings, diagnostics)) {
        return false;
    }
    command_line_parse(settings->raw_values, argc, argv, diagnostics);
    find_credentials(settings->raw_values);
    const char *path = find_file(settings->raw_values, diagnostics);
    const char *prints = raw_values_text(settings->raw_values, "print-services");
    settings->prints_services = prints != NULL && strcmp(prints, "true") == 0;
    settings->raw_values->is_for_services = settings->prints_services;
    if (path != NULL) {
        config_file_read(settings->raw_values, path, diagnostics);
    }
    if (settings->prints_services) {
        return diagnostics->count == 0;
    }
    if (!job_settings_add_profile(settings->raw_values) || !expand_profile(settings->raw_values)) {
        diagnostics_add(diagnostics, "settings", "out of memory");
    }
    settings->is_unconfigured = settings->raw_values->groups == 0 &&
                                raw_values_text(settings->raw_values, "group") == NULL &&
                                raw_values_text(settings->raw_values, "transport") == NULL;
    settings_apply(settings, diagnostics);
    if (settings->is_station) {
        check_station(settings, diagnostics);
    }
    if (diagnostics->count > 0) {
        diagnostics_add_all(diagnostics, &settings->raw_values->warnings); // may be the cause
    }
    return diagnostics->count == 0;
}

static bool has_job(const struct settings *settings, const struct group_settings *group,
                    bool counts_wildcard)
{
    const uint64_t role_events = 1U << ACTOR_EVENT_STEADY | 1U << ACTOR_EVENT_UNSTEADY;
    if (settings->command != NULL) {
        return true;
    }
    if (raw_values_service_of(settings->raw_values, group->name) != NULL) {
        return true;
    }
    if (group->shards != NULL) {
        return true;
    }
    for (int i = 0; i < group->hook_count && !group->never_leads; i++) {
        if (!counts_wildcard && hook_spec_is_wildcard(group->hooks[i].events)) {
            continue;
        }
        if ((group->hooks[i].events & role_events) != 0) {
            return true;
        }
    }
    return false;
}

bool settings_has_job(const struct settings *settings, const struct group_settings *group)
{
    // A hook on `*` may only log, which is no reason for a minimal agent to lead.
    return has_job(settings, group, !group->awaits_job);
}

bool settings_has_explicit_job(const struct settings *settings, const struct group_settings *group)
{
    return has_job(settings, group, false);
}

bool settings_has_turn_hook(const struct group_settings *group)
{
    const uint64_t turn_events =
        1U << ACTOR_EVENT_TAG | 1U << ACTOR_EVENT_RENEW | 1U << ACTOR_EVENT_UNTAG;
    for (int i = 0; i < group->hook_count; i++) {
        uint64_t events = group->hooks[i].events;
        if ((events & turn_events) != 0 && !hook_spec_is_wildcard(events)) {
            return true;
        }
    }
    return false;
}

bool settings_never_leads(const struct settings *settings, const struct group_settings *group)
{
    return group->never_leads || (group->awaits_job && !settings_has_job(settings, group));
}

static bool group_has_work(const struct settings *settings, const struct group_settings *group)
{
    return settings_has_job(settings, group) || actor_config_voters(group->config) > 0;
}

bool settings_has_work(const struct settings *settings)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (group_has_work(settings, &settings->groups[i])) {
            return true;
        }
        // A device may announce its return only once, soon after the broker's.
        if (settings->groups[i].watches.count > 0) {
            return true;
        }
    }
    return false;
}

bool settings_is_idle(const struct settings *settings, const struct group_settings *group)
{
    if (group->never_leads || group->competes || group->check_count > 0) {
        return false;
    }
    if (group->preempts || actor_config_prefer(group->config) > 0) {
        return false;
    }
    return !group_has_work(settings, group);
}

const struct group_settings *settings_group(const struct settings *settings, const char *name)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (strcmp(settings->groups[i].name, name) == 0) {
            return &settings->groups[i];
        }
    }
    return NULL;
}

bool settings_is_disabled(const struct group_settings *group)
{
    return group->participation == PARTICIPATION_UNSET
               ? group->is_disabled
               : group->participation != PARTICIPATION_ENABLED;
}

static void free_group(struct group_settings *group)
{
    for (int i = 0; i < group->hook_count; i++) {
        hook_action_free(&group->hooks[i].task);
    }
    for (int i = 0; i < group->check_count; i++) {
        hook_action_free(&group->checks[i].task);
    }
    free(group->hooks);
    free(group->checks);
    watches_free(&group->watches);
    free(group->expected);
    actor_config_free(group->config);
    actor_strict_config_free(group->strict);
}

void settings_free(struct settings *settings)
{
    for (int i = 0; i < settings->group_count; i++) {
        free_group(&settings->groups[i]);
    }
    actor_link_config_free(settings->link);
    raw_values_free(settings->raw_values);
}

bool settings_is_floating_address(const struct settings *settings, const char *ip)
{
    struct ip_prefix wanted, address;
    bool has = false, is_valid = ip_prefix_parse(&wanted, ip) == NULL;
    for (int i = 0; is_valid && i < settings->raw_values->groups; i++) {
        json_t *addresses =
            raw_values_addresses_of(settings->raw_values, settings->raw_values->group[i]);
        for (size_t j = 0; j < json_array_size(addresses); j++) {
            has |= ip_prefix_parse(&address, json_string_value(json_array_get(addresses, j))) ==
                       NULL &&
                   ip_prefix_has_same_address(&address, &wanted);
        }
        json_decref(addresses);
    }
    return has;
}
