// SPDX-License-Identifier: MIT
// Batches reads, gets a read index from the leader, and serves the reads from the local state.
#include "reads.h"

#include <stdlib.h>
#include <string.h>

struct pending_read {
    STAILQ_ENTRY(pending_read) next;
    enum read_consistency level;
    uint64_t ticket, index;
    int64_t until_ns;
    calls_response_fn *on_answer;
    void *context;
    size_t object_len, operation_len, len;
    uint8_t bytes[];
};

void reads_init(struct reads *q, struct replica *member, struct leader_rpc *rpc,
                int64_t response_timeout_ns)
{
    *q = (struct reads){.member = member, .rpc = rpc, .response_timeout_ns = response_timeout_ns};
    STAILQ_INIT(&q->fresh);
    STAILQ_INIT(&q->asked);
    STAILQ_INIT(&q->waiting);
}

// Detaches the list first, because callbacks may queue new reads. Such reads are never served.
static void free_list(struct pending_read_list *list)
{
    struct pending_read_list last = STAILQ_HEAD_INITIALIZER(last);
    struct pending_read *query;
    STAILQ_CONCAT(&last, list);
    while ((query = STAILQ_FIRST(&last)) != NULL) {
        STAILQ_REMOVE_HEAD(&last, next);
        query->on_answer(query->context, &(struct calls_response){.result = CALLS_NO_LEADER});
        free(query);
    }
}

void reads_free(struct reads *q)
{
    free_list(&q->fresh);
    free_list(&q->asked);
    free_list(&q->waiting);
}

bool reads_submit(struct reads *q, enum read_consistency level, const struct calls_request *call)
{
    size_t object_len = strlen(call->object) + 1, operation_len = strlen(call->operation) + 1;
    struct pending_read *query = calloc(1, sizeof *query + object_len + operation_len + call->len);
    if (query == NULL) {
        return false;
    }
    int64_t now_ns = replica_now_ns();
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
    if (level == READ_LOCAL) {
        STAILQ_INSERT_TAIL(&q->waiting, query, next);
    } else {
        STAILQ_INSERT_TAIL(&q->fresh, query, next);
    }
    replica_schedule_poll(q->member, now_ns);
    return true;
}

// --- Responses -----------------------------------------------------------------------------------

// The value is borrowed from the objects, and the next read reuses its buffer.
static void answer(struct reads *q, struct pending_read *query)
{
    struct calls_response answer = {.index = replica_applied(q->member)};
    const char *object = (const char *)query->bytes;
    const uint8_t *arguments = query->bytes + query->object_len + query->operation_len;
    answer.result =
        objects_peek(replica_objects(q->member), object, object + query->object_len,
                     query->len > 0 ? arguments : NULL, query->len, &answer.value, &answer.len);
    query->on_answer(query->context, &answer);
    free(query);
}

static void answer_ready(struct reads *q)
{
    struct pending_read *query, *after;
    struct pending_read_list ready = STAILQ_HEAD_INITIALIZER(ready);
    for (query = STAILQ_FIRST(&q->waiting); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->index <= replica_applied(q->member)) {
            STAILQ_REMOVE(&q->waiting, query, pending_read, next);
            STAILQ_INSERT_TAIL(&ready, query, next);
        }
    }
    while ((query = STAILQ_FIRST(&ready)) != NULL) {
        STAILQ_REMOVE_HEAD(&ready, next);
        answer(q, query);
    }
}

void reads_on_response(struct reads *q, const struct rpc_response *reply)
{
    struct pending_read *query, *after;
    for (query = STAILQ_FIRST(&q->asked); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->ticket > reply->ticket) {
            continue;
        }
        STAILQ_REMOVE(&q->asked, query, pending_read, next);
        query->index = reply->index;
        if (reply->result == RAFT_ACCEPTED) {
            STAILQ_INSERT_TAIL(&q->waiting, query, next);
        } else {
            STAILQ_INSERT_TAIL(&q->fresh, query, next);
        }
    }
    replica_schedule_poll(q->member, replica_now_ns());
}

// --- Requests to the leader ----------------------------------------------------------------------

// Sends one request for all new reads, at the strictest level among them.
static void rpc_type(struct reads *q, int64_t now_ns)
{
    struct rpc_request request = {.rpc_type = RPC_LEASE_READ, .ticket = ++q->ticket};
    struct pending_read *query;
    STAILQ_FOREACH(query, &q->fresh, next)
    {
        query->ticket = request.ticket;
        request.rpc_type = query->level == READ_LINEARIZABLE ? RPC_READ_INDEX : request.rpc_type;
    }
    STAILQ_CONCAT(&q->asked, &q->fresh);
    q->requested_ns = now_ns;
    if (!leader_rpc_send(q->rpc, &request)) {
        STAILQ_CONCAT(&q->fresh, &q->asked);
    }
}

static int64_t end_late(struct pending_read_list *list, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    struct pending_read *query, *after;
    for (query = STAILQ_FIRST(list); query != NULL; query = after) {
        after = STAILQ_NEXT(query, next);
        if (query->until_ns > now_ns) {
            next_ns = query->until_ns < next_ns ? query->until_ns : next_ns;
            continue;
        }
        STAILQ_REMOVE(list, query, pending_read, next);
        query->on_answer(query->context, &(struct calls_response){.result = CALLS_NO_LEADER});
        free(query);
    }
    return next_ns;
}

void reads_poll(struct reads *q, int64_t now_ns)
{
    if (!STAILQ_EMPTY(&q->asked) && now_ns >= q->requested_ns + q->response_timeout_ns) {
        STAILQ_CONCAT(&q->fresh, &q->asked); // the leader has changed, or the response was lost
    }
    if (!STAILQ_EMPTY(&q->fresh) && STAILQ_EMPTY(&q->asked) &&
        raft_leader(replica_raft(q->member)) != 0) {
        rpc_type(q, now_ns);
    }
    answer_ready(q);
    int64_t next_ns = end_late(&q->fresh, now_ns), late_ns = end_late(&q->asked, now_ns);
    next_ns = late_ns < next_ns ? late_ns : next_ns;
    late_ns = end_late(&q->waiting, now_ns);
    next_ns = late_ns < next_ns ? late_ns : next_ns;
    if (!STAILQ_EMPTY(&q->asked) || !STAILQ_EMPTY(&q->fresh)) {
        int64_t poll_ns = now_ns + q->response_timeout_ns / 4;
        next_ns = poll_ns < next_ns ? poll_ns : next_ns;
    }
    replica_schedule_poll(q->member, next_ns);
}
