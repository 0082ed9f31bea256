// SPDX-License-Identifier: MIT
// Saves the replica's state to the store, compacts the log, and restores the state at start.
#include "raft_codec.h"
#include "replica_internal.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>

enum { TAIL_BYTES = 1024 * 1024 }; // the log tail that survives compaction

// --- Saving --------------------------------------------------------------------------------------

// Discards the log up to `index`, except for a tail that lagging members can catch up from.
static void compact(struct replica *m, uint64_t index)
{
    uint64_t kept = 0, first = raft_first(m->raft);
    for (uint64_t bytes = 0; index >= first && bytes < TAIL_BYTES && kept < LOG_ENTRIES / 8;
         kept++) {
        bytes += raft_entry(m->raft, index--).len + 1;
    }
    if (index >= first) {
        raft_driver_step(m, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index});
    }
}

static void note_stored(struct replica *m)
{
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_STORING;
    uint64_t index = m->snapshots.metadata.index;
    m->is_writing = false;
    m->stored_seq = m->save.seq;
    m->stored_snapshot = has_snapshot ? index : m->stored_snapshot;
    raft_driver_step(m, (struct raft_input){.type = RAFT_IN_STORED, .save = m->save});
    raft_driver_send_held(m);
    if (has_snapshot) {
        bool is_local = m->snapshots.is_local;
        snapshots_on_stored(&m->snapshots);
        if (is_local) {
            compact(m, index);
        }
    }
}

static void on_stored(void *context, int error)
{
    struct replica *m = context;
    if (error != 0) {
        replica_fail(m, store_error(m->store));
        return;
    }
    m->stored_promise = m->me.bootstrap_vote;
    note_stored(m);
}

// Collects the entries for the next transaction, starting at `first`. Returns their count.
static size_t choose_entries(struct replica *m, uint64_t first)
{
    size_t count = 0;
    for (uint64_t i = first; i <= m->save.last && count < STORE_ENTRIES; i++) {
        struct raft_entry entry = raft_entry(m->raft, i);
        m->to_store[count++] = (struct store_entry){.index = i,
                                                    .term = entry.term,
                                                    .type = (uint8_t)entry.type,
                                                    .data = entry.data,
                                                    .len = entry.len};
    }
    if (count == STORE_ENTRIES) {
        m->save.last = first + count - 1;
    }
    return count;
}

// Starts a transaction. Entries that the snapshot covers are skipped.
static void write_file(struct replica *m)
{
    struct store_snapshot snapshot; // store_write() copies it
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_PREPARED;
    uint64_t done = has_snapshot ? m->snapshots.metadata.index : m->stored_snapshot;
    struct store_batch batch = {.me = &m->me, .entries = m->to_store};
    batch.from = m->save.from > done ? m->save.from : done + 1;
    batch.count = choose_entries(m, batch.from);
    if (has_snapshot) {
        snapshot.index = m->snapshots.metadata.index;
        snapshot.term = m->snapshots.metadata.term;
        snapshot.members_len =
            raft_codec_encode_members(&m->snapshots.metadata.members, snapshot.members);
        batch.snapshot = &snapshot;
        snapshots_on_store_begin(&m->snapshots);
    }
    m->is_writing = true;
    m->has_news_of_me = false;
    store_write(m->store, &batch, on_stored, m);
}

void persist_save(struct replica *m)
{
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_PREPARED;
    if (m->is_writing || snapshots_block_log_writes(&m->snapshots)) {
        return;
    }
    bool is_unsaved = raft_unsaved(m->raft, &m->save);
    if (!is_unsaved && !has_snapshot && !m->has_news_of_me) {
        return;
    }
    m->me.term = raft_term(m->raft);
    m->me.vote = raft_vote(m->raft);
    if (m->store != NULL) {
        write_file(m);
        return;
    }
    if (has_snapshot) {
        snapshots_on_store_begin(&m->snapshots);
    }
    m->has_news_of_me = false;
    m->stored_promise = m->me.bootstrap_vote;
    note_stored(m);
}

// --- Snapshots and backups -----------------------------------------------------------------------

// Returns whether the log is due for compaction, relative to the size of the objects and to the
// log's capacity. The tail that compaction retains is not counted.
static bool is_log_long(const struct replica *m)
{
    uint64_t most = 4 * objects_bytes(m->objects);
    most = most < COMPACT_BYTES ? COMPACT_BYTES : most < LOG_BYTES / 3 ? most : LOG_BYTES / 3;
    return raft_bytes_used(m->raft) > TAIL_BYTES + most ||
           raft_last(m->raft) - raft_first(m->raft) > LOG_ENTRIES / 2;
}

void persist_poll_compaction(struct replica *m)
{
    bool is_wanted = snapshots_are_wanted(&m->snapshots);
    bool is_long = m->wants_snapshot || is_log_long(m);
    is_long = is_long && m->applied >= raft_first(m->raft);
    if (m->snapshots.stage != SNAPSHOTS_IDLE || !(is_wanted || is_long)) {
        return;
    }
    m->wants_snapshot = false;
    if (m->store == NULL && !is_wanted) {
        compact(m, m->applied); // without a store, snapshots exist only to be sent
        return;
    }
    struct raft_snapshot metadata;
    raft_describe_snapshot(m->raft, m->applied, &metadata);
    snapshots_begin(&m->snapshots, &metadata);
}

// Installs a received snapshot once no other snapshot or write is in progress.
void persist_poll_incoming(struct replica *m)
{
    struct snapshots_incoming *incoming = &m->snapshots.incoming;
    if (snapshots_has_arrived(&m->snapshots) && m->snapshots.stage == SNAPSHOTS_IDLE &&
        !m->is_writing) {
        raft_driver_step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT,
                                                .message = &incoming->message,
                                                .snapshot = &incoming->metadata});
        incoming->from = 0;
        buffer_free(&incoming->bytes);
    }
}

void replica_compact(struct replica *m)
{
    m->wants_snapshot = true;
    replica_wake(m);
}

void replica_backup(struct replica *m, const char *file, store_stored_fn *on_over, void *context)
{
    assert(m->store != NULL);
    store_backup(m->store, file, on_over, context);
}

const char *replica_backup_error(const struct replica *m)
{
    return store_error(m->store);
}

// --- Restoring -----------------------------------------------------------------------------------

struct restoring {
    struct replica *member;
    bool is_bad;
};

static void restore_entry(void *context, const struct store_entry *entry)
{
    struct restoring *r = context;
    struct raft_entry one = {.term = entry->term,
                             .type = (enum raft_entry_type)entry->type,
                             .len = (uint32_t)entry->len,
                             .data = entry->data};
    r->is_bad |= entry->type > RAFT_MEMBERS || entry->index != raft_last(r->member->raft) + 1 ||
                 !raft_restore(r->member->raft, &one);
}

static void restore_part(void *context, const uint8_t *bytes, size_t len)
{
    struct restoring *r = context;
    r->is_bad |= !objects_load_next(r->member->objects, bytes, len);
}

static int read_store(struct replica *m, const struct store_snapshot *snapshot, char *why,
                      size_t size)
{
    struct restoring restoring = {.member = m};
    struct raft_snapshot metadata = {.index = snapshot->index, .term = snapshot->term};
    bool is_good =
        raft_codec_decode_members(&metadata.members, snapshot->members, snapshot->members_len);
    if (snapshot->index > 0) {
        objects_load_begin(m->objects);
        is_good = is_good && store_read_snapshot(m->store, restore_part, &restoring) == 0 &&
                  objects_load_end(m->objects);
    }
    raft_driver_init(m, &metadata, false);
    is_good = is_good && store_read_log(m->store, restore_entry, &restoring) == 0;
    if (!is_good || restoring.is_bad) {
        snprintf(why, size, "%s holds nothing that this version can go on with", m->config.file);
        return -1;
    }
    return 0;
}

int persist_open(struct replica *m, char *why, size_t why_size)
{
    static const struct raft_snapshot nothing;
    struct store_snapshot snapshot = {0};
    if (m->config.file == NULL) {
        randombytes_buf(&m->me.id, sizeof m->me.id);
        raft_driver_init(m, &nothing, false);
        return 0;
    }
    if (store_open(&m->store, m->config.loop, m->config.file, &m->me, &snapshot, why, why_size) !=
        0) {
        return -1;
    }
    m->snapshots.store = m->store;
    m->stored_promise = m->me.bootstrap_vote;
    if (m->me.id == 0 || m->config.is_backup) {
        randombytes_buf(&m->me.id, sizeof m->me.id);
        m->has_news_of_me = true;
    }
    return read_store(m, &snapshot, why, why_size);
}
