// SPDX-License-Identifier: MIT
// The causes that keep the register from following every station.
#ifndef DAEMON_VERDICT_REGISTER_CAUSES_H
#define DAEMON_VERDICT_REGISTER_CAUSES_H

#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict.h"

// Adds nothing for a group without stations.
void register_add_causes(const struct agent_group *group, struct causes *causes);

// Whether `actorctl forget` has retired the member.
bool register_has_forgotten(const struct agent_group *group, const char *member);

#endif
