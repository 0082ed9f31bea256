// SPDX-License-Identifier: MIT
// Saves the replica's state to the store, compacts the log, and restores the state at start.
#include "raft_codec.h"
#include "replica_internal.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

enum { TAIL_BYTES = 1024 * 1024 }; // the log tail that survives compaction

// --- Saving --------------------------------------------------------------------------------------

// Discards the log up to `index`, except for a tail that lagging members can catch up from.
static void compact(struct replica *r, uint64_t index)
{
    uint64_t retained = 0, first = raft_first(r->raft);
    for (uint64_t bytes = 0; index >= first && bytes < TAIL_BYTES && retained < LOG_ENTRIES / 8;
         retained++) {
        bytes += raft_entry(r->raft, index--).len + 1;
    }
    if (index >= first) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index});
    }
}

static void finish_save(struct replica *r)
{
    bool has_snapshot = r->snapshots.stage == SNAPSHOTS_STORING;
    uint64_t index = r->snapshots.metadata.index;
    r->is_writing = r->is_writing_values = false;
    r->stored_seq = r->save.seq;
    r->stored_snapshot = has_snapshot ? index : r->stored_snapshot;
    raft_driver_step(r, (struct raft_input){.type = RAFT_IN_STORED, .save = r->save});
    raft_driver_send_held(r);
    if (has_snapshot) {
        bool is_local = r->snapshots.is_local;
        snapshots_on_stored(&r->snapshots);
        if (is_local) {
            compact(r, index);
        }
    }
}

static void on_stored(void *context, int error)
{
    struct replica *r = context;
    if (error != 0) {
        replica_fail(r, store_error(r->store));
        return;
    }
    r->stored_bootstrap_vote = r->me.bootstrap_vote;
    finish_save(r);
}

// Collects the entries for the next transaction, starting at `first`. Returns their count.
static size_t choose_entries(struct replica *r, uint64_t first)
{
    size_t count = 0;
    for (uint64_t i = first; i <= r->save.last && count < STORE_ENTRIES; i++) {
        struct raft_entry entry = raft_entry(r->raft, i);
        r->to_store[count++] = (struct store_entry){.index = i,
                                                    .term = entry.term,
                                                    .type = (uint8_t)entry.type,
                                                    .data = entry.data,
                                                    .len = entry.len};
    }
    if (count == STORE_ENTRIES) {
        r->save.last = first + count - 1;
    }
    return count;
}

// Starts a transaction. Entries that the snapshot covers are skipped.
static void write_file(struct replica *r)
{
    struct store_snapshot snapshot; // store_write() copies it
    bool has_snapshot = r->snapshots.stage == SNAPSHOTS_PREPARED;
    uint64_t done = has_snapshot ? r->snapshots.metadata.index : r->stored_snapshot;
    struct store_batch batch = {.me = &r->me,
                                .values = r->values.list,
                                .value_count = r->values.changed,
                                .entries = r->to_store};
    batch.from = r->save.from > done ? r->save.from : done + 1;
    batch.count = choose_entries(r, batch.from);
    if (has_snapshot) {
        snapshot.index = r->snapshots.metadata.index;
        snapshot.term = r->snapshots.metadata.term;
        snapshot.members_len =
            raft_codec_encode_members(&r->snapshots.metadata.members, snapshot.members);
        batch.snapshot = &snapshot;
        snapshots_on_store_begin(&r->snapshots);
    }
    r->is_writing = true;
    r->is_writing_values = r->values.changed > 0;
    r->values.changed = 0;
    r->is_metadata_dirty = false;
    store_write(r->store, &batch, on_stored, r);
}

void persist_save(struct replica *r)
{
    bool has_snapshot = r->snapshots.stage == SNAPSHOTS_PREPARED;
    if (r->is_writing || snapshots_block_log_writes(&r->snapshots)) {
        return;
    }
    bool is_unsaved = raft_unsaved(r->raft, &r->save);
    if (!is_unsaved && !has_snapshot && !r->is_metadata_dirty && r->values.changed == 0) {
        return;
    }
    r->me.term = raft_term(r->raft);
    r->me.vote = raft_vote(r->raft);
    if (r->store != NULL) {
        write_file(r);
        return;
    }
    if (has_snapshot) {
        snapshots_on_store_begin(&r->snapshots);
    }
    r->is_metadata_dirty = false;
    r->values.changed = 0;
    r->stored_bootstrap_vote = r->me.bootstrap_vote;
    finish_save(r);
}

// --- Named metadata ------------------------------------------------------------------------------

const void *replica_meta(const struct replica *r, const char *name, size_t *len)
{
    const struct store_value *value = named_values_find(&r->values, name);
    if (len != NULL) {
        *len = value != NULL ? value->len : 0;
    }
    return value != NULL ? value->data : NULL;
}

void replica_set_meta(struct replica *r, const char *name, const void *bytes, size_t len)
{
    struct store_value value = {.data = bytes, .len = bytes != NULL ? len : 0};
    assert(strlen(name) < sizeof value.name);
    snprintf(value.name, sizeof value.name, "%s", name);
    if (!named_values_set(&r->values, &value)) {
        replica_fail(r, "out of memory");
    } else if (r->values.changed > 0) {
        replica_wake(r);
    }
}

bool replica_is_meta_durable(const struct replica *r)
{
    return r->values.changed == 0 && !r->is_writing_values;
}

// --- Snapshots and backups -----------------------------------------------------------------------

// Returns whether the log is due for compaction, relative to the size of the objects and to the
// log's capacity. The tail that compaction retains is not counted.
static bool is_log_long(const struct replica *r)
{
    uint64_t limit = 4 * objects_bytes(r->objects);
    limit = limit < COMPACT_BYTES ? COMPACT_BYTES : limit < LOG_BYTES / 3 ? limit : LOG_BYTES / 3;
    return raft_bytes_used(r->raft) > TAIL_BYTES + limit ||
           raft_last(r->raft) - raft_first(r->raft) > LOG_ENTRIES / 2;
}

void persist_poll_compaction(struct replica *r)
{
    bool is_wanted = snapshots_are_wanted(&r->snapshots);
    bool is_long = r->wants_snapshot || is_log_long(r);
    is_long = is_long && r->applied >= raft_first(r->raft);
    if (r->snapshots.stage != SNAPSHOTS_IDLE || !(is_wanted || is_long)) {
        return;
    }
    r->wants_snapshot = false;
    if (r->store == NULL && !is_wanted) {
        compact(r, r->applied); // without a store, snapshots exist only to be sent
        return;
    }
    struct raft_snapshot metadata;
    raft_describe_snapshot(r->raft, r->applied, &metadata);
    snapshots_begin(&r->snapshots, &metadata);
}

// Installs a received snapshot once no other snapshot or write is in progress.
void persist_poll_incoming(struct replica *r)
{
    struct snapshots_incoming *incoming = &r->snapshots.incoming;
    if (snapshots_has_arrived(&r->snapshots) && r->snapshots.stage == SNAPSHOTS_IDLE &&
        !r->is_writing) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_SNAPSHOT,
                                                .message = &incoming->message,
                                                .snapshot = &incoming->metadata});
        incoming->from = 0;
        buffer_free(&incoming->bytes);
    }
}

void replica_compact(struct replica *r)
{
    r->wants_snapshot = true;
    replica_wake(r);
}

void replica_backup(struct replica *r, const char *file, store_stored_fn *on_complete,
                    void *context)
{
    assert(r->store != NULL);
    store_backup(r->store, file, on_complete, context);
}

const char *replica_backup_error(const struct replica *r)
{
    return store_error(r->store);
}

// --- Restoring -----------------------------------------------------------------------------------

struct restore_state {
    struct replica *replica;
    bool is_invalid;
};

static void restore_value(void *context, const struct store_value *value)
{
    struct restore_state *restore = context;
    restore->is_invalid |= !named_values_set(&restore->replica->values, value);
    restore->replica->values.changed = 0;
}

static void restore_entry(void *context, const struct store_entry *entry)
{
    struct restore_state *restore = context;
    struct raft_entry restored = {.term = entry->term,
                                  .type = (enum raft_entry_type)entry->type,
                                  .len = (uint32_t)entry->len,
                                  .data = entry->data};
    restore->is_invalid |= entry->type > RAFT_MEMBERS ||
                           entry->index != raft_last(restore->replica->raft) + 1 ||
                           !raft_restore(restore->replica->raft, &restored);
}

static void restore_chunk(void *context, const uint8_t *bytes, size_t len)
{
    struct restore_state *restore = context;
    restore->is_invalid |= !objects_load_next(restore->replica->objects, bytes, len);
}

static int read_store(struct replica *r, const struct store_snapshot *snapshot, char *errmsg,
                      size_t size)
{
    struct restore_state restore_state = {.replica = r};
    struct raft_snapshot metadata = {.index = snapshot->index, .term = snapshot->term};
    bool ok =
        store_read_values(r->store, restore_value, &restore_state) == 0 &&
        raft_codec_decode_members(&metadata.members, snapshot->members, snapshot->members_len);
    if (snapshot->index > 0) {
        objects_load_begin(r->objects);
        ok = ok && store_read_snapshot(r->store, restore_chunk, &restore_state) == 0 &&
             objects_load_end(r->objects);
    }
    raft_driver_init(r, &metadata, false);
    ok = ok && store_read_log(r->store, restore_entry, &restore_state) == 0;
    if (!ok || restore_state.is_invalid) {
        snprintf(errmsg, size,
                 "cannot load the store %s: its data is corrupt or from a newer version",
                 r->config.file);
        return -1;
    }
    return 0;
}

int persist_open(struct replica *r, char *errmsg, size_t errmsg_size)
{
    static const struct raft_snapshot empty;
    struct store_snapshot snapshot = {0};
    if (r->config.file == NULL) {
        randombytes_buf(&r->me.id, sizeof r->me.id);
        raft_driver_init(r, &empty, false);
        return 0;
    }
    if (store_open(&r->store, r->config.loop, r->config.file, &r->me, &snapshot, errmsg,
                   errmsg_size) != 0) {
        return -1;
    }
    r->snapshots.store = r->store;
    r->stored_bootstrap_vote = r->me.bootstrap_vote;
    if (r->me.id == 0 || r->config.is_backup) {
        randombytes_buf(&r->me.id, sizeof r->me.id);
        r->is_metadata_dirty = true;
    }
    return read_store(r, &snapshot, errmsg, errmsg_size);
}
