// SPDX-License-Identifier: MIT
#include "check_lease.h"

#include "base/util/lease_times.h"
#include "base/util/time_units.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "wire_sizes.h"

#include "asyncactor/transport.h"
#include "asyncactor/voting.h"

#include <stdio.h>
#include <sys/param.h>

#define RECONNECTION_NS (1200 * NS_PER_MS) // from the broker's return to an acknowledged heartbeat
#define KILL_MARGIN_NS (50 * NS_PER_MS)    // as in ctl/role/deadline.c

struct lease_times {
    int64_t gap_ns, lease_ns;
    int64_t left_ns;   // of the lease, just before a renewal
    int64_t notice_ns; // the longest grace that fits
    int64_t grace_ns;
    bool is_keepalive_shorter;
};

static const struct actor_transport_info *transport_of(const struct settings *settings)
{
    const char *url = raw_values_text(settings->raw_values, "transport");
    return actor_transport_describe(url != NULL ? url : "local:");
}

static struct lease_times times_of(const struct settings *settings,
                                   const struct group_settings *group)
{
    struct actor_times times;
    actor_config_times(group->config, &times);
    int64_t gap_ns = times.gap_ns;
    int64_t lease_ns = actor_config_steady_time(group->config, ACTOR_TIME_LEASE);
    int64_t heartbeat_ns = actor_config_steady_time(group->config, ACTOR_TIME_HEARTBEAT);
    int64_t keepalive_ns = 0;
    if (transport_of(settings)->ops->proves) {
        keepalive_ns = wire_keepalive_ns(settings);
    }

    // A leader with a command renews a short lease more often (rule L3).
    int64_t interval_ns = MIN(heartbeat_ns, lease_ns - lease_reserve_ns(gap_ns));
    int64_t notice_ns = lease_notice_ns(lease_ns, keepalive_ns, heartbeat_ns, gap_ns);
    int64_t grace_ns = settings->grace_ns >= 0 ? settings->grace_ns : gap_ns;
    return (struct lease_times){.gap_ns = gap_ns,
                                .lease_ns = lease_ns,
                                .left_ns = lease_span_ns(lease_ns, keepalive_ns) - interval_ns,
                                .notice_ns = notice_ns,
                                .is_keepalive_shorter = keepalive_ns > 0 && keepalive_ns < lease_ns,
                                .grace_ns = grace_ns};
}

// Converts to seconds, rounded down to a tenth.
static double at_least(int64_t ns)
{
    int64_t tenths = ns / (100 * NS_PER_MS);
    return (double)tenths / 10;
}

// Assumes that the outage begins just before a heartbeat (rule L9).
static int64_t outage_ns(const struct lease_times *times, int64_t grace_ns)
{
    int64_t stop_ns = KILL_MARGIN_NS + MIN(grace_ns, times->notice_ns);
    return times->left_ns - MAX(stop_ns, times->gap_ns / 4) - RECONNECTION_NS;
}

void check_lease_print(const struct settings *settings, const struct group_settings *group)
{
    const struct lease_times times = times_of(settings, group);
    printf("  first start: %g s after connecting\n",
           (double)(times.lease_ns + times.gap_ns) / NS_PER_S);

    if (transport_of(settings)->set_pace == NULL || settings->added_link_count > 0) {
        return; // the job does not depend on one broker
    }
    double outage = at_least(outage_ns(&times, times.grace_ns));
    if (outage <= 0) {
        printf("  outage of the broker that the job outlasts: none; that needs a longer lease or "
               "keepalive\n");
        return;
    }

    // An agent does not know the grace of its runners. A service takes the longest that fits.
    double least = at_least(outage_ns(&times, times.notice_ns));
    printf("  outage of the broker that the job outlasts: %g s", outage);
    if (settings->command == NULL && least < outage) {
        printf(" for a command with the default grace, %g s for a service or the longest grace",
               least);
    }
    printf("\n");
}

void check_lease_warn(const struct settings *settings)
{
    const struct group_settings *group = &settings->groups[0];
    if (settings->command == NULL) {
        return;
    }
    if (group->is_strict || actor_config_voters(group->config) > 0) {
        return;
    }

    const struct lease_times times = times_of(settings, group);
    int64_t fitting_ns = MAX(times.notice_ns, times.gap_ns / 4 - KILL_MARGIN_NS);
    if (times.grace_ns > fitting_ns) {
        log_printf(ACTOR_LOG_WARNING,
                   "the grace of %g s does not fit into the lease of %g s, so in an outage the "
                   "command is killed %g s after its SIGTERM; lower --grace, or raise %s",
                   (double)times.grace_ns / NS_PER_S, (double)times.lease_ns / NS_PER_S,
                   at_least(fitting_ns), times.is_keepalive_shorter ? "--keepalive" : "--lease");
    }
}
