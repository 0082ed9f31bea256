// SPDX-License-Identifier: MIT
// A listening Unix socket that has no file, and that only this user and root can reach.
#ifndef DAEMON_JOB_PRIVATE_SOCKET_H
#define DAEMON_JOB_PRIVATE_SOCKET_H

enum { PRIVATE_SOCKET_PATH_BYTES = 48 };

// Returns the socket and writes its path, which is valid while this process lives. `inode` is the
// descriptor that the path names. Returns -1 after logging an error.
int private_socket_open(char path[PRIVATE_SOCKET_PATH_BYTES], int *inode);

#endif
