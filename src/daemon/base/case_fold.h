// SPDX-License-Identifier: MIT
// Searches UTF-8 text without regard to letter case, whatever the process's locale is.
#ifndef DAEMON_BASE_CASE_FOLD_H
#define DAEMON_BASE_CASE_FOLD_H

#include <stdbool.h>

enum { CASE_FOLD_MAX_BYTES = 1100 }; // the rest of a longer text is ignored

// Whether `word` is a part of `text`. Call it from one thread only.
bool case_fold_contains(const char *text, const char *word);

#endif
