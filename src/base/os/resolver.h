// SPDX-License-Identifier: MIT
// Asynchronous host name resolution. Each lookup has a detached thread, so that neither a
// cancellation nor the end of the loop waits for getaddrinfo(), as they do with uv_getaddrinfo().
#ifndef BASE_OS_RESOLVER_H
#define BASE_OS_RESOLVER_H

struct addrinfo;
struct resolver;
struct uv_loop_s;

// Receives the result of a lookup. Runs on the loop, never inside resolver_start(). The lookup has
// ended, so resolver_cancel() must no longer be called. `error` is the result of getaddrinfo(). On
// success `found` lists each IPv4 and IPv6 address once, and the callee frees the list with
// freeaddrinfo(); on failure `found` is NULL. The addresses suit any socket type, although
// ai_socktype is SOCK_STREAM.
typedef void resolver_done_fn(void *context, int error, struct addrinfo *found);

// Starts a lookup; call on the loop's thread. `host` is copied. Returns NULL if memory or a thread
// is unavailable.
struct resolver *resolver_start(struct uv_loop_s *loop, const char *host, int port,
                                resolver_done_fn *done, void *context);

// Abandons a lookup without calling `done`. Accepts NULL. As after uv_close(), the loop must run
// once more.
void resolver_cancel(struct resolver *resolver);

#endif
