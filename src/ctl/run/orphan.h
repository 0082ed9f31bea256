// SPDX-License-Identifier: MIT
// Keeps a command from running beside an earlier run on the same host. A service manager may
// restart a killed runner before its supervisor has stopped the command, and a cron job may outlast
// its period. Runners with the same command line therefore meet at an abstract Unix socket.
#ifndef CTL_ORPHAN_H
#define CTL_ORPHAN_H

#include <stdbool.h>

// Marks this process, until it exits, as a supervisor whose runner is dead.
void orphan_announce(void);

// Waits until such a supervisor of the same user has exited, if there is one.
void orphan_await(void);

// Returns false, with a message, while a run with the same agent, user, words, directory and
// environment lasts. Otherwise `claim` receives a descriptor that marks this run while it is open,
// or -1 with a warning. `endpoint` is the agent's.
bool orphan_claim_run(const char *endpoint, int *claim);

// Call now and then, so that the connections of skipped runs do not fill the claim's backlog.
void orphan_tend_claim(int claim);

#endif
