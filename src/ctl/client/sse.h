// SPDX-License-Identifier: MIT
// An incremental parser of server-sent events (text/event-stream). The parser does no I/O.
#ifndef CTL_CLIENT_SSE_H
#define CTL_CLIENT_SSE_H

#include <stdbool.h>
#include <stddef.h>

// Events larger than SSE_EVENT_MAX_BYTES are skipped. The agent never sends events of that size.
enum { SSE_EVENT_MAX_BYTES = 64 * 1024 * 1024, SSE_ID_MAX_BYTES = 64 };

// The state of the parser. Zero-initialize before use.
struct sse {
    char *text; // the data of the current event, followed by the current line
    size_t data_len, line_len, capacity;
    bool is_too_long;
    char id[SSE_ID_MAX_BYTES];      // the ID of the last whole event, for Last-Event-ID; "": none
    char next_id[SSE_ID_MAX_BYTES]; // becomes `id` at the end of the current event
};

// Receives the data of one event. The data is NUL-terminated and valid only during the call.
typedef void sse_event_fn(void *context, const char *data);

// Parses the next bytes of the stream. Returns false if memory runs out.
bool sse_read(struct sse *sse, const char *bytes, size_t len, sse_event_fn *on_event,
              void *context);

// Discards a partial event after the stream has ended. A resumed stream repeats that event.
void sse_restart(struct sse *sse);

void sse_free(struct sse *sse);

#endif
