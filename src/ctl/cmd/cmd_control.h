// SPDX-License-Identifier: MIT
// Commands that change the state of a group.
#ifndef CTL_TELL_H
#define CTL_TELL_H

#include "rest.h"

enum status tell_agent(const struct agent *agent, const struct wishes *wishes);

#endif
