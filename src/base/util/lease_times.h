// SPDX-License-Identifier: MIT
// The times that follow from the length of a lease, for the engine, the library and actord --check.
#ifndef BASE_UTIL_LEASE_TIMES_H
#define BASE_UTIL_LEASE_TIMES_H

#include <stdint.h>

// A lease ends earlier for its owner than for those who wait for it. That margin is the lease
// divided by this number, so 2 %, and allows for clocks that run at different rates (rules L3, N3).
enum { LEASE_MARGIN_DIVISOR = 50 };

// The default lease of a command and of a program, where the cycle and the gap allow it.
#define LEASE_DEFAULT_NS INT64_C(10000000000)

// In command mode at the default grace, a stop takes at most this long.
#define LEASE_STOP_MAX_NS INT64_C(9500000000)

// Returns a command's default grace in a stop for which the successor waits. It leaves time to
// hand over within the 10 s that container engines allow.
static inline int64_t lease_planned_grace_ns(int64_t gap_ns)
{
    const int64_t least_ns = INT64_C(8000000000);
    return gap_ns > least_ns ? gap_ns : least_ns;
}

static inline int64_t lease_less_margin_ns(int64_t lease_ns)
{
    return lease_ns - lease_ns / LEASE_MARGIN_DIVISOR;
}

// Returns how much of a lease must be left when a heartbeat is due, if work depends on the role.
// The work then outlasts a stall of 4/3 gap at any moment (rule L3). Under voting, this reserve
// leaves time to connect to the witness (rule U3).
static inline int64_t lease_reserve_ns(int64_t gap_ns)
{
    return gap_ns / 10 * 17;
}

// Returns the time from a heartbeat to the `until` that it gives (rules L3, J3). A `keepalive_ns`
// of 0 sets no limit.
static inline int64_t lease_span_ns(int64_t lease_ns, int64_t keepalive_ns)
{
    int64_t span_ns = lease_less_margin_ns(lease_ns);
    return keepalive_ns > 0 && keepalive_ns < span_ns ? keepalive_ns : span_ns;
}

// Returns how early a command may get SIGTERM: what is left of lease_span_ns()
// when the next heartbeat is 1.5 gap overdue. Work that begins to stop only then still outlasts the
// stall of rule L3.
static inline int64_t lease_notice_ns(int64_t lease_ns, int64_t keepalive_ns, int64_t heartbeat_ns,
                                      int64_t gap_ns)
{
    int64_t notice_ns = lease_span_ns(lease_ns, keepalive_ns) - heartbeat_ns - gap_ns * 3 / 2;
    return notice_ns > 0 ? notice_ns : 0;
}

#endif
