// SPDX-License-Identifier: MIT
// Reads all files that hold passwords, tokens or keys. A byte order mark and CR LF are accepted.
// The caller wipes the secret.
#ifndef BASE_OS_SECRET_FILE_H
#define BASE_OS_SECRET_FILE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SECRET_MAX = 8192, // buffer size for a password or token, which may be a JWT
    SECRET_KEY_BYTES = 32,
};

// Whether to wait for the writer of a pipe. An event loop must not.
enum secret_wait { SECRET_NO_WAIT, SECRET_WAIT };

// Reads the first line. A password may contain any character, so blanks and # belong to it. Returns
// the cause of a failure, or NULL. Never waits. The process keeps a password that a pipe has given.
const char *secret_file_read_password(const char *path, char password[SECRET_MAX]);

// Reads a token like a password, but without trailing blanks, which an HTTP header cannot carry.
const char *secret_file_read_token(const char *path, enum secret_wait wait, char token[SECRET_MAX]);

// Reads HTTP headers, each a line `Name: value`, and ends each with a line feed. Skips blank lines
// and those that begin with #. Returns the cause of a failure, or NULL. Never waits.
const char *secret_file_read_headers(const char *path, char headers[SECRET_MAX]);

// Whether the first line looks like a comment on a secret in a later line.
bool secret_file_begins_with_comment(const char *path);

struct secret_keys {
    int count;
    char error[96];
};

// Reads 1 to `max` keys, each a line of 64 hexadecimal digits. Skips blank lines, and comments from
// # on. If `max` is 1, everything after the first key is ignored. Waits for a pipe. On failure,
// `count` is 0 and `error` has the cause.
struct secret_keys secret_file_read_keys(const char *path, uint8_t (*keys)[SECRET_KEY_BYTES],
                                         int max);

#endif
