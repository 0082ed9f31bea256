// SPDX-License-Identifier: MIT
// Rewrites a configuration file into the subset of the syntax that libconfuse reads correctly.
// libconfuse 3.3 counts a comment as several lines, refuses comments in lists, ends an unquoted
// value at = + *, and silently accepts an unclosed section or an unset variable.
#ifndef DAEMON_CONFIG_CONFIG_SCAN_H
#define DAEMON_CONFIG_CONFIG_SCAN_H

#include "diagnostics.h"

#include <stdbool.h>

// Returns the text without comments, with lower-case keys and quoted values, each on its original
// line. The caller frees it. NULL: there is a syntax error, which has been added to `diagnostics`.
// With `is_for_services`, only the variables in `service` sections must be set. Text that is
// valid but probably misread goes to `warnings`.
char *config_scan_normalize(const char *name, const char *text, bool is_for_services,
                            struct diagnostics *diagnostics, struct diagnostics *warnings);

#endif
