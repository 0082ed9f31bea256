// SPDX-License-Identifier: MIT
// Sends HTTP requests to an agent, over a Unix socket or TCP.
#ifndef CTL_REQUEST_H
#define CTL_REQUEST_H

#include <curl/curl.h>
#include <stdbool.h>

enum { WHY_MAX_BYTES = 512, PLACE_MAX_BYTES = 256 };

struct agent {
    // The endpoint: a socket path, which contains a slash, or HOST:PORT.
    char place[PLACE_MAX_BYTES];
    const char *token_file; // holds the bearer token, which is sent only over TCP; NULL: none
    const char *group;      // selects among several agents on this host; NULL: none
    bool is_searched;       // the endpoint was found by a search and may change
    long patience_s;        // the timeout for a complete response; 0: 10 s
};

struct request {
    CURL *handle;
    struct curl_slist *headers;
};

// Prepares a request for a path that begins with /v1/. Returns false, with a message in `why`, if
// the token cannot be read or memory runs out.
bool request_open(struct request *request, const struct agent *agent, const char *path,
                  char why[WHY_MAX_BYTES]);
void request_close(struct request *request);

// Adds a header "NAME: VALUE". Must be called before the request is sent.
void request_add_header(struct request *request, const char *header);

// Whether the request failed because no process listens at the endpoint, which shows that the agent
// is not running.
bool request_found_nobody(const struct request *request, CURLcode result);

// Writes the error message for a failed request.
void request_explain(const struct request *request, const struct agent *agent, CURLcode result,
                     char why[WHY_MAX_BYTES]);

// Sends a request and waits for the response until the agent's timeout. `body` is JSON or NULL.
// Returns the response body, which the caller frees, or NULL with a message in `why` if the request
// failed or the body is empty.
char *request_send(const struct agent *agent, const char *method, const char *path,
                   const char *body, long *status, char why[WHY_MAX_BYTES]);

#endif
