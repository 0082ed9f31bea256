// SPDX-License-Identifier: MIT
// The Redis protocol (RESP), with hiredis: parses replies and encodes commands. The size limits
// bound the memory that any server can make the agent use.
#ifndef DIRECTORY_REDIS_RESP_H
#define DIRECTORY_REDIS_RESP_H

#include <stdbool.h>
#include <stddef.h>

enum { RESP_MAX_BYTES = 65536, RESP_MAX_ITEMS = 8192 };

enum resp_type { RESP_STRING, RESP_INTEGER, RESP_ARRAY, RESP_NIL, RESP_ERROR };

struct resp_reply {
    enum resp_type type;
    long long number;
    char *text; // for RESP_STRING and RESP_ERROR; NUL-terminated, and may contain NUL
    size_t len;
    size_t count; // length of `items`
    struct resp_reply **items;
};

struct resp_parser;

// NULL: out of memory.
struct resp_parser *resp_parser_new(void);
void resp_parser_free(struct resp_parser *parser); // NULL is allowed

void resp_parser_feed(struct resp_parser *parser, const char *bytes, size_t len);

// Returns the next complete reply, to be freed with resp_reply_free(). Returns NULL if more bytes
// are needed, or with `*error` set if the input is invalid.
struct resp_reply *resp_parser_next(struct resp_parser *parser, const char **error);
void resp_reply_free(struct resp_reply *reply);

// Returns the first error in a reply, nested lists included, or NULL.
const char *resp_reply_error(const struct resp_reply *reply);

// A batch of encoded commands. Zero-initialize before use. A failed allocation sets `has_failed`.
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
