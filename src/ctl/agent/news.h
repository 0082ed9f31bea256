// SPDX-License-Identifier: MIT
// The events of an agent as they happen. A stream that ends is asked for again.
#ifndef CTL_NEWS_H
#define CTL_NEWS_H

#include "request.h"
#include "sse.h"

#include <stdint.h>

struct json_t;

enum news_state {
    NEWS_FINE,    // or silent
    NEWS_NOBODY,  // no agent listens there, and the one that did has ended
    NEWS_TROUBLE, // the agent cannot be asked just now
    NEWS_REFUSED  // the agent refuses, and would do so again
};

typedef void news_fn(void *context, const struct json_t *event);

// All zero at first, but the first seven.
struct news {
    const struct agent *agent;
    const char *path;  // of another stream than that of events; NULL: that one
    const char *group; // NULL: all
    const char *query; // more parameters for the stream of events; NULL: none
    bool catches_up;   // is told what has happened meanwhile, else how things stand
    news_fn *on_event;
    void *context;
    CURLM *multi;
    struct request request;
    struct sse sse;
    int fd;             // the socket of the open stream
    unsigned events;    // counts the events that were delivered
    int64_t missing_ms; // since when the agent has denied having the group; 0: it has not
    int64_t next_ms;    // CLOCK_MONOTONIC: it is not asked again before
    int64_t pause_ms;   // from one attempt to the next one
    char refusal[WHY_MAX_BYTES];
    size_t refusal_len;
    char why[WHY_MAX_BYTES]; // what is wrong, unless it is fine
};

// Waits for events, at most so long, or until one of the other descriptors is ready. Passes all
// pending events to on_event, and then returns at once.
enum news_state news_wait(struct news *news, struct curl_waitfd *others, unsigned count,
                          int timeout_ms);

// Whether a stream is open, or has been requested.
bool news_is_open(const struct news *news);

void news_close(struct news *news);

#endif
