// SPDX-License-Identifier: MIT
#include "wait_field.h"

#include "base/util/time_units.h"

#include <jansson.h>

enum { WAIT_MAX_S = 604800 };

// The most frequent value is stated only once, so that the labels keep their room on Serf.
static int64_t usual_ms(const struct group_wait *waits, int count)
{
    int usual = 0, most = 0;
    for (int i = 0; i < count; i++) {
        int equals = 0;
        for (int j = i; j < count; j++) {
            equals += waits[j].wait_ms == waits[i].wait_ms;
        }
        if (equals > most) {
            usual = i;
            most = equals;
        }
    }
    return waits[usual].wait_ms;
}

static json_t *seconds_of(int64_t wait_ms)
{
    if (wait_ms % MS_PER_S == 0) {
        return json_integer(wait_ms / MS_PER_S);
    }
    return json_real((double)wait_ms / MS_PER_S);
}

char *wait_field_write(const struct group_wait *waits, int count)
{
    if (count == 0) {
        return NULL;
    }

    const int64_t wait_ms = usual_ms(waits, count);
    json_t *field = seconds_of(wait_ms), *others = json_object();
    for (int i = 0; i < count; i++) {
        if (waits[i].wait_ms != wait_ms) {
            json_object_set_new(others, waits[i].group, seconds_of(waits[i].wait_ms));
        }
    }
    if (json_object_size(others) > 0) {
        field = json_pack("[o, O]", field, others);
    }

    char *text = json_dumps(field, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(field);
    json_decref(others);
    return text;
}

int64_t wait_field_read_ms(const json_t *about, const char *group)
{
    const json_t *value = json_object_get(about, "wait");
    if (json_is_array(value)) {
        const json_t *own = json_object_get(json_array_get(value, 1), group);
        value = own != NULL ? own : json_array_get(value, 0);
    }

    const double seconds = json_number_value(value);
    if (!json_is_number(value) || seconds < 0 || seconds > WAIT_MAX_S) {
        return -1;
    }
    return (int64_t)(seconds * MS_PER_S * 2 + 1) / 2; // rounded to the nearest
}
