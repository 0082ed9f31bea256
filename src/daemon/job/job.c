// SPDX-License-Identifier: MIT
#include "job.h"

#include "daemon/base/log.h"
#include "daemon/config/job_settings.h"
#include "daemon/hooks/child.h"
#include "job_program.h"
#include "private_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

enum { RUNNER_WORDS_MAX = 6 };

static struct {
    pid_t runner; // 0: none, or it has ended
    struct child *child;
    struct child_result end;
    bool is_stopped;   // by this agent
    int socket, inode; // see private_socket_open()
    char path[PRIVATE_SOCKET_PATH_BYTES];
} job;

// --- The start -----------------------------------------------------------------------------------

static bool find_actorctl(char path[PATH_MAX])
{
    char self[PATH_MAX - sizeof "actorctl"] = "";
    const char *slash =
        readlink("/proc/self/exe", self, sizeof self - 1) > 0 ? strrchr(self, '/') : NULL;
    snprintf(path, PATH_MAX, "%.*sactorctl", slash != NULL ? (int)(slash + 1 - self) : 0, self);
    int error = slash != NULL ? job_probe_file(path) : errno;
    if (error != 0) {
        log_printf(ACTOR_LOG_ERROR, "cannot run %s: %s; install it beside actord, and mount /proc",
                   printable_text(path).text, strerror(error));
    }
    return error == 0;
}

// An abstract socket reserves the name against the agents of all users. It stays open, and the
// kernel frees it however this process ends.
static bool reserve_name(const struct settings *settings)
{
    char name[JOB_NAME_BYTES];
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    for (int number = 1; fd >= 0 && number <= JOB_NAMES_MAX; number++) {
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        job_local_name(name, settings->groups[0].name, number);
        snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "actord-name-%s", name);
        if (bind(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
            return actor_link_config_set_name(settings->link, name) == ACTOR_OK;
        }
    }
    log_printf(ACTOR_LOG_ERROR, "cannot reserve a node name: %s; set --name", strerror(errno));
    return false;
}

// Tells the runner that it belongs to a job (service/host/cmd/cmd_run.c). It inherits the socket's
// inode, because a file capability of actord closes /proc/PID/fd to other processes.
static bool prepare_runner(const struct settings *settings)
{
    const char *user_value = getenv("ACTORD_JOB");
    if (user_value != NULL && setenv("ACTORD_JOB_SAVED", user_value, 1) != 0) {
        return false;
    }

    char value[32];
    snprintf(value, sizeof value, "%d%s", job.inode, settings->restarts_job ? ",restart" : "");
    return fcntl(job.inode, F_SETFD, 0) == 0 && setenv("ACTORD_JOB", value, 1) == 0 &&
           setenv("ACTORCTL_SOCKET", job.path, 1) == 0;
}

// The socket is not among the words, so that they are the same after a restart, and the runner
// waits for the command of a killed predecessor (ctl/run/orphan.h).
static _Noreturn void become_runner(const char *program, const struct settings *settings,
                                    const sigset_t *mask, pid_t agent)
{
    size_t count = 0;
    while (settings->command[count] != NULL) {
        count++;
    }
    const char **words = calloc(RUNNER_WORDS_MAX + count + 1, sizeof *words), **next = words;
    if (words == NULL) {
        _exit(STATUS_ERROR);
    }
    char grace[48];
    snprintf(grace, sizeof grace, "--grace=%.3f", (double)settings->grace_ns / 1e9);
    *next++ = program;
    *next++ = "-g";
    *next++ = settings->groups[0].name;
    *next++ = "run";
    if (settings->grace_ns >= 0) {
        *next++ = grace;
    }
    *next++ = "--";
    memcpy(next, settings->command, (count + 1) * sizeof *next);

    // A terminal's signals reach only the agent, which counts them.
    setsid();
    prctl(PR_SET_PDEATHSIG, SIGTERM);

    // SIGHUP stays blocked, because the agent may have forwarded one already.
    sigset_t blocked = *mask;
    sigaddset(&blocked, SIGHUP);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    if (getppid() == agent && prepare_runner(settings)) {
        execv(program, (char *const *)words);
        dprintf(STDERR_FILENO, "actord: cannot run %s: %s\n", program, strerror(errno));
    }
    _exit(STATUS_ERROR);
}

int job_start(const struct settings *settings, const sigset_t *mask)
{
    char program[PATH_MAX];
    // Under --restart, a missing program is a failure like any other, which the group then reports.
    int status = settings->restarts_job ? 0 : job_check_program(settings);
    if (status != 0) {
        return status;
    }
    if (!find_actorctl(program) || (settings->has_default_name && !reserve_name(settings))) {
        return STATUS_ERROR;
    }
    job.socket = private_socket_open(job.path, &job.inode);
    if (job.socket < 0) {
        return STATUS_ERROR;
    }

    signal(SIGCHLD, SIG_DFL); // an inherited SIG_IGN would discard the runner's status
    pid_t agent = getpid(), runner = fork();
    if (runner == 0) {
        become_runner(program, settings, mask, agent);
    }
    if (runner < 0) {
        log_printf(ACTOR_LOG_ERROR, "cannot start actorctl: %s", strerror(errno));
        return STATUS_ERROR;
    }
    job.runner = runner;
    if (settings->log_level >= ACTOR_LOG_NOTICE) {
        log_printf(
            ACTOR_LOG_NOTICE,
            "group %s: %s will run while this node leads; for the state: actorctl -s %s status",
            settings->groups[0].name, printable_text(settings->command[0]).text, job.path);
    }
    if (settings->restarts_job) {
        job_check_program(settings);
    }
    return 0;
}

int job_take_socket(const char **path)
{
    *path = job.path;
    return job.socket;
}

void job_forward_hangup(void)
{
    if (job.runner != 0) {
        kill(job.runner, SIGHUP);
    }
}

// --- The end -------------------------------------------------------------------------------------

static bool is_suspended(pid_t child)
{
    siginfo_t state = {0};
    waitid(P_PID, (id_t)child, &state, WSTOPPED | WNOHANG | WNOWAIT);
    return state.si_pid != 0;
}

void job_stop(void)
{
    job.is_stopped = true;
    if (job.runner == 0) {
        return;
    }

    // Only a suspended runner gets SIGCONT. LeakSanitizer stops an exiting runner with ptrace(2),
    // and waits for ever if SIGCONT cancels that stop.
    if (is_suspended(job.runner)) {
        kill(job.runner, SIGCONT);
    }
    // Unlike kill(), this lets the runner tell the request from the signal at this process's death.
    sigqueue(job.runner, SIGTERM, (union sigval){0});
}

// The runner kills the command at its second signal. Two of one kind could merge.
void job_kill(void)
{
    if (job.runner != 0) {
        kill(job.runner, SIGQUIT);
    }
    job_stop();
}

int job_exit_status(const struct agent *agent)
{
    if (job.end.end != CHILD_EXITED) {
        log_printf(ACTOR_LOG_ERROR, "actorctl %s", child_text(&job.end).text);
        return STATUS_ERROR;
    }
    if (job.end.number == 0 && !agent->has_finished_command) {
        log_line(NULL, ACTOR_LOG_ERROR, "another process has stopped actorctl");
        return STATUS_ERROR;
    }
    return job.end.number;
}

// Whether the runner has ended because the command has ended by itself.
static bool has_command_ended(const struct agent *agent)
{
    if (job.is_stopped) {
        return false;
    }
    if (job.end.end != CHILD_EXITED) {
        return false;
    }
    // A runner that another process has stopped exits with 0 too.
    return job.end.number != 0 || agent->has_finished_command;
}

static void on_runner_ended(void *context, const struct child_result *end)
{
    struct agent *agent = context;
    job.runner = 0;
    job.child = NULL;
    job.end = *end;
    enum actor_log_level level = end->number != 0 ? ACTOR_LOG_ERROR : ACTOR_LOG_NOTICE;
    if (has_command_ended(agent) && agent->settings->log_level >= level) {
        log_printf(level, "the command has ended with status %d -> leaving", end->number);
    }
    agent->leave(agent);
}

static enum status open_job(struct agent *agent, void **self)
{
    if (job.runner == 0) {
        return STATUS_OK;
    }
    *self = &job;
    if (child_adopt(&job.child, actor_link_loop(agent->link), job.runner, on_runner_ended, agent)) {
        return STATUS_OK;
    }
    log_line(NULL, ACTOR_LOG_ERROR, "cannot watch actorctl: out of memory");
    return STATUS_ERROR;
}

// The runner ends as soon as its command is dead, and a third signal ends the wait.
static bool is_busy(const void *self)
{
    (void)self;
    return job.runner != 0;
}

static void stop(void *self)
{
    (void)self;
    child_kill(job.child); // only after a failed start
}

const struct module job_module = {.open = open_job, .is_busy = is_busy, .stop = stop};
