// SPDX-License-Identifier: MIT
// Parses the payloads of a state topic and of the summary.
#ifndef LIB_FOLLOW_FOLLOW_TEXT_H
#define LIB_FOLLOW_FOLLOW_TEXT_H

#include "presence/follow_rules.h"

// Both accept an empty payload, and return false for one that no agent would write.
bool follow_parse_state(const void *payload, size_t len, struct followed_state *state);
bool follow_parse_summary(const void *payload, size_t len, struct followed_summary *summary);

#endif
