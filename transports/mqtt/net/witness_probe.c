// SPDX-License-Identifier: MIT
#include "witness_probe.h"

#include "base/os/resolver.h"
#include "transports/common/host.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum { PERIOD_MS = 3000, SESSION_PERIOD_MS = 20000 };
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

// Some brokers close the probe's session without an answer, so only one that has answered must do
// so again.
static bool judge(struct witness_probe *probe, const struct probe_report *report)
{
    if (report->outcome == PROBE_UNANSWERED) {
        return !probe->expects_answer;
    }
    if (report->outcome == PROBE_PASSED && report->depth == PROBE_SESSION) {
        probe->expects_answer = true;
    }
    return report->outcome == PROBE_PASSED;
}

static void begin(uv_timer_t *timer);

// A changed login is reported like a new address, because it needs a new test too. The timer is set
// before the report, in which the host may stop the probe.
static void on_probed(void *context, const struct probe_report *report)
{
    struct witness_probe *probe = context;
    uint64_t elapsed_ms = uv_now(probe->config->loop) - probe->started_ms;
    bool has_moved = false;
    probe->job = NULL;
    mqtt_meter_add(&probe->meter, report->traffic);
    probe->has_failed = !judge(probe, report);
    // Back off while sessions fail, because the broker logs each of them.
    bool backs_off = probe->has_failed && report->outcome != PROBE_UNREACHABLE;
    probe->backoff_ms = backs_off ? MIN(probe->backoff_ms + PERIOD_MS, SESSION_PERIOD_MS) : 0;
    uint64_t period_ms = MAX(probe->backoff_ms, PERIOD_MS);
    uv_timer_start(&probe->timer, begin, period_ms - MIN(elapsed_ms, period_ms), 0);
    if (report->depth == PROBE_SESSION) {
        probe->session = *report;
        probe->session_ms = probe->started_ms + SESSION_PERIOD_MS;
    }
    if (!probe->has_failed) {
        has_moved = probe->address[0] != '\0' && strcmp(probe->address, probe->target) != 0;
        memcpy(probe->address, probe->target, sizeof probe->address);
    }
    if (!probe->has_failed && probe->may_move) {
        has_moved |= report->login != probe->login;
        probe->login = report->login;
    }
    probe->may_move = probe->config->host_ops->probed(
        probe->config->host, probe->has_failed ? report->failure : NULL, has_moved);
}

static enum probe_depth choose_depth(const struct witness_probe *probe)
{
    // Only a session can end a failure, or qualify a new address.
    if (probe->has_failed || strcmp(probe->address, probe->target) != 0) {
        return PROBE_SESSION;
    }
    return probe->started_ms >= probe->session_ms ? PROBE_SESSION : PROBE_PORT;
}

static void begin(uv_timer_t *timer)
{
    struct witness_probe *probe = (struct witness_probe *)timer;
    probe->started_ms = uv_now(timer->loop);
    if (probe->lookup == NULL) {
        probe->lookup =
            resolver_start(timer->loop, probe->broker.host, probe->broker.port, on_resolved, probe);
    }
    if (probe->addresses.count > 0) {
        probe->last = *choose_target(probe);
        mqtt_address_format(&probe->last, probe->target, sizeof probe->target);
        struct probe_request request = {.depth = choose_depth(probe),
                                        .depth_after_change = PROBE_SESSION,
                                        .login = probe->session.login};
        memcpy(request.address, probe->target, sizeof request.address);
        probe->job = broker_probe_start(timer->loop, &probe->broker, &request, on_probed, probe);
    }
    if (probe->job == NULL) {
        uv_timer_start(timer, begin, PERIOD_MS, 0);
    }
}

void witness_probe_start(struct witness_probe *probe, const struct actor_transport_config *config,
                         const struct mqtt_broker *broker)
{
    probe->config = config;
    probe->broker = *broker;
    probe->login = host_login_stamp(config);
    uv_timer_start(&probe->timer, begin, 0, 0);
}

void witness_probe_note_login(struct witness_probe *probe, const char *address)
{
    snprintf(probe->address, sizeof probe->address, "%s", address);
    // A broker that accepts a login works, whatever it does with the probe.
    if (probe->has_failed) {
        probe->expects_answer = false;
    }
}

void witness_probe_stop(struct witness_probe *probe)
{
    uv_timer_stop(&probe->timer);
    resolver_cancel(probe->lookup);
    background_cancel(probe->job);
}
