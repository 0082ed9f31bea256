// SPDX-License-Identifier: MIT
// The one answer to "who is there?", over members, stations and expected names. Everything that a
// person reads uses it; roles use the engine's prompt answer. All functions accept any group.
#ifndef DAEMON_REGISTER_REGISTER_QUERY_H
#define DAEMON_REGISTER_REGISTER_QUERY_H

#include "daemon/agent/module.h"
#include "presence/register.h"

// A name as readers see it. The pointers are valid until the loop runs again.
struct name_view {
    const char *name;
    const char *reason; // why it is offline, as in a `leave` or "unseen"; otherwise NULL
    int64_t since_ms;
    const char *details;   // compact JSON with some of `ip`, `version` and `tags`, or NULL
    enum name_state state; // online, asleep or offline
    bool has_left_earlier; // the name has been offline since an unknown time before `since_ms`
    bool is_station;
    bool may_end; // a program that is not expected, so its graceful end is no outage
    // Offline, and not merely a program that has ended: one that is expected or has failed is
    // missing, as is any agent or station, unless it is muted.
    bool is_missing;
    bool is_muted;          // a mute is in force, whatever the state
    bool is_excused;        // it would be missing but for the mute
    int64_t muted_since_ms; // the stamp of the mute in force
    int64_t muted_until_ms; // 0: it has no end
    int64_t unmuted_ms;     // when its last mute ended, which is remembered for an hour; else 0
    const struct register_entry *entry; // NULL: the name is unseen, and has no state topic
};

// Whether the name is a program that has ended, and so counts neither as there nor as missing.
static inline bool name_has_ended(const struct name_view *view)
{
    return view->state == NAME_OFFLINE && !view->is_missing && !view->is_excused;
}

// Returns a new object with the name, the fields of its state topic and its details.
struct json_t *register_name_json(const struct name_view *view);

// Returns false if the name is unknown or forgotten.
bool register_look_up(const struct agent_group *group, const char *name, struct name_view *view);

// Whether the register remembers that the name was forgotten or dropped.
bool register_is_forgotten(const struct agent_group *group, const char *name);

// Whether a mute is in force, also for a name that the register lacks.
bool register_is_muted(const struct agent_group *group, const char *name);

// Zero-initialize. A cursor stays usable while the register changes.
struct name_cursor {
    uint32_t members, stations, expected;
};

// Yields each name once, in no particular order. Returns false at the end.
bool register_walk(const struct agent_group *group, struct name_cursor *cursor,
                   struct name_view *view);
// Likewise for the members alone.
bool register_walk_members(const struct agent_group *group, struct name_cursor *cursor,
                           struct name_view *view);

struct name_counts {
    uint32_t online, asleep, offline; // without the unseen
    uint32_t unseen;
    uint32_t missing;          // with the unseen
    uint32_t excused;          // likewise
    uint32_t excused_stations; // the stations and the unseen among them
    uint32_t total;            // online, asleep, missing or excused
};

// Takes no longer for many stations than for a few, unless many are muted.
struct name_counts register_count(const struct agent_group *group);

// Returns `online`, `asleep`, `missing`, `total` and, if some are excused, `muted`; or NULL if the
// group has no register.
struct json_t *register_counts_json(const struct agent_group *group);

// Returns a number that changes whenever a name may have changed, until the group is left.
uint64_t register_revision(const struct agent_group *group);

// Returns NULL while this agent hears all its sources, and otherwise a static text that says why
// the register may be outdated.
const char *register_blindness(const struct agent_group *group);

// Like register_blindness(), but also while the register may be that of a backup.
const char *register_doubt(const struct agent_group *group);

// Whether this agent hears, and has had the time to learn what it missed before.
bool register_is_caught_up(const struct agent_group *group);

// Returns a sentence that says why this agent, although it hears again, may still count dead names
// as online. Returns NULL if it has confirmed its members, or while register_doubt() has a reason.
struct json_t *register_unconfirmed_json(const struct agent_group *group);

// Ends `is_silent` in the row of a member, or of all if that is NULL. They stay missing.
void register_dismiss(struct agent_group *group, const char *member);

// Whether this agent has left the group, or lost its name to another process.
bool register_has_left(const struct agent_group *group);

bool register_has_stations(const struct agent_group *group);

// Returns the number of stations in each state, or NULL if the group keeps none. Unseen names count
// as offline. If some of the offline are excused, `muted` has their number.
struct json_t *register_count_stations(const struct agent_group *group);
uint64_t register_invalid_reports(const struct agent_group *group);

enum forget_result { FORGET_DONE, FORGET_UNKNOWN, FORGET_NOT_OFFLINE, FORGET_DISCONNECTED };

// Makes all agents drop an offline member or station, with its state topic and its mute.
enum forget_result register_forget(struct agent_group *group, const char *name);

// Returns what each watch has done, or NULL if the group has none.
struct json_t *register_list_watches(const struct agent_group *group);

#endif
