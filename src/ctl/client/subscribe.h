// SPDX-License-Identifier: MIT
// A subscription to an agent's events. The subscription reconnects when the stream ends.
#ifndef CTL_CLIENT_SUBSCRIBE_H
#define CTL_CLIENT_SUBSCRIBE_H

#include "base/os/backoff.h"
#include "http_request.h"
#include "sse.h"

#include <stdint.h>

struct json_t;

enum subscription_state {
    SUBSCRIPTION_OK,       // no error; events may or may not have arrived
    SUBSCRIPTION_NO_AGENT, // no agent listens at the endpoint, so any earlier agent has exited
    SUBSCRIPTION_RETRY,    // a temporary error
    SUBSCRIPTION_REFUSED   // a permanent error: a retry would fail too
};

typedef void subscription_event_fn(void *context, const struct json_t *event);

// The caller sets the members from `agent` to `context`, and zeroes the rest.
struct subscription {
    const struct agent *agent;
    const char *path;  // URL path of the event stream; NULL: /v1/events
    const char *group; // NULL: all groups
    // For a runner without `group`: the one that it has followed so far, or "". NULL: no runner.
    const char *known_group;
    const char *query;   // extra query parameters for /v1/events; NULL: none
    bool replays_missed; // on reconnecting, request missed events instead of the current state
    subscription_event_fn *on_event;
    void *context;
    CURLM *multi;
    struct http_request request;
    struct sse sse;
    int fd;             // the socket of the open stream
    unsigned events;    // the number of events delivered
    int64_t missing_ms; // when the agent began responding with 404; 0: it is not doing so
    int64_t next_ms;    // the earliest time of the next request (CLOCK_MONOTONIC)
    struct backoff backoff;
    char error_body[ERROR_MAX_BYTES];
    size_t error_body_len;
    char error_text[ERROR_MAX_BYTES]; // the error message, unless the state is SUBSCRIPTION_OK
};

// Passes all pending events to on_event and returns at once. If there are none, waits up to
// `timeout_ms` for the stream or one of the descriptors in `others` to become ready.
enum subscription_state subscription_wait(struct subscription *subscription,
                                          struct curl_waitfd *others, unsigned count,
                                          int timeout_ms);

// Whether a stream is open or has been requested.
bool subscription_is_open(const struct subscription *subscription);

void subscription_close(struct subscription *subscription);

#endif
