// SPDX-License-Identifier: MIT
// What the operator's orders and drills mean for the verdict.
#ifndef SERVICE_AGENT_VERDICT_VERDICT_MODE_H
#define SERVICE_AGENT_VERDICT_VERDICT_MODE_H

#include "daemon/verdict/rules/verdict_rules.h"
#include "service/rules/orders.h"

#include <jansson.h>

// Removes the causes that the mode explains, and adds those of the orders.
void verdict_mode_assess(const struct orders *orders, const struct facts *facts,
                         struct causes *causes);

// Writes the mode, `summary` and the drills that still count. `is_ok`: `summary` names no cause.
// `time_s` is the wall clock.
void verdict_mode_summarize(const struct orders *orders, const char *summary, bool is_ok,
                            int64_t time_s, char sentence[SENTENCE_BYTES]);

// Adds the fields `mode` and `proved` (doc/api.md).
void verdict_mode_describe(const struct orders *orders, int64_t time_s, json_t *verdict);

#endif
