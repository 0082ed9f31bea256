// SPDX-License-Identifier: MIT
// Splits and decodes the parts of URLs and of "HOST:PORT". Each caller defines its own schemes and
// error messages.
#ifndef BASE_FORMAT_URL_H
#define BASE_FORMAT_URL_H

#include <stdbool.h>
#include <stddef.h>

// A part of the caller's text, not terminated. An absent part has `at` NULL and `len` 0.
struct url_span {
    const char *at;
    size_t len;
};

struct url_authority {
    struct url_span user, password;
    struct url_span host; // without brackets; absent if the ']' is missing
    int port;             // 0: none; -1: the text after the host is not ":1" to ":65535"
};

// Splits the `len` bytes of "[USER[:PASSWORD]@]HOST[:PORT]". HOST may be in brackets.
struct url_authority url_split_authority(const char *text, size_t len);

// Splits "HOST[:PORT]" at the last colon and removes brackets around HOST. Returns the unchecked
// text of the port, or NULL if there is no colon.
const char *url_split_port(const char *text, struct url_span *host);

// Copies `part` as a string and decodes %XX. Returns false for a bad escape, for %00, or if the
// result does not fit into `size` bytes (at least 1).
bool url_decode(char *to, size_t size, struct url_span part);

// Parses one to five digits as a number from 0 to 65535. Returns -1 for any other text.
int url_parse_u16(const char *text, size_t len);

// Copies a word of a command line that was not understood, for an error message. "..." replaces
// what may be a secret: a login before '@', and the value after '='. A longer result is truncated.
void url_hide_secrets(char *to, size_t size, const char *word);

// These functions return why a name cannot work, as a static text with the remedy, or NULL if it
// can. A prefix appears only in MQTT topics; the name of a node or a group also in URLs.
const char *url_prefix_problem(const char *name);
const char *url_name_problem(const char *name);

#endif
