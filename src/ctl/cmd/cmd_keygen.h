// SPDX-License-Identifier: MIT
// `actorctl keygen`: a random key for --key-file and --strict-key.
#ifndef CTL_CMD_CMD_KEYGEN_H
#define CTL_CMD_CMD_KEYGEN_H

#include "rest.h"

// Writes the key to a new file with mode 0600, or to standard output if `path` is NULL.
enum status cmd_keygen(const char *path);

#endif
