// SPDX-License-Identifier: MIT
// Collects the cells of a table, and computes the column widths.
#include "columns.h"

#include "base/os/escape.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TAGS_MAX_BYTES = 1024, TIME_MAX_BYTES = 64 };

void columns_add(struct columns *table, const char *text)
{
    if (table->count == table->capacity) {
        size_t capacity = table->capacity > 0 ? 2 * table->capacity : 64;
        char **cells = realloc(table->cells, capacity * sizeof *cells);
        if (cells == NULL) {
            return;
        }
        table->cells = cells;
        table->capacity = capacity;
    }
    const char *empty = table->is_csv ? "" : "-";
    char *copy = escape_copy(text != NULL && *text != '\0' ? text : empty);
    if (copy != NULL) {
        table->cells[table->count++] = copy;
    }
}

void columns_add_beginning(struct columns *table, const json_t *object, const char *key)
{
    const char *time = json_string_value(json_object_get(object, key));
    if (time == NULL || !json_is_true(json_object_get(object, "earlier"))) {
        columns_add(table, time);
        return;
    }

    const bool may_have_blank = table->is_csv || isatty(STDOUT_FILENO);
    char cell[TIME_MAX_BYTES];
    snprintf(cell, sizeof cell, "before%c%s", may_have_blank ? ' ' : ':', time);
    columns_add(table, cell);
}

void columns_add_tags(struct columns *table, json_t *tags)
{
    char cell[TAGS_MAX_BYTES] = "";
    const char *key;
    const json_t *value;
    json_object_foreach(tags, key, value)
    {
        size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, "%s%s=%s", used > 0 ? " " : "", key,
                 json_is_string(value) ? json_string_value(value) : "?");
    }
    columns_add(table, cell);
}

static size_t count_columns(const struct columns *table)
{
    size_t columns = 0;
    while (table->headings[columns] != NULL) {
        columns++;
    }
    return columns;
}

// Returns the display width of `text`, taken as its number of UTF-8 code points.
static size_t width_of(const char *text)
{
    size_t width = 0;
    for (; *text != '\0'; text++) {
        width += (*text & 0xc0) != 0x80;
    }
    return width;
}

static void find_widths(const struct columns *table, size_t columns, size_t widths[COLUMNS_MAX])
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

// Spreadsheets also accept the full-width forms.
static bool begins_formula(const char *text)
{
    static const char *const signs[] = {"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
    text += strspn(text, " \"");
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        if (strncmp(text, signs[i], strlen(signs[i])) == 0) {
            return true;
        }
    }
    return false;
}

// An apostrophe keeps a formula text. In some locales, a spreadsheet ends a cell at a semicolon.
static void print_csv_cell(FILE *out, const char *text)
{
    const char *quote = strpbrk(text, ",;\" ") != NULL ? "\"" : "";
    fputs(quote, out);
    for (const char *at = text; *at != '\0'; at++) {
        if ((at == text || at[-1] == ';') && begins_formula(at)) {
            fputc('\'', out);
        }
        if (*at == '"') {
            fputc('"', out);
        }
        fputc(*at, out);
    }
    fputs(quote, out);
}

static void print_csv(FILE *out, const char *const *cells, size_t count, size_t columns)
{
    for (size_t row = 0; row + columns <= count; row += columns) {
        for (size_t i = 0; i < columns; i++) {
            print_csv_cell(out, cells[row + i]);
            fputc(i + 1 < columns ? ',' : '\n', out);
        }
    }
}

void columns_print(const struct columns *table, FILE *out, bool is_terminal)
{
    size_t columns = count_columns(table), widths[COLUMNS_MAX] = {0};
    if (table->is_csv) {
        print_csv(out, table->headings, columns, columns);
        print_csv(out, (const char *const *)table->cells, table->count, columns);
        return;
    }
    find_widths(table, columns, widths);
    if (is_terminal) {
        print_row(out, table->headings, columns, widths);
    }
    for (size_t i = 0; i + columns <= table->count; i += columns) {
        print_row(out, (const char *const *)table->cells + i, columns, is_terminal ? widths : NULL);
    }
}

void columns_free(struct columns *table)
{
    for (size_t i = 0; i < table->count; i++) {
        free(table->cells[i]);
    }
    free(table->cells);
    *table = (struct columns){0};
}
