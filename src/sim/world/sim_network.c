// SPDX-License-Identifier: MIT
#include "sim_network.h"

#include "xalloc.h"

#include <string.h>

// --- Messages ------------------------------------------------------------------------------------

static int64_t random_latency(struct world *w, struct prng *prng, int from, int to)
{
    const struct latency *latency = &w->config.latency;
    if (w->config.choose_latency != NULL) {
        return w->config.choose_latency(w->config.choose_context, from, to);
    }
    if (from >= 0 && from != to && prng_bernoulli(prng, w->config.loss)) {
        return -1;
    }
    int64_t span_ns = latency->max_ns - latency->min_ns;
    if (latency->tailed) {
        // Long-tailed latency: halves the range 0 to 4 times, so that most latencies are short and
        // about one in ten exceeds half the range.
        span_ns >>= (int)prng_below(prng, 5);
    }
    return latency->min_ns + prng_between(prng, 0, span_ns);
}

static void deliver(struct world *w, struct prng *prng, int from, int to, struct sim_packet *packet)
{
    int64_t latency_ns = random_latency(w, prng, from, to);
    if (latency_ns < 0) {
        return;
    }
    w->deliveries++;
    event_heap_push(&w->queue, (struct heap_entry){.at_ns = w->now_ns + latency_ns,
                                                   .packet = sim_packet_ref(packet),
                                                   .node = (uint32_t)to,
                                                   .incarnation = w->nodes[to].incarnation});
}

static bool is_view_channel_split(const struct world *w, int from, int to, enum message_type type)
{
    return message_uses_view_channel(type) && from >= 0 && w->nodes[from].part != w->nodes[to].part;
}

void network_forward(struct world *w, int from, int partition, struct sim_packet *packet)
{
    enum message_type type = sim_packet_input(packet).message->type;
    struct prng *prng = message_uses_view_channel(type) ? &w->view_prng : &w->prng;
    for (int to = 0; to < w->count; to++) {
        const struct member *member = &w->nodes[to];
        bool receives = member->engine != NULL && member->up && !member->cut &&
                        member->partition == partition && (to != from || w->config.echoes) &&
                        !is_view_channel_split(w, from, to, type);
        if (!receives) {
            continue;
        }
        deliver(w, prng, from, to, packet);
        if (w->config.duplicates > 0 && prng_bernoulli(prng, w->config.duplicates)) {
            deliver(w, prng, from, to, packet);
        }
    }
}

int64_t network_queue_at_broker(struct world *w, bool is_forwarded)
{
    int64_t from_ns = w->broker_free_ns > w->now_ns ? w->broker_free_ns : w->now_ns;
    w->broker_free_ns = from_ns + (is_forwarded ? w->config.broker_ns : 0);
    return w->broker_free_ns - w->now_ns;
}

void network_send_to_broker(struct world *w, int from, struct sim_packet *packet)
{
    sim_packet_set_sent_ns(packet, local_ns(&w->nodes[from], w->now_ns));
    bool is_forwarded = sim_packet_input(packet).type == INPUT_MESSAGE;
    event_heap_push(&w->queue, (struct heap_entry){
                                   .at_ns = w->now_ns + network_queue_at_broker(w, is_forwarded),
                                   .packet = sim_packet_ref(packet),
                                   .node = (uint32_t)from,
                                   .incarnation = INCARNATION_BROKER});
}

void network_broadcast(struct world *w, int from, int partition, const struct message *message)
{
    struct sim_packet *packet = sim_packet_new(message);
    if (w->config.broker_ns > 0 && from >= 0) {
        network_send_to_broker(w, from, packet);
    } else {
        network_forward(w, from, partition, packet);
    }
    sim_packet_unref(packet);
}

// --- Presence notifications (rule H1) ------------------------------------------------------------

static bool has_presence(const struct world *w)
{
    return w->config.hints.given;
}

static bool *notified(struct world *w, int about, int to)
{
    struct member *member = &w->nodes[about];
    if (to >= member->notified_capacity) {
        bool *more = xcalloc((size_t)w->capacity, sizeof *more);
        if (member->notified_capacity > 0) {
            memcpy(more, member->notified, (size_t)member->notified_capacity * sizeof *more);
        }
        xfree(member->notified);
        member->notified = more;
        member->notified_capacity = w->capacity;
    }
    return &member->notified[to];
}

static int64_t random_presence_latency(struct world *w, int about, int to)
{
    const struct presence_model *hints = &w->config.hints;
    if (w->config.choose_presence_latency != NULL) {
        return w->config.choose_presence_latency(w->config.choose_context, about, to);
    }
    if (prng_bernoulli(&w->prng, hints->loss)) {
        return -1;
    }
    return prng_between(&w->prng, hints->latency.min_ns, hints->latency.max_ns);
}

void network_notify_presence(struct world *w, int about, int to, bool is_present, int64_t queued_ns)
{
    struct member *member = &w->nodes[to];
    enum input_type type = is_present ? INPUT_PEER_PRESENT : INPUT_PEER_GONE;
    *notified(w, about, to) = is_present;
    int64_t latency_ns = random_presence_latency(w, about, to);
    if (latency_ns < 0) {
        return;
    }
    const struct peer peer = {name_of(w->nodes[about].name), w->nodes[about].nonce};
    event_heap_push(&w->queue, (struct heap_entry){.at_ns = w->now_ns + queued_ns + latency_ns,
                                                   .packet = sim_packet_new_presence(&peer, type),
                                                   .node = (uint32_t)to,
                                                   .incarnation = member->incarnation});
}

void network_publish_record(struct world *w, int index, bool is_present)
{
    struct member *member = &w->nodes[index];
    member->record = is_present ? member->nonce : 0;
    for (int to = 0; to < w->count; to++) {
        const struct member *peer = &w->nodes[to];
        if (to != index && is_connected(peer) && peer->partition == member->partition) {
            network_notify_presence(w, index, to, is_present, 0);
        }
    }
}

// Publishes the node's record or its will, if its connection has begun or ended.
static void update_record(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    if (member->has_will != is_connected(member)) {
        member->has_will = !member->has_will;
        network_publish_record(w, index, member->has_will);
    }
}

int world_find(const struct world *w, struct name name)
{
    int index = w->count - 1;
    while (index >= 0 && !name_equal(name_of(w->nodes[index].name), name)) {
        index--;
    }
    return index;
}

void network_update_presence(struct world *w, int index)
{
    if (w->config.records != RECORDS_NONE) {
        update_record(w, index);
        return;
    }
    const struct member *member = &w->nodes[index];
    int64_t queued_ns =
        has_presence(w) && w->config.broker_ns > 0 ? network_queue_at_broker(w, true) : 0;
    for (int other = 0; has_presence(w) && other < w->count; other++) {
        const struct member *peer = &w->nodes[other];
        bool present = is_connected(member) && peer->partition == member->partition;
        if (other == index) {
            continue;
        }
        if (is_connected(peer) && *notified(w, index, other) != present) {
            network_notify_presence(w, index, other, present, queued_ns);
        }
        if (is_connected(member)) {
            bool peer_is_present = present && is_connected(peer);
            if (peer_is_present || *notified(w, other, index)) {
                network_notify_presence(w, other, index, peer_is_present, queued_ns);
            }
        } else {
            *notified(w, other, index) = false;
        }
    }
}

static int64_t tolerated_silence_ns(const struct world *w, const struct member *member)
{
    return member->silence_ns > 0 ? member->silence_ns : w->config.hints.silence_ns;
}

void network_schedule_check(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    if (member->cut + member->frozen + member->stalled == 1) {
        member->silent_ns = w->now_ns;
    }
    if (has_presence(w)) {
        event_heap_push(&w->queue,
                        (struct heap_entry){.at_ns = w->now_ns + tolerated_silence_ns(w, member),
                                            .node = (uint32_t)index,
                                            .incarnation = INCARNATION_CHECK});
    }
}

void network_check_silence(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    const struct presence_model *hints = &w->config.hints;
    bool has_resumed =
        hints->restarts_timeout && w->now_ns - member->silent_ns < tolerated_silence_ns(w, member);
    if ((member->cut || member->frozen || member->stalled) && !has_resumed) {
        member->dropped = true;
    }
    network_update_presence(w, index);
}
