// SPDX-License-Identifier: MIT
// The memory limit that the log sets: it overrides each member's own, travels in snapshots, and
// admits locks and overwrites. Before it, the rules of release 0.2.0 hold.

#include "harness/test.h"
#include "objects_host.h"

#include <stdlib.h>
#include <string.h>

static struct host host;

static void set_limit(size_t bytes)
{
    uint8_t command[16];
    host_apply(&host, command, objects_command_limit(command, sizeof command, bytes));
}

// Leaves less room than any of the tested calls needs.
static void set_up(void)
{
    host = (struct host){.bytes_max = 20000};
    host_begin(&host);
    host_open(&host, "gw-01");
    host_run(&host, (const struct host_step[]){
                        {"dict/d", "set-many", "[{\"a\": \"one\", \"b\": \"two\"}]", "done"},
                        {"list/l", "push", "[\"one\", \"two\"]", "done 2"},
                        {"set/s", "add", "[\"one\", \"two\"]", "done 2"},
                        {"lock/held", "take", "[]", "done"},
                        {0},
                    });
    while (strcmp(host_call(&host, "list/fill", "push", "[1]"), "full") != 0) {
    }
}

static void tear_down(void)
{
    host_end(&host);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 30);
CASE("objects_limit");

static const struct host_step overwrites[] = {
    {"dict/d", "set", "[\"a\", \"uno\"]", "done"},
    {"dict/d", "set-if", "[\"a\", \"uno\", \"ein\"]", "done"},
    {"dict/d", "set-many", "[{\"a\": \"1\", \"b\": \"three\"}]", "done"},
    {"dict/d", "put-all", "[{\"x\": \"one\", \"y\": \"two\"}]", "done"},
    {"list/l", "set", "[0, \"uno\"]", "done"},
    {"list/l", "put-all", "[[\"abc\", \"def\"]]", "done 2"},
    {"set/s", "add", "[\"one\"]", "exists 0"},
    {"set/s", "put-all", "[[\"abc\", \"def\"]]", "done 2"},
    {"lock/new", "take", "[]", "done"},
    {0},
};

TEST(a_log_without_a_limit_gives_the_results_of_0_2_0)
{
    for (const struct host_step *step = overwrites; step->object != NULL; step++) {
        bool is_refused_earlier = strcmp(step->operation, "set-if") == 0;
        const char *answer = host_call(&host, step->object, step->operation, step->arguments);
        ck_assert_msg(is_refused_earlier || strcmp(answer, "full") == 0, "%s %s: %s", step->object,
                      step->operation, answer);
    }
    ck_assert_uint_eq(objects_limit(host.objects), 0);
}

// The second run has a limit below the memory in use.
TEST(locks_and_overwrites_work_at_the_limit, .loops = 2)
{
    set_limit(_i == 0 ? 20000 : 1);
    host_run(&host, overwrites);
    host_open(&host, "gw-02");
    ck_assert_str_eq(host_call(&host, "lock/held", "take", "[]"), "held \"gw-01\"");
}

TEST(nothing_grows_at_the_limit)
{
    set_limit(1);
    host_run(&host, (const struct host_step[]){
                        {"dict/d", "set", "[\"a\", \"four\"]", "full"},
                        {"dict/d", "set", "[\"a\", \"uno\", {\"ttl\": 5}]", "full"},
                        {"dict/d", "set", "[\"c\", 1]", "full"},
                        {"dict/d", "set-many", "[{\"a\": 1, \"c\": 1}]", "full"},
                        {"dict/d", "put-all", "[{\"x\": \"one\", \"y\": \"four\"}]", "full"},
                        {"list/l", "set", "[0, \"four\"]", "full"},
                        {"list/l", "put-all", "[[\"abc\", \"four\"]]", "full"},
                        {"set/s", "add", "[\"one\", \"six\"]", "full"},
                        {"set/s", "put-all", "[[\"abc\", \"four\"]]", "full"},
                        {"counter/c", "add", "[1]", "full"},
                        {0},
                    });
}

TEST(the_limit_is_raised_by_the_log_and_kept_by_a_snapshot)
{
    size_t len;
    set_limit(40000);
    set_limit(0);
    set_limit(OBJECTS_LIMIT_MAX + 1);
    ck_assert_str_eq(host_call(&host, "counter/c", "add", "[1]"), "done 1");
    objects_save_begin(host.objects);
    uint8_t *saved = host_save(host.objects, 100, &len);
    struct objects *other = host_another(&host);
    objects_set_default_limit(other, 1);
    ck_assert(host_load(other, saved, len, 100));
    ck_assert_uint_eq(objects_limit(other), 40000);
    ck_assert(!host_load(other, saved, len - 1, 100));
    ck_assert_uint_eq(objects_limit(other), 0);
    objects_free(other);
    free(saved);
}
