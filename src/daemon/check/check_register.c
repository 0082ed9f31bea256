// SPDX-License-Identifier: MIT
#include "check_register.h"

#include "presence/stations/station_publisher.h"
#include "wire_sizes.h"

#include <stdio.h>

// MQTT packets, without their topics.
enum { PROBE_BYTES = 36, ANSWER_BYTES = 140 };

// The bytes that each message costs one agent. A bare acknowledgement of TCP ends each exchange.
struct prices {
    double own_probe;   // and its echo
    double other_probe; // of the second agent
    double answer;      // of the publisher, with its PUBACK and its echo
};

static struct prices prices_of(const struct settings *settings, const struct group_settings *group)
{
    // The register's topic is about as long as that of the probes.
    const double topic = (double)wire_station_topic_bytes(settings, group);
    return (struct prices){
        .own_probe = 2 * (PROBE_BYTES + topic) + 3 * WIRE_HEADERS,
        .other_probe = PROBE_BYTES + topic + 2 * WIRE_HEADERS,
        .answer = 2 * (ANSWER_BYTES + topic) + 3 * WIRE_HEADERS + WIRE_PUBACK_BYTES,
    };
}

// MQTT's pings fill the time between two probes.
static double ping_bytes(const struct settings *settings, int64_t interval_ns)
{
    const int64_t pings = (interval_ns - 1) / wire_keepalive_ns(settings);
    return (double)pings * WIRE_PING_BYTES;
}

static double megabytes(double bytes, int64_t interval_ns, int days)
{
    return bytes * days * WIRE_DAY_S * NS_PER_S / (double)interval_ns / 1e6;
}

void check_register_print(const struct settings *settings, const struct group_settings *group)
{
    if (!group->has_stations) {
        return;
    }

    struct actor_times times;
    actor_config_times(group->config, &times);
    const int64_t check_ns = station_check_interval_ns(times.gap_ns);
    const struct prices prices = prices_of(settings, group);
    const double request = prices.other_probe + prices.answer;

    // Of two agents, the publisher needs more. The other one probes half as often during a rest.
    const double resting = prices.own_probe + ping_bytes(settings, check_ns);
    const double probing = prices.own_probe + ping_bytes(settings, times.gap_ns);
    printf("  stations and watches cost one agent / each of two, without TLS and the devices' "
           "messages:\n");
    printf("    idle: about %.0f / %.0f MB a month\n",
           megabytes(resting, check_ns, WIRE_MONTH_DAYS),
           megabytes(resting + request / 2, check_ns, WIRE_MONTH_DAYS));
    printf("    while a device is overdue: about %.0f / %.0f MB a day\n",
           megabytes(probing, times.gap_ns, 1), megabytes(probing + request, times.gap_ns, 1));
}
