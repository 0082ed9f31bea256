// SPDX-License-Identifier: MIT
// The public API for calls and reads.
#include "strict_internal.h"

#include "strict/client/refusal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

// The application's callback for a pending call.
struct call_context {
    actor_answer_fn *on_response;
    void *context;
};

static void forward_response(void *context, const struct calls_response *response)
{
    struct call_context last = *(struct call_context *)context;
    free(context);
    last.on_response(last.context, response->result, response->value, response->len,
                     response->index);
}

static struct calls_request prepare(const char *object, const char *operation,
                                    const void *arguments, size_t len, int64_t timeout_ns,
                                    actor_answer_fn *on_done, void *context)
{
    struct call_context *call_context = malloc(sizeof *call_context);
    if (call_context != NULL) {
        *call_context = (struct call_context){on_done, context};
    }
    return (struct calls_request){.object = object,
                                  .operation = operation,
                                  .arguments = arguments,
                                  .len = arguments != NULL ? len : 0,
                                  .timeout_ns = timeout_ns,
                                  .on_response = forward_response,
                                  .context = call_context};
}

int actor_call(struct actor_strict *s, const char *object, const char *operation,
               const void *arguments, size_t len, int64_t timeout_ns, actor_answer_fn *on_done,
               void *context)
{
    STRICT_LOCK_SCOPE(s);
    struct calls_request call =
        prepare(object, operation, arguments, len, timeout_ns, on_done, context);
    if (call.context == NULL) {
        return ACTOR_ENOMEM;
    }
    if (!calls_submit(&s->calls, &call)) {
        free(call.context);
        return calls_is_well_formed(&call) ? ACTOR_ENOMEM : ACTOR_EINVAL;
    }
    return ACTOR_OK;
}

static bool has_context(const void *call_context, const void *context)
{
    return ((const struct call_context *)call_context)->context == context;
}

void actor_call_cancel(struct actor_strict *s, const void *context)
{
    STRICT_LOCK_SCOPE(s);
    calls_expire_matching(&s->calls, forward_response, has_context, context);
    reads_expire_matching(&s->reads, has_context, context);
}

int actor_read(struct actor_strict *s, enum actor_read level, const char *object,
               const char *operation, const void *arguments, size_t len, int64_t timeout_ns,
               actor_answer_fn *on_done, void *context)
{
    STRICT_LOCK_SCOPE(s);
    struct calls_request call =
        prepare(object, operation, arguments, len, timeout_ns, on_done, context);
    if (call.context == NULL || !reads_submit(&s->reads, (enum read_consistency)level, &call)) {
        free(call.context);
        return ACTOR_ENOMEM;
    }
    return ACTOR_OK;
}

int64_t actor_strict_age(const struct actor_strict *s)
{
    STRICT_LOCK_SCOPE(s);
    const struct raft *raft = replica_raft(s->replica);
    return raft_is_leader(raft) ? 0 : s->heard_ns != 0 ? replica_now_ns() - s->heard_ns : -1;
}

void actor_strict_watch(struct actor_strict *s, actor_change_fn *on_change_fn, void *context)
{
    STRICT_LOCK_SCOPE(s);
    s->on_change = on_change_fn;
    s->change_context = context;
}

const char *actor_result_name(int result)
{
    static const char *const above[] = {"done", "none", "exists", "full", "held", "bad"};
    static const char *const below[] = {"", "no-leader", "busy", "denied", "unknown"};
    if (result >= 0) {
        return result <= ACTOR_BAD ? above[result] : "bad";
    }
    return result >= ACTOR_UNKNOWN ? below[-result] : "unknown";
}

int actor_explain_bad_call(const char *object, const char *operation, bool is_read, char *text,
                           size_t size)
{
    int len = refusal_explain(object, operation, is_read, text, size);
    return len >= 0 && (size_t)len < size ? len : ACTOR_EINVAL;
}

// --- Blocking calls ------------------------------------------------------------------------------

struct waiting {
    int fd; // an eventfd that signals completion; -1: the waiting thread runs the event loop itself
    bool is_done;
    int result;
    uint8_t *to;
    size_t size, len;
    uint64_t index;
};

static void on_wait_done(void *context, int result, const void *answer, size_t len, uint64_t index)
{
    struct waiting *waiting = context;
    waiting->is_done = true;
    waiting->result = result;
    waiting->index = index;
    if (len <= waiting->size && len > 0) {
        memcpy(waiting->to, answer, len);
        waiting->len = len;
    }
    if (waiting->fd >= 0) {
        eventfd_write(waiting->fd, 1);
    }
}

static void wait_for_response(struct actor_link *link, const struct waiting *waiting)
{
    eventfd_t over;
    while (waiting->fd >= 0 && eventfd_read(waiting->fd, &over) != 0) {
    }
    while (waiting->fd < 0 && !waiting->is_done) {
        uv_run(&link->loop, UV_RUN_ONCE);
    }
}

static bool is_within_callback(const struct actor_strict *s)
{
    STRICT_LOCK_SCOPE(s);
    return s->is_in_callback || held->busy || held->is_running;
}

int actor_call_wait(struct actor_strict *s, const char *object, const char *operation,
                    const void *arguments, size_t len, int64_t timeout_ns, void *answer,
                    size_t *answer_len, uint64_t *index)
{
    struct actor_link *link = s->actor->link;
    struct waiting waiting = {.fd = -1,
                              .result = ACTOR_UNKNOWN,
                              .to = answer,
                              .size = answer_len != NULL ? *answer_len : 0};
    if (is_within_callback(s)) {
        return ACTOR_ESTATE;
    }
    if (link->has_thread && (waiting.fd = eventfd(0, EFD_CLOEXEC)) < 0) {
        return ACTOR_BUSY;
    }
    int error =
        actor_call(s, object, operation, arguments, len, timeout_ns, on_wait_done, &waiting);
    if (error == ACTOR_OK) {
        wait_for_response(link, &waiting);
    }
    if (waiting.fd >= 0) {
        close(waiting.fd);
    }
    if (answer_len != NULL) {
        *answer_len = waiting.len;
    }
    if (index != NULL) {
        *index = waiting.index;
    }
    // Return ACTOR_BAD for an invalid call, not ACTOR_EINVAL. The latter has the same numeric value
    // as ACTOR_NO_LEADER, which would make the caller retry.
    return error == ACTOR_OK ? waiting.result : error == ACTOR_EINVAL ? ACTOR_BAD : ACTOR_BUSY;
}
