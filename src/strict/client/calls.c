// SPDX-License-Identifier: MIT
// Queues calls to the replicated objects, sends them to the leader and retries them. Also holds the
// leader's side, which appends the received calls to the Raft log.
#include "calls.h"

#include "base/util/byte_order.h"
#include "base/util/time_units.h"
#include "strict/replica/raft_codec.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define BACKOFF_NS (10 * NS_PER_MS) // backoff after a call was rejected or could not be sent

enum {
    // The maximum number of calls that may be pending at once. This also bounds the members'
    // response cache, which keeps a response until this client has acknowledged it and all earlier
    // responses.
    PENDING_MAX = OBJECTS_CALLS_MAX,
    PENDING_BYTES = 4 * 1024 * 1024,
    FRAME_BYTES = 256 * 1024, // a frame of calls is sent once it reaches this size
};

struct pending_call {
    STAILQ_ENTRY(pending_call) next;
    uint64_t number; // the call's sequence number in the session; 0: never sent
    // An acknowledgement that travels with this call: the sequence number of an earlier, blocked
    // call (such as a wait for a lock) whose final response has arrived; 0: none. A resend repeats
    // it.
    uint64_t late_ack;
    int64_t until_ns;
    bool needs_outcome, has_timed_out;
    calls_response_fn *on_response; // receives the call's result; NULL if the result is not wanted
    void *context;
    int result;
    uint64_t index;
    uint8_t *value;
    size_t value_len;
    // Lengths of the object name and operation name (each with its NUL), and of the arguments.
    size_t object_len, operation_len, len;
    uint8_t bytes[];
};

void calls_init(struct calls *c, struct replica *replica, const char *name,
                int64_t response_timeout_ns)
{
    *c = (struct calls){.replica = replica,
                        .name = name,
                        .response_timeout_ns = response_timeout_ns,
                        .due_ns = INT64_MAX};
    STAILQ_INIT(&c->active);
    STAILQ_INIT(&c->waiting);
    STAILQ_INIT(&c->completed);
}

static void free_list(struct pending_list *list)
{
    struct pending_call *p;
    while ((p = STAILQ_FIRST(list)) != NULL) {
        STAILQ_REMOVE_HEAD(list, next);
        free(p->value);
        free(p);
    }
}

void calls_close(struct calls *c)
{
    free_list(&c->active);
    free_list(&c->waiting);
    free_list(&c->completed);
    buffer_free(&c->frame);
}

// --- Completed calls -----------------------------------------------------------------------------

static void finish(struct calls *c, struct pending_call *p, int result)
{
    p->result = result;
    c->count--;
    c->bytes -= p->len;
    STAILQ_INSERT_TAIL(&c->completed, p, next);
}

// Runs the callbacks of completed calls and frees the calls. A callback may add further completed
// calls, which are handled too.
static void run_callbacks(struct calls *c)
{
    struct pending_call *p;
    while ((p = STAILQ_FIRST(&c->completed)) != NULL) {
        struct calls_response response = {p->result, p->value, p->value_len, p->index, p->number};
        STAILQ_REMOVE_HEAD(&c->completed, next);
        if (p->on_response != NULL) {
            p->on_response(p->context, &response);
        }
        free(p->value);
        free(p);
    }
}

// Removes a call from a list, and advances the send cursor `next` if it points to that call.
static void unlink_call(struct calls *c, struct pending_list *list, struct pending_call *p)
{
    c->next = c->next == p ? STAILQ_NEXT(p, next) : c->next;
    STAILQ_REMOVE(list, p, pending_call, next);
}

// Completes calls of a list with `result`: those already sent if `are_sent` is true, otherwise
// those not yet sent.
static void finish_all(struct calls *c, struct pending_list *list, bool are_sent, int result)
{
    struct pending_call *after;
    for (struct pending_call *p = STAILQ_FIRST(list); p != NULL; p = after) {
        after = STAILQ_NEXT(p, next);
        if ((p->number != 0) == are_sent) {
            unlink_call(c, list, p);
            finish(c, p, result);
        }
    }
}

void calls_abort_all(struct calls *c)
{
    finish_all(c, &c->active, false, CALLS_NO_LEADER);
    finish_all(c, &c->active, true, CALLS_UNKNOWN);
    finish_all(c, &c->waiting, true, CALLS_UNKNOWN);
    run_callbacks(c);
}

// --- New calls -----------------------------------------------------------------------------------

static struct pending_call *new_pending(const struct calls_request *call)
{
    size_t object_len = strlen(call->object) + 1, operation_len = strlen(call->operation) + 1;
    struct pending_call *p = calloc(1, sizeof *p + object_len + operation_len + call->len);
    if (p != NULL) {
        p->on_response = call->on_response;
        p->context = call->context;
        p->needs_outcome = call->needs_outcome;
        p->object_len = object_len;
        p->operation_len = operation_len;
        p->len = call->len;
        memcpy(p->bytes, call->object, object_len);
        memcpy(p->bytes + object_len, call->operation, operation_len);
        if (call->len > 0) {
            memcpy(p->bytes + object_len + operation_len, call->arguments, call->len);
        }
    }
    return p;
}

static size_t write_call(const struct calls *c, const struct pending_call *p, uint8_t *to,
                         size_t size)
{
    const struct pending_call *first = STAILQ_FIRST(&c->active);
    bool is_first = first == NULL || first->number == 0 || first->number > p->number;
    struct objects_call call = {
        .session = c->session,
        .number = p->number,
        .confirmed = (is_first ? p->number : first->number) - 1,
        .late_ack = p->late_ack,
        .object = (const char *)p->bytes,
        .operation = (const char *)p->bytes + p->object_len,
        .arguments = p->len > 0 ? p->bytes + p->object_len + p->operation_len : NULL,
        .len = p->len,
    };
    return objects_command_call(to, size, &call);
}

int64_t calls_deadline_ns(int64_t now_ns, int64_t timeout_ns)
{
    return timeout_ns > 0 && timeout_ns < INT64_MAX - now_ns ? now_ns + timeout_ns : INT64_MAX;
}

// Test-encodes the call with the longest possible header, so that it fits whatever sequence number
// it gets later.
bool calls_is_well_formed(const struct calls_request *call)
{
    uint8_t command[OBJECTS_COMMAND_MAX];
    const struct objects_call longest = {.session = UINT64_MAX,
                                         .number = UINT64_MAX,
                                         .late_ack = UINT64_MAX,
                                         .object = call->object,
                                         .operation = call->operation,
                                         .arguments = call->len > 0 ? call->arguments : NULL,
                                         .len = call->len};
    return objects_command_call(command, sizeof command, &longest) > 0;
}

bool calls_submit(struct calls *c, const struct calls_request *call)
{
    struct pending_call *p = calls_is_well_formed(call) ? new_pending(call) : NULL;
    if (p == NULL) {
        return false;
    }
    int64_t now_ns = replica_now_ns();
    p->until_ns = calls_deadline_ns(now_ns, call->timeout_ns);
    c->count++;
    c->bytes += p->len;
    // Reject the call if too many are pending. Calls without a callback are exempt: they release a
    // lock or cancel a wait, and nothing would retry them.
    if (p->on_response != NULL && (c->count > PENDING_MAX || c->bytes > PENDING_BYTES)) {
        finish(c, p, CALLS_BUSY);
    } else {
        STAILQ_INSERT_TAIL(&c->active, p, next);
        c->next = c->next != NULL ? c->next : p;
        c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
    }
    replica_schedule_poll(c->replica, now_ns);
    return true;
}

// --- Responses -----------------------------------------------------------------------------------

static struct pending_call *find(const struct pending_list *list, uint64_t number)
{
    struct pending_call *p;
    STAILQ_FOREACH(p, list, next)
    {
        if (p->number == number) {
            return p;
        }
    }
    return NULL;
}

static void end_session(struct calls *c)
{
    c->session = c->nonce = c->number = c->late_ack_count = 0;
    finish_all(c, &c->active, true, CALLS_UNKNOWN);
    finish_all(c, &c->waiting, true, CALLS_UNKNOWN);
    c->next = STAILQ_FIRST(&c->active);
}

static void on_session_response(struct calls *c, const struct objects_response *response)
{
    if (response->result == OBJECTS_DONE && response->nonce == c->nonce && c->nonce != 0) {
        c->session = response->session;
    } else if (response->result == OBJECTS_FULL && response->nonce == c->nonce && c->nonce != 0) {
        c->nonce = 0;
        finish_all(c, &c->active, false, CALLS_BUSY);
    } else if (response->result == OBJECTS_ENDED && response->session == c->session &&
               c->session != 0) {
        end_session(c);
    }
}

static void copy_value(struct pending_call *p, const struct objects_response *response)
{
    p->index = response->index;
    p->value = response->len > 0 ? malloc(response->len) : NULL;
    if (p->value != NULL) {
        memcpy(p->value, response->value, response->len);
        p->value_len = response->len;
    }
}

// Notes that the final response to a blocked call (one that waited, such as for a lock) has
// arrived. A later call reports this to the members, which cache the response until then.
static void queue_late_ack(struct calls *c, uint64_t number)
{
    if (c->late_ack_count < OBJECTS_WAITING_MAX) {
        c->late_ack[c->late_ack_count++] = number;
    }
}

void calls_on_response(struct calls *c, const struct objects_response *response)
{
    if (response->number == 0) {
        on_session_response(c, response);
        return;
    }
    if (response->session != c->session || c->session == 0) {
        return;
    }
    if (response->result == OBJECTS_ENDED) {
        end_session(c);
        return;
    }
    if (response->result == OBJECTS_ORDER) {
        calls_resend_all(c);
        return;
    }
    struct pending_call *p = find(&c->active, response->number);
    if (p != NULL) {
        unlink_call(c, &c->active, p);
        if (response->result == OBJECTS_WAITING) {
            STAILQ_INSERT_TAIL(&c->waiting, p, next);
            // The call already timed out before it became blocked. Make its deadline due now, so
            // that the next poll cancels the wait.
            if (p->has_timed_out) {
                p->until_ns = c->due_ns = 0;
            }
            return;
        }
    } else if (response->result != OBJECTS_WAITING) {
        p = find(&c->waiting, response->number);
        if (p != NULL) {
            unlink_call(c, &c->waiting, p);
            queue_late_ack(c, p->number);
        }
    }
    if (p != NULL) {
        copy_value(p, response);
        finish(c, p, response->result);
    }
}

void calls_resend_all(struct calls *c)
{
    c->next = STAILQ_FIRST(&c->active);
    c->must_resend_waiting = true;
    replica_schedule_poll(c->replica, replica_now_ns());
}

// Handles the leader's rejection of calls. The frame's body is the sequence number of the first
// call to resend; 0 means all calls.
bool calls_receive_rejection(struct calls *c, const uint8_t *body, size_t len)
{
    if (len != 8) {
        return false;
    }
    struct pending_call *p = find(&c->active, be_load(body, 8));
    c->next = p != NULL ? p : STAILQ_FIRST(&c->active);
    c->must_resend_waiting |= be_load(body, 8) == 0;
    c->backoff_until_ns = replica_now_ns() + BACKOFF_NS;
    replica_schedule_poll(c->replica, c->backoff_until_ns);
    return true;
}

// --- Sending -------------------------------------------------------------------------------------

static bool is_leader(const struct calls *c)
{
    return raft_is_leader(replica_raft(c->replica));
}

static bool has_leader(const struct calls *c)
{
    uint64_t leader = raft_leader(replica_raft(c->replica));
    return leader != 0 && (is_leader(c) || mesh_is_up(replica_mesh(c->replica), leader));
}

// Sends the batched calls to the leader in one frame, which starts with the first call's sequence
// number. That number is 0 for a frame that opens or ends a session, or that resends blocked calls
// (such as waits for a lock).
static bool send_frame(struct calls *c)
{
    uint64_t leader = raft_leader(replica_raft(c->replica));
    uv_buf_t body = uv_buf_init((char *)c->frame.bytes, (unsigned)c->frame.to);
    bool is_sent =
        c->frame.to == 0 || mesh_send(replica_mesh(c->replica), leader, FRAME_CALLS, &body, 1);
    c->frame.to = 0;
    return is_sent;
}

// Proposes a command locally, or appends it to the frame that send_frame() sends to the leader.
// Returns false if the command cannot be submitted now.
static bool submit_command(struct calls *c, uint64_t number, const uint8_t *command, size_t len)
{
    uint64_t index;
    if (is_leader(c)) {
        return replica_propose(c->replica, command, len, &index) == RAFT_ACCEPTED;
    }
    size_t head = c->frame.to == 0 ? 8 : 0;
    uint8_t *to = buffer_extend(&c->frame, head + 4 + len);
    if (to == NULL) {
        return false;
    }
    if (head > 0) {
        be_store(to, number, 8);
    }
    be_store(to + head, len, 4);
    memcpy(to + head + 4, command, len);
    return c->frame.to < FRAME_BYTES || send_frame(c);
}

static bool send_call(struct calls *c, const struct pending_call *p, uint64_t number)
{
    uint8_t command[OBJECTS_COMMAND_MAX];
    return submit_command(c, number, command, write_call(c, p, command, sizeof command));
}

static void back_off(struct calls *c, int64_t now_ns)
{
    c->frame.to = 0;
    c->backoff_until_ns = now_ns + BACKOFF_NS;
}

// Gives a call the session's next sequence number. If the final response to an earlier, blocked
// call has yet to be acknowledged, this call also carries that acknowledgement. A resent call keeps
// both values, so that it is identical to the original.
static void assign_number(struct calls *c, struct pending_call *p)
{
    if (p->number == 0) {
        p->number = ++c->number;
        p->late_ack = c->late_ack_count > 0 ? c->late_ack[--c->late_ack_count] : 0;
    }
}

// Sends the unsent calls in order, starting at the cursor `next`.
static void send_calls(struct calls *c, int64_t now_ns)
{
    struct pending_call *first = c->next;
    while (c->next != NULL) {
        assign_number(c, c->next);
        if (!send_call(c, c->next, c->next->number)) {
            back_off(c, now_ns);
            return;
        }
        c->next = STAILQ_NEXT(c->next, next);
    }
    if (!send_frame(c)) {
        c->next = first;
        back_off(c, now_ns);
    }
    c->sent_ns = now_ns;
}

static void send_waiting(struct calls *c, int64_t now_ns)
{
    const struct pending_call *p;
    c->must_resend_waiting = false;
    STAILQ_FOREACH(p, &c->waiting, next)
    {
        c->must_resend_waiting |= !send_call(c, p, 0);
    }
    if (!send_frame(c) || c->must_resend_waiting) {
        c->must_resend_waiting = true;
        back_off(c, now_ns);
    }
}

static void open_session(struct calls *c, int64_t now_ns)
{
    uint8_t command[512];
    if (c->nonce != 0 && now_ns < c->sent_ns + c->response_timeout_ns) {
        return;
    }
    while (c->nonce == 0) {
        randombytes_buf(&c->nonce, sizeof c->nonce);
        c->nonce &= INT64_MAX;
    }
    c->sent_ns = now_ns;
    size_t len = objects_command_open(command, sizeof command, c->name, c->nonce);
    if (!submit_command(c, 0, command, len) || !send_frame(c)) {
        c->sent_ns = now_ns - c->response_timeout_ns;
        back_off(c, now_ns);
    }
}

static void send_all(struct calls *c, int64_t now_ns)
{
    bool is_overdue = !STAILQ_EMPTY(&c->active) && c->next == NULL &&
                      now_ns >= c->sent_ns + c->response_timeout_ns;
    if (now_ns < c->backoff_until_ns || !has_leader(c)) {
        return;
    }
    if (c->session == 0) {
        if (!STAILQ_EMPTY(&c->active)) {
            open_session(c, now_ns);
        }
        return;
    }
    if (is_overdue) {
        calls_resend_all(c);
    }
    if (c->must_resend_waiting) {
        send_waiting(c, now_ns);
    }
    if (c->next != NULL && now_ns >= c->backoff_until_ns) {
        send_calls(c, now_ns);
    }
}

// --- Timeouts ------------------------------------------------------------------------------------

// Asks the cluster to remove a blocked call from its wait queue. The call may succeed before this
// request is applied; the call's own response tells which happened.
static void withdraw(struct calls *c, struct pending_call *p)
{
    uint8_t number[10] = {0x81, 0x1b}; // CBOR: an array of one 64-bit integer
    be_store(number + 2, p->number, 8);
    p->until_ns = INT64_MAX;
    calls_submit(c, &(struct calls_request){.object = (const char *)p->bytes,
                                            .operation = "withdraw",
                                            .arguments = number,
                                            .len = sizeof number});
}

// Handles the timeout of a call that was already sent. The callback gets CALLS_UNKNOWN now, and is
// not called again. If the caller has set `needs_outcome`, the callback instead runs later, with
// the real result. Either way the call stays pending, and is resent if necessary.
static void report_unknown(struct pending_call *p)
{
    struct calls_response response = {.result = CALLS_UNKNOWN, .number = p->number};
    calls_response_fn *on_response = p->on_response;
    p->until_ns = INT64_MAX;
    p->has_timed_out = true;
    if (on_response != NULL && !p->needs_outcome) {
        p->on_response = NULL;
        on_response(p->context, &response);
    }
}

static void expire_calls(struct calls *c, int64_t now_ns)
{
    struct pending_call *p, *after;
    c->due_ns = INT64_MAX;
    STAILQ_FOREACH(p, &c->waiting, next)
    {
        if (p->until_ns <= now_ns) {
            withdraw(c, p);
        }
        c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
    }
    for (p = STAILQ_FIRST(&c->active); p != NULL; p = after) {
        after = STAILQ_NEXT(p, next);
        if (p->until_ns > now_ns) {
            c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
        } else if (p->number == 0) {
            unlink_call(c, &c->active, p);
            finish(c, p, CALLS_NO_LEADER);
        } else {
            report_unknown(p);
        }
    }
}

// cppcheck-suppress constParameter ; a function cannot be const
void calls_expire_matching(struct calls *c, calls_response_fn *on_response,
                           bool (*matches)(const void *context, const void *wanted),
                           const void *wanted)
{
    struct pending_list *const lists[] = {&c->active, &c->waiting};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        struct pending_call *p;
        STAILQ_FOREACH(p, lists[i], next)
        {
            if (p->on_response == on_response && matches(p->context, wanted)) {
                p->until_ns = c->due_ns = 0;
            }
        }
    }
    replica_schedule_poll(c->replica, replica_now_ns());
}

void calls_poll(struct calls *c, int64_t now_ns)
{
    run_callbacks(c);
    if (now_ns >= c->due_ns) {
        expire_calls(c, now_ns);
    }
    send_all(c, now_ns);
    int64_t wake_ns = STAILQ_EMPTY(&c->completed) ? c->due_ns : now_ns;
    if (c->count > 0) {
        int64_t poll_ns = c->backoff_until_ns > now_ns ? c->backoff_until_ns
                                                       : c->sent_ns + c->response_timeout_ns;
        poll_ns = poll_ns > now_ns ? poll_ns : now_ns + c->response_timeout_ns;
        wake_ns = poll_ns < wake_ns ? poll_ns : wake_ns;
    }
    replica_schedule_poll(c->replica, wake_ns);
}

void calls_end_session(struct calls *c)
{
    if (c->session != 0 && has_leader(c)) {
        uint8_t command[64];
        submit_command(c, 0, command, objects_command_end(command, sizeof command, c->session));
        send_frame(c);
    }
}

// --- Serving calls on the leader -----------------------------------------------------------------

static void send_rejection(struct replica *replica, uint64_t to, uint64_t number)
{
    uint8_t from[8];
    uv_buf_t body = uv_buf_init((char *)from, sizeof from);
    be_store(from, number, sizeof from);
    mesh_send(replica_mesh(replica), to, FRAME_CALLS_REJECTED, &body, 1);
}

// Proposes the received calls to the Raft log in order, and stops at the first refusal.
bool calls_serve(struct replica *replica, uint64_t from, const uint8_t *body, size_t len)
{
    uint64_t index, number = len >= 8 ? be_load(body, 8) : 0;
    if (len < 8) {
        return false;
    }
    for (body += 8, len -= 8; len >= 4;) {
        size_t command = (size_t)be_load(body, 4);
        if (command > len - 4) {
            return false;
        }
        if (replica_propose(replica, body + 4, command, &index) != RAFT_ACCEPTED) {
            send_rejection(replica, from, number);
            return true;
        }
        number += number != 0;
        body += 4 + command;
        len -= 4 + command;
    }
    return len == 0;
}
