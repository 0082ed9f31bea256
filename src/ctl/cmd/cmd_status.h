// SPDX-License-Identifier: MIT
// The read-only commands that show status, members and events.
#ifndef CTL_SHOW_H
#define CTL_SHOW_H

#include "rest.h"

enum status show_status(const struct agent *agent, const struct wishes *wishes);
enum status show_members(const struct agent *agent, const struct wishes *wishes);

// Prints events until this process is terminated or the agent refuses the request.
enum status show_events(const struct agent *agent, const struct wishes *wishes);

#endif
