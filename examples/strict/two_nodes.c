// SPDX-License-Identifier: MIT
// Two nodes in one process bootstrap a cluster, replicate a command, and separate again.
#include "member.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#define NS_PER_S INT64_C(1000000000)

enum { NODES = 2 };

static struct member nodes[NODES];
static int processed[NODES]; // the number of commands that each node has applied

// --- One event loop for both nodes ---------------------------------------------------------------

static void run_once(void)
{
    struct pollfd files[NODES];
    int timeout_ms = -1;
    for (int i = 0; i < NODES; i++) {
        int wish_ms = actor_link_timeout_ms(nodes[i].link);
        files[i] = (struct pollfd){.fd = actor_link_fd(nodes[i].link), .events = POLLIN};
        timeout_ms =
            wish_ms >= 0 && (timeout_ms < 0 || wish_ms < timeout_ms) ? wish_ms : timeout_ms;
    }
    poll(files, NODES, timeout_ms);
    for (int i = 0; i < NODES; i++) {
        actor_link_dispatch(nodes[i].link);
    }
}

enum { PENDING = 1000 };

static void on_answer(void *context, int result, const void *answer, size_t len, uint64_t index)
{
    (void)answer;
    (void)len;
    (void)index;
    *(int *)context = result;
}

// --- Blocking operations -------------------------------------------------------------------------

static int solo(const struct member *node)
{
    int result = PENDING;
    actor_strict_create(node->strict, on_answer, &result);
    while (result == PENDING) {
        run_once();
    }
    return result;
}

static int enqueue(const struct member *node, int number)
{
    char text[40];
    unsigned char bytes[40];
    int result = PENDING;
    snprintf(text, sizeof text, "[%d]", number);
    int len = actor_json_to_cbor(text, bytes, sizeof bytes);
    actor_call(node->strict, "dummy", "process", bytes, (size_t)len, 10 * NS_PER_S, on_answer,
               &result);
    while (result == PENDING) {
        run_once();
    }
    return result;
}

// Retries until the other node is known: only a known node can be given a role.
static int change(const struct member *node, const char *other, enum actor_role role)
{
    int result = PENDING;
    while (actor_strict_change(node->strict, other, role, 10 * NS_PER_S, on_answer, &result) !=
           ACTOR_OK) {
        run_once();
    }
    while (result == PENDING) {
        run_once();
    }
    return result;
}

// --- The example ---------------------------------------------------------------------------------

static int process(void *object, int version, const void *command, size_t len, void *answer,
                   size_t *answer_len)
{
    (void)version;
    (void)command;
    (void)len;
    (void)answer;
    ++*(int *)object;
    *answer_len = 0;
    return ACTOR_DONE;
}

// A node that joins later receives this snapshot.
static int save(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to)
{
    return write(to, object, sizeof(int));
}

static int load(void *object, int (*read)(void *from, void *bytes, size_t len), void *from)
{
    return read(from, object, sizeof(int)) == sizeof(int) ? 0 : -1;
}

static void join(int number, const char *name)
{
    static const struct actor_object_ops ops = {.apply = process, .save = save, .load = load};
    struct actor_strict_config *config = actor_strict_config_new();
    actor_strict_config_add_object(config, "dummy", &ops, &processed[number]);
    actor_strict_config_set_election(config, NS_PER_S / 10);
    nodes[number] = demo_join(name, "two", config);
}

static void tell(const char *what, int result)
{
    printf("%s: %s\n", what, actor_result_name(result));
}

int main(void)
{
    const struct member *node = &nodes[0], *other = &nodes[1];
    join(0, "node");
    join(1, "other");
    tell("solo", solo(node));
    tell("enqueue", enqueue(node, 42));
    tell("attach other", change(node, "other", ACTOR_VOTER));
    tell("enqueue", enqueue(node, 42));
    tell("detach node", change(other, "node", ACTOR_NO_MEMBER));
    tell("enqueue", enqueue(other, 42));
    printf("processed by node: %d, by other: %d\n", processed[0], processed[1]);
    demo_leave(&nodes[0]);
    demo_leave(&nodes[1]);
    return EXIT_SUCCESS;
}
