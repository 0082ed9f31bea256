// SPDX-License-Identifier: MIT
// A trial start: a child of the agent, with its arguments and privileges, reads the files as the
// next start would. Its standard input is a file with the running settings (raw_values_save()),
// which it replaces by the result of trial_start_survey(), or by {"invalid": the first error}.
#ifndef DAEMON_TRIAL_START_H
#define DAEMON_TRIAL_START_H

#include "daemon/config/settings.h"

#define TRIAL_START_VARIABLE "ACTORD_TRIAL_START"

// The main function of a process that has this variable. Returns its exit status.
int trial_start_main(int argc, char **argv);

// Returns a new object with these arrays, or NULL if a secret comes from a pipe, which cannot be
// read twice:
//   paths     the files and the patterns of includes that a start needs
//   problems  one line for each; a trial adds those that prevent a start
//   keys      a hash of each of the group's keys
struct json_t *trial_start_survey(const struct settings *settings);

#endif
