// SPDX-License-Identifier: MIT
// The field `wait` of an agent's announcement, which has its own `leave-after` in seconds (rule
// R3). It is a number such as `120`, or that and the groups which differ: `[120,{"other":0}]`.
#ifndef BASE_FORMAT_WAIT_FIELD_H
#define BASE_FORMAT_WAIT_FIELD_H

#include <stdint.h>

struct json_t;

struct group_wait {
    const char *group;
    int64_t wait_ms;
};

// Returns the field's value as JSON text, which the caller frees. Returns NULL if there is no
// group, or if memory runs out.
char *wait_field_write(const struct group_wait *waits, int count);

// Returns the group's milliseconds in an announcement, or -1 if it has no valid ones.
int64_t wait_field_read_ms(const struct json_t *about, const char *group);

#endif
