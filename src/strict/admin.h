// SPDX-License-Identifier: MIT
// Resets or restores a store file before it is opened.
#ifndef STRICT_ADMIN_H
#define STRICT_ADMIN_H

#include "strict_config.h"

// If a reset was requested, deletes the store and copies the backup, if any, into its place. The
// store must be closed. Returns false on failure, with a message in `why`.
bool admin_prepare_store(const struct actor_strict_config *config, char *why, size_t why_size);

#endif
