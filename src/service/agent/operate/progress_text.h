// SPDX-License-Identifier: MIT
// Describes the state of an operation to the operator.
#ifndef SERVICE_AGENT_OPERATE_PROGRESS_TEXT_H
#define SERVICE_AGENT_OPERATE_PROGRESS_TEXT_H

#include "daemon/agent/module.h"
#include "service/rules/operation.h"
#include "verdict/verdict.h"

// Appends to `text`. With `is_slow`, also names the resource that a start or stop waits for.
void progress_text(const struct agent_group *group, const struct operation *operation,
                   const struct orders_view *view, bool is_slow, char text[SENTENCE_BYTES]);

#endif
