// SPDX-License-Identifier: MIT
#include "address_set.h"

#include "neighbors.h"
#include "netdev.h"
#include "os/clock.h"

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
            survey.is_ahead |= is_same && !has_seen_own && ip->prefix.family == AF_INET;
        } else {
            has_seen_own |= other->is_primary;
            survey.is_covered |= other->prefix.length <= ip->prefix.length &&
                                 ip_prefix_contains(&other->prefix, ip->prefix.bytes);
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
    if (survey_host(host, ip, cache->device.index).is_taken) {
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

// --- Removing ------------------------------------------------------------------------------------

static int remove_address(struct floating_ip *ip, struct device_cache *cache)
{
    int error = find_device(cache, ip);
    if (error == 0 && ip->has_route) {
        netdev_remove_route(&cache->device, &ip->prefix); // after a failure the route expires
    }
    if (error == 0) {
        error = netdev_remove_address(&cache->device, &ip->prefix);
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
    int error = netdev_add_address(device, &ip->prefix, (uint32_t)seconds);
    if (error == 0 && needs_route) {
        ip->has_route = true;
        error = netdev_add_route(device, &ip->prefix, (uint32_t)seconds);
    } else if (error == 0 && ip->has_route) {
        error = netdev_remove_route(device, &ip->prefix);
        ip->has_route = error != 0;
    }
    return error;
}

static int hold_address(const struct host_addresses *host, struct floating_ip *ip,
                        const struct netdev *device, int64_t until_ns)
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
    if (survey.is_ahead) {
        netdev_remove_address(device, &ip->prefix); // adding it again puts it last
    }
    bool is_current = survey.is_present && !survey.is_ahead && ip->expires_ns > until_ns &&
                      ip->has_route == needs_route;
    return is_current ? 0 : renew(ip, device, needs_route, until_ns);
}

int64_t address_set_hold(struct address_set *set, int64_t until_ns)
{
    struct host_addresses host;
    struct device_cache cache = {0};
    int64_t now_ns = clock_boottime_ns(), next_ns = now_ns + RENEW_NS;
    int error = netdev_list_addresses(&host);
    for (int i = 0; i < set->count && next_ns != 0; i++) {
        struct floating_ip *ip = &set->list[i];
        bool is_new = ip->expires_ns == 0;
        error = error != 0 ? error : find_device(&cache, ip);
        error = error != 0 ? error : hold_address(&host, ip, &cache.device, until_ns);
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
