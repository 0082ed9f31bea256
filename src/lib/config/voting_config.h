// SPDX-License-Identifier: MIT
// The voters and the witness of a group's configuration.
#ifndef LIB_CONFIG_VOTING_CONFIG_H
#define LIB_CONFIG_VOTING_CONFIG_H

#include "core/engine.h"
#include "link_config.h"

struct voters {
    unsigned count;
    char names[VOTERS_MAX][NAME_MAX_BYTES + 1];
};

// Returns the position of the name, or -1.
int voters_find(const struct voters *voters, const char *name);

// Returns the settings of the witness that a group uses on that link, or NULL if it uses none.
const struct transport_settings *voting_config_witness(const struct actor_config *config,
                                                       const struct actor_link_config *link);

// Whether both URLs lead to the same broker, as far as their text shows.
bool voting_config_is_same_broker(const struct url *a, const struct url *b);

// Whether the host name or address is that of the loopback interface.
bool voting_config_is_loopback(const char *host);

// Returns why voters cannot use these parameters, or NULL.
const char *voting_config_check_params(const struct params *params);

#endif
