// SPDX-License-Identifier: MIT
// Single rules of doc/protocol/presence.md for one agent, with exact times.

#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/state_topics.h"
#include "presence/stations/station_publisher.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LEAVE_AFTER_S = 30, DAY_S = 86400 };

static struct {
    struct station_register stations;
    struct station_publisher publisher;
    struct register_entry memory[3];
    int64_t now_ns, probe_ns;
    int joins, leaves, states, initials;
    uint64_t id;
    bool refuses_events;
} agent;

static int send_rows(void *context, const struct station_header *header,
                     struct register_entry *const *entries, int count)
{
    (void)context;
    (void)header;
    (void)entries;
    return count;
}

static bool publish(void *context, const struct register_entry *entry)
{
    (void)context;
    if (agent.refuses_events) {
        return false;
    }
    *(name_is_joined(entry->row.state) ? &agent.joins : &agent.leaves) += 1;
    agent.id = station_event_id(entry);
    return true;
}

static bool write_state(void *context, const struct register_entry *entry)
{
    (void)context;
    (void)entry;
    agent.states++;
    return true;
}

static void emit(void *context, const struct register_entry *entry, bool is_initial)
{
    (void)context;
    (void)entry;
    agent.initials += is_initial;
}

static void probe(void *context, int64_t now_ns)
{
    (void)context;
    agent.probe_ns = now_ns;
}

static void read_states(void *context, bool begins)
{
    (void)context;
    (void)begins;
}

static struct register_time now(void)
{
    return (struct register_time){agent.now_ns, agent.now_ns / NS_PER_MS};
}

static void run(double seconds)
{
    for (int64_t end_ns = agent.now_ns + (int64_t)(seconds * 1e9); agent.now_ns < end_ns;) {
        agent.now_ns += 100 * NS_PER_MS;
        agent.stations.now = now();
        station_publisher_run(&agent.publisher);
        station_publisher_echo(&agent.publisher, agent.probe_ns);
    }
}

static void open_agent(void)
{
    static const struct register_ops register_ops = {.write_state = write_state};
    static const struct station_publisher_ops ops = {send_rows, publish, emit, probe, read_states};
    static uint64_t starts;
    memset(agent.memory, 0, sizeof agent.memory);
    agent.stations =
        (struct station_register){.now = now(), .leave_after_ns = LEAVE_AFTER_S * NS_PER_S};
    agent.publisher = (struct station_publisher){.stations = &agent.stations,
                                                 .ops = &ops,
                                                 .self = "a",
                                                 .seed = ++starts,
                                                 .gap_ns = NS_PER_S,
                                                 .forget_ns = REGISTER_NEVER,
                                                 .is_acked = true,
                                                 .is_reading_denied = true};
    register_init(&agent.stations.names, agent.memory, 2, 0, &register_ops, NULL);
}

static void set_up(void)
{
    memset(&agent, 0, sizeof agent);
    agent.now_ns = DAY_S * NS_PER_S;
    open_agent();
    agent.publisher.is_new = true;
    station_publisher_connect(&agent.publisher, true);
    run(10);
}

// The agent is down for 10 s.
static void restart(bool is_orderly)
{
    struct name_register *names = &agent.stations.names;
    const struct register_row row = agent.memory[0].row;
    const struct shared_timeout timeout = shared_timeout_of(names, agent.memory, now());
    agent.now_ns += 10 * NS_PER_S;
    open_agent();
    shared_timeout_restore_station(register_restore(names, "x", &row, now()), &timeout, is_orderly,
                                   now());
    station_publisher_connect(&agent.publisher, true);
}

#define SAY(...) \
    station_register_receive(&agent.stations, "x", &(struct station_message){__VA_ARGS__})
#define WILL(...) SAY(NAME_OFFLINE, NAME_LOST, .is_device_will = true, __VA_ARGS__)

static void expect_leave_after(int seconds)
{
    const int before = agent.leaves;
    run(seconds - 2);
    ck_assert_int_eq(agent.leaves, before);
    run(4);
    ck_assert_int_eq(agent.leaves, before + 1);
}

static void receive_old_row(enum name_state state)
{
    const struct register_row row = {
        .serial = 2 * now().ms, .event_ms = 2 * now().ms, .state = state, .for_s = 600};
    station_publisher_merge(&agent.publisher, station_publisher_admit(&agent.publisher, "x", &row),
                            &(struct station_header){.is_old = true}, &row,
                            &(struct shared_timeout){0});
}

FIXTURE(.set_up = set_up, .timeout_s = 60);
CASE("R3: own value");

enum { WAIT_S = 600 };

TEST(stations_own_wait_replaces_the_agents, .loops = 3)
{
    static const int waits_s[] = {3, WAIT_S, WAIT_S};
    const bool has_will = _i < 2;
    SAY(NAME_ONLINE, .for_s = 100, .has_wait = true, .wait_s = (uint32_t)waits_s[_i]);
    if (has_will) {
        SAY(NAME_OFFLINE, .reason = NAME_LOST);
    }
    expect_leave_after(waits_s[_i] + (has_will ? 0 : 220));
}

TEST(report_without_wait_withdraws_it)
{
    SAY(NAME_ONLINE, .for_s = 100, .has_wait = true, .wait_s = WAIT_S);
    run(5);
    ck_assert_int_eq(row_leave_after_ns(&agent.memory[0].row, -1), WAIT_S * NS_PER_S);
    SAY(NAME_ONLINE, .for_s = 100);
    run(5);
    ck_assert_int_eq(row_leave_after_ns(&agent.memory[0].row, -1), -1);
    SAY(NAME_OFFLINE, .reason = NAME_LOST);
    expect_leave_after(LEAVE_AFTER_S);
    ck_assert_int_eq(agent.joins, 1);
}

TEST(wait_outlasts_a_restart, .loops = 2)
{
    SAY(NAME_ONLINE, .for_s = 110, .has_wait = true, .wait_s = WAIT_S);
    run(5);
    restart(_i == 0);
    expect_leave_after(120 + 242 + WAIT_S);
}

TEST(agent_takes_the_wait_of_an_unheard_station_from_its_row)
{
    struct register_row row = {.serial = now().ms, .state = NAME_ONLINE, .for_s = 110};
    row_set_leave_after(&row, WAIT_S * MS_PER_S);
    station_publisher_merge(&agent.publisher, station_publisher_admit(&agent.publisher, "x", &row),
                            &(struct station_header){.is_old = true}, &row,
                            &(struct shared_timeout){0});
    expect_leave_after(120 + 242 + WAIT_S);
}

CASE("R4: fresh");

TEST(old_evidence_overrides_no_fresh_will)
{
    SAY(NAME_ONLINE, .for_s = 0);
    run(1);
    WILL(.for_s = 0);
    SAY(NAME_ONLINE, .is_old = true);
    receive_old_row(NAME_ONLINE);
    expect_leave_after(LEAVE_AFTER_S);
    receive_old_row(NAME_ONLINE);
    ck_assert_int_eq(agent.memory[0].row.state, NAME_OFFLINE);
    ck_assert_int_eq(agent.initials, 0);
}

CASE("R4: old");

TEST(old_row_introduces_a_name_and_starts_its_timeout)
{
    receive_old_row(NAME_ONLINE);
    expect_leave_after(600 * 12 / 11 + 600 * 22 / 10 + LEAVE_AFTER_S);
    ck_assert(agent.joins == 0 && agent.initials == 1);
}

CASE("R4: stored");

TEST(old_row_does_not_undo_a_stored_event_that_was_just_published)
{
    SAY(NAME_ONLINE, .for_s = 10);
    run(1);
    agent.publisher.is_acked = false;
    run(100);
    restart(false);
    expect_leave_after(4);
    receive_old_row(NAME_ONLINE);
    ck_assert_int_eq(agent.memory[0].row.state, NAME_OFFLINE);
}

CASE("R4: hooks");

TEST(hooks_get_no_old_leave_of_a_station_that_has_just_reported)
{
    SAY(NAME_ONLINE, .for_s = 600);
    receive_old_row(NAME_OFFLINE);
    run(1);
    ck_assert(agent.joins == 1 && agent.initials == 0);
}

CASE("R5: unknown");

TEST(retained_will_of_an_unknown_name_counts_at_once)
{
    WILL(.is_old = true, .for_s = 300);
    SAY(NAME_ONLINE, .is_old = true, .is_telemetry = true, .for_s = 300);
    run(1);
    ck_assert(agent.leaves == 1 && agent.joins == 0);
}

CASE("R17: earlier");

// A retained will, a live will, retained telemetry and a report each introduce the name.
TEST(only_a_name_that_was_never_heard_has_left_earlier, .loops = 4)
{
    const bool is_old = _i % 2 == 0;
    if (_i < 2) {
        WILL(.is_old = is_old);
    } else {
        SAY(NAME_ONLINE, .is_old = is_old, .is_telemetry = true, .for_s = 10);
    }
    run(200);
    ck_assert_int_eq(agent.leaves, 1);
    ck_assert_int_eq(row_has_left_earlier(&agent.memory[0].row), is_old);
}

CASE("R9: forgetting");

TEST(forgetting_an_online_name_is_a_leave_but_no_absence)
{
    SAY(NAME_ONLINE, .for_s = 0);
    run(10);
    station_publisher_forget(&agent.publisher, agent.memory);
    run(10);
    ck_assert(agent.leaves == 1 && agent.memory[0].row.absences[0].left_ms == 0);
}

CASE("R5: word");

TEST(retained_word_counts_if_it_differs)
{
    SAY(NAME_ONLINE, .is_old = true);
    run(1);
    restart(true);
    WILL(.is_old = true);
    expect_leave_after(5 * LEAVE_AFTER_S);
    restart(true);
    SAY(NAME_ONLINE, .is_old = true);
    run(10);
    ck_assert_int_eq(agent.joins, 2);
}

CASE("R5: same will");

TEST(retained_will_counts_as_soon_if_it_was_pending)
{
    SAY(NAME_ONLINE, .for_s = 0);
    run(1);
    WILL(.for_s = 0);
    restart(true);
    WILL(.is_old = true);
    expect_leave_after(5 * LEAVE_AFTER_S);
}

CASE("R5: telemetry");

TEST(retained_will_does_not_count_again_after_telemetry)
{
    WILL(.for_s = 0);
    expect_leave_after(LEAVE_AFTER_S);
    SAY(NAME_ONLINE, .is_telemetry = true);
    run(5);
    restart(true);
    WILL(.is_old = true);
    run(10 * LEAVE_AFTER_S);
    ck_assert(agent.joins == 1 && agent.leaves == 1);
}

CASE("R5: ended");

TEST(retained_word_revives_no_expired_or_forgotten_name)
{
    for (uint32_t for_s = 0; for_s <= 10; for_s += 10) {
        SAY(NAME_ONLINE, .for_s = for_s);
        run(100);
        if (for_s == 0) {
            station_publisher_forget(&agent.publisher, agent.memory);
        }
        restart(true);
        SAY(NAME_ONLINE, .is_old = true);
        run(10);
        ck_assert(!name_is_joined(agent.memory[0].row.state) && agent.leaves == agent.joins);
    }
}

CASE("R5: bridge");

TEST(replay_of_a_bridge_revives_nothing_in_either_order)
{
    WILL(.is_old = true, .for_s = 300);
    run(5);
    WILL(.for_s = 300);
    run(0.5);
    SAY(NAME_ONLINE, .is_telemetry = true, .for_s = 300);
    run(5);
    SAY(NAME_ONLINE, .is_telemetry = true, .for_s = 300);
    run(0.5);
    WILL(.for_s = 300);
    run(5);
    ck_assert_int_eq(agent.joins, 0);
    SAY(NAME_ONLINE, .is_telemetry = true, .for_s = 300);
    run(2);
    ck_assert_int_eq(agent.joins, 1);
}

CASE("R7: due time");

TEST(sleeper_keeps_its_due_time)
{
    SAY(NAME_ASLEEP, .for_s = 1000);
    for (int i = 0; i < 5; i++) {
        run(90);
        restart(true);
    }
    expect_leave_after(500 + LEAVE_AFTER_S);
}

CASE("R5: sleep");

TEST(word_of_sleep_keeps_the_timeout_of_the_readings)
{
    SAY(NAME_ONLINE, .is_telemetry = true, .for_s = 1000);
    SAY(NAME_ASLEEP, .keeps_timeout = true);
    expect_leave_after(2200 + LEAVE_AFTER_S);
}

CASE("R7: last sleep");

TEST(station_may_have_fallen_asleep_unheard)
{
    SAY(NAME_ONLINE, .for_s = 10);
    run(20);
    SAY(NAME_ASLEEP, .for_s = 1000);
    SAY(NAME_ONLINE, .for_s = 10);
    run(5);
    restart(false);
    ck_assert_int_eq(agent.memory[0].observed.seen_ms, 0);
    expect_leave_after(1125 + LEAVE_AFTER_S);
}

CASE("R7: one absence");

static void work_sleep_and_wake(void)
{
    SAY(NAME_ONLINE, .for_s = 1100);
    run(2000);
    SAY(NAME_ASLEEP, .for_s = 1000);
    run(900);
    SAY(NAME_ONLINE, .for_s = 110);
    run(5);
    restart(true);
}

TEST(one_planned_absence_delays_no_later_leave)
{
    work_sleep_and_wake();
    expect_leave_after(120 + 242 + LEAVE_AFTER_S);
}

CASE("R7: second sleep");

TEST(second_sleep_is_regular_however_long_the_station_was_awake)
{
    work_sleep_and_wake();
    work_sleep_and_wake();
    expect_leave_after(1125 + LEAVE_AFTER_S);
}

CASE("R7: session");

TEST(will_of_another_session_waits_for_the_promise)
{
    SAY(NAME_ONLINE, .for_s = 110, .session = 2);
    run(5);
    restart(true);
    SAY(NAME_OFFLINE, NAME_LOST, .session = 1);
    expect_leave_after(120 + LEAVE_AFTER_S);
}

CASE("R20: late report");

// A digit is a report of that session, a letter the will of session 1 (a) or 2 (b), and a dot a
// second. Returns whether the name has counted as a duplicate at any time.
static bool play_sessions(const char *story)
{
    bool was_duplicate = false;
    for (; *story != '\0'; story++) {
        if (*story == '.') {
            run(1);
        } else if (*story >= 'a') {
            SAY(NAME_OFFLINE, NAME_LOST, .session = (uint32_t)(*story - 'a' + 1));
        } else {
            SAY(NAME_ONLINE, .for_s = 110, .session = (uint32_t)(*story - '0'));
        }
        was_duplicate |= station_is_duplicate(agent.memory, agent.now_ns);
    }
    return was_duplicate;
}

TEST(late_report_and_will_make_no_clone_and_no_leave)
{
    static const char *const stories[] = {"1.2.1a",  "1.2.11...a", "1.2.1.2.a", "2.1a.2",
                                          "2.1.2.a", "3.1.2.1a",   "2.1a"};
    for (size_t i = 0; i < sizeof stories / sizeof *stories; i++) {
        set_up();
        ck_assert_msg(!play_sessions(stories[i]) && !play_sessions(".........."), "%s", stories[i]);
        run(2 * LEAVE_AFTER_S);
        ck_assert_int_eq(agent.leaves, 0);
        play_sessions("b");
        expect_leave_after(LEAVE_AFTER_S);
    }
}

CASE("R20: clones");

TEST(sessions_that_alternate_without_a_will_are_clones)
{
    ck_assert(play_sessions("1.2.1......"));
    play_sessions("2.1.ab");
    run(2 * LEAVE_AFTER_S);
    ck_assert(agent.leaves == 0 && station_is_duplicate(agent.memory, agent.now_ns));
}

CASE("R1: stall");

// The agent runs, and its probes stay on their way. Returns the first of them.
static int64_t run_without_echoes(int seconds)
{
    const int64_t before_ns = agent.probe_ns;
    int64_t first_ns = 0;
    for (int i = 0; i < 10 * seconds; i++) {
        agent.now_ns += 100 * NS_PER_MS;
        agent.stations.now = now();
        station_publisher_run(&agent.publisher);
        if (first_ns == 0 && agent.probe_ns != before_ns) {
            first_ns = agent.probe_ns;
        }
    }
    return first_ns;
}

static void join_and_lose(void)
{
    SAY(NAME_ONLINE, .for_s = 110);
    run(5);
    WILL(.for_s = 0);
    run(10);
}

TEST(will_outlasts_a_stall)
{
    join_and_lose();
    agent.now_ns += 100 * NS_PER_S;
    expect_leave_after(LEAVE_AFTER_S - 10);
}

CASE("R1: late probe");

TEST(late_probe_ends_no_will_that_an_unread_report_cancels)
{
    agent.stations.leave_after_ns = 0;
    SAY(NAME_ONLINE, .for_s = 110);
    run(5);
    const int64_t probe_ns = run_without_echoes(20);
    WILL(.for_s = 0);
    station_publisher_echo(&agent.publisher, probe_ns);
    ck_assert_int_eq(agent.memory[0].observed.state, NAME_ONLINE);
}

CASE("R1: dropped");

TEST(dropped_messages_cancel_a_will)
{
    enum { OVERRUN, PROBE_LOST_IN_STALL, PROBE_LOST_IN_BACKLOG, KINDS };
    for (int kind = 0; kind < KINDS; kind++) {
        set_up();
        join_and_lose();
        agent.publisher.has_missed = kind == OVERRUN;
        agent.publisher.is_behind = kind == PROBE_LOST_IN_BACKLOG;
        run_without_echoes(kind == OVERRUN ? 1 : 10);
        agent.publisher.is_behind = false;
        expect_leave_after(120 + 242 + LEAVE_AFTER_S);
    }
}

CASE("R1: backlog");

TEST(backlog_delays_no_join_and_cancels_no_will)
{
    join_and_lose();
    agent.publisher.is_behind = true;
    station_register_receive(&agent.stations, "y", &(struct station_message){.state = NAME_ONLINE});
    agent.publisher.is_acked = false;
    pace_wait(&agent.publisher.events.pace, agent.now_ns);
    const int64_t probe_ns = run_without_echoes(60);
    ck_assert(agent.publisher.publishes && !station_publisher_is_stuck(&agent.publisher));
    agent.publisher.is_acked = true;
    run_without_echoes(1);
    ck_assert(agent.joins == 2 && agent.leaves == 0);
    agent.publisher.is_behind = false;
    station_publisher_echo(&agent.publisher, probe_ns);
    run(2);
    ck_assert_int_eq(agent.leaves, 1);
}

CASE("R8: identifier");

TEST(same_file_and_clock_give_another_identifier)
{
    SAY(NAME_ONLINE, .for_s = 10);
    run(1);
    const uint64_t first = agent.id;
    set_up();
    SAY(NAME_ONLINE, .for_s = 10);
    run(1);
    ck_assert(agent.joins == 1 && agent.id != first);
}

CASE("R4: overdue report");

// Another publisher's leave arrives this long after a report for 100 s, and then the broker
// restarts. Returns the number of joins that follow without a further report.
static int count_joins_after_leave(double silent_s)
{
    const struct station_message message = {.state = NAME_ONLINE, .for_s = 100};
    struct register_entry *entry = station_register_receive(&agent.stations, "x", &message);
    run(silent_s);
    ck_assert_int_eq(entry->row.state, NAME_ONLINE);
    struct register_row row = entry->row;
    row.state = NAME_OFFLINE;
    row.reason = NAME_EXPIRED;
    row.serial = row.event_ms = row.since_ms = now().ms;
    station_publisher_merge(&agent.publisher, entry, &(struct station_header){.publishes = true},
                            &row, &(struct shared_timeout){0});
    agent.joins = 0;
    station_publisher_connect(&agent.publisher, false);
    station_publisher_connect(&agent.publisher, true);
    run(30);
    return agent.joins;
}

TEST(leave_just_before_the_own_timeout_is_accepted)
{
    ck_assert_int_eq(count_joins_after_leave(220 + LEAVE_AFTER_S - 0.1), 0);
}

CASE("R4: valid report");

TEST(leave_despite_a_valid_report_is_corrected)
{
    ck_assert_int_eq(count_joins_after_leave(200), 1);
}

CASE("R8: sleeper");

TEST(row_of_a_sleeper_keeps_the_identifier_of_its_join)
{
    work_sleep_and_wake();
    ck_assert_uint_eq(station_event_id(agent.memory), agent.id);
}

CASE("R10: state topic");

TEST(restless_sleeper_changes_its_state_every_two_seconds)
{
    for (int i = 0; i < 200; i++) {
        SAY(NAME_ASLEEP, .for_s = 60);
        run(0.1);
    }
    ck_assert_int_eq(agent.states, 10);
    SAY(NAME_ONLINE, .for_s = 60);
    run(2.1);
    ck_assert_int_eq(agent.memory[0].row.state, NAME_ONLINE);
}

CASE("R12: pace");

TEST(failure_halves_the_batch_and_doubles_the_pause)
{
    struct pace pace = {.next_ns = NS_PER_S};
    for (int failures = 1; failures < 12; failures++) {
        const int64_t now_ns = pace.next_ns;
        pace_send(&pace, false, now_ns);
        pace_settle(&pace, 100, now_ns);
        ck_assert_int_eq(pace_size(&pace, 100), failures < 7 ? 100 >> failures : 1);
        ck_assert_int_eq((pace.next_ns - now_ns) / NS_PER_MS, failures < 8 ? 20 << failures : 5000);
        ck_assert(pace_is_stuck(&pace, now_ns) == (now_ns >= 11 * NS_PER_S));
    }
    for (int second = 100; second < 110; second++) {
        pace_send(&pace, true, second * NS_PER_S);
        pace_settle(&pace, 100, second * NS_PER_S);
    }
    ck_assert(pace_size(&pace, 100) == 100 && !pace_is_stuck(&pace, 200 * NS_PER_S));
}

CASE("R12: state topics");

enum { CROWD = 2000 };

// Starts the agent again with a larger register, to which CROWD stations report at once.
static struct name_register *open_crowd(void)
{
    static struct register_entry memory[2 * CROWD];
    struct name_register *names = &agent.stations.names;
    ck_assert_uint_le(register_size(CROWD), sizeof memory);
    memset(memory, 0, sizeof memory);
    open_agent();
    register_init(names, memory, CROWD, 0, names->ops, NULL);
    agent.publisher.is_new = true;
    station_publisher_connect(&agent.publisher, true);
    run(10);
    for (int i = 0; i < CROWD; i++) {
        char name[16];
        snprintf(name, sizeof name, "s%d", i);
        station_register_receive(&agent.stations, name,
                                 &(struct station_message){.state = NAME_ONLINE, .for_s = 600});
    }
    return names;
}

// Runs the publisher each millisecond, and returns the number of state topics that it has written.
static int count_states(int ms)
{
    const int before = agent.states;
    for (int i = 0; i < ms; i++) {
        agent.now_ns += NS_PER_MS;
        agent.stations.now = now();
        station_publisher_run(&agent.publisher);
        station_publisher_echo(&agent.publisher, agent.probe_ns);
    }
    return agent.states - before;
}

TEST(states_of_a_crowd_stay_below_1000_a_second_and_delay_no_event)
{
    open_crowd();
    ck_assert_int_le(count_states(500), 400);
    ck_assert_int_eq(agent.joins, CROWD);
    ck_assert_int_eq(count_states(1000), 800);
    count_states(2000);
    ck_assert_int_eq(agent.states, CROWD);
}

// Like the writer of the members' states, this loop has no pause of its own.
static int write_states_for_a_second(struct name_register *names)
{
    const int before = agent.states;
    for (int ms = 0; ms < 1000; ms++, agent.now_ns += NS_PER_MS) {
        state_topics_settle(names, agent.now_ns);
        state_topics_write(names, agent.now_ns);
    }
    return agent.states - before;
}

TEST(changes_and_repeats_have_one_limit_and_a_loss_keeps_its_own_rate, .loops = 2)
{
    struct name_register *names = open_crowd();
    count_states(4000);
    FOR_ENTRIES (entry, names) {
        register_mark_pending(names, entry, _i == 0 ? PENDING_STATE : PENDING_STATE_REPEAT);
    }
    ck_assert_int_eq(write_states_for_a_second(names), 800);

    state_topics_write(names, agent.now_ns);
    pace_lose(&names->states.pace, agent.now_ns);
    const int after_loss = write_states_for_a_second(names);
    ck_assert(after_loss > 60 && after_loss <= 75);
}

// A whole group stops at once, so the writer learns of the others' leaves just before its own end.
TEST(stopping_writer_does_not_wait_for_the_limit)
{
    struct name_register *names = open_crowd();
    count_states(4000);
    int marked = 0;
    FOR_ENTRIES (entry, names) {
        if (marked++ < 60) {
            register_mark_pending(names, entry, PENDING_STATE);
        }
    }
    const int before = agent.states;
    state_topics_write(names, agent.now_ns);
    state_topics_settle(names, agent.now_ns);
    ck_assert_int_lt(agent.states - before, 60);

    state_topics_write_last(names, agent.now_ns + 5 * NS_PER_MS);
    ck_assert_int_eq(agent.states - before, 60);
}

CASE("R14: stuck states");

// The repeat of a refused state waits behind all changes, which here take more than 10 s. So a
// refusal of any other state counts too, unless it belongs to the same burst.
TEST(state_is_stuck_only_after_a_later_refusal, .loops = 2)
{
    struct name_register *names = open_crowd();
    struct register_entry *refused = register_find(names, "s0");
    count_states(4000);
    state_topics_refuse(names, refused, agent.now_ns);
    state_topics_refuse(names, register_find(names, "s2"), agent.now_ns);
    for (int second = 0; second < 11; second++) {
        FOR_ENTRIES (entry, names) {
            if (entry != refused) {
                register_mark_pending(names, entry, PENDING_STATE);
            }
        }
        write_states_for_a_second(names);
    }
    ck_assert(register_is_pending(names, refused, PENDING_STATE_REPEAT));
    ck_assert(!state_topics_are_stuck(names, agent.now_ns));

    state_topics_refuse(names, _i == 0 ? refused : register_find(names, "s1"), agent.now_ns);
    ck_assert(state_topics_are_stuck(names, agent.now_ns));
}

CASE("R13: stuck events");

TEST(refused_events_stop_neither_rows_nor_states)
{
    agent.refuses_events = true;
    SAY(NAME_ONLINE, .for_s = 10);
    run(12);
    ck_assert_int_eq(agent.states, 1);
    run(42);
    ck_assert(agent.memory[0].row.state == NAME_OFFLINE && agent.states == 2);
    agent.refuses_events = false;
    run(6);
    ck_assert(agent.joins == 0 && agent.leaves == 1);
}

CASE("R5: pending will");

TEST(replay_of_a_bridge_cancels_no_pending_will)
{
    SAY(NAME_ONLINE, .for_s = 0);
    run(5);
    WILL(.for_s = 0);
    SAY(NAME_ONLINE, .for_s = 0); // it has only replaced its connection
    run(60);
    ck_assert_int_eq(agent.leaves, 0);
    WILL(.for_s = 0);
    SAY(NAME_ONLINE, .is_telemetry = true);
    expect_leave_after(LEAVE_AFTER_S);
}

CASE("R5: overrun");

TEST(retained_word_counts_after_an_overrun)
{
    WILL(.for_s = 0);
    expect_leave_after(LEAVE_AFTER_S);
    agent.publisher.has_missed = true;
    run(2);
    SAY(NAME_ONLINE, .is_old = true);
    run(1);
    ck_assert_int_eq(agent.joins, 1);
}

CASE("R6: member");

TEST(state_of_a_member_that_has_returned_is_not_repeated)
{
    struct name_register *names = &agent.stations.names;
    struct register_entry *member =
        register_restore(names, "x", &(struct register_row){.state = NAME_OFFLINE}, now());
    register_mark_pending(names, member, PENDING_STATE);
    state_topics_repeat_all(names, agent.now_ns);
    member->observed.state = NAME_ONLINE;
    state_topics_hold_members(names, false, true);
    state_topics_write(names, agent.now_ns);
    ck_assert_int_eq(agent.states, 0);
    member->observed.state = NAME_OFFLINE;
    state_topics_hold_members(names, true, true);
    state_topics_write(names, agent.now_ns);
    ck_assert_int_eq(agent.states, 0);
    state_topics_hold_members(names, false, true);
    state_topics_write(names, agent.now_ns);
    ck_assert_int_eq(agent.states, 1);
}

CASE("R6: broker");

static void restore_backup(void)
{
    restart(false);
    agent.publisher.is_restored = true;
    agent.joins = agent.leaves = agent.states = agent.initials = 0;
}

static void read_state_topic(struct register_row state)
{
    agent.publisher.is_reading_denied = false;
    while (agent.publisher.progress != STATIONS_READ_STATES) {
        run(0.1);
    }
    station_publisher_read(&agent.publisher, "x", &state);
}

TEST(online_of_the_broker_is_corrected_at_once_after_a_recent_leave)
{
    WILL(.is_old = true);
    run(30);
    restart(true);
    read_state_topic((struct register_row){.serial = 1, .state = NAME_ONLINE});
    run(4);
    ck_assert_int_eq(agent.states, 2);
}

TEST(outdated_online_of_the_broker_is_corrected_after_leave_after)
{
    WILL(.is_old = true);
    run(61);
    restart(true);
    read_state_topic((struct register_row){.serial = 1, .state = NAME_ONLINE});
    run(LEAVE_AFTER_S - 1);
    ck_assert_int_eq(agent.states, 1);
    run(4);
    ck_assert_int_eq(agent.states, 2);
}

CASE("R6: restored");

TEST(correction_also_waits_while_a_restored_device_stays_silent)
{
    const struct register_row online = {.serial = 1, .state = NAME_ONLINE};
    WILL(.is_old = true);
    run(1);
    restore_backup();
    struct register_entry *silent =
        register_restore(&agent.stations.names, "silent", &online, now());
    shared_timeout_restore_station(silent, &(struct shared_timeout){0}, false, now());
    station_publisher_connect(&agent.publisher, true);
    run(100);
    ck_assert(silent->station.may_lack_join);
    agent.states = 0;
    station_publisher_connect(&agent.publisher, true);
    read_state_topic(online);
    run(LEAVE_AFTER_S - 1);
    ck_assert_int_eq(agent.states, 1); // of the silent device
    run(4);
    ck_assert_int_eq(agent.states, 2);
}

CASE("R16: alive");

TEST(restored_station_joins_again_with_its_next_report)
{
    SAY(NAME_ONLINE, .for_s = 110);
    run(1);
    const uint64_t first = agent.id;
    restore_backup();
    run(100);
    ck_assert(agent.joins == 0 && agent.states == 0);
    SAY(NAME_ONLINE, .for_s = 110);
    run(100);
    ck_assert(agent.joins == 1 && agent.states == 1 && agent.initials == 1 && agent.id != first);
}

CASE("R16: dead");

TEST(restored_station_that_is_dead_is_never_called_online)
{
    SAY(NAME_ONLINE, .for_s = 110);
    run(1);
    restore_backup();
    expect_leave_after(120 + 242 + LEAVE_AFTER_S);
    run(200);
    ck_assert(agent.joins == 0 && agent.states == 1 && agent.initials == 0);
}

CASE("R16: sleeper");

TEST(restored_sleeper_gets_its_state_before_it_wakes)
{
    SAY(NAME_ASLEEP, .for_s = DAY_S);
    run(1);
    restore_backup();
    run(250);
    station_publisher_connect(&agent.publisher, true);
    run(250);
    ck_assert(agent.joins == 0 && agent.states == 1);
    SAY(NAME_ASLEEP, .for_s = DAY_S);
    run(2);
    ck_assert_int_eq(agent.joins, 1);
}

CASE("R16: confirmed");

TEST(restored_row_that_the_broker_confirms_is_not_repeated)
{
    SAY(NAME_ONLINE, .for_s = 110);
    run(1);
    restore_backup();
    read_state_topic(agent.memory[0].row);
    SAY(NAME_ONLINE, .for_s = 110);
    run(100);
    ck_assert(agent.joins == 0 && agent.states == 0 && agent.initials == 0);
}

CASE("R16: new agent");

TEST(new_agent_announces_an_offline_state_after_two_missed_reports)
{
    station_publisher_connect(&agent.publisher, true);
    read_state_topic((struct register_row){.serial = 1, .state = NAME_OFFLINE, .for_s = 110});
    run(218);
    ck_assert(agent.memory[0].row.state == NAME_OFFLINE && agent.initials == 0);
    run(6);
    ck_assert(agent.initials == 1 && agent.leaves == 0);
}

CASE("R3: large table");

TEST(each_name_of_a_large_table_expires_at_its_time)
{
    enum { COUNT = 3 * STATION_SLICES, SPREAD_S = 7 };
    struct name_register *names = &agent.stations.names;
    register_init(names, calloc(1, register_size(COUNT)), COUNT, 0, names->ops, NULL);
    names->is_writer = true;
    for (uint32_t i = 0; i < COUNT; i++) {
        char name[16];
        snprintf(name, sizeof name, "%u", (unsigned)i);
        const struct station_message sleep = {NAME_ASLEEP, .for_s = 1 + i % SPREAD_S};
        station_register_receive(&agent.stations, name, &sleep);
    }
    for (uint32_t second = 0; second <= SPREAD_S; second++) {
        names->heard_ns = agent.now_ns + (LEAVE_AFTER_S + second) * NS_PER_S;
        station_register_expire(&agent.stations);
        FOR_ENTRIES (entry, names) {
            if ((entry->observed.state == NAME_OFFLINE) != (entry->observed.for_s <= second)) {
                ck_abort_msg("%s is wrong after %u s", entry->name, (unsigned)second);
            }
        }
    }
    free(names->entries);
}

CASE("changes");

TEST(search_for_changes_skips_most_of_a_large_table)
{
    enum { COUNT = 3000, CHANGED = 2000 };
    struct name_register *names = &agent.stations.names;
    register_init(names, calloc(1, register_size(COUNT)), COUNT, 0, names->ops, NULL);
    for (unsigned i = 0; i < COUNT; i++) {
        char name[16];
        snprintf(name, sizeof name, "%u", i);
        register_touch(names, register_add(names, name));
    }
    const uint64_t version = names->version;
    ck_assert_uint_eq(register_skip_unchanged(names, 0, version), COUNT);
    register_touch(names, &names->entries[CHANGED]);
    const uint32_t next = register_skip_unchanged(names, 0, version);
    ck_assert(next > COUNT / 2 && next <= CHANGED);
    ck_assert_uint_eq(register_skip_unchanged(names, CHANGED, version), CHANGED);
    free(names->entries);
}

CASE("R18: retained");

// Returns the absence of a device that has left, whose agent restarts, and that then shows itself.
static const struct absence *return_after_restart(int pause_s, struct station_message evidence)
{
    SAY(NAME_ONLINE, .for_s = evidence.for_s);
    run(1);
    WILL(.for_s = evidence.for_s);
    expect_leave_after(LEAVE_AFTER_S);
    restart(true);
    run(pause_s);
    station_register_receive(&agent.stations, "x", &evidence);
    SAY(NAME_ONLINE, .for_s = evidence.for_s);
    run(10);
    ck_assert_int_eq(agent.memory[0].row.state, NAME_ONLINE);
    ck_assert(!agent.memory[0].row.absences[0].is_open);
    return agent.memory[0].row.absences;
}

static void expect_unknown_return(const struct absence *absence)
{
    ck_assert_int_eq(absence->joined_ms, 0);
    ck_assert_int_eq(absence->missing_ms, 0);
    ck_assert_uint_eq(agent.memory[0].row.absent_s, 0);
}

TEST(retained_word_dates_no_return)
{
    expect_unknown_return(
        return_after_restart(0, (struct station_message){NAME_ONLINE, .is_old = true}));
}

CASE("R18: later report");

TEST(later_report_of_a_connection_dates_no_return)
{
    expect_unknown_return(return_after_restart(
        50, (struct station_message){NAME_ONLINE, .for_s = 60, .is_later = true}));
}

CASE("R18: first report");

TEST(first_report_of_a_connection_dates_the_return)
{
    const struct absence *absence =
        return_after_restart(50, (struct station_message){NAME_ONLINE, .for_s = 60});
    ck_assert_int_eq(absence->missing_ms / MS_PER_S, 2 + 10 + 50);
    ck_assert_uint_eq(absence->absent_s, LEAVE_AFTER_S + 2 + 10 + 50);
}

CASE("R18: silence");

TEST(any_report_dates_the_return_after_two_silent_periods)
{
    const struct absence *absence = return_after_restart(
        150, (struct station_message){NAME_ONLINE, .for_s = 60, .is_later = true});
    ck_assert_uint_eq(absence->absent_s, LEAVE_AFTER_S + 2 + 10 + 150);
}

CASE("R18: no interruption");

TEST(any_report_dates_a_return_without_an_interruption)
{
    SAY(NAME_ONLINE, .for_s = 600);
    run(1);
    WILL(.for_s = 600);
    run(100);
    SAY(NAME_ONLINE, .for_s = 600, .is_later = true);
    run(1);
    ck_assert_uint_eq(agent.memory[0].row.absent_s, 100);
}

CASE("R18: another's leave");

// Returns the absence that a later report ends, when another agent has made its leave.
static const struct absence *return_after_foreign_leave(bool is_interrupted)
{
    SAY(NAME_ONLINE, .for_s = 600);
    run(1);
    WILL(.for_s = 600);
    run(1);

    struct register_row row = agent.memory[0].row;
    row.serial++;
    row.state = NAME_OFFLINE;
    row.reason = NAME_LOST;
    row.since_ms = row.event_ms = now().ms;
    row.absences[0] = (struct absence){.left_ms = now().ms, .reason = NAME_LOST, .is_open = true};
    station_publisher_merge(&agent.publisher, &agent.memory[0],
                            &(struct station_header){.publishes = true}, &row,
                            &(struct shared_timeout){0});
    run(50);
    ck_assert(!agent.memory[0].has_made_leave);
    if (is_interrupted) {
        station_register_grant_grace(&agent.stations, NS_PER_S, true);
    }

    run(50);
    SAY(NAME_ONLINE, .for_s = 600, .is_later = true);
    run(1);
    ck_assert_int_eq(agent.memory[0].row.state, NAME_ONLINE);
    return agent.memory[0].row.absences;
}

TEST(agent_that_has_heard_the_will_dates_the_return)
{
    ck_assert_int_eq(return_after_foreign_leave(false)->missing_ms / MS_PER_S, 100);
}

TEST(interruption_after_the_will_leaves_the_return_undated)
{
    expect_unknown_return(return_after_foreign_leave(true));
}

CASE("R7: shared timeout");

TEST(shared_timeout_is_at_most_a_grace)
{
    const struct register_row row = {.serial = 1, .state = NAME_ONLINE, .for_s = 110};
    const struct shared_timeout timeout = {
        .observed = {.state = NAME_ONLINE, .reason = NAME_EXPIRED, .for_s = 110},
        .left_ms = DAY_S * MS_PER_S};
    station_publisher_merge(&agent.publisher, station_publisher_admit(&agent.publisher, "x", &row),
                            &(struct station_header){.is_old = true}, &row, &timeout);
    expect_leave_after(120 + 242 + LEAVE_AFTER_S);
}
