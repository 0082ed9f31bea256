// SPDX-License-Identifier: MIT
#include "orphan.h"

#include "base/util/hash.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un address_of_command_line(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uint64_t hash = FNV1A_BASIS;
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        char bytes[4096];
        for (ssize_t len = 0; (len = read(fd, bytes, sizeof bytes)) > 0;) {
            hash = fnv1a(hash, bytes, (size_t)len);
        }
        close(fd);
    }
    snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "actorctl-orphan-%u-%" PRIx64,
             (unsigned)geteuid(), hash);
    return address;
}

// The socket stays open until the process exits, which resets the waiting connections.
void orphan_announce(void)
{
    const struct sockaddr_un address = address_of_command_line();
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (bind(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
                    listen(fd, SOMAXCONN) != 0)) {
        close(fd);
    }
}

void orphan_await(void)
{
    const struct sockaddr_un address = address_of_command_line();
    struct ucred peer = {0};
    socklen_t len = sizeof peer;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return;
    }
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 && peer.uid == geteuid()) {
        fprintf(stderr,
                "actorctl: waiting until process %d has stopped the command of the previous run\n",
                (int)peer.pid);
        poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
    }
    close(fd);
}
