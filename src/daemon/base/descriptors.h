// SPDX-License-Identifier: MIT
// File descriptors as they must be before anything else is opened.
#ifndef DAEMON_DESCRIPTORS_H
#define DAEMON_DESCRIPTORS_H

enum { DESCRIPTORS_COUNTED_MAX = 1024 };

// Opens those of standard input, output and error on /dev/null that whoever started this process
// has closed; else a socket would be taken for one of them.
void descriptors_fill_standard(void);

// Returns how many can be opened beside those that are open; does not look further than `enough`,
// at most DESCRIPTORS_COUNTED_MAX.
int descriptors_count_free(int enough);

// Lets this process have so many, as far as the system allows it. Returns how many it may have; the
// programs that it starts get what it had before.
int descriptors_raise(int wanted);
void descriptors_restore(void); // in a new process; calls the kernel alone

// Marks every descriptor above standard error close-on-exec. Safe between fork() and exec().
void descriptors_close_on_exec(void);

#endif
