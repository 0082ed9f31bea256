// SPDX-License-Identifier: MIT
// Stub of the HTTP client for builds without libcurl. Such builds reject HTTP URLs in the settings.
#include "http_client.h"

#include <stddef.h>

struct http_client *http_client_open(struct uv_loop_s *loop)
{
    (void)loop;
    return NULL;
}

void http_client_close(struct http_client *client)
{
    (void)client;
}

struct http_target *http_target_new(struct http_client *client, const char *url, int64_t timeout_ms,
                                    http_response_fn *on_response, void *context)
{
    (void)client;
    (void)url;
    (void)timeout_ms;
    (void)on_response;
    (void)context;
    return NULL;
}

void http_target_forbid_reuse(struct http_target *target)
{
    (void)target;
}

void http_target_drop_outdated(struct http_target *target, bool (*is_outdated)(void *context))
{
    (void)target;
    (void)is_outdated;
}

void http_target_free(struct http_target *target)
{
    (void)target;
}

bool http_target_send(struct http_target *target, const char *json)
{
    (void)target;
    (void)json;
    return false;
}

const char *http_target_post(struct http_target *target, const char *json, const char *header_file)
{
    (void)target;
    (void)json;
    (void)header_file;
    return "this build has no HTTP client";
}

int64_t http_target_retry_after_s(const struct http_target *target)
{
    (void)target;
    return 0;
}

bool http_target_timed_out_after_sending(const struct http_target *target)
{
    (void)target;
    return false;
}

const char *http_target_body(const struct http_target *target)
{
    (void)target;
    return "";
}
