// SPDX-License-Identifier: MIT
// Tests the mesh, which keeps one encrypted connection between each two members of a strict group:
// how frames are delivered, which peers are accepted, and how duplicate, invalid and dead
// connections end.
//
// All members run in one event loop, on real local sockets. Each test starts with `a` (id 1) and
// `b` (id 2), which share a key and a cluster but do not know each other's address yet. A test that
// needs a third member starts `c`. Of two members, the lower id dials at once, and the higher id
// only after 2 s.
#include "harness/test.h"
#include "strict/net/mesh.h"
#include "time_syscalls.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { HANDSHAKE_HELLO_BYTES = 80, WATCHDOG_MS = 60000, SILENT_CLIENTS = 1000 };

// --- Replacements for libc -----------------------------------------------------------------------

static int64_t clock_offset_s; // how far advance_clock() has moved the monotonic clock
static int sends;

// Replaces the function of libc, so that libuv sees the moved clock too.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE) {
        now->tv_sec += (time_t)clock_offset_s;
    }
    return result;
}

ssize_t send(int fd, const void *bytes, size_t len, int flags)
{
    sends++;
    return sendto(fd, bytes, len, flags, NULL, 0);
}

// --- Members -------------------------------------------------------------------------------------

// A mesh, and a record of the callbacks that it has made.
struct member {
    struct mesh *mesh;
    uint64_t id;
    int ups, downs, foreign, duplicates, log_count;
    uint64_t cluster; // of the last peer that connected or was refused as foreign
    // The frames and bytes received so far, and the number of the next expected frame.
    uint64_t frames, bytes, next;
    // on_frame() sets the first flag on an unexpected frame. A test sets the others.
    bool has_bad_frame, rejects_frames, frees_on_frame;
    char last_log[400];
};

static uv_loop_t loop;
static uv_timer_t watchdog;
static struct member a, b, c;
static const uint8_t key[MESH_KEY_BYTES] = "a key", other_key[MESH_KEY_BYTES] = "another key";
static int freed;

static void on_up(void *context, uint64_t id, uint64_t cluster)
{
    struct member *m = context;
    (void)id;
    m->ups++;
    m->cluster = cluster;
}

static void on_down(void *context, uint64_t id)
{
    struct member *m = context;
    (void)id;
    m->downs++;
}

static void on_foreign(void *context, uint64_t id, uint64_t cluster)
{
    struct member *m = context;
    (void)id;
    m->foreign++;
    m->cluster = cluster;
}

static void on_duplicate(void *context, const char *witness)
{
    struct member *m = context;
    (void)witness;
    m->duplicates++;
}

static void on_log(void *context, int level, const char *text)
{
    struct member *m = context;
    (void)level;
    m->log_count++;
    snprintf(m->last_log, sizeof m->last_log, "%s", text);
}

static void on_freed(void *context)
{
    struct member *m = context;
    m->mesh = NULL;
    freed++;
}

// The content of a frame follows from its number, so the receiver can verify it. The frame's type
// is the low byte of that number.
static uint8_t byte_of(uint64_t number, size_t at)
{
    return (uint8_t)(number * 5 + at * 3 + at / 255);
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct member *m = context;
    uint64_t number = m->next++;
    (void)from;
    m->frames++;
    m->bytes += len;
    m->has_bad_frame = m->has_bad_frame || type != (uint8_t)number;
    for (size_t i = 0; i < len; i++) {
        m->has_bad_frame = m->has_bad_frame || body[i] != byte_of(number, i);
    }
    if (m->frees_on_frame) {
        mesh_free(m->mesh, on_freed);
    }
    return !m->rejects_frames;
}

static void on_watchdog(uv_timer_t *timer)
{
    (void)timer;
    ck_abort_msg("what was waited for has not come: a %d %d %s, b %d %d %s", a.ups, a.downs,
                 a.last_log, b.ups, b.downs, b.last_log);
}

// Runs the loop until the condition holds. The watchdog fails the test if it never does.
#define UNTIL(condition)            \
    while (!(condition)) {          \
        uv_run(&loop, UV_RUN_ONCE); \
    }

// Moves the clock forward without waiting, and restarts the watchdog.
static void advance_clock(int64_t seconds)
{
    clock_offset_s += seconds;
    uv_update_time(&loop);
    uv_timer_start(&watchdog, on_watchdog, WATCHDOG_MS, 0);
}

// Clears the member's record, and returns its default configuration.
static struct mesh_config config_of(struct member *m, uint64_t id)
{
    *m = (struct member){.id = id};
    return (struct mesh_config){
        .loop = &loop,
        .id = id,
        .cluster = 5,
        .key = key,
        .listen = "127.0.0.1:0",
        .context = m,
        .on_up = on_up,
        .on_down = on_down,
        .on_frame = on_frame,
        .on_foreign = on_foreign,
        .on_duplicate = on_duplicate,
        .log = on_log,
    };
}

static void start(struct member *m, const struct mesh_config *config)
{
    char why[400];
    ck_assert_msg(mesh_new(&m->mesh, config, why, sizeof why) == 0, "%s", why);
}

static void give_address_of(struct member *m, const struct member *other)
{
    const char *address = mesh_endpoint(other->mesh);
    mesh_set_endpoints(m->mesh, other->id, &address, 1);
}

static void connect_a_and_b(void)
{
    give_address_of(&a, &b);
    give_address_of(&b, &a);
    UNTIL(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id))
}

static void stop(struct member *m)
{
    int before = freed;
    mesh_free(m->mesh, on_freed);
    UNTIL(freed > before)
}

static void set_up(void)
{
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    uv_timer_init(&loop, &watchdog);
    advance_clock(0);
    struct mesh_config of_a = config_of(&a, 1), of_b = config_of(&b, 2);
    start(&a, &of_a);
    start(&b, &of_b);
    c = (struct member){0};
}

static void tear_down(void)
{
    struct member *all[] = {&a, &b, &c};
    for (int i = 0; i < 3; i++) {
        if (all[i]->mesh != NULL) {
            stop(all[i]);
        }
    }
    uv_close((uv_handle_t *)&watchdog, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

// --- Plain sockets, which the test drives itself -------------------------------------------------

static int port_of(const struct member *m)
{
    return atoi(strrchr(mesh_endpoint(m->mesh), ':') + 1); // NOLINT(cert-err34-c): trusted
}

static int connect_to(int port)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static int listen_at(char address[32])
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&at, len), 0);
    ck_assert_int_eq(listen(fd, 8), 0);
    getsockname(fd, (struct sockaddr *)&at, &len);
    snprintf(address, 32, "127.0.0.1:%d", ntohs(at.sin_port));
    return fd;
}

static void write_all(int fd, const void *bytes, size_t len)
{
    ck_assert_int_eq(write(fd, bytes, len), (ssize_t)len);
}

// Runs the loop until `len` bytes have been read.
static void read_all(int fd, uint8_t *bytes, size_t len)
{
    for (size_t received = 0; received < len;) {
        uv_run(&loop, UV_RUN_NOWAIT);
        ssize_t more = recv(fd, bytes + received, len - received, MSG_DONTWAIT);
        ck_assert_int_ne(more, 0);
        received += more > 0 ? (size_t)more : 0;
    }
}

static bool is_closed(int fd)
{
    char bytes[256];
    ssize_t len;
    while ((len = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT)) > 0) {
    }
    return len == 0 || errno == ECONNRESET;
}

// Makes `a` dial a plain socket as member 9, and captures its hello. Returns the socket, on which
// `a` waits for the response.
static int capture_hello(uint8_t hello[HANDSHAKE_HELLO_BYTES])
{
    char address[32];
    const char *endpoints[] = {address};
    int listener = listen_at(address);
    mesh_set_endpoints(a.mesh, 9, endpoints, 1);
    uv_run(&loop, UV_RUN_ONCE);
    int fd = accept(listener, NULL, NULL);
    ck_assert_int_ge(fd, 0);
    read_all(fd, hello, HANDSHAKE_HELLO_BYTES);
    close(listener);
    return fd;
}

// Forwards the bytes that are available now, and returns their number.
static size_t forward(int from, int to, uint8_t *bytes, size_t size)
{
    ssize_t len = recv(from, bytes, size, MSG_DONTWAIT);
    if (len > 0) {
        write_all(to, bytes, (size_t)len);
    }
    return len > 0 ? (size_t)len : 0;
}

// Relays a handshake between `a` and `b`, records what `a` sends, and closes the connection again.
// Returns the length of the recording.
static size_t record_handshake(uint8_t *recording, size_t size)
{
    char address[32];
    const char *endpoints[] = {address};
    uint8_t responses[256];
    size_t len = 0;
    int listener = listen_at(address);
    mesh_set_endpoints(a.mesh, b.id, endpoints, 1);
    uv_run(&loop, UV_RUN_ONCE);
    int of_a = accept(listener, NULL, NULL), of_b = connect_to(port_of(&b));
    while (!mesh_is_up(a.mesh, b.id) || !mesh_is_up(b.mesh, a.id)) {
        len += forward(of_a, of_b, recording + len, size - len);
        forward(of_b, of_a, responses, sizeof responses);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    close(listener);
    close(of_a);
    close(of_b);
    UNTIL(a.downs == 1 && b.downs == 1)
    return len;
}

// --- Frames --------------------------------------------------------------------------------------

static bool send_frame(struct member *from, const struct member *to, uint64_t number, size_t len)
{
    static uint8_t bytes[MESH_FRAME_MAX + 1];
    for (size_t i = 0; i < len; i++) {
        bytes[i] = byte_of(number, i);
    }
    const uv_buf_t parts[] = {{.base = (char *)bytes, .len = len / 3},
                              {.base = NULL, .len = 0},
                              {.base = (char *)bytes + len / 3, .len = len - len / 3}};
    return mesh_send(from->mesh, to->id, (uint8_t)number, parts, 3);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("wire");

TEST(frames_of_all_sizes_arrive_intact_and_in_order)
{
    static const size_t sizes[] = {0, 1, 10, 65514, 65515, 65536, 200000, MESH_FRAME_MAX};
    uint64_t number = 0, bytes = 0;
    connect_a_and_b();
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        for (int k = 0; k < 3; k++, number++, bytes += sizes[i]) {
            if (k == 1) {
                uv_run(&loop, UV_RUN_NOWAIT);
            }
            ck_assert(send_frame(&a, &b, number, sizes[i]));
            ck_assert(send_frame(&b, &a, number, sizes[i]));
        }
        UNTIL(a.frames == number && b.frames == number)
    }
    ck_assert(!a.has_bad_frame && !b.has_bad_frame);
    ck_assert_uint_eq(a.bytes, bytes);
    ck_assert_uint_eq(mesh_queued_bytes(a.mesh, b.id), 0);
    ck_assert(!send_frame(&a, &b, 0, MESH_FRAME_MAX + 1));
}

TEST(frames_of_one_loop_iteration_leave_in_one_write)
{
    connect_a_and_b();
    sends = 0;
    for (uint64_t i = 0; i < 1000; i++) {
        ck_assert(send_frame(&a, &b, i, 10));
    }
    UNTIL(b.frames == 1000)
    ck_assert_int_eq(sends, 1);
    ck_assert(!b.has_bad_frame);
}

TEST(full_send_queue_refuses_frames_until_it_drains)
{
    uint64_t sent = 0;
    connect_a_and_b();
    while (send_frame(&a, &b, sent, 100000)) {
        sent++;
    }
    ck_assert_uint_eq(sent, MESH_QUEUE_MAX / 100005);
    UNTIL(b.frames == sent)
    ck_assert(send_frame(&a, &b, sent, 100000));
    UNTIL(b.frames == sent + 1)
    ck_assert(!b.has_bad_frame);
    ck_assert(!send_frame(&a, &c, 0, 1)); // `c` has not been started
}

TEST(buffers_shrink_when_traffic_is_low)
{
    uint64_t sent = 0;
    connect_a_and_b();
#ifdef __GLIBC__ // musl has no heap statistics
    size_t before = mallinfo2().uordblks;
#endif
    for (; sent < 40; sent++) {
        ck_assert(send_frame(&a, &b, sent, 100000));
    }
    UNTIL(b.frames == sent)
    for (int i = 0; i < 40; i++) { // as many as the heartbeats of four seconds
        ck_assert(send_frame(&a, &b, sent++, 10));
        UNTIL(b.frames == sent)
    }
#ifdef __GLIBC__
    ck_assert_uint_lt(mallinfo2().uordblks, before + 20000);
#endif
}

TEST(rejected_frame_closes_the_connection)
{
    connect_a_and_b();
    b.rejects_frames = true;
    send_frame(&a, &b, 0, 10);
    send_frame(&a, &b, 1, 10);
    UNTIL(a.downs == 1 && b.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
    ck_assert_uint_eq(mesh_dropped(b.mesh, MESH_DROP_BROKEN), 1);
    b.rejects_frames = false;
    UNTIL(a.ups == 2 && b.ups == 2)
}

TEST(mesh_can_be_freed_in_a_callback)
{
    connect_a_and_b();
    b.frees_on_frame = true;
    send_frame(&a, &b, 0, 10);
    send_frame(&a, &b, 1, 10);
    UNTIL(b.mesh == NULL && a.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
    ck_assert_int_eq(b.downs, 0);
}

TEST(frame_flushed_before_the_stop_is_delivered)
{
    connect_a_and_b();
    send_frame(&a, &b, 0, 10);
    mesh_flush(a.mesh);
    stop(&a);
    UNTIL(b.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
}

// A member that closes with unread bytes resets the connection. Its peer notices the reset on a
// read (run 0) or on a write (run 1).
TEST(last_frame_is_delivered_despite_a_connection_reset, .loops = 2)
{
    connect_a_and_b();
    send_frame(&b, &a, 0, 10);
    mesh_flush(b.mesh);
    send_frame(&a, &b, 0, 10);
    mesh_flush(a.mesh);
    mesh_free(a.mesh, on_freed);
    if (_i == 1) {
        send_frame(&b, &a, 1, 10);
        mesh_flush(b.mesh);
    }
    UNTIL(b.downs == 1 && a.mesh == NULL)
    ck_assert_uint_eq(b.frames, 1);
}

// --- Which peers are accepted --------------------------------------------------------------------

TEST(peer_with_a_wrong_or_missing_key_is_rejected, .loops = 2)
{
    struct mesh_config config = config_of(&c, 3);
    config.key = _i == 0 ? other_key : NULL;
    start(&c, &config);
    connect_a_and_b();
    give_address_of(&a, &c);
    give_address_of(&c, &b);
    UNTIL(mesh_dropped(a.mesh, MESH_DROP_KEY) > 2 && mesh_dropped(c.mesh, MESH_DROP_KEY) > 2)
    ck_assert_int_eq(c.ups, 0);
    ck_assert_int_eq(a.ups, 1);
    ck_assert_int_eq(a.downs, 0);
    // Nothing is logged twice. The dialling end logs the rejection and the retry.
    ck_assert_int_eq(a.log_count, 2);
    ck_assert_int_eq(c.log_count, 1);
    ck_assert_ptr_nonnull(strstr(c.last_log, "wrong or missing key"));
}

TEST(mesh_without_a_key_allows_only_local_addresses)
{
    static const char *const all[] = {"0.0.0.0:0", "[::]:0", "10.0.0.1:0"};
    static const char *const local[] = {"127.0.0.2:0", "[::1]:0", "unix:/tmp/test_mesh.sock"};
    char why[400];
    struct mesh_config config = config_of(&c, 3);
    config.key = NULL;
    for (int i = 0; i < 3; i++) {
        config.listen = all[i];
        ck_assert_int_eq(mesh_new(&c.mesh, &config, why, sizeof why), -1);
        ck_assert_ptr_nonnull(strstr(why, "so the group needs a key"));
        config.listen = local[i];
        start(&c, &config);
        stop(&c);
    }
    start(&c, &config);
    const char *far = "10.0.0.1:7";
    mesh_set_endpoints(c.mesh, 1, &far, 1);
    ck_assert_ptr_nonnull(strstr(c.last_log, "another host needs a key"));
}

TEST(invalid_or_busy_listen_address_is_refused)
{
    static const char *const bad[] = {
        "",      "127.0.0.1",       ":7",   "127.0.0.1:",   "a.host:7", "127.0.0.1:7x",
        "unix:", "127.0.0.1:65536", "[::1", "127.0.0.1:-1", "[]:7"};
    char why[400];
    struct mesh_config config = config_of(&c, 3);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        config.listen = bad[i];
        ck_assert_msg(mesh_new(&c.mesh, &config, why, sizeof why) == -1, "%s", bad[i]);
        ck_assert_ptr_nonnull(strstr(why, "is not a valid endpoint; use "));
    }
    config.listen = mesh_endpoint(a.mesh);
    ck_assert_int_eq(mesh_new(&c.mesh, &config, why, sizeof why), -1);
    ck_assert_ptr_nonnull(strstr(why, strerror(EADDRINUSE)));
}

TEST(stale_unix_socket_is_replaced_but_a_live_one_is_not)
{
    char why[400];
    struct mesh_config config = config_of(&c, 3);
    config.key = key;
    config.listen = "unix:/tmp/test_mesh.sock";
    for (int i = 0; i < 2; i++) {
        start(&c, &config);
        give_address_of(&a, &c);
        UNTIL(a.ups == i + 1)
        struct member second;
        struct mesh_config same = config_of(&second, 4);
        same.listen = config.listen;
        ck_assert_int_eq(mesh_new(&second.mesh, &same, why, sizeof why), -1);
        ck_assert_int_eq(rename("/tmp/test_mesh.sock", "/tmp/test_mesh.left"), 0);
        stop(&c);
        ck_assert_int_eq(rename("/tmp/test_mesh.left", "/tmp/test_mesh.sock"), 0);
    }
    unlink("/tmp/test_mesh.sock");
}

TEST(members_of_different_clusters_do_not_connect)
{
    struct mesh_config config = config_of(&c, 3);
    config.cluster = 6;
    start(&c, &config);
    give_address_of(&a, &c);
    UNTIL(a.foreign > 0 && c.foreign > 0)
    ck_assert_uint_eq(a.cluster, 6);
    ck_assert_uint_eq(c.cluster, 5);
    ck_assert_int_eq(a.ups + c.ups, 0);
    ck_assert_uint_gt(mesh_dropped(c.mesh, MESH_DROP_FOREIGN), 0);
}

// Two members without a cluster connect. When one of them gets a cluster, it reconnects, so that
// the handshake carries the cluster to its peer.
TEST(members_without_a_cluster_connect_until_their_clusters_differ)
{
    mesh_set_cluster(a.mesh, 0);
    mesh_set_cluster(b.mesh, 0);
    connect_a_and_b();
    mesh_set_cluster(a.mesh, 5);
    UNTIL(b.ups == 2 && b.cluster == 5)
    mesh_set_cluster(b.mesh, 5); // `a` has already sent this cluster, so `b` does not reconnect
    UNTIL(a.ups == 2)
    ck_assert_int_eq(a.downs, 1);
    mesh_set_cluster(b.mesh, 6);
    UNTIL(a.foreign > 0 && b.foreign > 0)
    ck_assert(!mesh_is_up(a.mesh, b.id));
}

TEST(unexpected_member_at_an_address_is_logged_and_rejected)
{
    const char *address = mesh_endpoint(b.mesh);
    mesh_set_endpoints(a.mesh, 7, &address, 1);
    UNTIL(a.log_count == 1)
    ck_assert_ptr_nonnull(strstr(a.last_log, "a different member listens"));
    ck_assert_int_eq(a.ups + b.ups, 0);
}

// --- Two connections between the same members ----------------------------------------------------

// `a` should dial, but has a wrong address, and `b` waits before it dials. Then `a` gets the right
// address just as the wait of `b` ends, so both dial at once.
TEST(members_that_dial_each_other_keep_one_connection)
{
    const char *nowhere = "127.0.0.1:1";
    mesh_set_endpoints(a.mesh, b.id, &nowhere, 1);
    give_address_of(&b, &a);
    UNTIL(a.log_count == 1)
    ck_assert_int_eq(a.ups, 0);
    advance_clock(5);
    give_address_of(&a, &b);
    UNTIL(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id))
    for (int i = 0; i < 100; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    ck_assert(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id));
    ck_assert_int_eq(a.ups - a.downs, 1);
    ck_assert_int_eq(b.ups - b.downs, 1);
    uint64_t from_a = b.next, from_b = a.next;
    send_frame(&a, &b, from_a, 10);
    send_frame(&b, &a, from_b, 10);
    UNTIL(a.frames == 1 && b.frames == 1)
}

TEST(higher_id_dials_after_a_wait_if_it_is_not_dialled)
{
    give_address_of(&b, &a);
    uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_int_eq(a.ups, 0);
    advance_clock(3);
    UNTIL(a.ups == 1 && b.ups == 1)
}

// --- Two processes with one id (Q20) -------------------------------------------------------------

// The second process waits while the first is connected, and is accepted when the first has ended.
TEST(a_restarted_member_is_accepted_when_its_old_connection_has_ended, .loops = 2)
{
    struct member *other = _i == 0 ? &b : &a, *first = _i == 0 ? &a : &b;
    struct mesh_config config = config_of(&c, first->id);
    connect_a_and_b();
    start(&c, &config);
    give_address_of(&c, other);
    advance_clock(3); // long enough for the higher id to dial
    UNTIL(c.downs > 0)
    ck_assert_int_eq(other->ups, 1);
    ck_assert_int_eq(other->downs, 0);
    stop(first);
    advance_clock(3);
    UNTIL(other->ups == 2 && mesh_is_up(c.mesh, other->id))
    ck_assert_int_eq(other->downs, 1);
    ck_assert_int_eq(c.duplicates, 0);
    send_frame(&c, other, 0, 10);
    UNTIL(other->frames == 1)
}

TEST(a_peer_reports_the_copy_of_a_live_member)
{
    struct mesh_config config = config_of(&c, a.id);
    connect_a_and_b();
    start(&c, &config);
    give_address_of(&c, &b);
    UNTIL(c.downs > 0)
    advance_clock(2);
    send_frame(&a, &b, 0, 10);
    UNTIL(c.duplicates > 0)
    ck_assert_uint_gt(mesh_dropped(b.mesh, MESH_DROP_DUPLICATE), 0);
    ck_assert_int_eq(a.duplicates + a.downs + b.downs, 0);
}

TEST(a_stopped_copy_does_not_count_against_the_next_process)
{
    struct mesh_config config = config_of(&c, a.id);
    connect_a_and_b();
    start(&c, &config);
    give_address_of(&c, &b);
    UNTIL(c.downs > 0)
    advance_clock(2);
    send_frame(&a, &b, 0, 10);
    UNTIL(c.duplicates > 0)
    stop(&c);
    config = config_of(&c, a.id);
    start(&c, &config);
    give_address_of(&c, &b);
    UNTIL(c.downs > 0)
    ck_assert_int_eq(c.duplicates, 0);
}

TEST(a_copy_finds_its_original_but_not_itself)
{
    struct mesh_config config = config_of(&c, a.id);
    start(&c, &config);
    const char *endpoints[] = {mesh_endpoint(c.mesh), mesh_endpoint(b.mesh), mesh_endpoint(a.mesh)};
    mesh_set_endpoints(c.mesh, c.id, endpoints, 3);
    UNTIL(c.duplicates == 1 && mesh_dropped(a.mesh, MESH_DROP_DUPLICATE) == 1)
    ck_assert_int_eq(a.duplicates + a.ups + b.ups + c.ups + c.log_count, 0);
}

// --- Addresses -----------------------------------------------------------------------------------

TEST(a_host_name_is_resolved, .loops = 2)
{
    char name[64];
    const char *endpoint = name;
    stop(&a);
    stop(&b);
    struct mesh_config of_a = config_of(&a, 1), of_b = config_of(&b, 2);
    of_a.key = of_b.key = _i == 0 ? key : NULL;
    start(&a, &of_a);
    start(&b, &of_b);
    snprintf(name, sizeof name, "localhost%s", strrchr(mesh_endpoint(b.mesh), ':'));
    mesh_set_endpoints(a.mesh, b.id, &endpoint, 1);
    UNTIL(mesh_is_up(a.mesh, b.id))
    ck_assert_ptr_null(mesh_failure(a.mesh, b.id, &endpoint));
    stop(&b);
    UNTIL(a.log_count == 1)
    ck_assert_ptr_nonnull(mesh_failure(a.mesh, b.id, &endpoint));
    ck_assert_str_eq(endpoint, name);
}

TEST(the_preferred_port_is_used_if_it_is_free)
{
    char before[128];
    struct mesh_config config = config_of(&c, 3);
    snprintf(before, sizeof before, "%s", mesh_endpoint(b.mesh));
    config.preferred_port = (uint16_t)strtoul(strrchr(before, ':') + 1, NULL, 10);
    start(&c, &config);
    ck_assert_str_ne(mesh_endpoint(c.mesh), before);
    stop(&c);
    stop(&b);
    start(&c, &config);
    ck_assert_str_eq(mesh_endpoint(c.mesh), before);
}

TEST(lost_connection_is_reopened_and_forgetting_the_peer_closes_it)
{
    struct mesh_config config = config_of(&c, 2);
    char address[128];
    connect_a_and_b();
    snprintf(address, sizeof address, "%s", mesh_endpoint(b.mesh));
    stop(&b);
    UNTIL(a.downs == 1)
    config.listen = address;
    start(&c, &config);
    UNTIL(a.ups == 2 && c.ups == 1)
    mesh_forget(a.mesh, 2);
    UNTIL(c.downs == 1)
    ck_assert_int_eq(a.downs, 1); // mesh_forget() causes no on_down at its caller
    ck_assert(!mesh_is_up(a.mesh, 2));
}

// --- Clients that are not members ----------------------------------------------------------------

static const struct {
    const char *bytes;
    size_t len;
} garbage[] = {
    {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", 28},
    {"\xff\xff\xff\xff\xff\xff\xff\xff", 8},
    {"\x80\0\0\0", 4},
    {"\x16\x03\x01\x02\0\x01\0\x01", 8},
    {"actwire\x01 and then something that is no tag at all, but as long as a hello must be, or "
     "more",
     90},
    {"actwire\x02 of a later version, which may have whatever it likes behind these eight bytes "
     "here",
     90},
};

TEST(invalid_handshakes_are_counted_and_logged_once_a_minute,
     .loops = sizeof garbage / sizeof *garbage)
{
    static const enum mesh_drop reasons[] = {MESH_DROP_BROKEN, MESH_DROP_BROKEN, MESH_DROP_BROKEN,
                                             MESH_DROP_BROKEN, MESH_DROP_KEY,    MESH_DROP_VERSION};
    enum mesh_drop reason = reasons[_i];
    connect_a_and_b();
    for (uint64_t i = 1; i <= 20; i++) {
        int fd = connect_to(port_of(&b));
        write_all(fd, garbage[_i].bytes, garbage[_i].len);
        UNTIL(mesh_dropped(b.mesh, reason) == i)
        ck_assert(is_closed(fd));
        close(fd);
    }
    ck_assert_int_eq(b.log_count, 1);
    advance_clock(61);
    int fd = connect_to(port_of(&b));
    write_all(fd, garbage[_i].bytes, garbage[_i].len);
    UNTIL(b.log_count == 2)
    ck_assert_ptr_nonnull(strstr(b.last_log, "(19 similar messages suppressed)"));
    close(fd);
    ck_assert_int_eq(a.downs + b.downs, 0);
}

TEST(replayed_handshake_is_rejected)
{
    uint8_t recording[512], response[125];
    size_t len = record_handshake(recording, sizeof recording);
    ck_assert_uint_eq(len, sizeof response);
    connect_a_and_b();
    int fd = connect_to(port_of(&b));
    write_all(fd, recording, HANDSHAKE_HELLO_BYTES);
    read_all(fd, response, sizeof response);
    write_all(fd, recording + HANDSHAKE_HELLO_BYTES, len - HANDSHAKE_HELLO_BYTES);
    UNTIL(mesh_dropped(b.mesh, MESH_DROP_BROKEN) == 1)
    ck_assert(is_closed(fd));
    ck_assert_int_eq(b.ups, 2);
    ck_assert_int_eq(b.downs, 1);
    close(fd);
}

TEST(reflected_hello_is_rejected)
{
    uint8_t hello[HANDSHAKE_HELLO_BYTES];
    int fd = capture_hello(hello);
    write_all(fd, hello, sizeof hello);
    UNTIL(mesh_dropped(a.mesh, MESH_DROP_BROKEN) == 1)
    ck_assert(is_closed(fd));
    ck_assert_int_eq(a.ups, 0);
    close(fd);
}

TEST(silent_client_is_disconnected_after_the_handshake_timeout)
{
    int fd = connect_to(port_of(&b));
    connect_a_and_b();
    ck_assert(!is_closed(fd));
    advance_clock(4);
    uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert(!is_closed(fd));
    advance_clock(2);
    UNTIL(mesh_dropped(b.mesh, MESH_DROP_SLOW) == 1)
    ck_assert(is_closed(fd));
    ck_assert(mesh_is_up(a.mesh, b.id));
    close(fd);
}

TEST(thousand_silent_clients_do_not_lock_out_a_member)
{
    static int fds[SILENT_CLIENTS];
    struct rlimit limit;
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
#ifdef __GLIBC__ // musl has no heap statistics
    size_t before = mallinfo2().uordblks;
#endif
    for (int i = 0; i < SILENT_CLIENTS; i++) {
        fds[i] = connect_to(port_of(&b));
        if (i % 100 == 99) { // accept them before the kernel's backlog is full
            UNTIL(mesh_dropped(b.mesh, MESH_DROP_MANY) + 64 == (uint64_t)i + 1)
        }
    }
#ifdef __GLIBC__
    ck_assert_uint_lt(mallinfo2().uordblks, before + 200000);
#endif
    connect_a_and_b();
    ck_assert_int_eq(b.log_count, 1);
    for (int i = 0; i < SILENT_CLIENTS; i++) {
        ck_assert_int_eq(is_closed(fds[i]),
                         i < SILENT_CLIENTS - 64 + 1); // one more was closed for `a`
        close(fds[i]);
    }
}

// `c` stops reading, because its loop does not run. Its kernel still acknowledges the data until
// the buffer is full, and then reports a zero window, so the host does not count as dead.
TEST(member_that_stops_reading_stays_connected)
{
    uv_loop_t idle;
    uint64_t sent = 0;
    struct mesh_config config = config_of(&c, 3);
    ck_assert_int_eq(uv_loop_init(&idle), 0);
    config.loop = &idle;
    start(&c, &config);
    give_address_of(&a, &c);
    while (a.ups == 0 || c.ups == 0) {
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_run(&idle, UV_RUN_NOWAIT);
    }
    for (int i = 0; i < 20; i++) {
        while (send_frame(&a, &c, sent, 100000)) {
            sent++;
        }
        advance_clock(2);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    ck_assert_uint_gt(mesh_queued_bytes(a.mesh, c.id), MESH_QUEUE_MAX / 2);
    while (c.frames < sent) {
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_run(&idle, UV_RUN_NOWAIT);
    }
    ck_assert_int_eq(a.downs + c.downs, 0);
    ck_assert(!c.has_bad_frame);
    mesh_free(c.mesh, on_freed);
    uv_run(&idle, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&idle), 0);
}

// --- A host that vanishes ------------------------------------------------------------------------

static bool enter_network_namespace(void)
{
    return unshare(geteuid() == 0 ? CLONE_NEWNET : CLONE_NEWUSER | CLONE_NEWNET) == 0;
}

// qemu-user returns only the first four bytes.
static bool has_tcp_info(void)
{
    struct tcp_info info;
    socklen_t size = sizeof info;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    close(fd);
    return size > sizeof(int);
}

// Returns why a host cannot be made to vanish here, or NULL.
static const char *obstacle_to_vanishing(void)
{
    if (!has_tcp_info()) {
        return "this emulator has no TCP_INFO";
    }
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        _exit(!enter_network_namespace());
    }
    waitpid(child, &status, 0);
    return status != 0 ? "network namespaces are not allowed here" : NULL;
}

static void set_loopback_up(bool is_up)
{
    struct ifreq request = {.ifr_name = "lo", .ifr_flags = (short)(is_up ? IFF_UP : 0)};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(ioctl(fd, SIOCSIFFLAGS, &request), 0);
    close(fd);
}

// The test enters a network namespace and takes its only interface down, so neither end is notified
// that the connection has broken.
TEST(connection_to_a_vanished_host_times_out_and_is_reopened, .skip = obstacle_to_vanishing())
{
    int before = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
    bool is_root = geteuid() == 0;
    ck_assert(enter_network_namespace());
    set_loopback_up(true);
    stop(&a);
    stop(&b);
    struct mesh_config of_a = config_of(&a, 1), of_b = config_of(&b, 2);
    of_a.ack_timeout_ms = of_b.ack_timeout_ms = 300;
    start(&a, &of_a);
    start(&b, &of_b);
    connect_a_and_b();
    set_loopback_up(false);
    send_frame(&a, &b, 0, 10);
    send_frame(&b, &a, 0, 10);
    uint64_t cut_ms = uv_hrtime() / 1000000;
    UNTIL(a.downs == 1 && b.downs == 1)
    ck_assert_uint_lt(uv_hrtime() / 1000000 - cut_ms, 5000);
    set_loopback_up(true);
    UNTIL(a.ups == 2 && b.ups == 2)
    if (is_root) { // other users cannot leave their user namespace, so this test comes last
        ck_assert_int_eq(setns(before, CLONE_NEWNET), 0);
    }
    close(before);
}
