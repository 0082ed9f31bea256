// SPDX-License-Identifier: MIT
// Rules AL15 and AL16, from a register that is an array to the text of the alarm. The agent surveys
// only after a change or at its deadline, so a wrong deadline shows.
#include "base/util/time_units.h"
#include "daemon/alerts/alert_body.h"
#include "daemon/alerts/alert_nodes.h"
#include "daemon/config/register_settings.h"
#include "harness/test.h"

#include <string.h>
#include <sys/param.h>

enum { NAMES_MAX = 1500, START = 1000000, WAIT = 30, GATHER = 180, HOUR = 3600, NO_ALARM = -1 };

static struct name {
    struct name_view view;
    struct register_entry entry;
    char details[200];
    bool is_silent; // the name responds to no question
    int questions;
} names[NAMES_MAX];

static uint32_t count;
static int now;
static bool has_changed;
static struct alert_names records;
static struct alert_follower follower;
static struct alert_times times;
static struct alert_news news;
static json_t *body;

// --- The register --------------------------------------------------------------------------------

bool register_walk(const struct agent_group *group, struct name_cursor *cursor,
                   struct name_view *view)
{
    (void)group;
    *view = names[cursor->stations].view;
    return cursor->stations++ < count;
}

bool register_look_up(const struct agent_group *group, const char *name, struct name_view *view)
{
    for (struct name_cursor at = {0}; register_walk(group, &at, view);) {
        if (strcmp(view->name, name) == 0) {
            return true;
        }
    }
    return false;
}

struct name_counts register_count(const struct agent_group *group)
{
    (void)group;
    return (struct name_counts){.total = count};
}

bool register_has_stations(const struct agent_group *group)
{
    (void)group;
    return true;
}

bool settings_expects(const struct group_settings *group, const char *name)
{
    (void)group;
    (void)name;
    return false;
}

static void set_state(struct name *name, enum name_state state)
{
    name->view.state = state;
    name->view.is_missing = state == NAME_OFFLINE && !name->view.is_muted;
    name->view.is_excused = state == NAME_OFFLINE && name->view.is_muted;
    name->view.since_ms = now * MS_PER_S;
    name->view.reason = "lost";
    if (state == NAME_ASLEEP) {
        name->entry.observed.seen_ms = now * MS_PER_S;
    }
    has_changed = true;
}

static void join(struct name *name)
{
    name->entry.observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                                .seen_ms = now * MS_PER_S,
                                                .reason = NAME_EXPIRED,
                                                .is_present = true};
    name->entry.member.heard_ns = now * NS_PER_S;
    name->is_silent = false;
    set_state(name, NAME_ONLINE);
}

static void leave(struct name *name)
{
    set_state(name, NAME_OFFLINE);
}

static void make_leave_pending(struct name *name)
{
    name->entry.observed.is_present = false;
    name->entry.observed.reason = NAME_LOST;
    name->entry.observed.deadline_ns = (now + HOUR) * NS_PER_S;
    has_changed = true;
}

// `labels` has the members of a JSON object, with ' for each quotation mark.
static struct name *add_host(const char *text, const char *labels)
{
    struct name *name = &names[count++];
    *name = (struct name){.entry = {.key = register_key(text), .row.has_leave_after = true}};
    snprintf(name->entry.name, sizeof name->entry.name, "%s", text);
    snprintf(name->details, sizeof name->details, "{'tags':{%s},'version':'1'}", labels);
    for (char *at = name->details; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    name->entry.row.is_actord = true;
    name->entry.member.keepalive_s = 120;
    name->view = (struct name_view){
        .name = name->entry.name, .details = name->details, .entry = &name->entry};
    join(name);
    return name;
}

static struct name *add_station(const char *text, const char *labels)
{
    struct name *name = add_host(text, labels);
    name->entry.row = (struct register_row){.for_s = 110};
    name->entry.station = (struct station_fields){0};
    name->view.is_station = true;
    return name;
}

// --- The agent -----------------------------------------------------------------------------------

static void respond(const struct name *name)
{
    alert_nodes_receive(&records, &name->view, &(struct alert_question){0}, now * NS_PER_S);
    has_changed = true;
}

static void survey(void)
{
    const struct alert_survey request = {.self = "self",
                                         .times = &times,
                                         .now_ms = now * MS_PER_S,
                                         .covered_ns = follower.knowledge.covered_ns,
                                         .is_caught_up = true};
    const struct alert_question question = alert_nodes_survey(&records, &request);
    alert_names_survey(&records, &request);
    news =
        alert_news_survey(&follower.knowledge, records.records, records.count, ALERT_NEVER, &times);
    has_changed = false;

    for (struct name *name = names; name < names + count; name++) {
        if (!alert_question_has(&question, name->entry.key)) {
            continue;
        }
        name->questions++;
        if (!name->is_silent) {
            respond(name);
        }
    }
}

// Delivers a message, and returns its text.
static const char *deliver(void)
{
    const struct alert_delivery last = {true, records.missing, times.now_ns, times.now_ns, true};
    json_decref(body);
    body = alert_body(&(struct alert_request){.group_name = "g",
                                              .node = "self",
                                              .names = &records,
                                              .knowledge = &follower.knowledge,
                                              .times = &times,
                                              .has_broker = true});
    alert_knowledge_update(&follower.knowledge, records.records, records.count, &last, &times);
    has_changed = true;
    return json_string_value(json_object_get(body, "text"));
}

// Runs until an alarm is due, and returns after how many seconds; or NO_ALARM.
static int run(int seconds)
{
    for (int i = 0; i < seconds; i++, now++) {
        times.now_ns = now * NS_PER_S;
        if (has_changed || times.now_ns >= MIN(records.review_ns, news.review_ns)) {
            survey();
        }
        if (news.alarm_ns <= times.now_ns) {
            return i;
        }
    }
    return NO_ALARM;
}

#define RUN_QUIETLY(seconds) ck_assert_int_eq(run(seconds), NO_ALARM)

static void start_agent(void)
{
    follower = (struct alert_follower){.knowledge.covered_ns = START * NS_PER_S};
    alert_names_init(&records, 1);
    alert_names_attach(&records, &follower);
    has_changed = true;
}

static void stop_agent(void)
{
    alert_names_detach(&records, &follower);
    alert_names_free(&records);
}

static void set_up(void)
{
    count = 0;
    now = START;
    body = NULL;
    times = (struct alert_times){
        .gap_ns = 1500 * NS_PER_MS, .wait_ns = WAIT * NS_PER_S, .interval_ns = 360 * NS_PER_S};
    start_agent();
    add_host("self", "'site':'hq','env':'prod'");
}

static void tear_down(void)
{
    stop_agent();
    json_decref(body);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);

// --- AL15 ----------------------------------------------------------------------------------------

CASE("neighbours");

#define NORTH "'site':'north','env':'prod'"

static struct name *a, *b;

// Adds two hosts on one site, of which `b` is silent.
static void add_pair(void)
{
    a = add_host("a", NORTH);
    b = add_host("b", NORTH);
    b->is_silent = true;
    RUN_QUIETLY(HOUR);
}

TEST(response_of_a_neighbour_lets_the_alarm_come_as_usual)
{
    add_pair();
    const struct name *c = add_host("c", NORTH), *other = add_host("other", "'site':'south'");
    RUN_QUIETLY(10);
    leave(a);
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_int_eq(c->questions, 1);
    ck_assert_int_eq(other->questions, 0);
}

TEST(silent_neighbour_makes_the_alarm_gather_despite_a_label_that_all_have)
{
    add_pair();
    leave(a);
    ck_assert_int_eq(run(HOUR), GATHER);
    ck_assert_int_eq(b->questions, 3);
}

TEST(wait_ends_when_the_whole_site_has_left)
{
    add_pair();
    leave(a);
    RUN_QUIETLY(100);
    leave(b);
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(), "g: 2 of 3 are missing. New: b, a.");
}

TEST(lost_question_is_repeated_in_time)
{
    add_pair();
    leave(a);
    RUN_QUIETLY(8);
    ck_assert_int_eq(b->questions, 1);
    b->is_silent = false;
    ck_assert_int_eq(run(HOUR), WAIT - 8);
}

TEST(report_of_a_station_ends_the_wait)
{
    add_pair();
    struct name *station = add_station("s", NORTH);
    leave(a);
    RUN_QUIETLY(60);
    station->entry.observed.seen_ms = now * MS_PER_S; // which changes no row
    const int seconds = run(HOUR);
    ck_assert(seconds >= 0 && seconds <= 5);
}

TEST(pending_leave_of_a_device_is_a_doubt)
{
    struct name *first = add_station("first", NORTH), *second = add_station("second", NORTH);
    RUN_QUIETLY(10);
    leave(first);
    RUN_QUIETLY(20);
    make_leave_pending(second);
    has_changed = false; // a will changes no row
    ck_assert_int_eq(run(HOUR), GATHER - 20);
    ck_assert_int_eq(second->questions, 0);
}

TEST(long_break_of_a_flaky_neighbour_is_no_doubt)
{
    struct name *first = add_station("first", NORTH), *flaky = add_station("flaky", NORTH);
    RUN_QUIETLY(10);
    make_leave_pending(flaky);
    flaky->entry.observed.began_ns = now * NS_PER_S;
    RUN_QUIETLY(GATHER + 10);
    leave(first);
    ck_assert_int_eq(run(HOUR), WAIT);
}

TEST(neighbour_that_cannot_respond_delays_nothing)
{
    add_pair();
    b->entry.row.has_leave_after = false;
    set_state(add_host("sleeper", NORTH), NAME_ASLEEP);
    add_station("s", NORTH);
    leave(a);
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_int_eq(b->questions, 0);
}

TEST(shared_version_makes_no_neighbour)
{
    add_pair();
    struct name *other = add_host("other", "");
    leave(other);
    ck_assert_int_eq(run(HOUR), WAIT);
}

TEST(critical_host_ends_the_wait_for_all)
{
    add_pair();
    struct name *critical = add_host("db", NORTH);
    critical->entry.member.keepalive_s = WAIT;
    leave(a);
    leave(critical);
    ck_assert_int_eq(run(HOUR), WAIT);
}

TEST(critical_station_does_not_wait_but_a_talkative_device_does, .loops = 2)
{
    add_pair();
    struct name *station = add_station("s", NORTH);
    a->is_silent = true;
    station->entry.row.for_s = 9;
    station->entry.station.watches = (uint64_t)_i;
    leave(station);
    ck_assert_int_eq(run(HOUR), _i == 0 ? WAIT : GATHER);
}

TEST(three_agents_of_a_site_are_asked)
{
    add_pair();
    for (int i = 0; i < 9; i++) {
        add_host((char[]){'h', (char)('0' + i), '\0'}, NORTH)->is_silent = true;
    }
    leave(a);
    ck_assert_int_eq(run(HOUR), GATHER);
    int asked = 0;
    for (uint32_t i = 0; i < count; i++) {
        asked += names[i].questions > 0;
    }
    ck_assert_int_eq(asked, 3);
}

TEST(question_of_another_agent_serves_this_one)
{
    add_pair();
    const struct name *other = add_host("other", "");
    leave(a);
    RUN_QUIETLY(1);
    alert_nodes_receive(&records, &other->view, &(struct alert_question){1, {b->entry.key}},
                        now * NS_PER_S);
    has_changed = true;
    RUN_QUIETLY(6);
    ck_assert_int_eq(b->questions, 0);
    ck_assert_int_eq(run(HOUR), GATHER - 7);
}

TEST(more_labels_than_the_search_holds_are_ignored)
{
    add_pair();
    a->is_silent = true;
    while (count < NAMES_MAX - 1) {
        char text[16], labels[64];
        snprintf(text, sizeof text, "s%u", count);
        snprintf(labels, sizeof labels, "'site':'north','a':'%u','b':'%u'", count, count);
        leave(add_station(text, labels));
    }
    ck_assert_int_eq(run(HOUR), GATHER);
}

// --- AL16 ----------------------------------------------------------------------------------------

CASE("gateways");

#define EAST "'site':'east','via':'gw'"

static struct name *gateway, *pump, *host;

static void add_site(void)
{
    gateway = add_host("gw", "'site':'east'");
    pump = add_station("pump", EAST);
    host = add_host("host", EAST);
    RUN_QUIETLY(HOUR);
}

static void cut_site(void)
{
    gateway->is_silent = host->is_silent = true;
}

// The gateway sleeps, and the wills of its site follow.
static void shut_down_site(void)
{
    add_site();
    cut_site();
    set_state(gateway, NAME_ASLEEP);
    RUN_QUIETLY(90);
    leave(pump);
    RUN_QUIETLY(90);
    leave(host);
    RUN_QUIETLY(HOUR);
}

static void assert_no_news(void)
{
    RUN_QUIETLY(HOUR);
    ck_assert_int_eq(news.other_ns, ALERT_NEVER);
}

TEST(alarm_of_a_gateway_counts_labels_and_waits_for_no_will)
{
    add_site();
    struct name *far = add_station("far", "'via':'host'");
    cut_site();
    leave(gateway);
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(), "g: 1 of 5 is missing. New: gw (3 behind it).");
    RUN_QUIETLY(100);
    leave(far);
    leave(pump);
    leave(host);
    assert_no_news();
    ck_assert_str_eq(deliver(), "g: 4 of 5 are missing. Still missing: gw (3 behind it).");
}

TEST(dependants_that_leave_first_wait_for_the_gateway)
{
    add_site();
    struct name *far = add_station("far", "'via':'pump'");
    cut_site();
    leave(far);
    RUN_QUIETLY(40);
    leave(pump);
    RUN_QUIETLY(80);
    leave(gateway);
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(), "g: 3 of 5 are missing. New: gw (3 behind it).");
}

TEST(site_that_returns_with_its_gateway_is_no_news)
{
    shut_down_site();
    join(pump); // a router may be up before its agent
    RUN_QUIETLY(60);
    join(gateway);
    RUN_QUIETLY(60);
    ck_assert(records.has_pending_leave);
    join(host);
    assert_no_news();
    ck_assert(!records.has_pending_leave);
}

TEST(unrelated_alarm_omits_the_site_of_a_sleeping_gateway)
{
    shut_down_site();
    leave(add_host("other", ""));
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(),
                     "g: 1 of 5 is missing. 2 names are offline behind a gateway. New: other.");
    join(gateway);
    join(pump);
    join(host);
    assert_no_news();
}

TEST(name_that_stays_missing_is_new_a_gather_time_after_the_first_return)
{
    shut_down_site();
    struct name *other = add_host("other", "");
    join(gateway);
    join(host);
    RUN_QUIETLY(20);
    make_leave_pending(gateway);
    RUN_QUIETLY(150);
    leave(other);
    ck_assert_int_eq(run(HOUR), GATHER - 170);
    ck_assert_str_eq(deliver(), "g: 2 of 5 are missing. New: other, pump.");
}

TEST(gather_time_begins_at_a_return_that_changes_no_row, .loops = 5)
{
    add_site();
    leave(add_host("other", "")); // without a missing name, AL14 surveys in each second
    ck_assert_int_eq(run(HOUR), WAIT);
    deliver();
    cut_site();
    make_leave_pending(gateway);
    leave(pump);
    RUN_QUIETLY(300 + _i);
    join(gateway);
    has_changed = false;
    ck_assert_int_eq(run(HOUR), GATHER);
}

TEST(reported_name_is_not_new_after_the_next_break)
{
    add_site();
    gateway->entry.row.has_leave_after = host->entry.row.has_leave_after = false;
    leave(pump);
    ck_assert_int_eq(run(HOUR), WAIT);
    deliver();
    make_leave_pending(gateway);
    RUN_QUIETLY(300);
    ck_assert_str_eq(deliver(), "g: 1 of 4 is missing. Still missing: pump.");
    join(gateway);
    assert_no_news();
}

TEST(breaks_behind_a_gateway_are_no_flapping)
{
    add_site();
    for (int i = 0; i < 4; i++) {
        cut_site();
        leave(pump);
        RUN_QUIETLY(60);
        make_leave_pending(gateway);
        RUN_QUIETLY(60);
        join(gateway);
        join(pump);
        join(host);
        RUN_QUIETLY(200);
        ck_assert_int_eq(news.other_ns, ALERT_NEVER);
    }
}

TEST(break_that_is_too_short_for_the_gateways_will_is_no_news, .loops = 2)
{
    add_site();
    cut_site();
    leave(pump);
    RUN_QUIETLY(80);
    respond(_i == 0 ? gateway : host);
    RUN_QUIETLY(40);
    join(pump);
    assert_no_news();
}

TEST(will_that_follows_the_gateways_return_is_behind_it)
{
    add_site();
    make_leave_pending(gateway);
    RUN_QUIETLY(60);
    join(gateway);
    RUN_QUIETLY(20);
    leave(pump);
    ck_assert_int_eq(run(HOUR), GATHER - 20);
}

TEST(death_behind_a_living_gateway_is_told_as_usual)
{
    add_site();
    leave(pump);
    RUN_QUIETLY(10);
    set_state(gateway, NAME_ASLEEP);
    ck_assert_int_eq(run(HOUR), WAIT - 10);
}

TEST(later_return_of_the_gateway_delays_no_alarm, .loops = 2)
{
    if (_i == 0) {
        add_site();
        leave(pump);
    } else {
        shut_down_site();
        join(gateway);
        join(host);
        RUN_QUIETLY(GATHER - WAIT);
    }
    RUN_QUIETLY(10);
    make_leave_pending(gateway);
    RUN_QUIETLY(10);
    join(gateway);
    ck_assert_int_eq(run(HOUR), WAIT - 20);
}

TEST(living_host_with_the_label_disproves_it)
{
    add_site();
    set_state(gateway, NAME_ASLEEP);
    RUN_QUIETLY(10);
    leave(pump);
    const int seconds = run(HOUR);
    ck_assert(seconds >= WAIT && seconds <= GATHER + 6);
}

TEST(name_that_has_outlived_its_gateway_is_an_alarm, .loops = 2)
{
    add_site();
    host->entry.row.has_leave_after = false;
    set_state(gateway, NAME_ASLEEP);
    RUN_QUIETLY(210 + _i);
    leave(pump);
    ck_assert_int_eq(run(HOUR), _i == 0 ? NO_ALARM : WAIT);
}

TEST(site_inherits_the_mute_of_its_gateway_only_while_that_is_offline)
{
    add_site();
    gateway->view.is_muted = true;
    leave(host);
    ck_assert_int_eq(run(HOUR), WAIT);
    deliver();
    leave(gateway);
    leave(pump);
    assert_no_news();
}

TEST(wrong_labels_hide_nobody)
{
    struct name *program = add_host("program", "");
    program->view.state = NAME_OFFLINE;
    leave(add_host("a", "'via':'b'"));
    leave(add_host("b", "'via':'a'"));
    leave(add_host("tail", "'via':'a'"));
    leave(add_host("loop", "'via':'loop'"));
    leave(add_host("typo", "'via':'nobody'"));
    leave(add_host("late", "'via':'program'"));
    leave(add_host("odd", "'x\\'via':'typo'"));
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(), "g: 7 of 8 are missing. New: a, b, late, loop, odd, tail, typo.");
}

TEST(name_of_a_gateway_may_need_an_escape)
{
    leave(add_host("g\"w", ""));
    leave(add_host("a", "'via':'g\\'w'"));
    ck_assert_int_eq(run(HOUR), WAIT);
    ck_assert_str_eq(deliver(), "g: 2 of 3 are missing. New: g?w (1 behind it).");
}

TEST(removal_of_the_label_releases_a_name)
{
    shut_down_site();
    pump->view.details = host->view.details = NULL;
    has_changed = true;
    ck_assert_int_eq(run(HOUR), WAIT);
}

TEST(restarted_agent_finds_the_site_behind_its_gateway)
{
    shut_down_site();
    stop_agent();
    start_agent();
    assert_no_news();
}

TEST(restarted_agent_dates_an_absence_by_the_will_and_not_by_the_leave)
{
    add_site();
    cut_site();
    host->entry.row.leave_after_ms = 300 * MS_PER_S;
    set_state(gateway, NAME_ASLEEP);
    make_leave_pending(host);
    RUN_QUIETLY(300);
    leave(host);
    RUN_QUIETLY(10);
    stop_agent();
    start_agent();
    RUN_QUIETLY(HOUR);
}

TEST(restarted_agent_finds_the_gateways_return_in_its_row)
{
    shut_down_site();
    stop_agent();
    join(gateway);
    gateway->entry.row.reason = NAME_RETURNED;
    now += 60;
    start_agent();
    ck_assert_int_eq(run(HOUR), GATHER - 60);
}

TEST(absence_in_the_rows_is_news_only_without_a_gateway)
{
    add_site();
    struct name *other = add_station("other", "'via':'nobody'");
    other->entry.row.absences[0] = pump->entry.row.absences[0] =
        (struct absence){.left_ms = (now - 600) * MS_PER_S, .joined_ms = now * MS_PER_S};
    stop_agent();
    start_agent();
    RUN_QUIETLY(1);
    ck_assert_ptr_nonnull(strstr(deliver(), "there. Was away: other."));
}

// --- Questions -----------------------------------------------------------------------------------

CASE("questions");

TEST(question_has_a_limit_and_survives_its_encoding)
{
    struct alert_question question = {0}, decoded;
    uint8_t bytes[2 * ALERT_QUESTION_BYTES] = {0};
    for (uint64_t i = 1; i <= ALERT_ASKED_MAX + 1; i++) {
        ck_assert(alert_question_add(&question, i << 56) == (i <= ALERT_ASKED_MAX));
    }
    ck_assert_uint_eq(alert_question_encode(&question, bytes), ALERT_QUESTION_BYTES);
    ck_assert(alert_question_decode(bytes, sizeof bytes, &decoded));
    ck_assert_uint_eq(decoded.count, ALERT_ASKED_MAX);
    ck_assert_mem_eq(decoded.keys, question.keys, sizeof question.keys);
    ck_assert(alert_question_decode(bytes, 15, &decoded) && decoded.count == 0);
    ck_assert(!alert_question_decode(bytes, 7, &decoded));
    ck_assert(!alert_question_decode((const uint8_t *)"about?/a/", 9, &decoded));
}

TEST(agent_responds_only_if_asked_and_once_in_a_gap)
{
    const struct alert_question question = {2, {16, 32}};
    ck_assert(alert_question_needs_response(&question, 32, NS_PER_S, NS_PER_S));
    ck_assert(!alert_question_needs_response(&question, 32, NS_PER_S - 1, NS_PER_S));
    ck_assert(!alert_question_needs_response(&question, 48, NS_PER_S, NS_PER_S));
}
