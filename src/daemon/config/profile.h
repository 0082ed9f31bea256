// SPDX-License-Identifier: MIT
// Profiles: named sets of defaults for a kind of network.
#ifndef DAEMON_CONFIG_PROFILE_H
#define DAEMON_CONFIG_PROFILE_H

#include "raw_values.h"

// Adds the values of the chosen profile, if any, at the lowest rank. False: out of memory.
bool profile_expand(struct raw_values *raw_values);

#endif
