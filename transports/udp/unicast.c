// SPDX-License-Identifier: MIT
#include "unicast.h"

#include "base/os/endpoint.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool has_family(const struct unicast *unicast, const union udp_address *address)
{
    return udp_is_wildcard(&unicast->local) || udp_is_ipv6(&unicast->local) == udp_is_ipv6(address);
}

int unicast_configure(struct unicast *unicast, int port, char error_text[HOST_REASON_MAX])
{
    struct endpoint local;
    if (!endpoint_from_ip(&local, unicast->peers.config->address, port)) {
        host_error(error_text,
                   "with peer=, the address must be 0.0.0.0 or an address of this host");
        return -EINVAL;
    }
    const char *guests = host_option(unicast->peers.config, "guests");
    unicast->guests.are_allowed = guests != NULL && strcmp(guests, "yes") == 0;
    if (guests != NULL && !unicast->guests.are_allowed && strcmp(guests, "no") != 0) {
        host_error(error_text, "the URL option guests must be yes or no");
        return -EINVAL;
    }
    memcpy(&unicast->local, &local.any, local.len);
    peer_address_unmap(&unicast->local);
    int result = peer_list_open(&unicast->peers, port, error_text);
    for (size_t i = 0; result == 0 && i < unicast->peers.count; i++) {
        const struct listed_peer *peer = &unicast->peers.peers[i];
        if (!peer->is_name && !has_family(unicast, &peer->addresses[0])) {
            host_error(error_text,
                       "peer number %zu and the listening address must both be IPv4 or both IPv6; "
                       "listen on 0.0.0.0 to allow both",
                       i + 1);
            result = -EINVAL;
        }
    }
    return result;
}

// --- Targets -----------------------------------------------------------------------------------

struct scan {
    struct unicast *unicast;
    const struct unicast *before; // the state before this scan
    const struct ifaddrs *interfaces;
    bool has_others;  // the peer list contains an address other than this node's
    char *error_text; // the last reason why an address cannot be reached
};

static const struct ifaddrs *find_owner(const struct scan *scan, const union udp_address *address)
{
    const struct ifaddrs *entry = scan->interfaces;
    while (entry != NULL && !udp_is_same_ip(entry->ifa_addr, &address->any)) {
        entry = entry->ifa_next;
    }
    return entry;
}

static bool is_self(const struct scan *scan, const union udp_address *address)
{
    const union udp_address *local = &scan->unicast->local;
    if (!udp_is_wildcard(local)) {
        return peer_address_equal(address, local);
    }
    return address->v4.sin_port == local->v4.sin_port &&
           (endpoint_is_local(&address->any) || find_owner(scan, address) != NULL);
}

// Finds the source address that the kernel would use for a datagram to `to`, by connecting a UDP
// socket, which sends nothing. Returns 0 or an errno.
static int query_source(const struct unicast *unicast, const union udp_address *to,
                        union udp_address *source)
{
    socklen_t len = sizeof *source;
    int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    *source = unicast->local;
    source->v4.sin_port = 0;
    bool is_found =
        fd >= 0 &&
        (udp_is_wildcard(source) || bind(fd, &source->any, udp_address_len(source)) == 0) &&
        connect(fd, &to->any, udp_address_len(to)) == 0 && getsockname(fd, &source->any, &len) == 0;
    int error = is_found ? 0 : errno;
    if (fd >= 0) {
        close(fd);
    }
    source->v4.sin_port = unicast->local.v4.sin_port;
    return error;
}

static bool is_same_scope(const union udp_address *one, const union udp_address *other)
{
    return udp_is_ipv6(one) == udp_is_ipv6(other) &&
           endpoint_is_local(&one->any) == endpoint_is_local(&other->any) &&
           (!udp_is_ipv6(one) || one->v6.sin6_scope_id == other->v6.sin6_scope_id);
}

// Returns this node's own address in the peer list, for use as the source address when sending to
// `to`, or NULL. Peers accept only listed senders, but the kernel may prefer another address of
// this host, such as a floating or temporary one.
static const union udp_address *find_listed_source(const struct scan *scan,
                                                   const union udp_address *to)
{
    const struct peer_list *list = &scan->unicast->peers;
    for (size_t i = 0; i < list->count; i++) {
        for (size_t j = 0; j < list->peers[i].address_count; j++) {
            const union udp_address *address = &list->peers[i].addresses[j];
            if (is_same_scope(address, to) && is_self(scan, address)) {
                return address;
            }
        }
    }
    return NULL;
}

static bool find_route(const struct scan *scan, struct unicast_target *target)
{
    char ip[INET6_ADDRSTRLEN];
    union udp_address source;
    endpoint_format_ip(&target->to.any, ip);
    int error = has_family(scan->unicast, &target->to)
                    ? query_source(scan->unicast, &target->to, &source)
                    : EAFNOSUPPORT;
    if (error != 0) {
        return host_error(scan->error_text, "no peer can be reached: %s: %s", ip, strerror(error));
    }
    const struct ifaddrs *owner = find_owner(scan, &source);
    if (owner != NULL && (owner->ifa_flags & IFF_RUNNING) == 0) {
        return host_error(scan->error_text, "%s has no carrier; check the cable", owner->ifa_name);
    }
    const union udp_address *listed = find_listed_source(scan, &target->to);
    bool is_source_listed = peer_list_contains(&scan->unicast->peers, &source);
    if (listed != NULL && !is_source_listed) {
        target->from = *listed;
    }
    target->usual = source;
    target->is_from_listed = listed != NULL || is_source_listed;
    return true;
}

static const struct unicast_target *find_target(const struct unicast *unicast,
                                                const union udp_address *to)
{
    for (size_t i = 0; i < unicast->target_count; i++) {
        if (peer_address_equal(&unicast->targets[i].to, to)) {
            return &unicast->targets[i];
        }
    }
    return NULL;
}

static void add_target(struct unicast *unicast, const struct unicast_target *target)
{
    if (find_target(unicast, &target->to) != NULL) {
        return;
    }
    if (unicast->target_count == UNICAST_TARGETS_MAX) {
        char ip[INET6_ADDRSTRLEN];
        endpoint_format_ip(&target->to.any, ip);
        host_log(unicast->peers.config, ACTOR_LOG_WARNING,
                 "the peers have more than %d addresses; not sending to %s", UNICAST_TARGETS_MAX,
                 ip);
        return;
    }
    unicast->targets[unicast->target_count++] = *target;
    if (unicast->other_end[0] == '\0' && !endpoint_is_local(&target->to.any)) {
        endpoint_format_ip(&target->to.any, unicast->other_end);
    }
}

static bool is_own_name(const struct scan *scan, const struct listed_peer *peer)
{
    bool is_own = false;
    for (size_t i = 0; i < peer->address_count; i++) {
        is_own |= is_self(scan, &peer->addresses[i]);
    }
    return is_own;
}

// Adds the peer's reachable addresses of one family. Returns whether there are any.
static bool add_family(struct scan *scan, const struct listed_peer *peer, int family)
{
    bool is_reachable = false;
    for (size_t i = 0; i < peer->address_count; i++) {
        struct unicast_target target = {.to = peer->addresses[i]};
        if (target.to.any.sa_family != family || is_self(scan, &target.to)) {
            continue;
        }
        scan->has_others |= has_family(scan->unicast, &target.to) || !is_own_name(scan, peer);
        const struct unicast_target *old = find_target(scan->before, &target.to);
        if (old != NULL) {
            target.known_as = old->known_as;
        }
        if (find_route(scan, &target)) {
            add_target(scan->unicast, &target);
            is_reachable = true;
        }
    }
    return is_reachable;
}

bool unicast_scan(struct unicast *unicast, char error_text[HOST_REASON_MAX])
{
    struct ifaddrs *interfaces;
    const struct listed_peer *peer = peer_list_pending(&unicast->peers);
    if (peer != NULL) {
        return host_error(error_text, "waiting for the name lookup of %s", peer->host);
    }
    if (getifaddrs(&interfaces) != 0) {
        return host_error(error_text, "the interfaces cannot be listed: %s", strerror(errno));
    }
    const struct unicast before = *unicast;
    struct scan scan = {
        .unicast = unicast, .before = &before, .interfaces = interfaces, .error_text = error_text};
    unicast->target_count = 0;
    unicast->other_end[0] = '\0';
    for (size_t i = 0; i < unicast->peers.count; i++) {
        unicast->peers.peers[i].is_self = is_own_name(&scan, &unicast->peers.peers[i]);
        // Use a peer's IPv6 addresses only if none of its IPv4 addresses is reachable, so that the
        // peer does not get each datagram twice.
        if (!add_family(&scan, &unicast->peers.peers[i], AF_INET)) {
            add_family(&scan, &unicast->peers.peers[i], AF_INET6);
        }
    }
    freeifaddrs(interfaces);
    peer = peer_list_unknown(&unicast->peers);
    // Keep the link down if a DNS failure leaves no destination. Otherwise this node would become
    // leader on its own while the unresolved peer leads too.
    if (unicast->target_count == 0 && peer != NULL) {
        return host_error(error_text, "the name lookup of %s failed: %s", peer->host,
                          gai_strerror(peer->error));
    }
    return unicast->target_count > 0 || !scan.has_others;
}

// --- Sending -----------------------------------------------------------------------------------

void unicast_learn_source(struct unicast *unicast, const union udp_address *sender,
                          const union udp_address *receiver)
{
    unicast->known_as = *receiver;
    for (size_t i = 0; i < unicast->target_count; i++) {
        if (udp_is_same_ip(&unicast->targets[i].to.any, &sender->any)) {
            unicast->targets[i].known_as = *receiver;
        }
    }
}

// Lets the kernel choose the source address if `from` fails, as when this host has lost it.
static int send_preferring(struct unicast_socket *sockets, const union udp_address *to,
                           const union udp_address *from, struct iovec parts[2])
{
    int error = unicast_socket_send(sockets, to, from, parts);
    return error == 0 || from->any.sa_family == AF_UNSPEC
               ? error
               : unicast_socket_send(sockets, to, &(union udp_address){0}, parts);
}

// The peer list lacks this host's address if its own name resolves to 127.0.1.1. A peer accepts the
// address to which it sends. Until it has sent, it gets a second copy from the address that other
// nodes use, so that two hosts that refuse each other's default source address still meet.
int unicast_send(const struct unicast *unicast, struct unicast_socket *sockets,
                 const struct unicast_target *target, struct iovec parts[2])
{
    const union udp_address *from = &target->from, *guess = &unicast->known_as;
    if (!target->is_from_listed && target->known_as.any.sa_family != AF_UNSPEC) {
        from = &target->known_as;
    } else if (!target->is_from_listed && guess->any.sa_family != AF_UNSPEC &&
               is_same_scope(guess, &target->to) &&
               !udp_is_same_ip(&guess->any, &target->usual.any)) {
        unicast_socket_send(sockets, &target->to, guess, parts);
    }
    return send_preferring(sockets, &target->to, from, parts);
}

// Skips an unlisted sender whose address a DNS lookup has since added to the listed peers, because
// that node would get each datagram twice.
bool unicast_send_to_guests(const struct unicast *unicast, struct unicast_socket *sockets,
                            struct iovec parts[2], uint64_t now_ms)
{
    bool is_sent = false;
    for (size_t i = 0; i < GUESTS_MAX; i++) {
        const struct guest *guest = &unicast->guests.list[i];
        if (guest->until_ms > now_ms && !peer_list_contains(&unicast->peers, &guest->address)) {
            is_sent |= send_preferring(sockets, &guest->address, &guest->known_as, parts) == 0;
        }
    }
    return is_sent;
}
