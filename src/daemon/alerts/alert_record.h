// SPDX-License-Identifier: MIT
// The stored form of what a receiver of alerts was last told (doc/protocol/alerts.md).
#ifndef DAEMON_ALERTS_ALERT_RECORD_H
#define DAEMON_ALERTS_ALERT_RECORD_H

#include "alert_names.h"

#include <jansson.h>

enum { ALERT_RECORD_FORMAT = 3 };

// One receiver's entry of the file.
struct alert_record {
    uint64_t receiver;
    struct alert_delivery *last;
    struct alert_knowledge *knowledge;
    struct alert_names *names;
    const struct alert_times *times;
};

void alert_record_encode(json_t *file, const struct alert_record *record);

// Restores `last` and `knowledge`, with a record for each name, if the file has such an entry.
void alert_record_decode(const json_t *file, const struct alert_record *record);

#endif
