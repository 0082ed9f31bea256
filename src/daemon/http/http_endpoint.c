// SPDX-License-Identifier: MIT
#include "http_endpoint.h"

#include "base/format/url.h"
#include "base/os/endpoint.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

// The listen backlog exceeds the API's connection limit, because a non-blocking connect to a Unix
// socket fails at once when the backlog is full.
enum { BACKLOG = 512, TEXT_MAX = 256 };

static int listen_error(int error, char *message, size_t message_size)
{
    snprintf(message, message_size, "cannot listen there: %s", strerror(error));
    return error == EADDRINUSE ? -EADDRINUSE : -EIO;
}

// --- Host and port -------------------------------------------------------------------------------

// Resolves "HOST:PORT" to its first address. Returns 0, or -EINVAL or -EIO with a message in
// `message`.
static int resolve(struct endpoint *endpoint, const char *text, char *message, size_t message_size)
{
    char host[TEXT_MAX];
    struct url_span name;
    struct addrinfo *found = NULL;
    const char *port = url_split_port(text, &name);
    if (strlen(text) >= TEXT_MAX || port == NULL || name.len == 0 ||
        url_parse_u16(port, strlen(port)) <= 0) {
        snprintf(message, message_size,
                 "must be HOST:PORT or [ADDRESS]:PORT, with a port of 1 to 65535");
        return -EINVAL;
    }
    snprintf(host, sizeof host, "%.*s", (int)name.len, name.at);
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    int error = getaddrinfo(host, port, &hints, &found);
    if (error != 0) {
        snprintf(message, message_size, "cannot resolve %s: %s", host, gai_strerror(error));
        return -EIO;
    }
    memcpy(&endpoint->address, found->ai_addr, found->ai_addrlen);
    endpoint->len = found->ai_addrlen;
    freeaddrinfo(found);
    return 0;
}

static int listen_at_port(const char *text, char *message, size_t message_size)
{
    struct endpoint endpoint;
    int error = resolve(&endpoint, text, message, message_size);
    if (error != 0) {
        return error;
    }
    int fd = endpoint_listen(&endpoint, BACKLOG);
    return fd >= 0 ? fd : listen_error(errno, message, message_size);
}

// --- Unix sockets --------------------------------------------------------------------------------

// The socket gets mode 0660 whatever the process's umask is.
static int bind_path(struct endpoint *endpoint)
{
    mode_t before = umask(0117);
    int fd = endpoint_listen(endpoint, BACKLOG);
    umask(before);
    return fd;
}

static int listen_at_path(const char *path, char *message, size_t message_size)
{
    struct endpoint endpoint;
    if (!endpoint_from_path(&endpoint, path)) {
        snprintf(message, message_size, "the socket path is longer than %zu bytes",
                 sizeof endpoint.local.sun_path - 1);
        return -EINVAL;
    }
    int fd = bind_path(&endpoint);
    if (fd < 0 && errno == EADDRINUSE && endpoint_unlink_stale(&endpoint)) {
        fd = bind_path(&endpoint);
    }
    return fd >= 0 ? fd : listen_error(errno, message, message_size);
}

// --- Interface -----------------------------------------------------------------------------------

bool http_endpoint_is_path(const char *text)
{
    return strchr(text, '/') != NULL;
}

int http_endpoint_listen(const char *text, char *message, size_t message_size)
{
    return http_endpoint_is_path(text) ? listen_at_path(text, message, message_size)
                                       : listen_at_port(text, message, message_size);
}

static bool check_path(const char *path, char *message, size_t message_size)
{
    struct sockaddr_un address;
    struct stat status;
    char directory[sizeof address.sun_path];
    if (strlen(path) >= sizeof address.sun_path) {
        snprintf(message, message_size, "the socket path is longer than %zu bytes",
                 sizeof directory - 1);
        return false;
    }
    snprintf(directory, sizeof directory, "%.*s", (int)(strrchr(path, '/') + 1 - path), path);
    bool is_other_file = lstat(path, &status) == 0 && !S_ISSOCK(status.st_mode);
    if (is_other_file || access(directory, W_OK | X_OK) != 0) {
        snprintf(message, message_size, "cannot listen there: %s",
                 strerror(is_other_file ? EEXIST : errno));
        return false;
    }
    return true;
}

bool http_endpoint_check(const char *text, char *message, size_t message_size)
{
    struct endpoint endpoint;
    if (http_endpoint_is_path(text)) {
        return check_path(text, message, message_size);
    }
    if (resolve(&endpoint, text, message, message_size) != 0) {
        return false;
    }
    int error = endpoint_probe(&endpoint);
    if (error != 0) {
        listen_error(error, message, message_size);
    }
    return error == 0;
}

void http_endpoint_remove(const char *text)
{
    if (http_endpoint_is_path(text)) {
        unlink(text);
    }
}

const char *http_endpoint_of_bloc(const char *endpoint, char scratch[32])
{
    size_t digits = strncmp(endpoint, "tcp:", 4) == 0 ? strspn(endpoint + 4, "0123456789") : 0;
    if (digits == 0 || digits > 5 || endpoint[4 + digits] != '\0') {
        return endpoint;
    }
    snprintf(scratch, 32, "0.0.0.0:%s", endpoint + 4);
    return scratch;
}
