// SPDX-License-Identifier: MIT
// Queues, sends and retries replicated calls within a session, and accepts them on the leader.
#include "calls.h"

#include "strict/number.h"
#include "strict/replica/raft_codec.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_NS INT64_C(10000000) // backoff after a call was rejected or could not be sent

enum {
    // Each call acknowledges all calls before the oldest pending call, so this limit also bounds
    // the responses that the members cache.
    PENDING_MAX = OBJECTS_CALLS_MAX,
    PENDING_BYTES = 4 * 1024 * 1024,
    FRAME_BYTES = 256 * 1024, // a frame of calls is sent once it reaches this size
};

struct pending {
    STAILQ_ENTRY(pending) next;
    uint64_t number; // the sequence number; 0: never sent
    uint64_t heard;  // the blocked call that this call acknowledges; unchanged on resend
    int64_t until_ns;
    caller_fn *on_answer; // NULL: the result is not wanted
    void *context;
    int result;
    uint64_t index;
    uint8_t *value;
    size_t value_len;
    size_t object_len, operation_len, len; // both string lengths include the NUL
    uint8_t bytes[];
};

void caller_init(struct caller *c, struct member *member, const char *name, int64_t patience_ns)
{
    *c = (struct caller){
        .member = member, .name = name, .patience_ns = patience_ns, .due_ns = INT64_MAX};
    STAILQ_INIT(&c->calls);
    STAILQ_INIT(&c->waiting);
    STAILQ_INIT(&c->over);
}

static void free_list(struct pending_list *list)
{
    struct pending *p;
    while ((p = STAILQ_FIRST(list)) != NULL) {
        STAILQ_REMOVE_HEAD(list, next);
        free(p->value);
        free(p);
    }
}

void caller_close(struct caller *c)
{
    free_list(&c->calls);
    free_list(&c->waiting);
    free_list(&c->over);
    buffer_free(&c->frame);
}

// --- Completed calls -----------------------------------------------------------------------------

static void finish(struct caller *c, struct pending *p, int result)
{
    p->result = result;
    c->count--;
    c->bytes -= p->len;
    STAILQ_INSERT_TAIL(&c->over, p, next);
}

// Runs the callbacks of completed calls. A callback may append to the list.
static void tell_over(struct caller *c)
{
    struct pending *p;
    while ((p = STAILQ_FIRST(&c->over)) != NULL) {
        struct caller_answer answer = {p->result, p->value, p->value_len, p->index, p->number};
        STAILQ_REMOVE_HEAD(&c->over, next);
        if (p->on_answer != NULL) {
            p->on_answer(p->context, &answer);
        }
        free(p->value);
        free(p);
    }
}

// Unlinks a call and keeps `next` valid.
static void take_out(struct caller *c, struct pending_list *list, struct pending *p)
{
    c->next = c->next == p ? STAILQ_NEXT(p, next) : c->next;
    STAILQ_REMOVE(list, p, pending, next);
}

// Completes either all sent calls or all unsent calls of a list, as `are_sent` selects.
static void finish_all(struct caller *c, struct pending_list *list, bool are_sent, int result)
{
    struct pending *after;
    for (struct pending *p = STAILQ_FIRST(list); p != NULL; p = after) {
        after = STAILQ_NEXT(p, next);
        if ((p->number != 0) == are_sent) {
            take_out(c, list, p);
            finish(c, p, result);
        }
    }
}

void caller_give_up(struct caller *c)
{
    finish_all(c, &c->calls, false, CALLER_NO_LEADER);
    finish_all(c, &c->calls, true, CALLER_UNKNOWN);
    finish_all(c, &c->waiting, true, CALLER_UNKNOWN);
    tell_over(c);
}

// --- New calls -----------------------------------------------------------------------------------

static struct pending *new_pending(const struct caller_call *call)
{
    size_t object_len = strlen(call->object) + 1, operation_len = strlen(call->operation) + 1;
    struct pending *p = calloc(1, sizeof *p + object_len + operation_len + call->len);
    if (p != NULL) {
        p->on_answer = call->on_answer;
        p->context = call->context;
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

static size_t write_call(const struct caller *c, const struct pending *p, uint8_t *to, size_t size)
{
    const struct pending *first = STAILQ_FIRST(&c->calls);
    bool is_first = first == NULL || first->number == 0 || first->number > p->number;
    struct objects_call call = {
        .session = c->session,
        .number = p->number,
        .confirmed = (is_first ? p->number : first->number) - 1,
        .heard = p->heard,
        .object = (const char *)p->bytes,
        .operation = (const char *)p->bytes + p->object_len,
        .arguments = p->len > 0 ? p->bytes + p->object_len + p->operation_len : NULL,
        .len = p->len,
    };
    return objects_command_call(to, size, &call);
}

bool caller_call(struct caller *c, const struct caller_call *call)
{
    uint8_t command[OBJECTS_COMMAND_MAX];
    struct pending *p = new_pending(call);
    if (p == NULL) {
        return false;
    }
    p->number = 1;
    bool is_call = write_call(c, p, command, sizeof command) > 0;
    p->number = 0;
    if (!is_call) {
        free(p);
        return false;
    }
    int64_t now_ns = member_now_ns();
    p->until_ns = call->timeout_ns > 0 ? now_ns + call->timeout_ns : INT64_MAX;
    c->count++;
    c->bytes += p->len;
    if (c->count > PENDING_MAX || c->bytes > PENDING_BYTES) {
        finish(c, p, CALLER_BUSY);
    } else {
        STAILQ_INSERT_TAIL(&c->calls, p, next);
        c->next = c->next != NULL ? c->next : p;
        c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
    }
    member_wake(c->member, now_ns);
    return true;
}

// --- Responses -----------------------------------------------------------------------------------

static struct pending *find(const struct pending_list *list, uint64_t number)
{
    struct pending *p;
    STAILQ_FOREACH(p, list, next)
    {
        if (p->number == number) {
            return p;
        }
    }
    return NULL;
}

static void end_session(struct caller *c)
{
    c->session = c->mark = c->number = c->heard_count = 0;
    finish_all(c, &c->calls, true, CALLER_UNKNOWN);
    finish_all(c, &c->waiting, true, CALLER_UNKNOWN);
    c->next = STAILQ_FIRST(&c->calls);
}

static void take_session(struct caller *c, const struct objects_answer *answer)
{
    if (answer->result == OBJECTS_DONE && answer->mark == c->mark && c->mark != 0) {
        c->session = answer->session;
    } else if (answer->result == OBJECTS_FULL && answer->mark == c->mark && c->mark != 0) {
        c->mark = 0;
        finish_all(c, &c->calls, false, CALLER_BUSY);
    } else if (answer->result == OBJECTS_ENDED && answer->session == c->session &&
               c->session != 0) {
        end_session(c);
    }
}

static void keep_value(struct pending *p, const struct objects_answer *answer)
{
    p->index = answer->index;
    p->value = answer->len > 0 ? malloc(answer->len) : NULL;
    if (p->value != NULL) {
        memcpy(p->value, answer->value, answer->len);
        p->value_len = answer->len;
    }
}

// All members cache a blocked call's response until a later call acknowledges it.
static void note_heard(struct caller *c, uint64_t number)
{
    if (c->heard_count < OBJECTS_WAITING_MAX) {
        c->heard[c->heard_count++] = number;
    }
}

void caller_take_answer(struct caller *c, const struct objects_answer *answer)
{
    if (answer->number == 0) {
        take_session(c, answer);
        return;
    }
    if (answer->session != c->session || c->session == 0) {
        return;
    }
    if (answer->result == OBJECTS_ENDED) {
        end_session(c);
        return;
    }
    if (answer->result == OBJECTS_ORDER) {
        caller_again(c);
        return;
    }
    struct pending *p = find(&c->calls, answer->number);
    if (p != NULL) {
        take_out(c, &c->calls, p);
        if (answer->result == OBJECTS_WAITING) {
            STAILQ_INSERT_TAIL(&c->waiting, p, next);
            if (p->on_answer == NULL) { // the call has already timed out, so withdraw it
                p->until_ns = c->due_ns = 0;
            }
            return;
        }
    } else if (answer->result != OBJECTS_WAITING) {
        p = find(&c->waiting, answer->number);
        if (p != NULL) {
            take_out(c, &c->waiting, p);
            note_heard(c, p->number);
        }
    }
    if (p != NULL) {
        keep_value(p, answer);
        finish(c, p, answer->result);
    }
}

void caller_again(struct caller *c)
{
    c->next = STAILQ_FIRST(&c->calls);
    c->asks_waiting = true;
    member_wake(c->member, member_now_ns());
}

// The body is the number of the first call to resend; 0 means all calls.
bool caller_refused(struct caller *c, const uint8_t *body, size_t len)
{
    if (len != 8) {
        return false;
    }
    struct pending *p = find(&c->calls, number_get(body, 8));
    c->next = p != NULL ? p : STAILQ_FIRST(&c->calls);
    c->asks_waiting |= number_get(body, 8) == 0;
    c->pause_ns = member_now_ns() + PAUSE_NS;
    member_wake(c->member, c->pause_ns);
    return true;
}

// --- Sending -------------------------------------------------------------------------------------

static bool leads(const struct caller *c)
{
    return raft_leads(member_raft(c->member));
}

static bool has_leader(const struct caller *c)
{
    uint64_t leader = raft_leader(member_raft(c->member));
    return leader != 0 && (leads(c) || wire_is_up(member_wire(c->member), leader));
}

// A frame starts with the number of its first call, or with 0 for session commands and resent
// blocked calls.
static bool send_frame(struct caller *c)
{
    uint64_t leader = raft_leader(member_raft(c->member));
    uv_buf_t body = uv_buf_init((char *)c->frame.bytes, (unsigned)c->frame.to);
    bool is_sent =
        c->frame.to == 0 || wire_send(member_wire(c->member), leader, FRAME_CALLS, &body, 1);
    c->frame.to = 0;
    return is_sent;
}

// Proposes a command locally, or appends it to the frame that send_frame() sends to the leader.
// Returns false if the command cannot be submitted now.
static bool hand_over(struct caller *c, uint64_t number, const uint8_t *command, size_t len)
{
    uint64_t index;
    if (leads(c)) {
        return member_propose(c->member, command, len, &index) == RAFT_TAKEN;
    }
    size_t head = c->frame.to == 0 ? 8 : 0;
    uint8_t *to = buffer_extend(&c->frame, head + 4 + len);
    if (to == NULL) {
        return false;
    }
    if (head > 0) {
        number_put(to, number, 8);
    }
    number_put(to + head, len, 4);
    memcpy(to + head + 4, command, len);
    return c->frame.to < FRAME_BYTES || send_frame(c);
}

static bool send_call(struct caller *c, const struct pending *p, uint64_t number)
{
    uint8_t command[OBJECTS_COMMAND_MAX];
    return hand_over(c, number, command, write_call(c, p, command, sizeof command));
}

static void pause_sending(struct caller *c, int64_t now_ns)
{
    c->frame.to = 0;
    c->pause_ns = now_ns + PAUSE_NS;
}

// Assigns the number and the acknowledgement once, so that a resent call repeats them.
static void give_number(struct caller *c, struct pending *p)
{
    if (p->number == 0) {
        p->number = ++c->number;
        p->heard = c->heard_count > 0 ? c->heard[--c->heard_count] : 0;
    }
}

// Sends the calls from `next` on, in order.
static void send_calls(struct caller *c, int64_t now_ns)
{
    struct pending *first = c->next;
    while (c->next != NULL) {
        give_number(c, c->next);
        if (!send_call(c, c->next, c->next->number)) {
            pause_sending(c, now_ns);
            return;
        }
        c->next = STAILQ_NEXT(c->next, next);
    }
    if (!send_frame(c)) {
        c->next = first;
        pause_sending(c, now_ns);
    }
    c->sent_ns = now_ns;
}

static void send_waiting(struct caller *c, int64_t now_ns)
{
    const struct pending *p;
    c->asks_waiting = false;
    STAILQ_FOREACH(p, &c->waiting, next)
    {
        c->asks_waiting |= !send_call(c, p, 0);
    }
    if (!send_frame(c) || c->asks_waiting) {
        c->asks_waiting = true;
        pause_sending(c, now_ns);
    }
}

static void open_session(struct caller *c, int64_t now_ns)
{
    uint8_t command[512];
    if (c->mark != 0 && now_ns < c->sent_ns + c->patience_ns) {
        return;
    }
    while (c->mark == 0) {
        randombytes_buf(&c->mark, sizeof c->mark);
        c->mark &= INT64_MAX;
    }
    c->sent_ns = now_ns;
    size_t len = objects_command_open(command, sizeof command, c->name, c->mark);
    if (!hand_over(c, 0, command, len) || !send_frame(c)) {
        c->sent_ns = now_ns - c->patience_ns;
        pause_sending(c, now_ns);
    }
}

static void send_all(struct caller *c, int64_t now_ns)
{
    bool is_late =
        !STAILQ_EMPTY(&c->calls) && c->next == NULL && now_ns >= c->sent_ns + c->patience_ns;
    if (now_ns < c->pause_ns || !has_leader(c)) {
        return;
    }
    if (c->session == 0) {
        if (!STAILQ_EMPTY(&c->calls)) {
            open_session(c, now_ns);
        }
        return;
    }
    if (is_late) {
        caller_again(c);
    }
    if (c->asks_waiting) {
        send_waiting(c, now_ns);
    }
    if (c->next != NULL && now_ns >= c->pause_ns) {
        send_calls(c, now_ns);
    }
}

// --- Timeouts ------------------------------------------------------------------------------------

// Removes a blocked call from its wait queue. The call's response then shows whether it was served
// first.
static void withdraw(struct caller *c, struct pending *p)
{
    uint8_t number[10] = {0x81, 0x1b}; // CBOR: an array of one 64-bit integer
    number_put(number + 2, p->number, 8);
    p->until_ns = INT64_MAX;
    caller_call(c, &(struct caller_call){.object = (const char *)p->bytes,
                                         .operation = "withdraw",
                                         .arguments = number,
                                         .len = sizeof number});
}

// Reports a timeout for a call that was already sent. The call keeps its number and is still resent
// if necessary, but its result is discarded.
static void tell_unknown(struct pending *p)
{
    struct caller_answer answer = {.result = CALLER_UNKNOWN, .number = p->number};
    caller_fn *on_answer = p->on_answer;
    p->until_ns = INT64_MAX;
    p->on_answer = NULL;
    if (on_answer != NULL) {
        on_answer(p->context, &answer);
    }
}

static void look_at_time(struct caller *c, int64_t now_ns)
{
    struct pending *p, *after;
    c->due_ns = INT64_MAX;
    STAILQ_FOREACH(p, &c->waiting, next)
    {
        if (p->until_ns <= now_ns) {
            withdraw(c, p);
        }
        c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
    }
    for (p = STAILQ_FIRST(&c->calls); p != NULL; p = after) {
        after = STAILQ_NEXT(p, next);
        if (p->until_ns > now_ns) {
            c->due_ns = p->until_ns < c->due_ns ? p->until_ns : c->due_ns;
        } else if (p->number == 0) {
            take_out(c, &c->calls, p);
            finish(c, p, CALLER_NO_LEADER);
        } else {
            tell_unknown(p);
        }
    }
}

// cppcheck-suppress constParameter ; a function cannot be const
void caller_hurry(struct caller *c, caller_fn *on_answer,
                  bool (*is_it)(const void *context, const void *wanted), const void *wanted)
{
    struct pending_list *const lists[] = {&c->calls, &c->waiting};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        struct pending *p;
        STAILQ_FOREACH(p, lists[i], next)
        {
            if (p->on_answer == on_answer && is_it(p->context, wanted)) {
                p->until_ns = c->due_ns = 0;
            }
        }
    }
    member_wake(c->member, member_now_ns());
}

void caller_round(struct caller *c, int64_t now_ns)
{
    tell_over(c);
    if (now_ns >= c->due_ns) {
        look_at_time(c, now_ns);
    }
    send_all(c, now_ns);
    int64_t wake_ns = STAILQ_EMPTY(&c->over) ? c->due_ns : now_ns;
    if (c->count > 0) {
        int64_t look_ns = c->pause_ns > now_ns ? c->pause_ns : c->sent_ns + c->patience_ns;
        look_ns = look_ns > now_ns ? look_ns : now_ns + c->patience_ns;
        wake_ns = look_ns < wake_ns ? look_ns : wake_ns;
    }
    member_wake(c->member, wake_ns);
}

void caller_leave(struct caller *c)
{
    if (c->session != 0 && has_leader(c)) {
        uint8_t command[64];
        hand_over(c, 0, command, objects_command_end(command, sizeof command, c->session));
        send_frame(c);
    }
}

// --- Serving calls on the leader -----------------------------------------------------------------

static void refuse(struct member *member, uint64_t to, uint64_t number)
{
    uint8_t from[8];
    uv_buf_t body = uv_buf_init((char *)from, sizeof from);
    number_put(from, number, sizeof from);
    wire_send(member_wire(member), to, FRAME_CALLS_AGAIN, &body, 1);
}

// Proposes the calls in order, and stops at the first refusal.
bool caller_serve(struct member *member, uint64_t from, const uint8_t *body, size_t len)
{
    uint64_t index, number = len >= 8 ? number_get(body, 8) : 0;
    if (len < 8) {
        return false;
    }
    for (body += 8, len -= 8; len >= 4;) {
        size_t command = (size_t)number_get(body, 4);
        if (command > len - 4) {
            return false;
        }
        if (member_propose(member, body + 4, command, &index) != RAFT_TAKEN) {
            refuse(member, from, number);
            return true;
        }
        number += number != 0;
        body += 4 + command;
        len -= 4 + command;
    }
    return len == 0;
}
