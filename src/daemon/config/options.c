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

static const char *group_fault(const struct group_settings *group, int error)
{
    return error == ACTOR_OK ? NULL : actor_config_why(group->config);
}

// Creates a group with the default settings.
static const char *take_group(struct settings *settings, struct group_settings *group,
                              const struct value *value)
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
    return group_fault(group, actor_config_set_group(group->config, value->text));
}

static const char *read_seconds(const char *text, int64_t *ns);

static const char *take_lease(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    int64_t ns = ACTOR_LEASE_LONGEST;
    (void)settings;
    if (strcmp(value->text, "shortest") == 0) {
        ns = ACTOR_LEASE_SHORTEST;
    } else if (strcmp(value->text, "longest") != 0 &&
               (read_seconds(value->text, &ns) != NULL || ns <= 0)) {
        return "must be a number of seconds from 2 gap to 2 cycle + 2 gap, shortest or longest";
    }
    return group_fault(group, actor_config_set_lease(group->config, ns));
}

static const char *take_params_version(struct settings *settings, struct group_settings *group,
                                       const struct value *value)
{
    char *end;
    long long version = strtoll(value->text, &end, 10);
    (void)settings;
    return end == value->text || *end != '\0'
               ? "must be a whole number"
               : group_fault(group, actor_config_set_version(group->config, version));
}

static const char *take_disabled(struct settings *settings, struct group_settings *group,
                                 const struct value *value)
{
    (void)settings;
    group->is_disabled = value->is_on;
    return NULL;
}

static const char *take_value(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    (void)settings;
    group->value = value->text;
    return group_fault(group, actor_config_set_value(group->config, value->text));
}

static const char *take_away(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    (void)settings;
    group->away_ns = value->ns;
    return NULL;
}

typedef int take_strict_fn(struct actor_strict_config *config, const struct value *value);

static const char *take_hook(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    size_t count = (size_t)group->hook_count;
    struct hook *hooks = realloc(group->hooks, (count + 1) * sizeof *hooks);
    (void)settings;
    if (hooks == NULL) {
        return "no memory";
    }
    group->hooks = hooks;
    const char *fault = hook_read(value->text, &hooks[count]);
    group->hook_count += fault == NULL;
    return fault;
}

static const char *take_check(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    size_t count = (size_t)group->check_count;
    struct check *checks = realloc(group->checks, (count + 1) * sizeof *checks);
    (void)settings;
    if (checks == NULL) {
        return "no memory";
    }
    group->checks = checks;
    const char *fault = check_read(value->text, &checks[count]);
    group->check_count += fault == NULL;
    return fault;
}

// --- Strict groups -------------------------------------------------------------------------------

static const char *take_strict(struct settings *settings, struct group_settings *group,
                               const struct value *value, take_strict_fn *take)
{
    (void)settings;
    if (group->strict == NULL) {
        group->strict = actor_strict_config_new();
    }
    if (group->strict == NULL) {
        return "no memory";
    }
    return take(group->strict, value) == ACTOR_OK ? NULL : actor_strict_config_why(group->strict);
}

// STRICT(NAME, CALL) defines take_NAME(), which evaluates CALL with `config` and `value` in scope.
#define STRICT(name, call)                                                                  \
    static int set_##name(struct actor_strict_config *config, const struct value *value)    \
    {                                                                                       \
        return call;                                                                        \
    }                                                                                       \
    static const char *take_##name(struct settings *settings, struct group_settings *group, \
                                   const struct value *value)                               \
    {                                                                                       \
        return take_strict(settings, group, value, set_##name);                             \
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
                                 const struct value *value)
{
    group->election_ns = value->ns;
    return take_election_time(settings, group, value);
}

static const char *take_store(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    group->is_strict = true;
    group->store = strcmp(value->text, "none") != 0 ? value->text : NULL;
    return take_store_file(settings, group, value);
}

static const char *take_strict_listen(struct settings *settings, struct group_settings *group,
                                      const struct value *value)
{
    group->strict_listen = value->text;
    return take_listen_place(settings, group, value);
}

static const char *const takeovers[] = {[ACTOR_TAKEOVER_AT_ONCE] = "at-once",
                                        [ACTOR_TAKEOVER_AFTER_LEASE] = "after-lease",
                                        [ACTOR_TAKEOVER_SLOT] = "slot",
                                        NULL};

static const char *take_takeover(struct settings *settings, struct group_settings *group,
                                 const struct value *value)
{
    (void)settings;
    group->takeover = (enum actor_takeover)value->number;
    return group_fault(group, actor_config_set_takeover(group->config, group->takeover));
}

static const char *take_transport(struct settings *settings, struct group_settings *group,
                                  const struct value *value)
{
    static char why[80];
    char scheme[16];
    (void)group;
    if (actor_link_config_set_url(settings->link, value->text) != ACTOR_OK) {
        return actor_link_config_why(settings->link);
    }
    snprintf(scheme, sizeof scheme, "%.*s", (int)strcspn(value->text, ":"), value->text);
    settings->misses_deaths = strcmp(scheme, "udp") == 0 || strcmp(scheme, "serf") == 0;
    snprintf(why, sizeof why, "URL %s: this build has no such transport", scheme);
    return actor_transport_find(scheme) != NULL ? NULL : why;
}

static const char *take_user(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    (void)group;
    return actor_link_config_set_login(settings->link, value->text, NULL) == ACTOR_OK
               ? NULL
               : actor_link_config_why(settings->link);
}

static const char *take_keys(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    (void)group;
    settings->is_sealed = true;
    return actor_link_config_set_keys(settings->link, value->text) == ACTOR_OK
               ? NULL
               : actor_link_config_why(settings->link);
}

static const char *take_tag(struct settings *settings, struct group_settings *group,
                            const struct value *value)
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
                               const struct value *value)
{
    (void)group;
    if (settings->listen_count == LISTEN_MAX) {
        return "at most 8 places are allowed";
    }
    settings->listen[settings->listen_count++] = value->text;
    return NULL;
}

static const char *take_allowed_host(struct settings *settings, struct group_settings *group,
                                     const struct value *value)
{
    (void)group;
    if (settings->allowed_host_count == ALLOWED_HOSTS_MAX) {
        return "at most 16 hosts are allowed";
    }
    settings->allowed_hosts[settings->allowed_host_count++] = value->text;
    return NULL;
}

static const char *take_token_file(struct settings *settings, struct group_settings *group,
                                   const struct value *value)
{
    (void)group;
    settings->token_file = value->text;
    return NULL;
}

static const char *take_bloc(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    (void)group;
    settings->bloc.place = value->text;
    return NULL;
}

static const char *take_bloc_timeout(struct settings *settings, struct group_settings *group,
                                     const struct value *value)
{
    (void)group;
    settings->bloc.timeout_ns = value->ns;
    return NULL;
}

static const char *take_bloc_settle(struct settings *settings, struct group_settings *group,
                                    const struct value *value)
{
    (void)group;
    settings->bloc.settle_ns = value->ns;
    return NULL;
}

static const char *take_peers(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    (void)settings;
    group->peers_file = value->text;
    return value->text[0] != '\0' ? NULL : "must be the path of a file";
}

static const char *take_hosts_file(struct settings *settings, struct group_settings *group,
                                   const struct value *value)
{
    (void)settings;
    group->hosts_file = value->text;
    return value->text[0] != '\0' ? NULL : "must be the path of a file";
}

static const char *take_forget(struct settings *settings, struct group_settings *group,
                               const struct value *value)
{
    (void)group;
    settings->forget_ns = value->ns;
    return NULL;
}

static const char *take_redis(struct settings *settings, struct group_settings *group,
                              const struct value *value)
{
    struct redis_place place;
    const char *fault = redis_place_read(value->text, &place);
    (void)group;
    explicit_bzero(place.password, sizeof place.password);
    settings->redis.url = value->text;
#ifndef HAVE_HIREDIS
    fault = "this build speaks with no Redis (it was left out with --without-hiredis)";
#endif
    return fault;
}

static const char *take_redis_password(struct settings *settings, struct group_settings *group,
                                       const struct value *value)
{
    (void)group;
    settings->redis.password_file = value->text;
    return NULL;
}

static const char *take_redis_interval(struct settings *settings, struct group_settings *group,
                                       const struct value *value)
{
    (void)group;
    settings->redis.interval_ns = value->ns;
    return NULL;
}

static const char *take_notify(struct settings *settings, struct group_settings *group,
                               const struct value *value)
{
    (void)group;
    if (settings->notify_count == NOTIFY_MAX) {
        return "at most 16 URLs are allowed";
    }
    settings->notify[settings->notify_count++] = value->text;
    return url_fault(value->text);
}

static const char *take_sync(struct settings *settings, struct group_settings *group,
                             const struct value *value)
{
    (void)group;
    settings->sync_ns = value->ns;
    return url_fault("http://x");
}

static const char *take_sync_listen(struct settings *settings, struct group_settings *group,
                                    const struct value *value)
{
    (void)group;
    settings->sync_listen = value->text;
    return NULL;
}

static const char *take_events(struct settings *settings, struct group_settings *group,
                               const struct value *value)
{
    (void)group;
    settings->events = value->is_on;
    return NULL;
}

static const char *const topics[] = {
    [TOPICS_ALL] = "all", [TOPICS_GROUP] = "group", [TOPICS_NONE] = "none", NULL};

static const char *take_topics(struct settings *settings, struct group_settings *group,
                               const struct value *value)
{
    (void)group;
    settings->topics = (enum topics)value->number;
    return NULL;
}

static const char *take_homeassistant(struct settings *settings, struct group_settings *group,
                                      const struct value *value)
{
    (void)group;
    settings->homeassistant = value->is_on;
    return NULL;
}

static const char *take_events_to(struct settings *settings, struct group_settings *group,
                                  const struct value *value)
{
    (void)group;
    settings->events_to = value->text;
    return strncmp(value->text, "mqtt", 4) == 0 || strncmp(value->text, "ws", 2) == 0
               ? NULL
               : "must be mqtt://, mqtts://, ws:// or wss://";
}

static const char *const levels[] = {"error", "warning", "notice", "info", "debug", NULL};

static const char *take_log(struct settings *settings, struct group_settings *group,
                            const struct value *value)
{
    (void)group;
    settings->log_level = (enum actor_log_level)(ACTOR_LOG_ERROR + value->number);
    return NULL;
}

// For settings that are handled before the others are applied.
static const char *take_nothing(struct settings *settings, struct group_settings *group,
                                const struct value *value)
{
    (void)settings;
    (void)group;
    (void)value;
    return NULL;
}

static const char *take_check_only(struct settings *settings, struct group_settings *group,
                                   const struct value *value)
{
    (void)group;
    settings->check = value->is_on;
    return NULL;
}

static const char *take_version(struct settings *settings, struct group_settings *group,
                                const struct value *value)
{
    (void)group;
    settings->version = value->is_on;
    return NULL;
}

static const char *take_help(struct settings *settings, struct group_settings *group,
                             const struct value *value)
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

const struct setting settings_table[] = {
    {.name = "name",
     .letter = 'n',
     .key = "node",
     .type = TEXT,
     .argument = "NAME",
     .help = "unique name of this node; 1 to 64 bytes without / + #",
     .standard = "the first label of the host name",
     .link_text = actor_link_config_set_name},
    {.name = "group",
     .letter = 'g',
     .not_in_files = true, // files declare groups as sections
     .type = TEXT,
     .may_repeat = true,
     .argument = "GROUP",
     .help = "a group to join; may be repeated",
     .standard = "default",
     .take = take_group},
    {.name = "transport",
     .letter = 't',
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "how the nodes communicate: local:[DIR], mqtt://[USER[:PASSWORD]@]HOST[:1883], "
             "mqtts://HOST[:8883], ws://HOST[:80][/mqtt], wss://HOST[:443][/mqtt], "
             "serf://[:KEY@]HOST[:7373], udp://ADDRESS[:7777][?iface=NAME&ttl=1]",
     .standard = "local:",
     .is_mqtt_url = true,
     .take = take_transport},
    {.name = "user",
     .type = TEXT,
     .argument = "NAME",
     .help = "broker user name; replaces the login of the URL",
     .take = take_user},
    {.name = "password-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "file whose first line is the password; read at each connect",
     .standard = "password in $CREDENTIALS_DIRECTORY, if it is there, and so ca, cert and key",
     .link_text = actor_link_config_set_password_file},
    {.name = "ca",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "CA certificates that verify the broker, in PEM",
     .standard = "those of the system",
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
     .standard = "actor",
     .link_text = actor_link_config_set_prefix},
    {.name = "profile",
     .is_live = true,
     .type = WORD,
     .argument = "NAME",
     .words = profiles,
     .help = "defaults for a kind of network: lan for fast failover, metered for few packets",
     .take = take_nothing},
    {.name = "cycle",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0.1,
     .most = 86400,
     .help = "a turn lasts this minus gap",
     .more = "at least 3 gap",
     .standard = "10",
     .group_time = actor_config_set_cycle},
    {.name = "gap",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0.01,
     .most = 3600,
     .help = "maximum message latency",
     .standard = "1.5",
     .group_time = actor_config_set_gap},
    {.name = "lease",
     .type = TEXT,
     .of_group = true,
     .argument = "S",
     .help = "how long the steady role outlasts this node's last heartbeat",
     .more = "from 2 gap (or the word shortest) to 2 cycle + 2 gap (longest)",
     .standard = "2 gap",
     .words = leases,
     .take = take_lease},
    {.name = "nodes",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 1,
     .most = 64,
     .help = "number of nodes that take turns",
     .more = "or -1 for all",
     .standard = "5",
     .group_number = actor_config_set_nodes},
    {.name = "splits",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 1,
     .most = 64,
     .help = "expected number of network partitions, plus 1",
     .standard = "4",
     .group_number = actor_config_set_splits},
    {.name = "hosts",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 1,
     .most = 1000000,
     .path_for = "hosts-file",
     .help = "rough number of nodes",
     .standard = "10",
     .group_number = actor_config_set_n_hosts},
    {.name = "force-in",
     .type = SWITCH,
     .of_group = true,
     .help = "the parameter force_in of a group with Python nodes",
     .group_switch = actor_config_set_force_in},
    {.name = "params-version",
     .type = TEXT,
     .of_group = true,
     .argument = "N",
     .help = "the version of these parameters: a group uses the highest, 0 to 2^53",
     .standard = "0",
     .take = take_params_version},
    {.name = "locked",
     .type = SWITCH,
     .of_group = true,
     .help = "keep cycle, gap, nodes, splits and hosts as given here, whatever a running group "
             "uses; where that differs two may lead",
     .standard = "this node takes over the group's",
     .group_switch = actor_config_set_locked},
    {.name = "settle",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .help = "how long membership must be stable before indexes are assigned, at least cycle + 4.5 "
             "gap, at most 604800",
     .standard = "slightly above the minimum",
     .group_time = actor_config_set_settle},
    {.name = "drain",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0,
     .most = 86400,
     .help = "how long new indexes wait for members to stop the work of their old ones",
     .more = "the same for all",
     .standard = "0",
     .group_time = actor_config_set_drain},
    {.name = "prefer",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 0,
     .most = 100,
     .help = "priority for becoming steady leader and for index 1",
     .standard = "0",
     .group_number = actor_config_set_prefer},
    {.name = "disabled",
     .is_live = true,
     .type = SWITCH,
     .of_group = true,
     .help = "start as an observer, until actorctl enable",
     .take = take_disabled},
    {.name = "never",
     .type = SWITCH,
     .of_group = true,
     .help = "never become steady leader or index 1",
     .group_switch = actor_config_set_never},
    {.name = "preempt",
     .type = SWITCH,
     .of_group = true,
     .help = "take the steady role and index 1 from a member with a lower --prefer",
     .standard = "wait until that member leaves",
     .group_switch = actor_config_set_preempt},
    {.name = "away",
     .is_live = true,
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0,
     .most = 604800,
     .help = "on shutdown, announce a return within S and keep the index until then",
     .standard = "0: no announcement",
     .take = take_away},
    {.name = "value",
     .is_live = true,
     .type = TEXT,
     .of_group = true,
     .argument = "JSON",
     .help = "tie-breaker between simultaneous claims; the highest wins, and null means not ready",
     .standard = "0",
     .take = take_value},
    {.name = "strict",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE|none",
     .help = "elect the leader by majority (Raft) and share objects and locks; FILE stores this "
             "member's state, none keeps it in memory",
     .words = none,
     .take = take_store},
    {.name = "strict-expect",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .help = "bootstrap the strict group when N nodes that all expect N are present, 1 to 7",
     .standard = "0: by actorctl strict create",
     .take = take_strict_expect},
    {.name = "strict-key",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "shared key file (openssl rand -hex 32); required unless all members are on this host",
     .take = take_strict_key},
    {.name = "election",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0.1,
     .most = 60,
     .help = "election timeout of a strict group",
     .standard = "1",
     .take = take_election},
    {.name = "strict-listen",
     .type = TEXT,
     .of_group = true,
     .argument = "PLACE",
     .help = "where to accept other members: ADDRESS:PORT, [IPV6]:PORT or unix:PATH",
     .standard = "any port, of 127.0.0.1 if there is no key",
     .take = take_strict_listen},
    {.name = "strict-address",
     .type = TEXT,
     .of_group = true,
     .argument = "HOST:PORT",
     .help = "address to advertise, if it differs from --strict-listen",
     .take = take_strict_address},
    {.name = "strict-voters",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .help = "number of voting members: 1, 3, 5 or 7",
     .standard = "3",
     .take = take_strict_voters},
    {.name = "strict-observes",
     .type = SWITCH,
     .of_group = true,
     .help = "this member never votes",
     .take = take_strict_observes},
    {.name = "strict-replace",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0,
     .most = 31622400,
     .help = "after how long a silent voter loses its vote to another member; 0: never",
     .standard = "600",
     .take = take_strict_replace},
    {.name = "strict-memory",
     .type = NUMBER,
     .of_group = true,
     .argument = "MIB",
     .help = "memory limit of all shared objects, 1 to 1024 MiB; the same for all members",
     .standard = "64",
     .take = take_strict_memory},
    {.name = "strict-changes",
     .type = SWITCH,
     .of_group = true,
     .help = "emit the event change for each change of a shared object",
     .take = take_strict_changes},
    {.name = "keepalive",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "give up the turn after this time without an acknowledgement from the transport",
     .standard = "5",
     .link_time = actor_link_config_set_keepalive},
    {.name = "key-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "encrypt and authenticate packets with the first key in FILE, and accept any of its "
             "keys: 64 hexadecimal digits a line, the same on all nodes",
     .take = take_keys},
    {.name = "client-id",
     .type = TEXT,
     .argument = "TEXT",
     .help = "MQTT client identifier, 1 to 120 bytes; must be unique on the broker",
     .standard = "actord-NAME- and a random number",
     .link_text = actor_link_config_set_client_id},
    {.name = "takeover",
     .type = WORD,
     .of_group = true,
     .argument = "WHEN",
     .words = takeovers,
     .help = "when to replace a leader that is reported gone: at-once, after-lease (one keepalive "
             "later), or slot (when its turn has ended)",
     .standard = "at-once",
     .take = take_takeover},
    {.name = "tag",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "KEY=TEXT",
     .help = "a label that this node publishes; up to 16",
     .take = take_tag},
    {.name = "address",
     .type = TEXT,
     .argument = "IP|INTERFACE",
     .help = "the address that this node advertises, or the interface that has it",
     .standard = "the source address towards the transport, or of the default route",
     .link_text = actor_link_config_set_address},
    {.name = "uuid",
     .type = TEXT,
     .argument = "TEXT",
     .help = "an identifier of this node for programs, 1 to 64 bytes",
     .standard = "its name",
     .link_text = actor_link_config_set_uuid},
    {.name = "peers",
     .is_live = true,
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "write the group's directory of present and past members to FILE, as JSON",
     .take = take_peers},
    {.name = "hosts-file",
     .is_live = true,
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "keep a line \"IP NAME\" in FILE for each present member, in place of other "
             "lines for that name; also as --hosts FILE",
     .take = take_hosts_file},
    {.name = "forget",
     .type = SECONDS,
     .is_live = true,
     .argument = "S",
     .least = 1,
     .most = 8640000,
     .help = "remove a member from the directory after this time of absence",
     .standard = "604800, a week",
     .take = take_forget},
    {.name = "redis",
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help =
         "keep the directories there: redis://[[USER]:PASSWORD@]HOST[:6379][/DB] or unix:///PATH",
     .take = take_redis},
    {.name = "redis-password-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "file whose first line is the Redis password; read at each connect",
     .take = take_redis_password},
    {.name = "redis-interval",
     .type = SECONDS,
     .argument = "S",
     .least = 0.5,
     .most = 3600,
     .help = "how often to read what other programs have written to Redis",
     .standard = "10",
     .take = take_redis_interval},
    {.name = "notify",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .is_secret = true,
     .argument = "URL",
     .help = "send this node's address to URL, at the start and when it changes; up to 16",
     .take = take_notify},
    {.name = "sync",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 86400,
     .help = "how often to call nodes that still run the P2P consumer scheduler",
     .standard = "never",
     .take = take_sync},
    {.name = "sync-listen",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "where to accept the calls of such nodes, for the first group",
     .standard = "nowhere",
     .take = take_sync_listen},
    {.name = "listen",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "PLACE",
     .help = "where to serve actorctl and HTTP: the path of a socket, HOST:PORT, or none; may be "
             "repeated",
     .standard = "NODE.sock in $XDG_RUNTIME_DIR/actord or /run/actord",
     .words = none,
     .take = take_listen},
    {.name = "allow-host",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "HOST",
     .help = "a host name that browsers may use for HOST:PORT; may be repeated",
     .standard = "that HOST and localhost",
     .take = take_allowed_host},
    {.name = "token-file",
     .is_live = true,
     .type = TEXT,
     .argument = "FILE",
     .help =
         "file with the API token, which changes over TCP and all requests from other hosts need",
     .standard = "such requests are refused",
     .take = take_token_file},
    {.name = "on",
     .is_live = true,
     .section = hook_keys,
     .type = TEXT,
     .of_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "EVENT=CMD",
     .help = "run a shell command, or notify a URL, on one event, several (steady,unsteady) or all "
             "(*); may be repeated",
     .take = take_hook},
    {.name = "health",
     .is_live = true,
     .key = "check",
     .section = check_keys,
     .type = TEXT,
     .of_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "CMD",
     .help = "run a shell command, or request a URL, each second; this node leads only while the "
             "check passes; may be repeated",
     .take = take_check},
    {.name = "bloc",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "where to serve bloc clients, for the first group; all its nodes need this",
     .standard = "nowhere",
     .take = take_bloc},
    {.name = "bloc-timeout",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "drop a client after this time without a request",
     .more = "more than its interval",
     .standard = "4",
     .take = take_bloc_timeout},
    {.name = "bloc-settle",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "how long the set of clients must be stable before indexes are assigned",
     .more = "at least timeout + 2 gap + 0.5 and another gap or 0.25",
     .standard = "as much, a gap and 0.5",
     .take = take_bloc_settle},
    {.name = "events",
     .type = SWITCH,
     .help = "print each event as a line of JSON",
     .take = take_events},
    {.name = "raw",
     .type = SWITCH,
     .of_group = true,
     .help = "emit an event for each received message",
     .group_switch = actor_config_set_raw},
    {.name = "topics",
     .type = WORD,
     .argument = "WHICH",
     .words = topics,
     .help = "which events to publish over MQTT: all, group (those sent once for the whole group), "
             "or none",
     .standard = "all",
     .take = take_topics},
    {.name = "events-to",
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "publish events to this MQTT broker instead of the transport",
     .standard = "the transport, if it is MQTT",
     .is_mqtt_url = true,
     .take = take_events_to},
    {.name = "homeassistant",
     .type = SWITCH,
     .help = "publish Home Assistant discovery topics for the leaders and for this node",
     .take = take_homeassistant},
    {.name = "log",
     .is_live = true,
     .type = WORD,
     .argument = "LEVEL",
     .words = levels,
     .help = "error, warning, notice, info or debug",
     .standard = "notice",
     .take = take_log},
    {.name = "config",
     .letter = 'c',
     .type = TEXT,
     .not_in_files = true,
     .argument = "FILE",
     .help = "configuration file; the command line overrides it",
     .standard = SETTINGS_FILE " if it is there",
     .take = take_nothing},
    {.name = "check",
     .type = SWITCH,
     .not_in_files = true,
     .help = "validate the configuration, and print the failover bounds and the settings",
     .take = take_check_only},
    {.name = "version",
     .letter = 'V',
     .not_in_files = true,
     .type = SWITCH,
     .help = "print the version",
     .take = take_version},
    {.name = "help",
     .letter = 'h',
     .not_in_files = true,
     .type = SWITCH,
     .help = "print this help",
     .take = take_help},
};

const int settings_count = sizeof settings_table / sizeof *settings_table;

// --- Lookup --------------------------------------------------------------------------------------

const struct setting *setting_named(const char *name)
{
    for (int i = 0; i < settings_count; i++) {
        if (strcmp(settings_table[i].name, name) == 0) {
            return &settings_table[i];
        }
    }
    return NULL;
}

const struct setting *setting_lettered(int letter)
{
    for (int i = 0; i < settings_count; i++) {
        if (settings_table[i].letter != '\0' && settings_table[i].letter == letter) {
            return &settings_table[i];
        }
    }
    return NULL;
}

const char *setting_key(const struct setting *setting)
{
    return setting->not_in_files ? NULL : setting->key != NULL ? setting->key : setting->name;
}

const struct setting *setting_keyed(const char *key)
{
    for (int i = 0; i < settings_count; i++) {
        const char *own = setting_key(&settings_table[i]);
        if (own != NULL && strcmp(own, key) == 0) {
            return &settings_table[i];
        }
    }
    return NULL;
}

const struct setting *setting_like(const char *name)
{
    const struct setting *best = NULL;
    int least = WORDS_UNLIKE;
    for (int i = 0; i < settings_count; i++) {
        int difference = words_difference(name, settings_table[i].name);
        if (difference < least) {
            best = &settings_table[i];
            least = difference;
        }
    }
    return best;
}

struct setting_sentence setting_sentence(const struct setting *setting)
{
    struct setting_sentence sentence;
    char bounds[80] = "", standard[120] = "";
    if (setting->most > 0) {
        snprintf(bounds, sizeof bounds, ", %g to %.7g%s", setting->least, setting->most,
                 setting->type == SECONDS ? " s" : "");
    }
    if (setting->standard != NULL) {
        snprintf(standard, sizeof standard, " (%s)", setting->standard);
    }
    snprintf(sentence.text, sizeof sentence.text, "%s%s%s%s%s", setting->help, bounds,
             setting->more != NULL ? ", " : "", setting->more != NULL ? setting->more : "",
             standard);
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
    return spelling_switch(text, is_on) ? NULL : "must be true or false (or yes, no, on, off)";
}

// "strict = false" must not create a file of that name.
static const char *read_text(const struct setting *setting, const char *text)
{
    bool is_on;
    bool is_file = strncmp(setting->argument, "FILE", 4) == 0 && !setting->not_in_files;
    bool is_keyword =
        spelling_switch(text, &is_on) || (setting->words == NULL && strcasecmp(text, "none") == 0);
    return is_file && is_keyword
               ? "must be the path of a file, such as ./NAME; to turn the setting off, leave it out"
               : NULL;
}

static const char *read_word(const char *const *words, const char *text, int *number)
{
    static char why[FAULT_MAX_BYTES];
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

const char *setting_read(const struct setting *setting, const char *text, struct value *value)
{
    *value = (struct value){.text = text};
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
static const char *bounds_fault(const struct setting *setting, const struct value *value)
{
    static char why[80];
    double seconds = (double)value->ns / 1e9;
    if (setting->type != SECONDS || setting->most <= 0 ||
        (seconds >= setting->least && seconds <= setting->most)) {
        return NULL;
    }
    snprintf(why, sizeof why, "must be %g to %.7g s", setting->least, setting->most);
    return why;
}

static const char *take_by_link(const struct setting *setting, struct actor_link_config *config,
                                const struct value *value)
{
    int error = setting->link_text != NULL ? setting->link_text(config, value->text)
                                           : setting->link_time(config, value->ns);
    return error == ACTOR_OK ? NULL : actor_link_config_why(config);
}

static const char *take_by_group(const struct setting *setting, struct actor_config *config,
                                 const struct value *value)
{
    int error = setting->group_time != NULL     ? setting->group_time(config, value->ns)
                : setting->group_number != NULL ? setting->group_number(config, value->number)
                                                : setting->group_switch(config, value->is_on);
    return error == ACTOR_OK ? NULL : actor_config_why(config);
}

const char *setting_take(const struct setting *setting, struct settings *settings,
                         struct group_settings *group, const char *text)
{
    struct value value;
    const char *fault = setting_read(setting, text, &value);
    if (fault != NULL) {
        return fault;
    }
    if (setting->take != NULL) {
        fault = bounds_fault(setting, &value);
        return fault != NULL ? fault : setting->take(settings, group, &value);
    }
    return setting->of_group ? take_by_group(setting, group->config, &value)
                             : take_by_link(setting, settings->link, &value);
}
