// SPDX-License-Identifier: MIT
#include "slices.h"

#include "base/os/clock.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/http/stream.h"

#include <stdlib.h>
#include <sys/queue.h>
#include <uv.h>

enum { SLICE_MS = 5, PAUSE_MS = 1 };

// It lives as long as its stream.
struct job {
    TAILQ_ENTRY(job) link;
    struct slices *slices; // NULL: it has left the queue
    const struct slice_ops *ops;
    void *work;
    struct stream *stream;
};

struct slices {
    uv_timer_t timer;
    TAILQ_HEAD(, job) queue;
};

static void on_timer(uv_timer_t *timer)
{
    struct slices *slices = timer->data;
    struct job *job = TAILQ_FIRST(&slices->queue);
    if (job == NULL) {
        return;
    }
    TAILQ_REMOVE(&slices->queue, job, link);
    if (job->ops->run(job->work, job->stream, clock_boottime_ns() + SLICE_MS * NS_PER_MS)) {
        job->slices = NULL;
        stream_end(job->stream);
    } else {
        TAILQ_INSERT_TAIL(&slices->queue, job, link);
    }
    uv_update_time(timer->loop); // so that the pause begins now
    uv_timer_start(timer, on_timer, PAUSE_MS, 0);
}

static void on_ended(void *context, const struct stream *stream)
{
    struct job *job = context;
    (void)stream;
    if (job->slices != NULL) {
        TAILQ_REMOVE(&job->slices->queue, job, link);
    }
    job->ops->free(job->work);
    free(job);
}

void slices_respond(struct slices *slices, const struct slice_ops *ops, void *work,
                    struct response *response)
{
    struct job *job = work != NULL ? malloc(sizeof *job) : NULL;
    response->stream = job != NULL ? stream_new(on_ended, job) : NULL;
    if (response->stream == NULL) {
        if (work != NULL) {
            ops->free(work);
        }
        free(job);
        response_error(response, 503, "the agent is out of memory");
        return;
    }
    *job = (struct job){.slices = slices, .ops = ops, .work = work, .stream = response->stream};
    TAILQ_INSERT_TAIL(&slices->queue, job, link);
    uv_timer_start(&slices->timer, on_timer, 0, 0);
}

struct slices *slices_new(uv_loop_t *loop)
{
    struct slices *slices = calloc(1, sizeof *slices);
    if (slices != NULL) {
        TAILQ_INIT(&slices->queue);
        uv_timer_init(loop, &slices->timer);
        slices->timer.data = slices;
    }
    return slices;
}

void slices_close(struct slices *slices)
{
    if (slices == NULL) {
        return;
    }
    for (struct job *job = TAILQ_FIRST(&slices->queue); job != NULL; job = TAILQ_NEXT(job, link)) {
        job->slices = NULL;
    }
    uv_close((uv_handle_t *)&slices->timer, free_handle_data);
}
