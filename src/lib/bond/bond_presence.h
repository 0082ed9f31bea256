// SPDX-License-Identifier: MIT
// Records on which transports of a bond each node is present.
#ifndef LIB_BOND_BOND_PRESENCE_H
#define LIB_BOND_BOND_PRESENCE_H

#include "asyncactor/transport.h"
#include "bond/bond_rules.h"

// Zero-initialize before use.
struct bond_presence {
    struct json_t *nodes[BOND_MAX]; // by name: the node's groups as keys; "" stands for all groups
};

// Records a report of transport `index`, for one group or (NULL) for all groups.
void bond_presence_update(struct bond_presence *presence, unsigned index, const char *group,
                          const struct actor_transport_peer *peer);

// Returns the transports on which the node is present in the group, or (NULL) in any group.
bond_set bond_presence_of(const struct bond_presence *presence, const char *group,
                          const char *name);

// Forgets the reports of one transport, and frees their memory.
void bond_presence_clear(struct bond_presence *presence, unsigned index);

#endif
