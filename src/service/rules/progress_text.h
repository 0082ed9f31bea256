// SPDX-License-Identifier: MIT
// Describes the state of an operation to the operator. Reads no clock and allocates nothing.
#ifndef SERVICE_RULES_PROGRESS_TEXT_H
#define SERVICE_RULES_PROGRESS_TEXT_H

#include "daemon/verdict/rules/verdict.h"
#include "operation.h"

// Each part of a line is shortened by itself, so that a long cause displaces nothing.
enum { PROGRESS_PARTS = 4, PROGRESS_LINE_BYTES = PROGRESS_PARTS * (SENTENCE_BYTES + 2) };

struct progress_facts {
    const struct operation *operation;
    const struct orders *orders;
    const struct orders_view *view;
    const struct host_record *subject; // the operation's, as placer_describe() returns it
    const char *summary;               // of the verdict
    bool is_slow;                      // name the resource that a start or a stop waits for
};

// Once the operation has ended, the line also gives the service's phase and host, the order that
// was interrupted, and the hosts that were skipped or cannot store the order.
void progress_text(const struct progress_facts *facts, char line[PROGRESS_LINE_BYTES]);

// Writes only the service's phase and host, and the skipped hosts, for a command that stops
// waiting. The line is empty while the hosts are still being asked.
void progress_whereabouts(const struct progress_facts *facts, char line[PROGRESS_LINE_BYTES]);

#endif
