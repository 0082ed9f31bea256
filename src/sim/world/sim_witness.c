// SPDX-License-Identifier: MIT
#include "sim_witness.h"

#define RETRANSMIT_NS (200 * NS_PER_MS)
#define CONNECT_TIMEOUT_NS (3 * NS_PER_S) // as in transports/mqtt/witness_connection.c
#define PROBE_NS (3 * NS_PER_S)           // as in transports/mqtt/net/witness_probe.c

// The kinds of event, stored in heap_entry.link. The first two arrive at the witness.
enum kind { CONNECT, REQUEST, ACCEPTED, ANSWER, CLOSED, TIMEOUT, PROBE };

static void queue_at(struct world *w, struct heap_entry entry, enum kind kind, int64_t at_ns)
{
    entry.at_ns = at_ns;
    entry.link = kind;
    entry.incarnation = INCARNATION_WITNESS;
    entry.packet = entry.packet != NULL ? sim_packet_ref(entry.packet) : NULL;
    event_heap_push(&w->queue, entry);
}

static void transmit(struct world *w, struct heap_entry entry, enum kind kind, int64_t from_ns)
{
    const struct latency *latency = &w->config.witness.latency;
    int64_t span_ns = latency->max_ns - latency->min_ns;
    span_ns >>= latency->tailed ? 2 * (int)prng_below(&w->prng, 5) : 0;
    queue_at(w, entry, kind, from_ns + latency->min_ns + prng_between(&w->prng, 0, span_ns));
}

// --- The witness ---------------------------------------------------------------------------------

static void close_connection(struct world *w, int node, int64_t within_ns, bool is_muted)
{
    struct member_witness *other = &w->nodes[node].witness;
    if (other->served == 0 || other->served_until_ns <= w->now_ns + within_ns) {
        return;
    }
    other->served_until_ns = w->now_ns + prng_between(&w->prng, 0, within_ns);
    other->is_muted = is_muted;
    if (!is_muted) {
        transmit(w, (struct heap_entry){.node = (uint32_t)node, .connection = other->served},
                 CLOSED, other->served_until_ns);
    }
}

static void accept_connection(struct world *w, struct heap_entry entry)
{
    struct member_witness *own = &w->nodes[entry.node].witness;
    for (int i = 0; i < w->count && w->witness_kind != WITNESS_IGNORES; i++) {
        const struct member_witness *other = &w->nodes[i].witness;
        if (other->server != own->dialled) {
            continue;
        }
        if (w->witness_kind == WITNESS_REFUSES && other->served_until_ns == NEVER &&
            other->served == other->connection) {
            return;
        }
        close_connection(w, i, w->config.witness.eviction_ns, w->witness_kind == WITNESS_MUTES);
    }
    own->served = entry.connection;
    own->served_until_ns = NEVER;
    own->server = own->dialled;
    own->is_muted = false;
}

static void serve(struct world *w, struct heap_entry entry)
{
    const struct member_witness *own = &w->nodes[entry.node].witness;
    if (entry.link == CONNECT && !w->is_witness_stopped) {
        accept_connection(w, entry);
    }
    if (own->served == entry.connection && w->now_ns < own->served_until_ns) {
        transmit(w, entry, entry.link == CONNECT ? ACCEPTED : ANSWER, w->now_ns);
    } else if (own->served != entry.connection || !own->is_muted) {
        transmit(w, entry, CLOSED, w->now_ns);
    }
}

void world_run_witness(struct world *w, bool runs)
{
    w->is_witness_stopped = !runs;
    for (int i = 0; i < w->count && !runs; i++) {
        close_connection(w, i, 0, false);
    }
}

void world_replace_witness(struct world *w, enum witness_kind kind)
{
    world_run_witness(w, false);
    w->witness_kind = kind;
    world_run_witness(w, true);
}

void world_move_witness(struct world *w, int node, int broker)
{
    w->nodes[node].witness.named = broker;
}

void world_cut_witness(struct world *w, int node, bool cut)
{
    w->nodes[node].witness.is_cut = cut;
}

// --- The nodes -----------------------------------------------------------------------------------

void world_set_voters(struct world *w, int node, int count)
{
    w->nodes[node].voters = count;
}

struct voting_status world_voting_status(const struct world *w, int node)
{
    return engine_voting_status(w->nodes[node].engine, local_ns(&w->nodes[node], w->now_ns));
}

void sim_witness_start_node(struct world *w, int node, struct engine_config *config)
{
    struct member_witness *own = &w->nodes[node].witness;
    own->connection = 0;
    own->chosen = own->named;
    own->is_unreachable = false;
    if (w->nodes[node].voters > 0 && !own->is_probing) {
        own->is_probing = true;
        queue_at(w, (struct heap_entry){.node = (uint32_t)node}, PROBE, w->now_ns + PROBE_NS);
    }
    for (int i = 0; i < w->nodes[node].voters; i++) {
        config->voters[config->voter_count++] = name_hash(name_of(w->nodes[i].name));
    }
}

void sim_witness_act(struct world *w, int node, enum witness_action action)
{
    struct member_witness *own = &w->nodes[node].witness;
    struct heap_entry entry = {.node = (uint32_t)node, .connection = own->connection};
    switch (action) {
    case WITNESS_CONNECT:
        entry.connection = own->connection = ++w->witness_connections;
        own->is_accepted = false;
        own->dialled = own->chosen;
        transmit(w, entry, CONNECT, w->now_ns);
        queue_at(w, entry, TIMEOUT, w->now_ns + CONNECT_TIMEOUT_NS);
        break;
    case WITNESS_REQUEST:
        entry.packet = sim_packet_new_control(INPUT_WITNESS_ANSWER);
        sim_packet_set_sent_ns(entry.packet, local_ns(&w->nodes[node], w->now_ns));
        transmit(w, entry, REQUEST, w->now_ns);
        sim_packet_unref(entry.packet);
        break;
    case WITNESS_DISCONNECT:
        own->connection = 0;
        break;
    }
}

// A connection needs both directions. A request of a node that cannot receive still arrives.
static bool is_blocked(const struct member *member, enum kind kind)
{
    bool is_cut = member->cut || member->witness.is_cut || (member->send_only && kind != REQUEST);
    return (is_cut && kind != TIMEOUT) || (member->frozen && kind > REQUEST);
}

static bool deliver(struct member_witness *own, struct heap_entry entry, struct input *input)
{
    if (entry.link == ANSWER) {
        *input = (struct input){INPUT_WITNESS_ANSWER, .sent_ns = sim_packet_sent_ns(entry.packet)};
    } else if (entry.link == ACCEPTED) {
        *input = (struct input){.type = INPUT_WITNESS_UP};
        own->is_accepted = true;
        own->chosen = own->dialled;
    } else if (entry.link == CLOSED || !own->is_accepted) {
        *input = (struct input){.type = INPUT_WITNESS_DOWN};
        own->connection = 0;
    } else {
        return false;
    }
    return true;
}

static bool probe(const struct world *w, struct member *member, struct input *input)
{
    struct member_witness *own = &member->witness;
    bool was_unreachable = own->is_unreachable;
    own->is_unreachable = w->is_witness_stopped || is_blocked(member, CONNECT);
    *input = (struct input){INPUT_WITNESS_PROBE, .number = own->is_unreachable ? WITNESS_UNREACHABLE
                                                                               : WITNESS_REACHABLE};
    bool may_move = engine_voting_status(member->engine, local_ns(member, w->now_ns)).silent == 0;
    if (!own->is_unreachable && own->chosen != own->named && (may_move || was_unreachable)) {
        own->chosen = own->named;
        input->number = WITNESS_MOVED;
        return true;
    }
    return own->is_unreachable != was_unreachable;
}

bool sim_witness_handle(struct world *w, struct heap_entry entry, struct input *input)
{
    struct member *member = &w->nodes[entry.node];
    bool is_current = member->engine != NULL && member->witness.connection == entry.connection;
    bool has_input = false;
    if (entry.link == PROBE) {
        queue_at(w, entry, PROBE, w->now_ns + PROBE_NS);
        has_input = member->engine != NULL && !member->frozen && probe(w, member, input);
    } else if (is_blocked(member, (enum kind)entry.link)) {
        if (is_current) {
            queue_at(w, entry, (enum kind)entry.link, w->now_ns + RETRANSMIT_NS);
        }
    } else if (entry.link <= REQUEST) {
        serve(w, entry); // also for an abandoned connection, which may still evict another
    } else {
        has_input = is_current && deliver(&member->witness, entry, input);
    }
    sim_packet_unref(entry.packet);
    return has_input;
}
