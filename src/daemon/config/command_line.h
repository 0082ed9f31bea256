// SPDX-License-Identifier: MIT
// Command-line parsing and --help.
#ifndef DAEMON_CONFIG_COMMAND_LINE_H
#define DAEMON_CONFIG_COMMAND_LINE_H

#include "raw_values.h"

// Adds the options to `raw_values`. Unknown options and other errors go to `diagnostics`.
void command_line_parse(struct raw_values *raw_values, int argc, char **argv,
                        struct diagnostics *diagnostics);

// Masks the passwords of URLs and the paths of web addresses in the options of argv, which every
// user can read (ps).
void command_line_hide_secrets(int argc, char **argv);

// These print to standard output: the help has all options, and the usage fits on a screen.
void command_line_print_help(void);
void command_line_print_usage(void);

#endif
