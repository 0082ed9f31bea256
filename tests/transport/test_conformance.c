// SPDX-License-Identifier: MIT
// Tests the conformance suite itself. It runs the suite on the local bus with one planted fault at
// a time, and checks that exactly the expected tests fail.
#include "local_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct actor_transport_ops *original;
static struct actor_transport_ops broken;
static const struct actor_transport_host_ops *host_ops;  // the host's own callbacks
static struct actor_transport_host_ops faulty_callbacks; // given to the transport instead

// --- Faults in the transport's functions -------------------------------------------------------

static int send_nine_in_ten(struct actor_transport *transport, const char *group, const void *bytes,
                            size_t len)
{
    static int count;
    static const char too_long[8192];
    if (++count % 10 != 0) {
        return original->send(transport, group, bytes, len);
    }
    // Only a packet that the transport would accept is lost. An oversized one tests the connection,
    // and reaches nobody.
    int result = original->send(transport, group, too_long, sizeof too_long);
    return result == -EMSGSIZE ? 0 : result;
}

static const struct actor_transport *last_sender; // NULL: something has arrived since

// A packet is lost if it follows another endpoint's before anything has arrived.
static int send_or_collide(struct actor_transport *transport, const char *group, const void *bytes,
                           size_t len)
{
    if (last_sender != NULL && last_sender != transport) {
        return 0;
    }
    int result = original->send(transport, group, bytes, len);
    last_sender = result == 0 ? transport : NULL;
    return result;
}

static int send_truncated(struct actor_transport *transport, const char *group, const void *bytes,
                          size_t len)
{
    return original->send(transport, group, bytes, len < 4096 ? len : 4096);
}

static int send_or_forget(struct actor_transport *transport, const char *group, const void *bytes,
                          size_t len)
{
    int result = original->send(transport, group, bytes, len);
    return result == -ENOTCONN ? 0 : result;
}

static int send_blocking_once(struct actor_transport *transport, const char *group,
                              const void *bytes, size_t len)
{
    static int count;
    poll(NULL, 0, ++count == 500 ? 700 : 0);
    return original->send(transport, group, bytes, len);
}

static int open_and_leak(struct actor_transport **transport,
                         const struct actor_transport_config *config, char *why, size_t why_size)
{
    int leaked = open("/dev/null", O_RDONLY | O_CLOEXEC);
    return leaked < 0 ? -errno : original->open(transport, config, why, why_size);
}

// --- Faults in the transport's callbacks -------------------------------------------------------

static void message_twice(void *host, const char *group, const void *bytes, size_t len)
{
    host_ops->message(host, group, bytes, len);
    host_ops->message(host, group, bytes, len);
}

static void end_collision(void *host, const char *group, const void *bytes, size_t len)
{
    last_sender = NULL;
    host_ops->message(host, group, bytes, len);
}

static void down_twice(void *host, const char *reason)
{
    host_ops->down(host, reason);
    host_ops->down(host, reason);
}

static bool was_down;

static void note_down(void *host, const char *reason)
{
    was_down = true;
    host_ops->down(host, reason);
}

static void up_once(void *host)
{
    if (!was_down) {
        host_ops->up(host);
    }
}

static void peer_here(void *host, const char *group, const struct actor_transport_peer *peer)
{
    if (peer->here) {
        host_ops->peer(host, group, peer);
    }
}

static int open_with_faulty_callbacks(struct actor_transport **transport,
                                      const struct actor_transport_config *config, char *why,
                                      size_t why_size)
{
    struct actor_transport_config changed = *config;
    host_ops = config->host_ops;
    faulty_callbacks.proof = host_ops->proof;
    faulty_callbacks.overrun = host_ops->overrun;
    faulty_callbacks.closed = host_ops->closed;
    faulty_callbacks.log = host_ops->log;
    faulty_callbacks.greeting = host_ops->greeting;
    faulty_callbacks.peer = faulty_callbacks.peer != NULL ? faulty_callbacks.peer : host_ops->peer;
    faulty_callbacks.up = faulty_callbacks.up != NULL ? faulty_callbacks.up : host_ops->up;
    faulty_callbacks.down = faulty_callbacks.down != NULL ? faulty_callbacks.down : host_ops->down;
    faulty_callbacks.message =
        faulty_callbacks.message != NULL ? faulty_callbacks.message : host_ops->message;
    changed.host_ops = &faulty_callbacks;
    return original->open(transport, &changed, why, why_size);
}

// --- The tests that must find each fault -------------------------------------------------------

static const struct fault {
    const char *name;
    struct actor_transport_ops ops;
    struct actor_transport_host_ops callbacks;
    const char *found_by; // test names in the order of their runs, each followed by a space
} faults[] = {
    {.name = "none", .found_by = ""},
    {.name = "loses one packet in ten",
     .ops.send = send_nine_in_ten,
     .found_by = "paced_burst_arrives_without_loss "
                 "losses_of_an_unpaced_burst_are_reported_as_declared "
                 "frozen_reader_causes_no_loss_for_the_others "
                 "slow_reader_causes_no_loss_for_the_others "
                 "messages_of_one_sender_arrive_in_order "
                 "no_message_arrives_twice "
                 "every_legal_group_name_works "
                 "nodes_with_the_same_name_do_not_disconnect_each_other "
                 "packets_of_any_length_up_to_the_limit_arrive "},
    {.name = "loses packets of concurrent senders",
     .ops.send = send_or_collide,
     .callbacks.message = end_collision,
     .found_by = "messages_of_one_sender_arrive_in_order "
                 "no_message_arrives_twice "
                 "messages_with_equal_payloads_all_arrive "
                 "message_reaches_only_its_own_prefix "},
    {.name = "takes packets that are too long",
     .ops.send = send_truncated,
     .found_by = "packet_over_the_limit_is_refused "},
    {.name = "takes packets while it is down",
     .ops.send = send_or_forget,
     .found_by = "link_comes_up_in_time "
                 "message_sent_before_up_is_refused_and_never_delivered "
                 "killed_server_takes_the_link_down_with_a_reason "
                 "message_reaches_only_its_own_group "
                 "join_and_leave_take_effect_while_the_link_is_up "},
    {.name = "waits in a call",
     .ops.send = send_blocking_once,
     .found_by = "paced_burst_arrives_without_loss "
                 "losses_of_an_unpaced_burst_are_reported_as_declared "
                 "frozen_reader_causes_no_loss_for_the_others "
                 "slow_reader_causes_no_loss_for_the_others "},
    {.name = "leaks a descriptor",
     .ops.open = open_and_leak,
     .found_by = "close_leaks_no_descriptor "},
    {.name = "delivers twice",
     .callbacks.message = message_twice,
     .found_by = "close_inside_message_callback_ends_the_messages "
                 "no_message_arrives_twice "
                 "leave_inside_message_callback_ends_the_groups_messages "},
    {.name = "tells a reason twice",
     .callbacks.down = down_twice,
     .found_by = "close_works_inside_down_callback "
                 "close_works_between_two_connection_attempts "
                 "link_comes_up_when_its_server_starts_later "
                 "killed_server_takes_the_link_down_with_a_reason "
                 "link_returns_with_its_server_and_rejoins_its_current_groups "},
    {.name = "never comes up again",
     .callbacks = {.down = note_down, .up = up_once},
     .found_by = "link_comes_up_when_its_server_starts_later "
                 "link_returns_with_its_server_and_rejoins_its_current_groups "},
    {.name = "never tells who is gone",
     .callbacks.peer = peer_here,
     .found_by = "node_is_reported_gone_after_an_orderly_close "
                 "node_is_reported_gone_after_an_abrupt_close "},
};

static void plant_fault(const struct fault *fault)
{
    original = local_fixture.ops;
    broken = *original;
    faulty_callbacks = fault->callbacks;
    broken.send = fault->ops.send != NULL ? fault->ops.send : original->send;
    broken.open = fault->ops.open != NULL ? fault->ops.open : open_with_faulty_callbacks;
}

static void list_failures(TestResult **failures, int count, char *list, size_t size)
{
    size_t used = 0;
    for (int i = 0; i < count && used < size; i++) {
        used += (size_t)snprintf(list + used, size - used, "%s ", tr_tcname(failures[i]));
    }
}

static bool is_listed(const char *list, const char *name, size_t len)
{
    for (const char *at = list; *at != '\0'; at += strcspn(at, " ") + 1) {
        if (strncmp(at, name, len) == 0 && at[len] == ' ') {
            return true;
        }
    }
    return false;
}

// Prints the differences as Check prints failures, so that ./check lists them.
static void print_differences(const struct fault *fault, const char *found_by,
                              TestResult **failures, int count)
{
    for (int i = 0; i < count; i++) {
        const char *name = tr_tcname(failures[i]);
        if (!is_listed(fault->found_by, name, strlen(name))) {
            printf("%s:%d:F:%s:%s:0: %.300s\n", __FILE__, __LINE__, fault->name, name,
                   tr_msg(failures[i]));
        }
    }
    for (const char *at = fault->found_by; *at != '\0'; at += strcspn(at, " ") + 1) {
        size_t len = strcspn(at, " ");
        if (!is_listed(found_by, at, len)) {
            printf("%s:%d:F:%s:%.*s:0: the fault was not found\n", __FILE__, __LINE__, fault->name,
                   (int)len, at);
        }
    }
}

static bool judge(const struct fault *fault, TestResult **failures, int count)
{
    char found_by[4096] = "";
    list_failures(failures, count, found_by, sizeof found_by);
    bool same = strcmp(found_by, fault->found_by) == 0;
    printf("%s fault: %s\n", same ? "ok" : "not ok", fault->name);
    print_differences(fault, found_by, failures, count);
    fflush(stdout);
    return same;
}

static int run_suite(const struct fault *fault)
{
    struct conformance fixture = local_fixture;
    plant_fault(fault);
    fixture.ops = &broken;
    SRunner *runner = srunner_create(conformance_suite(&fixture));
    srunner_run_all(runner, CK_SILENT);
    TestResult **failures = srunner_failures(runner);
    bool same = judge(fault, failures, srunner_ntests_failed(runner));
    free(failures);
    srunner_free(runner);
    return same ? EXIT_SUCCESS : EXIT_FAILURE;
}

// Runs all faults in parallel, because the tests mostly wait. A failing test leaves its directory
// behind, so all of them use one scratch directory.
int main(void)
{
    enum { FAULTS = sizeof faults / sizeof *faults };
    char scratch[] = "/tmp/test-conformance-XXXXXX";
    int failed = 0, status;
    if (mkdtemp(scratch) == NULL || setenv("TMPDIR", scratch, 1) != 0) {
        return EXIT_FAILURE;
    }
    for (int i = 0; i < FAULTS; i++) {
        if (fork() == 0) {
            exit(run_suite(&faults[i]));
        }
    }
    while (wait(&status) > 0) {
        failed += status != 0;
    }
    return failed == 0 && remove_tree(scratch) ? EXIT_SUCCESS : EXIT_FAILURE;
}
