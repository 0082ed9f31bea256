// SPDX-License-Identifier: MIT
// A batch of Redis commands, encoded as RESP by hiredis.
#ifndef DAEMON_REDIS_RESP_COMMANDS_H
#define DAEMON_REDIS_RESP_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>

// All zero at first. A failed allocation sets `has_failed`.
struct resp_commands {
    char *bytes; // from malloc()
    size_t len;
    unsigned count;
    bool has_failed;
};

// Appends a command of `count` words.
void resp_commands_add(struct resp_commands *commands, size_t count, const char *const *words);

// Appends a command from a NULL-terminated list of at most 16 words.
void resp_commands_add_words(struct resp_commands *commands, const char *word, ...)
    __attribute__((sentinel));

void resp_commands_free(struct resp_commands *commands);

#endif
