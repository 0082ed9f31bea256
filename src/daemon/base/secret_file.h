// SPDX-License-Identifier: MIT
// Reads a password or token from a text file, tolerating a byte order mark and CRLF line ends.
#ifndef DAEMON_SECRET_FILE_H
#define DAEMON_SECRET_FILE_H

#include <stddef.h>

// Reads the first line, without a byte order mark and the line end, and never blocks. Returns the
// cause of a failure, or NULL. The caller wipes `secret`.
const char *secret_file_read(const char *path, char *secret, size_t size);

#endif
