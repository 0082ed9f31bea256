// SPDX-License-Identifier: MIT
// The stations in the register (doc/protocol/presence.md, "Stations"): what their reports and their
// silence mean. station_publisher.h turns these observations into events.
#ifndef PRESENCE_STATION_REGISTER_H
#define PRESENCE_STATION_REGISTER_H

#include "register.h"

enum { STATION_FOR_DEFAULT_S = 120, STATION_FOR_MAX_S = 604800 };

struct station_message {
    enum name_state state;   // online or asleep; offline for a will
    enum name_reason reason; // of a will
    uint32_t session;        // a hash; 0: none
    uint32_t for_s;          // 0: the message stands until the next one
    bool is_last_word;       // a retained will, which also counts for an unknown name
};

// Initialize with zeros and `names`, and restore the stored rows.
struct station_register {
    struct name_register names;
    struct register_time now; // the caller keeps these two current
    int64_t leave_after_ns;
    int64_t earliest_ns;  // no deadline is earlier
    int64_t full_ns;      // until then, a station counts as refused for lack of room
    int64_t duplicate_ns; // the latest `duplicate_ns` of the entries
    bool may_differ;      // an observation may differ from its row
};

// Handles a report or a will. Returns the name's entry, or NULL if the message was ignored.
struct register_entry *station_register_receive(struct station_register *stations, const char *name,
                                                const struct station_message *message);

// Ends the observations whose deadline is not after `heard_ns`, up to which this agent has read
// all reports.
void station_register_expire(struct station_register *stations, int64_t heard_ns);

// Gives all names time to report, after this agent has missed reports for `outage_ns`.
// `doubts_wills`: the connection was lost, so the broker may have been stopping.
void station_register_excuse(struct station_register *stations, int64_t outage_ns,
                             bool doubts_wills);

// Brings the observation in line with a row that has come from another agent.
void station_register_follow(struct station_register *stations, struct register_entry *entry);

// Whether the row must change to say what this agent observes.
bool station_differs(const struct register_entry *entry);

#endif
