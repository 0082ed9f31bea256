// SPDX-License-Identifier: MIT
// A bond: several transports that look like one. Every packet is sent on every transport, and the
// replay protection of the encrypted link drops the duplicates (rules B1 to B4).
#ifndef LIB_BOND_BOND_H
#define LIB_BOND_BOND_H

#include "transport_slot.h"

struct bond;

// Reports that one of the redundant transports is up or down. If that changes the state of the
// whole link, the host's up() or down() is called first.
typedef void bond_changed_fn(void *host, const struct transport_slot *slot);

// Combines `count` transports into one redundant transport (a "bond"). `slots` must be initialized
// and outlive the bond. `common` holds the settings that all transports share. Returns NULL if
// memory runs out.
struct bond *bond_new(struct transport_slot *slots, unsigned count,
                      const struct actor_transport_config *common, bond_changed_fn *changed);

// Opens the transports. Returns ACTOR_OK, or an error with a message in `error_text`. After an
// error, runs the loop until the transports that were opened have closed; the host gets no event.
int bond_open(struct bond *bond, char *error_text, size_t error_size);

// These functions return the function table and the handle through which the redundant transports
// are used like a single one. The table has no open(); call bond_open() instead.
const struct actor_transport_ops *bond_ops(const struct bond *bond);
struct actor_transport *bond_transport(struct bond *bond);

// Whether every one of the redundant transports reports which nodes are present. Only then are
// nodes reported as gone (rule B4).
bool bond_has_presence(const struct bond *bond);

// Frees the bond. Call after its closed() callback, or after bond_open() has failed. Accepts NULL.
void bond_free(struct bond *bond);

#endif
