// SPDX-License-Identifier: MIT
// Tests how the agent runs child processes, and the hooks that a user attaches to events: what a
// child inherits, how it is ended, and that hooks run in order and miss no event.
//
// The children are real shell commands. They write to a temporary file, whose path is in $OUT.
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

enum { CHANGES = 1000, OUTPUT_MAX = 32 * 1024 };

static uv_loop_t loop;
static char path[32]; // the file $OUT
static struct child_result result;
static int result_count;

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

static const char *read_output(void)
{
    static char text[OUTPUT_MAX];
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    fclose(file);
    return text;
}

// --- A single child process ----------------------------------------------------------------------

static void on_ended(void *context, const struct child_result *ended)
{
    (void)context;
    result = *ended;
    result_count++;
}

static struct child *start(const char *command, const char *input, int64_t timeout_ms)
{
    struct child *child = NULL;
    char *const words[] = {"/bin/sh", "-c", (char *)command, NULL};
    const struct child_options options = {.words = words,
                                          .environment = environ,
                                          .input = input,
                                          .timeout_ms = timeout_ms,
                                          .grace_ms = 100};
    ck_assert_int_eq(child_start(&child, &loop, &options, on_ended, NULL), 0);
    return child;
}

// Runs a command to its end. Returns the description of how it ended.
static const char *run(const char *command, const char *input, int64_t timeout_ms)
{
    static struct child_text text;
    int before = result_count;
    start(command, input, timeout_ms);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(result_count, before + 1);
    text = child_text(&result);
    return text.text;
}

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 60);
CASE("programs");

TEST(result_describes_an_exit_a_signal_or_a_failed_start)
{
    char *const words[] = {"/nowhere/x", NULL};
    const struct child_options options = {
        .words = words, .environment = environ, .timeout_ms = 5000};
    struct child *child;
    ck_assert_str_eq(run("exit 3", NULL, 20000), "exited with status 3");
    ck_assert_str_eq(run("kill -9 $$", NULL, 20000), "was killed by signal 9 (Killed)");
    ck_assert_int_eq(child_start(&child, &loop, &options, on_ended, NULL), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(child_text(&result).text, "cannot be run: No such file or directory");
}

// The input is longer than a pipe's buffer. The child can read it twice, once through /dev/stdin.
TEST(child_gets_a_long_input_as_one_line_on_stdin)
{
    char *line = malloc(200001);
    memset(line, 'x', 200000);
    line[200000] = '\0';
    run("cat /dev/stdin >/dev/null; wc -lc <&0 >$OUT", line, 20000);
    ck_assert_int_eq(strtol(read_output(), NULL, 10), 1);
    ck_assert_ptr_nonnull(strstr(read_output(), " 200001"));
    ck_assert_str_eq(run("read x", NULL, 20000), "exited with status 1"); // stdin is empty
    free(line);
}

TEST(child_inherits_no_extra_descriptor_and_no_ignored_signal)
{
    int fd = open("/dev/null", O_RDONLY); // without O_CLOEXEC, as a library might open it
    signal(SIGPIPE, SIG_IGN);
    run("ls /proc/self/fd | wc -l >$OUT; grep SigIgn /proc/self/status >>$OUT", NULL, 20000);
    ck_assert_int_eq(strtol(read_output(), NULL, 10), 4); // the standard three, and ls's own
    const char *ignored = strstr(read_output(), "SigIgn:\t");
    ck_assert_ptr_nonnull(ignored);
    // The mask leaves out the signals 32 and 33. The C library reserves them, and they are ignored
    // under make.
    ck_assert_uint_eq(strtoull(ignored + strlen("SigIgn:\t"), NULL, 16) & 0x7fffffff, 0);
    close(fd);
}

// A timeout must also end the processes that the child has started, even if they ignore SIGTERM.
// Any survivor would keep the test's FIFO open.
static const char *const stubborn[] = {
    "sleep 1000 & sleep 1000",
    "(trap '' TERM; for i in $(seq 30000); do sleep 0.01; done) & sleep 1000",
    "trap '' TERM; for i in $(seq 30000); do sleep 0.01; done",
};

TEST(timeout_ends_the_whole_process_group, .loops = sizeof stubborn / sizeof *stubborn)
{
    char fifo[64], command[200], byte;
    snprintf(fifo, sizeof fifo, "%s.fifo", path);
    snprintf(command, sizeof command, "exec 3>%s; %s", fifo, stubborn[_i]);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    int fd = open(fifo, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ck_assert_str_eq(run(command, NULL, 100), "timed out and was terminated");
    fcntl(fd, F_SETFL, 0); // the read now blocks while any process has the FIFO open
    ck_assert_int_eq(read(fd, &byte, 1), 0);
    close(fd);
    unlink(fifo);
}

TEST(child_kill_suppresses_the_result_callback)
{
    int before = result_count;
    child_kill(start("sleep 1000", NULL, 20000));
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(result_count, before);
}

// --- Hooks ---------------------------------------------------------------------------------------

static struct hook hooks[2];
static struct group_settings settings = {.name = "g", .hooks = hooks};

static struct hook_exec *new_hooks(const char *first, const char *second)
{
    const char *const texts[] = {first, second};
    for (int i = 0; i < 2; i++) {
        ck_assert_ptr_null(hook_spec_parse(texts[i], &hooks[i]));
    }
    settings.hook_count = 2;
    return hook_exec_new(&loop, &settings, 0);
}

static void free_hooks(struct hook_exec *programs)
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

TEST(hooks_run_for_a_thousand_role_changes_in_order)
{
    struct hook_exec *programs =
        new_hooks("tag,untag=echo $ACTOR_EVENT $ACTOR_SLOT >>$OUT", "steady=echo never >>$OUT");
    char *expected = malloc(OUTPUT_MAX);
    for (int i = 0, used = 0; i < CHANGES; i++) {
        used += snprintf(expected + used, (size_t)(OUTPUT_MAX - used), "%s %d\n",
                         i % 2 == 0 ? "tag" : "untag", i);
    }
    change_roles(programs);
#ifdef __GLIBC__ // musl has no heap statistics
    size_t bytes_with_full_queue = mallinfo2().uordblks;
#endif
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(read_output(), expected);
    change_roles(programs);
    // The heap must not have grown. The allowance covers the environment of one running hook, but
    // not a leak of a thousand events.
#ifdef __GLIBC__
    ck_assert_uint_le(mallinfo2().uordblks, bytes_with_full_queue + 16 * (size_t)CHANGES);
#endif
    hook_exec_begin_shutdown(programs, 1000);
    uv_run(&loop, UV_RUN_DEFAULT);
    free(expected);
    free_hooks(programs);
}

TEST(hooks_run_one_at_a_time_and_continue_after_a_failure)
{
    struct hook_exec *programs =
        new_hooks("*=echo a >>$OUT; sleep 0.02; echo b >>$OUT; false", "tag=echo c >>$OUT");
    hook_exec_enqueue(programs, ACTOR_EVENT_TAG, "{}", false);
    hook_exec_enqueue(programs, ACTOR_EVENT_JOIN, "{}", false);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(read_output(), "a\nb\nc\na\nb\n");
    free_hooks(programs);
}

static void restore_descriptor_limit(uv_timer_t *timer)
{
    setrlimit(RLIMIT_NOFILE, timer->data);
    uv_close((uv_handle_t *)timer, NULL);
}

TEST(event_waits_until_file_descriptors_are_available)
{
    struct hook_exec *programs = new_hooks("tag=echo a >>$OUT", "tag=echo b >>$OUT");
    struct rlimit limit, none;
    uv_timer_t timer;
    getrlimit(RLIMIT_NOFILE, &limit);
    none = (struct rlimit){0, limit.rlim_max};
    setrlimit(RLIMIT_NOFILE, &none);
    hook_exec_enqueue(programs, ACTOR_EVENT_TAG, "{}", false);
    ck_assert(hook_exec_is_busy(programs));
    uv_timer_init(&loop, &timer);
    timer.data = &limit;
    uv_timer_start(&timer, restore_descriptor_limit, 10, 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_str_eq(read_output(), "a\nb\n");
    free_hooks(programs);
}

static const struct {
    const char *hook, *host; // NULL: a command, or a complete URL
} words[] = {
    {"alert=ntfy.sh/SECRET?tpl=1&m={{.text}}", "ntfy.sh"},
    {"alert= ntfy/SECRET?tpl=1&", "ntfy"},
    {"alert=[::1]:80?key=SECRET&a=1", "[::1]:80"},
    {"alert=me:SECRET@ntfy.sh/a?b=1&c=2", "...@ntfy.sh"},
#ifdef HAVE_CURL
    {"alert=https://ntfy.sh/SECRET?tpl=1&m={{.text}}", NULL},
#endif
    {"alert=ntfy.sh/SECRET?tpl=1", "ntfy.sh"},
    {"alert=ntfy.sh/SECRET \n", "ntfy.sh"},
    {"alert=ntfy.sh/key=SECRET==", "ntfy.sh"},
    {"alert=[2001:db8::1]/SECRET", "[2001:db8::1]"},
    {"alert=localhost/SECRET", "localhost"},
    {"alert=https//ntfy/SECRET", "https"},
    {"alert=bin/later", NULL},
    {"alert=A=b.c/d", NULL},
    {"alert=hooks.d/$ACTOR_EVENT", NULL},
    {"alert=hooks.d/note>>notes", NULL},
    {"alert=hooks.d/*.sh", NULL},
    {"alert=hooks.d/page-[12]", NULL},
    {"alert=hooks.d/page-?", NULL},
    {"alert=curl ntfy.sh/SECRET?tpl=1&m=2", NULL},
    {"alert=hooks.d/page-?.sh&&hooks.d/second", NULL},
    {"alert=hooks.d/later&wait", NULL},
    {"alert=./page-?.sh&&A=1", NULL},
    {"alert=hooks.d/page;A=$?&&B=1", NULL},
};

TEST(url_without_scheme_is_told_from_a_command, .loops = sizeof words / sizeof *words)
{
    struct hook hook;
    ck_assert_ptr_null(hook_spec_parse(words[_i].hook, &hook));
    ck_assert_int_eq(hook_action_is_bare_url(&hook.task), words[_i].host != NULL);
    if (words[_i].host != NULL) {
        const struct printable name = hook_receiver_name(&hook.task);
        ck_assert_str_eq(name.text, words[_i].host);
    }
    hook_action_free(&hook.task);
}
