// SPDX-License-Identifier: MIT
// The state of a group, derived from its events and rendered as JSON for the API.
#ifndef DAEMON_API_API_STATE_H
#define DAEMON_API_API_STATE_H

#include "daemon/agent/module.h"

struct json_t;

struct api_state {
    uint64_t own_epoch;     // fencing token of this node's last term as steady leader
    char *slot;             // the last `slot` event (a leader rotation) as JSON, or NULL
    char *setup;            // the last `setup` event (protocol parameters) as JSON, or NULL
    char *settled;          // the event with the agreed member list; NULL while it changes
    struct json_t *members; // maps each other member's name to its join time
    bool is_silent;         // this node is silenced because another uses its name
};

// `state` must be zeroed. Returns false if out of memory.
bool api_state_init(struct api_state *state);
void api_state_free(struct api_state *state);

void api_state_event(struct api_state *state, const struct actor_event *event, const char *json);

// Returns the name of the group's turn holder, or NULL if it is unknown.
const char *api_state_leader(const struct agent_group *group);

// Returns the name of the steady leader, or NULL if none is known.
const char *api_state_steady(const struct agent_group *group);

// Returns the group object of doc/api.md as a new reference.
struct json_t *api_state_json(const struct api_state *state, const struct agent_group *group);

// Returns the Raft status of a group as a new reference, or JSON null if the group does not use
// Raft.
struct json_t *api_state_strict_json(const struct agent_group *group);

#endif
