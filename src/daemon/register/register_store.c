// SPDX-License-Identifier: MIT
#include "register_store.h"

#include "daemon/agent/stored_record.h"
#include "daemon/base/atomic_file.h"
#include "daemon/base/log.h"
#include "register_text.h"
#include "util/time_units.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

enum {
    FORMAT = 1,
    RECENT_ROWS_MAX = 256,
    ROWS_PER_TURN = 2000,
    PAUSE_MS = 100,           // between two writes
    PAUSE_NS_PER_ROW = 50000, // in addition, after writing all rows
    RETRY_S = 10,
    DETAILS_BYTES_PER_NAME = 256, // on average
};

static const char end_line[] = "end\n"; // shows that a file is complete

// --- Memory --------------------------------------------------------------------------------------

bool register_store_init(struct register_store *store, struct name_register *names,
                         uint32_t capacity, const struct register_ops *ops, void *context)
{
    uint64_t seed = 0;
    void *memory = calloc(1, register_size(capacity));
    if (memory == NULL) {
        return false;
    }
    uv_random(NULL, NULL, &seed, sizeof seed, 0, NULL);
    register_init(names, memory, capacity, seed, ops, context);
    *store = (struct register_store){.names = names};
    return true;
}

bool register_store_set_details(struct register_store *store, struct register_entry *entry,
                                const char *details)
{
    const char *old = entry->details != NULL ? entry->details : "";
    size_t limit = REPORT_MAX_BYTES + (size_t)store->names->capacity * DETAILS_BYTES_PER_NAME;
    if (strcmp(old, details) == 0) {
        return true;
    }
    store->details_bytes -= strlen(old);
    free(entry->details);
    bool has_room = store->details_bytes + strlen(details) <= limit;
    entry->details = has_room && details[0] != '\0' ? strdup(details) : NULL;
    store->details_bytes += entry->details != NULL ? strlen(details) : 0;
    entry->version = ++store->names->version;
    return has_room;
}

void register_store_free(struct register_store *store)
{
    if (store->names == NULL) {
        return;
    }
    FOR_ENTRIES (entry, store->names) {
        free(entry->details);
    }
    if (store->draft != NULL) {
        fclose(store->draft);
        free(store->text);
    }
    free(store->names->entries);
    atomic_file_free(store->whole);
    atomic_file_free(store->recent);
}

// --- Reading -------------------------------------------------------------------------------------

// These return NULL, or what is wrong with the file.
static const char *read_header(struct name_register *names, const char *line)
{
    json_int_t format = 0, serial = 0;
    json_t *header = json_loads(line, 0, NULL);
    json_unpack(header, "{sI s?I}", "format", &format, "serial", &serial);
    json_decref(header);
    if (format > FORMAT) {
        return "a later release has written it";
    }
    if (format != FORMAT || !register_is_serial(serial)) {
        return "its first line is damaged";
    }
    names->first_serial = MAX(names->first_serial, serial);
    return NULL;
}

static const char *read_rows(struct register_store *store, FILE *file, struct register_time now)
{
    char line[ROW_MAX_BYTES + 1];
    struct parsed_row parsed;
    for (bool is_first = true; fgets(line, sizeof line, file) != NULL; is_first = false) {
        if (is_first) {
            const char *error = read_header(store->names, line);
            if (error != NULL) {
                return error;
            }
        } else if (strcmp(line, end_line) == 0) {
            return NULL;
        } else if (!register_parse_row(line, strlen(line), &parsed)) {
            return "a line is damaged";
        } else {
            struct register_entry *entry =
                register_restore(store->names, parsed.name, &parsed.row, now);
            if (entry != NULL) {
                register_store_set_details(store, entry, parsed.details);
            }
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

// Returns false if the file exists and cannot be read.
static bool load_file(struct register_store *store, const struct atomic_file *writer,
                      const char *path, struct register_time now)
{
    // When a group is rejoined, its last write may not have reached the file.
    char *pending = atomic_file_pending(writer);
    FILE *file =
        pending != NULL ? fmemopen(pending, strlen(pending), "r") : open_without_blocking(path);
    const char *error = NULL;
    if (file != NULL) {
        error = read_rows(store, file, now);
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

bool register_store_load(struct register_store *store, const struct agent_group *group,
                         const char *kind, struct register_time now)
{
    struct name_register *names = store->names;
    char path[PATH_MAX], recent_path[PATH_MAX + sizeof "-recent"];
    if (!stored_record_path(group->agent, group->settings->name, kind, path)) {
        return true;
    }
    snprintf(recent_path, sizeof recent_path, "%s-recent", path);
    store->whole = atomic_file_new(path);
    store->recent = atomic_file_new(recent_path);
    if (store->whole == NULL || store->recent == NULL) {
        return false;
    }
    bool is_read = load_file(store, store->whole, path, now);
    store->whole_version = names->version;
    is_read &= load_file(store, store->recent, recent_path, now);
    store->has_recent = names->version != store->whole_version;
    store->passed_version = names->version;
    store->is_intact = is_read;
    if (is_read) {
        return true;
    }
    // Rows that lack their later changes would lead to identifiers that were used before.
    FOR_ENTRIES (entry, names) {
        register_remove(names, entry);
    }
    names->first_serial = 0;
    store->whole_version = 0;
    log_printf(ACTOR_LOG_WARNING,
               "group %s: the stored register is unusable -> starting an empty one, so some joins "
               "may be published again (check the disk)",
               group->settings->name);
    return true;
}

// --- Writing -------------------------------------------------------------------------------------

static bool begin_text(struct register_store *store)
{
    store->draft = open_memstream(&store->text, &store->len);
    store->position = 0;
    if (store->draft != NULL) {
        fprintf(store->draft, "{\"format\":%d,\"serial\":%" PRId64 "}\n", FORMAT,
                store->names->first_serial);
    }
    return store->draft != NULL;
}

// Adds those of the next `count` rows that have changed after `version`. Returns whether any
// remain.
static bool add_rows(struct register_store *store, uint32_t count, uint64_t version)
{
    char line[ROW_MAX_BYTES];
    for (; count > 0 && store->position < store->names->used; count--) {
        const struct register_entry *entry = &store->names->entries[store->position++];
        if (entry->row.serial != 0 && entry->version > version) {
            size_t len = register_write_row(entry, line);
            fwrite(line, 1, len, store->draft);
        }
    }
    return store->position < store->names->used;
}

static void end_text(struct register_store *store, struct atomic_file *file)
{
    bool is_complete = fputs(end_line, store->draft) >= 0 && !ferror(store->draft);
    is_complete &= fclose(store->draft) == 0;
    store->draft = NULL;
    if (is_complete) {
        atomic_file_write(file, store->text);
    } else {
        free(store->text);
        store->passed_version = store->draft_version = 0;
        log_printf(ACTOR_LOG_WARNING, "out of memory; the stored register is outdated");
    }
}

static uint32_t count_recent(const struct register_store *store)
{
    uint32_t count = 0;
    FOR_ENTRIES (entry, store->names) {
        count += entry->version > store->whole_version;
    }
    return count;
}

static void write_recent(struct register_store *store)
{
    if (begin_text(store)) {
        store->passed_version = store->names->version;
        store->has_recent = count_recent(store) > 0;
        add_rows(store, UINT32_MAX, store->whole_version);
        end_text(store, store->recent);
    }
}

static bool is_in_state(const struct register_store *store, enum atomic_file_state state)
{
    return atomic_file_state(store->whole) == state || atomic_file_state(store->recent) == state;
}

static void begin_write(struct register_store *store)
{
    bool is_usable = store->whole_version != 0 && store->draft_version == 0;
    bool is_large = store->names->used > RECENT_ROWS_MAX;
    if (is_usable && is_large && count_recent(store) <= RECENT_ROWS_MAX) {
        write_recent(store);
    } else if (begin_text(store)) {
        store->draft_version = store->passed_version = store->names->version;
    }
}

// The second file may lose its rows only once the first one has them.
static void note_whole_written(struct register_store *store)
{
    store->whole_version = store->draft_version;
    store->draft_version = 0;
    if (store->has_recent && count_recent(store) <= RECENT_ROWS_MAX) {
        write_recent(store);
    }
}

int64_t register_store_run(struct register_store *store, int64_t now_ns)
{
    if (store->whole == NULL) {
        return REGISTER_NEVER;
    }
    if (store->draft != NULL) {
        if (!add_rows(store, ROWS_PER_TURN, 0)) {
            end_text(store, store->whole);
            store->pause_ns += (int64_t)store->names->used * PAUSE_NS_PER_ROW;
        }
        return now_ns;
    }
    if (now_ns < store->pause_ns) {
        return store->pause_ns;
    }
    if (is_in_state(store, ATOMIC_FILE_WRITING)) {
        return now_ns + PAUSE_MS * NS_PER_MS;
    }
    if (store->draft_version != 0 && atomic_file_state(store->whole) == ATOMIC_FILE_WRITTEN) {
        note_whole_written(store);
    }
    bool has_failed = is_in_state(store, ATOMIC_FILE_FAILED);
    if (!has_failed && store->passed_version == store->names->version) {
        return REGISTER_NEVER;
    }
    store->pause_ns = now_ns + (has_failed ? RETRY_S * NS_PER_S : PAUSE_MS * NS_PER_MS);
    begin_write(store);
    return now_ns;
}

static void finish_draft(struct register_store *store)
{
    if (store->draft != NULL) {
        add_rows(store, UINT32_MAX, 0);
        end_text(store, store->whole);
    }
}

void register_store_flush(struct register_store *store)
{
    if (store->whole == NULL) {
        return;
    }
    finish_draft(store);
    if (store->passed_version != store->names->version || is_in_state(store, ATOMIC_FILE_FAILED)) {
        begin_write(store);
        finish_draft(store);
    }
}
