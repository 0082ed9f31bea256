// SPDX-License-Identifier: MIT
// Random worlds of agents and library members, judged by a subscriber of the event topic that drops
// repeated identifiers, and by the agents' lists (rules T1 to T9). SEEDS sets the number of worlds
// of each kind (100), and FIRST the first seed. TRACE prints what the agents see and publish.

#include "base/util/byte_order.h"
#include "harness/test.h"
#include "presence/members/member_register.h"
#include "presence/members/member_row.h"
#include "presence/shared_timeout.h"
#include "sim/world/world.h"
#include "world_broker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 8, FAULTS = 20, DUTIES_MAX = 4096, MESSAGES_MAX = 4096 };
#define GAP_NS (1500 * NS_PER_MS)
#define KEEPALIVE_NS (5 * NS_PER_S)
#define SILENCE_NS (3 * KEEPALIVE_NS / 2) // after which the broker drops a connection
// An agent answers for what it has seen once it has been undisturbed for this long.
#define DUTY_NS (30 * GAP_NS)
#define RETRY_NS (4 * NS_PER_S) // the longest delay between connection attempts
#define TIMEOUT_NS (RETRY_NS + 21 * GAP_NS)
#define SETTLE_NS (15 * NS_PER_MINUTE) // in which the engine finds a silent death

enum kind {
    CALM,      // only library members start and end: each change is published exactly once
    TAKEOVER,  // the publisher also fails while it publishes: a repeat has the same identifier
    BROKER,    // any node has any fault, on one broker
    EVENTS_TO, // likewise, on a lossy transport without presence, with a separate broker
    // With stored registers, any node has any fault, and so has the broker:
    RESTARTS,   // it restarts, with and without its wills and its records
    UNRETAINED, // likewise, and it sends no retained records
    BRIDGE,     // a bridged site dies
    EXACT,      // agents and the broker restart in good order: nothing is repeated
    // With stored registers and clocks that differ, on a lossy transport:
    NO_TOPIC,
    GATEWAYS, // only some agents have a broker
    KINDS,
};

// The repeats in 1,000 worlds of release 0.7.0, which these rules must not exceed.
static const int repeat_limits[KINDS] = {548, 1582, 4756, 5182, 678, 683, 593, 0, 0, 5118};

// What an agent's list says of a name.
enum listing { UNLISTED, PRESENT, MISSING, ENDED };

struct host {
    bool is_agent, has_lost_broker;
    bool is_stopping, fails, loses_rest;
    int others;
    int64_t left_ns[NODES_MAX]; // change_ns() at each member's last leave in the engine
    int64_t deadline_ns, acked_ns, polled_ns;
    int64_t request_ns; // when the unanswered request was sent; 0: there is none
    int64_t disturbed_ns, frozen_ns;
    int first_duty;                              // of this process
    struct register_entry memory[NODES_MAX + 1]; // with room for the register's tables
    struct member_register members;
};

// A change that an agent has seen, and must bring to the topic.
struct duty {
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
    int count, agents, publishers;
    struct host nodes[NODES_MAX];
    int64_t latency_ns, leave_after_ns;
    bool is_unequal; // each agent has its own `leave-after`, and announces it
    int64_t own_leave_after_ns[NODES_MAX];
    bool has_failed[NODES_MAX];    // the node has had a fault of its own
    enum listing truth[NODES_MAX]; // what each list must say, if `has_truth`
    bool has_truth[NODES_MAX];
    bool is_broker_stopping;
    bool keeps_observations; // an agent that starts finds what an orderly stop has stored
    bool is_armed;           // the next agent that publishes fails
    struct duty duties[DUTIES_MAX];
    struct topic_message messages[MESSAGES_MAX];
    int duty_count, message_count, repeats;
} trial;

static struct {
    int events, repeats;
} totals; // of the worlds of one kind

static int draw(int below)
{
    return (int)prng_below(&trial.prng, (uint64_t)below);
}

static int64_t now_ns(void)
{
    return world_now_ns(trial.world);
}

static bool is_lossy(void)
{
    return trial.kind == EVENTS_TO || trial.kind >= NO_TOPIC;
}

static int64_t round_trip_ns(void)
{
    return trial.kind >= RESTARTS && !is_lossy() ? trial.latency_ns : GAP_NS / 10;
}

static void trace(int node, const char *verb, const struct change *change)
{
    if (getenv("TRACE") == NULL) {
        return;
    }
    printf("%8.3f %c %s", (double)now_ns() / 1e9, 'a' + node, verb);
    if (change != NULL) {
        printf(" %s %s (%s) %02x", change->is_join ? "join" : "leave", change->member,
               name_reason_text(change->reason), (unsigned)(change->id & 0xff));
    }
    putchar('\n');
}

// Prints each row as the name, the state, and the last event with its count, doubt and claim.
static void trace_tell(int node, const uint8_t *bytes, size_t len)
{
    char text[1024] = "tells";
    struct wire_row wire;
    if (getenv("TRACE") == NULL) {
        return;
    }
    for (size_t at = 8; bytes[0] == 'r' && at < len; at += 2 + bytes[at + 1]) {
        char *end = text + strlen(text);
        if (bytes[at] != 0 || !member_row_decode(bytes + at + 2, bytes[at + 1], &wire)) {
            sprintf(end, " %s", bytes[at] == 1 ? "question" : "answer");
            continue;
        }
        const struct topic_end *topic = &wire.row.topic;
        sprintf(end, " %s:%s:%c%u%s:%02x", wire.name, name_state_text(wire.row.state),
                topic->is_join ? 'J' : 'L', topic->count, topic->is_doubted ? "?" : "",
                (unsigned)(topic->claim.id & 0xff));
    }
    trace(node, text, NULL);
}

// --- The broker and its subscriber ---------------------------------------------------------------

static bool is_connected(int node)
{
    return is_lossy() || world_is_up(trial.world, node);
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
    bool is_false = !change->is_join && !trial.has_failed[change->member[0] - 'a'];
    ck_assert_msg(!is_false || trial.kind < RESTARTS || is_lossy(),
                  "seed %" PRIu64 ": %s has a leave at %.3f s, but has had no fault", trial.seed,
                  change->member, (double)now_ns() / 1e9);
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

// The gateways have the highest names, and so would not rank first by those.
static bool is_publisher(int node)
{
    return node >= trial.agents - trial.publishers;
}

static int index_of(const void *host)
{
    return (int)((const struct host *)host - trial.nodes);
}

static void tell(void *host, const uint8_t *bytes, size_t len)
{
    const int node = index_of(host);
    const struct message message = {.type = MESSAGE_TELL,
                                    .node = name_of(world_name(trial.world, node)),
                                    .nonce = 1,
                                    .data = bytes,
                                    .data_len = len};
    if (is_lossy() || reaches_broker(node)) {
        trace_tell(node, bytes, len);
        world_tell(trial.world, node, &message);
    }
}

static void publish(void *host, const struct change *change)
{
    struct host *node = host;
    const int index = index_of(host);
    // The connection of an agent that is about to fail may lose the end of a batch.
    node->fails = trial.is_armed && !node->is_stopping && is_healthy(index);
    node->loses_rest |= node->fails && draw(2) == 0;
    if (reaches_broker(index) && !node->loses_rest) {
        trace(index, "publishes", change);
        deliver(change);
    }
    node->acked_ns = reaches_broker(index) ? now_ns() + round_trip_ns() : NEVER;
}

// The earliest time of a change that the agent's engine reports now.
static int64_t change_ns(const struct host *node)
{
    return node->disturbed_ns == now_ns() ? node->frozen_ns : now_ns();
}

static void note_duty(int agent, int member, bool is_join)
{
    const struct host *node = &trial.nodes[agent];
    int64_t from_ns = is_join ? change_ns(node) : node->left_ns[member];
    ck_assert_int_lt(trial.duty_count, DUTIES_MAX);
    trial.duties[trial.duty_count++] =
        (struct duty){agent, member, is_join, false, now_ns(), from_ns - GAP_NS};
}

static void emit(void *host, const struct change *change)
{
    trace(index_of(host), "sees", change);
    const int agent = index_of(host), member = change->member[0] - 'a';
    // The topic need not have the leave of a healthy member, seen by an agent that is cut off.
    if (change->is_join || !is_healthy(member) || !world_is_cut(trial.world, agent)) {
        note_duty(agent, member, change->is_join);
    }
}

static void request_ack(void *host)
{
    struct host *node = host;
    if (reaches_broker(index_of(host)) && node->request_ns == 0) {
        node->request_ns = now_ns();
    }
}

static void drop(void *host, struct register_entry *entry)
{
    (void)host;
    ck_assert_msg(entry->observed.state == NAME_UNKNOWN, "seed %" PRIu64 ": %s is dropped",
                  trial.seed, entry->name);
}

static struct register_time time_of(int node)
{
    const int64_t error_ms = trial.kind >= NO_TOPIC ? (int64_t)((trial.seed >> node) % 4) * 30 : 0;
    return (struct register_time){now_ns(), 1 + now_ns() / NS_PER_MS + error_ms};
}

static void step(int index, struct member_input input)
{
    struct host *node = &trial.nodes[index];
    struct member_facts *facts = &node->members.facts;
    if (is_lossy()) {
        facts->acked_request_ns = now_ns();
    } else if (node->request_ns != 0 && now_ns() >= node->request_ns + round_trip_ns()) {
        facts->acked_request_ns =
            reaches_broker(index) ? node->request_ns : facts->acked_request_ns;
        node->request_ns = 0;
    }
    facts->now = time_of(index);
    facts->members = node->others;
    facts->is_connected = is_connected(index);
    facts->is_acked = now_ns() >= node->acked_ns;
    node->deadline_ns = member_register_step(&node->members, &input);
}

static void set_linked(int index, bool is_linked)
{
    trial.nodes[index].members.facts.is_linked = is_linked;
    trial.nodes[index].request_ns = 0;
    trace(index, is_linked ? "is linked" : "is unlinked", NULL);
    step(index, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    if (is_linked) {
        note_duty(index, index, true);
    }
}

static int64_t leave_after_of(int agent)
{
    return trial.is_unequal ? trial.own_leave_after_ns[agent] : trial.leave_after_ns;
}

static void read_announcement(int agent, int member)
{
    struct member_register *members = &trial.nodes[agent].members;
    struct register_entry *entry = register_find(&members->names, world_name(trial.world, member));
    if (trial.is_unequal && member < trial.agents) {
        member_register_set_leave_after(members, entry, leave_after_of(member) / NS_PER_MS);
    }
}

static void pass_change(int agent, const struct event *event)
{
    static const enum name_reason reasons[] = {
        [MEMBER_NEW] = NAME_NEW,         [MEMBER_RETURNED] = NAME_RETURNED,
        [MEMBER_LEFT] = NAME_LEFT,       [MEMBER_LOST] = NAME_LOST,
        [MEMBER_EXPIRED] = NAME_EXPIRED, [MEMBER_SEND_ONLY] = NAME_DEAF,
        [MEMBER_FAILED] = NAME_LOST};
    const struct change change = {.member = {event->who.text[0]},
                                  .is_join = event->type == EVENT_JOIN,
                                  .reason = reasons[event->member_reason]};
    trial.nodes[agent].others += change.is_join ? 1 : -1;
    if (!change.is_join) {
        trial.nodes[agent].left_ns[change.member[0] - 'a'] = change_ns(&trial.nodes[agent]);
    }
    trace(agent, "gets from its engine", &change);
    step(agent,
         (struct member_input){.type = change.is_join ? MEMBER_INPUT_JOIN : MEMBER_INPUT_LEAVE,
                               .name = change.member,
                               .reason = change.reason});
    if (change.is_join) {
        read_announcement(agent, change.member[0] - 'a');
    }
    if (trial.is_broker_stopping) {
        step(agent, (struct member_input){.type = MEMBER_INPUT_TIMER}); // before the link is down
    }
}

// The rule of src/daemon/modules/modules.c.
static bool is_for_register(const struct event *event)
{
    if (event->type == EVENT_JOIN || event->type == EVENT_LEAVE) {
        return !event->is_tentative;
    }
    return event->type == EVENT_LEAVE_CONFIRMED;
}

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (!trial.nodes[event->node].is_agent) {
        return;
    }
    if (event->type == WORLD_LINK_DOWN || event->type == WORLD_LINK_UP) {
        set_linked(event->node, event->type == WORLD_LINK_UP);
    } else if (event->type == WORLD_EFFECT && effect->type == EFFECT_EVENT &&
               is_for_register(&effect->event)) {
        pass_change(event->node, &effect->event);
    }
}

static void receive_tell(void *context, int node, const struct message *message)
{
    const char sender[] = {message->node.text[0], '\0'};
    (void)context;
    if (trial.nodes[node].is_agent) {
        step(node, (struct member_input){.type = MEMBER_INPUT_TELL,
                                         .name = sender,
                                         .message = message->data,
                                         .len = message->data_len});
    }
}

static void poll_engine(int agent)
{
    struct member_status other;
    for (uint32_t at = 0; engine_next_member(world_engine(trial.world, agent), &at, &other);) {
        step(agent, (struct member_input){.type = MEMBER_INPUT_STATUS,
                                          .name = other.name.text,
                                          .heard_ns = other.heard_ns});
    }
}

// Begins a new process, which finds the rows of the last one if the world has state directories.
static void reset_host(int index, bool has_rows)
{
    static const struct register_ops register_ops = {.drop = drop};
    static const struct member_register_ops ops = {emit, request_ack, tell, publish};
    struct host *node = &trial.nodes[index];
    struct name_register *names = &node->members.names;
    struct register_entry stored[NODES_MAX];
    struct shared_timeout timeouts[NODES_MAX];
    memcpy(stored, node->memory, sizeof stored);
    for (int i = 0; i < NODES_MAX; i++) {
        timeouts[i] = shared_timeout_of(names, &stored[i], node->members.facts.now);
    }
    memset(node, 0, offsetof(struct host, members.changes));
    node->members.ops = &ops;
    node->members.facts = (struct member_facts){.gap_ns = GAP_NS,
                                                .self = world_name(trial.world, index),
                                                .tell_max = trial.seed % 2 == 0 ? 80 : 3900,
                                                .is_ordered = !is_lossy(),
                                                .has_only_broker = !is_lossy(),
                                                .is_stored = trial.kind >= RESTARTS,
                                                .has_topic = is_publisher(index),
                                                .timeout_ns = TIMEOUT_NS,
                                                .leave_after_ns = leave_after_of(index),
                                                .forget_ns = 604800 * NS_PER_S};
    node->members.seed = prng_bits(&trial.prng);
    register_init(names, node->memory, NODES_MAX, 0, &register_ops, node);
    for (int i = 0; has_rows && i < NODES_MAX; i++) {
        if (stored[i].row.serial != 0) {
            struct register_entry *entry =
                register_restore(names, stored[i].name, &stored[i].row, time_of(index));
            if (trial.keeps_observations) {
                shared_timeout_restore_member(entry, &timeouts[i], true, time_of(index));
            }
        }
    }
    member_register_resume(&node->members);
}

// --- Faults --------------------------------------------------------------------------------------

// Makes the agent answer for what it has seen, if it has had the time.
static void settle_duty(int agent)
{
    const struct host *node = &trial.nodes[agent];
    if (!is_healthy(agent) || node->disturbed_ns + DUTY_NS > now_ns()) {
        return;
    }
    for (int i = node->first_duty; i < trial.duty_count; i++) {
        struct duty *duty = &trial.duties[i];
        duty->counts |= duty->agent == agent && duty->seen_ns + DUTY_NS <= now_ns();
    }
}

static void start(int index)
{
    struct host *node = &trial.nodes[index];
    reset_host(index, trial.kind >= RESTARTS);
    node->is_agent = index < trial.agents;
    node->first_duty = trial.duty_count;
    node->disturbed_ns = node->frozen_ns = now_ns();
    node->deadline_ns = NEVER;
    trace(index, "starts", NULL);
    world_start(trial.world, index);
    if (node->is_agent) {
        set_linked(index, true);
        step(index, (struct member_input){.type = MEMBER_INPUT_JOIN,
                                          .name = world_name(trial.world, index)});
        read_announcement(index, index);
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
        node->has_lost_broker = !is_lossy() && now_ns() - node->frozen_ns >= SILENCE_NS;
        world_thaw(trial.world, index);
        node->has_lost_broker = false;
    } else if (node->has_lost_broker) {
        node->has_lost_broker = false;
        step(index, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    } else if (world_is_cut(trial.world, index)) {
        if (!is_lossy()) {
            world_link(trial.world, index, false); // TCP loses no packet without reconnecting
        } else if (node->is_agent) {
            step(index, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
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
    trial.has_failed[index] = true;
    trace(index, verbs[fault], NULL);
    if (fault == KILL) {
        world_kill(trial.world, index);
    } else if (fault == STOP) {
        if (node->is_agent) {
            node->is_stopping = true;
            step(index, (struct member_input){.type = MEMBER_INPUT_STOP});
            node->is_agent = false;
        }
        world_stop(trial.world, index);
    } else if (fault == DISCONNECT && is_lossy() && node->is_agent) {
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
    struct host *node = &trial.nodes[agent];
    if (now_ns() >= node->polled_ns + GAP_NS) {
        node->polled_ns = now_ns();
        poll_engine(agent);
    }
    step(agent, (struct member_input){.type = MEMBER_INPUT_TIMER});
    if (node->fails) {
        trial.is_armed = node->fails = node->loses_rest = false;
        node->acked_ns = NEVER;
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

// Returns the first message from `from` on that reports the change, or -1. A message does not
// count if the topic contradicted it before the change.
static int find_message(const struct duty *duty, int from)
{
    int found = -1;
    for (int i = from; i < trial.message_count; i++) {
        const struct topic_message *message = &trial.messages[i];
        if (message->member != duty->member) {
            continue;
        }
        if (message->is_join == duty->is_join) {
            found = found < 0 ? i : found;
        } else if (message->at_ns < duty->earliest_ns) {
            found = -1;
        }
    }
    return found;
}

static void check_complete(void)
{
    int next[NODES_MAX][NODES_MAX] = {{0}}; // for each agent and member, the first unused message
    for (int i = 0; i < trial.duty_count; i++) {
        const struct duty *duty = &trial.duties[i];
        if (duty->member == duty->agent && duty->is_join) {
            memset(next[duty->agent], 0, sizeof *next); // a new process or connection
        }
        int found = find_message(duty, next[duty->agent][duty->member]);
        ck_assert_msg(found >= 0 || !duty->counts,
                      "seed %" PRIu64 ": the topic lacks the %s of %c that %c saw at %.3f s",
                      trial.seed, duty->is_join ? "join" : "leave", 'a' + duty->member,
                      'a' + duty->agent, (double)duty->seen_ns / 1e9);
        if (duty->counts) {
            next[duty->agent][duty->member] = found + 1;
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
        bool is_checked = i >= first && (message->member >= trial.agents || trial.kind == EXACT);
        ck_assert_msg(!is_checked || last[message->member] != message->is_join,
                      "seed %" PRIu64 ": a change of %c has two identifiers at %.3f s", trial.seed,
                      'a' + message->member, (double)message->at_ns / 1e9);
        last[message->member] = message->is_join;
    }
}

// Counts the events that say again what the topic has said, under a new identifier.
static void count_repeats(void)
{
    int last[NODES_MAX];
    memset(last, -1, sizeof last);
    for (int i = 0; i < trial.message_count; i++) {
        const struct topic_message *message = &trial.messages[i];
        totals.repeats += last[message->member] == message->is_join;
        last[message->member] = message->is_join;
    }
    totals.events += trial.message_count;
}

// The rule of src/daemon/register/name_view.c.
static enum listing listing_of(int agent, int member)
{
    const struct register_entry *entry =
        register_find(&trial.nodes[agent].members.names, world_name(trial.world, member));
    if (entry == NULL || entry->observed.state == NAME_UNKNOWN) {
        return UNLISTED;
    }
    if (name_is_joined(entry->observed.state)) {
        return PRESENT;
    }
    if (entry->row.state != NAME_OFFLINE) {
        return entry->row.state == NAME_FORGOTTEN ? UNLISTED : MISSING;
    }
    return entry->row.reason != NAME_LEFT || entry->row.is_actord ? MISSING : ENDED;
}

// An engine that has had only one message of a member before its death cannot ask it (rule H6), and
// may keep it for longer than a world lasts.
static bool overlooks_death(int agent, int member)
{
    const struct register_entry *entry =
        register_find(&trial.nodes[agent].members.names, world_name(trial.world, member));
    if (!is_lossy() || world_is_running(trial.world, member)) {
        return false;
    }
    return entry != NULL && entry->observed.is_present;
}

// Returns what is wrong with the node's last event or with the lists, or NULL.
static const char *find_fault(int node)
{
    const bool is_running = world_is_running(trial.world, node);
    bool is_joined = false, has_publisher = false;
    int listing = trial.has_truth[node] ? (int)trial.truth[node] : -1;
    for (int i = 0; i < trial.message_count; i++) {
        is_joined = trial.messages[i].member == node ? trial.messages[i].is_join : is_joined;
    }
    for (int agent = 0; agent < trial.agents; agent++) {
        if (!is_healthy(agent) || overlooks_death(agent, node)) {
            continue;
        }
        has_publisher |= is_publisher(agent);
        if ((listing_of(agent, node) == PRESENT) != is_running) {
            return "is not truly listed";
        }
        if (listing >= 0 && (int)listing_of(agent, node) != listing) {
            return trial.has_truth[node] ? "has the wrong kind of absence" : "differs in the lists";
        }
        listing = (int)listing_of(agent, node);
    }
    return has_publisher && is_joined != is_running ? "has a last event that is not true" : NULL;
}

// The topic and the lists must become true, and then stay so without further events.
static void check_true(void)
{
    const int64_t end_ns = now_ns() + SETTLE_NS;
    for (bool is_true = false; !is_true;) {
        const int before = trial.message_count;
        run_for(2 * TIMEOUT_NS);
        is_true = before == trial.message_count;
        for (int i = 0; i < trial.count; i++) {
            const char *fault = find_fault(i);
            ck_assert_msg(fault == NULL || now_ns() < end_ns, "seed %" PRIu64 ": %c %s", trial.seed,
                          'a' + i, fault);
            is_true &= fault == NULL;
        }
        ck_assert_msg(is_true || now_ns() < end_ns, "seed %" PRIu64 ": the events do not end",
                      trial.seed);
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

// The nodes reconnect one by one, and one may die meanwhile.
static void restart_broker(void)
{
    bool is_waiting[NODES_MAX] = {0};
    int first = draw(trial.count), victim = draw(2 * trial.count);
    for (int i = 0; i < trial.count; i++) {
        is_waiting[i] = is_healthy(i);
    }
    trace(0, "sees the broker restart", NULL);
    trial.is_broker_stopping = true;
    world_restart_broker(trial.world, draw(2) == 0, draw(2) == 0);
    trial.is_broker_stopping = false;
    if (victim < trial.count && is_waiting[victim] &&
        (victim >= trial.agents || trial.kind != EXACT)) {
        apply_fault(victim, KILL);
        is_waiting[victim] = false;
    }
    run_for(prng_between(&trial.prng, GAP_NS, draw(3) == 0 ? 60 * GAP_NS : 3 * GAP_NS));
    for (int i = 0; i < trial.count; i++) {
        int node = (first + i) % trial.count;
        if (is_waiting[node] && world_is_running(trial.world, node)) {
            world_link(trial.world, node, true);
        }
        run_for(prng_between(&trial.prng, 0, RETRY_NS / trial.count));
    }
}

static void kill_site(void)
{
    for (int i = 1; i < trial.count; i += 2) {
        if (world_is_running(trial.world, i)) {
            trace(i, "dies with its site", NULL);
            trial.has_failed[i] = true;
            world_kill_behind_bridge(trial.world, i);
            world_cut(trial.world, i, false);
        }
    }
}

static void inject_orderly(void)
{
    int node = draw(trial.count);
    if (draw(3) == 0) {
        restart_broker();
    } else if (!is_healthy(node)) {
        repair(node);
    } else if (node > 0 || trial.agents == 1) { // some agent has seen every event
        apply_fault(node, node >= trial.agents && draw(2) == 0 ? KILL : STOP);
    }
    run_for(2 * TIMEOUT_NS);
}

// A dead program returns just when a restarted agent has given up waiting for it.
static void return_at_the_timeout(void)
{
    const int agent = trial.agents - 1, program = trial.count - 1;
    repair_all(trial.count);
    run_for(2 * TIMEOUT_NS);
    apply_fault(agent, STOP);
    apply_fault(program, KILL);
    run_for(2 * TIMEOUT_NS);
    repair(agent);
    run_for(TIMEOUT_NS + trial.leave_after_ns + GAP_NS);
    const int first = trial.message_count;
    repair(program);
    run_for(TIMEOUT_NS);
    ck_assert_msg(trial.message_count == first + 1,
                  "seed %" PRIu64 ": a return has caused %d events", trial.seed,
                  trial.message_count - first);
}

static void open_world(enum kind kind, uint64_t seed)
{
    trial.kind = kind;
    bool has_broker = !is_lossy();
    struct world_config config = {
        .seed = seed,
        .params = params_default,
        .latency = {.max_ns = GAP_NS / 2},
        .loss = has_broker ? 0 : 0.03,
        .keepalive_ns = has_broker ? KEEPALIVE_NS : 0,
        .hints = {.given = has_broker, .silence_ns = SILENCE_NS, .restarts_timeout = true},
        .has_roster = true,
        .steady_lease_ns = 4 * GAP_NS,
        .watch = watch,
        .receive_tell = receive_tell};
    if (has_broker) { // a broker keeps the order of messages
        config.latency.min_ns = config.latency.max_ns = GAP_NS / 64 * (int64_t)(1 + seed % 20);
        config.hints.latency = config.latency;
    }
    if (kind >= RESTARTS && has_broker) {
        config.records = kind == UNRETAINED ? RECORDS_UNRETAINED : RECORDS_RETAINED;
    }
    trial.latency_ns = config.latency.max_ns;
    trial.leave_after_ns = kind >= RESTARTS && seed % 3 == 0 ? 8 * GAP_NS : 0;
    trial.seed = seed;
    trial.prng.state = ~seed;
    trial.duty_count = trial.message_count = 0;
    trial.is_armed = false;
    trial.agents = 1 + draw(4) + (kind == TAKEOVER);
    trial.count = trial.agents + 1 + draw(3);
    trial.publishers = trial.agents;
    if (kind >= NO_TOPIC) {
        trial.publishers = kind == GATEWAYS ? (trial.agents + 1) / 2 : 0;
    }
    for (int i = 0; trial.is_unequal && i < trial.count; i++) {
        trial.own_leave_after_ns[i] = draw(3) * 8 * GAP_NS;
    }
    trial.world = world_new(&config);
    for (int i = 0; i < trial.count; i++) {
        world_add(trial.world, (char[]){(char)('a' + i), '\0'}, i);
        trial.has_failed[i] = trial.has_truth[i] = false;
        reset_host(i, false);
    }
    world_run(trial.world, GAP_NS); // the register's times are positive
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
    count_repeats();
    world_free(trial.world);
}

// A faulty agent publishes the opposite of what is true, and sends the row of that event.
static void publish_falsehood(void)
{
    enum { ROW_AT = 10 }; // after the message's header, the record's type and its length
    const int member = draw(trial.count), sender = trial.count - 1;
    const struct change change = {.member = {(char)('a' + member)},
                                  .is_join = !world_is_running(trial.world, member),
                                  .id = 2};
    const struct member_register *first = &trial.nodes[0].members;
    const struct register_entry *entry = register_find(&first->names, change.member);
    if (!is_healthy(sender) || entry == NULL) {
        return;
    }
    const struct topic_end *topic = &entry->row.topic;
    const struct event_claim claim = {.id = change.id,
                                      .made_ms = topic_next_ms(topic, first->facts.now.ms),
                                      .is_join = change.is_join};
    struct wire_row wire = {.name = {change.member[0]}, .row = entry->row, .is_confirmed = true};
    wire.row.topic = topic_acknowledge(topic, &claim, topic->count + 1, claim.made_ms);
    uint8_t message[ROW_AT + WIRE_ROW_MAX_BYTES] = "rows:";
    be_store(message + strlen("rows:"), TRAIT_ROWS, 2);
    message[ROW_AT - 1] = (uint8_t)member_row_encode(&wire, message + ROW_AT);
    trial.has_failed[member] = true;
    deliver(&change);
    tell(&trial.nodes[sender], message, ROW_AT + (size_t)message[ROW_AT - 1]);
    check_true();
}

// A program starts, fails, ends in order or is forgotten, while `witness` runs.
static void change_program(int program, int witness)
{
    const int choice = draw(2);
    trial.has_truth[program] = true;
    if (world_is_running(trial.world, program)) {
        apply_fault(program, choice == 0 ? KILL : STOP);
        trial.truth[program] = choice == 0 ? MISSING : ENDED;
        // A lossy transport may lose the farewell.
        trial.has_truth[program] = choice == 0 || !is_lossy();
    } else if (choice == 0 && !overlooks_death(witness, program)) {
        trace(witness, "forgets a program", NULL);
        step(witness, (struct member_input){.type = MEMBER_INPUT_FORGET,
                                            .name = world_name(trial.world, program)});
        trial.truth[program] = UNLISTED;
    } else {
        repair(program);
        trial.truth[program] = PRESENT;
    }
}

// An agent misses changes, and may return without its files.
static void replace_agent(void)
{
    const int away = draw(trial.agents), witness = (away + 1) % trial.agents;
    const bool loses_files = draw(2) == 0;
    apply_fault(away, draw(2) == 0 ? KILL : STOP);
    for (int program = trial.agents; program < trial.count; program++) {
        change_program(program, witness);
    }
    check_true();
    for (int program = trial.agents; program < trial.count; program++) {
        // What one agent has seen in order is no alarm for another.
        trial.truth[program] = listing_of(witness, program);
        trial.has_truth[program] = !overlooks_death(witness, program);
        if (draw(3) == 0 && trial.truth[program] != PRESENT) {
            change_program(program, witness);
        }
    }
    run_for(2 * GAP_NS);
    if (loses_files) {
        trace(away, "loses its files", NULL);
        reset_host(away, false);
    }
    repair(away);
    check_true();
    memset(trial.has_truth, 0, sizeof trial.has_truth);
}

// A desk with `away` goes off after all agents have stopped or crashed, and never returns.
static void pass_night(void)
{
    const int desk = trial.count - 1;
    const int64_t away_ns = 5 * TIMEOUT_NS;
    const bool is_orderly = draw(3) > 0;
    repair_all(trial.count);
    check_true();
    for (int i = 0; i < trial.agents; i++) {
        struct member_register *members = &trial.nodes[i].members;
        struct register_entry *entry =
            register_find(&members->names, world_name(trial.world, desk));
        member_register_set_away(members, entry, away_ns / NS_PER_S);
        apply_fault(i, is_orderly ? STOP : KILL);
    }
    apply_fault(desk, STOP);
    run_for(2 * TIMEOUT_NS);

    trial.keeps_observations = is_orderly;
    repair_all(trial.agents);
    trial.keeps_observations = false;
    run_for(away_ns);
    for (int i = 0; i < trial.agents; i++) {
        ck_assert_msg(listing_of(i, desk) == (is_orderly ? PRESENT : MISSING),
                      "seed %" PRIu64 ": %c is wrong about the desk", trial.seed, 'a' + i);
    }
    check_true();
}

static void toggle_programs(void)
{
    for (int program = trial.agents; program < trial.count; program++) {
        if (world_is_running(trial.world, program)) {
            apply_fault(program, draw(2) == 0 ? KILL : STOP);
        } else {
            repair(program);
        }
    }
}

// All agents get their backups, and the programs are again as those have them (rule R16).
static void restore_agents(void)
{
    static struct register_entry backups[NODES_MAX][NODES_MAX + 1];
    for (int i = 0; i < trial.agents; i++) {
        memcpy(backups[i], trial.nodes[i].memory, sizeof *backups);
    }
    toggle_programs();
    check_true();

    for (int i = 0; i < trial.agents; i++) {
        apply_fault(i, draw(2) == 0 ? KILL : STOP);
        run_for(2 * GAP_NS);
    }
    toggle_programs();
    run_for(2 * GAP_NS);
    for (int i = 0; i < trial.agents; i++) {
        memcpy(trial.nodes[i].memory, backups[i], sizeof *backups);
        repair(i);
        trial.nodes[i].members.is_restored = true;
    }
    check_true();
}

// In the end all agents return, and some programs stay dead.
static void disturb_registers(enum kind kind)
{
    repair_all(trial.count);
    run_for(30 * GAP_NS);
    for (int i = 0; i < FAULTS / 2; i++) {
        if (kind == EXACT) {
            inject_orderly();
        } else if (draw(4) > 0) {
            inject();
        } else if (kind == BRIDGE) {
            kill_site();
        } else if (!is_lossy()) {
            restart_broker();
        }
    }
    trial.is_armed = false;
    for (int i = 0; i < trial.count; i++) {
        if (!is_healthy(i) && (i < trial.agents || world_is_running(trial.world, i))) {
            repair(i);
        }
    }
    check_true();
    if (kind == EXACT) {
        check_once(0);
    }
}

static void play_with_registers(enum kind kind, uint64_t seed)
{
    open_world(kind, seed);
    disturb_registers(kind);
    count_repeats();
    if (kind != EXACT && !is_lossy() && seed % 2 == 0) {
        restore_agents();
    }
    if (trial.agents > 1) {
        replace_agent();
    }
    if (kind == EXACT) {
        publish_falsehood();
        if (trial.agents > 1 && seed % 4 == 0) {
            return_at_the_timeout();
        }
    }
    if (seed % 5 == 0) {
        pass_night();
    }
    world_free(trial.world);
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t number = text != NULL ? strtoull(text, NULL, 10) : otherwise;
    ck_assert_msg(number > 0, "%s must be a positive number", name);
    return number;
}

static void play_world(enum kind kind, uint64_t seed)
{
    if (kind >= RESTARTS) {
        play_with_registers(kind, seed);
    } else {
        play(kind, seed);
    }
}

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("T: calm");

TEST(every_change_reaches_the_topic, .first = CALM)
{
    static const uint64_t hard_seeds[] = {11399,  101703, 102133, 102713,
                                          111609, 112623, 113342, 201568};
    const uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 100);
    totals.events = totals.repeats = 0;
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        play_world((enum kind)_i, seed);
    }
    if (seeds < 100) {
        return;
    }
    printf("kind %d: %d events, %d repeats\n", _i, totals.events, totals.repeats);
    // Other seeds give other worlds. The margin is two standard deviations of repeats in fours.
    const int64_t limit = repeat_limits[_i] * (int64_t)seeds / 1000,
                  excess = totals.repeats - limit;
    ck_assert_msg(excess <= 0 || excess * excess <= 16 * limit, "%d repeats", totals.repeats);
    for (size_t i = 0; i < sizeof hard_seeds / sizeof *hard_seeds; i++) {
        play_world((enum kind)_i, hard_seeds[i]);
    }
}

CASE("T: takeover");
TEST_AGAIN(every_change_reaches_the_topic, .first = TAKEOVER);

CASE("T: broker");
TEST_AGAIN(every_change_reaches_the_topic, .first = BROKER);

CASE("T: events-to");
TEST_AGAIN(every_change_reaches_the_topic, .first = EVENTS_TO);

CASE("T: restarts");
TEST_AGAIN(every_change_reaches_the_topic, .first = RESTARTS);

CASE("T: unretained");
TEST_AGAIN(every_change_reaches_the_topic, .first = UNRETAINED);

CASE("T: bridge");
TEST_AGAIN(every_change_reaches_the_topic, .first = BRIDGE);

CASE("T: exact");
TEST_AGAIN(every_change_reaches_the_topic, .first = EXACT);

CASE("T: no topic");
TEST_AGAIN(every_change_reaches_the_topic, .first = NO_TOPIC);

CASE("T: gateways");
TEST_AGAIN(every_change_reaches_the_topic, .first = GATEWAYS);

// --- Agents with unequal values of `leave-after` (rule R3) ---------------------------------------

#define MOBILE_NS (20 * TIMEOUT_NS)

static void expect_listing(int member, enum listing listing)
{
    for (int i = 0; i < trial.agents; i++) {
        if (i == member || !is_healthy(i)) {
            continue;
        }
        ck_assert_msg(listing_of(i, member) == listing,
                      "seed %" PRIu64 ": %c is wrong about %c at %.3f s", trial.seed, 'a' + i,
                      'a' + member, (double)now_ns() / 1e9);
    }
}

// A host gets a long value by a reload, and is down for half of it. Meanwhile another agent may
// restart. If a third one stays, the restarted one may have missed the reload or lost its files.
static void hide_absence(int mobile, int other)
{
    const bool misses_reload = trial.agents > 2 && draw(2) == 0;
    if (misses_reload) {
        apply_fault(other, draw(2) == 0 ? KILL : STOP);
        run_for(2 * TIMEOUT_NS);
    }
    trial.own_leave_after_ns[mobile] = trial.nodes[mobile].members.facts.leave_after_ns = MOBILE_NS;
    for (int i = 0; i < trial.agents; i++) {
        if (is_healthy(i)) {
            read_announcement(i, mobile);
        }
    }

    const int first = trial.message_count;
    apply_fault(mobile, KILL);
    run_for(prng_between(&trial.prng, GAP_NS, MOBILE_NS / 4));
    if (!misses_reload && draw(2) == 0) {
        apply_fault(other, KILL);
    } else if (misses_reload && draw(2) == 0) {
        reset_host(other, false);
    }
    if (!is_healthy(other)) {
        repair(other);
    }
    run_for(MOBILE_NS / 4);
    expect_listing(mobile, PRESENT);
    repair(mobile);
    check_true();

    for (int i = first; i < trial.message_count; i++) {
        ck_assert_msg(trial.messages[i].member != mobile || trial.messages[i].is_join,
                      "seed %" PRIu64 ": a short absence has caused a leave", trial.seed);
    }
}

static void play_unequal(enum kind kind, uint64_t seed)
{
    open_world(kind, seed);
    disturb_registers(kind);
    // A lossy transport may lose the one row that has the value.
    if (trial.agents > 1 && !is_lossy()) {
        const int mobile = draw(trial.agents), other = (mobile + 1) % trial.agents;
        hide_absence(mobile, other);

        // The mobile host's value delays only its own leave.
        apply_fault(other, KILL);
        run_for(leave_after_of(other) + 2 * GAP_NS);
        expect_listing(other, MISSING);
        repair(other);
        check_true();
        apply_fault(mobile, KILL);
        run_for(MOBILE_NS + 2 * GAP_NS);
        expect_listing(mobile, MISSING);
        check_true();
    }
    world_free(trial.world);
}

CASE("R3: unequal values");

TEST(each_agent_leaves_after_its_own_time)
{
    const uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 100);
    trial.is_unequal = true;
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        play_unequal((enum kind)(RESTARTS + seed % (KINDS - RESTARTS)), seed);
    }
    trial.is_unequal = false;
}
