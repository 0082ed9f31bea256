// SPDX-License-Identifier: MIT
// The rules of a follower in virtual time, its parsers, and the arguments of actor_follow().
#include "asyncactor/follow.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "harness/test.h"
#include "lib/follow/follow_text.h"

#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#define EXPECT(text)                  \
    do {                              \
        ck_assert_str_eq(seen, text); \
        seen[0] = '\0';               \
    } while (0)

enum { LIVE, RETAINED };
enum { NAMES = 26 };

static struct follower follower;
static struct followed_name names[NAMES];
static enum name_state copy[NAMES]; // by the first letter, as an application would keep it
static int64_t now_ns, due_ns;
static bool has_stations, wants_connection;
static char seen[512];

static void note(const char *first, const char *second)
{
    size_t used = strlen(seen);
    snprintf(seen + used, sizeof seen - used, "%s%s%s;", first, second[0] != '\0' ? " " : "",
             second);
}

static void on_change(void *context, const char *name, const struct followed_state *state)
{
    (void)context;
    enum name_state next = state->state == NAME_FORGOTTEN ? NAME_UNKNOWN : state->state;
    if (copy[name[0] - 'a'] == next) {
        ck_abort_msg("%s is reported twice as %s", name, name_state_text(state->state));
    }
    copy[name[0] - 'a'] = next;
    note(name, name_state_text(state->state));
}

static void on_status(void *context, enum follower_status status)
{
    (void)context;
    note(actor_list_status_text((enum actor_list_status)status), "");
}

static void on_problem(void *context, enum follower_problem problem)
{
    static const char *const words[] = {"", "summary", "renewal", "stations", "retained", "states"};
    (void)context;
    note("lacks", words[problem]);
}

static void on_reconnect(void *context)
{
    (void)context;
    wants_connection = true;
    note("reconnect", "");
}

static void step(struct follower_input input)
{
    input.now = (struct register_time){now_ns, now_ns / NS_PER_MS};
    due_ns = follower_step(&follower, &input);
}

static void feed(enum follower_input_type type)
{
    step((struct follower_input){.type = type});
}

static void pass_s(int seconds)
{
    const int64_t end_ns = now_ns + seconds * NS_PER_S;
    while (due_ns <= end_ns) {
        now_ns = due_ns;
        feed(FOLLOWER_INPUT_TIMER);
    }
    now_ns = end_ns;
}

// "s" is a station.
static void state(int how, const char *name, enum name_state value, int64_t since_ms)
{
    step((struct follower_input){
        .type = FOLLOWER_INPUT_STATE,
        .name = name,
        .state = {.state = value, .since_ms = since_ms, .is_station = name[0] == 's'},
        .is_retained = how == RETAINED});
}

static void summary(int how, uint32_t joined, uint32_t offline, int age_s)
{
    const int64_t until_ms = now_ns / NS_PER_MS + (180 - age_s) * MS_PER_S;
    step((struct follower_input){
        .type = FOLLOWER_INPUT_SUMMARY,
        .summary = {joined, offline, until_ms, 180000, has_stations, "writer"},
        .is_retained = how == RETAINED});
}

static void set_up(void)
{
    static const struct follower_ops ops = {on_change, on_status, on_problem, on_reconnect};
    follower = (struct follower){.ops = &ops, .names = names, .capacity = NAMES};
    memset(copy, 0, sizeof copy);
    now_ns = 10000 * NS_PER_S;
    has_stations = true;
    wants_connection = false;
    seen[0] = '\0';
    feed(FOLLOWER_INPUT_UP);
}

static void read_two_names(void)
{
    summary(RETAINED, 1, 1, 0);
    state(RETAINED, "a", NAME_ONLINE, 5);
    state(RETAINED, "s", NAME_OFFLINE, 5);
    pass_s(1);
    EXPECT("a online;s offline;complete;");
}

static void reconnect(void)
{
    feed(FOLLOWER_INPUT_DOWN);
    pass_s(5);
    feed(FOLLOWER_INPUT_UP);
    EXPECT("disconnected;partial;");
}

FIXTURE(.set_up = set_up, .timeout_s = 60);
CASE("follow: rules");

TEST(each_change_is_one_call)
{
    read_two_names();
    state(LIVE, "a", NAME_ONLINE, 6);
    state(LIVE, "a", NAME_ASLEEP, 1);
    state(LIVE, "s", NAME_FORGOTTEN, 0);
    state(LIVE, "s", NAME_FORGOTTEN, 0);
    pass_s(100);
    EXPECT("a asleep;s forgotten;");
}

TEST(own_outage_is_caught_up)
{
    read_two_names();
    reconnect();
    state(RETAINED, "a", NAME_OFFLINE, 6);
    summary(RETAINED, 0, 1, 0);
    pass_s(1);
    EXPECT("a offline;s forgotten;complete;");
}

TEST(empty_broker_forgets_nobody)
{
    read_two_names();
    reconnect();
    pass_s(100);
    EXPECT("lacks summary;unvouched;");
    summary(LIVE, 1, 1, 0);
    state(LIVE, "a", NAME_ONLINE, 5);
    pass_s(5);
    state(LIVE, "s", NAME_OFFLINE, 5);
    EXPECT("partial;complete;");
}

TEST(older_retained_state_waits_for_an_agent, .loops = 2)
{
    read_two_names();
    reconnect();
    state(RETAINED, "a", NAME_ONLINE, 5);
    summary(RETAINED, 1, 0, 60);
    state(RETAINED, "s", NAME_ONLINE, 4);
    pass_s(10);
    summary(LIVE, _i == 0 ? 1 : 2, _i == 0 ? 1 : 0, 0);
    EXPECT("");
    if (_i == 0) {
        state(LIVE, "s", NAME_OFFLINE, 5);
    }
    pass_s(175);
    EXPECT(_i == 0 ? "complete;" : "s online;complete;");
}

TEST(summary_expires_and_a_live_one_needs_no_clock)
{
    summary(RETAINED, 0, 0, 170);
    pass_s(9);
    EXPECT("complete;");
    pass_s(2);
    EXPECT("lacks renewal;unvouched;");
    summary(LIVE, 0, 0, 5000);
    pass_s(179);
    EXPECT("complete;");
    feed(FOLLOWER_INPUT_SUMMARY);
    EXPECT("lacks renewal;unvouched;");
}

TEST(stopped_writer_vouches_only_for_a_handover, .loops = 2)
{
    read_two_names();
    state(LIVE, "writer", NAME_OFFLINE, 6);
    pass_s(9);
    EXPECT("writer offline;");
    if (_i == 1) {
        summary(LIVE, 1, 2, 0);
    }
    pass_s(2);
    EXPECT(_i == 1 ? "" : "lacks renewal;unvouched;");
}

TEST(summary_of_a_stopped_writer_is_not_read_again, .loops = 2)
{
    if (_i == 0) {
        summary(RETAINED, 1, 0, 0);
    }
    state(RETAINED, "writer", NAME_OFFLINE, 5);
    if (_i == 1) {
        summary(RETAINED, 1, 0, 0);
    }
    pass_s(100);
    EXPECT("writer offline;lacks renewal;unvouched;");
}

TEST(summary_expires_between_two_readings)
{
    follower.reread_ns = now_ns + 900 * NS_PER_S;
    summary(LIVE, 1, 0, 0);
    pass_s(181);
    EXPECT("lacks states;lacks renewal;unvouched;");
}

TEST(agent_without_stations_does_not_vouch_for_them)
{
    read_two_names();
    reconnect();
    has_stations = false;
    state(LIVE, "a", NAME_ONLINE, 5);
    summary(LIVE, 1, 0, 0);
    EXPECT("lacks stations;unvouched;");
}

TEST(broker_without_retained_wildcards_is_named)
{
    summary(RETAINED, 2, 0, 0);
    state(LIVE, "a", NAME_ONLINE, 5);
    pass_s(100);
    EXPECT("a online;lacks retained;");
}

TEST(lost_messages_are_read_again_with_pauses)
{
    read_two_names();
    summary(LIVE, 0, 2, 0);
    pass_s(16);
    EXPECT("lacks states;partial;reconnect;");
    feed(FOLLOWER_INPUT_OVERRUN);
    feed(FOLLOWER_INPUT_UP);
    pass_s(10);
    EXPECT("");
    pass_s(10);
    EXPECT("reconnect;");
}

TEST(surplus_topics_do_not_complete_the_list_early)
{
    summary(RETAINED, 1, 0, 0);
    pass_s(1);
    state(RETAINED, "a", NAME_ONLINE, 5);
    state(RETAINED, "b", NAME_ONLINE, 5);
    EXPECT("a online;b online;");
    pass_s(2);
    EXPECT("complete;");
}

// --- Random changes and outages ------------------------------------------------------------------

static void send_all(const enum name_state *truth, bool with_states)
{
    uint32_t joined = 0, offline = 0;
    for (int i = 0; i < NAMES; i++) {
        joined += name_is_joined(truth[i]);
        offline += truth[i] == NAME_OFFLINE;
        if (with_states && truth[i] != NAME_UNKNOWN) {
            state(RETAINED, (char[]){(char)('a' + i), '\0'}, truth[i], now_ns);
        }
    }
    summary(with_states ? RETAINED : LIVE, joined, offline, 0);
}

TEST(complete_copy_equals_the_topics)
{
    enum name_state truth[NAMES] = {0};
    int completions = 0;
    for (uint64_t turn = 0; turn < 50000; turn++) {
        const uint64_t dice = splitmix_mix(turn);
        const int at = (int)(dice % NAMES), fault = (int)(dice >> 32 & 63);
        truth[at] = (enum name_state)(dice >> 16 & 3);
        if (fault == 0) {
            feed(FOLLOWER_INPUT_DOWN);
            wants_connection = true;
        } else if (wants_connection && fault < 8) {
            wants_connection = false;
            feed(FOLLOWER_INPUT_UP);
            send_all(truth, true);
        } else if (fault == 1) {
            feed(FOLLOWER_INPUT_OVERRUN);
        } else if (!wants_connection) {
            state(LIVE, (char[]){(char)('a' + at), '\0'},
                  truth[at] != NAME_UNKNOWN ? truth[at] : NAME_FORGOTTEN, now_ns);
            send_all(truth, false);
        }
        pass_s(1);
        completions += follower.status == FOLLOWER_COMPLETE;
        if (follower.status == FOLLOWER_COMPLETE && memcmp(copy, truth, sizeof copy) != 0) {
            ck_abort_msg("the copy is wrong in turn %d", (int)turn);
        }
    }
    ck_assert_int_gt(completions, 30000);
}

// --- Payloads and arguments ----------------------------------------------------------------------

TEST(payloads_are_parsed_or_refused)
{
    static const char *const bad[] = {"online",
                                      "[]",
                                      "{\"state\":\"forgotten\"}",
                                      "{\"state\":1}",
                                      "{\"online\":-1,\"asleep\":0,\"offline\":0,\"for\":180}",
                                      "{\"online\":1,\"asleep\":0,\"offline\":0,\"for\":1e30}"};
    const char *text = "{\"state\":\"offline\",\"since\":\"2001-09-09T01:46:40.007Z\","
                       "\"reason\":\"lost\\nmore\",\"station\":true}";
    struct followed_state parsed;
    struct followed_summary counts;
    ck_assert(follow_parse_state(text, strlen(text), &parsed) && parsed.is_station);
    ck_assert_int_eq(parsed.since_ms, 1000000000007);
    ck_assert_str_eq(parsed.reason, "lost");
    text = "{\"online\":1,\"asleep\":0,\"offline\":0,\"for\":180,\"node\":\"a\"}";
    ck_assert(follow_parse_summary(text, strlen(text), &counts));
    ck_assert_str_eq(counts.writer, "a");
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ck_assert(!follow_parse_state(bad[i], strlen(bad[i]), &parsed));
        ck_assert(!follow_parse_summary(bad[i], strlen(bad[i]), &counts));
    }
}

static void note_log(void *context, enum actor_log_level level, const char *line)
{
    (void)context, (void)level;
    note(line, "");
}

TEST(bad_argument_is_logged, .loops = 4)
{
    static const char *const rows[][4] = {{NULL, "g", NULL, "url"},
                                          {"local:", "g", NULL, "broker"},
                                          {"local:", "#", NULL, "group"},
                                          {"local:", "g", "#", "prefix"}};
    const struct actor_follow_callbacks callbacks = {.log = note_log, .prefix = rows[_i][2]};
    ck_assert_ptr_null(actor_follow(rows[_i][0], rows[_i][1], &callbacks));
    ck_assert_msg(strstr(seen, rows[_i][3]) != NULL, "%s", seen);
    ck_assert_int_eq(actor_unfollow(NULL), ACTOR_OK);
}

#ifdef HAVE_MQTT
static struct actor_follower *self;
static sem_t started, called;

static void unfollow_in_callback(void *result, enum actor_list_status status)
{
    sem_wait(&started);
    *(int *)result = status == ACTOR_LIST_DISCONNECTED ? actor_unfollow(self) : ACTOR_OK;
    sem_post(&called);
}

// The missing file fails the attempt before it connects. The bad prefix lies beyond the size.
TEST(unfollowing_in_a_callback_needs_a_second_call)
{
    int result = ACTOR_OK;
    const struct actor_follow_callbacks callbacks = {
        .status = unfollow_in_callback, .context = &result, .log = note_log, .prefix = "#"};
    sem_init(&started, 0, 0);
    sem_init(&called, 0, 0);
    self = actor_follow_sized("mqtt://u@127.0.0.1:1?password-file=/nonexistent", NULL, &callbacks,
                              offsetof(struct actor_follow_callbacks, prefix));
    ck_assert_ptr_nonnull(self);
    sem_post(&started);
    sem_wait(&called);
    ck_assert_int_eq(result, ACTOR_ESTATE);
    ck_assert_int_eq(actor_unfollow(self), ACTOR_OK);
    ck_assert_msg(strstr(seen, "/nonexistent") != NULL, "%s", seen);
}
#endif
