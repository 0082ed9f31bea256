// SPDX-License-Identifier: MIT
// `actorctl vip` in a build without libmnl.
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

int cmd_vip(const struct agent *agent, const struct args *args)
{
    (void)agent;
    (void)args;
    return fail(STATUS_USAGE, "this build has no vip command (configured with --without-mnl)");
}
