// SPDX-License-Identifier: MIT
// Formats a group's parameters for the log.
#ifndef LIB_GROUP_PARAMS_TEXT_H
#define LIB_GROUP_PARAMS_TEXT_H

#include "core/base/params.h"

#include <stddef.h>

enum { EXPLAIN_PARAMS_MAX = 160 }; // enough for all parameters and the NUL

// Writes the parameters that differ from `other`, with units: "cycle 600 s, nodes 7". Writes "" if
// none differ. Omits the version, which does not affect the group's behaviour.
void explain_params(const struct params *params, const struct params *other,
                    char text[EXPLAIN_PARAMS_MAX]);

#endif
