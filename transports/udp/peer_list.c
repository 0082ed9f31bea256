// SPDX-License-Identifier: MIT
#include "peer_list.h"

#include "base/format/url.h"
#include "base/os/atomic_file.h"
#include "base/os/endpoint.h"
#include "base/os/resolver.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// --- Addresses ---------------------------------------------------------------------------------

// `v4.sin_port` is valid for IPv6 too: both address structs have the port at the same offset.
bool peer_address_equal(const union udp_address *one, const union udp_address *other)
{
    return udp_is_same_ip(&one->any, &other->any) && one->v4.sin_port == other->v4.sin_port;
}

void peer_address_unmap(union udp_address *address)
{
    if (address->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr)) {
        struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = address->v6.sin6_port};
        memcpy(&v4.sin_addr, address->v6.sin6_addr.s6_addr + 12, sizeof v4.sin_addr);
        memset(address, 0, sizeof *address);
        address->v4 = v4;
    }
}

static bool is_unicast(const union udp_address *address)
{
    if (address->any.sa_family == AF_INET) {
        uint32_t ip = ntohl(address->v4.sin_addr.s_addr);
        return ip != INADDR_ANY && ip != INADDR_BROADCAST && !IN_MULTICAST(ip);
    }
    return !IN6_IS_ADDR_UNSPECIFIED(&address->v6.sin6_addr) &&
           !IN6_IS_ADDR_MULTICAST(&address->v6.sin6_addr);
}

static bool has_address(const struct listed_peer *peer, const union udp_address *address)
{
    for (size_t i = 0; i < peer->address_count; i++) {
        if (peer_address_equal(&peer->addresses[i], address)) {
            return true;
        }
    }
    return false;
}

static void add_address(struct listed_peer *peer, const struct sockaddr *from, socklen_t len)
{
    union udp_address address;
    memset(&address, 0, sizeof address);
    memcpy(&address, from, len < sizeof address ? len : sizeof address);
    peer_address_unmap(&address);
    if (is_unicast(&address) && !has_address(peer, &address) &&
        peer->address_count < PEER_ADDRESSES_MAX) {
        peer->addresses[peer->address_count++] = address;
    }
}

// --- Stored addresses --------------------------------------------------------------------------

// The address file keeps the addresses of the peers' names across restarts. Each line is
// "NAME ADDRESS".
enum { ADDRESS_LINES_MAX = 1024, ADDRESS_LINE_BYTES = 320 };

// A link-local address is of no use without its interface, whose index may change at a restart.
static void add_stored_address(struct peer_list *list, const char *name, const char *ip)
{
    for (struct listed_peer *peer = list->peers; peer < list->peers + list->count; peer++) {
        struct endpoint stored;
        if (peer->is_name && strcmp(peer->host, name) == 0 &&
            endpoint_from_ip(&stored, ip, peer->port) &&
            !(stored.any.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&stored.v6.sin6_addr))) {
            add_address(peer, &stored.any, stored.len);
        }
    }
}

// A missing or unreadable file counts as empty, and an incomplete line is ignored.
static void read_addresses(struct peer_list *list, const char *path)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    FILE *stream = fdopen(fd, "r");
    if (stream == NULL) {
        close(fd);
        return;
    }

    char line[ADDRESS_LINE_BYTES];
    for (int i = 0; i < ADDRESS_LINES_MAX && fgets(line, sizeof line, stream) != NULL; i++) {
        char *space = strchr(line, ' '), *end = strchr(line, '\n');
        if (space != NULL && end != NULL) {
            *space = *end = '\0';
            add_stored_address(list, line, space + 1);
        }
    }
    fclose(stream);
}

// The file's name identifies the node and the link, because several may share the directory.
static int load_addresses(struct peer_list *list, int port, char error_text[HOST_REASON_MAX])
{
    const struct actor_transport_config *config = list->config;
    char path[PATH_MAX];
    if (config->state_directory == NULL || !peer_list_has_names(list)) {
        return 0;
    }
    snprintf(path, sizeof path, "%s/%s+%s+%d.addresses", config->state_directory, config->name,
             config->address, port);
    list->file = atomic_file_new(path, NULL);
    if (list->file == NULL) {
        host_error(error_text, "out of memory");
        return -ENOMEM;
    }
    read_addresses(list, path);
    return 0;
}

// Returns the content of the address file, which the caller frees, or NULL if out of memory.
static char *format_addresses(const struct peer_list *list)
{
    char *text = NULL, ip[INET6_ADDRSTRLEN];
    size_t len;
    FILE *stream = open_memstream(&text, &len);
    if (stream == NULL) {
        return NULL;
    }
    for (const struct listed_peer *peer = list->peers; peer < list->peers + list->count; peer++) {
        for (size_t i = 0; peer->is_name && i < peer->address_count; i++) {
            endpoint_format_ip(&peer->addresses[i].any, ip);
            fprintf(stream, "%s %s\n", peer->host, ip);
        }
    }
    fclose(stream);
    return text;
}

// Call after each successful lookup, so that a failed write is logged and repeated.
static void store_addresses(struct peer_list *list, bool has_changed)
{
    if (list->file == NULL) {
        return;
    }
    int error = atomic_file_error(list->file);
    if (error != 0 && error != list->file_error) {
        host_log(list->config, ACTOR_LOG_WARNING,
                 "cannot write %s: %s; until the state directory is writable, a restart needs the "
                 "name service",
                 atomic_file_path(list->file), strerror(error));
    }
    list->file_error = error;
    char *text = has_changed || error != 0 ? format_addresses(list) : NULL;
    if (text != NULL) {
        atomic_file_write(list->file, text);
    }
}

// --- Parsing -----------------------------------------------------------------------------------

// Splits "HOST", "HOST:PORT", "IPV6", "[IPV6]" or "[IPV6]:PORT".
static bool split_peer(struct listed_peer *peer, const char *text)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789.-_:%";
    struct url_authority parts = {.host = {text, strlen(text)}};
    if (text[0] == '[' || strchr(text, ':') == strrchr(text, ':')) {
        parts = url_split_authority(text, strlen(text));
    }
    if (strchr(text, '@') != NULL || parts.port < 0 || parts.host.len == 0 ||
        parts.host.len >= sizeof peer->host) {
        return false;
    }
    memcpy(peer->host, parts.host.at, parts.host.len);
    peer->port = parts.port != 0 ? parts.port : peer->port;
    return strspn(peer->host, allowed) == parts.host.len;
}

// Parses one `peer` option. Returns an error message, or NULL on success. An IPv6 address with a
// zone ("%eth0") is resolved repeatedly like a host name, because the interface's index can change.
static const char *parse_peer(struct listed_peer *peer, const char *text)
{
    struct endpoint endpoint;
    if (!split_peer(peer, text)) {
        return "must be HOST, HOST:PORT or [IPV6]:PORT; repeat peer= for each host";
    }
    bool is_ip = endpoint_from_ip(&endpoint, peer->host, peer->port);
    if (!is_ip &&
        (strpbrk(peer->host, ":%") != NULL || peer->host[strspn(peer->host, "0123456789.")] == 0)) {
        return "is not a valid address";
    }
    if (!is_ip || strchr(peer->host, '%') != NULL) {
        peer->is_name = peer->is_pending = true;
        return NULL;
    }
    if (endpoint.any.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&endpoint.v6.sin6_addr)) {
        return "is link-local and needs an interface: append %25NAME";
    }
    add_address(peer, &endpoint.any, endpoint.len);
    return peer->address_count == 0 ? "must be the address of one host" : NULL;
}

int peer_list_open(struct peer_list *list, int port, char error_text[HOST_REASON_MAX])
{
    const struct actor_transport_option *options = list->config->options;
    size_t count = 0;
    while (options[count].key != NULL) {
        count++;
    }
    list->peers = calloc(count + 1, sizeof *list->peers);
    if (list->peers == NULL) {
        host_error(error_text, "out of memory");
        return -ENOMEM;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(options[i].key, "peer") != 0) {
            continue;
        }
        struct listed_peer *peer = &list->peers[list->count++];
        peer->list = list;
        peer->port = port;
        const char *problem = parse_peer(peer, options[i].value);
        if (problem != NULL) {
            host_error(error_text, "peer number %zu %s", list->count, problem);
            return -EINVAL;
        }
    }
    return load_addresses(list, port, error_text);
}

void peer_list_close(struct peer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        resolver_cancel(list->peers[i].resolver);
    }
    atomic_file_free(list->file);
    list->file = NULL;
    free(list->peers);
    list->peers = NULL;
    list->count = 0;
}

// --- Lookups -----------------------------------------------------------------------------------

// Stores the addresses from a lookup. Returns whether they differ from the previous ones, ignoring
// their order, which name servers may rotate.
static bool replace_addresses(struct listed_peer *peer, const struct addrinfo *found)
{
    const struct listed_peer before = *peer;
    peer->address_count = 0;
    for (; found != NULL; found = found->ai_next) {
        add_address(peer, found->ai_addr, found->ai_addrlen);
    }
    bool has_changed = peer->address_count != before.address_count;
    for (size_t i = 0; i < peer->address_count; i++) {
        has_changed |= !has_address(&before, &peer->addresses[i]);
    }
    return has_changed;
}

static void log_result(const struct listed_peer *peer)
{
    char ip[INET6_ADDRSTRLEN];
    if (peer->error != 0) {
        host_log(peer->list->config, ACTOR_LOG_WARNING, "cannot resolve the peer %s: %s; %s",
                 peer->host, gai_strerror(peer->error),
                 peer->address_count > 0 ? "keeping its last address" : "retrying");
    } else if (peer->address_count > 0 && !peer->is_pending) {
        endpoint_format_ip(&peer->addresses[0].any, ip);
        host_log(peer->list->config, ACTOR_LOG_NOTICE, "the peer %s now resolves to %s%s",
                 peer->host, ip, peer->address_count > 1 ? " and more" : "");
    }
}

static void on_resolved(void *context, int error, struct addrinfo *found)
{
    struct listed_peer *peer = context;
    bool has_changed = peer->is_pending || error != peer->error;
    peer->resolver = NULL;
    peer->error = error;
    if (found != NULL) {
        bool has_moved = replace_addresses(peer, found);
        has_changed |= has_moved;
        store_addresses(peer->list, has_moved);
        freeaddrinfo(found);
    }
    if (has_changed) {
        log_result(peer);
    }
    peer->is_pending = false;
    // Always report an IPv6 address with a zone: its interface index may have changed although the
    // address has not.
    if (has_changed || strchr(peer->host, '%') != NULL) {
        peer->list->changed(peer->list->context);
    }
}

void peer_list_resolve(struct peer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct listed_peer *peer = &list->peers[i];
        // If the lookup cannot be started, `resolver` stays NULL and the next call retries.
        if (peer->is_name && peer->resolver == NULL) {
            peer->resolver =
                resolver_start(list->config->loop, peer->host, peer->port, on_resolved, peer);
        }
    }
}

// --- Queries -----------------------------------------------------------------------------------

bool peer_list_has_names(const struct peer_list *list)
{
    bool has_names = false;
    for (size_t i = 0; i < list->count; i++) {
        has_names |= list->peers[i].is_name;
    }
    return has_names;
}

const struct listed_peer *peer_list_pending(const struct peer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->peers[i].is_pending && list->peers[i].address_count == 0) {
            return &list->peers[i];
        }
    }
    return NULL;
}

const struct listed_peer *peer_list_unknown(const struct peer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_peer *peer = &list->peers[i];
        bool is_failure = peer->error == EAI_AGAIN || peer->error == EAI_FAIL ||
                          peer->error == EAI_SYSTEM || peer->error == EAI_MEMORY;
        if (peer->address_count == 0 && is_failure) {
            return peer;
        }
    }
    return NULL;
}

// Returns whether both addresses are loopback addresses with the same port, one IPv4 and one IPv6.
// They then mean the same node: a node listed as 127.0.0.N sends from ::1 to a peer listed as ::1,
// and vice versa.
static bool is_other_loopback(const union udp_address *listed, const union udp_address *sender)
{
    return listed->any.sa_family != sender->any.sa_family &&
           listed->v4.sin_port == sender->v4.sin_port && endpoint_is_local(&listed->any) &&
           endpoint_is_local(&sender->any);
}

bool peer_list_contains(const struct peer_list *list, const union udp_address *address)
{
    for (size_t i = 0; i < list->count; i++) {
        for (size_t j = 0; j < list->peers[i].address_count; j++) {
            const union udp_address *listed = &list->peers[i].addresses[j];
            if (peer_address_equal(listed, address) || is_other_loopback(listed, address)) {
                return true;
            }
        }
    }
    return false;
}

bool peer_list_has_host(const struct peer_list *list, const union udp_address *address)
{
    for (size_t i = 0; i < list->count; i++) {
        for (size_t j = 0; j < list->peers[i].address_count; j++) {
            if (udp_is_same_ip(&list->peers[i].addresses[j].any, &address->any)) {
                return true;
            }
        }
    }
    return false;
}

void peer_list_note_heard(struct peer_list *list, const union udp_address *address, bool any_port,
                          int64_t now_ns)
{
    bool ignores_port = any_port && !peer_list_contains(list, address);
    for (struct listed_peer *peer = list->peers; peer < list->peers + list->count; peer++) {
        for (size_t i = 0; i < peer->address_count; i++) {
            if (ignores_port ? udp_is_same_ip(&peer->addresses[i].any, &address->any)
                             : peer_address_equal(&peer->addresses[i], address)) {
                peer->heard_ns = now_ns;
            }
        }
    }
}
