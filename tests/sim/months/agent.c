// SPDX-License-Identifier: MIT
// An agent: what src/daemon/register does around the state machines.
#include "site.h"

#include "presence/stations/station_observation.h"

#include <stdlib.h>
#include <string.h>

static int number_of(const char *name)
{
    return name[0] - 'a';
}

static struct register_time time_of(const struct agent *agent)
{
    return (struct register_time){site.now_ns,
                                  EPOCH_MS + site.now_ns / NS_PER_MS + agent->clock_ms};
}

static struct name_register *table_of(struct agent *agent, bool is_station)
{
    return is_station ? &agent->station_register.names : &agent->members.names;
}

struct register_entry *agent_entry(const struct agent *agent, int name)
{
    const struct name_register *table =
        name < STATIONS ? &agent->station_register.names : &agent->members.names;
    for (uint32_t i = 0; i < table->used; i++) {
        if (number_of(table->entries[i].name) == name) {
            return &table->entries[i];
        }
    }
    return NULL;
}

static struct station_publisher *stations_of(struct agent *agent)
{
    agent->station_register.now = time_of(agent);
    agent->stations.is_acked = agent->acked_ns == 0 && agent->overdue_ns == REGISTER_NEVER;
    return &agent->stations;
}

static void step_members(struct agent *agent, struct member_input input)
{
    const bool is_answered = site.now_ns >= agent->link_acked_ns;
    struct member_facts *facts = &agent->members.facts;
    agent->has_link_failed &= member_register_awaits_broker(&agent->members);
    if (site.is_up) {
        facts->acked_request_ns = site.now_ns;
    }
    facts->now = time_of(agent);
    facts->is_connected = facts->is_linked;
    facts->is_acked = is_answered && !agent->has_link_failed;
    facts->has_failed = is_answered && agent->has_link_failed;
    agent->members_ns = member_register_step(&agent->members, &input);
}

// --- The disk ------------------------------------------------------------------------------------

// Flushes take no time here; test_journal.c has torn and missing lines.
static void store(struct agent *agent, bool is_snapshot)
{
    for (int kind = 0; kind < 2; kind++) {
        const struct name_register *table = table_of(agent, kind == 0);
        if (!is_snapshot && table->version == agent->stored_versions[kind]) {
            continue;
        }
        FOR_ENTRIES (entry, table) {
            const int name = number_of(entry->name);
            absences_judge(agent, entry);
            if (entry->version > agent->stored_versions[kind] &&
                flush_is_due(&agent->marks[name], entry)) {
                agent->marks[name] = flush_mark(entry);
            } else if (is_snapshot) {
                flush_note_snapshot(&agent->marks[name], entry);
            } else {
                continue;
            }
            agent->disk.lines[name].row = entry->row;
            agent->disk.lines[name].timeout = shared_timeout_of(table, entry, time_of(agent));
        }
        agent->stored_versions[kind] = table->version;
        agent->snapshot_ns = MIN(agent->snapshot_ns, site.now_ns + HOUR_NS);
    }
    if (is_snapshot) {
        agent->snapshot_ns = REGISTER_NEVER;
    }
}

static void load(struct agent *agent)
{
    struct disk *disk = &agent->disk;
    for (int name = 0; name < NAMES; name++) {
        if (disk->lines[name].row.serial != 0) {
            struct register_entry *entry =
                register_restore(table_of(agent, name < STATIONS), site_names[name],
                                 &disk->lines[name].row, time_of(agent));
            (name < STATIONS ? shared_timeout_restore_station : shared_timeout_restore_member)(
                entry, &disk->lines[name].timeout, disk->was_orderly, time_of(agent));
            agent->marks[name] = flush_mark(entry);
            absences_judge(agent, entry);
        }
    }
    agent->snapshot_ns = site.now_ns + (disk->was_orderly ? HOUR_NS : NS_PER_MINUTE);
    disk->was_orderly = false;
}

// --- Effects -------------------------------------------------------------------------------------

void agent_enqueue(struct agent *agent, const struct packet *packet)
{
    if (!(packet->type >= NOTICE ? agent->members.facts.is_linked : agent->stations.is_connected)) {
        return;
    }
    if (packet->type == REPORT && packet->message.source == WATCH_SOURCE && agent->lacks_watch) {
        return;
    }
    if (agent->end - agent->first == QUEUE_MAX) {
        abort();
    }
    struct packet *copy = &agent->queue[agent->end++ % QUEUE_MAX];
    *copy = *packet;
    copy->at_ns = site.now_ns + site.latency_ns;
}

// Returns whether the broker accepts a message on the register's connection.
static bool transmit(struct agent *agent, enum topic topic, int name)
{
    const enum outcome outcome = site.is_up ? broker_outcome(agent, topic) : DROP;
    agent->acked_ns = site.now_ns + site.latency_ns + 1;
    if (outcome == REFUSE) {
        agent_enqueue(agent, &(struct packet){REFUSAL, name, .topic = topic});
    } else if (outcome != ACCEPT) {
        const int64_t wait_ns = outcome == DROP ? REGISTER_STALL_GAPS * GAP_NS : site.latency_ns;
        agent->overdue_ns = MIN(agent->overdue_ns, site.now_ns + wait_ns);
    }
    return outcome == ACCEPT;
}

static int send_rows(void *agent, const struct station_header *header,
                     struct register_entry *const *entries, int count)
{
    count = MIN(count, site.rows_max);
    if (!transmit(agent, ROWS, 0)) {
        return count;
    }
    broker_broadcast((struct packet){HEADER, .header = *header}, agent);
    for (int i = 0; i < count; i++) {
        const struct shared_timeout timeout =
            header->is_old ? shared_timeout_of(table_of(agent, true), entries[i], time_of(agent))
                           : (struct shared_timeout){0};
        broker_broadcast((struct packet){ROW, number_of(entries[i]->name), .row = entries[i]->row,
                                         .timeout = timeout},
                         agent);
    }
    return count;
}

static bool publish_station(void *context, const struct register_entry *entry)
{
    struct agent *agent = context;
    const bool is_join = name_is_joined(entry->row.state);
    if (transmit(agent, EVENTS, number_of(entry->name))) {
        trace(agent->name, is_join ? "publishes the join of" : "publishes the leave of",
              entry->name);
        referee_event(number_of(entry->name), is_join, station_event_id(entry),
                      entry->row.since_ms);
    }
    return true;
}

static bool write_state(void *agent, const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    const int name = number_of(entry->name);
    if (transmit(agent, STATES, name)) {
        referee_state(agent, name, row);
        site.states[name] =
            (struct register_row){.serial = row->serial,
                                  .since_ms = row->since_ms,
                                  .seen_ms = row->seen_ms,
                                  .for_s = row->for_s,
                                  .state = row->state == NAME_FORGOTTEN ? NAME_UNKNOWN : row->state,
                                  .reason = row->reason};
    }
    return true;
}

static void probe(void *context, int64_t now_ns)
{
    const struct agent *agent = context;
    if (site.is_up) {
        broker_broadcast((struct packet){PROBE, agent->name, .sent_ns = now_ns}, NULL);
    }
}

static void read_states(void *agent, bool begins)
{
    for (int name = 0; begins && !site.denies_reading && name < STATIONS; name++) {
        if (site.states[name].state != NAME_UNKNOWN) {
            agent_enqueue(agent, &(struct packet){STATE, name, .row = site.states[name]});
        }
    }
}

static bool hears(void *context, uint16_t source)
{
    const struct agent *agent = context;
    return source == REPORTS_SOURCE || !agent->lacks_watch;
}

static void announce_station(void *context, const struct register_entry *entry, bool is_initial)
{
    const struct agent *agent = context;
    (void)is_initial;
    absences_judge(context, entry);
    trace(agent->name, name_is_joined(entry->row.state) ? "lists" : "misses", entry->name);
}

static void tell(void *context, const uint8_t *notice, size_t len)
{
    const struct agent *agent = context;
    struct packet packet = {NOTICE, agent->name, .len = len};
    memcpy(packet.notice, notice, len);
    if (site.is_up && agent->members.facts.is_linked) {
        broker_broadcast(packet, agent);
    }
}

static void publish_member(void *context, const struct change *change)
{
    struct agent *agent = context;
    agent->link_acked_ns = site.now_ns + site.latency_ns;
    if (site.is_up && broker_outcome(agent, EVENTS) == ACCEPT) {
        trace(agent->name, change->is_join ? "publishes the join of" : "publishes the leave of",
              change->member);
        referee_event(number_of(change->member), change->is_join, change->id, 0);
    } else {
        agent->has_link_failed = true;
    }
}

static void emit_member(void *context, const struct change *change)
{
    struct agent *agent = context;
    absences_judge(agent, agent_entry(agent, number_of(change->member)));
    trace(agent->name, change->is_join ? "lists" : "misses", change->member);
}

static void ignore(void *agent)
{
    (void)agent;
}

// --- Connections ---------------------------------------------------------------------------------

static bool is_in_group(int name)
{
    return name < DEVICES ? site.devices[name].is_connected
                          : agents[name - DEVICES].members.facts.is_linked;
}

static void subscribe(struct agent *agent)
{
    agent->lacks_watch = broker_outcome(agent, WATCHES) != ACCEPT;
    for (int name = PLUG; name <= SENSOR; name++) {
        struct station_message word = word_of(name, site.devices[name].word);
        word.is_old = true;
        if (word.state != NAME_UNKNOWN) {
            agent_enqueue(agent, &(struct packet){REPORT, name, .message = word});
        }
    }
}

void agent_subscribe(struct agent *agent)
{
    if (agent->stations.is_connected && agent->lacks_watch) {
        subscribe(agent);
        station_register_resume(stations_of(agent)->stations, WATCH_SOURCE,
                                site.now_ns - agent->stations.connected_ns);
    }
}

static void join_group(struct agent *agent)
{
    agent->members.facts.is_linked = true;
    step_members(agent, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    broker_broadcast((struct packet){.type = JOIN, .name = agent->name}, agent);
    for (int name = STATIONS; name < DEVICES + site.agent_count; name++) {
        agent_enqueue(agent, &(struct packet){is_in_group(name) ? JOIN : LEAVE, name,
                                              .reason = NAME_EXPIRED});
    }
}

static void try_connect(struct agent *agent)
{
    if (!site.is_up || agent->is_cut) {
        agent->connect_ns = site.now_ns + 1 + draw(2 * GAP_NS);
        return;
    }
    trace(agent->name, "connects", "");
    agent->connect_ns = REGISTER_NEVER;
    if (!agent->members.facts.is_linked) {
        join_group(agent);
    }
    station_publisher_connect(stations_of(agent), true);
    subscribe(agent);
}

static void close_register(struct agent *agent)
{
    agent->acked_ns = 0;
    agent->overdue_ns = REGISTER_NEVER;
    agent->connect_ns = site.now_ns + site.latency_ns + 1 + draw(GAP_NS);
    station_publisher_connect(stations_of(agent), false);
}

void agent_disconnect(struct agent *agent, enum name_reason reason)
{
    if (agent->members.facts.is_linked) {
        close_register(agent);
        agent->first = agent->end;
        agent->members.facts.is_linked = false;
        step_members(agent, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
        broker_broadcast((struct packet){LEAVE, agent->name, .reason = reason}, agent);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

void agent_start(struct agent *agent)
{
    static const struct register_ops register_ops = {.write_state = write_state};
    static const struct station_publisher_ops station_ops = {send_rows, publish_station,
                                                             announce_station, probe, read_states};
    static const struct member_register_ops member_ops = {emit_member, ignore, tell,
                                                          publish_member};
    const size_t kept = offsetof(struct agent, connect_ns);
    trace(agent->name, "starts", "");
    memset((char *)agent + kept, 0, offsetof(struct agent, members.changes) - kept);
    agent->is_running = true;
    agent->overdue_ns = agent->members_ns = REGISTER_NEVER;
    agent->station_register =
        (struct station_register){.hears = hears, .leave_after_ns = site.leave_after_ns};
    agent->stations = (struct station_publisher){.stations = &agent->station_register,
                                                 .ops = &station_ops,
                                                 .self = site_names[agent->name],
                                                 .seed = (uint64_t)draw(INT64_MAX),
                                                 .gap_ns = GAP_NS,
                                                 .forget_ns = site.forget_ns};
    agent->members.ops = &member_ops;
    agent->members.facts = (struct member_facts){.gap_ns = GAP_NS,
                                                 .self = site_names[agent->name],
                                                 .members = site.agent_count + 1,
                                                 .tell_max = sizeof agent->queue->notice,
                                                 .is_ordered = true,
                                                 .has_only_broker = true,
                                                 .is_stored = true,
                                                 .has_topic = true,
                                                 .timeout_ns = 4 * GAP_NS,
                                                 .forget_ns = site.forget_ns};
    agent->members.seed = (uint64_t)draw(INT64_MAX);
    register_init(table_of(agent, true), agent->station_memory, STATIONS + 1, 0, &register_ops,
                  agent);
    register_init(table_of(agent, false), agent->member_memory, NAMES - STATIONS, 0, &register_ops,
                  agent);
    load(agent);
    member_register_resume(&agent->members);
    agent->stations.is_new = register_next(table_of(agent, true), NULL) == NULL;
    agent->members.is_restored = agent->stations.is_restored = agent->disk.is_copy;
    agent->disk.is_copy = false;
}

void agent_stop(struct agent *agent, bool is_orderly)
{
    if (!agent->is_running) {
        return;
    }
    trace(agent->name, is_orderly ? "stops" : "crashes", "");
    if (is_orderly) {
        step_members(agent, (struct member_input){.type = MEMBER_INPUT_STOP});
        store(agent, true);
    }
    agent_disconnect(agent, is_orderly ? NAME_LEFT : NAME_LOST);
    agent->disk.was_orderly = is_orderly;
    agent->is_running = false;
}

void agent_forget(struct agent *agent, int name)
{
    trace(agent->name, "forgets", site_names[name]);
    station_publisher_forget(stations_of(agent), agent_entry(agent, name));
}

// The conditions of src/daemon/verdict/register_causes.c.
bool agent_complains(struct agent *agent)
{
    if (!agent->stations.is_hearing || agent->lacks_watch) {
        return true;
    }
    return station_publisher_is_stuck(stations_of(agent)) ||
           state_topics_are_stuck(table_of(agent, true), site.now_ns) ||
           member_register_is_stuck(&agent->members, site.now_ns);
}

// --- Steps ---------------------------------------------------------------------------------------

static void on_refusal(struct agent *agent, const struct packet *packet)
{
    struct register_entry *entry = agent_entry(agent, packet->name);
    if (packet->topic == ROWS) {
        station_publisher_refuse_rows(&agent->stations);
    } else if (packet->topic == EVENTS) {
        station_publisher_refuse_event(&agent->stations, entry);
    } else {
        state_topics_refuse(table_of(agent, true), entry, site.now_ns);
    }
}

static void on_packet(struct agent *agent, const struct packet *packet)
{
    struct station_publisher *stations = stations_of(agent);
    const char *name = site_names[packet->name];
    if (packet->type < NOTICE && !stations->is_connected) {
        return;
    }
    switch (packet->type) {
    case REPORT:
        station_register_receive(stations->stations, name, &packet->message);
        break;
    case PROBE:
        if (packet->name == agent->name) {
            station_publisher_echo(stations, packet->sent_ns);
        } else {
            station_publisher_answer(stations);
        }
        break;
    case HEADER:
        agent->header = packet->header;
        station_publisher_receive(stations, &packet->header);
        break;
    case ROW:
        station_publisher_merge(stations, station_publisher_admit(stations, name, &packet->row),
                                &agent->header, &packet->row, &packet->timeout);
        break;
    case STATE:
        station_publisher_read(stations, name, &packet->row);
        break;
    case REFUSAL:
        on_refusal(agent, packet);
        break;
    case NOTICE:
        step_members(agent, (struct member_input){MEMBER_INPUT_TELL, name,
                                                  .message = packet->notice, .len = packet->len});
        break;
    case JOIN:
        station_publisher_check(stations);
        step_members(agent, (struct member_input){MEMBER_INPUT_JOIN, name, .reason = NAME_NEW});
        break;
    case LEAVE:
        station_publisher_check(stations);
        step_members(agent,
                     (struct member_input){MEMBER_INPUT_LEAVE, name, .reason = packet->reason});
        break;
    }
}

static void run_members(struct agent *agent)
{
    FOR_ENTRIES (entry, table_of(agent, false)) {
        bool is_doubted = entry->member.differs_ns != 0 || entry->member.is_unheard;
        if (is_doubted && agent->first == agent->end && agent->members.facts.is_linked &&
            is_in_group(number_of(entry->name))) {
            step_members(agent, (struct member_input){MEMBER_INPUT_STATUS, entry->name,
                                                      .heard_ns = site.now_ns});
        }
    }
    step_members(agent, (struct member_input){.type = MEMBER_INPUT_TIMER});
}

static int64_t arrival_ns(const struct agent *agent)
{
    return agent->first != agent->end ? agent->queue[agent->first % QUEUE_MAX].at_ns
                                      : REGISTER_NEVER;
}

int64_t agent_due_ns(struct agent *agent)
{
    if (!agent->is_running) {
        return REGISTER_NEVER;
    }
    int64_t due_ns = station_publisher_deadline(stations_of(agent));
    due_ns = MIN(due_ns, MIN(agent->connect_ns, agent->overdue_ns));
    due_ns = MIN(due_ns, MIN(agent->members_ns, arrival_ns(agent)));
    return agent->acked_ns != 0 ? MIN(due_ns, agent->acked_ns) : due_ns;
}

void agent_step(struct agent *agent)
{
    while (arrival_ns(agent) <= site.now_ns) {
        on_packet(agent, &agent->queue[agent->first++ % QUEUE_MAX]);
    }
    if (agent->acked_ns <= site.now_ns) {
        agent->acked_ns = 0;
    }
    if (agent->overdue_ns <= site.now_ns) {
        close_register(agent);
    } else if (agent->connect_ns <= site.now_ns) {
        try_connect(agent);
    }
    if (agent->members_ns <= site.now_ns) {
        run_members(agent);
    }
    station_publisher_run(stations_of(agent));
    store(agent, agent->snapshot_ns <= site.now_ns);
}

static bool are_members_idle(const struct member_register *members)
{
    if (members->is_starting || site.now_ns < members->caught_up_ns ||
        members->exchange.share_ns != 0) {
        return false;
    }
    FOR_ENTRIES (entry, &members->names) {
        if (entry->member.differs_ns != 0 || entry->observed.deadline_ns != REGISTER_NEVER) {
            return false;
        }
        if (entry->member.changed_ns != 0 || entry->row.topic.claim.id != 0) {
            return false;
        }
    }
    return !member_register_has_unpublished(members);
}

// Time is skipped only once the agent rests, if it can, so that the next fault meets it resting.
static bool may_yet_rest(const struct agent *agent)
{
    const struct station_register *names = &agent->station_register;
    if (agent->stations.postponed_ns != 0) {
        return false;
    }
    if (!agent->stations.publishes && !station_publisher_has_successor(&agent->stations)) {
        return true;
    }
    return names->overdue.earliest_ns > site.now_ns;
}

bool agent_is_idle(const struct agent *agent)
{
    const struct station_publisher *stations = &agent->stations;
    const uint32_t *pending = stations->stations->names.pending;
    if (agent->first != agent->end || agent->acked_ns != 0 || agent->overdue_ns != REGISTER_NEVER) {
        return false;
    }
    if (stations->progress != STATIONS_CAUGHT_UP || stations->is_request_pending ||
        site.policy[ROWS] != ACCEPT) {
        return false;
    }
    if (may_yet_rest(agent)) {
        return false;
    }
    FOR_ENTRIES (entry, &stations->stations->names) {
        bool is_join_pending = entry->station.may_lack_join && station_is_reporting(entry);
        if (entry->is_state_held || entry->station.is_unverified || is_join_pending) {
            return false;
        }
    }
    uint32_t pending_bits = pending[PENDING_ROW] + pending[PENDING_SHARE] + pending[PENDING_EVENT];
    if (stations->publishes) {
        pending_bits +=
            pending[PENDING_REVIEW] + pending[PENDING_STATE] + pending[PENDING_STATE_REPEAT];
    }
    int publishers = 0;
    FOR_AGENTS (each) {
        publishers += each->stations.publishes;
    }
    return publishers == 1 && pending_bits == 0 && are_members_idle(&agent->members);
}

void agent_skip(struct agent *agent, int64_t span_ns)
{
    if (!agent->is_running) {
        return;
    }
    if (agent->snapshot_ns <= site.now_ns + span_ns) {
        store(agent, true);
    }
    agent->station_register.names.heard_ns += span_ns;
    agent->stations.probed_ns += span_ns;
    agent->stations.followed_ns += span_ns;
    agent->stations.sent_ns += span_ns;
    agent->stations.ran_ns += span_ns;
    agent->stations.rested_ns += span_ns;
    agent->stations.other_probe_ns += span_ns;
    if (agent->stations.postponed_ns != 0) {
        agent->stations.postponed_ns += span_ns;
    }
    agent->stations.takeover_ns += agent->stations.publishes ? 0 : span_ns;
    agent->members.stepped_ns += span_ns;
}
