// SPDX-License-Identifier: MIT
#include "check_access.h"

#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "preflight.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNIT_USER "actord"

static void log_denials(int argc, char **argv)
{
    static struct settings settings;
    struct diagnostics found = {0};
    unsetenv("XDG_RUNTIME_DIR"); // root's, which a unit does not get
    if (settings_read(&settings, argc, argv, &found)) {
        preflight(&settings, &found, &found);
    }
    for (int i = 0; i < found.count && i < DIAGNOSTICS_MAX; i++) {
        if (found.lines[i] != NULL && strstr(found.lines[i], strerror(EACCES)) != NULL) {
            log_printf(ACTOR_LOG_WARNING,
                       "as the user " UNIT_USER ", who runs the unit: %s; use `chown " UNIT_USER
                       "` for secrets and data, and `chmod a+rX` for other files and directories",
                       found.lines[i]);
        }
    }
    diagnostics_clear(&found);
    settings_free(&settings);
}

void check_access(const struct settings *settings, int argc, char **argv)
{
    const char *given = raw_values_text(settings->raw_values, "config");
    const struct passwd *user = geteuid() == 0 ? getpwnam(UNIT_USER) : NULL;
    if (user == NULL || settings->command != NULL) {
        return;
    }
    char *file = realpath(given != NULL ? given : SETTINGS_FILE, NULL);
    uid_t uid = user->pw_uid;
    gid_t gid = user->pw_gid;
    if (initgroups(UNIT_USER, gid) != 0 || setgid(gid) != 0 || setresuid(uid, uid, 0) != 0) {
        log_printf(ACTOR_LOG_WARNING, "cannot test the access of the user " UNIT_USER ": %s",
                   strerror(errno));
    } else if (file != NULL && (strcmp(file, SETTINGS_FILE) == 0 || access(file, R_OK) == 0)) {
        log_denials(argc, argv); // a private file in another place is not meant for the unit
    }
    free(file);
    if (setresuid(0, 0, 0) != 0) {
        log_printf(ACTOR_LOG_WARNING, "cannot become root again: %s", strerror(errno));
    }
}
