// SPDX-License-Identifier: MIT
// Prints tables: aligned under headings for terminals, tab-separated for scripts, or as CSV.
#ifndef CTL_CMD_COLUMNS_H
#define CTL_CMD_COLUMNS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum { COLUMNS_MAX = 8 };

// A table being built. Zero-initialize it, then set `headings` to a NULL-terminated list.
struct columns {
    const char *headings[COLUMNS_MAX + 1];
    bool is_csv;
    size_t count, capacity; // used and allocated entries of `cells`
    char **cells;           // in row-major order
};

// Appends a cell, with control characters escaped. NULL and "" are shown as "-", except in CSV. The
// cell is dropped if memory runs out.
void columns_add(struct columns *table, const char *text);

// Appends the time at `key` of `object`, and marks it if the object has `"earlier": true`. In a
// tab-separated table the mark has no blank, since scripts may also split at blanks.
void columns_add_beginning(struct columns *table, const json_t *object, const char *key);

// Appends one cell with the members of an object, as KEY=VALUE. `tags` may be NULL.
void columns_add_tags(struct columns *table, json_t *tags);

// Prints all complete rows.
void columns_print(const struct columns *table, FILE *out, bool is_terminal);

void columns_free(struct columns *table);

#endif
