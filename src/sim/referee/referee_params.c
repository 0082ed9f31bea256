// SPDX-License-Identifier: MIT
// Checks that connected nodes agree on the protocol parameters in time, and that a newly started
// node does not impose its parameters on a running group (invariant I16).
#include "referee_state.h"

static bool has_params(const struct referee *r, int node, const struct params *params)
{
    return r->nodes[node].gap_ns > 0 && params_compare(&r->nodes[node].params, params) == 0;
}

// Returns whether the node has reported its parameters and is eligible to lead.
static bool takes_part(const struct referee *r, int node)
{
    return r->nodes[node].gap_ns > 0 && r->nodes[node].ready_ns != NEVER;
}

// Returns whether the node started so recently that it may not have heard any peer yet (rule J1).
static bool is_newcomer(const struct referee *r, int node)
{
    int64_t since_ns = r->now_ns - r->nodes[node].began_ns;
    return since_ns <= gaps_ns(r, 35) + r->config.latency_max_ns + tolerance_ns(r);
}

static bool is_settled_in(const struct referee *r, int node)
{
    return takes_part(r, node) && !is_newcomer(r, node) && r->now_ns > r->nodes[node].met_ns;
}

// Returns whether the node shares its parameters with another node in its network partition, and
// both have been connected long enough not to count as new.
static bool is_in_group(const struct referee *r, int node)
{
    for (int i = 0; i < r->node_count && is_settled_in(r, node); i++) {
        if (i != node && r->nodes[i].at == r->nodes[node].at && is_settled_in(r, i) &&
            has_params(r, i, &r->nodes[node].params)) {
            return true;
        }
    }
    return false;
}

static bool is_of_newcomers(const struct referee *r, const struct params *params)
{
    for (int i = 0; i < r->node_count; i++) {
        if (has_params(r, i, params) && !is_newcomer(r, i)) {
            return false;
        }
    }
    return true;
}

void observe_params(struct referee *r, int node, const struct params *params)
{
    struct node_state *node_state = &r->nodes[node];
    bool is_replaced = node_state->gap_ns > 0 && params_compare(&node_state->params, params) != 0;
    if (is_replaced && node_state->params.version == params->version && !r->config.lossy &&
        is_in_group(r, node) && is_of_newcomers(r, params)) {
        add_violation(r, INVARIANT_I16,
                      "%s is in an established group but adopts a newcomer's parameters",
                      name_at(r, node));
    }
    node_state->params = *params;
}

void expect_params_convergence(struct referee *r, struct partition *partition)
{
    partition->converge_by_ns = r->now_ns + 2 * r->config.params.cycle_ns + gaps_ns(r, 25) +
                                r->config.latency_max_ns + tolerance_ns(r);
}

void check_params_convergence(struct referee *r, struct partition *partition)
{
    int first = NOBODY;
    if (r->config.lossy || r->now_ns <= partition->converge_by_ns) {
        return;
    }
    for (int i = 0; i < r->node_count; i++) {
        if (!is_on(r, i, partition) || !takes_part(r, i)) {
            continue;
        }
        first = first == NOBODY ? i : first;
        if (!has_params(r, i, &r->nodes[first].params)) {
            add_violation(r, INVARIANT_I16, "%s and %s have different parameters",
                          name_at(r, first), name_at(r, i));
        }
    }
    partition->converge_by_ns = r->now_ns + r->config.params.cycle_ns;
}
