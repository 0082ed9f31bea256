// SPDX-License-Identifier: MIT
// Sends a request to an agent. The agent's place is the path of a socket, or HOST:PORT.
#ifndef CTL_REQUEST_H
#define CTL_REQUEST_H

#include <curl/curl.h>
#include <stdbool.h>

enum { WHY_MAX_BYTES = 512, PLACE_MAX_BYTES = 256 };

struct agent {
    char place[PLACE_MAX_BYTES]; // a path has a slash
    const char *token_file;      // what stands there is shown to an agent at HOST:PORT; NULL: none
    const char *group;           // chooses among several agents of this host; NULL: none
    bool is_searched;            // the place is the result of a search, and may change
    long patience_s;             // for a whole answer; 0: 10 s
};

struct request {
    CURL *handle;
    struct curl_slist *headers;
};

// Makes a request for a path that begins with /v1/. False, with a sentence in `why`: the token
// cannot be read, or there is no memory.
bool request_open(struct request *request, const struct agent *agent, const char *path,
                  char why[WHY_MAX_BYTES]);
void request_close(struct request *request);

// Adds a header "NAME: VALUE", before the request is sent.
void request_add_header(struct request *request, const char *header);

// Whether the agent has ended, as far as that shows: nobody listens at its place.
bool request_found_nobody(const struct request *request, CURLcode result);

// Writes why a request has failed.
void request_explain(const struct request *request, const struct agent *agent, CURLcode result,
                     char why[WHY_MAX_BYTES]);

// Sends a request and waits for the answer, as long as the agent may take. `body` is JSON, or NULL.
// Returns what the agent says, which the caller frees; NULL, with a sentence in `why`: it says
// nothing.
char *request_send(const struct agent *agent, const char *method, const char *path,
                   const char *body, long *status, char why[WHY_MAX_BYTES]);

#endif
