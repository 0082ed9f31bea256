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

// Returns the quote that ends a JSON string, or the opening quote itself if there is none.
static char *closing_quote(char *opening)
{
    for (char *at = opening + 1; *at != '\0'; at++) {
        if (*at == '"') {
            return at;
        }
        if (*at == '\\' && at[1] != '\0') {
            at++;
        }
    }
    return opening;
}

// Returns the last separator before a value of the outer object (`level` 1) or of an object or
// array within it (2): a comma, or the opening bracket. Returns NULL if there is none.
static char *find_last_separator(char *object, int level)
{
    char *separator = NULL;
    int depth = 0;
    for (char *at = object; *at != '\0'; at++) {
        if (*at == '"') {
            at = closing_quote(at);
        } else if (*at == '{' || *at == '[') {
            depth++;
        } else if (*at == '}' || *at == ']') {
            depth--;
        }

        if (depth == level && strchr(",{[", *at) != NULL) {
            separator = at;
        }
    }
    return separator;
}

enum tag_cut tag_room_cut(char *object)
{
    static const char labels[] = ",\"tags\":{\"";
    char *pair = find_last_separator(object, 1);
    if (pair == NULL || *pair != ',') {
        return TAG_CUT_NOTHING;
    }
    if (strncmp(pair, labels, strlen(labels)) != 0) {
        memcpy(pair, "}", 2);
        return TAG_CUT_PAIR;
    }

    char *label = find_last_separator(object, 2);
    if (*label != ',') {
        label++; // the only label follows the opening brace, which stays
    }
    memcpy(label, "}}", 3);
    return TAG_CUT_LABEL;
}
