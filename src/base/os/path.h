// SPDX-License-Identifier: MIT
// Looks for files and programs.
#ifndef BASE_OS_PATH_H
#define BASE_OS_PATH_H

#include <stdbool.h>

// Returns the value of an environment variable, or NULL if it is unset or empty.
const char *path_from_variable(const char *name);

// A file that this user may not look at is assumed to exist, because root will use it.
bool path_may_exist(const char *path);

// `directories` are separated by colons, and may be NULL.
bool path_is_in_directories(const char *directories, const char *name);

// `name` is a path, or is searched in $PATH and in the system's directories.
bool path_has_program(const char *name);

// Returns why no user could start the program, as a static text, or NULL. A name without a slash
// only has to exist.
const char *path_program_defect(const char *name);

#endif
