// SPDX-License-Identifier: MIT
// Reads passwords from files, so that a password can change while a transport runs.
#ifndef TRANSPORTS_COMMON_SECRET_H
#define TRANSPORTS_COMMON_SECRET_H

#include <stddef.h>

enum { SECRET_MAX = 256 };

// Reads the first line of a file, without a byte order mark. Returns 0, or a negative errno;
// -EINVAL: the line is empty or too long; -EILSEQ: the file is UTF-16. The caller wipes `secret`.
int secret_read(const char *path, char secret[SECRET_MAX]);

#endif
