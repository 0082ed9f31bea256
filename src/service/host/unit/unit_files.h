// SPDX-License-Identifier: MIT
// Finds a missing file without which a systemd unit cannot start. Blocks.
#ifndef SERVICE_HOST_UNIT_UNIT_FILES_H
#define SERVICE_HOST_UNIT_UNIT_FILES_H

// Returns the path of a missing program or environment file, which is valid until the next call.
// Returns NULL if there is none, or if systemd does not answer.
const char *unit_missing_file(const char *unit);

#endif
