// SPDX-License-Identifier: MIT
#include "lookup.h"

#include "helper.h"

#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

_Static_assert(sizeof(struct lookup_result) <= PIPE_BUF, "a pipe takes a result at once");

struct lookup {
    uv_poll_t poll;
    int fd; // read end of the result pipe
    lookup_done_fn *done;
    void *context;
};

// Owned and freed by the thread.
struct task {
    int fd; // write end of the result pipe
    char port[8];
    char host[];
};

// --- The thread ----------------------------------------------------------------------------------

static void take(struct lookup_result *result, const struct addrinfo *found)
{
    for (; found != NULL && result->count < LOOKUP_ADDRESSES_MAX; found = found->ai_next) {
        memcpy(&result->all[result->count++], found->ai_addr, found->ai_addrlen);
    }
}

// The write fails harmlessly after a cancellation, because actord ignores SIGPIPE.
static void *look_up(void *context)
{
    struct task *task = context;
    const struct addrinfo wanted = {.ai_socktype = SOCK_STREAM};
    struct lookup_result result = {0};
    struct addrinfo *found = NULL;
    result.error = getaddrinfo(task->host, task->port, &wanted, &found);
    take(&result, found);
    if (found != NULL) {
        freeaddrinfo(found);
    }
    ssize_t written = write(task->fd, &result, sizeof result);
    (void)written;
    close(task->fd);
    free(task);
    return NULL;
}

// --- The loop ------------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void lookup_stop(struct lookup *lookup)
{
    if (lookup != NULL) {
        uv_close((uv_handle_t *)&lookup->poll, on_closed);
        close(lookup->fd);
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct lookup *lookup = poll->data;
    struct lookup_result result = {.error = EAI_AGAIN};
    (void)status;
    (void)events;
    if (read(lookup->fd, &result, sizeof result) != sizeof result) {
        result = (struct lookup_result){.error = EAI_AGAIN};
    }
    lookup_done_fn *done = lookup->done;
    void *context = lookup->context;
    lookup_stop(lookup);
    done(context, &result);
}

static struct task *new_task(const char *host, int port, int fd)
{
    size_t size = strlen(host) + 1;
    struct task *task = calloc(1, sizeof *task + size);
    if (task != NULL) {
        task->fd = fd;
        snprintf(task->port, sizeof task->port, "%d", port);
        memcpy(task->host, host, size);
    }
    return task;
}

struct lookup *lookup_start(uv_loop_t *loop, const char *host, int port, lookup_done_fn *done,
                            void *context)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return NULL;
    }
    struct lookup *lookup = calloc(1, sizeof *lookup);
    struct task *task = new_task(host, port, ends[1]);
    if (lookup == NULL || task == NULL || uv_poll_init(loop, &lookup->poll, ends[0]) != 0) {
        free(lookup);
        free(task);
        close(ends[0]);
        close(ends[1]);
        return NULL;
    }
    *lookup =
        (struct lookup){.poll = lookup->poll, .fd = ends[0], .done = done, .context = context};
    lookup->poll.data = lookup;
    uv_poll_start(&lookup->poll, UV_READABLE, on_readable);
    if (!helper_start(look_up, task)) {
        free(task);
        close(ends[1]);
        lookup_stop(lookup);
        return NULL;
    }
    return lookup;
}
