// SPDX-License-Identifier: MIT
// Carries out one order of the operator, on the host where it was given: asks all hosts for their
// reports, changes the mode or sends a request, and follows the service to the outcome
// (rules G1 to G4). Reads no clock and allocates nothing.
#ifndef SERVICE_RULES_OPERATION_H
#define SERVICE_RULES_OPERATION_H

#include "orders.h"

// What an operation is waiting for, or how it has ended. Most values concern the host `subject`.
enum progress {
    PROGRESS_IDLE,
    PROGRESS_ASKING,
    PROGRESS_STORING,
    PROGRESS_REQUESTING,
    PROGRESS_TESTING,
    PROGRESS_STOPPING,
    PROGRESS_ELECTING,
    PROGRESS_STARTING,
    PROGRESS_MOVING,
    PROGRESS_PAUSING,
    PROGRESS_DRILLED,
    // Success.
    PROGRESS_RUNS,
    PROGRESS_SHARDS_RUN,
    PROGRESS_STOPPED,
    PROGRESS_PAUSED,
    PROGRESS_DONE,
    // Failure.
    PROGRESS_NO_KEY,
    PROGRESS_NO_SERVICE,
    PROGRESS_TOO_MANY,
    PROGRESS_UNKNOWN_HOST,
    PROGRESS_ABSENT,
    PROGRESS_NO_DISK,
    PROGRESS_MODE_LOST,
    PROGRESS_WRONG_MODE,
    PROGRESS_UNPAUSABLE,
    PROGRESS_IMMOVABLE,
    PROGRESS_NO_LEADER,
    PROGRESS_NO_STANDBY,
    PROGRESS_PREEMPTED,
    PROGRESS_OUTRANKED,
    PROGRESS_REFUSED, // see `response`
    PROGRESS_UNABLE,
    PROGRESS_TARGET_LOST,
    PROGRESS_REPLACED,
    PROGRESS_SERVICE_FAILED,
    PROGRESS_SILENT,
    PROGRESS_STALLED,
};

struct operation {
    // Set by the caller, with all else zero.
    int64_t id; // positive, and random so that no earlier request has it
    enum verb verb;
    bool is_forced;
    char node[ORDERS_NAME_BYTES]; // "": none
    char reason[ORDERS_TEXT_BYTES];

    enum progress progress;
    char subject[ORDERS_NAME_BYTES];
    int64_t version;   // of the mode that it has issued; 0: none
    int64_t outage_ms; // of the last move or restart
    struct host_response response;
    char failure[ORDERS_TEXT_BYTES];     // the cause of PROGRESS_SERVICE_FAILED, if it is known
    char interrupted[ORDERS_NAME_BYTES]; // the host whose order it has interrupted; "": none
    enum verb interrupted_verb;

    enum { STAGE_POLL, STAGE_STORE, STAGE_REQUEST, STAGE_FOLLOW } stage;
    struct host_request request;
    int requests;
    char rival[ORDERS_NAME_BYTES];    // another host whose order has moved the service meanwhile
    bool is_undoing;                  // it ends a stop or a pause whose order has failed
    char home[ORDERS_NAME_BYTES];     // where the service ran at first
    int runners;                      // how many it had there
    bool has_stored[HOST_TABLE_MAX];  // the mode that it has issued
    bool is_visited[HOST_TABLE_MAX];  // by a drill or a restart
    int64_t failures[HOST_TABLE_MAX]; // of each host at the beginning; -1: it has not reported
    int64_t begun_ns, inquire_ns;
    int64_t active_ns;      // when anything last happened
    int64_t down_ns, up_ns; // when the service went down and came up; 0: it has not
};

static inline bool operation_is_running(const struct operation *operation)
{
    return operation->id != 0 && operation->progress < PROGRESS_RUNS;
}

// Whether the command exits with an error.
static inline bool operation_has_failed(const struct operation *operation)
{
    return operation->progress > PROGRESS_DONE;
}

// Replaces `operation` by `next`, which is given on the host `node`. Returns false if the running
// operation must end first.
bool operation_begin(struct operation *operation, const struct operation *next, const char *node);

// Adds what other hosts must know of the operation to this host's report.
void operation_report(const struct operation *operation, struct host_report *report);

// Whether the host may have the service, but is not reached.
bool operation_skips(const struct operation *operation, const struct host_record *host,
                     const struct orders_view *view);

// Whether the host has reported since the operation began, and recently.
bool operation_reaches(const struct operation *operation, const struct host_record *host,
                       const struct orders_view *view);

// Takes the response from a message that orders_receive() has handled.
void operation_receive(struct operation *operation, const struct orders_message *message);

// Call after each orders_review(), and at least every OPERATION_POLL_MS while the operation runs.
// May change the mode, so review again. Sets the inquiry and the request of `message` if it is due.
enum { OPERATION_POLL_MS = 20 };
void operation_step(struct operation *operation, struct orders *orders,
                    const struct orders_view *view, struct orders_message *message);

#endif
