// SPDX-License-Identifier: MIT
#include "settings.h"

#include "command_line.h"
#include "config_file.h"
#include "profile.h"
#include "raw_values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Returns the last file named on the command line, else the default file if that exists, else NULL.
static const char *find_file(const struct givens *givens)
{
    const char *path = access(SETTINGS_FILE, F_OK) == 0 ? SETTINGS_FILE : NULL;
    for (int i = 0; i < givens->count; i++) {
        if (strcmp(givens->all[i].setting->name, "config") == 0) {
            path = givens->all[i].text;
        }
    }
    return path;
}

// Adds the credential files that systemd provides (LoadCredential=).
static void find_credentials(struct givens *givens)
{
    static const struct {
        const char *setting, *file;
    } known[] = {{"password-file", "password"}, {"ca", "ca"}, {"cert", "cert"}, {"key", "key"}};
    const char *directory = getenv("CREDENTIALS_DIRECTORY");
    char path[512];
    for (size_t i = 0; i < sizeof known / sizeof *known && directory != NULL; i++) {
        snprintf(path, sizeof path, "%s/%s", directory, known[i].file);
        if (access(path, R_OK) == 0) {
            givens_add(givens, setting_named(known[i].setting), BY_CREDENTIALS, NULL, path, path);
        }
    }
}

bool settings_init(struct settings *settings, struct faults *faults)
{
    *settings = (struct settings){
        .link = actor_link_config_new(),
        .givens = calloc(1, sizeof *settings->givens),
        .log_level = ACTOR_LOG_NOTICE,
        .bloc = {.timeout_ns = 4000000000},
        .forget_ns = INT64_C(604800000000000),
        .redis = {.interval_ns = 10000000000},
    };
    if (settings->link == NULL || settings->givens == NULL) {
        faults_add(faults, "settings", "no memory");
        return false;
    }
    return true;
}

bool settings_read(struct settings *settings, int argc, char **argv, struct faults *faults)
{
    if (!settings_init(settings, faults)) {
        return false;
    }
    command_line_read(settings->givens, argc, argv, faults);
    find_credentials(settings->givens);
    const char *path = find_file(settings->givens);
    if (path != NULL) {
        file_read(settings->givens, path, faults);
    }
    if (!profile_expand(settings->givens)) {
        faults_add(faults, "settings", "no memory");
    }
    settings->is_unconfigured = settings->givens->groups == 0 &&
                                givens_text(settings->givens, "group") == NULL &&
                                givens_text(settings->givens, "transport") == NULL;
    givens_apply(settings->givens, settings, faults);
    return faults->count == 0;
}

const struct group_settings *settings_group(const struct settings *settings, const char *name)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (strcmp(settings->groups[i].name, name) == 0) {
            return &settings->groups[i];
        }
    }
    return NULL;
}

bool settings_is_disabled(const struct group_settings *group)
{
    return group->participation == PARTICIPATION_UNSET
               ? group->is_disabled
               : group->participation != PARTICIPATION_ENABLED;
}

static void free_group(struct group_settings *group)
{
    for (int i = 0; i < group->hook_count; i++) {
        task_free(&group->hooks[i].task);
    }
    for (int i = 0; i < group->check_count; i++) {
        task_free(&group->checks[i].task);
    }
    free(group->hooks);
    free(group->checks);
    actor_config_free(group->config);
    actor_strict_config_free(group->strict);
}

void settings_free(struct settings *settings)
{
    for (int i = 0; i < settings->group_count; i++) {
        free_group(&settings->groups[i]);
    }
    actor_link_config_free(settings->link);
    givens_free(settings->givens);
}
