// SPDX-License-Identifier: MIT
// What a receiver of alerts has yet to be told, and from when on: the rules AL8 to AL12 of
// doc/protocol/alerts.md. The caller owns the records of the names, and all times are monotonic.
#ifndef PRESENCE_ALERT_NEWS_H
#define PRESENCE_ALERT_NEWS_H

#include "alert_sender.h"
#include "presence/register.h"

enum alert_status {
    ALERT_PRESENT,
    ALERT_LEAVE_PENDING, // there, but its leave is pending
    ALERT_MISSING,
    ALERT_STOPPED, // missing, after an agent's orderly stop
    ALERT_MUTED,   // in any state
    ALERT_ENDED,   // a program that is not expected
    ALERT_FORGOTTEN,
};

// A time in which a name was not there. `ended_ns` is ALERT_NEVER while it lasts.
struct alert_period {
    int64_t began_ns, ended_ns;
    enum alert_status status;
    bool follows_mute; // it began with the end of a mute, and not with a leave
};

// The recent past of a name. One that has long been there needs no record.
struct alert_name {
    uint64_t hash; // its part of a set's hash
    int64_t changed_ns;
    struct alert_period periods[2]; // in which it was missing; the newest first
    struct alert_period away;       // the last one that is worth telling afterwards
    struct alert_period hold;       // the last time in which it was muted or wavering
    int64_t flapping_ns;            // when it last began to keep leaving
    enum alert_status status;
    bool is_flapping; // it kept leaving at `changed_ns`
    bool is_seen;     // for the caller
    char text[REGISTER_NAME_BYTES];
};

// What the register says of a name.
struct alert_register_view {
    enum alert_status status;
    int64_t since_ns;                           // of that status, if the name is missing
    int64_t unmuted_ns;                         // the end of its last mute, or ALERT_LONG_AGO
    struct alert_period absences[ROW_ABSENCES]; // that have ended, the newest first; or zeros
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

// Whether the record may be deleted, provided that it is ALERT_UNREPORTED for each receiver.
bool alert_name_is_idle(const struct alert_name *name, int64_t horizon_ns);

// What a receiver was last told of a name.
enum alert_reported {
    ALERT_UNREPORTED, // nothing, or that it is no longer missing
    ALERT_LISTED,     // the last message has called it missing
    ALERT_HELD,       // an earlier one has, and the name was muted or wavering at the later ones
};

// What one receiver knows of the names.
struct alert_knowledge {
    enum alert_reported *reported; // for each record
    int64_t covered_ns;            // of the delivery that `reported` describes
    bool is_doubted;               // a later message may have arrived
};

// AL12: brings `knowledge` up to the last delivery, which any agent may have made. Returns whether
// it has changed.
bool alert_knowledge_update(struct alert_knowledge *knowledge, const struct alert_name *names,
                            uint32_t count, const struct alert_delivery *last,
                            const struct alert_times *times);

// What a message that is composed now says of a name.
enum alert_item {
    ALERT_ITEM_NEW = 1 << 0,
    ALERT_ITEM_BACK = 1 << 1,
    ALERT_ITEM_WAS_AWAY = 1 << 2,
    ALERT_ITEM_KEEPS_LEAVING = 1 << 3,
    ALERT_ITEM_STAYS_AWAY = 1 << 4, // after it has kept leaving
    ALERT_ITEM_UNMUTED = 1 << 5,    // and still missing, as the receiver was told
    ALERT_ITEM_ENDED = 1 << 6,
    ALERT_ITEM_FORGOTTEN = 1 << 7,
    ALERT_ITEM_AGAIN = 1 << 8, // missing, as the receiver was told, though not by the last message
};

// Returns the items of the record `names[index]`.
unsigned alert_items(const struct alert_knowledge *knowledge, const struct alert_name *names,
                     uint32_t index, const struct alert_times *times);

// Returns the spell that the last message has reported, or NULL if the record no longer has it.
const struct alert_period *alert_reported_period(const struct alert_knowledge *knowledge,
                                                 const struct alert_name *name,
                                                 const struct alert_times *times);

// AL11: returns the last time at which the mutes without an end were to be named, or
// ALERT_LONG_AGO. `muted_ns` is the beginning of the oldest, or ALERT_NEVER.
int64_t alert_reminder_ns(int64_t muted_ns, int64_t now_ns);

// The result holds until a record changes, or until its `review_ns`.
struct alert_news alert_news_survey(const struct alert_knowledge *knowledge,
                                    const struct alert_name *names, uint32_t count,
                                    int64_t muted_ns, const struct alert_times *times);

#endif
