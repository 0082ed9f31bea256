// SPDX-License-Identifier: MIT
// Two network namespaces for a test, which end with its process: "here", where the test runs, and
// "far", a host at the other end of two virtual cables.
//
// eth0 has 10.77.0.1, fd77::1 and fe80::1 here, and the same addresses ending in 2 on the far host.
// eth1 is alike, with 10.78.0 and fd78. There are no other routes. In a program that links this
// file, socket buffers have the default limits of most kernels.
#ifndef TESTS_NETWORK_H
#define TESTS_NETWORK_H

// Exits with status 77, which marks the test as skipped, if network namespaces are not allowed.
void network_need(void);

void network_set_up(void);
void network_tear_down(void);

// Creates eth0 and eth1 on both sides, as network_set_up() does. Call it after deleting them.
void network_plug(void);

// These run a shell command here or on the far host, and fail the test if it fails.
void network_run(const char *line);
void network_run_far(const char *line);

// Returns a new UDP socket on the far host.
int network_far_socket(int family);

// Waits until the interface has a carrier. The kernel may take a second of real time for that,
// during which the virtual clock stands still.
void network_await_carrier(const char *name);

#endif
