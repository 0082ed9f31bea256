// SPDX-License-Identifier: MIT
// Passes the settings across exec in a memfd.
#include "restart.h"

#include "daemon/base/log.h"
#include "daemon/base/proxy_variables.h"
#include "daemon/config/raw_values.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

// This environment variable holds the descriptor of the in-memory file. The file contains one digit
// for each group (enum participation), a newline, and the setting values. The same binary writes
// and reads the file.
#define VARIABLE "ACTORD_RESTART_FD"

// Writes the settings to an in-memory file. Returns the file, rewound, or NULL with errno set.
static FILE *save(const struct settings *settings)
{
    int fd = memfd_create("actord-settings", 0);
    FILE *file = fd >= 0 ? fdopen(fd, "w+") : NULL;
    if (file == NULL) {
        return NULL;
    }
    for (int i = 0; i < settings->group_count; i++) {
        fputc('0' + (int)settings->groups[i].participation, file);
    }
    fputc('\n', file);
    raw_values_save(settings->raw_values, file);
    if (fflush(file) != 0 || ferror(file) || lseek(fd, 0, SEEK_SET) != 0) {
        fclose(file);
        return NULL;
    }
    return file;
}

void restart_exec(const struct settings *settings, char **argv)
{
    log_flush();
    proxy_variables_restore();
    FILE *file = save(settings);
    if (file != NULL) {
        char number[16];
        snprintf(number, sizeof number, "%d", fileno(file));
        if (setenv(VARIABLE, number, 1) == 0) {
            execv("/proc/self/exe", argv);
        }
    }
    log_printf(ACTOR_LOG_ERROR, "cannot restart: %s", strerror(errno));
    if (file != NULL) {
        fclose(file);
    }
}

bool restart_is_resuming(void)
{
    return getenv(VARIABLE) != NULL;
}

bool restart_read_settings(struct settings *settings, struct diagnostics *diagnostics)
{
    char states[GROUPS_MAX + 2] = "";
    const char *number = getenv(VARIABLE);
    FILE *file = number != NULL ? fdopen((int)strtol(number, NULL, 10), "r") : NULL;
    unsetenv(VARIABLE);
    bool is_read = settings_init(settings, diagnostics) && file != NULL &&
                   fgets(states, sizeof states, file) != NULL &&
                   raw_values_load(settings->raw_values, file);
    if (file != NULL) {
        fclose(file);
    }
    if (!is_read) {
        diagnostics_add(diagnostics, VARIABLE,
                        "cannot read the settings that were saved before the restart");
        return false;
    }
    settings_apply(settings, diagnostics);
    for (int i = 0; i < settings->group_count && states[i] >= '0'; i++) {
        settings->groups[i].participation = (enum participation)(states[i] - '0');
    }
    return diagnostics->count == 0;
}
