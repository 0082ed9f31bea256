// SPDX-License-Identifier: MIT
// The diagnostic commands: explain a node's role, dump the flight recorder, decode a packet.
#ifndef CTL_CMD_CMD_DEBUG_H
#define CTL_CMD_CMD_DEBUG_H

#include "rest.h"

enum status cmd_why(const struct agent *agent, const struct args *args);

// Prints a record for actor-sim --replay.
enum status cmd_record(const struct agent *agent, const struct args *args);

// Decodes and prints a packet given in hexadecimal. The argument "-" selects standard input.
enum status cmd_decode(const struct agent *agent, const struct args *args);

#endif
