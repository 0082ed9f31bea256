// SPDX-License-Identifier: MIT
// Programs beside the agent, which are really run here: how they begin, how they are ended, and
// that those for events are run in order, and none is lost.
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "daemon/base/log.h"
#include "daemon/hooks/child.h"
#include "daemon/hooks/hook_exec.h"
#include "harness/test.h"

enum { CHANGES = 1000, SHOWN = 32 * 1024 };

static uv_loop_t loop;
static char path[32]; // what programs write
static struct child_result result;
static int results;

static void setup(void)
{
    log_open();
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    snprintf(path, sizeof path, "/tmp/actord-test-XXXXXX");
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    close(fd);
    setenv("OUT", path, 1);
}

static void teardown(void)
{
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    unlink(path);
    log_flush();
}

static const char *written(void)
{
    static char text[SHOWN];
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    fclose(file);
    return text;
}

// --- One -----------------------------------------------------------------------------------------

static void on_ended(void *context, const struct child_result *ended)
{
    (void)context;
    result = *ended;
    results++;
}

static struct child *start(const char *command, const char *input, int64_t timeout_ms)
{
    struct child *child = NULL;
    char *const words[] = {"/bin/sh", "-c", (char *)command, NULL};
    const struct child_options plan = {.words = words,
                                       .environment = environ,
                                       .input = input,
                                       .timeout_ms = timeout_ms,
                                       .grace_ms = 100};
    ck_assert_int_eq(child_start(&child, &loop, &plan, on_ended, NULL), 0);
    return child;
}

// Runs a command to its end. Returns how that is told.
static const char *run(const char *command, const char *input, int64_t timeout_ms)
{
    static struct child_text text;
    int before = results;
    start(command, input, timeout_ms);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(results, before + 1);
    text = child_text(&result);
    return text.text;
}

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 60);
CASE("programs");

TEST(its_end_is_told)
{
    char *const words[] = {"/nowhere/x", NULL};
    const struct child_options plan = {.words = words, .environment = environ, .timeout_ms = 5000};
    struct child *child;
    ck_assert_str_eq(run("exit 3", NULL, 20000), "exited with status 3");
    ck_assert_str_eq(run("kill -9 $$", NULL, 20000), "was killed by signal 9 (Killed)");
    ck_assert_int_eq(child_start(&child, &loop, &plan, on_ended, NULL), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(child_text(&result).text, "cannot be run: No such file or directory");
}

// It may be read again, from /dev/stdin too, and what is written is not waited for.
TEST(its_input_is_a_line_of_any_length)
{
    char *line = malloc(200001);
    memset(line, 'x', 200000);
    line[200000] = '\0';
    run("cat /dev/stdin >/dev/null; wc -lc <&0 >$OUT", line, 20000);
    ck_assert_int_eq(strtol(written(), NULL, 10), 1);
    ck_assert_ptr_nonnull(strstr(written(), " 200001"));
    ck_assert_str_eq(run("read x", NULL, 20000), "exited with status 1"); // there is none
    free(line);
}

TEST(it_has_no_descriptor_and_no_signal_of_ours)
{
    int fd = open("/dev/null", O_RDONLY); // as a library might
    signal(SIGPIPE, SIG_IGN);
    run("ls /proc/self/fd | wc -l >$OUT; grep SigIgn /proc/self/status >>$OUT", NULL, 20000);
    ck_assert_int_eq(strtol(written(), NULL, 10), 4); // three, and that of ls
    const char *ignored = strstr(written(), "SigIgn:\t");
    ck_assert_ptr_nonnull(ignored);
    // But for 32 and 33, which the C library keeps for itself: make has them ignored.
    ck_assert_uint_eq(strtoull(ignored + strlen("SigIgn:\t"), NULL, 16) & 0x7fffffff, 0);
    close(fd);
}

// Ends what it has started too, whether or not that obeys. What stays alive would hold the pipe.
static const char *const stubborn[] = {
    "sleep 1000 & sleep 1000",
    "(trap '' TERM; for i in $(seq 30000); do sleep 0.01; done) & sleep 1000",
    "trap '' TERM; for i in $(seq 30000); do sleep 0.01; done",
};

TEST(its_group_is_ended_when_its_time_is_over, .loops = sizeof stubborn / sizeof *stubborn)
{
    char fifo[64], command[200], byte;
    snprintf(fifo, sizeof fifo, "%s.fifo", path);
    snprintf(command, sizeof command, "exec 3>%s; %s", fifo, stubborn[_i]);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    int fd = open(fifo, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ck_assert_str_eq(run(command, NULL, 100), "timed out and was terminated");
    fcntl(fd, F_SETFL, 0); // waits while anybody has it open
    ck_assert_int_eq(read(fd, &byte, 1), 0);
    close(fd);
    unlink(fifo);
}

TEST(one_that_is_killed_is_not_heard_of)
{
    int before = results;
    child_kill(start("sleep 1000", NULL, 20000));
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(results, before);
}

// --- Those for events ----------------------------------------------------------------------------

static struct hook hooks[2];
static struct group_settings settings = {.name = "g", .hooks = hooks};

static struct hook_exec *make(const char *first, const char *second)
{
    const char *const texts[] = {first, second};
    for (int i = 0; i < 2; i++) {
        ck_assert_ptr_null(hook_spec_parse(texts[i], &hooks[i]));
    }
    settings.hook_count = 2;
    return hook_exec_new(&loop, &settings, 0);
}

static void end(struct hook_exec *programs)
{
    ck_assert(!hook_exec_is_busy(programs));
    hook_exec_free(programs);
    hook_action_free(&hooks[0].task);
    hook_action_free(&hooks[1].task);
}

static void change_roles(struct hook_exec *programs)
{
    for (int i = 0; i < CHANGES; i++) {
        enum actor_event_type type = i % 2 == 0 ? ACTOR_EVENT_TAG : ACTOR_EVENT_UNTAG;
        char json[80];
        snprintf(json, sizeof json, "{\"event\": \"%s\", \"slot\": %d}", actor_event_name(type), i);
        hook_exec_enqueue(programs, type, json, false);
    }
}

TEST(a_thousand_role_changes_are_told_in_order_and_none_is_lost)
{
    struct hook_exec *programs =
        make("tag,untag=echo $ACTOR_EVENT $ACTOR_SLOT >>$OUT", "steady=echo never >>$OUT");
    char *expected = malloc(SHOWN);
    for (int i = 0, used = 0; i < CHANGES; i++) {
        used += snprintf(expected + used, (size_t)(SHOWN - used), "%s %d\n",
                         i % 2 == 0 ? "tag" : "untag", i);
    }
    change_roles(programs);
#ifdef __GLIBC__ // musl has no heap statistics
    size_t most = mallinfo2().uordblks;
#endif
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(written(), expected);
    change_roles(programs);
    // One may have begun, with a copy of the environment. A thousand that are kept take more.
#ifdef __GLIBC__
    ck_assert_uint_le(mallinfo2().uordblks, most + 16 * (size_t)CHANGES);
#endif
    hook_exec_begin_shutdown(programs, 1000);
    uv_run(&loop, UV_RUN_DEFAULT);
    free(expected);
    end(programs);
}

TEST(one_runs_at_a_time_and_one_that_fails_holds_up_nobody)
{
    struct hook_exec *programs =
        make("*=echo a >>$OUT; sleep 0.02; echo b >>$OUT; false", "tag=echo c >>$OUT");
    hook_exec_enqueue(programs, ACTOR_EVENT_TAG, "{}", false);
    hook_exec_enqueue(programs, ACTOR_EVENT_JOIN, "{}", false);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(written(), "a\nb\nc\na\nb\n");
    end(programs);
}

static void on_timer(uv_timer_t *timer)
{
    setrlimit(RLIMIT_NOFILE, timer->data);
    uv_close((uv_handle_t *)timer, NULL);
}

TEST(an_event_waits_while_the_system_lacks_something)
{
    struct hook_exec *programs = make("tag=echo a >>$OUT", "tag=echo b >>$OUT");
    struct rlimit limit, none;
    uv_timer_t timer;
    getrlimit(RLIMIT_NOFILE, &limit);
    none = (struct rlimit){0, limit.rlim_max};
    setrlimit(RLIMIT_NOFILE, &none);
    hook_exec_enqueue(programs, ACTOR_EVENT_TAG, "{}", false);
    ck_assert(hook_exec_is_busy(programs));
    uv_timer_init(&loop, &timer);
    timer.data = &limit;
    uv_timer_start(&timer, on_timer, 10, 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(written(), "a\nb\n");
    end(programs);
}
