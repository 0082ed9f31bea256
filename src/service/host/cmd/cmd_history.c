// SPDX-License-Identifier: MIT
// Implements `actorctl history`.
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

#include <unistd.h>

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static const char *delivery_note(const json_t *entry)
{
    if (json_is_true(json_object_get(entry, "abandoned"))) {
        return " [not delivered to every receiver]";
    }
    return json_is_false(json_object_get(entry, "sent")) ? " [not delivered yet]" : "";
}

static void print_incidents(const json_t *list)
{
    struct columns table = {
        .headings = {"TIME", "FROM", "TO", "KIND", "CAUSE", "OUTAGE", "SUMMARY"}};
    for (size_t i = json_array_size(list); i > 0; i--) {
        const json_t *entry = json_array_get(list, i - 1),
                     *outage = json_object_get(entry, "outage");
        char seconds[32];
        snprintf(seconds, sizeof seconds, "%.1f s", json_number_value(outage));
        columns_add(&table, text_of(entry, "began"));
        columns_add(&table, text_of(entry, "from"));
        columns_add(&table, text_of(entry, "to"));
        columns_add(&table,
                    json_is_true(json_object_get(entry, "planned")) ? "planned" : "unplanned");
        columns_add(&table, text_of(entry, "cause"));
        columns_add(&table, json_is_number(outage) ? seconds : NULL);
        json_t *summary = json_sprintf("%s%s", rest_text(entry, "summary"), delivery_note(entry));
        columns_add(&table, json_string_value(summary));
        json_decref(summary);
    }
    columns_print(&table, stdout, isatty(STDOUT_FILENO));
    columns_free(&table);
}

int cmd_history(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    json_t *history = rest_group_call(agent, args, "GET", "/history", NULL, &status);
    if (history == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(json_object_get(history, "incidents"));
    } else {
        print_incidents(json_object_get(history, "incidents"));
    }
    json_decref(history);
    return STATUS_OK;
}
