// SPDX-License-Identifier: MIT
// The diagnostic commands: explain a node's role, dump the flight recorder, decode a packet.
#ifndef CTL_INSPECT_H
#define CTL_INSPECT_H

#include "rest.h"

enum status inspect_why(const struct agent *agent, const struct wishes *wishes);

// Prints a record for actor-sim --replay.
enum status inspect_record(const struct agent *agent, const struct wishes *wishes);

// Decodes and prints a packet given in hexadecimal. The argument "-" selects standard input.
enum status inspect_packet(const struct agent *agent, const struct wishes *wishes);

#endif
