// SPDX-License-Identifier: MIT
// Tests what a program may do inside an event callback (doc/library.md, "Callbacks"), and that
// actor_may_act() never allows work beyond the end of a role.
//
// The fixture is one node, a, which is alone in the group g, on a fake transport and a fake clock.
// Most tests call an action from the callback of the event `tag`, which begins the node's turn. The
// action checks what takes effect at once. The test then checks the log of events, in which the
// line "(done)" marks the action's return.
#include "asyncactor/actor.h"
#include "core/wire/codec.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/group/group.h"
#include "time_syscalls.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MS INT64_C(1000000)
#define S (1000 * MS)

// --- A clock that the tests advance --------------------------------------------------------------

static int64_t clock_ns;

// Replaces libc's function, for the library too.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock == CLOCK_BOOTTIME && clock_ns > 0) {
        clock_ns += 1000; // successive readings must differ
        *now = (struct timespec){.tv_sec = (time_t)(clock_ns / S), .tv_nsec = (long)(clock_ns % S)};
        return 0;
    }
    return (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
}

// --- The fixture ---------------------------------------------------------------------------------

static const struct actor_transport_ops fake = {
    .schemes = (const char *const[]){"fake", NULL},
    .open = fake_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = fake_send,
    .close = fake_close,
};

static struct actor_link *node; // its name is "a"
static struct actor_config *config;
static struct actor *first, *second; // in the groups "g" and "h"
// One line for each event: the group, the event's name, and the reason if there is one.
static char event_log[4096];
static void (*on_tag)(void); // the action for the next `tag`; it is called once

__attribute__((format(printf, 1, 2))) static void log_text(const char *format, ...)
{
    size_t used = strlen(event_log);
    va_list args;
    va_start(args, format);
    vsnprintf(event_log + used, sizeof event_log - used, format, args);
    va_end(args);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    void (*action)(void) = on_tag;
    (void)context;
    (void)actor;
    if (event->type == ACTOR_EVENT_SLOT || event->type == ACTOR_EVENT_ROSTER ||
        event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_UNSTEADY) {
        return;
    }
    log_text("%s %s%s%s\n", event->group, actor_event_name(event->type),
             event->reason != NULL ? " " : "", event->reason != NULL ? event->reason : "");
    if (event->type == ACTOR_EVENT_TAG && action != NULL) {
        on_tag = NULL;
        action();
        log_text("(done)\n");
    }
}

static void set_up(void)
{
    struct actor_link_config *link_config = actor_link_config_new();
    actor_link_config_set_url(link_config, "fake://h"); // the URL may be set before the transport
    actor_link_config_set_transport(link_config, &fake);
    actor_link_config_set_name(link_config, "a");
    clock_ns = 1000 * S;
    ck_assert_int_eq(actor_link_new(&node, link_config), ACTOR_OK);
    actor_link_config_free(link_config);
    config = actor_config_new();
    actor_config_set_group(config, "g");
    ck_assert_int_eq(actor_new(&first, node, config, on_event, NULL), ACTOR_OK);
    second = NULL;
    opened.host_ops->up(opened.host);
}

static void tear_down(void)
{
    actor_free(second);
    actor_free(first);
    actor_config_free(config);
    actor_link_free(node);
}

// Advances the clock in steps of a tenth of a gap. Whenever a deadline has passed, runs the timers
// of all groups.
static void advance_clock(int64_t span_ns)
{
    for (int64_t until_ns = clock_ns + span_ns; clock_ns < until_ns; clock_ns += 150 * MS) {
        const struct link_group *next = group_table_earliest(&node->group_table);
        if (next != NULL && next->due_ns <= clock_ns) {
            // A report about the node's own name has no effect, except that the link runs its
            // deferred work.
            opened.host_ops->peer(opened.host, NULL,
                                  &(struct actor_transport_peer){.name = "a", .here = true});
            for (struct link_group *handle = node->group_table.first; handle != NULL;
                 handle = handle->next) {
                handle->ops->step(handle, &(struct input){.type = INPUT_TIMER, .now_ns = clock_ns});
                group_table_set_deadline(&node->group_table, handle,
                                         handle->ops->deadline_ns(handle));
            }
            link_run_deferred(node);
        }
    }
}

// Runs until the node's turn begins, and calls `action` from the callback of `tag`. Returns the
// event log, which then has only the events of that last step.
static const char *call_on_tag(void (*action)(void))
{
    on_tag = action;
    while (on_tag != NULL) {
        event_log[0] = '\0';
        advance_clock(150 * MS);
    }
    return event_log;
}

// --- Calls from a callback -----------------------------------------------------------------------

static void free_actor(void)
{
    actor_free(first);
    first = NULL;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("callbacks");

TEST(actor_freed_in_a_callback_gets_no_more_events)
{
    ck_assert_str_eq(call_on_tag(free_actor), "g tag\n(done)\n");
    ck_assert(!link_has_group(node, "g"));
    ck_assert_int_eq(actor_new(&first, node, config, on_event, NULL), ACTOR_OK);
}

static void block_for_20_s(void)
{
    ck_assert(actor_may_act(first, ACTOR_ROLE_TURN, 0));
    clock_ns += 20 * S;
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
    ck_assert_int_eq(actor_tagged_until(first), 0);
}

TEST(callback_that_blocks_past_the_turn_loses_the_turn)
{
    call_on_tag(block_for_20_s);
    advance_clock(S);
    ck_assert_str_eq(event_log, "g tag\n(done)\ng untag suspend\n");
}

static void disable(void)
{
    ck_assert_uint_eq(actor_role(first) & ACTOR_ROLE_TURN, ACTOR_ROLE_TURN);
    ck_assert_int_eq(actor_disable(first), ACTOR_OK);
    ck_assert_int_eq(actor_tagged_until(first), 0);
    ck_assert_int_eq(actor_steady_until(first), 0);
    ck_assert_uint_eq(actor_role(first) & (ACTOR_ROLE_TURN | ACTOR_ROLE_STEADY), 0);
}

TEST(disabling_in_a_callback_ends_the_roles_at_once)
{
    ck_assert_str_eq(call_on_tag(disable), "g tag\n(done)\ng untag disabled\n");
}

static void disable_and_enable(void)
{
    ck_assert_int_eq(actor_disable(first), ACTOR_OK);
    ck_assert_int_eq(actor_enable(first), ACTOR_OK);
    ck_assert_int_eq(actor_tagged_until(first), 0);
}

static void enable_and_disable(void)
{
    ck_assert_int_eq(actor_enable(first), ACTOR_OK);
    ck_assert_int_eq(actor_disable(first), ACTOR_OK);
}

// The node first loses its turn, and later takes another, so both requests were carried out.
TEST(requests_are_carried_out_in_the_order_of_the_calls)
{
    ck_assert_str_eq(call_on_tag(disable_and_enable), "g tag\n(done)\ng untag disabled\n");
    advance_clock(30 * S);
    ck_assert_ptr_nonnull(strstr(strstr(event_log, "untag disabled\n"), "\ng tag\n"));
}

TEST(enable_then_disable_leaves_the_node_disabled)
{
    ck_assert_str_eq(call_on_tag(enable_and_disable), "g tag\n(done)\ng untag disabled\n");
    advance_clock(30 * S);
    ck_assert_str_eq(event_log, "g tag\n(done)\ng untag disabled\n");
}

static void change_parameters(void)
{
    struct actor_config *changed = actor_config_new();
    struct actor_params params;
    actor_next_params(first, changed);
    ck_assert_int_eq(actor_config_set_cycle(changed, 20 * S), ACTOR_OK);
    ck_assert_int_eq(actor_set_params(first, changed), ACTOR_OK);
    actor_config_free(changed);
    ck_assert_int_eq(actor_params(first, &params), ACTOR_OK);
    ck_assert_int_eq(params.cycle_ns, 10 * S);
}

TEST(parameters_set_in_a_callback_apply_after_it_returns)
{
    struct actor_params params;
    ck_assert_str_eq(call_on_tag(change_parameters), "g tag\n(done)\ng setup\n");
    ck_assert_int_eq(actor_params(first, &params), ACTOR_OK);
    ck_assert_int_eq(params.cycle_ns, 20 * S);
}

static void join_second_group(void)
{
    actor_config_set_group(config, "h");
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
}

TEST(group_joined_in_a_callback_emits_its_events_afterwards)
{
    ck_assert_str_eq(call_on_tag(join_second_group),
                     "g tag\n(done)\nh setup\nh link-up\nh settling\n");
}

static void shut_down(void)
{
    actor_link_shutdown(node);
}

TEST(shutdown_in_a_callback_ends_the_turn_and_then_the_loop)
{
    ck_assert_str_eq(call_on_tag(shut_down), "g tag\n(done)\ng untag stop\n");
    ck_assert_int_eq(actor_link_run(node), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_ESTATE);
}

static void try_to_run_the_loop(void)
{
    const struct actor_event *event;
    ck_assert_int_eq(actor_link_run(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_dispatch(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_timeout_ms(node), 0);
    ck_assert_int_eq(actor_link_start(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_next(node, &event, -1), ACTOR_ESTATE);
}

TEST(callback_cannot_run_a_nested_loop)
{
    ck_assert_str_eq(call_on_tag(try_to_run_the_loop), "g tag\n(done)\n");
}

static void free_link(void)
{
    actor_link_free(node);
}

TEST(freeing_the_link_in_a_callback_aborts, .signal = SIGABRT)
{
    call_on_tag(free_link);
}

TEST(freeing_the_link_before_its_actors_aborts, .signal = SIGABRT)
{
    actor_link_free(node);
}

// --- actor_may_act() -----------------------------------------------------------------------------

static int64_t turn_until_ns; // the end of the turn, according to the last event

static void record_end_of_turn(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    turn_until_ns = event->until_ns;
    if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG) {
        ck_assert_int_eq(event->until_ns, 0);
    }
}

static void receive_vers_from_b(void)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    struct message vers = {.type = MESSAGE_VERS, .nonce = 7, .params = params_default};
    vers.node = name_of("b");
    opened.host_ops->message(opened.host, "g", packet, codec_encode(&vers, packet, sizeof packet));
}

// Depending on the random `number`, does something that can end a turn, or just lets time pass.
static void disturb(int number)
{
    switch (number % 11) {
    case 0:
        clock_ns += (int64_t)(number % 7) * 3 * S; // as if the process had been suspended
        break;
    case 1:
        opened.host_ops->down(opened.host, "a cable");
        ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
        opened.host_ops->up(opened.host);
        break;
    case 2:
        receive_vers_from_b();
        if (actor_hand_over(first, "b") == ACTOR_OK) {
            ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
        }
        break;
    case 3:
        ck_assert_int_eq(actor_disable(first), ACTOR_OK);
        ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
        ck_assert_int_eq(actor_enable(first), ACTOR_OK);
        break;
    default:
        advance_clock((number % 5) * S);
    }
}

TEST(may_act_never_allows_work_beyond_the_end_of_the_turn)
{
    enum { TRIES = 10000 };
    int allowed_count = 0;
    uint32_t random_state = 1;
    first->listener.on_event = record_end_of_turn;
    for (int i = 0; i < TRIES; i++) {
        random_state = random_state * 1664525 + 1013904223;
        if (random_state >> 28 == 0) {
            disturb((int)(random_state >> 8 & 0xffff));
        } else {
            advance_clock(S / 2);
        }
        int64_t span_ns = (int64_t)(random_state >> 20) * MS, before_ns = clock_ns;
        bool may_act = actor_may_act(first, ACTOR_ROLE_TURN, span_ns);
        allowed_count += may_act;
        ck_assert(!may_act || before_ns + span_ns < turn_until_ns);
    }
    ck_assert_int_gt(allowed_count, TRIES / 20);
}

TEST(may_act_requires_all_given_roles_and_valid_arguments)
{
    call_on_tag(try_to_run_the_loop);
    ck_assert(actor_may_act(first, ACTOR_ROLE_TURN, S));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 100 * S));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN | ACTOR_ROLE_INDEX, 0)); // no index yet
    advance_clock(60 * S);
    ck_assert(actor_may_act(first, ACTOR_ROLE_STEADY | ACTOR_ROLE_INDEX, 0));
    // The default lease of 10 s must always leave at least 5 s.
    for (int second = 0; second < 30; second++) {
        ck_assert(actor_may_act(first, ACTOR_ROLE_STEADY, 5 * S));
        ck_assert(!actor_may_act(first, ACTOR_ROLE_STEADY, 10 * S));
        advance_clock(S);
    }
    ck_assert(!actor_may_act(first, 0, 0));
    ck_assert(!actor_may_act(first, 8, 0));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, -1));
    ck_assert(!actor_may_act(NULL, ACTOR_ROLE_TURN, 0));
}

// --- The end of a loop ---------------------------------------------------------------------------

TEST(run_returns_an_error_when_the_transport_stops_by_itself)
{
    event_log[0] = '\0';
    opened.host_ops->closed(opened.host); // the transport gives up by itself
    ck_assert_int_eq(actor_link_run(node), ACTOR_EIO);
    ck_assert_ptr_nonnull(strstr(event_log, "link-down the transport has stopped unexpectedly"));
}
