// SPDX-License-Identifier: MIT
#include "options.h"

#include "redis_place.h"
#include "spelling.h"

#include "asyncactor/transport.h"
#include "likeness.h"

#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// --- Settings that the daemon applies itself -----------------------------------------------------

static const char *group_error(const struct group_settings *group, int error)
{
    return error == ACTOR_OK ? NULL : actor_config_why(group->config);
}

// Creates a group with the default settings.
static const char *take_group(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (strcmp(settings->groups[i].name, value->text) == 0) {
            return "the group is named twice";
        }
    }
    if (settings->group_count == GROUPS_MAX) {
        return "at most 64 groups are allowed";
    }
    group = &settings->groups[settings->group_count++];
    *group = (struct group_settings){.name = value->text,
                                     .config = actor_config_new(),
                                     .value = "0",
                                     .election_ns = 1000000000,
                                     .takeover = ACTOR_TAKEOVER_AT_ONCE};
    if (group->config == NULL) {
        return "no memory";
    }
    actor_config_set_lease(group->config, ACTOR_LEASE_SHORTEST);
    return group_error(group, actor_config_set_group(group->config, value->text));
}

static const char *read_seconds(const char *text, int64_t *ns);

static const char *take_lease(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    int64_t ns = ACTOR_LEASE_LONGEST;
    (void)settings;
    if (strcmp(value->text, "shortest") == 0) {
        ns = ACTOR_LEASE_SHORTEST;
    } else if (strcmp(value->text, "longest") != 0 &&
               (read_seconds(value->text, &ns) != NULL || ns <= 0)) {
        return "must be a number of seconds from 2 gap to 2 cycle + 2 gap, shortest or longest";
    }
    return group_error(group, actor_config_set_lease(group->config, ns));
}

static const char *take_params_version(struct settings *settings, struct group_settings *group,
                                       const struct option_value *value)
{
    char *end;
    long long version = strtoll(value->text, &end, 10);
    (void)settings;
    return end == value->text || *end != '\0'
               ? "must be a whole number"
               : group_error(group, actor_config_set_version(group->config, version));
}

static const char *take_disabled(struct settings *settings, struct group_settings *group,
                                 const struct option_value *value)
{
    (void)settings;
    group->is_disabled = value->is_on;
    return NULL;
}

static const char *take_value(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    (void)settings;
    group->value = value->text;
    return group_error(group, actor_config_set_value(group->config, value->text));
}

static const char *take_away(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)settings;
    group->away_ns = value->ns;
    return NULL;
}

typedef int take_strict_fn(struct actor_strict_config *config, const struct option_value *value);

static const char *take_hook(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    size_t count = (size_t)group->hook_count;
    struct hook *hooks = realloc(group->hooks, (count + 1) * sizeof *hooks);
    (void)settings;
    if (hooks == NULL) {
        return "no memory";
    }
    group->hooks = hooks;
    const char *error = hook_spec_parse(value->text, &hooks[count]);
    group->hook_count += error == NULL;
    return error;
}

static const char *take_check(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    size_t count = (size_t)group->check_count;
    struct health_check *checks = realloc(group->checks, (count + 1) * sizeof *checks);
    (void)settings;
    if (checks == NULL) {
        return "no memory";
    }
    group->checks = checks;
    const char *error = hook_spec_parse_check(value->text, &checks[count]);
    group->check_count += error == NULL;
    return error;
}

// --- Strict groups -------------------------------------------------------------------------------

static const char *take_strict(struct settings *settings, struct group_settings *group,
                               const struct option_value *value, take_strict_fn *set_value)
{
    (void)settings;
    if (group->strict == NULL) {
        group->strict = actor_strict_config_new();
    }
    if (group->strict == NULL) {
        return "no memory";
    }
    return set_value(group->strict, value) == ACTOR_OK ? NULL
                                                       : actor_strict_config_why(group->strict);
}

// STRICT(NAME, CALL) defines take_NAME(), which evaluates CALL with `config` and `value` in scope.
#define STRICT(name, call)                                                                      \
    static int set_##name(struct actor_strict_config *config, const struct option_value *value) \
    {                                                                                           \
        return call;                                                                            \
    }                                                                                           \
    static const char *take_##name(struct settings *settings, struct group_settings *group,     \
                                   const struct option_value *value)                            \
    {                                                                                           \
        return take_strict(settings, group, value, set_##name);                                 \
    }

STRICT(store_file,
       actor_strict_config_set_store(config, strcmp(value->text, "none") == 0 ? NULL : value->text))
STRICT(listen_place, actor_strict_config_set_listen(config, value->text))
STRICT(strict_address, actor_strict_config_set_address(config, value->text))
STRICT(strict_key, actor_strict_config_set_key_file(config, value->text))
STRICT(strict_expect, actor_strict_config_set_expect(config, value->number))
STRICT(strict_voters, actor_strict_config_set_voters(config, value->number))
STRICT(strict_observes, actor_strict_config_set_votes(config, !value->is_on))
STRICT(strict_replace, actor_strict_config_set_replace(config, value->ns))
STRICT(strict_memory,
       actor_strict_config_set_memory(config, value->number > 0 ? (size_t)value->number << 20 : 0))
STRICT(strict_changes, actor_strict_config_set_changes(config, value->is_on))
STRICT(election_time, actor_strict_config_set_election(config, value->ns))

static const char *take_election(struct settings *settings, struct group_settings *group,
                                 const struct option_value *value)
{
    group->election_ns = value->ns;
    return take_election_time(settings, group, value);
}

static const char *take_store(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    group->is_strict = true;
    group->store = strcmp(value->text, "none") != 0 ? value->text : NULL;
    return take_store_file(settings, group, value);
}

static const char *take_strict_listen(struct settings *settings, struct group_settings *group,
                                      const struct option_value *value)
{
    group->strict_listen = value->text;
    return take_listen_place(settings, group, value);
}

static const char *const takeovers[] = {[ACTOR_TAKEOVER_AT_ONCE] = "at-once",
                                        [ACTOR_TAKEOVER_AFTER_LEASE] = "after-lease",
                                        [ACTOR_TAKEOVER_SLOT] = "slot",
                                        NULL};

static const char *take_takeover(struct settings *settings, struct group_settings *group,
                                 const struct option_value *value)
{
    (void)settings;
    group->takeover = (enum actor_takeover)value->number;
    return group_error(group, actor_config_set_takeover(group->config, group->takeover));
}

static const char *take_transport(struct settings *settings, struct group_settings *group,
                                  const struct option_value *value)
{
    static char why[80];
    char scheme[16];
    (void)group;
    if (actor_link_config_set_url(settings->link, value->text) != ACTOR_OK) {
        return actor_link_config_why(settings->link);
    }
    snprintf(scheme, sizeof scheme, "%.*s", (int)strcspn(value->text, ":"), value->text);
    settings->lacks_crash_detection = strcmp(scheme, "udp") == 0 || strcmp(scheme, "serf") == 0;
    snprintf(why, sizeof why, "URL %s: this build has no such transport", scheme);
    return actor_transport_find(scheme) != NULL ? NULL : why;
}

static const char *take_user(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)group;
    return actor_link_config_set_login(settings->link, value->text, NULL) == ACTOR_OK
               ? NULL
               : actor_link_config_why(settings->link);
}

static const char *take_keys(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)group;
    settings->is_encrypted = true;
    return actor_link_config_set_keys(settings->link, value->text) == ACTOR_OK
               ? NULL
               : actor_link_config_why(settings->link);
}

static const char *take_tag(struct settings *settings, struct group_settings *group,
                            const struct option_value *value)
{
    const char *equals = strchr(value->text, '=');
    (void)group;
    if (equals == NULL) {
        return "must be KEY=TEXT";
    }
    char *key = strndup(value->text, (size_t)(equals - value->text));
    if (key == NULL) {
        return "no memory";
    }
    int error = actor_link_config_set_tag(settings->link, key, equals + 1);
    free(key);
    return error == ACTOR_OK ? NULL : actor_link_config_why(settings->link);
}

static const char *take_listen(struct settings *settings, struct group_settings *group,
                               const struct option_value *value)
{
    (void)group;
    if (settings->listen_count == LISTEN_MAX) {
        return "at most 8 places are allowed";
    }
    settings->listen[settings->listen_count++] = value->text;
    return NULL;
}

static const char *take_allowed_host(struct settings *settings, struct group_settings *group,
                                     const struct option_value *value)
{
    (void)group;
    if (settings->allowed_host_count == ALLOWED_HOSTS_MAX) {
        return "at most 16 hosts are allowed";
    }
    settings->allowed_hosts[settings->allowed_host_count++] = value->text;
    return NULL;
}

static const char *take_token_file(struct settings *settings, struct group_settings *group,
                                   const struct option_value *value)
{
    (void)group;
    settings->token_file = value->text;
    return NULL;
}

static const char *take_bloc(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)group;
    settings->bloc.place = value->text;
    return NULL;
}

static const char *take_bloc_timeout(struct settings *settings, struct group_settings *group,
                                     const struct option_value *value)
{
    (void)group;
    settings->bloc.timeout_ns = value->ns;
    return NULL;
}

static const char *take_bloc_settle(struct settings *settings, struct group_settings *group,
                                    const struct option_value *value)
{
    (void)group;
    settings->bloc.settle_ns = value->ns;
    return NULL;
}

static const char *take_peers(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    (void)settings;
    group->peers_file = value->text;
    return value->text[0] != '\0' ? NULL : "must be the path of a file";
}

static const char *take_hosts_file(struct settings *settings, struct group_settings *group,
                                   const struct option_value *value)
{
    (void)settings;
    group->hosts_file = value->text;
    return value->text[0] != '\0' ? NULL : "must be the path of a file";
}

static const char *take_forget(struct settings *settings, struct group_settings *group,
                               const struct option_value *value)
{
    (void)group;
    settings->forget_ns = value->ns;
    return NULL;
}

static const char *take_redis(struct settings *settings, struct group_settings *group,
                              const struct option_value *value)
{
    struct redis_place place;
    const char *error = redis_place_read(value->text, &place);
    (void)group;
    explicit_bzero(place.password, sizeof place.password);
    settings->redis.url = value->text;
#ifndef HAVE_HIREDIS
    error = "this build speaks with no Redis (it was left out with --without-hiredis)";
#endif
    return error;
}

static const char *take_redis_password(struct settings *settings, struct group_settings *group,
                                       const struct option_value *value)
{
    (void)group;
    settings->redis.password_file = value->text;
    return NULL;
}

static const char *take_redis_interval(struct settings *settings, struct group_settings *group,
                                       const struct option_value *value)
{
    (void)group;
    settings->redis.interval_ns = value->ns;
    return NULL;
}

static const char *take_notify(struct settings *settings, struct group_settings *group,
                               const struct option_value *value)
{
    (void)group;
    if (settings->notify_count == NOTIFY_MAX) {
        return "at most 16 URLs are allowed";
    }
    settings->notify[settings->notify_count++] = value->text;
    return hook_url_error(value->text);
}

static const char *take_sync(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)group;
    settings->sync_ns = value->ns;
    return hook_url_error("http://x");
}

static const char *take_sync_listen(struct settings *settings, struct group_settings *group,
                                    const struct option_value *value)
{
    (void)group;
    settings->sync_listen = value->text;
    return NULL;
}

static const char *take_events(struct settings *settings, struct group_settings *group,
                               const struct option_value *value)
{
    (void)group;
    settings->events = value->is_on;
    return NULL;
}

static const char *const topics[] = {
    [TOPICS_ALL] = "all", [TOPICS_GROUP] = "group", [TOPICS_NONE] = "none", NULL};

static const char *take_topics(struct settings *settings, struct group_settings *group,
                               const struct option_value *value)
{
    (void)group;
    settings->topics = (enum topics)value->number;
    return NULL;
}

static const char *take_homeassistant(struct settings *settings, struct group_settings *group,
                                      const struct option_value *value)
{
    (void)group;
    settings->homeassistant = value->is_on;
    return NULL;
}

static const char *take_events_to(struct settings *settings, struct group_settings *group,
                                  const struct option_value *value)
{
    (void)group;
    settings->events_to = value->text;
    return strncmp(value->text, "mqtt", 4) == 0 || strncmp(value->text, "ws", 2) == 0
               ? NULL
               : "must be mqtt://, mqtts://, ws:// or wss://";
}

static const char *const levels[] = {"error", "warning", "notice", "info", "debug", NULL};

static const char *take_log(struct settings *settings, struct group_settings *group,
                            const struct option_value *value)
{
    (void)group;
    settings->log_level = (enum actor_log_level)(ACTOR_LOG_ERROR + value->number);
    return NULL;
}

// For settings that are handled before the others are applied.
static const char *take_nothing(struct settings *settings, struct group_settings *group,
                                const struct option_value *value)
{
    (void)settings;
    (void)group;
    (void)value;
    return NULL;
}

static const char *take_check_only(struct settings *settings, struct group_settings *group,
                                   const struct option_value *value)
{
    (void)group;
    settings->check = value->is_on;
    return NULL;
}

static const char *take_version(struct settings *settings, struct group_settings *group,
                                const struct option_value *value)
{
    (void)group;
    settings->version = value->is_on;
    return NULL;
}

static const char *take_help(struct settings *settings, struct group_settings *group,
                             const struct option_value *value)
{
    (void)group;
    settings->help = value->is_on;
    return NULL;
}

static const char *const leases[] = {"shortest", "longest", NULL};
static const char *const none[] = {"none", NULL};
static const char *const profiles[] = {"lan", "metered", NULL};

static const char *const hook_keys[] = {"event", "exec", "http", "timeout", NULL};
static const char *const check_keys[] = {"exec", "http", "interval", "timeout",
                                         "rise", "fall", NULL};

// --- The table -----------------------------------------------------------------------------------

const struct option_def options_table[] = {
    {.name = "name",
     .letter = 'n',
     .key = "node",
     .type = TEXT,
     .argument = "NAME",
     .help = "unique name of this node; 1 to 64 bytes without / + #",
     .default_value = "the first label of the host name",
     .link_text = actor_link_config_set_name},
    {.name = "group",
     .letter = 'g',
     .is_command_line_only = true, // files declare groups as sections
     .type = TEXT,
     .may_repeat = true,
     .argument = "GROUP",
     .help = "a group to join; may be repeated",
     .default_value = "default",
     .set_value = take_group},
    {.name = "transport",
     .letter = 't',
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "how the nodes communicate: local:[DIR], mqtt://[USER[:PASSWORD]@]HOST[:1883], "
             "mqtts://HOST[:8883], ws://HOST[:80][/mqtt], wss://HOST[:443][/mqtt], "
             "serf://[:KEY@]HOST[:7373], udp://ADDRESS[:7777][?iface=NAME&ttl=1]",
     .default_value = "local:",
     .is_mqtt_url = true,
     .set_value = take_transport},
    {.name = "user",
     .type = TEXT,
     .argument = "NAME",
     .help = "broker user name; replaces the login of the URL",
     .set_value = take_user},
    {.name = "password-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "file whose first line is the password; read at each connect",
     .default_value = "password in $CREDENTIALS_DIRECTORY, if it is there, and so ca, cert and key",
     .link_text = actor_link_config_set_password_file},
    {.name = "ca",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "CA certificates that verify the broker, in PEM",
     .default_value = "those of the system",
     .link_text = actor_link_config_set_ca},
    {.name = "cert",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "client certificate, in PEM",
     .link_text = actor_link_config_set_cert},
    {.name = "key",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "private key of the client certificate, in PEM",
     .link_text = actor_link_config_set_key},
    {.name = "prefix",
     .letter = 'p',
     .type = TEXT,
     .argument = "PREFIX",
     .help = "prefix of all topics",
     .default_value = "actor",
     .link_text = actor_link_config_set_prefix},
    {.name = "profile",
     .is_live = true,
     .type = WORD,
     .argument = "NAME",
     .words = profiles,
     .help = "defaults for a kind of network: lan for fast failover, metered for few packets",
     .set_value = take_nothing},
    {.name = "cycle",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0.1,
     .maximum = 86400,
     .help = "a turn lasts this minus gap",
     .more = "at least 3 gap",
     .default_value = "10",
     .group_time = actor_config_set_cycle},
    {.name = "gap",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0.01,
     .maximum = 3600,
     .help = "maximum message latency",
     .default_value = "1.5",
     .group_time = actor_config_set_gap},
    {.name = "lease",
     .type = TEXT,
     .is_per_group = true,
     .argument = "S",
     .help = "how long the steady role outlasts this node's last heartbeat",
     .more = "from 2 gap (or the word shortest) to 2 cycle + 2 gap (longest)",
     .default_value = "2 gap",
     .words = leases,
     .set_value = take_lease},
    {.name = "nodes",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .minimum = 1,
     .maximum = 64,
     .help = "number of nodes that take turns",
     .more = "or -1 for all",
     .default_value = "5",
     .group_number = actor_config_set_nodes},
    {.name = "splits",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .minimum = 1,
     .maximum = 64,
     .help = "expected number of network partitions, plus 1",
     .default_value = "4",
     .group_number = actor_config_set_splits},
    {.name = "hosts",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .minimum = 1,
     .maximum = 1000000,
     .path_option = "hosts-file",
     .help = "rough number of nodes",
     .default_value = "10",
     .group_number = actor_config_set_n_hosts},
    {.name = "force-in",
     .type = SWITCH,
     .is_per_group = true,
     .help = "the parameter force_in of a group with Python nodes",
     .group_switch = actor_config_set_force_in},
    {.name = "params-version",
     .type = TEXT,
     .is_per_group = true,
     .argument = "N",
     .help = "the version of these parameters: a group uses the highest, 0 to 2^53",
     .default_value = "0",
     .set_value = take_params_version},
    {.name = "locked",
     .type = SWITCH,
     .is_per_group = true,
     .help = "keep cycle, gap, nodes, splits and hosts as given here, whatever a running group "
             "uses; where that differs two may lead",
     .default_value = "this node takes over the group's",
     .group_switch = actor_config_set_locked},
    {.name = "settle",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .help = "how long membership must be stable before indexes are assigned, at least cycle + 4.5 "
             "gap, at most 604800",
     .default_value = "slightly above the minimum",
     .group_time = actor_config_set_settle},
    {.name = "drain",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0,
     .maximum = 86400,
     .help = "how long new indexes wait for members to stop the work of their old ones",
     .more = "the same for all",
     .default_value = "0",
     .group_time = actor_config_set_drain},
    {.name = "prefer",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .minimum = 0,
     .maximum = 100,
     .help = "priority for becoming steady leader and for index 1",
     .default_value = "0",
     .group_number = actor_config_set_prefer},
    {.name = "disabled",
     .is_live = true,
     .type = SWITCH,
     .is_per_group = true,
     .help = "start as an observer, until actorctl enable",
     .set_value = take_disabled},
    {.name = "never",
     .type = SWITCH,
     .is_per_group = true,
     .help = "never become steady leader or index 1",
     .group_switch = actor_config_set_never},
    {.name = "preempt",
     .type = SWITCH,
     .is_per_group = true,
     .help = "take the steady role and index 1 from a member with a lower --prefer",
     .default_value = "wait until that member leaves",
     .group_switch = actor_config_set_preempt},
    {.name = "away",
     .is_live = true,
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0,
     .maximum = 604800,
     .help = "on shutdown, announce a return within S and keep the index until then",
     .default_value = "0: no announcement",
     .set_value = take_away},
    {.name = "value",
     .is_live = true,
     .type = TEXT,
     .is_per_group = true,
     .argument = "JSON",
     .help = "tie-breaker between simultaneous claims; the highest wins, and null means not ready",
     .default_value = "0",
     .set_value = take_value},
    {.name = "strict",
     .type = TEXT,
     .is_per_group = true,
     .argument = "FILE|none",
     .help = "elect the leader by majority (Raft) and share objects and locks; FILE stores this "
             "member's state, none keeps it in memory",
     .words = none,
     .set_value = take_store},
    {.name = "strict-expect",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .help = "bootstrap the strict group when N nodes that all expect N are present, 1 to 7",
     .default_value = "0: by actorctl strict create",
     .set_value = take_strict_expect},
    {.name = "strict-key",
     .type = TEXT,
     .is_per_group = true,
     .argument = "FILE",
     .help = "shared key file (openssl rand -hex 32); required unless all members are on this host",
     .set_value = take_strict_key},
    {.name = "election",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0.1,
     .maximum = 60,
     .help = "election timeout of a strict group",
     .default_value = "1",
     .set_value = take_election},
    {.name = "strict-listen",
     .type = TEXT,
     .is_per_group = true,
     .argument = "PLACE",
     .help = "where to accept other members: ADDRESS:PORT, [IPV6]:PORT or unix:PATH",
     .default_value = "any port, of 127.0.0.1 if there is no key",
     .set_value = take_strict_listen},
    {.name = "strict-address",
     .type = TEXT,
     .is_per_group = true,
     .argument = "HOST:PORT",
     .help = "address to advertise, if it differs from --strict-listen",
     .set_value = take_strict_address},
    {.name = "strict-voters",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "N",
     .help = "number of voting members: 1, 3, 5 or 7",
     .default_value = "3",
     .set_value = take_strict_voters},
    {.name = "strict-observes",
     .type = SWITCH,
     .is_per_group = true,
     .help = "this member never votes",
     .set_value = take_strict_observes},
    {.name = "strict-replace",
     .type = SECONDS,
     .is_per_group = true,
     .argument = "S",
     .minimum = 0,
     .maximum = 31622400,
     .help = "after how long a silent voter loses its vote to another member; 0: never",
     .default_value = "600",
     .set_value = take_strict_replace},
    {.name = "strict-memory",
     .type = NUMBER,
     .is_per_group = true,
     .argument = "MIB",
     .help = "memory limit of all shared objects, 1 to 1024 MiB; the same for all members",
     .default_value = "64",
     .set_value = take_strict_memory},
    {.name = "strict-changes",
     .type = SWITCH,
     .is_per_group = true,
     .help = "emit the event change for each change of a shared object",
     .set_value = take_strict_changes},
    {.name = "keepalive",
     .type = SECONDS,
     .argument = "S",
     .minimum = 1,
     .maximum = 3600,
     .help = "give up the turn after this time without an acknowledgement from the transport",
     .default_value = "5",
     .link_time = actor_link_config_set_keepalive},
    {.name = "key-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "encrypt and authenticate packets with the first key in FILE, and accept any of its "
             "keys: 64 hexadecimal digits a line, the same on all nodes",
     .set_value = take_keys},
    {.name = "client-id",
     .type = TEXT,
     .argument = "TEXT",
     .help = "MQTT client identifier, 1 to 120 bytes; must be unique on the broker",
     .default_value = "actord-NAME- and a random number",
     .link_text = actor_link_config_set_client_id},
    {.name = "takeover",
     .type = WORD,
     .is_per_group = true,
     .argument = "WHEN",
     .words = takeovers,
     .help = "when to replace a leader that is reported gone: at-once, after-lease (one keepalive "
             "later), or slot (when its turn has ended)",
     .default_value = "at-once",
     .set_value = take_takeover},
    {.name = "tag",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "KEY=TEXT",
     .help = "a label that this node publishes; up to 16",
     .set_value = take_tag},
    {.name = "address",
     .type = TEXT,
     .argument = "IP|INTERFACE",
     .help = "the address that this node advertises, or the interface that has it",
     .default_value = "the source address towards the transport, or of the default route",
     .link_text = actor_link_config_set_address},
    {.name = "uuid",
     .type = TEXT,
     .argument = "TEXT",
     .help = "an identifier of this node for programs, 1 to 64 bytes",
     .default_value = "its name",
     .link_text = actor_link_config_set_uuid},
    {.name = "peers",
     .is_live = true,
     .type = TEXT,
     .is_per_group = true,
     .argument = "FILE",
     .help = "write the group's directory of present and past members to FILE, as JSON",
     .set_value = take_peers},
    {.name = "hosts-file",
     .is_live = true,
     .type = TEXT,
     .is_per_group = true,
     .argument = "FILE",
     .help = "keep a line \"IP NAME\" in FILE for each present member, in place of other "
             "lines for that name; also as --hosts FILE",
     .set_value = take_hosts_file},
    {.name = "forget",
     .type = SECONDS,
     .is_live = true,
     .argument = "S",
     .minimum = 1,
     .maximum = 8640000,
     .help = "remove a member from the directory after this time of absence",
     .default_value = "604800, a week",
     .set_value = take_forget},
    {.name = "redis",
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help =
         "keep the directories there: redis://[[USER]:PASSWORD@]HOST[:6379][/DB] or unix:///PATH",
     .set_value = take_redis},
    {.name = "redis-password-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "file whose first line is the Redis password; read at each connect",
     .set_value = take_redis_password},
    {.name = "redis-interval",
     .type = SECONDS,
     .argument = "S",
     .minimum = 0.5,
     .maximum = 3600,
     .help = "how often to read what other programs have written to Redis",
     .default_value = "10",
     .set_value = take_redis_interval},
    {.name = "notify",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .is_secret = true,
     .argument = "URL",
     .help = "send this node's address to URL, at the start and when it changes; up to 16",
     .set_value = take_notify},
    {.name = "sync",
     .type = SECONDS,
     .argument = "S",
     .minimum = 1,
     .maximum = 86400,
     .help = "how often to call nodes that still run the P2P consumer scheduler",
     .default_value = "never",
     .set_value = take_sync},
    {.name = "sync-listen",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "where to accept the calls of such nodes, for the first group",
     .default_value = "nowhere",
     .set_value = take_sync_listen},
    {.name = "listen",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "PLACE",
     .help = "where to serve actorctl and HTTP: the path of a socket, HOST:PORT, or none; may be "
             "repeated",
     .default_value = "NODE.sock in $XDG_RUNTIME_DIR/actord or /run/actord",
     .words = none,
     .set_value = take_listen},
    {.name = "allow-host",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "HOST",
     .help = "a host name that browsers may use for HOST:PORT; may be repeated",
     .default_value = "that HOST and localhost",
     .set_value = take_allowed_host},
    {.name = "token-file",
     .is_live = true,
     .type = TEXT,
     .argument = "FILE",
     .help =
         "file with the API token, which changes over TCP and all requests from other hosts need",
     .default_value = "such requests are refused",
     .set_value = take_token_file},
    {.name = "on",
     .is_live = true,
     .section = hook_keys,
     .type = TEXT,
     .is_per_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "EVENT=CMD",
     .help = "run a shell command, or notify a URL, on one event, several (steady,unsteady) or all "
             "(*); may be repeated",
     .set_value = take_hook},
    {.name = "health",
     .is_live = true,
     .key = "check",
     .section = check_keys,
     .type = TEXT,
     .is_per_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "CMD",
     .help = "run a shell command, or request a URL, each second; this node leads only while the "
             "check passes; may be repeated",
     .set_value = take_check},
    {.name = "bloc",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "where to serve bloc clients, for the first group; all its nodes need this",
     .default_value = "nowhere",
     .set_value = take_bloc},
    {.name = "bloc-timeout",
     .type = SECONDS,
     .argument = "S",
     .minimum = 1,
     .maximum = 3600,
     .help = "drop a client after this time without a request",
     .more = "more than its interval",
     .default_value = "4",
     .set_value = take_bloc_timeout},
    {.name = "bloc-settle",
     .type = SECONDS,
     .argument = "S",
     .minimum = 1,
     .maximum = 3600,
     .help = "how long the set of clients must be stable before indexes are assigned",
     .more = "at least timeout + 2 gap + 0.5 and another gap or 0.25",
     .default_value = "as much, a gap and 0.5",
     .set_value = take_bloc_settle},
    {.name = "events",
     .type = SWITCH,
     .help = "print each event as a line of JSON",
     .set_value = take_events},
    {.name = "raw",
     .type = SWITCH,
     .is_per_group = true,
     .help = "emit an event for each received message",
     .group_switch = actor_config_set_raw},
    {.name = "topics",
     .type = WORD,
     .argument = "WHICH",
     .words = topics,
     .help = "which events to publish over MQTT: all, group (those sent once for the whole group), "
             "or none",
     .default_value = "all",
     .set_value = take_topics},
    {.name = "events-to",
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "publish events to this MQTT broker instead of the transport",
     .default_value = "the transport, if it is MQTT",
     .is_mqtt_url = true,
     .set_value = take_events_to},
    {.name = "homeassistant",
     .type = SWITCH,
     .help = "publish Home Assistant discovery topics for the leaders and for this node",
     .set_value = take_homeassistant},
    {.name = "log",
     .is_live = true,
     .type = WORD,
     .argument = "LEVEL",
     .words = levels,
     .help = "error, warning, notice, info or debug",
     .default_value = "notice",
     .set_value = take_log},
    {.name = "config",
     .letter = 'c',
     .type = TEXT,
     .is_command_line_only = true,
     .argument = "FILE",
     .help = "configuration file; the command line overrides it",
     .default_value = SETTINGS_FILE " if it is there",
     .set_value = take_nothing},
    {.name = "check",
     .type = SWITCH,
     .is_command_line_only = true,
     .help = "validate the configuration, and print the failover bounds and the settings",
     .set_value = take_check_only},
    {.name = "version",
     .letter = 'V',
     .is_command_line_only = true,
     .type = SWITCH,
     .help = "print the version",
     .set_value = take_version},
    {.name = "help",
     .letter = 'h',
     .is_command_line_only = true,
     .type = SWITCH,
     .help = "print this help",
     .set_value = take_help},
};

const int options_count = sizeof options_table / sizeof *options_table;

// --- Lookup --------------------------------------------------------------------------------------

const struct option_def *option_by_name(const char *name)
{
    for (int i = 0; i < options_count; i++) {
        if (strcmp(options_table[i].name, name) == 0) {
            return &options_table[i];
        }
    }
    return NULL;
}

const struct option_def *option_by_letter(int letter)
{
    for (int i = 0; i < options_count; i++) {
        if (options_table[i].letter != '\0' && options_table[i].letter == letter) {
            return &options_table[i];
        }
    }
    return NULL;
}

const char *option_key(const struct option_def *setting)
{
    return setting->is_command_line_only ? NULL
           : setting->key != NULL        ? setting->key
                                         : setting->name;
}

const struct option_def *option_by_key(const char *key)
{
    for (int i = 0; i < options_count; i++) {
        const char *own = option_key(&options_table[i]);
        if (own != NULL && strcmp(own, key) == 0) {
            return &options_table[i];
        }
    }
    return NULL;
}

const struct option_def *option_most_similar(const char *name)
{
    const struct option_def *best = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    for (int i = 0; i < options_count; i++) {
        int difference = edit_distance(name, options_table[i].name);
        if (difference < minimum) {
            best = &options_table[i];
            minimum = difference;
        }
    }
    return best;
}

struct option_help option_help(const struct option_def *setting)
{
    struct option_help sentence;
    char bounds[80] = "", default_value[120] = "";
    if (setting->maximum > 0) {
        snprintf(bounds, sizeof bounds, ", %g to %.7g%s", setting->minimum, setting->maximum,
                 setting->type == SECONDS ? " s" : "");
    }
    if (setting->default_value != NULL) {
        snprintf(default_value, sizeof default_value, " (%s)", setting->default_value);
    }
    snprintf(sentence.text, sizeof sentence.text, "%s%s%s%s%s", setting->help, bounds,
             setting->more != NULL ? ", " : "", setting->more != NULL ? setting->more : "",
             default_value);
    return sentence;
}

// --- Parsing values ------------------------------------------------------------------------------

static const char *read_seconds(const char *text, int64_t *ns)
{
    char *end;
    errno = 0;
    double seconds = strtod(text, &end);
    if (end == text || *end != '\0' || errno != 0 || !(fabs(seconds) < 1e9)) {
        return "must be a number of seconds, or a time such as 500ms, 20s or 5m";
    }
    *ns = (int64_t)llround(seconds * 1e9);
    return NULL;
}

static const char *read_number(const char *text, int *number)
{
    char *end;
    errno = 0;
    long value = strtol(text, &end, 10);
    if (end == text || *end != '\0' || errno != 0 || value < INT_MIN || value > INT_MAX) {
        return "must be a whole number";
    }
    *number = (int)value;
    return NULL;
}

static const char *read_switch(const char *text, bool *is_on)
{
    return spelling_parse_switch(text, is_on) ? NULL
                                              : "must be true or false (or yes, no, on, off)";
}

// "strict = false" must not create a file of that name.
static const char *read_text(const struct option_def *setting, const char *text)
{
    bool is_on;
    bool is_file = strncmp(setting->argument, "FILE", 4) == 0 && !setting->is_command_line_only;
    bool is_keyword = spelling_parse_switch(text, &is_on) ||
                      (setting->words == NULL && strcasecmp(text, "none") == 0);
    return is_file && is_keyword
               ? "must be the path of a file, such as ./NAME; to turn the setting off, leave it out"
               : NULL;
}

static const char *read_word(const char *const *words, const char *text, int *number)
{
    static char why[DIAGNOSTIC_MAX_BYTES];
    int used = snprintf(why, sizeof why, "must be ");
    for (int i = 0; words[i] != NULL; i++) {
        if (strcmp(words[i], text) == 0) {
            *number = i;
            return NULL;
        }
        const char *between = words[i + 1] == NULL ? "" : words[i + 2] == NULL ? " or " : ", ";
        used += snprintf(why + used, sizeof why - (size_t)used, "%s%s", words[i], between);
    }
    return why;
}

const char *option_parse(const struct option_def *setting, const char *text,
                         struct option_value *value)
{
    *value = (struct option_value){.text = text};
    switch (setting->type) {
    case SWITCH:
        return read_switch(text, &value->is_on);
    case SECONDS:
        return read_seconds(text, &value->ns);
    case NUMBER:
        return read_number(text, &value->number);
    case TEXT:
        return read_text(setting, text);
    case WORD:
        return read_word(setting->words, text, &value->number);
    }
    return NULL;
}

// Checks the range of a time that the daemon applies itself. The library checks its own settings.
static const char *bounds_error(const struct option_def *setting, const struct option_value *value)
{
    static char why[80];
    double seconds = (double)value->ns / 1e9;
    if (setting->type != SECONDS || setting->maximum <= 0 ||
        (seconds >= setting->minimum && seconds <= setting->maximum)) {
        return NULL;
    }
    snprintf(why, sizeof why, "must be %g to %.7g s", setting->minimum, setting->maximum);
    return why;
}

static const char *take_by_link(const struct option_def *setting, struct actor_link_config *config,
                                const struct option_value *value)
{
    int error = setting->link_text != NULL ? setting->link_text(config, value->text)
                                           : setting->link_time(config, value->ns);
    return error == ACTOR_OK ? NULL : actor_link_config_why(config);
}

static const char *take_by_group(const struct option_def *setting, struct actor_config *config,
                                 const struct option_value *value)
{
    int error = setting->group_time != NULL     ? setting->group_time(config, value->ns)
                : setting->group_number != NULL ? setting->group_number(config, value->number)
                                                : setting->group_switch(config, value->is_on);
    return error == ACTOR_OK ? NULL : actor_config_why(config);
}

const char *option_apply(const struct option_def *setting, struct settings *settings,
                         struct group_settings *group, const char *text)
{
    struct option_value value;
    const char *error = option_parse(setting, text, &value);
    if (error != NULL) {
        return error;
    }
    if (setting->set_value != NULL) {
        error = bounds_error(setting, &value);
        return error != NULL ? error : setting->set_value(settings, group, &value);
    }
    return setting->is_per_group ? take_by_group(setting, group->config, &value)
                                 : take_by_link(setting, settings->link, &value);
}
