// SPDX-License-Identifier: MIT
// The arguments and the lifetime of actor_join() and actor_leave(), on a bus in a new directory.
// tests/system/case_member.py covers the reported changes.
#include "asyncactor/member.h"
#include "harness/test.h"

#include <ftw.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char directory[64], url[80], logged[512];
static struct actor *_Atomic self;
static sem_t called;
static int result;

static void set_up(void)
{
    snprintf(directory, sizeof directory, "/tmp/test_member.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(url, sizeof url, "local:%s", directory);
    logged[0] = '\0';
    sem_init(&called, 0, 0);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status, (void)type, (void)at;
    return remove(path);
}

static void tear_down(void)
{
    sem_destroy(&called);
    nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static void note_log(void *context, enum actor_log_level level, const char *line)
{
    (void)level;
    snprintf(context, sizeof logged, "%s", line);
}

static void leave_in_callback(void *context, const char *name)
{
    (void)context, (void)name;
    result = actor_leave(self);
    sem_post(&called);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("the short path");

TEST(bad_argument_is_logged, .loops = 3)
{
    const struct actor_callbacks callbacks = {.context = logged, .log = note_log};
    const char *arguments[] = {url, "g", "a"}, *subjects[] = {"url", "group", "name"};
    arguments[_i] = "+/#";
    ck_assert_ptr_null(actor_join(arguments[0], arguments[1], arguments[2], &callbacks));
    ck_assert_msg(strcasestr(logged, subjects[_i]) != NULL, "%s", logged);
}

TEST(null_selects_defaults)
{
    struct actor *actor = actor_join(url, NULL, NULL, NULL);
    ck_assert_str_eq(actor_group(actor), "default");
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
    ck_assert_int_eq(actor_leave(NULL), ACTOR_OK);
}

// A program of an earlier release has a shorter struct, and one of a later release a longer one.
TEST(members_beyond_the_size_are_ignored, .loops = 2)
{
    const struct {
        struct actor_callbacks known;
        void *later[4];
    } callbacks = {.known = {.context = logged, .log = note_log}};
    size_t size = _i == 0 ? offsetof(struct actor_callbacks, log) : sizeof callbacks;
    ck_assert_ptr_null(actor_join_sized(url, "g", "", &callbacks.known, size));
    ck_assert_int_eq(logged[0] != '\0', _i == 1);
}

TEST(padding_of_an_older_program_is_ignored)
{
    struct actor_callbacks callbacks;
    memset(&callbacks, 0xff, sizeof callbacks);
    memset(&callbacks, 0, offsetof(struct actor_callbacks, minimal) + sizeof(bool));
    struct actor *actor = actor_join_sized(url, "g", "a", &callbacks, 6 * sizeof(void *));
    ck_assert_ptr_nonnull(actor);
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
}

TEST(cycle_is_applied_or_refused, .loops = 4)
{
    const double cycles[] = {300, 2, -1, 1e30};
    const struct actor_callbacks callbacks = {
        .context = logged, .log = note_log, .cycle = cycles[_i]};
    struct actor *actor = actor_join(url, "g", "a", &callbacks);
    struct actor_params params = {0};
    actor_params(actor, &params);
    ck_assert_int_eq(params.cycle_ns, _i < 2 ? (int64_t)(cycles[_i] * 1e9) : 0);
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
    ck_assert_msg(_i < 2 || strstr(logged, "cycle") != NULL, "%s", logged);
}

// The struct of release 0.6.0 ends with `cycle`.
TEST(bad_leave_after_is_refused_unless_beyond_the_size)
{
    const struct actor_callbacks callbacks = {
        .context = logged, .log = note_log, .leave_after = -1};
    ck_assert_ptr_null(actor_join(url, "g", "a", &callbacks));
    ck_assert_msg(strstr(logged, "leave_after") != NULL, "%s", logged);
    size_t size = offsetof(struct actor_callbacks, cycle) + sizeof callbacks.cycle;
    struct actor *actor = actor_join_sized(url, "g", "a", &callbacks, size);
    ck_assert_ptr_nonnull(actor);
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
}

// The struct of an earlier release ends with `alive_within`.
TEST(bad_lease_is_refused_unless_beyond_the_size, .loops = 4)
{
    const double leases[] = {-1, 2.9, 23.1, 1e30};
    const struct actor_callbacks callbacks = {
        .context = logged, .log = note_log, .lease = leases[_i]};
    ck_assert_ptr_null(actor_join(url, "g", "a", &callbacks));
    ck_assert_msg(strstr(logged, "lease") != NULL, "%s", logged);
    size_t size = offsetof(struct actor_callbacks, alive_within) + sizeof callbacks.alive_within;
    struct actor *actor = actor_join_sized(url, "g", "a", &callbacks, size);
    ck_assert_ptr_nonnull(actor);
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
}

CASE("configure and labels");

static void configure_cycle(void *context, struct actor_link_config *node,
                            struct actor_config *group)
{
    (void)context, (void)node;
    actor_config_set_cycle(group, INT64_C(20000000000));
}

// The struct of release 0.14.0 ends with `never` and its padding.
TEST(configure_overrides_the_members_unless_beyond_the_size, .loops = 2)
{
    const struct actor_callbacks callbacks = {.cycle = 30, .configure = configure_cycle};
    size_t size = _i == 0 ? offsetof(struct actor_callbacks, configure) : sizeof callbacks;
    struct actor *actor = actor_join_sized(url, "g", "a", &callbacks, size);
    struct actor_params params = {0};
    actor_params(actor, &params);
    ck_assert_int_eq(params.cycle_ns, (_i == 0 ? 30 : 20) * INT64_C(1000000000));
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
}

static void configure_bad_key(void *context, struct actor_link_config *node,
                              struct actor_config *group)
{
    (void)context, (void)group;
    actor_link_config_set_keys(node, "");
}

TEST(failed_setter_in_configure_fails_the_join)
{
    const struct actor_callbacks callbacks = {
        .context = logged, .log = note_log, .configure = configure_bad_key};
    ck_assert_ptr_null(actor_join(url, "g", "a", &callbacks));
    ck_assert_msg(strstr(logged, "actor_link_config_set_keys") != NULL, "%s", logged);
}

static void configure_site(void *site, struct actor_link_config *node, struct actor_config *group)
{
    (void)group;
    if (site != NULL) {
        actor_link_config_set_tag(node, "site", site);
        actor_link_config_set_tag(node, "role", "pump");
    }
}

static void append(const char *text)
{
    size_t len = strlen(logged);
    snprintf(logged + len, sizeof logged - len, "%s ", text);
}

static void note_join(void *context, const char *name)
{
    (void)context, (void)name;
    append("join");
}

static void note_leave(void *context, const char *name)
{
    (void)context, (void)name;
    append("leave");
    sem_post(&called);
}

static void note_labels(void *context, const char *name, const char *const *labels)
{
    (void)context;
    append(name);
    for (; *labels != NULL; labels++) {
        append(*labels);
    }
    sem_post(&called);
}

TEST(labels_follow_each_join)
{
    const struct actor_callbacks callbacks = {
        .join = note_join, .leave = note_leave, .labels = note_labels};
    struct actor *actor = actor_join(url, "g", "a", &callbacks);
    char *const sites[] = {"north", "north", NULL};
    for (size_t i = 0; i < sizeof sites / sizeof *sites; i++) {
        const struct actor_callbacks labelled = {.context = sites[i], .configure = configure_site};
        struct actor *other = actor_join(url, "g", "b", &labelled);
        sem_wait(&called);
        ck_assert_int_eq(actor_leave(other), ACTOR_OK);
        sem_wait(&called);
    }
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
    ck_assert_str_eq(logged, "join b site=north role=pump leave join b site=north role=pump leave "
                             "join b leave ");
}

// With `leave_after`, the restart causes neither a leave nor a join.
TEST(restart_with_other_labels_is_a_change)
{
    const struct actor_callbacks callbacks = {
        .join = note_join, .leave = note_leave, .labels = note_labels, .leave_after = 600};
    struct actor *actor = actor_join(url, "g", "a", &callbacks);
    char *const sites[] = {"north", "south"};
    for (size_t i = 0; i < sizeof sites / sizeof *sites; i++) {
        const struct actor_callbacks labelled = {.context = sites[i], .configure = configure_site};
        struct actor *other = actor_join(url, "g", "b", &labelled);
        sem_wait(&called);
        ck_assert_int_eq(actor_leave(other), ACTOR_OK);
    }
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
    ck_assert_str_eq(logged, "join b site=north role=pump b site=south role=pump ");
}

CASE("L1: the default lease");

TEST(lease_of_0_is_the_default, .loops = 2)
{
    const struct actor_callbacks callbacks = {.lease = _i == 0 ? 0 : 23};
    struct actor *actor = actor_join(url, "g", "a", &callbacks);
    ck_assert_int_eq(actor_awaited_lease(actor), (_i == 0 ? 10 : 23) * INT64_C(1000000000));
    ck_assert_int_eq(actor_leave(actor), ACTOR_OK);
}

CASE("the end of the short path");

TEST(leaving_in_a_callback_needs_a_second_call)
{
    self = actor_join(url, "g", "a", &(struct actor_callbacks){.join = leave_in_callback});
    struct actor *other = actor_join(url, "g", "b", NULL);
    sem_wait(&called);
    ck_assert_int_eq(result, ACTOR_ESTATE);
    ck_assert_int_eq(actor_leave(self), ACTOR_OK);
    ck_assert_int_eq(actor_leave(other), ACTOR_OK);
}

static void read_announcement(void *context, const char *name)
{
    char json[4096];
    (void)context;
    result = actor_peer_about(actor_get_link(self), name, json, sizeof json);
    sem_post(&called);
}

TEST(leave_callback_can_read_the_announcement, .loops = 2)
{
    const struct actor_callbacks callbacks = {
        .join = read_announcement, .leave = read_announcement, .leave_after = 0.3 * _i};
    self = actor_join(url, "g", "a", &callbacks);
    struct actor *other = actor_join(url, "g", "b", NULL);
    sem_wait(&called);
    ck_assert_int_eq(actor_leave(other), ACTOR_OK);
    sem_wait(&called);
    ck_assert_int_gt(result, 0);
    ck_assert_int_eq(actor_leave(self), ACTOR_OK);
}

TEST(other_actor_is_refused)
{
    struct actor *joined = actor_join(url, "g", "a", NULL), *other = NULL;
    struct actor_config *config = actor_config_new();
    ck_assert_int_eq(actor_new(&other, actor_get_link(joined), config, NULL, NULL), ACTOR_OK);
    ck_assert_int_eq(actor_leave(other), ACTOR_EINVAL);
    actor_free(other);
    actor_config_free(config);
    ck_assert_int_eq(actor_leave(joined), ACTOR_OK);
}
