// SPDX-License-Identifier: MIT
#include "rest.h"

#include "base/format/exact_json.h"
#include "base/os/escape.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { OK = 200 };

int fail(int status, const char *format, ...)
{
    char *message = NULL;
    va_list arguments;
    va_start(arguments, format);
    int len = vasprintf(&message, format, arguments);
    va_end(arguments);
    char *text = NULL;
    if (len >= 0) {
        text = escape_copy(message);
        free(message);
    }
    fprintf(stderr, "actorctl: %s\n", text != NULL ? text : "out of memory");
    free(text);
    return status;
}

void print_json(const json_t *json)
{
    char *text = exact_json_dumps(json, 0);
    escape_print(stdout, text);
    putchar('\n');
    free(text);
    fflush(stdout);
}

bool exceeds_json_parser(const json_error_t *error)
{
    return json_error_code(error) == json_error_numeric_overflow ||
           json_error_code(error) == json_error_null_byte_in_key;
}

json_t *rest_call(const struct agent *agent, const char *method, const char *path, json_t *body,
                  int *status)
{
    long code = 0;
    char error_text[ERROR_MAX_BYTES];
    char *text = body != NULL ? exact_json_dumps(body, 0) : NULL;
    char *response = http_request_send(agent, method, path, text, &code, error_text);
    free(text);
    json_decref(body);
    if (response == NULL) {
        *status = fail(STATUS_NO_AGENT, "%s", error_text);
        return NULL;
    }
    json_error_t error;
    json_t *json = json_loads(response, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    if (json == NULL && exceeds_json_parser(&error)) {
        // The response contains a value that Jansson cannot parse, stored by a program that uses
        // the library directly. The call has taken effect, so print the raw response.
        fprintf(stderr, "actorctl: cannot parse the response (%s); the agent sent: %s\n",
                error.text, response);
        free(response);
        *status = STATUS_REFUSED;
        return NULL;
    }
    free(response);
    if (json == NULL || code != OK) {
        const char *cause = json_string_value(json_object_get(json, "error"));
        *status =
            fail(STATUS_REFUSED, "%s",
                 cause != NULL ? cause : "invalid response: the server is not an actord agent");
        json_decref(json);
        return NULL;
    }
    return json;
}

// --- The group -----------------------------------------------------------------------------------

static bool write_path(const char *group, const char *resource, char *path, size_t size)
{
    char *escaped = curl_easy_escape(NULL, group, 0);
    int len = snprintf(path, size, "/v1/groups/%s%s", escaped != NULL ? escaped : "", resource);
    curl_free(escaped);
    return len < (int)size;
}

static int fail_ambiguous_group(const json_t *groups)
{
    char error_text[ERROR_MAX_BYTES] = "choose one of the groups with -g:";
    const json_t *group;
    size_t i;
    json_array_foreach(groups, i, group)
    {
        size_t used = strlen(error_text);
        snprintf(error_text + used, sizeof error_text - used, "%s %s", i > 0 ? "," : "",
                 json_string_value(json_object_get(group, "group")));
    }
    return fail(STATUS_USAGE, "%s", error_text);
}

bool rest_group_path(const struct agent *agent, const struct args *args, const char *resource,
                     char *path, size_t size, int *status)
{
    if (args->group != NULL) {
        return write_path(args->group, resource, path, size);
    }
    json_t *all = rest_call(agent, "GET", "/v1/groups", NULL, status);
    if (all == NULL) {
        return false;
    }
    const json_t *groups = json_object_get(all, "groups");
    const char *only = json_string_value(json_object_get(json_array_get(groups, 0), "group"));
    bool is_one = json_array_size(groups) == 1 && only != NULL;
    if (!is_one) {
        *status = fail_ambiguous_group(groups);
    }
    bool is_found = is_one && write_path(only, resource, path, size);
    json_decref(all);
    return is_found;
}

json_t *rest_group_call(const struct agent *agent, const struct args *args, const char *method,
                        const char *resource, json_t *body, int *status)
{
    char path[512];
    if (!rest_group_path(agent, args, resource, path, sizeof path, status)) {
        json_decref(body);
        return NULL;
    }
    return rest_call(agent, method, path, body, status);
}

void print_warnings(const json_t *response)
{
    const json_t *warnings = json_object_get(response, "warnings");
    for (size_t i = 0; json_is_string(json_array_get(warnings, i)); i++) {
        fail(STATUS_OK, "warning: %s", json_string_value(json_array_get(warnings, i)));
    }
}
