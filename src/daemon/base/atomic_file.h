// SPDX-License-Identifier: MIT
// Replaces a file atomically: writes a hidden temporary file in the same directory and renames it.
// A thread does the writing, because a disk may be slow or hang; the thread exists only while a
// text is pending. Errors are logged.
#ifndef DAEMON_SAVER_H
#define DAEMON_SAVER_H

#include <stdbool.h>

struct saver;

// Returns NULL if out of memory.
struct saver *saver_new(const char *path);

// Merges `text` from saver_write() into `old`, the current content of a file that other programs
// also write. Runs in the saver's thread. Returns the new content, or NULL if out of memory.
typedef char *saver_merge_fn(const char *old, const char *text);

// Like saver_new(), for a shared file. The file is overwritten in place if a replacement is
// impossible or would lose the owner: a bind mount, a hard link, a file of another user, or a
// directory that is not writable.
struct saver *saver_new_shared(const char *path, saver_merge_fn *merge);

// Takes ownership of `text`, which comes from malloc(). A pending older text is discarded.
void saver_write(struct saver *saver, char *text);

// The outcome of the last saver_write().
enum saver_state { SAVER_HAS_WRITTEN, SAVER_IS_WRITING, SAVER_HAS_FAILED };
enum saver_state saver_state(const struct saver *saver);

// Whether any file is about to change. A saver that has been writing for 2 s no longer counts.
bool saver_any_is_writing(void);

// A pending text is still written. Accepts NULL.
void saver_free(struct saver *saver);

#endif
