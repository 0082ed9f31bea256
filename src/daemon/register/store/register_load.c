// SPDX-License-Identifier: MIT
// Restores a register from its snapshot and the journal. A row replaces only an older one, so it
// does no harm to read a line that the snapshot already covers.
#include "register_store.h"

#include "base/os/atomic_file.h"
#include "base/util/time_units.h"
#include "daemon/agent/stored_record.h"
#include "daemon/base/log.h"
#include "daemon/journal/segments.h"
#include "presence/row_absences.h"
#include "register_text.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

struct loader {
    struct register_store *store;
    struct segments *segments;
    struct register_time now;
    bool has_gap; // lines of the journal are missing or damaged
};

// Returns false if the text is no row.
static bool restore_row(const struct loader *loader, const char *text, size_t len)
{
    struct register_store *store = loader->store;
    struct parsed_row parsed;
    if (!register_parse_row(text, len, &parsed)) {
        return false;
    }
    struct register_entry *entry =
        register_restore(store->names, parsed.name, &parsed.row, loader->now);
    if (entry != NULL) {
        register_store_set_details(store, entry, parsed.details);
        if (store->source == JOURNAL_STATIONS) {
            shared_timeout_restore_station(entry, &parsed.timeout, store->was_orderly, loader->now);
        } else {
            shared_timeout_restore_member(entry, &parsed.timeout, store->was_orderly, loader->now);
        }
    }
    return true;
}

// --- The journal ---------------------------------------------------------------------------------

static bool restore_removal(const struct register_store *store, struct journal_text line)
{
    struct journal_change removal;
    if (!journal_parse_change(line, &removal)) {
        return false;
    }
    if (removal.is_station != (store->source == JOURNAL_STATIONS)) {
        return true;
    }
    struct register_entry *entry = register_find(store->names, removal.name);
    if (entry != NULL && (uint64_t)entry->row.serial <= removal.id) {
        register_remove(store->names, entry);
    }
    return true;
}

static void replay_line(void *context, struct journal_text line)
{
    struct loader *loader = context;
    const enum journal_type type = journal_line_type(line);
    struct journal_text row;
    bool is_valid = type != JOURNAL_UNREADABLE;
    if (type == JOURNAL_REMOVAL) {
        is_valid = restore_removal(loader->store, line);
    } else if (journal_parse_row(line, loader->store->source, &row)) {
        is_valid = restore_row(loader, row.bytes, row.len);
    }
    if (!is_valid) {
        loader->has_gap = true;
    }
}

static void look_for_start(void *context, struct journal_text line)
{
    struct register_store *store = context;
    struct journal_hearing hearing;
    bool is_start = journal_parse_hearing(line, &hearing) && hearing.is_start;
    if (is_start || journal_line_type(line) == JOURNAL_UNREADABLE) {
        store->was_orderly = false;
    }
}

// --- The snapshot --------------------------------------------------------------------------------

// These return NULL, or what is wrong with the file.
static const char *read_header(const struct loader *loader, const char *line)
{
    struct register_store *store = loader->store;
    const struct segments_extent extent = segments_extent(loader->segments);
    json_int_t format = 0, serial = 0, position = (json_int_t)extent.first; // 0.6.0 wrote none
    int has_stopped = 0;
    json_t *header = json_loads(line, 0, NULL);
    json_unpack(header, "{sI s?I s?I s?b}", "format", &format, "serial", &serial, "position",
                &position, "stopped", &has_stopped);
    json_decref(header);
    if (format > SNAPSHOT_FORMAT) {
        return "a later release has written it";
    }
    bool is_position = position >= JOURNAL_ORIGIN && (uint64_t)position <= JOURNAL_POSITION_MAX;
    if (format < 1 || !register_is_serial(serial) || !is_position) {
        return "its first line is damaged";
    }
    store->names->first_serial = MAX(store->names->first_serial, serial);
    store->snapshot.position = (uint64_t)position;
    store->was_orderly = has_stopped && store->snapshot.obsolete_path == NULL;
    if (store->was_orderly) {
        segments_scan(loader->segments, (uint64_t)position, extent.end, look_for_start, store);
    }
    return NULL;
}

static const char *read_rows(const struct loader *loader, FILE *file)
{
    char line[ROW_MAX_BYTES + 1];
    for (bool is_first = true; fgets(line, sizeof line, file) != NULL; is_first = false) {
        loader->store->snapshot.len += strlen(line);
        if (is_first) {
            const char *error = read_header(loader, line);
            if (error != NULL) {
                return error;
            }
        } else if (strcmp(line, SNAPSHOT_END) == 0) {
            return NULL;
        } else if (!restore_row(loader, line, strlen(line))) {
            return "a line is damaged";
        }
    }
    return ferror(file) ? strerror(errno) : "its end is missing";
}

static FILE *open_without_blocking(const char *path)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (file == NULL && fd >= 0) {
        close(fd);
    }
    return file;
}

// Reads and frees `pending` unless that is NULL. Returns false if the file exists and cannot be
// read.
static bool load_file(const struct loader *loader, const char *path, char *pending)
{
    FILE *file =
        pending != NULL ? fmemopen(pending, strlen(pending), "r") : open_without_blocking(path);
    const char *error = NULL;
    if (file != NULL) {
        error = read_rows(loader, file);
        fclose(file);
    } else if (errno != ENOENT) {
        error = strerror(errno);
    }
    free(pending);
    if (error != NULL) {
        stored_record_set_aside(path, error);
    }
    return error == NULL;
}

static bool load_snapshot(const struct loader *loader, const char *path)
{
    struct register_store *store = loader->store;
    // When a group is rejoined, its last write may not have reached the file.
    bool is_read = load_file(loader, path, atomic_file_pending(store->snapshot.file));
    if (store->snapshot.obsolete_path != NULL) {
        is_read &= load_file(loader, store->snapshot.obsolete_path, NULL);
    }
    if (is_read) {
        return true;
    }
    FOR_ENTRIES (entry, store->names) {
        register_remove(store->names, entry);
    }
    store->names->first_serial = 0;
    store->snapshot.position = JOURNAL_ORIGIN;
    store->was_orderly = false;
    return false;
}

// Returns false if out of memory.
static bool find_files(struct snapshot *snapshot, const char *path)
{
    char recent_path[PATH_MAX + sizeof "-recent"];
    snprintf(recent_path, sizeof recent_path, "%s-recent", path);
    if (access(recent_path, F_OK) == 0) {
        snapshot->is_pending = true;
        snapshot->obsolete_path = strdup(recent_path);
        if (snapshot->obsolete_path == NULL) {
            return false;
        }
    }
    snapshot->file = atomic_file_new(path, log_file_outcome);
    return snapshot->file != NULL;
}

bool register_store_load(struct register_store *store, struct journal *journal,
                         enum journal_source source, const char *path, struct register_time now)
{
    struct loader loader = {.store = store, .segments = journal_segments(journal), .now = now};
    struct snapshot *snapshot = &store->snapshot;
    store->source = source;
    snapshot->position = JOURNAL_ORIGIN;
    if (path != NULL) {
        if (!find_files(snapshot, path)) {
            return false;
        }
        bool is_read = load_snapshot(&loader, path);
        segments_scan(loader.segments, snapshot->position, journal_end(journal), replay_line,
                      &loader);
        store->is_intact = is_read && !loader.has_gap;
    }
    if (path != NULL && !store->is_intact) {
        snapshot->is_pending = true;
        log_printf(ACTOR_LOG_WARNING,
                   "%s or its journal is incomplete -> going on with what can be read, so some "
                   "events may be published again (check the disk)",
                   path);
    }
    FOR_ENTRIES (entry, store->names) {
        struct store_slot *slot = &store->slots[entry - store->names->entries];
        slot->mark = flush_mark(entry);
        for (int i = 0; i < ROW_ABSENCES; i++) {
            slot->absences[i] = absence_hash(&entry->row.absences[i]);
        }
    }
    // Repeated crashes must not renew a dead name's graces, which only a snapshot stores.
    bool has_crashed = !store->was_orderly && store->names->used > 0;
    snapshot->renewal_ns =
        now.ns + (has_crashed ? SNAPSHOT_AFTER_CRASH_S : SNAPSHOT_PERIOD_S) * NS_PER_S;
    store->searched_version = store->names->version;
    store->journal = journal;
    return journal_skip_to(journal, snapshot->position);
}
