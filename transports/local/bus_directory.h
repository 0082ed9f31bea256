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
    const char *prefix;  // start of every group directory's name; not owned
    mode_t group_mode;   // mode of group directories
    gid_t gid;           // group ID for this node's files if `path` is set-group-ID; else -1
    char path[PATH_MAX]; // the bus directory: DIR in the URL local:DIR
};

// Sets the path of the bus directory to `address`. If `address` is empty, uses
// $XDG_RUNTIME_DIR/actord or /run/actord.
void bus_init(struct bus_directory *bus, const char *address, const char *prefix);

// Writes the path of a group's directory. Returns the untruncated length.
size_t bus_group_path(const struct bus_directory *bus, const char *group, char *out, size_t size);

// On failure, the following functions return false and write a message to `error`.

// Checks that the paths of the group's sockets fit into sun_path.
bool bus_group_fits(const struct bus_directory *bus, const char *group,
                    char error[HOST_REASON_MAX]);
// Creates the bus directory if needed, checks its owner and permissions, and sets `group_mode` and
// `gid`.
bool bus_prepare(struct bus_directory *bus, char error[HOST_REASON_MAX]);
// Creates a group's directory if needed, and checks its permissions. Call bus_prepare() first.
bool bus_prepare_group(const struct bus_directory *bus, const char *path,
                       char error[HOST_REASON_MAX]);

#endif
