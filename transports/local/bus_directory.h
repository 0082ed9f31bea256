// SPDX-License-Identifier: MIT
// The directories of the local bus: their names, creation and permission checks.
#ifndef TRANSPORTS_LOCAL_BUS_DIRECTORY_H
#define TRANSPORTS_LOCAL_BUS_DIRECTORY_H

#include "transports/common/host.h"

#include <limits.h>
#include <sys/types.h>
#include <sys/un.h>

enum { BUS_PATH_BYTES = sizeof((struct sockaddr_un *)NULL)->sun_path };

struct bus_directory {
    const char *prefix;  // borrowed
    mode_t group_mode;   // mode of group directories
    gid_t gid;           // of a set-group-ID DIR, for this node's files; otherwise -1
    char path[PATH_MAX]; // DIR
};

// An empty `address` selects the default directory.
void bus_init(struct bus_directory *bus, const char *address, const char *prefix);

// Writes the path of a group's directory. Returns the untruncated length.
size_t bus_group_path(const struct bus_directory *bus, const char *group, char *out, size_t size);

// The following functions return false with a message in `error`.

// Checks that the paths of the group's sockets fit into sun_path.
bool bus_group_fits(const struct bus_directory *bus, const char *group,
                    char error[HOST_REASON_MAX]);
// Creates or checks DIR, and sets `group_mode` and `gid`.
bool bus_prepare(struct bus_directory *bus, char error[HOST_REASON_MAX]);
// Creates or checks a group's directory, after bus_prepare().
bool bus_prepare_group(const struct bus_directory *bus, const char *path,
                       char error[HOST_REASON_MAX]);

#endif
