// SPDX-License-Identifier: MIT
// Runs a scenario: applies its actions to a simulated world and checks its expectations.
#ifndef SIM_SCRIPT_PLAY_H
#define SIM_SCRIPT_PLAY_H

#include "run.h"
#include "scenario.h"

// Returns true if all expectations were met and no invariant was violated. Otherwise stops at the
// first failure and writes `name`, the line number, the reason and the end of the trace to
// `errors`, unless that is NULL.
bool play(const struct scenario *scenario, const char *name, const struct observers *observers,
          FILE *errors, struct outcome *outcome);

#endif
