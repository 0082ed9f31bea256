// SPDX-License-Identifier: MIT
// Random worlds of stations and the agents that keep them (doc/protocol/presence.md, "Stations"),
// judged by a subscriber that drops repeated identifiers. SEEDS sets the number of worlds of each
// kind (200), and FIRST the first seed. TRACE prints the faults and the events.

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/stations/station_publisher.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// The last device is a clone of the first, with the same name. A script has no session.
enum { AGENTS_MAX = 3, NAMES = 6, SCRIPT = 2, CLONE = NAMES, DEVICES = NAMES + 1 };
enum { FAULTS = 24, QUEUE_MAX = 256, EVENTS_MAX = 1024, CHECK_S = 45 };
enum { TAKEOVER_GAPS = 3 };
#define GAP_NS (1500 * NS_PER_MS)
#define FOR_S (11 * trial.slowness)
#define SLEEP_S (60 * trial.slowness)
#define RETRY_NS (12 * NS_PER_S * trial.slowness)
#define SETTLE_NS (SLEEP_S * NS_PER_S * 3)

enum kind {
    STEADY,  // only stations and the broker fail: nothing is repeated
    STORED,  // agents fail too, also while they publish
    VOLATILE // likewise, without state directories; in the end all agents and stations start
};

struct packet {
    enum { REPORT, PROBE, ROWS } type;
    int64_t at_ns;
    int source; // the name or the agent
    struct station_message message;
    int64_t sent_ns;
    struct station_header header;
    int count;
    struct {
        int name;
        struct register_row row;
        struct shared_timeout timeout;
    } rows[NAMES];
};

struct agent {
    struct station_register stations;
    struct station_publisher publisher;
    struct register_entry memory[NAMES + 2]; // with room for the register's tables
    bool is_running, is_frozen;
    bool is_cut;  // its connection carries nothing, and it has not noticed
    bool is_deaf; // it lacks the subscription to the reports
    int64_t connect_ns, acked_ns;
    int64_t held_ns; // what is on its way to the agent arrives no earlier
    int probes, messages;
    unsigned first, end;
    struct packet queue[QUEUE_MAX];
};

struct device {
    enum { OFF, WAITING, CONNECTED, SLEEPING } phase;
    int64_t next_ns;
    uint32_t session;
    uint32_t old_session; // of an abandoned connection, whose will follows a later report
    bool has_late_report; // so does its last report, as in a cluster
};

static struct {
    enum kind kind;
    uint64_t seed, bits;
    int64_t now_ns, latency_ns, leave_after_ns;
    uint32_t slowness; // 10: the devices have their default times; 1: they are that much quicker
    bool is_broker_up;
    bool is_broker_stalled; // it is not up, but all connections hold
    bool hides_probes;      // an ACL lets each agent read only its own probes
    int fuse;               // an agent is cut off at this message; 0: none is
    int agent_count, event_count;
    struct device devices[DEVICES];
    bool may_leave[NAMES], is_joined[NAMES];
    enum name_state states[NAMES];
    uint64_t ids[EVENTS_MAX];
} trial;
static struct agent agents[AGENTS_MAX];

static const char *const agent_names[] = {"a", "b", "c"};
static const char *const names[] = {"0", "1", "2", "3", "4", "5"};

#define require(condition, text, name)                                                        \
    if (!(condition))                                                                         \
    ck_abort_msg("seed %" PRIu64 " at %.3f s: %s %s", trial.seed, (double)trial.now_ns / 1e9, \
                 names[name], text)

static int64_t draw(int64_t below)
{
    trial.bits += SPLITMIX_GAMMA;
    return (int64_t)(splitmix_mix(trial.bits) % (uint64_t)below);
}

static void trace(const char *subject, const char *verb, const char *object)
{
    if (getenv("TRACE") != NULL) {
        printf("%8.3f %s %s %s\n", (double)trial.now_ns / 1e9, subject, verb, object);
    }
}

// --- The broker and its subscriber ---------------------------------------------------------------

static void broadcast(struct packet *packet)
{
    packet->at_ns = trial.now_ns + trial.latency_ns;
    for (int i = 0; i < trial.agent_count; i++) {
        struct agent *agent = &agents[i];
        if (!agent->is_running || !agent->publisher.is_connected || agent->is_cut) {
            continue;
        }
        if (packet->type == ROWS ? packet->source == i : agent->is_deaf) {
            continue;
        }
        if (packet->type == PROBE && packet->source != i && trial.hides_probes) {
            continue;
        }
        agent->is_cut = agent->end - agent->first == QUEUE_MAX;
        if (!agent->is_cut) {
            agent->queue[agent->end++ % QUEUE_MAX] = *packet;
        }
    }
}

// Returns whether the agent's next message reaches the broker.
static bool transmits(struct agent *agent, bool is_news)
{
    if (is_news && trial.fuse > 0 && --trial.fuse == 0) {
        trace(agent->publisher.self, "is cut off while it publishes", "");
        agent->is_cut = true;
    }
    agent->acked_ns = MAX(trial.now_ns + trial.latency_ns, agent->held_ns);
    if (agent->is_cut) {
        agent->acked_ns = REGISTER_NEVER;
    }
    agent->messages++;
    return !agent->is_cut;
}

static int send_rows(void *agent, const struct station_header *header,
                     struct register_entry *const *entries, int count)
{
    struct packet packet = {
        .type = ROWS, .source = header->node[0] - 'a', .header = *header, .count = count};
    for (int i = 0; i < count; i++) {
        packet.rows[i].name = entries[i]->name[0] - '0';
        packet.rows[i].row = entries[i]->row;
        if (header->is_old) {
            const struct station_register *stations = &((struct agent *)agent)->stations;
            packet.rows[i].timeout = shared_timeout_of(&stations->names, entries[i], stations->now);
        }
    }
    if (transmits(agent, count > 0)) {
        broadcast(&packet);
    }
    return count;
}

static bool publish(void *context, const struct register_entry *entry)
{
    struct agent *agent = context;
    const int name = entry->name[0] - '0';
    const bool is_join = name_is_joined(entry->row.state);
    if (!transmits(agent, true)) {
        return true;
    }
    for (int i = 0; i < trial.event_count; i++) {
        if (trial.ids[i] == station_event_id(entry)) {
            trace(agent->publisher.self, is_join ? "repeats join" : "repeats leave", entry->name);
            return true;
        }
    }
    trace(agent->publisher.self, is_join ? "publishes join" : "publishes leave", entry->name);
    require(is_join || trial.may_leave[name], "has a leave, but has had no fault", name);
    require(is_join != trial.is_joined[name] || trial.kind != STEADY, "has an event twice", name);
    require(trial.event_count < EVENTS_MAX, "has events without end", name);
    trial.ids[trial.event_count++] = station_event_id(entry);
    trial.is_joined[name] = is_join;
    return true;
}

static bool write_state(void *agent, const struct register_entry *entry)
{
    if (transmits(agent, true)) {
        trial.states[entry->name[0] - '0'] = entry->row.state;
    }
    return true;
}

static void probe(void *context, int64_t now_ns)
{
    struct agent *agent = context;
    agent->probes++;
    if (!agent->is_cut) {
        broadcast(
            &(struct packet){.type = PROBE, .source = (int)(agent - agents), .sent_ns = now_ns});
    }
}

static void emit(void *agent, const struct register_entry *entry, bool is_initial)
{
    (void)agent;
    (void)entry;
    (void)is_initial;
}

// --- Agents --------------------------------------------------------------------------------------

static struct station_publisher *updated(struct agent *agent)
{
    agent->stations.now = (struct register_time){trial.now_ns, trial.now_ns / NS_PER_MS};
    agent->publisher.is_acked = trial.now_ns >= agent->acked_ns;
    return &agent->publisher;
}

static void disconnect_agent(struct agent *agent)
{
    agent->first = agent->end = 0;
    agent->is_cut = agent->is_deaf = false;
    agent->acked_ns = agent->held_ns = 0;
    agent->connect_ns = trial.now_ns + draw(3 * GAP_NS);
    station_publisher_connect(updated(agent), false);
}

static void start_agent(struct agent *agent, bool has_rows)
{
    static const struct register_ops register_ops = {.write_state = write_state};
    static const struct station_publisher_ops ops = {send_rows, publish, emit, probe, NULL};
    struct name_register *table = &agent->stations.names;
    const int64_t first_serial = table->first_serial;
    struct register_entry stored[NAMES];
    memcpy(stored, agent->memory, sizeof stored);
    memset(agent, 0, offsetof(struct agent, queue));
    agent->is_running = true;
    agent->publisher = (struct station_publisher){.ops = &ops,
                                                  .self = agent_names[agent - agents],
                                                  .gap_ns = GAP_NS,
                                                  .seed = (uint64_t)draw(INT64_MAX),
                                                  .is_reading_denied = true,
                                                  .forget_ns = 604800 * NS_PER_S,
                                                  .stations = &agent->stations};
    agent->stations = (struct station_register){.leave_after_ns = trial.leave_after_ns};
    register_init(table, agent->memory, NAMES + 1, 0, &register_ops, agent);
    for (int i = 0; has_rows && i < NAMES; i++) {
        if (stored[i].row.serial != 0) {
            table->first_serial = first_serial;
            register_restore(table, stored[i].name, &stored[i].row, updated(agent)->stations->now);
        }
    }
}

static void read_packet(struct agent *agent)
{
    const struct packet *packet = &agent->queue[agent->first++ % QUEUE_MAX];
    struct station_publisher *publisher = updated(agent);
    switch (packet->type) {
    case REPORT:
        station_register_receive(publisher->stations, names[packet->source], &packet->message);
        break;
    case PROBE:
        if (packet->source == agent - agents) {
            station_publisher_echo(publisher, packet->sent_ns);
        } else {
            station_publisher_answer(publisher);
        }
        break;
    case ROWS:
        station_publisher_receive(publisher, &packet->header);
        for (int i = 0; i < packet->count; i++) {
            const struct register_row *row = &packet->rows[i].row;
            struct register_entry *entry =
                station_publisher_admit(publisher, names[packet->rows[i].name], row);
            station_publisher_merge(publisher, entry, &packet->header, row,
                                    &packet->rows[i].timeout);
        }
        break;
    }
}

static int64_t arrival_ns(const struct agent *agent)
{
    if (agent->first == agent->end) {
        return REGISTER_NEVER;
    }
    return MAX(agent->queue[agent->first % QUEUE_MAX].at_ns, agent->held_ns);
}

static int64_t agent_due_ns(struct agent *agent)
{
    if (!agent->is_running || agent->is_frozen) {
        return REGISTER_NEVER;
    }
    if (!agent->publisher.is_connected) {
        return agent->connect_ns;
    }
    int64_t due_ns = station_publisher_deadline(updated(agent));
    if (agent->acked_ns > trial.now_ns) {
        due_ns = MIN(due_ns, agent->acked_ns);
    }
    return MIN(due_ns, arrival_ns(agent));
}

// After a stall, the timer may come before the waiting packets or among them.
static void step_agent(struct agent *agent)
{
    if (!agent->publisher.is_connected) {
        agent->connect_ns = trial.now_ns + 1 + draw(3 * GAP_NS);
        station_publisher_connect(updated(agent), trial.is_broker_up);
    } else if (arrival_ns(agent) <= trial.now_ns && draw(8) > 0) {
        read_packet(agent);
    } else {
        station_publisher_run(updated(agent));
    }
}

// --- Stations ------------------------------------------------------------------------------------

static void send_message(int device, enum name_state state, uint32_t session)
{
    broadcast(&(struct packet){.source = device % NAMES,
                               .message = {.state = state,
                                           .reason = NAME_LOST,
                                           .session = session,
                                           .for_s = state == NAME_ASLEEP ? SLEEP_S : FOR_S}});
}

static bool is_heard_by_all(int name)
{
    for (int i = 0; i < trial.agent_count; i++) {
        if (agents[i].is_cut || agents[i].is_deaf || !agents[i].publisher.is_hearing) {
            return false;
        }
    }
    return name != 0 || trial.devices[CLONE].phase == OFF;
}

static void step_device(int index)
{
    struct device *device = &trial.devices[index];
    if (!trial.is_broker_up) {
        device->phase = WAITING;
        // A device that has only just lost its connection is far from its longest delay.
        device->next_ns = trial.now_ns + 1 + draw(RETRY_NS / (trial.is_broker_stalled ? 3 : 1));
        return;
    }
    if (device->phase != CONNECTED) {
        device->session = index == SCRIPT ? 0 : 1 + (uint32_t)draw(INT32_MAX);
    }
    device->phase = CONNECTED;
    device->next_ns = trial.now_ns + FOR_S * NS_PER_S;
    send_message(index, NAME_ONLINE, device->session);
    if (device->old_session != 0 && draw(2) == 0) {
        if (device->has_late_report) {
            send_message(index, NAME_ONLINE, device->old_session);
        }
        send_message(index, NAME_OFFLINE, device->old_session);
        device->old_session = 0;
    }
}

static void run_for(int64_t span_ns)
{
    const int64_t end_ns = trial.now_ns + span_ns;
    while (trial.now_ns < end_ns) {
        int64_t next_ns = end_ns;
        int due = -1;
        for (int i = 0; i < DEVICES + trial.agent_count; i++) {
            int64_t at_ns =
                i < DEVICES ? trial.devices[i].next_ns : agent_due_ns(&agents[i - DEVICES]);
            if (at_ns < next_ns) {
                next_ns = at_ns;
                due = i;
            }
        }
        trial.now_ns = MAX(trial.now_ns, next_ns);
        if (due >= DEVICES) {
            step_agent(&agents[due - DEVICES]);
        } else if (due >= 0) {
            step_device(due);
        }
    }
}

// --- Faults --------------------------------------------------------------------------------------

static void kill_device(int index)
{
    struct device *device = &trial.devices[index];
    trace(names[index % NAMES], "dies", "");
    if (device->phase == CONNECTED && draw(2) == 0) {
        send_message(index, NAME_OFFLINE, device->session); // else it hangs, or its site has died
    }
    *device = (struct device){.next_ns = REGISTER_NEVER};
    trial.may_leave[index % NAMES] = true;
}

static void put_to_sleep(int index)
{
    struct device *device = &trial.devices[index];
    trace(names[index % NAMES], "sleeps", "");
    send_message(index, NAME_ASLEEP, device->session);
    device->phase = SLEEPING;
    device->next_ns = trial.now_ns + (SLEEP_S - 1) * NS_PER_S;
    run_for(trial.latency_ns + 1);
}

static void disturb_device(int index)
{
    struct device *device = &trial.devices[index];
    const int name = index % NAMES, fault = (int)draw(3);
    if (device->phase != CONNECTED) {
        trace(names[name], "starts", "");
        step_device(index);
    } else if (fault == 0) {
        kill_device(index);
    } else if (fault == 1) {
        trace(names[name], "abandons its connection", "");
        device->old_session = device->session;
        device->has_late_report = draw(2) == 0;
        device->phase = WAITING;
        step_device(index);
    } else {
        // An announcement is made once, so it excuses nothing if no agent has kept it.
        trial.may_leave[name] |= trial.kind != STEADY || !is_heard_by_all(name) || name == 0;
        put_to_sleep(index);
    }
}

static void repair_agent(struct agent *agent)
{
    trace(agent->publisher.self, "is repaired", "");
    agent->is_frozen = false;
    if (!agent->is_running) {
        start_agent(agent, trial.kind != VOLATILE);
    } else if (agent->is_cut || agent->is_deaf) {
        disconnect_agent(agent);
    }
}

static void disturb_agent(struct agent *agent)
{
    static const char *const verbs[] = {"is killed", "freezes", "is cut off", "turns deaf"};
    const int fault = (int)draw(4);
    bool is_ill = agent->is_frozen || agent->is_cut || agent->is_deaf;
    if (!agent->is_running || (is_ill && fault > 0)) {
        repair_agent(agent);
        return;
    }
    trace(agent->publisher.self, verbs[fault], "");
    agent->is_running = fault != 0;
    agent->is_frozen = fault == 1;
    agent->is_cut = fault == 2;
    agent->is_deaf = fault == 3;
}

// Agents read the wills of a stopping broker, which answers nothing any more.
static void restart_broker(void)
{
    bool sends_wills = draw(2) == 0;
    trace("the broker", "stops", "");
    trial.is_broker_up = false;
    for (int i = 0; i < DEVICES; i++) {
        trial.devices[i].old_session = 0;
        if (trial.devices[i].phase == CONNECTED) {
            if (sends_wills) {
                send_message(i, NAME_OFFLINE, trial.devices[i].session);
            }
            step_device(i);
        }
    }
    for (int i = 0; i < trial.agent_count; i++) {
        agents[i].is_cut = true;
    }
    run_for(trial.latency_ns + NS_PER_MS);
    for (int i = 0; i < trial.agent_count; i++) {
        disconnect_agent(&agents[i]);
    }
    memset(trial.states, 0, sizeof trial.states);
    if (draw(2) == 0) {
        kill_device((int)draw(NAMES / 2));
    }
    run_for(draw(60 * GAP_NS));
    trace("the broker", "starts", "");
    trial.is_broker_up = true;
}

// The agents' messages wait, and those of the devices are lost.
static void stall_broker(int64_t span_ns)
{
    trace("the broker", "stalls", "");
    for (int i = 0; i < trial.agent_count; i++) {
        agents[i].held_ns = trial.now_ns + span_ns;
    }
    trial.is_broker_up = false;
    trial.is_broker_stalled = true;
    run_for(span_ns);
    trial.is_broker_up = true;
    trial.is_broker_stalled = false;
    trace("the broker", "goes on", "");
}

// --- Worlds --------------------------------------------------------------------------------------

static void check_true(void)
{
    const bool has_clone = trial.devices[CLONE].phase != OFF;
    for (int name = 0; name < NAMES; name++) {
        int count = (trial.devices[name].phase != OFF) + (name == 0 && has_clone);
        require(trial.is_joined[name] == (count > 0), "has a wrong last event", name);
        require(trial.states[name] == (count > 0 ? NAME_ONLINE : NAME_OFFLINE),
                "has a wrong state topic", name);
        for (int i = 0; i < trial.agent_count; i++) {
            const struct register_entry *entry =
                register_find(&agents[i].stations.names, names[name]);
            require(entry->row.state == trial.states[name], "has a wrong row", name);
            require(station_is_duplicate(entry, trial.now_ns) == (count > 1),
                    "has a wrong mark as a duplicate", name);
        }
    }
}

static void open_world(enum kind kind, uint64_t seed)
{
    memset(&trial, 0, sizeof trial);
    trial.kind = kind;
    trial.seed = seed;
    trial.bits = murmur_mix(seed);
    trial.now_ns = NS_PER_MINUTE;
    trial.latency_ns = 1 + draw(GAP_NS / 3);
    trial.leave_after_ns = draw(2) * 6 * NS_PER_S;
    trial.slowness = seed % 2 == 0 ? 10 : 1;
    trial.is_broker_up = true;
    trial.agent_count = 1 + (int)draw(AGENTS_MAX);
    for (int i = 0; i < trial.agent_count; i++) {
        start_agent(&agents[i], false);
    }
    for (int i = 0; i < NAMES; i++) {
        trial.devices[i].next_ns = trial.now_ns + draw(10 * NS_PER_S) + 3 * GAP_NS;
    }
    trial.devices[CLONE].next_ns = REGISTER_NEVER;
    run_for(20 * GAP_NS);
}

static void play(enum kind kind, uint64_t seed)
{
    open_world(kind, seed);
    for (int i = 0; i < FAULTS; i++) {
        int target = (int)draw(11);
        trial.fuse = kind != STEADY && draw(5) == 0 ? 1 + (int)draw(4) : 0;
        if (target == 0) {
            restart_broker();
        } else if (target == 10) {
            stall_broker((REGISTER_STALL_GAPS + 1) * GAP_NS + draw(20 * GAP_NS));
        } else if (target < 5 && kind != STEADY) {
            disturb_agent(&agents[draw(trial.agent_count)]);
        } else {
            disturb_device((int)draw(DEVICES));
        }
        run_for(draw(draw(3) == 0 ? 40 * GAP_NS : 3 * GAP_NS));
    }
    trial.fuse = 0;
    for (int i = 0; i < trial.agent_count; i++) {
        agents[i].is_running &= kind != VOLATILE;
        repair_agent(&agents[i]);
    }
    for (int i = 0; kind == VOLATILE && i < NAMES; i++) {
        step_device(i);
    }
    run_for(SETTLE_NS);
    check_true();
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? MAX(strtoull(text, NULL, 10), 1) : otherwise;
}

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("R: steady agents");

TEST(the_topic_is_true, .first = STEADY)
{
    uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 200);
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        play((enum kind)_i, seed);
    }
}

CASE("R: stored");
TEST_AGAIN(the_topic_is_true, .first = STORED);

CASE("R: volatile");
TEST_AGAIN(the_topic_is_true, .first = VOLATILE);

CASE("R4: stored event");

static void run_until_event(int name, bool is_join)
{
    const int64_t end_ns = trial.now_ns + SETTLE_NS;
    while (trial.is_joined[name] != is_join) {
        require(trial.now_ns < end_ns, "lacks its event", name);
        run_for(NS_PER_MS);
    }
}

// Rule R4. An agent crashes with an unsent leave. It returns alone after the station's next join,
// publishes that leave, and is cut off before it can correct it.
TEST(stored_event_is_corrected_after_its_agent_was_alone)
{
    struct agent *stale = &agents[0], *other = &agents[1];
    uint64_t seed = 0;
    do {
        open_world(STORED, ++seed);
    } while (trial.agent_count != 2 || !stale->publisher.publishes);
    trial.fuse = 1;
    kill_device(SCRIPT);
    run_until_event(SCRIPT, false);
    stale->is_running = false;
    step_device(SCRIPT);
    run_until_event(SCRIPT, true);
    run_for(4 * GAP_NS);

    other->is_cut = true;
    repair_agent(stale);
    run_until_event(SCRIPT, false);
    stale->is_cut = true;
    stale->acked_ns = REGISTER_NEVER;
    repair_agent(other);
    run_for(20 * GAP_NS);
    repair_agent(stale);
    run_for(SETTLE_NS);
    check_true();
}

// --- Resting agents ------------------------------------------------------------------------------

enum { QUIET_WORLDS = 60, PUMP = 1 };

// Opens a world of slow devices at a random point of a quiet time. Returns the publisher.
static struct agent *open_quiet_world(int number)
{
    open_world(STEADY, 2 * (uint64_t)number);
    run_for(NS_PER_MINUTE + draw(FOR_S * NS_PER_S));
    struct agent *publisher = agents;
    for (int i = 0; i < trial.agent_count; i++) {
        agents[i].probes = agents[i].messages = 0;
        if (agents[i].publisher.publishes) {
            publisher = &agents[i];
        }
    }
    return publisher;
}

static void run_until(int64_t at_ns)
{
    run_for(at_ns - trial.now_ns);
}

// The longest delay of an event: the report, an earlier probe, the probe, the row and the pauses.
static int64_t publishing_ns(void)
{
    return 4 * trial.latency_ns + 100 * NS_PER_MS;
}

static void require_event_by(int name, bool is_join, int64_t at_ns)
{
    run_until(at_ns);
    require(trial.is_joined[name] == is_join, "has its event too late", name);
}

CASE("R21: traffic");

TEST(quiet_agents_only_check)
{
    enum { CHECKS = 20 };
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        const struct agent *publisher = open_quiet_world(number);
        run_for(CHECK_S * NS_PER_S * CHECKS);
        for (int i = 0; i < trial.agent_count; i++) {
            const bool publishes = &agents[i] == publisher;
            const int checks = publishes ? CHECKS : CHECKS / 2;
            const int answers = publishes ? (trial.agent_count - 1) * (CHECKS / 2 + 1) : 0;
            require(abs(agents[i].probes - checks) <= 1, "has other probes than checks", i);
            require(agents[i].messages <= answers, "sends more than answers", i);
        }
    }
}

// Only the publisher's observations count, so the other agent would wait for this leave for ever.
TEST(agent_that_disagrees_rests_again)
{
    const struct station_message will = {.state = NAME_OFFLINE, .reason = NAME_LOST};
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        const struct agent *publisher = open_quiet_world(number);
        struct agent *other = &agents[trial.agent_count - 1];
        if (other == publisher) {
            continue;
        }
        trial.devices[PUMP].next_ns = REGISTER_NEVER;
        broadcast(&(struct packet){.source = PUMP, .message.state = NAME_ONLINE});
        run_for(GAP_NS);
        station_register_receive(updated(other)->stations, names[PUMP], &will);
        run_for(NS_PER_MINUTE);

        other->probes = 0;
        run_for(10 * CHECK_S * NS_PER_S);
        require(other->probes <= 10, "keeps an agent from resting", PUMP);
    }
}

CASE("R25: traffic");

// Only the publisher probes in the last quarter of a sleep, and in every second gap.
TEST(sleeper_costs_few_probes)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        const struct agent *publisher = open_quiet_world(number);
        const int checks = (int)SLEEP_S / CHECK_S + 6;
        const int waking_probes = (int)(SLEEP_S * NS_PER_S / 4 / (2 * GAP_NS));
        put_to_sleep(PUMP);
        run_until(trial.devices[PUMP].next_ns);
        for (int i = 0; i < trial.agent_count; i++) {
            const int limit = checks + (&agents[i] == publisher ? waking_probes : 0);
            require(agents[i].probes <= limit, "probes too often for a sleeper", i);
        }
    }
}

CASE("R21: deaths");

// Also if the publisher has lost power long before, which the others have had no reason to notice.
TEST(leave_is_on_time, .loops = 3)
{
    enum { CRASH, HANG, DEATH_IN_SLEEP };
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        struct agent *publisher = open_quiet_world(number);
        struct device *device = &trial.devices[PUMP];
        int64_t due_ns = device->next_ns + FOR_S * NS_PER_S * 12 / 10;
        if (_i == DEATH_IN_SLEEP) {
            due_ns = trial.now_ns + SLEEP_S * NS_PER_S;
            put_to_sleep(PUMP);
        }
        device->next_ns = REGISTER_NEVER;
        trial.may_leave[PUMP] = true;

        int64_t late_ns = publishing_ns();
        const bool is_replaced = trial.agent_count > 1 && draw(2) == 0;
        if (_i == CRASH) {
            due_ns = trial.now_ns;
            send_message(PUMP, NAME_OFFLINE, device->session);
        } else {
            run_until(due_ns - 8 * GAP_NS - draw(CHECK_S * NS_PER_S));
        }
        publisher->is_running = !is_replaced;
        if (_i == CRASH && is_replaced) {
            late_ns += MAX((TAKEOVER_GAPS + 1) * GAP_NS - trial.leave_after_ns, 0) + GAP_NS;
        }
        require_event_by(PUMP, false, due_ns + trial.leave_after_ns + late_ns);
    }
}

CASE("R21: stalls");

static void stall_around(int64_t at_ns)
{
    const int64_t span_ns = (REGISTER_STALL_GAPS + 1) * GAP_NS;
    run_until(at_ns - draw(span_ns));
    stall_broker(span_ns);
}

// The script tries only once, and the referee allows no leave.
TEST(two_reports_in_stalls_give_no_leave)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        open_quiet_world(number);
        step_device(SCRIPT);
        const int64_t reported_ns = trial.now_ns;
        trial.devices[SCRIPT].next_ns = reported_ns + 3 * NS_PER_S * FOR_S;
        stall_around(reported_ns + NS_PER_S * FOR_S);
        stall_around(reported_ns + 2 * NS_PER_S * FOR_S);
        run_for(SETTLE_NS);
        check_true();
    }
}

CASE("R25: stalls");

// The device sleeps again without a report. The publisher may lose power before or afterwards.
TEST(waking_in_a_stall_gives_no_leave)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        struct agent *publisher = open_quiet_world(number);
        const int64_t sleep_ns = SLEEP_S * NS_PER_S;
        const int64_t woke_ns = trial.now_ns + sleep_ns - GAP_NS - draw(sleep_ns / 4 - 2 * GAP_NS);
        put_to_sleep(PUMP);
        trial.devices[PUMP].next_ns = woke_ns + sleep_ns;
        run_until(woke_ns - 5 * GAP_NS - draw(20 * GAP_NS));
        publisher->is_running = trial.agent_count == 1 || draw(2) == 0;
        stall_around(woke_ns);
        run_for(2 * GAP_NS);
        publisher->is_running = trial.agent_count == 1;
        run_for(SETTLE_NS);
    }
}

CASE("R22: after a rest");

// Nothing reaches the resting publisher for a while, so another agent publishes a join. The first
// then reads the report, and must not publish the join again.
TEST(rested_publisher_repeats_no_event_of_its_successor)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        struct agent *publisher = open_quiet_world(number);
        if (trial.agent_count == 1) {
            continue;
        }
        kill_device(PUMP);
        run_for(SETTLE_NS);
        publisher->held_ns = trial.now_ns + 8 * GAP_NS;
        step_device(PUMP);
        run_for(SETTLE_NS);
        check_true();
    }
}

CASE("R23: questions");

TEST(first_join_after_the_publishers_end_takes_a_few_gaps)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        struct agent *publisher = open_quiet_world(number);
        if (trial.agent_count == 1) {
            continue;
        }
        kill_device(PUMP);
        run_for(SETTLE_NS);
        publisher->is_running = false;
        run_for(draw(2 * CHECK_S * NS_PER_S));
        step_device(PUMP);
        require_event_by(PUMP, true, trial.now_ns + (TAKEOVER_GAPS + 2) * GAP_NS + publishing_ns());
    }
}

// An agent that gets no answer to its probe asks again with a message of its own.
TEST(probe_is_answered)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        const struct agent *publisher = open_quiet_world(number);
        run_for(10 * CHECK_S * NS_PER_S);
        for (int i = 0; i < trial.agent_count; i++) {
            require(&agents[i] == publisher || agents[i].messages == 0, "has had no answer", i);
        }
    }
}

TEST(quiet_publisher_that_has_ended_is_replaced)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        struct agent *publisher = open_quiet_world(number);
        publisher->is_running = false;
        run_for(CHECK_S * NS_PER_S + (TAKEOVER_GAPS + 3) * GAP_NS);
        int publishers = 0;
        for (int i = 0; i < trial.agent_count; i++) {
            publishers += agents[i].is_running && agents[i].publisher.publishes;
        }
        require(publishers > 0 || trial.agent_count == 1, "has no successor",
                (int)(publisher - agents));
    }
}

// The second run has an ACL under which no probe reaches another agent.
TEST(quiet_publisher_is_not_replaced, .loops = 2)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        const struct agent *publisher = open_quiet_world(number);
        const int64_t took_over_ns = publisher->publisher.takeover_ns;
        trial.hides_probes = _i == 1;
        run_for(10 * CHECK_S * NS_PER_S);
        require(publisher->publisher.takeover_ns == took_over_ns, "was replaced as the publisher",
                (int)(publisher - agents));
    }
}

CASE("R24: checks");

TEST(quiet_agent_notices_that_it_is_deaf)
{
    for (int number = 1; number <= QUIET_WORLDS; number++) {
        open_quiet_world(number);
        const int deaf = (int)draw(trial.agent_count);
        agents[deaf].is_deaf = true;
        // The simulation runs an agent only at its probes, and so up to a gap after the stall.
        run_for(CHECK_S * NS_PER_S + (REGISTER_STALL_GAPS + 1) * GAP_NS + NS_PER_MS);
        require(!agents[deaf].publisher.is_hearing, "takes itself for hearing", deaf);
        run_for(SETTLE_NS);
    }
}
