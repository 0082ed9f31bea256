// SPDX-License-Identifier: MIT
// Batches reads, gets a read index from the leader, and serves the reads from the local state.
#include "reads.h"

#include <stdlib.h>
#include <string.h>

struct query {
    STAILQ_ENTRY(query) next;
    enum query_level level;
    uint64_t ticket, index;
    int64_t until_ns;
    caller_fn *on_answer;
    void *context;
    size_t object_len, operation_len, len;
    uint8_t bytes[];
};

void queries_init(struct queries *q, struct member *member, struct asks *asks, int64_t patience_ns)
{
    *q = (struct queries){.member = member, .asks = asks, .patience_ns = patience_ns};
    STAILQ_INIT(&q->fresh);
    STAILQ_INIT(&q->asked);
    STAILQ_INIT(&q->waiting);
}

// Detaches the list first, because callbacks may queue new reads. Such reads are never served.
static void free_list(struct query_list *list)
{
    struct query_list last = STAILQ_HEAD_INITIALIZER(last);
    struct query *query;
    STAILQ_CONCAT(&last, list);
    while ((query = STAILQ_FIRST(&last)) != NULL) {
        STAILQ_REMOVE_HEAD(&last, next);
        query->on_answer(query->context, &(struct caller_answer){.result = CALLER_NO_LEADER});
        free(query);
    }
}

void queries_free(struct queries *q)
{
    free_list(&q->fresh);
    free_list(&q->asked);
    free_list(&q->waiting);
}

bool queries_add(struct queries *q, enum query_level level, const struct caller_call *call)
{
    size_t object_len = strlen(call->object) + 1, operation_len = strlen(call->operation) + 1;
    struct query *query = calloc(1, sizeof *query + object_len + operation_len + call->len);
    if (query == NULL) {
        return false;
    }
    int64_t now_ns = member_now_ns();
    query->level = level;
    query->until_ns = call->timeout_ns > 0 ? now_ns + call->timeout_ns : INT64_MAX;
    query->on_answer = call->on_answer;
    query->context = call->context;
    query->object_len = object_len;
    query->operation_len = operation_len;
    query->len = call->len;
    memcpy(query->bytes, call->object, object_len);
    memcpy(query->bytes + object_len, call->operation, operation_len);
    if (call->len > 0) {
        memcpy(query->bytes + object_len + operation_len, call->arguments, call->len);
    }
    if (level == QUERY_HERE) {
        STAILQ_INSERT_TAIL(&q->waiting, query, next);
    } else {
        STAILQ_INSERT_TAIL(&q->fresh, query, next);
    }
    member_wake(q->member, now_ns);
    return true;
}

// --- Responses -----------------------------------------------------------------------------------

// The value is borrowed from the objects, and the next read reuses its buffer.
static void answer(struct queries *q, struct query *query)
{
    struct caller_answer answer = {.index = member_applied(q->member)};
    const char *object = (const char *)query->bytes;
    const uint8_t *arguments = query->bytes + query->object_len + query->operation_len;
    answer.result =
        objects_peek(member_objects(q->member), object, object + query->object_len,
                     query->len > 0 ? arguments : NULL, query->len, &answer.value, &answer.len);
    query->on_answer(query->context, &answer);
    free(query);
}

static void answer_ready(struct queries *q)
{
    struct query *query, *after;
    struct query_list ready = STAILQ_HEAD_INITIALIZER(ready);
    for (query = STAILQ_FIRST(&q->waiting); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->index <= member_applied(q->member)) {
            STAILQ_REMOVE(&q->waiting, query, query, next);
            STAILQ_INSERT_TAIL(&ready, query, next);
        }
    }
    while ((query = STAILQ_FIRST(&ready)) != NULL) {
        STAILQ_REMOVE_HEAD(&ready, next);
        answer(q, query);
    }
}

void queries_reply(struct queries *q, const struct reply *reply)
{
    struct query *query, *after;
    for (query = STAILQ_FIRST(&q->asked); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->ticket > reply->ticket) {
            continue;
        }
        STAILQ_REMOVE(&q->asked, query, query, next);
        query->index = reply->index;
        if (reply->refusal == RAFT_TAKEN) {
            STAILQ_INSERT_TAIL(&q->waiting, query, next);
        } else {
            STAILQ_INSERT_TAIL(&q->fresh, query, next);
        }
    }
    member_wake(q->member, member_now_ns());
}

// --- Requests to the leader ----------------------------------------------------------------------

// Sends one request for all new reads, at the strictest level among them.
static void ask(struct queries *q, int64_t now_ns)
{
    struct question question = {.ask = ASK_LEASE, .ticket = ++q->ticket};
    struct query *query;
    STAILQ_FOREACH(query, &q->fresh, next)
    {
        query->ticket = question.ticket;
        question.ask = query->level == QUERY_SURE ? ASK_READ : question.ask;
    }
    STAILQ_CONCAT(&q->asked, &q->fresh);
    q->asked_ns = now_ns;
    if (!asks_send(q->asks, &question)) {
        STAILQ_CONCAT(&q->fresh, &q->asked);
    }
}

static int64_t end_late(struct query_list *list, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    struct query *query, *after;
    for (query = STAILQ_FIRST(list); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->until_ns > now_ns) {
            next_ns = query->until_ns < next_ns ? query->until_ns : next_ns;
            continue;
        }
        STAILQ_REMOVE(list, query, query, next);
        query->on_answer(query->context, &(struct caller_answer){.result = CALLER_NO_LEADER});
        free(query);
    }
    return next_ns;
}

void queries_round(struct queries *q, int64_t now_ns)
{
    if (!STAILQ_EMPTY(&q->asked) && now_ns >= q->asked_ns + q->patience_ns) {
        STAILQ_CONCAT(&q->fresh, &q->asked); // the leader has changed, or the response was lost
    }
    if (!STAILQ_EMPTY(&q->fresh) && STAILQ_EMPTY(&q->asked) &&
        raft_leader(member_raft(q->member)) != 0) {
        ask(q, now_ns);
    }
    answer_ready(q);
    int64_t next_ns = end_late(&q->fresh, now_ns), late_ns = end_late(&q->asked, now_ns);
    next_ns = late_ns < next_ns ? late_ns : next_ns;
    late_ns = end_late(&q->waiting, now_ns);
    next_ns = late_ns < next_ns ? late_ns : next_ns;
    if (!STAILQ_EMPTY(&q->asked) || !STAILQ_EMPTY(&q->fresh)) {
        int64_t look_ns = now_ns + q->patience_ns / 4;
        next_ns = look_ns < next_ns ? look_ns : next_ns;
    }
    member_wake(q->member, next_ns);
}
