// SPDX-License-Identifier: MIT
// Refuses --sync-listen in a build without libmicrohttpd.
#include "daemon/agent/module.h"
#include "daemon/base/log.h"

static enum status open_nothing(struct agent *agent, void **self)
{
    (void)self;
    if (agent->settings->sync_listen == NULL) {
        return STATUS_OK;
    }
    log_printf(ACTOR_LOG_ERROR,
               "--sync-listen: this build has no HTTP support (configured --without-microhttpd)");
    return STATUS_USAGE;
}

const struct module legacy_listener_module = {.open = open_nothing};
