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
    calls_response_fn *on_response;
    void *context;
    size_t object_len, operation_len, len;
    uint8_t bytes[];
};

void reads_init(struct reads *r, struct replica *replica, struct leader_rpc *rpc,
                int64_t response_timeout_ns)
{
    *r = (struct reads){.replica = replica, .rpc = rpc, .response_timeout_ns = response_timeout_ns};
    STAILQ_INIT(&r->unsent);
    STAILQ_INIT(&r->requested);
    STAILQ_INIT(&r->waiting);
}

// Fails all reads of a list with CALLS_NO_LEADER and frees them. The list is emptied first, because
// callbacks may queue new reads; those are never served.
static void free_list(struct pending_read_list *list)
{
    struct pending_read_list last = STAILQ_HEAD_INITIALIZER(last);
    struct pending_read *pending;
    STAILQ_CONCAT(&last, list);
    while ((pending = STAILQ_FIRST(&last)) != NULL) {
        STAILQ_REMOVE_HEAD(&last, next);
        pending->on_response(pending->context, &(struct calls_response){.result = CALLS_NO_LEADER});
        free(pending);
    }
}

void reads_free(struct reads *r)
{
    free_list(&r->unsent);
    free_list(&r->requested);
    free_list(&r->waiting);
}

bool reads_submit(struct reads *r, enum read_consistency level, const struct calls_request *call)
{
    size_t object_len = strlen(call->object) + 1, operation_len = strlen(call->operation) + 1;
    struct pending_read *pending =
        calloc(1, sizeof *pending + object_len + operation_len + call->len);
    if (pending == NULL) {
        return false;
    }
    int64_t now_ns = replica_now_ns();
    pending->level = level;
    pending->until_ns = calls_deadline_ns(now_ns, call->timeout_ns);
    pending->on_response = call->on_response;
    pending->context = call->context;
    pending->object_len = object_len;
    pending->operation_len = operation_len;
    pending->len = call->len;
    memcpy(pending->bytes, call->object, object_len);
    memcpy(pending->bytes + object_len, call->operation, operation_len);
    if (call->len > 0) {
        memcpy(pending->bytes + object_len + operation_len, call->arguments, call->len);
    }
    if (level == READ_LOCAL) {
        STAILQ_INSERT_TAIL(&r->waiting, pending, next);
    } else {
        STAILQ_INSERT_TAIL(&r->unsent, pending, next);
    }
    replica_schedule_poll(r->replica, now_ns);
    return true;
}

// cppcheck-suppress constParameter ; a function cannot be const
void reads_expire_matching(struct reads *r,
                           bool (*matches)(const void *context, const void *wanted),
                           const void *wanted)
{
    struct pending_read_list *const lists[] = {&r->unsent, &r->requested, &r->waiting};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        struct pending_read *pending;
        STAILQ_FOREACH(pending, lists[i], next)
        {
            if (matches(pending->context, wanted)) {
                pending->until_ns = 0;
            }
        }
    }
    replica_schedule_poll(r->replica, replica_now_ns());
}

// --- Responses -----------------------------------------------------------------------------------

// Runs a read on the local state and passes the result to its callback. The value is borrowed: the
// next read reuses its buffer.
static void serve_read(struct reads *r, struct pending_read *pending)
{
    struct calls_response response = {.index = replica_applied(r->replica)};
    const char *object = (const char *)pending->bytes;
    const uint8_t *arguments = pending->bytes + pending->object_len + pending->operation_len;
    response.result = objects_peek(
        replica_objects(r->replica), object, object + pending->object_len,
        pending->len > 0 ? arguments : NULL, pending->len, &response.value, &response.len);
    pending->on_response(pending->context, &response);
    free(pending);
}

static void serve_ready(struct reads *r)
{
    struct pending_read *pending, *after;
    struct pending_read_list ready = STAILQ_HEAD_INITIALIZER(ready);
    for (pending = STAILQ_FIRST(&r->waiting); pending != NULL; pending = after) {
        after = STAILQ_NEXT(pending, next);
        if (pending->index <= replica_applied(r->replica)) {
            STAILQ_REMOVE(&r->waiting, pending, pending_read, next);
            STAILQ_INSERT_TAIL(&ready, pending, next);
        }
    }
    while ((pending = STAILQ_FIRST(&ready)) != NULL) {
        STAILQ_REMOVE_HEAD(&ready, next);
        serve_read(r, pending);
    }
}

void reads_on_response(struct reads *r, const struct rpc_response *response)
{
    struct pending_read *pending, *after;
    for (pending = STAILQ_FIRST(&r->requested); pending != NULL; pending = after) {
        after = STAILQ_NEXT(pending, next);
        if (pending->ticket > response->ticket) {
            continue;
        }
        STAILQ_REMOVE(&r->requested, pending, pending_read, next);
        pending->index = response->index;
        if (response->result == RAFT_ACCEPTED) {
            STAILQ_INSERT_TAIL(&r->waiting, pending, next);
        } else {
            STAILQ_INSERT_TAIL(&r->unsent, pending, next);
        }
    }
    replica_schedule_poll(r->replica, replica_now_ns());
}

// --- Requests to the leader ----------------------------------------------------------------------

// Asks the leader for the log index that the new reads must wait for. One request serves them all,
// at the strictest consistency level among them.
static void request_index(struct reads *r, int64_t now_ns)
{
    struct rpc_request request = {.type = RPC_LEASE_READ, .ticket = ++r->ticket};
    struct pending_read *pending;
    STAILQ_FOREACH(pending, &r->unsent, next)
    {
        pending->ticket = request.ticket;
        request.type = pending->level == READ_LINEARIZABLE ? RPC_READ_INDEX : request.type;
    }
    STAILQ_CONCAT(&r->requested, &r->unsent);
    r->requested_ns = now_ns;
    if (!leader_rpc_send(r->rpc, &request)) {
        STAILQ_CONCAT(&r->unsent, &r->requested);
    }
}

static int64_t expire_reads(struct pending_read_list *list, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    struct pending_read *pending, *after;
    for (pending = STAILQ_FIRST(list); pending != NULL; pending = after) {
        after = STAILQ_NEXT(pending, next);
        if (pending->until_ns > now_ns) {
            next_ns = pending->until_ns < next_ns ? pending->until_ns : next_ns;
            continue;
        }
        STAILQ_REMOVE(list, pending, pending_read, next);
        pending->on_response(pending->context, &(struct calls_response){.result = CALLS_NO_LEADER});
        free(pending);
    }
    return next_ns;
}

void reads_poll(struct reads *r, int64_t now_ns)
{
    if (!STAILQ_EMPTY(&r->requested) && now_ns >= r->requested_ns + r->response_timeout_ns) {
        // Ask again: the leader has changed, or its response was lost.
        STAILQ_CONCAT(&r->unsent, &r->requested);
    }
    if (!STAILQ_EMPTY(&r->unsent) && STAILQ_EMPTY(&r->requested) &&
        raft_leader(replica_raft(r->replica)) != 0) {
        request_index(r, now_ns);
    }
    serve_ready(r);
    int64_t next_ns = expire_reads(&r->unsent, now_ns),
            expiry_ns = expire_reads(&r->requested, now_ns);
    next_ns = expiry_ns < next_ns ? expiry_ns : next_ns;
    expiry_ns = expire_reads(&r->waiting, now_ns);
    next_ns = expiry_ns < next_ns ? expiry_ns : next_ns;
    if (!STAILQ_EMPTY(&r->requested) || !STAILQ_EMPTY(&r->unsent)) {
        int64_t poll_ns = now_ns + r->response_timeout_ns / 4;
        next_ns = poll_ns < next_ns ? poll_ns : next_ns;
    }
    replica_schedule_poll(r->replica, next_ns);
}
