// SPDX-License-Identifier: MIT
#include "connect.h"

#include "base/format/url.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static void add_family(struct mqtt_addresses *addresses, const struct addrinfo *found, bool ipv4)
{
    for (; found != NULL && addresses->count < MQTT_ADDRESSES_MAX; found = found->ai_next) {
        if ((found->ai_family == AF_INET) == ipv4) {
            struct mqtt_address *address = &addresses->list[addresses->count++];
            memcpy(&address->socket, found->ai_addr, found->ai_addrlen);
            address->len = found->ai_addrlen;
        }
    }
}

void mqtt_connect_adopt(struct mqtt_addresses *addresses, struct addrinfo *found)
{
    addresses->count = 0;
    add_family(addresses, found, true);
    add_family(addresses, found, false);
    freeaddrinfo(found);
}

bool mqtt_connect_resolve(struct mqtt_addresses *addresses, const char *host, int port,
                          char *error_text, size_t error_size)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char service[8];
    snprintf(service, sizeof service, "%u", (unsigned)(uint16_t)port);
    int error = getaddrinfo(host, service, &hints, &found);
    if (error == EAI_NONAME) {
        snprintf(error_text, error_size, "host not found: %s", host);
    } else if (error != 0) {
        snprintf(error_text, error_size, "the name lookup of %s failed: %s", host,
                 gai_strerror(error));
    }
    if (error != 0) {
        return false;
    }
    mqtt_connect_adopt(addresses, found);
    return true;
}

int mqtt_connect_choose_address(struct mqtt_addresses *addresses, bool any)
{
    int error = 0;
    size_t slow = SIZE_MAX; // the first address whose probe has timed out
    size_t count = addresses->count, first = any ? addresses->chosen % count : 0;
    addresses->chosen = first;
    if (count == 1 || !any || addresses->works) {
        return 0; // skip the test connection: Paho's own connect reports any failure
    }
    for (size_t i = 0; i < count; i++) {
        size_t next = (first + i) % count;
        error = mqtt_connect_probe(&addresses->list[next]);
        if (error == 0) {
            addresses->chosen = next;
            return 0;
        }
        if (error == ETIMEDOUT && slow == SIZE_MAX) {
            slow = next;
        }
    }
    // A slow network may need more time than a probe has.
    if (slow != SIZE_MAX) {
        addresses->chosen = slow;
        return 0;
    }
    return error;
}

bool mqtt_connect_is_choice_implied(const struct mqtt_addresses *addresses)
{
    if (addresses->chosen != 0) {
        return false;
    }
    // A name server may rotate the addresses of a family from one lookup to the next.
    return addresses->count == 1 ||
           addresses->list[1].socket.ss_family != addresses->list[0].socket.ss_family;
}

void mqtt_connect_record_result(struct mqtt_addresses *addresses, bool has_answered)
{
    addresses->works = has_answered;
    addresses->chosen += !has_answered;
    addresses->refusals = 0;
    addresses->is_displaced &= !has_answered;
}

void mqtt_connect_record_refusal(struct mqtt_addresses *addresses, bool is_about_server)
{
    // A displaced client must not stay at a server that refuses it for another reason.
    if (!is_about_server && !addresses->is_displaced) {
        addresses->refusals = 0;
        return;
    }
    // A broker that is starting refuses a few connects too, and its other address may be dead.
    if (++addresses->refusals >= MQTT_REFUSALS_MAX) {
        mqtt_connect_record_result(addresses, false);
        addresses->is_displaced = true;
    }
}

static bool is_in_network(const char *host, const char *network, int bits)
{
    uint8_t ours[16], theirs[16];
    int family = strchr(network, ':') != NULL ? AF_INET6 : AF_INET;
    bool matches = bits >= 0 && bits <= (family == AF_INET6 ? 128 : 32) &&
                   inet_pton(family, host, ours) == 1 && inet_pton(family, network, theirs) == 1;
    for (int bit = 0; matches && bit < bits; bit++) {
        matches = ((ours[bit / 8] ^ theirs[bit / 8]) & (0x80 >> bit % 8)) == 0;
    }
    return matches;
}

// Changes `entry`, one element of no_proxy.
static bool exempts(char *entry, const char *host, int port)
{
    char *slash = strchr(entry, '/');
    if (slash != NULL) {
        *slash = '\0';
        return is_in_network(host, entry, url_parse_u16(slash + 1, strlen(slash + 1)));
    }
    if (strcmp(entry, "*") == 0 || strcasecmp(entry, host) == 0) {
        return true;
    }
    entry += strspn(entry, "*.");
    struct url_authority listed = url_split_authority(entry, strlen(entry));
    size_t len = listed.host.len, host_len = strlen(host);
    if (len == 0 || len > host_len || (listed.port != 0 && listed.port != port)) {
        return false;
    }
    const char *domain = host + host_len - len;
    return strncasecmp(domain, listed.host.at, len) == 0 && (domain == host || domain[-1] == '.');
}

bool mqtt_connect_is_proxy_exempt(const char *host, int port)
{
    const char *list = getenv("no_proxy");
    list = list != NULL ? list : getenv("NO_PROXY");
    while (list != NULL && *list != '\0') {
        char entry[300];
        size_t len = strcspn(list, ", ");
        snprintf(entry, sizeof entry, "%.*s", (int)len, list);
        if (exempts(entry, host, port)) {
            return true;
        }
        list += len + strspn(list + len, ", ");
    }
    return false;
}

enum socket_kind { SOCKET_PLAIN, SOCKET_ABORTING, SOCKET_QUIET };

static int connect_socket(const struct mqtt_address *address, int timeout_ms, enum socket_kind kind)
{
    int fd = socket(address->socket.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }
    const struct linger linger = {.l_onoff = kind != SOCKET_PLAIN, .l_linger = 0};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
    if (kind == SOCKET_QUIET) {
        setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &(int){0}, sizeof(int));
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    }
    struct pollfd pending = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;
    if (connect(fd, (const struct sockaddr *)&address->socket, address->len) != 0 &&
        errno != EINPROGRESS) {
        error = errno;
    } else if (timeout_ms > 0 && poll(&pending, 1, timeout_ms) == 0) {
        error = ETIMEDOUT;
    } else {
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) {
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

int mqtt_connect_socket(const struct mqtt_address *address, int timeout_ms)
{
    return connect_socket(address, timeout_ms, SOCKET_PLAIN);
}

int mqtt_connect_tunnel_socket(const struct mqtt_address *address, int timeout_ms)
{
    return connect_socket(address, timeout_ms, SOCKET_ABORTING);
}

int mqtt_connect_quiet_socket(const struct mqtt_address *address, int timeout_ms)
{
    return connect_socket(address, timeout_ms, SOCKET_QUIET);
}

int mqtt_connect_probe(const struct mqtt_address *address)
{
    int fd = mqtt_connect_socket(address, MQTT_PROBE_MS);
    if (fd < 0) {
        return errno;
    }
    close(fd);
    return 0;
}

void mqtt_address_format(const struct mqtt_address *address, char *text, size_t size)
{
    if (getnameinfo((const struct sockaddr *)&address->socket, address->len, text, (socklen_t)size,
                    NULL, 0, NI_NUMERICHOST) != 0) {
        snprintf(text, size, "?");
    }
}
