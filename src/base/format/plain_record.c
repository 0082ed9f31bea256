// SPDX-License-Identifier: MIT
#include "plain_record.h"

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

// A new field is secret unless it is listed here.
static const char *const plain_fields[] = {"incarnation", "groups", "agent", "keepalive", "leases",
                                           "turns",       "spare",  "retry", "version"};

static bool may_be_plain(const char *field)
{
    for (size_t i = 0; i < sizeof plain_fields / sizeof *plain_fields; i++) {
        if (strcmp(field, plain_fields[i]) == 0) {
            return true;
        }
    }
    return false;
}

char *plain_record(const char *about)
{
    json_t *record = json_loads(about, 0, NULL), *value;
    const char *field;
    void *next;
    json_object_foreach_safe(record, next, field, value)
    {
        if (!may_be_plain(field)) {
            json_object_del(record, field);
        }
    }

    char *text = json_dumps(record, JSON_COMPACT);
    json_decref(record);
    return text;
}
