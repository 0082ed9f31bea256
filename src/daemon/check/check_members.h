// SPDX-License-Identifier: MIT
// The lines of actord --check about how soon a dead member leaves, and what that costs.
#ifndef DAEMON_CHECK_CHECK_MEMBERS_H
#define DAEMON_CHECK_CHECK_MEMBERS_H

#include "daemon/config/settings.h"

void check_members_print(const struct settings *settings, const struct group_settings *group);

#endif
