// SPDX-License-Identifier: MIT
// Lets `actorctl epoch` wait until the group's highest epoch is on disk.
#ifndef DAEMON_AGENT_EPOCH_FILE_H
#define DAEMON_AGENT_EPOCH_FILE_H

#include "stored_record.h"

// Starts to write the epoch, also if an earlier write of it has failed.
void epoch_file_store(const struct agent_group *group);

// Returns the epoch that was last read or written, or 0.
uint64_t epoch_file_stored(const struct agent_group *group);

// Returns the outcome of the last write, or STORED_RECORD_ON_DISK if there was none.
enum stored_record_state epoch_file_state(const struct agent_group *group);

#endif
