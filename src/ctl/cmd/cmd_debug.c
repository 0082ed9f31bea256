// SPDX-License-Identifier: MIT
// Fetches and prints the agent's diagnostics.
#include "escape.h"
#include "handlers.h"
#include "rest.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { DIGITS_MAX = 2 * 4096 };

int cmd_why(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    json_t *response = rest_group_call(agent, args, "GET", "/why", NULL, &status);
    if (response == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(response);
    }
    const json_t *reason;
    size_t i;
    json_array_foreach(json_object_get(response, "because"), i, reason)
    {
        if (!args->is_json) {
            printf("%s  ", json_string_value(json_object_get(reason, "time")));
            escape_print(stdout, json_string_value(json_object_get(reason, "sentence")));
            putchar('\n');
        }
    }
    json_decref(response);
    return STATUS_OK;
}

// Prints the agent's recording of its recent inputs. A successful response is not JSON and is
// printed unchanged; only an error response is parsed.
int cmd_record(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    char path[512], error_text[ERROR_MAX_BYTES];
    long code = 0;
    if (!rest_group_path(agent, args, "/record", path, sizeof path, &status)) {
        return status;
    }
    char *response = http_request_send(agent, "GET", path, NULL, &code, error_text);
    if (response == NULL) {
        return fail(STATUS_NO_AGENT, "%s", error_text);
    }
    if (code == 200) {
        fputs(response, stdout);
        status = fflush(stdout) == 0
                     ? STATUS_OK
                     : fail(STATUS_REFUSED, "cannot write the record to standard output");
    } else {
        json_t *error_body = json_loads(response, 0, NULL);
        const char *cause = json_string_value(json_object_get(error_body, "error"));
        status = fail(STATUS_REFUSED, "%s", cause != NULL ? cause : "the agent returned no record");
        json_decref(error_body);
    }
    free(response);
    return status;
}

// Reads hex digits from standard input, skipping white space. Truncates input that is longer than
// any packet.
static void read_digits(char digits[DIGITS_MAX + 2])
{
    int c;
    size_t len = 0;
    while ((c = getchar()) != EOF) {
        if (!isspace(c) && len <= DIGITS_MAX) {
            digits[len++] = (char)c;
        }
    }
    digits[len] = '\0';
}

int cmd_decode(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    char digits[DIGITS_MAX + 2];
    const char *text = args->arguments[0];
    if (strcmp(text, "-") == 0) {
        read_digits(digits);
        text = digits;
    }
    json_t *response = rest_call(agent, "POST", "/v1/decode", json_string(text), &status);
    if (response == NULL) {
        return status;
    }
    print_json(response);
    json_decref(response);
    return STATUS_OK;
}
