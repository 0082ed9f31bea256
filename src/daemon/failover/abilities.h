// SPDX-License-Identifier: MIT
// What the other members have announced about their runners: the names, and why they cannot lead
// (PROTOCOL.md L10). This only explains the decisions of placement/, which needs just the counts.
#ifndef DAEMON_FAILOVER_ABILITIES_H
#define DAEMON_FAILOVER_ABILITIES_H

#include <jansson.h>
#include <stdbool.h>

enum { ABILITIES_MAX = 64 };

// Records a member's announcement in the object `abilities`, which has a limited size.
void abilities_update(json_t *abilities, const char *node, int runners, const json_t *announcement);

// Returns the first name in the array `wanted` that an entry of `abilities` lacks. Returns NULL if
// there is none, or unless all of the member's runners have names.
const char *abilities_first_missing(const json_t *member, const json_t *wanted);

// Writes why `node` cannot run all runners in the array `names`.
void abilities_explain(const json_t *abilities, const char *node, const json_t *names, char *text,
                       size_t size);

#endif
