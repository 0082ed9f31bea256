// SPDX-License-Identifier: MIT
// The settings of the register: `watch`, and what `states` and `stations` need of other settings.
#ifndef DAEMON_CONFIG_REGISTER_SETTINGS_H
#define DAEMON_CONFIG_REGISTER_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

struct group_settings;
struct option_value;
struct settings;

enum { WATCHES_MAX = 16, STATIONS_MAX_DEFAULT = 100000 };

struct watch {
    char topic[256];  // an MQTT filter, whose first + is a station's name
    uint32_t every_s; // 0: the device's last word stands
};

extern const char *const watch_keys[];

// Returns the level of `topic` that is the station's name, with what follows it, or NULL if the
// watch does not match.
const char *watch_match(const struct watch *watch, const char *topic);

// Setters for the table of options. A watch is a filter, or a JSON object with `watch_keys`.
const char *option_add_watch(const struct option_value *value);
const char *option_set_stations_max(const struct option_value *value);
const char *option_add_expected(const struct option_value *value);

bool settings_expects(const struct group_settings *group, const char *name);

// Sets what `watch` and `stations` imply. Returns NULL, or why the group cannot have them. `url`
// and `prefix` are those of the transport, or NULL for the defaults.
const char *register_settings_complete(const struct settings *settings, const char *url,
                                       const char *prefix, struct group_settings *group);

#endif
