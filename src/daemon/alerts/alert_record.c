// SPDX-License-Identifier: MIT
#include "alert_record.h"

#include "base/os/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// A larger set is not stored, since each message would rewrite it. The rows then give the names.
enum { STORED_NAMES_MAX = 1000 };

struct hash_text {
    char text[17];
};

static struct hash_text hash_text(uint64_t hash)
{
    struct hash_text text;
    snprintf(text.text, sizeof text.text, "%016" PRIx64, hash);
    return text;
}

static json_int_t wall_ms(const struct alert_record *record, int64_t now_ms, int64_t time_ns)
{
    return now_ms - (record->times->now_ns - time_ns) / NS_PER_MS;
}

// A clock that was wrong delays the next message by one interval at most.
static int64_t steady_ns(const struct alert_record *record, int64_t now_ms, json_int_t time_ms)
{
    time_ms = MAX(MIN(time_ms, now_ms), now_ms - ALERT_AGE_MAX_NS / NS_PER_MS);
    return record->times->now_ns - (now_ms - time_ms) * NS_PER_MS;
}

// Returns NULL if the names are not to be stored.
static json_t *encode_names(const struct alert_record *record, enum alert_reported kind,
                            int64_t now_ms)
{
    const struct alert_names *names = record->names;
    if (record->knowledge->covered_ns != record->last->covered_ns) {
        return NULL;
    }
    json_t *reported = json_object();
    for (uint32_t i = 0; i < names->count; i++) {
        if (record->knowledge->reported[i] != kind) {
            continue;
        }
        if (json_object_size(reported) == STORED_NAMES_MAX) {
            json_decref(reported);
            return NULL;
        }
        const struct alert_name *name = &names->records[i];
        const struct alert_period *period =
            alert_reported_period(record->knowledge, name, record->times);
        const int64_t since_ns = period != NULL ? period->began_ns : record->last->covered_ns;
        json_object_set_new(reported, name->text, json_integer(wall_ms(record, now_ms, since_ns)));
    }
    return reported;
}

void alert_record_encode(json_t *file, const struct alert_record *record)
{
    const struct alert_delivery *last = record->last;
    const struct hash_text hash = hash_text(last->set.hash);
    const int64_t now_ms = clock_realtime_ms();
    json_t *entry = json_pack(
        "{ss? sI sb sI sI sb sI so* so*}", "hash", last->is_known ? hash.text : NULL, "count",
        (json_int_t)last->set.count, "stations", last->set.has_stations, "time_ms",
        wall_ms(record, now_ms, last->time_ns), "covered_ms",
        wall_ms(record, now_ms, last->covered_ns), "own", last->is_own, "unheard",
        (json_int_t)last->set.unheard, "names", encode_names(record, ALERT_LISTED, now_ms), "held",
        encode_names(record, ALERT_HELD, now_ms));
    json_object_set_new(file, hash_text(record->receiver).text, entry);
}

static void decode_names(json_t *reported, enum alert_reported kind,
                         const struct alert_record *record, int64_t now_ms)
{
    char valid[REGISTER_NAME_BYTES];
    const char *text;
    json_t *since;
    json_object_foreach(reported, text, since)
    {
        struct alert_name *name = NULL;
        if (register_parse_name(text, strlen(text), valid)) {
            name = alert_names_add(record->names, valid);
        }
        if (name == NULL) {
            continue; // the hash then differs, so a message follows
        }
        if (name->changed_ns == ALERT_LONG_AGO) {
            const int64_t since_ns = steady_ns(record, now_ms, json_integer_value(since));
            alert_name_note(name, record->times, ALERT_MISSING,
                            MIN(since_ns, record->last->covered_ns));
        }
        // The hold has outlasted the stored delivery, and only a mute in force prolongs it.
        if (kind == ALERT_HELD) {
            const int64_t ended_ns =
                record->last->covered_ns + 2 * alert_precision_ns(record->times);
            name->hold.ended_ns = MAX(name->hold.ended_ns, ended_ns);
        }
        record->knowledge->reported[name - record->names->records] = kind;
    }
}

void alert_record_decode(const json_t *file, const struct alert_record *record)
{
    json_t *entry = json_object_get(file, hash_text(record->receiver).text);
    json_int_t count, time_ms;
    int has_stations;
    if (json_unpack(entry, "{sI sb sI}", "count", &count, "stations", &has_stations, "time_ms",
                    &time_ms) != 0) {
        return;
    }
    const int64_t now_ms = clock_realtime_ms();
    const json_t *covered = json_object_get(entry, "covered_ms"); // format 1 lacks it
    const json_int_t covered_ms = json_is_integer(covered) ? json_integer_value(covered) : time_ms;
    struct alert_delivery *last = record->last;
    *last = (struct alert_delivery){.set = {.count = (uint32_t)count, .has_stations = has_stations},
                                    .time_ns = steady_ns(record, now_ms, time_ms),
                                    .covered_ns = steady_ns(record, now_ms, covered_ms)};
    // Formats 1 and 2 lack these, and `held`.
    last->is_own = json_is_true(json_object_get(entry, "own"));
    last->set.unheard = (uint32_t)json_integer_value(json_object_get(entry, "unheard"));
    const char *hash = json_string_value(json_object_get(entry, "hash"));
    if (hash != NULL) {
        last->is_known = true;
        last->set.hash = strtoull(hash, NULL, 16);
    }
    json_t *reported = json_object_get(entry, "names");
    record->knowledge->covered_ns = reported != NULL ? last->covered_ns : ALERT_LONG_AGO;
    decode_names(reported, ALERT_LISTED, record, now_ms);
    decode_names(json_object_get(entry, "held"), ALERT_HELD, record, now_ms);
}
