// SPDX-License-Identifier: MIT
// The register of a group: for each name, what this agent observes and what the event topic is
// known to say. An event is a difference between the two. This file has the table and the timeouts
// that members (member_register.h) and stations (station_register.h) share. The terms and the rules
// R, T and MU are those of doc/protocol/presence.md. Nothing in this folder reads a clock or
// allocates memory.
//
// A time that ends in `_ns` is on the monotonic clock, and one in `_ms` on the wall clock, unless
// it is a length.
#ifndef PRESENCE_REGISTER_H
#define PRESENCE_REGISTER_H

#include "base/util/time_units.h"
#include "pace.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REGISTER_NEVER INT64_MAX
#define REGISTER_SERIAL_MAX (INT64_C(1) << 53)        // the largest integer that JSON keeps exactly
#define REGISTER_TIME_MAX_MS INT64_C(253402300799999) // the end of the year 9999

enum {
    REGISTER_NAME_BYTES = 65,
    REGISTER_KEY_FLAGS = 15, // the bits of a key that are zero, and free for flags
    REGISTER_STALL_GAPS = 4, // an agent that has not run or heard for so many gaps has stalled
    REGISTER_MISSED_TIMEOUTS_MAX = 2, // the most grace periods that a name gets without being heard
    REGISTER_STEP_MS = 10000,         // a larger jump of the wall clock is a step
    REGISTER_SLACK_PARTS = 8, // a grace period covers a sleep that is 1/8 longer than the last
};

// A moment on the monotonic clock, which times everything, and on the wall clock.
struct register_time {
    int64_t ns, ms;
};

enum name_state { NAME_UNKNOWN, NAME_ONLINE, NAME_ASLEEP, NAME_OFFLINE, NAME_FORGOTTEN };
enum { NAME_STATES = NAME_FORGOTTEN + 1 };

// The `reason` of a join (the first two) or of a leave, as in doc/events.md.
enum name_reason {
    NAME_NEW,
    NAME_RETURNED,
    NAME_LEFT,     // the name has announced its end, or was forgotten
    NAME_LOST,     // the name's connection has closed, as a will shows
    NAME_EXPIRED,  // the name was silent for its timeout
    NAME_DEAF,     // the member sends, but does not receive
    NAME_UNHEALTHY // the station's own check fails
};
enum { NAME_REASONS = NAME_UNHEALTHY + 1 };

// Why a station was absent, as far as its first report afterwards shows.
enum absence_cause { ABSENCE_UNKNOWN, ABSENCE_REBOOTED, ABSENCE_RESTARTED, ABSENCE_NETWORK };

// An absence: the time from a leave to the next join; see row_absences.h. A station's absence
// also has an earlier beginning: its will or last report. A number that is 0 is unknown.
struct absence {
    // The leave and the join, each by its author's wall clock. `left_ms` identifies the absence.
    int64_t left_ms, joined_ms;
    int64_t missing_ms; // the time from the leave to the join
    uint32_t lead_ms;   // the time from the beginning to the leave
    uint32_t absent_s;  // the time from the beginning to the station's first report
    enum name_reason reason;
    enum absence_cause cause;
    bool is_open;        // the absence has not ended
    bool follows_report; // no report can have been missed between `seen_ms` and the beginning
    bool began_earlier;  // the name was gone before the agents first learned of it (rule R17)
};
enum { ROW_ABSENCES = 2, ROW_RETRY_MAX_S = 3600, LEAVE_AFTER_MAX_MS = 604800000 };

// The seconds since a station's boot, and since the start of its program. 0: not reported.
struct station_ages {
    uint32_t uptime_s, running_s;
};

// An event claim (rule T7): a member's event that an agent has reserved for publishing, and that
// the broker has not acknowledged.
struct event_claim {
    uint64_t id; // the identifier of the event; 0: there is no claim
    int64_t made_ms;
    int64_t sent_ms; // when the event was published; 0: it was not
    bool is_join;
};

// The end of the event topic for one member: its last acknowledged event, and any event claim.
struct topic_end {
    int64_t made_ms;  // when the last acknowledged event was claimed; 0: none is known
    int64_t acked_ms; // the broker had all known events by this time
    uint32_t count;   // the number of the member's events
    bool is_join;
    bool is_doubted; // an opposite event may have followed
    struct event_claim claim;
};

// What an agent does, and which retained topics it can write.
enum agent_trait {
    TRAIT_ROWS = 1 << 0,    // the agent exchanges the rows of members
    TRAIT_TOPIC = 1 << 1,   // the agent publishes the events of members
    TRAIT_FAILING = 1 << 2, // the agent cannot publish those events at present
    // Bit 3 is taken: release 0.8.0 stores it for a publisher of 0.7.0 (see register_text.c).
    TRAIT_STATIONS = 1 << 4,           // the agent is a station agent
    TRAIT_PUBLISHES_STATIONS = 1 << 5, // the agent is the stations' publisher
    TRAIT_LIST = 1 << 6,               // the agent can write the topic `members`
    TRAIT_ROSTER = 1 << 7,             // the agent can write the topic `roster`
    TRAIT_STATES = 1 << 8,             // the agent can write the state topics
    TRAIT_SUMMARY = 1 << 9,            // the agent can write the summary
    TRAIT_SENSORS = 1 << 10,           // the agent can write Home Assistant's sensors
};

// What the agents agree on about a name. Rows are stored, and pass between agents.
struct register_row {
    int64_t serial; // the row's version, which grows with each change
    // The serial that the row had before its leave, which shows what the leave's author may have
    // missed. Each leave of a member has it, and that of a station which its publisher has never
    // heard; otherwise it is 0.
    int64_t expired_serial;
    int64_t event_ms;          // the time of a station's last event
    int64_t since_ms, seen_ms; // when the state began, and when the name was last heard
    uint32_t event_nonce;      // a random part of the identifier of a station's last event
    uint32_t for_s; // the time from `seen_ms` to the next report or the return; 0: no limit
    enum name_state state;
    enum name_reason reason;
    struct absence absences[ROW_ABSENCES]; // the newest first
    uint32_t absent_s;        // the `absent` of a station's last event, if that is a join
    enum absence_cause cause; // the `cause` of that join
    struct topic_end topic;   // only a member's row uses this
    uint32_t away_s;          // the sleep that a member will announce when it stops; 0: none
    uint32_t leave_after_ms;  // the name's own `leave-after` (rule R3), if `has_leave_after`
    uint16_t traits;          // an agent's bits of enum agent_trait
    uint16_t retry_s;         // a member's longest delay between connection attempts; 0: short
    bool has_leave_after;     // the name has announced its own `leave-after`, which may be 0
    bool is_doubted;          // a station's row is in doubt: the event topic may contradict it
    bool is_event_pending;    // the broker has yet to acknowledge a station's join or leave
    bool is_actord; // the member announces itself as an agent, whether or not it publishes
    bool is_silent; // a member that this agent knew has failed, for the verdict `member-silent`
};

// What this agent observes of a name.
struct observation {
    int64_t deadline_ns;     // when a name that is online or asleep leaves
    int64_t seen_ms;         // when the name was last heard; 0: unknown
    uint32_t session, for_s; // the session and the report interval or sleep of the last report
    uint32_t slept_s;        // the length of a station's last sleep
    uint32_t leave_after_ms; // the `wait` of a station's last report, if `has_leave_after`
    enum name_state state;
    // The reason of the last change, or of the leave at `deadline_ns`. A joined station has
    // NAME_EXPIRED unless its will is pending.
    enum name_reason reason;
    enum name_state reported_state; // the state a station last reported (R5); unknown: as `state`
    // When a station's absence would begin if it left now: at its will, or else at its last report;
    // 0: unknown (rule R17).
    int64_t began_ns;
    // The time of the first report after an absence that the row still has; 0: none.
    int64_t returned_ns;
    struct station_ages ages; // the ages in the report at `returned_ns`
    uint16_t source;          // the subscription that brings the station's reports; 0: unknown
    uint8_t missed_timeouts;  // the grace periods granted since the name was last heard
    bool has_leave_after;     // the deadline includes the station's own `leave-after` (rule R3)
    bool follows_report;      // no interruption lies between the station's last report and its will
    // The engine has the member, or the station was heard since the last interruption. A name whose
    // `state` is joined without this flag is only presumed.
    bool is_present;
    // Rule T1: if the member is silent after this agent's next or last stop, it may have begun a
    // sleep during that stop. A crash of this agent loses the flag.
    bool may_sleep;
    bool is_sleep_presumed; // no agent is known to have witnessed the member's sleep (rule T1)
};

// Pending work: what an agent has yet to do about a name.
enum pending_work {
    PENDING_STATE,        // write the state topic, since the row has changed
    PENDING_STATE_REPEAT, // write the state topic again, since the broker may lack it
    PENDING_REVIEW,       // change a station's row, if it still differs from the observation
    PENDING_ROW,          // send the row to the other agents, since this agent has changed it
    PENDING_SHARE,        // send the row, since another agent may lack it or have an older one
    PENDING_EVENT,        // publish a station's event; mirrors `is_event_pending` of the row
};
enum { PENDING_KINDS = PENDING_EVENT + 1 };

// What only a member's entry has. The fields are grouped by the file that sets them; another file
// changes one only where its comment says so.
struct member_fields {
    // member_register.c
    int64_t grace_ns; // the end of the member's grace period, before which silence is no leave
    // Since when the row or the event topic has contradicted the observation; 0: both agree with
    // it. member_rows.c resets it at each change.
    int64_t differs_ns;
    int64_t heard_ns; // when the member was last heard, or the last interruption has ended
    int64_t left_ns;  // when the engine last lost this member without a `left`; only for agents
    // Rule T8: no event after the row's last one can be on the topic. member_events.c and
    // member_rows.c update the flag when the row gets another event.
    bool is_confirmed;
    // This agent's files have each event that it has published for the name. member_upkeep.c sets
    // the flag for a restored row.
    bool has_stored_events;
    bool has_emitted_join; // the last event that this agent has emitted for the name was a join
    bool has_joined;       // the engine of this process has reported a join of the member
    bool is_unheard;       // the member has not been heard since the last interruption
    bool was_lost_unheard; // the engine's last leave was `lost`, and came while `is_unheard`
    bool is_in_doubt;      // the engine is asking whether the member is alive (rule H4)

    // member_events.c. An interruption or another event claim clears both.
    bool is_claim_own; // this agent has made the row's event claim
    // No interruption has occurred since some agent made that claim. member_rows.c copies this from
    // the rows of other agents.
    bool is_claim_fresh;

    // member_rows.c
    enum name_reason reason; // the reason of the change at `changed_ns`; a late `left` corrects it
    int64_t changed_ns;      // when this agent observed a change that the row lacks; 0: none
    int64_t claimed_ns;      // when the row got its event claim

    // The caller
    uint16_t keepalive_s; // from the member's last announcement; 0: unknown
};

// What only a station's entry has, grouped like struct member_fields.
struct station_fields {
    // station_sessions.c (rule R20)
    uint32_t previous_session; // the session that the observed one has replaced; 0: none
    uint32_t old_session;      // a replaced session that is kept until it would expire; 0: none
    int64_t displaced_ns;      // when `previous_session` was replaced; 0: it was not online then
    int64_t replaced_ns;       // when `old_session` was replaced
    int64_t suspected_ns;      // when a replaced session first reported again
    int64_t duplicate_ns;      // two devices may be using the name until this time
    uint8_t returns;           // reports of replaced sessions since `suspected_ns`; saturates

    // station_register.c
    bool was_heard;    // this process has received a report of the station
    bool has_new_tags; // the row lacks the station's latest tags, until station_rows.c changes it
    enum name_state retained; // the state in the station's retained message; unknown: superseded
    // A will has shown that the forgotten name was still in use, so it gets its leave.
    // station_rows.c clears the flag when the row is no longer forgotten.
    bool is_relisted;
    int64_t replay_ns; // until this time, a bridge may be repeating retained messages

    // station_outbox.c (rule R4)
    // When this agent published an event that the row had before its takeover, and so resumed the
    // work of an earlier publisher or run; 0: it has not. station_rows.c resets it when it marks
    // the row as in doubt.
    int64_t resumed_ms;
    // This agent has published an event of the station since its takeover, which clears the flag.
    // station_rows.c sets it as soon as the event is due.
    bool has_published_event;

    // station_recovery.c (rule R16). station_rows.c clears both at an event, and marks a row from a
    // state topic as unverified.
    bool is_unverified; // the row may be outdated, so its `initial` event is not emitted yet
    bool may_lack_join; // the event topic may end with a leave that the row lacks

    // The caller, for watched devices
    uint32_t birth;     // the sequence number in a Sparkplug node's last birth message; 0: unknown
    uint32_t old_birth; // the sequence number in the birth message before the last; 0: unknown
    uint64_t watches;   // a bit for each watch that has matched the name
    bool is_will_unchecked; // the broker has yet to be asked what it retains after a live will
};

// One name in the register. The fields are grouped like those of struct member_fields.
struct register_entry {
    // register.c
    uint64_t key;            // register_key() of the name; 0: the entry is unused
    uint64_t version;        // the register's `version` at the last change that must be stored
    struct register_row row; // what the agents agree on; register_set_row() replaces it
    // When the row became offline or forgotten. A stored or received row backdates it by its age.
    int64_t ended_ns;
    uint32_t next; // the number, from 1, of the next entry in the bucket or in the unused list
    char name[REGISTER_NAME_BYTES]; // the member's or station's name, terminated by NUL

    // state_topics.c
    bool is_state_held; // the state topic is not repeated; see state_topics_hold()

    // row_absences.c. register_set_row() resets both when the row gets another absence.
    bool has_made_leave; // this process has made the leave of the row's last absence
    struct register_time absence_learned; // when this process made or received the last absence

    // state_topics.c and station_rows.c
    int64_t state_written_ns; // when this agent last wrote or changed the state topic; 0: never

    // member_register.c or station_register.c
    struct observation observed; // what this agent itself knows of the name

    // The caller
    char *details; // the name's address, version and tags as JSON; may be NULL

    union {
        struct member_fields member;
        struct station_fields station;
    };
};

struct register_ops {
    // Publishes the state topic, or clears it if the row is forgotten. Returns false to be asked
    // again later.
    bool (*write_state)(void *context, const struct register_entry *entry);
    // Reports that the entry is about to be removed.
    void (*drop)(void *context, struct register_entry *entry);
};

struct name_register {
    const struct register_ops *ops;
    void *context;
    // Whether a name stays however long it is offline; may be NULL.
    bool (*is_kept)(void *context, const char *name);
    struct register_entry *entries; // the first `used` entries exist; some have the key 0
    uint64_t *versions;             // for each block of entries, the highest `version`
    uint32_t *buckets;
    uint32_t *oldest; // for each block of entries, the one to drop first; see register.c
    uint32_t capacity, used, first_unused;
    uint32_t refusals;            // the number of new names that found no room
    uint32_t counts[NAME_STATES]; // the number of rows in each state
    uint8_t *pending_bits;        // for each entry, a bit for each kind of pending work
    // For each kind of work, the number of entries that have it, and where the next search starts.
    uint32_t pending[PENDING_KINDS], cursors[PENDING_KINDS];
    int64_t heard_ns; // this agent has received everything up to this time
    struct {
        struct pace pace;
        int64_t pause_ns; // no batch begins before this time, whatever the pace allows
        // An entry whose state topic is pending since a refusal, or NULL.
        const struct register_entry *refused;
        int64_t refused_ns;
        bool is_refused_again; // the broker has also refused a state much later
    } states;                  // for state_topics.c
    struct {
        uint32_t count; // the caller resets this count
        char last[REGISTER_NAME_BYTES];
    } dropped; // missing names that were dropped, for the log
    uint64_t seed;
    uint64_t version; // a counter of the changes that must be stored
    // A new station's serial exceeds this, and thus every dropped row's, so that a copy of such a
    // row on another agent cannot win.
    int64_t first_serial;
    bool are_events_stuck; // the broker takes no events, so nothing waits for their acknowledgement
    bool is_writer;        // this agent writes the state topics
};

// `memory` has register_size() zeroed bytes, which are touched only as names are added. A random
// `seed` keeps senders from choosing names that share a bucket.
size_t register_size(uint32_t capacity);
void register_init(struct name_register *names, void *memory, uint32_t capacity, uint64_t seed,
                   const struct register_ops *ops, void *context);

// Copies a name that a topic and a file can hold. Returns false for any other.
bool register_parse_name(const char *text, size_t len, char name[REGISTER_NAME_BYTES]);

uint64_t register_key(const char *name);
struct register_entry *register_find(const struct name_register *names, const char *name);
struct register_entry *register_find_key(const struct name_register *names, uint64_t key);

// Returns the entry after `entry` (NULL: the first), or NULL.
struct register_entry *register_next(const struct name_register *names,
                                     const struct register_entry *entry);
#define FOR_ENTRIES(entry, names)                                                       \
    for (struct register_entry * (entry) = register_next(names, NULL); (entry) != NULL; \
         (entry) = register_next(names, entry))

bool register_is_full(const struct name_register *names);

// Returns the name's entry, which may be new. A full register drops its oldest forgotten name, or
// else the one that has been offline for the longest time. Returns NULL if it cannot.
struct register_entry *register_add(struct name_register *names, const char *name);

// Removes an entry, and leaves its state topic alone.
void register_remove(struct name_register *names, struct register_entry *entry);

// Replaces the row, and notes that the stored register is outdated.
void register_set_row(struct name_register *names, struct register_entry *entry,
                      const struct register_row *row, struct register_time now);

// Notes a change of the observation that should be stored.
void register_touch(struct name_register *names, struct register_entry *entry);

// Skips the blocks of entries, from `position` on, in which none has changed since `version`.
// Returns the next position to look at, or `used`.
uint32_t register_skip_unchanged(const struct name_register *names, uint32_t position,
                                 uint64_t version);

// Adds a stored row, unless the register has a later one. The observation starts as a copy of the
// row. Returns the entry if the row was taken; shared_timeout.h completes it.
struct register_entry *register_restore(struct name_register *names, const char *name,
                                        const struct register_row *row, struct register_time now);

// Whether the name has been offline for `forget_ns`, and should be forgotten.
bool register_is_outdated(const struct name_register *names, const struct register_entry *entry,
                          int64_t now_ns, int64_t forget_ns);
void register_note_dropped(struct name_register *names, const struct register_entry *entry);

// Rule R1: gives a name a grace period that ends at `full_ns`, after this agent could not hear for
// `outage_ns`. A name that has had two without being heard only gets the length of the outage back.
void register_grant_grace(struct observation *observed, int64_t full_ns, int64_t outage_ns);

// Whether a sleeping name's deadline is still its due time plus `leave-after`: neither a grace
// period nor a will has moved it.
bool observation_has_due_time(const struct observation *observed);

// These mark, clear and test an entry's pending work. A name without a row can only have
// PENDING_REVIEW.
void register_mark_pending(struct name_register *names, const struct register_entry *entry,
                           enum pending_work work);
void register_clear_pending(struct name_register *names, const struct register_entry *entry,
                            enum pending_work work);
bool register_is_pending(const struct name_register *names, const struct register_entry *entry,
                         enum pending_work work);

// Returns the entries with that pending work in turn. At least one must have it.
struct register_entry *register_next_pending(struct name_register *names, enum pending_work work);

// Rule R13: an event that may be missing comes before the name's state topic and its next change.
static inline bool register_awaits_event(const struct name_register *names,
                                         const struct register_entry *entry)
{
    return entry->row.is_event_pending && !names->are_events_stuck;
}

// Rule R17: whether the name is offline, and has been since an unknown time before `since_ms`.
static inline bool row_has_left_earlier(const struct register_row *row)
{
    return row->state == NAME_OFFLINE && row->absences[0].is_open && row->absences[0].began_earlier;
}

// Rule R3: returns the name's own `leave-after`, or `default_ns` if it has announced none.
static inline int64_t row_leave_after_ns(const struct register_row *row, int64_t default_ns)
{
    return row->has_leave_after ? row->leave_after_ms * NS_PER_MS : default_ns;
}

// Takes a value that is out of range, such as -1, for none.
static inline void row_set_leave_after(struct register_row *row, int64_t leave_after_ms)
{
    row->has_leave_after = leave_after_ms >= 0 && leave_after_ms <= LEAVE_AFTER_MAX_MS;
    row->leave_after_ms = row->has_leave_after ? (uint32_t)leave_after_ms : 0;
}

static inline void observation_take_leave_after(struct observation *observed,
                                                const struct register_row *row)
{
    observed->has_leave_after = row->has_leave_after;
    observed->leave_after_ms = row->leave_after_ms;
}

static inline bool rows_differ_in_leave_after(const struct register_row *a,
                                              const struct register_row *b)
{
    return row_leave_after_ns(a, -1) != row_leave_after_ns(b, -1);
}

static inline int64_t time_distance(int64_t a, int64_t b)
{
    return a > b ? a - b : b - a;
}

// Whether the name's last event is a join. Sleeping is no event.
static inline bool name_is_joined(enum name_state state)
{
    return state == NAME_ONLINE || state == NAME_ASLEEP;
}

// These convert states and reasons to and from the text of events, topics and files. The parsers
// return -1 for any other text.
const char *name_state_text(enum name_state state);
const char *name_reason_text(enum name_reason reason);
int name_state_parse(const char *text);
int name_reason_parse(const char *text);

#endif
