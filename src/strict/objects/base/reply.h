// SPDX-License-Identifier: MIT
// Builds the response value of a call, as CBOR in objects->reply, and delivers responses and
// change notifications to the application.
#ifndef OBJECTS_BASE_REPLY_H
#define OBJECTS_BASE_REPLY_H

#include "type.h"

void reply_number(struct call *call, int64_t number);
void reply_text(struct call *call, struct span text);
void reply_bool(struct call *call, bool truth);
void reply_array(struct call *call, uint32_t count);
void reply_map(struct call *call, uint32_t count);
// Appends an encoded value. Returns false if the response would exceed OBJECTS_RESPONSE_MAX.
bool reply_value(struct call *call, struct span value);

// The range of elements selected by the optional FROM and COUNT arguments; all elements by default.
struct page {
    uint32_t from, count;
};
struct page reply_page(const struct call *call, uint32_t size);
// Replaces an oversized response with `count`, the number of elements that would fit. Returns
// OBJECTS_FULL.
int reply_too_large(struct call *call, uint32_t count);

// These functions invoke the application's `on_answer` and `on_change` callbacks.
void reply_emit_response(const struct objects *objects, const struct objects_response *response);
void reply_emit_change(const struct objects *objects, const struct object *object, struct span key);

#endif
