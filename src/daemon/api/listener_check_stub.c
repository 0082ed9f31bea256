// SPDX-License-Identifier: MIT
// A build without libmicrohttpd has no listeners.
#include "listener_check.h"

void listener_check(const struct settings *settings, struct diagnostics *errors)
{
    if (settings->listen_count > 0 || settings->sync_listen != NULL ||
        settings->bloc.endpoint != NULL) {
        diagnostics_add(errors, "listen, sync-listen, bloc",
                        "this build has no HTTP support (configured --without-microhttpd)");
    }
    if (settings->command != NULL) {
        diagnostics_add(errors, "the command",
                        "this build has no HTTP support (configured --without-microhttpd)");
    }
}

bool listener_is_any_moved(const struct settings *old, const struct settings *next)
{
    (void)old;
    (void)next;
    return false;
}

void listener_check_free(const struct settings *old, const struct settings *next,
                         struct diagnostics *errors)
{
    (void)old;
    (void)next;
    (void)errors;
}
