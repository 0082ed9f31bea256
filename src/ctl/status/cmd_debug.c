// SPDX-License-Identifier: MIT
// Fetches and prints the agent's diagnostics.
#include "base/os/escape.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "overview.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { DIGITS_MAX = 2 * 4096 };

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

enum decisions { DECISIONS_ALL, DECISIONS_STEADY, DECISIONS_OTHER };

static void print_decisions(const json_t *response, enum decisions wanted)
{
    const json_t *reason;
    size_t i;
    json_array_foreach(json_object_get(response, "because"), i, reason)
    {
        bool is_steady = json_is_true(json_object_get(reason, "steady"));
        if (wanted == DECISIONS_ALL || is_steady == (wanted == DECISIONS_STEADY)) {
            printf("%s  ", text_of(reason, "time"));
            escape_print(stdout, text_of(reason, "sentence"));
            putchar('\n');
        }
    }
}

// The first of a group's `hosts` is this node.
static void print_steady_role(const json_t *group)
{
    const char *steady = text_of(group, "steady"), *node = text_of(group, "node");
    const json_t *self = json_array_get(json_object_get(group, "hosts"), 0);
    if (steady != NULL && node != NULL && strcmp(steady, node) == 0) {
        puts("This node is the steady leader, and stays so until it fails, stops or hands over.");
        return;
    }
    escape_print(stdout, steady != NULL ? steady : "No known node");
    fputs(" is the steady leader.", stdout);
    if (text_of(self, "reason") != NULL) {
        fputs(" This node cannot take over: ", stdout);
        escape_print(stdout, text_of(self, "reason"));
        putchar('.');
    } else if (self != NULL) {
        fputs(" This node is ready to take over.", stdout);
    }
    putchar('\n');
}

int cmd_why(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    json_t *response = rest_group_call(agent, args, "GET", "/why", NULL, &status);
    if (response == NULL) {
        return status;
    }
    status = STATUS_OK;
    if (args->is_json) {
        print_json(response);
    } else if (!isatty(STDOUT_FILENO)) {
        print_decisions(response, DECISIONS_ALL);
    } else {
        json_t *group = rest_group_call(agent, args, "GET", "", NULL, &status);
        if (group != NULL) {
            overview_print(group);
            putchar('\n');
            print_steady_role(group);
        }
        print_decisions(response, DECISIONS_STEADY);
        if (overview_has_role(group, "turn") || overview_has_role(group, "index")) {
            puts("\nThe link, the members, the turn and the index:");
            print_decisions(response, DECISIONS_OTHER);
        } else {
            puts("\n`actorctl why | less` adds the decisions on the link and the members.");
        }
        json_decref(group);
    }
    json_decref(response);
    return status;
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
