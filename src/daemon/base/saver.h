// SPDX-License-Identifier: MIT
// A file that is replaced as a whole, time and again: written beside under a hidden name, and
// renamed. A thread writes, since a disk may be slow or hang; it is there only while there is
// something to write. What goes wrong is logged.
#ifndef DAEMON_SAVER_H
#define DAEMON_SAVER_H

#include <stdbool.h>

struct saver;

// NULL: there is no memory.
struct saver *saver_new(const char *path);

// For a file that others write too: returns the new content from the present one and the text that
// saver_write() was given. Runs in the saver's thread. NULL: out of memory.
typedef char *saver_merge_fn(const char *old, const char *text);

// The same for such a file. It is overwritten in place where it cannot be replaced with its owner:
// a bind mount, a hard link, a file of another user, or a directory that is not writable.
struct saver *saver_new_shared(const char *path, saver_merge_fn *merge);

// Takes over `text`, of malloc(). Of what waits to be written the newest counts.
void saver_write(struct saver *saver, char *text);

// What has become of the last text.
enum saver_state { SAVER_HAS_WRITTEN, SAVER_IS_WRITING, SAVER_HAS_FAILED };
enum saver_state saver_state(const struct saver *saver);

// Whether any file is about to change. A saver that has been writing for 2 s no longer counts.
bool saver_any_is_writing(void);

// What waits is still written. NULL is allowed.
void saver_free(struct saver *saver);

#endif
