// SPDX-License-Identifier: MIT
// Log compaction policy. The in-memory log has a fixed capacity, so old entries are discarded soon
// after they are durable. The stored log is truncated only by a snapshot. A snapshot writes the
// whole state, so the interval between snapshots grows with the size of the state.
#include "base/os/clock.h"
#include "base/util/time_units.h"
#include "replica_internal.h"

#include <syslog.h>

enum {
    // Bytes of recent log entries that compaction keeps for lagging members.
    TAIL_BYTES = 1024 * 1024,
    SLACK_BYTES = 2 * 1024 * 1024, // how much obsolete data any store may hold, even a small store
    // The overhead in bytes that each entry adds to the estimated size of the stored log. With it,
    // even tiny entries eventually trigger a snapshot, which limits the replay after a restart.
    ENTRY_COST = 96,
    // Log entries are kept for a member that is receiving a snapshot until it has made no progress
    // for this many seconds.
    STALL_S = 5,
    RETRY_S = 2, // the pause after a failed snapshot
};

// --- The log in memory ---------------------------------------------------------------------------

// Returns whether log entries must still be kept for a member that is receiving a snapshot. That
// ends when the member stops making progress, or when entries that it needs are already gone.
static bool is_in_force(const struct replica *r, const struct compaction_hold *hold)
{
    return hold->index + 1 >= raft_first(r->raft) && clock_boottime_ns() < hold->until_ns;
}

// Returns the index up to which the log may be discarded: `index`, or a lower one if a member that
// is receiving a snapshot will need the entries after it. Returns 0 if nothing can be discarded.
static uint64_t limit_to_holds(const struct replica *r, uint64_t index)
{
    for (uint32_t i = 0; i < r->compaction.hold_count; i++) {
        const struct compaction_hold *hold = &r->compaction.holds[i];
        index = hold->index < index && is_in_force(r, hold) ? hold->index : index;
    }
    return index >= raft_first(r->raft) ? index : 0;
}

// Returns the last log index that may be discarded, or 0 if none. About TAIL_BYTES of entries,
// counted back from `index`, are kept so that lagging members can catch up without a snapshot.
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
    uint64_t index = r->applied < stored ? r->applied : stored;
    bool is_due = is_log_longer(r, TAIL_BYTES + COMPACT_BYTES, LOG_ENTRIES / 2) &&
                  limit_to_holds(r, index) != 0;
    return is_due ? limit_to_holds(r, before_tail(r, index)) : 0;
}

void compaction_discard(struct replica *r, uint64_t index)
{
    index = limit_to_holds(r, index);
    if (index != 0) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index});
    }
}

// --- Keeping log entries for members that receive a snapshot (rule Q22) --------------------------

static void add_hold(struct compaction *c, uint64_t id, int64_t now_ns)
{
    for (uint32_t i = 0; i < c->hold_count; i++) {
        if (c->holds[i].id == id) {
            return;
        }
    }
    if (c->hold_count < RAFT_MEMBERS_MAX) {
        c->holds[c->hold_count++] =
            (struct compaction_hold){.id = id, .until_ns = now_ns + STALL_S * NS_PER_S};
    }
}

// Updates `hold`, the record that keeps log entries from being discarded while a member receives a
// snapshot and the entries after it. Returns false when the record can be deleted. The record of a
// stalled transfer is kept although it has expired, or add_hold() would restart its timeout.
static bool update_hold(const struct replica *r, struct compaction_hold *hold, int64_t now_ns)
{
    const struct snapshots_receiver *receiver = snapshots_find_receiver(&r->snapshots, hold->id);
    uint64_t match;
    int64_t heard_ns;
    if (!raft_progress(r->raft, hold->id, &match, &heard_ns) || !mesh_is_up(r->mesh, hold->id)) {
        return false;
    }
    hold->is_sending = receiver != NULL;
    if (receiver != NULL) {
        if (receiver->acked > hold->acked) {
            hold->until_ns = now_ns + STALL_S * NS_PER_S;
        }
        hold->acked = receiver->acked;
        hold->index = r->snapshots.metadata.index;
        return true;
    }
    if (match > hold->index) {
        hold->index = match;
        hold->until_ns = now_ns + STALL_S * NS_PER_S;
        return match < before_tail(r, r->applied);
    }
    return now_ns < hold->until_ns;
}

static void update_holds(struct replica *r, int64_t now_ns)
{
    struct compaction *c = &r->compaction;
    for (uint32_t i = 0; i < r->snapshots.count; i++) {
        add_hold(c, r->snapshots.receivers[i].id, now_ns);
    }
    for (uint32_t i = 0; i < c->hold_count;) {
        if (update_hold(r, &c->holds[i], now_ns)) {
            i++;
        } else {
            c->holds[i] = c->holds[--c->hold_count];
        }
    }
}

// Returns whether a snapshot is being sent to a member and is making progress. Taking a new
// snapshot would restart that transfer.
static bool is_transfer_running(const struct replica *r)
{
    for (uint32_t i = 0; i < r->compaction.hold_count; i++) {
        const struct compaction_hold *hold = &r->compaction.holds[i];
        if (hold->is_sending && r->snapshots.is_complete && is_in_force(r, hold)) {
            return true;
        }
    }
    return false;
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

// Returns the stored size at which a snapshot is due: about twice the size of the state, so that
// the snapshot frees at least as many bytes as it writes.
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

// Schedules a retry after a failed snapshot, and logs only the first failure of a series. The
// previous snapshot and the log remain in the store.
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
    update_holds(r, now_ns);
    if (r->store == NULL) { // a memory-only member discards old log entries without a snapshot
        compaction_discard(r, r->wants_snapshot ? before_tail(r, r->applied)
                                                : compaction_due_index(r, r->applied));
        r->wants_snapshot = false;
    }
    bool is_due = r->store != NULL && is_snapshot_due(r) && !is_transfer_running(r);
    if (r->snapshots.stage != SNAPSHOTS_IDLE || now_ns < c->retry_ns ||
        !(is_due || snapshots_are_wanted(&r->snapshots))) {
        return;
    }
    struct raft_snapshot metadata;
    raft_describe_snapshot(r->raft, r->applied, &metadata);
    r->wants_snapshot = false;
    c->covered_bytes = c->log_bytes;
    snapshots_begin(&r->snapshots, &metadata, is_due);
    update_holds(r, now_ns); // keep the log entries that receivers need after the new snapshot
}

void replica_compact(struct replica *r)
{
    r->wants_snapshot = true;
    replica_wake(r);
}
