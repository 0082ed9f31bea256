// SPDX-License-Identifier: MIT
// Replaces a file atomically: writes a hidden temporary file in the same directory and renames it.
// A thread does the writing, because a disk may be slow or hang; the thread exists only while a
// text is pending.
#ifndef BASE_OS_ATOMIC_FILE_H
#define BASE_OS_ATOMIC_FILE_H

#include <errno.h>
#include <stdbool.h>

struct atomic_file;

enum { STATE_FILE_MODE = 0640 }; // the API shows the state only to the agent's user and group

// The error for a path that is no regular file, such as a device or a symbolic link.
enum { ATOMIC_FILE_IRREGULAR = EEXIST };

// Gets the errno of a failed write, at most once a minute, and 0 when a write succeeds again. Runs
// in the writer thread.
typedef void atomic_file_report_fn(const char *path, int error);

// For a file of the node's own state, whose mode is at most STATE_FILE_MODE. `report` may be NULL.
// Returns NULL if out of memory.
struct atomic_file *atomic_file_new(const char *path, atomic_file_report_fn *report);

// Merges `text` from atomic_file_write() into `old`, the current content of a file that other
// programs also write. Runs in the writer thread. Returns the new content, or NULL if out of
// memory.
typedef char *atomic_file_merge_fn(const char *old, const char *text);

// Like atomic_file_new(), for a file that other programs read. With `merge`, the file is
// overwritten in place if a replacement is impossible or would lose the owner: a bind mount, a hard
// link, a file of another user, or a directory that is not writable.
struct atomic_file *atomic_file_new_shared(const char *path, atomic_file_merge_fn *merge,
                                           atomic_file_report_fn *report);

// Takes ownership of `text`, which comes from malloc(). A pending older text is discarded.
void atomic_file_write(struct atomic_file *file, char *text);

// Something that must reach the disk before a text. The writer thread calls wait(), unless the text
// is discarded. release() follows in either case, and must not use an atomic file.
struct atomic_file_barrier {
    void (*wait)(void *context);
    void (*release)(void *context);
    void *context; // NULL: there is no barrier
};
void atomic_file_write_after(struct atomic_file *file, char *text,
                             struct atomic_file_barrier barrier);

// Returns a copy of the last text if it is still to be written or being written, or else NULL.
char *atomic_file_pending(const struct atomic_file *file);

// The outcome of the last atomic_file_write().
enum atomic_file_state { ATOMIC_FILE_WRITTEN, ATOMIC_FILE_WRITING, ATOMIC_FILE_FAILED };
enum atomic_file_state atomic_file_state(const struct atomic_file *file);

// Returns the errno of the last finished write, or 0.
int atomic_file_error(const struct atomic_file *file);

const char *atomic_file_path(const struct atomic_file *file);

// Whether any atomic file has a write in progress. A write that has taken over 2 s is ignored.
bool atomic_file_any_is_writing(void);

// Makes the file's creation, renaming or removal survive a power cut. Blocks, and returns 0 or an
// errno. A directory that this user cannot read, or whose file system cannot flush it, is no error.
int atomic_file_flush_directory(const char *path);

// Frees the object; a pending write is still completed. Accepts NULL.
void atomic_file_free(struct atomic_file *file);

#endif
