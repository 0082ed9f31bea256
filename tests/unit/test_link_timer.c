// SPDX-License-Identifier: MIT
// Tests that all that has arrived is read before a timer acts: packets in a socket, as many as
// there are, packets in a list of a thread, and news of peers. The seat is one that writes down
// what a link tells it. The transport reads one packet in each round of the loop.
#include "asyncactor/actor.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/link/link.h"
#include "time_syscalls.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

// --- A clock that stands still -------------------------------------------------------------------

// In place of libc's, for the library as well: no timer is late unless a test says so. The kernel's
// own clock is past it, so that a timer set to it is ready at once.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock == CLOCK_BOOTTIME) {
        *now = (struct timespec){.tv_sec = 10};
        return 0;
    }
    return (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
}

// --- A transport with a socket, and a list that a thread would fill ------------------------------

static int inbox[2]; // packets are written to the second
static uv_poll_t reader;
static uv_async_t wake;
static int listed;      // packets
static bool is_about_b; // the packet that comes
static int open_handles;

static void tell_of_b(void)
{
    const struct actor_transport_peer peer = {
        .name = "b", .here = true, .about = "{\"groups\":[\"g\"]}"};
    opened.host_ops->peer(opened.host, NULL, &peer);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    char packet[16];
    ssize_t len = recv(inbox[0], packet, sizeof packet, MSG_DONTWAIT);
    (void)poll;
    (void)events;
    ck_assert_int_eq(status, 0);
    ck_assert_int_gt(len, 0);
    if (is_about_b) {
        tell_of_b();
    } else {
        opened.host_ops->message(opened.host, "g", packet, (size_t)len);
    }
}

static void on_wake(uv_async_t *async)
{
    (void)async;
    for (; listed > 0; listed--) {
        opened.host_ops->message(opened.host, "g", "p", 1);
    }
}

static int reading_open(struct actor_transport **transport,
                        const struct actor_transport_config *config, char *why, size_t why_size)
{
    fake_open(transport, config, why, why_size);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_DGRAM, 0, inbox), 0);
    ck_assert_int_eq(uv_poll_init(config->loop, &reader, inbox[0]), 0);
    ck_assert_int_eq(uv_poll_start(&reader, UV_READABLE, on_readable), 0);
    ck_assert_int_eq(uv_async_init(config->loop, &wake, on_wake), 0);
    open_handles = 2;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    (void)handle;
    if (--open_handles == 0) {
        opened.host_ops->closed(opened.host);
    }
}

static void reading_close(struct actor_transport *transport, bool orderly)
{
    (void)transport;
    (void)orderly;
    uv_close((uv_handle_t *)&reader, on_closed);
    uv_close((uv_handle_t *)&wake, on_closed);
    close(inbox[0]);
    close(inbox[1]);
}

static const struct actor_transport_ops reading = {
    .schemes = (const char *const[]){"reading", NULL},
    .open = reading_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = fake_send,
    .close = reading_close,
};

// --- A seat that writes down what it is told -----------------------------------------------------

static struct actor_link *node; // its name is "a"
static char told[1024];         // "p": a packet, "t": the timer, "+" and "-": hints
static int64_t deadline_ns;
static int answers; // packets that come while one is read

static void note(const char *what)
{
    size_t used = strlen(told);
    snprintf(told + used, sizeof told - used, "%s", what);
}

static void send_packet(void)
{
    ck_assert_int_eq(send(inbox[1], "p", 1, 0), 1);
}

static int64_t noting_deadline(const struct link_group *group_handle)
{
    (void)group_handle;
    return deadline_ns;
}

static void noting_step(struct link_group *group_handle, const struct input *input)
{
    (void)group_handle;
    if (input->type == INPUT_TIMER) {
        deadline_ns = NEVER;
        note("t");
    } else if (input->type == INPUT_PEER_PRESENT || input->type == INPUT_PEER_GONE) {
        note(input->type == INPUT_PEER_PRESENT ? "+" : "-");
    }
}

static void noting_packet(struct link_group *group_handle, const char *channel, const void *bytes,
                          size_t len)
{
    (void)group_handle;
    (void)channel;
    (void)bytes;
    (void)len;
    note("p");
    if (answers > 0) {
        answers--;
        send_packet();
    }
}

static void noting_overrun(struct link_group *group_handle, uint64_t count)
{
    (void)group_handle;
    (void)count;
}

static void noting_change(struct link_group *group_handle, bool up)
{
    (void)group_handle;
    (void)up;
}

static bool noting_requests(struct link_group *group_handle)
{
    (void)group_handle;
    return true;
}

static void noting_peer(struct link_group *of, const char *peer)
{
    (void)of;
    (void)peer;
}

static const struct link_group_ops noting = {
    .deadline_ns = noting_deadline,
    .step = noting_step,
    .packet = noting_packet,
    .overrun = noting_overrun,
    .announce = noting_peer,
    .peer_changed = noting_peer,
    .changed = noting_change,
    .run_requests = noting_requests,
};

// --- Tools ---------------------------------------------------------------------------------------

static struct link_group group_handle;

static void set_up(void)
{
    struct actor_link_config *to = actor_link_config_new();
    ck_assert_int_eq(actor_link_config_set_transport(to, &reading), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(to, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(to, "reading://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node, to), ACTOR_OK);
    actor_link_config_free(to);
    deadline_ns = NEVER;
    told[0] = '\0';
    answers = listed = 0;
    is_about_b = false;
    group_handle = (struct link_group){.ops = &noting, .group = "g"};
    ck_assert(link_add_group(node, &group_handle));
    opened.host_ops->up(opened.host);
    actor_link_dispatch(node); // from now on all is watched
}

static void tear_down(void)
{
    link_remove_group(node, &group_handle);
    actor_link_free(node);
}

// The timer is ready before anything that comes after this.
static void be_due(void)
{
    deadline_ns = clock_boottime_ns();
    link_schedule_requests(node, &group_handle);
}

// Until the timer has acted, or a thing that never ends has had its time.
static void run_rounds(void)
{
    for (int i = 0; i < 1000 && strchr(told, 't') == NULL; i++) {
        actor_link_dispatch(node);
    }
}

static int packets_before_the_timer(void)
{
    const char *timer = strchr(told, 't');
    ck_assert_ptr_nonnull(timer);
    return (int)(timer - told);
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("pump");

TEST(a_packet_that_is_there_comes_before_the_timer)
{
    be_due();
    send_packet();
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "pt");
}

TEST(all_packets_that_are_there_come_before_the_timer)
{
    enum { MANY = 9 }; // fewer than the kernel queues
    be_due();
    for (int i = 0; i < MANY; i++) {
        send_packet();
    }
    run_rounds();
    ck_assert_str_eq(told, "pppppppppt");
}

TEST(a_packet_that_comes_meanwhile_comes_before_the_timer)
{
    answers = 3;
    be_due();
    send_packet();
    run_rounds();
    ck_assert_str_eq(told, "ppppt");
}

TEST(packets_of_a_thread_come_before_the_timer)
{
    be_due();
    listed = 2;
    uv_async_send(&wake);
    run_rounds();
    ck_assert_str_eq(told, "ppt");
}

TEST(a_flood_does_not_keep_the_timer_from_acting)
{
    answers = 1000;
    be_due();
    send_packet();
    run_rounds();
    ck_assert_int_ge(packets_before_the_timer(), 200);
    ck_assert_int_le(packets_before_the_timer(), 300);
}

// As after the process was stopped, and its threads too: one reads while the loop waits a moment.
TEST(a_thread_gets_a_moment_before_a_late_timer)
{
    deadline_ns = clock_boottime_ns() - NS_PER_S;
    link_schedule_requests(node, &group_handle);
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "");
    listed = 1;
    uv_async_send(&wake);
    run_rounds();
    ck_assert_str_eq(told, "pt");
    be_due();
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "ptt");
}

// As it is nearly always: in the same round, and the next one waits.
TEST(the_timer_acts_at_once_when_nothing_is_there)
{
    be_due();
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "t");
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.after_reading));
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.stay_awake));
}

TEST(the_next_round_waits_after_what_was_there)
{
    be_due();
    send_packet();
    run_rounds();
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.after_reading));
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.stay_awake));
    be_due();
    run_rounds();
    ck_assert_str_eq(told, "pt");
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "ptt");
}

// A packet may put it off.
TEST(a_timer_that_is_no_longer_due_does_not_act)
{
    be_due();
    send_packet();
    deadline_ns = NEVER;
    actor_link_dispatch(node);
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "p");
}

// --- Peers ---------------------------------------------------------------------------------------

// Five seconds after a link is up, whoever was not told of again is gone; the timer is libuv's.
static void be_patient(void)
{
    uv_timer_start(&node->peers.timer, node->peers.timer.timer_cb, 0, 0);
}

TEST(who_was_told_of_in_time_is_not_given_up)
{
    tell_of_b();
    opened.host_ops->down(opened.host, "a cable");
    opened.host_ops->up(opened.host);
    is_about_b = true;
    send_packet();
    be_patient();
    actor_link_dispatch(node);
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "++");
    ck_assert(!uv_is_active((uv_handle_t *)&node->peers.timer));
}

TEST(who_was_not_told_of_is_given_up)
{
    tell_of_b();
    opened.host_ops->down(opened.host, "a cable");
    opened.host_ops->up(opened.host);
    be_patient();
    actor_link_dispatch(node);
    ck_assert_str_eq(told, "+-");
}
