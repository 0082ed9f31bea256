// SPDX-License-Identifier: MIT
// Serializes and parses a member's record: its name and its hello (discovery announcement).
#include "peer_record.h"

#include <stdio.h>
#include <string.h>

size_t peer_record_write(char to[PEER_RECORD_MAX], const char *name, const struct hello *hello)
{
    snprintf(to, NODE_NAME_MAX, "%s", name);
    size_t len = strlen(to) + 1;
    return len + discovery_write_hello(hello, to + len, HELLO_MAX) + 1;
}

bool peer_record_read(struct peer_record *record, const char **bytes, size_t *len)
{
    size_t name_len = *len > 0 ? strnlen(*bytes, *len) : 0;
    if (name_len == 0 || name_len == *len || name_len >= NODE_NAME_MAX) {
        return false;
    }
    const char *text = *bytes + name_len + 1;
    size_t left = *len - name_len - 1, text_len = strnlen(text, left);
    if (text_len == left || !discovery_parse_hello(&record->hello, text, text_len)) {
        return false;
    }
    record->name = *bytes;
    *bytes = text + text_len + 1;
    *len = left - text_len - 1;
    return true;
}
