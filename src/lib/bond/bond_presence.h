// SPDX-License-Identifier: MIT
// Records, for a link with redundant transports, on which of them each node is present.
#ifndef LIB_BOND_BOND_PRESENCE_H
#define LIB_BOND_BOND_PRESENCE_H

#include "asyncactor/transport.h"
#include "lib/bond/rules/bond_rules.h"

// Zero-initialize before use.
struct bond_presence {
    // For each transport, a JSON object of the form {NODE: {GROUP: true}}. The group "" stands for
    // all groups.
    struct json_t *nodes[BOND_MAX];
};

// Records that transport `index` has reported a node as present or gone, in `group` or, if that is
// NULL, in all groups.
void bond_presence_update(struct bond_presence *presence, unsigned index, const char *group,
                          const struct actor_transport_peer *peer);

// Returns the transports on which the node is present in `group`, or in any group if `group` is
// NULL.
bond_set bond_presence_of(const struct bond_presence *presence, const char *group,
                          const char *name);

// Forgets the reports of one transport, and frees their memory.
void bond_presence_clear(struct bond_presence *presence, unsigned index);

#endif
