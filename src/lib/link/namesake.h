// SPDX-License-Identifier: MIT
// Detects a running process that has this agent's name in other groups. The two share one presence
// record on the broker, so the end of either may be reported as the end of both (rule J5).
#ifndef LIB_LINK_NAMESAKE_H
#define LIB_LINK_NAMESAKE_H

#include <stdbool.h>

struct actor_link;

enum namesake_state {
    NAMESAKE_NONE,
    NAMESAKE_FOUND,     // there is a record, which may be that of a dead process
    NAMESAKE_QUERIED,   // the query has been sent
    NAMESAKE_DELIVERED, // the broker has delivered the query, so the next record is a response
    NAMESAKE_ALIVE,
};

struct namesake {
    enum namesake_state state;
    bool is_logged;
};

// Handles a record under this node's name. `about` is NULL if the record was cleared. `host` is the
// link.
void namesake_record(void *host, const char *about);

// Call when the broker delivers a query for `name`.
void namesake_asked(struct actor_link *link, const char *name);

void namesake_link_up(struct actor_link *link);
void namesake_link_down(struct actor_link *link);

#endif
