// SPDX-License-Identifier: MIT
// The `orders:` message and the stored record of rules G1 to G4.
#ifndef SERVICE_AGENT_OPERATE_ORDERS_JSON_H
#define SERVICE_AGENT_OPERATE_ORDERS_JSON_H

#include "service/rules/orders.h"

#include <jansson.h>

enum { ORDERS_RECORD_FORMAT = 1 };

// Shortens the message's texts as far as necessary. Returns the length, or 0 if it does not fit.
size_t orders_json_encode(const struct orders_message *message, char *text, size_t size);

// Returns false for any other or an invalid payload.
bool orders_json_decode(const void *payload, size_t len, struct orders_message *message);

// Returns a new record of the mode, the serving hosts, and what must last of this host's report.
json_t *orders_json_record(const struct orders *orders, const struct host_report *own);

// Reads a record into freshly initialized `orders`. Returns false if it is invalid.
bool orders_json_restore(json_t *record, struct orders *orders, struct host_report *own);

// Copies as many whole characters as fit.
void orders_json_copy_text(char *to, size_t size, const char *from);

#endif
