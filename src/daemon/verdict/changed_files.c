// SPDX-License-Identifier: MIT
// The cause `files-changed`. A thread looks at the files that the agent has read, and after a
// change a trial start (trial_start.h) checks them.
#include "base/os/background.h"
#include "base/util/hash.h"
#include "daemon/agent/module.h"
#include "daemon/base/log.h"
#include "daemon/config/named_files.h"
#include "daemon/config/raw_values.h"
#include "daemon/hooks/child.h"
#include "daemon/verdict/rules/verdict.h"

#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

enum {
    SCAN_MS = 5000,
    TRIAL_MS = 30000,
    RETRY_MS = 30000, // after a failed trial, because the repair may change no watched file
};

struct changed_files {
    struct agent *agent;
    uv_timer_t timer;
    json_t *loaded; // the survey of the running settings; NULL: nothing is watched
    json_t *paths;
    uint64_t stamp;    // of `paths`, when they were last read
    uint64_t retry_ms; // when a trial is due without a change
    struct background *scan;
    struct child *trial;
    FILE *exchange; // the trial's input and result
    char problem[SENTENCE_BYTES];
};

// --- Trials --------------------------------------------------------------------------------------

static bool contains(const json_t *array, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (json_equal(json_array_get(array, i), item)) {
            return true;
        }
    }
    return false;
}

// A node encrypts with its first key, which each other node must have.
static bool are_compatible(const json_t *keys, const json_t *others)
{
    if (json_equal(keys, others)) {
        return true;
    }
    return contains(keys, json_array_get(others, 0)) && contains(others, json_array_get(keys, 0));
}

static void find_problem(const json_t *loaded, const json_t *result, char problem[SENTENCE_BYTES])
{
    // Name only the place of a mistake. Its message may quote a secret, and a verdict is published.
    const char *invalid = json_string_value(json_object_get(result, "invalid"));
    if (invalid != NULL) {
        const char *end = strstr(invalid, ": ");
        sentence_add(problem, "", "the settings cannot be read (%.*s)",
                     end != NULL ? (int)(end - invalid) : 0, invalid);
        return;
    }
    // Ignore a problem with which the agent has started, because the next start would be no worse.
    const json_t *problems = json_object_get(result, "problems");
    for (size_t i = 0; i < json_array_size(problems); i++) {
        if (!contains(json_object_get(loaded, "problems"), json_array_get(problems, i))) {
            sentence_add(problem, "", "%s", json_string_value(json_array_get(problems, i)));
            return;
        }
    }
    if (!are_compatible(json_object_get(loaded, "keys"), json_object_get(result, "keys"))) {
        sentence_add(problem, "", "key-file does not match the key that the group uses");
    }
}

static void end_trial(struct changed_files *files)
{
    child_kill(files->trial);
    files->trial = NULL;
    if (files->exchange != NULL) {
        fclose(files->exchange);
        files->exchange = NULL;
    }
}

static void watch(struct changed_files *files, json_t *paths)
{
    json_decref(files->paths);
    files->paths = json_incref(paths);
}

static void on_trial_ended(void *context, const struct child_result *end)
{
    struct changed_files *files = context;
    int fd = fileno(files->exchange);
    json_t *result = lseek(fd, 0, SEEK_SET) == 0 ? json_loadfd(fd, 0, NULL) : NULL;
    files->trial = NULL;
    end_trial(files);
    if (result == NULL) {
        log_printf(ACTOR_LOG_WARNING, "the check of changed files %s; run `actord --check`",
                   child_text(end).text);
        return;
    }
    files->problem[0] = '\0';
    find_problem(files->loaded, result, files->problem);
    if (files->problem[0] == '\0') {
        files->retry_ms = UINT64_MAX;
    }
    if (json_object_get(result, "paths") != NULL) {
        watch(files, json_object_get(result, "paths"));
    }
    json_decref(result);
}

// The caller frees the array, whose strings are borrowed.
static char **trial_environment(void)
{
    static char variable[] = TRIAL_START_VARIABLE "=1";
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    char **environment = calloc(count + 2, sizeof *environment);
    if (environment != NULL) {
        memcpy(environment, environ, count * sizeof *environment);
        environment[count] = variable;
    }
    return environment;
}

// A trial for which resources are short is left to the retry.
static void begin_trial(struct changed_files *files)
{
    files->retry_ms = uv_now(files->timer.loop) + RETRY_MS;
    int fd = memfd_create("actord-trial", MFD_CLOEXEC);
    if (fd < 0) {
        return;
    }
    files->exchange = fdopen(fd, "w+");
    if (files->exchange == NULL) {
        close(fd);
        return;
    }
    raw_values_save(files->agent->settings->raw_values, files->exchange);
    char **environment = trial_environment();
    const struct child_options options = {.program = "/proc/self/exe",
                                          .words = files->agent->argv,
                                          .environment = environment,
                                          .input_fd = fd,
                                          .timeout_ms = TRIAL_MS};
    bool is_ready =
        environment != NULL && fflush(files->exchange) == 0 && lseek(fd, 0, SEEK_SET) == 0;
    if (!is_ready ||
        child_start(&files->trial, files->timer.loop, &options, on_trial_ended, files) != 0) {
        end_trial(files);
    }
    free(environment);
}

// --- Scans ---------------------------------------------------------------------------------------

static uint64_t add_stamp(uint64_t stamp, const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return stamp;
    }
    const int64_t version[] = {(int64_t)status.st_ino, status.st_size, status.st_ctim.tv_sec,
                               status.st_ctim.tv_nsec};
    return fnv1a(stamp, version, sizeof version);
}

static uint64_t stamp_of(const json_t *paths)
{
    uint64_t stamp = 0;
    for (size_t i = 0; i < json_array_size(paths); i++) {
        glob_t found = {0};
        glob(json_string_value(json_array_get(paths, i)), GLOB_NOCHECK, NULL, &found);
        for (size_t j = 0; j < found.gl_pathc; j++) {
            stamp = add_stamp(stamp, found.gl_pathv[j]);
        }
        globfree(&found);
    }
    return stamp;
}

struct scan {
    struct changed_files *files; // only for the loop
    json_t *paths;
    uint64_t stamp;
};

static void run_scan(void *data)
{
    struct scan *scan = data;
    scan->stamp = stamp_of(scan->paths);
}

static void on_scanned(void *data)
{
    const struct scan *scan = data;
    struct changed_files *files = scan->files;
    files->scan = NULL;
    if (scan->stamp != files->stamp || uv_now(files->timer.loop) >= files->retry_ms) {
        files->stamp = scan->stamp;
        begin_trial(files);
    }
}

static void free_scan(void *data)
{
    struct scan *scan = data;
    json_decref(scan->paths);
    free(scan);
}

static void on_timer(uv_timer_t *timer)
{
    static const struct background_ops ops = {run_scan, on_scanned, free_scan};
    struct changed_files *files = timer->data;
    if (files->scan != NULL || files->trial != NULL) {
        return;
    }
    struct scan *scan = malloc(sizeof *scan);
    if (scan != NULL) {
        *scan = (struct scan){.files = files, .paths = json_deep_copy(files->paths)};
        files->scan = background_start(timer->loop, &ops, scan);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void forget(struct changed_files *files)
{
    uv_timer_stop(&files->timer);
    background_cancel(files->scan);
    files->scan = NULL;
    end_trial(files);
    watch(files, NULL);
    json_decref(files->loaded);
    files->problem[0] = '\0';
}

// Looks only at files that the start or the reload has just used.
static void adopt(struct changed_files *files)
{
    const struct settings *settings = files->agent->settings;
    files->loaded = named_files_survey(settings);
    watch(files, json_object_get(files->loaded, "paths"));
    files->stamp = stamp_of(files->paths);
    // A restart passes the settings on without their sources, which a trial then finds.
    bool lacks_sources = files->loaded != NULL && settings->raw_values->is_loaded;
    files->retry_ms = lacks_sources ? 0 : UINT64_MAX;
    if (lacks_sources || json_array_size(files->paths) > 0) {
        uv_timer_start(&files->timer, on_timer, SCAN_MS, SCAN_MS);
    }
}

static void on_reloaded(void *self, const struct reload_report *report)
{
    if (report->errors.count == 0 && report->restart_cause == NULL) {
        forget(self);
        adopt(self);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    const struct changed_files *files = self;
    (void)group;
    if (files->problem[0] != '\0') {
        causes_add(causes, CAUSE_FILES_CHANGED,
                   "a changed file would break this host's next start: %s", files->problem);
    }
}

static enum status open_files(struct agent *agent, void **self)
{
    struct changed_files *files = calloc(1, sizeof *files);
    if (files == NULL) {
        return STATUS_ERROR;
    }
    files->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &files->timer);
    *self = files->timer.data = files;
    adopt(files);
    return STATUS_OK;
}

static void stop(void *self)
{
    struct changed_files *files = self;
    forget(files);
    uv_close((uv_handle_t *)&files->timer, NULL);
}

const struct module changed_files_module = {.open = open_files,
                                            .reloaded = on_reloaded,
                                            .add_causes = add_causes,
                                            .stop = stop,
                                            .free = free};
