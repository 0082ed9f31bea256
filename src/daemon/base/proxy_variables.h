// SPDX-License-Identifier: MIT
// Hides http_proxy and https_proxy from this process. Paho before 1.3.14 sends every MQTT
// connection through those proxies and has no option to prevent it. Child processes still get
// both variables. For the main thread only; the process must not call setenv() or unsetenv().
#ifndef DAEMON_PROXY_VARIABLES_H
#define DAEMON_PROXY_VARIABLES_H

#include <stdbool.h>

// Hide and restore the variables; other threads may read the environment meanwhile.
// proxy_variables_hide() returns false if out of memory.
bool proxy_variables_hide(void);
void proxy_variables_restore(void);

// Returns `environment` plus the proxy variables that proxy_variables_hide() has removed, or NULL
// if out of memory. The caller frees the array; the strings are borrowed.
char **proxy_variables_add_to(char *const *environment);

#endif
