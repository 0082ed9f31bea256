// SPDX-License-Identifier: MIT
// Responses that take too long for one turn of the loop. They take turns, a few milliseconds each.
#ifndef DAEMON_API_SLICES_H
#define DAEMON_API_SLICES_H

#include "daemon/http/server.h"

#include <stdint.h>

struct slices;

struct slice_ops {
    // Works until about `until_ns` of CLOCK_BOOTTIME. Returns true once the response is complete.
    bool (*run)(void *work, struct stream *stream, int64_t until_ns);
    void (*free)(void *work);
};

// Returns NULL if out of memory.
struct slices *slices_new(struct uv_loop_s *loop);

// Call this after the servers are closed. Accepts NULL.
void slices_close(struct slices *slices);

// Takes `work`, which is NULL if memory has run out, and sets the response's stream or an error.
void slices_respond(struct slices *slices, const struct slice_ops *ops, void *work,
                    struct response *response);

#endif
