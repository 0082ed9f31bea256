// SPDX-License-Identifier: MIT
// Random worlds of agents and library members, judged by a subscriber of the event topic that drops
// repeated identifiers (PROTOCOL.md S8). SEEDS sets the number of worlds of each kind (100), and
// FIRST the first seed. TRACE prints what the agents see and publish.
#include <check.h>

#include "sim/world/world.h"
#include "topic/publisher.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 8, FAULTS = 20, SIGHTINGS_MAX = 4096, MESSAGES_MAX = 4096 };
#define GAP_NS (1500 * NS_PER_MS)
#define KEEPALIVE_NS (5 * NS_PER_S)
#define SILENCE_NS (3 * KEEPALIVE_NS / 2) // after which the broker drops a connection
// An agent answers for what it has seen once it has been undisturbed for this long.
#define DUTY_NS (30 * GAP_NS)

enum kind {
    CALM,      // only library members start and end: each change is published exactly once
    TAKEOVER,  // the publisher also fails while it publishes: a repeat has the same identifier
    BROKER,    // any node has any fault, on one broker
    EVENTS_TO, // likewise, on a lossy transport without presence, with a separate broker
};

struct host {
    struct publisher publisher;
    bool is_agent, has_lost_broker;
    int64_t deadline_ns, acked_ns;
    int64_t disturbed_ns, frozen_ns;
    int first_sighting; // of this process
};

struct sighting {
    int agent, member;
    bool is_join, counts;
    int64_t seen_ns;
    int64_t earliest_ns; // of the change itself
};

struct topic_message {
    int member;
    bool is_join;
    uint64_t id;
    int64_t at_ns;
};

static struct {
    enum kind kind;
    uint64_t seed;
    struct world *world;
    struct prng prng;
    int count, agents;
    struct host nodes[NODES_MAX];
    bool is_armed; // the next agent that publishes fails
    struct sighting sightings[SIGHTINGS_MAX];
    struct topic_message messages[MESSAGES_MAX];
    int sighting_count, message_count, repeats;
} trial;

static int draw(int below)
{
    return (int)prng_below(&trial.prng, (uint64_t)below);
}

static int64_t now_ns(void)
{
    return world_now_ns(trial.world);
}

static void trace(int node, const char *verb, const struct change *change)
{
    if (getenv("TRACE") != NULL) {
        printf("%8.3f %c %s %s %s %" PRIx64 "\n", (double)now_ns() / 1e9, 'a' + node, verb,
               change == NULL    ? ""
               : change->is_join ? "join"
                                 : "leave",
               change != NULL ? change->member : "", change != NULL ? change->id : 0);
    }
}

// --- The broker and its subscriber ---------------------------------------------------------------

static bool is_connected(int node)
{
    return trial.kind == EVENTS_TO || world_is_up(trial.world, node);
}

static bool reaches_broker(int node)
{
    return !trial.nodes[node].has_lost_broker && !world_is_cut(trial.world, node);
}

static bool is_healthy(int node)
{
    return world_is_up(trial.world, node) && !world_is_frozen(trial.world, node) &&
           !world_is_cut(trial.world, node) && !trial.nodes[node].has_lost_broker;
}

static void deliver(const struct change *change)
{
    for (int i = 0; i < trial.message_count; i++) {
        if (trial.messages[i].id == change->id) {
            trial.repeats++;
            return;
        }
    }
    ck_assert_int_lt(trial.message_count, MESSAGES_MAX);
    trial.messages[trial.message_count++] =
        (struct topic_message){change->member[0] - 'a', change->is_join, change->id, now_ns()};
}

// --- Agents --------------------------------------------------------------------------------------

static void tell(int node, const struct publisher_effects *effects)
{
    const struct message message = {.type = MESSAGE_TELL,
                                    .node = name_of(world_name(trial.world, node)),
                                    .nonce = 1,
                                    .data = effects->notice,
                                    .data_len = effects->len};
    if (effects->len > 0 && (trial.kind == EVENTS_TO || reaches_broker(node))) {
        trace(node, effects->notice[7] == '?' ? "claims" : "sends a receipt", NULL);
        world_tell(trial.world, node, &message);
    }
}

// Returns whether the agent is to fail now.
static bool step(int index, struct publisher_input input)
{
    struct host *node = &trial.nodes[index];
    struct publisher_effects effects;
    input.now_ns = now_ns();
    input.gap_ns = GAP_NS;
    input.self = world_name(trial.world, index);
    input.notice_max = trial.seed % 2 == 0 ? 48 : 3900;
    input.is_connected = is_connected(index);
    input.is_ordered = trial.kind != EVENTS_TO;
    input.is_acked = now_ns() >= node->acked_ns;
    publisher_step(&node->publisher, &input, &effects);
    node->deadline_ns = effects.deadline_ns;
    tell(index, &effects);
    // The connection of an agent that is about to fail may lose the end of a batch.
    bool fails =
        trial.is_armed && input.type == PUBLISHER_TIMER && effects.count > 0 && is_healthy(index);
    int arriving = fails ? draw(effects.count + 1) : effects.count;
    for (int i = 0; i < arriving && reaches_broker(index); i++) {
        trace(index, "publishes", &effects.changes[i]);
        deliver(&effects.changes[i]);
    }
    if (effects.count > 0) {
        node->acked_ns = reaches_broker(index) ? now_ns() + GAP_NS / 10 : NEVER;
    }
    return fails;
}

static void see(int agent, int member, bool is_join)
{
    const struct host *node = &trial.nodes[agent];
    struct publisher_input input = {.type = PUBLISHER_CHANGE,
                                    .change = {.is_join = is_join, .seen_ns = now_ns()}};
    int64_t from_ns = node->disturbed_ns == now_ns() ? node->frozen_ns : now_ns();
    ck_assert_int_lt(trial.sighting_count, SIGHTINGS_MAX);
    trial.sightings[trial.sighting_count++] =
        (struct sighting){agent, member, is_join, false, now_ns(), from_ns - GAP_NS};
    input.change.member[0] = (char)('a' + member);
    trace(agent, "sees", &input.change);
    step(agent, input);
}

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (!trial.nodes[event->node].is_agent) {
        return;
    }
    if (event->type == WORLD_LINK_DOWN && trial.kind != EVENTS_TO) {
        step(event->node, (struct publisher_input){.type = PUBLISHER_OUTAGE});
    } else if (event->type == WORLD_LINK_UP) {
        step(event->node, (struct publisher_input){.type = PUBLISHER_OUTAGE});
        see(event->node, event->node, true);
    } else if (event->type == WORLD_EFFECT && effect->type == EFFECT_EVENT &&
               (effect->event.type == EVENT_JOIN || effect->event.type == EVENT_LEAVE)) {
        see(event->node, effect->event.who.text[0] - 'a', effect->event.type == EVENT_JOIN);
    }
}

static void receive_tell(void *context, int node, const struct message *message)
{
    const char sender[] = {message->node.text[0], '\0'};
    (void)context;
    if (trial.nodes[node].is_agent) {
        step(node, (struct publisher_input){.type = PUBLISHER_NOTICE,
                                            .sender = sender,
                                            .notice = message->data,
                                            .len = message->data_len});
    }
}

// --- Faults --------------------------------------------------------------------------------------

// Makes the agent answer for its sightings, if it has had the time.
static void settle_duty(int agent)
{
    const struct host *node = &trial.nodes[agent];
    if (!is_healthy(agent) || node->disturbed_ns + DUTY_NS > now_ns()) {
        return;
    }
    for (int i = node->first_sighting; i < trial.sighting_count; i++) {
        struct sighting *sighting = &trial.sightings[i];
        sighting->counts |= sighting->agent == agent && sighting->seen_ns + DUTY_NS <= now_ns();
    }
}

static void start(int index)
{
    struct host *node = &trial.nodes[index];
    memset(node, 0, sizeof *node);
    node->is_agent = index < trial.agents;
    node->publisher.seed = prng_bits(&trial.prng);
    node->first_sighting = trial.sighting_count;
    node->disturbed_ns = node->frozen_ns = now_ns();
    node->deadline_ns = NEVER;
    trace(index, "starts", NULL);
    world_start(trial.world, index);
    if (node->is_agent) {
        step(index, (struct publisher_input){.type = PUBLISHER_OUTAGE});
        see(index, index, true);
    }
}

static void repair(int index)
{
    struct host *node = &trial.nodes[index];
    trace(index, "is repaired", NULL);
    node->disturbed_ns = now_ns();
    node->frozen_ns = world_is_frozen(trial.world, index) ? node->frozen_ns : now_ns();
    if (!world_is_running(trial.world, index)) {
        start(index);
    } else if (world_is_frozen(trial.world, index)) {
        node->has_lost_broker = trial.kind != EVENTS_TO && now_ns() - node->frozen_ns >= SILENCE_NS;
        world_thaw(trial.world, index);
        node->has_lost_broker = false;
    } else if (node->has_lost_broker) {
        node->has_lost_broker = false;
        step(index, (struct publisher_input){.type = PUBLISHER_OUTAGE});
    } else if (world_is_cut(trial.world, index)) {
        if (trial.kind != EVENTS_TO) {
            world_link(trial.world, index, false); // TCP loses no packet without reconnecting
        } else if (node->is_agent) {
            step(index, (struct publisher_input){.type = PUBLISHER_OUTAGE});
        }
        world_cut(trial.world, index, false);
    }
    if (!world_is_up(trial.world, index)) {
        world_link(trial.world, index, true);
    }
}

enum fault { KILL, STOP, DISCONNECT, CUT, FREEZE, FAULT_TYPES };

static void apply_fault(int index, enum fault fault)
{
    static const char *const verbs[] = {"is killed", "stops", "disconnects", "is cut", "freezes"};
    struct host *node = &trial.nodes[index];
    settle_duty(index);
    trace(index, verbs[fault], NULL);
    if (fault == KILL) {
        world_kill(trial.world, index);
    } else if (fault == STOP) {
        if (node->is_agent) {
            see(index, index, false);
            step(index, (struct publisher_input){.type = PUBLISHER_STOP});
        }
        world_stop(trial.world, index);
    } else if (fault == DISCONNECT && trial.kind == EVENTS_TO && node->is_agent) {
        node->has_lost_broker = true;
    } else if (fault == DISCONNECT) {
        world_link(trial.world, index, false);
    } else if (fault == CUT) {
        world_cut(trial.world, index, true);
    } else {
        node->frozen_ns = now_ns();
        world_freeze(trial.world, index);
    }
}

static void run_timer(int agent)
{
    if (step(agent, (struct publisher_input){.type = PUBLISHER_TIMER})) {
        trial.is_armed = false;
        trial.nodes[agent].acked_ns = NEVER;
        apply_fault(agent, draw(2) == 0 ? KILL : DISCONNECT);
    }
}

static void run_for(int64_t span_ns)
{
    const int64_t end_ns = now_ns() + span_ns;
    while (now_ns() < end_ns) {
        int64_t next_ns = world_next_ns(trial.world) < end_ns ? world_next_ns(trial.world) : end_ns;
        int due = -1;
        for (int i = 0; i < trial.agents; i++) {
            bool is_awake = world_is_running(trial.world, i) && !world_is_frozen(trial.world, i);
            if (is_awake && trial.nodes[i].deadline_ns < next_ns) {
                next_ns = trial.nodes[i].deadline_ns;
                due = i;
            }
        }
        world_run(trial.world, next_ns > now_ns() ? next_ns : now_ns());
        if (due >= 0) {
            run_timer(due);
        }
    }
}

static void repair_all(int count)
{
    for (int i = 0; i < count; i++) {
        if (!is_healthy(i)) {
            repair(i);
        }
    }
}

// --- The referee ---------------------------------------------------------------------------------

// Returns the first message from `from` on that reports the sighting, or -1. A message does not
// count if the topic contradicted it before the change.
static int find_message(const struct sighting *sighting, int from)
{
    int found = -1;
    for (int i = from; i < trial.message_count; i++) {
        const struct topic_message *message = &trial.messages[i];
        if (message->member != sighting->member) {
            continue;
        }
        if (message->is_join == sighting->is_join) {
            found = found < 0 ? i : found;
        } else if (message->at_ns < sighting->earliest_ns) {
            found = -1;
        }
    }
    return found;
}

static void check_complete(void)
{
    int next[NODES_MAX][NODES_MAX] = {{0}}; // for each agent and member, the first unused message
    for (int i = 0; i < trial.sighting_count; i++) {
        const struct sighting *sighting = &trial.sightings[i];
        if (sighting->member == sighting->agent && sighting->is_join) {
            memset(next[sighting->agent], 0, sizeof *next); // a new process or connection
        }
        int found = find_message(sighting, next[sighting->agent][sighting->member]);
        ck_assert_msg(found >= 0 || !sighting->counts,
                      "seed %" PRIu64 ": the topic lacks the %s of %c that %c saw at %.3f s",
                      trial.seed, sighting->is_join ? "join" : "leave", 'a' + sighting->member,
                      'a' + sighting->agent, (double)sighting->seen_ns / 1e9);
        if (sighting->counts) {
            next[sighting->agent][sighting->member] = found + 1;
        }
    }
}

// The joins and leaves of a library member alternate, unless one has two identifiers.
static void check_once(int first)
{
    int last[NODES_MAX];
    memset(last, -1, sizeof last);
    for (int i = 0; i < trial.message_count; i++) {
        const struct topic_message *message = &trial.messages[i];
        bool is_checked = i >= first && message->member >= trial.agents;
        ck_assert_msg(!is_checked || last[message->member] != message->is_join,
                      "seed %" PRIu64 ": a change of %c has two identifiers at %.3f s", trial.seed,
                      'a' + message->member, (double)message->at_ns / 1e9);
        last[message->member] = message->is_join;
    }
}

// --- Worlds --------------------------------------------------------------------------------------

static void inject(void)
{
    int first = trial.message_count;
    bool is_gentle = trial.kind == CALM || trial.kind == TAKEOVER;
    int node = is_gentle ? trial.agents + draw(trial.count - trial.agents) : draw(trial.count);
    trial.is_armed = trial.kind != CALM && draw(3) == 0;
    if (is_healthy(node)) {
        apply_fault(node, (enum fault)draw(is_gentle ? STOP + 1 : FAULT_TYPES));
    } else {
        repair(node);
    }
    if (trial.kind == TAKEOVER) {
        run_for(10 * GAP_NS);
        trial.is_armed = false;
        check_once(first);
        repair_all(trial.agents); // a new agent may publish the joins of older members again
        run_for(30 * GAP_NS);
    } else {
        int64_t least_ns = is_gentle ? GAP_NS / 2 : 0;
        run_for(prng_between(&trial.prng, least_ns, draw(3) == 0 ? 40 * GAP_NS : 2 * GAP_NS));
    }
}

static void open_world(enum kind kind, uint64_t seed)
{
    bool has_broker = kind != EVENTS_TO;
    struct world_config config = {
        .seed = seed,
        .params = params_default,
        .latency = {.max_ns = GAP_NS / 2},
        .loss = has_broker ? 0 : 0.03,
        .lease_ns = has_broker ? KEEPALIVE_NS : 0,
        .hints = {.given = has_broker, .silence_ns = SILENCE_NS, .restarts_timeout = true},
        .has_roster = true,
        .steady_lease_ns = 4 * GAP_NS,
        .watch = watch,
        .receive_tell = receive_tell};
    if (has_broker) { // a broker keeps the order of messages
        config.latency.min_ns = config.latency.max_ns = GAP_NS / 64 * (int64_t)(1 + seed % 20);
        config.hints.latency = config.latency;
    }
    trial.kind = kind;
    trial.seed = seed;
    trial.prng.state = ~seed;
    trial.sighting_count = trial.message_count = 0;
    trial.is_armed = false;
    trial.agents = 1 + draw(4) + (kind == TAKEOVER);
    trial.count = trial.agents + 1 + draw(3);
    trial.world = world_new(&config);
    for (int i = 0; i < trial.count; i++) {
        world_add(trial.world, (char[]){(char)('a' + i), '\0'}, i);
    }
}

static void play(enum kind kind, uint64_t seed)
{
    open_world(kind, seed);
    repair_all(trial.count);
    run_for(30 * GAP_NS);
    int first = trial.message_count;
    trial.repeats = 0;
    for (int i = 0; i < FAULTS; i++) {
        inject();
    }
    trial.is_armed = false;
    repair_all(trial.count);
    run_for(2 * DUTY_NS);
    for (int i = 0; i < trial.agents; i++) {
        settle_duty(i);
    }
    check_complete();
    if (kind == CALM) {
        check_once(first);
        first = trial.message_count;
        apply_fault(0, STOP); // a new agent must not publish the joins of older members
        run_for(10 * GAP_NS);
        repair(0);
        run_for(30 * GAP_NS);
        check_once(trial.agents > 1 ? first : trial.message_count);
    }
    ck_assert_msg(kind != CALM || trial.repeats == 0, "seed %" PRIu64 ": a repeat", seed);
    world_free(trial.world);
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t number = text != NULL ? strtoull(text, NULL, 10) : otherwise;
    ck_assert_msg(number > 0, "%s must be a positive number", name);
    return number;
}

START_TEST(every_change_reaches_the_topic)
{
    uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 100);
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        play((enum kind)_i, seed);
    }
}
END_TEST

static void add_case(Suite *suite, const char *name, enum kind kind)
{
    TCase *worlds = tcase_create(name);
    tcase_set_timeout(worlds, 0);
    tcase_add_loop_test(worlds, every_change_reaches_the_topic, (int)kind, (int)kind + 1);
    suite_add_tcase(suite, worlds);
}

int main(void)
{
    Suite *suite = suite_create("topic");
    add_case(suite, "S8: calm", CALM);
    add_case(suite, "S8: takeover", TAKEOVER);
    add_case(suite, "S8: broker", BROKER);
    add_case(suite, "S8: events-to", EVENTS_TO);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
