// SPDX-License-Identifier: MIT
// Tests the behaviour that is specific to the local bus. conform_local.c tests what all transports
// have in common.
//
// The bus is a directory with a subdirectory PREFIX.GROUP for each group. Each member binds a
// datagram socket there, named after its incarnation (the number that identifies its process), and
// keeps its announcement in a file with the suffix ".about".
//
// The fixture gives each test an empty directory. Each node is a `struct host` (host.h), which
// drives one transport and records its callbacks. Incarnations count from 1, so the first node of a
// test has the socket path_of(bus, "actor.g", 1).
#include "harness/test.h"
#include "host.h"
#include "transports/transports.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static char top[] = "/tmp/a-XXXXXX"; // holds all files of a test
static char bus[64];                 // does not exist yet when a test starts
static const char *prefix;
static uint64_t incarnations;
static uint64_t undelivered; // the number of messages that the logs report as lost

// --- Helpers -----------------------------------------------------------------------------------

// Runs the loops until they have handled the input that is already waiting.
static void drain(void)
{
    for (int i = 0; i < 8; i++) {
        hosts_turn(0);
    }
}

static void count_undelivered(struct host *host, const char *line)
{
    const char *count = strstr(line, "not delivered to a reader: ");
    (void)host;
    if (count != NULL) {
        undelivered += strtoull(strchr(count, ':') + 1, NULL, 10);
    }
}

static int try_open(struct host *node, const char *dir, char *why, size_t size)
{
    host_prepare(node, &transport_local, "node");
    node->in_log = count_undelivered;
    node->config.address = dir;
    node->config.prefix = prefix;
    node->config.incarnation = ++incarnations;
    return host_try_open(node, why, size);
}

static void start(struct host *node, const char *dir, const char *group)
{
    char why[256];
    ck_assert_int_eq(try_open(node, dir, why, sizeof why), 0);
    host_join(node, group);
}

static void start_up(struct host *node, const char *group)
{
    start(node, bus, group);
    RUN_UNTIL(node->ups == 1, SOON_MS);
    ck_assert_int_eq(node->downs, 0);
}

static void stop_all(struct host *nodes, int count)
{
    for (int i = 0; i < count; i++) {
        host_stop(&nodes[i]);
    }
}

static const char *path_of(const char *dir, const char *group, uint64_t member)
{
    static char path[256];
    snprintf(path, sizeof path, "%s/%s/%016" PRIx64, dir, group, member);
    return path;
}

static struct sockaddr_un address_of(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    memcpy(address.sun_path, path, strlen(path));
    return address;
}

static const char *group_path(const char *group)
{
    static char path[128];
    snprintf(path, sizeof path, "%s/%s", bus, group);
    return path;
}

static bool exists(const char *path)
{
    struct stat found;
    return lstat(path, &found) == 0;
}

static void make_file(const char *path)
{
    int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    close(fd);
}

static mode_t mode_of(const char *path)
{
    struct stat found;
    ck_assert_int_eq(lstat(path, &found), 0);
    return found.st_mode & 07777;
}

// Returns the number of entries in a directory, without "." and "..".
static int count_entries(const char *path)
{
    int count = 0;
    DIR *listing = opendir(path);
    ck_assert_ptr_nonnull(listing);
    for (struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        count += strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
    }
    closedir(listing);
    return count;
}

static void set_up(void)
{
    snprintf(top, sizeof top, "/tmp/a-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(top));
    snprintf(bus, sizeof bus, "%s/bus", top);
    prefix = "actor";
    incarnations = 0;
    undelivered = 0;
    ck_assert_ptr_eq(actor_transport_find("local"), &transport_local);
    // The local bus has no server, so it gives no acknowledgements (J3).
    ck_assert(!transport_local.proves && !transport_local.echoes);
}

static void tear_down(void)
{
    ck_assert(remove_tree(top));
}

// --- Delivery ----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 30);
CASE("local");

TEST(second_join_is_refused_and_leave_removes_the_socket)
{
    struct host node;
    start_up(&node, "g");
    ck_assert_int_eq(host_try_join(&node, "g"), -EALREADY);
    host_leave(&node, "g");
    host_leave(&node, "never joined");
    ck_assert_int_eq(count_entries(bus), 1);
    ck_assert_int_eq(count_entries(group_path("actor.g")), 0);
    host_stop(&node);
}

static void write_to(const char *path, const void *bytes, size_t len)
{
    const struct sockaddr_un address = address_of(path);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(sendto(fd, bytes, len, 0, (const struct sockaddr *)&address, sizeof address),
                     (ssize_t)len);
    close(fd);
}

// M2: the decoder must see that a packet is too long, so the packet is cut to one byte over the
// limit.
TEST(oversized_packet_is_delivered_with_a_length_above_the_limit)
{
    static const char bytes[8192];
    struct host node;
    start_up(&node, "g");
    write_to(path_of(bus, "actor.g", 1), bytes, sizeof bytes);
    drain();
    ck_assert_int_eq(node.messages, 1);
    ck_assert_uint_eq(node.length, 4097);
    host_stop(&node);
}

// --- Frozen, flooded and dead readers ----------------------------------------------------------

// M3: there are enough frozen readers that their unread packets would fill the buffer of a single
// sending socket.
TEST(frozen_readers_cause_no_loss_for_the_others)
{
    enum { FROZEN = 5, MESSAGES = 600 };
    static const char bytes[4096];
    struct host nodes[3];
    int frozen[FROZEN];
    for (int i = 0; i < 3; i++) {
        start_up(&nodes[i], "g");
    }
    for (int i = 0; i < FROZEN; i++) {
        const struct sockaddr_un address =
            address_of(path_of(bus, "actor.g", 0x1000 + (uint64_t)i));
        frozen[i] = socket(AF_UNIX, SOCK_DGRAM, 0);
        ck_assert_int_eq(bind(frozen[i], (const struct sockaddr *)&address, sizeof address), 0);
    }
    for (int i = 0; i < MESSAGES; i++) {
        ck_assert_int_eq(host_send(&nodes[0], "g", bytes, sizeof bytes), 0);
        drain();
    }
    ck_assert_int_eq(nodes[1].messages, MESSAGES);
    ck_assert_int_eq(nodes[2].messages, MESSAGES);
    ck_assert_uint_eq(undelivered, 1); // M2: at most one log line a minute
    ck_assert_ptr_nonnull(strstr(nodes[0].logs, "queue is full"));
    stop_all(nodes, 3);
    ck_assert_uint_gt(undelivered, FROZEN);
    for (int i = 0; i < FROZEN; i++) {
        close(frozen[i]);
    }
}

static void send_again(struct host *host, const char *group, const void *bytes, size_t len)
{
    ck_assert_int_eq(host_send(host->data, group, bytes, len), 0);
}

TEST(one_loop_iteration_reads_at_most_64_packets_of_a_flood)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    start_up(&nodes[1], "g");
    drain();
    nodes[1].in_message = send_again; // keeps this node's queue from running empty
    nodes[1].data = &nodes[0];
    host_say(&nodes[0], "g", "x");
    uv_run(&nodes[1].loop, UV_RUN_NOWAIT);
    ck_assert_int_ge(nodes[1].messages, 10);
    ck_assert_int_le(nodes[1].messages, 64);
    nodes[1].in_message = NULL;
    stop_all(nodes, 2);
}

// Runs a member with the incarnation 0xdead1 until it is killed. It runs only its own loop, because
// the other hosts' loops belong to the parent process.
static void run_child_member(int ready)
{
    struct host node;
    incarnations = 0xdead0;
    start(&node, bus, "g");
    while (!node.is_up) {
        uv_run(&node.loop, UV_RUN_ONCE);
    }
    ck_assert_int_eq(write(ready, "!", 1), 1);
    uv_run(&node.loop, UV_RUN_DEFAULT);
}

static pid_t spawn_member(void)
{
    int ready[2];
    char byte;
    ck_assert_int_eq(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0) {
        run_child_member(ready[1]);
        _exit(1);
    }
    close(ready[1]);
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return child;
}

static void kill_member(pid_t child)
{
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    ck_assert(exists(path_of(bus, "actor.g", 0xdead1)));
}

TEST(send_removes_the_socket_of_a_dead_member)
{
    struct host node;
    start_up(&node, "g");
    pid_t child = spawn_member();
    host_say(&node, "g", "x");
    ck_assert(exists(path_of(bus, "actor.g", 0xdead1)));
    kill_member(child);
    host_say(&node, "g", "x");
    ck_assert(!exists(path_of(bus, "actor.g", 0xdead1)));
    ck_assert_uint_eq(undelivered, 0);
    host_stop(&node);
}

// Returns 0 unless a grandchild loses a descriptor of the child, which may have the bus's number.
static int keep_descriptors_over_a_second_fork(void)
{
    int fds[4], status = 1;
    for (int i = 0; i < 4; i++) {
        fds[i] = open("/dev/null", O_RDONLY);
    }
    if (fork() == 0) {
        _exit(close(fds[0]) | close(fds[1]) | close(fds[2]) | close(fds[3]));
    }
    wait(&status);
    return status;
}

// The member forks a worker, which lives until `stop` is closed.
static void run_forking_member(int ready, int stop)
{
    struct host node;
    char byte = '!';
    incarnations = 0xdead0;
    start_up(&node, "g");
    host_announce(&node, "{}");
    if (fork() == 0) {
        if (keep_descriptors_over_a_second_fork() != 0) {
            byte = '?';
        }
        _exit(write(ready, &byte, 1) != 1 || read(stop, &byte, 1) != 0);
    }
    pause();
}

TEST(forked_worker_does_not_hide_the_crash_of_its_parent)
{
    struct host node;
    int ready[2], stop[2];
    char byte;
    ck_assert(pipe(ready) == 0 && pipe(stop) == 0);
    pid_t member = fork();
    if (member == 0) {
        close(stop[1]);
        run_forking_member(ready[1], stop[0]);
        _exit(1);
    }
    close(ready[1]);
    ck_assert(read(ready[0], &byte, 1) == 1 && byte == '!');
    start_up(&node, "g");
    hosts_run_for(500); // until the probes that follow a join have ended
    ck_assert(contains(node.peers, "+g/node"));

    kill_member(member);
    RUN_UNTIL(contains(node.peers, "-g/node"), SOON_MS);
    close(stop[1]);
    host_stop(&node);
}

TEST(join_removes_the_socket_of_a_dead_member_and_nothing_else)
{
    struct host nodes[2];
    char foreign[300];
    kill_member(spawn_member());
    snprintf(foreign, sizeof foreign, "%s.txt", path_of(bus, "actor.g", 1));
    make_file(foreign);
    start_up(&nodes[0], "g");
    ck_assert(!exists(path_of(bus, "actor.g", 0xdead1)));
    start_up(&nodes[1], "g");
    ck_assert(exists(path_of(bus, "actor.g", 1)));
    ck_assert(exists(path_of(bus, "actor.g", 2)));
    ck_assert(exists(foreign));
    // The probe for dead sockets is not delivered as a message.
    ck_assert_int_eq(nodes[0].messages, 0);
    stop_all(nodes, 2);
    ck_assert_int_eq(count_entries(group_path("actor.g")), 1);
}

// --- Directories -------------------------------------------------------------------------------

TEST(new_directories_and_sockets_are_private_whatever_the_umask)
{
    struct host node;
    mode_t old = umask(0);
    start_up(&node, "g");
    umask(old);
    ck_assert_uint_eq(mode_of(bus), 0700);
    ck_assert_uint_eq(mode_of(group_path("actor.g")), 0700);
    ck_assert_uint_eq(mode_of(path_of(bus, "actor.g", 1)), 0600);
    host_stop(&node);
    ck_assert(!exists(path_of(bus, "actor.g", 1)));
}

TEST(group_writable_bus_gets_group_writable_directories_and_sockets)
{
    struct host node;
    ck_assert_int_eq(mkdir(bus, 0700), 0);
    ck_assert_int_eq(chmod(bus, 02770), 0);
    start_up(&node, "g");
    ck_assert_uint_eq(mode_of(group_path("actor.g")), 02770);
    ck_assert_uint_eq(mode_of(path_of(bus, "actor.g", 1)), 0660);
    host_stop(&node);
}

// The transport tries again after 1 s and after 3 s, but reports the reason only once.
TEST(missing_parent_directory_is_reported_once_and_retried)
{
    struct host node;
    char dir[128], parent[64];
    snprintf(parent, sizeof parent, "%s/parent", top);
    snprintf(dir, sizeof dir, "%s/bus", parent);
    start(&node, dir, "g");
    RUN_UNTIL(node.downs == 1, SOON_MS);
    ck_assert_ptr_nonnull(strstr(node.reasons, "/parent/bus: cannot be created: No such file"));
    ck_assert_ptr_nonnull(strstr(node.reasons, "use local:DIR"));
    ck_assert_int_eq(host_send(&node, "g", "x", 1), -ENOTCONN);
    hosts_run_for(1500);
    ck_assert_int_eq(mkdir(parent, 0700), 0);
    RUN_UNTIL(node.ups == 1, SOON_MS);
    ck_assert_int_eq(node.downs, 1);
    host_stop(&node);
}

TEST(each_new_down_reason_is_reported)
{
    struct host node;
    start_up(&node, "g");
    ck_assert(remove_tree(bus));
    make_file(bus);
    RUN_UNTIL(node.downs == 2, SOON_MS);
    ck_assert_ptr_nonnull(strstr(node.reasons, "was removed"));
    ck_assert_ptr_nonnull(strstr(node.reasons, "is not a directory"));
    host_stop(&node);
}

static void check_refused(const char *dir, const char *expected_text)
{
    struct host node;
    start(&node, dir, "g");
    RUN_UNTIL(node.downs == 1, SOON_MS);
    ck_assert_ptr_nonnull(strstr(node.reasons, expected_text));
    ck_assert_int_eq(strncmp(node.reasons, top, strlen(top)), 0);
    ck_assert_int_eq(node.ups, 0);
    host_stop(&node);
}

TEST(world_writable_directory_symlink_or_file_is_refused_as_bus)
{
    char link[64], slash[65];
    snprintf(link, sizeof link, "%s/link", top);
    snprintf(slash, sizeof slash, "%s/", link);
    ck_assert_int_eq(mkdir(bus, 0700), 0);
    ck_assert_int_eq(chmod(bus, 01777), 0);
    check_refused(bus, "is world-writable");
    ck_assert_int_eq(chmod(bus, 0700), 0);
    ck_assert_int_eq(symlink(bus, link), 0);
    check_refused(link, "symbolic link");
    check_refused(slash, "symbolic link");
    ck_assert_int_eq(symlink(top, group_path("actor.g")), 0);
    check_refused(bus, "symbolic link");
    unlink(group_path("actor.g"));
    ck_assert_int_eq(rmdir(bus), 0);
    make_file(bus);
    check_refused(bus, "is not a directory");
}

TEST(directory_of_another_user_is_refused, .skip = geteuid() != 0 ? "it needs root" : NULL)
{
    ck_assert_int_eq(mkdir(bus, 0700), 0);
    ck_assert_int_eq(chown(bus, 65534, 65534), 0);
    check_refused(bus, "belongs to user 65534");
    ck_assert_int_eq(chown(bus, 0, 0), 0);
    ck_assert_int_eq(chmod(top, 0755), 0);
    char root[64];
    snprintf(root, sizeof root, "%s/denied", top);
    ck_assert_int_eq(seteuid(65534), 0);
    check_refused(root, "cannot be created: Permission denied");
    ck_assert_int_eq(seteuid(0), 0);
}

static const char *long_dir(size_t length)
{
    static char dir[256];
    size_t start = (size_t)snprintf(dir, sizeof dir, "%s", bus);
    memset(dir + start, 'd', length - start);
    dir[length] = '\0';
    return dir;
}

TEST(path_too_long_for_a_socket_name_is_refused)
{
    struct host node;
    char why[512];
    // DIR + "/actor.g" + "/." + 16 digits = 107 bytes
    ck_assert_int_eq(try_open(&node, long_dir(81), why, sizeof why), 0);
    ck_assert_int_eq(host_try_join(&node, "gg"), -ENAMETOOLONG);
    ck_assert_ptr_nonnull(strstr(node.logs, "108 bytes, but the limit is 107"));
    host_join(&node, "g");
    RUN_UNTIL(node.ups == 1, SOON_MS);
    host_stop(&node);
    ck_assert_int_eq(try_open(&node, long_dir(82), why, sizeof why), -ENAMETOOLONG);
    ck_assert_ptr_nonnull(strstr(why, "108 bytes, but the limit is 107"));
    host_stop(&node);
    ck_assert_int_eq(try_open(&node, long_dir(180), why, sizeof why), -ENAMETOOLONG);
    ck_assert_ptr_nonnull(strstr(why, "206 bytes, but the limit is 107"));
    host_stop(&node);
}

TEST(default_bus_is_in_xdg_runtime_dir)
{
    struct host node;
    char expected[64];
    snprintf(expected, sizeof expected, "%s/actord", top);
    setenv("XDG_RUNTIME_DIR", top, 1);
    start(&node, "", "g");
    RUN_UNTIL(node.ups == 1, SOON_MS);
    ck_assert(exists(path_of(expected, "actor.g", 1)));
    host_stop(&node);
}

// --- Names -------------------------------------------------------------------------------------

// A group name of the maximum length, 64 bytes.
static const char longest[] = "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f";

static const char *const odd_names[] = {
    "..", ".", "a/b", "../x", "%", "a%2Fb", "a b", "gw.example.org", "\x01", longest};

TEST(odd_group_names_work_and_stay_inside_the_bus_directory, .loops = 2)
{
    enum { NAMES = sizeof odd_names / sizeof *odd_names };
    struct host nodes[2];
    prefix = _i == 0 ? "actor" : "";
    start_up(&nodes[0], odd_names[0]);
    start_up(&nodes[1], odd_names[0]);
    for (int i = 1; i < NAMES; i++) {
        host_join(&nodes[0], odd_names[i]);
        host_join(&nodes[1], odd_names[i]);
    }
    for (int i = 0; i < NAMES; i++) {
        host_say(&nodes[0], odd_names[i], odd_names[i]);
        drain();
        ck_assert_int_eq(nodes[1].messages, i + 1);
        ck_assert_str_eq(nodes[1].group, odd_names[i]);
    }
    ck_assert_int_eq(count_entries(bus), NAMES);
    ck_assert_int_eq(count_entries(top), 1);
    stop_all(nodes, 2);
}

TEST(dots_in_prefix_and_group_do_not_merge_two_groups)
{
    struct host nodes[2];
    prefix = "a.b";
    start_up(&nodes[0], "c");
    prefix = "a";
    start_up(&nodes[1], "b.c");
    host_say(&nodes[0], "c", "x");
    drain();
    ck_assert_int_eq(nodes[1].messages, 0);
    ck_assert(exists(path_of(bus, "a.b.c", 2)));
    stop_all(nodes, 2);
}

// --- Changes to the directory while the link is up ---------------------------------------------

static void check_rebuilt(struct host nodes[2], int ups_of_other)
{
    RUN_UNTIL(nodes[0].ups == 2, SOON_MS);
    ck_assert_int_eq(nodes[0].downs, 1);
    ck_assert_ptr_nonnull(strstr(nodes[0].reasons, "was removed"));
    RUN_UNTIL(nodes[1].ups == ups_of_other, SOON_MS);
    host_say(&nodes[1], "g", "back");
    drain();
    ck_assert_str_eq(nodes[0].first, "back");
    stop_all(nodes, 2);
}

TEST(removed_socket_is_created_again)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    start_up(&nodes[1], "g");
    ck_assert_int_eq(unlink(path_of(bus, "actor.g", 1)), 0);
    check_rebuilt(nodes, 1);
}

TEST(removed_bus_directory_is_created_again)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    start_up(&nodes[1], "g");
    host_join(&nodes[0], "h");
    ck_assert(remove_tree(bus));
    check_rebuilt(nodes, 2);
}

// An inotify watch does not report that a parent directory has moved, so only the next send notices
// it.
TEST(moved_bus_directory_is_noticed_at_the_next_send)
{
    struct host node;
    char moved[64];
    snprintf(moved, sizeof moved, "%s/moved", top);
    start_up(&node, "g");
    host_join(&node, "h");
    drain();
    ck_assert_int_eq(rename(bus, moved), 0);
    ck_assert_int_eq(host_send(&node, "g", "x", 1), -ENOENT);
    ck_assert_int_eq(node.downs, 0); // callbacks come only from the loop
    RUN_UNTIL(node.ups == 2, SOON_MS);
    ck_assert_int_eq(node.downs, 1);
    ck_assert(exists(path_of(bus, "actor.g", 1)));
    ck_assert(exists(path_of(bus, "actor.h", 1)));
    host_stop(&node);
}

TEST(a_group_that_cannot_be_joined_takes_the_link_down)
{
    struct host node;
    start_up(&node, "g");
    make_file(group_path("actor.h"));
    host_join(&node, "h");
    ck_assert_int_eq(node.downs, 0);
    RUN_UNTIL(node.downs == 1, SOON_MS);
    ck_assert_ptr_nonnull(strstr(node.reasons, "/actor.h: is not a directory"));
    unlink(group_path("actor.h"));
    RUN_UNTIL(node.ups == 2, SOON_MS);
    host_say(&node, "h", "x");
    host_stop(&node);
}

TEST(socket_of_a_living_member_is_never_replaced)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    incarnations--; // the second node gets the first one's socket name
    start(&nodes[1], bus, "g");
    RUN_UNTIL(nodes[1].downs == 1, SOON_MS);
    ck_assert_ptr_nonnull(strstr(nodes[1].reasons, "File exists"));
    host_close(&nodes[1], true);
    drain();
    ck_assert_int_eq(nodes[1].closeds, 1);
    ck_assert(exists(path_of(bus, "actor.g", 1)));
    ck_assert_int_eq(nodes[0].downs, 0);
    stop_all(nodes, 2);
}

// --- Presence ----------------------------------------------------------------------------------

// Creates a member's socket and announcement without a transport. Returns the socket; the member
// counts as alive until that is closed.
static int make_member(const char *group, uint64_t member, const char *name)
{
    char ready[300], unready[300];
    const struct sockaddr_un address = address_of(path_of(bus, group, member));
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, sizeof address), 0);
    snprintf(ready, sizeof ready, "%s.about", address.sun_path);
    snprintf(unready, sizeof unready, "%s.unready", address.sun_path);
    FILE *about = fopen(unready, "w");
    ck_assert_ptr_nonnull(about);
    fprintf(about, "%s\n{}", name);
    fclose(about);
    ck_assert_int_eq(rename(unready, ready), 0);
    return fd;
}

// The host fails the test if peer() is called inside send(), or inside join() in the next test.
TEST(dead_member_found_by_a_send_is_reported_from_the_loop)
{
    struct host node;
    start_up(&node, "g");
    int fd = make_member("actor.g", 0xa, "a");
    RUN_UNTIL(strcmp(node.peers, "+g/a {}\n") == 0, SOON_MS);
    close(fd);
    host_say(&node, "g", "x");
    ck_assert(!exists(path_of(bus, "actor.g", 0xa)));
    RUN_UNTIL(strcmp(node.peers, "+g/a {}\n-g/a \n") == 0, SOON_MS);
    host_stop(&node);
}

TEST(members_found_by_a_join_are_reported_from_the_loop)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    start_up(&nodes[1], "h");
    ck_assert_int_eq(host_announce(&nodes[1], "{}"), 0);
    host_join(&nodes[0], "h");
    RUN_UNTIL(strcmp(nodes[0].peers, "+h/node {}\n") == 0, SOON_MS);
    stop_all(nodes, 2);
}

// Causes more inotify events than the kernel queues. Each rename causes two.
static void overflow_inotify_queue(const char *group)
{
    char first[128], second[128], digits[16];
    FILE *limit = fopen("/proc/sys/fs/inotify/max_queued_events", "r");
    ck_assert_ptr_nonnull(limit);
    ck_assert_ptr_nonnull(fgets(digits, sizeof digits, limit));
    fclose(limit);
    const unsigned long max_events = strtoul(digits, NULL, 10);
    ck_assert_uint_gt(max_events, 0);
    snprintf(first, sizeof first, "%s/%s/x", bus, group);
    snprintf(second, sizeof second, "%s/%s/y", bus, group);
    fclose(fopen(first, "w"));
    for (unsigned long i = 0; i <= max_events / 4; i++) {
        ck_assert_int_eq(rename(first, second), 0);
        ck_assert_int_eq(rename(second, first), 0);
    }
    unlink(first);
}

TEST(member_that_arrives_during_an_inotify_overflow_is_found)
{
    struct host node;
    start_up(&node, "g");
    hosts_run_for(10);
    overflow_inotify_queue("actor.g");
    int fd = make_member("actor.g", 0xa, "a");
    RUN_UNTIL(strcmp(node.peers, "+g/a {}\n") == 0, SOON_MS);
    close(fd);
    host_stop(&node);
}

static void send_inside_peer(struct host *host)
{
    host_say(host, "g", "x");
}

static void leave_inside_peer(struct host *host)
{
    host_leave(host, "g");
}

// Two members die at once, and `in_peer` runs when the first is reported. A send there finds the
// second dead member, and a leave forgets it. `reported` is the expected number of notifications.
static void check_two_dead(void (*in_peer)(struct host *host), int reported)
{
    struct host node;
    char about[300];
    start_up(&node, "g");
    int one = make_member("actor.g", 0xa, "a"), other = make_member("actor.g", 0xb, "b");
    RUN_UNTIL(contains(node.peers, "+g/a {}\n") && contains(node.peers, "+g/b {}\n"), SOON_MS);
    node.peers[0] = '\0';
    node.in_peer = in_peer;
    close(one);
    close(other);
    snprintf(about, sizeof about, "%s.about", path_of(bus, "actor.g", 0xa));
    unlink(about);
    RUN_UNTIL(contains(node.peers, "-g/a") + contains(node.peers, "-g/b") == reported, SOON_MS);
    drain();
    ck_assert_uint_eq(strlen(node.peers), strlen("-g/a \n") * (size_t)reported);
    host_stop(&node);
}

TEST(send_inside_peer_callback_finds_the_second_dead_member)
{
    check_two_dead(send_inside_peer, 2);
}

TEST(leave_inside_peer_callback_ends_the_notifications)
{
    check_two_dead(leave_inside_peer, 1);
}

// --- Closing -----------------------------------------------------------------------------------

static void close_orderly(struct host *host)
{
    host_close(host, true);
}

TEST(close_works_inside_down_callback_and_before_any_callback)
{
    struct host node;
    make_file(bus);
    start(&node, bus, "g");
    node.in_down = close_orderly;
    RUN_UNTIL(node.closeds == 1, SOON_MS);
    ck_assert_int_eq(node.downs, 1);
    host_stop(&node);
    start(&node, bus, "g");
    host_stop(&node);
    ck_assert_int_eq(node.ups + node.downs, 0);
}

TEST(close_inside_peer_callback_ends_the_notifications)
{
    struct host nodes[2];
    start_up(&nodes[0], "g");
    int one = make_member("actor.g", 0xa, "a"), other = make_member("actor.g", 0xb, "b");
    start(&nodes[1], bus, "g");
    nodes[1].in_peer = close_orderly;
    RUN_UNTIL(nodes[1].closeds == 1, SOON_MS);
    ck_assert_uint_eq(strlen(nodes[1].peers), strlen("+g/a {}\n"));
    ck_assert_int_eq(nodes[1].ups, 0);
    close(one);
    close(other);
    stop_all(nodes, 2);
}
