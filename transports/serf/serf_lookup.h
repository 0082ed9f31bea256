// SPDX-License-Identifier: MIT
// Host name resolution in a separate thread. getaddrinfo() can block for a long time, so the caller
// can abandon a lookup without waiting.
#ifndef TRANSPORTS_SERF_SERF_LOOKUP_H
#define TRANSPORTS_SERF_SERF_LOOKUP_H

struct addrinfo;
struct serf_lookup;
struct uv_async_s;

// Starts a lookup that signals `wake` on completion. Returns NULL if memory or a thread is
// unavailable.
struct serf_lookup *serf_lookup_start(const char *host, int port, struct uv_async_s *wake);
// Collects the result after `wake` was signalled, and frees the lookup. Returns the result of
// getaddrinfo(). On success the caller frees *found with freeaddrinfo().
int serf_lookup_take(struct serf_lookup *lookup, struct addrinfo **found);
// Abandons a lookup. The lookup no longer signals `wake`, and frees itself on completion.
void serf_lookup_abandon(struct serf_lookup *lookup);

#endif
