// SPDX-License-Identifier: MIT
#include "name.h"

#include "base/util/hash.h"
#include "base/util/utf8.h"

#include <string.h>

struct name name_of(const char *text)
{
    return (struct name){text, strlen(text)};
}

extern inline bool name_is_none(struct name name);
extern inline bool name_equal(struct name a, struct name b);

int name_compare(struct name a, struct name b)
{
    size_t common = a.len < b.len ? a.len : b.len;
    int order = common > 0 ? memcmp(a.text, b.text, common) : 0;
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

uint64_t hash_mix(uint64_t bits)
{
    return murmur_mix(bits);
}

uint64_t name_hash(struct name name)
{
    return hash_mix(fnv1a(FNV1A_BASIS, name.text, name.len));
}

bool utf8_is_valid(const char *text, size_t len)
{
    size_t at = 0;
    while (at < len && (uint8_t)text[at] < 0x80) { // fast path for ASCII
        at++;
    }
    while (at < len) {
        size_t step = utf8_char_len((const uint8_t *)text + at, len - at);
        if (step == 0) {
            return false;
        }
        at += step;
    }
    return true;
}

// Control characters are U+0000 to U+001F and U+007F to U+009F. Brokers also reject them in topics.
static bool begins_control(const char *text, size_t len)
{
    uint8_t first = (uint8_t)text[0], second = len > 1 ? (uint8_t)text[1] : 0;
    return first < 0x20 || first == 0x7f || (first == 0xc2 && second < 0xa0);
}

bool text_is_plain(const char *text, size_t len)
{
    size_t plain = 0; // fast path: length of the printable ASCII prefix
    while (plain < len && text[plain] >= ' ' && text[plain] <= '~') {
        plain++;
    }
    for (size_t i = plain; i < len; i++) {
        if (begins_control(text + i, len - i)) {
            return false;
        }
    }
    return utf8_is_valid(text + plain, len - plain);
}

// Fast path: names made only of these characters, which cover host names, need no further checks.
static bool is_usual_in_name(char c)
{
    return (c >= '0' && c <= '~') || c == '-' || c == '.';
}

bool name_is_valid(struct name name)
{
    if (name.len == 0 || name.len > NAME_MAX_BYTES) {
        return false;
    }
    size_t usual = 0;
    while (usual < name.len && is_usual_in_name(name.text[usual])) {
        usual++;
    }
    for (size_t i = usual; i < name.len; i++) {
        if (name.text[i] == '/' || name.text[i] == '+' || name.text[i] == '#') {
            return false;
        }
    }
    return usual == name.len || text_is_plain(name.text, name.len);
}
