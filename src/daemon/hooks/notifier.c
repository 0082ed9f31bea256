// SPDX-License-Identifier: MIT
#include "notifier.h"

#include "base/os/clock.h"
#include "base/util/utf8.h"
#include "child.h"
#include "daemon/base/log.h"
#include "daemon/http/http_client.h"
#include "hook_event.h"
#include "hook_exec.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <sys/param.h>

enum {
    HTTP_BAD_REQUEST = 400,
    HTTP_CONFLICT = 409,
    HTTP_TOO_LARGE = 413,
    HTTP_UNPROCESSABLE = 422,
    HTTP_GATEWAY_TIMEOUT = 504
};

// --- Outcomes ------------------------------------------------------------------------------------

static void log_outcome(const struct notifier *notifier)
{
    const char *group = notifier->group;
    const struct printable name = hook_receiver_name(&notifier->task);
    if (notifier->outcome == NOTIFIER_DELIVERED) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: hook on %s: %s: works again", group,
                   notifier->events, name.text);
        return;
    }
    log_printf(ACTOR_LOG_WARNING, "group %s: hook on %s: %s: %s -> %s", group, notifier->events,
               name.text, notifier->error,
               notifier->outcome == NOTIFIER_FAILED ? "retrying" : "giving up this message");
}

static void finish(struct notifier *notifier, const char *error, struct retry_failure failure)
{
    const enum notifier_outcome before = notifier->outcome;
    int64_t pause_ns;
    notifier->is_sending = false;
    snprintf(notifier->error, sizeof notifier->error, "%s", error != NULL ? error : "");
    if (error == NULL || notifier->limit == NOTIFIER_LAST_ATTEMPT) {
        notifier->outcome = error == NULL ? NOTIFIER_DELIVERED : NOTIFIER_ABANDONED;
        pause_ns = retry_rule_end(&notifier->retry, failure.retry_after_s);
    } else {
        notifier->outcome = NOTIFIER_FAILED;
        pause_ns = retry_rule_fail(&notifier->retry, failure);
    }
    if (pause_ns > 0) {
        const int64_t retry_ns = clock_boottime_ns() + pause_ns;
        notifier->retry_ns = MAX(notifier->retry_ns, retry_ns);
    }
    bool is_news = notifier->outcome != before || notifier->outcome == NOTIFIER_ABANDONED;
    if (notifier->number > 0 && is_news) {
        log_outcome(notifier);
    }
    notifier->ended(notifier->context, notifier->outcome);
}

void notifier_finish(struct notifier *notifier, const char *error)
{
    finish(notifier, error, (struct retry_failure){0});
}

static void on_ended(void *context, const struct child_result *result)
{
    struct notifier *notifier = context;
    const struct child_text outcome = child_text(result);
    bool is_success = result->end == CHILD_EXITED && result->number == 0;
    const struct retry_failure failure = {.may_have_arrived = result->end == CHILD_TIMED_OUT};
    notifier->child = NULL;
    finish(notifier, is_success ? NULL : outcome.text, failure);
}

// A message whose content is rejected must not hold up the later ones. Any other refusal, such as
// that of an expired token, concerns them all and ends with a repair.
static bool rejects_content(int status)
{
    return status == HTTP_BAD_REQUEST || status == HTTP_CONFLICT || status == HTTP_TOO_LARGE ||
           status == HTTP_UNPROCESSABLE;
}

// Copies the printable characters that fit. One blank stands for each run of blanks and other
// bytes.
static void copy_printable(char *to, size_t size, const char *text)
{
    const char *end = text + strlen(text);
    size_t used = 0;
    bool needs_blank = false;
    while (text < end) {
        const size_t len = utf8_char_len((const uint8_t *)text, (size_t)(end - text));
        uint32_t code;
        utf8_decode(text, &code);
        if (len == 0 || code <= ' ' || (code >= 0x7f && code < 0xa0)) {
            needs_blank = used > 0;
            text++;
            continue;
        }
        if (used + needs_blank + len >= size) {
            break;
        }
        if (needs_blank) {
            to[used++] = ' ';
            needs_blank = false;
        }
        memcpy(to + used, text, len);
        used += len;
        text += len;
    }
    to[used] = '\0';
}

static void on_response(void *context, int status, const char *cause)
{
    struct notifier *notifier = context;
    notifier->status = status;
    if (status / 100 == 2) {
        notifier_finish(notifier, NULL);
        return;
    }
    struct retry_failure failure = {.may_have_arrived = status == HTTP_GATEWAY_TIMEOUT};
    if (status == 0) {
        failure.may_have_arrived = http_target_timed_out_after_sending(notifier->target);
    }
    bool is_rejected;
    if (notifier->is_refusal != NULL) {
        is_rejected = notifier->is_refusal(status);
    } else {
        is_rejected = rejects_content(status);
        failure.retry_after_s = http_target_retry_after_s(notifier->target);
    }
    if (notifier->limit == NOTIFIER_SKIP_REJECTED && is_rejected) {
        notifier->limit = NOTIFIER_LAST_ATTEMPT;
    }
    copy_printable(notifier->response, sizeof notifier->response,
                   http_target_body(notifier->target));
    char text[40];
    snprintf(text, sizeof text, "responded with status %d", status);
    finish(notifier, status != 0 ? text : cause, failure);
}

// --- Attempts ------------------------------------------------------------------------------------

// Returns NULL, or why the program has not started.
static const char *run_program(struct notifier *notifier, const char *json)
{
    char **environment = hook_event_environment(json);
    if (environment == NULL) {
        return strerror(ENOMEM);
    }
    const struct child_options options = {.words = notifier->task.words,
                                          .environment = environment,
                                          .input = json,
                                          .timeout_ms = notifier->task.timeout_ns / NS_PER_MS,
                                          .grace_ms = HOOK_EXEC_GRACE_MS};
    int error = child_start(&notifier->child, notifier->loop, &options, on_ended, notifier);
    hook_event_free_environment(environment);
    return error != 0 ? strerror(-error) : NULL;
}

static bool is_outdated(void *context)
{
    const struct notifier *notifier = context;
    return notifier->is_outdated != NULL && notifier->is_outdated(notifier->context);
}

void notifier_begin(struct notifier *notifier, enum notifier_limit limit)
{
    notifier->is_sending = true;
    notifier->limit = limit;
    notifier->status = 0;
    notifier->response[0] = '\0';
}

void notifier_send(struct notifier *notifier, const char *json, enum notifier_limit limit)
{
    const char *error;
    notifier_begin(notifier, limit);
    if (json == NULL) {
        error = "out of memory";
    } else if (is_outdated(notifier)) {
        error = HTTP_OUTDATED;
    } else if (hook_action_is_bare_url(&notifier->task)) {
        error = HOOK_BARE_URL; // after an & in the query, the shell would even report success
    } else if (notifier->task.words != NULL) {
        error = run_program(notifier, json);
    } else {
        error = http_target_post(notifier->target, json, notifier->task.header_file);
    }
    if (error != NULL) {
        notifier_finish(notifier, error);
    }
}

void notifier_set_alert_interval(struct notifier *notifier, int64_t interval_ns)
{
    notifier->retry.is_for_alerts = true;
    notifier->retry.interval_ns = interval_ns;
}

int64_t notifier_ready_ns(const struct notifier *notifier)
{
    return notifier->is_sending ? INT64_MAX : notifier->retry_ns;
}

uint64_t notifier_pause_ms(const struct notifier *notifier)
{
    int64_t wait_ns = notifier->retry_ns - clock_boottime_ns();
    return wait_ns > 0 ? (uint64_t)(wait_ns / NS_PER_MS) + 1 : 0;
}

void notifier_hurry(struct notifier *notifier)
{
    notifier->retry_ns = 0;
}

json_t *notifier_describe(const struct notifier *notifier, json_t *name, bool is_waiting)
{
    const struct printable error = printable_text(notifier->error);
    const char *response = notifier->response[0] != '\0' ? notifier->response : NULL;
    return json_pack("{so ss? ss* sb sb}", "name", name, "error",
                     notifier->error[0] != '\0' ? error.text : NULL, "response", response,
                     "waiting", is_waiting, "unconfirmed", false);
}

// --- Life cycle ----------------------------------------------------------------------------------

bool notifier_open(struct notifier *notifier, struct uv_loop_s *loop, const char *group,
                   const struct hook_action *task)
{
    snprintf(notifier->group, sizeof notifier->group, "%s", group);
    notifier->loop = loop;
    if (task != NULL && !hook_action_copy(task, &notifier->task)) {
        return false;
    }
    if (notifier->task.url == NULL) {
        return true;
    }
    notifier->client = http_client_open(notifier->loop);
    if (notifier->client == NULL) {
        return false;
    }
    notifier->target =
        http_target_new(notifier->client, notifier->task.url, notifier->task.timeout_ns / NS_PER_MS,
                        on_response, notifier);
    if (notifier->target == NULL) {
        return false;
    }
    http_target_drop_outdated(notifier->target, is_outdated);
    return true;
}

void notifier_close(struct notifier *notifier)
{
    child_kill(notifier->child);
    http_target_free(notifier->target);
    http_client_close(notifier->client);
    hook_action_free(&notifier->task);
}
