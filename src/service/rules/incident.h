// SPDX-License-Identifier: MIT
// The entries of a group's history, and how the accounts of several hosts merge. Reads no clock.
#ifndef SERVICE_RULES_INCIDENT_H
#define SERVICE_RULES_INCIDENT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum { INCIDENTS_MAX = 200, INCIDENT_DETAIL_BYTES = 400 };

// How often a host stores that it is alive. This is rare enough for an SD card.
enum { INCIDENT_ALIVE_MS = 600000 };

// Of two causes for one incident, the later in this list stands.
enum incident_cause {
    INCIDENT_UNKNOWN,
    INCIDENT_SILENT, // what a successor sees
    // What the old leader concludes at its next start:
    INCIDENT_AGENT_CRASHED,
    INCIDENT_REBOOTED,
    // What it knows when its role ends:
    INCIDENT_LEASE_LOST,
    INCIDENT_PARTITION,
    INCIDENT_SERVICE_FAILED,
    INCIDENT_CHECK_FAILED,
    INCIDENT_RUNNER_LOST,
    INCIDENT_RUNNER_STOPPED,
    INCIDENT_AGENT_STOPPED,
    INCIDENT_DISABLED,
    INCIDENT_PREFERRED,
    INCIDENT_WATCHDOG,
    // From the verdict:
    INCIDENT_FAILED,
    INCIDENT_RECOVERED,
    INCIDENT_REDUNDANCY_LOST,
    INCIDENT_REDUNDANCY_RESTORED,
    INCIDENT_SHARD_FAILED,
    INCIDENT_SHARD_RECOVERED,
    INCIDENT_TEST,
    // Orders, whose repeats stay separate entries:
    INCIDENT_MOVE,
    INCIDENT_DRILL,
    INCIDENT_RESTART,
    INCIDENT_STOP,
    INCIDENT_START,
    INCIDENT_PAUSE,
    INCIDENT_RESUME,
    INCIDENT_CAUSES
};

// Why a leader gives up its role. The code that ends the role passes this on.
struct role_end {
    enum incident_cause cause; // INCIDENT_UNKNOWN: none
    bool is_for_runner;        // a runner's own report of its end takes precedence
    char detail[INCIDENT_DETAIL_BYTES];
};

// An entry with repeats describes the last one. Texts are UTF-8, and empty where they do not apply.
struct incident {
    // The epochs that the first and the last repeat have ended, or else their times.
    json_int_t first, last;
    json_int_t next; // the epoch of `to`; 0: there is no successor yet
    json_int_t time_ms;
    json_int_t outage_ms; // -1: unknown; before there is a successor: the outage so far
    int count;
    enum incident_cause cause;
    bool ends_role;
    bool is_sent; // a host has ended its attempts to notify
    char from[65], to[65], resource[160], detail[INCIDENT_DETAIL_BYTES];
    // Release 0.5.0 ignores these. Each time is 0 if unknown.
    json_int_t after_ms; // the entry is sorted as if it had begun no earlier
    json_int_t alive_ms; // the last time at which the role is known to have been held
    json_int_t up_ms;    // when the service ran again, if the successor has not seen it end
    bool is_undelivered; // the attempts have ended, but a receiver has not accepted it
    bool has_left;       // the successor has seen `from` leave the group; no hash covers this
    // Neither stored nor exchanged:
    bool is_unshared;   // another host may lack this state of the entry
    uint64_t ticket;    // its place in this host's queue of notifications; 0: not queued
    bool is_abandoned;  // a receiver of this host has been given up for it
    int64_t learned_ns; // when this host learned of the last repeat; 0: before the agent started
};

// Zero-initialize before use, and free `list`.
struct incident_table {
    struct incident *list; // newest first
    int count;
    json_int_t horizon_ms; // a later date comes from a wrong clock; 0: no limit
};

#define FOR_INCIDENTS(item, table)                                                          \
    for (struct incident * (item) = (table)->list; (item) - (table)->list < (table)->count; \
         (item)++)

const char *incident_code(enum incident_cause cause);
bool incident_is_planned(enum incident_cause cause);

// Copies as many whole, valid characters as fit. `text` may be NULL.
void incident_copy_text(char *to, size_t size, const char *text);

// Returns the entry about the same incident, or NULL.
struct incident *incident_find(const struct incident_table *table, const struct incident *wanted);

// Makes a new incident a repeat of its host's previous one, if that is recent and alike.
void incident_collapse(const struct incident_table *table, struct incident *incident);

// Returns the `after_ms` that sorts an incident after all that this host knew at `began_ns`,
// whatever the clocks of the hosts show.
json_int_t incident_after(const struct incident_table *table, int64_t began_ns);

// Adds an account; the order of accounts does not matter. Returns its entry, which is valid until
// the next call, or NULL if out of memory.
struct incident *incident_merge(struct incident_table *table, const struct incident *account);

// Covers all that hosts must agree on. Texts do not count, because a small packet shortens them.
uint32_t incident_hash(const struct incident *incident);
// Covers the members that release 0.5.0 ignores.
uint32_t incident_extra_hash(const struct incident *incident);

// The form for packets and the disk (doc/protocol/failover.md, "The history").
json_t *incident_encode(const struct incident *incident);
bool incident_decode(json_t *json, struct incident *incident);

// Decode an `after_ms`, and any other optional time. They return 0 for an invalid value.
json_int_t incident_position(const json_t *json);
json_int_t incident_time(const json_t *json);

json_int_t incident_began_ms(const struct incident *incident);

// The form for users (doc/events.md). `began` is the text of incident_began_ms().
json_t *incident_to_json(const struct incident *incident, const char *began);

#endif
