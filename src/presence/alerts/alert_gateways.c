// SPDX-License-Identifier: MIT
// Rule AL16 of doc/protocol/alerts.md: which names are behind a gateway. A dependant of a gateway
// is a name whose label `via` names it. A name is released when it stops being behind its gateway
// although it is still offline.
#include "alert_site_parts.h"

#include "base/util/time_units.h"

enum {
    CHAIN_MAX = 16, // a longer chain of gateways counts as a cycle
    SPREAD_S =
        210, // with a keepalive of 120 s, the last will comes within this time, with a margin
};

// --- Chains --------------------------------------------------------------------------------------

static bool names_a_node(const struct alert_sites *sites, const struct alert_node *node)
{
    if (node->state == ALERT_NODE_ENDED || node->gateway >= sites->count) {
        return false;
    }
    return sites->nodes[node->gateway].state != ALERT_NODE_ENDED;
}

// Names in a cycle would hide each other, so a label that leads into one has no effect.
static bool leads_into_cycle(const struct alert_sites *sites, const struct alert_node *node)
{
    for (int length = 0; length <= CHAIN_MAX; length++) {
        if (!names_a_node(sites, node)) {
            return false;
        }
        node = &sites->nodes[node->gateway];
    }
    return true;
}

void gateways_link(struct alert_sites *sites)
{
    FOR_NODES (node, sites) {
        node->memory.has_gateway = names_a_node(sites, node) && !leads_into_cycle(sites, node);
        node->dependant_heard_ns = ALERT_LONG_AGO;
        node->memory.behind = 0;
    }
    FOR_NODES (node, sites) {
        FOR_GATEWAYS (gateway, sites, node) {
            gateway->memory.behind++;
        }

        struct alert_node *own = gateway_of(sites, node);
        if (own != NULL) {
            own->dependant_heard_ns = MAX(own->dependant_heard_ns, node_heard_ns(node));
        }
    }
}

// --- One name ------------------------------------------------------------------------------------

// A router may work on without its agent, so a name that has outlived the gateway is not behind it.
static bool has_outlived(const struct alert_node *node, const struct alert_node *gateway)
{
    return node->memory.absent_ns - gateway->memory.absent_ns > SPREAD_S * NS_PER_S;
}

// Returns the time that a name gets to reconnect. Its alarm then gathers for `alert-wait`, and so
// is due a gather time after the gateway's return.
static int64_t reconnect_ns(const struct alert_times *times)
{
    return alert_gather_ns(times) - times->wait_ns;
}

// Whether a gateway in the chain is absent, and that explains the name's absence.
static bool is_cut_off(const struct alert_sites *sites, const struct alert_node *node)
{
    FOR_GATEWAYS (gateway, sites, node) {
        // A message through this gateway has also passed all those further up.
        if (passed_ns(gateway) > node->memory.left_ns) {
            return false;
        }
        if (gateway->memory.is_absent && !has_outlived(node, gateway)) {
            return true;
        }
    }
    return false;
}

// Returns the last return of a gateway whose absence explains the name's, or ALERT_LONG_AGO.
static int64_t last_return_ns(const struct alert_sites *sites, const struct alert_node *node)
{
    int64_t returned_ns = ALERT_LONG_AGO;
    FOR_GATEWAYS (gateway, sites, node) {
        if (!has_outlived(node, gateway)) {
            returned_ns = MAX(returned_ns, gateway->memory.returned_ns);
        }
    }
    return returned_ns;
}

// Returns until when the name is behind a gateway, which may be in the past, or ALERT_NEVER.
static int64_t behind_until_ns(const struct site_step *step, const struct alert_node *node)
{
    const struct alert_site_memory *memory = &node->memory;
    const struct alert_times *times = step->times;
    if (is_cut_off(step->sites, node)) {
        return ALERT_NEVER;
    }
    // A will may arrive after the gateway's return.
    if (!memory->is_behind) {
        return last_return_ns(step->sites, node) + reconnect_ns(times);
    }
    // Only the first return counts, so a gateway that keeps leaving hides no death.
    if (memory->release_ns != ALERT_NEVER) {
        return memory->release_ns;
    }

    // The first message from a site may come before its gateway's, and so counts as the return.
    int64_t returned_ns = times->now_ns;
    FOR_GATEWAYS (gateway, step->sites, node) {
        if (passed_ns(gateway) > memory->left_ns) {
            returned_ns = MIN(returned_ns, passed_ns(gateway));
            break;
        }
    }
    return returned_ns + reconnect_ns(times);
}

static void decide(struct site_step *step, struct alert_node *node)
{
    struct alert_site_memory *memory = &node->memory;
    // A name that a receiver misses stays missing, so that no later break makes it new again.
    if (!memory->has_gateway || node->is_reported || memory->is_exposed) {
        memory->is_behind = false;
        return;
    }

    const int64_t until_ns = behind_until_ns(step, node);
    if (until_ns <= step->times->now_ns) {
        const bool is_disproved = passed_ns(gateway_of(step->sites, node)) > memory->left_ns;
        memory->is_exposed = memory->is_behind || is_disproved;
        memory->is_behind = false;
        return;
    }

    memory->is_behind = true;
    memory->release_ns = until_ns;
    if (until_ns == ALERT_NEVER) {
        site_review_soon(step);
        return;
    }
    site_review_at(step, until_ns);
    if (!node->is_muted) {
        step->effects.has_reconnecting = true;
    }
}

static bool has_missing_gateway(const struct alert_sites *sites, const struct alert_node *node)
{
    FOR_GATEWAYS (gateway, sites, node) {
        const bool is_excused = gateway->is_muted || gateway->memory.is_behind;
        if (gateway->state == ALERT_NODE_OFFLINE && !is_excused) {
            return true;
        }
    }
    return false;
}

void gateways_decide(struct site_step *step)
{
    FOR_NODES (node, step->sites) {
        // A report that cancels a gateway's leave changes no row.
        if (node->state == ALERT_NODE_LEAVING && node->memory.behind > 0) {
            site_review_soon(step);
        }
    }
    FOR_NODES (node, step->sites) {
        if (node->state == ALERT_NODE_OFFLINE) {
            decide(step, node);
        }
    }
    FOR_NODES (node, step->sites) {
        node->memory.is_counted = node->memory.is_behind && has_missing_gateway(step->sites, node);
    }
}
