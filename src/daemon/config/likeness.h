// SPDX-License-Identifier: MIT
// Word similarity, for suggestions after a typing error.
#ifndef DAEMON_LIKENESS_H
#define DAEMON_LIKENESS_H

enum { WORDS_UNLIKE = 3 };

// Returns the edit distance, 0 to 2, or WORDS_UNLIKE for unrelated words. A prefix of `known`
// counts as 1.
int words_difference(const char *written, const char *known);

#endif
