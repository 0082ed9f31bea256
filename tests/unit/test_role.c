// SPDX-License-Identifier: MIT
// Tests when `actorctl run` begins a command, tells it to end, and kills it.
#include "ctl/role/deadline.h"
#include "ctl/role/role.h"
#include "harness/test.h"

#include <jansson.h>

static int64_t now_ms; // all times here are in ms
static struct role role;
static struct role_control duty;

static int64_t ns(int64_t ms)
{
    return ms * 1000000;
}

static void set_up(void)
{
    now_ms = 0;
    role = (struct role){.gap_ns = ns(1500)};
    duty = (struct role_control){.grace_ns = ns(300)};
}

static void tell(const char *json)
{
    json_t *event = json_loads(json, 0, NULL);
    ck_assert_ptr_nonnull(event);
    role_event(&role, event, ns(now_ms));
    json_decref(event);
}

static void tell_state(const char *group)
{
    json_t *state =
        json_pack("{s:s, s:[o]}", "event", "state", "groups", json_loads(group, 0, NULL));
    role_event(&role, state, ns(now_ms));
    json_decref(state);
}

// --- The role ------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up);
CASE("run");

TEST(the_steady_role_lasts_until_the_last_word_of_it)
{
    tell_state("{\"group\": \"g\", \"until\": 7, \"steady_until\": null, \"slot\": 4, \"view\": 3,"
               " \"parameters\": {\"gap\": 0.3}}");
    ck_assert_int_eq(role.until_ns, 0);
    ck_assert_int_eq(role.gap_ns, ns(300));
    tell("{\"event\": \"tag\", \"group\": \"g\", \"until\": 8.5, \"slot\": 5}");
    ck_assert_int_eq(role.until_ns, 0);
    tell("{\"event\": \"steady\", \"group\": \"g\", \"until\": 12.25}");
    ck_assert_int_eq(role.until_ns, ns(12250));
    tell("{\"event\": \"steady\", \"group\": \"g\", \"until\": 14.5}");
    ck_assert_int_eq(role.until_ns, ns(14500));
    tell("{\"event\": \"untag\", \"group\": \"g\", \"reason\": \"end\"}");
    ck_assert_int_eq(role.until_ns, ns(14500));
    tell("{\"event\": \"unsteady\", \"group\": \"g\", \"reason\": \"handover\"}");
    ck_assert(!role.is_held);
    ck_assert_int_eq(role.until_ns, ns(14500));
}

TEST(the_turn_is_another_role)
{
    role.kind = ROLE_TURN;
    tell_state("{\"group\": \"g\", \"until\": 7, \"steady_until\": 9, \"parameters\": {}}");
    ck_assert_int_eq(role.until_ns, ns(7000));
    tell("{\"event\": \"renew\", \"group\": \"g\", \"until\": 8.5, \"slot\": 6}");
    ck_assert_int_eq(role.until_ns, ns(8500));
    ck_assert_int_eq(role.slot, 6);
    tell("{\"event\": \"detag\", \"group\": \"g\", \"by\": \"b\"}");
    ck_assert(!role.is_held);
}

TEST(another_group_and_what_has_no_form_change_nothing)
{
    tell_state("{\"group\": \"g\", \"steady_until\": 9, \"view\": 3, \"parameters\": {}}");
    tell("{\"event\": \"unsteady\", \"group\": \"h\"}");
    tell("{\"event\": 5}");
    tell("[]");
    ck_assert_int_eq(role.until_ns, ns(9000));
    ck_assert_int_eq(role.view, 3);
    tell("{\"event\": \"settling\", \"group\": \"g\"}");
    ck_assert_int_eq(role.view, 0);
    tell("{\"event\": \"settled\", \"group\": \"g\", \"view\": 4}");
    ck_assert_int_eq(role.view, 4);
}

CASE("L9: outages");

TEST(a_lost_connection_leaves_half_a_gap)
{
    tell_state("{\"group\": \"g\", \"steady_until\": 3}");
    role_disconnect(&role, ns(100));
    ck_assert_int_eq(role.until_ns, ns(850));
    tell_state("{\"group\": \"g\", \"steady_until\": 3}"); // only the stream was dropped
    ck_assert_int_eq(role.until_ns, ns(3000));
    role_disconnect(&role, ns(2900));
    ck_assert_int_eq(role.until_ns, ns(3000));
    tell("{\"event\": \"link-down\", \"group\": \"g\"}"); // the agent has kept the role
    ck_assert_int_eq(role.until_ns, ns(3000));
    tell("{\"event\": \"unsteady\", \"group\": \"g\", \"reason\": \"link\"}");
    tell("{\"event\": \"link-down\", \"group\": \"g\"}");
    ck_assert_int_eq(role.until_ns, ns(750));
}

TEST(a_stopping_command_keeps_its_time_in_an_outage_under_hold)
{
    tell_state("{\"group\": \"g\"}");
    tell("{\"event\": \"steady\", \"group\": \"g\", \"until\": 9.8, \"notice\": 3}");
    tell("{\"event\": \"unsteady\", \"group\": \"g\", \"reason\": \"handover\"}");
    tell("{\"event\": \"stopping\", \"group\": \"g\", \"until\": 9.8}");
    tell("{\"event\": \"link-down\", \"group\": \"g\"}");
    ck_assert_int_eq(role.until_ns, ns(9800));

    tell("{\"event\": \"stopping\", \"group\": \"g\", \"until\": 0}"); // as on Serf
    tell("{\"event\": \"link-down\", \"group\": \"g\"}");
    ck_assert_int_eq(role.until_ns, ns(750));
}

TEST(a_strict_role_outlasts_the_link_and_has_smaller_margins)
{
    tell_state("{\"group\": \"g\", \"strict\": {\"term\": 4}}");
    tell("{\"event\": \"steady\", \"group\": \"g\", \"until\": 0.9}");
    tell("{\"event\": \"link-down\", \"group\": \"g\"}");
    ck_assert_int_eq(role.until_ns, ns(900));
    ck_assert_int_eq(role.fence, 4);
    ck_assert_int_eq(role_gap_ns(&role), ns(540));
}

CASE("run");

TEST(a_lock_ends_with_its_connection)
{
    role.kind = ROLE_LOCK;
    tell("{\"event\": \"lock\", \"group\": \"g\", \"until\": 10, \"token\": 7}");
    ck_assert(role.is_held);
    role_disconnect(&role, ns(100));
    ck_assert(!role.is_held);
    ck_assert_int_eq(role.until_ns, ns(100));
}

TEST(another_clock_is_detected_in_both_directions)
{
    json_t *answer = json_pack("{s:f}", "mono", 50.0);
    ck_assert(role_shares_clock(answer, ns(49000), ns(51000)));
    ck_assert(!role_shares_clock(answer, ns(49000), ns(49990)));
    ck_assert(!role_shares_clock(answer, ns(50010), ns(51000)));
    json_decref(answer);
}

// --- The deadline --------------------------------------------------------------------------------

static void ck_deed(const struct deadline *deadline, int64_t at_ms, enum deadline_action deed,
                    int64_t next_ms)
{
    int64_t next_ns = 0;
    ck_assert_int_eq(deadline_next_action(deadline, ns(at_ms), &next_ns), deed);
    ck_assert_int_eq(next_ns, ns(next_ms));
}

TEST(a_lapsing_lease_stops_the_command_whatever_its_grace)
{
    struct deadline deadline = {.until_ns = ns(3000), .gap_ns = ns(1500), .grace_ns = ns(86400000)};
    ck_deed(&deadline, 2624, DEADLINE_WAIT, 2625);
    ck_deed(&deadline, 2625, DEADLINE_TERM, 2950);
    deadline.term_sent_ns = ns(2625);
    ck_deed(&deadline, 2949, DEADLINE_WAIT, 2950);
    ck_deed(&deadline, 2950, DEADLINE_KILL, 2952);
    ck_deed(&deadline, 9000, DEADLINE_KILL, 9250);
}

TEST(a_short_gap_has_shorter_margins)
{
    struct deadline deadline = {.until_ns = ns(1000), .gap_ns = ns(120), .grace_ns = ns(120)};
    ck_deed(&deadline, 954, DEADLINE_WAIT, 955);
    ck_deed(&deadline, 955, DEADLINE_TERM, 970);
    ck_deed(&deadline, 970, DEADLINE_KILL, 972);
}

TEST(an_orderly_end_gives_the_grace_but_not_beyond_until)
{
    struct deadline deadline = {
        .until_ns = ns(10000), .gap_ns = ns(1500), .grace_ns = ns(3000), .term_sent_ns = ns(2000)};
    ck_deed(&deadline, 4999, DEADLINE_WAIT, 5000);
    ck_deed(&deadline, 5000, DEADLINE_KILL, 5002);
    deadline.term_sent_ns = ns(9000);
    ck_deed(&deadline, 9500, DEADLINE_WAIT, 9950);
}

// --- The duty ------------------------------------------------------------------------------------

static struct directive ck_directive(int64_t at_ms, enum directive_type kind)
{
    struct directive directive = role_control_next(&duty, &role, ns(at_ms));
    ck_assert_int_eq(directive.kind, kind);
    return directive;
}

static void hold_until(int64_t ms)
{
    role.is_held = true;
    role.until_ns = ns(ms);
}

TEST(a_command_runs_while_the_role_lasts)
{
    ck_directive(0, DIRECTIVE_NONE);
    hold_until(2000);
    ck_assert_int_eq(ck_directive(1000, DIRECTIVE_START).deadline.until_ns, ns(2000));
    ck_directive(1000, DIRECTIVE_NONE);
    hold_until(3000);
    ck_assert_int_eq(ck_directive(1500, DIRECTIVE_RENEW).deadline.until_ns, ns(3000));
    role.is_held = false;
    ck_assert_int_eq(ck_directive(2500, DIRECTIVE_STOP).deadline.until_ns, ns(3000));
    ck_directive(2500, DIRECTIVE_NONE);
    hold_until(5000); // again, before the command has ended
    ck_directive(2600, DIRECTIVE_RENEW);
    ck_directive(2600, DIRECTIVE_NONE);
    role_control_ended(&duty);
    ck_directive(2700, DIRECTIVE_START);
    duty.is_leaving = true;
    ck_directive(2800, DIRECTIVE_STOP);
    role_control_ended(&duty);
    ck_directive(2900, DIRECTIVE_NONE);
}

TEST(any_grace_starts_a_command_but_a_lapsing_lease_does_not)
{
    duty.grace_ns = ns(86400000);
    hold_until(1000);
    ck_directive(625, DIRECTIVE_NONE);
    hold_until(2000);
    ck_directive(1624, DIRECTIVE_START);
}

TEST(the_grace_is_a_gap_unless_it_is_given)
{
    duty.grace_ns = -1;
    hold_until(2000);
    ck_assert_int_eq(ck_directive(1000, DIRECTIVE_START).deadline.grace_ns, ns(1500));
}

static const struct {
    const char *end;
    bool is_retained;
    int64_t grace_ms;
} ends[] = {
    {"{\"event\": \"unsteady\", \"reason\": \"handover\"}", true, 8000},
    {"{\"event\": \"unsteady\", \"reason\": \"disabled\"}", true, 8000},
    {"{\"event\": \"unsteady\", \"reason\": \"stop\"}", true, 8000},
    {"{\"event\": \"unsteady\", \"reason\": \"handover\"}", false, 1500},
    {"{\"event\": \"unsteady\", \"reason\": \"handover\", \"by\": \"b\"}", true, 1500},
    {"{\"event\": \"unsteady\", \"reason\": \"link\"}", true, 1500},
};

TEST(default_grace_is_long_only_if_the_successor_waits, .loops = sizeof ends / sizeof *ends)
{
    duty.grace_ns = -1;
    tell("{\"event\": \"steady\", \"until\": 10, \"notice\": 3}");
    ck_assert_int_eq(ck_directive(0, DIRECTIVE_START).deadline.notice_ns, ns(1500));
    tell(ends[_i].end);
    ck_directive(0, DIRECTIVE_STOP);
    if (ends[_i].is_retained) {
        tell("{\"event\": \"stopping\", \"until\": 10}");
    }
    role_control_next(&duty, &role, 0);
    ck_assert_int_eq(duty.deadline.grace_ns, ns(ends[_i].grace_ms));
}

TEST(rival_shortens_the_default_grace_of_a_leaving_runner)
{
    duty.grace_ns = -1;
    hold_until(10000);
    ck_directive(0, DIRECTIVE_START);
    duty.is_leaving = true;
    ck_assert_int_eq(ck_directive(0, DIRECTIVE_STOP).deadline.grace_ns, ns(8000));
    tell("{\"event\": \"unsteady\", \"reason\": \"handover\", \"by\": \"b\"}");
    ck_assert_int_eq(ck_directive(0, DIRECTIVE_RENEW).deadline.grace_ns, ns(1500));
}

TEST(the_grace_of_a_turn_comes_before_its_end)
{
    role.kind = ROLE_TURN;
    duty.grace_ns = ns(6000);
    tell("{\"event\": \"tag\", \"until\": 8}");
    struct directive directive = ck_directive(0, DIRECTIVE_START);
    ck_assert_int_eq(deadline_term_ns(&directive.deadline), ns(1950));
    duty = (struct role_control){.grace_ns = ns(60000)}; // longer than the turn
    directive = ck_directive(0, DIRECTIVE_START);
    ck_assert_int_eq(deadline_term_ns(&directive.deadline), ns(3950));
}

TEST(the_grace_of_a_turn_counts_from_its_planned_end)
{
    role.kind = ROLE_TURN;
    duty.grace_ns = ns(2000);
    tell("{\"event\": \"tag\", \"until\": 4, \"ends\": 8}");
    struct directive directive = ck_directive(0, DIRECTIVE_START);
    ck_assert_int_eq(deadline_term_ns(&directive.deadline), ns(3625));
    tell("{\"event\": \"renew\", \"until\": 7.5, \"ends\": 8, \"reason\": \"until\"}");
    directive = ck_directive(0, DIRECTIVE_RENEW);
    ck_assert_int_eq(deadline_term_ns(&directive.deadline), ns(5950));
}

TEST(a_new_epoch_restarts_the_command)
{
    tell_state("{\"group\": \"g\", \"steady_until\": 3, \"epoch\": 9007199254740991}");
    ck_assert_int_eq(ck_directive(0, DIRECTIVE_START).epoch, 9007199254740991);
    tell("{\"event\": \"steady\", \"until\": 4, \"epoch\": 9007199254740991}");
    ck_directive(0, DIRECTIVE_RENEW);
    tell("{\"event\": \"steady\", \"until\": 4, \"epoch\": 9007199254740992}");
    ck_directive(0, DIRECTIVE_STOP);
    role_control_ended(&duty);
    ck_assert_int_eq(ck_directive(0, DIRECTIVE_START).epoch, 9007199254740992);
}
