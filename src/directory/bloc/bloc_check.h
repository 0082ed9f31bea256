// SPDX-License-Identifier: MIT
// Checks the --bloc settings without opening the listener.
#ifndef DIRECTORY_BLOC_BLOC_CHECK_H
#define DIRECTORY_BLOC_BLOC_CHECK_H

#include "daemon/config/settings.h"

void bloc_check(const struct settings *settings, struct diagnostics *errors);

// Converts the bloc server's notation tcp:PORT to 0.0.0.0:PORT, in `scratch`. Returns `endpoint`
// unchanged for any other notation.
const char *bloc_endpoint(const char *endpoint, char scratch[32]);

#endif
