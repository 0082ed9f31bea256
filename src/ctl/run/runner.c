// SPDX-License-Identifier: MIT
// Reads the agent's events and tells the supervisor process when to start and stop the command.
// Also kills the command at its deadline, in case the supervisor fails to.
#include "runner.h"

#include "base/os/signals.h"
#include "base/os/timer.h"
#include "cgroup.h"
#include "ctl/client/find_socket.h"
#include "ctl/client/subscribe.h"
#include "job_report.h"
#include "orphan.h"
#include "process_tree.h"
#include "runner_registration.h"
#include "supervisor.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    KILL_AGAIN_MS = 5,
    KILLS_BEFORE_WARNING = 100,
    SEARCH_MS = 100,
    SUPERVISOR_EXIT_MS = 200,
    IDLE_MS = 60000,
    SIGNALED = 128
};

// The runner of an address confirms its start once the address is there, but well within the 2 s
// that the agent allows. It then keeps the address for as long as the agent extends the deadline.
#define READY_POLL_NS (2 * NS_PER_MS)
#define READY_MAX_NS NS_PER_S
#define ADDRESS_GRACE_NS (86400 * NS_PER_S)

// The pause before a restart doubles up to the maximum, until a command has run for STABLE_NS.
// After a shorter first pause, the runner would be back before the role has moved.
enum { PAUSE_MIN_MS = 2000, PAUSE_MAX_MS = 16000 };
#define STABLE_NS (10 * NS_PER_S)

const char run_clock_error[] =
    "the agent's CLOCK_BOOTTIME differs from this process's, so its deadlines cannot be kept: run "
    "actorctl on the agent's host and in its time namespace";

struct runner {
    const struct run_settings *settings;
    struct agent agent;
    struct cgroup cgroup;
    struct supervisor supervisor;
    struct subscription subscription;
    struct role role;
    struct role_control control;
    struct runner_registration registration;
    struct task_failure task_failure;
    struct job_report job; // only with --no-wait
    const char *outcome;   // "left", "finished" or "failed"; sent to the agent on exit
    int signals, timer_fd;
    int claim; // see orphan_claim_run(); it lasts until the process exits
    // The time just before the current event stream was requested. An earlier timestamp in the
    // response shows that the agent uses a different clock.
    int64_t requested_ns;
    int64_t started_ns; // when the command was last ordered to start
    int64_t down_ns;    // when the last command began to end; 0: it has not
    pid_t parent;
    int64_t idle_ns;                      // when the wait for leadership or the lock began
    enum subscription_state logged_state; // the last logged error state of the stream
    bool has_response;                    // the current stream has delivered an event
    bool has_started;                     // the supervisor has reported that the command started
    pid_t group;                          // the command's process group; 0: none
    int failure;                          // an exit status that overrides the command's; 0: none
    int pause_ms;                         // the last pause before a restart; 0: none
    int stop_signal; // the first signal, if no command ran when this process left; else 0
    bool must_restart;
    bool lacks_leader; // the agent knows no steady leader
    bool awaits_role;  // the agent lets this run wait despite `never_waits` (rule L13)
    bool has_ended;
    int status;
};

static void log_error(const char *cause)
{
    fprintf(stderr, "actorctl: %s\n", cause);
}

static void finish(struct runner *runner, int status)
{
    runner->has_ended = true;
    runner->status = runner->failure != 0 ? runner->failure : status;
}

static void note_down(struct runner *runner)
{
    if (runner->down_ns == 0) {
        runner->down_ns = clock_boottime_ns();
    }
}

// Makes actorctl stop the command and then exit with `status`. Logs `error_text` unless it is NULL.
// If called repeatedly, the first status wins.
static void stop_and_exit(struct runner *runner, int status, const char *error_text)
{
    if (runner->failure == 0) {
        runner->failure = status;
        if (error_text != NULL) {
            log_error(error_text);
        }
    }
    runner->control.is_leaving = true;
}

// --- Orders --------------------------------------------------------------------------------------

static void show_role(struct role_view *view, const struct role *role)
{
    view->until_ns = role->until_ns;
    if (role->is_held) {
        view->slot = role->slot;
        view->view = role->view;
        view->fence = role->fence;
        view->epoch = role->epoch;
    }
}

// Tells the supervisor process to start the command, stop it or move its deadline, as needed. If a
// start or stop cannot be sent, the supervisor has stopped reading, so it is killed, and the
// command with it.
static void send_directives(struct runner *runner)
{
    struct directive directive;
    const struct task *task = &runner->settings->task;
    if (task->view != NULL) {
        show_role(task->view, &runner->role);
        if (runner->has_response) {
            task->view->is_paused = runner->registration.is_paused;
        }
        task->view->keeps_addresses =
            runner->settings->is_address && runner->registration.is_held_back;
        if (!runner->control.is_running) {
            task->view->has_addresses = false;
        }
    }
    if (!runner->control.is_running) {
        runner->started_ns = clock_boottime_ns();
        if (!runner->settings->is_address && runner->registration.is_held_back) {
            return;
        }
    }
    if (task->follows_epoch) {
        runner->control.epoch = runner->role.epoch;
    }
    while ((directive = role_control_next(&runner->control, &runner->role, clock_boottime_ns()))
               .kind != DIRECTIVE_NONE) {
        // Give the supervisor process a copy of the current agent connection, which it watches and
        // keeps open while the command runs. When that connection closes, the agent releases the
        // lock or, if this process has registered with it, assumes that the command has stopped.
        bool holds = directive.is_lock ? directive.kind == DIRECTIVE_START : runner->has_response;
        directive.is_registered = runner->registration.group[0] != '\0';
        bool is_sent = supervisor_direct(&runner->supervisor, &directive,
                                         holds ? runner->subscription.fd : -1);
        if (!is_sent && directive.kind != DIRECTIVE_RENEW) {
            kill(runner->supervisor.pid, SIGKILL);
        }
    }
}

static bool is_ready(const struct runner *runner)
{
    return !runner->settings->is_address ||
           (runner->control.is_running &&
            (runner->settings->task.view->has_addresses ||
             clock_boottime_ns() >= runner->started_ns + READY_MAX_NS));
}

// Kills the command once its deadline has passed, in case the supervisor is late or frozen.
static void enforce_deadline(struct runner *runner, bool polls)
{
    int64_t next_ns = deadline_kill_ns(&runner->control.deadline), now_ns = clock_boottime_ns();
    if (now_ns >= next_ns) {
        runner->control.is_ending = true;
        cgroup_kill(&runner->cgroup);
        process_tree_signal(runner->supervisor.pid, runner->group, SIGKILL);
        task_clean_up(&runner->settings->task);
        supervisor_direct(&runner->supervisor, &(struct directive){.kind = DIRECTIVE_KILL}, -1);
        deadline_next_action(&runner->control.deadline, now_ns, &next_ns);
    }
    timer_set_at(runner->timer_fd, polls ? MIN(next_ns, now_ns + READY_POLL_NS) : next_ns);
}

// Cron mails any output, so a standby exits silently unless the command runs nowhere.
static void skip_run(struct runner *runner)
{
    if (runner->settings->kind == ROLE_STEADY && runner->lacks_leader) {
        stop_and_exit(runner, RUN_NOT_LEADER,
                      "the command is skipped, because the group has no steady leader at "
                      "present; if that lasts, see `actorctl check`");
    } else {
        stop_and_exit(runner, RUN_NOT_LEADER, NULL);
    }
}

static void limit_waiting(struct runner *runner)
{
    const struct run_settings *settings = runner->settings;
    int64_t end_ns =
        runner->idle_ns + (runner->awaits_role ? settings->election_ns : settings->timeout_ns);
    bool may_wait = runner->awaits_role && clock_boottime_ns() < end_ns;
    bool lacks_role = runner->has_response && !runner->role.is_held;
    if (settings->never_waits && lacks_role && !may_wait) {
        skip_run(runner);
    } else if (settings->timeout_ns == 0) {
        return;
    } else if (clock_boottime_ns() < end_ns) {
        timer_set_at(runner->timer_fd, end_ns);
    } else if (!runner->has_response) {
        stop_and_exit(runner, RUN_NO_AGENT, "timeout: the agent has not answered");
    } else if (settings->kind == ROLE_LOCK) {
        stop_and_exit(runner, RUN_NO_LOCK, "timeout: the lock was not granted");
    } else {
        stop_and_exit(runner, RUN_NOT_LEADER, "timeout: this node does not have the role");
    }
}

static void update_command(struct runner *runner)
{
    if (runner->control.is_restarting && !runner->control.is_running) {
        runner->control.is_restarting = false;
        runner->registration.owes_stop = true;
        runner_registration_update(&runner->registration, &runner->agent, false, false, false);
    }
    // A run that has been skipped stays so, although the role may have come since.
    if (runner->settings->never_waits && runner->role.is_held && !runner->control.is_leaving) {
        job_report_start(&runner->job, &runner->agent, runner->registration.group);
    }
    bool was_ready = is_ready(runner);
    if (!runner->control.is_leaving) {
        bool has_role =
            runner->role.is_held &&
            !role_control_has_lapsed(&runner->control, &runner->role, clock_boottime_ns());
        runner_registration_update(&runner->registration, &runner->agent, has_role, was_ready,
                                   runner->control.is_running);
    }
    send_directives(runner);
    timer_set_at(runner->timer_fd, TIMER_NEVER);
    if (runner->control.is_running) {
        enforce_deadline(runner, !was_ready);
        return;
    }
    if (!runner->control.is_leaving) {
        limit_waiting(runner);
    }
    if (runner->control.is_leaving) {
        finish(runner, 0);
    }
}

// --- The agent -----------------------------------------------------------------------------------

static bool is_event(const json_t *event, const char *wanted)
{
    const char *name = json_string_value(json_object_get(event, "event"));
    return name != NULL && strcmp(name, wanted) == 0;
}

static const char *explain_unlock(const char *reason)
{
    static const struct {
        const char *reason, *text;
    } causes[] = {
        {"held", "it is held by another program (--wait queues for it)"},
        {"timeout", "the timeout has expired"},
        {"no-leader", "the group had no leader within the timeout (see actorctl strict status)"},
        {"lease", "the cluster's leader has not renewed the lock within its ttl"},
        {"stop", "the agent is stopping, or has left the group"},
        {"busy", "the agent has too many requests, or the cluster's memory is full"},
        {"unknown", "the agent's session with the cluster has ended"},
        {"bad", "the name is invalid"},
    };
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        if (strcmp(causes[i].reason, reason) == 0) {
            return causes[i].text;
        }
    }
    return reason;
}

// Reports that the lock was lost or refused, and exits. A lost lock is not requested again, because
// another node may have done the work meanwhile.
static void handle_unlock(struct runner *runner, const json_t *event)
{
    const char *reason = json_string_value(json_object_get(event, "reason"));
    char text[ERROR_MAX_BYTES];
    snprintf(text, sizeof text, "the lock %s: %s",
             runner->role.fence != 0 ? "is lost" : "was not granted",
             explain_unlock(reason != NULL ? reason : "unknown"));
    stop_and_exit(runner, RUN_NO_LOCK, text);
}

// No hand-over would wait for the command of an unregistered runner.
static void handle_refusal(struct runner *runner, const char *cause)
{
    char text[ERROR_MAX_BYTES];
    snprintf(text, sizeof text, "the agent has refused to register this runner: %s", cause);
    stop_and_exit(runner, RUN_ERROR, text);
}

// Decides at each event whether a run of --no-wait is skipped. A `steady` that is read together
// with that event must not start the command, because another host may have run it in between.
static void follow_wait(struct runner *runner, const json_t *event)
{
    bool is_over = is_event(event, "state") || is_event(event, "unsteady");
    if (is_event(event, "wait")) {
        runner->awaits_role = true;
    } else if (is_event(event, "skip") && runner->awaits_role) {
        runner->lacks_leader = json_is_null(json_object_get(event, "leader"));
        runner->awaits_role = false;
        is_over = true;
    } else if (runner->role.is_held) {
        runner->awaits_role = false;
    }

    bool may_run = runner->awaits_role || runner->role.is_held || runner->control.is_running;
    if (is_over && !may_run) {
        skip_run(runner);
    }
}

// Handles an event from the agent. A command is stopped immediately, but is started only after all
// pending events are read, because a later event may revoke the leadership or lock.
static void on_event(void *context, const json_t *event)
{
    struct runner *runner = context;
    int64_t now_ns = clock_boottime_ns();
    runner->logged_state = SUBSCRIPTION_OK;
    runner->has_response = true;
    if (is_event(event, "state") && !role_shares_clock(event, runner->requested_ns, now_ns)) {
        stop_and_exit(runner, RUN_ERROR, run_clock_error);
    }
    if (is_event(event, "state") && json_is_string(json_object_get(event, "refused"))) {
        handle_refusal(runner, json_string_value(json_object_get(event, "refused")));
    }
    if (runner->failure == RUN_ERROR) {
        return;
    }
    if (is_event(event, "state")) {
        const json_t *group = json_array_get(json_object_get(event, "groups"), 0);
        runner->lacks_leader = json_is_null(json_object_get(group, "steady"));
    }
    if (is_event(event, "test") && runner->settings->task.view != NULL) {
        runner->settings->task.view->test_requests++;
    }
    if (is_event(event, "probe") && runner->settings->task.view != NULL) {
        runner->settings->task.view->probe = json_integer_value(json_object_get(event, "number"));
    }
    runner->control.is_restarting |= is_event(event, "restart");
    role_event(&runner->role, event, now_ns);
    runner_registration_event(&runner->registration, event);
    if (runner->settings->never_waits && runner->role.kind == ROLE_STEADY) {
        follow_wait(runner, event);
    }
    if (runner->role.kind == ROLE_LOCK && is_event(event, "unlock")) {
        handle_unlock(runner, event);
    }
    if (!runner->role.is_held) {
        send_directives(runner);
    }
}

// Handles the end of the event stream. A command that runs under a lock is stopped at once. Any
// other command keeps running briefly, because the agent may still be alive and confirm the
// leadership after a reconnect.
static void handle_disconnect(struct runner *runner)
{
    if (runner->role.kind == ROLE_LOCK && runner->role.is_held) {
        stop_and_exit(runner, RUN_NO_LOCK, "the lock is lost: the agent has closed the connection");
    }
    // Another host may lead and run the command before this process has reconnected.
    if (runner->awaits_role) {
        stop_and_exit(runner, RUN_NO_AGENT,
                      "the command is skipped, because the agent has closed the connection");
    }
    runner->has_response = false;
    runner_registration_disconnect(&runner->registration);
    role_disconnect(&runner->role, clock_boottime_ns());
    runner->role.is_held &= runner->control.is_running;
}

static void handle_stream_state(struct runner *runner, enum subscription_state state)
{
    if (runner->has_response && !subscription_is_open(&runner->subscription)) {
        handle_disconnect(runner);
    }
    if (state == SUBSCRIPTION_NO_AGENT || state == SUBSCRIPTION_REFUSED) {
        runner->role.is_held = false;
    }
    if (state == SUBSCRIPTION_REFUSED) {
        stop_and_exit(runner, RUN_ERROR, NULL);
    } else if (state == SUBSCRIPTION_NO_AGENT && runner->settings->never_waits &&
               !runner->control.is_running) {
        stop_and_exit(runner, RUN_NO_AGENT, NULL);
    }
    // read_signal() reports the end of a job's agent.
    if (state == SUBSCRIPTION_NO_AGENT && runner->settings->is_job) {
        return;
    }
    if (state != SUBSCRIPTION_OK && state != runner->logged_state) {
        log_error(runner->subscription.error_text);
        runner->logged_state = state;
    }
}

static enum subscription_state wait_for_input(struct runner *runner)
{
    struct curl_waitfd others[] = {{.fd = runner->supervisor.fd, .events = CURL_WAIT_POLLIN},
                                   {.fd = runner->signals, .events = CURL_WAIT_POLLIN},
                                   {.fd = runner->timer_fd, .events = CURL_WAIT_POLLIN}};
    // If the agent is gone, search for its socket again: on a host with several agents, the group
    // may reappear at a different socket.
    if (runner->logged_state == SUBSCRIPTION_NO_AGENT && runner->agent.is_searched &&
        runner->agent.group != NULL && !runner->control.is_running &&
        !subscription_is_open(&runner->subscription)) {
        runner->agent.endpoint[0] = '\0';
    }
    if (runner->agent.endpoint[0] == '\0' &&
        !find_socket(&runner->agent, NULL, runner->subscription.error_text)) {
        poll(NULL, 0, SEARCH_MS);
        return runner->agent.endpoint[0] == '\0' ? SUBSCRIPTION_NO_AGENT : SUBSCRIPTION_REFUSED;
    }
    if (!subscription_is_open(&runner->subscription)) {
        runner->requested_ns = clock_boottime_ns();
    }
    return subscription_wait(&runner->subscription, others, sizeof others / sizeof *others,
                             IDLE_MS);
}

// --- The supervisor ------------------------------------------------------------------------------

// Kills the command's processes after the supervisor has died. They are now children of this
// process, which is a subreaper.
static void handle_supervisor_death(struct runner *runner)
{
    note_down(runner);
    runner->task_failure.is_external = true;
    pid_t pid = 0;
    for (int kills = 1; pid >= 0; kills++) {
        cgroup_kill(&runner->cgroup);
        struct survivor survivor = process_tree_signal(getpid(), runner->group, SIGKILL);
        runner->group = 0;
        if (process_tree_has_only_spared(survivor)) {
            task_clean_up(&runner->settings->task);
        }
        if (kills == KILLS_BEFORE_WARNING) {
            process_tree_warn(survivor);
        }
        poll(NULL, 0, KILL_AGAIN_MS);
        while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
        }
    }
    if (runner->control.is_running) {
        task_clean_up(&runner->settings->task);
    }

    // The successor starts when this process reports its end.
    container_run_kill(runner->supervisor.container);
    container_run_await(runner->supervisor.container);
    log_error("the supervisor of the command was killed, so the command was killed too");
    job_report_stop(&runner->job, "the supervisor of the command was killed");
    finish(runner, RUN_ERROR);
}

// A job's user would otherwise not learn that the command's clean-up was cut short.
static void log_kill(const struct runner *runner, const struct report *report, bool was_stopped)
{
    bool was_killed = WIFSIGNALED(report->status) && WTERMSIG(report->status) == SIGKILL;
    if (report->is_grace_over) {
        fprintf(stderr,
                "actorctl: a process of the command still ran %g s after SIGTERM, and was killed; "
                "raise --grace if it needs more time\n",
                (double)runner->control.deadline.grace_ns / 1e9);
    } else if (was_killed && was_stopped && !runner->control.is_leaving &&
               runner->control.grace_ns != 0) {
        log_error("the command was killed before the end of its grace, because another host may "
                  "take over");
    }
}

// An import that has got only the rest of its input must not look like a success.
static void check_input(struct runner *runner)
{
    const struct command_input *input = runner->settings->task.input;
    if (input == NULL || !input->is_incomplete) {
        return;
    }

    runner->outcome = "failed";
    runner->registration.has_succeeded = false;
    snprintf(runner->task_failure.cause, sizeof runner->task_failure.cause, "incomplete input");
    stop_and_exit(runner, RUN_INPUT_LOST,
                  "the command has succeeded, but an interrupted run may have consumed a part "
                  "of its standard input; run it again, with that input in a readable file");
}

static void handle_command_end(struct runner *runner, const struct report *report)
{
    bool was_stopped = report->was_terminated || runner->control.is_ending;
    bool has_started = runner->has_started, is_lock = runner->role.kind == ROLE_LOCK;
    role_control_ended(&runner->control);
    // Without a connection the role may have moved unnoticed, so no new command may start.
    runner->role.is_held &= runner->has_response;
    runner->has_started = false;
    if (!has_started) {
        return;
    }
    runner->idle_ns = clock_boottime_ns();
    runner->registration.has_succeeded = report->status == 0;
    job_report_end(&runner->job, report->status, was_stopped, runner->stop_signal);
    if (runner->settings->is_job) {
        log_kill(runner, report, was_stopped);
    }
    if (runner->idle_ns - runner->started_ns >= STABLE_NS) {
        runner->pause_ms = 0;
    }
    if (is_lock && was_stopped && !runner->control.is_leaving) {
        stop_and_exit(runner, RUN_NO_LOCK,
                      "the lock was not renewed in time, so the command was stopped");
    }
    if (runner->settings->never_waits && was_stopped && !runner->control.is_leaving) {
        stop_and_exit(runner, RUN_STOPPED, "the role has ended, so the command was stopped");
    }
    if (report->has_lapsed && !runner->control.is_leaving) {
        runner_registration_lapse(&runner->registration, &runner->agent);
    }
    if (!was_stopped && !runner->control.is_leaving) {
        // A command that must keep running has failed with any status.
        runner->must_restart = runner->settings->restarts;
        runner->outcome = report->status == 0 && !runner->must_restart ? "finished" : "failed";
        runner->task_failure = task_failure_of(&runner->settings->task, report->status);
        if (report->status == 0 && !runner->must_restart) {
            check_input(runner);
        }
    }
    if (!was_stopped || runner->control.is_leaving) {
        runner->stop_signal = 0;
        finish(runner, WIFEXITED(report->status) ? WEXITSTATUS(report->status)
                                                 : SIGNALED + WTERMSIG(report->status));
    }
}

static void read_reports(struct runner *runner)
{
    struct report report;
    bool has_ended = false;
    while (supervisor_report(&runner->supervisor, &report, &has_ended)) {
        runner->group = report.pid;
        if (report.kind == REPORT_STARTED) {
            runner->has_started = true;
            runner->down_ns = 0;
        } else {
            note_down(runner);
        }
        if (report.kind == REPORT_ENDED) {
            supervisor_direct(&runner->supervisor, &(struct directive){.kind = DIRECTIVE_RENEW},
                              -1);
            handle_command_end(runner, &report);
        }
    }
    if (has_ended) {
        handle_supervisor_death(runner);
    }
}

// --- The loop ------------------------------------------------------------------------------------

// Returns whether a signal asks this process to stop. Forwards any other on the way.
static bool read_stop_signal(const struct runner *runner, struct signalfd_siginfo *info)
{
    while (read(runner->signals, info, sizeof *info) > 0) {
        if (info->ssi_signo != SIGHUP || !runner->settings->forwards_hangup) {
            return true;
        }
        if (runner->control.is_running) {
            supervisor_direct(&runner->supervisor, &(struct directive){.kind = DIRECTIVE_HANGUP},
                              -1);
        }
    }
    return false;
}

static void read_signal(struct runner *runner)
{
    struct signalfd_siginfo info;
    if (!read_stop_signal(runner, &info)) {
        return;
    }
    // A job's agent sends its own SIGTERM with sigqueue(), so this one is the kernel's.
    bool is_parent_dead = info.ssi_signo == SIGTERM && info.ssi_code == SI_USER &&
                          (pid_t)info.ssi_pid == runner->parent;
    if (runner->settings->is_job && is_parent_dead && !runner->control.is_leaving) {
        log_error(runner->control.is_running ? "actord has gone, so the command is stopped"
                                             : "actord has gone");
    }
    if (runner->control.is_leaving) {
        supervisor_direct(&runner->supervisor, &(struct directive){.kind = DIRECTIVE_KILL}, -1);
    } else {
        runner->stop_signal = (int)info.ssi_signo;
    }
    runner->control.is_leaving = true;
    note_down(runner);
    int death_signal = 0; // `serve` makes its runners end with their parent
    prctl(PR_GET_PDEATHSIG, &death_signal);
    runner->task_failure.is_external |= death_signal != 0 && getppid() != runner->parent;
}

static void follow_role(struct runner *runner)
{
    update_command(runner);
    while (!runner->has_ended) {
        handle_stream_state(runner, wait_for_input(runner));
        // Check for a signal before reading the supervisor's reports. A service manager signals the
        // command too, and the command's exit must not be mistaken for a failure.
        read_signal(runner);
        read_reports(runner);
        orphan_tend_claim(runner->claim);
        if (!runner->has_ended) {
            update_command(runner);
        }
    }
}

// Blocks the termination signals and returns a signalfd for them. SIGPIPE is blocked too, so that a
// closed standard error cannot kill this process.
static int watch_signals(void)
{
    sigset_t ends, blocked;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    if (!signal_is_ignored(SIGHUP)) {
        sigaddset(&ends, SIGHUP);
    }
    sigaddset(&ends, SIGQUIT);
    blocked = ends;
    sigaddset(&blocked, SIGPIPE);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
    return signalfd(-1, &ends, SFD_CLOEXEC | SFD_NONBLOCK);
}

// Forgets all but the process's resources, so that the agent sees a new runner.
static void reset_runner(struct runner *runner)
{
    const struct run_settings *settings = runner->settings;
    *runner = (struct runner){
        .settings = settings,
        .agent = runner->agent,
        .cgroup = runner->cgroup,
        .supervisor = runner->supervisor,
        .signals = runner->signals,
        .timer_fd = runner->timer_fd,
        .claim = runner->claim,
        .parent = runner->parent,
        .pause_ms = runner->pause_ms,
        .role = {.kind = settings->kind, .gap_ns = settings->gap_ns},
        .control = {.grace_ns = settings->is_address ? ADDRESS_GRACE_NS : settings->grace_ns},
        .subscription = {.path = settings->lock, .group = settings->group, .on_event = on_event},
        .job = {.id = runner->registration.id, .command = settings->task.command},
        .outcome = "left",
        .idle_ns = clock_boottime_ns()};
    if (settings->kind == ROLE_STEADY) {
        runner_registration_init(&runner->registration, settings->grace_ns, settings->never_waits,
                                 settings->is_address, settings->is_confined);
        runner_registration_name(&runner->registration, settings->command, settings->subject);
        runner->subscription.query = runner->registration.query;
    } else if (settings->kind == ROLE_TURN) {
        runner->subscription.query = "turn=1";
    }
    runner->subscription.known_group = runner->role.group;
    runner->subscription.agent = &runner->agent;
    runner->subscription.context = runner;
}

static void report_job(struct runner *runner)
{
    // A skipped turn was not left to the steady leader, so that leader's death loses no run.
    if (runner->job.state == JOB_REPORT_SKIPPED && runner->settings->kind != ROLE_STEADY) {
        return;
    }
    // The standbys have left this period to this host.
    if (runner->job.state == JOB_REPORT_STARTED && runner->status == RUN_NOT_LEADER) {
        log_error("the role has ended before the command could start");
        runner->status = RUN_STOPPED;
        job_report_stop(&runner->job, "");
    }
    job_report_finish(&runner->job, &runner->agent, runner->role.group);
}

// The job's report comes first, because a stopping agent waits only for the runner's.
static void report_outcome(struct runner *runner)
{
    if (runner->settings->never_waits) {
        report_job(runner);
    }
    if (runner->task_failure.time_ns == 0) {
        runner->task_failure.time_ns = runner->down_ns;
    }
    runner_registration_end(&runner->registration, &runner->agent, runner->outcome,
                            &runner->task_failure);
}

// The agent has no runner during the pause, and therefore hands the role over. A stop ends the
// pause, and follow_role() then returns at once.
static void pause_for_restart(struct runner *runner)
{
    subscription_close(&runner->subscription);
    reset_runner(runner);
    runner->pause_ms = MIN(MAX(2 * runner->pause_ms, PAUSE_MIN_MS), PAUSE_MAX_MS);

    struct pollfd ready[] = {{.fd = runner->signals, .events = POLLIN},
                             {.fd = runner->timer_fd, .events = POLLIN}};
    timer_set_at(runner->timer_fd, clock_boottime_ns() + runner->pause_ms * NS_PER_MS);
    while (!runner->control.is_leaving && ready[1].revents == 0) {
        poll(ready, sizeof ready / sizeof *ready, -1);
        read_signal(runner);
    }
}

// Releases all resources. Waits briefly for the supervisor process to exit, because service
// managers complain of leftover processes.
static void close_runner(struct runner *runner)
{
    struct pollfd end = {.fd = runner->supervisor.fd, .events = POLLIN};
    shutdown(end.fd, SHUT_WR);
    poll(&end, 1, SUPERVISOR_EXIT_MS);
    close(end.fd);
    container_run_close(runner->supervisor.container);
    close(runner->signals);
    close(runner->timer_fd);
    cgroup_remove(&runner->cgroup);
    subscription_close(&runner->subscription);
}

int run_task(const struct agent *agent, const struct run_settings *settings)
{
    struct runner runner = {
        .settings = settings, .agent = *agent, .claim = -1, .parent = getppid()};
    reset_runner(&runner);
    if (settings->kind != ROLE_LOCK) { // the agent holds a lock until its command is dead
        orphan_await();
    }
    if (settings->never_waits && !orphan_claim_run(agent->endpoint, &runner.claim)) {
        return RUN_NOT_LEADER;
    }
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    cgroup_create(&runner.cgroup);
    if (!supervisor_start(&runner.supervisor, &settings->task, &runner.cgroup)) {
        fprintf(stderr, "actorctl: cannot start the supervisor: %s\n", strerror(errno));
        container_run_close(runner.supervisor.container);
        cgroup_remove(&runner.cgroup);
        return RUN_ERROR;
    }
    runner.signals = watch_signals();
    runner.timer_fd = timer_open(CLOCK_BOOTTIME);
    if (runner.signals < 0 || runner.timer_fd < 0) {
        fprintf(stderr, "actorctl: cannot create a signalfd or timerfd: %s\n", strerror(errno));
        stop_and_exit(&runner, RUN_ERROR, NULL);
    }

    follow_role(&runner);
    report_outcome(&runner);
    while (runner.must_restart) {
        pause_for_restart(&runner);
        follow_role(&runner);
        report_outcome(&runner);
    }
    close_runner(&runner);
    if (settings->ends_by_signal && runner.stop_signal != 0 && runner.status == 0) {
        return signal_end_process(runner.stop_signal);
    }
    return runner.status;
}
