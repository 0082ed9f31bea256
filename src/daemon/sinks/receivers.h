// SPDX-License-Identifier: MIT
// Places that are told of a group's events over HTTP. Each is told by itself: one that is mute
// holds up no other.
#ifndef DAEMON_RECEIVERS_H
#define DAEMON_RECEIVERS_H

#include "daemon/settings/settings.h"

struct client;
struct uv_loop_s;
struct receivers;

// The settings and the client must outlive them. NULL: there is no memory.
struct receivers *receivers_new(struct uv_loop_s *loop, struct client *client,
                                const struct group_settings *settings);

// Frees `old`. A receiver with the same URL and timeout in both keeps its queue and its request.
void receivers_inherit(struct receivers *receivers, struct receivers *old);

// Tells those of an event that have asked for it, in the order of the events. Of what a receiver
// has not taken yet the newest counts.
void receivers_tell(struct receivers *receivers, enum actor_event_type type, const char *json,
                    bool is_reassert);

// The group is left: only what has become of its roles is still told, and without pauses.
void receivers_end(struct receivers *receivers);
bool receivers_are_busy(const struct receivers *receivers);

// Whether a receiver has yet to answer an `unsteady`. One that has failed to is not waited for.
bool receivers_are_stopping(const struct receivers *receivers);

// Drops what is under way, and closes its handles of the loop. NULL is allowed.
void receivers_free(struct receivers *receivers);

#endif
