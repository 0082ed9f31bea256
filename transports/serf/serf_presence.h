// SPDX-License-Identifier: MIT
// Tracks which nodes are online over Serf (rule H1). Each node sets the tag PREFIX/@/NODE on
// its Serf agent and reads the tags of all live agents. Serf detects the failure of an agent, but
// not of a node that uses the agent. A tag therefore does not prove that its node is alive, but a
// tag that disappears with its agent shows that the node is gone. A reload makes a living agent
// drop its tags, so a node has the time to set its tag again.
//
// A node that stops gracefully replaces its tag by a farewell, PREFIX/@left/NODE, which has its
// incarnation. Unlike the node's last event, a tag reaches every agent in the end. leftovers.h says
// when farewells and the tags of crashed nodes are deleted.
//
// This module uses its own RPC connection, separate from the one for packets, because an agent
// responds to no other request on a connection while it broadcasts a tag change.
#ifndef TRANSPORTS_SERF_SERF_PRESENCE_H
#define TRANSPORTS_SERF_SERF_PRESENCE_H

#include "transports/transports.h"

enum { SERF_PORT = 7373 };

struct serf_presence;

// Returns NULL when out of memory. `config` is borrowed. closed() is called when
// serf_presence_close() has completed and the object is freed.
struct serf_presence *serf_presence_new(const struct actor_transport_config *config,
                                        void (*closed)(void *context), void *context);

// Sets the JSON text in which this node describes itself to its peers. Returns 0 or a negative
// errno.
int serf_presence_announce(struct serf_presence *presence, const char *about);

void serf_presence_watch_farewells(struct serf_presence *presence, transport_farewell_fn *farewell);

// Asks the node whether it is alive, if it has a tag on this node's Serf agent.
void serf_presence_doubt(struct serf_presence *presence, const char *name);

void serf_presence_up(struct serf_presence *presence);
void serf_presence_down(struct serf_presence *presence);

// Removes this node's announcement from the Serf agent, and closes the connection. If `orderly`,
// leaves a farewell. Then, or while the tag is being set, waits briefly for the agent to confirm.
void serf_presence_close(struct serf_presence *presence, bool orderly);

#endif
