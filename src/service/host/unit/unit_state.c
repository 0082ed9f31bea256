// SPDX-License-Identifier: MIT
#include "unit_state.h"

#include <stdlib.h>
#include <string.h>

static bool is(const char *text, const char *wanted)
{
    return strcmp(text, wanted) == 0;
}

static enum unit_activity activity_of(const char *text)
{
    return is(text, "inactive")       ? UNIT_INACTIVE
           : is(text, "activating")   ? UNIT_ACTIVATING
           : is(text, "deactivating") ? UNIT_DEACTIVATING
           : is(text, "failed")       ? UNIT_FAILED
                                      : UNIT_ACTIVE;
}

void unit_state_read(struct unit_state *state, const char *key, const char *value)
{
    int64_t number = strtoll(value, NULL, 10);
    if (is(key, "LoadState")) {
        state->is_loaded = is(value, "loaded");
    } else if (is(key, "ActiveState")) {
        state->activity = activity_of(value);
    } else if (is(key, "SubState")) {
        state->awaits_restart = strncmp(value, "auto-restart", strlen("auto-restart")) == 0;
        state->runs_stop_command = is(value, "stop") || is(value, "stop-post");
    } else if (is(key, "ControlPID")) {
        state->control_pid = (int)number;
    } else if (is(key, "Type")) {
        state->is_oneshot = is(value, "oneshot");
    } else if (is(key, "Job")) {
        state->has_job = number != 0;
    } else if (is(key, "NRestarts")) {
        state->restarts = (int)(number & 0xffff);
    } else if (is(key, "TriggeredBy")) {
        state->is_triggered = value[0] != '\0';
    } else if (is(key, "ConditionResult")) {
        state->meets_conditions = is(value, "yes");
    } else if (is(key, "ConditionTimestampMonotonic")) {
        state->conditions_us = number;
    } else if (is(key, "InactiveExitTimestampMonotonic")) {
        state->start_us = number;
    } else if (is(key, "ActiveEnterTimestampMonotonic")) {
        state->active_us = number;
    } else if (is(key, "ActiveExitTimestampMonotonic")) {
        state->stop_us = number;
    } else if (is(key, "ExecMainExitTimestampMonotonic")) {
        state->exit_us = number;
    }
}

static enum resource_status judge_inactive(const struct unit_state *state, struct unit_duty *duty,
                                           bool *is_stopped_by_hand)
{
    if (duty->is_declared) {
        return state->is_oneshot && duty->has_run && state->stop_us < state->start_us
                   ? RESOURCE_RUNNING // it has done its job, and never stays active
                   : RESOURCE_STOPPED;
    }
    if (state->is_triggered) {
        return RESOURCE_RUNNING;
    }
    if (!duty->has_run) {
        bool is_skipped = state->conditions_us >= duty->since_us && !state->meets_conditions;
        return duty->is_wanted && !is_skipped ? RESOURCE_STOPPED : RESOURCE_RUNNING;
    }
    // At a stop by hand, the unit leaves the active state before its process exits.
    if (state->exit_us >= duty->since_us && state->exit_us <= state->stop_us) {
        return RESOURCE_STOPPED;
    }
    *is_stopped_by_hand = true;
    *duty = (struct unit_duty){.since_us = INT64_MAX};
    return RESOURCE_RUNNING;
}

// A tied oneshot unit is ignored: giving up the role for it would make the nodes repeat the job in
// turn forever.
enum resource_status unit_state_judge(const struct unit_state *state, struct unit_duty *duty,
                                      bool *is_stopped_by_hand)
{
    bool is_up = state->activity == UNIT_ACTIVE || state->activity == UNIT_ACTIVATING;
    if (is_up && duty->since_us == INT64_MAX) {
        duty->since_us = state->start_us; // started again after a stop by hand
    }
    duty->has_run |= is_up || state->start_us >= duty->since_us;
    if (state->is_oneshot && !duty->is_declared) {
        return RESOURCE_RUNNING;
    }
    if (state->awaits_restart) {
        return RESOURCE_CRASHED;
    }
    if (state->has_job) {
        return RESOURCE_CHANGING;
    }
    switch (state->activity) {
    case UNIT_ACTIVE:
        return RESOURCE_RUNNING;
    case UNIT_ACTIVATING:
    case UNIT_DEACTIVATING:
        return RESOURCE_CHANGING;
    case UNIT_FAILED:
        return RESOURCE_FAILED;
    case UNIT_INACTIVE:
        break;
    }
    return judge_inactive(state, duty, is_stopped_by_hand);
}

// A oneshot job that is under way was started on purpose, and ends by itself.
bool unit_state_is_stray(const struct unit_state *state)
{
    return state->activity == UNIT_ACTIVE ||
           (state->activity == UNIT_ACTIVATING && !state->is_oneshot);
}

bool unit_state_is_same_run(const struct unit_state *state, int64_t active_us)
{
    return active_us != 0 && state->active_us == active_us && state->start_us <= active_us;
}

bool unit_state_is_down(const struct unit_state *state)
{
    return !state->has_job && (state->activity == UNIT_INACTIVE || state->activity == UNIT_FAILED);
}
