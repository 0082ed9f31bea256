// SPDX-License-Identifier: MIT
// Runs the hook programs of a group one at a time: in event order, and for each event in the order
// of the settings.
#ifndef DAEMON_PROGRAMS_H
#define DAEMON_PROGRAMS_H

#include "daemon/config/settings.h"

struct uv_loop_s;
struct programs;

enum { PROGRAM_GRACE_MS = 2000 }; // from SIGTERM at its timeout to SIGKILL

// `settings` must outlive the result. No program starts before `wait_ms` has passed. NULL: out of
// memory.
struct programs *programs_new(struct uv_loop_s *loop, const struct group_settings *settings,
                              int64_t wait_ms);

// Replaces the hooks, from the next event on: the present one finishes with its own hooks. Returns
// the settings that are still in use for that event, or NULL; all other earlier ones may be freed.
const struct group_settings *programs_update(struct programs *programs,
                                             const struct group_settings *settings);

// Queues an event for the programs that subscribe to its type.
void programs_tell(struct programs *programs, enum actor_event_type type, const char *json,
                   bool is_reassert);

// Call when the group is left. Within `left_ms`, at least 1 s, programs run only for the final
// state of each role. A program that is already running gets half a second.
void programs_end(struct programs *programs, int64_t left_ms);
bool programs_are_busy(const struct programs *programs);

// Call when the group will be left after the `unsteady` programs. Like programs_end(), but those
// programs keep their full timeout.
void programs_hurry(struct programs *programs);
// Whether a program for `unsteady` runs or waits.
bool programs_are_stopping(const struct programs *programs);

// Kills the running program and closes the loop handles. NULL is allowed.
void programs_free(struct programs *programs);

#endif
