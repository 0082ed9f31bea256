// SPDX-License-Identifier: MIT
// Word similarity, for suggestions after a typing error.
#ifndef DAEMON_CONFIG_LIKENESS_H
#define DAEMON_CONFIG_LIKENESS_H

enum { EDIT_DISTANCE_UNRELATED = 3 };

// Returns the edit distance, 0 to 2, or EDIT_DISTANCE_UNRELATED for unrelated words. A prefix of
// `known` counts as 1.
int edit_distance(const char *written, const char *known);

#endif
