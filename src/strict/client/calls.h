// SPDX-License-Identifier: MIT
// The client side of replicated calls. Each call is applied once, even across leader changes;
// objects.h describes the sessions that ensure this. Callbacks run in calls_poll() and
// calls_abort_all(), and may call any function of this header.
#ifndef STRICT_CLIENT_CALLS_H
#define STRICT_CLIENT_CALLS_H

#include "base/os/buffer.h"
#include "strict/replica/replica.h"

#include <sys/queue.h>

// Results of a call in addition to those of objects.h. The values are those of the public API.
enum calls_result {
    CALLS_NO_LEADER = -1, // no leader within the timeout; not applied
    CALLS_BUSY = -2,      // too many calls in progress; not applied
    CALLS_UNKNOWN = -4,   // timed out; the call may have been applied, or may be later
};

// The result of a call. `value` is borrowed, and is one CBOR item or empty. `number` is the call's
// sequence number.
struct calls_response {
    int result;
    const uint8_t *value;
    size_t len;
    uint64_t index, number;
};
typedef void calls_response_fn(void *context, const struct calls_response *response);

struct calls_request {
    const char *object, *operation;
    const uint8_t *arguments; // a CBOR array; copied
    size_t len;
    int64_t timeout_ns; // 0: no timeout
    // If true, a timeout does not complete the call with CALLS_UNKNOWN. It only asks the cluster to
    // cancel the call if that is blocked (such as on a lock), and the callback gets the real
    // result.
    bool needs_outcome;
    calls_response_fn *on_response;
    void *context;
};

struct pending_call;
STAILQ_HEAD(pending_list, pending_call);

struct calls {
    struct replica *replica;
    const char *name; // the name of this node
    // The session id, and the random number that matches the request to open the session with its
    // response; 0: none.
    uint64_t session, nonce;
    uint64_t number; // the sequence number of the last call sent
    // Acknowledgements yet to be sent: the sequence numbers of blocked calls (such as waits for a
    // lock) whose final response has arrived. Each new call carries one of these numbers, so that
    // the members can drop that response from their cache.
    uint64_t late_ack[OBJECTS_WAITING_MAX];
    uint32_t late_ack_count;
    // How long to wait for the leader's response before resending calls.
    int64_t response_timeout_ns;
    // Three lists of calls: `active` calls await a response, `waiting` calls are blocked (such as
    // on a lock), and `completed` calls await their callback. `next` is the next active call to
    // send.
    struct pending_list active, waiting, completed;
    struct pending_call *next;
    size_t count, bytes;      // number and total size of all incomplete calls
    int64_t sent_ns;          // when calls were last sent
    int64_t backoff_until_ns; // backoff: nothing is sent before this time
    int64_t due_ns;           // when the first pending call times out
    bool must_resend_waiting; // the calls that are blocked in a wait queue must be resent
    struct buffer frame;
};

// `response_timeout_ns` is the time to wait for the leader's response before resending.
void calls_init(struct calls *calls, struct replica *replica, const char *name,
                int64_t response_timeout_ns);
// Completes all pending calls: with CALLS_UNKNOWN if sent, else with CALLS_NO_LEADER.
void calls_abort_all(struct calls *calls);
void calls_close(struct calls *calls); // frees all calls without running their callbacks

// Returns the time at which a timeout ends; INT64_MAX for a timeout of 0 or less.
int64_t calls_deadline_ns(int64_t now_ns, int64_t timeout_ns);

// Returns whether the call can be encoded: its names are valid, its arguments are a CBOR array, and
// the whole command is within the size limit.
bool calls_is_well_formed(const struct calls_request *call);
// Queues a call. Returns false, and runs no callback, if the call is malformed or memory runs out.
bool calls_submit(struct calls *calls, const struct calls_request *call);

// Forces an immediate timeout of selected calls: those that have the callback `on_response` and for
// which matches(the call's context, wanted) is true.
void calls_expire_matching(struct calls *calls, calls_response_fn *on_response,
                           bool (*matches)(const void *context, const void *wanted),
                           const void *wanted);

void calls_on_response(struct calls *calls, const struct objects_response *response);
// Resends all pending calls, after they or their responses may have been lost.
void calls_resend_all(struct calls *calls);
// Handles FRAME_CALLS_REJECTED: the receiver has rejected calls or is not the leader. Returns false
// for a malformed frame.
bool calls_receive_rejection(struct calls *calls, const uint8_t *body, size_t len);
void calls_poll(struct calls *calls, int64_t now_ns);
// Asks the leader to end the session, which releases its locks. Call it before closing the member.
void calls_end_session(struct calls *calls);

// Handles FRAME_CALLS from another node. Returns false for a malformed frame.
bool calls_serve(struct replica *replica, uint64_t from, const uint8_t *body, size_t len);

#endif
