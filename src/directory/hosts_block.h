// SPDX-License-Identifier: MIT
// Maintains a group's block of entries in a hosts file that may have other lines too. Does no I/O.
#ifndef DIRECTORY_HOSTS_BLOCK_H
#define DIRECTORY_HOSTS_BLOCK_H

#include "directory.h"

// Returns the input for hosts_block_apply(): the group's hosts entries between two marker lines.
// The caller frees the text. NULL: out of memory.
char *hosts_block_update(const struct directory *directory, const char *group);

// Returns the hosts file text `old` with the group's marked section replaced by the one in
// `update`, or appended. The caller frees the text. NULL: out of memory.
char *hosts_block_apply(const char *old, const char *update);

#endif
