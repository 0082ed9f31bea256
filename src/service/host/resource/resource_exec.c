// SPDX-License-Identifier: MIT
// The resources that run a program of the service's own: its foreground command, and its checks.
#include "resource.h"

#include "base/os/path.h"
#include "base/os/standalone.h"
#include "base/os/subprocess.h"
#include "base/util/time_units.h"

#include <curl/curl.h>
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static void read_words(const struct resource *resource, const char *words[RESOURCE_WORDS_MAX + 1])
{
    const json_t *list = json_object_get(resource->definition, "exec");
    for (size_t i = 0; i <= RESOURCE_WORDS_MAX; i++) {
        words[i] = i < RESOURCE_WORDS_MAX ? json_string_value(json_array_get(list, i)) : NULL;
    }
}

static bool become_user(const struct resource *resource)
{
    const char *name = resource_text(resource, "user");
    if (name == NULL) {
        return true;
    }
    const struct passwd *user = getpwnam(name);
    if (user == NULL ||
        (user->pw_uid != geteuid() && (initgroups(name, user->pw_gid) != 0 ||
                                       setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))) {
        dprintf(STDERR_FILENO, "actorctl: cannot become the user %s: %s\n", name,
                user == NULL ? "there is no such user" : strerror(errno));
        return false;
    }
    setenv("HOME", user->pw_dir, 1);
    setenv("USER", name, 1);
    setenv("LOGNAME", name, 1);
    prctl(PR_SET_PDEATHSIG, SIGKILL); // a change of the user clears this setting
    return true;
}

static const char *program_of(const struct resource *resource)
{
    return json_string_value(json_array_get(json_object_get(resource->definition, "exec"), 0));
}

bool resource_assume_user(struct resource *resource)
{
    const char *user = resource_text(resource, "user");
    if (user != NULL && getpwnam(user) == NULL) {
        resource_explain(resource, RESOURCE_ABSENT, "there is no user %s", user);
        return false;
    }
    if (!become_user(resource)) {
        resource_explain(resource, RESOURCE_ABSENT, "`serve` must run as root to change the user");
        return false;
    }
    return true;
}

// --- The command ---------------------------------------------------------------------------------

// The command has a supervisor of its own, which finds all its descendants. The service's
// supervisor enforces the lease, and the sequence the grace period, so this one needs no deadline.
static const struct deadline no_deadline = {.until_ns = INT64_MAX / 2, .grace_ns = INT64_MAX / 4};

int resource_run_command(const void *context)
{
    const struct resource *resource = context;
    const char *words[RESOURCE_WORDS_MAX + 1];
    read_words(resource, words);
    if (resource->view != NULL) {
        char until[40];
        snprintf(until, sizeof until, "%.3f", (double)resource->view->until_ns / 1e9);
        setenv("ACTOR_UNTIL", until, 1);
    }
    subprocess_unblock_signals();
    const struct task task = task_from_command((char *const *)words);
    return become_user(resource) ? task.run(task.context) : SUBPROCESS_NOT_STARTED;
}

static void init_command(struct resource *resource)
{
    resource->supervisor = (struct supervisor){.fd = -1};
    resource->interval_ns = NS_PER_S / 4;
}

static enum resource_status start_command(struct resource *resource)
{
    const struct task task = {.run = resource_run_command, .context = resource};
    const struct directive directive = {.kind = DIRECTIVE_START,
                                        .deadline = no_deadline,
                                        .slot = resource->view->slot,
                                        .view = resource->view->view,
                                        .fence = resource->view->fence,
                                        .epoch = resource->view->epoch};
    struct cgroup none = {.fd = -1};
    struct supervisor supervisor; // not in shared memory, where the child would overwrite its pid
    if (!supervisor_start(&supervisor, &task, &none)) {
        return resource_explain(resource, RESOURCE_FAILED, "%s", strerror(errno));
    }
    resource->supervisor = supervisor;
    return supervisor_direct(&supervisor, &directive, -1) ? RESOURCE_RUNNING : RESOURCE_FAILED;
}

// Returns whether all processes of the command have ended, and then dismisses the supervisor.
static bool has_ended(struct resource *resource)
{
    struct supervisor *supervisor = &resource->supervisor;
    struct report report = {.kind = REPORT_STARTED};
    bool is_gone = supervisor->fd < 0;
    while (!is_gone && report.kind != REPORT_ENDED &&
           supervisor_report(supervisor, &report, &is_gone)) {
    }
    if (report.kind == REPORT_ENDED) {
        bool has_exited = WIFEXITED(report.status);
        resource_explain(resource, RESOURCE_STOPPED, "%s %d", has_exited ? "exit status" : "signal",
                         has_exited ? WEXITSTATUS(report.status) : WTERMSIG(report.status));
    }
    if ((is_gone || report.kind == REPORT_ENDED) && supervisor->fd >= 0) {
        resource->has_external_fault =
            is_gone || (WIFSIGNALED(report.status) && WTERMSIG(report.status) == SIGKILL);
        shutdown(supervisor->fd, SHUT_RDWR);
        close(supervisor->fd);
        supervisor->fd = -1;
    }
    return supervisor->fd < 0;
}

static enum resource_status monitor_command(struct resource *resource)
{
    return has_ended(resource) ? RESOURCE_FAILED : RESOURCE_RUNNING;
}

static enum resource_status probe_command(struct resource *resource)
{
    const char *defect = path_program_defect(program_of(resource));
    return defect == NULL ? RESOURCE_STOPPED
                          : resource_explain(resource, RESOURCE_ABSENT, "%s", defect);
}

static enum resource_status end_command(struct resource *resource, enum directive_type kind)
{
    if (has_ended(resource)) {
        return RESOURCE_STOPPED;
    }
    supervisor_direct(&resource->supervisor,
                      &(struct directive){.kind = kind, .deadline = no_deadline}, -1);
    return RESOURCE_CHANGING;
}

static enum resource_status stop_command(struct resource *resource)
{
    return end_command(resource, DIRECTIVE_STOP);
}

static enum resource_status kill_command(struct resource *resource)
{
    return end_command(resource, DIRECTIVE_KILL);
}

const struct resource_kind exec_kind = {.name = "exec",
                                        .type = ITEM_PROCESS,
                                        .is_instant = true,
                                        .init = init_command,
                                        .start = start_command,
                                        .monitor = monitor_command,
                                        .probe = probe_command,
                                        .stop = stop_command,
                                        .kill = kill_command};

// --- Checks --------------------------------------------------------------------------------------

static void init_check(struct resource *resource)
{
    resource->interval_ns = resource_time_ns(resource, "interval");
    resource->timeout_ns = resource_time_ns(resource, "timeout");
}

static size_t discard_body(const char *bytes, size_t unit, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return unit * count;
}

static enum resource_status request_url(struct resource *resource, const char *url)
{
    long status = 0;
    CURL *handle = curl_easy_init();
    curl_easy_setopt(handle, CURLOPT_URL, url);
    curl_easy_setopt(handle, CURLOPT_PROXY, "");
    curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, discard_body);
    struct authorities system = standalone_authorities();
    if (system.folder != NULL) {
        curl_easy_setopt(handle, CURLOPT_CAINFO, system.bundle);
        curl_easy_setopt(handle, CURLOPT_CAPATH, system.folder);
    }
    CURLcode result = curl_easy_perform(handle);
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(handle);
    if (result != CURLE_OK) {
        return resource_explain(resource, RESOURCE_FAILED, "%s", curl_easy_strerror(result));
    }
    return resource_explain(resource, status / 100 == 2 ? RESOURCE_RUNNING : RESOURCE_FAILED,
                            "HTTP status %ld", status);
}

static enum resource_status run_check(struct resource *resource)
{
    const char *words[RESOURCE_WORDS_MAX + 1], *url = resource_text(resource, "http");
    if (!become_user(resource)) {
        return RESOURCE_FAILED;
    }
    if (url != NULL) {
        return request_url(resource, url);
    }
    read_words(resource, words);
    int status = subprocess_run(&(struct subprocess){.words = words, .is_quiet = true});
    return resource_explain(resource, status == 0 ? RESOURCE_RUNNING : RESOURCE_FAILED,
                            "exit status %d", status);
}

const struct resource_kind check_kind = {.name = "check",
                                         .type = ITEM_CHECK,
                                         .init = init_check,
                                         .monitor = run_check,
                                         .test = run_check};
