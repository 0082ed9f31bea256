// SPDX-License-Identifier: MIT
// Statistics of a leader role: failover times, and the fraction of time with no leader, one leader
// or several.
#ifndef SIM_TERMS_H
#define SIM_TERMS_H

#include "samples.h"
#include "sim/world/world.h"

struct term;

struct terms { // zero-initialize before use
    const struct world *world;
    struct term *seats;
    int seat_count;
    int *holders; // the current leaders
    int holder_count;
    int64_t started_ns, first_ns; // first start and first leader of this run, or NEVER
    int64_t counted_ns;           // held_ns is up to date until this time
    int64_t orphaned_ns;          // when the leader exited, if not yet replaced; or NEVER
    // Totals over all runs: the time with zero, one and several leaders, and samples in seconds of
    // the time from the start to the first leader and from a leader's exit to its successor.
    int64_t held_ns[3];
    struct samples firsts, takeovers;
};

void terms_begin(struct terms *terms, const struct world *world); // starts a run
void terms_end(struct terms *terms);
void terms_free(struct terms *terms);

// Call first for every event. A term expires by the clock, even if the leader is frozen and cannot
// report that.
void terms_count(struct terms *terms, int64_t now_ns);
void terms_started(struct terms *terms, int64_t now_ns); // a node has started
// Records that the node acquired or renewed the role until `until_ns` on its own clock.
void terms_take(struct terms *terms, int node, int64_t now_ns, int64_t until_ns);
void terms_drop(struct terms *terms, int node); // the node gave up the role
// Records that the node has exited. Returns whether it had the role.
bool terms_orphan(struct terms *terms, int node, int64_t now_ns);

// Computes the fractions of time since the first leader with zero, one and several leaders. All are
// 0 if there never was a leader.
void terms_shares(const struct terms *terms, double shares[3]);

#endif
