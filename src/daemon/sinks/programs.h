// SPDX-License-Identifier: MIT
// Programs that are run for the events of a group: one at a time, in the order of the events, and
// for one event in the order of the settings.
#ifndef DAEMON_PROGRAMS_H
#define DAEMON_PROGRAMS_H

#include "daemon/settings/settings.h"

struct uv_loop_s;
struct programs;

enum { PROGRAM_GRACE_MS = 2000 }; // from SIGTERM at its timeout to SIGKILL

// The settings must outlive them. None is run before `wait_ms` have passed. NULL: there is no
// memory.
struct programs *programs_new(struct uv_loop_s *loop, const struct group_settings *settings,
                              int64_t wait_ms);

// Replaces the hooks, from the next event on: the present one finishes with its own hooks. Returns
// the settings that are still in use for that event, or NULL; all other earlier ones may be freed.
const struct group_settings *programs_update(struct programs *programs,
                                             const struct group_settings *settings);

// Has them run for an event; those that have not asked for it are not.
void programs_tell(struct programs *programs, enum actor_event_type type, const char *json,
                   bool is_reassert);

// The group is left, and there is so much time, at least 1 s: only those that tell what has become
// of its roles are still run, and one that runs now has half a second.
void programs_end(struct programs *programs, int64_t left_ms);
bool programs_are_busy(const struct programs *programs);

// The group will be left after the `unsteady` programs: as programs_end(), but those keep their
// whole timeout.
void programs_hurry(struct programs *programs);
// Whether a program for `unsteady` runs or waits.
bool programs_are_stopping(const struct programs *programs);

// Kills what runs, and closes its handles of the loop. NULL is allowed.
void programs_free(struct programs *programs);

#endif
