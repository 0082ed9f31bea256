// SPDX-License-Identifier: MIT
// What a program may do in a callback, as the table of doc/library.md has it: each row does one
// thing when this node is tagged, and sees what counts at once, and what comes after the callback.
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

// --- A clock that the test puts ahead ------------------------------------------------------------

static int64_t clock_ns;

// In place of libc's, for the library as well.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock == CLOCK_BOOTTIME && clock_ns > 0) {
        clock_ns += 1000; // else nothing would come after anything
        *now = (struct timespec){.tv_sec = (time_t)(clock_ns / S), .tv_nsec = (long)(clock_ns % S)};
        return 0;
    }
    return (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
}

// --- Tools ---------------------------------------------------------------------------------------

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
static struct actor *first, *second; // in "g" and "h"
static char told[4096];
static void (*on_tag)(void); // once

__attribute__((format(printf, 1, 2))) static void note(const char *format, ...)
{
    size_t used = strlen(told);
    va_list args;
    va_start(args, format);
    vsnprintf(told + used, sizeof told - used, format, args);
    va_end(args);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    void (*deed)(void) = on_tag;
    (void)context;
    (void)actor;
    if (event->type == ACTOR_EVENT_SLOT || event->type == ACTOR_EVENT_ROSTER ||
        event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_UNSTEADY) {
        return;
    }
    note("%s %s%s%s\n", event->group, actor_event_name(event->type),
         event->reason != NULL ? " " : "", event->reason != NULL ? event->reason : "");
    if (event->type == ACTOR_EVENT_TAG && deed != NULL) {
        on_tag = NULL;
        deed();
        note("(done)\n");
    }
}

static void set_up(void)
{
    struct actor_link_config *to = actor_link_config_new();
    actor_link_config_set_url(to, "fake://h"); // before the transport: their order is free
    actor_link_config_set_transport(to, &fake);
    actor_link_config_set_name(to, "a");
    clock_ns = 1000 * S;
    ck_assert_int_eq(actor_link_new(&node, to), ACTOR_OK);
    actor_link_config_free(to);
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

// Lets the engines have their timers, in steps of a tenth of a gap.
static void pass(int64_t span_ns)
{
    for (int64_t until_ns = clock_ns + span_ns; clock_ns < until_ns; clock_ns += 150 * MS) {
        const struct link_group *next = group_table_earliest(&node->group_table);
        if (next != NULL && next->due_ns <= clock_ns) {
            opened.host_ops->peer(opened.host, NULL, // it settles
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

// Alone, this node is tagged soon. Returns what is told from then on.
static const char *lead_and(void (*deed)(void))
{
    on_tag = deed;
    while (on_tag != NULL) {
        told[0] = '\0';
        pass(150 * MS);
    }
    return told;
}

// --- The rows ------------------------------------------------------------------------------------

static void free_it(void)
{
    actor_free(first);
    first = NULL;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("callbacks");

TEST(one_that_frees_its_actor_hears_nothing_more)
{
    ck_assert_str_eq(lead_and(free_it), "g tag\n(done)\n");
    ck_assert(!link_has_group(node, "g"));
    ck_assert_int_eq(actor_new(&first, node, config, on_event, NULL), ACTOR_OK);
}

static void block(void)
{
    ck_assert(actor_may_act(first, ACTOR_ROLE_TURN, 0));
    clock_ns += 20 * S;
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
    ck_assert_int_eq(actor_tagged_until(first), 0);
}

TEST(one_that_blocks_has_no_turn_when_that_is_over)
{
    lead_and(block);
    pass(S);
    ck_assert_str_eq(told, "g tag\n(done)\ng untag suspend\n");
}

static void disable(void)
{
    ck_assert_uint_eq(actor_role(first) & ACTOR_ROLE_TURN, ACTOR_ROLE_TURN);
    ck_assert_int_eq(actor_disable(first), ACTOR_OK);
    ck_assert_int_eq(actor_tagged_until(first), 0);
    ck_assert_int_eq(actor_steady_until(first), 0);
    ck_assert_uint_eq(actor_role(first) & (ACTOR_ROLE_TURN | ACTOR_ROLE_STEADY), 0);
}

TEST(one_that_disables_has_no_turn_at_once)
{
    ck_assert_str_eq(lead_and(disable), "g tag\n(done)\ng untag disabled\n");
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

// In their order: both are carried out.
TEST(requests_are_carried_out_in_the_order_of_the_calls)
{
    ck_assert_str_eq(lead_and(disable_and_enable), "g tag\n(done)\ng untag disabled\n");
    pass(30 * S);
    ck_assert_ptr_nonnull(strstr(strstr(told, "untag disabled\n"), "\ng tag\n"));
}

TEST(the_last_of_two_that_contradict_stands)
{
    ck_assert_str_eq(lead_and(enable_and_disable), "g tag\n(done)\ng untag disabled\n");
    pass(30 * S);
    ck_assert_str_eq(told, "g tag\n(done)\ng untag disabled\n");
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

TEST(one_that_changes_parameters_is_told_them)
{
    struct actor_params params;
    ck_assert_str_eq(lead_and(change_parameters), "g tag\n(done)\ng setup\n");
    ck_assert_int_eq(actor_params(first, &params), ACTOR_OK);
    ck_assert_int_eq(params.cycle_ns, 20 * S);
}

static void join_another(void)
{
    actor_config_set_group(config, "h");
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_OK);
}

TEST(one_that_joins_a_group_is_told_of_it_later)
{
    ck_assert_str_eq(lead_and(join_another), "g tag\n(done)\nh setup\nh link-up\nh settling\n");
}

static void shut_down(void)
{
    actor_link_shutdown(node);
}

TEST(one_that_shuts_down_ends_its_turn_and_then_the_loop)
{
    ck_assert_str_eq(lead_and(shut_down), "g tag\n(done)\ng untag stop\n");
    ck_assert_int_eq(actor_link_run(node), ACTOR_OK);
    ck_assert_int_eq(actor_new(&second, node, config, on_event, NULL), ACTOR_ESTATE);
}

static void run_inside(void)
{
    const struct actor_event *event;
    ck_assert_int_eq(actor_link_run(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_dispatch(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_timeout_ms(node), 0);
    ck_assert_int_eq(actor_link_start(node), ACTOR_ESTATE);
    ck_assert_int_eq(actor_link_next(node, &event, -1), ACTOR_ESTATE);
}

TEST(no_second_loop_runs_inside)
{
    ck_assert_str_eq(lead_and(run_inside), "g tag\n(done)\n");
}

static void free_link(void)
{
    actor_link_free(node);
}

TEST(a_link_that_is_freed_inside_ends_the_process, .signal = SIGABRT)
{
    lead_and(free_link);
}

TEST(a_link_that_is_freed_before_its_actors_ends_the_process, .signal = SIGABRT)
{
    actor_link_free(node);
}

// --- May act -------------------------------------------------------------------------------------

static int64_t turn_until_ns; // as the last event has told

static void note_turn(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    turn_until_ns = event->until_ns;
    if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG) {
        ck_assert_int_eq(event->until_ns, 0);
    }
}

static void hear_b(void)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    struct message vers = {.type = MESSAGE_VERS, .nonce = 7, .params = params_default};
    vers.node = name_of("b");
    opened.host_ops->message(opened.host, "g", packet, codec_encode(&vers, packet, sizeof packet));
}

// One of the things that end a turn, and the clock, by chance.
static void meddle(int number)
{
    switch (number % 11) {
    case 0:
        clock_ns += (int64_t)(number % 7) * 3 * S; // the process was stopped
        break;
    case 1:
        opened.host_ops->down(opened.host, "a cable");
        ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 0));
        opened.host_ops->up(opened.host);
        break;
    case 2:
        hear_b();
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
        pass((number % 5) * S);
    }
}

TEST(it_never_may_act_after_its_turn)
{
    enum { TRIES = 10000 };
    int found = 0;
    uint32_t chance = 1;
    first->listener.on_event = note_turn;
    for (int i = 0; i < TRIES; i++) {
        chance = chance * 1664525 + 1013904223;
        if (chance >> 28 == 0) {
            meddle((int)(chance >> 8 & 0xffff));
        } else {
            pass(S / 2);
        }
        int64_t span_ns = (int64_t)(chance >> 20) * MS, before_ns = clock_ns;
        bool may = actor_may_act(first, ACTOR_ROLE_TURN, span_ns);
        found += may;
        ck_assert(!may || before_ns + span_ns < turn_until_ns);
    }
    ck_assert_int_gt(found, TRIES / 20);
}

TEST(roles_are_asked_for_together)
{
    lead_and(run_inside);
    ck_assert(actor_may_act(first, ACTOR_ROLE_TURN, S));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, 100 * S));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN | ACTOR_ROLE_INDEX, 0)); // it has none yet
    pass(60 * S);
    ck_assert(actor_may_act(first, ACTOR_ROLE_STEADY | ACTOR_ROLE_INDEX, 0));
    for (int second = 0; second < 30; second++) { // the default lease keeps the margin of 0.2.0
        ck_assert(actor_may_act(first, ACTOR_ROLE_STEADY, 10 * S));
        pass(S);
    }
    ck_assert(!actor_may_act(first, 0, 0));
    ck_assert(!actor_may_act(first, 8, 0));
    ck_assert(!actor_may_act(first, ACTOR_ROLE_TURN, -1));
    ck_assert(!actor_may_act(NULL, ACTOR_ROLE_TURN, 0));
}

// --- The end of a loop ---------------------------------------------------------------------------

TEST(run_returns_what_has_ended_it)
{
    told[0] = '\0';
    opened.host_ops->closed(opened.host); // the transport gives up by itself
    ck_assert_int_eq(actor_link_run(node), ACTOR_EIO);
    ck_assert_ptr_nonnull(strstr(told, "link-down the transport has stopped unexpectedly"));
}
