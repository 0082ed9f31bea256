// SPDX-License-Identifier: MIT
// What the files behind alert_sites.h share.
#ifndef PRESENCE_ALERT_SITE_PARTS_H
#define PRESENCE_ALERT_SITE_PARTS_H

#include "alert_sites.h"
#include "base/util/time_units.h"

#include <sys/param.h>

// A heartbeat changes no state, so a step looks for it this often in each `alert-wait`.
enum { SITE_REVIEWS_PER_WAIT = 6 };

struct site_step {
    struct alert_sites *sites;
    const struct alert_times *times;
    struct alert_site_effects effects;
};

#define FOR_NODES(node, sites)                                                                  \
    for (struct alert_node * (node) = (sites)->nodes; (node) < (sites)->nodes + (sites)->count; \
         (node)++)

// Visits the node's gateway, then that one's gateway, and so on.
#define FOR_GATEWAYS(gateway, sites, node)                                           \
    for (struct alert_node * (gateway) = gateway_of(sites, node); (gateway) != NULL; \
         (gateway) = gateway_of(sites, gateway))

static inline struct alert_node *gateway_of(const struct alert_sites *sites,
                                            const struct alert_node *node)
{
    return node->memory.has_gateway ? &sites->nodes[node->gateway] : NULL;
}

// Returns when the node last showed that it can reach this agent.
static inline int64_t node_heard_ns(const struct alert_node *node)
{
    return MAX(node->heard_ns, MAX(node->memory.responded_ns, node->memory.returned_ns));
}

// Returns when a message has last passed through the gateway.
static inline int64_t passed_ns(const struct alert_node *gateway)
{
    return MAX(node_heard_ns(gateway), gateway->dependant_heard_ns);
}

static inline void site_review_at(struct site_step *step, int64_t at_ns)
{
    step->effects.deadline_ns = MIN(step->effects.deadline_ns, at_ns);
}

static inline void site_note_question(struct alert_site_memory *memory, int64_t at_ns)
{
    if (memory->questions == 0) {
        memory->first_asked_ns = at_ns;
    }
    if (memory->questions < UINT8_MAX) {
        memory->questions++;
    }
    memory->asked_ns = at_ns;
}

// Requests a step in time to notice a heartbeat.
static inline void site_review_soon(struct site_step *step)
{
    const int64_t pause_ns = MAX(step->times->wait_ns / SITE_REVIEWS_PER_WAIT, NS_PER_S);
    site_review_at(step, step->times->now_ns + pause_ns);
}

// alert_gateways.c: sets `has_gateway`, `dependant_heard_ns` and the number of names behind each
// node.
void gateways_link(struct alert_sites *sites);
// Sets `is_behind`.
void gateways_decide(struct site_step *step);

// alert_neighbours.c: sets `waits`, and composes the question.
void neighbours_decide(struct site_step *step);

#endif
