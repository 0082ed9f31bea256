// SPDX-License-Identifier: MIT
// The configuration file parser (libconfuse). The keys come from the settings table.
#ifndef DAEMON_CONFIG_CONFIG_FILE_H
#define DAEMON_CONFIG_CONFIG_FILE_H

#include "raw_values.h"

// Adds the values of a file and of its includes. Errors go to `diagnostics` as "FILE:LINE: ...".
void config_file_read(struct raw_values *raw_values, const char *path,
                      struct diagnostics *diagnostics);

// Like config_file_read(), for a text in memory. Includes are ignored.
void config_file_parse(struct raw_values *raw_values, const char *name, const char *text,
                       struct diagnostics *diagnostics);

#endif
