// SPDX-License-Identifier: MIT
// Small JSON files in the state directory, one for each group, node and kind:
// {"format": VERSION, "record": VALUE}. A thread writes and flushes them, so a full or hanging disk
// never delays the loop.
#ifndef DAEMON_AGENT_STORED_RECORD_H
#define DAEMON_AGENT_STORED_RECORD_H

#include "module.h"

#include <limits.h>

struct stored_record {
    struct atomic_file *file; // NULL: there is no state directory
    int format;
    bool is_unread;    // there was a file that could not be read
    bool is_unencoded; // the last write lacked memory
};

// The outcome of the last write. Nothing signals its end, so poll while it is in progress.
enum stored_record_state {
    STORED_RECORD_ON_DISK, // also before the first write
    STORED_RECORD_WRITING,
    STORED_RECORD_FAILED, // the cause is logged, and the write is not repeated
    STORED_RECORD_NO_DIRECTORY,
};

// Builds the path GROUP+NODE.KIND, since several agents may share the directory and no name
// contains a plus sign. Returns false if there is no state directory.
bool stored_record_path(const struct agent *agent, const char *group, const char *kind,
                        char path[PATH_MAX]);

// Logs that a file cannot be read, and renames it to *.unread.
void stored_record_set_aside(const char *path, const char *cause);

// Call this from a module's join(). Returns the stored value, which the caller owns, or NULL. A
// file that is damaged or has a format above `format` is logged and renamed to *.unread.
struct json_t *stored_record_open(struct stored_record *record, const struct agent_group *group,
                                  const char *kind, int format, bool *has_memory);

// Starts to store `value`, which the caller keeps. It replaces a write that has not begun.
void stored_record_write(struct stored_record *record, struct json_t *value);

// Likewise for a value that is JSON text already. NULL says that there was no memory for it.
void stored_record_write_text(struct stored_record *record, const char *json);

enum stored_record_state stored_record_state(const struct stored_record *record);

// A pending write is still completed. Accepts a zeroed record.
void stored_record_close(struct stored_record *record);

#endif
