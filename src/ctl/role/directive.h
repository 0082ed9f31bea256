// SPDX-License-Identifier: MIT
// What a runner tells the supervisor of its command.
#ifndef CTL_ROLE_DIRECTIVE_H
#define CTL_ROLE_DIRECTIVE_H

#include "deadline.h"

#include <stdbool.h>

enum directive_type {
    DIRECTIVE_NONE,
    DIRECTIVE_START, // start the command; sent only while it is not running
    DIRECTIVE_RENEW, // the command's deadline or grace has changed
    DIRECTIVE_STOP,  // send SIGTERM, and SIGKILL after the grace period
    DIRECTIVE_KILL,  // send SIGKILL now; has no deadline
    DIRECTIVE_HANGUP // pass SIGHUP on, if the command handles it; has no deadline
};

struct directive {
    enum directive_type kind;
    struct deadline deadline;
    bool is_lock;       // the command runs under a lock, which lasts while the agent is connected
    bool is_planned;    // DIRECTIVE_STOP: no other node may have the role yet
    bool is_registered; // the agent waits for the command to stop, or for the connection to close
    int64_t slot, view, fence, epoch; // passed to the command in ACTOR_* environment variables
};

#endif
