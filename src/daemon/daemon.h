// SPDX-License-Identifier: MIT
// The entry point of the daemon.
#ifndef DAEMON_DAEMON_H
#define DAEMON_DAEMON_H

// Runs until a signal or a fatal error. Returns the exit status: 0 after an orderly shutdown, 1
// after a runtime error, 2 for invalid settings.
int daemon_main(int argc, char **argv);

#endif
