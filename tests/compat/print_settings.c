// SPDX-License-Identifier: MIT
// Prints every value that the agent reads from the given configuration files. Built from the
// sources of release 0.2.0, it wrote 0.2.0/readings.txt.
#include "daemon/config/config_file.h"

#include <stdio.h>
#include <stdlib.h>

static void print_file(const char *path)
{
    struct faults faults = {0};
    struct givens *givens = calloc(1, sizeof *givens);
    if (givens == NULL) {
        abort();
    }
    file_read(givens, path, &faults);
    for (int i = 0; i < givens->groups; i++) {
        printf("%s: group [%s]\n", path, shown_word(givens->group[i]).text);
    }
    for (int i = 0; i < givens->count; i++) {
        const struct given *given = &givens->all[i];
        printf("%s: [%s] %s [%s]\n", path, given->group != NULL ? given->group : "",
               given->setting->name, shown_word(given->text).text);
    }
    for (int i = 0; i < faults.count && i < FAULTS_MAX; i++) {
        printf("%s: refused: %s\n", path, faults.lines[i]);
    }
    faults_clear(&faults);
    givens_free(givens);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        print_file(argv[i]);
    }
    return 0;
}
