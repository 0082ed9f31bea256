// SPDX-License-Identifier: MIT
// The client side of replicated calls. Each call is applied once, even across leader changes;
// objects.h describes the sessions that ensure this. Callbacks run in caller_round() and
// caller_give_up(), and may call any function of this header.
#ifndef STRICT_CALLER_H
#define STRICT_CALLER_H

#include "os/buffer.h"
#include "strict/replica/replica.h"

#include <sys/queue.h>

// Results of a call in addition to those of objects.h.
enum caller_result {
    CALLER_NO_LEADER = -1, // no leader within the timeout; not applied
    CALLER_BUSY = -2,      // too many calls in progress; not applied
    CALLER_DENIED = -3,    // this node is not a member; not applied
    CALLER_UNKNOWN = -4,   // timed out; the call may have been applied, or may be later
};

// `value` is one CBOR item or empty, and is borrowed. `number` is the call's sequence number.
struct caller_answer {
    int result;
    const uint8_t *value;
    size_t len;
    uint64_t index, number;
};
typedef void caller_fn(void *context, const struct caller_answer *answer);

struct caller_call {
    const char *object, *operation;
    const uint8_t *arguments; // a CBOR array; copied
    size_t len;
    int64_t timeout_ns; // 0: no timeout
    caller_fn *on_answer;
    void *context;
};

struct pending;
STAILQ_HEAD(pending_list, pending);

struct caller {
    struct member *member;
    const char *name;       // the name of this node
    uint64_t session, mark; // the session id, and the random tag of its open request; 0: none
    int64_t asked_ns;
    uint64_t number; // the sequence number of the last call sent
    // Blocked calls that have completed. Each must be acknowledged by one later call.
    uint64_t heard[OBJECTS_WAITING_MAX];
    uint32_t heard_count;
    int64_t patience_ns; // the response timeout, after which calls are resent
    // Calls that await a response, are blocked in a wait queue, or have completed. `next` is the
    // next element of `calls` to send or resend.
    struct pending_list calls, waiting, over;
    struct pending *next;
    size_t count, bytes; // totals of all incomplete calls
    int64_t sent_ns;     // when calls were last sent
    int64_t pause_ns;    // backoff: nothing is sent before this time
    int64_t due_ns;      // the earliest call timeout
    bool asks_waiting;   // the blocked calls must be resent
    struct buffer frame;
};

// `patience_ns` is the time to wait for the leader's response before resending.
void caller_init(struct caller *caller, struct member *member, const char *name,
                 int64_t patience_ns);
// Completes all pending calls: with CALLER_UNKNOWN if sent, else with CALLER_NO_LEADER.
void caller_give_up(struct caller *caller);
void caller_close(struct caller *caller); // frees all calls without running their callbacks

// Queues a call. Returns false, and runs no callback, if the call is malformed or memory runs out.
bool caller_call(struct caller *caller, const struct caller_call *call);

// Expires the timeout of each call whose callback is `on_answer` and whose context matches `is_it`.
void caller_hurry(struct caller *caller, caller_fn *on_answer,
                  bool (*is_it)(const void *context, const void *wanted), const void *wanted);

void caller_take_answer(struct caller *caller, const struct objects_answer *answer);
void caller_again(struct caller *caller); // resends all calls, after a possible loss
// Handles FRAME_CALLS_AGAIN: the receiver has rejected calls or is not the leader. Returns false
// for a malformed frame.
bool caller_refused(struct caller *caller, const uint8_t *body, size_t len);
void caller_round(struct caller *caller, int64_t now_ns);
// Asks the leader to end the session, which releases its locks. Call it before closing the member.
void caller_leave(struct caller *caller);

// Handles FRAME_CALLS from another node. Returns false for a malformed frame.
bool caller_serve(struct member *member, uint64_t from, const uint8_t *body, size_t len);

#endif
