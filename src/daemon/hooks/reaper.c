// SPDX-License-Identifier: MIT
// Reaps the processes of killed hooks and health checks. If actord is process 1 of a container,
// also reaps their orphaned children.
#include "daemon/agent/module.h"

#include "child.h"
#include "daemon/agent/uv_handle.h"

#include <signal.h>
#include <stdlib.h>
#include <uv.h>

static void on_child(uv_signal_t *handle, int number)
{
    (void)handle;
    (void)number;
    child_reap_all();
}

static enum status open_reaper(struct agent *agent, void **self)
{
    uv_signal_t *handle = calloc(1, sizeof *handle);
    if (handle == NULL) {
        return STATUS_ERROR;
    }
    uv_signal_init(actor_link_loop(agent->link), handle);
    uv_signal_start(handle, on_child, SIGCHLD);
    child_reap_all(); // children that exited while the agent restarted
    *self = handle->data = handle;
    return STATUS_OK;
}

static void stop(void *self)
{
    uv_close(self, free_handle_data);
}

const struct module reaper_module = {.open = open_reaper, .stop = stop};
