// SPDX-License-Identifier: MIT
#include "address_set.h"

#include "base/os/clock.h"
#include "neighbors.h"
#include "netdev.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    // Interval at which lifetimes are extended, deleted addresses are restored, and devices are
    // checked.
    RENEW_NS = 300000000,
    // The interval between ARP or neighbour announcements doubles up to the maximum. They continue
    // indefinitely, because clients may have missed them during a network partition that this node
    // cannot detect, such as one that cut off only the clients.
    ANNOUNCE_MIN_NS = 25000000,
    ANNOUNCE_MAX_NS = 2000000000
};

static void describe(char problem[ADDRESS_PROBLEM_BYTES], const struct floating_ip *ip,
                     const char *what, int error)
{
    snprintf(problem, ADDRESS_PROBLEM_BYTES, "%s%s%s: %s%s%s", ip->text,
             ip->device[0] != '\0' ? " on " : "", ip->device, what, error != 0 ? ": " : "",
             error != 0 ? strerror(-error) : "");
}

static void log_address(const struct floating_ip *ip, const char *what, int error)
{
    char text[ADDRESS_PROBLEM_BYTES];
    describe(text, ip, what, error);
    dprintf(STDERR_FILENO, "actorctl: %s\n", text);
}

static uint8_t plain_length(const struct floating_ip *ip)
{
    return ip->prefix.family == AF_INET ? 32 : ip->prefix.length;
}

// Returns the address as the device has it.
static struct ip_prefix on_device(const struct floating_ip *ip)
{
    struct ip_prefix prefix = ip->prefix;
    prefix.length = ip->length;
    return prefix;
}

const char *address_set_add(struct address_set *set, const char *text, const char *device)
{
    struct floating_ip ip = {0};
    const char *problem = ip_prefix_parse(&ip.prefix, text);
    if (problem != NULL) {
        return problem;
    }
    if (device != NULL && (device[0] == '\0' || strlen(device) >= IF_NAMESIZE)) {
        return "a device name must have 1 to 15 bytes";
    }
    if (set->count == ADDRESS_SET_MAX) {
        return "a service can have at most 256 addresses";
    }
    snprintf(ip.text, sizeof ip.text, "%s", text);
    snprintf(ip.device, sizeof ip.device, "%s", device != NULL ? device : "");
    ip.length = plain_length(&ip);
    set->list[set->count++] = ip;
    return NULL;
}

// --- The host's view -----------------------------------------------------------------------------

// The last device that was looked up, because the addresses of a set seldom differ in that.
struct device_cache {
    char name[IF_NAMESIZE];
    struct netdev device;
    int error;
};

static int find_device(struct device_cache *cache, const struct floating_ip *ip)
{
    if (strcmp(cache->name, ip->device) != 0) {
        memcpy(cache->name, ip->device, sizeof cache->name);
        cache->error = netdev_find(&cache->device, ip->device);
    }
    return cache->error;
}

// How a floating address relates to the addresses that the host has now.
struct survey {
    bool is_present;
    bool is_taken;   // the host has the address as one of its own
    bool is_covered; // the subnet of an own address of the device includes the floating subnet
    bool is_ahead;   // it precedes all own addresses, so routes without a source would choose it
    uint8_t length;  // its prefix length on the device, if it is present
    uint8_t secondary_length; // the prefix length that makes it a secondary IPv4 address; 0: none
};

static struct survey survey_host(const struct host_addresses *host, const struct floating_ip *ip,
                                 unsigned index)
{
    struct survey survey = {0};
    bool has_seen_own = false;
    for (size_t i = 0; i < host->count; i++) {
        const struct host_address *other = &host->list[i];
        bool is_same = ip_prefix_has_same_address(&other->prefix, &ip->prefix);
        survey.is_taken |= is_same && !other->is_floating;
        if (other->index != index || other->prefix.family != ip->prefix.family) {
            continue;
        }
        if (other->is_floating) {
            survey.is_present |= is_same;
            survey.length = is_same ? other->prefix.length : survey.length;
            survey.is_ahead |= is_same && !has_seen_own && ip->prefix.family == AF_INET;
        } else {
            bool is_inside = ip_prefix_contains(&other->prefix, ip->prefix.bytes);
            has_seen_own |= other->is_primary;
            survey.is_covered |= is_inside && other->prefix.length <= ip->prefix.length;
            if (is_inside && other->is_primary && ip->prefix.family == AF_INET) {
                survey.secondary_length = other->prefix.length;
            }
        }
    }
    survey.is_ahead &= has_seen_own && survey.is_covered;
    return survey;
}

// Chooses the device with the smallest subnet that contains the address.
static bool choose_device(const struct host_addresses *host, struct floating_ip *ip)
{
    const struct host_address *best = NULL;
    for (size_t i = 0; i < host->count; i++) {
        const struct host_address *own = &host->list[i];
        if (!own->is_floating && own->prefix.family == ip->prefix.family &&
            ip_prefix_contains(&own->prefix, ip->prefix.bytes) &&
            (best == NULL || own->prefix.length > best->prefix.length)) {
            best = own;
        }
    }
    return best != NULL && if_indextoname(best->index, ip->device) != NULL;
}

static int check_address(const struct host_addresses *host, struct floating_ip *ip,
                         struct device_cache *cache, char problem[ADDRESS_PROBLEM_BYTES])
{
    if (ip->device[0] == '\0' && !choose_device(host, ip)) {
        describe(problem, ip, "no device of this host is in that subnet; set `device`", 0);
        return -ENETUNREACH;
    }
    int error = find_device(cache, ip);
    if (error != 0) {
        describe(problem, ip, "cannot find the device (see `ip link`)", error);
        return error;
    }
    struct survey survey = survey_host(host, ip, cache->device.index);
    if (survey.is_present && ip->prefix.family == AF_INET) {
        ip->length = survey.length; // a killed process may have left a secondary address
    }
    if (survey.is_taken) {
        describe(problem, ip,
                 "this host is configured with that address; choose an unused address, or remove "
                 "it with `ip address delete`",
                 0);
        return -EEXIST;
    }
    if (!cache->device.is_up) {
        describe(problem, ip, "waiting for the device to come up", 0);
        return -ENETDOWN;
    }
    return 0;
}

int address_set_check(struct address_set *set, char problem[ADDRESS_PROBLEM_BYTES])
{
    struct host_addresses host;
    struct device_cache cache = {0};
    int error = netdev_list_addresses(&host);
    if (error != 0) {
        snprintf(problem, ADDRESS_PROBLEM_BYTES, "cannot list the addresses: %s", strerror(-error));
    }
    for (int i = 0; i < set->count && error == 0; i++) {
        error = check_address(&host, &set->list[i], &cache, problem);
    }
    free(host.list);
    return error;
}

// --- Announcements -------------------------------------------------------------------------------

// Returns the process's socket for announcements of the address's family, or a negative errno. It
// stays open, because closing a packet socket takes many milliseconds.
static int announcer_of(const struct floating_ip *ip)
{
    static int sockets[2] = {-1, -1};
    int *fd = &sockets[ip->prefix.family == AF_INET6];
    if (*fd < 0) {
        *fd = neighbors_open(&ip->prefix);
    }
    return *fd;
}

static void announce_if_due(struct floating_ip *ip, const struct netdev *device, int64_t now_ns)
{
    if (now_ns < ip->announce_ns) {
        return;
    }
    int fd = announcer_of(ip);
    int error = fd < 0 ? fd : neighbors_announce(fd, device, &ip->prefix);
    // A new IPv6 address becomes usable a moment after it is added.
    if (error == -EADDRNOTAVAIL && ip->announce_ns == 0) {
        error = 0;
    }
    if (error != 0 && error != ip->announce_error) {
        log_address(ip, "cannot announce the address", error);
    }
    ip->announce_error = error;
    ip->announce_pause_ns = MIN(MAX(2 * ip->announce_pause_ns, ANNOUNCE_MIN_NS), ANNOUNCE_MAX_NS);
    ip->announce_ns = now_ns + ip->announce_pause_ns;
}

// --- The host's routes ---------------------------------------------------------------------------

static void record_route(void *context, const struct host_route *route)
{
    struct address_set *set = context;
    set->routes[set->route_count] = (struct route_source){route->key, route->source};
    set->route_count++;
}

static void record_routes_unless_held(struct address_set *set)
{
    for (int i = 0; i < set->count; i++) {
        if (set->list[i].expires_ns != 0) {
            return;
        }
    }
    set->route_count = 0;
    netdev_visit_routes(record_route, set);
}

// The addresses from `first` to before `end` are about to be removed.
struct removal {
    const struct address_set *set;
    const struct floating_ip *first, *end;
};

static bool is_held_source(const struct floating_ip *ip, uint32_t source)
{
    return ip->expires_ns != 0 && ip->prefix.family == AF_INET &&
           memcmp(ip->prefix.bytes, &source, sizeof source) == 0;
}

static void keep_route(void *context, const struct host_route *route)
{
    const struct removal *removal = context;
    const struct floating_ip *ip = removal->first;
    while (ip < removal->end && !is_held_source(ip, route->source)) {
        ip++;
    }
    for (int i = 0; ip < removal->end && i < removal->set->route_count; i++) {
        const struct route_source *former = &removal->set->routes[i];
        if (former->key != route->key || former->source == route->source) {
            continue;
        }
        int error = netdev_copy_route(route, former->source);
        if (error == -EINVAL) { // the host no longer has the former source
            error = netdev_copy_route(route, 0);
        }
        if (error != 0) {
            log_address(ip, "cannot keep a route that has this source; see `ip route`", error);
        }
    }
}

// Linux deletes an IPv4 route together with its source address. That is right only for the routes
// that were added after the address.
static void keep_routes(const struct address_set *set, const struct floating_ip *first, int count)
{
    netdev_visit_routes(keep_route, &(struct removal){set, first, first + count});
}

// --- Removing ------------------------------------------------------------------------------------

static int remove_address(struct floating_ip *ip, struct device_cache *cache)
{
    int error = find_device(cache, ip);
    if (error == 0 && ip->has_route) {
        netdev_remove_route(&cache->device, &ip->prefix); // after a failure the route expires
    }
    if (error == 0) {
        const struct ip_prefix address = on_device(ip);
        error = netdev_remove_address(&cache->device, &address);
    }
    ip->has_route = false;
    ip->expires_ns = ip->announce_ns = ip->announce_pause_ns = 0;
    return error == -ENODEV || error == -ENXIO ? 0 : error; // ENXIO: IPv6 is off on the device
}

static void release_address(struct floating_ip *ip, struct device_cache *cache)
{
    if (ip->expires_ns != 0) {
        int error = remove_address(ip, cache);
        log_address(ip,
                    error == 0 ? "removed"
                               : "cannot remove the address; it stays until its lifetime expires",
                    error);
    }
}

void address_set_remove(struct address_set *set)
{
    struct device_cache cache = {0};
    keep_routes(set, set->list, set->count);
    for (int i = 0; i < set->count; i++) {
        release_address(&set->list[i], &cache);
    }
}

int address_set_prepare(struct address_set *set, char problem[ADDRESS_PROBLEM_BYTES])
{
    struct device_cache cache = {0};
    for (int i = 0; i < set->count; i++) {
        struct floating_ip *ip = &set->list[i];
        int error = remove_address(ip, &cache);
        error = error != 0 ? error : MIN(announcer_of(ip), 0);
        if (error != 0) {
            describe(problem, ip,
                     error == -EPERM ? "run this command as root, or with CAP_NET_ADMIN and "
                                       "CAP_NET_RAW, to add and announce the address"
                                     : "cannot add or announce the address",
                     error);
            return error;
        }
    }
    return 0;
}

static const struct floating_ip *find_same(const struct address_set *set,
                                           const struct floating_ip *ip)
{
    for (const struct floating_ip *other = set->list; other < set->list + set->count; other++) {
        if (ip_prefix_has_same_address(&other->prefix, &ip->prefix) &&
            other->prefix.length == ip->prefix.length && strcmp(other->device, ip->device) == 0) {
            return other;
        }
    }
    return NULL;
}

// The process may be killed at any moment, so each held address stays listed throughout.
void address_set_replace(struct address_set *set, const struct address_set *next)
{
    struct device_cache cache = {0};
    for (int i = set->count - 1; i >= 0; i--) {
        if (find_same(next, &set->list[i]) == NULL) {
            keep_routes(set, &set->list[i], 1);
            release_address(&set->list[i], &cache);
            set->list[i] = set->list[set->count - 1];
            set->count--;
        }
    }
    for (int i = 0; i < next->count; i++) {
        if (find_same(set, &next->list[i]) == NULL) {
            set->list[set->count] = next->list[i];
            set->count++;
        }
    }
}

// --- Holding -------------------------------------------------------------------------------------

// The kernel counts lifetimes in whole seconds, so `until_ns` is rounded up.
static int renew(struct floating_ip *ip, const struct netdev *device, bool needs_route,
                 int64_t until_ns)
{
    int64_t now_ns = clock_boottime_ns();
    int64_t seconds = MIN(MAX(until_ns - now_ns, 0) / NS_PER_S + 1, IP_FLOATING_LIFETIME_MAX_S);
    ip->expires_ns = now_ns + seconds * NS_PER_S;
    const struct ip_prefix address = on_device(ip);
    int error = netdev_add_address(device, &address, (uint32_t)seconds);
    if (error == 0 && needs_route) {
        ip->has_route = true;
        error = netdev_add_route(device, &ip->prefix, (uint32_t)seconds);
    } else if (error == 0 && ip->has_route) {
        error = netdev_remove_route(device, &ip->prefix);
        ip->has_route = error != 0;
    }
    return error;
}

// The lifetime must cover the lease. A short lease may be renewed several times before the next
// look at the address, so while the lease lasts, the lifetime must also cover a late next look.
static bool is_renewal_due(const struct floating_ip *ip, int64_t until_ns)
{
    int64_t now_ns = clock_boottime_ns();
    bool may_expire_unseen = ip->expires_ns - now_ns <= 2 * (int64_t)RENEW_NS;
    return ip->expires_ns <= until_ns || (now_ns < until_ns && may_expire_unseen);
}

static int hold_address(const struct address_set *set, const struct host_addresses *host,
                        struct floating_ip *ip, const struct netdev *device, int64_t until_ns)
{
    struct survey survey = survey_host(host, ip, device->index);
    bool needs_route = !survey.is_covered && !ip_prefix_is_host(&ip->prefix);
    if (survey.is_taken) {
        ip->expires_ns = 0; // the address is now the host's own, and must not be removed
        return -EEXIST;
    }
    if (!device->is_up) {
        return -ENETDOWN;
    }
    const struct ip_prefix old = on_device(ip);
    bool is_secondary = set->are_secondary && survey.secondary_length != 0;
    ip->length = is_secondary ? survey.secondary_length : plain_length(ip);
    if (survey.is_present && ip->length != old.length) {
        // In this order the address is never absent, so the routes that use it stay.
        int error = renew(ip, device, needs_route, until_ns);
        netdev_remove_address(device, &old);
        return error;
    }
    if (survey.is_ahead) {
        keep_routes(set, ip, 1);
        netdev_remove_address(device, &old); // adding it again puts it last
    }
    bool is_current = survey.is_present && !survey.is_ahead && !is_renewal_due(ip, until_ns) &&
                      ip->has_route == needs_route;
    return is_current ? 0 : renew(ip, device, needs_route, until_ns);
}

int64_t address_set_hold(struct address_set *set, int64_t until_ns)
{
    struct host_addresses host;
    struct device_cache cache = {0};
    int64_t now_ns = clock_boottime_ns(), next_ns = now_ns + RENEW_NS;
    int error = netdev_list_addresses(&host);
    record_routes_unless_held(set);
    for (int i = 0; i < set->count && next_ns != 0; i++) {
        struct floating_ip *ip = &set->list[i];
        bool is_new = ip->expires_ns == 0;
        error = error != 0 ? error : find_device(&cache, ip);
        error = error != 0 ? error : hold_address(set, &host, ip, &cache.device, until_ns);
        if (error != 0) {
            log_address(ip, "cannot hold the address", error);
            next_ns = 0;
            continue;
        }
        announce_if_due(ip, &cache.device, now_ns);
        next_ns = MIN(next_ns, ip->announce_ns);
        if (is_new) {
            log_address(ip, "added", 0);
        }
    }
    free(host.list);
    return next_ns;
}
