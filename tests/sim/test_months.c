// SPDX-License-Identifier: MIT
// Two months of a site with members and stations (doc/protocol/presence.md): nightly restarts,
// restored and lost files, wrong clocks, and a broker that refuses, drops, limits and persists.
// SEEDS sets the number of worlds (150), and FIRST the first seed. TRACE prints what happens.

#include "base/util/hash.h"
#include "harness/test.h"
#include "months/site.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DAYS = 61, BOUND_TIMEOUTS = 4, FAILURES_SHOWN = 5 };

// What the referee knows of a name.
struct record {
    bool is_joined;    // by its last event
    bool may_leave;    // it has had a fault since the topic was last seen to be right
    bool is_heard;     // it has reported since then, while nothing else failed
    bool is_lost;      // all evidence of its last event may be gone
    bool is_forgotten; // by the user
    bool is_unnoticed; // it has died without a will, and has no timeout
    bool is_unordered; // its serial was lost while a wrong clock could order the rows wrongly
    int doubts;        // about a sleeper's due time, since it was last heard
    int64_t died_ns;
    int64_t bound_ns; // when the time for its leave began
};

static struct {
    bool is_calm;
    struct record records[NAMES];
    struct event {
        uint64_t id;
        int name;
        bool is_join;
        int64_t since_ms;
    } events[EVENTS_MAX]; // a hash table
    int event_count;
    int away; // the agent that is switched off for days; 0: none
    const char *failure;
} trial;

void require(bool condition, int name, const char *text)
{
    if (!condition && trial.failure == NULL) {
        trial.failure = text;
        printf("seed %" PRIu64 ", day %d: %s %s\n", site.seed, (int)(site.now_ns / DAY_NS),
               site_names[name], text);
        fflush(stdout);
    }
}

// --- The referee ---------------------------------------------------------------------------------

// Rule R4: a serial that was lost begins again at the clock, and an older file may be ahead of
// that.
static bool is_behind_a_file(int name, int64_t serial)
{
    FOR_AGENTS (agent) {
        if (agent->backup.lines[name].row.serial > serial) {
            return true;
        }
        if (!agent->is_running && agent->disk.lines[name].row.serial > serial) {
            return true;
        }
    }
    return false;
}

void referee_event(int name, bool is_join, uint64_t id, int64_t since_ms)
{
    struct record *record = &trial.records[name];
    size_t at = (id >> 8) % EVENTS_MAX;
    while (trial.events[at].id != 0 && trial.events[at].id != id) {
        at = (at + 1) % EVENTS_MAX;
    }
    struct event *event = &trial.events[at];
    if (event->id == id) {
        require(event->name == name && event->is_join == is_join && event->since_ms == since_ms,
                name, "has an identifier with two meanings");
        return;
    }
    require(is_join || record->may_leave || record->is_unordered || name >= DEVICES, name,
            "has a false leave");
    require(++trial.event_count < EVENTS_MAX, name, "has events without end");
    if (trial.event_count < EVENTS_MAX) {
        *event = (struct event){id, name, is_join, since_ms};
    }
    record->is_joined = is_join;
    if (record->is_lost && name < STATIONS) {
        record->is_unordered |= is_behind_a_file(name, since_ms);
    }
    record->is_lost = false;
}

bool referee_is_calm(void)
{
    return trial.is_calm;
}

void referee_state(const struct agent *agent, int name, const struct register_row *row)
{
    bool is_older =
        site.states[name].state != NAME_UNKNOWN && row->serial < site.states[name].serial;
    bool could_read = !site.denies_reading && !agent->stations.is_reading_denied;
    require(!is_older || !could_read || site.agent_count > 1, name,
            "has its state topic overwritten with an older one");
}

// An agent gives a name two graces, so a daily device can be missed only once for certain.
void referee_report(int name)
{
    struct record *record = &trial.records[name];
    if (promise_s(name) > 3600) {
        trace(name, "reports", "");
    }
    if (trial.is_calm) {
        record->is_heard = true;
        record->doubts = 0;
    } else if (promise_s(name) > 3600 && record->doubts++ > 0) {
        record->may_leave = true;
        record->is_heard = false;
    }
}

// A full timeout, with the minutes of a day in which no agent may hear.
static int64_t timeout_ns(int name)
{
    const int64_t promise_ns = promise_s(name) * NS_PER_S;
    return (name == SLEEPER ? promise_ns * 9 / 8 : promise_ns * 33 / 10) + 20 * NS_PER_MINUTE;
}

static enum name_state row_state(const struct agent *agent, int name)
{
    const struct register_entry *entry = agent_entry(agent, name);
    return entry == NULL || entry->row.state == NAME_FORGOTTEN ? NAME_UNKNOWN : entry->row.state;
}

static void check_lists(int name)
{
    const struct record *record = &trial.records[name];
    const enum name_state state = row_state(&agents[0], name);
    FOR_AGENTS (agent) {
        require(!agent->is_running || row_state(agent, name) == state, name,
                "differs between the agents");
    }
    if (record->is_lost || record->is_unordered) {
        return;
    }
    require(site.states[name].state == state, name, "has a wrong state topic");
    if (record->is_forgotten) {
        require(state == NAME_UNKNOWN, name, "is back after it was forgotten");
    } else if (record->died_ns != 0 && site.now_ns - record->died_ns < site.forget_ns) {
        require(state != NAME_UNKNOWN, name, "was dropped early");
    }
}

static void check_name(int name)
{
    struct record *record = &trial.records[name];
    if (name < STATIONS) {
        check_lists(name);
    }
    if (record->is_lost || record->is_unordered) {
        return;
    }
    if (!site.devices[name].is_alive) {
        bool is_overdue = site.now_ns - record->bound_ns > BOUND_TIMEOUTS * timeout_ns(name);
        require(!record->is_joined || !is_overdue || record->is_unnoticed, name,
                "is dead, and has no leave in time");
    } else if (record->is_heard || name >= STATIONS || (name == SENSOR && record->is_joined)) {
        require(record->is_joined, name, "is alive, but its last event is a leave");
        record->may_leave = false;
    }
}

static void check_calm(void)
{
    for (int name = 0; name < DEVICES; name++) {
        check_name(name);
        absences_compare(name);
    }
    FOR_AGENTS (agent) {
        require(!agent->is_running || !agent_complains(agent), agent->name,
                "complains without a fault");
    }
}

// --- Faults --------------------------------------------------------------------------------------

static void toggle_device(int name, bool has_will)
{
    struct record *record = &trial.records[name];
    record->may_leave = true;
    record->is_heard = record->is_forgotten = false;
    if (site.devices[name].is_alive) {
        // Only its will ends a sensor, and none follows between two connections.
        record->is_unnoticed = name == SENSOR && !site.devices[name].is_connected;
        record->died_ns = record->is_joined ? site.now_ns : 0;
        record->bound_ns = site.now_ns;
        device_kill(name, has_will || name >= SENSOR);
    } else {
        device_start(name);
    }
}

static void doubt_due_times(void)
{
    trial.records[SLEEPER].doubts++;
    trial.records[SCRIPT].doubts++;
}

static void stop_agent(struct agent *agent, bool is_orderly)
{
    if (!is_orderly) {
        doubt_due_times();
    }
    agent_stop(agent, is_orderly);
}

static void start_agents(void)
{
    FOR_AGENTS (agent) {
        agent->is_cut = false;
        if (!agent->is_running && agent->name != trial.away) {
            agent_start(agent);
        }
    }
}

static void restart_broker(void)
{
    struct record *sensor = &trial.records[SENSOR];
    sensor->is_unnoticed |= !site.is_persistent && !site.devices[SENSOR].is_alive;
    broker_restart(draw(2) == 0, draw(20 * GAP_NS));
}

static void restart_bounds(void)
{
    doubt_due_times();
    for (int name = 0; name < DEVICES; name++) {
        trial.records[name].bound_ns = site.now_ns;
    }
}

// The clock jumps by weeks, or is corrected.
static void set_clock(struct agent *agent)
{
    agent->clock_ms =
        agent->clock_ms != 0 ? 0 : (draw(2) * 2 - 1) * (10 + draw(60)) * (DAY_NS / NS_PER_MS);
    // With whole days, two nightly restarts would have the same millisecond.
    if (agent->clock_ms != 0) {
        agent->clock_ms += site.now_ns / NS_PER_S % MS_PER_S;
    }
    trace(agent->name, "has a clock that is",
          agent->clock_ms == 0  ? "right"
          : agent->clock_ms < 0 ? "behind"
                                : "ahead");
    restart_bounds();
}

static void replace_disk(struct agent *agent)
{
    const bool is_alone = site.agent_count - (trial.away != 0) == 1 && agent->is_running;
    const bool has_backup = draw(3) > 0;
    stop_agent(agent, true);
    trace(agent->name, has_backup ? "gets its backup" : "loses its files", "");
    agent->disk = has_backup ? agent->backup : (struct disk){0};
    agent->disk.is_copy = has_backup;
    absences_note_loss();
    restart_bounds();
    // Only stations have their serials on the state topics, and a removal leaves nothing there.
    for (int name = 0; name < DEVICES; name++) {
        struct record *record = &trial.records[name];
        record->is_lost |= is_alone && (name >= STATIONS || site.denies_reading ||
                                        site.states[name].state == NAME_UNKNOWN);
        // A recent backup may have the name at the end of its last grace.
        if (agent->disk.lines[name].timeout.observed.missed_timeouts ==
            REGISTER_MISSED_TIMEOUTS_MAX) {
            record->may_leave = true;
            record->is_heard = false;
        }
        record->is_forgotten &= !is_alone;
    }
    if (draw(2) == 0) {
        toggle_device((int)draw(DEVICES), true);
    }
}

static void set_policy(void)
{
    static const char *const verbs[] = {"accepts", "refuses", "drops", "disconnects for"};
    static const char *const topics[] = {"events", "states", "rows", "watches", "a high rate"};
    const int topic = (int)draw(TOPICS + 1);
    const enum outcome outcome = (enum outcome)(1 + draw(DISCONNECT));
    site.victim = draw(3) == 0 ? agents[draw(site.agent_count)].name : 0;
    FOR_AGENTS (agent) {
        if (agent->stations.publishes && draw(3) == 0) {
            site.victim = agent->name;
        }
    }
    site.spacing_ns = topic == TOPICS ? NS_PER_S / (3 + draw(10)) : 0;
    for (int each = 0; each < TOPICS; each++) {
        site.policy[each] =
            each == topic || (topic == TOPICS && each != WATCHES) ? outcome : ACCEPT;
    }
    trace(-1, verbs[outcome], topics[topic]);
    trace(-1, "does that to", site.victim != 0 ? site_names[site.victim] : "all");
}

static bool was_interrupted(int64_t since_ns)
{
    FOR_AGENTS (agent) {
        if (agent->is_running &&
            (agent->stations.lost_ns >= since_ns || agent->overdue_ns != REGISTER_NEVER)) {
            return true;
        }
    }
    return false;
}

// A change meets a broker that fails, and nothing else does.
static void play_refusal(void)
{
    const int name = draw(2) == 0 ? PUMP : STATIONS;
    const struct record *record = &trial.records[name];
    set_policy();
    if (site.policy[WATCHES] != ACCEPT) {
        FOR_AGENTS (agent) {
            agent_disconnect(agent, NAME_LOST);
        }
        site_run(HOUR_NS / 2);
    }
    // Another name's state is refused first.
    if (site.policy[STATES] == REFUSE) {
        toggle_device(PLUG, true);
        site_run(site.leave_after_ns + GAP_NS);
    }
    toggle_device(name, true);
    const int64_t changed_ns = site.now_ns;
    site_run(site.leave_after_ns);
    // Rule R1: an interruption cancels a pending will, and the station leaves by its timeout.
    if (name == PUMP && !site.devices[name].is_alive && was_interrupted(changed_ns)) {
        return;
    }
    site_run(45 * NS_PER_S);
    const bool is_alive = site.devices[name].is_alive;
    const bool has_event = record->is_joined == is_alive || record->is_lost;
    const bool has_state =
        name >= STATIONS || name_is_joined(site.states[name].state) == is_alive || record->is_lost;
    bool is_said = false;
    FOR_AGENTS (agent) {
        is_said |= agent->is_running && agent_complains(agent);
    }
    require((has_event && has_state) || is_said, name, "has a change that is stuck in silence");
    if (site.policy[EVENTS] == ACCEPT && site.policy[ROWS] == ACCEPT) {
        require(has_event, name, "has an event that waits for another topic");
    } else if (site.victim != 0 && site.agent_count - (trial.away != 0) > 1) {
        require(has_event, name, "has an event that waits for an agent which cannot publish");
    }
}

// Several faults in close succession.
static void play_storm(void)
{
    for (int64_t left = 2 + draw(5); left > 0; left--) {
        struct agent *agent = &agents[draw(site.agent_count)];
        const int64_t fault = draw(10);
        if (fault == 0) {
            restart_broker();
        } else if (fault == 1) {
            trace(agent->name, "is cut off", "");
            agent->is_cut = true;
            agent_disconnect(agent, NAME_LOST);
        } else if (fault <= 3) {
            stop_agent(agent, fault == 2);
        } else if (fault == 4) {
            start_agents();
        } else if (fault == 5) {
            set_policy();
        } else {
            toggle_device((int)draw(DEVICES), draw(2) == 0);
        }
        site_run(draw(draw(3) == 0 ? 30 * GAP_NS : 3 * GAP_NS));
    }
}

static void forget_missing(struct agent *agent)
{
    for (int name = 0; agent->is_running && name < STATIONS; name++) {
        if (!site.devices[name].is_alive && row_state(agent, name) == NAME_OFFLINE) {
            agent_forget(agent, name);
            trial.records[name].is_forgotten = true;
            trial.records[name].died_ns = 0;
        }
    }
}

static void play_fault(void)
{
    struct agent *agent = &agents[draw(site.agent_count)];
    const int64_t fault = draw(14);
    if (fault <= 2) {
        play_storm();
    } else if (fault <= 4) {
        play_refusal();
    } else if (fault == 5) {
        replace_disk(agent);
    } else if (fault == 6) {
        set_clock(agent);
    } else if (fault == 7) {
        forget_missing(agent);
    } else if (fault == 8 && trial.away != 0) {
        trial.away = 0;
    } else if (fault == 8 && agent != agents) {
        trial.away = agent->name;
        stop_agent(agent, true);
    } else if (fault == 9 && site.devices[QUIET].is_connected) {
        device_reconnect(QUIET);
    } else {
        trial.is_calm = true;
        toggle_device((int)draw(DEVICES), draw(2) == 0);
    }
}

// --- Worlds --------------------------------------------------------------------------------------

enum habit { NO_RESTART, ONE_BY_ONE, TOGETHER, POWER_CUT, NEW_BROKER, HABITS };

static void play_night(enum habit habit)
{
    if (habit == NEW_BROKER) {
        restart_broker();
    }
    FOR_AGENTS (agent) {
        if (habit != NO_RESTART && habit != NEW_BROKER) {
            stop_agent(agent, habit != POWER_CUT);
        }
        if (draw(10) == 0) {
            agent->backup = agent->disk;
        }
        if (habit == ONE_BY_ONE) {
            site_run(draw(2 * GAP_NS));
            start_agents();
            site_run(draw(8 * GAP_NS));
        }
    }
    site_run(draw(NS_PER_MINUTE));
}

static bool is_idle(void)
{
    FOR_AGENTS (agent) {
        if (agent->is_running && !agent_is_idle(agent)) {
            return false;
        }
    }
    return true;
}

static void repair_and_run(int64_t until_ns)
{
    memset(site.policy, ACCEPT, sizeof site.policy);
    start_agents();
    FOR_AGENTS (agent) {
        agent_subscribe(agent);
    }
    site_run(2 * NS_PER_MINUTE);
    if (!trial.is_calm) {
        absences_note_fault();
    }
    trial.is_calm = true;
    site_run(until_ns - site.now_ns);
    for (int i = 0; i < 100 && !is_idle(); i++) {
        site_run(GAP_NS / 7);
    }
    check_calm();
    trial.is_calm = false;
}

static void open_world(uint64_t seed)
{
    memset(&trial, 0, sizeof trial);
    absences_reset();
    site = (struct site){.seed = seed,
                         .bits = murmur_mix(seed),
                         .now_ns = NS_PER_MINUTE,
                         .is_traced = getenv("TRACE") != NULL,
                         .is_up = true,
                         .leave_after_ns = 30 * NS_PER_S};
    site.latency_ns = 1 + draw(GAP_NS / 10);
    site.forget_ns = draw(4) == 0 ? REGISTER_NEVER : 7 * DAY_NS;
    site.agent_count = 1 + (int)draw(2 * AGENTS_MAX - 1) / 2;
    site.is_persistent = draw(2) == 0;
    site.denies_reading = draw(3) == 0;
    site.rows_max = 1 + (int)draw(STATIONS + 4);
    for (int name = 0; name < DEVICES; name++) {
        site.devices[name].next_ns = REGISTER_NEVER;
    }
    FOR_AGENTS (agent) {
        memset(agent, 0, offsetof(struct agent, connect_ns));
        agent->name = DEVICES + (int)(agent - agents);
    }
    // Rule R17: the broker retains the will of a device that was dead before the first agent.
    if (seed % 4 == 0) {
        site.devices[SENSOR].word = NAME_OFFLINE;
        trial.records[SENSOR].may_leave = true;
    }
    repair_and_run(HOUR_NS);
    trial.is_calm = true;
    for (int name = 0; name < DEVICES; name++) {
        device_start(name);
    }
    repair_and_run(DAY_NS);
}

static bool play(uint64_t seed)
{
    open_world(seed);
    const enum habit habit = (enum habit)draw(HABITS);
    for (int day = 1; day < DAYS && trial.failure == NULL; day++) {
        play_night(habit);
        if (draw(2) == 0) {
            repair_and_run(day * DAY_NS + 2 * HOUR_NS + draw(19 * HOUR_NS));
            play_fault();
        }
        repair_and_run((day + 1) * DAY_NS);
    }
    return trial.failure == NULL;
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? MAX(strtoull(text, NULL, 10), 1) : otherwise;
}

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("R: all invariants");

TEST(the_register_stays_right)
{
    const uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 150);
    int failures = 0;
    for (uint64_t seed = first; seed < first + seeds && failures < FAILURES_SHOWN; seed++) {
        failures += !play(seed);
    }
    ck_assert_int_eq(failures, 0);
}
