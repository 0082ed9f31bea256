// SPDX-License-Identifier: MIT
// Prints every value that the agent reads from the given configuration files. Built from the
// sources of each release, it wrote that release's readings.txt.
#include "daemon/config/config_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void print_file(const char *path)
{
    struct diagnostics diagnostics = {0};
    struct raw_values *raw_values = calloc(1, sizeof *raw_values);
    if (raw_values == NULL) {
        abort();
    }
    config_file_read(raw_values, path, &diagnostics);
    for (int i = 0; i < raw_values->groups; i++) {
        printf("%s: group [%s]\n", path, printable_text(raw_values->group[i]).text);
    }
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        bool is_long = strcmp(raw->setting->name, "service") == 0; // printable_text() would cut it
        printf("%s: [%s] %s [%s]\n", path, raw->group != NULL ? raw->group : "", raw->setting->name,
               is_long ? raw->text : printable_text(raw->text).text);
    }
    for (int i = 0; i < diagnostics.count && i < DIAGNOSTICS_MAX; i++) {
        printf("%s: refused: %s\n", path, diagnostics.lines[i]);
    }
    diagnostics_clear(&diagnostics);
    raw_values_free(raw_values);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        print_file(argv[i]);
    }
    return 0;
}
