// SPDX-License-Identifier: MIT
// Fuzzes the file of settings: whatever stands in it is taken, or refused with its place. What is
// taken once is taken again, and means the same.
#include "daemon/config/config_file.h"
#include "lib/config/link_config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_it(struct settings *settings, const char *text, struct diagnostics *diagnostics)
{
    *settings = (struct settings){.link = actor_link_config_new(),
                                  .raw_values = calloc(1, sizeof *settings->raw_values)};
    assert(settings->link != NULL && settings->raw_values != NULL);
    config_file_parse(settings->raw_values, "x", text, diagnostics);
    raw_values_apply(settings->raw_values, settings, diagnostics);
}

static void check_taken(const struct settings *settings, const char *text)
{
    struct settings again;
    struct diagnostics diagnostics = {0};
    read_it(&again, text, &diagnostics);
    assert(diagnostics.count == 0 && again.group_count == settings->group_count);
    assert(raw_values_first_difference(settings->raw_values, again.raw_values, NULL) == NULL);
    for (int i = 0; i < again.group_count; i++) {
        assert(strcmp(settings->groups[i].name, again.groups[i].name) == 0);
    }
    settings_free(&again);
}

static void check_refused(const struct diagnostics *diagnostics)
{
    for (int i = 0; i < diagnostics->count && i < DIAGNOSTICS_MAX; i++) {
        assert(diagnostics->lines[i] != NULL && strstr(diagnostics->lines[i], ": ") != NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct settings settings;
    struct diagnostics diagnostics = {0};
    char *text = malloc(size + 1);
    assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    read_it(&settings, text, &diagnostics);
    if (diagnostics.count == 0) {
        check_taken(&settings, text);
    } else {
        check_refused(&diagnostics);
    }
    settings_free(&settings);
    diagnostics_clear(&diagnostics);
    free(text);
    return 0;
}
