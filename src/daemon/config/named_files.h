// SPDX-License-Identifier: MIT
// The files that the settings name.
#ifndef DAEMON_CONFIG_NAMED_FILES_H
#define DAEMON_CONFIG_NAMED_FILES_H

#include "settings.h"

// Makes actord check its files and exit (daemon/check/trial_start.h).
#define TRIAL_START_VARIABLE "ACTORD_TRIAL_START"

// Adds a warning for each file that is used after the start, and is unusable now.
void named_files_check(const struct settings *settings, struct diagnostics *warnings);

// Returns a new object with these arrays, or NULL if a secret comes from a pipe, which cannot be
// read twice:
//   paths     the files and the patterns of includes that a start needs
//   problems  one line for each; a trial adds those that prevent a start
//   keys      a hash of each of the group's keys
struct json_t *named_files_survey(const struct settings *settings);

// Moves the lines of `found` to a survey's problems.
void named_files_add_problems(struct json_t *lines, struct diagnostics *found);

#endif
