// SPDX-License-Identifier: MIT
// Parses Redis replies with hiredis. The size limits bound the memory that any server can make the
// agent use.
#ifndef DAEMON_REPLIES_H
#define DAEMON_REPLIES_H

#include <stdbool.h>
#include <stddef.h>

enum { REPLY_MAX_BYTES = 65536, REPLY_MAX_ITEMS = 8192 };

enum reply_type { REPLY_TEXT, REPLY_NUMBER, REPLY_LIST, REPLY_NOTHING, REPLY_ERROR };

struct reply {
    enum reply_type type;
    long long number;
    char *text; // of a text or an error; NUL-terminated, and may contain NUL
    size_t len;
    size_t count; // of items
    struct reply **items;
};

struct replies;

// NULL: out of memory.
struct replies *replies_new(void);
void replies_free(struct replies *replies); // NULL is allowed

void replies_feed(struct replies *replies, const char *bytes, size_t len);

// Returns the next complete reply, to be freed with reply_free(). NULL: more bytes are needed or,
// if `*why` is set, the stream is invalid.
struct reply *replies_take(struct replies *replies, const char **why);
void reply_free(struct reply *reply);

// Returns the first error in a reply, nested lists included, or NULL.
const char *reply_error(const struct reply *reply);

#endif
