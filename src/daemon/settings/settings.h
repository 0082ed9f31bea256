// SPDX-License-Identifier: MIT
// What an agent has been told to do, by its command line and its file.
#ifndef DAEMON_SETTINGS_H
#define DAEMON_SETTINGS_H

#include "tasks.h"

#include "daemon/base/faults.h"

#include "asyncactor/actor.h"
#include "asyncactor/strict.h"

enum { GROUPS_MAX = 64, LISTEN_MAX = 8, ALLOWED_HOSTS_MAX = 16, NOTIFY_MAX = 16 };

// Which events are published where the transport has topics.
enum topics {
    TOPICS_ALL,
    TOPICS_GROUP, // those that the group has once, not each node's
    TOPICS_NONE
};

struct bloc_settings {
    const char *place;  // where to listen; NULL: nowhere
    int64_t timeout_ns; // a session that has not asked for so long is dropped
    int64_t settle_ns;  // how long nothing may have changed; 0: what the others suggest
};

struct redis_settings {
    const char *url;           // NULL: none
    const char *password_file; // NULL: none
    int64_t interval_ns;       // from one look at what programs have written to the next
};

// What `actorctl enable` and `actorctl disable` have made of a group.
enum participation {
    PARTICIPATION_UNSET, // the setting `disabled` decides
    PARTICIPATION_ENABLED,
    PARTICIPATION_DISABLED,
    PARTICIPATION_DRAINED
};

struct group_settings {
    const char *name;
    struct actor_config *config;
    struct actor_strict_config *strict; // NULL: no setting of strict groups was given
    bool is_strict;                     // it leads by majority
    const char *store, *strict_listen;  // of a strict group; NULL: none
    const char *value;                  // JSON
    int64_t election_ns;
    enum actor_takeover takeover;
    bool is_disabled;                 // at its start
    enum participation participation; // carried over from the settings before a reload
    int64_t away_ns;                  // at its end; 0: it does not come back
    struct hook *hooks;
    int hook_count;
    struct check *checks; // all must pass
    int check_count;
    const char *peers_file, *hosts_file; // who is where; NULL: none
};

#define SETTINGS_FILE "/etc/actord/actord.conf"

struct settings {
    struct actor_link_config *link;
    struct group_settings groups[GROUPS_MAX];
    int group_count;
    int listen_count; // 0: at the standard place
    const char *listen[LISTEN_MAX];
    int allowed_host_count;
    const char *allowed_hosts[ALLOWED_HOSTS_MAX];
    const char *token_file; // NULL: none
    struct bloc_settings bloc;
    int64_t forget_ns; // who has been away for so long
    struct redis_settings redis;
    int notify_count;
    const char *notify[NOTIFY_MAX]; // URLs that are told of this node's address
    int64_t sync_ns;                // between two calls of nodes without an actord; 0: none
    const char *sync_listen;        // where they may call; NULL: nowhere
    bool events;
    bool is_sealed;     // packets are, with a key
    bool misses_deaths; // the transport does not report at once that a process has died
    enum topics topics;
    bool homeassistant;    // publish its discovery topics
    const char *events_to; // a broker for them; NULL: where the groups meet
    enum actor_log_level log_level;
    bool is_unconfigured; // neither a group nor a transport was given
    bool check, help, version;
    struct givens *givens; // holds all texts
};

// Reads the command line, and the file that it names or that is there. False: `faults` says what is
// wrong and what is allowed. settings_free() in either case.
bool settings_read(struct settings *settings, int argc, char **argv, struct faults *faults);
void settings_free(struct settings *settings);

// Sets the defaults, for a caller that adds and applies the raw values itself. Returns as above.
bool settings_init(struct settings *settings, struct faults *faults);

// The group of that name, or NULL.
const struct group_settings *settings_group(const struct settings *settings, const char *name);

// Whether the group is disabled when these settings come into force.
bool settings_is_disabled(const struct group_settings *group);

#endif
