// SPDX-License-Identifier: MIT
#include "http_place.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { BACKLOG = 128, PLACE_MAX = 256 };

static int open_socket(int family)
{
    return socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

static int close_after(int fd)
{
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

// --- Host and port -------------------------------------------------------------------------------

static bool split_place(const char *place, char host[PLACE_MAX], char port[PLACE_MAX])
{
    const char *colon = strrchr(place, ':');
    if (colon == NULL || colon == place || colon[1] == '\0' ||
        strspn(colon + 1, "0123456789") != strlen(colon + 1)) {
        return false;
    }
    size_t len = (size_t)(colon - place);
    if (place[0] == '[' && place[len - 1] == ']') {
        place++;
        len -= 2;
    }
    memcpy(host, place, len);
    host[len] = '\0';
    memcpy(port, colon + 1, strlen(colon + 1) + 1);
    long number = strtol(port, NULL, 10);
    return len > 0 && strlen(port) <= 5 && number > 0 && number <= 65535;
}

static int bind_port(const struct addrinfo *found, bool listens)
{
    const int on = 1;
    int fd = open_socket(found->ai_family);
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    bool is_bound = bind(fd, found->ai_addr, found->ai_addrlen) == 0;
    return is_bound && (!listens || listen(fd, BACKLOG) == 0) ? fd : close_after(fd);
}

static int open_port(const char *place, bool listens, char *why, size_t why_size)
{
    char host[PLACE_MAX], port[PLACE_MAX];
    struct addrinfo *found = NULL;
    if (strlen(place) >= PLACE_MAX || !split_place(place, host, port)) {
        snprintf(why, why_size, "must be HOST:PORT or [ADDRESS]:PORT, with a port of 1 to 65535");
        return -EINVAL;
    }
    const struct addrinfo wanted = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    int error = getaddrinfo(host, port, &wanted, &found);
    if (error != 0) {
        snprintf(why, why_size, "there is no address %s: %s", host, gai_strerror(error));
        return -EIO;
    }
    int fd = bind_port(found, listens);
    int failure = errno == EADDRINUSE ? -EADDRINUSE : -EIO;
    if (fd < 0) {
        snprintf(why, why_size, "cannot listen there: %s", strerror(errno));
    }
    freeaddrinfo(found);
    return fd < 0 ? failure : fd;
}

// --- Unix sockets --------------------------------------------------------------------------------

// Removes a stale socket, left behind by a killed process. Returns true if the socket was removed.
static bool remove_dead(const struct sockaddr_un *address)
{
    struct stat about;
    int fd = open_socket(AF_UNIX);
    bool is_dead = fd >= 0 && lstat(address->sun_path, &about) == 0 && S_ISSOCK(about.st_mode) &&
                   connect(fd, (const struct sockaddr *)address, sizeof *address) != 0 &&
                   errno == ECONNREFUSED;
    if (fd >= 0) {
        close(fd);
    }
    return is_dead && unlink(address->sun_path) == 0;
}

static int bind_path(const struct sockaddr_un *address)
{
    int fd = open_socket(AF_UNIX);
    if (fd < 0) {
        return -1;
    }
    mode_t before = umask(0117);
    int error = bind(fd, (const struct sockaddr *)address, sizeof *address);
    umask(before);
    return error == 0 && listen(fd, BACKLOG) == 0 ? fd : close_after(fd);
}

static int listen_at_path(const char *path, char *why, size_t why_size)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path) {
        snprintf(why, why_size, "the path of a socket has at most %zu bytes",
                 sizeof address.sun_path - 1);
        return -EINVAL;
    }
    memcpy(address.sun_path, path, strlen(path) + 1);
    int fd = bind_path(&address);
    if (fd < 0 && errno == EADDRINUSE && remove_dead(&address)) {
        fd = bind_path(&address);
    }
    if (fd < 0) {
        int error = errno;
        snprintf(why, why_size, "cannot listen there: %s", strerror(error));
        return error == EADDRINUSE ? -EADDRINUSE : -EIO;
    }
    return fd;
}

// --- Interface -----------------------------------------------------------------------------------

bool place_is_path(const char *place)
{
    return strchr(place, '/') != NULL;
}

int place_listen(const char *place, char *why, size_t why_size)
{
    return place_is_path(place) ? listen_at_path(place, why, why_size)
                                : open_port(place, true, why, why_size);
}

static bool check_path(const char *path, char *why, size_t why_size)
{
    struct sockaddr_un address;
    struct stat about;
    char directory[sizeof address.sun_path];
    if (strlen(path) >= sizeof address.sun_path) {
        snprintf(why, why_size, "the path of a socket has at most %zu bytes", sizeof directory - 1);
        return false;
    }
    snprintf(directory, sizeof directory, "%.*s", (int)(strrchr(path, '/') + 1 - path), path);
    bool is_other_file = lstat(path, &about) == 0 && !S_ISSOCK(about.st_mode);
    if (is_other_file || access(directory, W_OK | X_OK) != 0) {
        snprintf(why, why_size, "cannot listen there: %s",
                 strerror(is_other_file ? EEXIST : errno));
        return false;
    }
    return true;
}

bool place_check(const char *place, char *why, size_t why_size)
{
    if (place_is_path(place)) {
        return check_path(place, why, why_size);
    }
    int fd = open_port(place, false, why, why_size);
    if (fd >= 0) {
        close(fd);
    }
    return fd >= 0 || fd == -EADDRINUSE;
}

void place_leave(const char *place)
{
    if (place_is_path(place)) {
        unlink(place);
    }
}
