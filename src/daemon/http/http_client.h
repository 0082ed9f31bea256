// SPDX-License-Identifier: MIT
// An HTTP client (libcurl) on the event loop. All functions run in the loop's thread and never
// block.
#ifndef DAEMON_CLIENT_H
#define DAEMON_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

struct uv_loop_s;
struct http_client;

// A single URL with at most one request in flight. An unresponsive server delays no other target.
struct http_target;

// `status` is the HTTP status, or 0 without a response, with the cause in `error`. The callback may
// send the next request or free the target.
typedef void http_response_fn(void *context, int status, const char *error);

// Whether the server would also reject a repetition of the request.
static inline bool http_is_refusal(int status)
{
    return status >= 300 && status < 500 && status != 408 && status != 425 && status != 429;
}

// Returns NULL if out of memory, or if the build has no HTTP client.
struct http_client *http_client_open(struct uv_loop_s *loop);

// Closes the loop handles. All targets must have been freed. Accepts NULL.
void http_client_close(struct http_client *client);

// Returns NULL if out of memory.
struct http_target *http_target_new(struct http_client *client, const char *url, int64_t timeout_ms,
                                    http_response_fn *on_response, void *context);

// Makes each request close its connection, so that the next one has to connect as a new client
// does.
void http_target_forbid_reuse(struct http_target *target);

#define HTTP_OUTDATED "the message was outdated before it could be sent"

// Asks `is_outdated`, with the target's context, when a request has its connection and nothing is
// sent yet. True ends the request with the error HTTP_OUTDATED.
void http_target_drop_outdated(struct http_target *target, bool (*is_outdated)(void *context));

// Aborts a request in flight. Accepts NULL.
void http_target_free(struct http_target *target);

// Sends a POST with `json`, or a GET if `json` is NULL. No request may be in flight. Returns false
// if out of memory.
bool http_target_send(struct http_target *target, const char *json);

// Sends a POST with the headers that `header_file` has now, unless that is NULL. Returns NULL, or
// why nothing was sent; that text lasts until the next request.
const char *http_target_post(struct http_target *target, const char *json, const char *header_file);

// Returns the pause for which the last response has asked with Retry-After, or 0.
int64_t http_target_retry_after_s(const struct http_target *target);

// Whether the last request has timed out after its body was sent, so that the server may have it.
bool http_target_timed_out_after_sending(const struct http_target *target);

// Returns the first kilobyte of the last response's body, with blanks for its NULs. The text is the
// server's, and lasts until the next request.
const char *http_target_body(const struct http_target *target);

#endif
