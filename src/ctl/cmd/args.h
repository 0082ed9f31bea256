// SPDX-License-Identifier: MIT
// The parsed command line of actorctl.
#ifndef CTL_CMD_ARGS_H
#define CTL_CMD_ARGS_H

#include <stdbool.h>
#include <stdint.h>

struct command;

struct args {
    const char *socket, *group, *token_file; // NULL: not given
    bool is_json, is_turn, is_steady, never_waits, drains, wants_help, wants_usage, wants_version;
    bool waits, abandons_others, deletes; // --wait, --lose-quorum and --delete
    bool is_test, is_dry_run, is_csv, is_recent;
    bool is_forced, is_for_all;
    const char *node, *reason; // NULL: not given
    const char *level;         // read consistency; NULL: not given
    const char *config;        // the configuration file; NULL: not given
    const char *shards;        // a count or names; NULL: not given
    const char *lock;          // the lock's name
    double timeout_s, ttl_s;   // 0: not given
    double since_s, for_s;     // 0: not given
    const char *doubted_unit;  // the word after a bare number of --for, if that is no unit; or NULL
    int64_t grace_ns;          // negative: not given
    const struct command *command;
    const char *name; // of the command
    int count;        // number of entries in `arguments`, which follow the command name
    char **arguments;
    bool lists_watches;
};

#endif
