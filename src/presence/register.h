// SPDX-License-Identifier: MIT
// The register of a group: for each name, what this agent observes and what the topic is known to
// say. An event is a difference between the two. This file has the table and the timeouts that
// members (member_register.h) and stations (station_register.h) share. Nothing in this folder reads
// a clock or allocates memory.
#ifndef PRESENCE_REGISTER_H
#define PRESENCE_REGISTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REGISTER_NEVER INT64_MAX
#define REGISTER_SERIAL_MAX (INT64_C(1) << 53)        // JSON readers keep it exactly
#define REGISTER_TIME_MAX_MS INT64_C(253402300799999) // the end of the year 9999

enum {
    REGISTER_NAME_BYTES = 65,
    REGISTER_KEY_FLAGS = 15, // the bits of a key that are zero, and free for flags
    REGISTER_STALL_GAPS = 4, // an agent that has not run or heard for this long was interrupted
};

enum name_state { NAME_UNKNOWN, NAME_ONLINE, NAME_ASLEEP, NAME_OFFLINE, NAME_FORGOTTEN };
enum { NAME_STATES = NAME_FORGOTTEN + 1 };

enum name_reason {
    NAME_NEW,
    NAME_RETURNED,
    NAME_LEFT,
    NAME_LOST,
    NAME_EXPIRED,
    NAME_DEAF,
    NAME_UNHEALTHY
};
enum { NAME_REASONS = NAME_UNHEALTHY + 1 };

// What the topic says of a name. Rows are stored, and those of stations pass between agents.
struct register_row {
    int64_t serial;   // grows with each change
    int64_t known_ms; // the time of the last event, which orders two agents' knowledge
    int64_t since_ms, seen_ms;
    uint32_t session; // a hash of the station's session; 0: none
    uint32_t for_s;   // the time from `seen_ms` to the next report or the return; 0: no limit
    enum name_state state;
    enum name_reason reason;
    bool is_doubted; // the topic may say something else
    bool owes_event; // a station's join or leave, which the broker has yet to acknowledge
    bool is_repeat;  // a subscriber may have dropped the member's event
    bool is_agent;   // a member that may publish
    bool is_actord;  // a member that announces itself as an agent, whether or not it publishes
    bool is_silent;  // this agent has seen the member fail, and nobody has dismissed that
};

// What this agent observes of a name.
struct observation {
    int64_t deadline_ns; // when a name that is online or asleep leaves
    int64_t seen_ms;
    uint32_t session, for_s;
    enum name_state state;
    enum name_reason reason; // of the last change, or of the leave at `deadline_ns`
    uint8_t graces;          // full timeouts since the name last showed itself
    bool is_present;         // a member of the engine, or a station heard since the interruption
};

struct register_entry {
    uint64_t key;     // 0: the entry is unused
    uint64_t version; // the register's `version` at the last change of `row`
    int64_t ended_ns; // when `row` became offline or forgotten
    struct register_row row;
    struct observation observed;
    union {
        struct {
            int64_t grace_ns;   // silence does not end the membership before this time
            int64_t differs_ns; // since when the topic contradicts the observation; 0: it does not
            int64_t heard_ns;
            uint64_t claimed_id; // of another agent's claim of a change that is not yet observed
            int64_t claimed_ns;
            bool is_confirmed; // `row` comes from a receipt since the last interruption
            bool is_announced; // this agent's last local event was a join
            bool has_joined;   // the engine of this process
            bool is_missed;    // it has not been heard since the last interruption
        } member;
        struct {
            int64_t replaced_ns;  // when `old_session` last gave way to another
            int64_t duplicate_ns; // two devices count as using the name until this time
            uint32_t old_session;
        } station;
    };
    char *details;   // for the caller
    uint32_t next;   // the next entry of the bucket or of the unused ones, from 1
    bool owes_state; // the state topic may differ from `row`
    char name[REGISTER_NAME_BYTES];
};

struct register_ops {
    // Publishes the state topic, or clears it if the row is forgotten. Returns false to be asked
    // again later.
    bool (*write_state)(void *context, const struct register_entry *entry);
    // The entry is about to be removed.
    void (*drop)(void *context, struct register_entry *entry);
};

struct name_register {
    const struct register_ops *ops;
    void *context;
    bool (*is_kept)(void *context, const char *name); // however long it is offline; may be NULL
    struct register_entry *entries;                   // `used` of them, some with the key 0
    uint32_t *buckets;
    uint32_t *oldest; // for each block of entries, the one to drop first; see register.c
    uint32_t capacity, used, first_unused;
    uint32_t counts[NAME_STATES]; // of the rows
    uint32_t owed_states, state_cursor;
    uint64_t seed;
    uint64_t version;     // grows with each change that must be stored
    int64_t first_serial; // a new name's serial exceeds this, and so those of dropped rows
    bool is_writer;       // this agent keeps the state topics
};

// A moment on the monotonic clock, which times everything, and on the wall clock.
struct register_time {
    int64_t ns, ms;
};

// `memory` has register_size() zeroed bytes, which are touched only as names are added. A random
// `seed` keeps senders from choosing names that share a bucket.
size_t register_size(uint32_t capacity);
void register_init(struct name_register *names, void *memory, uint32_t capacity, uint64_t seed,
                   const struct register_ops *ops, void *context);

uint64_t register_key(const char *name);
struct register_entry *register_find(const struct name_register *names, const char *name);
struct register_entry *register_find_key(const struct name_register *names, uint64_t key);

// Returns the entry after `entry` (NULL: the first), or NULL.
struct register_entry *register_next(const struct name_register *names,
                                     const struct register_entry *entry);
#define FOR_ENTRIES(entry, names)                                                       \
    for (struct register_entry * (entry) = register_next(names, NULL); (entry) != NULL; \
         (entry) = register_next(names, entry))

// Returns the name's entry, which may be new. A full register drops the name that has been offline
// for the longest time. Returns NULL if it cannot.
struct register_entry *register_add(struct name_register *names, const char *name);

// Removes an entry, and leaves its state topic alone.
void register_remove(struct name_register *names, struct register_entry *entry);

// Replaces the row, and notes that the stored register is outdated.
void register_set_row(struct name_register *names, struct register_entry *entry,
                      const struct register_row *row, struct register_time now);

// Adds a stored row, unless the register has a later one. The name is presumed to be as the row
// says. Returns the entry if the row was taken.
struct register_entry *register_restore(struct name_register *names, const char *name,
                                        const struct register_row *row, struct register_time now);

// Drops some of the names that have been offline or forgotten for `forget_ns`.
void register_drop_old(struct name_register *names, int64_t now_ns, int64_t forget_ns);

// Gives a name a full timeout, which ends at `full_ns`, after this agent could not hear for
// `outage_ns`. A name that has had two without showing itself only gets the outage back.
void register_excuse(struct observation *observed, int64_t full_ns, int64_t outage_ns);

// Marks one state topic, or all of them, for register_write_states().
void register_owe_state(struct name_register *names, struct register_entry *entry, bool owes);
void register_owe_all_states(struct name_register *names);

// Writes up to `limit` marked state topics, if this agent is the writer.
void register_write_states(struct name_register *names, int limit);

// Whether the name's last event is a join. Sleeping is no event.
static inline bool name_is_joined(enum name_state state)
{
    return state == NAME_ONLINE || state == NAME_ASLEEP;
}

// The words of events, topics and files. The parsers return -1 for another word.
const char *name_state_text(enum name_state state);
const char *name_reason_text(enum name_reason reason);
int name_state_parse(const char *text);
int name_reason_parse(const char *text);

#endif
