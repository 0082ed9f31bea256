// SPDX-License-Identifier: MIT
// Detached threads for blocking work.
#ifndef DAEMON_HELPER_H
#define DAEMON_HELPER_H

#include <stdbool.h>

// Starts a thread with all signals blocked, so that the loop's thread receives them. Returns false
// if the thread cannot be created.
bool helper_start(void *(*run)(void *context), void *context);

#endif
