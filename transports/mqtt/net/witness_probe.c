// SPDX-License-Identifier: MIT
#include "witness_probe.h"

#include "os/resolver.h"
#include "transports/common/host.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum { PERIOD_MS = 3000, POLL_MS = 250 };
enum { MISSES_MAX = 2 }; // a name server may return only some of the addresses

// Keeps the last addresses after a failure, because the name server may have failed with the peer.
static void on_resolved(void *context, int error, struct addrinfo *found)
{
    struct witness_probe *probe = context;
    probe->lookup = NULL;
    if (error == 0) {
        mqtt_connect_adopt(&probe->addresses, found);
    } else if (probe->addresses.count == 0) {
        probe->config->host_ops->probed(probe->config->host, gai_strerror(error), false);
    }
}

// Stays with an address that works, until the name has lost it and the host agrees.
static const struct mqtt_address *choose_target(struct witness_probe *probe)
{
    const struct mqtt_addresses *addresses = &probe->addresses;
    for (size_t i = 0; i < addresses->count; i++) {
        char text[sizeof probe->target];
        mqtt_address_format(&addresses->list[i], text, sizeof text);
        if (strcmp(text, probe->target) == 0) {
            probe->misses = 0;
            bool has_failed = probe->has_failed || strcmp(text, probe->unanswered) == 0;
            return &addresses->list[(i + has_failed) % addresses->count];
        }
    }
    bool works = probe->target[0] != '\0' && !probe->has_failed;
    if (works && (probe->misses++ < MISSES_MAX || !probe->may_move)) {
        return &probe->last;
    }
    probe->misses = 0;
    return addresses->list;
}

// A changed login is reported like a new address, because it needs a new test too.
static void report(struct witness_probe *probe, int error)
{
    bool has_moved = false;
    probe->has_failed = error != 0;
    if (error == 0) {
        has_moved = probe->address[0] != '\0' && strcmp(probe->address, probe->target) != 0;
        memcpy(probe->address, probe->target, sizeof probe->address);
    }
    if (error == 0 && probe->may_move) {
        uint64_t login = host_login_stamp(probe->config);
        has_moved |= login != probe->login;
        probe->login = login;
    }
    probe->may_move = probe->config->host_ops->probed(
        probe->config->host, error != 0 ? strerror(error) : NULL, has_moved);
}

static void begin(struct witness_probe *probe)
{
    probe->started_ms = uv_now(probe->config->loop);
    if (probe->lookup == NULL) {
        probe->lookup = resolver_start(probe->config->loop, probe->config->address, probe->port,
                                       on_resolved, probe);
    }
    if (probe->addresses.count == 0) {
        return;
    }
    probe->last = *choose_target(probe);
    mqtt_address_format(&probe->last, probe->target, sizeof probe->target);
    probe->fd = mqtt_connect_tunnel_socket(&probe->last, 0);
    if (probe->fd < 0) {
        report(probe, errno);
    }
}

// The timer is set before a report, in which the host may stop the probe.
static void on_timer(uv_timer_t *timer)
{
    struct witness_probe *probe = (struct witness_probe *)timer;
    uint64_t elapsed_ms = uv_now(timer->loop) - probe->started_ms;
    if (probe->fd < 0) {
        uv_timer_start(timer, on_timer, PERIOD_MS, 0);
        begin(probe);
        if (probe->fd >= 0) {
            uv_timer_start(timer, on_timer, POLL_MS, POLL_MS);
        }
        return;
    }
    int error = ETIMEDOUT;
    if (poll(&(struct pollfd){.fd = probe->fd, .events = POLLOUT}, 1, 0) > 0) {
        getsockopt(probe->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
    } else if (elapsed_ms < PERIOD_MS) {
        return;
    }
    close(probe->fd);
    probe->fd = -1;
    uv_timer_start(timer, on_timer, elapsed_ms < PERIOD_MS ? PERIOD_MS - elapsed_ms : 0, 0);
    report(probe, error);
}

void witness_probe_start(struct witness_probe *probe, const struct actor_transport_config *config,
                         int port)
{
    probe->config = config;
    probe->port = port;
    probe->login = host_login_stamp(config);
    probe->fd = -1;
    uv_timer_start(&probe->timer, on_timer, 0, 0);
}

void witness_probe_stop(struct witness_probe *probe)
{
    uv_timer_stop(&probe->timer);
    resolver_cancel(probe->lookup);
    if (probe->config != NULL && probe->fd >= 0) {
        close(probe->fd);
    }
}
