// SPDX-License-Identifier: MIT
// Replaces the settings of a running agent, completely or not at all. A reload validates, waits for
// the services of the groups that it must leave, switches the settings, and joins groups.
#ifndef DAEMON_RELOAD_H
#define DAEMON_RELOAD_H

#include "daemon/agent/module.h"

struct reload {
    struct agent *agent;
    // The reload owns these three.
    struct settings *current;
    struct settings *next;     // validated, but not in force yet; NULL: none
    struct settings *previous; // kept for a rollback until all groups are joined; NULL: none
    bool is_rollback;          // `next` or `current` are the settings from before the reload
    struct reload_report report;
};

// Whether a reload has begun and has no result yet.
bool reload_is_running(const struct reload *reload);

// Takes ownership of `next`. NULL means that the settings could not be read; the report's errors
// must give the cause. Call reload_advance() afterwards.
void reload_begin(struct reload *reload, struct settings *next);

// Advances as far as possible. True: the report is complete. False: call again after
// agent->await_stop().
bool reload_advance(struct reload *reload);

// Records in `next` which groups are disabled. Call before a restart leaves the groups.
void reload_carry_over(struct reload *reload);

void reload_free(struct reload *reload);

#endif
