// SPDX-License-Identifier: MIT
// Decides when the log is compacted. The log in memory has a fixed capacity and is compacted often,
// as soon as the store has the entries. The log in the store is replaced by a snapshot, which costs
// as much as the state is large, and is therefore due only in proportion to that size.
#include "os/clock.h"
#include "replica_internal.h"
#include "util/time_units.h"

#include <syslog.h>

enum {
    TAIL_BYTES = 1024 * 1024,      // the log tail that survives compaction
    SLACK_BYTES = 2 * 1024 * 1024, // obsolete data that a store of any size may hold
    ENTRY_COST = 96, // the bytes that an entry counts beyond its payload; bounds the replay time
    INSTALL_S = 5,   // the time that a member gets to load a snapshot and request the next entries
    RETRY_S = 2,     // the pause after a failed snapshot
};

// --- The log in memory ---------------------------------------------------------------------------

// Returns the last index to discard so that a tail before `index` remains for lagging members, or
// 0 if there is nothing to discard.
static uint64_t before_tail(const struct replica *r, uint64_t index)
{
    uint64_t retained = 0, first = raft_first(r->raft);
    for (uint64_t bytes = 0; index >= first && bytes < TAIL_BYTES && retained < LOG_ENTRIES / 8;
         retained++) {
        bytes += raft_entry(r->raft, index--).len + 1;
    }
    return index >= first ? index : 0;
}

static bool is_log_longer(const struct replica *r, uint64_t bytes, uint64_t entries)
{
    return raft_bytes_used(r->raft) > bytes ||
           raft_last(r->raft) + 1 - raft_first(r->raft) > entries;
}

uint64_t compaction_due_index(const struct replica *r, uint64_t stored)
{
    // The receiver of a snapshot needs all entries after it, so they stay while there is room.
    bool is_due = clock_boottime_ns() < r->compaction.hold_until_ns
                      ? is_log_longer(r, LOG_BYTES / 4 * 3, LOG_ENTRIES / 4 * 3)
                      : is_log_longer(r, TAIL_BYTES + COMPACT_BYTES, LOG_ENTRIES / 2);
    return is_due ? before_tail(r, r->applied < stored ? r->applied : stored) : 0;
}

void compaction_discard(struct replica *r, uint64_t index)
{
    if (index >= raft_first(r->raft)) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index});
    }
}

// --- The log in the store ------------------------------------------------------------------------

void compaction_count_entry(struct compaction *c, size_t len)
{
    c->log_bytes += len + ENTRY_COST;
}

void compaction_count_snapshot(struct compaction *c, uint64_t bytes, uint64_t objects_bytes)
{
    c->snapshot_bytes = bytes;
    c->unreported_bytes = bytes > objects_bytes ? bytes - objects_bytes : 0;
}

void compaction_on_snapshot_stored(struct replica *r)
{
    struct compaction *c = &r->compaction;
    const struct snapshots *s = &r->snapshots;
    c->log_bytes = s->is_local ? c->log_bytes - c->covered_bytes : 0;
    c->covered_bytes = 0;
    compaction_count_snapshot(c, buffer_len(&s->bytes), s->objects_bytes);
    if (s->is_local) {
        compaction_discard(r, before_tail(r, s->metadata.index));
    }
}

// A snapshot is due when the store holds twice the state. It then frees at least as many bytes as
// it writes.
static uint64_t due_bytes(const struct replica *r)
{
    return 2 * (objects_bytes(r->objects) + r->compaction.unreported_bytes) + SLACK_BYTES;
}

uint64_t compaction_peak_bytes(const struct replica *r)
{
    return due_bytes(r) + r->compaction.snapshot_bytes;
}

static bool is_snapshot_due(const struct replica *r)
{
    const struct compaction *c = &r->compaction;
    return r->applied > r->stored_snapshot &&
           (r->wants_snapshot || c->snapshot_bytes + c->log_bytes > due_bytes(r));
}

// Reports the first of a series of failures. The previous snapshot and the log remain in the store.
static void postpone_snapshot(struct replica *r, int64_t now_ns)
{
    if (now_ns > r->compaction.retry_ns + RETRY_S * NS_PER_S || r->compaction.retry_ns == 0) {
        r->config.callbacks->log(r->config.context, LOG_WARNING,
                                 "cannot take a snapshot: a custom object's save function failed, "
                                 "or memory ran out; the log is kept until a snapshot succeeds");
    }
    r->snapshots.is_abandoned = false;
    r->compaction.retry_ns = now_ns + RETRY_S * NS_PER_S;
}

void compaction_poll(struct replica *r)
{
    struct compaction *c = &r->compaction;
    int64_t now_ns = clock_boottime_ns();
    if (r->snapshots.is_abandoned) {
        postpone_snapshot(r, now_ns);
    }
    if (r->snapshots.count > 0) {
        c->hold_until_ns = now_ns + INSTALL_S * NS_PER_S;
    }
    if (r->store == NULL) { // snapshots exist only to be sent
        compaction_discard(r, r->wants_snapshot ? before_tail(r, r->applied)
                                                : compaction_due_index(r, r->applied));
        r->wants_snapshot = false;
    }
    bool is_due = r->store != NULL && is_snapshot_due(r);
    if (r->snapshots.stage != SNAPSHOTS_IDLE || now_ns < c->retry_ns ||
        !(is_due || snapshots_are_wanted(&r->snapshots))) {
        return;
    }
    struct raft_snapshot metadata;
    raft_describe_snapshot(r->raft, r->applied, &metadata);
    r->wants_snapshot = false;
    c->covered_bytes = c->log_bytes;
    snapshots_begin(&r->snapshots, &metadata, is_due);
}

void replica_compact(struct replica *r)
{
    r->wants_snapshot = true;
    replica_wake(r);
}
