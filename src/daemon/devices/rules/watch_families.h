// SPDX-License-Identifier: MIT
// The device families that `watch` knows by name.
#ifndef DAEMON_DEVICES_RULES_WATCH_FAMILIES_H
#define DAEMON_DEVICES_RULES_WATCH_FAMILIES_H

#include "watch_spec.h"

struct family_words {
    struct watch_list online, asleep, offline;
    bool may_be_json;
    bool has_bd_seq; // a Sparkplug birth or death
    // With these, the row is only for the family's battery models, and ignores their wills.
    struct watch_list names;
    uint32_t every_s;
};

struct family_row {
    const char *family, *topic, *name;
    const struct family_words *words;
    enum { FAMILY_NEEDS, FAMILY_MAY_USE } use; // of the topic
    const char *telemetry; // replaces `topic` under `every`; NULL: `every` needs `names`
};

// The rows of a family are adjacent.
extern const struct family_row family_rows[];
extern const int family_row_count;

// Returns the part of the row's filter that follows a `prefix`.
const char *family_after_prefix(const struct family_row *row, const char *filter);

// These accept NULL, the row of a watch with a `topic`.
bool family_is_zigbee(const struct family_row *row);
bool family_is_zigbee_gateway(const struct family_row *row);
bool family_is_for_batteries(const struct family_row *row);

#endif
