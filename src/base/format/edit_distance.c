// SPDX-License-Identifier: MIT
#include "edit_distance.h"

#include <stdbool.h>
#include <string.h>

enum { WORD_MAX_LEN = 32 };

// Levenshtein distance.
static int levenshtein(const char *a, const char *b)
{
    int row[WORD_MAX_LEN + 1];
    int b_len = (int)strlen(b);
    for (int j = 0; j <= b_len; j++) {
        row[j] = j;
    }
    for (int i = 1; a[i - 1] != '\0'; i++) {
        int diagonal = row[0];
        row[0] = i;
        for (int j = 1; j <= b_len; j++) {
            int replaced = diagonal + (a[i - 1] != b[j - 1]);
            int inserted = row[j] < row[j - 1] ? row[j] + 1 : row[j - 1] + 1;
            diagonal = row[j];
            row[j] = replaced < inserted ? replaced : inserted;
        }
    }
    return row[b_len];
}

int edit_distance(const char *typed, const char *known)
{
    size_t len = strlen(typed);
    if (len < 2 || len > WORD_MAX_LEN || strlen(known) > WORD_MAX_LEN) {
        return EDIT_DISTANCE_UNRELATED;
    }
    bool is_prefix = strncmp(known, typed, len) == 0 && known[len] != '\0';
    int edits = is_prefix ? 1 : levenshtein(typed, known);
    return edits < EDIT_DISTANCE_UNRELATED && edits < (int)len ? edits : EDIT_DISTANCE_UNRELATED;
}
