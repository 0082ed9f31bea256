// SPDX-License-Identifier: MIT
// Hooks on membership events wait until --peers and --hosts-file are written, so that the hooks
// read current files.
#ifndef DAEMON_AGENT_FILE_WAIT_H
#define DAEMON_AGENT_FILE_WAIT_H

#include "base/os/atomic_file.h"

#include "asyncactor/actor.h"

enum { FILE_WAIT_POLL_MS = 5 };

// Whether hooks for this event type wait for the files. Such hooks are started from a timer,
// because the `peer` event that updates the files may come directly after `join` or `leave`.
static inline bool file_wait_applies(enum actor_event_type type)
{
    return type == ACTOR_EVENT_PEER || type == ACTOR_EVENT_JOIN || type == ACTOR_EVENT_LEAVE;
}

static inline bool file_wait_is_needed(enum actor_event_type type)
{
    return file_wait_applies(type) && atomic_file_any_is_writing();
}

#endif
