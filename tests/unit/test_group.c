// SPDX-License-Identifier: MIT
// Tests the public calls by which a program speaks to its seat in a group. A program tells its
// wishes, asks for its index, says that it has stopped or will be away, and hands its turn over;
// also from inside a callback. The transport is a fake one, which writes down what is sent.
#include "asyncactor/actor.h"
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

// --- A transport that writes down what it is given -----------------------------------------------

static char sent[4096]; // "g vers prefer 70", each in a line of its own

__attribute__((format(printf, 2, 3))) static void add(char *text, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;
    va_start(args, format);
    vsnprintf(text + used, sizeof sent - used, format, args);
    va_end(args);
}

static void add_vers(const struct message *m)
{
    add(sent, " vers");
    if (m->preference.prefer > 0) {
        add(sent, " prefer %d", m->preference.prefer);
    }
    if (m->away_s > 0) {
        add(sent, " away %u", m->away_s);
    }
    if (m->successor.len > 0) {
        add(sent, " heir %.*s", (int)m->successor.len, m->successor.text);
    }
    add(sent, "%s%s%s\n", m->preference.never ? " never" : "",
        m->preference.preempt ? " preempt" : "", m->left ? " left" : "");
}

static int64_t now_ns(void);

static int64_t beacon_ns, renewal_ns; // when the last beacon, and claim or heartbeat, was sent

static int noting_send(struct actor_transport *transport, const char *group, const void *bytes,
                       size_t len)
{
    struct members_buffer room;
    struct message m;
    bool is_beside = strchr(group, '/') != NULL;
    enum drop drop =
        is_beside ? codec_decode_view(bytes, len, &room, &m) : codec_decode(bytes, len, &m);
    (void)transport;
    ck_assert_int_eq(drop, DROP_NONE);
    if (m.type == MESSAGE_PING) {
        beacon_ns = now_ns();
    } else if (m.type == MESSAGE_CLAIM || m.type == MESSAGE_BEAT) {
        renewal_ns = now_ns();
    }
    add(sent, "%s", group);
    if (m.type == MESSAGE_VERS) {
        add_vers(&m);
    } else if (m.type == MESSAGE_DRAINED) {
        add(sent, " drained %d\n", (int)m.view);
    } else {
        add(sent, " %s\n", m.type == MESSAGE_INIT ? "init" : m.type == MESSAGE_PING ? "ping" : "?");
    }
    return 0;
}

static bool is_asked; // for a proof

static void noting_prove(struct actor_transport *transport)
{
    (void)transport;
    is_asked = true;
}

static struct actor_transport_ops noting = {
    .schemes = (const char *const[]){"noting", NULL},
    .open = fake_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = noting_send,
    .prove = noting_prove,
    .close = fake_close,
};

// --- A clock that may be put ahead ---------------------------------------------------------------

static int64_t ahead_ns;
static struct timespec stopped_at; // of CLOCK_BOOTTIME; 0: it goes

// In place of libc's, for the library as well.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    long status = syscall(TIME_SYSCALL(clock_gettime), clock, now);
    if (clock == CLOCK_BOOTTIME && stopped_at.tv_sec != 0) {
        *now = stopped_at;
        ahead_ns += S / 1000000; // else nothing would come after anything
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

static int timer_fd;            // the library's
static struct itimerspec timer; // when it is to wake

int timerfd_settime(int fd, int flags, const struct itimerspec *at, struct itimerspec *before)
{
    timer_fd = fd;
    timer = *at;
    return (int)syscall(TIME_SYSCALL(timerfd_settime), fd, flags, at, before);
}

// --- Tools ---------------------------------------------------------------------------------------

static struct actor_link *node; // its name is "a"
static struct actor_config *config;
static struct actor *actor; // in the group "g", once it is joined
static struct actor *second;
static char told[sizeof sent]; // "g settled 2/2 view 1 by b: b a", each in a line of its own
static void (*on_settling)(void);
static int64_t until_ns; // as a callback of `settled` is told
static uint32_t members; // as the last `slot` said
static int unproven;     // lines of turns that did not stand

static void add_event(const struct actor_event *event)
{
    add(told, "%s %s", event->group, actor_event_name(event->type));
    if (event->type == ACTOR_EVENT_SETTLED) {
        add(told, " %u/%u view %d by %s:", event->index, event->total, (int)event->view, event->by);
        for (size_t i = 0; i < event->roster.count; i++) {
            add(told, " %s", event->roster.names[i]);
        }
    } else if (event->reason != NULL) {
        add(told, " %s", event->reason);
    }
    add(told, "\n");
}

static void on_event(void *context, struct actor *of, const struct actor_event *event)
{
    (void)context;
    if (event->type != ACTOR_EVENT_PEER) { // it comes with `join` and `leave`
        add_event(event);
    }
    if (event->type == ACTOR_EVENT_SETTLED) {
        until_ns = actor_settled_until(of);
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
    unproven += strstr(line, "no acknowledgement from the link") != NULL;
}

static void set_up(void)
{
    struct actor_link_config *to = actor_link_config_new();
    noting.proves = false;
    unproven = 0;
    actor_link_config_set_log(to, ACTOR_LOG_WARNING, on_log, NULL);
    ck_assert_int_eq(actor_link_config_set_transport(to, &noting), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(to, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(to, "noting://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node, to), ACTOR_OK);
    actor_link_config_free(to);
    config = actor_config_new();
    ck_assert_int_eq(actor_config_set_group(config, "g"), ACTOR_OK);
    actor = second = NULL;
    sent[0] = told[0] = '\0';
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

// In its group, with the link up, and what was sent and told by then set aside.
static void come_up(void)
{
    join_group();
    opened.host_ops->up(opened.host);
    sent[0] = told[0] = '\0';
}

static const char *taken(char *text)
{
    static char copy[sizeof sent];
    memcpy(copy, text, sizeof copy);
    text[0] = '\0';
    return copy;
}

static void hear(const char *channel, const struct message *m)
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

static void hear_view(int64_t view, bool settled, const uint32_t *waits)
{
    struct name names[] = {name_of("b"), name_of("a")};
    struct message m = {.type = MESSAGE_VIEW, .view = view, .settled = settled, .turn = 1};
    m.node = name_of("b");
    m.rules = RULES_CURRENT;
    m.members = (struct members){.count = 2, .names = names, .waits = waits};
    hear("g/@", &m);
}

// Step by step, until an index may be taken (S2). b leads meanwhile, and is the only one that does.
static void wait_until_it_may_settle(void)
{
    struct message vers = vers_of_b();
    struct message turn = {.type = MESSAGE_PING, .node = name_of("b")};
    turn.value = (struct value){(const uint8_t *)"\x05", 1};
    turn.history.count = 1;
    turn.history.names[0] = turn.node;
    for (int half_s = 1; half_s <= 32; half_s++) {
        ahead_ns += S / 2;
        hear("g", half_s % 16 == 2 ? &turn : &vers);
    }
    // No timer has run, so every other jump has begun a pause (J4). Steps below the slack end it.
    for (int step = 0; step < 4; step++) {
        ahead_ns += 50 * MS;
        hear("g", &vers);
    }
    sent[0] = told[0] = '\0';
}

static void b_is(bool here)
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
    const char *why; // NULL: it is allowed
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
CASE("instant");

TEST(an_amount_has_bounds, .loops = sizeof amounts / sizeof *amounts)
{
    bool is_allowed = amounts[_i].why == NULL;
    ck_assert_int_eq(amounts[_i].set(amounts[_i].amount), is_allowed ? ACTOR_OK : ACTOR_EINVAL);
    ck_assert_str_eq(actor_config_why(config), is_allowed ? "" : amounts[_i].why);
}

TEST(to_settle_takes_a_slot)
{
    int64_t least_ns = 10 * S + 1500 * MS * 9 / 2; // of the default parameters
    ck_assert_int_eq(actor_config_set_settle(config, least_ns - 1), ACTOR_OK);
    ck_assert_int_eq(actor_new(&actor, node, config, NULL, NULL), ACTOR_EINVAL);
    ck_assert_str_eq(actor_config_why(config), "settle must be at least cycle + 4.5 gap");
    ck_assert_int_eq(actor_config_set_settle(config, least_ns), ACTOR_OK);
    join_group();
}

// A program that looks at no result would run with a default instead.
TEST(what_was_refused_is_not_forgotten)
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
    ck_assert_str_eq(taken(sent), "g init\ng vers prefer 70 preempt\n");
}

// Its views would travel where presences do.
TEST(no_group_is_called_at)
{
    ck_assert_int_eq(actor_config_set_group(config, "@"), ACTOR_EINVAL);
    ck_assert_ptr_nonnull(strstr(actor_config_why(config), "not @"));
    ck_assert_int_eq(actor_config_set_group(config, "@2"), ACTOR_OK);
}

TEST(one_that_is_never_index_1_prefers_nothing)
{
    ck_assert_int_eq(actor_config_set_prefer(config, 70), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_preempt(config, true), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_never(config, true), ACTOR_OK);
    join_group();
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(taken(sent), "g init\ng vers never\n");
}

// --- What is told --------------------------------------------------------------------------------

TEST(a_slot_counts_members_and_no_other_names)
{
    struct message turn = {.type = MESSAGE_PING, .node = name_of("b")};
    turn.value = (struct value){(const uint8_t *)"\x05", 1};
    turn.history.count = 3;
    turn.history.names[0] = turn.node;
    turn.history.names[1] = name_of("once");
    turn.history.names[2] = name_of("before");
    come_up();
    hear("g", &turn);
    wait_until_it_may_settle();
    ck_assert_uint_eq(members, 2);
    b_is(true);
    b_is(false);
    wait_until_it_may_settle();
    ck_assert_uint_eq(members, 2);
}

TEST(what_may_linger_is_believed_when_a_view_names_it)
{
    node->peers.needs_confirmation = true;
    come_up();
    b_is(true);
    ck_assert_str_eq(taken(told), "");
    hear_view(1, false, NULL);
    ck_assert_str_eq(taken(told), "g join new\n");
}

// A broker that confirms only what it is asked for: each turn begins, and none stands.
TEST(turns_that_do_not_stand_are_one_line_in_the_log)
{
    noting.proves = true;
    come_up();
    for (int half_s = 0; half_s < 200; half_s++) {
        is_asked = false;
        ahead_ns += S / 2;
        ck_assert_int_eq(actor_set_value(actor, half_s % 2 ? "1" : "2"), ACTOR_OK);
        if (is_asked) {
            opened.host_ops->proof(opened.host, now_ns());
        }
    }
    ck_assert_ptr_nonnull(strstr(strstr(sent, "ping") + 4, "ping"));
    ck_assert_int_eq(unproven, 1);
}

TEST(a_value_is_told_as_it_was_set)
{
    char text[16];
    come_up();
    ck_assert_int_eq(actor_set_value(actor, "[1,\"x\"]"), ACTOR_OK);
    ck_assert_int_eq(actor_value(actor, text, sizeof text), (int)strlen(text));
    ck_assert_ptr_nonnull(strstr(text, "\"x\""));
    ck_assert_int_eq(actor_value(actor, text, 4), ACTOR_EINVAL);
}

// --- The index -----------------------------------------------------------------------------------

TEST(an_index_counts_until_it_is_given_up)
{
    come_up();
    wait_until_it_may_settle();
    ck_assert_int_eq(actor_settled_until(actor), 0);
    hear_view(1, false, NULL);
    ck_assert_int_eq(actor_settled_until(actor), 0);
    int64_t before_ns = now_ns();
    hear_view(1, true, NULL);
    ck_assert_str_eq(taken(told), "g settled 2/2 view 1 by b: b a\n");
    int64_t lapse_ns = 10 * S + 1500 * MS * 7 / 2; // of the default parameters
    ck_assert_int_ge(actor_settled_until(actor), before_ns + lapse_ns);
    ck_assert_int_le(actor_settled_until(actor), now_ns() + lapse_ns);
    ck_assert_int_eq(until_ns, actor_settled_until(actor));
    opened.host_ops->down(opened.host, "a cable");
    ck_assert_str_eq(taken(told), "g settling\ng link-down a cable\n");
    ck_assert_int_eq(actor_settled_until(actor), 0);
}

TEST(a_confirmation_lets_it_count_for_longer)
{
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    int64_t first_ns = actor_settled_until(actor);
    hear_view(1, true, NULL);
    ck_assert_int_gt(actor_settled_until(actor), first_ns);
    ck_assert_str_eq(taken(told), "g settled 2/2 view 1 by b: b a\n");
}

// The loop does not run: it is over all the same.
TEST(an_index_is_over_by_the_clock)
{
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    ck_assert_int_gt(actor_settled_until(actor), 0);
    ahead_ns += 10 * S + 1500 * MS * 7 / 2; // of the default parameters
    ck_assert_int_eq(actor_settled_until(actor), 0);
    ck_assert_str_eq(taken(told), "g settled 2/2 view 1 by b: b a\n");
}

// --- That it has stopped -------------------------------------------------------------------------

static const uint32_t all_wait[] = {0, 1, 1};

TEST(that_it_has_stopped_is_told_once)
{
    ck_assert_int_eq(actor_config_set_drain(config, 60 * S), ACTOR_OK);
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK); // of nothing: it has an index
    ck_assert_str_eq(taken(sent), "");
    hear_view(2, false, all_wait);
    ck_assert_str_eq(taken(told), "g settled 2/2 view 1 by b: b a\ng settling\n");
    ck_assert_str_eq(taken(sent), "");
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(taken(sent), "g/@ drained 1\n");
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(taken(sent), "");
}

static void say_drained(void)
{
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
}

TEST(it_may_say_so_where_it_is_told_to_stop)
{
    ck_assert_int_eq(actor_config_set_drain(config, 60 * S), ACTOR_OK);
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    on_settling = say_drained;
    hear_view(2, false, all_wait);
    ck_assert_str_eq(taken(sent), "g/@ drained 1\n");
}

TEST(where_nobody_waits_nothing_is_told)
{
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    hear_view(2, false, NULL);
    ck_assert_int_eq(actor_drained(actor), ACTOR_OK);
    ck_assert_str_eq(taken(sent), "");
}

// --- Absence -------------------------------------------------------------------------------------

static const struct {
    int64_t span_ns;
    const char *sent; // NULL: it is refused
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
    come_up();
    ck_assert_int_eq(actor_away(actor, spans[_i].span_ns),
                     expected != NULL ? ACTOR_OK : ACTOR_EINVAL);
    ck_assert_str_eq(taken(sent), expected != NULL ? expected : "");
}

TEST(absence_may_be_announced_before_the_link_is_up)
{
    join_group();
    ck_assert_int_eq(actor_away(actor, 3600 * S), ACTOR_OK);
    ck_assert_str_eq(taken(sent), "");
    opened.host_ops->up(opened.host);
    static const char begin[] = "g init\ng vers away ";
    ck_assert_int_eq(strncmp(sent, begin, strlen(begin)), 0);
    long left_s = strtol(sent + strlen(begin), NULL, 10);
    ck_assert(left_s > 3500 && left_s <= 3600);
}

TEST(absence_may_be_taken_back)
{
    come_up();
    ck_assert_int_eq(actor_away(actor, 60 * S), ACTOR_OK);
    taken(sent);
    ck_assert_int_eq(actor_away(actor, 0), ACTOR_OK);
    ck_assert_str_eq(taken(sent), "g vers\n");
}

static const struct {
    uint32_t away_s;
    const char *told;
} absences[] = {
    {0, "g settling\ng leave lost\n"},
    {60, ""},
};

TEST(one_that_is_away_is_no_loss_to_the_others, .loops = sizeof absences / sizeof *absences)
{
    struct message vers = vers_of_b();
    vers.away_s = absences[_i].away_s;
    come_up();
    b_is(true);
    wait_until_it_may_settle();
    hear("g", &vers);
    hear_view(1, true, NULL);
    ck_assert_str_eq(taken(told), "g settled 2/2 view 1 by b: b a\n");
    b_is(false);
    bool stays = absences[_i].told[0] == '\0';
    ck_assert_int_eq(actor_settled_until(actor) != 0, stays);
    ck_assert_int_eq(strstr(told, "g settling\n") == NULL, stays);
    ck_assert_int_eq(strstr(told, "g leave lost\n") == NULL, stays);
    ck_assert_uint_eq(strlen(told), strlen(absences[_i].told));
}

// --- The turn ------------------------------------------------------------------------------------

// Puts the clock ahead to when the library wants to wake, and wakes it.
static void wake_in_time(void)
{
    const struct itimerspec at_once = {.it_value.tv_nsec = 1};
    int64_t left_ns = timer.it_value.tv_sec * S + timer.it_value.tv_nsec - now_ns();
    ahead_ns += left_ns > 0 ? left_ns : 0;
    syscall(TIME_SYSCALL(timerfd_settime), timer_fd, TFD_TIMER_ABSTIME, &at_once, NULL);
    actor_link_dispatch(node);
}

// Acknowledges everything until the next packet of a kind is sent. Then acknowledges that packet,
// or only one that was sent a moment before it.
static void acknowledge_next(const int64_t *packet_ns, bool is_own)
{
    const int64_t moment_ns = 2000; // two readings of the stopped clock
    int64_t last_ns = *packet_ns;
    for (int step = 0; step < 100 && *packet_ns == last_ns; step++) {
        opened.host_ops->proof(opened.host, now_ns());
        sent[0] = told[0] = '\0';
        wake_in_time();
    }
    ck_assert_int_ne(*packet_ns, last_ns);
    opened.host_ops->proof(opened.host, *packet_ns - (is_own ? 0 : moment_ns));
}

// J3
TEST(a_turn_needs_the_acknowledgement_of_its_own_beacon, .loops = 2)
{
    noting.proves = true;
    come_up();
    acknowledge_next(&beacon_ns, _i);
    for (int step = 0; step < 100 && now_ns() < beacon_ns + 2 * S; step++) {
        wake_in_time();
    }
    ck_assert_int_eq(strstr(told, "g tag") != NULL, _i);
}

// L3
TEST(a_renewal_needs_the_acknowledgement_of_its_own_heartbeat, .loops = 2)
{
    noting.proves = true;
    ck_assert_int_eq(actor_config_set_lease(config, 3 * S), ACTOR_OK); // below the keepalive
    come_up();
    for (int renewals = 0; renewals < 20; renewals++) {
        acknowledge_next(&renewal_ns, true);
    }
    acknowledge_next(&renewal_ns, _i);
    ck_assert_int_eq(strstr(told, "g steady\n") != NULL, _i);
}

// Alone, it is tagged when it has listened and nobody has spoken.
static void come_up_and_lead(void)
{
    come_up();
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_ESTATE);
    for (int times = 0; times < 1000 && actor_tagged_until(actor) == 0; times++) {
        wake_in_time();
    }
    ck_assert_int_gt(actor_tagged_until(actor), 0);
}

TEST(a_turn_goes_to_one_that_was_heard)
{
    struct message vers = vers_of_b();
    come_up_and_lead();
    hear("g", &vers);
    sent[0] = told[0] = '\0';
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_OK);
    ck_assert_int_eq(actor_tagged_until(actor), 0);
    ck_assert_str_eq(taken(told), "g untag handover\n");
    ck_assert_str_eq(taken(sent), "g vers heir b\n");
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_ESTATE);
}

static void hear_b(bool unready, bool left)
{
    struct message vers = vers_of_b();
    vers.unready = unready;
    vers.left = left;
    hear("g", &vers);
}

TEST(a_turn_goes_to_nobody_that_cannot_lead)
{
    static const char *const strangers[] = {"b", "a", "", "b/c", "b\n"};
    come_up_and_lead();
    for (size_t i = 0; i < sizeof strangers / sizeof *strangers; i++) {
        ck_assert_int_eq(actor_hand_over(actor, strangers[i]), ACTOR_EINVAL);
    }
    hear_b(true, false);
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_EINVAL);
    hear_b(true, true);
    ck_assert_int_eq(actor_hand_over(actor, "b"), ACTOR_EINVAL);
    ck_assert_int_gt(actor_tagged_until(actor), 0);
}

// --- Greetings -----------------------------------------------------------------------------------

static size_t greeting(const char *channel, uint8_t *packet)
{
    return opened.host_ops->greeting(opened.host, channel, packet);
}

// Nobody is called as it says, so that this node hears its own is as good as that of another.
TEST(a_greeting_changes_nothing)
{
    static const char *const channels[] = {"g", "g/@"};
    uint8_t packet[MESSAGE_MAX_BYTES];
    come_up();
    wait_until_it_may_settle();
    hear_view(1, true, NULL);
    taken(told);
    int64_t until = actor_settled_until(actor);
    for (int i = 0; i < 20; i++) {
        size_t len = greeting(channels[i % 2], packet);
        ck_assert_uint_gt(len, 0);
        opened.host_ops->message(opened.host, channels[i % 2], packet, len);
    }
    ck_assert_str_eq(taken(told), "");
    ck_assert_str_eq(taken(sent), "");
    ck_assert_int_eq(actor_settled_until(actor), until);
    for (unsigned reason = 0; reason < actor_drop_reasons(); reason++) {
        ck_assert_uint_eq(actor_dropped(actor, reason), 0);
    }
}

// The times are counted in steps of 17 ms. A batch may lie across two steps.
TEST(very_many_groups_begin_in_eight_batches, .loops = 2)
{
    enum { MANY = 100 };
    struct actor *actors[MANY] = {0};
    char group[16];
    int count = MANY - _i, times = 0;
    stopped_at = (struct timespec){.tv_sec = stopped_at.tv_sec + 2}; // all draw in one second
    for (int i = 0; i < count; i++) {
        snprintf(group, sizeof group, "g%d", i);
        actor_config_set_group(config, group);
        ck_assert_int_eq(actor_new(&actors[i], node, config, on_event, NULL), ACTOR_OK);
    }
    opened.host_ops->up(opened.host);
    // A lease message directly follows each `init`. Those may lie across two steps as well.
    ahead_ns += 35 * MS;
    wake_in_time();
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

TEST(no_two_greetings_are_equal)
{
    uint8_t one[MESSAGE_MAX_BYTES], two[MESSAGE_MAX_BYTES];
    join_group();
    for (int i = 0; i < 2; i++) {
        size_t len = greeting(i == 0 ? "g" : "g/@", one);
        ck_assert(greeting(i == 0 ? "g" : "g/@", two) != len || memcmp(one, two, len) != 0);
    }
}

TEST(a_batch_waits_for_a_tenth_of_the_shortest_gap)
{
    ck_assert_int_eq(actor_config_set_gap(config, 2 * NS_PER_S), ACTOR_OK);
    join_group();
    ck_assert_int_eq(opened.host_ops->batch_ns(opened.host), 150000000); // of the default
    actor_config_set_group(config, "h");
    ck_assert_int_eq(actor_config_set_gap(config, NS_PER_S / 5), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
    ck_assert_int_eq(opened.host_ops->batch_ns(opened.host), 20000000);
}

TEST(one_that_only_listens_greets_nobody)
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

static void join_another(void)
{
    on_settling = NULL;
    ck_assert_int_eq(actor_config_set_group(config, "h"), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
}

// The rest of the first group's step is neither lost nor done twice.
TEST(a_group_may_be_joined_in_a_callback)
{
    join_group();
    b_is(true);
    ck_assert_str_eq(taken(told), "g setup\ng join new\n");
    on_settling = join_another;
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(taken(told), "g link-up\ng settling\n"
                                  "h setup\nh join new\nh link-up\nh settling\n");
    ck_assert_str_eq(taken(sent), "g init\ng vers\nh init\nh vers\n");
}

static void join_another_at_link_up(void *context, struct actor *of,
                                    const struct actor_event *event)
{
    on_event(context, of, event);
    if (event->type == ACTOR_EVENT_LINK_UP) {
        join_another();
    }
}

TEST(a_group_that_is_joined_when_the_link_comes_up_is_told_so_once)
{
    ck_assert_int_eq(actor_new(&actor, node, config, join_another_at_link_up, NULL), ACTOR_OK);
    taken(told);
    opened.host_ops->up(opened.host);
    ck_assert_str_eq(taken(told), "g link-up\ng settling\nh setup\nh link-up\nh settling\n");
    ck_assert_str_eq(taken(sent), "g init\ng vers\nh init\nh vers\n");
}
