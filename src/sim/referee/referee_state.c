// SPDX-License-Identifier: MIT
#include "referee_state.h"

#include <stdarg.h>
#include <stdio.h>

void add_violation(struct referee *r, enum invariant invariant, const char *format, ...)
{
    struct violation *first = &r->first_of[invariant];
    if ((r->config.waived >> invariant & 1) != 0) {
        return;
    }
    if (r->violations_of[invariant]++ == 0) {
        va_list args;
        va_start(args, format);
        first->invariant = invariant;
        first->at_ns = r->now_ns;
        vsnprintf(first->text, sizeof first->text, format, args);
        va_end(args);
    }
    if (r->violations++ == 0) {
        r->first = *first;
    }
}

const char *name_at(const struct referee *r, int node)
{
    return world_name(r->world, node);
}

struct partition *partition_of(struct referee *r, int node)
{
    return &r->partitions[world_partition(r->world, node)];
}

// --- Time bounds ---------------------------------------------------------------------------------

// Returns the allowance for late timers on two nodes and for clock skew.
int64_t tolerance_ns(const struct referee *r)
{
    return 4 * r->config.late_ns + 2 * params_slack_ns(&r->config.params);
}

int64_t gaps_ns(const struct referee *r, int tenths)
{
    return r->config.params.gap_ns / 10 * tenths;
}

// Returns the longest allowed time between the starts of two successive leaders (invariant I2),
// extended by `cycles` - 1 turn lengths.
int64_t leaderless_bound_ns(const struct referee *r, int cycles)
{
    return (cycles - 1) * r->config.params.cycle_ns +
           failover_bound_turn_ns(&r->config.params, r->config.latency_max_ns) +
           4 * r->config.late_ns;
}

// Returns how long two reconnected network partitions may take to discover each other and agree on
// a leader, without help from the transport's presence notifications.
int64_t merge_bound_ns(const struct referee *r)
{
    int cycles = r->config.latency_max_ns <= r->config.params.gap_ns / 2 ? 1 : 2;
    return cycles * r->config.params.cycle_ns + gaps_ns(r, 25) + r->config.latency_max_ns +
           tolerance_ns(r);
}

// --- Node state ----------------------------------------------------------------------------------

// Returns whether the node is cut off from the network in at least one direction. The invariants
// cover only nodes that can reach each other.
bool is_apart(const struct referee *r, int node)
{
    return r->nodes[node].cut_ns != NEVER || r->nodes[node].send_only ||
           r->nodes[node].receive_only;
}

// Returns whether the node is running and can both send and receive.
bool is_present(const struct referee *r, int node)
{
    return world_is_up(r->world, node) && !world_is_frozen(r->world, node) &&
           !world_is_cut(r->world, node) && !world_is_send_only(r->world, node) &&
           !world_is_receive_only(r->world, node);
}

bool is_on(const struct referee *r, int node, const struct partition *partition)
{
    return r->nodes[node].at == partition - r->partitions;
}

int count_ready(const struct referee *r, const struct partition *partition)
{
    int count = 0;
    for (int i = 0; i < r->node_count; i++) {
        count += is_on(r, i, partition) && is_present(r, i) && world_is_ready(r->world, i);
    }
    return count;
}
