// SPDX-License-Identifier: MIT
// Sends HTTP requests to an agent, over a Unix socket or TCP.
#ifndef CTL_CLIENT_HTTP_REQUEST_H
#define CTL_CLIENT_HTTP_REQUEST_H

#include <curl/curl.h>
#include <stdbool.h>

enum { ERROR_MAX_BYTES = 512, ENDPOINT_MAX_BYTES = 256 };

struct agent {
    // The endpoint: a socket path, which contains a slash, or HOST:PORT.
    char endpoint[ENDPOINT_MAX_BYTES];
    const char *token_file;  // holds the bearer token, which is sent only over TCP; NULL: none
    const char *group;       // used to choose among several agents on this host; NULL: none
    bool is_searched;        // the socket was found by searching, and may be searched for again
    long response_timeout_s; // the timeout for a complete response; 0: 10 s
};

struct http_request {
    CURL *handle;
    struct curl_slist *headers;
};

// Prepares a request for a path that begins with /v1/. Returns false, with a message in
// `error_text`, if the token cannot be read or memory runs out.
bool http_request_open(struct http_request *request, const struct agent *agent, const char *path,
                       char error_text[ERROR_MAX_BYTES]);
void http_request_close(struct http_request *request);

// Adds a header of the form "NAME: VALUE". Call before the request is sent.
void http_request_add_header(struct http_request *request, const char *header);

// Whether the request failed because no process listens at the endpoint, which shows that the agent
// is not running.
bool http_request_found_no_agent(const struct http_request *request, CURLcode result);

// Writes the error message for a failed request.
void http_request_error(const struct http_request *request, const struct agent *agent,
                        CURLcode result, char error_text[ERROR_MAX_BYTES]);

// Sends a request and waits up to `agent->response_timeout_s` for the response. `body` is JSON or
// NULL. Returns the response body, which the caller frees, or NULL with a message in `error_text`
// if the request failed or the body is empty.
char *http_request_send(const struct agent *agent, const char *method, const char *path,
                        const char *body, long *status, char error_text[ERROR_MAX_BYTES]);

#endif
