// SPDX-License-Identifier: MIT
// Asks systemd over D-Bus whether units have changed, which is much cheaper than running systemctl.
#ifndef SERVICE_HOST_UNIT_UNIT_BUS_H
#define SERVICE_HOST_UNIT_UNIT_BUS_H

#include "unit_set.h"

// Returns a number that changes with the state of any unit of the set, or 0 if there is no bus.
uint64_t unit_bus_version(const struct unit_set *set);

#endif
