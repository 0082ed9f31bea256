// SPDX-License-Identifier: MIT
// Commands for strict (Raft-replicated) groups: access to shared objects, and membership changes.
#include "base/os/escape.h"
#include "cmd_backup.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "results.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

enum { RESPONSE_TIMEOUT_S = 5 }; // extra wait for the response, beyond the agent's own timeout

// --- Calls ---------------------------------------------------------------------------------------

// Parses an argument as JSON, or takes it as a plain string if it is not JSON. Valid JSON that
// exceeds the parser's limits is an error, because it would otherwise silently become a string. On
// error, prints a message and returns NULL.
static json_t *read_argument(const char *text)
{
    json_error_t error;
    json_t *json = json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    if (json != NULL) {
        return json;
    }
    if (exceeds_json_parser(&error) &&
        (text[0] == '[' || text[0] == '{' || (size_t)error.position == strlen(text))) {
        fail(STATUS_USAGE, "cannot store %.100s: %s; for a string, add quotes: '\"text\"'", text,
             error.text);
        return NULL;
    }
    json = json_string(text);
    if (json == NULL) {
        fail(STATUS_USAGE, "strings must be valid UTF-8");
    }
    return json;
}

static json_t *read_arguments(char *const *arguments, int count)
{
    json_t *list = json_array();
    for (int i = 0; i < count; i++) {
        if (json_array_append_new(list, read_argument(arguments[i])) < 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

// Prints the result of a call. A null result is printed for a read, but omitted for a write.
static void print_value(const json_t *response, bool reads)
{
    if (reads || (response != NULL && !json_is_null(response))) {
        print_json(response);
    }
}

// Prints the answer of a successful call, or the error otherwise. Returns the exit status.
static int print_result(const json_t *request, const json_t *response, bool is_json, bool reads)
{
    const char *result = json_string_value(json_object_get(response, "result"));
    bool is_done = result != NULL && strcmp(result, "done") == 0;
    if (is_json) {
        print_json(response);
    } else if (is_done) {
        print_value(json_object_get(response, "answer"), reads);
    } else {
        return results_print_refusal(request, response);
    }
    return is_done ? results_print_warning(response) : STATUS_REFUSED;
}

static int post(const struct agent *agent, const struct args *args, const char *resource,
                json_t *body, bool reads)
{
    int status = STATUS_REFUSED;
    char path[512];
    struct agent long_wait = *agent;
    if (body == NULL) {
        return fail(STATUS_USAGE, "strings must be valid UTF-8");
    }
    if (!rest_group_path(agent, args, resource, path, sizeof path, &status)) {
        json_decref(body);
        return status;
    }
    if (args->timeout_s > 0) {
        json_object_set_new(body, "timeout", json_real(args->timeout_s));
    }
    long_wait.response_timeout_s =
        (long)(args->timeout_s > 0 ? args->timeout_s : 10) + RESPONSE_TIMEOUT_S;
    json_t *response = rest_call(&long_wait, "POST", path, json_incref(body), &status);
    if (response != NULL) {
        status = print_result(body, response, args->is_json, reads);
        json_decref(response);
    }
    json_decref(body);
    return status;
}

static int call_object(const struct agent *agent, const struct args *args, bool reads)
{
    json_t *arguments = read_arguments(args->arguments + 2, args->count - 2);
    if (arguments == NULL) {
        return STATUS_USAGE;
    }
    json_t *body = json_pack("{s:s, s:s, s:o}", "object", args->arguments[0], "operation",
                             args->arguments[1], "arguments", arguments);
    if (reads) {
        json_object_set_new(body, "read", json_string(args->level != NULL ? args->level : "sure"));
    }
    return post(agent, args, "/call", body, reads);
}

int cmd_call(const struct agent *agent, const struct args *args)
{
    return call_object(agent, args, false);
}

int cmd_read(const struct agent *agent, const struct args *args)
{
    return call_object(agent, args, true);
}

// --- Members -------------------------------------------------------------------------------------

static void print_members(const json_t *strict)
{
    const char *leader = rest_text(strict, "leader");
    const json_t *member;
    size_t i;
    printf("leader %s, term %lld\n", leader[0] != '\0' ? leader : "none",
           (long long)json_integer_value(json_object_get(strict, "term")));
    json_array_foreach(json_object_get(strict, "members"), i, member)
    {
        bool is_here = json_is_true(json_object_get(member, "here"));
        bool is_catching_up = json_is_true(json_object_get(member, "catching_up"));
        printf("%-20s %-9s %s\n", rest_text(member, "name"), rest_text(member, "role"),
               !is_here         ? "silent"
               : is_catching_up ? "catching up"
                                : "here");
    }
}

static void print_problems(const json_t *strict)
{
    const json_t *member;
    size_t i;
    if (rest_text(strict, "waits_for")[0] != '\0') {
        printf("not ready: %s\n", rest_text(strict, "waits_for"));
    }
    json_array_foreach(json_object_get(strict, "missing"), i, member)
    {
        char line[512];
        const char *address = rest_text(member, "address");
        snprintf(line, sizeof line, "missing: %s%s%s: %s", rest_text(member, "name"),
                 address[0] != '\0' ? " at " : "", address, rest_text(member, "reason"));
        escape_print(stdout, line);
        putchar('\n');
    }
    json_array_foreach(json_object_get(strict, "foreign"), i, member)
    {
        fputs("in another cluster, so a lock may have two holders: ", stdout);
        escape_print(stdout, json_is_string(member) ? json_string_value(member) : "");
        putchar('\n');
    }
}

static int show_members(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    json_t *strict = rest_group_call(agent, args, "GET", "/strict", NULL, &status);
    if (strict == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(strict);
    } else {
        print_members(strict);
        print_problems(strict);
    }
    json_decref(strict);
    return STATUS_OK;
}

// Applies the membership action to each node named on the command line, and stops at the first
// failure.
static int change_nodes(const struct agent *agent, const struct args *args, const char *action)
{
    int status = STATUS_OK;
    for (int i = 1; i < args->count && status == STATUS_OK; i++) {
        status = post(agent, args, "/strict",
                      json_pack("{s:s, s:s}", "do", action, "node", args->arguments[i]), false);
    }
    return status;
}

// Asks the agent to write the backup file itself, for a user who may not write there.
static int back_up_in_agent(const struct agent *agent, const struct args *args)
{
    json_t *body = json_pack("{s:s, s:s}", "do", "backup", "what", args->arguments[1]);
    return post(agent, args, "/strict", body, false);
}

// Asks the agent to restore a backup. The path is made absolute, because the agent has a different
// working directory.
static int restore(const struct agent *agent, const struct args *args, const char *file)
{
    char directory[PATH_MAX] = "";
    if (file[0] != '/' && getcwd(directory, sizeof directory) == NULL) {
        return fail(STATUS_REFUSED, "cannot find the working directory: %s", strerror(errno));
    }
    json_t *body = json_pack("{s:s, s:s++}", "do", "restore", "what", directory,
                             file[0] != '/' ? "/" : "", file);
    return body != NULL ? post(agent, args, "/strict", body, false)
                        : fail(STATUS_USAGE, "texts must be UTF-8");
}

int cmd_strict(const struct agent *agent, const struct args *args)
{
    const char *action = args->arguments[0];
    const char *operand = args->count > 1 ? args->arguments[1] : NULL;
    if (strcmp(action, "status") == 0) {
        return show_members(agent, args);
    }
    if (strcmp(action, "solo") == 0 && !args->abandons_others) {
        return fail(STATUS_USAGE, "data that only the other members have stored will be lost; "
                                  "confirm with --lose-quorum");
    }
    if (strcmp(action, "reset") == 0 && !args->deletes) {
        return fail(STATUS_USAGE, "all of this member's data will be lost; confirm with --delete");
    }
    if (operand == NULL && strcmp(action, "remove") == 0) {
        return fail(STATUS_USAGE,
                    "strict remove needs a NODE; `actorctl strict leave` removes this node");
    }
    if (operand != NULL && strcmp(action, "backup") == 0) {
        int status = STATUS_REFUSED;
        return cmd_backup_download(agent, args, operand, &status) ? status
                                                                  : back_up_in_agent(agent, args);
    }
    if (operand != NULL && strcmp(action, "restore") == 0) {
        return restore(agent, args, operand);
    }
    if (operand != NULL && strcmp(action, "version") != 0 && strcmp(action, "handover") != 0) {
        return change_nodes(agent, args, action);
    }
    json_t *body = json_pack("{s:s}", "do", action);
    if (operand != NULL && json_object_set_new(body, "what", read_argument(operand)) != 0) {
        json_decref(body);
        return STATUS_USAGE;
    }
    return post(agent, args, "/strict", body, false);
}
