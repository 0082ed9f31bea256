// SPDX-License-Identifier: MIT
#include "reload_route.h"

#include "daemon/http/stream.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { BACKLOG_MAX_BYTES = 65536 };

// An HTTP request that waits for a reload. Freed when its connection has ended.
struct reload_waiter {
    struct reload_waiter *next, **list;
    struct stream *stream;
    uint64_t serial; // serial number of the reload that the request waits for
    bool has_responded;
};

static void on_closed(void *context, const struct stream *stream)
{
    struct reload_waiter *waiter = context, **at = waiter->list;
    (void)stream;
    while (*at != waiter) {
        at = &(*at)->next;
    }
    *at = waiter->next;
    free(waiter);
}

void reload_route_post(struct reload_waiter **waiters, struct agent *agent,
                       struct response *response)
{
    struct reload_waiter *waiter = calloc(1, sizeof *waiter);
    response->stream = waiter != NULL ? stream_new(on_closed, waiter) : NULL;
    if (response->stream == NULL) {
        response_error(response, 503, "out of memory");
        free(waiter);
        return;
    }
    *waiter = (struct reload_waiter){.next = *waiters,
                                     .list = waiters,
                                     .stream = response->stream,
                                     .serial = agent->request_reload(agent)};
    *waiters = waiter;
}

// Sends `body` to all requests that wait for reload number `serial` or an earlier one, and frees
// `body`.
static void respond(struct reload_waiter *first, uint64_t serial, json_t *body)
{
    char *text = json_dumps(body, 0);
    for (struct reload_waiter *waiter = first; waiter != NULL; waiter = waiter->next) {
        if (waiter->has_responded || waiter->serial > serial) {
            continue;
        }
        waiter->has_responded = true;
        if (text != NULL) {
            stream_write(waiter->stream, text, strlen(text));
        }
        stream_end(waiter->stream);
    }
    free(text);
    json_decref(body);
}

// Converts an error message to a JSON string. Invalid UTF-8 is escaped: the message may quote such
// a path, or be truncated in the middle of a character.
static json_t *error_json(const char *line)
{
    json_t *text = json_string(line != NULL ? line : "out of memory");
    return text != NULL ? text : json_string(printable_text(line).text);
}

static json_t *lines_json(const struct diagnostics *diagnostics)
{
    json_t *lines = json_array();
    for (int i = 0; i < diagnostics->count && i < DIAGNOSTICS_MAX; i++) {
        json_array_append_new(lines, error_json(diagnostics->lines[i]));
    }
    return lines;
}

static json_t *report_json(const struct reload_report *report)
{
    json_t *errors = lines_json(&report->errors), *left = json_array();
    json_t *warnings = report->warnings.count > 0 ? lines_json(&report->warnings) : NULL;
    for (int i = 0; i < report->left_count; i++) {
        json_array_append_new(left, json_string(report->left[i]));
    }
    const char *result = report->errors.count > 0        ? "refused"
                         : report->restart_cause != NULL ? "restarting"
                                                         : "applied";
    return json_pack("{s:s, s:o, s:o, s:s?, s:o*}", "result", result, "errors", errors, "left",
                     left, "cause", report->restart_cause, "warnings", warnings);
}

void reload_route_respond(struct reload_waiter **waiters, const struct reload_report *report)
{
    respond(*waiters, report->serial, report_json(report));
}

void reload_route_preview(struct agent *agent, struct response *response)
{
    struct reload_report report = {0};
    agent->preview_reload(agent, &report);
    json_t *body = report_json(&report);
    response->body = json_dumps(body, 0);
    json_decref(body);
    diagnostics_clear(&report.errors);
    diagnostics_clear(&report.warnings);
}

// The readers of reloads follow a group of this name, which no real group can have.
static const char reloads_group[] = "/";

// Returns the text, which the caller frees, or NULL.
static char *reloaded_event(void)
{
    json_t *event = json_pack("{s:s}", "event", "reloaded");
    char *text = json_dumps(event, 0);
    json_decref(event);
    return text;
}

void reload_route_announce(struct event_stream *events)
{
    char *text = reloaded_event();
    if (text != NULL) {
        event_stream_publish_only(events, reloads_group, text);
        event_stream_publish_only(events, SERVE_ROUTE_GROUP, text);
    }
    free(text);
}

// The stream begins with an event, because the reader may have missed a reload or a restart.
void reload_route_get(struct event_stream *events, bool may_change, const struct request *request,
                      struct response *response)
{
    bool answers = may_change && request_query(request, "answers") != NULL, has_missed = false;
    const struct reader_options options = {.group = answers ? SERVE_ROUTE_GROUP : reloads_group,
                                           .is_runner = may_change};
    response->stream = event_stream_subscribe(events, &options, &has_missed);
    if (response->stream == NULL) {
        response_error(response, 503, "too many event stream readers");
        return;
    }
    char *text = reloaded_event();
    if (text != NULL) {
        stream_send_event(response->stream, text);
    }
    free(text);
    stream_limit(response->stream, BACKLOG_MAX_BYTES);
    response->type = "text/event-stream";
}

void reload_route_cancel(struct reload_waiter **waiters)
{
    respond(*waiters, UINT64_MAX,
            json_pack("{s:s, s:[s], s:[], s:n}", "result", "interrupted", "errors",
                      "the agent is stopping or restarting", "left", "cause"));
}
