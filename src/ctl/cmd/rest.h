// SPDX-License-Identifier: MIT
// JSON requests to an agent. Errors are printed to standard error.
#ifndef CTL_CMD_REST_H
#define CTL_CMD_REST_H

#include "args.h"
#include "ctl/client/http_request.h"

#include <jansson.h>

// Exit statuses of actorctl. `run` passes on the status of its command instead.
enum {
    STATUS_OK = 0,
    STATUS_REFUSED = 1, // the agent rejected the request
    STATUS_USAGE = 2,
    STATUS_NO_AGENT = 3,    // no agent was found, or the agent is unreachable
    STATUS_IN_PROGRESS = 75 // an order has outlasted --timeout (EX_TEMPFAIL)
};

// Prints an error message and returns `status`.
__attribute__((format(printf, 2, 3))) int fail(int status, const char *format, ...);

// Sends a request and takes ownership of `body`, which may be NULL. Returns the response as a new
// reference, or NULL with the exit status in `*status`.
json_t *rest_call(const struct agent *agent, const char *method, const char *path, json_t *body,
                  int *status);

// Builds the URL path /v1/groups/GROUP followed by `resource`. GROUP is the group given with -g or,
// without that option, the agent's only group.
bool rest_group_path(const struct agent *agent, const struct args *args, const char *resource,
                     char *path, size_t size, int *status);

// Like rest_call(), for a resource of the selected group.
json_t *rest_group_call(const struct agent *agent, const struct args *args, const char *method,
                        const char *resource, json_t *body, int *status);

// Returns the string under `key`, or "" if there is none.
static inline const char *rest_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

void print_json(const json_t *json);

// Prints the list `warnings` of a response, which may be NULL.
void print_warnings(const json_t *response);

// Returns whether Jansson rejected valid JSON that it cannot represent: a number out of range, or
// U+0000 in a key.
bool exceeds_json_parser(const json_error_t *error);

#endif
