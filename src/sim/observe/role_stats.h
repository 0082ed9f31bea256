// SPDX-License-Identifier: MIT
// Statistics of a leader role: failover times, and the fraction of time with no leader, one leader
// or several.
#ifndef SIM_OBSERVE_ROLE_STATS_H
#define SIM_OBSERVE_ROLE_STATS_H

#include "samples.h"
#include "sim/world/world.h"

struct term;

struct role_stats { // zero-initialize before use
    const struct world *world;
    struct term *nodes;
    int node_count;
    int *holders; // the numbers of the nodes that are leader now
    int holder_count;
    // When the first node of this run started, and when a node first became leader; NEVER until
    // then.
    int64_t started_ns, first_ns;
    int64_t counted_ns;  // the time up to which `held_ns` has been accumulated
    int64_t orphaned_ns; // when the leader exited; NEVER once another node has taken over
    // Totals over all runs: the time with zero, one and several leaders, and samples in seconds of
    // the time from the start to the first leader and from a leader's exit to its successor.
    int64_t held_ns[3];
    struct samples firsts, takeovers;
};

// call at the start of each run
void role_stats_begin(struct role_stats *stats, const struct world *world);
void role_stats_end(struct role_stats *stats);
void role_stats_free(struct role_stats *stats);

// Advances the statistics to `now_ns`; call before handling any event. A node stops counting as
// leader when its lease expires, even if the node is frozen and cannot report that.
void role_stats_advance(struct role_stats *stats, int64_t now_ns);
void role_stats_node_started(struct role_stats *stats, int64_t now_ns);
// Records that the node has become leader or renewed its lease. The lease ends at `until_ns` on the
// node's own clock.
void role_stats_acquired(struct role_stats *stats, int node, int64_t now_ns, int64_t until_ns);
void role_stats_released(struct role_stats *stats, int node);
// Records that the node has exited. Returns whether it was leader.
bool role_stats_node_exited(struct role_stats *stats, int node, int64_t now_ns);

// Computes the fractions of time since the first leader with zero, one and several leaders. All are
// 0 if there never was a leader.
void role_stats_shares(const struct role_stats *stats, double shares[3]);

#endif
