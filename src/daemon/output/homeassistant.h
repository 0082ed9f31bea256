// SPDX-License-Identifier: MIT
// What Home Assistant's discovery messages have in common.
#ifndef DAEMON_OUTPUT_HOMEASSISTANT_H
#define DAEMON_OUTPUT_HOMEASSISTANT_H

// An ID for Home Assistant, which allows only letters, digits, _ and -.
struct identifier {
    char text[200];
};

// Returns PREFIX_NAME if both contain only allowed characters and the prefix has no underscore.
// Otherwise returns an FNV-1a hash of both, which has no underscore and so cannot clash with the
// first form.
struct identifier homeassistant_id(const char *prefix, const char *name);

// Returns the `device` of an entity, whose model is "actord TYPE".
struct json_t *homeassistant_device(const char *type, const char *id, const char *name);

#endif
