// SPDX-License-Identifier: MIT
// Stub of the local API for builds without libmicrohttpd.
#include "daemon/agent/module.h"
#include "daemon/base/log.h"
#include "listener_check.h"

static enum status open_api(struct agent *agent, void **self)
{
    *self = agent; // `self` must not be NULL, or prepare() would not be called
    if (agent->settings->listen_count == 0 && agent->settings->command == NULL) {
        return STATUS_OK;
    }
    log_printf(ACTOR_LOG_ERROR,
               "%s: this build has no HTTP support (configured --without-microhttpd)",
               agent->settings->command != NULL ? "the command" : "--listen");
    return STATUS_USAGE;
}

static void prepare(void *self, const struct settings *next, struct diagnostics *errors)
{
    (void)self;
    listener_check(next, errors);
}

const struct module api_module = {.open = open_api, .prepare = prepare};

// These modules need the API.
const struct module orders_module = {0};
const struct module service_api_module = {0};
const struct module strict_api_module = {0};
const struct module peers_route_module = {0};
