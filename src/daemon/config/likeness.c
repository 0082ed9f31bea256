// SPDX-License-Identifier: MIT
#include "likeness.h"

#include <stdbool.h>
#include <string.h>

enum { WORD_MAX_LEN = 32 };

// Levenshtein distance.
static int distance(const char *a, const char *b)
{
    int row[WORD_MAX_LEN + 1];
    int b_len = (int)strlen(b);
    for (int j = 0; j <= b_len; j++) {
        row[j] = j;
    }
    for (int i = 1; a[i - 1] != '\0'; i++) {
        int before = row[0];
        row[0] = i;
        for (int j = 1; j <= b_len; j++) {
            int changed = before + (a[i - 1] != b[j - 1]);
            int least = row[j] < row[j - 1] ? row[j] + 1 : row[j - 1] + 1;
            before = row[j];
            row[j] = changed < least ? changed : least;
        }
    }
    return row[b_len];
}

int edit_distance(const char *written, const char *known)
{
    size_t len = strlen(written);
    if (len < 2 || len > WORD_MAX_LEN || strlen(known) > WORD_MAX_LEN) {
        return EDIT_DISTANCE_UNRELATED;
    }
    bool is_begin = strncmp(known, written, len) == 0 && known[len] != '\0';
    int wrong = is_begin ? 1 : distance(written, known);
    return wrong < EDIT_DISTANCE_UNRELATED && wrong < (int)len ? wrong : EDIT_DISTANCE_UNRELATED;
}
