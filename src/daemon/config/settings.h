// SPDX-License-Identifier: MIT
// The agent's settings, from the command line and the configuration file.
#ifndef DAEMON_CONFIG_SETTINGS_H
#define DAEMON_CONFIG_SETTINGS_H

#include "hook_spec.h"

#include "diagnostics.h"
#include "register_settings.h"

#include "asyncactor/actor.h"
#include "asyncactor/strict.h"

enum {
    GROUPS_MAX = 64,
    LISTEN_MAX = 8,
    ALLOWED_HOSTS_MAX = 16,
    NOTIFY_MAX = 16,
    ADDED_LINKS_MAX = 3
};

// Which events are published as MQTT topics.
enum topics {
    TOPICS_ALL,
    TOPICS_GROUP,   // only group-wide events, not those of each node
    TOPICS_MEMBERS, // only joins, leaves and the retained list of members
    TOPICS_NONE
};

struct bloc_settings {
    const char *endpoint; // listening address for shard index clients; NULL: disabled
    int64_t timeout_ns;   // a client is dropped after this time without a request
    int64_t settle_ns;    // wait before clients get indexes; 0: derived from timeout and gap
};

struct redis_settings {
    const char *url;           // NULL: none
    const char *password_file; // NULL: none
    int64_t interval_ns;       // polling interval for entries written by other programs
};

// The state set by `actorctl enable` and `actorctl disable`.
enum participation {
    PARTICIPATION_UNSET, // the setting `disabled` decides
    PARTICIPATION_ENABLED,
    PARTICIPATION_DISABLED,
    PARTICIPATION_DRAINED
};

struct group_settings {
    const char *name;
    struct actor_config *config;
    struct actor_strict_config *strict; // used only if `is_strict`
    const char *store, *strict_listen;  // Raft database file and listening address; NULL: none
    const char *value;                  // JSON
    int64_t election_ns;
    enum actor_takeover takeover;
    const char *witness;              // NULL: not set
    bool is_disabled;                 // the node starts disabled (--disabled)
    enum participation participation; // the state set by actorctl, kept across reloads
    int64_t away_ns;                  // how long a stopped node keeps its member index (--away)
    int64_t ask_after_ns;             // 0: not set
    bool is_strict;                   // the leader is elected by majority
    bool never_leads;                 // --never
    bool competes;                    // `never` is set to false
    bool awaits_job;                  // the profile minimal lets it lead only with a job
    bool is_asked_for_turn;           // as in struct agent_group, kept across reloads
    bool preempts;
    bool has_states, has_summary, has_stations;
    bool waits_for_all;   // from the `service` section
    bool declares_shards; // its `service` has shards
    const char *shards;   // a count or names; NULL: none
    int64_t preempt_delay_ns;
    struct hook *hooks;
    struct health_check *checks; // all must pass
    int hook_count, check_count;
    const char *peers_file, *hosts_file; // files that list the nodes' addresses; NULL: none
    int64_t leave_after_ns;              // -1: the defaults of members and of stations
    int64_t alert_wait_ns, alert_interval_ns, alert_repeat_ns;
    bool has_alert_interval; // the user has set it
    struct watches watches;
    uint32_t stations_max;
    const char **expected; // sorted by strcmp(), without repeats
    uint32_t expected_count;
};

#define SETTINGS_FILE "/etc/actord/actord.conf"

struct settings {
    struct actor_link_config *link;
    int added_link_count;
    const char *added_links[ADDED_LINKS_MAX]; // the URLs of --link
    struct group_settings groups[GROUPS_MAX];
    int group_count;
    int listen_count;
    const char *listen[LISTEN_MAX];
    int allowed_host_count;
    const char *allowed_hosts[ALLOWED_HOSTS_MAX];
    const char *status_listen; // the entry of `listen` at which anyone may read; NULL: none
    const char *token_file, *read_token_file; // NULL: none
    struct bloc_settings bloc;
    int64_t forget_ns; // a member that is absent for this long is dropped from the address list
    struct redis_settings redis;
    int notify_count;
    const char *notify[NOTIFY_MAX]; // URLs that receive this node's address
    int64_t sync_ns;                // interval for polling nodes without actord; 0: never
    const char *sync_listen;        // listening address for nodes without actord; NULL: none
    bool events;
    bool is_minimal; // --profile minimal
    bool is_metered; // any profile that saves traffic
    bool is_station; // --profile station or quiet
    bool is_quiet;
    int64_t keepalive_ns, report_every_ns; // 0: the library's default
    bool is_encrypted;                     // packets are encrypted and authenticated
    bool lacks_crash_detection; // the transport does not report at once that a process has died
    enum topics topics;
    bool homeassistant;       // publish Home Assistant discovery topics
    bool homeassistant_names; // also for each name; implies `homeassistant`
    const char *events_to;    // broker for events; NULL: the groups' transport
    enum actor_log_level log_level;
    char **command;        // the job: the words after `--`, borrowed from argv; NULL: none
    int64_t grace_ns;      // of the job; -1: not set
    bool restarts_job;     // the job's command starts again when it has ended by itself
    bool has_default_name; // the job's agent takes the first free name of job_name()
    bool is_unconfigured;  // neither a group nor a transport was given
    bool check, help, usage, version;
    bool prints_services;          // only this and `raw_values` are valid
    struct raw_values *raw_values; // owns all strings
};

// Reads the command line and the configuration file. Returns false with the errors in
// `diagnostics`. Call settings_free() in either case.
bool settings_read(struct settings *settings, int argc, char **argv,
                   struct diagnostics *diagnostics);
void settings_free(struct settings *settings);

// Initializes the settings to their defaults, for a caller that adds the raw values itself. The
// result is as for settings_read().
bool settings_init(struct settings *settings, struct diagnostics *diagnostics);
// Applies the raw values, and whatever their combination implies.
void settings_apply(struct settings *settings, struct diagnostics *diagnostics);

// Whether the IP address is a floating address of any service.
bool settings_is_floating_address(const struct settings *settings, const char *ip);

// Whether work depends on this host's link: a job, a service, shards, a vote, a steady leader's
// hook or a watch.
bool settings_has_work(const struct settings *settings);

// Whether the group has a command, a service, shards, or a hook on the steady role.
bool settings_has_job(const struct settings *settings, const struct group_settings *group);
// The same without hooks on `*`, which may only log.
bool settings_has_explicit_job(const struct settings *settings, const struct group_settings *group);

// Whether the group has a hook on this node's turn. A hook on `*` is none, because it may only log.
bool settings_has_turn_hook(const struct group_settings *group);

// Whether the group has `never`, or lacks the job that the profile minimal needs for leading.
bool settings_never_leads(const struct settings *settings, const struct group_settings *group);

// Whether the settings show no use for the group's steady role: no work, and no setting that
// concerns who leads.
bool settings_is_idle(const struct settings *settings, const struct group_settings *group);

// The group of that name, or NULL.
const struct group_settings *settings_group(const struct settings *settings, const char *name);

// Whether the group is disabled when these settings come into force.
bool settings_is_disabled(const struct group_settings *group);

#endif
