// SPDX-License-Identifier: MIT
// Records the node name and the listening port in the store. Also stops this process if it runs on
// a copy of another member's store (rule Q20).
#include "replica_internal.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

// A new store, or a store of release 0.2.0, has no name yet and is accepted. A new host name is no
// exception, because a clone that cannot reach the original looks just like a renamed host.
bool replica_may_claim(const struct replica_config *config, const char *owner, char *errmsg,
                       size_t errmsg_size)
{
    const char *former = config->former_node != NULL ? config->former_node : "";
    if (owner == NULL || strcmp(owner, config->node) == 0 || strcmp(owner, former) == 0) {
        return true;
    }
    snprintf(errmsg, errmsg_size,
             "the store %s belongs to node %s, not to %s; if it is a copy, delete it so that "
             "this node joins as a new member; if the node or its host was renamed, set "
             "--strict-renamed-from %s",
             config->file, owner, config->node, owner);
    return false;
}

// Checks that the store belongs to this node, and records the node's name in it.
bool identity_claim_store(struct replica *r, char *errmsg, size_t errmsg_size)
{
    const char *owner = replica_meta(r, STORE_NODE, NULL), *node = r->config.node;
    if (node == NULL) {
        return true;
    }
    if (!replica_may_claim(&r->config, owner, errmsg, errmsg_size)) {
        return false;
    }
    bool is_renamed = owner != NULL && strcmp(owner, node) != 0;
    if (is_renamed) {
        char text[PATH_MAX];
        snprintf(r->former_owner, sizeof r->former_owner, "%s", owner);
        snprintf(text, sizeof text, "the store %s belonged to node %s, and now belongs to %s",
                 r->config.file, owner, node);
        r->config.callbacks->log(r->config.context, LOG_NOTICE, text);
    }
    replica_set_meta(r, STORE_NODE, node, strlen(node));
    return true;
}

uint16_t identity_port(const struct replica *r)
{
    const char *port = replica_meta(r, "port", NULL);
    return port != NULL ? (uint16_t)strtoul(port, NULL, 10) : 0;
}

// Stores the listening port if the kernel chose it, so that the next start can reuse it. A port
// from the configuration is not stored: if the user later removes that setting, the port may be
// meant for another listener.
void identity_store_port(struct replica *r)
{
    const char *port = strrchr(mesh_endpoint(r->mesh), ':') + 1;
    bool is_chosen = strcmp(strrchr(r->config.listen, ':'), ":0") == 0;
    replica_set_meta(r, "port", is_chosen ? port : NULL, strlen(port));
}

// Gives a renamed store back to its former owner. Otherwise a copy that was started as a renamed
// node would pass the check of the owner at its next start.
static void undo_rename(const struct replica *r)
{
    const char *former = r->former_owner;
    const struct store_value owner = {
        .name = STORE_NODE, .data = (const uint8_t *)former, .len = strlen(former)};
    store_write_at_close(r->store, &owner);
}

void identity_on_duplicate(void *replica, const char *witness)
{
    struct replica *r = replica;
    char errmsg[sizeof r->errmsg];
    snprintf(errmsg, sizeof errmsg,
             "another process already runs as member %016" PRIx64 ", as %.60s reports; if this "
             "store is a copy, delete it so that this node joins as a new member",
             r->me.id, witness);
    if (r->former_owner[0] != '\0' && !r->is_closing) {
        undo_rename(r);
    }
    replica_fail(r, errmsg);
}
