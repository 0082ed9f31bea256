// SPDX-License-Identifier: MIT
// The table of commands and options, which drives parsing, dispatch, help and completion.
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "ctl/cmd/handlers.h"

#include <stddef.h>
#include <stdio.h>

enum agent_need {
    AGENT_REQUIRED,
    AGENT_AWAITED, // the command can wait for the agent's socket to appear
    AGENT_UNUSED   // the command needs no agent, or finds it itself
};

enum help_section {
    HELP_EVERYDAY,
    HELP_MEMBERSHIP,
    HELP_OPERATE,
    HELP_RUN,
    HELP_STRICT,
    HELP_DEBUG
};

struct command {
    const char *name, *arguments;
    int min_arguments, max_arguments;
    command_fn *handler; // NULL: this build lacks the command's part
    enum agent_need agent;
    enum help_section section;
    const char *help;
};

// Parses a command line. Returns false with an error message in `error_text`.
bool commands_parse(struct args *args, int argc, char **argv, char *error_text, size_t error_size);

// The help has all commands and options, and the usage fits on a screen.
void commands_print_help(FILE *out);
void commands_print_usage(FILE *out);

// Prints the help of one command, or the whole help for NULL and for a command that is not built.
void commands_print_help_of(FILE *out, const struct command *command);

// Prints the completions of the last word, one per line. words[0] is the program name.
void commands_complete(FILE *out, int count, char *const *words);

#endif
