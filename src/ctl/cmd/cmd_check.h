// SPDX-License-Identifier: MIT
// Prints the agent's verdicts.
#ifndef CTL_CMD_CMD_CHECK_H
#define CTL_CMD_CMD_CHECK_H

#include <jansson.h>

enum { CHECK_UNKNOWN = 3 }; // the exit status of `actorctl check` without a verdict

// Prints the line of `actorctl check` for a failure to get a verdict. Returns CHECK_UNKNOWN.
int check_print_unknown(const char *error_text);

// Prints a verdict for a person: its state, and each cause with its remedy. Prints nothing for
// NULL.
void check_print_verdict(const char *group, const json_t *verdict);

#endif
