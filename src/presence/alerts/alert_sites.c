// SPDX-License-Identifier: MIT
// Keeps each name's memory up to date, and then applies AL16 (alert_gateways.c) and AL15
// (alert_neighbours.c).
#include "alert_site_parts.h"

void alert_site_memory_init(struct alert_site_memory *memory)
{
    *memory = (struct alert_site_memory){.absent_ns = ALERT_LONG_AGO,
                                         .left_ns = ALERT_NEVER,
                                         .returned_ns = ALERT_LONG_AGO,
                                         .release_ns = ALERT_NEVER,
                                         .first_asked_ns = ALERT_LONG_AGO,
                                         .asked_ns = ALERT_LONG_AGO,
                                         .responded_ns = ALERT_LONG_AGO};
}

static bool needs_memory(const struct alert_node *node)
{
    const struct alert_site_memory *memory = &node->memory;
    if (node->state == ALERT_NODE_OFFLINE || memory->behind > 0) {
        return true;
    }
    if (memory->is_absent && memory->has_gateway) {
        return true;
    }
    return memory->asked_ns != ALERT_LONG_AGO || memory->responded_ns != ALERT_LONG_AGO;
}

static void note_return(struct alert_site_memory *memory, int64_t absent_ns, int64_t returned_ns)
{
    if (memory->behind > 0 && returned_ns > memory->returned_ns) {
        memory->absent_ns = absent_ns;
        memory->returned_ns = returned_ns;
    }
}

static void note_absence(struct alert_node *node, int64_t now_ns)
{
    struct alert_site_memory *memory = &node->memory;
    const bool is_absent = node->state != ALERT_NODE_ONLINE;
    if (is_absent && !memory->is_absent) {
        memory->absent_ns = node->began_ns;
    } else if (!is_absent && memory->is_absent) {
        // The report that has ended the absence may be some seconds older than this step.
        const bool has_report = node->heard_ns > memory->absent_ns;
        note_return(memory, memory->absent_ns, has_report ? node->heard_ns : now_ns);
    } else if (!is_absent) {
        note_return(memory, node->returned_ns, node->returned_ns);
    }
    memory->is_absent = is_absent;

    if (node->state != ALERT_NODE_OFFLINE) {
        memory->left_ns = memory->release_ns = ALERT_NEVER;
        memory->is_behind = memory->is_exposed = false;
    } else if (memory->left_ns == ALERT_NEVER) {
        memory->left_ns = node->left_ns;
    }
}

static void note_response(struct alert_node *node, const struct alert_times *times)
{
    struct alert_site_memory *memory = &node->memory;
    if (memory->questions == 0) {
        return;
    }

    // AL16: a site that is heard only so late has had a break too short for its gateway's will.
    if (!memory->is_absent && passed_ns(node) - memory->first_asked_ns > times->wait_ns) {
        note_return(memory, memory->first_asked_ns, passed_ns(node));
    }
    if (node_heard_ns(node) >= memory->first_asked_ns) {
        memory->questions = 0;
    }
}

struct alert_site_effects alert_sites_step(struct alert_sites *sites,
                                           const struct alert_times *times)
{
    struct site_step step = {sites, times, {.deadline_ns = ALERT_NEVER}};
    FOR_NODES (node, sites) {
        if (node->is_self && node->state == ALERT_NODE_ONLINE) {
            node->heard_ns = times->now_ns;
        }
    }
    gateways_link(sites);

    FOR_NODES (node, sites) {
        if (node->state == ALERT_NODE_ENDED) {
            alert_site_memory_init(&node->memory);
            continue;
        }
        // AL15: one agent's question serves all, because the response is a broadcast.
        if (node->can_respond && alert_question_has(&sites->overheard, node->key)) {
            site_note_question(&node->memory, sites->overheard_ns);
        }
        note_response(node, times);
        note_absence(node, times->now_ns);
    }
    sites->overheard.count = 0;

    gateways_decide(&step);
    neighbours_decide(&step);
    FOR_NODES (node, sites) {
        node->memory.is_needed = needs_memory(node);
    }
    return step.effects;
}
