// SPDX-License-Identifier: MIT
// Parses alternative spellings of setting values: units of time, yes and no, letter case, and
// aliases of URL schemes.
#ifndef DAEMON_CONFIG_SPELLING_H
#define DAEMON_CONFIG_SPELLING_H

#include <stdbool.h>
#include <stdint.h>

struct option_def;

// Reads a bare number of seconds. Returns NULL or an error message.
const char *spelling_parse_seconds(const char *text, int64_t *ns);

// Reads true, yes, on, 1 or false, no, off, 0, in any letter case.
bool spelling_parse_switch(const char *text, bool *is_on);

// Returns the canonical spelling of a setting's value, or an unchanged copy if the value is
// invalid. The caller frees it. NULL: out of memory.
char *spelling_canonical(const struct option_def *setting, const char *text);

#endif
