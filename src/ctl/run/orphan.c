// SPDX-License-Identifier: MIT
#include "orphan.h"

#include "base/util/hash.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un address_of_command_line(const char *purpose)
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
    snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "actorctl-%s-%u-%" PRIx64, purpose,
             (unsigned)geteuid(), hash);
    return address;
}

// Returns the socket, or -1.
static int listen_at(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && (bind(fd, (const struct sockaddr *)address, sizeof *address) != 0 ||
                    listen(fd, SOMAXCONN) != 0)) {
        close(fd);
        return -1;
    }
    return fd;
}

// Returns the connection, or a negative errno. Any user can take an abstract name, so a listener of
// another user yields -EPERM.
static int connect_to(const struct sockaddr_un *address, pid_t *listener)
{
    struct ucred peer = {0};
    socklen_t len = sizeof peer;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -errno;
    }

    int error = 0;
    if (connect(fd, (const struct sockaddr *)address, sizeof *address) != 0 ||
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0) {
        error = errno;
    } else if (peer.uid != geteuid()) {
        error = EPERM;
    }
    if (error != 0) {
        close(fd);
        return -error;
    }
    *listener = peer.pid;
    return fd;
}

// The socket stays open until the process exits, which resets the waiting connections.
void orphan_announce(void)
{
    const struct sockaddr_un address = address_of_command_line("orphan");
    listen_at(&address);
}

void orphan_await(void)
{
    const struct sockaddr_un address = address_of_command_line("orphan");
    pid_t supervisor = 0;
    int fd = connect_to(&address, &supervisor);
    if (fd >= 0) {
        fprintf(stderr,
                "actorctl: waiting until process %d has stopped the command of the previous run\n",
                (int)supervisor);
        poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
        close(fd);
    }
}

// Returns the same for each path to one file, and for all that name none.
static uint64_t hash_file(const char *path)
{
    struct stat file = {0};
    stat(path, &file);
    return murmur_mix(murmur_mix(file.st_dev) + file.st_ino);
}

// Hashes the agent's socket, the root, the working directory and the environment, in any order. The
// result is short because all users can read it, and variables may be secret.
//
// Containers that share a network share the abstract names too, and differ in their agents or their
// roots. The mount namespace would also separate the runs of one host if each gets a sandbox.
static uint32_t hash_surroundings(const char *endpoint)
{
    static const char session[] = "XDG_SESSION_ID="; // differs in each run of cron
    uint64_t sum = murmur_mix(murmur_mix(hash_file(endpoint)) + hash_file("/")) + hash_file(".");
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strncmp(*variable, session, strlen(session)) != 0) {
            sum += murmur_mix(fnv1a_text(*variable));
        }
    }
    return (uint32_t)sum;
}

static void warn_of_unclaimed_run(const struct sockaddr_un *address, int error)
{
    const char *cause = strerror(error);
    if (error == EPERM) {
        cause = "another user holds it";
    } else if (error == EAGAIN) {
        cause = "its holder accepts no more connections";
    }
    fprintf(stderr,
            "actorctl: cannot claim the socket @%s: %s; the command may overlap with another run; "
            "`ss -xap` shows the holder\n",
            address->sun_path + 1, cause);
}

bool orphan_claim_run(const char *endpoint, int *claim)
{
    enum { ATTEMPTS = 3, PAUSE_MS = 10 }; // the other run may be about to listen, or just ending
    char purpose[16];
    snprintf(purpose, sizeof purpose, "run%08" PRIx32, hash_surroundings(endpoint));
    const struct sockaddr_un address = address_of_command_line(purpose);
    int fd = -1;
    for (int i = 0; i < ATTEMPTS; i++) {
        *claim = listen_at(&address);
        if (*claim >= 0) {
            return true;
        }
        pid_t runner = 0;
        fd = connect_to(&address, &runner);
        if (fd >= 0) {
            fprintf(stderr,
                    "actorctl: the command is skipped, because it still runs under process %d\n",
                    (int)runner);
            close(fd);
            return false;
        }
        poll(NULL, 0, PAUSE_MS);
    }

    // The run goes on, because otherwise any user could block the job.
    warn_of_unclaimed_run(&address, -fd);
    return true;
}

void orphan_tend_claim(int claim)
{
    enum { ACCEPTS_AT_ONCE = 256 }; // a flood must not delay the command's stop
    for (int i = 0; claim >= 0 && i < ACCEPTS_AT_ONCE; i++) {
        int fd = accept4(claim, NULL, NULL, SOCK_CLOEXEC);
        if (fd < 0) {
            return;
        }
        close(fd);
    }
}
