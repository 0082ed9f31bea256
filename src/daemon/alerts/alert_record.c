// SPDX-License-Identifier: MIT
#include "alert_record.h"

#include "os/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

struct hash_text {
    char text[17];
};

static struct hash_text hash_text(uint64_t hash)
{
    struct hash_text text;
    snprintf(text.text, sizeof text.text, "%016" PRIx64, hash);
    return text;
}

void alert_record_set(struct alert_record *record, json_t *names)
{
    struct alert_set set = {0};
    json_t *since;
    const char *name;
    json_object_foreach(names, name, since)
    {
        alert_set_add(&set, name);
    }
    alert_record_free(record);
    *record = (struct alert_record){names, set.hash};
}

void alert_record_encode(json_t *file, uint64_t receiver, const struct alert_record *record,
                         const struct alert_delivery *last)
{
    const struct hash_text hash = hash_text(last->set.hash);
    json_int_t time_ms = clock_realtime_ms() - (clock_boottime_ns() - last->time_ns) / NS_PER_MS;
    json_t *entry =
        json_pack("{ss? sI sb sI sO*}", "hash", last->is_known ? hash.text : NULL, "count",
                  (json_int_t)last->set.count, "stations", last->set.has_stations, "time_ms",
                  time_ms, "names", record->reported);
    json_object_set_new(file, hash_text(receiver).text, entry);
}

bool alert_record_decode(const json_t *file, uint64_t receiver, struct alert_record *record,
                         struct alert_delivery *last)
{
    json_t *entry = json_object_get(file, hash_text(receiver).text);
    json_int_t count, time_ms;
    int has_stations;
    if (json_unpack(entry, "{sI sb sI}", "count", &count, "stations", &has_stations, "time_ms",
                    &time_ms) != 0) {
        return false;
    }
    // A clock that was wrong delays the next message by one interval at most.
    const int64_t now_ms = clock_realtime_ms();
    time_ms = MAX(MIN(time_ms, now_ms), now_ms - ALERT_AGE_MAX_NS / NS_PER_MS);
    *last =
        (struct alert_delivery){.set = {.count = (uint32_t)count, .has_stations = has_stations},
                                .time_ns = clock_boottime_ns() - (now_ms - time_ms) * NS_PER_MS};
    const char *hash = json_string_value(json_object_get(entry, "hash"));
    if (hash != NULL) {
        last->is_known = true;
        last->set.hash = strtoull(hash, NULL, 16);
    }
    alert_record_set(record, json_incref(json_object_get(entry, "names")));
    return true;
}

void alert_record_free(struct alert_record *record)
{
    json_decref(record->reported);
}
