// SPDX-License-Identifier: MIT
#include "shard_runner.h"

#include "base/os/path.h"
#include "base/os/signals.h"
#include "base/os/timer.h"
#include "ctl/client/find_socket.h"
#include "ctl/client/subscribe.h"
#include "ctl/run/process_tree.h"
#include "ctl/run/supervisor.h"
#include "service/rules/shard_job.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

// STARTS_AT_ONCE keeps a burst of starts from delaying the renewals of running commands.
enum { STARTS_AT_ONCE = 16, RETRY_MS = 100, IDLE_MS = 60000, REAP_MS = 5, REAPS_MAX = 100 };
enum { OK = 200, GONE = 410, SIGNALED = 128 };

struct slot {
    struct shard_runner *runner;
    struct shard_job job;
    struct supervisor supervisor; // `pid` is 0 while there is none
    pid_t group;                  // the command's process group; 0: none
    struct cgroup cgroup;
};

struct shard_runner {
    const struct run_settings *settings;
    const struct shard_layout *layout;
    const char *layout_text, *program;
    struct agent agent;
    struct subscription subscription;
    char path[320];
    struct slot *slots;
    json_t *condition;              // the part of the last report that describes this runner
    int restarts, restarted;        // the agent's orders, and those that are done
    bool is_unable;                 // it has given up its shards until the program is back
    int signals, timer_fd, reports; // the last is an epoll descriptor for the supervisors
    sigset_t signal_mask;           // the commands inherit these two as actorctl did
    struct rlimit descriptors;
    unsigned supervisors; // how many have been started
    int64_t gap_ns, requested_ns;
    enum subscription_state logged_state;
    bool is_registered, owes_report, owes_layout;
    bool is_leaving; // no command starts, and the runner exits when none runs
    int status;
};

static uint32_t number_of(const struct slot *slot)
{
    return (uint32_t)(slot - slot->runner->slots);
}

#define FOR_EACH_SLOT(each, runner)              \
    for (struct slot * (each) = (runner)->slots; \
         (each) < (runner)->slots + (runner)->layout->count; (each)++)

// The commands keep running until other nodes are ready for their shards (rule N5).
static void leave(struct shard_runner *runner, int status, const char *cause)
{
    if (cause != NULL) {
        fprintf(stderr, "actorctl: %s\n", cause);
    }
    runner->status = runner->status != 0 ? runner->status : status;
    runner->owes_layout |= !runner->is_leaving;
    runner->is_leaving = true;
}

// --- Supervisors ---------------------------------------------------------------------------------

// Runs in a new supervisor, which must not keep the other supervisors' sockets open.
static void detach(const void *context)
{
    const struct slot *own = context;
    const struct shard_runner *runner = own->runner;
    char number[16];
    FOR_EACH_SLOT (slot, runner) {
        if (slot->supervisor.pid > 0) {
            close(slot->supervisor.fd);
        }
    }
    close(runner->subscription.fd);
    close(runner->signals);
    close(runner->timer_fd);
    close(runner->reports);
    sigprocmask(SIG_SETMASK, &runner->signal_mask, NULL);
    setrlimit(RLIMIT_NOFILE, &runner->descriptors);
    setenv("ACTOR_SHARD", shard_layout_name(runner->layout, number_of(own)), 1);
    snprintf(number, sizeof number, "%" PRIu32, number_of(own));
    setenv("ACTOR_SHARD_NUMBER", number, 1);
    snprintf(number, sizeof number, "%" PRIu32, runner->layout->count);
    setenv("ACTOR_SHARD_COUNT", number, 1);
}

static bool open_supervisor(struct slot *slot)
{
    struct shard_runner *runner = slot->runner;
    struct task task = runner->settings->task;
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = slot};
    task.detach = detach;
    task.detach_context = slot;
    cgroup_create_numbered(&slot->cgroup, ++runner->supervisors);
    slot->supervisor.fd = -1;
    if (supervisor_start(&slot->supervisor, &task, &slot->cgroup) &&
        epoll_ctl(runner->reports, EPOLL_CTL_ADD, slot->supervisor.fd, &event) == 0) {
        return true;
    }
    fprintf(stderr, "actorctl: shard %s: cannot start the supervisor: %s\n",
            shard_layout_name(runner->layout, number_of(slot)), strerror(errno));
    if (slot->supervisor.fd >= 0) {
        close(slot->supervisor.fd);
    }
    container_run_close(slot->supervisor.container);
    slot->supervisor.pid = 0;
    cgroup_remove(&slot->cgroup);
    return false;
}

// The supervisor exits when its socket closes.
static void close_supervisor(struct slot *slot)
{
    container_run_close(slot->supervisor.container);
    epoll_ctl(slot->runner->reports, EPOLL_CTL_DEL, slot->supervisor.fd, NULL);
    close(slot->supervisor.fd);
    cgroup_remove(&slot->cgroup);
    slot->supervisor.pid = slot->group = 0;
}

static void note_failure(struct shard_runner *runner, const struct slot *failed, int wait_status)
{
    int status =
        WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : SIGNALED + WTERMSIG(wait_status);
    struct shard_tally tally = {0};
    if (runner->is_leaving) {
        return;
    }
    fprintf(stderr,
            "actorctl: shard %s: the command has exited with status %d; restarting it in %.1f s\n",
            shard_layout_name(runner->layout, number_of(failed)), status,
            (double)(failed->job.retry_ns - clock_boottime_ns()) / 1e9);
    FOR_EACH_SLOT (slot, runner) {
        shard_tally_add(&tally, &slot->job);
    }
    if (runner->program == NULL && shard_tally_blames_host(&tally)) {
        leave(runner, status != 0 ? status : EXIT_FAILURE,
              "the commands of all shards keep exiting, so the shards move to other nodes");
    }
}

// Kills all descendants, including those that a dead supervisor has left to this process.
static void kill_all(struct shard_runner *runner)
{
    FOR_EACH_SLOT (slot, runner) {
        if (slot->supervisor.pid > 0) {
            cgroup_kill(&slot->cgroup);
        }
    }
    for (pid_t pid = 0, kills = 1; pid >= 0; kills++) {
        struct survivor survivor = process_tree_signal(getpid(), 0, SIGKILL);
        if (kills == REAPS_MAX) {
            process_tree_warn(survivor);
        }
        poll(NULL, 0, REAP_MS);
        while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
        }
    }

    // All containers are killed at once, and close_supervisor() waits for each.
    FOR_EACH_SLOT (slot, runner) {
        if (slot->supervisor.pid > 0) {
            container_run_kill(slot->supervisor.container);
        }
    }
    FOR_EACH_SLOT (slot, runner) {
        if (slot->supervisor.pid > 0) {
            role_control_ended(&slot->job.control);
            close_supervisor(slot);
        }
    }
}

static void read_reports(struct slot *slot)
{
    struct report report;
    bool has_ended = false;
    while (slot->supervisor.pid > 0 && supervisor_report(&slot->supervisor, &report, &has_ended)) {
        slot->group = report.pid;
        if (report.kind == REPORT_ENDED) {
            supervisor_direct(&slot->supervisor, &(struct directive){.kind = DIRECTIVE_RENEW}, -1);
            if (shard_job_ended(&slot->job, report.was_terminated, clock_boottime_ns())) {
                note_failure(slot->runner, slot, report.status);
            }
        }
    }
    if (has_ended) {
        kill_all(slot->runner);
        leave(slot->runner, RUN_ERROR,
              "the supervisor of a command was killed, so all commands were killed too");
    }
}

// Sends the directives that are due, and returns when the slot needs attention next.
static int64_t update_slot(struct slot *slot, int *starts)
{
    struct shard_runner *runner = slot->runner;
    struct shard_job *job = &slot->job;
    struct directive directive;
    int64_t now_ns = clock_boottime_ns(), next_ns = TIMER_NEVER;
    while (
        (directive = shard_job_next(job, !runner->is_leaving && *starts < STARTS_AT_ONCE, now_ns))
            .kind != DIRECTIVE_NONE) {
        bool is_start = directive.kind == DIRECTIVE_START;
        *starts += is_start;
        directive.is_registered = true;
        if (slot->supervisor.pid == 0 && !open_supervisor(slot)) {
            shard_job_ended(job, false, now_ns);
            note_failure(runner, slot, RUN_ERROR << 8);
        } else if (!supervisor_direct(&slot->supervisor, &directive,
                                      is_start ? runner->subscription.fd : -1) &&
                   directive.kind != DIRECTIVE_RENEW) {
            kill(slot->supervisor.pid, SIGKILL); // it has stopped reading
        }
    }
    if (!job->control.is_running) {
        if (slot->supervisor.pid > 0 && !job->role.is_held) {
            close_supervisor(slot);
        }
        return job->role.is_held && job->retry_ns > now_ns ? job->retry_ns : TIMER_NEVER;
    }
    next_ns = deadline_kill_ns(&job->control.deadline);
    if (now_ns >= next_ns) { // the supervisor is late or frozen
        job->control.is_ending = true;
        cgroup_kill(&slot->cgroup);
        process_tree_signal(slot->supervisor.pid, slot->group, SIGKILL);
        supervisor_direct(&slot->supervisor, &(struct directive){.kind = DIRECTIVE_KILL}, -1);
        deadline_next_action(&job->control.deadline, now_ns, &next_ns);
    }
    return next_ns;
}

// --- The agent -----------------------------------------------------------------------------------

static int64_t time_of(const json_t *event, const char *key)
{
    double seconds = json_number_value(json_object_get(event, key));
    return seconds > 0 && seconds < 9e9 ? (int64_t)llround(seconds * 1e9) : 0;
}

// The group is the value of the path's last parameter.
static void set_group(struct shard_runner *runner, const char *name)
{
    char *value = strrchr(runner->path, '=') + 1;
    char *escaped = name != NULL ? curl_easy_escape(NULL, name, 0) : NULL;
    snprintf(value, sizeof runner->path - (size_t)(value - runner->path), "%s",
             escaped != NULL ? escaped : "");
    curl_free(escaped);
}

static void on_event(void *context, const json_t *event)
{
    struct shard_runner *runner = context;
    const char *name = json_string_value(json_object_get(event, "event"));
    uint64_t shard = (uint64_t)json_integer_value(json_object_get(event, "shard_number"));
    int64_t until_ns = time_of(event, "until"), sent_ns = time_of(event, "mono");
    if (name == NULL || shard >= runner->layout->count) {
        return;
    }
    runner->gap_ns = time_of(event, "gap") != 0 ? time_of(event, "gap") : runner->gap_ns;
    if (strcmp(name, "registered") == 0) {
        runner->logged_state = SUBSCRIPTION_OK;
        runner->is_registered = runner->owes_layout = true;
        runner->restarts = runner->restarted = 0;
        set_group(runner, json_string_value(json_object_get(event, "group")));
        if (!role_shares_clock(event, runner->requested_ns, clock_boottime_ns())) {
            leave(runner, RUN_ERROR, run_clock_error);
        }
    } else if (strcmp(name, "shard") == 0) {
        shard_job_grant(&runner->slots[shard].job,
                        json_integer_value(json_object_get(event, "epoch")), until_ns,
                        runner->gap_ns);
        runner->owes_report = true;
    } else if (strcmp(name, "unshard") == 0) {
        shard_job_revoke(&runner->slots[shard].job);
        runner->owes_report = true;
    } else if (strcmp(name, "restart") == 0) {
        runner->restarts++;
        FOR_EACH_SLOT (slot, runner) {
            shard_job_restart(&slot->job);
        }
    } else if (strcmp(name, "shards") == 0) {
        FOR_EACH_SLOT (slot, runner) {
            shard_job_renew(&slot->job, sent_ns, until_ns, runner->gap_ns);
        }
    }
}

// Takes `body`. Returns whether the agent has accepted it.
static bool put(struct shard_runner *runner, json_t *body)
{
    char error_text[ERROR_MAX_BYTES], *text = json_dumps(body, JSON_COMPACT);
    long status = 0;
    struct agent short_wait = runner->agent;
    short_wait.response_timeout_s = 1;
    char *response = http_request_send(&short_wait, "PUT", runner->path, text, &status, error_text);
    if (status >= 400 && status < 500 && status != GONE && status != 404 && !runner->is_leaving) {
        json_t *error = json_loads(response != NULL ? response : "", 0, NULL);
        const char *cause = json_string_value(json_object_get(error, "error"));
        leave(runner, RUN_ERROR, cause != NULL ? cause : "the agent has rejected a report");
        json_decref(error);
    }
    free(response);
    free(text);
    json_decref(body);
    return status == OK;
}

// Commands that run need no program, so its absence moves the shards only once a start has failed.
static void update_condition(struct shard_runner *runner)
{
    json_t *failing = json_array();
    int64_t now_ns = clock_boottime_ns();
    bool lacks_program = runner->program != NULL && path_program_defect(runner->program) != NULL;
    bool is_restarting = false, is_idle = true;
    FOR_EACH_SLOT (slot, runner) {
        if (shard_job_is_in_crash_loop(&slot->job, now_ns)) {
            json_array_append_new(failing,
                                  json_pack("[i, s]", (int)number_of(slot),
                                            shard_layout_name(runner->layout, number_of(slot))));
        }
        is_restarting |= slot->job.control.is_restarting;
        is_idle &= !slot->job.role.is_held;
    }
    bool is_unable =
        lacks_program && (runner->is_unable || is_idle || json_array_size(failing) > 0);
    runner->owes_layout |= is_unable != runner->is_unable;
    runner->is_unable = is_unable;
    runner->restarted = is_restarting ? runner->restarted : runner->restarts;
    json_t *condition = json_pack("{s:o, s:i, s:b}", "all_failing", failing, "restarted",
                                  runner->restarted, "lacks_program", lacks_program);
    runner->owes_report |= !json_equal(condition, runner->condition);
    json_decref(runner->condition);
    runner->condition = condition;
}

// Returns false if a report must be sent again.
static bool tell_agent(struct shard_runner *runner)
{
    json_t *stopped = json_array(), *body = json_pack("{s:o}", "stopped", stopped);
    FOR_EACH_SLOT (slot, runner) {
        if (shard_job_owes_report(&slot->job)) {
            json_array_append_new(stopped, json_pack("[i, I]", (int)number_of(slot),
                                                     (json_int_t)slot->job.ended_epoch));
        }
    }
    if (!runner->is_registered ||
        (!runner->owes_layout && !runner->owes_report && json_array_size(stopped) == 0)) {
        json_decref(body);
        return true;
    }
    if (runner->owes_layout) {
        json_object_set_new(body, "layout",
                            runner->is_leaving || runner->is_unable
                                ? json_null()
                                : json_string(runner->layout_text));
    }
    json_object_update(body, runner->condition);
    if (!put(runner, body)) {
        return false;
    }
    runner->owes_layout = runner->owes_report = false;
    FOR_EACH_SLOT (slot, runner) {
        slot->job.ended_epoch = shard_job_owes_report(&slot->job) ? 0 : slot->job.ended_epoch;
    }
    return true;
}

static enum subscription_state wait_for_input(struct shard_runner *runner)
{
    struct curl_waitfd others[] = {{.fd = runner->reports, .events = CURL_WAIT_POLLIN},
                                   {.fd = runner->signals, .events = CURL_WAIT_POLLIN},
                                   {.fd = runner->timer_fd, .events = CURL_WAIT_POLLIN}};
    if (!subscription_is_open(&runner->subscription)) {
        runner->requested_ns = clock_boottime_ns();
        // On a host with several agents, the group may reappear at another socket.
        if (runner->logged_state == SUBSCRIPTION_NO_AGENT && runner->agent.is_searched &&
            runner->agent.group != NULL) {
            runner->agent.endpoint[0] = '\0';
        }
    }
    if (runner->agent.endpoint[0] == '\0' &&
        !find_socket(&runner->agent, NULL, runner->subscription.error_text)) {
        poll(NULL, 0, RETRY_MS);
        return runner->agent.endpoint[0] == '\0' ? SUBSCRIPTION_NO_AGENT : SUBSCRIPTION_REFUSED;
    }
    return subscription_wait(&runner->subscription, others, sizeof others / sizeof *others,
                             IDLE_MS);
}

// The agent gives up the shards of a runner whose stream has ended, so no command outlives that.
static void read_agent(struct shard_runner *runner)
{
    enum subscription_state state = wait_for_input(runner);
    if (runner->is_registered && !subscription_is_open(&runner->subscription)) {
        runner->is_registered = false;
        FOR_EACH_SLOT (slot, runner) {
            shard_job_disconnect(&slot->job, clock_boottime_ns());
        }
    }
    if (state != SUBSCRIPTION_OK && state != runner->logged_state) {
        fprintf(stderr, "actorctl: %s\n", runner->subscription.error_text);
        runner->logged_state = state;
    }
    if (state == SUBSCRIPTION_REFUSED) {
        leave(runner, RUN_ERROR, NULL);
    }
}

// --- The loop ------------------------------------------------------------------------------------

static void forward_hangup(const struct shard_runner *runner)
{
    FOR_EACH_SLOT (slot, runner) {
        if (slot->job.control.is_running && !runner->is_leaving) {
            supervisor_direct(&slot->supervisor, &(struct directive){.kind = DIRECTIVE_HANGUP}, -1);
        }
    }
}

static void read_signals(struct shard_runner *runner)
{
    struct signalfd_siginfo info;
    while (read(runner->signals, &info, sizeof info) > 0) {
        if (info.ssi_signo == SIGCHLD) {
            while (waitpid(-1, NULL, WNOHANG) > 0) {
            }
        } else if (info.ssi_signo == SIGHUP && runner->settings->forwards_hangup) {
            forward_hangup(runner);
        } else if (runner->is_leaving) {
            kill_all(runner);
        } else {
            leave(runner, 0, NULL);
        }
    }
}

// Returns whether the runner must go on.
static bool update(struct shard_runner *runner)
{
    int64_t next_ns = TIMER_NEVER;
    int starts = 0;
    bool is_running = false;
    FOR_EACH_SLOT (slot, runner) {
        if (slot->job.role.is_held || slot->supervisor.pid > 0) {
            int64_t slot_ns = update_slot(slot, &starts);
            next_ns = MIN(next_ns, slot_ns);
            is_running |= slot->job.control.is_running;
        }
    }
    update_condition(runner);
    if (!tell_agent(runner)) {
        next_ns = MIN(next_ns, clock_boottime_ns() + RETRY_MS * NS_PER_MS);
    }
    timer_set_at(runner->timer_fd, starts >= STARTS_AT_ONCE ? clock_boottime_ns() : next_ns);
    return is_running || !runner->is_leaving;
}

static void follow_shards(struct shard_runner *runner)
{
    struct epoll_event ready[64];
    while (update(runner)) {
        read_agent(runner);
        read_signals(runner); // first, because a service manager signals the commands too
        int count = epoll_wait(runner->reports, ready, sizeof ready / sizeof *ready, 0);
        for (int i = 0; i < count; i++) {
            read_reports(ready[i].data.ptr);
        }
    }
    if (runner->is_registered) {
        put(runner, json_pack("{s:b}", "left", true));
    }
    FOR_EACH_SLOT (slot, runner) {
        if (slot->supervisor.pid > 0) {
            close_supervisor(slot);
        }
    }
    // Service managers complain of leftover processes.
    for (int waits = 0; waits < REAPS_MAX;) {
        pid_t pid = waitpid(-1, NULL, WNOHANG);
        waits = pid < 0 ? REAPS_MAX : pid == 0 ? waits + 1 + poll(NULL, 0, REAP_MS) : waits;
    }
}

static bool open_descriptors(struct shard_runner *runner)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGCHLD};
    sigset_t watched;
    sigemptyset(&watched);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        sigaddset(&watched, numbers[i]);
    }
    if (signal_is_ignored(SIGHUP)) {
        sigdelset(&watched, SIGHUP);
    }
    runner->signals = signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK);
    sigaddset(&watched, SIGPIPE);
    sigprocmask(SIG_BLOCK, &watched, &runner->signal_mask);
    runner->timer_fd = timer_open(CLOCK_BOOTTIME);
    runner->reports = epoll_create1(EPOLL_CLOEXEC);
    // Each shard needs two descriptors.
    getrlimit(RLIMIT_NOFILE, &runner->descriptors);
    setrlimit(RLIMIT_NOFILE,
              &(struct rlimit){runner->descriptors.rlim_max, runner->descriptors.rlim_max});
    return runner->signals >= 0 && runner->timer_fd >= 0 && runner->reports >= 0;
}

int run_shards(const struct agent *agent, const struct run_settings *settings,
               const struct shard_layout *layout, const char *text, const char *program)
{
    struct shard_runner runner = {.settings = settings,
                                  .layout = layout,
                                  .layout_text = text,
                                  .program = program,
                                  .agent = *agent,
                                  .slots = calloc(layout->count, sizeof *runner.slots)};
    if (runner.slots == NULL || !open_descriptors(&runner)) {
        fprintf(stderr, "actorctl: cannot set up the runner: %s\n", strerror(errno));
        free(runner.slots);
        return RUN_ERROR;
    }
    snprintf(runner.path, sizeof runner.path,
             "/v1/shard-runner?runner=%d.%" PRIx64 "&%s=", (int)getpid(),
             (uint64_t)clock_boottime_ns(), settings->group != NULL ? "group" : "sole");
    set_group(&runner, settings->group);
    runner.subscription = (struct subscription){
        .agent = &runner.agent, .path = runner.path, .on_event = on_event, .context = &runner};
    FOR_EACH_SLOT (slot, &runner) {
        slot->runner = &runner;
        slot->job.control.grace_ns = settings->grace_ns;
    }
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    follow_shards(&runner);
    subscription_close(&runner.subscription);
    json_decref(runner.condition);
    free(runner.slots);
    return runner.status;
}
