// SPDX-License-Identifier: MIT
// Builds the one line of an alert that a person reads.
#ifndef DAEMON_ALERTS_ALERT_TEXT_H
#define DAEMON_ALERTS_ALERT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ALERT_TEXT_MAX_BYTES = 1900 }; // Discord takes 2,000 characters

// Zero-initialize.
struct alert_text {
    size_t len;
    char bytes[ALERT_TEXT_MAX_BYTES + 1];
};

// Appends all of it, or nothing if it does not fit.
__attribute__((format(printf, 2, 3))) void alert_text_add(struct alert_text *text,
                                                          const char *format, ...);

struct alert_word {
    char text[101];
};

// Returns the start of a device's or user's text, with ? for each character with which it could
// mention someone, add markup or begin a line in a chat.
struct alert_word alert_word(const char *text);

// Likewise for an error message, whose punctuation becomes commas and apostrophes.
struct alert_word alert_phrase(const char *text);

// Returns the host and port of a URL, or else its path. Its login and options may be secret.
struct alert_word alert_server(const char *url);

// Returns a length of time such as "14 min".
struct alert_word alert_duration(int64_t seconds);

// A sentence such as "New: a, b and 3 more." Set the first three members.
struct alert_list {
    struct alert_text *text;
    const char *heading;
    size_t limit; // no item takes the text beyond this length
    uint32_t shown;
};

// Returns false if the list is full.
bool alert_list_add(struct alert_list *list, const char *item);
// An empty list adds nothing.
void alert_list_end(const struct alert_list *list, uint32_t omitted);

#endif
