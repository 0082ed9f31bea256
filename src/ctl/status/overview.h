// SPDX-License-Identifier: MIT
// Describes a group's service to an operator, on a terminal.
#ifndef CTL_STATUS_OVERVIEW_H
#define CTL_STATUS_OVERVIEW_H

#include <jansson.h>
#include <stdbool.h>

// Prints the verdict, the mode, the service with its resources and hosts, the voting and the last
// incident. `group` is the API's state of a group.
void overview_print(const json_t *group);

// Whether the group has a use for the role, which is "turn" or "index".
bool overview_has_role(const json_t *group, const char *role);

// Prints the line "N online, N asleep, N offline".
void overview_print_station_counts(const json_t *counts);

// Says on standard error why a group or a page of its names may be outdated, if it may.
void overview_warn_if_outdated(const json_t *object);

#endif
