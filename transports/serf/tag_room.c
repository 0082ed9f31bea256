// SPDX-License-Identifier: MIT
#include "tag_room.h"

#include <string.h>

// Serf encodes the tags as one byte and a MessagePack map, in the old format that lacks `str 8`.
enum {
    TAGS_MAX_BYTES = 512,
    MAGIC_BYTES = 1,
    SHORT_MAP_MAX = 15,
    SHORT_TEXT_MAX = 31,
    SHORT_HEADER_BYTES = 1,
    LONG_HEADER_BYTES = 3,
};

static size_t encoded_len(size_t len)
{
    return len + (len <= SHORT_TEXT_MAX ? SHORT_HEADER_BYTES : LONG_HEADER_BYTES);
}

void tag_room_add(struct tag_room *room, size_t key_len, size_t text_len)
{
    room->count++;
    room->bytes += encoded_len(key_len) + encoded_len(text_len);
}

bool tag_room_fits(const struct tag_room *room, const char *key, const char *text)
{
    struct tag_room all = *room;
    tag_room_add(&all, strlen(key), strlen(text));
    size_t header_bytes = all.count <= SHORT_MAP_MAX ? SHORT_HEADER_BYTES : LONG_HEADER_BYTES;
    return MAGIC_BYTES + header_bytes + all.bytes <= TAGS_MAX_BYTES;
}

bool tag_room_cut_last_pair(char *object)
{
    char *comma = NULL;
    bool quoted = false;
    int depth = 0;
    for (char *at = object; *at != '\0'; at++) {
        if (quoted && *at == '\\' && at[1] != '\0') {
            at++;
        } else if (*at == '"') {
            quoted = !quoted;
        } else if (!quoted) {
            depth += (*at == '{' || *at == '[') - (*at == '}' || *at == ']');
            comma = *at == ',' && depth == 1 ? at : comma;
        }
    }
    if (comma != NULL) {
        memcpy(comma, "}", 2);
    }
    return comma != NULL;
}
