// SPDX-License-Identifier: MIT
// The socket's file is deleted at once. A descriptor keeps its inode, to which clients connect
// through /proc/PID/fd. An abstract socket would leave no file either, but every user could reach
// it.
#include "private_socket.h"

#include "base/os/endpoint.h"
#include "daemon/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BACKLOG = 512 };

// Binds through the directory's descriptor, because the directory's path may be too long for a
// socket.
static int listen_in(int directory, int *inode)
{
    char path[PRIVATE_SOCKET_PATH_BYTES];
    struct endpoint endpoint;
    snprintf(path, sizeof path, "/proc/self/fd/%d/socket", directory);
    endpoint_from_path(&endpoint, path);
    int fd = endpoint_listen(&endpoint, BACKLOG);
    if (fd < 0) {
        return -1;
    }

    *inode = chmod(path, 0600) == 0 ? open(path, O_PATH | O_CLOEXEC) : -1;
    unlink(path);
    if (*inode < 0) {
        close(fd);
        return -1;
    }
    return fd;
}

static int listen_below(const char *parent, int *inode)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/actord-XXXXXX", parent);
    if (mkdtemp(path) == NULL) {
        return -1;
    }

    int directory = open(path, O_PATH | O_CLOEXEC);
    int fd = directory >= 0 ? listen_in(directory, inode) : -1;
    int error = errno;
    if (directory >= 0) {
        close(directory);
    }
    rmdir(path);
    errno = error;
    return fd;
}

int private_socket_open(char path[PRIVATE_SOCKET_PATH_BYTES], int *inode)
{
    // In a PID namespace without its own /proc, getpid() would name another process there.
    char pid[16] = "";
    if (readlink("/proc/self", pid, sizeof pid - 1) < 0) {
        log_printf(ACTOR_LOG_ERROR, "/proc/self: %s; mount /proc to run a command",
                   strerror(errno));
        return -1;
    }

    const char *parents[] = {getenv("XDG_RUNTIME_DIR"), getenv("TMPDIR"), "/tmp", "/dev/shm"};
    for (size_t i = 0; i < sizeof parents / sizeof *parents; i++) {
        int fd = parents[i] != NULL && parents[i][0] != '\0' ? listen_below(parents[i], inode) : -1;
        if (fd >= 0) {
            snprintf(path, PRIVATE_SOCKET_PATH_BYTES, "/proc/%s/fd/%d", pid, *inode);
            return fd;
        }
    }
    log_printf(
        ACTOR_LOG_ERROR,
        "cannot create a socket in $XDG_RUNTIME_DIR, $TMPDIR, /tmp or /dev/shm: %s; make one "
        "of them writable",
        strerror(errno));
    return -1;
}
