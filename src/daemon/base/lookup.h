// SPDX-License-Identifier: MIT
// Asynchronous host name resolution. Each lookup has a detached thread, so a cancellation never
// waits for getaddrinfo().
#ifndef DAEMON_LOOKUP_H
#define DAEMON_LOOKUP_H

#include <sys/socket.h>

struct uv_loop_s;
struct lookup;

enum { LOOKUP_ADDRESSES_MAX = 4 };

struct lookup_result {
    int error; // from getaddrinfo(); 0: at least one address was found
    unsigned count;
    struct sockaddr_storage all[LOOKUP_ADDRESSES_MAX];
};

// Called from the loop. The lookup frees itself and must not be stopped afterwards.
typedef void lookup_done_fn(void *context, const struct lookup_result *result);

// Returns NULL if memory, descriptors or threads are exhausted.
struct lookup *lookup_start(struct uv_loop_s *loop, const char *host, int port,
                            lookup_done_fn *done, void *context);

// Cancels the lookup without calling `done`. Accepts NULL.
void lookup_stop(struct lookup *lookup);

#endif
