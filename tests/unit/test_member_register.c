// SPDX-License-Identifier: MIT
// The rules of doc/protocol/presence.md for the register of one agent, "m", which runs only at the
// deadlines that it returns. The tests play the engine, the broker and the other agents; "x" is the
// member under test. test_member_rows.c has several real agents.

#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/flush_rule.h"
#include "presence/members/member_register.h"
#include "presence/members/member_row.h"
#include "presence/shared_timeout.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define ROWS(table) ((int)(sizeof(table) / sizeof *(table)))
#define EPOCH_MS INT64_C(1798581600000)

// Times are in milliseconds.
enum { GAP = 1000, TIMEOUT = 10 * GAP, LEAVE_AFTER = 20 * GAP, NEVER = -1 };
enum { NAMES = 32, TELL_BYTES = 300, PUBLISHER = TRAIT_ROWS | TRAIT_TOPIC };

// The format of a message.
enum { FLAGS_AT = 7, HEADER_BYTES = 8, DIGEST_BYTES = 64, HAS_MORE = 1 };
enum { ROW, REQUEST, RESPONSE, ITEM_TYPES };

static struct member_register agent;
static struct member_facts *const facts = &agent.facts;

static struct {
    struct register_entry memory[NAMES + 2];
    int64_t now_ns, due_ns, polled_ns;
    int64_t back_by_ns; // the end of the sleep of "x"
    bool holds_acks;    // the broker acknowledges no request
} world;

struct events {
    int count;
    char text[128]; // such as "+x:new -x:lost "
    struct change last;
};

// What the agent has done since clear().
static struct {
    struct events emitted, published;
    int requests, messages, items[ITEM_TYPES], rows_of_x;
    uint64_t claim_before_event; // in the last row of "x" that was sent before the last event
    struct member_tell message;  // each of these three is the last one
    struct wire_row row_of_x;
    uint8_t digest[DIGEST_BYTES];
} seen;

// --- Effects -------------------------------------------------------------------------------------

static void note(struct events *events, const struct change *change)
{
    const size_t len = strlen(events->text);
    snprintf(events->text + len, sizeof events->text - len, "%c%.8s:%s ",
             change->is_join ? '+' : '-', change->member, name_reason_text(change->reason));
    events->last = *change;
    events->count++;
}

static void emit(void *context, const struct change *change)
{
    (void)context;
    note(&seen.emitted, change);
}

static void publish(void *context, const struct change *change)
{
    (void)context;
    note(&seen.published, change);
    seen.claim_before_event = seen.row_of_x.row.topic.claim.id;
}

static void request_ack(void *context)
{
    (void)context;
    seen.requests++;
}

static void tell(void *context, const uint8_t *message, size_t len)
{
    (void)context;
    ck_assert(len >= HEADER_BYTES && len <= TELL_BYTES && memcmp(message, "rows:", 5) == 0);
    seen.messages++;
    seen.message.len = len;
    memcpy(seen.message.bytes, message, len);

    for (const uint8_t *item = message + HEADER_BYTES; item < message + len; item += 2 + item[1]) {
        struct wire_row wire;
        ck_assert(item[0] < ITEM_TYPES && item + 2 + item[1] <= message + len);
        ck_assert(item[0] == ROW ? member_row_decode(item + 2, item[1], &wire)
                                 : item[1] == DIGEST_BYTES);
        seen.items[item[0]]++;
        if (item[0] != ROW) {
            memcpy(seen.digest, item + 2, DIGEST_BYTES);
        } else if (strcmp(wire.name, "x") == 0) {
            seen.rows_of_x++;
            seen.row_of_x = wire;
        }
    }
}

static void drop(void *context, struct register_entry *entry)
{
    (void)context;
    (void)entry;
}

static void clear(void)
{
    memset(&seen, 0, sizeof seen);
}

// --- Time and the engine -------------------------------------------------------------------------

static int64_t now_ms(void)
{
    return EPOCH_MS + world.now_ns / NS_PER_MS;
}

static void step(struct member_input input)
{
    facts->now = (struct register_time){world.now_ns, now_ms()};
    if (!world.holds_acks) {
        facts->acked_request_ns = world.now_ns;
    }
    world.due_ns = member_register_step(&agent, &input);
}

static void poll_engine(void)
{
    world.polled_ns = world.now_ns;
    FOR_ENTRIES (entry, &agent.names) {
        const bool is_x = strcmp(entry->name, "x") == 0;
        if (entry->observed.is_present) {
            step((struct member_input){MEMBER_INPUT_STATUS, entry->name, .heard_ns = world.now_ns,
                                       .back_by_ns = is_x ? world.back_by_ns : 0});
        }
    }
}

// Runs for at most `limit`, and returns the time after which the counter has changed, or NEVER.
static int run_until(const int *counter, int limit)
{
    const int64_t start_ns = world.now_ns, end_ns = start_ns + limit * NS_PER_MS;
    const int before = *counter;
    while (*counter == before && world.due_ns <= end_ns) {
        world.now_ns = MAX(world.now_ns, world.due_ns);
        if (world.now_ns >= world.polled_ns + facts->gap_ns) {
            poll_engine();
        }
        step((struct member_input){.type = MEMBER_INPUT_TIMER});
        if (world.due_ns <= world.now_ns) {
            ck_abort_msg("the agent spins");
        }
    }
    if (*counter != before) {
        return (int)((world.now_ns - start_ns) / NS_PER_MS);
    }
    world.now_ns = end_ns;
    return NEVER;
}

static int wait_for(const int *counter)
{
    return run_until(counter, 10 * TIMEOUT);
}

static void run(int time)
{
    run_until(&(int){0}, time);
}

static bool is_join(enum name_reason reason)
{
    return reason == NAME_NEW || reason == NAME_RETURNED;
}

static void see(const char *name, enum name_reason reason)
{
    step((struct member_input){is_join(reason) ? MEMBER_INPUT_JOIN : MEMBER_INPUT_LEAVE, name,
                               .reason = reason});
}

static void set_link(bool is_up)
{
    facts->is_linked = facts->is_connected = is_up;
    step((struct member_input){.type = MEMBER_INPUT_OUTAGE});
}

static void reconnect_after(int outage)
{
    set_link(false);
    run(outage);
    set_link(true);
}

static struct register_entry *entry_of(const char *name)
{
    struct register_entry *entry = register_find(&agent.names, name);
    ck_assert_ptr_nonnull(entry);
    return entry;
}

static void set_up(void)
{
    static const struct register_ops register_ops = {.drop = drop};
    static const struct member_register_ops ops = {emit, request_ack, tell, publish};
    memset(&world, 0, sizeof world);
    world.now_ns = NS_PER_MINUTE;
    clear();
    agent = (struct member_register){.ops = &ops};
    *facts = (struct member_facts){.gap_ns = GAP * NS_PER_MS,
                                   .self = "m",
                                   .members = 1,
                                   .tell_max = TELL_BYTES,
                                   .is_linked = true,
                                   .is_ordered = true,
                                   .is_stored = true,
                                   .has_topic = true,
                                   .is_connected = true,
                                   .is_acked = true,
                                   .timeout_ns = TIMEOUT * NS_PER_MS,
                                   .forget_ns = REGISTER_NEVER};
    ck_assert(register_size(NAMES) <= sizeof world.memory);
    register_init(&agent.names, world.memory, NAMES, 0, &register_ops, NULL);
}

// Lets "m" and "x" join, and runs until all is quiet, at no round time.
static void settle(void)
{
    see("m", NAME_NEW);
    see("x", NAME_NEW);
    run(2 * TIMEOUT + 123);
    clear();
}

// --- The other agents ----------------------------------------------------------------------------

static void receive(const char *sender, unsigned traits, int flags, int type, const uint8_t *bytes,
                    size_t len)
{
    uint8_t message[TELL_BYTES] = {'r',
                                   'o',
                                   'w',
                                   's',
                                   ':',
                                   (uint8_t)(traits >> 8),
                                   (uint8_t)traits,
                                   (uint8_t)flags,
                                   (uint8_t)type,
                                   (uint8_t)len};
    memcpy(message + HEADER_BYTES + 2, bytes, len);
    step((struct member_input){MEMBER_INPUT_TELL, sender, .message = message,
                               .len = HEADER_BYTES + 2 + len});
}

static void receive_row(struct wire_row wire)
{
    uint8_t bytes[WIRE_ROW_MAX_BYTES];
    receive("z", TRAIT_ROWS, 0, ROW, bytes, member_row_encode(&wire, bytes));
}

// Returns the row of another agent that has just observed a change.
static struct wire_row changed(const char *name, enum name_reason reason)
{
    const struct register_entry *entry = register_find(&agent.names, name);
    struct wire_row wire = {.is_confirmed = true};
    snprintf(wire.name, sizeof wire.name, "%s", name);
    if (entry != NULL) {
        wire.row = entry->row;
    }
    wire.row.expired_serial = is_join(reason) ? 0 : wire.row.serial;
    wire.row.serial = wire.row.since_ms = wire.row.seen_ms = now_ms();
    wire.row.state = is_join(reason) ? NAME_ONLINE : NAME_OFFLINE;
    wire.row.reason = reason;
    return wire;
}

// Returns that row after the broker has acknowledged the event.
static struct wire_row published(const char *name, enum name_reason reason)
{
    struct wire_row wire = changed(name, reason);
    wire.row.topic = (struct topic_end){now_ms(), now_ms(), wire.row.topic.count + 1,
                                        .is_join = is_join(reason)};
    return wire;
}

// Adds an agent whose join is on the topic.
static void add_agent(const char *name, unsigned traits)
{
    struct wire_row wire = published(name, NAME_NEW);
    wire.row.traits = (uint16_t)traits;
    see(name, NAME_NEW);
    receive_row(wire);
    run(GAP);
    clear();
}

static void restore(struct wire_row wire)
{
    register_restore(&agent.names, wire.name, &wire.row,
                     (struct register_time){world.now_ns, now_ms()});
    member_register_resume(&agent);
}

FIXTURE(.set_up = set_up, .timeout_s = TEST_NO_TIMEOUT);

// --- R1 to R3: when a member leaves --------------------------------------------------------------

CASE("X1: a member that may be a Python node");

enum { CYCLE = 4 * GAP, RING = 5 };

// Starts the agent with a stored row in which "x" is online.
static void start_without_x(struct python_facts python)
{
    facts->python = python;
    facts->python.cycle_ns = CYCLE * NS_PER_MS;
    restore(published("x", NAME_NEW));
    see("m", NAME_NEW);
}

static const struct {
    struct python_facts python;
    bool seeks;
    int wait;
} python_waits[] = {
    {{0}, true, TIMEOUT},
    {{.full_ring_size = RING}, true, 3 * RING *CYCLE},
    {{.full_ring_size = RING, .awaits_first_turn = true}, true, 8 * RING *CYCLE},
    {{.awaits_first_turn = true}, true, TIMEOUT},
    {{.is_present = true}, true, 120 * CYCLE},
    {{.is_present = true, .is_on_ring = true, .full_ring_size = RING}, false, 120 * CYCLE},
};

TEST(unmet_member_waits_for_its_chance_of_a_turn, .loops = ROWS(python_waits))
{
    start_without_x(python_waits[_i].python);
    ck_assert(member_register_seeks_python(&agent) == python_waits[_i].seeks);
    ck_assert_int_eq(run_until(&seen.emitted.count, 200 * CYCLE), python_waits[_i].wait);
    ck_assert_str_eq(seen.emitted.text, "-x:expired ");
    ck_assert(!member_register_seeks_python(&agent));
}

TEST(program_or_agent_is_not_taken_for_a_python_node, .loops = 2)
{
    static char details[] = "{}";
    start_without_x((struct python_facts){.is_present = true});
    if (_i == 0) {
        entry_of("x")->details = details;
    } else {
        entry_of("x")->row.is_actord = true;
    }
    ck_assert(!member_register_seeks_python(&agent));
    ck_assert_int_eq(wait_for(&seen.emitted.count), TIMEOUT);
}

TEST(member_that_was_met_is_no_longer_sought)
{
    start_without_x((struct python_facts){.is_present = true});
    see("x", NAME_NEW);
    run(2 * TIMEOUT);
    clear();
    see("x", NAME_EXPIRED);
    ck_assert(!member_register_seeks_python(&agent));
    ck_assert_int_eq(wait_for(&seen.emitted.count), 0);
}

// Another agent counts as a Python node until it has introduced itself.
TEST(brief_sign_of_a_python_node_does_not_prolong_the_wait)
{
    start_without_x((struct python_facts){.is_present = true});
    run(GAP);
    facts->python.is_present = false;
    ck_assert_int_eq(wait_for(&seen.emitted.count), TIMEOUT - GAP);
}

TEST(reconnection_does_not_restart_the_wait_for_a_python_node)
{
    start_without_x((struct python_facts){.is_present = true});
    run(100 * CYCLE);
    reconnect_after(CYCLE);
    ck_assert_int_eq(wait_for(&seen.emitted.count), 19 * CYCLE);
}

CASE("R1: interruptions");

TEST(pause_of_over_four_gaps_is_an_interruption, .loops = 2)
{
    settle();
    see("x", NAME_LOST);
    world.now_ns += 4 * facts->gap_ns + _i;
    ck_assert_int_eq(wait_for(&seen.emitted.count), _i * TIMEOUT);
}

// The broker may have lost the list and the rows. The event topic may be on another broker than the
// group, and then fails alone.
TEST(each_kind_of_interruption_repeats_the_list_and_the_digest, .loops = 3)
{
    settle();
    agent.is_list_outdated = false;
    if (_i == 0) {
        reconnect_after(GAP);
    } else if (_i == 1) {
        step((struct member_input){.type = MEMBER_INPUT_OUTAGE});
    } else {
        world.now_ns += 5 * facts->gap_ns;
    }
    ck_assert_int_eq(wait_for(&seen.items[REQUEST]), GAP / 2);
    ck_assert(agent.is_list_outdated);
}

TEST(unheard_member_leaves_at_once_with_the_reason_of_another_agent, .loops = 2)
{
    facts->has_topic = _i;
    restore(published("x", NAME_NEW));
    see("m", NAME_NEW);
    run(GAP);
    receive_row(published("x", NAME_LEFT));
    ck_assert_int_eq(wait_for(&seen.emitted.count), 0);
    ck_assert_str_eq(seen.emitted.text, "-x:left ");
    run(3 * TIMEOUT);
    ck_assert_ptr_null(strstr(seen.published.text, "x:"));
}

TEST(lasting_presence_record_keeps_only_a_name_that_has_never_joined, .loops = 2)
{
    if (_i == 1) {
        restore(published("x", NAME_NEW));
    }
    see("m", NAME_NEW);
    for (int i = 0; i < 3 * TIMEOUT / GAP; i++) {
        step((struct member_input){MEMBER_INPUT_PRESENCE_RECORD, .name = "x"});
        run(GAP);
    }
    ck_assert_int_eq(seen.emitted.count, _i);
    run(TIMEOUT);
    ck_assert_str_eq(seen.emitted.text, "-x:expired ");
}

TEST(only_the_member_that_retries_slowly_gets_a_longer_grace_period)
{
    enum { RETRY_S = 50, DISCOVERY = 4 * GAP };
    facts->discovery_ns = DISCOVERY * NS_PER_MS;
    see("y", NAME_NEW);
    settle();
    member_register_set_retry(&agent, entry_of("x"), RETRY_S);
    see("x", NAME_EXPIRED);
    see("y", NAME_EXPIRED);
    reconnect_after(GAP);
    ck_assert_int_eq(wait_for(&seen.emitted.count), TIMEOUT);
    ck_assert_int_eq(wait_for(&seen.emitted.count), RETRY_S * MS_PER_S + DISCOVERY / 2 - TIMEOUT);
    ck_assert_str_eq(seen.emitted.text, "-y:expired -x:expired ");
}

TEST(retry_of_an_unmet_member_comes_from_a_stored_or_received_row, .loops = 2)
{
    enum { RETRY_S = 50 };
    struct wire_row wire = published("x", NAME_NEW);
    wire.row.retry_s = RETRY_S;
    if (_i == 0) {
        restore(wire);
    }
    see("m", NAME_NEW);
    if (_i == 1) {
        receive_row(wire);
    }
    ck_assert_int_ge(wait_for(&seen.emitted.count), RETRY_S * MS_PER_S);
    ck_assert_str_eq(seen.emitted.text, "-x:expired ");
}

CASE("R2: acknowledgement");

static const struct {
    enum name_reason reason;
    int leave_after, absence;
    const char *events;
} returns[] = {
    {NAME_LEFT, 0, 0, "-x:left +x:returned "},
    {NAME_LOST, 0, 0, "-x:lost +x:returned "},
    {NAME_LOST, 100, 99, ""},
    {NAME_LOST, 100, 100, "-x:lost +x:returned "},
    {NAME_EXPIRED, 0, GAP, ""},
    {NAME_LEFT, LEAVE_AFTER, LEAVE_AFTER - 1, ""},
    {NAME_LOST, LEAVE_AFTER, LEAVE_AFTER - 1, ""},
    {NAME_LEFT, LEAVE_AFTER, LEAVE_AFTER, "-x:left +x:returned "},
    {NAME_LOST, LEAVE_AFTER, LEAVE_AFTER, "-x:lost +x:returned "},
};

TEST(return_confirms_a_will_that_is_due_but_no_silence, .loops = ROWS(returns))
{
    facts->has_only_broker = true;
    facts->leave_after_ns = returns[_i].leave_after * NS_PER_MS;
    settle();
    world.holds_acks = true;
    see("x", returns[_i].reason);
    run(returns[_i].absence);
    see("x", NAME_RETURNED);
    world.holds_acks = false;
    run(2 * LEAVE_AFTER);
    ck_assert_str_eq(seen.emitted.text, returns[_i].events);
    ck_assert_str_eq(seen.published.text, returns[_i].events);
}

static const struct {
    bool has_only_broker;
    enum name_reason reason;
    int gap, leave_after, delay;
} leave_delays[] = {
    {true, NAME_LOST, 900, 0, 300},   {true, NAME_LOST, 6000, 0, 1000},
    {true, NAME_LOST, 900, 100, 300}, {true, NAME_LOST, 900, 400, 400},
    {true, NAME_EXPIRED, 900, 0, 0},  {false, NAME_LOST, 900, 0, 0},
};

TEST(will_on_the_only_broker_waits_a_third_of_the_gap, .loops = ROWS(leave_delays))
{
    facts->has_only_broker = leave_delays[_i].has_only_broker;
    facts->gap_ns = leave_delays[_i].gap * NS_PER_MS;
    facts->leave_after_ns = leave_delays[_i].leave_after * NS_PER_MS;
    settle();
    see("x", leave_delays[_i].reason);
    ck_assert_int_eq(wait_for(&seen.emitted.count), leave_delays[_i].delay);
}

static const struct {
    int setting, announced;
    bool is_promised;
    int delay;
} own_delays[] = {
    {0, LEAVE_AFTER, false, LEAVE_AFTER},
    {LEAVE_AFTER, 0, false, 0},
    {LEAVE_AFTER, GAP, false, GAP},
    {LEAVE_AFTER, -1, false, LEAVE_AFTER},
    {GAP, LEAVE_AFTER_MAX_MS + 1, false, GAP},
    {GAP, LEAVE_AFTER, true, LEAVE_AFTER},
    {LEAVE_AFTER, GAP, true, LEAVE_AFTER},
};

TEST(members_own_leave_after_replaces_the_setting_unless_that_is_a_promise,
     .loops = ROWS(own_delays))
{
    facts->leave_after_ns = own_delays[_i].setting * NS_PER_MS;
    facts->is_leave_after_promised = own_delays[_i].is_promised;
    facts->has_only_broker = true;
    settle();
    member_register_set_leave_after(&agent, entry_of("x"), own_delays[_i].announced);
    see("x", NAME_EXPIRED);
    ck_assert_int_eq(wait_for(&seen.emitted.count), own_delays[_i].delay);
}

TEST(longer_setting_counts_without_a_broker_unless_the_member_has_left_gracefully, .loops = 3)
{
    static const enum name_reason reasons[] = {NAME_LEFT, NAME_LOST, NAME_EXPIRED};
    facts->leave_after_ns = LEAVE_AFTER * NS_PER_MS;
    settle();
    member_register_set_leave_after(&agent, entry_of("x"), GAP);
    see("x", reasons[_i]);
    ck_assert_int_eq(wait_for(&seen.emitted.count), reasons[_i] == NAME_LEFT ? GAP : LEAVE_AFTER);
}

TEST(own_leave_after_hides_a_restart_and_lengthens_the_grace_period)
{
    settle();
    member_register_set_leave_after(&agent, entry_of("x"), LEAVE_AFTER);
    see("x", NAME_LEFT);
    run(LEAVE_AFTER - 1);
    see("x", NAME_RETURNED);
    see("x", NAME_LOST);
    reconnect_after(GAP);
    ck_assert_str_eq(seen.emitted.text, "");
    ck_assert_int_eq(wait_for(&seen.emitted.count), TIMEOUT + LEAVE_AFTER);
}

TEST(missed_return_gets_the_members_leave_after)
{
    settle();
    member_register_set_leave_after(&agent, entry_of("x"), LEAVE_AFTER);
    see("x", NAME_LOST);
    run(2 * LEAVE_AFTER);
    receive_row(published("x", NAME_RETURNED));
    clear();
    ck_assert_int_ge(wait_for(&seen.published.count), TIMEOUT + LEAVE_AFTER);
}

TEST(broker_that_answers_after_its_wills_causes_no_leave)
{
    facts->has_only_broker = true;
    settle();
    see("x", NAME_LOST);
    run(100);
    reconnect_after(GAP);
    see("x", NAME_RETURNED);
    run(3 * TIMEOUT);
    ck_assert_str_eq(seen.emitted.text, "");
}

// --- R6 to R18: the rows of one agent ------------------------------------------------------------

CASE("R6: states");

TEST(each_change_outdates_the_state_topic_and_the_list)
{
    static const enum name_state states[] = {NAME_ASLEEP, NAME_ONLINE, NAME_OFFLINE, NAME_ONLINE};
    settle();
    const struct register_entry *x = entry_of("x");
    const int64_t serial = x->row.serial;
    for (int i = 0; i < ROWS(states); i++) {
        run(GAP);
        register_clear_pending(&agent.names, x, PENDING_STATE);
        agent.is_list_outdated = false;
        run(TIMEOUT);
        ck_assert(!agent.is_list_outdated && !register_is_pending(&agent.names, x, PENDING_STATE));

        world.back_by_ns = i == 0 ? world.now_ns + NS_PER_MINUTE - NS_PER_MS : 0;
        poll_engine();
        if (i >= 2) {
            see("x", i == 2 ? NAME_LEFT : NAME_RETURNED);
            run(0);
        }
        ck_assert(agent.is_list_outdated && register_is_pending(&agent.names, x, PENDING_STATE));
        ck_assert(x->row.state == states[i] && x->row.since_ms == now_ms());
        ck_assert_int_eq(x->row.for_s, i == 0 ? 60 : 0);
        // Sleeping and waking are no events, and keep the serial (T1).
        ck_assert_int_eq(x->row.serial == serial, i < 2);
    }
    ck_assert_str_eq(seen.published.text, "-x:left +x:returned ");
}

TEST(state_topic_waits_for_its_event)
{
    settle();
    see("x", NAME_LEFT);
    run(0);
    member_register_hold_states(&agent);
    ck_assert(!register_is_pending(&agent.names, entry_of("x"), PENDING_STATE));
    run(GAP);
    ck_assert(register_is_pending(&agent.names, entry_of("x"), PENDING_STATE));
}

CASE("R9: forgetting");

TEST(offline_name_becomes_a_tombstone_after_the_time_forget)
{
    facts->forget_ns = NS_PER_MINUTE;
    settle();
    see("x", NAME_LOST);
    run(60 * GAP - 1);
    const struct register_row row = entry_of("x")->row;
    ck_assert_int_eq(row.state, NAME_OFFLINE);
    run(4 * GAP);
    ck_assert(entry_of("x")->row.state == NAME_FORGOTTEN &&
              entry_of("x")->row.serial == row.serial);
    ck_assert_str_eq(agent.names.dropped.last, "x");

    facts->forget_ns = 0;
    see("y", NAME_NEW);
    see("y", NAME_LEFT);
    run(4 * GAP);
    ck_assert_ptr_null(register_find(&agent.names, "y"));
}

TEST(only_an_offline_name_is_forgotten_and_the_others_learn_it_at_once, .loops = 2)
{
    settle();
    if (_i == 1) {
        see("x", NAME_LEFT);
    }
    step((struct member_input){MEMBER_INPUT_FORGET, .name = "x"});
    ck_assert_int_eq(entry_of("x")->row.state, _i == 1 ? NAME_FORGOTTEN : NAME_ONLINE);
    ck_assert_int_eq(seen.rows_of_x, _i);
    run(2 * TIMEOUT);
    ck_assert_int_eq(entry_of("x")->row.state, _i == 1 ? NAME_FORGOTTEN : NAME_ONLINE);
}

TEST(member_that_turns_out_to_be_a_station_vanishes_without_an_event)
{
    settle();
    see("x", NAME_LEFT);
    agent.is_list_outdated = false;
    step((struct member_input){MEMBER_INPUT_STATION, .name = "x"});
    run(TIMEOUT);
    ck_assert(register_find(&agent.names, "x") == NULL && agent.is_list_outdated);
    ck_assert(seen.published.count == 0 && !member_register_has_unpublished(&agent));
}

TEST(full_register_drops_an_offline_name_only_for_one_that_it_observes)
{
    settle();
    for (int i = 2; i < NAMES; i++) {
        see((char[]){'n', (char)('A' + i), '\0'}, NAME_NEW);
    }
    ck_assert(!agent.has_overflowed);
    see("y", NAME_NEW);
    ck_assert(agent.has_overflowed && seen.emitted.count == NAMES - 2);

    see("x", NAME_LEFT);
    run(TIMEOUT);
    receive_row(published("y", NAME_NEW));
    ck_assert_ptr_null(register_find(&agent.names, "y"));
    see("y", NAME_NEW);
    ck_assert(register_find(&agent.names, "y") != NULL && !register_find(&agent.names, "x"));
}

CASE("R14: stuck");

TEST(agent_is_cut_off_only_while_an_old_event_waits_for_the_broker)
{
    const int64_t wait_ns = 60 * NS_PER_S;
    settle();
    facts->is_connected = false;
    run(120 * 1000);
    ck_assert(!member_register_is_cut_off(&agent, world.now_ns, wait_ns));

    see("x", NAME_LOST);
    run(59 * 1000);
    ck_assert(!member_register_is_cut_off(&agent, world.now_ns, wait_ns));
    run(TIMEOUT + 1000);
    ck_assert(member_register_is_cut_off(&agent, world.now_ns, wait_ns));
    facts->is_connected = true;
    ck_assert(!member_register_is_cut_off(&agent, world.now_ns, wait_ns));
}

TEST(refused_event_is_repeated_with_its_identifier_until_the_broker_takes_it)
{
    settle();
    facts->has_failed = true;
    see("x", NAME_LOST);
    run(PACE_STUCK_S * 1000 - 1);
    const uint64_t id = seen.published.last.id;
    ck_assert(!member_register_is_stuck(&agent, world.now_ns));
    run(3 * TIMEOUT);
    ck_assert(member_register_is_stuck(&agent, world.now_ns));
    ck_assert_int_eq(seen.message.bytes[FLAGS_AT - 1], PUBLISHER | TRAIT_FAILING);
    ck_assert_int_lt(seen.published.count, 40); // the pauses grow

    facts->has_failed = false;
    run(TIMEOUT);
    ck_assert(seen.published.last.id == id && id % 2 == 0);
    ck_assert(!member_register_is_stuck(&agent, world.now_ns));
    ck_assert(!member_register_has_unpublished(&agent));
    ck_assert_int_eq(seen.message.bytes[FLAGS_AT - 1], PUBLISHER);
}

CASE("R18: absences");

static const struct {
    int outage, after; // the time between the leave and the return is the sum of both
    int64_t missing_ms;
} absences[] = {{0, 7 * GAP, 7 * GAP}, {GAP, TIMEOUT - 1, 0}, {GAP, TIMEOUT, GAP + TIMEOUT}};

TEST(return_has_no_time_within_a_timeout_after_an_interruption, .loops = ROWS(absences))
{
    settle();
    const int64_t left_ms = now_ms();
    see("x", NAME_LOST);
    run(0);
    if (absences[_i].outage != 0) {
        reconnect_after(absences[_i].outage);
    }
    run(absences[_i].after);
    see("x", NAME_RETURNED);
    run(GAP);
    const struct absence absence = seen.row_of_x.row.absences[0];
    ck_assert(absence.left_ms == left_ms && absence.reason == NAME_LOST && !absence.is_open);
    ck_assert_int_eq(absence.missing_ms, absences[_i].missing_ms);
}

TEST(leave_and_return_between_two_timers_keep_their_reasons_and_times)
{
    settle();
    see("x", NAME_LEFT);
    world.now_ns += 5 * NS_PER_MS;
    const int64_t joined_ms = now_ms();
    see("x", NAME_RETURNED);
    see("x", NAME_LOST);
    run_until(&seen.published.count, GAP);
    run_until(&seen.published.count, GAP);
    ck_assert_str_eq(seen.published.text, "-x:left +x:returned ");
    ck_assert_int_eq(seen.published.last.time.ms, joined_ms);
    ck_assert_int_eq(entry_of("x")->row.absences[1].missing_ms, 5);
}

// The agent "a" has just started, and so ends the absence without a time. Its row arrives after
// this agent's own join, before it, or long before it. In the last loop, "m" has reconnected too.
TEST(agent_that_saw_the_return_dates_the_row_of_another, .loops = 4)
{
    settle();
    add_agent("a", PUBLISHER);
    see("x", NAME_LOST);
    run(TIMEOUT);
    if (_i == 3) {
        reconnect_after(GAP);
    }

    struct wire_row wire = published("x", NAME_RETURNED);
    wire.row.absences[0].is_open = false;
    clear();
    if (_i == 0) {
        see("x", NAME_RETURNED);
        receive_row(wire);
    } else {
        receive_row(wire);
        run(_i == 2 ? 5 * GAP : 0);
        see("x", NAME_RETURNED);
    }
    run(GAP);

    const int64_t missing_ms = _i < 2 ? TIMEOUT : 0;
    ck_assert_int_eq(entry_of("x")->row.absences[0].missing_ms, missing_ms);
    ck_assert_int_eq(seen.row_of_x.row.absences[0].missing_ms, missing_ms);
}

CASE("R17: earlier");

TEST(member_that_only_a_presence_record_has_shown_has_left_earlier, .loops = 2)
{
    if (_i == 0) {
        restore(published("x", NAME_NEW));
    }
    see("m", NAME_NEW);
    step((struct member_input){MEMBER_INPUT_PRESENCE_RECORD, .name = "x"});
    run(2 * TIMEOUT);
    ck_assert_int_eq(row_has_left_earlier(&seen.row_of_x.row), _i);

    // Release 0.14.0 passes the row on without the mark.
    struct wire_row copy = seen.row_of_x;
    copy.row.absences[0].began_earlier = false;
    receive_row(copy);
    ck_assert_int_eq(row_has_left_earlier(&entry_of("x")->row), _i);

    see("x", NAME_RETURNED);
    see("x", NAME_LOST);
    run(GAP);
    ck_assert(!row_has_left_earlier(&seen.row_of_x.row));
    ck_assert_int_eq(seen.row_of_x.row.absences[1].began_earlier, _i);
}

CASE("R19: absences of other rows");

// The times count from the end of an interruption, and the absence begins a gap after that.
static const struct {
    int joined, received;
    bool is_taken;
} reported_absences[] = {
    {2 * GAP, 3 * GAP, true},         {TIMEOUT - 1, 2 * TIMEOUT, true},
    {TIMEOUT, 2 * TIMEOUT, false},    {TIMEOUT + GAP, 2 * TIMEOUT, false},
    {TIMEOUT + 1, TIMEOUT - 1, true}, // the other agent's clock is ahead
    {TIMEOUT + 1, TIMEOUT, false},
};

TEST(agent_takes_only_an_absence_that_it_could_not_have_noticed, .loops = ROWS(reported_absences))
{
    settle();
    reconnect_after(GAP);
    const int64_t left_ms = now_ms() + GAP, joined_ms = now_ms() + reported_absences[_i].joined;
    run(reported_absences[_i].received);
    struct wire_row wire = {"x", .row = entry_of("x")->row};
    wire.row.absences[0] =
        (struct absence){left_ms, joined_ms, joined_ms - left_ms, .reason = NAME_LOST};
    receive_row(wire);
    ck_assert_int_eq(entry_of("x")->row.absences[0].left_ms,
                     reported_absences[_i].is_taken ? left_ms : 0);
}

CASE("T2: old files");

TEST(row_of_release_0_7_stands_for_its_last_event, .loops = 2)
{
    restore((struct wire_row){"x", .row = {.serial = 3,
                                           .since_ms = EPOCH_MS,
                                           .event_ms = EPOCH_MS,
                                           .state = NAME_ONLINE,
                                           .is_doubted = _i}});
    const struct register_row row = entry_of("x")->row;
    ck_assert(row.serial == EPOCH_MS && row.topic.count == 1 && row.topic.acked_ms == EPOCH_MS);
    ck_assert(row.event_ms == 0 && !row.is_doubted);
    see("x", NAME_NEW);
    see("m", NAME_NEW);
    run(3 * TIMEOUT);
    ck_assert_str_eq(seen.published.text, _i == 1 ? "+x:new +m:new " : "+m:new ");
}

// --- T1: the state -------------------------------------------------------------------------------

CASE("T1: state");

static const struct {
    enum name_reason reason;
    int heard_after; // from the other agent's leave to when this one last heard the member
    enum name_state state;
} disputes[] = {{NAME_EXPIRED, GAP, NAME_OFFLINE},
                {NAME_EXPIRED, GAP + 1, NAME_ONLINE},
                {NAME_LOST, GAP + 1, NAME_ONLINE},
                {NAME_LEFT, GAP + 1, NAME_OFFLINE}};

TEST(leave_yields_to_an_agent_that_has_heard_the_member_since, .loops = ROWS(disputes))
{
    settle();
    struct wire_row wire = changed("x", disputes[_i].reason);
    wire.row.absences[0] = (struct absence){now_ms(), .reason = wire.row.reason, .is_open = true};
    run(disputes[_i].heard_after);
    poll_engine();
    receive_row(wire);
    run(0);
    const struct register_row row = entry_of("x")->row;
    ck_assert_int_eq(row.state, disputes[_i].state);
    if (row.state == NAME_ONLINE) {
        ck_assert(seen.row_of_x.row.serial > wire.row.serial && row.absences[0].left_ms == 0);
    }
}

TEST(late_left_corrects_the_reason_but_not_that_of_a_later_absence, .loops = 2)
{
    settle();
    see("x", NAME_EXPIRED);
    run(GAP);
    see("x", NAME_LEFT);
    if (_i == 1) {
        run(GAP + 1);
        receive_row(published("x", NAME_LOST));
    }
    run(3 * TIMEOUT);
    const struct register_row row = _i == 1 ? entry_of("x")->row : seen.row_of_x.row;
    ck_assert_int_eq(row.reason, _i == 1 ? NAME_LOST : NAME_LEFT);
    ck_assert_int_eq(row.absences[0].reason, row.reason);
    ck_assert_str_eq(seen.published.text, "-x:expired ");
}

TEST(row_of_another_agent_does_not_hide_a_sleep)
{
    settle();
    world.back_by_ns = world.now_ns + 10 * NS_PER_MINUTE;
    reconnect_after(GAP);
    run(2 * GAP);
    receive_row(changed("x", NAME_RETURNED));
    run(0);
    ck_assert_int_eq(entry_of("x")->row.state, NAME_ASLEEP);
}

TEST(failure_of_a_stored_member_counts_for_the_verdict, .first = NAME_LEFT, .loops = 3)
{
    restore(published("x", NAME_NEW));
    run(GAP);
    receive_row(published("x", (enum name_reason)_i));
    receive_row(published("y", (enum name_reason)_i));
    ck_assert_int_eq(entry_of("x")->row.is_silent, _i != NAME_LEFT);
    ck_assert(!entry_of("y")->row.is_silent);
}

CASE("T1: presumed sleep");

enum { AWAY = 5 * TIMEOUT, DOWNTIME = 20 * TIMEOUT };

// Ends this process, and begins another that has the row of "x".
static void restart(bool is_orderly, int downtime)
{
    if (is_orderly) {
        step((struct member_input){.type = MEMBER_INPUT_STOP});
    }
    const struct register_row row = entry_of("x")->row;
    const struct shared_timeout timeout =
        shared_timeout_of(&agent.names, entry_of("x"), facts->now);
    const int64_t start_ns = world.now_ns + downtime * NS_PER_MS;

    set_up();
    world.now_ns = start_ns;
    const struct register_time now = {start_ns, now_ms()};
    shared_timeout_restore_member(register_restore(&agent.names, "x", &row, now), &timeout,
                                  is_orderly, now);
    member_register_resume(&agent);
    see("m", NAME_NEW);
}

static const struct {
    bool lacks_away, crashes, was_lost, was_unlinked, has_record, is_met, restarts_again;
    bool is_gateway;
    int leave_after; // from the last start
} silences[] = {
    {.leave_after = AWAY + TIMEOUT},
    {.restarts_again = true, .leave_after = AWAY + TIMEOUT},
    // The broker's host has shut down first, and has sent all wills.
    {.was_lost = true, .was_unlinked = true, .leave_after = AWAY + TIMEOUT},
    {.lacks_away = true, .leave_after = TIMEOUT},
    {.crashes = true, .leave_after = TIMEOUT},
    {.crashes = true, .restarts_again = true, .leave_after = TIMEOUT},
    {.was_lost = true, .leave_after = TIMEOUT},
    {.has_record = true, .leave_after = TIMEOUT},
    {.has_record = true, .restarts_again = true, .leave_after = TIMEOUT},
    {.is_met = true, .leave_after = TIMEOUT},
    {.is_gateway = true, .leave_after = TIMEOUT},
};

TEST(silence_is_a_sleep_only_after_an_orderly_stop_without_other_evidence, .loops = ROWS(silences))
{
    settle();
    member_register_set_away(&agent, entry_of("x"), silences[_i].lacks_away ? 0 : AWAY / MS_PER_S);
    if (silences[_i].was_lost) {
        see("x", NAME_LOST);
    }
    if (silences[_i].was_unlinked) {
        set_link(false);
    }

    restart(!silences[_i].crashes, DOWNTIME);
    if (silences[_i].has_record) {
        step((struct member_input){MEMBER_INPUT_PRESENCE_RECORD, .name = "x"});
    }
    if (silences[_i].is_gateway) {
        step((struct member_input){MEMBER_INPUT_GATEWAY, .name = "x"});
    }
    if (silences[_i].is_met) {
        see("x", NAME_RETURNED);
        see("x", NAME_EXPIRED);
        clear();
    }
    if (silences[_i].restarts_again) {
        restart(true, GAP);
    }

    // A stored timeout is rounded up by a millisecond.
    const int excess = wait_for(&seen.emitted.count) - silences[_i].leave_after;
    ck_assert_msg(excess == 0 || excess == 1, "the leave is %d ms late", excess);
    ck_assert_str_eq(seen.emitted.text, "-x:expired ");
}

static void presume_sleep(void)
{
    settle();
    member_register_set_away(&agent, entry_of("x"), AWAY / MS_PER_S);
    restart(true, DOWNTIME);
    run(2 * TIMEOUT);
    ck_assert_int_eq(entry_of("x")->row.state, NAME_ASLEEP);
}

TEST(restart_does_not_prolong_a_presumed_sleep)
{
    presume_sleep();
    restart(true, 0);
    const int wait = wait_for(&seen.emitted.count);
    ck_assert(wait > AWAY - TIMEOUT - GAP && wait <= AWAY - TIMEOUT + GAP);
}

TEST(presumed_sleep_that_has_ended_unseen_does_not_count_again)
{
    presume_sleep();
    restart(true, DOWNTIME);
    ck_assert_int_le(wait_for(&seen.emitted.count), TIMEOUT + 1);
    ck_assert_str_eq(seen.emitted.text, "-x:expired ");
}

TEST(presumed_sleep_yields_to_the_unconfirmed_leave_of_a_witness)
{
    presume_sleep();
    struct wire_row wire = published("x", NAME_LOST);
    wire.is_confirmed = false;
    receive_row(wire);
    ck_assert_int_eq(wait_for(&seen.emitted.count), 0);
    ck_assert_str_eq(seen.emitted.text, "-x:lost ");
}

// A crash must lose neither a sleep, which would be an alarm, nor its end, which would hide a
// death.
TEST(sleep_and_waking_of_a_member_are_flushed)
{
    settle();
    world.back_by_ns = world.now_ns + NS_PER_MINUTE;
    for (int i = 0; i < 2; i++) {
        const struct flush_mark mark = flush_mark(entry_of("x"));
        run(3 * GAP);
        ck_assert(flush_is_due(&mark, entry_of("x")));
        world.back_by_ns = 0;
    }
}

// --- T4, T5 and T7: who publishes, and when ------------------------------------------------------

CASE("T4: waits");

static const struct {
    const char *agents; // one for each letter
    unsigned traits;
    int members, wait;
} ranks[] = {
    {"n", PUBLISHER, 2, 0},
    {"a", TRAIT_ROWS, 2, 0},
    {"a", PUBLISHER | TRAIT_FAILING, 2, 0},
    {"an", PUBLISHER, 31, 2 * GAP},
    {"a", PUBLISHER, 32, 4 * GAP},
    {"abc", PUBLISHER, 4, 6 * GAP},
    {"abcde", PUBLISHER, 6, 6 * GAP + GAP / 2},
};

TEST(agent_waits_for_those_before_it_and_publishes_a_gap_after_its_claim, .loops = ROWS(ranks))
{
    settle();
    facts->members = ranks[_i].members;
    for (const char *name = ranks[_i].agents; *name != '\0'; name++) {
        add_agent((char[]){*name, '\0'}, ranks[_i].traits);
    }
    const int64_t left_ms = now_ms();
    see("x", NAME_LOST);
    ck_assert_int_eq(wait_for(&seen.rows_of_x), ranks[_i].wait);
    ck_assert(seen.row_of_x.row.topic.claim.id != 0 && seen.row_of_x.row.since_ms == left_ms);
    if (ranks[_i].wait != 0) {
        ck_assert_int_eq(seen.requests, 1);
        ck_assert_int_eq(wait_for(&seen.published.count), GAP * (1 + ranks[_i].members / 32));
    }
    ck_assert_str_eq(seen.published.text, "-x:lost ");
    ck_assert_int_eq(seen.published.last.time.ms, left_ms);
    ck_assert(seen.published.last.id == seen.claim_before_event);
    ck_assert_int_eq(seen.message.bytes[FLAGS_AT] & HAS_MORE, 0);
}

TEST(wait_begins_again_when_another_agent_makes_progress, .loops = 2)
{
    facts->has_topic = _i;
    see("y", NAME_NEW);
    settle();
    add_agent("a", PUBLISHER);
    see("y", NAME_LOST);
    run(0);
    if (facts->has_topic) {
        receive_row(changed("y", NAME_LOST)); // the progress is then only the event
    }
    see("x", NAME_LOST);
    run(GAP);
    struct wire_row wire = published("y", NAME_LOST);
    wire.row.serial = facts->has_topic ? entry_of("y")->row.serial : wire.row.serial;
    receive_row(wire);
    ck_assert_int_eq(wait_for(&seen.rows_of_x), 2 * GAP);
}

TEST(first_agent_catches_up_for_three_gaps_or_while_more_rows_follow, .loops = 2)
{
    settle();
    reconnect_after(GAP);
    see("x", NAME_LEFT);
    run(3 * GAP - 1);
    ck_assert(!member_register_is_writer(&agent, TRAIT_TOPIC));
    receive("z", TRAIT_ROWS, _i * HAS_MORE, ITEM_TYPES, seen.digest, 0);
    ck_assert_int_eq(wait_for(&seen.published.count), _i == 1 ? GAP : 1);
    ck_assert(member_register_is_writer(&agent, TRAIT_TOPIC));
}

CASE("T5: changes");

TEST(oldest_changes_are_dropped_when_there_are_too_many, .loops = 2)
{
    settle();
    for (int i = 0; i < OBSERVED_CHANGES_MAX + _i; i++) {
        see("x", i % 2 == 0 ? NAME_LEFT : NAME_RETURNED);
    }
    ck_assert_int_eq(agent.has_overflowed, _i);
    run(OBSERVED_CHANGES_MAX * GAP);
    // The join that follows the dropped leave needs no event.
    ck_assert_int_eq(seen.published.count, OBSERVED_CHANGES_MAX - _i);
    ck_assert_int_eq(seen.published.last.is_join, _i == 0);
}

TEST(events_that_arrive_together_cover_one_change_each)
{
    settle();
    add_agent("a", PUBLISHER);
    see("x", NAME_LEFT);
    see("x", NAME_RETURNED);
    receive_row(published("x", NAME_LEFT));
    world.now_ns += NS_PER_MS;
    receive_row(published("x", NAME_RETURNED));
    ck_assert_int_eq(wait_for(&seen.published.count), NEVER);
}

TEST(false_join_is_corrected_after_a_timeout)
{
    settle();
    see("x", NAME_LEFT);
    run(GAP);
    clear();
    receive_row(published("x", NAME_RETURNED));
    ck_assert_int_eq(run_until(&seen.published.count, TIMEOUT - 1), NEVER);
    run(4 * GAP);
    ck_assert_str_eq(seen.published.text, "-x:expired ");
}

TEST(member_from_a_row_gets_a_grace_period_and_a_mere_sender_no_event)
{
    settle();
    receive_row(published("y", NAME_NEW));
    ck_assert_int_ge(wait_for(&seen.published.count), TIMEOUT);
    ck_assert_str_eq(seen.published.text, "-y:expired ");
    ck_assert_ptr_null(register_find(&agent.names, "z"));
}

CASE("T7: claims");

TEST(member_that_returns_during_the_claim_of_its_leave_gets_a_join_next)
{
    facts->leave_after_ns = LEAVE_AFTER * NS_PER_MS;
    settle();
    see("x", NAME_LOST);
    struct wire_row wire = {"x", .row = entry_of("x")->row};
    wire.row.topic.claim = (struct event_claim){.id = 42, .made_ms = now_ms()};
    receive_row(wire);
    see("x", NAME_RETURNED);
    run(GAP);
    ck_assert_str_eq(seen.published.text, "-x:expired +x:returned ");
}

TEST(completed_claim_has_the_identifier_reason_and_time_of_the_claimant, .loops = 2)
{
    settle();
    const int64_t left_ms = now_ms();
    struct wire_row wire = changed("x", _i == 0 ? NAME_DEAF : NAME_RETURNED);
    wire.row.absences[0] = (struct absence){left_ms, .reason = NAME_DEAF, .is_open = _i == 0};
    wire.row.topic.claim = (struct event_claim){.id = 42, .made_ms = left_ms};
    if (_i == 1) {
        reconnect_after(GAP);
        wire.row.since_ms = now_ms();
    }
    run(1);
    receive_row(wire);
    ck_assert_int_eq(wait_for(&seen.published.count), _i * (3 * GAP - 1));
    ck_assert_str_eq(seen.published.text, "-x:deaf ");
    ck_assert(seen.published.last.id == 42 && seen.published.last.time.ms == left_ms);
}

// The broker may have lost the event, and another agent may have published later ones (rule T8).
TEST(claim_from_before_an_interruption_is_neither_own_nor_fresh)
{
    settle();
    facts->is_acked = false;
    see("x", NAME_LOST);
    wait_for(&seen.published.count);
    reconnect_after(GAP);
    facts->is_acked = true;
    ck_assert_int_eq(wait_for(&seen.published.count), 3 * GAP);
    run(GAP);
    ck_assert(seen.row_of_x.row.topic.claim.id == 0 && !seen.row_of_x.is_confirmed);
}

static const struct {
    const char *peer; // a publishing agent
    int leave_after;
    bool has_peer_left, has_x_returned, sleeps, is_unordered, is_disconnected;
    const char *events;
} stops[] = {
    {.events = "+y:new -m:left "},
    {.leave_after = LEAVE_AFTER, .is_unordered = true, .events = "+y:new -m:left "},
    {.sleeps = true, .events = "+y:new "},
    {.is_disconnected = true, .events = ""},
    {"n", .events = "+y:new -m:left "},
    {"a", .events = "-m:left "},
    {"a", .has_x_returned = true, .events = "-m:left "},
    {"a", .has_peer_left = true, .events = "-a:left +y:new -m:left "},
    {"n", .leave_after = LEAVE_AFTER, .events = "+y:new "},
    {"n", .is_unordered = true, .events = ""},
};

TEST(stopping_agent_publishes_what_no_other_can, .loops = ROWS(stops))
{
    facts->leave_after_ns = stops[_i].leave_after * NS_PER_MS;
    facts->is_ordered = !stops[_i].is_unordered;
    settle();
    if (stops[_i].peer != NULL) {
        add_agent(stops[_i].peer, PUBLISHER);
    }
    if (stops[_i].has_peer_left) {
        see(stops[_i].peer, NAME_LEFT);
    }
    if (stops[_i].has_x_returned) {
        see("x", NAME_LEFT);
        see("x", NAME_RETURNED);
    }
    facts->is_connected = !stops[_i].is_disconnected;
    see("y", NAME_NEW);
    step((struct member_input){MEMBER_INPUT_STOP,
                               .back_by_ns = stops[_i].sleeps ? world.now_ns + NS_PER_MINUTE : 0});
    ck_assert_str_eq(seen.published.text, stops[_i].events);
    ck_assert_int_eq(entry_of("y")->row.state, NAME_ONLINE);
    ck_assert_int_eq(entry_of("m")->row.state == NAME_ASLEEP, stops[_i].sleeps);
}

// Another member may have published the leave during the interruption.
TEST(agent_that_is_catching_up_publishes_at_its_stop_only_if_it_is_alone, .loops = 3)
{
    settle();
    reconnect_after(GAP);
    see("x", NAME_LEFT);
    facts->members = _i;
    step((struct member_input){.type = MEMBER_INPUT_STOP});
    ck_assert_str_eq(seen.published.text, _i == 0 ? "-x:left -m:left " : "-m:left ");
}

TEST(agent_whose_events_are_refused_does_not_take_its_leave_for_published)
{
    settle();
    facts->has_failed = true;
    see("x", NAME_LEFT);
    run(0);
    wait_for(&seen.messages); // its traits say that it has failed
    facts->has_failed = false;
    step((struct member_input){.type = MEMBER_INPUT_STOP});
    ck_assert(topic_ends_with(&entry_of("m")->row.topic, true));
}

TEST(last_agent_publishes_each_change_of_a_member_at_its_stop, .loops = 2)
{
    settle();
    see("x", NAME_LEFT);
    if (_i == 1) {
        run(0); // the leave is in an open batch, which the broker has acknowledged
    }
    see("x", NAME_RETURNED);
    step((struct member_input){.type = MEMBER_INPUT_STOP});
    ck_assert_str_eq(seen.published.text, "-x:left +x:returned -m:left ");
    ck_assert(seen.row_of_x.row.topic.claim.is_join && seen.row_of_x.row.topic.count == 2);
    ck_assert(topic_ends_with(&entry_of("m")->row.topic, false));
}

// --- T6: the exchange ----------------------------------------------------------------------------

CASE("T6: exchange");

TEST(row_that_loses_gets_the_winner_unless_another_agent_sends_it, .loops = 5)
{
    settle();
    if (_i > 0) {
        add_agent("a", PUBLISHER);
    }
    // In the last loop, the other agent's copy is unconfirmed, and so does not replace this one's.
    const struct wire_row winner = {"x", .row = entry_of("x")->row, .is_confirmed = _i != 4};
    struct wire_row loser = winner;
    loser.row.serial--;
    receive_row(loser);
    if (_i == 2 || _i == 4) {
        receive_row(winner);
    } else if (_i == 3) {
        run(GAP / 2);
        receive("a", PUBLISHER, HAS_MORE, ITEM_TYPES, seen.digest, 0);
    }
    static const int waits[] = {0, 3 * GAP / 4, NEVER, 3 * GAP / 4, 3 * GAP / 4};
    ck_assert_int_eq(wait_for(&seen.rows_of_x), waits[_i]);
}

// The agent "a" ranks first, so "m" would send the winner only after 3/4 gap.
TEST(stopping_agent_sends_a_winner_without_waiting_if_it_has_a_link, .loops = 2)
{
    settle();
    add_agent("a", PUBLISHER);
    struct wire_row loser = {"x", .row = entry_of("x")->row};
    loser.row.serial--;
    receive_row(loser);
    run(0);
    ck_assert_int_eq(seen.rows_of_x, 0);

    facts->is_linked = _i;
    step((struct member_input){.type = MEMBER_INPUT_STOP});
    ck_assert_int_eq(seen.rows_of_x, _i);
}

// The other digest differs only in a bucket in which "m" has no row, so no row is sent with it.
TEST(response_to_a_digest_waits_for_the_agents_before_it)
{
    settle();
    add_agent("a", PUBLISHER);
    reconnect_after(GAP);
    wait_for(&seen.items[REQUEST]);
    run(GAP);
    ck_assert_mem_eq(seen.digest + 4, "\0\0\0", 4);
    seen.digest[4] = 1;
    receive("a", PUBLISHER, 0, REQUEST, seen.digest, DIGEST_BYTES);
    ck_assert_int_eq(wait_for(&seen.items[RESPONSE]), 3 * GAP / 4);
}

TEST(digests_begin_half_a_gap_after_an_interruption_and_become_rare, .loops = 2)
{
    facts->is_ordered = _i;
    settle();
    reconnect_after(GAP);
    ck_assert_int_eq(wait_for(&seen.items[REQUEST]), GAP / 2);
    for (int interval = GAP; interval <= 8 * GAP; interval *= 2) {
        ck_assert_int_eq(wait_for(&seen.items[REQUEST]), facts->is_ordered ? NEVER : interval);
    }

    add_agent("n", PUBLISHER);
    see("n", NAME_LEFT);
    see("n", NAME_RETURNED);
    ck_assert_int_eq(wait_for(&seen.items[REQUEST]), 2 * GAP);
}

// A group may mix releases, so the digest of release 0.12.0 must stay valid.
TEST(digest_keeps_its_format)
{
    const uint8_t digest[DIGEST_BYTES] = {[60] = 0x6a, 0x18, 0x71, 0xed};
    restore(published("pump-07", NAME_NEW));
    wait_for(&seen.items[REQUEST]);
    ck_assert_mem_eq(seen.digest, digest, DIGEST_BYTES);
}

TEST(agent_corrects_a_row_that_has_its_traits_wrong, .loops = 3)
{
    static const uint16_t traits[] = {PUBLISHER, TRAIT_ROWS, 0};
    settle();
    struct wire_row wire = {"m", .row = entry_of("m")->row};
    wire.row.traits = traits[_i];
    receive_row(wire);
    ck_assert_int_eq(entry_of("m")->row.traits, PUBLISHER);
    run(TIMEOUT);
    ck_assert_int_eq(seen.messages, traits[_i] != PUBLISHER);
}

TEST(unknown_and_truncated_items_are_ignored)
{
    enum { AT = HEADER_BYTES + 3 };
    uint8_t message[TELL_BYTES] = {'r',        'o', 'w',        's', ':', 0,
                                   TRAIT_ROWS, 0,   ITEM_TYPES, 1,   0,   ROW};
    const struct wire_row wire = published("y", NAME_NEW);
    message[AT + 1] = (uint8_t)member_row_encode(&wire, message + AT + 2);
    const size_t whole = AT + 2U + message[AT + 1];
    settle();
    for (size_t len = 0; len <= whole; len++) {
        step((struct member_input){MEMBER_INPUT_TELL, "z", .message = message, .len = len});
        ck_assert_int_eq(register_find(&agent.names, "z") != NULL, len >= HEADER_BYTES);
        ck_assert_int_eq(register_find(&agent.names, "y") != NULL, len == whole);
    }
    receive("z", TRAIT_ROWS, 0, REQUEST, seen.digest, DIGEST_BYTES - 1);
    receive("z", TRAIT_ROWS, 0, ITEM_TYPES, seen.digest, DIGEST_BYTES);
    ck_assert_int_eq(run_until(&seen.messages, GAP), NEVER);
}

// --- T8: confirmation ----------------------------------------------------------------------------

CASE("T8: confirmation");

TEST(row_just_after_a_stall_confirms_nothing_on_a_lossy_transport, .loops = 3)
{
    facts->is_ordered = _i == 2;
    settle();
    world.now_ns += TIMEOUT * NS_PER_MS;
    run(_i == 1 ? GAP / 8 : GAP / 8 - 1);
    receive_row((struct wire_row){"x", entry_of("x")->row, .is_confirmed = true});
    ck_assert_int_eq(entry_of("x")->member.is_confirmed, _i != 0);
}

TEST(agent_that_starts_and_misses_the_other_publisher_repeats_its_join, .loops = 2)
{
    struct wire_row other = published("n", NAME_LEFT);
    other.row.traits = _i == 1 ? PUBLISHER : TRAIT_ROWS;
    restore(other);
    restore(published("m", NAME_NEW));
    see("m", NAME_NEW);
    run(3 * TIMEOUT);
    ck_assert_str_eq(seen.published.text, _i == 1 ? "+m:new " : "");
}

TEST(only_publisher_without_files_doubts_its_own_join_on_a_lossy_transport, .loops = 3)
{
    struct wire_row other = published("n", NAME_NEW);
    other.row.traits = _i == 1 ? PUBLISHER : TRAIT_ROWS;
    facts->is_ordered = _i == 2;
    receive_row(other);
    receive_row(published("m", NAME_NEW));
    ck_assert_int_eq(entry_of("m")->row.topic.is_doubted, _i == 0);
    ck_assert(!entry_of("n")->row.topic.is_doubted);
}

TEST(agent_without_a_topic_doubts_the_join_of_the_last_publisher_that_stops, .loops = 3)
{
    facts->has_topic = false;
    settle();
    add_agent("a", PUBLISHER);
    add_agent("b", _i == 1 ? PUBLISHER : TRAIT_ROWS);
    see("a", _i == 2 ? NAME_LOST : NAME_LEFT);
    run(TIMEOUT);
    ck_assert_int_eq(entry_of("a")->row.state, NAME_OFFLINE);
    ck_assert_int_eq(entry_of("a")->row.topic.is_doubted, _i == 0);
}
