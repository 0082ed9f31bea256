// SPDX-License-Identifier: MIT
#include "measure.h"

#include "role_stats.h"
#include "sim/world/slots.h"
#include "sim/world/xalloc.h"

#include <string.h>

struct node_stats {
    uint64_t turns;
    uint64_t head; // hash of the name of the node that this node last reported as leader
    bool full;
    // The group size that the node reported with its shard index; 0 if it has no index (rule S2).
    size_t total;
};

// State of the current run.
struct run {
    const struct world *world;
    struct params params;
    // Counts leadership turns. The count restarts once every node knows the full leader rotation.
    struct slots slots;
    uint64_t ring_full_slots;
    struct node_stats *nodes;
    int node_count;
    int64_t healed_ns; // when a network partition ended; NEVER once all nodes agree on the leader
    // When a node last started, died or changed partition; NEVER once all nodes have a shard index.
    int64_t changed_ns;
};

struct measure {
    struct run run;
    struct role_stats tags, steady;
    uint64_t slots, beacons, collided, bytes, deliveries;
    // The most leadership turns that any run needed until all nodes knew the full leader rotation;
    // UINT64_MAX if some run never got there.
    uint64_t ring_full_slots;
    double node_seconds, virtual_s;
    struct samples heals, settled, turns;
};

// --- Message sizes (rule M1) ---------------------------------------------------------------------

static uint64_t header_bytes(uint64_t argument)
{
    return argument < 24 ? 1 : argument < 256 ? 2 : argument < 65536 ? 3 : 5;
}

static uint64_t text_bytes(size_t len)
{
    return header_bytes(len) + len;
}

// Returns the encoded size of a CBOR map key and its value, an array with one number per member.
// Trailing zeros in the array are not sent.
static uint64_t list_bytes(const char *key, const uint32_t *numbers, size_t count)
{
    while (count > 0 && (numbers == NULL || numbers[count - 1] == 0)) {
        count--;
    }
    uint64_t bytes = numbers != NULL ? text_bytes(strlen(key)) + header_bytes(count) : 0;
    for (size_t i = 0; i < count; i++) {
        bytes += header_bytes(numbers[i]);
    }
    return bytes;
}

// Returns the encoded size of the fields that occur only in a member list message.
static uint64_t view_bytes(const struct message *m)
{
    uint64_t bytes = 5 + header_bytes((uint64_t)m->view) + 9 + 8 + header_bytes(m->members.count);
    for (size_t i = 0; i < m->members.count; i++) {
        bytes += text_bytes(m->members.names[i].len);
    }
    const struct members *members = &m->members;
    bytes += (m->rules > 0 ? 7U : 0) + (m->epoch > 0 ? 15U : 0);
    return bytes + list_bytes("wishes", members->preferences, members->count) +
           list_bytes("waits", members->waits, members->count + 1) + (m->shared ? 8 : 0) +
           (m->turn > 0 ? 5 + header_bytes(m->turn) : 0) +
           list_bytes("away", members->away_s, members->count);
}

static uint64_t preference_bytes(const struct preference *preference)
{
    return (preference->prefer > 0 ? 7 + header_bytes(preference->prefer) : 0) +
           (preference->never ? 7 : 0) + (preference->preempt ? 9 : 0);
}

// Estimates the encoded size of a message about the leader's lease. The nonce and the epoch are
// assumed to take nine bytes each, as they usually do.
static uint64_t lease_bytes(const struct message *m)
{
    const struct lease_fields *lease = &m->lease;
    return (m->type == MESSAGE_RELEASE ? 3U
            : m->type == MESSAGE_CLAIM ? 1U
                                       : 0) +
           15 + (m->epoch > 0 ? 15 : 7) + 4 + header_bytes((uint64_t)lease->seq) +
           (lease->for_ms > 0 ? 4 + header_bytes(lease->for_ms) : 0) +
           (lease->deputy.len > 0 ? 7 + text_bytes(lease->deputy.len) : 0) +
           (m->successor.len > 0 ? 5 + text_bytes(m->successor.len) : 0) +
           (lease->heard > 0 ? 6 + header_bytes((uint64_t)lease->heard) : 0) +
           (lease->next_ms > 0 ? 5 + header_bytes(lease->next_ms) : 0) +
           (lease->asked.len > 0 ? 4 + text_bytes(lease->asked.len) : 0) +
           (lease->confirm ? 6 : 0) + (lease->offer ? 7 : 0);
}

// Returns the size of a message when encoded in CBOR as doc/protocol specifies. The message type
// takes 7 bytes: the key "t" and a four-letter name.
static uint64_t message_bytes(const struct message *m)
{
    uint64_t bytes = 1 + 7, node = 5 + text_bytes(m->node.len);
    uint64_t turn = 6 + (m->value.len > 0 ? m->value.len : 1) + 8 + header_bytes(m->history.count);
    for (size_t i = 0; i < m->history.count; i++) {
        turn += text_bytes(m->history.names[i].len);
    }
    switch (m->type) {
    case MESSAGE_INIT:
        return bytes + node;
    case MESSAGE_VERS:
        return bytes + node + 8 + header_bytes((uint64_t)m->params.version) + 6 +
               (uint64_t)params_float_bytes((double)m->params.cycle_ns / 1e9) + 1 + 4 +
               (uint64_t)params_float_bytes((double)m->params.gap_ns / 1e9) + 1 + 7 + 8 + 8 + 2 +
               10 + 15 + (m->epoch > 0 ? 15 : 0) + (m->unready ? 7 : 0) + (m->left ? 6 : 0) +
               (m->successor.len > 0 ? 5 + text_bytes(m->successor.len) : 0) +
               (m->follows.len > 0 ? 8 + text_bytes(m->follows.len) : 0) +
               preference_bytes(&m->preference) + (m->away_s > 0 ? 5 + header_bytes(m->away_s) : 0);
    case MESSAGE_PING:
        return bytes + node + turn;
    case MESSAGE_HIST:
        return bytes + turn;
    case MESSAGE_VIEW:
        return bytes + node + view_bytes(m);
    case MESSAGE_DRAINED:
        return bytes + 3 + node + 5 + header_bytes((uint64_t)m->view);
    case MESSAGE_CLAIM:
    case MESSAGE_BEAT:
    case MESSAGE_RELEASE:
    case MESSAGE_WAIT:
        return bytes + node + lease_bytes(m);
    case MESSAGE_TELL:
    case MESSAGE_SHARDS:
        break; // measured runs have neither, so they have no size here
    }
    return 0;
}

// --- Nodes ---------------------------------------------------------------------------------------

static void grow_nodes(struct run *run)
{
    int count = world_count(run->world);
    if (count > run->node_count) {
        size_t added = (size_t)(count - run->node_count);
        run->nodes = xreallocarray(run->nodes, (size_t)count, sizeof *run->nodes);
        memset(run->nodes + run->node_count, 0, added * sizeof *run->nodes);
        run->node_count = count;
    }
}

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

// --- Leader rotation -----------------------------------------------------------------------------

// Returns whether all connected, unfrozen nodes report the same leader, whose name hash is `head`.
static bool is_one_ring(const struct run *run, uint64_t head)
{
    for (int i = 0; i < run->node_count; i++) {
        bool there = world_is_up(run->world, i) && !world_is_frozen(run->world, i);
        if (there && run->nodes[i].head != head) {
            return false;
        }
    }
    return true;
}

static bool are_all_full(const struct run *run)
{
    for (int i = 0; i < run->node_count; i++) {
        if (world_is_up(run->world, i) && !run->nodes[i].full) {
            return false;
        }
    }
    return true;
}

static bool is_full(const struct run *run, const struct history *ring)
{
    size_t size = (size_t)params_ring_size(&run->params), ready = 0;
    for (int i = 0; i < run->node_count; i++) {
        ready += world_is_ready(run->world, i);
    }
    return ring->count >= (ready < size ? ready : size);
}

static void on_slot(struct measure *m, const struct world_event *world_event)
{
    struct run *run = &m->run;
    const struct event *event = &world_event->effect->event;
    struct node_stats *node_stats = &run->nodes[world_event->node];
    node_stats->head = name_hash(event->ring.names[0]);
    if (run->ring_full_slots == 0) {
        node_stats->full = is_full(run, &event->ring);
        if (node_stats->full && are_all_full(run)) {
            run->ring_full_slots = run->slots.count;
            run->slots = (struct slots){0};
        }
    }
    if (run->healed_ns != NEVER && is_one_ring(run, node_stats->head)) {
        samples_add(&m->heals, seconds(world_event->now_ns - run->healed_ns));
        run->healed_ns = NEVER;
    }
}

// --- Shard indexes -------------------------------------------------------------------------------

static size_t count_up(const struct run *run, int partition)
{
    size_t count = 0;
    for (int i = 0; i < run->node_count; i++) {
        count += world_is_up(run->world, i) && world_partition(run->world, i) == partition;
    }
    return count;
}

// Returns whether every running node has a shard index, and sees as many members as are running in
// its partition.
static bool have_all_an_index(const struct run *run)
{
    int partition = -1;
    size_t count = 0;
    for (int i = 0; i < run->node_count; i++) {
        if (!world_is_up(run->world, i)) {
            continue;
        }
        if (world_partition(run->world, i) != partition) {
            partition = world_partition(run->world, i);
            count = count_up(run, partition);
        }
        if (run->nodes[i].total != count) {
            return false;
        }
    }
    return true;
}

static void observe_settled(struct measure *m, const struct world_event *world_event)
{
    struct run *run = &m->run;
    run->nodes[world_event->node].total = world_event->effect->event.roster.count;
    if (run->changed_ns != NEVER && have_all_an_index(run)) {
        samples_add(&m->settled, seconds(world_event->now_ns - run->changed_ns));
        run->changed_ns = NEVER;
    }
}

// --- Events --------------------------------------------------------------------------------------

static void on_event(struct measure *m, const struct world_event *world_event)
{
    switch (world_event->effect->event.type) {
    case EVENT_TAG:
    case EVENT_RENEW:
        m->run.nodes[world_event->node].turns++;
        role_stats_acquired(&m->tags, world_event->node, world_event->now_ns,
                            world_event->effect->event.until_ns);
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        role_stats_released(&m->tags, world_event->node);
        break;
    case EVENT_SLOT:
        on_slot(m, world_event);
        break;
    case EVENT_SETTLED:
        observe_settled(m, world_event);
        break;
    case EVENT_STEADY:
        role_stats_acquired(&m->steady, world_event->node, world_event->now_ns,
                            world_event->effect->event.until_ns);
        break;
    case EVENT_UNSTEADY:
        role_stats_released(&m->steady, world_event->node);
        break;
    case EVENT_SETTLING:
        m->run.nodes[world_event->node].total = 0;
        break;
    case EVENT_SETUP:
    case EVENT_PING:
    case EVENT_GOOD_NODE:
    case EVENT_RECOVER:
    case EVENT_JOIN:
    case EVENT_LEAVE:
    case EVENT_SEND_ONLY:
    case EVENT_ROSTER:
    case EVENT_STEADY_PING:
    case EVENT_SHARDS:
    case EVENT_STOPPING:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_NAME_TAKEN:
        break;
    }
}

static void on_end(struct measure *m, const struct world_event *world_event)
{
    m->run.nodes[world_event->node].total = 0;
    role_stats_node_exited(&m->steady, world_event->node, world_event->now_ns);
    if (role_stats_node_exited(&m->tags, world_event->node, world_event->now_ns)) {
        slots_end(&m->run.slots);
    }
}

void measure_observe(struct measure *m, const struct world_event *world_event)
{
    struct run *run = &m->run;
    grow_nodes(run);
    role_stats_advance(&m->tags, world_event->now_ns);
    role_stats_advance(&m->steady, world_event->now_ns);
    if (world_event->type == WORLD_KILLED || world_event->type == WORLD_STARTED ||
        world_event->type == WORLD_MOVED) {
        run->changed_ns = world_event->now_ns;
    }
    if (world_event->type == WORLD_KILLED) {
        on_end(m, world_event);
    } else if (world_event->type == WORLD_STARTED) {
        role_stats_node_started(&m->tags, world_event->now_ns);
        role_stats_node_started(&m->steady, world_event->now_ns);
    }
    if (world_event->type != WORLD_EFFECT) {
        return;
    }
    if (world_event->effect->type == EFFECT_EVENT) {
        on_event(m, world_event);
    } else if (world_event->effect->type == EFFECT_SEND) {
        m->bytes += message_bytes(&world_event->effect->send);
        if (world_event->effect->send.type == MESSAGE_PING) {
            slots_beacon(&run->slots, &run->params, world_event->now_ns);
        }
    }
}

void measure_heal(struct measure *m, int64_t now_ns)
{
    m->run.healed_ns = now_ns;
}

// --- Runs and statistics -------------------------------------------------------------------------

void measure_begin(struct measure *m, const struct world *world, const struct params *params)
{
    m->run = (struct run){
        .world = world,
        .params = *params,
        .healed_ns = NEVER,
        .changed_ns = NEVER,
    };
    role_stats_begin(&m->tags, world);
    role_stats_begin(&m->steady, world);
}

void measure_end(struct measure *m, int64_t now_ns)
{
    struct run *run = &m->run;
    double virtual_s = m->tags.started_ns != NEVER ? seconds(now_ns - m->tags.started_ns) : 0;
    uint64_t full = run->ring_full_slots > 0 ? run->ring_full_slots : UINT64_MAX;
    role_stats_advance(&m->tags, now_ns);
    role_stats_advance(&m->steady, now_ns);
    for (int i = 0; i < run->node_count; i++) {
        if (world_is_ready(run->world, i)) {
            samples_add(&m->turns, (double)run->nodes[i].turns);
        }
    }
    m->slots += run->slots.count;
    m->beacons += run->slots.beacons;
    m->collided += run->slots.collided;
    m->ring_full_slots = full > m->ring_full_slots ? full : m->ring_full_slots;
    m->virtual_s += virtual_s;
    m->deliveries += world_deliveries(run->world);
    m->node_seconds += virtual_s * run->node_count;
    xfree(run->nodes);
    role_stats_end(&m->tags);
    role_stats_end(&m->steady);
    *run = (struct run){0};
}

void measure_stats(struct measure *m, struct run_stats *f)
{
    *f = (struct run_stats){
        .slots = m->slots,
        .beacons = m->beacons,
        .collided = m->collided,
        .first_tag_s = samples_distribution(&m->tags.firsts),
        .ring_full_slots = m->ring_full_slots < UINT64_MAX ? m->ring_full_slots : 0,
        .takeover_s = samples_distribution(&m->tags.takeovers),
        .first_steady_s = samples_distribution(&m->steady.firsts),
        .steady_takeover_s = samples_distribution(&m->steady.takeovers),
        .heal_s = samples_distribution(&m->heals),
        .settled_s = samples_distribution(&m->settled),
        .turns = samples_distribution(&m->turns),
        .deliveries = m->deliveries,
        .virtual_s = m->virtual_s,
    };
    role_stats_shares(&m->tags, f->tagged_share);
    role_stats_shares(&m->steady, f->steady_share);
    if (m->node_seconds > 0) {
        f->bytes_per_day = (double)m->bytes * 86400 / m->node_seconds;
    }
}

struct measure *measure_new(void)
{
    return xcalloc(1, sizeof(struct measure));
}

void measure_free(struct measure *m)
{
    if (m != NULL) {
        xfree(m->run.nodes);
        role_stats_free(&m->tags);
        role_stats_free(&m->steady);
        samples_free(&m->heals);
        samples_free(&m->settled);
        samples_free(&m->turns);
    }
    xfree(m);
}
