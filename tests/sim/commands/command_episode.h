// SPDX-License-Identifier: MIT
// An episode with an operator's commands.
#ifndef SIM_COMMANDS_COMMAND_EPISODE_H
#define SIM_COMMANDS_COMMAND_EPISODE_H

#include "sim/job/episode.h"

// Gives random commands to a group with voting, between power cuts, reinstallations, read-only
// disks and partitions. See command_referee.h.
struct job_verdict episode_command(const struct episode_plan *plan, uint64_t seed);

#endif
