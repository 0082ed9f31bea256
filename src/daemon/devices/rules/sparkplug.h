// SPDX-License-Identifier: MIT
// Reads the one metric of a Sparkplug B payload that pairs a death with its birth.
#ifndef DAEMON_DEVICES_RULES_SPARKPLUG_H
#define DAEMON_DEVICES_RULES_SPARKPLUG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Returns false if the payload has no `bdSeq`, or is malformed before it.
bool sparkplug_read_bd_seq(const void *payload, size_t len, uint64_t *bd_seq);

#endif
