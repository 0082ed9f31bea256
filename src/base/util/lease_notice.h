// SPDX-License-Identifier: MIT
// How early a command may get SIGTERM under `hold`, for the engine and for actord --check.
#ifndef BASE_UTIL_LEASE_NOTICE_H
#define BASE_UTIL_LEASE_NOTICE_H

#include <stdint.h>

// Returns the time from a heartbeat to the `until` that it gives (rules L3, J3). A `keepalive_ns`
// of 0 sets no limit.
static inline int64_t lease_span_ns(int64_t lease_ns, int64_t keepalive_ns)
{
    int64_t span_ns = lease_ns - lease_ns / 50;
    return keepalive_ns > 0 && keepalive_ns < span_ns ? keepalive_ns : span_ns;
}

// Returns the part of that time which is left when the next heartbeat is 1.5 gap overdue. Work that
// begins to stop only then still outlasts the stall of rule L3.
static inline int64_t lease_notice_ns(int64_t lease_ns, int64_t keepalive_ns, int64_t heartbeat_ns,
                                      int64_t gap_ns)
{
    int64_t notice_ns = lease_span_ns(lease_ns, keepalive_ns) - heartbeat_ns - gap_ns * 3 / 2;
    return notice_ns > 0 ? notice_ns : 0;
}

#endif
