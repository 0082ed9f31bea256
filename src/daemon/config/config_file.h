// SPDX-License-Identifier: MIT
// The configuration file parser (libconfuse). The keys come from the settings table.
#ifndef DAEMON_FILE_H
#define DAEMON_FILE_H

#include "raw_values.h"

// Adds the values of a file and of its includes. Errors go to `faults` as "FILE:LINE: ...".
void file_read(struct givens *givens, const char *path, struct faults *faults);

// Like file_read(), for a text in memory. Includes are ignored.
void file_read_text(struct givens *givens, const char *name, const char *text,
                    struct faults *faults);

#endif
