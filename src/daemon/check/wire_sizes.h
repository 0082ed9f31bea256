// SPDX-License-Identifier: MIT
// What the estimates of actord --check assume about a connection to a broker.
#ifndef DAEMON_CHECK_WIRE_SIZES_H
#define DAEMON_CHECK_WIRE_SIZES_H

#include "daemon/config/settings.h"

enum { WIRE_DAY_S = 86400, WIRE_MONTH_DAYS = 30 };

// Bytes on the wire. Each exchange ends with a bare acknowledgement of TCP.
enum {
    WIRE_HEADERS = 52, // IPv4, and TCP with timestamps
    WIRE_PING_BYTES = 3 * WIRE_HEADERS + 4,
    WIRE_PUBACK_BYTES = WIRE_HEADERS + 6,
};

// Returns the length of the topic on which this node sends reports or probes.
size_t wire_station_topic_bytes(const struct settings *settings,
                                const struct group_settings *group);

int64_t wire_keepalive_ns(const struct settings *settings);

#endif
