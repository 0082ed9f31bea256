// SPDX-License-Identifier: MIT
// The standard input of a command that may be interrupted and started again. A file is read again
// from where the first run began. A pipe cannot be, so its loss is recorded.
#ifndef CTL_RUN_COMMAND_INPUT_H
#define CTL_RUN_COMMAND_INPUT_H

#include <stdbool.h>
#include <sys/types.h>

// Begins as all zero, in memory that the runner shares with each run (task_share_memory()).
struct command_input {
    bool has_started;   // an earlier run has had the input
    bool is_incomplete; // an earlier run may have consumed a part that the latest one lacks
    off_t offset;       // of a file, at the first start
    int waiting;        // the bytes in a pipe or socket, at the latest start
};

// Call in the command's process, just before the command is executed.
void command_input_prepare(struct command_input *input);

#endif
