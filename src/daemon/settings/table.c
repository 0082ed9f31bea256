// SPDX-License-Identifier: MIT
#include "table.h"

#include "redis_place.h"

#include "asyncactor/transport.h"
#include "daemon/base/likeness.h"

#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- What the daemon takes itself ----------------------------------------------------------------

static const char *group_fault(const struct group_settings *group, int error)
{
    return error == ACTOR_OK ? NULL : actor_config_why(group->config);
}

// Makes it, with the defaults.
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

// STRICT(NAME, CALL): take_NAME(), which makes the call for `config` and `value`.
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
STRICT(strict_listen, actor_strict_config_set_listen(config, value->text))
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
    return take_store_file(settings, group, value);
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

// For those that are looked at before.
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
     .help = "this node, unlike all others of its groups; 1 to 64 bytes without / + #",
     .standard = "the first label of the host name",
     .link_text = actor_link_config_set_name},
    {.name = "group",
     .letter = 'g',
     .not_in_files = true, // they have sections
     .type = TEXT,
     .may_repeat = true,
     .argument = "GROUP",
     .help = "a group to take part in; may be given again",
     .standard = "default",
     .take = take_group},
    {.name = "transport",
     .letter = 't',
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "where the groups meet: local:[DIR], mqtt://[USER[:PASSWORD]@]HOST[:1883], "
             "mqtts://HOST[:8883], ws://HOST[:80][/mqtt], wss://HOST[:443][/mqtt], "
             "serf://[:KEY@]HOST[:7373], udp://ADDRESS[:7777][?iface=NAME&ttl=1]",
     .standard = "local:",
     .take = take_transport},
    {.name = "user",
     .type = TEXT,
     .argument = "NAME",
     .help = "who this node is there, without a password in the URL",
     .take = take_user},
    {.name = "password-file",
     .type = TEXT,
     .argument = "FILE",
     .help = "its first line is the password, read anew at each connect",
     .standard = "password in $CREDENTIALS_DIRECTORY, if it is there, and so ca, cert and key",
     .link_text = actor_link_config_set_password_file},
    {.name = "ca",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "who vouches for the other end of TLS, in PEM",
     .standard = "those that the system trusts",
     .link_text = actor_link_config_set_ca},
    {.name = "cert",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "the certificate that this node shows there, in PEM",
     .link_text = actor_link_config_set_cert},
    {.name = "key",
     .within = "tls",
     .type = TEXT,
     .argument = "FILE",
     .help = "its private key, in PEM",
     .link_text = actor_link_config_set_key},
    {.name = "prefix",
     .letter = 'p',
     .type = TEXT,
     .argument = "PREFIX",
     .help = "what topics start with",
     .standard = "actor",
     .link_text = actor_link_config_set_prefix},
    {.name = "profile",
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
     .help = "longest time under way of a message",
     .standard = "1.5",
     .group_time = actor_config_set_gap},
    {.name = "lease",
     .type = TEXT,
     .of_group = true,
     .argument = "S",
     .help = "how long the steady role outlasts this node's last heartbeat",
     .more = "from 2 gap (or the word shortest) to 2 cycle + 2 gap (longest)",
     .standard = "2 gap",
     .take = take_lease},
    {.name = "nodes",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 1,
     .most = 64,
     .help = "size of the ring",
     .more = "or -1 for all",
     .standard = "5",
     .group_number = actor_config_set_nodes},
    {.name = "splits",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 1,
     .most = 64,
     .help = "islands that the network may fall into, plus 1",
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
     .help = "how long nothing may have changed before each member is told its place, at least "
             "cycle + 4.5 gap, at most 604800",
     .standard = "as much and a little",
     .group_time = actor_config_set_settle},
    {.name = "drain",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0,
     .most = 86400,
     .help = "how long members wait, before they are told new places, until those who lost theirs "
             "have stopped",
     .more = "the same for all",
     .standard = "0",
     .group_time = actor_config_set_drain},
    {.name = "prefer",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .least = 0,
     .most = 100,
     .help = "how much this node wants index 1 when it is given anew",
     .standard = "0",
     .group_number = actor_config_set_prefer},
    {.name = "disabled",
     .type = SWITCH,
     .of_group = true,
     .help = "only listen, until actorctl enable",
     .take = take_disabled},
    {.name = "never",
     .type = SWITCH,
     .of_group = true,
     .help = "this node is never index 1",
     .group_switch = actor_config_set_never},
    {.name = "preempt",
     .type = SWITCH,
     .of_group = true,
     .help = "it takes index 1 from a member that wants it less",
     .standard = "it waits until that one has left",
     .group_switch = actor_config_set_preempt},
    {.name = "away",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0,
     .most = 604800,
     .help = "at its end this node announces to be back within S, and keeps its place until then",
     .standard = "0: it does not",
     .take = take_away},
    {.name = "value",
     .type = TEXT,
     .of_group = true,
     .argument = "JSON",
     .help = "what decides between two that speak at once: the higher; null: not ready",
     .standard = "0",
     .group_text = actor_config_set_value},
    {.name = "strict",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE|none",
     .help =
         "lead by majority instead of by beacons, and share objects and locks; this member is kept "
         "in FILE",
     .take = take_store},
    {.name = "strict-expect",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .help = "found the strict group when N nodes that all expect N are there, 1 to 7",
     .standard = "0: by actorctl strict create",
     .take = take_strict_expect},
    {.name = "strict-key",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "what its members know each other by: 64 hexadecimal digits; needed unless all are on "
             "this "
             "host",
     .take = take_strict_key},
    {.name = "election",
     .type = SECONDS,
     .of_group = true,
     .argument = "S",
     .least = 0.1,
     .most = 60,
     .help = "how long the leader of a strict group may be silent",
     .standard = "1",
     .take = take_election},
    {.name = "strict-listen",
     .type = TEXT,
     .of_group = true,
     .argument = "PLACE",
     .help = "where its other members reach this one: ADDRESS:PORT, [IPV6]:PORT or unix:PATH",
     .standard = "any port, of 127.0.0.1 if there is no key",
     .take = take_strict_listen},
    {.name = "strict-address",
     .type = TEXT,
     .of_group = true,
     .argument = "HOST:PORT",
     .help = "what the others are told of that, where it differs",
     .take = take_strict_address},
    {.name = "strict-voters",
     .type = NUMBER,
     .of_group = true,
     .argument = "N",
     .help = "how many members of the strict group are to vote: 1, 3, 5 or 7",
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
     .help =
         "what all objects of the strict group may take, 1 to 1024 MiB; the same for all members",
     .standard = "64",
     .take = take_strict_memory},
    {.name = "strict-changes",
     .type = SWITCH,
     .of_group = true,
     .help = "tell of each change of what the strict group shares, by the event change",
     .take = take_strict_changes},
    {.name = "keepalive",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "how long the link may be unproven while this node leads",
     .standard = "5",
     .link_time = actor_link_config_set_keepalive},
    {.name = "key-file",
     .type = TEXT,
     .argument = "FILE",
     .help =
         "seal all packets with the first of these keys, and hear only what one of them opens: 64 "
         "hexadecimal digits a line; all nodes of a group need the same",
     .take = take_keys},
    {.name = "client-id",
     .type = TEXT,
     .argument = "TEXT",
     .help = "this client's identifier on an MQTT broker that has rules for it, 1 to 120 bytes; no "
             "other client may have the same",
     .standard = "actord-NAME- and a random number",
     .link_text = actor_link_config_set_client_id},
    {.name = "takeover",
     .type = WORD,
     .of_group = true,
     .argument = "WHEN",
     .words = takeovers,
     .help =
         "others follow a leader that is gone at-once, after-lease (one keepalive later), or by "
         "slot, when its turn has ended",
     .standard = "at-once",
     .take = take_takeover},
    {.name = "tag",
     .type = TEXT,
     .may_repeat = true,
     .argument = "KEY=TEXT",
     .help = "something that this node tells of itself; up to 16 may be given",
     .take = take_tag},
    {.name = "address",
     .type = TEXT,
     .argument = "IP|INTERFACE",
     .help = "the one address by which others reach this node, or the interface that has it",
     .standard = "the one from which this host speaks to the other end of the transport, or to the "
                 "world",
     .link_text = actor_link_config_set_address},
    {.name = "uuid",
     .type = TEXT,
     .argument = "TEXT",
     .help = "an identifier of this node for programs, 1 to 64 bytes",
     .standard = "its name",
     .link_text = actor_link_config_set_uuid},
    {.name = "peers",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "keep the group's directory there as JSON: who is where, and who was",
     .take = take_peers},
    {.name = "hosts-file",
     .type = TEXT,
     .of_group = true,
     .argument = "FILE",
     .help = "keep a line there for each member that is there, \"IP NAME\"; also as --hosts FILE",
     .take = take_hosts_file},
    {.name = "forget",
     .type = SECONDS,
     .is_live = true,
     .argument = "S",
     .least = 1,
     .most = 8640000,
     .help = "who has been away for so long is no longer in the directory",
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
     .help = "its first line is the password for the Redis, read anew at each connect",
     .take = take_redis_password},
    {.name = "redis-interval",
     .type = SECONDS,
     .argument = "S",
     .least = 0.5,
     .most = 3600,
     .help = "look so often at what programs have written beside the directories",
     .standard = "10",
     .take = take_redis_interval},
    {.name = "notify",
     .type = TEXT,
     .may_repeat = true,
     .is_secret = true,
     .argument = "URL",
     .help =
         "tell this URL the address of this node, at the start and when it changes; up to 16 may "
         "be given",
     .take = take_notify},
    {.name = "sync",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 86400,
     .help = "call nodes that still run the P2P consumer scheduler so often",
     .standard = "they are not called",
     .take = take_sync},
    {.name = "sync-listen",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "hear the calls of such nodes there, for the first group",
     .standard = "nowhere",
     .take = take_sync_listen},
    {.name = "listen",
     .type = TEXT,
     .may_repeat = true,
     .argument = "PLACE",
     .help =
         "answer actorctl and HTTP there: the path of a socket, HOST:PORT, or none; may be given "
         "again",
     .standard = "NODE.sock in $XDG_RUNTIME_DIR/actord or /run/actord",
     .take = take_listen},
    {.name = "allow-host",
     .is_live = true,
     .type = TEXT,
     .may_repeat = true,
     .argument = "HOST",
     .help = "a name by which browsers may ask at HOST:PORT; may be given again",
     .standard = "that HOST and localhost",
     .take = take_allowed_host},
    {.name = "token-file",
     .is_live = true,
     .type = TEXT,
     .argument = "FILE",
     .help =
         "who changes something at HOST:PORT, or asks from another host, must say the first line "
         "of this file",
     .standard = "nobody may",
     .take = take_token_file},
    {.name = "on",
     .section = hook_keys,
     .type = TEXT,
     .of_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "EVENT=CMD",
     .help = "run a shell's command, or tell a URL, on an event, on several (tag,untag) or on all "
             "(*); may be given again",
     .take = take_hook},
    {.name = "health",
     .key = "check",
     .section = check_keys,
     .type = TEXT,
     .of_group = true,
     .may_repeat = true,
     .is_secret = true,
     .argument = "CMD",
     .help = "run a shell's command, or ask a URL, each second: while it fails this node has "
             "neither the turn nor the steady role; may be given again",
     .take = take_check},
    {.name = "bloc",
     .type = TEXT,
     .argument = "HOST:PORT",
     .help = "answer bloc's clients there, for the first group; all nodes of it need this",
     .standard = "nowhere",
     .take = take_bloc},
    {.name = "bloc-timeout",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "a client that has not asked for so long is dropped",
     .more = "more than its interval",
     .standard = "4",
     .take = take_bloc_timeout},
    {.name = "bloc-settle",
     .type = SECONDS,
     .argument = "S",
     .least = 1,
     .most = 3600,
     .help = "how long no client may have come or gone before each is told its place",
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
     .help = "an event for each message that is heard, as it is",
     .group_switch = actor_config_set_raw},
    {.name = "topics",
     .type = WORD,
     .argument = "WHICH",
     .words = topics,
     .help = "which events are published with MQTT: all, those that the group tells once (group), "
             "or none",
     .standard = "all",
     .take = take_topics},
    {.name = "events-to",
     .type = TEXT,
     .is_secret = true,
     .argument = "URL",
     .help = "publish events at this MQTT broker, where the groups meet elsewhere",
     .standard = "where they meet, if there are topics",
     .take = take_events_to},
    {.name = "homeassistant",
     .type = SWITCH,
     .help =
         "publish discovery topics of Home Assistant: who leads each group, and that this node is "
         "there",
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
     .help = "settings that the command line does not name",
     .standard = SETTINGS_FILE " if it is there",
     .take = take_nothing},
    {.name = "check",
     .type = SWITCH,
     .not_in_files = true,
     .help = "check all settings, and print what each group promises with them",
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
     .help = "print this",
     .take = take_help},
};

const int settings_count = sizeof settings_table / sizeof *settings_table;

// --- Finding one ---------------------------------------------------------------------------------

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

// --- Reading a value -----------------------------------------------------------------------------

static const char *read_seconds(const char *text, int64_t *ns)
{
    char *end;
    errno = 0;
    double seconds = strtod(text, &end);
    if (end == text || *end != '\0' || errno != 0 || !(fabs(seconds) < 1e9)) {
        return "must be a number of seconds";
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
    *is_on = strcmp(text, "true") == 0;
    return *is_on || strcmp(text, "false") == 0 ? NULL : "must be true or false";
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
        return NULL;
    case WORD:
        return read_word(setting->words, text, &value->number);
    }
    return NULL;
}

// What the daemon takes itself nobody else checks.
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
    int error = setting->group_text != NULL     ? setting->group_text(config, value->text)
                : setting->group_time != NULL   ? setting->group_time(config, value->ns)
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
