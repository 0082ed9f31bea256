// SPDX-License-Identifier: MIT
// A group's voters, and its connection to the witness, which the engine controls (rule U4).
#ifndef LIB_GROUP_GROUP_VOTING_H
#define LIB_GROUP_GROUP_VOTING_H

#include "lib/config/actor_config.h"
#include "lib/link/link.h"

struct voting {
    struct actor_link *link;
    struct link_group *group; // NULL once the group has closed
    struct voters voters;
    struct transport_slot witness;      // its `transport` is NULL if no witness is used
    struct transport_settings settings; // of the witness
    char client_id[24];
    char failure[ERROR_MESSAGE_MAX]; // why the last attempt failed; "" after a success
    char probe_failure[128];         // the same for the last probe
    bool is_serving;                 // the argument of REQUEST_SERVING
};

// Sets `*result` to the group's voting state, or to NULL if voting is off. Does not connect.
// Returns ACTOR_OK, ACTOR_ENOMEM, or ACTOR_EINVAL with a message in the configuration.
int voting_open(struct voting **result, struct actor_link *link, struct link_group *group,
                struct actor_config *config);

// Closes the connection and frees the state, which may be NULL. No input follows.
void voting_close(struct voting *voting);

// Carries out an EFFECT_WITNESS.
void voting_act(struct voting *voting, enum witness_action action);

#endif
