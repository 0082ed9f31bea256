// SPDX-License-Identifier: MIT
// Decides what is news for a receiver of alerts, and from when on: the rules AL8 to AL12 of
// doc/protocol/alerts.md, which also defines the terms. The caller owns the array of names, and all
// times are monotonic.
#ifndef PRESENCE_ALERT_NEWS_H
#define PRESENCE_ALERT_NEWS_H

#include "alert_sender.h"
#include "alert_sites.h"
#include "presence/register.h"

enum alert_status {
    ALERT_PRESENT,
    ALERT_LEAVE_PENDING, // the name is present, but its leave is pending
    ALERT_MISSING,
    ALERT_STOPPED, // the name is missing after an agent's orderly stop
    ALERT_MUTED,   // the name is muted, whatever its state
    ALERT_ENDED,   // the name is a program that has ended, and is not `expected`
    ALERT_FORGOTTEN,
    ALERT_BEHIND, // the name is offline behind a gateway (AL16)
};

// A period in which a name was not present. `ended_ns` is ALERT_NEVER while it lasts.
struct alert_period {
    int64_t began_ns, ended_ns;
    enum alert_status status;
    bool follows_mute; // the period began with the end of a mute, and not with a leave
};

// The recent history of a name. A name that has long been present needs none.
struct alert_name {
    uint64_t hash;                  // the name's part of a set's hash
    int64_t changed_ns;             // when the name last left, returned, or was muted or forgotten
    struct alert_period periods[2]; // the last periods in which the name was missing, newest first
    struct alert_period away; // the last such period that is long enough to be news afterwards
    // The last period in which the name was muted or its leave was pending.
    struct alert_period hold;
    int64_t flapping_ns; // when the name last began to flap (rule AL10)
    struct alert_site_memory site;
    enum alert_status status;
    bool is_flapping; // the name was flapping at `changed_ns`
    bool is_seen;     // a mark for the caller's own use
    char text[REGISTER_NAME_BYTES];
};

// What the register says of a name.
struct alert_register_view {
    enum alert_status status;
    int64_t since_ns;   // when that status began, if the name is missing
    int64_t unmuted_ns; // the end of the name's last mute, or ALERT_LONG_AGO
    // The absences that have ended, newest first; or zeros.
    struct alert_period absences[ROW_ABSENCES];
};

void alert_name_init(struct alert_name *name, const char *text);

// Notes the status of a name from `at_ns` on.
void alert_name_note(struct alert_name *name, const struct alert_times *times,
                     enum alert_status status, int64_t at_ns);

// AL12: after an interruption, notes what has happened since `since_ns` and is not noted yet.
void alert_name_catch_up(struct alert_name *name, const struct alert_times *times,
                         const struct alert_register_view *view, int64_t since_ns);

// Returns the time before which nothing is news, if no receiver's `covered_ns` is earlier.
int64_t alert_horizon_ns(const struct alert_times *times, int64_t covered_ns);

// Whether the name's history may be deleted, provided that it is ALERT_UNREPORTED for each
// receiver.
bool alert_name_is_idle(const struct alert_name *name, int64_t horizon_ns);

// What the messages to a receiver have last said of a name.
enum alert_reported {
    ALERT_UNREPORTED, // they have said nothing, or that the name is no longer missing
    ALERT_LISTED,     // the last message has called the name missing
    ALERT_HELD, // an earlier message has called the name missing, and the later ones have held it
};

// What one receiver knows of the names.
struct alert_knowledge {
    enum alert_reported *reported; // one value for each name of the caller's array
    int64_t covered_ns;            // the `covered_ns` of the delivery that `reported` describes
    bool is_doubted;               // a later message may have arrived
};

// AL12: brings `knowledge` up to the last delivery, which any agent may have made. Returns whether
// `knowledge` has changed.
bool alert_knowledge_update(struct alert_knowledge *knowledge, const struct alert_name *names,
                            uint32_t count, const struct alert_delivery *last,
                            const struct alert_times *times);

// What a message that is composed now says of a name.
enum alert_item {
    ALERT_ITEM_NEW = 1 << 0,           // the name is missing, and the receiver does not miss it yet
    ALERT_ITEM_BACK = 1 << 1,          // the receiver misses the name, which is present
    ALERT_ITEM_WAS_AWAY = 1 << 2,      // the name has had an absence that no message has reported
    ALERT_ITEM_KEEPS_LEAVING = 1 << 3, // the name is flapping
    ALERT_ITEM_STAYS_AWAY = 1 << 4,    // the name stays missing after it was flapping
    ALERT_ITEM_UNMUTED = 1 << 5,       // the name's mute has ended, and it is still missing
    ALERT_ITEM_ENDED = 1 << 6,
    ALERT_ITEM_FORGOTTEN = 1 << 7,
    ALERT_ITEM_AGAIN = 1 << 8, // the name was held, and is missing again
};

// Returns the items of `names[index]`.
unsigned alert_items(const struct alert_knowledge *knowledge, const struct alert_name *names,
                     uint32_t index, const struct alert_times *times);

// Returns the period that the last message has reported, or NULL if the name's history no longer
// has it.
const struct alert_period *alert_reported_period(const struct alert_knowledge *knowledge,
                                                 const struct alert_name *name,
                                                 const struct alert_times *times);

// AL11: returns when a reminder of the mutes without an end was last due, or ALERT_LONG_AGO.
// `muted_ns` is the beginning of the oldest such mute, or ALERT_NEVER.
int64_t alert_reminder_ns(int64_t muted_ns, int64_t now_ns);

// Returns the receiver's news. The result is valid until a name's history changes, or until its
// `review_ns`.
struct alert_news alert_news_survey(const struct alert_knowledge *knowledge,
                                    const struct alert_name *names, uint32_t count,
                                    int64_t muted_ns, const struct alert_times *times);

#endif
