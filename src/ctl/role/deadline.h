// SPDX-License-Identifier: MIT
// Decides when a command gets SIGTERM and SIGKILL. Reads no clock.
#ifndef CTL_ROLE_DEADLINE_H
#define CTL_ROLE_DEADLINE_H

#include <stdint.h>

// The time limits for stopping a command. Points in time are on CLOCK_BOOTTIME.
struct deadline {
    int64_t until_ns;     // the command must be dead by this time
    int64_t gap_ns;       // the gap, which scales the safety margins
    int64_t notice_ns;    // minimum time from SIGTERM to the last safe moment for SIGKILL
    int64_t grace_ns;     // the maximum time between SIGTERM and SIGKILL
    int64_t term_sent_ns; // when SIGTERM was sent; 0: not yet
};

// Returns when SIGTERM must be sent unless the leadership or lock is renewed first. No command is
// started after this time.
int64_t deadline_term_ns(const struct deadline *deadline);

// Returns when SIGKILL must be sent: at the end of the grace period, or shortly before `until_ns`
// if that is earlier.
int64_t deadline_kill_ns(const struct deadline *deadline);

enum deadline_action { DEADLINE_WAIT, DEADLINE_TERM, DEADLINE_KILL };

// Returns the action that is due now, and sets `next_ns` to the time of the next check.
enum deadline_action deadline_next_action(const struct deadline *deadline, int64_t now_ns,
                                          int64_t *next_ns);

#endif
