// SPDX-License-Identifier: MIT
// Prints tables: aligned under headings for terminals, or tab-separated for scripts.
#ifndef CTL_TABLE_H
#define CTL_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum { TABLE_COLUMNS = 8 };

// Zero-initialize, then set the headings. The first NULL ends the headings.
struct table {
    const char *headings[TABLE_COLUMNS + 1];
    size_t count, room; // the number and the capacity of `cells`
    char **cells;       // in row-major order
};

// Appends a cell, with control characters escaped. NULL and "" are shown as "-". The cell is
// dropped if memory runs out.
void table_add(struct table *table, const char *text);

// Prints all complete rows.
void table_print(const struct table *table, FILE *out, bool is_for_people);

void table_free(struct table *table);

#endif
