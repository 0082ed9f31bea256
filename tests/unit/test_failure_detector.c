// SPDX-License-Identifier: MIT
// Tests how a node learns that other nodes have joined or left: from presence notifications, in
// which the transport reports a node as present or gone (H1), from messages and timeouts (H4), and
// from the `left` that a node sends when it stops (J2). The rules are in doc/protocol/beacons.md.
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// Times are in seconds, with a cycle of 10 s and a gap of 1.5 s. A history such as "h k m" lists
// the latest senders, newest first. Its first node is the head, and its last node sends next. A
// nonce is the number that identifies one process of a node.
//
// An outsider is a node that is not on the ring. A member expires when m drops it because of its
// silence. A Python node runs the Python library asyncactor instead of actord, and has no nonce.

#include "core/base/engine_state.h"
#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct script *s;

static void set_up(void)
{
    s = script_new();
}

static void tear_down(void)
{
    script_free(s);
}

// --- Starting states ---------------------------------------------------------------------------

// h and k run actord, and h sends the beacon "h k m" at 2 s. m is last in that history, so its own
// beacon is due at 10.5 s. Runs until `now`.
static void given_h_is_head_at(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// m is alone, and sends its first beacon at 4.75 s. The transcript includes joins and leaves. Runs
// until `now`.
static void given_alone_at(double now)
{
    at(s, 1);
    link_up(s);
    script_show_members(s);
    at(s, now);
    forget(s);
}

// Runs until `until`. Returns the time of m's first beacon in the transcript, or 0 if there is
// none.
static double first_beacon_until(double until)
{
    at(s, until);
    for (const char *line = transcript(s); *line != '\0'; line = strchr(line, '\n') + 1) {
        if (strncmp(line + strcspn(line, " "), " > ping", 7) == 0) {
            return strtod(line, NULL);
        }
    }
    return 0;
}

#define expect_beacon_at(seconds) \
    ck_assert_double_eq_tol(first_beacon_until((seconds) + 2), seconds, 0.0005)

// --- H1: presence notifications ----------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("H1: presence notifications");

// The schedule is n, k, m. Each row lists the nodes that are gone, and the time of m's beacon.
static const struct {
    const char *gone;
    double at;
} schedules[] = {
    {"", 15},     // position 2: cycle + 2 gap after h's beacon
    {"k", 14.25}, // position 1: cycle + 1.5 gap
    {"kn", 10.5}, // position 0: cycle - gap
};

TEST(h1_schedule_skips_gone_nodes, .loops = COUNT(schedules))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    for (const char *name = schedules[_i].gone; *name != '\0'; name++) {
        gone(s, (char[]){*name, '\0'});
    }
    expect_beacon_at(schedules[_i].at);
}

TEST(h1_returned_node_regains_its_position_in_the_schedule)
{
    join(s, "hk", hear_ping, 0, "h m k");
    gone(s, "k");
    at(s, 4);
    here(s, "k", 5);
    expect_beacon_at(14.25);
}

// z is outside the ring and is expected to enter it (E1), so z sends before m unless z is gone.
static const struct {
    bool gone_before_slot, gone_within_slot;
    double at;
} outsider_cases[] = {{false, false, 14.25}, {true, false, 10.5}, {false, true, 10.5}};

TEST(h1_gone_outsider_is_not_expected_to_send, .loops = COUNT(outsider_cases))
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "z", 5);
    if (outsider_cases[_i].gone_before_slot) {
        gone(s, "z");
    }
    at(s, 2);
    hear_ping(s, 0, "a m");
    at(s, 8);
    if (outsider_cases[_i].gone_within_slot) {
        gone(s, "z");
    }
    expect_beacon_at(outsider_cases[_i].at);
}

// Outsiders enter the ring in the order of their names' hashes (E1), which after a is z, v, m. With
// z and v gone, m is next.
TEST(h1_gone_nodes_do_not_delay_the_next_beacon)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "z", 5);
    hear_vers(s, "v", 5);
    gone(s, "z");
    gone(s, "v");
    at(s, 2);
    hear_ping(s, 0, "a");
    expect_beacon_at(10.5);
}

// m sends beacons at 4.75 s and 13.08 s, and receives a message from x at 7 s. m sends its third
// beacon early, to renew its turn, only if it is alone again (D2).
static const struct {
    bool gone;
    double at;
} renewals[] = {{false, 27.13}, {true, 21.41}};

TEST(h1_node_is_alone_once_the_only_other_node_is_gone, .loops = COUNT(renewals))
{
    given_alone_at(7);
    hear_vers(s, "x", 5);
    at(s, 9);
    if (renewals[_i].gone) {
        gone(s, "x");
    }
    at(s, 14);
    forget(s);
    expect_beacon_at(renewals[_i].at);
}

// k is due at 10.5 s. Without a notification, only the missing beacon shows that k has failed.
TEST(h1_silent_node_keeps_its_position_without_a_notification)
{
    join(s, "hk", hear_ping, 0, "h m k");
    expect_beacon_at(14.25);
}

// The notification about h arrives after k has taken over the turn.
TEST(h1_loss_of_a_former_head_causes_no_failover)
{
    join(s, "hk", hear_ping, 0, "h m k");
    script_show_members(s);
    at(s, 4);
    hear_follows(s, "k", "h");
    hear_ping(s, 0, "k h m");
    at(s, 6);
    forget(s);
    gone(s, "h");
    at(s, 8);
    expect(s, "6.000 leave h lost\n");
}

TEST(h1_node_ignores_notifications_about_unknown_nodes_and_about_itself)
{
    given_h_is_head_at(4);
    script_show_members(s);
    gone(s, "q");
    hear_left(s, "q", 7);
    gone(s, "m"); // m's own name
    here(s, "m", 1000);
    at(s, 10);
    expect(s, "");
}

// --- H1: which process a notification is about -------------------------------------------------

CASE("H1: which process a notification is about");

static void h_sends_nonce_6(void)
{
    hear_vers(s, "h", 6);
}

static void transport_reports_nonce_6(void)
{
    here(s, "h", 6);
}

static void transport_reports_no_nonce(void)
{
    here(s, "h", 0);
}

static void nothing_happens(void)
{
}

static const struct {
    void (*prepare)(void);
    uint64_t gone;
    bool counts;
} processes[] = {
    {nothing_happens, 5, true},           {nothing_happens, 6, false},
    {nothing_happens, 0, true},           {h_sends_nonce_6, 5, false},
    {h_sends_nonce_6, 6, true},           {transport_reports_nonce_6, 5, false},
    {transport_reports_nonce_6, 6, true}, {transport_reports_no_nonce, 6, true},
};

// m first knows h by the nonce 5, which the row's `prepare` may replace. Then the process with the
// nonce `gone` is reported gone; 0 means that the report has no nonce.
TEST(h1_notification_about_another_process_is_ignored, .loops = COUNT(processes))
{
    given_h_is_head_at(3);
    script_show_members(s);
    processes[_i].prepare();
    at(s, 5);
    forget(s);
    gone_process(s, "h", processes[_i].gone);
    ck_assert(has_line(transcript(s), "leave h lost") == processes[_i].counts);
    // If the report counts, m has sent its beacon at once (H2), in the transcript that was just
    // consumed, and no other beacon follows. Otherwise m sends at its regular time.
    ck_assert_double_eq(first_beacon_until(5.1), 0);
    ck_assert_double_eq_tol(first_beacon_until(12), processes[_i].counts ? 0 : 10.5, 0.0005);
}

TEST(h1_left_from_another_process_is_ignored, .loops = COUNT(processes))
{
    given_h_is_head_at(3);
    script_show_members(s);
    processes[_i].prepare();
    at(s, 4);
    forget(s);
    hear_left(s, "h", processes[_i].gone);
    // A `vers` without a nonce carries only parameters (X1), so its `left` has no effect.
    bool counts = processes[_i].counts && processes[_i].gone != 0;
    ck_assert(has_line(transcript(s), "leave h left") == counts);
}

TEST(h1_notification_with_any_nonce_removes_a_python_node)
{
    join(s, "k", hear_ping, 0, "h k m");
    hear_init(s, "h");
    script_show_members(s);
    at(s, 9.5);
    forget(s);
    gone_process(s, "h", 6);
    expect(s, "9.500 leave h lost\n");
}

// A `vers` arrives half a second after process 5 of k was reported gone. If it is from that
// process, it may have been in flight, and proves nothing. If it is from a new process, k has
// returned.
static const struct {
    uint64_t nonce;
    const char *events;
} in_flight[] = {{5, ""}, {6, "4.500 join k returned\n"}};

TEST(h1_only_a_new_process_rejoins_within_a_gap_of_the_loss, .loops = COUNT(in_flight))
{
    given_h_is_head_at(4);
    script_show_members(s);
    gone_process(s, "k", 5);
    at(s, 4.5);
    forget(s);
    hear_vers(s, "k", in_flight[_i].nonce);
    expect(s, in_flight[_i].events);
}

// --- H4: members -------------------------------------------------------------------------------

CASE("H4: members");

static void x_sends_vers(void)
{
    hear_vers(s, "x", 5);
}

static void x_sends_init(void)
{
    hear_init(s, "x");
}

static void x_sends_beacon(void)
{
    hear_ping(s, 0, "x m");
}

static void x_is_reported_present(void)
{
    here(s, "x", 5);
}

static void hist_names_x(void)
{
    hear_hist(s, 0, "x m");
}

static void beacon_of_a_names_x(void)
{
    hear_ping(s, 0, "a x m");
}

static void x_sends_left(void)
{
    hear_left(s, "x", 5);
}

static void x_is_reported_gone(void)
{
    gone(s, "x");
}

static const struct {
    void (*prepare)(void);
    bool joins;
} first_contacts[] = {
    {x_sends_vers, true},          {x_sends_init, true},        {x_sends_beacon, true},
    {x_is_reported_present, true}, {hist_names_x, false},       {beacon_of_a_names_x, false},
    {x_sends_left, false},         {x_is_reported_gone, false},
};

TEST(h4_node_joins_by_its_own_message_or_a_notification, .loops = COUNT(first_contacts))
{
    given_alone_at(7);
    first_contacts[_i].prepare();
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "join x new") == first_contacts[_i].joins, "%s", text);
}

TEST(h4_member_joins_only_once)
{
    given_alone_at(7);
    hear_vers(s, "x", 5);
    forget(s);
    hear_vers(s, "x", 5);
    here(s, "x", 5);
    expect(s, "");
}

static const struct {
    void (*depart)(void);
    const char *leaves;
} departures[] = {
    {x_sends_left, "9.000 leave x left\n"},
    {x_is_reported_gone, "9.000 leave x lost\n"},
};

TEST(h4_member_leaves_once_with_a_reason_and_can_return, .loops = COUNT(departures))
{
    given_alone_at(7);
    hear_vers(s, "x", 5);
    at(s, 9);
    forget(s);
    departures[_i].depart();
    expect(s, departures[_i].leaves);
    x_sends_left();
    x_is_reported_gone();
    expect(s, "");
    at(s, 10.5); // a gap later
    here(s, "x", 5);
    expect(s, "10.500 join x returned\n");
}

// a and b take turns, while z misses the slots in which it is expected to enter the ring (E1).
// Before that, the transport reports z as present `notifications` times; with 2, it reports z as
// gone in between.
static void let_z_miss_its_turns(int notifications)
{
    at(s, 1);
    link_up(s);
    script_show_members(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    hear_vers(s, "z", 5);
    if (notifications > 0) {
        here(s, "z", 5);
    }
    if (notifications > 1) {
        gone_process(s, "z", 5);
        here(s, "z", 5);
    }
    at(s, 2);
    hear_ping(s, 0, "a");
    at(s, 10);
    hear_ping(s, 0, "b a");
    forget(s);
    for (int slot = 3; slot <= 5; slot++) {
        at(s, 10 + 10.4 * (slot - 2));
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
}

// A notification keeps z a member. With `has_unreliable_records`, the transport's presence records
// may be outdated, as on a broker. m then asks z, and z expires because it does not respond.
static const struct {
    int notifications;
    bool has_unreliable_records, leaves;
} silent_members[] = {
    {0, false, true}, {1, false, false}, {1, true, true}, {2, false, false}, {2, true, true}};

TEST(h4_member_expires_after_two_missed_turns_unless_reliably_reported,
     .loops = COUNT(silent_members))
{
    script_config(s)->has_unreliable_records = silent_members[_i].has_unreliable_records;
    let_z_miss_its_turns(silent_members[_i].notifications);
    ck_assert(has_line(transcript(s), "leave z expired") == silent_members[_i].leaves);
}

// m holds the turn alone, and lets the silent x expire. x's next message must count, even within a
// gap. If m ignored it as one that was in flight, x would conclude that m's connection is one-way:
// that m sends but does not receive (F6).
TEST(h4_member_dropped_by_a_lone_turn_holder_can_rejoin_at_once)
{
    script_config(s)->has_roster = true;
    script_show_members(s);
    join(s, "x", hear_ping, 0, "x m");
    bool has_expired = false;
    for (int second = 8; second < 90 && !has_expired; second++) {
        at(s, second);
        has_expired = has_line(transcript(s), "leave x expired");
    }
    ck_assert(has_expired);
    hear_vers(s, "x", 5);
    expect_line(s, "join x returned");
}

// a is away, and so keeps its position before x in the member list.
TEST(d2_absent_member_does_not_keep_a_silent_one_from_expiring)
{
    script_config(s)->has_roster = true;
    script_show_members(s);
    join(s, "ax", hear_ping, 0, "x m");
    hear_view(s, 7, "x", false, "a x m");
    hear_left_for(s, "a", 600);
    at(s, 90);
    expect_line(s, "leave x expired");
}

TEST(h4_expired_member_returns_with_its_next_message)
{
    let_z_miss_its_turns(0);
    forget(s);
    hear_vers(s, "z", 5);
    expect_line(s, "join z returned");
}

static void x_is_not_ready(void)
{
    hear_unready(s, "x"); // x is then never expected to send, and so misses no turn
}

// m forgets an unseen node after 2 * (known nodes + 2) * ring size periods, which is 2 * (2 + 2) *
// 5 = 40 here. A period is cycle + 2.5 gap = 13.75 s.
static const struct {
    void (*prepare)(void);
    bool leaves;
} forgotten[] = {{x_is_not_ready, true}, {x_is_reported_present, false}};

TEST(h4_long_unseen_member_expires_unless_the_transport_reports_it, .loops = COUNT(forgotten))
{
    given_alone_at(7);
    forgotten[_i].prepare();
    at(s, 7 + 40 * 13.75);
    ck_assert_ptr_null(strstr(transcript(s), "leave"));
    at(s, 7 + 41 * 13.75 + 10);
    ck_assert(has_line(transcript(s), "leave x expired") == forgotten[_i].leaves);
}

// --- H4: questions about a broker's records ----------------------------------------------------

CASE("H4: questions");

// Returns the number of names, of one letter each, in the transcript's first question.
static int count_asked(void)
{
    const char *question = strstr(transcript(s), " ask ");
    return question == NULL ? 0 : (int)strcspn(question + strlen(" ask"), "\n") / 2;
}

// The broker has a record of each node in `names`, which has one letter for each. m reconnects at
// 10 s and receives no member list, so it asks them all 3 gaps later.
static void given_reconnected(const char *names, int keepalive_s)
{
    script_config(s)->has_unreliable_records = true;
    given_alone_at(7);
    for (int round = 0; round < 2; round++) {
        for (const char *name = names; *name != '\0'; name++) {
            here(s, (char[]){*name, '\0'}, 5);
        }
        if (round == 0) {
            link_down(s);
            at(s, 10);
            link_up_with_keepalive(s, keepalive_s);
        }
    }
    at(s, 14.499);
    proof(s, 14.499);
    ck_assert_int_eq(count_asked(), 0);
    at(s, 14.5);
}

static void deliver_question(const char *name)
{
    take_input(s, (struct input){.type = INPUT_PEER_ASKED, .name = name_of(name)});
}

TEST(h4_question_has_16_names_and_the_next_waits_a_gap_and_for_the_broker, .loops = 2)
{
    given_reconnected("ABCDEFGHIJKLMNOPQR", 8);
    ck_assert_int_eq(count_asked(), 16);
    double next = _i == 0 ? 16 : 17;
    at(s, 15);
    if (_i == 0) {
        proof(s, 15);
    }
    at(s, next - 0.001);
    ck_assert_int_eq(count_asked(), 0);
    at(s, next);
    proof(s, next);
    at(s, next + 0.001);
    ck_assert_int_eq(count_asked(), 2);
}

static const struct {
    uint16_t own_s, members_s; // the keepalives; 0: the record has none
    double wait_s;             // 0.75 times the longer one, and a gap
} question_waits[] = {{8, 0, 7.5}, {8, 4, 7.5}, {8, 12, 10.5}};

// y responds to the second question, and x to none.
TEST(h4_member_expires_after_two_questions_and_an_acknowledgement, .loops = COUNT(question_waits))
{
    double wait_s = question_waits[_i].wait_s, now = 14.5;
    given_reconnected("xy", question_waits[_i].own_s);
    take_input(s, (struct input){.type = INPUT_PEER_KEEPALIVE,
                                 .keepalive = {name_of("x"), question_waits[_i].members_s}});
    take_input(s, (struct input){.type = INPUT_PEER_KEEPALIVE,
                                 .keepalive = {name_of("y"), question_waits[_i].members_s}});
    for (int question = 0; question < 2; question++) {
        ck_assert_int_eq(count_asked(), 2);
        deliver_question("x");
        deliver_question("y");
        if (question == 1) {
            here(s, "y", 5);
        }
        now += wait_s;
        at(s, now - 0.001);
        proof(s, now - 0.001);
        const char *text = transcript(s);
        ck_assert_msg(!strstr(text, " ask ") && !strstr(text, "leave"), "%s", text);
        at(s, now);
    }

    ck_assert_ptr_null(strstr(transcript(s), "leave"));
    proof(s, now);
    at(s, now + 0.001);
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "leave x expired") && !strstr(text, "leave y"), "%s", text);
}

// --- H4: which nodes are remembered -------------------------------------------------------------

CASE("H4: who is remembered");

TEST(h4_node_is_remembered_while_the_transport_reports_it)
{
    given_alone_at(7);
    here(s, "x", 5);
    at(s, 2000);
    forget(s);
    gone(s, "x");
    expect(s, "2000.000 leave x lost\n");
    at(s, 4000);
    here(s, "x", 5);
    at(s, 4000.1);
    expect_line(s, "join x new"); // not "returned", because m has forgotten x
}

// --- J2: a node that stops sends `left` --------------------------------------------------------

CASE("J2: a node that stops sends left");

TEST(j2_stopping_node_ends_its_turn_and_sends_left)
{
    given_alone_at(7);
    stop(s);
    expect(s, "7.000 untag stop\n"
              "7.000 > vers left\n");
    ck_assert(!sent_ready(s));
}

static void given_connected(void)
{
    at(s, 1);
    link_up(s);
}

static void given_disabled(void)
{
    given_connected();
    at(s, 6);
    enable(s, false);
}

static void given_disconnected(void)
{
    given_connected();
    at(s, 6);
    link_down(s);
}

static void given_name_is_taken(void)
{
    given_connected();
    hear_vers(s, "m", 5); // another process has the name m, so m falls silent (J5)
}

static void given_stopped(void)
{
    given_connected();
    stop(s);
}

static void given_never_connected(void)
{
}

static const struct {
    void (*given)(void);
    bool sends_left;
} endings[] = {
    {given_connected, true},      {given_disabled, true}, {given_disconnected, false},
    {given_name_is_taken, false}, {given_stopped, false}, {given_never_connected, false},
};

TEST(j2_left_is_sent_only_by_a_connected_node_that_owns_its_name, .loops = COUNT(endings))
{
    endings[_i].given();
    forget(s);
    stop(s);
    ck_assert(has_line(transcript(s), "> vers left") == endings[_i].sends_left);
    at(s, 100);
    expect(s, "");
}

// Another process named m stops. Its nonce shows that the `left` is not an echo of m's own (J5).
TEST(j2_left_from_a_process_of_the_same_name_does_not_end_the_turn)
{
    given_alone_at(7);
    hear_left(s, "m", 2000);
    at(s, 8);
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000   J5: m\n"
              "7.000 > vers\n");
    ck_assert(is_tagged(s));
}

// --- O1: protocol versions ---------------------------------------------------------------------

CASE("O1: protocol versions");

static uint32_t rules_of(const char *name)
{
    const struct nodes *nodes = &script_engine(s)->nodes;
    return nodes_get(nodes, nodes_find(nodes, name_of(name)))->rules;
}

TEST(o1_version_follows_the_newest_vers)
{
    given_alone_at(8);
    hear_init(s, "o");
    ck_assert_uint_eq(rules_of("o"), 0);
    hear_rules(s, "o", RULES_CURRENT + 1);
    ck_assert_uint_eq(rules_of("o"), RULES_CURRENT + 1);
    hear_rules(s, "o", RULES_CURRENT);
    ck_assert_uint_eq(rules_of("o"), RULES_CURRENT);
}
