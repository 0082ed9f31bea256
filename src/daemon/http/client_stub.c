// SPDX-License-Identifier: MIT
// Stub of the HTTP client for builds without libcurl, whose settings reject HTTP URLs.
#include "client.h"

#include <stddef.h>

struct client *client_open(struct uv_loop_s *loop)
{
    (void)loop;
    return NULL;
}

void client_close(struct client *client)
{
    (void)client;
}

struct caller *caller_new(struct client *client, const char *url, int64_t timeout_ms,
                          caller_answered_fn *answered, void *context)
{
    (void)client;
    (void)url;
    (void)timeout_ms;
    (void)answered;
    (void)context;
    return NULL;
}

void caller_free(struct caller *caller)
{
    (void)caller;
}

bool caller_send(struct caller *caller, const char *json)
{
    (void)caller;
    (void)json;
    return false;
}
