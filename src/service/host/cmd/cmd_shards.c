// SPDX-License-Identifier: MIT
// Implements `actorctl shards` and `actorctl shard-of`.
#include "base/format/shard_layout.h"
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

#include <string.h>
#include <unistd.h>

static void print_owners(const json_t *shards)
{
    struct columns table = {.headings = {"SHARD", "OWNER"}};
    const json_t *name;
    size_t i;
    json_array_foreach(json_object_get(shards, "names"), i, name)
    {
        columns_add(&table, json_string_value(name));
        columns_add(&table,
                    json_string_value(json_array_get(json_object_get(shards, "owners"), i)));
    }
    columns_print(&table, stdout, isatty(STDOUT_FILENO));
    columns_free(&table);
}

int cmd_shards(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    json_t *group = rest_group_call(agent, args, "GET", "", NULL, &status);
    const json_t *shards = json_object_get(group, "shards");
    const char *other = json_string_value(json_object_get(shards, "other_layout"));
    if (group == NULL) {
        return status;
    }
    status = STATUS_OK;
    if (!json_is_object(shards)) {
        status = fail(STATUS_REFUSED, "this node uses no shards in the group; ask a node that runs "
                                      "actorctl run --shards or actord --shards");
    } else if (args->is_json) {
        print_json(shards);
    } else {
        print_owners(shards);
    }
    if (other != NULL) {
        fail(STATUS_OK,
             "node %s uses other shards; give all nodes the same count, or the same names in "
             "the same order",
             other);
    }
    json_decref(group);
    return status;
}

int cmd_shard_of(const struct agent *agent, const struct args *args)
{
    struct shard_layout layout;
    const char *problem = shard_layout_parse(&layout, args->arguments[0]);
    (void)agent;
    if (problem != NULL) {
        return fail(STATUS_USAGE, "the shards: %s", problem);
    }
    json_t *names = json_array();
    for (int i = 1; i < args->count; i++) {
        const char *key = args->arguments[i];
        const char *name = shard_layout_name(&layout, shard_of_key(key, strlen(key), layout.count));
        json_array_append_new(names, json_string(name));
        if (!args->is_json) {
            puts(name);
        }
    }
    if (args->is_json) {
        print_json(names);
    }
    json_decref(names);
    return STATUS_OK;
}
