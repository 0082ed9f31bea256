// SPDX-License-Identifier: MIT
// Reads the meta-data of an OCF resource agent. Blocks, so the running agent must not call it.
#ifndef SERVICE_AGENT_CONFIG_OCF_METADATA_H
#define SERVICE_AGENT_CONFIG_OCF_METADATA_H

#include <jansson.h>

// Runs the agent at `path`, and returns an object that the caller owns:
//   "parameters": for each name, whether it is required and has no default
//   "timeouts":   for each action, its longest advertised timeout in seconds
// Returns NULL if the agent does not print its meta-data within 5 s.
json_t *ocf_metadata_read(const char *root, const char *path);

#endif
