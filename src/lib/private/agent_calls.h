// SPDX-License-Identifier: MIT
// The library's functions that only the agent may call. They are not installed, and may change.
#ifndef LIB_PRIVATE_AGENT_CALLS_H
#define LIB_PRIVATE_AGENT_CALLS_H

struct actor_link_config;

// Makes a link without a key limit its presence record as if it had one (rule K6).
void link_config_limit_record(struct actor_link_config *config);

#endif
