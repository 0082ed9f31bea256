// SPDX-License-Identifier: MIT
// Simulates redundant links: each packet is sent on every link, with an independent latency.
#include "sim_bond.h"

static bool works(const struct member_link *link)
{
    return !link->is_down && !link->is_cut;
}

void sim_bond_start(struct world *w, int node)
{
    struct member *member = &w->nodes[node];
    member->bond = (struct bond_rules){.all = (1U << w->config.links) - 1,
                                       .acknowledging = w->config.acknowledging_links};
    for (int i = 0; i < w->config.links; i++) {
        sim_bond_set_up(w, node, i, !member->links[i].is_down);
    }
    member->up = member->bond.up != 0;
}

bool sim_bond_set_up(struct world *w, int node, int link, bool up)
{
    struct member *member = &w->nodes[node];
    member->links[link].is_down = !up;
    member->links[link].connection++;
    return up ? bond_rules_up(&member->bond, (unsigned)link)
              : bond_rules_down(&member->bond, (unsigned)link);
}

static void queue(struct world *w, int to, int link, struct sim_packet *packet)
{
    const struct latency *latency = &w->config.latency;
    const struct member *member = &w->nodes[to];
    int64_t latency_ns = prng_between(&w->prng, latency->min_ns, latency->max_ns);
    event_heap_push(&w->queue, (struct heap_entry){.at_ns = w->now_ns + latency_ns,
                                                   .packet = sim_packet_ref(packet),
                                                   .node = (uint32_t)to,
                                                   .incarnation = member->incarnation,
                                                   .link = (uint32_t)link,
                                                   .connection = member->links[link].connection});
}

static void forward(struct world *w, int from, int link, struct sim_packet *packet)
{
    for (int to = 0; to < w->count; to++) {
        const struct member_link *other = &w->nodes[to].links[link];
        if (to != from && w->nodes[to].engine != NULL && works(other) &&
            other->segment == w->nodes[from].links[link].segment) {
            w->deliveries++;
            queue(w, to, link, packet);
        }
    }
}

void sim_bond_send(struct world *w, int from, const struct message *message)
{
    struct member *member = &w->nodes[from];
    struct sim_packet *packet = message != NULL ? sim_packet_new(message) : NULL;
    struct sim_packet *ack = sim_packet_new_control(INPUT_ACK);
    sim_packet_set_sent_ns(ack, local_ns(member, w->now_ns));
    if (packet != NULL) {
        bond_rules_sent(&member->bond, local_ns(member, w->now_ns));
    }
    for (int i = 0; i < w->config.links; i++) {
        if (works(&member->links[i]) && packet != NULL) {
            forward(w, from, i, packet);
        }
        if (works(&member->links[i]) && (w->config.acknowledging_links >> i & 1) != 0) {
            queue(w, from, i, ack);
        }
    }
    sim_packet_unref(packet);
    sim_packet_unref(ack);
}

bool sim_bond_arrives(const struct world *w, const struct heap_entry *entry)
{
    const struct member_link *link = &w->nodes[entry->node].links[entry->link];
    return link->connection == entry->connection && works(link);
}
