// SPDX-License-Identifier: MIT
#include "tag_counts.h"

#include "base/os/clock.h"

#include <jansson.h>

// A tag with more values, such as a serial number, groups nothing.
enum { KEYS_MAX = 16, VALUES_MAX = 500 };
enum { TOTAL, MISSING, LATEST_MS, EARLIER, EXCUSED }; // the numbers of a value

static json_int_t get(const json_t *numbers, size_t which)
{
    return json_integer_value(json_array_get(numbers, which));
}

static void set(const json_t *numbers, size_t which, json_int_t number)
{
    json_integer_set(json_array_get(numbers, which), number);
}

// Returns NULL beyond the limits.
static json_t *numbers_of(json_t *counts, const char *key, const char *value)
{
    if (json_object_get(counts, key) == NULL && json_object_size(counts) < KEYS_MAX) {
        json_object_set_new(counts, key, json_object());
    }
    json_t *values = json_object_get(counts, key);
    if (values == NULL || json_object_size(values) > VALUES_MAX) {
        return NULL;
    }
    if (json_object_get(values, value) == NULL) {
        json_object_set_new(values, value, json_pack("[iiiii]", 0, 0, 0, 0, 0));
    }
    return json_object_get(values, value);
}

void tag_counts_add(json_t *counts, const struct name_view *view, json_t *tags)
{
    const char *key;
    const json_t *value;
    if (name_has_ended(view)) {
        return;
    }
    json_object_foreach(tags, key, value)
    {
        const json_t *numbers = numbers_of(counts, key, json_string_value(value));
        set(numbers, TOTAL, get(numbers, TOTAL) + 1);
        set(numbers, EXCUSED, get(numbers, EXCUSED) + view->is_excused);
        if (view->is_missing) {
            set(numbers, MISSING, get(numbers, MISSING) + 1);
        }
        if (view->is_missing && view->since_ms >= get(numbers, LATEST_MS)) {
            set(numbers, LATEST_MS, view->since_ms);
            set(numbers, EARLIER, view->has_left_earlier);
        }
    }
}

json_t *tag_counts_json(json_t *counts)
{
    json_t *list = json_array(), *values;
    const json_t *numbers;
    const char *key, *value;
    json_object_foreach(counts, key, values)
    {
        if (json_object_size(values) > VALUES_MAX) {
            continue;
        }
        json_object_foreach(values, value, numbers)
        {
            json_t *row = json_pack("{s:s, s:s, s:I, s:I}", "key", key, "value", value, "total",
                                    get(numbers, TOTAL), "missing", get(numbers, MISSING));
            if (get(numbers, MISSING) > 0) {
                json_object_set_new(row, "since",
                                    json_string(utc_text(get(numbers, LATEST_MS)).text));
            }
            if (get(numbers, EARLIER) != 0) {
                json_object_set_new(row, "earlier", json_true());
            }
            if (get(numbers, EXCUSED) > 0) {
                json_object_set_new(row, "muted", json_integer(get(numbers, EXCUSED)));
            }
            json_array_append_new(list, row);
        }
    }
    return list;
}
