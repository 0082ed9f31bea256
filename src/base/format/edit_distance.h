// SPDX-License-Identifier: MIT
// Compares a mistyped word with a known one, so that an error message can suggest it.
#ifndef BASE_FORMAT_EDIT_DISTANCE_H
#define BASE_FORMAT_EDIT_DISTANCE_H

enum { EDIT_DISTANCE_UNRELATED = 3 };

// Returns the edit distance, 0 to 2, or EDIT_DISTANCE_UNRELATED for unrelated words. A prefix of
// `known` counts as 1.
int edit_distance(const char *typed, const char *known);

#endif
