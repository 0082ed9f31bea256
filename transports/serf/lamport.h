// SPDX-License-Identifier: MIT
// Detects Serf user events that arrive too late, by their Lamport times (logical clock values).
//
// Gossip is probabilistic: with five agents and the "local" profile, an agent misses about one
// event in twenty and receives it up to 30 s later, in a state sync with another agent. After a
// partition heals, the other side's events arrive the same way, regardless of age. An old beacon or
// claim would then be mistaken for a current one.
//
// An event has no timestamp, but its Lamport time exceeds every time that the sending agent has
// seen. An event is therefore stale if its time is below a time seen here 2 s earlier, which every
// agent should know by then. An equal time is accepted: an agent that missed the last event reuses
// that time, and its event must get through. (In a measurement, none of 4,366 timely events was
// rejected, and five in six events over 2 s late were detected. A tolerance of 4 detects only
// half.)
#ifndef TRANSPORTS_SERF_LAMPORT_H
#define TRANSPORTS_SERF_LAMPORT_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SERF_LAMPORT_STALE_MS = 2000,
    SERF_LAMPORT_STEP_MS = 250,
    SERF_LAMPORT_STEPS = SERF_LAMPORT_STALE_MS / SERF_LAMPORT_STEP_MS + 2,
    // A recorded Lamport time is forgotten after this long, so that a bogus, huge value cannot make
    // all other events look stale forever.
    SERF_LAMPORT_EXPIRY_MS = 60000,
};

// State of the stale-event filter. Zero-initialize it for each connection, because a restarted Serf
// agent counts its Lamport time from 1 again.
struct serf_lamport {
    uint64_t settled; // highest Lamport time seen at least SERF_LAMPORT_STALE_MS ago
    int64_t settled_ms;
    struct serf_lamport_step {
        int64_t end_ms;
        uint64_t highest;
    } steps[SERF_LAMPORT_STEPS]; // highest Lamport time of each recent interval, oldest first
    int count;
};

// Records an event with Lamport time `number` and returns whether the event is stale. `now_ms` must
// come from one monotonic clock.
bool serf_lamport_is_stale(struct serf_lamport *filter, uint64_t number, int64_t now_ms);

#endif
