// SPDX-License-Identifier: MIT
// Tests connections between members, with real sockets of this host in one loop: who meets whom,
// what becomes of two connections between the same two, and that strangers cost a count and nothing
// else.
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
#include <time.h>
#include <unistd.h>

enum { HANDSHAKE_HELLO_BYTES = 80, LATE_MS = 60000, MANY = 1000 };

// --- The system ----------------------------------------------------------------------------------

static int64_t ahead_s; // what the clock has been moved
static int sends;

// In place of libc's, for libuv as well.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE) {
        now->tv_sec += (time_t)ahead_s;
    }
    return result;
}

ssize_t send(int fd, const void *bytes, size_t len, int flags)
{
    sends++;
    return sendto(fd, bytes, len, flags, NULL, 0);
}

// --- Members -------------------------------------------------------------------------------------

struct member {
    struct mesh *mesh;
    uint64_t id;
    int ups, downs, foreign, duplicates, lines;
    uint64_t cluster; // of the last one that came up, or was refused
    // What came, in order.
    uint64_t frames, bytes, next;
    bool is_wrong, refuses, frees;
    char line[400];
};

static uv_loop_t loop;
static uv_timer_t late;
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
    m->lines++;
    snprintf(m->line, sizeof m->line, "%s", text);
}

static void on_freed(void *context)
{
    struct member *m = context;
    m->mesh = NULL;
    freed++;
}

// A frame's bytes are a function of its number, which its type tells in part.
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
    m->is_wrong = m->is_wrong || type != (uint8_t)number;
    for (size_t i = 0; i < len; i++) {
        m->is_wrong = m->is_wrong || body[i] != byte_of(number, i);
    }
    if (m->frees) {
        mesh_free(m->mesh, on_freed);
    }
    return !m->refuses;
}

static void on_late(uv_timer_t *timer)
{
    (void)timer;
    ck_abort_msg("what was waited for has not come: a %d %d %s, b %d %d %s", a.ups, a.downs, a.line,
                 b.ups, b.downs, b.line);
}

#define UNTIL(condition)            \
    while (!(condition)) {          \
        uv_run(&loop, UV_RUN_ONCE); \
    }

static void pass(int64_t seconds)
{
    ahead_s += seconds;
    uv_update_time(&loop);
    uv_timer_start(&late, on_late, LATE_MS, 0);
}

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

static void know(struct member *m, const struct member *other)
{
    const char *place = mesh_endpoint(other->mesh);
    mesh_set_endpoints(m->mesh, other->id, &place, 1);
}

static void meet(void)
{
    know(&a, &b);
    know(&b, &a);
    UNTIL(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id))
}

static void end(struct member *m)
{
    int before = freed;
    mesh_free(m->mesh, on_freed);
    UNTIL(freed > before)
}

// Two members of one cluster, which do not know each other yet.
static void set_up(void)
{
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    uv_timer_init(&loop, &late);
    pass(0);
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
            end(all[i]);
        }
    }
    uv_close((uv_handle_t *)&late, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

// --- Sockets that are no members -----------------------------------------------------------------

static int port_of(const struct member *m)
{
    return atoi(strrchr(mesh_endpoint(m->mesh), ':') + 1); // NOLINT(cert-err34-c): ours
}

static int call(int port)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static int listen_at(char place[32])
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&at, len), 0);
    ck_assert_int_eq(listen(fd, 8), 0);
    getsockname(fd, (struct sockaddr *)&at, &len);
    snprintf(place, 32, "127.0.0.1:%d", ntohs(at.sin_port));
    return fd;
}

static void say(int fd, const void *bytes, size_t len)
{
    ck_assert_int_eq(write(fd, bytes, len), (ssize_t)len);
}

// Reads so many bytes while the loop goes on.
static void hear(int fd, uint8_t *bytes, size_t len)
{
    for (size_t there = 0; there < len;) {
        uv_run(&loop, UV_RUN_NOWAIT);
        ssize_t more = recv(fd, bytes + there, len - there, MSG_DONTWAIT);
        ck_assert_int_ne(more, 0);
        there += more > 0 ? (size_t)more : 0;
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

// The hello that `a` says to member 9, and the socket on which it waits for an answer.
static int overhear(uint8_t hello[HANDSHAKE_HELLO_BYTES])
{
    char place[32];
    const char *endpoints[] = {place};
    int listener = listen_at(place);
    mesh_set_endpoints(a.mesh, 9, endpoints, 1);
    uv_run(&loop, UV_RUN_ONCE);
    int fd = accept(listener, NULL, NULL);
    ck_assert_int_ge(fd, 0);
    hear(fd, hello, HANDSHAKE_HELLO_BYTES);
    close(listener);
    return fd;
}

// Passes on what is there. Returns how many bytes it was.
static size_t pass_on(int from, int to, uint8_t *bytes, size_t size)
{
    ssize_t len = recv(from, bytes, size, MSG_DONTWAIT);
    if (len > 0) {
        say(to, bytes, (size_t)len);
    }
    return len > 0 ? (size_t)len : 0;
}

// Lets `a` and `b` meet through this test, which writes down what `a` says, and parts them again.
static size_t record_meeting(uint8_t *said, size_t size)
{
    char place[32];
    const char *endpoints[] = {place};
    uint8_t answers[256];
    size_t len = 0;
    int listener = listen_at(place);
    mesh_set_endpoints(a.mesh, b.id, endpoints, 1);
    uv_run(&loop, UV_RUN_ONCE);
    int of_a = accept(listener, NULL, NULL), of_b = call(port_of(&b));
    while (!mesh_is_up(a.mesh, b.id) || !mesh_is_up(b.mesh, a.id)) {
        len += pass_on(of_a, of_b, said + len, size - len);
        pass_on(of_b, of_a, answers, sizeof answers);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    close(listener);
    close(of_a);
    close(of_b);
    UNTIL(a.downs == 1 && b.downs == 1)
    return len;
}

// --- Frames --------------------------------------------------------------------------------------

static bool post(struct member *from, const struct member *to, uint64_t number, size_t len)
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

TEST(frames_of_all_sizes_come_whole_and_in_order)
{
    static const size_t sizes[] = {0, 1, 10, 65514, 65515, 65536, 200000, MESH_FRAME_MAX};
    uint64_t number = 0, bytes = 0;
    meet();
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        for (int k = 0; k < 3; k++, number++, bytes += sizes[i]) {
            if (k == 1) {
                uv_run(&loop, UV_RUN_NOWAIT);
            }
            ck_assert(post(&a, &b, number, sizes[i]));
            ck_assert(post(&b, &a, number, sizes[i]));
        }
        UNTIL(a.frames == number && b.frames == number)
    }
    ck_assert(!a.is_wrong && !b.is_wrong);
    ck_assert_uint_eq(a.bytes, bytes);
    ck_assert_uint_eq(mesh_queued_bytes(a.mesh, b.id), 0);
    ck_assert(!post(&a, &b, 0, MESH_FRAME_MAX + 1));
}

TEST(what_is_sent_in_one_round_leaves_in_one_write)
{
    meet();
    sends = 0;
    for (uint64_t i = 0; i < 1000; i++) {
        ck_assert(post(&a, &b, i, 10));
    }
    UNTIL(b.frames == 1000)
    ck_assert_int_eq(sends, 1);
    ck_assert(!b.is_wrong);
}

TEST(a_queue_has_an_end)
{
    uint64_t sent = 0;
    meet();
    while (post(&a, &b, sent, 100000)) {
        sent++;
    }
    ck_assert_uint_eq(sent, MESH_QUEUE_MAX / 100005);
    UNTIL(b.frames == sent)
    ck_assert(post(&a, &b, sent, 100000));
    UNTIL(b.frames == sent + 1)
    ck_assert(!b.is_wrong);
    ck_assert(!post(&a, &c, 0, 1)); // is not there
}

TEST(memory_goes_back_when_little_is_said)
{
    uint64_t sent = 0;
    meet();
#ifdef __GLIBC__ // musl has no heap statistics
    size_t before = mallinfo2().uordblks;
#endif
    for (; sent < 40; sent++) {
        ck_assert(post(&a, &b, sent, 100000));
    }
    UNTIL(b.frames == sent)
    for (int i = 0; i < 40; i++) { // as many as four seconds of heartbeats
        ck_assert(post(&a, &b, sent++, 10));
        UNTIL(b.frames == sent)
    }
#ifdef __GLIBC__
    ck_assert_uint_lt(mallinfo2().uordblks, before + 20000);
#endif
}

TEST(a_frame_that_no_member_would_send_ends_the_connection)
{
    meet();
    b.refuses = true;
    post(&a, &b, 0, 10);
    post(&a, &b, 1, 10);
    UNTIL(a.downs == 1 && b.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
    ck_assert_uint_eq(mesh_dropped(b.mesh, MESH_DROP_BROKEN), 1);
    b.refuses = false;
    UNTIL(a.ups == 2 && b.ups == 2)
}

TEST(a_wire_can_be_freed_in_a_callback)
{
    meet();
    b.frees = true;
    post(&a, &b, 0, 10);
    post(&a, &b, 1, 10);
    UNTIL(b.mesh == NULL && a.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
    ck_assert_int_eq(b.downs, 0);
}

TEST(a_good_bye_is_sent_before_the_end)
{
    meet();
    post(&a, &b, 0, 10);
    mesh_flush(a.mesh);
    end(&a);
    UNTIL(b.downs == 1)
    ck_assert_uint_eq(b.frames, 1);
}

// A member that ends with unread bytes resets the connection. The other finds that out when it
// reads (0), or when it writes (1).
TEST(a_good_bye_outlives_a_reset, .loops = 2)
{
    meet();
    post(&b, &a, 0, 10);
    mesh_flush(b.mesh);
    post(&a, &b, 0, 10);
    mesh_flush(a.mesh);
    mesh_free(a.mesh, on_freed);
    if (_i == 1) {
        post(&b, &a, 1, 10);
        mesh_flush(b.mesh);
    }
    UNTIL(b.downs == 1 && a.mesh == NULL)
    ck_assert_uint_eq(b.frames, 1);
}

// --- Who may meet --------------------------------------------------------------------------------

TEST(another_key_opens_nothing, .loops = 2)
{
    struct mesh_config config = config_of(&c, 3);
    config.key = _i == 0 ? other_key : NULL;
    start(&c, &config);
    meet();
    know(&a, &c);
    know(&c, &b);
    UNTIL(mesh_dropped(a.mesh, MESH_DROP_KEY) > 2 && mesh_dropped(c.mesh, MESH_DROP_KEY) > 2)
    ck_assert_int_eq(c.ups, 0);
    ck_assert_int_eq(a.ups, 1);
    ck_assert_int_eq(a.downs, 0);
    // Both ends are told, once: that it was closed, and that it is tried again.
    ck_assert_int_eq(a.lines, 2);
    ck_assert_int_eq(c.lines, 1);
    ck_assert_ptr_nonnull(strstr(c.line, "wrong or missing key"));
}

TEST(without_a_key_only_this_host_is_heard)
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
        end(&c);
    }
    start(&c, &config);
    const char *far = "10.0.0.1:7";
    mesh_set_endpoints(c.mesh, 1, &far, 1);
    ck_assert_ptr_nonnull(strstr(c.line, "another host needs a key"));
}

TEST(what_is_no_place_is_refused)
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

TEST(members_meet_at_a_path_that_a_killed_process_has_left)
{
    char why[400];
    struct mesh_config config = config_of(&c, 3);
    config.key = key;
    config.listen = "unix:/tmp/test_mesh.sock";
    for (int i = 0; i < 2; i++) {
        start(&c, &config);
        know(&a, &c);
        UNTIL(a.ups == i + 1)
        struct member second;
        struct mesh_config same = config_of(&second, 4);
        same.listen = config.listen;
        ck_assert_int_eq(mesh_new(&second.mesh, &same, why, sizeof why), -1);
        ck_assert_int_eq(rename("/tmp/test_mesh.sock", "/tmp/test_mesh.left"), 0);
        end(&c);
        ck_assert_int_eq(rename("/tmp/test_mesh.left", "/tmp/test_mesh.sock"), 0);
    }
    unlink("/tmp/test_mesh.sock");
}

TEST(clusters_keep_apart)
{
    struct mesh_config config = config_of(&c, 3);
    config.cluster = 6;
    start(&c, &config);
    know(&a, &c);
    UNTIL(a.foreign > 0 && c.foreign > 0)
    ck_assert_uint_eq(a.cluster, 6);
    ck_assert_uint_eq(c.cluster, 5);
    ck_assert_int_eq(a.ups + c.ups, 0);
    ck_assert_uint_gt(mesh_dropped(c.mesh, MESH_DROP_FOREIGN), 0);
}

// Two that have none meet; what each becomes a member of is told to the other.
TEST(a_member_without_a_cluster_meets_any)
{
    mesh_set_cluster(a.mesh, 0);
    mesh_set_cluster(b.mesh, 0);
    meet();
    mesh_set_cluster(a.mesh, 5);
    UNTIL(b.ups == 2 && b.cluster == 5)
    mesh_set_cluster(b.mesh, 5); // as b knew: nothing has to be told
    UNTIL(a.ups == 2)
    ck_assert_int_eq(a.downs, 1);
    mesh_set_cluster(b.mesh, 6);
    UNTIL(a.foreign > 0 && b.foreign > 0)
    ck_assert(!mesh_is_up(a.mesh, b.id));
}

TEST(somebody_else_may_be_at_a_place_now)
{
    const char *place = mesh_endpoint(b.mesh);
    mesh_set_endpoints(a.mesh, 7, &place, 1);
    UNTIL(a.lines == 1)
    ck_assert_ptr_nonnull(strstr(a.line, "a different member listens"));
    ck_assert_int_eq(a.ups + b.ups, 0);
}

// --- Two connections between the same two --------------------------------------------------------

// The one who is to dial knows a wrong place, and the other one waits for long before it dials
// itself. Then both do at once.
TEST(two_that_dial_each_other_keep_one_connection)
{
    const char *nowhere = "127.0.0.1:1";
    mesh_set_endpoints(a.mesh, b.id, &nowhere, 1);
    know(&b, &a);
    UNTIL(a.lines == 1)
    ck_assert_int_eq(a.ups, 0);
    pass(5);
    know(&a, &b);
    UNTIL(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id))
    for (int i = 0; i < 100; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    ck_assert(mesh_is_up(a.mesh, b.id) && mesh_is_up(b.mesh, a.id));
    ck_assert_int_eq(a.ups - a.downs, 1);
    ck_assert_int_eq(b.ups - b.downs, 1);
    uint64_t from_a = b.next, from_b = a.next;
    post(&a, &b, from_a, 10);
    post(&b, &a, from_b, 10);
    UNTIL(a.frames == 1 && b.frames == 1)
}

TEST(who_is_reached_by_nobody_dials_in_the_end)
{
    know(&b, &a);
    uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_int_eq(a.ups, 0);
    pass(3);
    UNTIL(a.ups == 1 && b.ups == 1)
}

// --- Two processes with one id (Q20) -------------------------------------------------------------

// The second process waits while the first is connected, and is accepted when the first has ended.
TEST(a_restarted_member_is_accepted_when_its_old_connection_has_ended, .loops = 2)
{
    struct member *other = _i == 0 ? &b : &a, *first = _i == 0 ? &a : &b;
    struct mesh_config config = config_of(&c, first->id);
    meet();
    start(&c, &config);
    know(&c, other);
    pass(3); // until the one with the higher id dials
    UNTIL(c.downs > 0)
    ck_assert_int_eq(other->ups, 1);
    ck_assert_int_eq(other->downs, 0);
    end(first);
    pass(3);
    UNTIL(other->ups == 2 && mesh_is_up(c.mesh, other->id))
    ck_assert_int_eq(other->downs, 1);
    ck_assert_int_eq(c.duplicates, 0);
    post(&c, other, 0, 10);
    UNTIL(other->frames == 1)
}

TEST(a_peer_reports_the_copy_of_a_live_member)
{
    struct mesh_config config = config_of(&c, a.id);
    meet();
    start(&c, &config);
    know(&c, &b);
    UNTIL(c.downs > 0)
    pass(2);
    post(&a, &b, 0, 10);
    UNTIL(c.duplicates > 0)
    ck_assert_uint_gt(mesh_dropped(b.mesh, MESH_DROP_DUPLICATE), 0);
    ck_assert_int_eq(a.duplicates + a.downs + b.downs, 0);
}

TEST(a_stopped_copy_does_not_count_against_the_next_process)
{
    struct mesh_config config = config_of(&c, a.id);
    meet();
    start(&c, &config);
    know(&c, &b);
    UNTIL(c.downs > 0)
    pass(2);
    post(&a, &b, 0, 10);
    UNTIL(c.duplicates > 0)
    end(&c);
    config = config_of(&c, a.id);
    start(&c, &config);
    know(&c, &b);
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
    ck_assert_int_eq(a.duplicates + a.ups + b.ups + c.ups + c.lines, 0);
}

// --- Addresses -----------------------------------------------------------------------------------

TEST(a_host_name_is_resolved, .loops = 2)
{
    char name[64];
    const char *endpoint = name;
    end(&a);
    end(&b);
    struct mesh_config of_a = config_of(&a, 1), of_b = config_of(&b, 2);
    of_a.key = of_b.key = _i == 0 ? key : NULL;
    start(&a, &of_a);
    start(&b, &of_b);
    snprintf(name, sizeof name, "localhost%s", strrchr(mesh_endpoint(b.mesh), ':'));
    mesh_set_endpoints(a.mesh, b.id, &endpoint, 1);
    UNTIL(mesh_is_up(a.mesh, b.id))
    ck_assert_ptr_null(mesh_failure(a.mesh, b.id, &endpoint));
    end(&b);
    UNTIL(a.lines == 1)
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
    end(&c);
    end(&b);
    start(&c, &config);
    ck_assert_str_eq(mesh_endpoint(c.mesh), before);
}

TEST(a_lost_connection_is_made_anew)
{
    struct mesh_config config = config_of(&c, 2);
    char place[128];
    meet();
    snprintf(place, sizeof place, "%s", mesh_endpoint(b.mesh));
    end(&b);
    UNTIL(a.downs == 1)
    config.listen = place;
    start(&c, &config);
    UNTIL(a.ups == 2 && c.ups == 1)
    mesh_forget(a.mesh, 2);
    UNTIL(c.downs == 1)
    ck_assert_int_eq(a.downs, 1); // who has said so need not be told
    ck_assert(!mesh_is_up(a.mesh, 2));
}

// --- Strangers -----------------------------------------------------------------------------------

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

TEST(garbage_costs_a_count, .loops = sizeof garbage / sizeof *garbage)
{
    static const enum mesh_drop reasons[] = {MESH_DROP_BROKEN, MESH_DROP_BROKEN, MESH_DROP_BROKEN,
                                             MESH_DROP_BROKEN, MESH_DROP_KEY,    MESH_DROP_VERSION};
    enum mesh_drop reason = reasons[_i];
    meet();
    for (uint64_t i = 1; i <= 20; i++) {
        int fd = call(port_of(&b));
        say(fd, garbage[_i].bytes, garbage[_i].len);
        UNTIL(mesh_dropped(b.mesh, reason) == i)
        ck_assert(is_closed(fd));
        close(fd);
    }
    ck_assert_int_eq(b.lines, 1);
    pass(61);
    int fd = call(port_of(&b));
    say(fd, garbage[_i].bytes, garbage[_i].len);
    UNTIL(b.lines == 2)
    ck_assert_ptr_nonnull(strstr(b.line, "(19 similar messages suppressed)"));
    close(fd);
    ck_assert_int_eq(a.downs + b.downs, 0);
}

TEST(a_recorded_meeting_opens_nothing)
{
    uint8_t said[512], answer[125];
    size_t len = record_meeting(said, sizeof said);
    ck_assert_uint_eq(len, sizeof answer);
    meet();
    int fd = call(port_of(&b));
    say(fd, said, HANDSHAKE_HELLO_BYTES);
    hear(fd, answer, sizeof answer);
    say(fd, said + HANDSHAKE_HELLO_BYTES, len - HANDSHAKE_HELLO_BYTES);
    UNTIL(mesh_dropped(b.mesh, MESH_DROP_BROKEN) == 1)
    ck_assert(is_closed(fd));
    ck_assert_int_eq(b.ups, 2);
    ck_assert_int_eq(b.downs, 1);
    close(fd);
}

TEST(a_greeting_that_is_sent_back_opens_nothing)
{
    uint8_t hello[HANDSHAKE_HELLO_BYTES];
    int fd = overhear(hello);
    say(fd, hello, sizeof hello);
    UNTIL(mesh_dropped(a.mesh, MESH_DROP_BROKEN) == 1)
    ck_assert(is_closed(fd));
    ck_assert_int_eq(a.ups, 0);
    close(fd);
}

TEST(who_says_nothing_is_sent_away)
{
    int fd = call(port_of(&b));
    meet();
    ck_assert(!is_closed(fd));
    pass(4);
    uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert(!is_closed(fd));
    pass(2);
    UNTIL(mesh_dropped(b.mesh, MESH_DROP_SLOW) == 1)
    ck_assert(is_closed(fd));
    ck_assert(mesh_is_up(a.mesh, b.id));
    close(fd);
}

TEST(a_thousand_strangers_leave_room_for_members)
{
    static int fds[MANY];
    struct rlimit limit;
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
#ifdef __GLIBC__ // musl has no heap statistics
    size_t before = mallinfo2().uordblks;
#endif
    for (int i = 0; i < MANY; i++) {
        fds[i] = call(port_of(&b));
        if (i % 100 == 99) { // fewer than the kernel queues
            UNTIL(mesh_dropped(b.mesh, MESH_DROP_MANY) + 64 == (uint64_t)i + 1)
        }
    }
#ifdef __GLIBC__
    ck_assert_uint_lt(mallinfo2().uordblks, before + 200000);
#endif
    meet();
    ck_assert_int_eq(b.lines, 1);
    for (int i = 0; i < MANY; i++) {
        ck_assert_int_eq(is_closed(fds[i]), i < MANY - 64 + 1); // one made room for `a`
        close(fds[i]);
    }
}

// Its host confirms what came, until it has no more room, and then that it has none.
TEST(a_member_that_reads_nothing_is_waited_for)
{
    uv_loop_t idle;
    uint64_t sent = 0;
    struct mesh_config config = config_of(&c, 3);
    ck_assert_int_eq(uv_loop_init(&idle), 0);
    config.loop = &idle;
    start(&c, &config);
    know(&a, &c);
    while (a.ups == 0 || c.ups == 0) {
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_run(&idle, UV_RUN_NOWAIT);
    }
    for (int i = 0; i < 20; i++) {
        while (post(&a, &c, sent, 100000)) {
            sent++;
        }
        pass(2);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    ck_assert_uint_gt(mesh_queued_bytes(a.mesh, c.id), MESH_QUEUE_MAX / 2);
    while (c.frames < sent) {
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_run(&idle, UV_RUN_NOWAIT);
    }
    ck_assert_int_eq(a.downs + c.downs, 0);
    ck_assert(!c.is_wrong);
    mesh_free(c.mesh, on_freed);
    uv_run(&idle, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&idle), 0);
}

// --- A host that vanishes ------------------------------------------------------------------------

static bool own_network(void)
{
    return unshare(geteuid() == 0 ? CLONE_NEWNET : CLONE_NEWUSER | CLONE_NEWNET) == 0;
}

// qemu-user returns only the first four bytes.
static bool has_tcp_info(void)
{
    struct tcp_info info;
    socklen_t size = sizeof info;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size), 0);
    close(fd);
    return size > sizeof(int);
}

static void set_cable(bool plugged)
{
    struct ifreq request = {.ifr_name = "lo", .ifr_flags = (short)(plugged ? IFF_UP : 0)};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(ioctl(fd, SIOCSIFFLAGS, &request), 0);
    close(fd);
}

// In a network of its own, whose one interface goes down: nobody is told that a connection has
// ended.
TEST(a_host_that_vanishes_is_given_up_and_found_again)
{
    if (!has_tcp_info()) {
        printf("skipped: this emulator has no TCP_INFO\n");
        return;
    }
    int before = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
    bool is_root = geteuid() == 0;
    if (!own_network()) {
        printf("skipped: a network of its own is not allowed here\n");
        close(before);
        return;
    }
    set_cable(true);
    end(&a);
    end(&b);
    struct mesh_config of_a = config_of(&a, 1), of_b = config_of(&b, 2);
    of_a.ack_timeout_ms = of_b.ack_timeout_ms = 300;
    start(&a, &of_a);
    start(&b, &of_b);
    meet();
    set_cable(false);
    post(&a, &b, 0, 10);
    post(&b, &a, 0, 10);
    uint64_t cut_ms = uv_hrtime() / 1000000;
    UNTIL(a.downs == 1 && b.downs == 1)
    ck_assert_uint_lt(uv_hrtime() / 1000000 - cut_ms, 5000);
    set_cable(true);
    UNTIL(a.ups == 2 && b.ups == 2)
    if (is_root) { // other users cannot leave their user namespace, so this test comes last
        ck_assert_int_eq(setns(before, CLONE_NEWNET), 0);
    }
    close(before);
}
