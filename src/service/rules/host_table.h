// SPDX-License-Identifier: MIT
// The hosts of one group. The placer fills the records from `runners:` messages, and the orders
// from `orders:` messages. A record keeps its address until a full table needs it.
#ifndef SERVICE_RULES_HOST_TABLE_H
#define SERVICE_RULES_HOST_TABLE_H

#include "host_record.h"

enum { OTHER_HOSTS_MAX = 64, HOST_TABLE_MAX = OTHER_HOSTS_MAX + 1 };

struct host_table {
    struct host_record *list; // the first is this host; unused records are never accessed
    int count, capacity;
    bool has_overflowed; // a host that serves has no record
};

#define FOR_RECORDS(host, table)                                                               \
    for (struct host_record * (host) = (table)->list; (host) < (table)->list + (table)->count; \
         (host)++)

// Returns NULL for an unknown host.
struct host_record *host_table_find(const struct host_table *table, const char *node);

// Like host_table_find(), but adds a missing record. A full table reuses one that neither the
// placer nor the orders need, or else `spare`. Returns NULL if that is NULL too.
struct host_record *host_table_add(struct host_table *table, const char *node,
                                   struct host_record *spare);

#endif
