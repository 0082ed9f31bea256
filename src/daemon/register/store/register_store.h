// SPDX-License-Identifier: MIT
// The memory of a register, and its copy on disk: a snapshot of all rows, and the later
// lines of the group's journal. register_store.c writes them, and register_load.c reads them.
#ifndef DAEMON_REGISTER_STORE_REGISTER_STORE_H
#define DAEMON_REGISTER_STORE_REGISTER_STORE_H

#include "daemon/base/log.h"
#include "daemon/journal/journal.h"
#include "presence/flush_rule.h"

#include <stdio.h>

enum { SNAPSHOT_FORMAT = 2, SNAPSHOT_PERIOD_S = 3600, SNAPSHOT_AFTER_CRASH_S = 60 };
#define SNAPSHOT_END "end\n" // shows that a file is complete

// What the store knows of the entry with the same index.
struct store_slot {
    struct flush_mark mark;
    struct flush_budget budget;
    uint32_t absences[ROW_ABSENCES]; // hashes of the row's absences, as the journal has them
    bool is_deferred;                // the budget has kept something out of the journal
    struct journal_change *held;     // a change that waits for the budget, or NULL
};

struct snapshot {
    struct atomic_file *file; // NULL: there is no state directory
    char *obsolete_path;      // a `-recent` file of 0.6.0, until a snapshot has its rows
    uint64_t position;        // the last one covers the journal up to here
    size_t len;               // of the last one
    int64_t taken_ns;
    int64_t renewal_ns; // when an outdated one is replaced
    int64_t retry_ns;
    bool is_pending;  // a snapshot is due at once
    bool is_outdated; // a change is neither in it nor in the journal
    bool is_writing;
    // The next one's text, which takes several turns of the loop:
    FILE *draft;
    char *text;
    uint32_t cursor;
};

struct register_store {
    struct name_register *names;
    struct store_slot *slots;
    size_t details_bytes;
    struct journal *journal; // NULL until the rows are loaded
    enum journal_source source;
    const char *own_name; // whose absences the history omits; or NULL
    bool is_intact;       // there is a state directory, and nothing in it was damaged
    bool was_orderly;     // the rows are those of an orderly stop, and no run has followed it

    // The search for changed rows, which may take several turns of the loop:
    uint32_t cursor;
    uint64_t search_version;   // the register's version when the present search began
    uint64_t searched_version; // likewise for the last complete one
    int64_t pause_ns;          // no search begins before this time
    bool has_deferred;         // a name is over its budget
    int64_t deferred_ns;       // no search looks for such names before this time
    bool visits_all;           // the present one does
    struct log_failure flapping;

    struct snapshot snapshot;
};

// Allocates the register. Returns false if out of memory.
bool register_store_init(struct register_store *store, struct name_register *names,
                         uint32_t capacity, const struct register_ops *ops, void *context);

// Reads the snapshot at `path` (NULL: there is no state directory) and the journal, before this run
// adds to that. A snapshot that is damaged is logged and set aside. Returns false if out of memory.
bool register_store_load(struct register_store *store, struct journal *journal,
                         enum journal_source source, const char *path, struct register_time now);

// Adds the entry's join or leave to the journal. While the name is over its budget, only the
// outcome of its changes is added, and later.
void register_store_add_change(struct register_store *store, const struct register_entry *entry,
                               const struct journal_change *change);

// Adds what the journal lacks of the entry at once, even if the name is over its budget.
void register_store_add_lines(struct register_store *store, const struct register_entry *entry,
                              int64_t now_ns);

// Call this from drop() of struct register_ops.
void register_store_drop(struct register_store *store, struct register_entry *entry);

// Continues to store the changes. Returns when to call it again. Accepts a zeroed store.
int64_t register_store_run(struct register_store *store, int64_t now_ns);

// Returns when register_store_run() should look at the rows that have changed since its last call.
int64_t register_store_deadline(const struct register_store *store);

// Passes all changes and a last snapshot to the writing threads. Accepts a zeroed store.
void register_store_stop(struct register_store *store, int64_t now_ns);

// Replaces the entry's details, which "" removes. Returns false if the details of all names
// together have reached their limit.
bool register_store_set_details(struct register_store *store, struct register_entry *entry,
                                const char *details);

// Accepts a zeroed store. A pending write is still completed.
void register_store_free(struct register_store *store);

#endif
