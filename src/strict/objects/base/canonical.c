// SPDX-License-Identifier: MIT
#include "canonical.h"

#include <cbor.h>
#include <string.h>

// --- Validation --------------------------------------------------------------------------------

static bool take_item(struct span *from, int depth);

static bool take_pairs(struct span *from, uint64_t count, int depth)
{
    struct span last = {0};
    for (uint64_t i = 0; i < count; i++) {
        struct span key = {from->at, 0};
        if (!take_item(from, depth)) {
            return false;
        }
        key.len = (size_t)(from->at - key.at);
        if ((i > 0 && span_compare(last, key) >= 0) || !take_item(from, depth)) {
            return false;
        }
        last = key;
    }
    return true;
}

static bool take_item(struct span *from, int depth)
{
    struct item item;
    if (!item_read(from, &item) || !item.is_shortest) {
        return false;
    }
    if (item.type != ITEM_ARRAY && item.type != ITEM_MAP) {
        return true;
    }
    if (depth == CANONICAL_DEPTH_MAX) {
        return false;
    }
    if (item.type == ITEM_MAP) {
        return take_pairs(from, item.number, depth + 1);
    }
    for (uint64_t left = item.number; left > 0; left--) {
        if (!take_item(from, depth + 1)) {
            return false;
        }
    }
    return true;
}

bool canonical_take(struct span *from, struct span *value)
{
    *value = *from;
    bool taken = take_item(from, 0);
    value->len = (size_t)(from->at - value->at);
    return taken;
}

struct span canonical_next(struct span *from)
{
    struct span value = *from;
    struct item item;
    for (uint64_t left = 1; left > 0 && item_read(from, &item); left--) {
        left += item.type == ITEM_ARRAY ? item.number : item.type == ITEM_MAP ? 2 * item.number : 0;
    }
    value.len = (size_t)(from->at - value.at);
    return value;
}

// --- Sorting map keys --------------------------------------------------------------------------

static void skip_pairs(struct span *from, uint64_t count)
{
    for (; count > 0 && from->len > 0; count--) {
        canonical_next(from);
        canonical_next(from);
    }
}

// Returns whether the keys of an encoded CBOR map are strictly ascending, which also excludes
// duplicates.
static bool is_ascending(struct span pairs)
{
    struct span last = {0};
    while (pairs.len > 0) {
        struct span key = canonical_next(&pairs);
        canonical_next(&pairs);
        if (last.at != NULL && span_compare(last, key) >= 0) {
            return false;
        }
        last = key;
    }
    return true;
}

// One step of merging two sorted sequences of key-value pairs: copies the first pair of `a` or of
// `b`, whichever has the lower key, to `to`. Returns the end of the output.
static uint8_t *merge_pair(struct span *a, struct span *b, uint8_t *to)
{
    struct span first = *a, second = *b;
    bool is_first = b->len == 0 || (a->len > 0 && span_compare(canonical_next(&first),
                                                               canonical_next(&second)) <= 0);
    struct span *from = is_first ? a : b;
    const uint8_t *start = from->at;
    skip_pairs(from, 1);
    memcpy(to, start, (size_t)(from->at - start));
    return to + (from->at - start);
}

// One pass of a merge sort of key-value pairs: merges neighbouring sorted runs of `width` pairs.
static void merge_runs(struct span from, uint8_t *to, uint64_t width)
{
    while (from.len > 0) {
        struct span a = from, b;
        skip_pairs(&from, width);
        a.len = (size_t)(from.at - a.at);
        b = from;
        skip_pairs(&from, width);
        b.len = (size_t)(from.at - b.at);
        while (a.len + b.len > 0) {
            to = merge_pair(&a, &b, to);
        }
    }
}

// Sorts the encoded pairs of a CBOR map by key. Not inlined, so that the 64 KiB buffer is not part
// of every stack frame of the recursive encoder.
__attribute__((noinline)) static bool sort_pairs(uint8_t *pairs, size_t len, uint64_t count)
{
    uint8_t merged[64 * 1024];
    if (is_ascending((struct span){pairs, len})) {
        return true;
    }
    if (len > sizeof merged) {
        return false;
    }
    for (uint64_t width = 1; width < count; width *= 2) {
        merge_runs((struct span){pairs, len}, merged, width);
        memcpy(pairs, merged, len);
    }
    return is_ascending((struct span){pairs, len});
}

// --- Canonical encoding ------------------------------------------------------------------------

// Encodes an item without its string contents or nested items. Returns the length, or 0 if
// `capacity` is too small.
static size_t write_head(const struct item *item, uint8_t *to, size_t capacity)
{
    uint8_t real[FLOAT_BYTES_MAX];
    size_t len;
    switch (item->type) {
    case ITEM_NULL:
        return cbor_encode_null(to, capacity);
    case ITEM_BOOL:
        return cbor_encode_bool(item->number != 0, to, capacity);
    case ITEM_NUMBER:
        return item->is_negative ? cbor_encode_negint(item->number, to, capacity)
                                 : cbor_encode_uint(item->number, to, capacity);
    case ITEM_FLOAT:
        len = float_write(real, item->real);
        return len > capacity ? 0 : (memcpy(to, real, len), len);
    case ITEM_TEXT:
        return cbor_encode_string_start(item->content.len, to, capacity);
    case ITEM_BYTES:
        return cbor_encode_bytestring_start(item->content.len, to, capacity);
    case ITEM_ARRAY:
        return cbor_encode_array_start((size_t)item->number, to, capacity);
    case ITEM_MAP:
        return cbor_encode_map_start((size_t)item->number, to, capacity);
    case ITEM_UNSUPPORTED:
        break;
    }
    return 0;
}

static uint8_t *write_item(struct span *from, uint8_t *to, const uint8_t *end, int depth);

static uint8_t *write_items(struct span *from, uint64_t count, uint8_t *to, const uint8_t *end,
                            int depth)
{
    for (; count > 0 && to != NULL; count--) {
        to = write_item(from, to, end, depth);
    }
    return to;
}

static uint8_t *write_content(struct span content, uint8_t *to, const uint8_t *end)
{
    if (content.len > (size_t)(end - to)) {
        return NULL;
    }
    if (content.len > 0) {
        memcpy(to, content.at, content.len);
    }
    return to + content.len;
}

static uint8_t *write_item(struct span *from, uint8_t *to, const uint8_t *end, int depth)
{
    struct item item;
    size_t len = item_read(from, &item) ? write_head(&item, to, (size_t)(end - to)) : 0;
    if (len == 0) {
        return NULL;
    }
    uint8_t *inside = to + len;
    if (item.type == ITEM_TEXT || item.type == ITEM_BYTES) {
        return write_content(item.content, inside, end);
    }
    if (item.type != ITEM_ARRAY && item.type != ITEM_MAP) {
        return inside;
    }
    // Reject nesting that is too deep, and an element count that exceeds the remaining input bytes:
    // each element takes at least one byte.
    if (depth == CANONICAL_DEPTH_MAX || item.number > from->len) {
        return NULL;
    }
    bool is_map = item.type == ITEM_MAP;
    to = write_items(from, item.number << is_map, inside, end, depth + 1);
    bool is_written =
        to != NULL && (!is_map || sort_pairs(inside, (size_t)(to - inside), item.number));
    return is_written ? to : NULL;
}

uint8_t *canonical_write(struct span *from, uint8_t *to, const uint8_t *end)
{
    return write_item(from, to, end, 0);
}

// --- Value ordering ----------------------------------------------------------------------------

static double real_of(const struct item *item)
{
    return item->type == ITEM_FLOAT ? item->real
           : item->is_negative      ? -1.0 - (double)item->number
                                    : (double)item->number;
}

// If an integer and a float are equal as doubles, the integer sorts first. This keeps the order
// total even for integers that a double cannot represent.
static int compare_numbers(const struct item *a, const struct item *b)
{
    double first = real_of(a), second = real_of(b);
    if (first < second || first > second) {
        return first < second ? -1 : 1;
    }
    if (a->type != b->type || a->type == ITEM_FLOAT) {
        return (int)a->type - (int)b->type;
    }
    int order = (a->number > b->number) - (a->number < b->number);
    return a->is_negative ? -order : order;
}

static enum item_kind rank(enum item_kind type)
{
    return type == ITEM_FLOAT ? ITEM_NUMBER : type;
}

// Fast path for comparing two CBOR values without decoding them. Returns true for the most common
// cases: two non-negative integers, or two short text strings. The caller can then skip *head
// header bytes of each value and use memcmp().
static bool are_simple(struct span a, struct span b, size_t *head)
{
    uint8_t first = a.len > 0 ? a.at[0] : 0xff, second = b.len > 0 ? b.at[0] : 0xff;
    bool are_texts = first >= 0x60 && first < 0x78 && second >= 0x60 && second < 0x78;
    *head = are_texts;
    return are_texts || (first < 0x20 && second < 0x20);
}

int canonical_compare(struct span a, struct span b)
{
    size_t head;
    if (are_simple(a, b, &head)) {
        return span_compare((struct span){a.at + head, a.len - head},
                            (struct span){b.at + head, b.len - head});
    }
    struct span first = a, second = b;
    struct item one, other;
    int order = 0;
    if (!item_read(&first, &one) || !item_read(&second, &other)) {
        return span_compare(a, b); // unreachable: stored values were validated
    }
    if (rank(one.type) != rank(other.type)) {
        return (int)one.type - (int)other.type;
    }
    if (rank(one.type) == ITEM_NUMBER) {
        order = compare_numbers(&one, &other);
    } else if (one.type == ITEM_TEXT || one.type == ITEM_BYTES) {
        order = span_compare(one.content, other.content);
    }
    return order != 0 ? order : span_compare(a, b);
}
