// SPDX-License-Identifier: MIT
// Formats a group's nodes and their addresses as text, for files and the API. Does no I/O.
#ifndef DIRECTORY_RENDER_H
#define DIRECTORY_RENDER_H

#include "directory.h"

#include <stdio.h>

// Closes a stream of open_memstream(), which may be NULL, and returns its text. NULL: out of
// memory.
char *render_finish(FILE *out, char **text);

// Returns the group's known nodes as a JSON object with one line per node, this node first. The
// caller frees the text. NULL: out of memory.
char *render_peers(const struct directory *directory, const char *group, int64_t now_ms);

// Whether two results of render_peers() are equal apart from their timestamp ("written").
bool render_is_equal(const char *a, const char *b);

// Returns a line "IP NAME" for each available node that has a valid host name and an address that
// other hosts can use. The caller frees the text. NULL: out of memory.
char *render_hosts(const struct directory *directory);

// Whether render_hosts() would write this name, or this address.
bool render_is_host_name(const char *name);
bool render_is_host_address(const char *ip);

#endif
