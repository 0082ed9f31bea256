// SPDX-License-Identifier: MIT
#include "host_table.h"

#include <string.h>
#include <sys/param.h>

struct host_record *host_table_find(const struct host_table *table, const char *node)
{
    FOR_RECORDS (host, table) {
        if (strcmp(host->name, node) == 0) {
            return host;
        }
    }
    return NULL;
}

static struct host_record *make_room(struct host_table *table, struct host_record *spare)
{
    if (table->count < table->capacity) {
        return &table->list[table->count++];
    }
    FOR_RECORDS (host, table) {
        if (host != table->list && !host->is_placed && !host->serves && !host->is_voter) {
            return host;
        }
    }
    table->has_overflowed |= spare != NULL && spare->serves;
    return spare;
}

struct host_record *host_table_add(struct host_table *table, const char *node,
                                   struct host_record *spare)
{
    struct host_record *host = host_table_find(table, node);
    if (host == NULL && (host = make_room(table, spare)) != NULL) {
        *host = (struct host_record){0};
        memcpy(host->name, node, MIN(strlen(node), sizeof host->name - 1));
    }
    return host;
}
