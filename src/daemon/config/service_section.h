// SPDX-License-Identifier: MIT
// The `service` section of a group: its schema for libconfuse, and its conversion to the definition
// that `actorctl serve` runs. The checks here do not depend on the host.
#ifndef DAEMON_CONFIG_SERVICE_SECTION_H
#define DAEMON_CONFIG_SERVICE_SECTION_H

#include <confuse.h>

cfg_opt_t service_section_option(void);

// Returns the valid keys of the section of that name within a service, or NULL for other sections.
const char *service_section_keys(const char *name);

// Returns the definition as JSON, which the caller frees: {"grace", "startup", "resources"}, with
// the resources in the order of starting. On failure, returns NULL and sets `*error` to a message
// that is valid until the next call.
char *service_section_json(cfg_t *section, const char **error);

#endif
