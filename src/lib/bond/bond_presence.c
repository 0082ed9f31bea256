// SPDX-License-Identifier: MIT
// Tracks which nodes each of the redundant transports reports as present.
#include "bond_presence.h"

#include <jansson.h>

// The maximum number of nodes tracked per transport, so that other nodes cannot exhaust the memory.
enum { NODES_MAX = 4096 };

static void add(json_t *nodes, const char *name, const char *key)
{
    if (json_object_get(nodes, name) == NULL && json_object_size(nodes) < NODES_MAX) {
        json_object_set_new(nodes, name, json_object());
    }
    json_object_set_new(json_object_get(nodes, name), key, json_true());
}

void bond_presence_update(struct bond_presence *presence, unsigned index, const char *group,
                          const struct actor_transport_peer *peer)
{
    if (presence->nodes[index] == NULL) {
        presence->nodes[index] = json_object();
    }
    json_t *nodes = presence->nodes[index], *groups = json_object_get(nodes, peer->name);
    if (peer->here) {
        add(nodes, peer->name, group != NULL ? group : "");
    } else if (group == NULL ||
               (json_object_del(groups, group) == 0 && json_object_size(groups) == 0)) {
        json_object_del(nodes, peer->name);
    }
}

bond_set bond_presence_of(const struct bond_presence *presence, const char *group, const char *name)
{
    bond_set present = 0;
    for (unsigned i = 0; i < BOND_MAX; i++) {
        const json_t *groups = json_object_get(presence->nodes[i], name);
        if (groups != NULL && (group == NULL || json_object_get(groups, "") != NULL ||
                               json_object_get(groups, group) != NULL)) {
            present |= 1U << i;
        }
    }
    return present;
}

void bond_presence_clear(struct bond_presence *presence, unsigned index)
{
    json_decref(presence->nodes[index]);
    presence->nodes[index] = NULL;
}
