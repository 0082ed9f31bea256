// SPDX-License-Identifier: MIT
// The close callback of a libuv handle whose `data` is the allocation that contains the handle.
#ifndef DAEMON_AGENT_UV_HANDLE_H
#define DAEMON_AGENT_UV_HANDLE_H

#include <stdlib.h>
#include <uv.h>

static inline void free_handle_data(uv_handle_t *handle)
{
    free(handle->data);
}

#endif
