// SPDX-License-Identifier: MIT
#include "setters.h"
#include "asyncactor/client.h"
#include "asyncactor/presence.h"
#include "asyncactor/station.h"

#include "base/format/shard_layout.h"
#include "base/util/time_units.h"
#include "redis_url.h"
#include "spelling.h"

#include "asyncactor/transport.h"
#include "asyncactor/voting.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Groups --------------------------------------------------------------------------------------

static const char *group_error(const struct group_settings *group, int error)
{
    return error == ACTOR_OK ? NULL : actor_config_why(group->config);
}

// Creates a group with the default settings.
const char *option_set_group(const struct option_value *value)
{
    struct settings *settings = value->settings;
    for (int i = 0; i < settings->group_count; i++) {
        if (strcmp(settings->groups[i].name, value->text) == 0) {
            return "the group is named twice";
        }
    }
    if (settings->group_count == GROUPS_MAX) {
        return "at most 64 groups are allowed";
    }
    struct group_settings *group = &settings->groups[settings->group_count++];
    *group = (struct group_settings){.name = value->text,
                                     .config = actor_config_new(),
                                     .strict = actor_strict_config_new(),
                                     .value = "0",
                                     .election_ns = NS_PER_S,
                                     .leave_after_ns = -1,
                                     .alert_wait_ns = 30 * NS_PER_S,
                                     .alert_interval_ns = 360 * NS_PER_S,
                                     .alert_repeat_ns = 86400 * NS_PER_S,
                                     .stations_max = STATIONS_MAX_DEFAULT,
                                     .takeover = ACTOR_TAKEOVER_AT_ONCE};
    if (group->config == NULL || group->strict == NULL) {
        return "out of memory";
    }
    actor_config_set_lease(group->config, ACTOR_LEASE_SHORTEST);
    return group_error(group, actor_config_set_group(group->config, value->text));
}

// The result is valid until the next call.
static const char *describe_leases(const struct group_settings *group)
{
    static char text[96];
    struct actor_times times;
    actor_config_times(group->config, &times);
    snprintf(text, sizeof text, "must be %.9g to %.9g s, shortest or longest",
             2 * (double)times.gap_ns / 1e9, 2 * (double)(times.cycle_ns + times.gap_ns) / 1e9);
    return text;
}

const char *option_set_lease(const struct option_value *value)
{
    int64_t ns = ACTOR_LEASE_LONGEST;
    if (strcmp(value->text, "shortest") == 0) {
        ns = ACTOR_LEASE_SHORTEST;
    } else if (strcmp(value->text, "longest") != 0 &&
               (spelling_parse_seconds(value->text, &ns) != NULL || ns <= 0)) {
        return describe_leases(value->group);
    }
    return group_error(value->group, actor_config_set_lease(value->group->config, ns));
}

const char *option_set_alert_interval(const struct option_value *value)
{
    value->group->has_alert_interval = true;
    return NULL;
}

const char *option_set_ask_after(const struct option_value *value)
{
    return group_error(value->group, actor_config_set_ask_after(value->group->config, value->ns));
}

const char *option_set_params_version(const struct option_value *value)
{
    char *end;
    long long version = strtoll(value->text, &end, 10);
    return end == value->text || *end != '\0'
               ? "must be a whole number"
               : group_error(value->group, actor_config_set_version(value->group->config, version));
}

const char *option_set_value(const struct option_value *value)
{
    return group_error(value->group, actor_config_set_value(value->group->config, value->text));
}

const char *option_set_hold(const struct option_value *value)
{
    actor_link_config_set_hold(value->settings->link, value->is_on);
    return NULL;
}

const char *option_set_takeover(const struct option_value *value)
{
    struct group_settings *group = value->group;
    group->takeover = (enum actor_takeover)value->number;
    return group_error(group, actor_config_set_takeover(group->config, group->takeover));
}

const char *option_add_voter(const struct option_value *value)
{
    for (const char *at = value->text;; at++) {
        char name[80]; // longer than any valid name
        int len = (int)strcspn(at, ",");
        int kept = len;
        while (at[len] == ',' && kept > 0 && at[kept - 1] == ' ') {
            kept--;
        }
        snprintf(name, sizeof name, "%.*s", kept, at);
        int error = actor_config_add_voter(value->group->config, name);
        at += len;
        if (error != ACTOR_OK || *at == '\0') {
            return group_error(value->group, error);
        }
        at += strspn(at + 1, " ");
    }
}

const char *option_set_witness(const struct option_value *value)
{
    return group_error(value->group, actor_config_set_witness(value->group->config, value->text));
}

const char *option_set_hook(const struct option_value *value)
{
    struct group_settings *group = value->group;
    size_t count = (size_t)group->hook_count;
    struct hook *hooks = realloc(group->hooks, (count + 1) * sizeof *hooks);
    if (hooks == NULL) {
        return "out of memory";
    }
    group->hooks = hooks;
    const char *error = hook_spec_parse(value->text, &hooks[count]);
    group->hook_count += error == NULL;
    return error;
}

const char *option_set_profile(const struct option_value *value)
{
    value->settings->is_minimal = strcmp(value->text, "minimal") == 0;
    actor_link_config_set_minimal(value->settings->link, value->settings->is_minimal);
    value->settings->is_quiet = strcmp(value->text, "quiet") == 0;
    actor_link_config_set_quiet(value->settings->link, value->settings->is_quiet);
    value->settings->is_station = value->settings->is_quiet || strcmp(value->text, "station") == 0;
    actor_link_config_set_station(value->settings->link, value->settings->is_station);
    value->settings->is_metered =
        strcmp(value->text, "lan") != 0 && strcmp(value->text, "none") != 0;
    actor_link_config_set_metered(value->settings->link, value->settings->is_metered);
    return NULL;
}

const char *option_set_never(const struct option_value *value)
{
    struct actor_config *config = value->group->config;
    value->group->never_leads = value->is_on;
    value->group->competes = !value->is_on;
    return actor_config_set_never(config, value->is_on) == ACTOR_OK ? NULL
                                                                    : actor_config_why(config);
}

const char *option_set_preempt(const struct option_value *value)
{
    value->group->preempts = value->is_on;
    actor_config_set_preempt(value->group->config, value->is_on);
    return NULL;
}

const char *option_check_shards(const struct option_value *value)
{
    struct shard_layout layout;
    return shard_layout_parse(&layout, value->text);
}

const char *option_set_check(const struct option_value *value)
{
    struct group_settings *group = value->group;
    size_t count = (size_t)group->check_count;
    struct health_check *checks = realloc(group->checks, (count + 1) * sizeof *checks);
    if (checks == NULL) {
        return "out of memory";
    }
    group->checks = checks;
    const char *error = hook_spec_parse_check(value->text, &checks[count]);
    group->check_count += error == NULL;
    return error;
}

const char *option_require_path(const struct option_value *value)
{
    return value->text[0] != '\0' ? NULL : "must be the path of a file";
}

// --- Strict groups -------------------------------------------------------------------------------

static const char *strict_error(const struct group_settings *group, int error)
{
    return error == ACTOR_OK ? NULL : actor_strict_config_why(group->strict);
}

const char *option_set_store(const struct option_value *value)
{
    struct group_settings *group = value->group;
    group->is_strict = true;
    group->store = strcmp(value->text, "none") != 0 ? value->text : NULL;
    return strict_error(group, actor_strict_config_set_store(group->strict, group->store));
}

const char *option_set_observer(const struct option_value *value)
{
    return strict_error(value->group,
                        actor_strict_config_set_votes(value->group->strict, !value->is_on));
}

const char *option_set_memory(const struct option_value *value)
{
    size_t bytes = value->number > 0 ? (size_t)value->number << 20 : 0;
    return strict_error(value->group, actor_strict_config_set_memory(value->group->strict, bytes));
}

// --- The link ------------------------------------------------------------------------------------

static const char *link_error(const struct settings *settings, int error)
{
    return error == ACTOR_OK ? NULL : actor_link_config_why(settings->link);
}

// Checks that this build supports the transport that the URL names, and records if that transport
// cannot detect crashed peers. `error` is the library's result for the same URL. Returns an error
// message, or NULL.
static const char *note_url(struct settings *settings, const char *url, int error)
{
    if (error != ACTOR_OK) {
        return actor_link_config_why(settings->link);
    }
    const struct actor_transport_info *info = actor_transport_describe(url);
    if (info == NULL) {
        static char message[96];
        snprintf(message, sizeof message,
                 "URL %.*s: this build has no such transport; check the spelling",
                 (int)strcspn(url, ":"), url);
        return message;
    }
    settings->lacks_crash_detection |= !info->detects_crashes;
    return NULL;
}

const char *option_set_transport(const struct option_value *value)
{
    struct settings *settings = value->settings;
    return note_url(settings, value->text, actor_link_config_set_url(settings->link, value->text));
}

const char *option_add_link(const struct option_value *value)
{
    struct settings *settings = value->settings;
    int error = actor_link_config_add_url(settings->link, value->text);
    if (error == ACTOR_OK && settings->added_link_count < ADDED_LINKS_MAX) {
        settings->added_links[settings->added_link_count++] = value->text;
    }
    return note_url(settings, value->text, error);
}

const char *option_set_user(const struct option_value *value)
{
    return link_error(value->settings,
                      actor_link_config_set_login(value->settings->link, value->text, NULL));
}

const char *option_set_keys(const struct option_value *value)
{
    struct settings *settings = value->settings;
    settings->is_encrypted = true;
    return link_error(settings, actor_link_config_set_keys(settings->link, value->text));
}

const char *option_set_tag(const struct option_value *value)
{
    const char *equals = strchr(value->text, '=');
    if (equals == NULL) {
        return "must be KEY=TEXT";
    }
    char *key = strndup(value->text, (size_t)(equals - value->text));
    if (key == NULL) {
        return "out of memory";
    }
    int error = actor_link_config_set_tag(value->settings->link, key, equals + 1);
    free(key);
    return link_error(value->settings, error);
}

// --- Listeners and outputs -----------------------------------------------------------------------

const char *option_set_listen(const struct option_value *value)
{
    struct settings *settings = value->settings;
    if (settings->listen_count == LISTEN_MAX) {
        return "at most 8 listeners are allowed";
    }
    settings->listen[settings->listen_count++] = value->text;
    return NULL;
}

const char *option_set_status_listen(const struct option_value *value)
{
    bool has_port = strchr(value->text, ':') != NULL && strchr(value->text, '/') == NULL;
    return has_port ? option_set_listen(value) : "must be HOST:PORT, such as 0.0.0.0:8080";
}

const char *option_set_allowed_host(const struct option_value *value)
{
    struct settings *settings = value->settings;
    if (settings->allowed_host_count == ALLOWED_HOSTS_MAX) {
        return "at most 16 hosts are allowed";
    }
    settings->allowed_hosts[settings->allowed_host_count++] = value->text;
    return NULL;
}

const char *option_check_redis(const struct option_value *value)
{
    struct redis_url endpoint;
    const char *error = redis_url_parse(value->text, &endpoint);
    explicit_bzero(endpoint.password, sizeof endpoint.password);
#ifndef HAVE_HIREDIS
    error = "this build has no Redis support (configured with --without-hiredis)";
#endif
    return error;
}

const char *option_set_notify(const struct option_value *value)
{
    struct settings *settings = value->settings;
    if (settings->notify_count == NOTIFY_MAX) {
        return "at most 16 URLs are allowed";
    }
    settings->notify[settings->notify_count++] = value->text;
    return hook_url_error(value->text);
}

// Returns an error message if this build has no HTTP support (libcurl), and otherwise NULL. Such a
// build rejects every URL, so a dummy URL serves as the test.
const char *option_require_http(const struct option_value *value)
{
    (void)value;
    return hook_url_error("http://x");
}

const char *option_set_topics(const struct option_value *value)
{
    value->settings->topics = (enum topics)value->number;
    return NULL;
}

const char *option_check_broker(const struct option_value *value)
{
    const struct actor_transport_info *info = actor_transport_describe(value->text);
    return info != NULL && info->ops->publish != NULL
               ? NULL
               : "must be mqtt://, mqtts://, ws:// or wss://";
}

const char *option_set_log(const struct option_value *value)
{
    value->settings->log_level = (enum actor_log_level)(ACTOR_LOG_ERROR + value->number);
    return NULL;
}
