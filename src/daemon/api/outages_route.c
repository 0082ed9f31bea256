// SPDX-License-Identifier: MIT
#include "outages_route.h"

#include "base/os/background.h"
#include "base/os/clock.h"
#include "daemon/http/stream.h"
#include "daemon/journal/journal.h"
#include "daemon/journal/outages.h"
#include "daemon/journal/segments.h"
#include "daemon/register/register_query.h"

#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum {
    LIMIT_DEFAULT = 100,
    LIMIT_MAX = 10000,
    NAMES_MAX = 1000000,
    SINCE_DEFAULT_S = 7 * 86400,
    SINCE_MAX_S = 1000000000,
    JOBS_MAX = 4,
    REAL_DIGITS = 13,
};

struct job {
    struct outage_query query;
    uint64_t end;         // of the journal at the first page, so that all pages see the same lines
    const char *outdated; // static, or NULL
    struct segments *segments;
    struct outages *outages;
    char name[REGISTER_NAME_BYTES]; // of the only subject
    bool lacks_name;
    char *body;
    struct waiter *waiter; // only for the loop
};

// A request, until its connection has ended.
struct waiter {
    struct stream *stream;
    struct background *background; // NULL: the job has ended
};

// A thread goes on when its client has left.
static atomic_int job_count;

// --- The job -------------------------------------------------------------------------------------

static void run_job(void *data)
{
    struct job *job = data;
    bool has_more = false;
    char next[64];
    segments_scan(job->segments, JOURNAL_ORIGIN, job->end, outages_add_line, job->outages);
    job->lacks_name = outages_lacks_subject(job->outages);
    if (job->lacks_name) {
        return;
    }
    json_t *page = outages_finish(job->outages, &has_more);
    snprintf(next, sizeof next, "%" PRIu64 "-%" PRId64 "-%zu", job->end, job->query.until_ms,
             job->query.offset + job->query.limit);
    json_t *rest =
        json_pack("{s:s?, s:s*}", "next", has_more ? next : NULL, "outdated", job->outdated);
    if (json_object_update_new(page, rest) == 0) {
        job->body = json_dumps(page, JSON_REAL_PRECISION(REAL_DIGITS));
    }
    json_decref(page);
}

static void respond(struct waiter *waiter, const char *body)
{
    if (body == NULL) {
        body = "{\"error\": \"the agent lacks memory or threads\"}";
    }
    waiter->background = NULL;
    stream_write(waiter->stream, body, strlen(body));
    stream_end(waiter->stream);
}

static void reject_name(struct response *response, const char *name)
{
    response_error(response, 404,
                   "neither the register nor the journal has a member or station named %s",
                   printable_text(name).text);
}

static void on_job_done(void *data)
{
    struct job *job = data;
    if (job->lacks_name) {
        struct response rejection = {0};
        reject_name(&rejection, job->name);
        stream_set_status(job->waiter->stream, rejection.status);
        job->body = rejection.body;
    }
    respond(job->waiter, job->body);
}

static void free_job(void *data)
{
    struct job *job = data;
    segments_release(job->segments);
    outages_free(job->outages);
    free(job->body);
    free(job);
    job_count--;
}

static void on_closed(void *context, const struct stream *stream)
{
    struct waiter *waiter = context;
    (void)stream;
    background_cancel(waiter->background);
    free(waiter);
}

static struct outage_subject subject_of(const struct name_view *view)
{
    return (struct outage_subject){.name = view->name,
                                   .reason = view->reason,
                                   .since_ms = view->since_ms,
                                   .has_left_earlier = view->has_left_earlier,
                                   .details = view->details,
                                   .is_station = view->is_station,
                                   .is_muted = view->is_muted};
}

// `only` is NULL for all names.
static struct outages *collect_subjects(const struct agent_group *group,
                                        const struct outage_query *query, const char *only)
{
    struct outages *outages = outages_new(query);
    struct name_cursor cursor = {0};
    struct name_view view;
    if (outages != NULL && only != NULL) {
        struct outage_subject subject = {.name = only, .is_dropped = true};
        if (register_look_up(group, only, &view)) {
            subject = subject_of(&view);
        }
        outages_add_subject(outages, &subject);
        return outages;
    }
    while (outages != NULL && register_walk(group, &cursor, &view)) {
        struct outage_subject subject = subject_of(&view);
        subject.may_end = view.may_end;
        subject.has_ended = name_has_ended(&view);
        outages_add_subject(outages, &subject);
    }
    return outages;
}

// Takes the draft's `outages`.
static void start_job(const struct agent_group *group, const struct job *draft,
                      struct response *response)
{
    static const struct background_ops ops = {run_job, on_job_done, free_job};
    struct job *job = malloc(sizeof *job);
    struct waiter *waiter = calloc(1, sizeof *waiter);
    bool has_memory = job != NULL && waiter != NULL && draft->outages != NULL;
    struct stream *stream = has_memory ? stream_new(on_closed, waiter) : NULL;
    if (stream == NULL) {
        response_error(response, 503, "out of memory");
        outages_free(draft->outages);
        free(waiter);
        free(job);
        return;
    }
    *job = *draft;
    job->segments = segments_hold(journal_segments(group->journal));
    job->waiter = waiter;
    job_count++;
    stream_withhold(stream);
    response->stream = waiter->stream = stream;
    waiter->background = background_start(actor_link_loop(group->agent->link), &ops, job);
    if (waiter->background == NULL) {
        respond(waiter, NULL);
    }
}

// --- The request ---------------------------------------------------------------------------------

// Reads a number from 1 to `max`, and the character `last` after it.
static bool take_number(const char **text, char last, uint64_t max, uint64_t *number)
{
    char *end;
    if (!isdigit((unsigned char)**text)) {
        return false;
    }
    *number = strtoull(*text, &end, 10);
    *text = end + 1;
    return *end == last && *number >= 1 && *number <= max;
}

// Returns NULL, or what is wrong with the query.
static const char *parse_query(const struct request *request, struct job *job)
{
    const char *since = request_query(request, "since"), *limit = request_query(request, "limit");
    const char *after = request_query(request, "after"), *names = request_query(request, "names");
    uint64_t since_s = SINCE_DEFAULT_S, count = LIMIT_DEFAULT, offset = 0, names_max = 0;
    uint64_t until_ms = (uint64_t)clock_realtime_ms();
    if (since != NULL && !take_number(&since, '\0', SINCE_MAX_S, &since_s)) {
        return "since must be a number of seconds from 1 to 1000000000";
    }
    if (limit != NULL && !take_number(&limit, '\0', LIMIT_MAX, &count)) {
        return "limit must be a number from 1 to 10000";
    }
    if (names != NULL && !take_number(&names, '\0', NAMES_MAX, &names_max)) {
        return "names must be a number from 1 to 1000000";
    }
    if (after != NULL && after[0] != '\0') {
        bool is_valid = take_number(&after, '-', job->end, &job->end) &&
                        take_number(&after, '-', REGISTER_TIME_MAX_MS, &until_ms) &&
                        take_number(&after, '\0', INT32_MAX, &offset);
        if (!is_valid) {
            return "after must be the value of `next` in this agent's previous page";
        }
    }
    job->query.until_ms = (int64_t)until_ms;
    job->query.from_ms = job->query.until_ms - (int64_t)since_s * MS_PER_S;
    job->query.offset = (size_t)offset;
    job->query.limit = (size_t)count;
    job->query.names_max = (size_t)names_max;
    return NULL;
}

// `name` is NULL except for OUTAGES_OF_SUBJECT.
static void serve(const struct agent_group *group, const struct request *request,
                  enum outage_view view, const char *name, struct response *response)
{
    struct job job = {.query.view = view, .outdated = register_blindness(group)};
    if (group->journal == NULL) {
        response_error(response, 409, "%s: ask another agent", job.outdated);
        return;
    }
    job.end = journal_end(group->journal);
    const char *error = parse_query(request, &job);
    if (error != NULL) {
        response_error(response, 400, "%s", error);
    } else if (name != NULL && strlen(name) >= sizeof job.name) {
        reject_name(response, name);
    } else if (job_count >= JOBS_MAX) {
        response_error(response, 503, "%d queries are reading the journal: try again", JOBS_MAX);
    } else {
        snprintf(job.name, sizeof job.name, "%s", name != NULL ? name : "");
        job.outages = collect_subjects(group, &job.query, name);
        start_job(group, &job, response);
    }
}

void outages_route_get(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    const char *name = request_query(request, "name");
    serve(group, request, name != NULL ? OUTAGES_OF_SUBJECT : OUTAGES_RANKING, name, response);
}

void outages_route_get_recent(struct agent_group *group, const struct request *request,
                              struct response *response)
{
    serve(group, request, OUTAGES_RECENT, NULL, response);
}
