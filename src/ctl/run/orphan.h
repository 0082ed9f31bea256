// SPDX-License-Identifier: MIT
// When a runner is killed, its supervisor needs a moment to stop the command. A service manager may
// restart the runner sooner, and the command would then run twice. Runners with the same command
// line therefore meet at an abstract Unix socket.
#ifndef CTL_ORPHAN_H
#define CTL_ORPHAN_H

// Marks this process, until it exits, as a supervisor whose runner is dead.
void orphan_announce(void);

// Waits until such a supervisor of the same user has exited, if there is one.
void orphan_await(void);

#endif
