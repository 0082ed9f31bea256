// SPDX-License-Identifier: MIT
// The queries of world.h.
#include "world_state.h"

int64_t world_now_ns(const struct world *w)
{
    return w->now_ns;
}

int64_t world_next_ns(const struct world *w)
{
    return w->queue.count > 0 ? w->queue.entries[0].at_ns : NEVER;
}

int world_count(const struct world *w)
{
    return w->count;
}

const char *world_name(const struct world *w, int node)
{
    return w->nodes[node].name;
}

int world_partition(const struct world *w, int node)
{
    return w->nodes[node].partition;
}

bool world_is_running(const struct world *w, int node)
{
    return w->nodes[node].engine != NULL;
}

bool world_is_frozen(const struct world *w, int node)
{
    return w->nodes[node].frozen;
}

bool world_is_cut(const struct world *w, int node)
{
    return w->nodes[node].cut;
}

bool world_is_receive_only(const struct world *w, int node)
{
    return w->nodes[node].receive_only;
}

bool world_is_send_only(const struct world *w, int node)
{
    return w->nodes[node].send_only;
}

bool world_is_up(const struct world *w, int node)
{
    return w->nodes[node].engine != NULL && w->nodes[node].up;
}

bool world_is_ready(const struct world *w, int node)
{
    return world_is_up(w, node) && w->nodes[node].enabled && w->nodes[node].value[0] != 0xf6;
}

struct preference world_preference(const struct world *w, int node)
{
    return preference_normalize(w->nodes[node].preference);
}

static int64_t until_of(const struct world *w, int node,
                        int64_t (*until_ns_of)(const struct engine *engine))
{
    const struct engine *engine = w->nodes[node].engine;
    int64_t until_ns = engine != NULL ? until_ns_of(engine) : 0;
    return until_ns > 0 ? world_time_of(w, node, until_ns) : 0;
}

int64_t world_tagged_until_ns(const struct world *w, int node)
{
    return until_of(w, node, engine_tagged_until_ns);
}

int64_t world_steady_until_ns(const struct world *w, int node)
{
    return until_of(w, node, engine_steady_until_ns);
}

uint64_t world_deliveries(const struct world *w)
{
    return w->deliveries;
}

struct engine *world_engine(struct world *w, int node)
{
    return w->nodes[node].engine;
}

struct prng *world_prng(struct world *w)
{
    return &w->prng;
}
