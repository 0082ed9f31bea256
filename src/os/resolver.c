// SPDX-License-Identifier: MIT
// Runs getaddrinfo() in a thread and delivers the result through a uv_async_t.
#include "os/resolver.h"

#include "os/thread.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct resolver {
    uv_async_t wake;
    resolver_done_fn *done;
    void *context;
    pthread_mutex_t lock; // protects the next four fields
    int references;       // one for the handle and one for the thread
    bool is_closing;      // the handle is being closed, so the thread must not signal it any more
    int error;
    struct addrinfo *found;
    char port[12];
    char host[];
};

static void release(struct resolver *resolver)
{
    pthread_mutex_lock(&resolver->lock);
    bool is_last = --resolver->references == 0;
    pthread_mutex_unlock(&resolver->lock);
    if (is_last) {
        if (resolver->found != NULL) {
            freeaddrinfo(resolver->found);
        }
        pthread_mutex_destroy(&resolver->lock);
        free(resolver);
    }
}

static void *resolve(void *context)
{
    struct resolver *resolver = context;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    int error = getaddrinfo(resolver->host, resolver->port, &hints, &found);
    pthread_mutex_lock(&resolver->lock);
    resolver->error = error;
    resolver->found = error == 0 ? found : NULL;
    if (!resolver->is_closing) {
        uv_async_send(&resolver->wake);
    }
    pthread_mutex_unlock(&resolver->lock);
    release(resolver);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void resolver_cancel(struct resolver *resolver)
{
    if (resolver == NULL) {
        return;
    }
    pthread_mutex_lock(&resolver->lock);
    resolver->is_closing = true;
    pthread_mutex_unlock(&resolver->lock);
    uv_close((uv_handle_t *)&resolver->wake, on_closed);
}

static void on_resolved(uv_async_t *wake)
{
    struct resolver *resolver = wake->data;
    pthread_mutex_lock(&resolver->lock);
    int error = resolver->error;
    struct addrinfo *found = resolver->found;
    resolver->found = NULL;
    pthread_mutex_unlock(&resolver->lock);
    resolver_cancel(resolver); // the handle keeps its reference until on_closed()
    resolver->done(resolver->context, error, found);
}

struct resolver *resolver_start(uv_loop_t *loop, const char *host, int port, resolver_done_fn *done,
                                void *context)
{
    size_t size = strlen(host) + 1;
    struct resolver *resolver = calloc(1, sizeof *resolver + size);
    if (resolver == NULL || uv_async_init(loop, &resolver->wake, on_resolved) != 0) {
        free(resolver);
        return NULL;
    }
    resolver->wake.data = resolver;
    resolver->done = done;
    resolver->context = context;
    resolver->references = 2;
    pthread_mutex_init(&resolver->lock, NULL);
    snprintf(resolver->port, sizeof resolver->port, "%d", port);
    memcpy(resolver->host, host, size);
    if (!thread_start_detached(resolve, resolver)) {
        resolver->references = 1;
        resolver_cancel(resolver);
        return NULL;
    }
    return resolver;
}
