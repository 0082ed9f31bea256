// SPDX-License-Identifier: MIT
// A build without libmicrohttpd has no listeners.
#include "listener_check.h"

void listener_check(const struct settings *settings, struct faults *errors)
{
    if (settings->listen_count > 0 || settings->sync_listen != NULL ||
        settings->bloc.place != NULL) {
        faults_add(errors, "listen, sync-listen, bloc",
                   "this build has no HTTP (it was left out with --without-microhttpd)");
    }
}
