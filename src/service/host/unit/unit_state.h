// SPDX-License-Identifier: MIT
// Interprets the properties of a systemd unit. Reads no clock and does no I/O.
#ifndef SERVICE_HOST_UNIT_UNIT_STATE_H
#define SERVICE_HOST_UNIT_UNIT_STATE_H

#include "service/rules/resource_status.h"

#include <stdbool.h>
#include <stdint.h>

// The properties that unit_state_read() understands.
#define UNIT_STATE_PROPERTIES                                                        \
    "LoadState,ActiveState,SubState,Type,Job,NRestarts,TriggeredBy,ConditionResult," \
    "ConditionTimestampMonotonic,InactiveExitTimestampMonotonic,ControlPID,"         \
    "ActiveEnterTimestampMonotonic,ActiveExitTimestampMonotonic,ExecMainExitTimestampMonotonic"

enum unit_activity { UNIT_INACTIVE, UNIT_ACTIVATING, UNIT_ACTIVE, UNIT_DEACTIVATING, UNIT_FAILED };

// Initialize to zero. Times are microseconds of CLOCK_MONOTONIC; 0: never.
struct unit_state {
    enum unit_activity activity;
    bool is_loaded, is_oneshot, has_job, awaits_restart, meets_conditions;
    bool is_triggered; // a socket, timer or path starts it on demand
    bool runs_stop_command;
    int restarts, control_pid;
    int64_t conditions_us, start_us, active_us, stop_us, exit_us;
};

// Records one line of `systemctl show`.
void unit_state_read(struct unit_state *state, const char *key, const char *value);

// What this node expects of a unit while it leads.
struct unit_duty {
    bool is_declared; // a `service` names it, so it must run; otherwise it is only tied to another
    bool is_wanted;   // it should have started with the role
    bool has_run;     // it has been seen starting or running
    int64_t since_us; // when the role's units were started
};

// Returns the status of a unit on the leader, and updates `duty->has_run`. A tied unit that need
// not run counts as running. `*is_stopped_by_hand` is set once after such a unit was stopped.
enum resource_status unit_state_judge(const struct unit_state *state, struct unit_duty *duty,
                                      bool *is_stopped_by_hand);

// Returns whether the unit must not be left as it is on a standby.
bool unit_state_is_stray(const struct unit_state *state);

// Returns whether the unit has not begun to start since it became active at `active_us`.
bool unit_state_is_same_run(const struct unit_state *state, int64_t active_us);

bool unit_state_is_down(const struct unit_state *state);

#endif
