// SPDX-License-Identifier: MIT
// An asynchronous Redis connection that reconnects automatically. Whatever the server does, the
// loop never blocks and memory stays bounded.
#ifndef DIRECTORY_REDIS_REDIS_H
#define DIRECTORY_REDIS_REDIS_H

#include "resp.h"

#include "daemon/config/redis_url.h"

struct uv_loop_s;
struct redis;

struct redis_ops {
    // The connection is ready, and no request is pending.
    void (*up)(void *context);
    // Delivers the replies to redis_send(), in order. If `is_last`, the callback may send the next
    // request. `reply` is valid only during the call.
    void (*answered)(void *context, const struct resp_reply *reply, bool is_last);
    // The connection has failed or could not be made. Pending commands are dropped, and a reconnect
    // follows.
    void (*failed)(void *context, const char *message);
};

// `endpoint` must outlive the connection. The first line of `password_file` (NULL: none) is the
// password, read at each connect. NULL: out of memory.
struct redis *redis_open(struct uv_loop_s *loop, const struct redis_url *endpoint,
                         const char *password_file, const struct redis_ops *ops, void *context);

// Whether redis_send() may be called: the connection is ready, and no reply is pending.
bool redis_is_idle(const struct redis *redis);

// Whether replies are pending.
bool redis_is_pending(const struct redis *redis);

// Sends at least one command, and takes ownership of `commands`.
void redis_send(struct redis *redis, struct resp_commands *commands);

// Closes the loop handles; the loop then frees the connection. NULL is allowed.
void redis_close(struct redis *redis);

#endif
