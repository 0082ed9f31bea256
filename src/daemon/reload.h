// SPDX-License-Identifier: MIT
// Replaces the settings of a running agent, completely or not at all. A reload validates the new
// settings, waits for the services of removed or changed groups to stop, switches the settings, and
// joins the new and changed groups.
#ifndef DAEMON_RELOAD_H
#define DAEMON_RELOAD_H

#include "daemon/agent/module.h"

struct reload {
    struct agent *agent;
    // The reload owns and frees these three sets of settings.
    struct settings *current;
    struct settings *next;     // validated, but not in force yet; NULL: none
    struct settings *previous; // kept for a rollback until all groups are joined; NULL: none
    bool is_rollback;          // the reload has failed, and the old settings are being restored
    struct reload_report report;
};

// Whether a reload has begun and has no result yet.
bool reload_is_running(const struct reload *reload);

// Starts a reload, and takes ownership of the new settings `next`. If they could not be read, pass
// NULL and put the cause into the report's errors. Call reload_advance() afterwards.
void reload_begin(struct reload *reload, struct settings *next);

// Reports what a reload would do, except for errors that only show when a listener is opened, a
// key is read or a group is joined. Takes `next` as reload_begin() does.
void reload_preview(struct agent *agent, struct settings *next, struct reload_report *report);

// Runs the reload until it ends or has to wait. Returns true if it has ended and `report` holds the
// result. Otherwise call again after agent->await_stop() has been called.
bool reload_advance(struct reload *reload);

// Copies into the new settings whether the operator has enabled or disabled this node in each
// group, or taken it out of the group. Before a restart, call this while the groups are still
// joined.
void reload_carry_over(struct reload *reload);

void reload_free(struct reload *reload);

#endif
