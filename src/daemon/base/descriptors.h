// SPDX-License-Identifier: MIT
// File descriptor setup: the standard streams, limits and close-on-exec.
#ifndef DAEMON_DESCRIPTORS_H
#define DAEMON_DESCRIPTORS_H

enum { DESCRIPTORS_COUNTED_MAX = 1024 };

// Opens /dev/null on each standard descriptor that the parent left closed, so that no socket gets
// such a number. Call before opening anything else.
void descriptors_fill_standard(void);

// Returns how many more descriptors can be opened. Stops counting at `enough`, which must not
// exceed DESCRIPTORS_COUNTED_MAX.
int descriptors_count_free(int enough);

// Raises the soft limit to `wanted`, or as far as the hard limit allows. Returns the limit, capped
// at `wanted`. descriptors_restore() gives a child process the original limit.
int descriptors_raise(int wanted);
void descriptors_restore(void); // safe between fork() and exec()

// Marks every descriptor above standard error close-on-exec. Safe between fork() and exec().
void descriptors_close_on_exec(void);

#endif
