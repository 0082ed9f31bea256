// SPDX-License-Identifier: MIT
// Rows of words: aligned under their headings for people, with tabs between them for programs.
#ifndef CTL_TABLE_H
#define CTL_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum { TABLE_COLUMNS = 8 };

// All zero at first, but the headings, of which the first NULL ends them.
struct table {
    const char *headings[TABLE_COLUMNS + 1];
    size_t count, room; // of cells
    char **cells;       // row by row
};

// Appends a cell, with control characters escaped; NULL is shown as "-". Without memory the table
// ends there.
void table_add(struct table *table, const char *text);

// Prints the whole rows.
void table_print(const struct table *table, FILE *out, bool is_for_people);

void table_free(struct table *table);

#endif
