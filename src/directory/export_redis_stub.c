// SPDX-License-Identifier: MIT
// The Redis module of a build without hiredis, whose settings cannot name a Redis server.
#include "daemon/agent/module.h"

static enum status open_nothing(struct agent *agent, void **self)
{
    (void)agent;
    (void)self;
    return STATUS_OK;
}

const struct module export_redis_module = {.open = open_nothing};
