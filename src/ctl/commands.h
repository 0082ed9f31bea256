// SPDX-License-Identifier: MIT
// The table of commands and options, which drives parsing, help and completion.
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

// A parsed command line.
struct args {
    const char *socket, *group, *token_file; // NULL: not given
    bool is_json, is_turn, is_steady, never_waits, drains, wants_help, wants_version;
    bool waits, abandons_others, deletes; // strict groups
    const char *level;                    // read consistency; NULL: not given
    const char *lock;                     // the lock's name
    double timeout_s, ttl_s;              // 0: not given
    int64_t grace_ns;                     // negative: not given
    enum command_id command;
    int count; // of the arguments after the command
    char **arguments;
};

// Parses a command line. Returns false with an error message in `why`.
bool commands_parse(struct args *args, int argc, char **argv, char *why, size_t why_size);

void commands_print_help(FILE *out);

// Prints the completions of the last word, one per line. words[0] is the program name.
void commands_complete(FILE *out, int count, char *const *words);

#endif
