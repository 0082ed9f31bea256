// SPDX-License-Identifier: MIT
// Splits a byte stream into lines, and collects the `data` and `id` fields of each event.
#include "sse.h"

#include <stdlib.h>
#include <string.h>

enum { INITIAL_CAPACITY = 4096 };

static bool append(struct sse *sse, char byte)
{
    size_t used = sse->data_len + sse->line_len;
    if (used + 2 > sse->capacity) {
        size_t capacity = sse->capacity > 0 ? 2 * sse->capacity : INITIAL_CAPACITY;
        char *text = realloc(sse->text, capacity);
        if (text == NULL) {
            return false;
        }
        sse->text = text;
        sse->capacity = capacity;
    }
    sse->text[used] = byte;
    sse->text[used + 1] = '\0';
    sse->line_len++;
    return true;
}

// Returns the value of the field, or NULL if the line holds another field.
static const char *value_of(const char *line, const char *field)
{
    size_t len = strlen(field);
    if (strncmp(line, field, len) != 0 || line[len] != ':') {
        return NULL;
    }
    return line + len + (line[len + 1] == ' ' ? 2 : 1);
}

static void end_event(struct sse *sse, sse_event_fn *on_event, void *context)
{
    memcpy(sse->id, sse->next_id, sizeof sse->id);
    if (sse->data_len > 0 && !sse->is_too_long) {
        sse->text[sse->data_len - 1] = '\0'; // end the string in place of the final newline
        on_event(context, sse->text);
    }
    sse->data_len = 0;
    sse->is_too_long = false;
}

// Appends the value and a newline to the data of the event's earlier lines.
static void append_data(struct sse *sse, const char *value)
{
    size_t len = strlen(value);
    memmove(sse->text + sse->data_len, value, len);
    sse->text[sse->data_len + len] = '\n';
    sse->data_len += len + 1;
}

static void end_line(struct sse *sse, sse_event_fn *on_event, void *context)
{
    size_t len = sse->line_len;
    sse->line_len = 0;
    if (len == 0) {
        end_event(sse, on_event, context);
        return;
    }
    const char *line = sse->text + sse->data_len;
    const char *data = value_of(line, "data"), *id = value_of(line, "id");
    if (id != NULL && strlen(id) < sizeof sse->id) {
        memcpy(sse->next_id, id, strlen(id) + 1);
    } else if (data != NULL) {
        append_data(sse, data);
    }
}

bool sse_read(struct sse *sse, const char *bytes, size_t len, sse_event_fn *on_event, void *context)
{
    for (size_t i = 0; i < len; i++) {
        if (bytes[i] == '\r') {
            continue; // CR only occurs in a CRLF line ending; the agent's JSON has none
        }
        if (bytes[i] == '\n') {
            end_line(sse, on_event, context);
        } else if (sse->data_len + sse->line_len >= SSE_EVENT_MAX_BYTES) {
            sse->is_too_long = true;
        } else if (!append(sse, bytes[i])) {
            return false;
        }
    }
    return true;
}

void sse_restart(struct sse *sse)
{
    memcpy(sse->next_id, sse->id, sizeof sse->id);
    sse->data_len = sse->line_len = 0;
    sse->is_too_long = false;
}

void sse_free(struct sse *sse)
{
    free(sse->text);
    *sse = (struct sse){0};
}
