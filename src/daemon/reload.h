// SPDX-License-Identifier: MIT
// Taking over other settings while the agent runs.
#ifndef DAEMON_RELOAD_H
#define DAEMON_RELOAD_H

#include "daemon/sinks/sink.h"

enum reload {
    RELOAD_REFUSED, // something is wrong with them, which has been logged: nothing has changed
    RELOAD_DONE,    // they are in force; groups that are the same have kept their role
    RELOAD_RESTART, // the agent has to begin anew for them
};

// Compares with what is in force. The old settings must live on for as long as a group that is the
// same uses them (reload_uses()).
enum reload reload(struct agent *agent, const struct settings *settings);

// Whether a seat still goes by these settings.
bool reload_uses(struct agent *agent, const struct settings *settings);

// Ends the steady role in each group that reload() would leave while its work is running. Returns
// whether there is such a group; ask again when a lease has been released.
bool reload_must_wait(struct agent *agent, const struct settings *settings);

// Joins the groups that reload() has put off, because a store was still being closed.
void reload_join(struct agent *agent);

#endif
