// SPDX-License-Identifier: MIT
// The `service` section of a group: its schema for libconfuse, and its conversion to the definition
// that `actorctl serve` runs. The checks here do not depend on the host. Service failover
// implements this interface; a build without it has service_section_stub.c.
#ifndef DAEMON_CONFIG_SERVICE_SECTION_H
#define DAEMON_CONFIG_SERVICE_SECTION_H

#include "raw_values.h"

#include <confuse.h>

cfg_opt_t service_section_option(void);

// Returns the valid keys of the section of that name within a service, or NULL for other sections.
const char *service_section_keys(const char *name);

struct service_report {
    char error[DIAGNOSTIC_MAX_BYTES / 2]; // the first error; "": none
    int error_line;
    int resource_lines[SERVICE_RESOURCES_MAX]; // followed by those of `ready`
};

// Returns the definition as JSON, which the caller frees. Its `resources` are in the order of
// starting, and `secret` says that its digests need a key. On failure, returns NULL with the error
// in `report`. `end_line` is the line of the closing brace, for errors that concern no single
// value.
char *service_section_json(cfg_t *section, int end_line, struct service_report *report);

// Call at the end of a file, which may have ended within a section.
void service_section_forget_lines(void);

#endif
