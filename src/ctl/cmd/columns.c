// SPDX-License-Identifier: MIT
// Collects the cells of a table, and computes the column widths.
#include "columns.h"

#include "escape.h"

#include <stdlib.h>
#include <string.h>

void table_add(struct table *table, const char *text)
{
    if (table->count == table->room) {
        size_t room = table->room > 0 ? 2 * table->room : 64;
        char **cells = realloc(table->cells, room * sizeof *cells);
        if (cells == NULL) {
            return;
        }
        table->cells = cells;
        table->room = room;
    }
    char *copy = escape_copy(text != NULL && *text != '\0' ? text : "-");
    if (copy != NULL) {
        table->cells[table->count++] = copy;
    }
}

static size_t count_columns(const struct table *table)
{
    size_t columns = 0;
    while (table->headings[columns] != NULL) {
        columns++;
    }
    return columns;
}

// Counts UTF-8 code points.
static size_t width_of(const char *text)
{
    size_t width = 0;
    for (; *text != '\0'; text++) {
        width += (*text & 0xc0) != 0x80;
    }
    return width;
}

static void find_widths(const struct table *table, size_t columns, size_t widths[TABLE_COLUMNS])
{
    for (size_t column = 0; column < columns; column++) {
        widths[column] = width_of(table->headings[column]);
        for (size_t i = column; i < table->count; i += columns) {
            size_t width = width_of(table->cells[i]);
            widths[column] = width > widths[column] ? width : widths[column];
        }
    }
}

static void print_row(FILE *out, const char *const *cells, size_t columns, const size_t *widths)
{
    for (size_t i = 0; i + 1 < columns; i++) {
        size_t padding = widths != NULL ? widths[i] - width_of(cells[i]) + 2 : 0;
        fprintf(out, "%s%*s", cells[i], (int)padding, widths != NULL ? "" : "\t");
    }
    fprintf(out, "%s\n", cells[columns - 1]);
}

void table_print(const struct table *table, FILE *out, bool is_for_people)
{
    size_t columns = count_columns(table), widths[TABLE_COLUMNS] = {0};
    find_widths(table, columns, widths);
    if (is_for_people) {
        print_row(out, table->headings, columns, widths);
    }
    for (size_t i = 0; i + columns <= table->count; i += columns) {
        print_row(out, (const char *const *)table->cells + i, columns,
                  is_for_people ? widths : NULL);
    }
}

void table_free(struct table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        free(table->cells[i]);
    }
    free(table->cells);
    *table = (struct table){0};
}
