// SPDX-License-Identifier: MIT
// The stations in the register (doc/protocol/presence.md, "Evidence"): what their reports and their
// silence mean. station_publisher.h turns these observations into events.
#ifndef PRESENCE_STATIONS_STATION_REGISTER_H
#define PRESENCE_STATIONS_STATION_REGISTER_H

#include "presence/shared_timeout.h"
#include "station_absence.h"

enum { STATION_FOR_DEFAULT_S = 120, STATION_FOR_MAX_S = 604800, STATION_SLICES = 1024 };

struct station_message {
    enum name_state state;   // online or asleep; offline for a will; forgotten removes the name
    enum name_reason reason; // of a will
    uint32_t session;        // a hash; 0: none
    uint32_t for_s;          // 0: the message stands until the next one
    struct station_ages ages;
    uint16_t source;     // identifies the subscription; 0: unknown
    bool is_old;         // it was retained, and so may be of any age
    bool is_device_will; // a watched device's will, which also counts for an unknown name
    bool is_telemetry;   // a sign of life, as opposed to a word that names the device's state
    bool is_later;       // a report that its connection may have sent after others (rule R18)
    bool keeps_timeout;  // without `for_s`, it keeps the timeout that the name has
};

// Initialize with zeros and `names`, and restore the stored rows.
struct station_register {
    struct name_register names;
    // Whether the source is subscribed; for 0, whether all are. NULL: all always are.
    bool (*hears)(void *context, uint16_t source);
    struct register_time now; // the caller keeps these two current
    int64_t leave_after_ns;
    int64_t earliest_ns;  // no deadline is earlier
    int64_t review_ns;    // no entry with PENDING_REVIEW may change its row earlier
    int64_t full_ns;      // until then, a station counts as refused for lack of room
    int64_t duplicate_ns; // the latest `duplicate_ns` of the entries
    int64_t resumed_ns;   // the end of the last interruption in which reports may have been lost
    int64_t swept_ns;     // when a full table was last searched for names without a row
    // Like `earliest_ns`, for the entries whose position leaves that remainder. An expiry thus
    // searches only its own slice of the table.
    int64_t slices_ns[STATION_SLICES];
};

// Handles a report or a will. Returns the name's entry, or NULL if the message was ignored.
struct register_entry *station_register_receive(struct station_register *stations, const char *name,
                                                const struct station_message *message);

// Weighs a row that has come from another agent or from a state topic against the observation.
void station_register_follow(struct station_register *stations, struct register_entry *entry,
                             const struct shared_timeout *timeout, bool is_old);

// Ends the observations whose deadline is not after `names.heard_ns`.
void station_register_expire(struct station_register *stations);

// Gives all names time to report, after this agent has missed reports for `outage_ns`.
// `doubts_wills`: the broker may have been stopping, or a report that cancels a will may be lost.
// Otherwise the time of a pending will has only stood still.
void station_register_grant_grace(struct station_register *stations, int64_t outage_ns,
                                  bool doubts_wills);

// The same for the names of one source, whose subscription was missing for `outage_ns`.
void station_register_resume(struct station_register *stations, uint16_t source, int64_t outage_ns);

// Notes a change of the entry's observation or row.
void station_register_note(struct station_register *stations, struct register_entry *entry);

// Notes that the station's tags have changed, which its state topic has too.
void station_register_retag(struct station_register *stations, struct register_entry *entry);

// Whether the station has reported since the last interruption, and no will has followed.
bool station_is_reporting(const struct register_entry *entry);

// Rule R20: whether several devices use the name.
bool station_is_duplicate(const struct register_entry *entry, int64_t now_ns);

// Returns when the row must change to say what this agent observes, or REGISTER_NEVER.
int64_t station_change_ns(const struct name_register *names, const struct register_entry *entry);

#endif
