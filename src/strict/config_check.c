// SPDX-License-Identifier: MIT
// Checks the configuration of a strict member without locking its store or listening.
#include "base/os/endpoint.h"
#include "lib/config/link_config.h"
#include "strict/net/mesh.h"
#include "strict/replica/replica.h"
#include "strict/storage/store.h"
#include "strict_config.h"

#include <stdio.h>
#include <string.h>

int actor_strict_config_check(struct actor_strict_config *config)
{
    struct endpoint endpoint;
    char *errmsg = config->errmsg;
    if (config->store[0] != '\0' && !store_check(config->store, errmsg, sizeof config->errmsg)) {
        return ACTOR_EIO;
    }
    if (config->listen[0] == '\0') {
        return ACTOR_OK;
    }
    if (!mesh_parse_endpoint(&endpoint, config->listen, config->has_key, errmsg,
                             sizeof config->errmsg)) {
        return ACTOR_EINVAL;
    }
    int error = endpoint_probe(&endpoint);
    if (error != 0) {
        snprintf(errmsg, sizeof config->errmsg, "cannot listen at %s: %s", config->listen,
                 strerror(error));
    }
    return error == 0 ? ACTOR_OK : ACTOR_EIO;
}

int actor_strict_config_check_owner(struct actor_strict_config *config,
                                    const struct actor_link_config *link)
{
    const struct replica_config claim = {
        .file = config->store, .node = link->name, .former_node = config->former_name};
    char owner[sizeof link->name];
    if (config->store[0] == '\0' || config->is_reset) {
        return ACTOR_OK;
    }
    if (!store_peek_owner(config->store, owner, sizeof owner)) {
        return ACTOR_OK;
    }
    bool may_claim = replica_may_claim(&claim, owner, config->errmsg, sizeof config->errmsg);
    return may_claim ? ACTOR_OK : ACTOR_EINVAL;
}
