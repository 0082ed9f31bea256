// SPDX-License-Identifier: MIT
#include "serve_route.h"

#include "daemon/api/reload_route.h"
#include "daemon/http/stream.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// An HTTP request that waits for answers. Freed when its connection has ended.
struct serve_question {
    struct serve_question *next, **list;
    struct stream *stream;
    int64_t id;
    int missing;    // the number of answers
    json_t *result; // the lists of all answers so far
};

static void on_closed(void *context, const struct stream *stream)
{
    struct serve_question *question = context, **at = question->list;
    (void)stream;
    while (*at != question) {
        at = &(*at)->next;
    }
    *at = question->next;
    json_decref(question->result);
    free(question);
}

void serve_route_ask(struct serve_route *route, struct event_stream *events,
                     const struct request *request, struct response *response)
{
    int servers = event_stream_count_readers(events, SERVE_ROUTE_GROUP);
    json_t *result =
        json_pack("{s:i, s:[], s:[], s:[]}", "servers", servers, "changes", "errors", "warnings");
    if (servers == 0) {
        response->body = json_dumps(result, 0);
        json_decref(result);
        return;
    }
    struct serve_question *question = calloc(1, sizeof *question);
    response->stream = question != NULL ? stream_new(on_closed, question) : NULL;
    if (response->stream == NULL) {
        response_error(response, 503, "out of memory");
        json_decref(result);
        free(question);
        return;
    }
    *question = (struct serve_question){.next = route->questions,
                                        .list = &route->questions,
                                        .stream = response->stream,
                                        .id = ++route->last_id,
                                        .missing = servers,
                                        .result = result};
    route->questions = question;
    json_t *event = json_pack("{s:s, s:I, s:b}", "event", "report", "id", (json_int_t)question->id,
                              "preview", request_query(request, "preview") != NULL);
    char *text = json_dumps(event, 0);
    if (text != NULL) {
        event_stream_publish_only(events, SERVE_ROUTE_GROUP, text);
    }
    free(text);
    json_decref(event);
}

static void add_answer(struct serve_question *question, json_t *answer)
{
    const char *key;
    json_t *list;
    json_object_foreach(question->result, key, list)
    {
        json_array_extend(list, json_object_get(answer, key)); // ignores the number
    }
    if (--question->missing > 0) {
        return;
    }
    char *text = json_dumps(question->result, 0);
    if (text != NULL) {
        stream_write(question->stream, text, strlen(text));
    }
    free(text);
    stream_end(question->stream);
}

void serve_route_answer(const struct serve_route *route, const struct request *request,
                        struct response *response)
{
    json_t *answer = json_loadb(request->body, request->body_len, 0, NULL);
    int64_t id = json_integer_value(json_object_get(answer, "id"));
    struct serve_question *question = route->questions;
    while (question != NULL && question->id != id) {
        question = question->next;
    }
    if (question != NULL && question->missing > 0) {
        add_answer(question, answer);
    } else {
        response_error(response, 409, "no request waits for an answer with this id");
    }
    json_decref(answer);
}
