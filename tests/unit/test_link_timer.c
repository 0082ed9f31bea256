// SPDX-License-Identifier: MIT
// Tests that a link reads all pending input before its timer fires. Otherwise a node could send a
// beacon or expire a member although a packet that prevents this has already arrived. The input is
// packets in a socket, packets that a transport's thread has queued, and presence notifications.
//
// The fixture is a real link with a fake transport, which reads one packet in each iteration of the
// loop. In place of a group's engine, a recorder appends one character to `calls` for each input.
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

// Replaces libc's function, for the library too, so that a timer is late only if a test makes it
// so. The kernel's clock is past this time, so a timer that is set to it expires at once.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock == CLOCK_BOOTTIME) {
        *now = (struct timespec){.tv_sec = 10};
        return 0;
    }
    return (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
}

// --- A transport with a socket, and a queue that a thread would fill -----------------------------

static int inbox[2]; // a socket pair; the tests write to inbox[1]
static uv_poll_t reader;
static uv_async_t wake;
static int queued_packets;
static bool packet_reports_b; // a packet from the socket is a presence notification about b
static int open_handles;

static void report_b_present(void)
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
    if (packet_reports_b) {
        report_b_present();
    } else {
        opened.host_ops->message(opened.host, "g", packet, (size_t)len);
    }
}

static void on_wake(uv_async_t *async)
{
    (void)async;
    for (; queued_packets > 0; queued_packets--) {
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

// --- A group that records its inputs -------------------------------------------------------------

static struct actor_link *node; // its name is "a"
static char calls[1024];        // "p": a packet, "t": the timer, "+": present, "-": gone
static int64_t deadline_ns;
static int further_packets; // how many more packets arrive, each while the last one is read

static void record(const char *what)
{
    size_t used = strlen(calls);
    snprintf(calls + used, sizeof calls - used, "%s", what);
}

static void send_packet(void)
{
    ck_assert_int_eq(send(inbox[1], "p", 1, 0), 1);
}

static int64_t recorder_deadline(const struct link_group *group_handle)
{
    (void)group_handle;
    return deadline_ns;
}

static void recorder_step(struct link_group *group_handle, const struct input *input)
{
    (void)group_handle;
    if (input->type == INPUT_TIMER) {
        deadline_ns = NEVER;
        record("t");
    } else if (input->type == INPUT_PEER_PRESENT || input->type == INPUT_PEER_GONE) {
        record(input->type == INPUT_PEER_PRESENT ? "+" : "-");
    }
}

static void recorder_packet(struct link_group *group_handle, const char *channel, const void *bytes,
                            size_t len)
{
    (void)group_handle;
    (void)channel;
    (void)bytes;
    (void)len;
    record("p");
    if (further_packets > 0) {
        further_packets--;
        send_packet();
    }
}

static void recorder_overrun(struct link_group *group_handle, uint64_t count)
{
    (void)group_handle;
    (void)count;
}

static void recorder_change(struct link_group *group_handle, bool up)
{
    (void)group_handle;
    (void)up;
}

static bool recorder_requests(struct link_group *group_handle)
{
    (void)group_handle;
    return true;
}

static void recorder_peer(struct link_group *of, const char *peer)
{
    (void)of;
    (void)peer;
}

static const struct link_group_ops recorder = {
    .deadline_ns = recorder_deadline,
    .step = recorder_step,
    .packet = recorder_packet,
    .overrun = recorder_overrun,
    .announce = recorder_peer,
    .peer_changed = recorder_peer,
    .changed = recorder_change,
    .run_requests = recorder_requests,
};

// --- The fixture ---------------------------------------------------------------------------------

static struct link_group group_handle;

static void set_up(void)
{
    struct actor_link_config *link_config = actor_link_config_new();
    ck_assert_int_eq(actor_link_config_set_transport(link_config, &reading), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(link_config, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(link_config, "reading://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node, link_config), ACTOR_OK);
    actor_link_config_free(link_config);
    deadline_ns = NEVER;
    calls[0] = '\0';
    further_packets = queued_packets = 0;
    packet_reports_b = false;
    group_handle = (struct link_group){.ops = &recorder, .group = "g"};
    ck_assert(link_add_group(node, &group_handle));
    opened.host_ops->up(opened.host);
    actor_link_dispatch(node); // the first iteration starts to poll the descriptors
}

static void tear_down(void)
{
    link_remove_group(node, &group_handle);
    actor_link_free(node);
}

// Makes the timer expire now, and so before any input that the test adds afterwards.
static void make_timer_due(void)
{
    deadline_ns = clock_boottime_ns();
    link_schedule_requests(node, &group_handle);
}

// Runs the loop until the timer has fired, for at most 1,000 iterations.
static void run_until_timer_fires(void)
{
    for (int i = 0; i < 1000 && strchr(calls, 't') == NULL; i++) {
        actor_link_dispatch(node);
    }
}

static int packets_before_the_timer(void)
{
    const char *timer = strchr(calls, 't');
    ck_assert_ptr_nonnull(timer);
    return (int)(timer - calls);
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("pump");

TEST(pending_packet_is_read_before_the_timer_fires)
{
    make_timer_due();
    send_packet();
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "pt");
}

TEST(all_pending_packets_are_read_before_the_timer_fires)
{
    enum { MANY = 9 }; // few enough for the socket's queue
    make_timer_due();
    for (int i = 0; i < MANY; i++) {
        send_packet();
    }
    run_until_timer_fires();
    ck_assert_str_eq(calls, "pppppppppt");
}

TEST(packets_that_arrive_during_reading_also_precede_the_timer)
{
    further_packets = 3;
    make_timer_due();
    send_packet();
    run_until_timer_fires();
    ck_assert_str_eq(calls, "ppppt");
}

TEST(packets_queued_by_a_thread_precede_the_timer)
{
    make_timer_due();
    queued_packets = 2;
    uv_async_send(&wake);
    run_until_timer_fires();
    ck_assert_str_eq(calls, "ppt");
}

TEST(flood_of_packets_does_not_starve_the_timer)
{
    further_packets = 1000;
    make_timer_due();
    send_packet();
    run_until_timer_fires();
    ck_assert_int_ge(packets_before_the_timer(), 200);
    ck_assert_int_le(packets_before_the_timer(), 300);
}

// A late timer suggests that the whole process was suspended, with the transport's threads. The
// loop therefore waits briefly, so that a thread can deliver what has arrived meanwhile.
TEST(late_timer_waits_briefly_for_the_packets_of_a_thread)
{
    deadline_ns = clock_boottime_ns() - NS_PER_S;
    link_schedule_requests(node, &group_handle);
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "");
    queued_packets = 1;
    uv_async_send(&wake);
    run_until_timer_fires();
    ck_assert_str_eq(calls, "pt");
    make_timer_due();
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "ptt");
}

// This is the usual case. The timer fires in the same iteration, and leaves no handle active that
// would keep the next iteration from blocking.
TEST(timer_fires_at_once_without_pending_input)
{
    make_timer_due();
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "t");
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.after_reading));
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.stay_awake));
}

TEST(loop_may_block_again_after_the_input_and_the_timer)
{
    make_timer_due();
    send_packet();
    run_until_timer_fires();
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.after_reading));
    ck_assert(!uv_is_active((uv_handle_t *)&node->timer.stay_awake));
    make_timer_due();
    run_until_timer_fires();
    ck_assert_str_eq(calls, "pt");
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "ptt");
}

// The deadline is withdrawn after the timer has expired, as a packet might cause it to be.
TEST(timer_does_not_fire_for_a_withdrawn_deadline)
{
    make_timer_due();
    send_packet();
    deadline_ns = NEVER;
    actor_link_dispatch(node);
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "p");
}

// --- Peers ---------------------------------------------------------------------------------------

// Five seconds after a reconnection, a peer that the transport has not reported again counts as
// gone. This makes that libuv timer expire now.
static void expire_presence_timeout(void)
{
    uv_timer_start(&node->peers.timer, node->peers.timer.timer_cb, 0, 0);
}

TEST(pending_notification_is_read_before_the_presence_timeout)
{
    report_b_present();
    opened.host_ops->down(opened.host, "a cable");
    opened.host_ops->up(opened.host);
    packet_reports_b = true;
    send_packet();
    expire_presence_timeout();
    actor_link_dispatch(node);
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "++");
    ck_assert(!uv_is_active((uv_handle_t *)&node->peers.timer));
}

TEST(peer_that_is_not_reported_again_is_gone_after_the_timeout)
{
    report_b_present();
    opened.host_ops->down(opened.host, "a cable");
    opened.host_ops->up(opened.host);
    expire_presence_timeout();
    actor_link_dispatch(node);
    ck_assert_str_eq(calls, "+-");
}
