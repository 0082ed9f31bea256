// SPDX-License-Identifier: MIT
#include "cmd_check.h"

#include "base/os/escape.h"
#include "handlers.h"
#include "rest.h"

#include <stdlib.h>
#include <string.h>

// From best to worst.
static const struct {
    const char *state, *word;
    int status;
} levels[] = {
    {"ok", "OK", 0},
    {"unknown", "UNKNOWN", CHECK_UNKNOWN},
    {"degraded", "DEGRADED", 1},
    {"failed", "FAILED", 2},
};

enum { LEVELS = sizeof levels / sizeof *levels, RANK_UNKNOWN = 1 };

static int rank_of(const json_t *group)
{
    for (int i = 0; i < LEVELS; i++) {
        if (strcmp(levels[i].state, rest_text(json_object_get(group, "verdict"), "state")) == 0) {
            return i;
        }
    }
    return RANK_UNKNOWN;
}

void check_print_verdict(const char *group, const json_t *verdict)
{
    const json_t *causes = json_object_get(verdict, "causes"), *cause;
    size_t i;
    if (verdict == NULL) {
        return;
    }
    escape_print(stdout, group);
    fputs(": ", stdout);
    escape_print(stdout, rest_text(verdict, "state"));
    if (json_array_size(causes) == 0) {
        fputs(": ", stdout);
        escape_print(stdout, rest_text(verdict, "summary"));
    }
    json_array_foreach(causes, i, cause)
    {
        fputs("\n  ", stdout);
        escape_print(stdout, rest_text(cause, "code"));
        fputs(": ", stdout);
        escape_print(stdout, rest_text(cause, "sentence"));
        fputs("\n    -> ", stdout);
        escape_print(stdout, rest_text(cause, "remedy"));
    }
    putchar('\n');
}

// --- The monitoring plugin -----------------------------------------------------------------------

// Monitoring systems take the text after a "|" for performance data.
static void print_text(const char *before, const char *text)
{
    char *escaped = escape_copy(text);
    fputs(before, stdout);
    for (const char *at = escaped != NULL ? escaped : "?"; *at != '\0'; at++) {
        if (*at == '|') {
            fputs("\\u007c", stdout);
        } else {
            putchar(*at);
        }
    }
    free(escaped);
}

int check_print_unknown(const char *error_text)
{
    print_text("UNKNOWN: ", error_text);
    putchar('\n');
    return CHECK_UNKNOWN;
}

static void print_group(const json_t *group, const char *before)
{
    const json_t *verdict = json_object_get(group, "verdict");
    const json_t *causes = json_object_get(verdict, "causes"), *cause;
    size_t i;
    const char *mode = rest_text(json_object_get(verdict, "mode"), "name");
    print_text(before, rest_text(group, "group"));
    if (json_array_size(causes) == 0) {
        print_text(": ",
                   verdict != NULL ? rest_text(verdict, "summary") : "the agent gives no verdict");
    } else if (mode[0] != '\0' && strcmp(mode, "running") != 0) {
        print_text(": ", mode);
    }
    json_array_foreach(causes, i, cause)
    {
        print_text(i == 0 ? ": " : "; ", rest_text(cause, "sentence"));
        print_text(" [", rest_text(cause, "code"));
        putchar(']');
    }
}

// Prints the groups that are not ok, the worst first. If all are ok, prints all.
static void print_line(const json_t *groups, int worst)
{
    const char *before = ": group ";
    const json_t *group;
    size_t i;
    fputs(levels[worst].word, stdout);
    for (int rank = worst; rank >= (worst > 0 ? 1 : 0); rank--) {
        json_array_foreach(groups, i, group)
        {
            if (rank_of(group) == rank) {
                print_group(group, before);
                before = "; group ";
            }
        }
    }
    putchar('\n');
}

// Returns the selected groups, or NULL with a message.
static json_t *fetch(const struct agent *agent, const char *name, char error_text[ERROR_MAX_BYTES])
{
    long code = 0;
    char *text = http_request_send(agent, "GET", "/v1/groups", NULL, &code, error_text);
    if (text == NULL) {
        return NULL;
    }
    json_t *response = json_loads(text, JSON_ALLOW_NUL, NULL), *groups = json_array(), *group;
    size_t i;
    free(text);
    json_array_foreach(json_object_get(response, "groups"), i, group)
    {
        if (name == NULL || strcmp(name, rest_text(group, "group")) == 0) {
            json_array_append(groups, group);
        }
    }
    if (json_array_size(groups) == 0) {
        const char *error = rest_text(response, "error");
        bool has_groups = json_is_array(json_object_get(response, "groups"));
        snprintf(error_text, ERROR_MAX_BYTES, "%s%s",
                 error[0] != '\0' ? error
                 : !has_groups    ? "invalid response: the server is not an actord agent"
                 : name != NULL   ? "this agent is not a member of the group "
                                  : "this agent is not a member of any group",
                 has_groups && name != NULL ? name : "");
        json_decref(groups);
        groups = NULL;
    }
    json_decref(response);
    return groups;
}

int cmd_check(const struct agent *agent, const struct args *args)
{
    char error_text[ERROR_MAX_BYTES];
    json_t *groups = fetch(agent, args->group, error_text), *verdicts, *group;
    int worst = 0;
    size_t i;
    if (groups == NULL) {
        return check_print_unknown(error_text);
    }
    verdicts = json_object();
    json_array_foreach(groups, i, group)
    {
        worst = rank_of(group) > worst ? rank_of(group) : worst;
        json_object_set(verdicts, rest_text(group, "group"), json_object_get(group, "verdict"));
    }
    if (args->is_json) {
        print_json(verdicts);
    } else {
        print_line(groups, worst);
    }
    json_decref(verdicts);
    json_decref(groups);
    return levels[worst].status;
}
