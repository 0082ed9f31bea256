// SPDX-License-Identifier: MIT
#include "role_stats.h"

#include "sim/world/xalloc.h"

#include <string.h>

struct term {
    bool holds;
    int64_t until_ns;
};

static void grow_nodes(struct role_stats *t)
{
    int count = world_count(t->world);
    if (count > t->node_count) {
        size_t added = (size_t)(count - t->node_count);
        t->nodes = xreallocarray(t->nodes, (size_t)count, sizeof *t->nodes);
        t->holders = xreallocarray(t->holders, (size_t)count, sizeof *t->holders);
        memset(t->nodes + t->node_count, 0, added * sizeof *t->nodes);
        t->node_count = count;
    }
}

static void count_span(struct role_stats *t, int64_t until_ns)
{
    if (t->first_ns != NEVER && until_ns > t->counted_ns) {
        t->held_ns[t->holder_count < 2 ? t->holder_count : 2] += until_ns - t->counted_ns;
    }
    t->counted_ns = until_ns > t->counted_ns ? until_ns : t->counted_ns;
}

static void drop_holder(struct role_stats *t, int position)
{
    t->nodes[t->holders[position]].holds = false;
    t->holders[position] = t->holders[--t->holder_count];
}

static int first_to_end(const struct role_stats *t)
{
    int first = 0;
    for (int i = 1; i < t->holder_count; i++) {
        if (t->nodes[t->holders[i]].until_ns < t->nodes[t->holders[first]].until_ns) {
            first = i;
        }
    }
    return first;
}

void role_stats_advance(struct role_stats *t, int64_t now_ns)
{
    grow_nodes(t);
    while (t->holder_count > 0) {
        int first = first_to_end(t);
        int64_t until_ns = t->nodes[t->holders[first]].until_ns;
        if (until_ns > now_ns) {
            break;
        }
        count_span(t, until_ns);
        drop_holder(t, first);
    }
    count_span(t, now_ns);
}

void role_stats_released(struct role_stats *t, int node)
{
    for (int i = 0; i < t->holder_count; i++) {
        if (t->holders[i] == node) {
            drop_holder(t, i);
            return;
        }
    }
}

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

void role_stats_node_started(struct role_stats *t, int64_t now_ns)
{
    if (t->started_ns == NEVER) {
        t->started_ns = now_ns;
    }
}

void role_stats_acquired(struct role_stats *t, int node, int64_t now_ns, int64_t until_ns)
{
    struct term *node_state = &t->nodes[node];
    if (t->first_ns == NEVER) {
        t->first_ns = t->counted_ns = now_ns;
        samples_add(&t->firsts, seconds(now_ns - t->started_ns));
    }
    if (t->orphaned_ns != NEVER) {
        samples_add(&t->takeovers, seconds(now_ns - t->orphaned_ns));
        t->orphaned_ns = NEVER;
    }
    if (!node_state->holds) {
        node_state->holds = true;
        t->holders[t->holder_count++] = node;
    }
    node_state->until_ns = world_time_of(t->world, node, until_ns);
}

bool role_stats_node_exited(struct role_stats *t, int node, int64_t now_ns)
{
    bool holds = t->nodes[node].holds;
    if (holds) {
        t->orphaned_ns = now_ns;
        role_stats_released(t, node);
    }
    return holds;
}

void role_stats_shares(const struct role_stats *t, double shares[3])
{
    int64_t all_ns = t->held_ns[0] + t->held_ns[1] + t->held_ns[2];
    for (int i = 0; i < 3; i++) {
        shares[i] = all_ns > 0 ? (double)t->held_ns[i] / (double)all_ns : 0;
    }
}

void role_stats_begin(struct role_stats *t, const struct world *world)
{
    t->world = world;
    t->started_ns = t->first_ns = t->orphaned_ns = NEVER;
    t->counted_ns = 0;
}

void role_stats_end(struct role_stats *t)
{
    xfree(t->nodes);
    xfree(t->holders);
    t->nodes = NULL;
    t->holders = NULL;
    t->node_count = t->holder_count = 0;
}

void role_stats_free(struct role_stats *t)
{
    role_stats_end(t);
    samples_free(&t->firsts);
    samples_free(&t->takeovers);
}
