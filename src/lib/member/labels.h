// SPDX-License-Identifier: MIT
// Reports the other members' labels to a program of actor_join().
#ifndef LIB_MEMBER_LABELS_H
#define LIB_MEMBER_LABELS_H

#include "asyncactor/member.h"

// Zero-initialize before use.
struct labels {
    struct json_t *reported; // for each member that has joined, a hash of its last reported labels
};

// Calls `callbacks->labels`, which must be set, if the event is a join or changes a member's
// labels. Call it with every event, after the callback `join`.
void labels_on_event(struct labels *labels, const struct actor_callbacks *callbacks,
                     const struct actor *actor, const struct actor_event *event);

void labels_free(struct labels *labels);

#endif
