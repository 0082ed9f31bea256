// SPDX-License-Identifier: MIT
// Consumers of events: one file and one row of sinks.c each. All of it runs in the loop's thread.
#ifndef DAEMON_SINK_H
#define DAEMON_SINK_H

#include "daemon/settings/settings.h"

// What an agent ends with.
enum status { STATUS_OK = 0, STATUS_TROUBLE = 1, STATUS_USAGE = 2 };

struct agent;

// Those that may keep a node from taking turns; see seat.h.
enum held_back { HELD_BY_PROGRAM = 1, HELD_BY_HEALTH = 2, HELD_BY_DEPARTURE = 4 };

// A group that this agent takes part in.
struct seat {
    struct agent *agent;
    int number; // 0 to GROUPS_MAX - 1
    const struct group_settings *settings;
    struct actor *actor;         // NULL: not joined yet, or no longer
    struct actor_strict *strict; // NULL: the group is led by beacons
    bool rests;                  // it has left by its user's wish, and keeps its seat
    bool rejoins;                // a reload is leaving the group, and will join it again
    unsigned held_back;          // a set of enum held_back
    struct directory *directory; // who is where; NULL: before and after it takes part
    // Stop before start (PROTOCOL.md L7).
    bool retains_lease; // the group has runners or `unsteady` hooks
    bool is_steady;     // by the last event
    bool is_stopping;   // the role has ended, and the lease is retained
    bool wants_rest;    // it rests as soon as the lease is released
};

// The result of a reload.
struct reload_report {
    uint64_t serial;           // counts the readings of the file
    struct faults errors;      // any: the old settings are in force
    const char *restart_cause; // what has changed; NULL: the agent does not restart
    int left_count;
    char left[GROUPS_MAX][65]; // groups that were left, to be joined again or for good
};

enum { SINKS_MAX = 20 };

struct agent {
    void *owner; // the daemon
    void (*end)(struct agent *agent, enum status status);
    // The directory of a group has changed: tells all sinks.
    void (*listed)(struct seat *seat);
    // Leaves a group, and so gives up the index there, or joins it again. False: it cannot now.
    bool (*rest)(struct seat *seat, bool rests);
    // Begins anew as a member of a strict group, or with a backup (NULL: none). False: not now.
    bool (*begin_anew)(struct seat *seat, const char *backup, actor_answer_fn *on_over,
                       void *context);
    // The role of a group that retains its lease has ended, or a strict member has closed: goes on
    // with what has waited for that.
    void (*await_stop)(struct agent *agent);
    // Asks for a reload. Returns the serial that its report will have.
    uint64_t (*request_reload)(struct agent *agent);
    const struct settings *settings;
    struct runners *runners;
    int closing_members; // of strict groups that were left; each still locks its store
    bool joins_later;    // a reload waits for them
    struct actor_link *link;
    struct events_link *events_link; // of --events-to; NULL: none
    struct seat seats[GROUPS_MAX];   // see seat.h
    void *sinks[SINKS_MAX];          // what each of them has made, in the order of sinks.c
};

// Settings may be replaced while the agent runs: read them where they stand.
//
// `self` is what open() has made; without it nothing else is called. Each function but open() may
// be NULL.
struct sink {
    // Begins, when the link is there. `self` stays NULL when the settings ask for nothing. What is
    // wrong has been logged.
    enum status (*open)(struct agent *agent, void **self);
    // A group is about to be joined. Without memory `has_memory` becomes false.
    void (*join)(void *self, struct seat *seat, bool *has_memory);
    // Something has happened in a group; `json` is the event's.
    void (*event)(void *self, struct seat *seat, const struct actor_event *event, const char *json);
    // The steady role has ended, but no other node leads before `until_ns`.
    void (*retained)(void *self, struct seat *seat, int64_t until_ns);
    // Whether work of that role is still stopping; the sink limits the time itself.
    bool (*is_stopping)(const void *self, const struct seat *seat);
    // Opens what the settings of a reload need, and closes nothing. An error refuses the reload.
    void (*prepare)(void *self, const struct settings *next, struct faults *errors);
    // Other settings are in force, and the group stays joined. `old` is valid for the call only.
    void (*reload)(void *self, struct seat *seat, const struct group_settings *old,
                   bool *has_memory);
    // A reload has ended, with any result: closes what the settings in force do not need.
    void (*reloaded)(void *self, const struct reload_report *report);
    // Another agent's program has told something (actor_told_fn).
    void (*told)(void *self, struct seat *seat, const char *who, const void *payload, size_t len);
    // This node announces something else than before (actor_announced_fn).
    void (*announced)(void *self, const char *about);
    // The directory of a group has changed.
    void (*listed)(void *self, struct seat *seat);
    // The agent is about to leave a group; its last events are to come.
    void (*leave)(void *self, struct seat *seat);
    // Whether the loop is to run on for it after the link is closed; it limits the time itself.
    bool (*is_busy)(const void *self);
    // The group has been left.
    void (*part)(void *self, struct seat *seat);
    // Closes its handles of the loop, which ends soon.
    void (*stop)(void *self);
    // The loop is gone.
    void (*free)(void *self);
};

extern const struct sink keeper_sink;        // the directory of each group
extern const struct sink scribe_sink;        // files of it
extern const struct sink redis_sink;         // a Redis that has it too
extern const struct sink notifier_sink;      // URLs that are told this node's address
extern const struct sink sync_sink;          // nodes that have no actord yet
extern const struct sink sync_port_sink;     // where those call
extern const struct sink print_sink;         // standard output
extern const struct sink topics_sink;        // MQTT
extern const struct sink homeassistant_sink; // its discovery topics
extern const struct sink service_sink;       // the service manager
extern const struct sink hooks_sink;         // programs and places that want to be told
extern const struct sink health_sink;        // whether a service is fit to lead
extern const struct sink runners_sink;       // commands that follow the steady role
extern const struct sink api_sink;           // the local API
extern const struct sink epoch_file_sink;    // the highest epoch, on disk
extern const struct sink change_log_sink;    // changes of leader and members, in the log
extern const struct sink reaper_sink;        // child processes that nobody waits for
extern const struct sink bloc_sink;          // places for bloc's clients

#endif
