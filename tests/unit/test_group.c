// SPDX-License-Identifier: MIT
// Tests the public calls with which a program takes part in a group, also from inside a callback. A
// program sets its preferences, reads its index (its position in the member list), confirms that
// its old work has stopped, announces an absence, and hands its turn over. Labels such as S2 are
// rules in doc/protocol/beacons.md.
//
// The fixture is the node a, with the default cycle of 10 s and gap of 1.5 s, on a fake transport
// and a clock that only the tests advance. The tests play the node b. Two logs collect the results
// as text: `sent` has a line for each packet, and `events` a line for each event. The group g has
// two channels, "g" and "g/@"; member lists (`view`) travel on the second.
#include "asyncactor/presence.h"
#include "core/wire/codec.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/link/link.h"
#include "time_syscalls.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define MS INT64_C(1000000)
#define S (1000 * MS)

// --- A transport that logs what is sent ----------------------------------------------------------

static char sent[4096]; // one line for each packet, such as "g vers prefer 70"

__attribute__((format(printf, 2, 3))) static void append(char *text, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;
    va_start(args, format);
    vsnprintf(text + used, sizeof sent - used, format, args);
    va_end(args);
}

static void log_vers(const struct message *m)
{
    append(sent, " vers");
    if (m->preference.prefer > 0) {
        append(sent, " prefer %d", m->preference.prefer);
    }
    if (m->away_s > 0) {
        append(sent, " away %u", m->away_s);
    }
    if (m->successor.len > 0) {
        append(sent, " heir %.*s", (int)m->successor.len, m->successor.text);
    }
    append(sent, "%s%s%s\n", m->preference.never ? " never" : "",
           m->preference.preempt ? " preempt" : "", m->left ? " left" : "");
}

static int64_t now_ns(void);

static int64_t beacon_ns, renewal_ns; // when the last beacon and the last claim or heartbeat left

static int log_packet(struct actor_transport *transport, const char *group, const void *bytes,
                      size_t len)
{
    struct members_buffer room;
    struct message m;
    bool is_second_channel = strchr(group, '/') != NULL;
    enum drop drop =
        is_second_channel ? codec_decode_view(bytes, len, &room, &m) : codec_decode(bytes, len, &m);
    (void)transport;
    ck_assert_int_eq(drop, DROP_NONE);
    if (m.type == MESSAGE_PING) {
        beacon_ns = now_ns();
    } else if (m.type == MESSAGE_CLAIM || m.type == MESSAGE_BEAT) {
        renewal_ns = now_ns();
    }
    append(sent, "%s", group);
    if (m.type == MESSAGE_VERS) {
        log_vers(&m);
    } else if (m.type == MESSAGE_DRAINED) {
        append(sent, " drained %d\n", (int)m.view);
    } else {
        append(sent, " %s\n",
               m.type == MESSAGE_INIT   ? "init"
               : m.type == MESSAGE_PING ? "ping"
                                        : "?");
    }
    return 0;
}

static bool is_ack_requested;

static void request_ack(struct actor_transport *transport)
{
    (void)transport;
    is_ack_requested = true;
}

// The transport's interface calls an acknowledgement a proof. A test that sets `proves` makes the
// node depend on acknowledgements (J3), and delivers them with the host's proof().
static struct actor_transport_ops logging_transport = {
    .schemes = (const char *const[]){"logging", NULL},
    .open = fake_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = log_packet,
    .prove = request_ack,
    .close = fake_close,
};

// --- A clock that the tests advance --------------------------------------------------------------

static int64_t ahead_ns;           // how far the test has advanced the clocks
static struct timespec stopped_at; // the frozen value of CLOCK_BOOTTIME; 0: the clock runs

// Replaces libc's function, for the library too.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    long status = syscall(TIME_SYSCALL(clock_gettime), clock, now);
    if (clock == CLOCK_BOOTTIME && stopped_at.tv_sec != 0) {
        *now = stopped_at;
        ahead_ns += S / 1000000; // successive readings must differ
    }
    int64_t ns = now->tv_nsec + ahead_ns;
    now->tv_sec += (time_t)(ns / S);
    now->tv_nsec = (long)(ns % S);
    return (int)status;
}

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * S + now.tv_nsec;
}

static int timer_fd;            // the library's timer
static struct itimerspec timer; // the expiry that the library set last

int timerfd_settime(int fd, int flags, const struct itimerspec *at, struct itimerspec *before)
{
    timer_fd = fd;
    timer = *at;
    return (int)syscall(TIME_SYSCALL(timerfd_settime), fd, flags, at, before);
}

// --- The fixture ---------------------------------------------------------------------------------

static struct actor_link *node; // its name is "a"
static struct actor_config *config;
static struct actor *actor;      // in the group "g", once it is joined
static struct actor *second;     // the same node in the group "h", in some tests
static char events[sizeof sent]; // lines such as "g settled 2/2 view 1 by b: b a"
static void (*on_settling)(void);
static int64_t until_ns;    // actor_settled_until() in the callback of `settled`
static uint32_t members;    // from the last `slot` event
static int no_ack_warnings; // log lines about a turn that was not acknowledged
static int lease_warnings;  // and about a leader's other lease

static void log_event(const struct actor_event *event)
{
    append(events, "%s %s", event->group, actor_event_name(event->type));
    if (event->type == ACTOR_EVENT_SETTLED) {
        append(events, " %u/%u view %d by %s:", event->index, event->total, (int)event->view,
               event->by);
        for (size_t i = 0; i < event->roster.count; i++) {
            append(events, " %s", event->roster.names[i]);
        }
    } else if (event->reason != NULL) {
        append(events, " %s", event->reason);
    }
    if (event->type == ACTOR_EVENT_UNTAG && event->by != NULL) {
        append(events, " by %s", event->by);
    }
    append(events, "\n");
}

static void on_event(void *context, struct actor *receiver, const struct actor_event *event)
{
    (void)context;
    if (event->type != ACTOR_EVENT_PEER) { // `peer` only accompanies `join` and `leave`
        log_event(event);
    }
    if (event->type == ACTOR_EVENT_SETTLED) {
        until_ns = actor_settled_until(receiver);
    }
    members = event->type == ACTOR_EVENT_SLOT ? event->members : members;
    if (event->type == ACTOR_EVENT_SETTLING && on_settling != NULL) {
        on_settling();
    }
}

static void on_log(void *context, enum actor_log_level level, const char *line)
{
    (void)context;
    (void)level;
    no_ack_warnings += strstr(line, "no acknowledgement from the link") != NULL;
    lease_warnings += strstr(line, "give all hosts the same lease") != NULL;
}

static void set_up(void)
{
    struct actor_link_config *link_config = actor_link_config_new();
    logging_transport.proves = false;
    no_ack_warnings = lease_warnings = 0;
    actor_link_config_set_log(link_config, ACTOR_LOG_WARNING, on_log, NULL);
    ck_assert_int_eq(actor_link_config_set_transport(link_config, &logging_transport), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(link_config, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(link_config, "logging://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node, link_config), ACTOR_OK);
    actor_link_config_free(link_config);
    config = actor_config_new();
    ck_assert_int_eq(actor_config_set_group(config, "g"), ACTOR_OK);
    actor_config_set_confirmed(config, false); // test_confirmed.c has the default
    actor = second = NULL;
    sent[0] = events[0] = '\0';
    on_settling = NULL;
    until_ns = ahead_ns = 0;
    stopped_at.tv_sec = 0;
    clock_gettime(CLOCK_BOOTTIME, &stopped_at);
}

static void tear_down(void)
{
    actor_free(second);
    actor_free(actor);
    actor_config_free(config);
    actor_link_free(node);
}

static void join_group(void)
{
    ck_assert_int_eq(actor_new(&actor, node, config, on_event, NULL), ACTOR_OK);
}

// Joins the group, brings the link up, and clears both logs.
static void join_and_connect(void)
{
    join_group();
    opened.host_ops->up(opened.host);
    sent[0] = events[0] = '\0';
}

// Returns a copy of a log, and clears the log. The copy is valid until the next call.
static const char *take_log(char *text)
{
    static char copy[sizeof sent];
    memcpy(copy, text, sizeof copy);
    text[0] = '\0';
    return copy;
}

static void receive(const char *channel, const struct message *m)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = codec_encode(m, packet, sizeof packet);
    ck_assert_uint_gt(len, 0);
    opened.host_ops->message(opened.host, channel, packet, len);
}

// Returns a `vers` of a node "b", with the parameters that this node has.
static struct message vers_of_b(void)
{
    struct message m = {.type = MESSAGE_VERS, .nonce = 7, .params = params_default};
    m.node = name_of("b");
    return m;
}

// Receives the member list "b a" from the turn holder b. `waits` marks the nodes whose old work is
// awaited (S4), and may be NULL.
static void receive_list(int64_t view, bool settled, const uint32_t *waits)
{
    struct name names[] = {name_of("b"), name_of("a")};
    struct message m = {.type = MESSAGE_VIEW, .view = view, .settled = settled, .turn = 1};
    m.node = name_of("b");
    m.rules = RULES_CURRENT;
    m.members = (struct members){.count = 2, .names = names, .waits = waits};
    receive("g/@", &m);
}

// Lets 16 s pass, after which a node that has just connected may take an index (S2). Only b sends
// beacons meanwhile. Clears both logs.
static void wait_until_index_is_allowed(void)
{
    struct message vers = vers_of_b();
    struct message turn = {.type = MESSAGE_PING, .node = name_of("b")};
    turn.value = (struct value){(const uint8_t *)"\x05", 1};
    turn.history.count = 1;
    turn.history.names[0] = turn.node;
    for (int half_s = 1; half_s <= 32; half_s++) {
        ahead_ns += S / 2;
        receive("g", half_s % 16 == 2 ? &turn : &vers);
    }
    // No timer has run, so the node has taken the jumps of the clock for stalls, and pauses (J4).
    // Steps of 50 ms are too short to count as stalls, and let the pause end.
    for (int step = 0; step < 4; step++) {
        ahead_ns += 50 * MS;
        receive("g", &vers);
    }
    sent[0] = events[0] = '\0';
}

static void report_presence_of_b(bool here)
{
    const struct actor_transport_peer peer = {
        .name = "b", .here = here, .about = here ? "{\"groups\":[\"g\",\"h\"]}" : NULL};
    opened.host_ops->peer(opened.host, NULL, &peer);
}

// --- Configuration -------------------------------------------------------------------------------

static int set_prefer(int64_t amount)
{
    return actor_config_set_prefer(config, (int)amount);
}

static int set_drain(int64_t amount)
{
    return actor_config_set_drain(config, amount);
}

static int set_settle(int64_t amount)
{
    return actor_config_set_settle(config, amount);
}

#define WHY_PREFER "prefer must be 0 to 100"
#define WHY_DRAIN "drain must be 0 to 86400 s"
#define WHY_SETTLE "settle must be above 0 and at most 604800 s"

static const struct {
    int (*set)(int64_t amount);
    int64_t amount;
    const char *why; // the error message; NULL: the amount is allowed
} amounts[] = {
    {set_prefer, 0, NULL},
    {set_prefer, 100, NULL},
    {set_prefer, -1, WHY_PREFER},
    {set_prefer, 101, WHY_PREFER},
    {set_prefer, 256, WHY_PREFER},
    {set_drain, 0, NULL},
    {set_drain, 86400 * S, NULL},
    {set_drain, -1, WHY_DRAIN},
    {set_drain, 86400 * S + 1, WHY_DRAIN},
    {set_settle, 1, NULL},
    {set_settle, 604800 * S, NULL},
    {set_settle, 0, WHY_SETTLE},
    {set_settle, -1, WHY_SETTLE},
    {set_settle, 604800 * S + 1, WHY_SETTLE},
};

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("group");

TEST(prefer_drain_and_settle_are_checked_against_their_bounds,
     .loops = sizeof amounts / sizeof *amounts)
{
    bool is_allowed = amounts[_i].why == NULL;
    ck_assert_int_eq(amounts[_i].set(amounts[_i].amount), is_allowed ? ACTOR_OK : ACTOR_EINVAL);
    ck_assert_str_eq(actor_config_why(config), is_allowed ? "" : amounts[_i].why);
}

TEST(settle_time_below_the_minimum_for_the_cycle_is_refused)
{
    int64_t least_ns = 10 * S + 1500 * MS * 9 / 2; // with the default parameters
    ck_assert_int_eq(actor_config_set_settle(config, least_ns - 1), ACTOR_OK);
    ck_assert_int_eq(actor_new(&actor, node, config, NULL, NULL), ACTOR_EINVAL);
    ck_assert_str_eq(actor_config_why(config), "settle must be at least cycle + 4.5 gap");
    ck_assert_int_eq(actor_config_set_settle(config, least_ns), ACTOR_OK);
    join_group();
}

// Otherwise a program that ignores the setters' results would run with settings that it did not
// want.
TEST(refused_setting_fails_actor_new_until_it_is_corrected)
{
    ck_assert_int_eq(actor_config_set_prefer(config, 70), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_prefer(config, 101), ACTOR_EINVAL);
    ck_assert_int_eq(actor_config_set_drain(config, -1), ACTOR_EINVAL);
    ck_assert_int_eq(actor_config_set_preempt(config, true), ACTOR_OK);
    ck_assert_int_eq(actor_new(&actor, node, config, on_event, NULL), ACTOR_EINVAL);
    ck_assert_ptr_null(actor);
    ck_assert_str_eq(actor_config_why(config),
                     "actor_config_set_prefer() was refused: prefer must be 0 to 100");
    ck_assert_int_eq(actor_config_set_prefer(config, 70), ACTOR_OK);
    ck_assert_int_eq(actor_new(&actor, node, config, on_event, NULL), ACTOR_EINVAL);
    ck_assert_ptr_nonnull(strstr(actor_config_why(config), "actor_config_set_drain() was refused"));
    ck_assert_int_eq(actor_config_set_drain(config, 0), ACTOR_OK);
    join_group();
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(take_log(sent), "g init\ng vers prefer 70 preempt\n");
}

// Presence records, which show on a broker which nodes are connected, have their topics below
// PREFIX/@/. The member lists of a group named @ would be published there too.
TEST(at_sign_alone_is_refused_as_a_group_name)
{
    ck_assert_int_eq(actor_config_set_group(config, "@"), ACTOR_EINVAL);
    ck_assert_ptr_nonnull(strstr(actor_config_why(config), "not @"));
    ck_assert_int_eq(actor_config_set_group(config, "@2"), ACTOR_OK);
}

TEST(prefer_and_preempt_are_ignored_if_never_is_set)
{
    ck_assert_int_eq(actor_config_set_prefer(config, 70), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_preempt(config, true), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_never(config, true), ACTOR_OK);
    join_group();
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(take_log(sent), "g init\ng vers never\n");
}

// --- Events, the log and the value ---------------------------------------------------------------

TEST(slot_event_does_not_count_names_known_only_from_a_history)
{
    struct message turn = {.type = MESSAGE_PING, .node = name_of("b")};
    turn.value = (struct value){(const uint8_t *)"\x05", 1};
    turn.history.count = 3;
    turn.history.names[0] = turn.node;
    turn.history.names[1] = name_of("once");
    turn.history.names[2] = name_of("before");
    join_and_connect();
    receive("g", &turn);
    wait_until_index_is_allowed();
    ck_assert_uint_eq(members, 2);
    report_presence_of_b(true);
    report_presence_of_b(false);
    wait_until_index_is_allowed();
    ck_assert_uint_eq(members, 2);
}

// A broker's presence record may be outdated, so it does not make b a member by itself (H1).
TEST(unconfirmed_peer_joins_when_a_member_list_names_it)
{
    node->peers.needs_confirmation = true;
    join_and_connect();
    report_presence_of_b(true);
    ck_assert_str_eq(take_log(events), "");
    receive_list(1, false, NULL);
    ck_assert_str_eq(take_log(events), "g join new\n");
}

// The transport acknowledges only when the node requests it, which is too late for each of the
// node's beacons. The node therefore never holds the turn (J3). Each change of the value makes the
// library run.
TEST(unacknowledged_beacons_cause_only_one_warning)
{
    logging_transport.proves = true;
    join_and_connect();
    for (int half_s = 0; half_s < 200; half_s++) {
        is_ack_requested = false;
        ahead_ns += S / 2;
        ck_assert_int_eq(actor_set_value(actor, half_s % 2 ? "1" : "2"), ACTOR_OK);
        if (is_ack_requested) {
            opened.host_ops->proof(opened.host, now_ns());
        }
    }
    ck_assert_ptr_nonnull(strstr(strstr(sent, "ping") + 4, "ping"));
    ck_assert_int_eq(no_ack_warnings, 1);
}

TEST(value_can_be_read_back_into_a_large_enough_buffer)
{
    char text[16];
    join_and_connect();
    ck_assert_int_eq(actor_set_value(actor, "[1,\"x\"]"), ACTOR_OK);
    ck_assert_int_eq(actor_value(actor, text, sizeof text), (int)strlen(text));
    ck_assert_ptr_nonnull(strstr(text, "\"x\""));
    ck_assert_int_eq(actor_value(actor, text, 4), ACTOR_EINVAL);
}

// --- The index -----------------------------------------------------------------------------------

TEST(index_is_valid_from_a_settled_list_until_the_link_goes_down)
{
    join_and_connect();
    wait_until_index_is_allowed();
    ck_assert_int_eq(actor_settled_until(actor), 0);
    receive_list(1, false, NULL);
    ck_assert_int_eq(actor_settled_until(actor), 0);
    int64_t before_ns = now_ns();
    receive_list(1, true, NULL);
    ck_assert_str_eq(take_log(events), "g settled 2/2 view 1 by b: b a\n");
    int64_t lapse_ns = 10 * S + 1500 * MS * 7 / 2; // with the default parameters
    ck_assert_int_ge(actor_settled_until(actor), before_ns + lapse_ns);
    ck_assert_int_le(actor_settled_until(actor), now_ns() + lapse_ns);
    ck_assert_int_eq(until_ns, actor_settled_until(actor));
    opened.host_ops->down(opened.host, "a cable");
    ck_assert_str_eq(take_log(events), "g settling\ng link-down a cable\n");
    ck_assert_int_eq(actor_settled_until(actor), 0);
}

TEST(repeated_settled_list_extends_the_index_without_an_event)
{
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    int64_t first_ns = actor_settled_until(actor);
    receive_list(1, true, NULL);
    ck_assert_int_gt(actor_settled_until(actor), first_ns);
    ck_assert_str_eq(take_log(events), "g settled 2/2 view 1 by b: b a\n");
}

TEST(index_expires_even_if_the_event_loop_does_not_run)
{
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    ck_assert_int_gt(actor_settled_until(actor), 0);
    ahead_ns += 10 * S + 1500 * MS * 7 / 2; // with the default parameters
    ck_assert_int_eq(actor_settled_until(actor), 0);
    ck_assert_str_eq(take_log(events), "g settled 2/2 view 1 by b: b a\n");
}

// --- Confirming that the old work has stopped (S4) -----------------------------------------------

// The `waits` of a list that awaits both b and a. The first flag stands for nodes outside the list.
static const uint32_t all_wait[] = {0, 1, 1};

TEST(drained_is_sent_once_and_only_after_the_index_has_ended)
{
    ck_assert_int_eq(actor_config_set_drain(config, 60 * S), ACTOR_OK);
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK); // no effect: the index is still valid
    ck_assert_str_eq(take_log(sent), "");
    receive_list(2, false, all_wait);
    ck_assert_str_eq(take_log(events), "g settled 2/2 view 1 by b: b a\ng settling\n");
    ck_assert_str_eq(take_log(sent), "");
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(take_log(sent), "g/@ drained 1\n");
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(take_log(sent), "");
}

static void call_drained(void)
{
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
}

TEST(drained_may_be_called_from_the_settling_callback)
{
    ck_assert_int_eq(actor_config_set_drain(config, 60 * S), ACTOR_OK);
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    on_settling = call_drained;
    receive_list(2, false, all_wait);
    ck_assert_str_eq(take_log(sent), "g/@ drained 1\n");
}

TEST(drained_is_not_sent_if_the_list_awaits_no_member)
{
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    receive_list(2, false, NULL);
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(take_log(sent), "");
}

// --- Absence -------------------------------------------------------------------------------------

static const struct {
    int64_t span_ns;
    const char *sent; // NULL: the span is refused
} spans[] = {
    {0, "g vers\n"},
    {1, "g vers away 1\n"},
    {60 * S, "g vers away 60\n"},
    {60 * S + 1, "g vers away 61\n"},
    {604800 * S, "g vers away 604800\n"},
    {604800 * S + 1, NULL},
    {-1, NULL},
    {INT64_MIN, NULL},
};

TEST(absence_is_announced_in_whole_seconds, .loops = sizeof spans / sizeof *spans)
{
    const char *expected = spans[_i].sent;
    join_and_connect();
    ck_assert_int_eq(actor_away(actor, spans[_i].span_ns),
                     expected != NULL ? ACTOR_OK : ACTOR_EINVAL);
    ck_assert_str_eq(take_log(sent), expected != NULL ? expected : "");
}

TEST(absence_may_be_announced_before_the_link_is_up)
{
    join_group();
    ck_assert_int_eq(actor_away(actor, 3600 * S), ACTOR_OK);
    ck_assert_str_eq(take_log(sent), "");
    opened.host_ops->up(opened.host);
    static const char begin[] = "g init\ng vers away ";
    ck_assert_int_eq(strncmp(sent, begin, strlen(begin)), 0);
    long left_s = strtol(sent + strlen(begin), NULL, 10);
    ck_assert(left_s > 3500 && left_s <= 3600);
}

TEST(absence_may_be_taken_back)
{
    join_and_connect();
    ck_assert_int_eq(actor_away(actor, 60 * S), ACTOR_OK);
    take_log(sent);
    ck_assert_int_eq(actor_away(actor, 0), ACTOR_OK);
    ck_assert_str_eq(take_log(sent), "g vers\n");
}

static const struct {
    uint32_t away_s;
    const char *events;
} absences[] = {
    {0, "g settling\ng leave lost\n"},
    {60, ""},
};

TEST(loss_of_a_member_ends_the_index_unless_it_announced_an_absence,
     .loops = sizeof absences / sizeof *absences)
{
    struct message vers = vers_of_b();
    vers.away_s = absences[_i].away_s;
    join_and_connect();
    report_presence_of_b(true);
    wait_until_index_is_allowed();
    receive("g", &vers);
    receive_list(1, true, NULL);
    ck_assert_str_eq(take_log(events), "g settled 2/2 view 1 by b: b a\n");
    report_presence_of_b(false);
    bool stays = absences[_i].events[0] == '\0';
    ck_assert_int_eq(actor_settled_until(actor) != 0, stays);
    ck_assert_int_eq(strstr(events, "g settling\n") == NULL, stays);
    ck_assert_int_eq(strstr(events, "g leave lost\n") == NULL, stays);
    ck_assert_uint_eq(strlen(events), strlen(absences[_i].events));
}

// --- The turn ------------------------------------------------------------------------------------

// Advances the clock to the expiry of the library's timer, and runs that timer.
static void run_next_timer(void)
{
    const struct itimerspec at_once = {.it_value.tv_nsec = 1};
    int64_t left_ns = timer.it_value.tv_sec * S + timer.it_value.tv_nsec - now_ns();
    ahead_ns += left_ns > 0 ? left_ns : 0;
    syscall(TIME_SYSCALL(timerfd_settime), timer_fd, TFD_TIMER_ABSTIME, &at_once, NULL);
    actor_link_dispatch(node);
}

// Runs timers and acknowledges each packet, until the node sends the next packet of one kind.
// `packet_ns` selects that kind: it points to `beacon_ns` or `renewal_ns`. With `covers_packet`,
// that packet is acknowledged too. Otherwise the last acknowledgement is for a time just before it.
static void acknowledge_next(const int64_t *packet_ns, bool covers_packet)
{
    const int64_t moment_ns = 2000; // two readings of the stopped clock
    int64_t last_ns = *packet_ns;
    for (int step = 0; step < 100 && *packet_ns == last_ns; step++) {
        opened.host_ops->proof(opened.host, now_ns());
        sent[0] = events[0] = '\0';
        run_next_timer();
    }
    ck_assert_int_ne(*packet_ns, last_ns);
    opened.host_ops->proof(opened.host, *packet_ns - (covers_packet ? 0 : moment_ns));
}

// Rule J3. The beacon itself is acknowledged only in run 1.
TEST(a_turn_needs_the_acknowledgement_of_its_own_beacon, .loops = 2)
{
    logging_transport.proves = true;
    join_and_connect();
    acknowledge_next(&beacon_ns, _i);
    for (int step = 0; step < 100 && now_ns() < beacon_ns + 2 * S; step++) {
        run_next_timer();
    }
    ck_assert_int_eq(strstr(events, "g tag") != NULL, _i);
}

// Rule L3. The steady leader's last heartbeat is acknowledged only in run 1.
TEST(lease_is_renewed_only_if_the_heartbeat_is_acknowledged, .loops = 2)
{
    logging_transport.proves = true;
    // The lease is shorter than the transport's keepalive of 5 s, which also limits the role (J3).
    ck_assert_int_eq(actor_config_set_lease(config, 3 * S), ACTOR_OK);
    join_and_connect();
    for (int renewals = 0; renewals < 20; renewals++) {
        acknowledge_next(&renewal_ns, true);
    }
    acknowledge_next(&renewal_ns, _i);
    ck_assert_int_eq(strstr(events, "g steady\n") != NULL, _i);
}

// Joins the group, and runs timers until this node, which is alone, holds the turn.
static void join_and_take_the_turn(void)
{
    join_and_connect();
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_ESTATE);
    for (int times = 0; times < 1000 && actor_tagged_until(actor) == 0; times++) {
        run_next_timer();
    }
    ck_assert_int_gt(actor_tagged_until(actor), 0);
}

TEST(lone_node_gets_untag_and_tag_for_its_next_turn)
{
    join_and_take_the_turn();
    events[0] = '\0';
    for (int times = 0; times < 1000 && strstr(events, "g slot") == NULL; times++) {
        run_next_timer();
    }
    ck_assert_ptr_nonnull(strstr(events, "g untag end\ng tag\n"));
    ck_assert_ptr_null(strstr(events, "renew"));
}

TEST(lost_turn_ends_with_one_untag)
{
    struct message beacon = {.type = MESSAGE_PING, .node = name_of("b")};
    beacon.value = (struct value){(const uint8_t *)"\x05", 1};
    beacon.history = (struct history){2, {name_of("b"), name_of("c")}};
    join_and_take_the_turn();
    events[0] = '\0';
    receive("g", &beacon);
    ck_assert_ptr_nonnull(strstr(events, "g untag detag by b\n"));
    ck_assert_ptr_null(strstr(events, "detag\n"));
}

TEST(hand_over_ends_the_turn_and_names_the_successor)
{
    struct message vers = vers_of_b();
    join_and_take_the_turn();
    receive("g", &vers);
    sent[0] = events[0] = '\0';
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_OK);
    ck_assert_int_eq(actor_tagged_until(actor), 0);
    ck_assert_str_eq(take_log(events), "g untag handover\n");
    ck_assert_str_eq(take_log(sent), "g vers heir b\n");
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_ESTATE);
}

static void receive_vers_from_b(bool unready, bool left)
{
    struct message vers = vers_of_b();
    vers.unready = unready;
    vers.left = left;
    receive("g", &vers);
}

TEST(hand_over_is_refused_for_an_unknown_invalid_or_unready_successor)
{
    static const char *const invalid_successors[] = {"b", "a", "", "b/c", "b\n"};
    join_and_take_the_turn();
    for (size_t i = 0; i < sizeof invalid_successors / sizeof *invalid_successors; i++) {
        ck_assert_int_eq(actor_hand_over(actor, invalid_successors[i]), ACTOR_EINVAL);
    }
    receive_vers_from_b(true, false);
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_EINVAL);
    receive_vers_from_b(true, true);
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_EINVAL);
    ck_assert_int_gt(actor_tagged_until(actor), 0);
}

// --- Probes, and the batching of sends and reads -------------------------------------------------

// Builds a probe, which a transport sends to test that it receives its own packets (M4). The
// transport interface calls it a greeting. Returns its length, or 0 if there is none.
static size_t greeting(const char *channel, uint8_t *packet)
{
    return opened.host_ops->greeting(opened.host, channel, packet);
}

// A probe has a random name that belongs to no node, so this node's own probe can stand in for
// another node's.
TEST(received_probe_changes_nothing)
{
    static const char *const channels[] = {"g", "g/@"};
    uint8_t packet[MESSAGE_MAX_BYTES];
    join_and_connect();
    wait_until_index_is_allowed();
    receive_list(1, true, NULL);
    take_log(events);
    int64_t until = actor_settled_until(actor);
    for (int i = 0; i < 20; i++) {
        size_t len = greeting(channels[i % 2], packet);
        ck_assert_uint_gt(len, 0);
        opened.host_ops->message(opened.host, channels[i % 2], packet, len);
    }
    ck_assert_str_eq(take_log(events), "");
    ck_assert_str_eq(take_log(sent), "");
    ck_assert_int_eq(actor_settled_until(actor), until);
    for (unsigned reason = 0; reason < actor_drop_reasons(); reason++) {
        ck_assert_uint_eq(actor_dropped(actor, reason), 0);
    }
}

// A link with 100 groups (run 0) gives them only eight different random delays, so that they send
// in eight batches. A link with 99 groups (run 1) does not. The test counts the different
// deadlines. These are rounded to steps of 17 ms, so one batch may have two of them.
TEST(one_hundred_groups_start_in_eight_batches, .loops = 2)
{
    enum { MANY = 100 };
    struct actor *actors[MANY] = {0};
    char group[16];
    int count = MANY - _i, times = 0;
    // The eight delays change with each second of the clock, so the test starts at a full second.
    stopped_at = (struct timespec){.tv_sec = stopped_at.tv_sec + 2};
    for (int i = 0; i < count; i++) {
        snprintf(group, sizeof group, "g%d", i);
        actor_config_set_group(config, group);
        ck_assert_int_eq(actor_new(&actors[i], node, config, on_event, NULL), ACTOR_OK);
    }
    opened.host_ops->up(opened.host);
    // Each group's first deadline is for a lease message, directly after its `init`. Two steps of
    // 17 ms pass all of those, so that only the deadlines with a random delay remain.
    ahead_ns += 35 * MS;
    run_next_timer();
    for (const struct link_group *handle = node->group_table.first; handle != NULL;
         handle = handle->next) {
        const struct link_group *first = node->group_table.first;
        while (first->due_ns != handle->due_ns) {
            first = first->next;
        }
        times += first == handle;
    }
    ck_assert_msg((times <= 2 * 8) == (count == MANY), "%d groups have %d times", count, times);
    for (int i = 0; i < count; i++) {
        actor_free(actors[i]);
    }
}

TEST(successive_probes_differ)
{
    uint8_t one[MESSAGE_MAX_BYTES], two[MESSAGE_MAX_BYTES];
    join_group();
    for (int i = 0; i < 2; i++) {
        size_t len = greeting(i == 0 ? "g" : "g/@", one);
        ck_assert(greeting(i == 0 ? "g" : "g/@", two) != len || memcmp(one, two, len) != 0);
    }
}

TEST(transport_may_delay_reads_by_a_tenth_of_the_shortest_gap)
{
    ck_assert_int_eq(actor_config_set_gap(config, 2 * NS_PER_S), ACTOR_OK);
    join_group();
    // A gap above the default of 1.5 s does not lengthen the delay.
    ck_assert_int_eq(opened.host_ops->batch_ns(opened.host), 150000000);
    actor_config_set_group(config, "h");
    ck_assert_int_eq(actor_config_set_gap(config, NS_PER_S / 5), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
    ck_assert_int_eq(opened.host_ops->batch_ns(opened.host), 20000000);
}

TEST(probe_exists_only_for_a_joined_and_enabled_group)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    ck_assert_int_eq(actor_config_set_enabled(config, false), ACTOR_OK);
    join_group();
    ck_assert_uint_eq(greeting("g", packet), 0);
    ck_assert_uint_eq(greeting("g/@", packet), 0);
    ck_assert_int_eq(actor_enable(actor), ACTOR_OK);
    ck_assert_uint_gt(greeting("g", packet), 0);
    ck_assert_uint_eq(greeting("h", packet), 0);
}

// --- From inside a callback ----------------------------------------------------------------------

static void join_second_group(void)
{
    on_settling = NULL;
    ck_assert_int_eq(actor_config_set_group(config, "h"), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
}

// The first group's remaining events and packets must be neither lost nor repeated.
TEST(a_group_may_be_joined_in_a_callback)
{
    join_group();
    report_presence_of_b(true);
    ck_assert_str_eq(take_log(events), "g setup\ng join new\n");
    on_settling = join_second_group;
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(take_log(events), "g link-up\ng settling\n"
                                       "h setup\nh join new\nh link-up\nh settling\n");
    ck_assert_str_eq(take_log(sent), "g init\ng vers\nh init\nh vers\n");
}

static void join_second_group_at_link_up(void *context, struct actor *receiver,
                                         const struct actor_event *event)
{
    on_event(context, receiver, event);
    if (event->type == ACTOR_EVENT_LINK_UP) {
        join_second_group();
    }
}

TEST(group_joined_in_the_link_up_callback_gets_link_up_once)
{
    ck_assert_int_eq(actor_new(&actor, node, config, join_second_group_at_link_up, NULL), ACTOR_OK);
    take_log(events);
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(take_log(events), "g link-up\ng settling\nh setup\nh link-up\nh settling\n");
    ck_assert_str_eq(take_log(sent), "g init\ng vers\nh init\nh vers\n");
}

// --- Unequal leases ------------------------------------------------------------------------------

CASE("L1: unequal leases");

static const struct leader {
    uint32_t lease_ms;
    bool has_asked, has_own_program_asked;
    bool is_reported;
} leaders[] = {
    {5000, true, true, true},   {20000, true, true, true},  {10000, true, true, false},
    {5000, false, true, false}, {5000, true, false, false},
};

// Joins with the default lease of 10 s, and introduces b.
static void join_beside(const struct leader *leader)
{
    struct message vers = vers_of_b();
    join_and_connect();
    if (leader->has_own_program_asked) {
        actor_may_act(actor, ACTOR_ROLE_STEADY, 0);
    }
    receive("g", &vers);
}

// Receives a heartbeat of b each second.
static void follow(const struct leader *leader, uint32_t seconds)
{
    static int64_t seq;
    struct message heartbeat = {.type = MESSAGE_BEAT, .node = name_of("b"), .nonce = 7, .epoch = 1};
    heartbeat.lease.for_ms = leader->lease_ms;
    heartbeat.lease.work = leader->has_asked;
    for (uint32_t i = 0; i < seconds; i++) {
        ahead_ns += S;
        heartbeat.lease.seq = ++seq;
        receive("g/@", &heartbeat);
        actor_link_dispatch(node);
        sent[0] = events[0] = '\0';
    }
}

TEST(other_lease_of_the_same_job_is_reported_once_it_has_lasted_for_both_leases,
     .loops = sizeof leaders / sizeof *leaders)
{
    const struct leader *leader = &leaders[_i];
    join_beside(leader);
    follow(leader, 10 + leader->lease_ms / 1000);
    ck_assert_int_eq(actor_unequal_lease(actor), 0);

    follow(leader, 3);
    ck_assert_int_eq(actor_unequal_lease(actor), leader->is_reported ? leader->lease_ms * MS : 0);
    ck_assert_int_eq(lease_warnings, leader->is_reported);
}

TEST(report_ends_with_a_heartbeat_that_has_the_own_lease)
{
    join_beside(&leaders[0]);
    follow(&leaders[0], 18);
    ck_assert_int_eq(actor_unequal_lease(actor), 5 * S);
    follow(&leaders[2], 1);
    ck_assert_int_eq(actor_unequal_lease(actor), 0);
}

TEST(report_ends_with_the_lease_of_the_leader_and_needs_new_evidence)
{
    join_beside(&leaders[0]);
    follow(&leaders[0], 18);
    ahead_ns += 4900 * MS;
    ck_assert_int_eq(actor_unequal_lease(actor), 5 * S);
    ahead_ns += 200 * MS;
    ck_assert_int_eq(actor_unequal_lease(actor), 0);

    follow(&leaders[0], 15);
    ck_assert_int_eq(actor_unequal_lease(actor), 0);
    follow(&leaders[0], 2);
    ck_assert_int_eq(actor_unequal_lease(actor), 5 * S);
}
