// SPDX-License-Identifier: MIT
// Fuzzes the file of settings: whatever stands in it is taken, or refused with its place. What is
// taken once is taken again, and means the same.
#include "daemon/config/config_file.h"
#include "lib/config/link_config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// No transport is built in, and none is opened.
const struct actor_transport_ops *actor_transport_find(const char *scheme)
{
    static const struct actor_transport_ops ops;
    return strcmp(scheme, "mqtt") == 0 ? &ops : NULL;
}

static void read_it(struct settings *settings, const char *text, struct faults *faults)
{
    *settings = (struct settings){.link = actor_link_config_new(),
                                  .givens = calloc(1, sizeof *settings->givens)};
    assert(settings->link != NULL && settings->givens != NULL);
    file_read_text(settings->givens, "x", text, faults);
    givens_apply(settings->givens, settings, faults);
}

static void check_taken(const struct settings *settings, const char *text)
{
    struct settings again;
    struct faults faults = {0};
    read_it(&again, text, &faults);
    assert(faults.count == 0 && again.group_count == settings->group_count);
    assert(givens_differ(settings->givens, again.givens, NULL) == NULL);
    for (int i = 0; i < again.group_count; i++) {
        assert(strcmp(settings->groups[i].name, again.groups[i].name) == 0);
    }
    settings_free(&again);
}

static void check_refused(const struct faults *faults)
{
    for (int i = 0; i < faults->count && i < FAULTS_MAX; i++) {
        assert(faults->lines[i] != NULL && strstr(faults->lines[i], ": ") != NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct settings settings;
    struct faults faults = {0};
    char *text = malloc(size + 1);
    assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    read_it(&settings, text, &faults);
    if (faults.count == 0) {
        check_taken(&settings, text);
    } else {
        check_refused(&faults);
    }
    settings_free(&settings);
    faults_clear(&faults);
    free(text);
    return 0;
}
