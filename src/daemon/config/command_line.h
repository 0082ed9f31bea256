// SPDX-License-Identifier: MIT
// Command-line parsing and --help.
#ifndef DAEMON_COMMAND_LINE_H
#define DAEMON_COMMAND_LINE_H

#include "raw_values.h"

// Adds the options to `givens`. Unknown options and other errors go to `faults`.
void command_line_read(struct givens *givens, int argc, char **argv, struct faults *faults);

// Masks the passwords of URLs in argv, which every user can read (ps).
void command_line_hide_passwords(int argc, char **argv);

// Prints the help to standard output.
void command_line_print_help(void);

#endif
