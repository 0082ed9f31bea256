// SPDX-License-Identifier: MIT
// The state of a group, derived from its events and rendered as JSON for the API.
#ifndef DAEMON_API_API_STATE_H
#define DAEMON_API_API_STATE_H

#include "daemon/agent/module.h"

struct json_t;

struct api_state {
    uint64_t own_epoch;     // epoch of this node's last steady event
    char *slot;             // the last slot event as JSON, or NULL
    char *setup;            // the last setup event as JSON, or NULL
    char *settled;          // the last settled event; NULL while the member list changes
    struct json_t *members; // maps each other member's name to its join time
    bool is_silent;         // this node is silenced because another uses its name
};

// `state` must be zeroed. Returns false if out of memory.
bool api_state_init(struct api_state *state);
void api_state_free(struct api_state *state);

void api_state_event(struct api_state *state, const struct actor_event *event, const char *json);

// Returns the node that is known to have the turn, or NULL.
const char *api_state_leader(const struct agent_group *group);

// Returns the name of the steady leader, or NULL if none is known.
const char *api_state_steady(const struct agent_group *group);

// Returns the group object of doc/api.md as a new reference.
struct json_t *api_state_json(const struct api_state *state, const struct agent_group *group);

// Returns the status of a strict group as a new reference, or JSON null for any other group.
struct json_t *api_state_strict_json(const struct agent_group *group);

#endif
