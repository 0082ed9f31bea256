// SPDX-License-Identifier: MIT
// What a station changes in a link and in its group. lib/station/station.c implements this on top
// of both.
#ifndef LIB_CONFIG_STATION_OPS_H
#define LIB_CONFIG_STATION_OPS_H

#include "asyncactor/transport.h"

struct input;

struct station_ops {
    const struct actor_transport_info *transport; // replaces the MQTT transport
    // These two return why a station cannot have the settings, or NULL.
    const char *(*check_link)(const struct actor_link_config *config);
    const char *(*check_group)(const struct actor_link *link, const struct actor_config *config);
    // Sets `actor->station`, which the group frees with free(). Returns false if out of memory.
    bool (*open)(struct actor *actor, const struct actor_config *config);
    // Gets each input of the group. The group's own engine only stores the application's settings,
    // and never connects.
    void (*step)(struct actor *actor, const struct input *input);
    int64_t (*deadline_ns)(const struct actor *actor);
    int64_t (*turn_until_ns)(const struct actor *actor);
    // Whether a shutdown should wait for the broker to acknowledge a planned absence.
    bool (*delays_shutdown)(const struct actor *actor);
    // Whether the shutdown has ended without that acknowledgement.
    bool (*has_lost_sleep)(const struct actor *actor);
};

#endif
