// SPDX-License-Identifier: MIT
// Parses times with units.
#ifndef BASE_FORMAT_DURATION_H
#define BASE_FORMAT_DURATION_H

#include <stdbool.h>
#include <stdint.h>

#define DURATION_UNITS "s, min, h, d or w" // for messages

bool duration_is_unit(const char *word);

// Reads a duration with units, such as "500ms", "20 s" or "1m30s". False for a bare number.
bool duration_parse(const char *text, int64_t *ns);

#endif
