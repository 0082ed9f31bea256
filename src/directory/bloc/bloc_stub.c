// SPDX-License-Identifier: MIT
// Stub of the bloc server for builds without libmicrohttpd.
#include "daemon/agent/module.h"
#include "daemon/base/log.h"

static enum status open_bloc(struct agent *agent, void **self)
{
    (void)self;
    if (agent->settings->bloc.endpoint == NULL) {
        return STATUS_OK;
    }
    log_printf(ACTOR_LOG_ERROR,
               "--bloc: this build has no HTTP server (configured with --without-microhttpd)");
    return STATUS_USAGE;
}

const struct module bloc_module = {.open = open_bloc};
