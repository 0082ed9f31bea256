// SPDX-License-Identifier: MIT
// Delivers one message at a time to one hook, and decides whether and when a failed one is tried
// again. The owner has the queue and the timer: incidents, alerts, the journal's joins and leaves,
// webhooks, and this node's address. No notifier delays another.
#ifndef DAEMON_HOOKS_NOTIFIER_H
#define DAEMON_HOOKS_NOTIFIER_H

#include "daemon/agent/module.h"
#include "retry_rule.h"

enum notifier_outcome {
    NOTIFIER_DELIVERED,
    NOTIFIER_FAILED,    // send again at notifier_ready_ns()
    NOTIFIER_ABANDONED, // go on with the next message
};

// Which failure of an attempt abandons the message.
enum notifier_limit {
    NOTIFIER_KEEP,          // none
    NOTIFIER_SKIP_REJECTED, // a rejection of its content
    NOTIFIER_LAST_ATTEMPT,  // any
};

// May be called before notifier_send() returns. It must not close the notifier.
typedef void notifier_ended_fn(void *context, enum notifier_outcome outcome);

struct notifier {
    // The owner sets these, and zeroes the rest.
    const char *events; // for the log
    int number;         // among the group's hooks, from 1; 0: no hook, and failures are not logged
    notifier_ended_fn *ended;
    // Is asked just before a message leaves, and true lets the attempt fail instead. May be NULL.
    bool (*is_outdated)(void *context);
    void *context;
    // For a message that is soon outdated: which HTTP statuses reject it. Retry-After is then
    // ignored. NULL: only the statuses that blame the content.
    bool (*is_refusal)(int status);

    char group[65];
    struct uv_loop_s *loop;
    struct hook_action task;
    struct child *child;
    struct http_client *client;
    struct http_target *target;
    bool is_sending;
    enum notifier_limit limit;
    enum notifier_outcome outcome; // of the last attempt
    char error[200];               // likewise; empty after a success
    int status;                    // likewise; 0: no HTTP response
    char response[201];            // likewise, of a refusal; it may quote the secret URL
    int64_t retry_ns;
    struct retry_rule retry;
};

// Copies `task`, which is NULL if the owner makes the attempts itself. Returns false if out of
// memory. Call notifier_close() in either case; it ends an attempt without calling back.
bool notifier_open(struct notifier *notifier, struct uv_loop_s *loop, const char *group,
                   const struct hook_action *task);
void notifier_close(struct notifier *notifier);

// Makes the pauses those of alerts (retry_rule.h). Call it again when the interval changes.
void notifier_set_alert_interval(struct notifier *notifier, int64_t interval_ns);

// Returns when the next attempt may begin, or INT64_MAX during one.
int64_t notifier_ready_ns(const struct notifier *notifier);

// Returns the same as the delay of a timer, between attempts.
uint64_t notifier_pause_ms(const struct notifier *notifier);

// Allows the next attempt at once. A test follows a repair, so it does not wait for the backoff.
void notifier_hurry(struct notifier *notifier);

// Begins an attempt. If `json` is NULL, it fails for lack of memory.
void notifier_send(struct notifier *notifier, const char *json, enum notifier_limit limit);

// These enclose an attempt of the owner's. `error` is NULL after a success.
void notifier_begin(struct notifier *notifier, enum notifier_limit limit);
void notifier_finish(struct notifier *notifier, const char *error);

// Returns a new entry of `receivers` (doc/api.md), and takes `name`.
struct json_t *notifier_describe(const struct notifier *notifier, struct json_t *name,
                                 bool is_waiting);

#endif
