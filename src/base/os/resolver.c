// SPDX-License-Identifier: MIT
#include "resolver.h"

#include "background.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct resolver {
    struct background *job;
    resolver_done_fn *done;
    void *context;
    int error;
    struct addrinfo *found;
    char port[12];
    char host[];
};

static void resolve(void *data)
{
    struct resolver *resolver = data;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    resolver->error = getaddrinfo(resolver->host, resolver->port, &hints, &found);
    resolver->found = resolver->error == 0 ? found : NULL;
}

static void on_resolved(void *data)
{
    struct resolver *resolver = data;
    struct addrinfo *found = resolver->found;
    resolver->found = NULL;
    resolver->done(resolver->context, resolver->error, found);
}

static void free_resolver(void *data)
{
    struct resolver *resolver = data;
    if (resolver->found != NULL) {
        freeaddrinfo(resolver->found);
    }
    free(resolver);
}

void resolver_cancel(struct resolver *resolver)
{
    if (resolver != NULL) {
        background_cancel(resolver->job);
    }
}

struct resolver *resolver_start(struct uv_loop_s *loop, const char *host, int port,
                                resolver_done_fn *done, void *context)
{
    static const struct background_ops ops = {resolve, on_resolved, free_resolver};
    size_t size = strlen(host) + 1;
    struct resolver *resolver = calloc(1, sizeof *resolver + size);
    if (resolver == NULL) {
        return NULL;
    }
    resolver->done = done;
    resolver->context = context;
    snprintf(resolver->port, sizeof resolver->port, "%d", port);
    memcpy(resolver->host, host, size);
    struct background *job = background_start(loop, &ops, resolver);
    if (job == NULL) {
        return NULL;
    }
    resolver->job = job;
    return resolver;
}
