// SPDX-License-Identifier: MIT
// Implements `actorctl stations --watches`.
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

#include <string.h>
#include <unistd.h>

enum { PATH_MAX_BYTES = 512, CELL_MAX_BYTES = 640 };

static void add_count(struct columns *table, const json_t *watch, const char *key)
{
    char cell[CELL_MAX_BYTES];
    snprintf(cell, sizeof cell, "%" JSON_INTEGER_FORMAT,
             json_integer_value(json_object_get(watch, key)));
    columns_add(table, cell);
}

static void add_examples(struct columns *table, const json_t *names)
{
    char cell[CELL_MAX_BYTES] = "";
    for (size_t i = 0; json_is_string(json_array_get(names, i)); i++) {
        const size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, "%s%s", i > 0 ? "," : "",
                 json_string_value(json_array_get(names, i)));
    }
    columns_add(table, cell);
}

static void add_unknown(struct columns *table, const json_t *last)
{
    char cell[CELL_MAX_BYTES] = "";
    if (json_is_object(last)) {
        snprintf(cell, sizeof cell, "%s: %s", rest_text(last, "topic"), rest_text(last, "payload"));
    }
    columns_add(table, cell);
}

static void print_watches(const json_t *watches)
{
    struct columns table = {.headings = {"FILTER", "FAMILY", "SUBSCRIBED", "MESSAGES", "NAMES",
                                         "EXAMPLES", "NOT UNDERSTOOD"}};
    for (size_t i = 0; i < json_array_size(watches); i++) {
        const json_t *watch = json_array_get(watches, i);
        columns_add(&table, rest_text(watch, "topic"));
        columns_add(&table, rest_text(watch, "family"));
        columns_add(&table, json_is_true(json_object_get(watch, "subscribed")) ? "yes" : "no");
        add_count(&table, watch, "messages");
        add_count(&table, watch, "names");
        add_examples(&table, json_object_get(watch, "examples"));
        add_unknown(&table, json_object_get(watch, "last_unknown"));
    }
    columns_print(&table, stdout, isatty(STDOUT_FILENO));
    columns_free(&table);
}

int cmd_watches(const struct agent *agent, const struct args *args)
{
    char path[PATH_MAX_BYTES];
    int status = STATUS_USAGE;
    if (args->is_for_all || args->is_csv) {
        return fail(STATUS_USAGE, "--watches takes neither --all nor --csv");
    }
    if (!rest_group_path(agent, args, "/watches", path, sizeof path, &status)) {
        return status;
    }
    json_t *response = rest_call(agent, "GET", path, NULL, &status);
    if (response == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(response);
    } else {
        print_watches(json_object_get(response, "watches"));
    }
    json_decref(response);
    return STATUS_OK;
}
