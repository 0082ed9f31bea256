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
enum { FAULTS = 24, QUEUE_MAX = 256, EVENTS_MAX = 1024, FOR_S = 11, SLEEP_S = 60 };
#define GAP_NS (1500 * NS_PER_MS)
#define RETRY_NS (12 * NS_PER_S)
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
    bool is_broker_up;
    int fuse; // an agent is cut off at this message; 0: none is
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
        if (packet->type == PROBE && packet->source != i) {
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
    agent->acked_ns = agent->is_cut ? REGISTER_NEVER : trial.now_ns + trial.latency_ns;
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
    const struct agent *agent = context;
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
    agent->acked_ns = 0;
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
        station_publisher_echo(publisher, packet->sent_ns);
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
    return agent->first < agent->end ? agent->queue[agent->first % QUEUE_MAX].at_ns
                                     : REGISTER_NEVER;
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
        device->next_ns = trial.now_ns + 1 + draw(RETRY_NS);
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
        trace(names[name], "sleeps", "");
        // An announcement is made once, so it excuses nothing if no agent has kept it.
        trial.may_leave[name] |= trial.kind != STEADY || !is_heard_by_all(name) || name == 0;
        send_message(index, NAME_ASLEEP, device->session);
        device->phase = SLEEPING;
        device->next_ns = trial.now_ns + (SLEEP_S - 1) * NS_PER_S;
        run_for(trial.latency_ns + 1);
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
    trial.is_broker_up = true;
    trial.agent_count = 1 + (int)draw(AGENTS_MAX);
    for (int i = 0; i < trial.agent_count; i++) {
        start_agent(&agents[i], false);
    }
    trial.devices[CLONE].next_ns = REGISTER_NEVER;
    run_for(20 * GAP_NS);
}

static void play(enum kind kind, uint64_t seed)
{
    open_world(kind, seed);
    for (int i = 0; i < FAULTS; i++) {
        int target = (int)draw(10);
        trial.fuse = kind != STEADY && draw(5) == 0 ? 1 + (int)draw(4) : 0;
        if (target == 0) {
            restart_broker();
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
