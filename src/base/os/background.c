// SPDX-License-Identifier: MIT
#include "background.h"

#include "thread.h"

#include <stdlib.h>
#include <uv.h>

struct background {
    uv_async_t wake;
    const struct background_ops *ops;
    void *data;
    pthread_mutex_t lock; // protects the next two fields
    int references;       // one for the handle and one for the thread
    bool is_closing;      // the handle is being closed, so the thread must not signal it any more
};

static void release(struct background *job)
{
    pthread_mutex_lock(&job->lock);
    bool is_last = --job->references == 0;
    pthread_mutex_unlock(&job->lock);
    if (is_last) {
        job->ops->free(job->data);
        pthread_mutex_destroy(&job->lock);
        free(job);
    }
}

static void *run(void *context)
{
    struct background *job = context;
    job->ops->run(job->data);
    pthread_mutex_lock(&job->lock);
    if (!job->is_closing) {
        uv_async_send(&job->wake);
    }
    pthread_mutex_unlock(&job->lock);
    release(job);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void background_cancel(struct background *job)
{
    if (job == NULL) {
        return;
    }
    pthread_mutex_lock(&job->lock);
    job->is_closing = true;
    pthread_mutex_unlock(&job->lock);
    uv_close((uv_handle_t *)&job->wake, on_closed);
}

static void on_done(uv_async_t *wake)
{
    struct background *job = wake->data;
    background_cancel(job); // the handle keeps its reference until on_closed()
    job->ops->done(job->data);
}

struct background *background_start(uv_loop_t *loop, const struct background_ops *ops, void *data)
{
    struct background *job = calloc(1, sizeof *job);
    if (job == NULL || uv_async_init(loop, &job->wake, on_done) != 0) {
        free(job);
        ops->free(data);
        return NULL;
    }
    job->wake.data = job;
    job->ops = ops;
    job->data = data;
    job->references = 2;
    pthread_mutex_init(&job->lock, NULL);
    if (!thread_start_detached(run, job)) {
        job->references = 1;
        background_cancel(job);
        return NULL;
    }
    return job;
}
