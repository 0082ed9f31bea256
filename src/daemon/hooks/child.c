// SPDX-License-Identifier: MIT
#include "child.h"

#include "base/os/thread.h"
#include "daemon/base/descriptors.h"
#include "daemon/base/proxy_variables.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

enum { POLL_MS = 20 }; // interval for polling the process group after SIGTERM

struct child {
    LIST_ENTRY(child) entry;
    uv_signal_t signal;
    uv_timer_t timer;
    int open_handles;
    pid_t pid;    // also the ID of the process group
    int error_fd; // delivers the errno of a failed exec
    uint64_t kill_at_ms;
    int64_t grace_ms;
    bool has_timed_out, is_killed, has_ended;
    int status;
    child_ended_fn *ended;
    void *context;
};

static LIST_HEAD(child_list, child) children = LIST_HEAD_INITIALIZER(children);

// --- In the child process ------------------------------------------------------------------------

// Signals stay blocked until their handlers are reset, because libuv's handlers would write to the
// parent loop's pipe. Only the standard descriptors survive the exec: an inherited connection would
// make a dead agent look alive to the broker.
static _Noreturn void exec_child(const struct child_options *options, int input_fd, int error_fd,
                                 pid_t parent)
{
    sigset_t none;
    for (int number = 1; number < NSIG; number++) {
        signal(number, SIG_DFL); // fails for SIGKILL and a few others
    }
    setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    dup2(input_fd, STDIN_FILENO);
    if (options->is_silent) {
        dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    }
    dup2(STDERR_FILENO, STDOUT_FILENO);
    descriptors_close_on_exec();
    descriptors_restore();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (getppid() == parent) {
        execvpe(options->program != NULL ? options->program : options->words[0], options->words,
                options->environment);
    }
    int error = errno;
    ssize_t written = write(error_fd, &error, sizeof error);
    _exit(written > 0 ? 127 : 126);
}

// --- Exit ----------------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    struct child *child = handle->data;
    if (--child->open_handles == 0) {
        free(child);
    }
}

static void close_child(struct child *child)
{
    LIST_REMOVE(child, entry);
    close(child->error_fd);
    uv_close((uv_handle_t *)&child->signal, on_closed);
    uv_close((uv_handle_t *)&child->timer, on_closed);
}

static struct child_result result_of(const struct child *child)
{
    int error;
    if (read(child->error_fd, &error, sizeof error) == sizeof error) {
        return (struct child_result){CHILD_NOT_RUN, error};
    }
    if (child->has_timed_out) {
        return (struct child_result){CHILD_TIMED_OUT, 0};
    }
    return WIFSIGNALED(child->status)
               ? (struct child_result){CHILD_KILLED, WTERMSIG(child->status)}
               : (struct child_result){CHILD_EXITED, WEXITSTATUS(child->status)};
}

// A child that timed out is finished only when its whole process group is gone or has been killed.
static void finish_if_done(struct child *child)
{
    bool is_group_gone = !child->has_timed_out || child->is_killed || kill(-child->pid, 0) != 0;
    if (child->has_ended && is_group_gone) {
        struct child_result result = result_of(child);
        close_child(child);
        child->ended(child->context, &result);
    }
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct child *child = handle->data;
    (void)number;
    if (!child->has_ended && waitpid(child->pid, &child->status, WNOHANG) == child->pid) {
        child->has_ended = true;
    }
    finish_if_done(child);
}

// Stores the exit status of programs from child_start() in their struct child. on_signal() then
// finds the status there and reports it.
void child_reap_all(void)
{
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        for (struct child *child = LIST_FIRST(&children); child != NULL;
             child = LIST_NEXT(child, entry)) {
            if (child->pid == pid && !child->has_ended) {
                child->status = status;
                child->has_ended = true;
            }
        }
    }
}

// --- Timeout -------------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer)
{
    struct child *child = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    if (!child->has_timed_out) {
        child->has_timed_out = true;
        child->kill_at_ms = now_ms + (uint64_t)child->grace_ms;
        kill(-child->pid, SIGTERM);
        uv_timer_start(timer, on_timer, POLL_MS, POLL_MS);
    } else if (now_ms >= child->kill_at_ms && !child->is_killed) {
        child->is_killed = true;
        kill(-child->pid, SIGKILL);
    }
    finish_if_done(child);
}

void child_limit(struct child *child, int64_t timeout_ms, int64_t grace_ms)
{
    uint64_t left_ms = uv_timer_get_due_in(&child->timer);
    child->grace_ms = grace_ms;
    if (!child->has_timed_out && (uint64_t)timeout_ms < left_ms) {
        uv_update_time(child->timer.loop);
        uv_timer_start(&child->timer, on_timer, (uint64_t)timeout_ms, 0);
    }
}

void child_kill(struct child *child)
{
    if (child != NULL) {
        kill(-child->pid, SIGKILL);
        waitpid(child->pid, &child->status, WNOHANG);
        close_child(child);
    }
}

// --- Start ---------------------------------------------------------------------------------------

// Returns a descriptor for the child's standard input: /dev/null, or a memfd that contains `line`.
// Unlike a pipe, a memfd takes a line of any length without blocking. The child can also open the
// memfd as /dev/stdin.
static int make_input(const char *line)
{
    int fd =
        line != NULL ? memfd_create("event", MFD_CLOEXEC) : open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd >= 0 && line != NULL && (dprintf(fd, "%s\n", line) < 0 || lseek(fd, 0, SEEK_SET) != 0)) {
        close(fd);
        return -1;
    }
    return fd;
}

static pid_t fork_program(const struct child_options *options, int input_fd, int error_fd)
{
    sigset_t before;
    pid_t parent = getpid();
    struct child_options completed = *options;
    char **environment = proxy_variables_add_to(options->environment);
    if (environment == NULL) {
        return -1;
    }
    completed.environment = environment;
    thread_block_signals(&before);
    pid_t pid = fork();
    if (pid == 0) {
        exec_child(&completed, input_fd, error_fd, parent);
    }
    int error = errno;
    free(environment);
    thread_restore_signals(&before);
    if (pid > 0) {
        setpgid(pid, pid); // the child does the same, since either may run first
    }
    errno = error;
    return pid;
}

static int start(struct child *child, const struct child_options *options)
{
    int failure[2] = {-1, -1};
    int input_fd = options->input_fd != 0 ? fcntl(options->input_fd, F_DUPFD_CLOEXEC, 0)
                                          : make_input(options->input);
    if (input_fd >= 0 && pipe2(failure, O_CLOEXEC | O_NONBLOCK) == 0) {
        child->pid = fork_program(options, input_fd, failure[1]);
    }
    int error = errno;
    if (input_fd >= 0) {
        close(input_fd);
    }
    if (failure[1] >= 0) {
        close(failure[1]);
    }
    child->error_fd = failure[0];
    return child->pid > 0 ? 0 : -error;
}

static struct child *new_child(uv_loop_t *loop, pid_t pid, child_ended_fn *ended, void *context)
{
    struct child *child = malloc(sizeof *child);
    if (child == NULL) {
        return NULL;
    }
    *child = (struct child){.open_handles = 2, .pid = pid, .error_fd = -1};
    LIST_INSERT_HEAD(&children, child, entry);
    child->ended = ended;
    child->context = context;
    uv_signal_init(loop, &child->signal);
    uv_timer_init(loop, &child->timer);
    child->signal.data = child->timer.data = child;
    return child;
}

bool child_adopt(struct child **result, uv_loop_t *loop, pid_t pid, child_ended_fn *ended,
                 void *context)
{
    *result = new_child(loop, pid, ended, context);
    if (*result == NULL || uv_signal_start(&(*result)->signal, on_signal, SIGCHLD) != 0) {
        return false;
    }
    raise(SIGCHLD); // the child may have ended already
    return true;
}

int child_start(struct child **result, uv_loop_t *loop, const struct child_options *options,
                child_ended_fn *ended, void *context)
{
    struct child *child = new_child(loop, -1, ended, context);
    if (child == NULL) {
        return -ENOMEM;
    }
    child->grace_ms = options->grace_ms;
    int error = uv_signal_start(&child->signal, on_signal, SIGCHLD);
    error = error == 0 ? start(child, options) : error;
    if (error != 0) {
        close_child(child);
        return error;
    }
    uv_update_time(loop);
    uv_timer_start(&child->timer, on_timer, (uint64_t)options->timeout_ms, 0);
    *result = child;
    return 0;
}

struct child_text child_text(const struct child_result *result)
{
    struct child_text text;
    switch (result->end) {
    case CHILD_EXITED:
        snprintf(text.text, sizeof text.text, "exited with status %d", result->number);
        break;
    case CHILD_KILLED:
        snprintf(text.text, sizeof text.text, "was killed by signal %d (%s)", result->number,
                 strsignal(result->number));
        break;
    case CHILD_TIMED_OUT:
        snprintf(text.text, sizeof text.text, "timed out and was terminated");
        break;
    case CHILD_NOT_RUN:
        snprintf(text.text, sizeof text.text, "cannot be run: %s", strerror(result->number));
        break;
    }
    return text;
}
