// SPDX-License-Identifier: MIT
// File operations on a store, its copies and the files beside them. Every call blocks.
#ifndef STRICT_STORAGE_FILES_H
#define STRICT_STORAGE_FILES_H

#include <limits.h>
#include <stdbool.h>

struct path {
    char text[PATH_MAX + 32];
};

// Returns the name of `file` with `suffix` appended.
struct path path_of(const char *file, const char *suffix);
// Calls fsync() on the directory of `file`. Returns false and sets errno on failure.
bool flush_directory(const char *file);
// Creates an empty file that only its owner can open. Returns false and sets errno on failure,
// which includes an existing file.
bool create_private(const char *file);
// Revokes all permissions of the group and of others, if the file exists and this user owns it.
void make_private(const char *file);

#endif
