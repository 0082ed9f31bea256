// SPDX-License-Identifier: MIT
// A command that is `docker run` or `podman run`. The container is a child of the engine, so
// SIGKILL reaches only the client. Each start therefore labels its container, which is killed
// through the engine once the client has ended.
#ifndef CTL_RUN_CONTAINER_RUN_H
#define CTL_RUN_CONTAINER_RUN_H

#include <stdbool.h>

// The state of one supervisor's containers, in memory that it shares with the runner.
struct container_run;

// Sets `run` to NULL for any other command. `words` must stay valid, and may be NULL. Returns false
// if memory is short. Call in the runner, before it forks the supervisor.
bool container_run_open(struct container_run **run, char *const *words);

// Replaces this process by the client, with a new label. Returns an exit status if that fails.
int container_run_execute(struct container_run *run);

// The functions below do nothing for NULL.

// Leaves the container of the last start alone.
void container_run_forget(struct container_run *run);

// Forks a process that kills the container of the last start, unless that was done or forgotten.
// The process ends within 15 s, and process_tree_signal() spares it. The client must be dead.
void container_run_kill(struct container_run *run);

// Waits for such a process if it is the caller's child.
void container_run_await(const struct container_run *run);

// Likewise, and then frees `run`.
void container_run_close(struct container_run *run);

#endif
