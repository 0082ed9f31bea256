// SPDX-License-Identifier: MIT
// Tests a rolling upgrade of a strict group. Three members share an object that their program
// defines, and each in turn is replaced by a program that knows one more command.
//
// The members run in one process, with real stores and connections. The fixture creates the
// directory for the stores and the local bus.
#include <asyncactor/strict.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <uv.h>

#include "harness/test.h"

enum { MEMBERS = 3, TIMEOUT_S = 30 };

static char dir[] = "/tmp/a-XXXXXX";

// --- The object: a number ------------------------------------------------------------------------

// Version 0 knows the command "add", which adds 1. Version 1 also knows "double".
static int apply(void *object, int version, const void *command, size_t len, void *answer,
                 size_t *answer_len)
{
    int64_t *number = object;
    char text[64];
    int written = actor_cbor_to_json(command, len, text, sizeof text);
    bool doubles = written > 0 && strcmp(text, "[\"double\"]") == 0;
    if (written <= 0 || (doubles && version < 1)) {
        return ACTOR_BAD;
    }
    *number = doubles ? *number * 2 : *number + 1;
    snprintf(text, sizeof text, "%lld", (long long)*number);
    written = actor_json_to_cbor(text, answer, *answer_len);
    *answer_len = written > 0 ? (size_t)written : 0;
    return ACTOR_DONE;
}

static int save(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to)
{
    return write(to, object, sizeof(int64_t));
}

static int load(void *object, int (*read)(void *from, void *bytes, size_t len), void *from)
{
    return read(from, object, sizeof(int64_t)) == sizeof(int64_t) ? 0 : -1;
}

static int refuse_to_load(void *object, int (*read)(void *from, void *bytes, size_t len),
                          void *from)
{
    load(object, read, from);
    return -1;
}

static const struct actor_object_ops programs[] = {
    {.version = 0, .apply = apply, .save = save, .load = load},
    {.version = 1, .apply = apply, .save = save, .load = load},
    {.version = 2, .apply = apply, .save = save, .load = refuse_to_load},
};

// --- Members -------------------------------------------------------------------------------------

struct node {
    struct actor_link *link;
    struct actor *actor;
    struct actor_strict *strict;
    int64_t number;
    bool is_closed;
    char failure[256];
};

static struct node nodes[MEMBERS];
static int result; // of the last call; ACTOR_UNKNOWN - 1 while it is pending

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct node *node = context;
    (void)actor;
    if (event->type == ACTOR_EVENT_STRICT_FAILED) {
        snprintf(node->failure, sizeof node->failure, "%s", event->reason);
    }
}

static void start(int member, int version)
{
    struct node *node = &nodes[member];
    struct actor_link_config *link = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_strict_config *strict = actor_strict_config_new();
    char text[200];
    *node = (struct node){.number = 0};
    snprintf(text, sizeof text, "node-%d", member);
    ck_assert_int_eq(actor_link_config_set_name(link, text), ACTOR_OK);
    snprintf(text, sizeof text, "local:%s", dir);
    ck_assert_int_eq(actor_link_config_set_url(link, text), ACTOR_OK);
    snprintf(text, sizeof text, "%s/%d.db", dir, member);
    ck_assert_int_eq(actor_strict_config_set_store(strict, text), ACTOR_OK);
    ck_assert_int_eq(actor_strict_config_set_expect(strict, MEMBERS), ACTOR_OK);
    ck_assert_int_eq(actor_strict_config_set_election(strict, 300000000), ACTOR_OK);
    ck_assert_int_eq(
        actor_strict_config_add_object(strict, "number", &programs[version], &node->number),
        ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node->link, link), ACTOR_OK);
    ck_assert_int_eq(actor_new(&node->actor, node->link, group, on_event, node), ACTOR_OK);
    ck_assert_msg(actor_strict_new(&node->strict, node->actor, strict) == ACTOR_OK, "%s",
                  actor_strict_config_why(strict));
    actor_strict_config_free(strict);
    actor_config_free(group);
    actor_link_config_free(link);
}

static void run_loops(void)
{
    for (int i = 0; i < MEMBERS; i++) {
        if (nodes[i].link != NULL) {
            uv_run(actor_link_loop(nodes[i].link), UV_RUN_NOWAIT);
        }
    }
    nanosleep(&(struct timespec){.tv_nsec = 200000}, NULL); // lets the disk's thread run
}

static void on_closed(void *context)
{
    *(bool *)context = true;
}

static void stop(int member)
{
    struct node *node = &nodes[member];
    actor_strict_on_closed(node->strict, on_closed, &node->is_closed);
    actor_strict_free(node->strict);
    while (!node->is_closed) {
        run_loops();
    }
    actor_free(node->actor);
    actor_link_free(node->link);
    node->link = NULL;
}

static void on_answer(void *context, int what, const void *answer, size_t len, uint64_t index)
{
    char text[32] = "";
    (void)index;
    if (len > 0) {
        ck_assert_int_gt(actor_cbor_to_json(answer, len, text, sizeof text), 0);
    }
    *(int64_t *)context = strtoll(text, NULL, 10);
    result = what;
}

static int64_t call(int member, const char *operation)
{
    int64_t value = -1;
    result = ACTOR_UNKNOWN - 1;
    ck_assert_int_eq(actor_call(nodes[member].strict, "number", operation, NULL, 0,
                                TIMEOUT_S * INT64_C(1000000000), on_answer, &value),
                     ACTOR_OK);
    while (result == ACTOR_UNKNOWN - 1) {
        run_loops();
    }
    return value;
}

// Raises the group's version. The request is repeated, because it is refused until every member is
// known to run the new program.
static void set_version(int member, unsigned version)
{
    int64_t unused;
    time_t end = time(NULL) + TIMEOUT_S;
    result = ACTOR_UNKNOWN - 1;
    while (actor_strict_set_version(nodes[member].strict, version, TIMEOUT_S * INT64_C(1000000000),
                                    on_answer, &unused) != ACTOR_OK) {
        ck_assert_msg(time(NULL) < end, "the members do not say that they know the version");
        run_loops();
    }
    while (result == ACTOR_UNKNOWN - 1) {
        run_loops();
    }
    ck_assert_int_eq(result, ACTOR_DONE);
}

static void make_dir(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
}

static void remove_dir(void)
{
    char command[64];
    snprintf(command, sizeof command, "rm -r %s", dir);
    ck_assert_int_eq(system(command), 0); // NOLINT(cert-env33-c): the test builds this command
}

FIXTURE(.set_up = make_dir, .tear_down = remove_dir, .is_unchecked = true,
        .timeout_s = 2 * TIMEOUT_S);
CASE("strict groups");

TEST(programs_are_replaced_one_by_one)
{
    int64_t sum = 0, unused;
    for (int i = 0; i < MEMBERS; i++) {
        start(i, 0);
    }
    for (int i = 0; i < MEMBERS; i++) {
        ck_assert_int_eq(call(i, "add"), ++sum);
    }
    for (int i = 0; i < MEMBERS; i++) {
        ck_assert_int_eq(actor_strict_set_version(nodes[i].strict, 1, 0, on_answer, &unused),
                         ACTOR_EINVAL);
        stop(i);
        ck_assert_int_eq(call((i + 1) % MEMBERS, "add"), ++sum); // the two others go on
        start(i, 1);
        ck_assert_int_eq(call(i, "add"), ++sum);
        call(i, "double");
        ck_assert_int_eq(result, ACTOR_BAD); // the group still has version 0
    }
    set_version(1, 1);
    for (int i = 0; i < MEMBERS; i++) {
        sum *= 2;
        ck_assert_int_eq(call(i, "double"), sum);
    }
    for (int i = 0; i < MEMBERS; i++) { // all members restart together
        stop(i);
    }
    for (int i = 0; i < MEMBERS; i++) {
        start(i, 1);
    }
    for (int i = 0; i < MEMBERS; i++) {
        sum *= 2;
        ck_assert_int_eq(call(i, "double"), sum);
    }
    for (int i = 0; i < MEMBERS; i++) {
        stop(i);
    }
}

TEST(a_snapshot_that_fails_to_load_stops_the_member_with_the_cause)
{
    char store[64];
    time_t end = time(NULL) + TIMEOUT_S;
    for (int i = 0; i < MEMBERS; i++) {
        start(i, 1);
    }
    int64_t sum = call(2, "add");
    stop(2);
    snprintf(store, sizeof store, "%s/2.db", dir);
    ck_assert_int_eq(remove(store), 0);
    start(2, 2);
    while (nodes[2].failure[0] == '\0') {
        ck_assert_msg(time(NULL) < end, "the member does not fail");
        run_loops();
    }
    ck_assert_ptr_nonnull(strstr(nodes[2].failure, "cannot load the leader's snapshot"));
    stop(2);
    start(2, 1); // the store is still usable
    ck_assert_int_eq(call(2, "add"), sum + 1);
    for (int i = 0; i < MEMBERS; i++) {
        stop(i);
    }
}
