// SPDX-License-Identifier: MIT
// Saves the replica's state to the store, and restores the state at start.
#include "base/os/clock.h"
#include "base/util/byte_order.h"
#include "base/util/hash.h"
#include "raft_codec.h"
#include "replica_internal.h"

#include <assert.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

// The stored value STORE_COMPACTED begins with a log index and a term, which take this many bytes.
enum { POSITION_BYTES = 16 };

// The commit mark is flushed this long after a transaction. Flushing it with each transaction would
// double the number of flushes (rule Q23).
enum { MARK_DELAY_MS = 200 };

// --- Saving --------------------------------------------------------------------------------------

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
        compaction_on_snapshot_stored(r);
        snapshots_on_stored(&r->snapshots);
    }
    compaction_discard(r, r->compaction.index);
    r->compaction.index = 0;
    if (has_snapshot && r->store != NULL) {
        store_tidy(r->store, compaction_peak_bytes(r));
    }
}

static void on_stored(void *context, int error)
{
    struct replica *r = context;
    r->flushes.count++;
    r->flushes.total_ns += clock_boottime_ns() - r->flushes.started_ns;
    r->flushes.started_ns = 0;
    if (error != 0) {
        replica_fail(r, store_error(r->store));
        return;
    }
    if (r->mark_due_ns == 0) {
        r->mark_due_ns = clock_boottime_ns() + MARK_DELAY_MS * NS_PER_MS;
    }
    finish_save(r);
}

int64_t persist_poll_mark(struct replica *r)
{
    int64_t now_ns = clock_boottime_ns();
    if (r->mark_due_ns != 0 && now_ns >= r->mark_due_ns) {
        r->mark_due_ns = store_flush_mark(r->store) ? 0 : now_ns + MARK_DELAY_MS * NS_PER_MS;
    }
    return r->mark_due_ns != 0 ? r->mark_due_ns : INT64_MAX;
}

// Collects the entries for the next transaction, starting at `first`. Returns their count.
static size_t choose_entries(struct replica *r, uint64_t first)
{
    size_t count = 0;
    for (uint64_t i = first; i <= r->save.last && count < STORE_ENTRIES; i++) {
        struct raft_entry entry = raft_entry(r->raft, i);
        compaction_count_entry(&r->compaction, entry.len);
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

// If old entries are due to be dropped from the in-memory log, records the last of them in the
// store. Entries up to there are committed, so after a restart they can be applied straight from
// disk, without being loaded into the in-memory log.
static void record_compaction(struct replica *r)
{
    struct raft_snapshot base;
    uint8_t bytes[POSITION_BYTES + STORE_MEMBERS_MAX];
    r->compaction.index = compaction_due_index(r, r->save.last);
    if (r->compaction.index == 0) {
        return;
    }
    raft_describe_snapshot(r->raft, r->compaction.index, &base);
    be_store(bytes, base.index, 8);
    be_store(bytes + 8, base.term, 8);
    size_t len = raft_codec_encode_members(&base.members, bytes + POSITION_BYTES);
    replica_set_meta(r, STORE_COMPACTED, bytes, POSITION_BYTES + len);
}

// Starts a transaction that writes the unsaved state to the store. Entries that the snapshot covers
// are skipped.
static void write_file(struct replica *r)
{
    struct store_snapshot snapshot; // may be a local variable, because store_write() copies it
    bool has_snapshot = r->snapshots.stage == SNAPSHOTS_PREPARED;
    uint64_t done = has_snapshot ? r->snapshots.metadata.index : r->stored_snapshot;
    struct store_batch batch = {.me = &r->me, .entries = r->to_store};
    batch.from = r->save.from > done ? r->save.from : done + 1;
    batch.count = choose_entries(r, batch.from);
    for (size_t i = 0; i < batch.count; i++) {
        batch.changes_members |= batch.entries[i].type == RAFT_MEMBERS;
    }
    record_compaction(r);
    batch.values = r->values.list;
    batch.value_count = r->values.changed;
    if (has_snapshot) {
        snapshot.index = r->snapshots.metadata.index;
        snapshot.term = r->snapshots.metadata.term;
        snapshot.members_len =
            raft_codec_encode_members(&r->snapshots.metadata.members, snapshot.members);
        batch.snapshot = &snapshot;
        uint64_t members = fnv1a(FNV1A_BASIS, snapshot.members, snapshot.members_len);
        batch.changes_members |= members != r->stored_members;
        r->stored_members = members;
        snapshots_on_store_begin(&r->snapshots);
    }
    r->is_writing = true;
    r->is_writing_values = r->values.changed > 0;
    r->values.changed = 0;
    r->is_metadata_dirty = false;
    r->flushes.started_ns = clock_boottime_ns();
    store_write(r->store, &batch, on_stored, r);
}

struct replica_flushes replica_flushes(const struct replica *r)
{
    return r->flushes;
}

void persist_save(struct replica *r)
{
    bool has_snapshot = r->snapshots.stage == SNAPSHOTS_PREPARED;
    if (r->is_writing || snapshots_block_log_writes(&r->snapshots)) {
        return;
    }
    bool is_unsaved = raft_unsaved(r->raft, &r->save);
    is_unsaved = is_unsaved || (r->store != NULL && compaction_due_index(r, r->save.last) != 0);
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
    uint64_t last; // the log index of the last entry read from the store
    uint64_t snapshot_bytes;
    struct raft_members members; // the latest member list that could be read from the store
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
    struct replica *r = restore->replica;
    restore->last = entry->index;
    restore->is_invalid |= entry->type > RAFT_MEMBERS;
    compaction_count_entry(&r->compaction, entry->len);
    if (entry->index > r->applied) {
        restore->is_invalid |=
            entry->index != raft_last(r->raft) + 1 || !raft_restore(r->raft, &restored);
    } else if (entry->type == RAFT_COMMAND) {
        objects_apply(r->objects, entry->index, entry->data, entry->len);
    }
}

static void restore_chunk(void *context, const uint8_t *bytes, size_t len)
{
    struct restore_state *restore = context;
    restore->snapshot_bytes += len;
    restore->is_invalid |= !objects_load_next(restore->replica->objects, bytes, len);
}

static bool read_snapshot(struct restore_state *restore)
{
    struct replica *r = restore->replica;
    objects_load_begin(r->objects);
    bool ok =
        store_read_snapshot(r->store, restore_chunk, restore) == 0 && objects_load_end(r->objects);
    compaction_count_snapshot(&r->compaction, restore->snapshot_bytes, objects_bytes(r->objects));
    return ok;
}

// Sets `base` to the log position after which entries are loaded into memory at start-up. That is
// the later of two positions: the end of the stored snapshot, and the last entry that the previous
// run dropped from its in-memory log.
static bool read_base(const struct replica *r, const struct store_snapshot *snapshot,
                      struct raft_snapshot *base)
{
    size_t len;
    const uint8_t *bytes = replica_meta(r, STORE_COMPACTED, &len);
    if (len >= POSITION_BYTES && be_load(bytes, 8) > snapshot->index) {
        *base = (struct raft_snapshot){.index = be_load(bytes, 8), .term = be_load(bytes + 8, 8)};
        return raft_codec_decode_members(&base->members, bytes + POSITION_BYTES,
                                         len - POSITION_BYTES);
    }
    *base = (struct raft_snapshot){.index = snapshot->index, .term = snapshot->term};
    return raft_codec_decode_members(&base->members, snapshot->members, snapshot->members_len);
}

// Sets the default memory limit, which applies until a log entry sets another. The configured limit
// is stored at first, and the stored value is used once the store has a log. Replaying the log then
// gives the same results even if the configuration has changed (rule Q16).
static void pin_default_limit(struct replica *r, bool has_log)
{
    size_t len;
    uint8_t bytes[8];
    const uint8_t *pinned = replica_meta(r, STORE_MEMORY, &len);
    if (has_log && len == sizeof bytes) {
        objects_set_default_limit(r->objects, (size_t)be_load(pinned, sizeof bytes));
        return;
    }
    be_store(bytes, r->config.memory, sizeof bytes);
    replica_set_meta(r, STORE_MEMORY, bytes, sizeof bytes);
}

// Starts Raft and the objects from the snapshot and the log. The named values must have been read.
static bool read_state(struct restore_state *restore, const struct store_snapshot *snapshot)
{
    struct replica *r = restore->replica;
    struct raft_snapshot base;
    bool is_committed;
    if (!read_base(r, snapshot, &base)) {
        return false;
    }
    r->compaction = (struct compaction){0};
    pin_default_limit(r, snapshot->index > 0);
    raft_driver_init(r, &base, false);
    r->stored_snapshot = restore->last = snapshot->index;
    r->is_replaying = true;
    bool ok = (snapshot->index == 0 || read_snapshot(restore)) &&
              store_read_log(r->store, restore_entry, restore) == 0;
    r->is_replaying = false;
    restore->members = *raft_members(r->raft, &is_committed);
    return ok && !restore->is_invalid && restore->last >= base.index;
}

#define RECOVERY_TEXT                                                                          \
    "a leader will send the data if the other members can elect one; if they cannot, see \"A " \
    "lost majority\" in doc/optional/strict.md"

static bool has_other_voter(const struct replica *r, const struct raft_members *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].votes && members->list[i].id != r->me.id) {
            return true;
        }
    }
    return false;
}

// Recovers from a damaged store by dropping its log and snapshot (rule Q18). The member keeps its
// identity, term and vote, and does not vote until the leader has sent the data again.
static bool salvage(struct replica *r)
{
    static const struct raft_snapshot empty;
    char text[2 * sizeof r->errmsg + PATH_MAX];
    snprintf(text, sizeof text, "%s; the file is kept as %s.damaged; " RECOVERY_TEXT,
             store_error(r->store), r->config.file);
    replica_set_meta(r, STORE_COMPACTED, NULL, 0);
    replica_set_meta(r, "catching-up", "1", 1);
    struct store_batch batch = {
        .me = &r->me, .values = r->values.list, .value_count = r->values.count};
    if (r->has_failed || store_salvage(r->store, r->config.file, &batch) != 0) {
        return false;
    }
    r->config.callbacks->log(r->config.context, LOG_ERR, text);
    objects_load_begin(r->objects);
    objects_load_end(r->objects); // ending an incomplete snapshot load resets the objects to empty
    r->compaction = (struct compaction){0};
    raft_driver_init(r, &empty, false);
    return true;
}

static int fail_to_load(const struct replica *r, const char *cause, bool is_damaged, char *errmsg,
                        size_t size)
{
    snprintf(errmsg, size, "cannot load the store %s: %s%s", r->config.file,
             cause[0] != '\0' ? cause : "its data is corrupt or from a newer version",
             is_damaged ? "; restore a backup, or delete the store and join as a new member" : "");
    return -1;
}

// Handles a store that is intact, but lacks its last transactions (rule Q23). One of only two
// members may still vote: the other has every committed entry, and elects no shorter log.
static int recover_lost_tail(struct replica *r, const struct raft_members *members,
                             const struct store_snapshot *snapshot, char *errmsg, size_t size)
{
    static const char cause[] = "it lacks its last transactions, because its write-ahead log is "
                                "damaged or missing, or it is an old copy";
    char text[2 * sizeof r->errmsg + PATH_MAX];
    if (!has_other_voter(r, members)) {
        snprintf(text, sizeof text,
                 "%s; restore a backup, or delete its " STORE_MARK_SUFFIX
                 " file, start without them, and run `actorctl strict solo --lose-quorum` so that "
                 "fencing tokens do not repeat",
                 cause);
        return fail_to_load(r, text, false, errmsg, size);
    }
    snprintf(text, sizeof text, "the store %s is incomplete: %s; " RECOVERY_TEXT, r->config.file,
             cause);
    r->config.callbacks->log(r->config.context, LOG_ERR, text);
    if (members->count == 2 && members->list[0].votes && members->list[1].votes) {
        r->has_lost_tail = true;
        return 0;
    }
    replica_set_meta(r, "catching-up", "1", 1);
    // Raft takes that value only when it starts.
    return read_state(&(struct restore_state){.replica = r}, snapshot)
               ? 0
               : fail_to_load(r, store_error(r->store), false, errmsg, size);
}

static int read_store(struct replica *r, const struct store_snapshot *snapshot, char *errmsg,
                      size_t size)
{
    struct restore_state restore = {.replica = r};
    if (store_read_values(r->store, restore_value, &restore) == 0 &&
        read_state(&restore, snapshot)) {
        return store_is_behind(r->store)
                   ? recover_lost_tail(r, &restore.members, snapshot, errmsg, size)
                   : 0;
    }
    bool is_damaged = store_is_damaged(r->store);
    if (is_damaged && !r->is_restored && has_other_voter(r, &restore.members) && salvage(r)) {
        return 0;
    }
    return fail_to_load(r, store_error(r->store), is_damaged, errmsg, size);
}

static bool is_backup_valid(void *context)
{
    const struct restore_state *restore = context;
    return objects_load_end(restore->replica->objects);
}

static bool restore_backup(struct replica *r, char *errmsg, size_t size)
{
    char cause[sizeof r->errmsg];
    struct restore_state restore = {.replica = r};
    struct store_verifier verifier = {restore_chunk, is_backup_valid, &restore};
    objects_load_begin(r->objects);
    if (store_restore(r->config.file, r->config.backup, &verifier, cause, sizeof cause)) {
        return true;
    }
    snprintf(errmsg, size, "cannot restore %s: %s", r->config.backup, cause);
    return false;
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
    if (r->config.backup != NULL && !restore_backup(r, errmsg, errmsg_size)) {
        return -1;
    }
    int error = store_open(&r->store, r->config.loop, r->config.file, &r->me, &snapshot, errmsg,
                           errmsg_size);
    if (error == STORE_DAMAGED) {
        char cause[sizeof r->errmsg];
        snprintf(cause, sizeof cause, "%s", errmsg);
        return fail_to_load(r, cause, true, errmsg, errmsg_size);
    }
    if (error != 0) {
        return -1;
    }
    // A store with a cluster id but no member id is a restored backup. Testing the store's content
    // also catches a restore that an earlier process did not finish.
    r->is_restored = r->me.id == 0 && r->me.cluster != 0;
    r->snapshots.store = r->store;
    if (r->me.id == 0) {
        randombytes_buf(&r->me.id, sizeof r->me.id);
        r->is_metadata_dirty = true;
    }
    return read_store(r, &snapshot, errmsg, errmsg_size);
}
