// SPDX-License-Identifier: MIT
// The settings of the register: `watch`, and what `states` and `stations` need of other settings.
#ifndef DAEMON_CONFIG_REGISTER_SETTINGS_H
#define DAEMON_CONFIG_REGISTER_SETTINGS_H

#include "daemon/devices/rules/watch_spec.h"

#include <stdbool.h>
#include <stdint.h>

struct group_settings;
struct option_value;
struct settings;

enum { STATIONS_MAX_DEFAULT = 100000 };

// Setters for the table of options.
const char *option_add_watch(const struct option_value *value);
const char *option_set_stations_max(const struct option_value *value);
const char *option_add_expected(const struct option_value *value);

bool settings_expects(const struct group_settings *group, const char *name);

// Sorts the expected names, and sets what `watch` and `stations` imply. Returns NULL, or why the
// group cannot have them. `url` and `prefix` are those of the transport, or NULL for the defaults.
const char *register_settings_complete(const struct settings *settings, const char *url,
                                       const char *prefix, struct group_settings *group);

#endif
