// SPDX-License-Identifier: MIT
// Names the folder in the user's home that holds the state for one transport and prefix.
//
// Groups of one name on two brokers are unrelated, so the name depends on the URL. Its login and
// options do not count, so the state outlasts a new password, certificate or peer.
#ifndef DAEMON_BASE_STATE_NAME_H
#define DAEMON_BASE_STATE_NAME_H

#include <stdbool.h>

enum { STATE_NAME_BYTES = 64 };

// The name for a new folder. It ignores the host's letter case, TLS, the usual port and a final
// slash. In all these functions, the URL's scheme must be in lower case.
void state_name_canonical(char name[STATE_NAME_BYTES], const char *url, const char *prefix);

// The name that release 0.14.0 gave to the folder, which depends on the URL's spelling.
void state_name_literal(char name[STATE_NAME_BYTES], const char *url, const char *prefix);

// Whether `name` is the literal name for any spelling of the URL. That includes the canonical name.
bool state_name_matches(const char *name, const char *url, const char *prefix);

#endif
