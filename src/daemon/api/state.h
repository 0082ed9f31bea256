// SPDX-License-Identifier: MIT
// What is known of a group by its events, as JSON for those who ask.
#ifndef DAEMON_STATE_H
#define DAEMON_STATE_H

#include "daemon/sinks/sink.h"
#include "daemon/sinks/watch.h"

struct json_t;

struct state {
    struct watch watch;
    char steady[65];        // the steady leader; "": nobody
    uint64_t own_epoch;     // of this node's last steady
    char *slot;             // the last event of its type, as text; NULL: none
    char *setup;            //
    char *settled;          // NULL while the group settles
    struct json_t *members; // by the names of the others: since when each is there
    bool is_silent;         // this node's name is taken
};

// All zero at first. False: there is no memory.
bool state_init(struct state *state);
void state_free(struct state *state);

void state_event(struct state *state, const struct actor_event *event, const char *json);

// The node that has the turn, as far as is known, or NULL.
const char *state_leader(const struct state *state, const struct seat *seat);
const char *state_steady(const struct state *state);

// A new reference: the group as doc/api.md has it.
struct json_t *state_json(const struct state *state, const struct seat *seat);

#endif
