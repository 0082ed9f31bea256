// SPDX-License-Identifier: MIT
#include "tls_watch.h"

#include "base/os/clock.h"
#include "base/util/time_units.h"

#include <stdio.h>
#include <sys/param.h>

// The time between two probes.
enum { SOUND_S = 24 * 3600, EXPIRING_S = 6 * 3600, FAILING_S = 3600 };

// Probes also when a warning or the end is due, because the broker may have renewed by then.
static int64_t interval_s(const struct mqtt_expiry *expiry)
{
    if (expiry->text[0] == '\0') {
        return SOUND_S;
    }
    if (expiry->read_s < expiry->warn_s) {
        return MIN(expiry->warn_s - expiry->read_s, SOUND_S);
    }
    if (expiry->read_s < expiry->end_s) {
        return MIN(expiry->end_s - expiry->read_s, EXPIRING_S);
    }
    return FAILING_S;
}

static void on_probed(void *context, const struct probe_report *report)
{
    struct tls_watch *watch = context;
    watch->job = NULL;
    watch->login = report->login;
    if (report->depth == PROBE_NOTHING) {
        return;
    }
    // A failure of the network says nothing about the certificates.
    bool is_conclusive = report->outcome != PROBE_UNREACHABLE && report->outcome != PROBE_NO_TLS;
    if (is_conclusive) {
        watch->last = *report;
    }
    bool has_passed = is_conclusive && report->outcome != PROBE_REFUSED;
    int64_t wait_s = has_passed ? interval_s(&report->expiry) : FAILING_S;
    watch->due_ns = clock_boottime_ns() + wait_s * NS_PER_S;
}

void tls_watch_update(struct tls_watch *watch, struct uv_loop_s *loop,
                      const struct mqtt_broker *broker, const char *address)
{
    if (watch->job != NULL) {
        return;
    }
    enum probe_depth depth = address != NULL ? PROBE_SESSION : PROBE_FILES;
    struct probe_request request = {.depth_after_change = depth, .login = watch->login};
    request.depth = clock_boottime_ns() >= watch->due_ns ? depth : PROBE_NOTHING;
    snprintf(request.address, sizeof request.address, "%s", address != NULL ? address : "");
    watch->job = broker_probe_start(loop, broker, &request, on_probed, watch);
}

enum actor_tls_state tls_state_of(const struct probe_report *report,
                                  const struct mqtt_broker *broker, char *text, size_t size)
{
    const struct mqtt_expiry *expiry = &report->expiry;
    if (report->outcome == PROBE_REFUSED) {
        snprintf(text, size, "%s port %d: %s", broker->host, broker->port, report->failure);
        return ACTOR_TLS_FAILING;
    }
    if (expiry->text[0] != '\0' && expiry->read_s >= expiry->warn_s) {
        snprintf(text, size, "%s port %d: %s", broker->host, broker->port, expiry->text);
        return expiry->read_s < expiry->end_s ? ACTOR_TLS_EXPIRING : ACTOR_TLS_FAILING;
    }
    return ACTOR_TLS_OK;
}
