// SPDX-License-Identifier: MIT
// A trial start: a child of the agent, with its arguments and privileges, reads the files as the
// next start would. Its standard input is a file with the running settings (raw_values_save()),
// which it replaces by the result of named_files_survey(), or by {"invalid": the first error}.
#ifndef DAEMON_CHECK_TRIAL_START_H
#define DAEMON_CHECK_TRIAL_START_H

// The main function of a process that has TRIAL_START_VARIABLE. Returns its exit status.
int trial_start_main(int argc, char **argv);

#endif
