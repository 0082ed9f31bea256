// SPDX-License-Identifier: MIT
// Where an agent is that nobody has named.
#ifndef CTL_PLACE_H
#define CTL_PLACE_H

#include "request.h"

// Takes what is given, else ACTORCTL_SOCKET of the environment, else the only socket in the user's
// runtime directory or else in /run/actord; of several, the one whose agent has `agent->group`. A
// repeated search always insists on that group. False, with a sentence in `why`: there is none, or
// more than one, which are named. The place is then empty only if there is none.
bool place_find(struct agent *agent, const char *given, char why[WHY_MAX_BYTES]);

// Whether the agent is on this host, as far as its place tells.
bool place_is_here(const struct agent *agent);

#endif
