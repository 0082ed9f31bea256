// SPDX-License-Identifier: MIT
// Decides when a command gets SIGTERM and SIGKILL. Reads no clock.
#ifndef CTL_DEADLINE_H
#define CTL_DEADLINE_H

#include <stdint.h>

// Times are readings of CLOCK_BOOTTIME.
struct deadline {
    int64_t until_ns;     // the command must be dead by this time
    int64_t gap_ns;       // scales the margins before `until_ns`
    int64_t notice_ns;    // the minimum time between SIGTERM and the last moment for SIGKILL
    int64_t grace_ns;     // the maximum time between SIGTERM and SIGKILL
    int64_t term_sent_ns; // when SIGTERM was sent; 0: not yet
};

// When SIGTERM is due unless the role is renewed. No command starts after this time.
int64_t deadline_term_ns(const struct deadline *deadline);

// When SIGKILL is due.
int64_t deadline_kill_ns(const struct deadline *deadline);

enum deadline_action { DEADLINE_WAIT, DEADLINE_TERM, DEADLINE_KILL };

// Returns the action that is due now, and sets `next_ns` to the time of the next check.
enum deadline_action deadline_next_action(const struct deadline *deadline, int64_t now_ns,
                                          int64_t *next_ns);

#endif
