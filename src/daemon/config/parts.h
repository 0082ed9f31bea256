// SPDX-License-Identifier: MIT
// The parts of actord that `configure` can leave out.
#ifndef DAEMON_CONFIG_PARTS_H
#define DAEMON_CONFIG_PARTS_H

enum part { PART_CORE, PART_SERVICE, PART_STRICT, PART_DIRECTORY };

// Returns NULL if this build has the part, and otherwise an error message that names the switch.
const char *part_absence(enum part part);

#endif
