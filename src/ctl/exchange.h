// SPDX-License-Identifier: MIT
// Questions to an agent and their answers as JSON; what goes wrong is told on standard error.
#ifndef CTL_EXCHANGE_H
#define CTL_EXCHANGE_H

#include "agent/request.h"
#include "commands.h"

#include <jansson.h>

// Exit statuses of the tool. `run` has others: it passes on the status of its command.
enum status {
    STATUS_OK = 0,
    STATUS_REFUSED = 1, // by the agent, which has said why
    STATUS_USAGE = 2,
    STATUS_NOBODY = 3 // no agent was found, or it cannot be asked
};

// Tells a sentence, and returns the status.
enum status fail(enum status status, const char *why);

// Asks; `body` is given away, and may be NULL. Returns a new reference, or NULL, with the status to
// end with.
json_t *exchange(const struct agent *agent, const char *method, const char *path, json_t *body,
                 enum status *status);

// Writes the path of a group's resource: the group that is wished for, else the only one.
bool find_group_path(const struct agent *agent, const struct wishes *wishes, const char *resource,
                     char *path, size_t size, enum status *status);

void print_json(const json_t *json);

// Whether Jansson stopped at valid JSON that it cannot hold: a number out of range, or U+0000 in a
// key.
bool exceeds_parser(const json_error_t *error);

#endif
