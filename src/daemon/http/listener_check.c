// SPDX-License-Identifier: MIT
#include "listener_check.h"

#include "daemon/bloc/bloc_check.h"
#include "place.h"

#include <string.h>

static void check_place(const char *name, const char *place, struct faults *errors)
{
    char why[256];
    if (!place_check(place, why, sizeof why)) {
        faults_add(errors, name, "%s: %s", shown_word(place).text, why);
    }
}

void listener_check(const struct settings *settings, struct faults *errors)
{
    for (int i = 0; i < settings->listen_count; i++) {
        if (strcmp(settings->listen[i], "none") != 0) {
            check_place("listen", settings->listen[i], errors);
        }
    }
    if (settings->sync_listen != NULL) {
        check_place("sync-listen", settings->sync_listen, errors);
    }
    if (settings->bloc.place != NULL) {
        bloc_check(settings, errors);
    }
}
