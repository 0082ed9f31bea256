// SPDX-License-Identifier: MIT
// A place to listen at: a host and port, or the path of a unix socket.
#ifndef DAEMON_PLACE_H
#define DAEMON_PLACE_H

#include <stdbool.h>
#include <stddef.h>

// Whether it names a unix socket: it has a slash.
bool place_is_path(const char *place);

// Listens at "HOST:PORT", "[ADDRESS]:PORT", or a path, whose socket is for its user and group.
// Returns a descriptor, or with a sentence in `why` -EINVAL: that is no place; -EADDRINUSE:
// somebody listens there; -EIO: not now.
int place_listen(const char *place, char *why, size_t why_size);

// Whether place_listen() could succeed once nobody else listens there. False: `why` is the cause.
bool place_check(const char *place, char *why, size_t why_size);

// Removes the socket of a path.
void place_leave(const char *place);

#endif
