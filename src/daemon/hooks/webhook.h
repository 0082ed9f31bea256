// SPDX-License-Identifier: MIT
// HTTP endpoints that receive a group's events. Each endpoint has its own queue, so an unresponsive
// endpoint delays no other.
#ifndef DAEMON_RECEIVERS_H
#define DAEMON_RECEIVERS_H

#include "daemon/config/settings.h"

struct client;
struct uv_loop_s;
struct receivers;

// `settings` and `client` must outlive the result. NULL: out of memory.
struct receivers *receivers_new(struct uv_loop_s *loop, struct client *client,
                                const struct group_settings *settings);

// Frees `old`. A receiver with the same URL and timeout in both keeps its queue and its request.
void receivers_inherit(struct receivers *receivers, struct receivers *old);

// Queues an event, in order, for the receivers that subscribe to its type. The event replaces an
// undelivered event on the same subject.
void receivers_tell(struct receivers *receivers, enum actor_event_type type, const char *json,
                    bool is_reassert);

// Call when the group is left. Only the final state of each role is still sent, without backoff.
void receivers_end(struct receivers *receivers);
bool receivers_are_busy(const struct receivers *receivers);

// Whether a receiver has yet to acknowledge an `unsteady` event. Receivers in backoff are ignored.
bool receivers_are_stopping(const struct receivers *receivers);

// Cancels the requests in flight and closes the loop handles. NULL is allowed.
void receivers_free(struct receivers *receivers);

#endif
