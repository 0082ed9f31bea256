// SPDX-License-Identifier: MIT
// Decides from two definitions of a service what a reload restarts. executor.c does it.
#ifndef SERVICE_HOST_SERVE_RELOAD_PLAN_H
#define SERVICE_HOST_SERVE_RELOAD_PLAN_H

#include <jansson.h>
#include <stdbool.h>

// Whether two definitions of a resource are equal, apart from how an OCF resource is watched.
bool reload_plan_is_same(json_t *old, json_t *next);

// Sets `origins[i]` to the index in the list `before` of the resource that continues as `after[i]`,
// or to -1. With `is_ordered`, as on the leader, a resource continues only if all before it do.
void reload_plan_match(const json_t *before, const json_t *after, bool is_ordered, int *origins);

// Appends a line to `lines` for each stop and start, in their order. A service may be NULL.
void reload_plan_describe(const char *group, const json_t *old, const json_t *next, json_t *lines);

#endif
