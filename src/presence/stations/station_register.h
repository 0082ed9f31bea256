// SPDX-License-Identifier: MIT
// The stations in the register (doc/protocol/presence.md, "Evidence"): what their reports and their
// silence mean. station_publisher.h turns these observations into events.
#ifndef PRESENCE_STATIONS_STATION_REGISTER_H
#define PRESENCE_STATIONS_STATION_REGISTER_H

#include "presence/shared_timeout.h"
#include "station_absence.h"

enum { STATION_FOR_DEFAULT_S = 120, STATION_FOR_MAX_S = 604800, STATION_SLICES = 1024 };

// A station's report or will, or the message of a watched device in that form.
struct station_message {
    enum name_state state;   // online or asleep; offline for a will; forgotten removes the name
    enum name_reason reason; // the reason of a will
    uint32_t session;        // a hash of the session; 0: none
    uint32_t for_s;  // the report interval or sleep; 0: the state lasts until the next message
    uint32_t wait_s; // the station's own `leave-after`, if `has_wait`
    struct station_ages ages;
    uint16_t source;     // identifies the subscription; 0: unknown
    bool has_wait;       // rule R3
    bool is_old;         // the message was retained, and so may be of any age
    bool is_device_will; // a watched device's will, which also counts for an unknown name
    bool relists;        // that will counts even for a forgotten name
    bool is_telemetry;   // the message shows that the device is alive, but names no state
    bool is_later;       // the report may not be its connection's first (rule R18)
    bool keeps_timeout;  // without `for_s`, the name keeps the timeout that it has
};

// Lower bounds of a time that each name has: for all names, and for each slice. An entry's slice is
// its position modulo STATION_SLICES, so a search reads only a part of the table.
struct station_bounds {
    int64_t earliest_ns;
    int64_t slices_ns[STATION_SLICES];
};

// Initialize with zeros and `names`, and restore the stored rows.
struct station_register {
    struct name_register names;
    // Returns whether the source is subscribed, or for 0 whether all are. If this is NULL, all
    // always are.
    bool (*hears)(void *context, uint16_t source);
    struct register_time now; // the caller keeps this and `leave_after_ns` current
    int64_t leave_after_ns;   // for the names that report none of their own
    int64_t earliest_ns;      // no deadline is earlier
    int64_t review_ns;        // no entry with PENDING_REVIEW may change its row earlier
    // Until this time, the register counts as having refused a station for lack of room.
    int64_t full_ns;
    int64_t duplicate_ns; // the latest `duplicate_ns` of the entries
    int64_t resumed_ns;   // the end of the last interruption in which reports may have been lost
    int64_t swept_ns;     // when a full table was last searched for names without a row
    int64_t slices_ns[STATION_SLICES];     // no deadline in that slice is earlier
    struct station_bounds overdue, waking; // for station_overdue.c
    int64_t awaited_ns; // until this time, an observed join or leave may wait for its event
};

// Rule R3: returns the `leave-after` that the observation's deadline includes.
static inline int64_t station_leave_after_ns(const struct station_register *stations,
                                             const struct observation *observed)
{
    if (observed->has_leave_after) {
        return observed->leave_after_ms * NS_PER_MS;
    }
    return stations->leave_after_ns;
}

// Handles a report or a will. Returns the name's entry, or NULL if the message was ignored.
struct register_entry *station_register_receive(struct station_register *stations, const char *name,
                                                const struct station_message *message);

// Rule R5: gives a device whose retained state has gone a pending will, and a whole grace period in
// which to connect, since a restarted broker may merely have lost that state.
void station_register_presume_will(struct station_register *stations, struct register_entry *entry);

// Lets the observation follow the entry's row, which has just come from another agent or from a
// state topic, unless this agent's own evidence is better (rule R4). `is_old` says that the row is
// old evidence, as opposed to a change that the publisher has just made.
void station_register_follow(struct station_register *stations, struct register_entry *entry,
                             const struct shared_timeout *timeout, bool is_old);

// Ends the observations whose deadline is not after `names.heard_ns`.
void station_register_expire(struct station_register *stations);

// Rule R1: gives all names a grace period, after this agent has missed reports for `outage_ns`.
// `doubts_wills` says that the broker may have been stopping, or that a report which cancels a will
// may be lost. Otherwise a pending will stays, and its timer has only stood still.
void station_register_grant_grace(struct station_register *stations, int64_t outage_ns,
                                  bool doubts_wills);

// Rule R15: gives the names of one source a grace period, after its subscription was missing for
// `outage_ns`.
void station_register_resume(struct station_register *stations, uint16_t source, int64_t outage_ns);

// Lengthens the running timeout of a station to that of a longer report interval. A shorter one
// changes nothing, because the station may learn of it only when it next wakes.
void station_register_extend(struct station_register *stations, struct register_entry *entry,
                             uint32_t for_s);

// Notes a change of the entry's observation or row.
void station_register_note(struct station_register *stations, struct register_entry *entry);

// Notes that the station's tags have changed, so that its state topic must change too.
void station_register_retag(struct station_register *stations, struct register_entry *entry);

// Rule R20: whether several devices use the name.
bool station_is_duplicate(const struct register_entry *entry, int64_t now_ns);

// Returns when the row must change to say what this agent observes, or REGISTER_NEVER.
int64_t station_change_ns(const struct name_register *names, const struct register_entry *entry);

#endif
