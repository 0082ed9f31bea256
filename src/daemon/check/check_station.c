// SPDX-License-Identifier: MIT
#include "check_station.h"

#include "base/util/time_units.h"
#include "wire_sizes.h"

#include <stdio.h>
#include <sys/param.h>

enum { NAT_TIMEOUT_S = 240 };

// Bytes on the wire. Each exchange ends with a bare acknowledgement of TCP.
enum {
    REPORT_BYTES = 2 * WIRE_HEADERS + 42, // with the expiry, and without the topic
    BEACON_BYTES = 2 * WIRE_HEADERS + 66, // among two agents with short names
};

static double seconds(int64_t ns)
{
    return (double)ns / NS_PER_S;
}

static void print_beacons(const struct group_settings *group, const struct actor_times *times)
{
    printf("group %s: a station; cycle %g s and gap %g s must be those of the agents\n",
           group->name, seconds(times->cycle_ns), seconds(times->gap_ns));
    printf("  it receives %.0f beacons a day\n", times->turns_a_day);
    printf("  beacons count as lost after %g s\n",
           seconds(2 * times->cycle_ns + 5 * times->gap_ns));
    printf("  %s\n", group->is_disabled ? "it never takes the turn, because it is disabled"
                                        : "it takes the turn only while no other node does");
}

// The broker sends the will after 1.5 keepalives. The other factors are those of the agents, in
// presence/stations/station_register.c.
static void print_detection(int keepalive_s, int for_s, int64_t leave_after_ns)
{
    double expiry_s = 2.2 * for_s, retry_s = for_s * 12.0 / 11;
    printf("  a crash is noticed at once\n");
    printf("  a loss of power or signal is noticed within %.0f s\n",
           MIN(1.5 * keepalive_s, expiry_s));
    printf("  a hang of actord is noticed within %.0f s, and one of your program only by a health "
           "check\n",
           expiry_s);
    printf("  a death during the broker's outage is noticed within %.0f s of the broker's return\n",
           retry_s + expiry_s);
    if (leave_after_ns >= 0) {
        printf("  the leave follows %g s later\n", seconds(leave_after_ns));
    } else {
        printf("  the leave follows after the agents' leave-after, by default 30 s\n");
    }
}

void check_station_print(const struct settings *settings, const struct group_settings *group)
{
    int keepalive_s = (int)howmany(settings->keepalive_ns, NS_PER_S);
    int for_s = (int)(settings->report_every_ns / NS_PER_S);
    if (for_s == 0) {
        for_s = (int)MAX(settings->keepalive_ns * 11 / 12 / NS_PER_S, 1);
    }
    int pings = (for_s - 1) / keepalive_s; // between two reports
    double reports_a_day = (double)WIRE_DAY_S / for_s;
    double bytes_a_day =
        reports_a_day * ((double)REPORT_BYTES + (double)wire_station_topic_bytes(settings, group) +
                         pings * WIRE_PING_BYTES);
    double idle_s = MIN(for_s, keepalive_s);
    if (settings->is_quiet) {
        printf("group %s: a quiet station; it receives no beacons, and never takes the turn\n",
               group->name);
        bytes_a_day += reports_a_day * (double)WIRE_PUBACK_BYTES;
    } else {
        struct actor_times times;
        actor_config_times(group->config, &times);
        print_beacons(group, &times);
        bytes_a_day += times.turns_a_day * (double)BEACON_BYTES;
        idle_s = MIN(idle_s, seconds(times.cycle_ns));
    }
    printf("  it reports every %d s, %s\n", for_s,
           pings > 0 ? "with MQTT's pings in between" : "in place of MQTT's ping");
    printf("  idle traffic: about %.1f MB a month, with TCP and IP headers and without TLS\n",
           bytes_a_day * (double)WIRE_MONTH_DAYS / 1e6);
    if (idle_s >= (double)NAT_TIMEOUT_S) {
        printf("  the connection is idle for %g s, but a NAT may forget it after %d s; shorten "
               "keepalive, and set report-every\n",
               idle_s, NAT_TIMEOUT_S);
    }
    print_detection(keepalive_s, for_s, group->leave_after_ns);
}
