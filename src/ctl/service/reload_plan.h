// SPDX-License-Identifier: MIT
// Tells from two definitions of a service what a reload does on the leader. executor.c does it.
#ifndef CTL_SERVICE_RELOAD_PLAN_H
#define CTL_SERVICE_RELOAD_PLAN_H

#include <jansson.h>
#include <stdbool.h>

// Whether two definitions of a resource are equal, apart from how an OCF resource is watched.
bool reload_plan_is_same(json_t *old, json_t *next);

// Appends a line to `lines` for each stop and start, in their order. A service may be NULL.
void reload_plan_describe(const char *group, const json_t *old, const json_t *next, json_t *lines);

#endif
