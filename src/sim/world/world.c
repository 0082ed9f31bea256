// SPDX-License-Identifier: MIT
#include "world.h"

#include "sim_bond.h"
#include "sim_network.h"
#include "sim_records.h"
#include "sim_witness.h"
#include "xalloc.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static void emit(struct world *w, enum world_event_type type, int node, const struct effect *effect)
{
    if (w->config.watch != NULL) {
        const struct world_event world_event = {type, w->now_ns, node, effect, -1};
        w->config.watch(w->config.watch_context, &world_event);
    }
}

// --- Clocks ------------------------------------------------------------------------------------

// Returns the earliest world time at which the node's clock shows at least `wanted_ns`.
static int64_t world_ns(const struct member *member, int64_t wanted_ns)
{
    int64_t at_ns = wanted_ns;
    for (int i = 0; i < 3; i++) {
        at_ns += wanted_ns - local_ns(member, at_ns); // converges to within 1 or 2 ns
    }
    while (local_ns(member, at_ns) >= wanted_ns) {
        at_ns--;
    }
    while (local_ns(member, at_ns) < wanted_ns) {
        at_ns++;
    }
    return at_ns;
}

int64_t world_time_of(const struct world *w, int node, int64_t ns)
{
    return world_ns(&w->nodes[node], ns);
}

int64_t world_local_ns(const struct world *w, int node)
{
    return local_ns(&w->nodes[node], w->now_ns);
}

// --- Waiting packets -----------------------------------------------------------------------------

// Takes over the caller's reference.
static void enqueue(struct packet_queue *queue, struct sim_packet *packet)
{
    if (queue->count == queue->capacity) {
        queue->capacity = queue->capacity * 2 + 16;
        queue->items = xreallocarray(queue->items, queue->capacity, sizeof *queue->items);
    }
    queue->items[queue->count++] = packet;
}

static void clear_queue(struct packet_queue *queue)
{
    for (size_t i = 0; i < queue->count; i++) {
        sim_packet_unref(queue->items[i]);
    }
    queue->count = 0;
}

// --- Steps -------------------------------------------------------------------------------------

static void arm_timer(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    int64_t deadline_ns = engine_deadline_ns(member->engine);
    if (deadline_ns == NEVER) {
        return;
    }
    int64_t at_ns = world_ns(member, deadline_ns);
    at_ns = at_ns > w->now_ns ? at_ns : w->now_ns;
    if (w->config.late_ns > 0) {
        at_ns += prng_between(&w->prng, 0, w->config.late_ns);
    }
    if (at_ns >= member->timer_ns) {
        // An earlier timer is already queued; when it fires, the timer is set again for this
        // deadline.
        return;
    }
    member->timer_ns = at_ns;
    event_heap_push(&w->queue, (struct heap_entry){.at_ns = at_ns,
                                                   .node = (uint32_t)index,
                                                   .incarnation = member->incarnation});
}

static void step(struct world *w, int index, struct input input);

static void deliver_ack(struct world *w, int index, int64_t sent_ns)
{
    const struct member *member = &w->nodes[index];
    bool receives = member->up && !member->cut && !member->stalled && !member->send_only;
    if (w->config.keepalive_ns > 0 && receives && !member->is_catching_up) {
        step(w, index, (struct input){.type = INPUT_ACK, .sent_ns = sent_ns});
    }
}

// Simulates the network's acknowledgement of a node's packet. With one link and no simulated
// broker, the acknowledgement arrives at once, because a round trip is short compared with the
// keepalive period.
static void acknowledge(struct world *w, int index, bool is_requested)
{
    if (w->config.manual_acks) {
        return;
    }
    if (w->config.links > 0) {
        if (is_requested) {
            sim_bond_send(w, index, NULL);
        }
    } else if (w->config.broker_ns == 0) {
        deliver_ack(w, index, local_ns(&w->nodes[index], w->now_ns));
    } else if (is_requested) {
        struct sim_packet *packet = sim_packet_new_control(INPUT_ACK);
        network_send_to_broker(w, index, packet);
        sim_packet_unref(packet);
    }
}

// Called when a node has lost its shard index. Schedules the simulated application's report that it
// has stopped the work for that index (rule S4).
static void start_drain(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    const struct drain_model *work = &w->config.work;
    member->drain_id++;
    if (!work->given || prng_bernoulli(&w->view_prng, work->silent)) {
        return;
    }
    int64_t span_ns = prng_between(&w->view_prng, work->span.min_ns, work->span.max_ns);
    event_heap_push(&w->queue,
                    (struct heap_entry){.at_ns = w->now_ns + span_ns,
                                        .packet = sim_packet_new_drained(member->drain_id),
                                        .node = (uint32_t)index,
                                        .incarnation = member->incarnation});
}

static void track_index(struct world *w, int index, const struct event *event)
{
    struct member *member = &w->nodes[index];
    bool had_index = member->has_index;
    if (event->type == EVENT_SETTLED || event->type == EVENT_SETTLING) {
        member->has_index = event->type == EVENT_SETTLED;
    }
    if (had_index && !member->has_index) {
        start_drain(w, index);
    }
}

static void ask(struct world *w, int index, const struct question *question)
{
    struct member *member = &w->nodes[index];
    if (!member->stalled) {
        sim_records_ask(w, index, question);
        return;
    }
    for (uint32_t i = 0; i < question->count; i++) {
        enqueue(&member->unsent, sim_packet_new_question(question->names[i]));
    }
}

// Passes on the keepalive in a presence record, as the library does.
static void report_keepalive(struct world *w, int index, struct name name)
{
    int about = world_find(w, name);
    if (about >= 0 && w->nodes[about].keepalive_ns > 0) {
        uint16_t seconds = (uint16_t)(w->nodes[about].keepalive_ns / NS_PER_S);
        step(w, index, (struct input){.type = INPUT_PEER_KEEPALIVE, .keepalive = {name, seconds}});
    }
}

static void apply_effect(struct world *w, int index, const struct effect *effect, bool *needs_ack,
                         bool *is_requested)
{
    struct member *member = &w->nodes[index];
    if (effect->type == EFFECT_SEND && w->config.withholds != NULL &&
        w->config.withholds(w->config.watch_context, index, &effect->send)) {
        return;
    }
    emit(w, WORLD_EFFECT, index, effect);
    switch (effect->type) {
    case EFFECT_SEND:
        if (w->config.links > 0) {
            sim_bond_send(w, index, &effect->send);
        } else if (member->stalled) {
            enqueue(&member->unsent, sim_packet_new(&effect->send));
        } else if (member->up && !member->cut && !member->receive_only) {
            network_broadcast(w, index, member->partition, &effect->send);
        }
        *needs_ack = true;
        break;
    case EFFECT_REQUEST_ACK:
        *needs_ack = *is_requested = true;
        break;
    case EFFECT_EVENT:
        track_index(w, index, &effect->event);
        break;
    case EFFECT_QUESTION:
        ask(w, index, &effect->question);
        break;
    case EFFECT_WITNESS:
        sim_witness_act(w, index, effect->witness);
        break;
    case EFFECT_NOTE:
    case EFFECT_DROP:
        break;
    }
}

static void step(struct world *w, int index, struct input input)
{
    struct member *member = &w->nodes[index];
    struct effects *effects = &w->effects;
    bool needs_ack = false, is_requested = false;
    assert(!member->frozen);
    if (input.type == INPUT_PEER_PRESENT && w->config.misses_crashes) {
        return;
    }
    if (input.type == INPUT_PEER_PRESENT) {
        report_keepalive(w, index, input.peer.name);
    }
    input.now_ns = local_ns(member, w->now_ns);
    engine_step(member->engine, &input, effects);
    for (uint32_t i = 0; i < effects->count; i++) {
        apply_effect(w, index, &effects->items[i], &needs_ack, &is_requested);
    }
    if (needs_ack) {
        acknowledge(w, index, is_requested);
    }
    arm_timer(w, index);
}

// --- Links ---------------------------------------------------------------------------------------

// Connects a node to the network. With a simulated broker, the node is told which peers are present
// before it is told that the link is up.
static void raise_link(struct world *w, int index)
{
    if (w->config.records != RECORDS_NONE) {
        sim_records_subscribe(w, index, step);
        network_update_presence(w, index);
    }
    if (w->config.broker_ns == 0) {
        step(w, index, (struct input){.type = INPUT_LINK_UP});
        network_update_presence(w, index);
        return;
    }
    network_update_presence(w, index);
    int64_t latency_ns = network_queue_at_broker(w, false) + w->config.hints.latency.max_ns;
    event_heap_push(&w->queue, (struct heap_entry){.at_ns = w->now_ns + latency_ns,
                                                   .packet = sim_packet_new_control(INPUT_LINK_UP),
                                                   .node = (uint32_t)index,
                                                   .incarnation = w->nodes[index].incarnation});
}

// If the broker dropped the node's connection while the node was frozen or cut off, tells the node
// that its link went down and came up again.
static void reconnect_if_dropped(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    if (member->dropped && member->engine != NULL && !member->cut && !member->frozen &&
        !member->stalled) {
        world_link(w, index, false);
        world_link(w, index, true);
    }
}

// Passes a message or a presence notification to the node.
static void read_packet(struct world *w, int index, const struct sim_packet *packet)
{
    struct input input = sim_packet_input(packet);
    if (w->config.records != RECORDS_NONE && !sim_records_receive(w, index, &input, step)) {
        return;
    }
    if (input.type == INPUT_MESSAGE && input.message->type == MESSAGE_TELL &&
        w->config.receive_tell != NULL) {
        w->config.receive_tell(w->config.watch_context, index, input.message);
        return;
    }
    if (input.type == INPUT_PEER_GONE && w->config.watch != NULL) {
        const struct world_event world_event = {WORLD_NOTIFIED_GONE, w->now_ns, index, NULL,
                                                world_find(w, input.peer.name)};
        w->config.watch(w->config.watch_context, &world_event);
    }
    step(w, index, input);
}

void world_notify_presence(struct world *w, int about, int to, bool present)
{
    emit(w, WORLD_PRESENCE_INJECTED, about, NULL);
    network_notify_presence(w, about, to, present, 0);
}

// --- Nodes -------------------------------------------------------------------------------------

struct world *world_new(const struct world_config *config)
{
    struct world *w = xcalloc(1, sizeof *w);
    w->config = *config;
    w->prng.state = config->seed;
    w->view_prng.state = ~config->seed;
    w->now_ns = config->begin_ns > 0 ? config->begin_ns : NS_PER_S;
    if (w->config.capacity == 0) {
        w->config.capacity = ENGINE_NODES_MIN;
    }
    return w;
}

void world_free(struct world *w)
{
    while (w->queue.count > 0) {
        sim_packet_unref(event_heap_pop(&w->queue).packet);
    }
    for (int i = 0; i < w->count; i++) {
        clear_queue(&w->nodes[i].waiting);
        clear_queue(&w->nodes[i].unsent);
        xfree(w->nodes[i].waiting.items);
        xfree(w->nodes[i].unsent.items);
        xfree(w->nodes[i].notified);
        xfree(w->nodes[i].memory);
    }
    event_heap_free(&w->queue);
    xfree(w->nodes);
    xfree(w);
}

int world_add(struct world *w, const char *name, int value)
{
    if (w->count == w->capacity) {
        w->capacity = w->capacity * 2 + 8;
        w->nodes = xreallocarray(w->nodes, (size_t)w->capacity, sizeof *w->nodes);
    }
    struct member *member = &w->nodes[w->count];
    *member = (struct member){.enabled = true, .timer_ns = NEVER, .params = w->config.params};
    snprintf(member->name, sizeof member->name, "%s", name);
    if (w->config.skew_ppm > 0) {
        member->skew_ppm = (int)prng_between(&w->prng, -w->config.skew_ppm, w->config.skew_ppm);
    }
    world_set_value(w, w->count, value);
    return w->count++;
}

static struct value value_of(const struct member *member)
{
    return (struct value){member->value, member->value[0] == 0x18 ? 2 : 1};
}

void world_set_value(struct world *w, int index, int value)
{
    struct member *member = &w->nodes[index];
    member->value[0] = value < 0 ? 0xf6 : value < 24 ? (uint8_t)value : 0x18;
    member->value[1] = (uint8_t)value;
    if (member->engine != NULL) {
        emit(w, WORLD_VALUE, index, NULL);
        step(w, index, (struct input){.type = INPUT_VALUE, .value = value_of(member)});
    }
}

void world_set_preference(struct world *w, int index, struct preference preference)
{
    w->nodes[index].preference = preference;
}

void world_set_minimal(struct world *w, int index, bool is_minimal)
{
    w->nodes[index].is_minimal = is_minimal;
}

void world_set_ask_after(struct world *w, int index, int64_t ask_after_ns)
{
    w->nodes[index].ask_after_ns = ask_after_ns;
}

void world_set_keepalive(struct world *w, int index, int64_t keepalive_ns, int64_t silence_ns)
{
    w->nodes[index].keepalive_ns = keepalive_ns;
    w->nodes[index].silence_ns = silence_ns;
}

void world_set_firmware(struct world *w, int index)
{
    w->nodes[index].is_firmware = true;
}

void world_block_questions(struct world *w, int index)
{
    w->nodes[index].misses_questions = true;
}

void world_set_skew(struct world *w, int index, int ppm)
{
    w->nodes[index].skew_ppm = ppm;
}

void world_set_initial_params(struct world *w, int index, const struct params *params)
{
    w->nodes[index].params = *params;
}

static uint32_t get_random(void *world)
{
    struct world *w = world;
    return (uint32_t)(prng_bits(&w->prng) >> 32);
}

static void begin_incarnation(struct member *member)
{
    member->incarnation++;
    member->timer_ns = NEVER;
    member->frozen = member->stalled = member->has_index = false;
    clear_queue(&member->waiting);
    clear_queue(&member->unsent);
}

struct link_kind world_link_kind(const struct world *w, int index)
{
    const struct member *member = &w->nodes[index];
    bool has_server = w->config.hints.given && w->config.keepalive_ns > 0;
    return (struct link_kind){
        .has_broker = has_server && !w->config.misses_crashes,
        .misses_crashes = w->config.misses_crashes,
        .lacks_presence = !w->config.hints.given && !w->config.manual_presence,
        .saves_traffic = member->is_minimal || w->config.is_metered,
        .keepalive_ns = member->keepalive_ns > 0 ? member->keepalive_ns : w->config.keepalive_ns};
}

void world_start(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    const struct link_kind kind = world_link_kind(w, index);
    member->nonce = prng_below(&w->prng, NONCE_MAX) + 1;
    member->up = true;
    if (w->config.links > 0) {
        sim_bond_start(w, index);
    }
    bool needs_acks = w->config.links == 0 || bond_rules_needs_acks(&member->bond);
    struct engine_config config = {
        .name = name_of(member->name),
        .nonce = member->nonce,
        .params = member->params,
        .enabled = member->enabled,
        .value = value_of(member),
        .keepalive_ns = needs_acks ? kind.keepalive_ns : 0,
        .echoes = w->config.echoes,
        .has_unreliable_records = w->config.records != RECORDS_NONE,
        .lacks_presence = kind.lacks_presence,
        .misses_crashes = kind.misses_crashes,
        .asking = silence_policy(&kind, member->ask_after_ns),
        .takeover = w->config.takeover,
        .steady_lease_ns = w->config.steady_lease_ns > 0 ? w->config.steady_lease_ns : 1,
        .has_roster = w->config.has_roster && !member->is_firmware,
        .is_minimal = member->is_minimal,
        .settle_ns = w->config.settle_ns,
        .preference = member->preference,
        .drain_ns = w->config.drain_ns,
        .capacity = w->config.capacity,
        .get_random = get_random,
        .random_context = w,
    };
    sim_witness_start_node(w, index, &config);
    if (member->memory == NULL) {
        member->memory = xcalloc(1, engine_bytes(w->config.capacity));
    }
    begin_incarnation(member);
    member->engine = engine_init(member->memory, &config);
    member->dropped = false;
    memset(member->known, 0, sizeof member->known);
    emit(w, WORLD_STARTED, index, NULL);
    if (member->up) {
        raise_link(w, index);
    }
}

void world_kill(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    begin_incarnation(member);
    member->engine = NULL;
    emit(w, WORLD_KILLED, index, NULL);
    network_update_presence(w, index);
}

void world_stop(struct world *w, int index)
{
    step(w, index, (struct input){.type = INPUT_STOP});
    world_kill(w, index);
}

void world_freeze(struct world *w, int index)
{
    w->nodes[index].frozen = true;
    emit(w, WORLD_FROZEN, index, NULL);
    network_schedule_check(w, index);
}

// Returns whether the node was frozen until well after its timer was due. A resumed node normally
// reads its queued messages before its timer fires (assumption A2). After such a long freeze,
// world_thaw() picks the order at random, to test the handling of late timers too (rule J4).
static bool has_overslept(const struct world *w, const struct member *member)
{
    int64_t due_ns = engine_deadline_ns(member->engine);
    return due_ns < local_ns(member, w->now_ns) - params_slack_ns(engine_params(member->engine));
}

void world_thaw(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    size_t count = member->waiting.count, timer_at = (size_t)prng_below(&w->prng, 2) * count;
    timer_at = has_overslept(w, member) ? timer_at : count;
    member->frozen = false;
    member->waiting.count = 0;
    emit(w, WORLD_THAWED, index, NULL);
    for (size_t i = 0; i <= count; i++) {
        if (i == timer_at) {
            step(w, index, (struct input){.type = INPUT_TIMER});
        }
        if (i < count) {
            read_packet(w, index, member->waiting.items[i]);
            sim_packet_unref(member->waiting.items[i]);
        }
    }
    reconnect_if_dropped(w, index);
}

void world_cut(struct world *w, int index, bool cut)
{
    w->nodes[index].cut = cut;
    emit(w, cut ? WORLD_CUT : WORLD_RECONNECTED, index, NULL);
    if (cut) {
        network_schedule_check(w, index);
    } else {
        reconnect_if_dropped(w, index);
    }
}

static void end_stall(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    for (size_t i = 0; i < member->unsent.count; i++) {
        const struct input sent = sim_packet_input(member->unsent.items[i]);
        if (sent.type == INPUT_MESSAGE) {
            network_broadcast(w, index, member->partition, sent.message);
        } else {
            sim_records_ask(w, index, &(struct question){1, {sent.name}});
        }
    }
    clear_queue(&member->unsent);
    // The acknowledgements come behind the packets that the broker has queued.
    const int64_t sent_ns = local_ns(member, w->now_ns);
    member->is_catching_up = true;
    for (size_t i = 0; i < member->waiting.count; i++) {
        read_packet(w, index, member->waiting.items[i]);
    }
    member->is_catching_up = false;
    clear_queue(&member->waiting);
    deliver_ack(w, index, sent_ns);
}

void world_stall(struct world *w, int index, bool stalls)
{
    struct member *member = &w->nodes[index];
    assert(!member->frozen);
    member->stalled = stalls;
    if (stalls) {
        network_schedule_check(w, index);
    } else if (member->dropped) {
        reconnect_if_dropped(w, index);
    } else {
        end_stall(w, index);
    }
}

void world_set_send_only(struct world *w, int index, bool send_only)
{
    w->nodes[index].send_only = send_only;
    emit(w, send_only ? WORLD_SEND_ONLY : WORLD_RECEIVES_AGAIN, index, NULL);
}

void world_set_receive_only(struct world *w, int index, bool receive_only)
{
    w->nodes[index].receive_only = receive_only;
    emit(w, receive_only ? WORLD_RECEIVE_ONLY : WORLD_SENDS_AGAIN, index, NULL);
}

void world_split_view_channel(struct world *w, int index, int part)
{
    w->nodes[index].part = part;
    emit(w, WORLD_VIEW_CHANNEL_SPLIT, index, NULL);
}

void world_link(struct world *w, int index, bool up)
{
    struct member *member = &w->nodes[index];
    begin_incarnation(member); // packets in flight to the node are lost
    member->up = up;
    member->dropped = false;
    emit(w, up ? WORLD_LINK_UP : WORLD_LINK_DOWN, index, NULL);
    if (up) {
        raise_link(w, index);
    } else {
        step(w, index, (struct input){.type = INPUT_LINK_DOWN});
        network_update_presence(w, index);
    }
}

void world_bond_link(struct world *w, int index, int link, bool up)
{
    if (sim_bond_set_up(w, index, link, up) && w->nodes[index].engine != NULL) {
        world_link(w, index, up);
    }
}

void world_bond_route(struct world *w, int index, int link, int segment, bool cut)
{
    w->nodes[index].links[link].segment = segment;
    w->nodes[index].links[link].is_cut = cut;
}

void world_set_partition(struct world *w, int index, int partition)
{
    w->nodes[index].partition = partition;
    emit(w, WORLD_MOVED, index, NULL);
    network_schedule_check(w, index);
}

void world_enable(struct world *w, int index, bool enabled)
{
    w->nodes[index].enabled = enabled;
    if (w->nodes[index].engine != NULL) {
        emit(w, enabled ? WORLD_ENABLED : WORLD_DISABLED, index, NULL);
        step(w, index, (struct input){.type = enabled ? INPUT_ENABLE : INPUT_DISABLE});
    }
}

void world_away(struct world *w, int index, int64_t span_ns)
{
    emit(w, WORLD_AWAY, index, NULL);
    step(w, index, (struct input){.type = INPUT_AWAY, .span_ns = span_ns});
}

void world_retain(struct world *w, int index, bool retains)
{
    step(w, index, (struct input){.type = INPUT_RETAIN, .number = retains});
}

void world_drained(struct world *w, int index)
{
    emit(w, WORLD_DRAINED, index, NULL);
    step(w, index, (struct input){.type = INPUT_DRAINED});
}

void world_hand_over_turn(struct world *w, int index, int successor)
{
    const struct name name = name_of(w->nodes[successor].name);
    if (engine_may_hand_over_turn(w->nodes[index].engine, name)) {
        emit(w, WORLD_HANDS_OVER, index, NULL);
    }
    step(w, index, (struct input){.type = INPUT_HAND_OVER_TURN, .name = name});
}

bool world_hand_over_steady(struct world *w, int index, int successor)
{
    const struct name name = name_of(successor >= 0 ? w->nodes[successor].name : "");
    if (!engine_may_hand_over_steady(w->nodes[index].engine, name)) {
        return false;
    }
    emit(w, WORLD_HANDS_OVER, index, NULL);
    step(w, index, (struct input){.type = INPUT_HAND_OVER_STEADY, .name = name});
    return true;
}

void world_input(struct world *w, int index, struct input input)
{
    step(w, index, input);
}

void world_tell(struct world *w, int index, const struct message *message)
{
    if (w->nodes[index].up && !w->nodes[index].cut) {
        network_broadcast(w, index, w->nodes[index].partition, message);
    }
}

void world_set_params(struct world *w, int index, const struct params *params)
{
    emit(w, WORLD_PARAMS, index, NULL);
    step(w, index, (struct input){.type = INPUT_PARAMS, .params = params});
}

void world_inject(struct world *w, const struct message *message)
{
    network_broadcast(w, -1, 0, message);
}

// --- Event loop ----------------------------------------------------------------------------------

// Delivers the application's report that it has stopped working on its old shard. The report is
// dropped if the application is frozen, has a shard again, or has lost another one since.
static void report_drained(struct world *w, int index, uint64_t drain_id)
{
    const struct member *member = &w->nodes[index];
    if (!member->frozen && !member->has_index && drain_id == member->drain_id) {
        world_drained(w, index);
    }
}

static void receive(struct world *w, int index, struct sim_packet *packet)
{
    struct member *member = &w->nodes[index];
    if (sim_packet_drain_id(packet) > 0) {
        report_drained(w, index, sim_packet_drain_id(packet));
    } else if ((member->frozen || member->stalled) && !member->send_only) {
        enqueue(&member->waiting, sim_packet_ref(packet));
    } else if (!member->cut && !member->send_only) {
        read_packet(w, index, packet);
    }
}

// Delivers a packet or acknowledgement on one of several links. A frozen node misses
// acknowledgements.
static void receive_on_link(struct world *w, const struct heap_entry *entry)
{
    int index = (int)entry->node;
    struct member *member = &w->nodes[index];
    if (!sim_bond_arrives(w, entry)) {
        return;
    }
    if (sim_packet_input(entry->packet).type != INPUT_ACK) {
        if (sim_packet_is_new_to(entry->packet, index)) {
            receive(w, index, entry->packet);
        }
        return;
    }
    int64_t sent_ns = sim_packet_sent_ns(entry->packet);
    enum bond_ack verdict =
        member->frozen ? BOND_ACK_IGNORE : bond_rules_acked(&member->bond, entry->link, sent_ns);
    if (verdict == BOND_ACK_AFTER_LOSS) {
        step(w, index, (struct input){.type = INPUT_OVERRUN});
    }
    if (verdict != BOND_ACK_IGNORE) {
        deliver_ack(w, index, sent_ns);
    }
}

static void run_timer(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    member->timer_ns = NEVER;
    if (member->frozen) {
        return; // the timer of a frozen node fires later, in world_thaw()
    }
    if (engine_deadline_ns(member->engine) > local_ns(member, w->now_ns)) {
        arm_timer(w, index); // the node has postponed its deadline since this timer was set
        return;
    }
    step(w, index, (struct input){.type = INPUT_TIMER});
}

// Forwards a packet that leaves the broker's queue, and acknowledges it unless its sender is frozen
// or stopped.
static void run_broker(struct world *w, int from, struct sim_packet *packet)
{
    const struct member *member = &w->nodes[from];
    if (sim_packet_input(packet).type == INPUT_MESSAGE) {
        network_forward(w, from, member->partition, packet);
    }
    if (member->engine != NULL && !member->frozen) {
        deliver_ack(w, from, sim_packet_sent_ns(packet));
    }
}

static void dispatch(struct world *w, struct heap_entry entry)
{
    const struct member *member = &w->nodes[entry.node];
    if (entry.incarnation == INCARNATION_BROKER) {
        w->now_ns = entry.at_ns;
        run_broker(w, (int)entry.node, entry.packet);
        sim_packet_unref(entry.packet);
        return;
    }
    if (entry.incarnation == INCARNATION_WITNESS) {
        struct input input;
        w->now_ns = entry.at_ns;
        if (sim_witness_handle(w, entry, &input)) {
            step(w, (int)entry.node, input);
        }
        return;
    }
    if (entry.packet == NULL && entry.incarnation == INCARNATION_CHECK) {
        w->now_ns = entry.at_ns;
        network_check_silence(w, (int)entry.node);
        return;
    }
    bool is_current = member->engine != NULL && entry.incarnation == member->incarnation;
    w->now_ns = entry.at_ns;
    if (is_current && entry.connection > 0) {
        receive_on_link(w, &entry);
    } else if (is_current && entry.packet != NULL) {
        receive(w, (int)entry.node, entry.packet);
    } else if (is_current && entry.at_ns == member->timer_ns) {
        run_timer(w, (int)entry.node);
    }
    sim_packet_unref(entry.packet);
}

void world_run(struct world *w, int64_t until_ns)
{
    assert(until_ns >= w->now_ns);
    while (w->queue.count > 0 && w->queue.entries[0].at_ns <= until_ns) {
        dispatch(w, event_heap_pop(&w->queue));
    }
    w->now_ns = until_ns;
}

bool takeover_parse(const char *name, enum takeover *takeover)
{
    static const char *const names[] = {"at-once", "after-lease", "slot"};
    for (int i = 0; i < (int)(sizeof names / sizeof *names); i++) {
        if (strcmp(name, names[i]) == 0) {
            *takeover = (enum takeover)i;
            return true;
        }
    }
    return false;
}
