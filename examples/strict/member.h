// SPDX-License-Identifier: MIT
// Helpers shared by the examples of strict groups.
#ifndef EXAMPLES_STRICT_MEMBER_H
#define EXAMPLES_STRICT_MEMBER_H

#include <asyncactor/strict.h>

struct member {
    struct actor_link *link;
    struct actor *actor;
    struct actor_strict *strict;
};

// Joins a group on the local bus under this name. Takes ownership of `config`, which may be NULL.
// On failure, prints the error and exits.
struct member demo_join(const char *name, const char *group, struct actor_strict_config *config);

// Leaves the group gracefully, which releases the member's locks at once.
void demo_leave(struct member *member);

struct answer {
    int result;     // an enum actor_result
    char json[500]; // the returned value; "null": none
};

// Calls an operation and waits for the response. `arguments` is a JSON array.
struct answer demo_call(const struct member *member, const char *object, const char *operation,
                        const char *arguments);

#endif
