// SPDX-License-Identifier: MIT
// Runs blocking work for an event loop. Each job has a detached thread, so that neither a
// cancellation nor the end of the loop waits for it, as they do with uv_queue_work().
#ifndef BASE_OS_BACKGROUND_H
#define BASE_OS_BACKGROUND_H

struct background;
struct uv_loop_s;

struct background_ops {
    void (*run)(void *data); // in the thread, which may outlive the caller and must use only `data`
    void (*done)(void *data); // on the loop; background_cancel() must no longer be called
    void (*free)(void *data); // last, in either thread
};

// Call on the loop's thread. Takes `data`, and frees it even after a failure. Returns NULL if
// memory or a thread is unavailable.
struct background *background_start(struct uv_loop_s *loop, const struct background_ops *ops,
                                    void *data);

// Abandons a job without calling done(). Accepts NULL. As after uv_close(), the loop must run once
// more.
void background_cancel(struct background *job);

#endif
