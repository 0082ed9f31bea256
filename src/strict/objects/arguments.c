// SPDX-License-Identifier: MIT
#include "arguments.h"

#include "strict/objects/base/canonical.h"

#include <string.h>

// Bounds of the "ttl" (time to live) option, in seconds. A lock's maximum is one hour, so that a
// lock whose holder has died is soon free again. A dict entry's maximum is 30 days: every change of
// leader restarts the TTL timers, so a longer TTL might never run out.
enum { TTL_MIN_S = 1, LOCK_TTL_MAX_S = 3600, ENTRY_TTL_MAX_S = 30 * 24 * 3600 };

// --- Options -----------------------------------------------------------------------------------

// Rounds seconds to milliseconds using only integer arithmetic, so that every platform gets the
// same result. `seconds` must be at least 1.
static uint32_t milliseconds(double seconds)
{
    uint64_t bits;
    memcpy(&bits, &seconds, sizeof bits);
    unsigned shift = 52 - (unsigned)((bits >> 52) - 1023);
    uint64_t fraction = (bits & ((UINT64_C(1) << 52) - 1)) | UINT64_C(1) << 52;
    return (uint32_t)((fraction * 1000 + (UINT64_C(1) << (shift - 1))) >> shift);
}

static bool read_ttl(const struct item *item, double longest, struct call_options *options)
{
    double seconds = item->type == ITEM_FLOAT ? item->real : (double)item->number;
    if ((item->type != ITEM_FLOAT && item->type != ITEM_NUMBER) || item->is_negative ||
        !(seconds >= (double)TTL_MIN_S && seconds <= longest)) {
        return false;
    }
    options->ttl_ms = milliseconds(seconds);
    return true;
}

static bool read_option(enum objects_argument type, struct span name, const struct item *item,
                        struct call_options *options)
{
    bool is_true = item->type == ITEM_BOOL && item->number == 1;
    if (type != OBJECTS_TAKE_WAIT && span_is(name, "ttl")) {
        return read_ttl(item, type == OBJECTS_TAKE_LOCK ? LOCK_TTL_MAX_S : ENTRY_TTL_MAX_S,
                        options);
    }
    if (type == OBJECTS_ENTRY && span_is(name, "session")) {
        options->is_for_session = is_true;
    } else if (type != OBJECTS_ENTRY && span_is(name, "wait")) {
        options->waits = is_true;
    } else {
        return false;
    }
    return item->type == ITEM_BOOL;
}

static bool read_options(enum objects_argument type, struct span pairs, uint64_t count,
                         struct call_options *options)
{
    struct item name, item;
    *options = (struct call_options){0};
    for (; count > 0; count--) {
        if (!item_read(&pairs, &name) || name.type != ITEM_TEXT || !item_read(&pairs, &item) ||
            !read_option(type, name.content, &item, options)) {
            return false;
        }
    }
    return true;
}

// --- Arguments ---------------------------------------------------------------------------------

static bool is_key(const struct item *item)
{
    return item->type == ITEM_TEXT && text_is_name(item->content);
}

static bool has_keys(struct span pairs, uint64_t count)
{
    struct item key;
    for (; count > 0; count--) {
        if (!item_read(&pairs, &key) || !is_key(&key)) {
            return false;
        }
        canonical_next(&pairs);
    }
    return true;
}

// Reads an integer argument. Only integers that fit in int64_t are accepted.
static bool read_number(const struct item *item, struct argument *argument)
{
    if (item->type != ITEM_NUMBER || item->number > INT64_MAX) {
        return false;
    }
    argument->number = item->is_negative ? -1 - (int64_t)item->number : (int64_t)item->number;
    return true;
}

// Checks an argument against `type`. `item` is the decoded header, and `inside` holds the nested
// items of an array or map.
static bool read_type(enum objects_argument type, const struct item *item, struct span inside,
                      struct argument *argument)
{
    switch (type) {
    case OBJECTS_NUMBER:
    case OBJECTS_PRIORITY:
    case OBJECTS_POSITION:
        return read_number(item, argument);
    case OBJECTS_FROM:
    case OBJECTS_COUNT:
        return read_number(item, argument) && argument->number >= 0;
    case OBJECTS_VALUE:
    case OBJECTS_OLD:
        return true;
    case OBJECTS_KEY:
        argument->content = item->content;
        return is_key(item);
    case OBJECTS_BOOL:
        argument->number = (int64_t)item->number;
        return item->type == ITEM_BOOL;
    case OBJECTS_LIST:
        argument->number = (int64_t)item->number;
        argument->content = inside;
        return item->type == ITEM_ARRAY;
    case OBJECTS_MAP:
        argument->number = (int64_t)item->number;
        argument->content = inside;
        return item->type == ITEM_MAP && has_keys(inside, item->number);
    case OBJECTS_ENTRY:
    case OBJECTS_TAKE_WAIT:
    case OBJECTS_TAKE_LOCK:
        return item->type == ITEM_MAP &&
               read_options(type, inside, item->number, &argument->options);
    }
    return false;
}

static bool read_argument(enum objects_argument type, struct span *items, struct argument *argument)
{
    struct item item;
    if (!canonical_take(items, &argument->item)) {
        return false;
    }
    struct span inside = argument->item;
    return item_read(&inside, &item) && read_type(type, &item, inside, argument);
}

bool arguments_parse(const struct objects_operation *operation, struct span items, uint64_t given,
                     struct call *call)
{
    if (given < operation->least || (given > operation->count && !operation->is_variadic) ||
        given > UINT32_MAX) {
        return false;
    }
    call->count = (uint32_t)given;
    call->rest_count = 0;
    for (uint32_t i = 0; i < call->count; i++) {
        uint32_t last = operation->count - 1U, position = i < last ? i : last;
        if (i == last) {
            call->rest = items;
            call->rest_count = call->count - last;
        }
        if (!read_argument(operation->arguments[position], &items, &call->arguments[position])) {
            return false;
        }
    }
    call->rest.len -= call->rest_count > 0 ? items.len : 0;
    return items.len == 0;
}
