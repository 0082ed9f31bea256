// SPDX-License-Identifier: MIT
#include "job_report.h"

#include "base/util/hash.h"
#include "base/util/utf8.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PROGRAM_MAX_BYTES = 64 }; // the agent's limit

// The agent stores the hash. So few bits keep one host's lines apart, but confirm no guess of a
// password.
enum { LINE_BITS = 20 };

static json_int_t hash_line(char *const *command)
{
    uint64_t hash = FNV1A_BASIS;
    for (char *const *word = command; *word != NULL; word++) {
        hash = fnv1a(hash, *word, strlen(*word) + 1);
    }
    return (json_int_t)(murmur_mix(hash) >> (64 - LINE_BITS));
}

// Writes the file name of the program as one line of UTF-8.
static void name_program(const char *word, char name[PROGRAM_MAX_BYTES + 1])
{
    // A word that is no file may be a whole command line in quotes, an assignment or a URL.
    const char *end = word + (access(word, F_OK) == 0 ? strlen(word) : strcspn(word, " \t\n=:"));
    const char *slash = memrchr(word, '/', (size_t)(end - word));
    const char *at = slash != NULL ? slash + 1 : word;

    size_t used = 0;
    while (at < end) {
        size_t len = utf8_char_len((const uint8_t *)at, (size_t)(end - at));
        uint32_t code = 0;
        if (len > 0) {
            utf8_decode(at, &code);
        }
        const bool is_control = code < ' ' || (code >= 0x7f && code < 0xa0);
        if (is_control) {
            len = 1;
        }
        if (used + len > PROGRAM_MAX_BYTES) {
            break;
        }
        memcpy(name + used, is_control ? "?" : at, len);
        used += len;
        at += len;
    }

    if (used == 0) {
        name[used++] = '?';
    }
    name[used] = '\0';
}

static void send_report(const struct job_report *report, const struct agent *agent,
                        const char *group)
{
    static const char *const states[] = {
        [JOB_REPORT_SKIPPED] = "skipped",     [JOB_REPORT_STARTED] = "started",
        [JOB_REPORT_SUCCEEDED] = "succeeded", [JOB_REPORT_FAILED] = "failed",
        [JOB_REPORT_STOPPED] = "stopped",
    };
    char program[PROGRAM_MAX_BYTES + 1];
    name_program(report->command[0], program);
    json_t *json = json_pack("{ss ss sI ss ss}", "id", report->id, "job", program, "line",
                             hash_line(report->command), "state", states[report->state], "cause",
                             report->cause);
    char *body = json_dumps(json, 0);
    char *escaped = curl_easy_escape(NULL, group, 0);

    if (body != NULL && escaped != NULL) {
        char path[256], error_text[ERROR_MAX_BYTES];
        long status = 0;
        struct agent short_wait = *agent;
        short_wait.response_timeout_s = 1;
        snprintf(path, sizeof path, "/v1/groups/%s/job", escaped);
        free(http_request_send(&short_wait, "PUT", path, body, &status, error_text));
    }

    curl_free(escaped);
    free(body);
    json_decref(json);
}

void job_report_start(struct job_report *report, const struct agent *agent, const char *group)
{
    if (report->state == JOB_REPORT_SKIPPED && group[0] != '\0') {
        report->state = JOB_REPORT_STARTED;
        send_report(report, agent, group);
    }
}

void job_report_end(struct job_report *report, int status, bool was_stopped, int stop_signal)
{
    if (status == 0 && !was_stopped) {
        report->state = JOB_REPORT_SUCCEEDED;
    } else if (stop_signal != 0) {
        report->state = JOB_REPORT_STOPPED;
        snprintf(report->cause, sizeof report->cause, "actorctl got signal %d", stop_signal);
    } else if (was_stopped) {
        report->state = JOB_REPORT_STOPPED;
    } else if (WIFEXITED(status)) {
        report->state = JOB_REPORT_FAILED;
        snprintf(report->cause, sizeof report->cause, "exit status %d", WEXITSTATUS(status));
    } else {
        report->state = JOB_REPORT_FAILED;
        snprintf(report->cause, sizeof report->cause, "signal %d", WTERMSIG(status));
    }
}

void job_report_stop(struct job_report *report, const char *cause)
{
    if (report->state == JOB_REPORT_STARTED) {
        report->state = JOB_REPORT_STOPPED;
        snprintf(report->cause, sizeof report->cause, "%s", cause);
    }
}

void job_report_finish(struct job_report *report, const struct agent *agent, const char *group)
{
    job_report_stop(report, "the command did not start");
    // No agent may have responded, or its socket may be gone.
    if (group[0] != '\0' && agent->endpoint[0] != '\0') {
        send_report(report, agent, group);
    }
}
