// SPDX-License-Identifier: MIT
// Turns the result code of a failed request, such as "none", into an error message that names the
// object, the cause and the remedy.
#include "results.h"

#include "base/format/exact_json.h"
#include "ctl/cmd/rest.h"

#include <stdlib.h>
#include <string.h>

// Selects the value that is printed between a message's `before` and `after` texts: nothing, the
// request's first argument, or the response's "answer" field.
enum detail { NOTHING, ARGUMENT, ANSWER };

// Error messages by result, object kind and operation. The first matching row is used. A NULL kind
// or operation matches anything; the kind "" matches administrative actions.
static const struct wording {
    const char *result, *kind, *operation;
    const char *before;
    // The value to print between `before` and `after`. If the request or response lacks that value,
    // this message is not used.
    enum detail detail;
    const char *after;
} wordings[] = {
    {"none", "", "backup", "this member has no store, or a backup is in progress", NOTHING, ""},
    {"none", "", NULL, "no such node is known (see actorctl strict status)", NOTHING, ""},
    {"exists", "", "create", "the group already has a cluster", NOTHING, ""},
    {"exists", "", "remove", "the node is no member of the cluster", NOTHING, ""},
    {"exists", "", "leave", "the node is no member of the cluster", NOTHING, ""},
    {"exists", "", NULL, "the node already has that role", NOTHING, ""},
    {"bad", "", NULL, "the last voter cannot leave or be demoted", NOTHING, ""},
    {"full", "", NULL, "the cluster already has the maximum number of members or voters", NOTHING,
     ""},
    {"busy", "", NULL, "another change is in progress; try again", NOTHING, ""},
    {"unknown", "", NULL,
     "unknown outcome: no majority has confirmed the change, but it may still take effect (see "
     "actorctl strict status)",
     NOTHING, ""},
    {"denied", "", "version", "not all members support that version", NOTHING, ""},
    {"denied", "", NULL, "the leader has not heard from the node; check its connection", NOTHING,
     ""},

    {"none", NULL, "withdraw", "this node has no waiting call ", ARGUMENT, ""},
    {"none", "dict/", NULL, "key ", ARGUMENT, " not found"},
    {"none", "list/", "find", "value ", ARGUMENT, " not found"},
    {"none", NULL, "remove", "value ", ARGUMENT, " not found"},
    {"none", "list/", NULL, "position ", ARGUMENT, " is out of range"},
    {"none", "lock/", "take", "the lock was not granted within the timeout", NOTHING, ""},
    {"none", "lock/", NULL, "the lock is free", NOTHING, ""},
    {"none", NULL, NULL, "the object is empty", NOTHING, ""},
    {"exists", "dict/", "set-if", "the key has another value: ", ANSWER, ""},
    {"exists", "dict/", NULL, "the key already exists, with the value ", ANSWER, ""},
    {"exists", "lock/", NULL, "this node already holds the lock, with token ", ANSWER, ""},
    {"exists", NULL, NULL, "all the given values already exist", NOTHING, ""},
    {"held", NULL, NULL, "the lock is held by ", ANSWER, ""},
    {"full", NULL, "all", "the response is full after ", ANSWER,
     " items; give FROM and COUNT to read in pages"},
    {"full", NULL, "keys", "the response is full after ", ANSWER,
     " keys; give FROM and COUNT to read in pages"},
    {"full", "counter/", NULL, "64-bit overflow, or the memory is full (see --strict-memory)",
     NOTHING, ""},
    {"full", NULL, NULL,
     "full: the limit of the object, of a response or of memory (--strict-memory) is reached",
     NOTHING, ""},
    {"bad", NULL, NULL, "unknown operation or invalid arguments", NOTHING, ""},
    {"no-leader", NULL, NULL,
     "no-leader: no majority has answered, and nothing was changed (see actorctl strict status)",
     NOTHING, ""},
    {"busy", NULL, NULL, "busy: too many calls are in progress, and nothing was changed; try again",
     NOTHING, ""},
    {"denied", NULL, NULL, "denied: this node is not a member of the cluster", NOTHING, ""},
    {"unknown", NULL, NULL,
     "unknown outcome: no response came in time, and the change may still take effect", NOTHING,
     ""},
};

static const char *string_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static const json_t *detail_of(const struct wording *row, const json_t *request,
                               const json_t *response)
{
    return row->detail == ARGUMENT ? json_array_get(json_object_get(request, "arguments"), 0)
           : row->detail == ANSWER ? json_object_get(response, "answer")
                                   : NULL;
}

static bool matches(const struct wording *row, const json_t *request, const json_t *response)
{
    const char *object = string_of(request, "object");
    const char *operation = string_of(request, object != NULL ? "operation" : "do");
    bool is_kind = row->kind == NULL ||
                   (object == NULL ? row->kind[0] == '\0'
                                   : row->kind[0] != '\0' &&
                                         strncmp(object, row->kind, strlen(row->kind)) == 0);
    return is_kind && strcmp(row->result, string_of(response, "result")) == 0 &&
           (row->operation == NULL || strcmp(row->operation, operation) == 0) &&
           (row->detail == NOTHING || detail_of(row, request, response) != NULL);
}

static int print_wording(const char *subject, const struct wording *row, const json_t *detail)
{
    char *text = detail != NULL ? exact_json_dumps(detail, 0) : NULL;
    fail(STATUS_REFUSED, "%s: %s%s%s", subject, row->before, text != NULL ? text : "", row->after);
    free(text);
    return STATUS_REFUSED;
}

int results_print_refusal(const json_t *request, const json_t *response)
{
    const char *result = string_of(response, "result"), *object = string_of(request, "object");
    const char *node = string_of(request, "node"), *message = string_of(response, "message");
    char subject[400];
    if (result == NULL) {
        return fail(STATUS_REFUSED, "invalid response: the server is not an actord agent");
    }
    if (strcmp(result, "bad") == 0 && string_of(response, "answer") != NULL) {
        return fail(STATUS_REFUSED, "%s", string_of(response, "answer"));
    }
    snprintf(subject, sizeof subject, "%s%s%s", object != NULL ? object : string_of(request, "do"),
             node != NULL ? " " : "", node != NULL ? node : "");
    for (size_t i = 0; message == NULL && i < sizeof wordings / sizeof *wordings; i++) {
        if (matches(&wordings[i], request, response)) {
            return print_wording(subject, &wordings[i], detail_of(&wordings[i], request, response));
        }
    }
    return fail(STATUS_REFUSED, "%s: %s", subject, message != NULL ? message : result);
}

int results_print_warning(const json_t *response)
{
    const char *warning = string_of(response, "warning");
    if (warning == NULL) {
        return STATUS_OK;
    }
    if (json_is_true(json_object_get(response, "stale"))) {
        return fail(STATUS_REFUSED, "%s", warning);
    }
    return fail(STATUS_OK, "warning: %s", warning);
}
