// SPDX-License-Identifier: MIT
// Parses Redis replies with hiredis. The size limits bound the memory that any server can make the
// agent use.
#ifndef DAEMON_REDIS_RESP_H
#define DAEMON_REDIS_RESP_H

#include <stdbool.h>
#include <stddef.h>

enum { RESP_MAX_BYTES = 65536, RESP_MAX_ITEMS = 8192 };

enum resp_type { RESP_STRING, RESP_INTEGER, RESP_ARRAY, RESP_NIL, RESP_ERROR };

struct resp_reply {
    enum resp_type type;
    long long number;
    char *text; // of a text or an error; NUL-terminated, and may contain NUL
    size_t len;
    size_t count; // of items
    struct resp_reply **items;
};

struct resp_parser;

// NULL: out of memory.
struct resp_parser *resp_parser_new(void);
void resp_parser_free(struct resp_parser *replies); // NULL is allowed

void resp_parser_feed(struct resp_parser *replies, const char *bytes, size_t len);

// Returns the next complete reply, to be freed with resp_reply_free(). NULL: more bytes are needed
// or, if `*why` is set, the stream is invalid.
struct resp_reply *resp_parser_next(struct resp_parser *replies, const char **why);
void resp_reply_free(struct resp_reply *reply);

// Returns the first error in a reply, nested lists included, or NULL.
const char *resp_reply_error(const struct resp_reply *reply);

#endif
