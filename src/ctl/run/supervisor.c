// SPDX-License-Identifier: MIT
// Implements the supervisor process, and the functions with which its parent (the runner) sends it
// directives and reads its reports.
#include "supervisor.h"

#include "base/os/subprocess.h"
#include "base/os/timer.h"
#include "orphan.h"
#include "process_tree.h"
#include "service_manager.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SURVIVAL_NS = 500 * NS_PER_MS }; // warn if a process survives SIGKILL this long
enum { ACKNOWLEDGE_MS = 1000 }; // a runner that ignores REPORT_ENDED this long counts as frozen
enum { MANAGER_WAIT_NS = 50 * NS_PER_MS }; // systemd signals a unit's processes within this time

#define SUPERVISOR_NAME "actorctl-watch"

struct watch {
    const struct task *task;
    const struct cgroup *cgroup;
    struct container_run *container; // may be NULL
    sigset_t signals;                // the signal mask that the command inherits
    // The socket to the parent process, a signalfd for SIGCHLD and SIGTERM, and a timerfd for the
    // deadline.
    int runner, signal_fd, timer_fd;
    int tether[2]; // see open_tether()
    int held;      // agent connection, kept open while the command runs; or -1
    // Since the agent connection or the runner was lost, no directive extends the deadline beyond
    // this.
    int64_t limit_ns;
    bool has_runner;
    bool is_busy;           // true from DIRECTIVE_START until REPORT_ENDED is sent
    struct directive start; // last start directive; `kind` is DIRECTIVE_NONE once run or cancelled
    pid_t pid;              // the command's pid; 0: the command has exited
    struct deadline deadline;
    bool has_manager_signal; // systemd has sent SIGTERM since the command's start
    int64_t term_due_ns;     // a stop waits for that signal until then; 0: it has not had to
    int64_t killed_ns;       // the time of the first SIGKILL; 0: none yet
    bool has_warned;
    bool is_overdue; // the command was stopped because its deadline passed
    struct report report;
};

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

static void send_report(const struct watch *watch, struct report report)
{
    send(watch->runner, &report, sizeof report, MSG_NOSIGNAL);
}

// --- Starting ------------------------------------------------------------------------------------

static void set_number(const char *name, int64_t number)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, number);
    setenv(name, text, 1);
}

static void set_environment(const struct watch *watch)
{
    char until[40];
    snprintf(until, sizeof until, "%.3f", (double)watch->deadline.until_ns / 1e9);
    setenv("ACTOR_UNTIL", until, 1);
    set_number("ACTOR_SLOT", watch->start.slot);
    set_number("ACTOR_VIEW", watch->start.view);
    if (watch->start.fence != 0) {
        set_number("ACTOR_TERM", watch->start.fence);
    }
    if (watch->start.epoch != 0) {
        set_number("ACTOR_EPOCH", watch->start.epoch);
    }
}

// Opens a socket pair that only the supervisor holds. When that dies, the kernel closes one end,
// and the other sends SIGKILL to its owner. Both are armed, because either may be closed first.
static bool open_tether(int ends[2])
{
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETSIG, SIGKILL);
        fcntl(ends[i], F_SETFL, O_ASYNC);
    }
    return true;
}

// Makes the caller's process group the owner of the tether.
static void attach_to_tether(const int ends[2])
{
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETOWN, -getpid());
        close(ends[i]);
    }
}

// Runs the task in the forked child. The child itself sends its pid to the main actorctl process,
// which can then kill it even if the supervisor freezes right after fork().
static _Noreturn void become_command(const struct watch *watch, pid_t supervisor)
{
    setsid();
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    attach_to_tether(watch->tether);
    if (watch->container == NULL) { // the kill of a cgroup would not spare Podman's monitor
        cgroup_enter(watch->cgroup);
    }
    set_environment(watch);
    if (getppid() != supervisor || clock_boottime_ns() >= deadline_term_ns(&watch->deadline)) {
        _exit(SUBPROCESS_NOT_STARTED);
    }
    send_report(watch, (struct report){.kind = REPORT_STARTED, .pid = getpid()});
    close(watch->runner);
    if (watch->task->input != NULL) {
        command_input_prepare(watch->task->input);
    }
    sigprocmask(SIG_SETMASK, &watch->signals, NULL);
    if (watch->container != NULL) {
        _exit(container_run_execute(watch->container));
    }
    _exit(watch->task->run(watch->task->context));
}

static void start_command(struct watch *watch)
{
    pid_t self = getpid();
    watch->has_manager_signal = false;
    watch->pid = fork();
    if (watch->pid == 0) {
        become_command(watch, self);
    }
    if (watch->pid < 0) {
        dprintf(STDERR_FILENO, "actorctl: cannot start the command: %s\n", strerror(errno));
        watch->pid = 0;
        send_report(watch, (struct report){.kind = REPORT_STARTED});
    }
    watch->start.kind = DIRECTIVE_NONE;
}

// --- Stopping ------------------------------------------------------------------------------------

// Many programs abort at a second SIGTERM, so none goes to the cgroup that systemd has signalled.
static void send_term(const struct watch *watch)
{
    // A container's client passes the signal on.
    bool is_relayed = watch->task->stops_descendants || watch->container != NULL;
    if (is_relayed && watch->pid != 0) {
        if (!watch->has_manager_signal || !cgroup_subtree_has(watch->pid)) {
            kill(watch->pid, SIGTERM);
        }
    } else if (watch->has_manager_signal) {
        process_tree_signal_except(cgroup_subtree_has, SIGTERM);
    } else {
        process_tree_signal(getpid(), watch->pid, SIGTERM);
    }
}

static void terminate(struct watch *watch)
{
    watch->start.kind = DIRECTIVE_NONE;
    if (watch->deadline.term_sent_ns != 0) {
        return;
    }
    watch->deadline.term_sent_ns = clock_boottime_ns();
    watch->report.was_terminated |= watch->pid != 0;
    send_term(watch);
    process_tree_signal(getpid(), watch->pid,
                        SIGCONT); // wake stopped processes, so that they act on SIGTERM
}

// The cause of a stop may be systemd, which signals the unit's processes one after another, and has
// yet to reach this one. If the deadline leaves room, await_manager() sends SIGTERM a bit later.
static void terminate_soon(struct watch *watch)
{
    if (watch->term_due_ns != 0 || watch->deadline.term_sent_ns != 0) {
        return;
    }

    int64_t due_ns = clock_boottime_ns() + MANAGER_WAIT_NS;
    bool has_room = watch->limit_ns == TIMER_NEVER && due_ns < deadline_term_ns(&watch->deadline);
    if (!has_room || watch->task->stops_descendants || !service_manager_is_present()) {
        terminate(watch);
        return;
    }

    watch->start.kind = DIRECTIVE_NONE;
    watch->report.was_terminated |= watch->pid != 0;
    watch->term_due_ns = due_ns;
}

static void kill_all(struct watch *watch, int64_t now_ns)
{
    watch->report.was_terminated |= watch->pid != 0;
    cgroup_kill(watch->cgroup);
    struct survivor survivor = process_tree_signal(getpid(), watch->pid, SIGKILL);
    if (process_tree_has_only_spared(survivor) && watch->pid == 0) {
        task_clean_up(watch->task); // it cannot wait for the end of the spared processes
        return;
    }

    if (watch->killed_ns == 0) {
        const struct deadline *deadline = &watch->deadline;
        watch->killed_ns = now_ns;
        // DIRECTIVE_KILL sets the grace period to 0.
        watch->report.is_grace_over = deadline->term_sent_ns != 0 && deadline->grace_ns > 0 &&
                                      now_ns >= deadline->term_sent_ns + deadline->grace_ns;
    }
    if (!watch->has_warned && now_ns - watch->killed_ns >= SURVIVAL_NS) {
        watch->has_warned = true;
        process_tree_warn(survivor);
    }
}

// Closes this process's copy of the connection to the agent, which signals to the agent that the
// command has stopped. After a missed deadline the parent process may be frozen with its own copy
// open, so the socket is also shut down. A parent that still works just reconnects.
static void release_connection(struct watch *watch)
{
    if (watch->held < 0) {
        return;
    }
    if (watch->is_overdue && watch->start.is_registered) {
        shutdown(watch->held, SHUT_RDWR);
    }
    close(watch->held);
    watch->held = -1;
}

// The agent waits for the runner to report the command's end. If the runner is frozen, the end of
// the connection tells the agent instead.
static void report_end(struct watch *watch)
{
    bool awaits_runner = watch->start.is_registered && watch->has_runner && !watch->is_overdue;
    if (!awaits_runner) {
        release_connection(watch);
    }
    send_report(watch, watch->report);
    if (awaits_runner) {
        struct pollfd directive = {.fd = watch->runner, .events = POLLIN};
        watch->is_overdue = poll(&directive, 1, ACKNOWLEDGE_MS) == 0;
        release_connection(watch);
    }
    watch->is_overdue = false;
}

// The process that kills the container is a child, so the command's end waits for it.
static void end_container(const struct watch *watch)
{
    // The container has ended too, or is meant to stay, as after `docker run -d`.
    if (watch->report.status == 0 && !watch->report.was_terminated && !watch->has_manager_signal) {
        container_run_forget(watch->container);
        return;
    }
    container_run_kill(watch->container);
}

// Collects exited children, and reports the command's end once none is left. This process is a
// subreaper and adopts all orphans, so having no child means that no descendant remains.
static void reap(struct watch *watch)
{
    int status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        if (pid == watch->pid) {
            watch->pid = 0;
            watch->report.status = status;
            send_report(watch, (struct report){.kind = REPORT_REAPED});
            end_container(watch);
            if (watch->task->stops_descendants) {
                // Its leftovers have had no SIGTERM yet, and do not get the task's long grace.
                watch->deadline.term_sent_ns = 0;
                watch->deadline.grace_ns = MIN(watch->deadline.grace_ns, watch->deadline.gap_ns);
            }
        }
    }
    if (pid == 0 && watch->pid == 0) {
        terminate_soon(watch); // the command has exited: stop the processes that it left behind
    } else if (pid < 0) {
        watch->is_busy = false;
        task_clean_up(watch->task);
        report_end(watch);
    }
}

// --- Orders --------------------------------------------------------------------------------------

// Gives the command half a gap to stop, as role_disconnect() does, because the agent may be dead
// and another node may be taking over (rule L6).
static void limit_deadline(struct watch *watch)
{
    if (!watch->start.is_lock) {
        watch->limit_ns = MIN(watch->limit_ns, clock_boottime_ns() + watch->deadline.gap_ns / 2);
        watch->deadline.until_ns = MIN(watch->deadline.until_ns, watch->limit_ns);
    }
}

static bool is_closed_by_agent(int connection)
{
    return poll(&(struct pollfd){.fd = connection, .events = POLLRDHUP}, 1, 0) > 0;
}

// Notices the end of the agent connection without the runner, which may be suspended. A lock is
// exempt, because only the events tell whether the agent has released it.
static void check_connection(struct watch *watch)
{
    if (watch->held >= 0 && !watch->start.is_lock && is_closed_by_agent(watch->held)) {
        release_connection(watch);
        limit_deadline(watch);
    }
}

// Keeps the connection that came with a directive. An open one shows that the agent is alive.
static void replace_connection(struct watch *watch, int connection)
{
    if (watch->held >= 0) {
        close(watch->held);
    }
    watch->held = connection;
    if (!is_closed_by_agent(connection)) {
        watch->limit_ns = TIMER_NEVER;
    }
}

static void forward_hangup(const struct watch *watch)
{
    // A command that is saving its data must not be disturbed.
    if (watch->pid == 0 || watch->report.was_terminated || watch->has_manager_signal) {
        return;
    }
    // Until its exec, the child only seems to block the signal. It has yet to read its settings.
    if (process_has_name(watch->pid, SUPERVISOR_NAME)) {
        return;
    }

    if (process_handles_signal(watch->pid, SIGHUP)) {
        kill(watch->pid, SIGHUP);
    } else {
        dprintf(STDERR_FILENO, "actorctl: the command does not handle SIGHUP, so it does not get "
                               "it; if it is a script, start its program with `exec`\n");
    }
}

static void execute_directive(struct watch *watch, const struct directive *directive)
{
    if (directive->kind == DIRECTIVE_HANGUP) {
        forward_hangup(watch);
        return;
    }
    if (directive->kind == DIRECTIVE_START) {
        watch->start = *directive;
        watch->deadline = directive->deadline;
        watch->report =
            (struct report){.kind = REPORT_ENDED, .status = SUBPROCESS_NOT_STARTED << 8};
        watch->is_busy = true;
        watch->has_warned = false;
        watch->killed_ns = watch->term_due_ns = 0;
        watch->limit_ns = TIMER_NEVER;
        return;
    }
    if (directive->kind == DIRECTIVE_KILL) {
        watch->deadline.grace_ns = 0;
    } else {
        watch->deadline.until_ns = MIN(directive->deadline.until_ns, watch->limit_ns);
        watch->deadline.gap_ns = directive->deadline.gap_ns;
        watch->deadline.notice_ns = directive->deadline.notice_ns;
        // A grace that DIRECTIVE_KILL or reap() has cut stays short.
        if (watch->deadline.grace_ns != 0 && !watch->task->stops_descendants) {
            watch->deadline.grace_ns = directive->deadline.grace_ns;
        }
    }
    if (directive->kind == DIRECTIVE_RENEW || !watch->is_busy) {
        return;
    }
    if (directive->is_planned) {
        terminate_soon(watch);
    } else {
        terminate(watch);
    }
}

static ssize_t receive_directive(struct watch *watch, struct directive *directive)
{
    union control control;
    struct iovec data = {.iov_base = directive, .iov_len = sizeof *directive};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t len = recvmsg(watch->runner, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (len > 0 && CMSG_FIRSTHDR(&message) != NULL) {
        int connection = -1;
        memcpy(&connection, CMSG_DATA(&control.header), sizeof connection);
        replace_connection(watch, connection);
    }
    return len;
}

// Reads all pending directives before starting the command: a later directive may cancel the start.
static void read_directives(struct watch *watch)
{
    struct directive directive;
    ssize_t len = 0;
    while ((len = receive_directive(watch, &directive)) > 0) {
        execute_directive(watch, &directive);
    }
    if (len == 0 || errno != EAGAIN) {
        watch->has_runner = false;
        if (watch->is_busy) {
            orphan_announce();
        }
        limit_deadline(watch); // nothing reads the agent's events any more
        execute_directive(watch,
                          &(struct directive){.kind = DIRECTIVE_STOP, .deadline = watch->deadline});
    }
    if (!watch->is_busy) {
        release_connection(watch); // it came with a directive for a command that has ended since
    }
    if (watch->start.kind == DIRECTIVE_START) {
        start_command(watch);
    }
}

// --- The process ---------------------------------------------------------------------------------

static void read_signals(struct watch *watch)
{
    struct signalfd_siginfo info;
    while (read(watch->signal_fd, &info, sizeof info) > 0) {
        if (info.ssi_signo == SIGTERM && service_manager_has_pid((pid_t)info.ssi_pid)) {
            watch->has_manager_signal = true;
        }
    }
}

// Ends the wait of terminate_soon() if that is due. Returns when to call again.
static int64_t await_manager(struct watch *watch)
{
    if (watch->term_due_ns == 0 || watch->deadline.term_sent_ns != 0) {
        return TIMER_NEVER;
    }

    // The deadline may have been cut meanwhile.
    int64_t due_ns = MIN(watch->term_due_ns, deadline_term_ns(&watch->deadline));
    if (!watch->has_manager_signal && clock_boottime_ns() < due_ns) {
        return due_ns;
    }
    terminate(watch);
    return TIMER_NEVER;
}

static void enforce_deadline(struct watch *watch)
{
    int64_t wait_ns = await_manager(watch), now_ns = clock_boottime_ns(), next_ns = 0;
    enum deadline_action action = deadline_next_action(&watch->deadline, now_ns, &next_ns);
    // Under `hold`, this timer is the ordinary way to stop the command in an outage (rule L9), and
    // does not suggest that the runner is frozen.
    bool is_notice = action == DEADLINE_TERM && watch->deadline.notice_ns > 0;
    if (action != DEADLINE_WAIT && watch->deadline.term_sent_ns == 0 && !is_notice) {
        watch->is_overdue = true;
    }
    watch->report.has_lapsed |= is_notice;
    if (action == DEADLINE_TERM) {
        terminate(watch);
    } else if (action == DEADLINE_KILL) {
        kill_all(watch, now_ns);
    }
    timer_set_at(watch->timer_fd, MIN(next_ns, wait_ns));
}

// Runs until both the parent process and the supervised command have exited.
static void run_loop(struct watch *watch)
{
    while (watch->has_runner || watch->is_busy) {
        struct pollfd ready[] = {
            {.fd = watch->signal_fd, .events = POLLIN},
            {.fd = watch->start.is_lock ? -1 : watch->held, .events = POLLRDHUP},
            {.fd = watch->timer_fd, .events = POLLIN},
            {.fd = watch->has_runner ? watch->runner : -1, .events = POLLIN}};
        poll(ready, sizeof ready / sizeof *ready, -1);
        timer_set_at(watch->timer_fd, TIMER_NEVER);
        read_signals(watch);
        if (watch->has_runner) {
            read_directives(watch);
        }
        if (watch->is_busy) {
            reap(watch);
        }
        if (watch->is_busy) {
            check_connection(watch);
            enforce_deadline(watch);
        }
    }
}

static _Noreturn void supervise(int runner, const struct task *task, struct cgroup *cgroup,
                                struct container_run *container)
{
    sigset_t all, watched;
    struct watch watch = {.task = task,
                          .cgroup = cgroup,
                          .container = container,
                          .runner = runner,
                          .held = -1,
                          .has_runner = true};
    setsid();
    prctl(PR_SET_NAME, SUPERVISOR_NAME);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    // Reset SIGCHLD: with an inherited SIG_IGN, waitpid() could not return the command's status.
    signal(SIGCHLD, SIG_DFL);
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &watch.signals);
    sigemptyset(&watched);
    sigaddset(&watched, SIGCHLD);
    sigaddset(&watched, SIGTERM);
    watch.signal_fd = signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK);
    watch.timer_fd = timer_open(CLOCK_BOOTTIME);
    if (watch.signal_fd >= 0 && watch.timer_fd >= 0 && open_tether(watch.tether)) {
        run_loop(&watch);
    }
    cgroup_remove(cgroup);
    _exit(0);
}

// --- The runner's side ---------------------------------------------------------------------------

bool supervisor_start(struct supervisor *supervisor, const struct task *task, struct cgroup *cgroup)
{
    int ends[2];
    if (!container_run_open(&supervisor->container, task->command)) {
        return false;
    }
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    supervisor->fd = ends[0];
    supervisor->pid = fork();
    if (supervisor->pid == 0) {
        close(ends[0]);
        if (task->detach != NULL) {
            task->detach(task->detach_context);
        }
        supervise(ends[1], task, cgroup, supervisor->container);
    }
    close(ends[1]);
    return supervisor->pid > 0;
}

bool supervisor_direct(const struct supervisor *supervisor, const struct directive *directive,
                       int held_fd)
{
    union control control = {0};
    struct iovec data = {.iov_base = (void *)directive, .iov_len = sizeof *directive};
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1};
    if (held_fd >= 0) {
        control.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof held_fd),
                                          .cmsg_level = SOL_SOCKET,
                                          .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(&control.header), &held_fd, sizeof held_fd);
        message.msg_control = &control;
        message.msg_controllen = sizeof control;
    }
    bool is_sent = sendmsg(supervisor->fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
    if (!is_sent || directive->kind != DIRECTIVE_RENEW) {
        kill(supervisor->pid, SIGCONT); // resume the supervisor in case SIGSTOP has suspended it
    }
    return is_sent;
}

bool supervisor_report(const struct supervisor *supervisor, struct report *report, bool *has_ended)
{
    ssize_t len = recv(supervisor->fd, report, sizeof *report, MSG_DONTWAIT);
    *has_ended = len == 0 || (len < 0 && errno != EAGAIN && errno != EINTR);
    return len == (ssize_t)sizeof *report;
}
