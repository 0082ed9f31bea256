// SPDX-License-Identifier: MIT
// The directory of a group as text, for readers of files and of the API. Pure.
#ifndef DAEMON_SHEETS_H
#define DAEMON_SHEETS_H

#include "directory.h"

// Writes all of it as a JSON object, with a line for each node, this one first. free(); NULL: there
// is no memory.
char *sheet_of_peers(const struct directory *directory, const char *group, int64_t now_ms);

// Whether both say the same, but for when it was written.
bool sheets_are_equal(const char *a, const char *b);

// Writes a line "IP NAME" for each node that is there, if its name is one of a host and its address
// one that other hosts may have. free(); NULL: there is no memory.
char *sheet_of_hosts(const struct directory *directory);

// Whether sheet_of_hosts() would write this name, or this address.
bool sheets_is_host_name(const char *name);
bool sheets_is_host_address(const char *ip);

#endif
