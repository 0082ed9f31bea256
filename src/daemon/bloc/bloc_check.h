// SPDX-License-Identifier: MIT
// Checks the settings for bloc's clients without listening.
#ifndef DAEMON_BLOC_CHECK_H
#define DAEMON_BLOC_CHECK_H

#include "daemon/config/settings.h"

void bloc_check(const struct settings *settings, struct diagnostics *errors);

// Translates bloc's own notation, tcp:PORT for all addresses. Returns `place` for any other
// notation.
const char *bloc_endpoint(const char *place, char scratch[32]);

#endif
