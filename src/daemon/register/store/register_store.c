// SPDX-License-Identifier: MIT
#include "register_store.h"

#include "base/os/atomic_file.h"
#include "base/os/clock.h"
#include "base/os/thread.h"
#include "daemon/journal/segments.h"
#include "presence/row_absences.h"
#include "register_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

enum {
    ROWS_PER_TURN = 2000,
    PAUSE_MS = 100, // between two searches
    RETRY_S = 10,
    DETAILS_BYTES_PER_NAME = 256, // on average
};

_Static_assert(ROW_MAX_BYTES + 32 <= JOURNAL_LINE_MAX_BYTES, "a row must fit into a line");

static size_t write_row(const struct register_store *store, const struct register_entry *entry,
                        char line[ROW_MAX_BYTES])
{
    const struct register_time now = {clock_boottime_ns(), clock_realtime_ms()};
    const struct shared_timeout timeout = shared_timeout_of(store->names, entry, now);
    return register_write_row(entry, &timeout, line);
}

// --- Memory --------------------------------------------------------------------------------------

bool register_store_init(struct register_store *store, struct name_register *names,
                         uint32_t capacity, const struct register_ops *ops, void *context)
{
    uint64_t seed = 0;
    void *memory = calloc(1, register_size(capacity));
    struct store_slot *slots = calloc(capacity, sizeof *slots);
    if (memory == NULL || slots == NULL) {
        free(memory);
        free(slots);
        return false;
    }
    uv_random(NULL, NULL, &seed, sizeof seed, 0, NULL);
    register_init(names, memory, capacity, seed, ops, context);
    *store = (struct register_store){.names = names, .slots = slots};
    return true;
}

static struct store_slot *slot_of(const struct register_store *store,
                                  const struct register_entry *entry)
{
    return &store->slots[entry - store->names->entries];
}

bool register_store_set_details(struct register_store *store, struct register_entry *entry,
                                const char *details)
{
    const char *old = entry->details != NULL ? entry->details : "";
    size_t limit = REPORT_MAX_BYTES + (size_t)store->names->capacity * DETAILS_BYTES_PER_NAME;
    if (strcmp(old, details) == 0) {
        return true;
    }
    // Unlike a tag, a mark does not come back with the device's next message.
    if (details_marks(old) != details_marks(details)) {
        slot_of(store, entry)->mark.is_outdated = true;
    }
    store->details_bytes -= strlen(old);
    free(entry->details);
    bool has_room = store->details_bytes + strlen(details) <= limit;
    entry->details = has_room && details[0] != '\0' ? strdup(details) : NULL;
    store->details_bytes += entry->details != NULL ? strlen(details) : 0;
    register_touch(store->names, entry);
    return has_room;
}

static void discard_draft(struct snapshot *snapshot)
{
    if (snapshot->draft != NULL) {
        fclose(snapshot->draft);
        free(snapshot->text);
        snapshot->draft = NULL;
    }
}

void register_store_free(struct register_store *store)
{
    if (store->names == NULL) {
        return;
    }
    FOR_ENTRIES (entry, store->names) {
        free(entry->details);
        free(slot_of(store, entry)->held);
    }
    discard_draft(&store->snapshot);
    free(store->names->entries);
    free(store->slots);
    free(store->snapshot.obsolete_path);
    atomic_file_free(store->snapshot.file);
}

// --- The journal ---------------------------------------------------------------------------------

static bool has_stored_journal(const struct register_store *store)
{
    return segments_are_stored(journal_segments(store->journal));
}

static void add_held(const struct register_store *store, struct store_slot *slot, int64_t now_ns)
{
    if (slot->held != NULL) {
        journal_add_change(store->journal, slot->held);
        flush_spend_line(&slot->budget, now_ns);
        free(slot->held);
        slot->held = NULL;
    }
}

// Returns false if out of memory.
static bool hold(struct store_slot *slot, const struct journal_change *change)
{
    bool undoes_held = slot->held != NULL && slot->held->type != change->type;
    free(slot->held);
    slot->held = NULL;
    if (undoes_held) {
        return true;
    }
    slot->held = malloc(sizeof *slot->held);
    if (slot->held != NULL) {
        *slot->held = *change;
    }
    return slot->held != NULL;
}

static bool has_lines(const struct store_slot *slot)
{
    return slot->mark.digest != 0 || slot->budget.full_s != 0;
}

// Copies the row's absences that the journal lacks. Returns whether there were any.
static bool add_absences(const struct register_store *store, const struct register_entry *entry,
                         int64_t time_ms)
{
    struct store_slot *slot = slot_of(store, entry);
    const uint32_t last = absence_hash(&entry->row.absences[0]);
    const uint32_t older = absence_hash(&entry->row.absences[1]);
    const bool lacks_older = older != 0 && older != slot->absences[0] && older != slot->absences[1];
    if (last == 0 || (last == slot->absences[0] && !lacks_older)) {
        return false;
    }
    if (store->own_name != NULL && strcmp(entry->name, store->own_name) == 0) {
        return false;
    }
    struct journal_absence record = {.time_ms = time_ms,
                                     .absence = entry->row.absences[1],
                                     .is_station = store->source == JOURNAL_STATIONS,
                                     .is_initial = !has_lines(slot)};
    memcpy(record.name, entry->name, sizeof record.name);
    if (lacks_older) {
        journal_add_absence(store->journal, &record);
    }
    record.absence = entry->row.absences[0];
    record.is_last = true;
    journal_add_absence(store->journal, &record);
    slot->absences[0] = last;
    slot->absences[1] = older;
    return true;
}

void register_store_add_change(struct register_store *store, const struct register_entry *entry,
                               const struct journal_change *change)
{
    struct store_slot *slot = slot_of(store, entry);
    if (!flush_has_budget(&slot->budget, change->time.ns) && hold(slot, change)) {
        slot->is_deferred = store->has_deferred = true;
        log_failure_warn(&store->flapping,
                         "%s joins and leaves too often -> hooks and outages get only the outcome "
                         "of its changes (repair the device, or raise leave-after)",
                         entry->name);
        return;
    }
    add_held(store, slot, change->time.ns);
    journal_add_change(store->journal, change);
    // A member's row follows its event later.
    if (store->source == JOURNAL_STATIONS) {
        add_absences(store, entry, change->time.ms);
    }
    flush_spend_line(&slot->budget, change->time.ns);
    store->pause_ns = 0; // a crash must not separate a published event from its row
}

// `serial` is 0 unless the row is dropped.
static void add_removal(const struct register_store *store, const struct register_entry *entry,
                        int64_t serial)
{
    struct journal_change note = {.type = JOURNAL_REMOVAL,
                                  .reason = entry->row.reason,
                                  .time = {clock_boottime_ns(), clock_realtime_ms()},
                                  .id = (uint64_t)serial,
                                  .is_station = store->source == JOURNAL_STATIONS};
    memcpy(note.name, entry->name, sizeof note.name);
    journal_add_change(store->journal, &note);
}

void register_store_drop(struct register_store *store, struct register_entry *entry)
{
    struct store_slot *slot = slot_of(store, entry);
    if (store->journal != NULL && (entry->row.serial != 0 || has_lines(slot))) {
        add_held(store, slot, 0);
        add_removal(store, entry, entry->row.serial);
    }
    register_store_set_details(store, entry, "");
    *slot = (struct store_slot){0};
}

// A change precedes its row, so that a crash between the two repeats the event instead of losing
// it.
void register_store_add_lines(struct register_store *store, const struct register_entry *entry,
                              int64_t now_ns)
{
    struct store_slot *slot = slot_of(store, entry);
    add_held(store, slot, now_ns);
    if (entry->row.state != NAME_FORGOTTEN && add_absences(store, entry, clock_realtime_ms())) {
        flush_spend_line(&slot->budget, now_ns);
    }
    if (!flush_is_due(&slot->mark, entry)) {
        store->snapshot.is_outdated |= entry->row.serial != 0;
        return;
    }
    if (entry->row.state == NAME_FORGOTTEN) {
        add_removal(store, entry, 0);
    }
    if (has_stored_journal(store)) {
        char row[ROW_MAX_BYTES];
        size_t len = write_row(store, entry, row);
        journal_add_row(store->journal, store->source, (struct journal_text){row, len});
    } else {
        store->snapshot.is_outdated = true;
    }
    slot->mark = flush_mark(entry);
    flush_spend_line(&slot->budget, now_ns);
}

// Returns whether the entry needed any work.
static bool review(struct register_store *store, const struct register_entry *entry, int64_t now_ns)
{
    struct store_slot *slot = slot_of(store, entry);
    if (entry->version <= store->searched_version && !slot->is_deferred) {
        return false;
    }
    slot->is_deferred = !flush_has_budget(&slot->budget, now_ns);
    if (slot->is_deferred) {
        store->has_deferred = true;
    } else {
        register_store_add_lines(store, entry, now_ns);
    }
    return true;
}

int64_t register_store_deadline(const struct register_store *store)
{
    bool has_work = store->searched_version != store->names->version || store->has_deferred;
    return has_work ? store->pause_ns : REGISTER_NEVER;
}

// Returns when to call it again.
static int64_t search(struct register_store *store, int64_t now_ns)
{
    const struct name_register *names = store->names;
    if (store->cursor == 0) {
        if (now_ns < register_store_deadline(store)) {
            return register_store_deadline(store);
        }
        store->search_version = names->version;
        store->visits_all = store->has_deferred && now_ns >= store->deferred_ns;
        if (store->visits_all) {
            store->has_deferred = false;
            store->deferred_ns = now_ns + PAUSE_MS * NS_PER_MS;
        }
    }
    for (int count = 0;; store->cursor++) {
        if (!store->visits_all) {
            store->cursor = register_skip_unchanged(names, store->cursor, store->searched_version);
        }
        if (store->cursor >= names->used) {
            break;
        }
        if (count == ROWS_PER_TURN) {
            return now_ns;
        }
        count += review(store, &names->entries[store->cursor], now_ns);
    }
    store->cursor = 0;
    store->searched_version = store->search_version;
    store->pause_ns = now_ns + PAUSE_MS * NS_PER_MS;
    return register_store_deadline(store);
}

// --- The snapshot --------------------------------------------------------------------------------

static void note_failure(struct snapshot *snapshot, int64_t now_ns)
{
    snapshot->is_pending = true;
    snapshot->retry_ns = now_ns + RETRY_S * NS_PER_S;
}

static void note_no_memory(struct snapshot *snapshot)
{
    log_printf(ACTOR_LOG_WARNING, "out of memory; the register's snapshot is outdated");
    note_failure(snapshot, snapshot->taken_ns);
}

static void begin_draft(struct register_store *store, int64_t now_ns, bool has_stopped)
{
    struct snapshot *snapshot = &store->snapshot;
    snapshot->is_pending = snapshot->is_outdated = false;
    snapshot->taken_ns = now_ns;
    snapshot->renewal_ns = now_ns + SNAPSHOT_PERIOD_S * NS_PER_S;
    snapshot->cursor = 0;
    if (has_stored_journal(store)) {
        snapshot->position = journal_end(store->journal);
    }
    snapshot->draft = open_memstream(&snapshot->text, &snapshot->len);
    if (snapshot->draft == NULL) {
        note_no_memory(snapshot);
        return;
    }
    fprintf(snapshot->draft,
            "{\"format\":%d,\"serial\":%" PRId64 ",\"position\":%" PRIu64 ",\"stopped\":%s}\n",
            SNAPSHOT_FORMAT, store->names->first_serial, snapshot->position,
            has_stopped ? "true" : "false");
}

// The journal goes first, or a crash could leave rows whose events no receiver gets.
static void end_draft(struct snapshot *snapshot, struct segments *segments)
{
    bool is_complete = fputs(SNAPSHOT_END, snapshot->draft) >= 0 && !ferror(snapshot->draft);
    is_complete &= fclose(snapshot->draft) == 0;
    snapshot->draft = NULL;
    if (is_complete) {
        atomic_file_write_after(snapshot->file, snapshot->text, segments_barrier(segments));
        snapshot->is_writing = true;
    } else {
        free(snapshot->text);
        note_no_memory(snapshot);
    }
}

static void continue_draft(struct register_store *store)
{
    struct snapshot *snapshot = &store->snapshot;
    char line[ROW_MAX_BYTES];
    for (int i = 0; i < ROWS_PER_TURN && snapshot->cursor < store->names->used; i++) {
        const struct register_entry *entry = &store->names->entries[snapshot->cursor++];
        if (entry->row.serial != 0) {
            // The snapshot must not have a row whose event is in no journal.
            add_held(store, slot_of(store, entry), snapshot->taken_ns);
            size_t len = write_row(store, entry, line);
            fwrite(line, 1, len, snapshot->draft);
            flush_note_snapshot(&slot_of(store, entry)->mark, entry);
        }
    }
    if (snapshot->cursor == store->names->used) {
        end_draft(snapshot, journal_segments(store->journal));
    }
}

static void *remove_file(void *path)
{
    unlink(path);
    free(path);
    return NULL;
}

static void check_outcome(struct snapshot *snapshot, int64_t now_ns)
{
    const enum atomic_file_state state = atomic_file_state(snapshot->file);
    snapshot->is_writing = state == ATOMIC_FILE_WRITING;
    if (state == ATOMIC_FILE_FAILED) {
        note_failure(snapshot, now_ns);
    }
    bool is_migrated = state == ATOMIC_FILE_WRITTEN && snapshot->obsolete_path != NULL;
    if (is_migrated && thread_start_detached(remove_file, snapshot->obsolete_path)) {
        snapshot->obsolete_path = NULL;
    }
}

// The upper limit renews a huge snapshot long before the journal deletes the lines after it.
static bool is_outweighed(const struct register_store *store)
{
    const struct snapshot *snapshot = &store->snapshot;
    size_t weight = MAX(snapshot->len, SEGMENT_BYTES);
    weight = MIN(weight, SEGMENT_BYTES * SEGMENTS_MAX / 2);
    return has_stored_journal(store) && journal_end(store->journal) - snapshot->position > weight;
}

// Returns when to call it again.
static int64_t run_snapshot(struct register_store *store, int64_t now_ns)
{
    struct snapshot *snapshot = &store->snapshot;
    if (snapshot->draft != NULL) {
        continue_draft(store);
        return now_ns;
    }
    if (snapshot->is_writing) {
        check_outcome(snapshot, now_ns);
        return now_ns + PAUSE_MS * NS_PER_MS;
    }
    int64_t due_ns = REGISTER_NEVER;
    if (snapshot->is_pending || is_outweighed(store)) {
        due_ns = snapshot->retry_ns;
    } else if (snapshot->is_outdated) {
        due_ns = snapshot->renewal_ns;
    }
    if (now_ns >= due_ns) {
        begin_draft(store, now_ns, false);
    }
    return MAX(due_ns, now_ns);
}

int64_t register_store_run(struct register_store *store, int64_t now_ns)
{
    if (store->journal == NULL) {
        return REGISTER_NEVER;
    }
    const int64_t search_ns = search(store, now_ns);
    // The rest of a search would otherwise count towards the snapshot after this one.
    if (store->snapshot.file == NULL || (store->cursor != 0 && store->snapshot.draft == NULL)) {
        return search_ns;
    }
    const int64_t snapshot_ns = run_snapshot(store, now_ns);
    return MIN(search_ns, snapshot_ns);
}

void register_store_stop(struct register_store *store, int64_t now_ns)
{
    struct snapshot *snapshot = &store->snapshot;
    if (store->journal == NULL) {
        return;
    }
    FOR_ENTRIES (entry, store->names) {
        register_store_add_lines(store, entry, now_ns);
    }
    if (snapshot->file == NULL) {
        return;
    }
    discard_draft(snapshot);
    begin_draft(store, now_ns, true);
    while (snapshot->draft != NULL) {
        continue_draft(store);
    }
}
