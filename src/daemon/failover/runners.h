// SPDX-License-Identifier: MIT
// The runners (`actorctl run`) that have registered with this agent. The steady role waits for
// their commands to stop, and moves to a member that can run them (PROTOCOL.md L7, L10).
#ifndef DAEMON_FAILOVER_RUNNERS_H
#define DAEMON_FAILOVER_RUNNERS_H

#include "daemon/agent/module.h"

enum { RUNNER_ID_MAX = 32 };

struct runner_options {
    const char *id;   // 1 to RUNNER_ID_MAX bytes; unchanged when the runner reconnects
    int64_t grace_ns; // negative: one gap
    bool is_once;     // the runner does not wait for the role, and never moves it
    void *connection;
    void (*send)(void *connection, const char *json);
};

// Registers a runner for the lifetime of its connection. Returns false if the table is full.
bool runners_add(struct agent_group *group, const struct runner_options *options);

// Reports a closed connection. A connection without a runner is ignored.
void runners_disconnect(struct agent *agent, const void *connection);

enum runner_report {
    RUNNER_STARTED, // the runner has seen the role, and starts its command
    RUNNER_STOPPED, // the runner has seen the end of the role, and its command is dead
    // The runner exits, and its command is dead:
    RUNNER_LEFT,     // on request
    RUNNER_FINISHED, // the command has ended by itself with status 0
    RUNNER_FAILED    // the command has ended by itself in another way
};

// False: the group has no such runner.
bool runners_report(struct agent_group *group, const char *id, enum runner_report report);

// How many runners of the group are able to run their command.
int runners_count(const struct agent_group *group);

// Whether a hand-over to `node` would stop a command that works here and cannot start there.
bool runners_would_strand(const struct agent_group *group, const char *node);

#endif
