// SPDX-License-Identifier: MIT
#include "mute_file.h"

#include "base/util/time_units.h"
#include "daemon/base/log.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

enum { RECORD_FORMAT = 1, PAUSE_S = 1, RETRY_S = 60, RENEW_S = 60 };

// --- Reading -------------------------------------------------------------------------------------

static bool is_time(json_int_t ms)
{
    return ms >= 0 && ms <= REGISTER_TIME_MAX_MS;
}

// Returns false if some part is invalid.
static bool restore(struct mute_table *table, json_t *item, int64_t written_ms)
{
    json_int_t stamp_ms, until_ms, origin;
    int has_ended, is_estimated;
    json_t *names;
    if (json_unpack(item, "{s:I, s:I, s:I, s:b, s:b, s:o}", "stamp_ms", &stamp_ms, "origin",
                    &origin, "until_ms", &until_ms, "ended", &has_ended, "estimated", &is_estimated,
                    "names", &names) != 0) {
        return false;
    }
    if (stamp_ms == 0 || !is_time(stamp_ms) || !is_time(until_ms)) {
        return false;
    }
    const struct mute mute = {.stamp_ms = stamp_ms,
                              .until_ms = until_ms,
                              .origin = (uint32_t)origin,
                              .has_ended = has_ended != 0,
                              .is_estimated = is_estimated != 0};
    bool is_valid = json_is_array(names);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *text = json_array_get(names, i);
        char name[REGISTER_NAME_BYTES];
        if (register_parse_name(json_string_value(text), json_string_length(text), name)) {
            mute_table_restore(table, name, mute, written_ms);
        } else {
            is_valid = false;
        }
    }
    return is_valid;
}

static bool restore_all(struct mute_table *table, json_t *record)
{
    json_int_t written_ms;
    json_t *items;
    if (json_unpack(record, "{s:I, s:o}", "written_ms", &written_ms, "mutes", &items) != 0 ||
        !is_time(written_ms)) {
        return false;
    }
    bool is_valid = json_is_array(items);
    for (size_t i = 0; i < json_array_size(items); i++) {
        is_valid &= restore(table, json_array_get(items, i), written_ms);
    }
    return is_valid;
}

void mute_file_open(struct mute_file *file, const struct agent_group *group,
                    struct mute_table *table, bool *has_memory)
{
    json_t *record = stored_record_open(&file->record, group, "mutes", RECORD_FORMAT, has_memory);
    if (record != NULL && !restore_all(table, record)) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: some stored mutes are damaged -> ignoring them (see `actorctl mute`)",
                   group->settings->name);
    }
    json_decref(record);
    file->version = table->version;
    // Rule MU3: a later time in the file exposes a clock that starts at the same time at each boot.
    if (table->due_ms != 0 && table->in_force > 0) {
        file->renew_ns = table->now.ns + RENEW_S * NS_PER_S;
    }
}

// --- Writing -------------------------------------------------------------------------------------

// A name is valid UTF-8 without control characters.
static void print_name(FILE *out, const char *name)
{
    putc_unlocked('"', out);
    for (; *name != '\0'; name++) {
        if (*name == '"' || *name == '\\') {
            putc_unlocked('\\', out);
        }
        putc_unlocked(*name, out);
    }
    putc_unlocked('"', out);
}

static void print_mute(FILE *out, const struct mute *mute)
{
    fprintf(out,
            "{\"stamp_ms\":%" PRId64 ",\"origin\":%" PRIu32 ",\"until_ms\":%" PRId64
            ",\"ended\":%s,\"estimated\":%s,\"names\":[",
            mute->stamp_ms, mute->origin, mute->until_ms, mute->has_ended ? "true" : "false",
            mute->is_estimated ? "true" : "false");
}

// Returns NULL if out of memory. Jansson would stall the loop with the objects of a large fleet.
static char *encode(const struct mute_table *table)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL) {
        return NULL;
    }
    const struct mute_entry *entry, *last = NULL;
    uint32_t position = 0;
    fprintf(out, "{\"written_ms\":%" PRId64 ",\"mutes\":[", table->now.ms);
    for (; (entry = mute_table_next(table, &position)) != NULL; last = entry) {
        if (last != NULL && mute_equals(&last->mute, &entry->mute)) {
            putc_unlocked(',', out);
        } else {
            fputs(last != NULL ? "]}," : "", out);
            print_mute(out, &entry->mute);
        }
        print_name(out, entry->name);
    }
    fputs(last != NULL ? "]}]}" : "]}", out);
    const bool has_failed = ferror(out) != 0;
    if (fclose(out) != 0 || has_failed) {
        free(text);
        return NULL;
    }
    return text;
}

int64_t mute_file_update(struct mute_file *file, const struct mute_table *table)
{
    const enum stored_record_state state = stored_record_state(&file->record);
    const bool is_renewed = file->renew_ns != 0 && table->now.ns >= file->renew_ns;
    const bool has_changed = file->version != table->version || is_renewed;
    if (state == STORED_RECORD_NO_DIRECTORY || (!has_changed && state != STORED_RECORD_FAILED)) {
        return REGISTER_NEVER;
    }
    const int64_t due_ns = file->written_ns + (has_changed ? PAUSE_S : RETRY_S) * NS_PER_S;
    if (file->written_ns != 0 && table->now.ns < due_ns) {
        return due_ns;
    }
    char *text = encode(table);
    stored_record_write_text(&file->record, text);
    free(text);
    file->version = table->version;
    file->written_ns = table->now.ns;
    if (is_renewed) {
        file->renew_ns = 0;
    }
    return REGISTER_NEVER;
}
