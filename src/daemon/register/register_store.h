// SPDX-License-Identifier: MIT
// The memory of a register, and its copy in $STATE_DIRECTORY. The file GROUP+NODE.KIND has a header
// line and one line for each row. A large register writes its latest changes to a second file,
// *.KIND-recent, so that one change does not rewrite all rows. Nothing is written without a change.
#ifndef DAEMON_REGISTER_REGISTER_STORE_H
#define DAEMON_REGISTER_REGISTER_STORE_H

#include "daemon/agent/module.h"
#include "presence/register.h"

#include <stdio.h>

struct register_store {
    struct name_register *names;
    size_t details_bytes;
    struct atomic_file *whole, *recent; // NULL: there is no state directory
    bool is_intact;                     // there is one, and no file was damaged
    // Versions of the register:
    uint64_t passed_version; // all changes up to it were passed to one of the files
    uint64_t whole_version;  // the first file is known to have those up to it
    uint64_t draft_version;  // likewise, once the draft is written; 0: there is no draft
    bool has_recent;         // the second file has rows
    int64_t pause_ns;        // no write begins before this time
    // The text of the first file, which takes several turns of the loop:
    FILE *draft;
    char *text;
    size_t len;
    uint32_t position;
};

// Allocates the register. Returns false if out of memory.
bool register_store_init(struct register_store *store, struct name_register *names,
                         uint32_t capacity, const struct register_ops *ops, void *context);

// Reads the stored rows. A file that is damaged is logged and set aside. Returns false if out of
// memory.
bool register_store_load(struct register_store *store, const struct agent_group *group,
                         const char *kind, struct register_time now);

// Continues to store the changes. Returns when to call it again.
int64_t register_store_run(struct register_store *store, int64_t now_ns);

// Passes all changes to the writing thread at once.
void register_store_flush(struct register_store *store);

// Replaces the entry's details, which "" removes. Returns false if the details of all names
// together have reached their limit.
bool register_store_set_details(struct register_store *store, struct register_entry *entry,
                                const char *details);

// Accepts a zeroed store. A pending write is still completed.
void register_store_free(struct register_store *store);

#endif
