// SPDX-License-Identifier: MIT
// A batch of Redis commands, encoded as RESP by hiredis.
#ifndef DAEMON_COMMANDS_H
#define DAEMON_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>

// All zero at first. A failed allocation sets `has_failed`.
struct commands {
    char *bytes; // from malloc()
    size_t len;
    unsigned count;
    bool has_failed;
};

// Appends a command of `count` words.
void commands_add(struct commands *commands, size_t count, const char *const *words);

// Appends a command from a NULL-terminated list of at most 16 words.
void commands_add_words(struct commands *commands, const char *word, ...) __attribute__((sentinel));

void commands_free(struct commands *commands);

#endif
