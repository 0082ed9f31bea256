// SPDX-License-Identifier: MIT
// The table of commands and options: help, completion and reading all go by it.
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum command_id {
    COMMAND_STATUS,
    COMMAND_MEMBERS,
    COMMAND_WATCH,
    COMMAND_VALUE,
    COMMAND_ENABLE,
    COMMAND_DISABLE,
    COMMAND_DRAIN,
    COMMAND_HANDOVER,
    COMMAND_EPOCH,
    COMMAND_AWAY,
    COMMAND_SET,
    COMMAND_TELL,
    COMMAND_WHY,
    COMMAND_RECORD,
    COMMAND_DECODE,
    COMMAND_RUN,
    COMMAND_IS_LEADER,
    COMMAND_VIP,
    COMMAND_UNIT,
    COMMAND_CALL,
    COMMAND_READ,
    COMMAND_LOCK,
    COMMAND_STRICT,
    COMMAND_RELOAD,
    COMMAND_KEYGEN,
    COMMANDS
};

// The contents of a command line.
struct wishes {
    const char *socket, *group, *token_file; // NULL: not given
    bool is_json, is_turn, is_steady, never_waits, drains, wants_help, wants_version;
    bool waits, gives_up_others, deletes; // strict groups
    const char *level;                    // of a read; NULL: not given
    const char *lock;                     // its name
    double timeout_s, ttl_s;              // 0: not given
    int64_t grace_ns;                     // less than 0: not given
    enum command_id command;
    int count; // of the arguments after the command
    char **arguments;
};

// Reads a command line. False, with a sentence in `why`: it has a fault.
bool commands_read(struct wishes *wishes, int argc, char **argv, char *why, size_t why_size);

void commands_print_help(FILE *out);

// Prints what may stand for the last of these words, one a line. The first one is the program.
void commands_complete(FILE *out, int count, char *const *words);

#endif
