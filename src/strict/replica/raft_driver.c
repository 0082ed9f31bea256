// SPDX-License-Identifier: MIT
// Feeds inputs to the Raft state machine and carries out its outputs (effects), such as sending
// messages. Applies committed entries to the replicated objects.
#include "base/os/clock.h"
#include "raft_codec.h"
#include "replica_internal.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

enum { APPEND_BYTES = 256 * 1024 }; // the maximum size of the log entries in one message, in bytes

static void do_nothing(uv_idle_t *idle)
{
    (void)idle; // an active idle handle keeps the loop from blocking
}

// Schedules run() for after the loop's next I/O phase.
void replica_wake(struct replica *r)
{
    // Do nothing while the replica is closing or not yet open; replica_open() wakes the loop
    // itself.
    if (!r->is_closing && r->open_handles > 0) {
        uv_idle_start(&r->idle, do_nothing);
    }
}

// Marks the member as failed, which stops it permanently. after_io() later reports `errmsg` to the
// application.
void replica_fail(struct replica *r, const char *errmsg)
{
    if (!r->has_failed) {
        r->has_failed = true;
        snprintf(r->errmsg, sizeof r->errmsg, "%s", errmsg);
        replica_wake(r);
    }
}

static uint32_t random_u32(void *context)
{
    (void)context;
    return randombytes_random();
}

// --- Persistent state beside the term and vote ---------------------------------------------------

// Key of the stored election timeout, in decimal nanoseconds (rule Q11).
static const char election_name[] = "election";
// Key that is present in the store while this member recovers from data loss (rule Q12).
static const char catching_up_name[] = "catching-up";

// Sets a named value to a text, to be stored with the next transaction. NULL deletes the value.
static void store_text(struct replica *r, const char *name, const char *text)
{
    struct store_value value = {.data = (const uint8_t *)text,
                                .len = text != NULL ? strlen(text) : 0};
    snprintf(value.name, sizeof value.name, "%s", name);
    if (!named_values_set(&r->values, &value)) {
        replica_fail(r, "out of memory");
    }
}

static void store_promise(struct replica *r)
{
    if (r->promise_ns != raft_promise_ns(r->raft)) {
        char text[24];
        r->promise_ns = raft_promise_ns(r->raft);
        snprintf(text, sizeof text, "%" PRId64, r->promise_ns);
        store_text(r, election_name, text);
    }
}

static void store_catching_up(struct replica *r)
{
    if (r->is_catching_up == raft_is_catching_up(r->raft)) {
        return;
    }
    r->is_catching_up = !r->is_catching_up;
    store_text(r, catching_up_name, r->is_catching_up ? "1" : NULL);
    r->config.callbacks->log(
        r->config.context, r->is_catching_up ? LOG_WARNING : LOG_INFO,
        r->is_catching_up ? "the store lacks acknowledged entries (an old copy, or damage): this "
                            "member does not vote until it has caught up, which needs a majority "
                            "of the others"
                          : "this member has caught up");
}

static void log_disk_stall(struct replica *r, int64_t now_ns)
{
    if (r->is_disk_stalled == raft_is_disk_stalled(r->raft, now_ns)) {
        return;
    }
    char text[384];
    r->is_disk_stalled = !r->is_disk_stalled;
    snprintf(text, sizeof text, "writing to the store %s %s",
             r->config.file != NULL ? r->config.file : "in memory",
             r->is_disk_stalled ? "has stalled, so this member cannot lead; check the disk"
                                : "has resumed");
    r->config.callbacks->log(r->config.context, r->is_disk_stalled ? LOG_WARNING : LOG_INFO, text);
}

void raft_driver_init(struct replica *r, const struct raft_snapshot *snapshot, bool is_new)
{
    struct raft_config config = {.id = r->me.id,
                                 .election_ns = r->config.election_ns,
                                 .headers = r->headers,
                                 .headers_max = LOG_ENTRIES,
                                 .bytes = r->log,
                                 .bytes_max = LOG_BYTES,
                                 .append_max = APPEND_BYTES,
                                 .random_u32 = random_u32};
    if (is_new) {
        store_text(r, catching_up_name, NULL);
    }
    const struct store_value *promise = named_values_find(&r->values, election_name);
    struct raft_saved saved = {
        .term = r->me.term,
        .vote = r->me.vote,
        .snapshot = *snapshot,
        .is_new = is_new,
        .promise_ns = promise != NULL ? strtoll((const char *)promise->data, NULL, 10) : 0,
        .is_catching_up = named_values_find(&r->values, catching_up_name) != NULL};
    r->raft = raft_init(r->raft, &config, &saved, clock_boottime_ns());
    r->applied = r->stored_snapshot = snapshot->index;
    r->stored_seq = 0;
    store_promise(r);
}

// --- Effects -------------------------------------------------------------------------------------

static void send_or_hold(struct replica *r, const struct raft_effect *effect)
{
    uint64_t to = effect->send.message.to;
    r->encoded.from = r->encoded.to = 0;
    if (!raft_codec_encode(&r->encoded, r->raft, &effect->send.message)) {
        return; // drop the message; Raft tolerates lost messages
    }
    size_t len = buffer_len(&r->encoded);
    // Delay the message that hands leadership to another member until the application has received
    // its pending events. The successor may take over at once, so the application must already know
    // that this node no longer leads.
    bool follows_events = effect->send.message.type == RAFT_TIMEOUT_NOW;
    if (effect->send.after <= r->stored_seq && STAILQ_EMPTY(&r->held) && !follows_events) {
        uv_buf_t body = uv_buf_init((char *)r->encoded.bytes, (unsigned)len);
        mesh_send(r->mesh, to, FRAME_RAFT, &body, 1);
        return;
    }
    if (r->is_disk_stalled && effect->send.message.type == RAFT_APPEND_RESPONSE) {
        return; // drop the response: while the disk is stalled, each heartbeat would queue another
    }
    struct held *held = malloc(sizeof *held + len);
    if (held != NULL) {
        held->after = effect->send.after;
        held->to = to;
        held->len = len;
        memcpy(held->body, r->encoded.bytes, len);
        STAILQ_INSERT_TAIL(&r->held, held, next);
    }
}

void raft_driver_send_held(struct replica *r)
{
    struct held *held;
    while ((held = STAILQ_FIRST(&r->held)) != NULL && held->after <= r->stored_seq) {
        uv_buf_t body = uv_buf_init((char *)held->body, (unsigned)held->len);
        mesh_send(r->mesh, held->to, FRAME_RAFT, &body, 1);
        STAILQ_REMOVE_HEAD(&r->held, next);
        free(held);
    }
}

static void queue_event(struct replica *r, const struct raft_effect *effect)
{
    if (r->event_count == r->event_capacity) {
        size_t capacity = r->event_capacity * 2 + 16;
        struct raft_effect *events = realloc(r->events, capacity * sizeof *events);
        if (events == NULL) {
            replica_fail(r, "out of memory");
            return;
        }
        r->events = events;
        r->event_capacity = capacity;
    }
    r->events[r->event_count++] = *effect;
}

void raft_driver_apply(struct replica *r, uint64_t index)
{
    while (r->applied < index) {
        struct raft_entry entry = raft_entry(r->raft, ++r->applied);
        if (entry.type == RAFT_COMMAND) {
            objects_apply(r->objects, r->applied, entry.data, entry.len);
        }
    }
}

static void install(struct replica *r)
{
    struct snapshots_incoming *incoming = &r->snapshots.incoming;
    if (!objects_install(r->objects, buffer_front(&incoming->bytes),
                         buffer_len(&incoming->bytes))) {
        replica_fail(r, "cannot load the leader's snapshot: it is corrupt or from a newer version");
        return;
    }
    r->applied = incoming->metadata.index;
    snapshots_install(&r->snapshots, &incoming->metadata, &incoming->bytes);
    objects_report_install(r->objects);
}

static void execute(struct replica *r, const struct raft_effect *effect)
{
    switch (effect->type) {
    case RAFT_SEND:
        send_or_hold(r, effect);
        return;
    case RAFT_SEND_SNAPSHOT:
        if (r->snapshots.metadata.index + 1 < raft_first(r->raft)) {
            snapshots_invalidate(&r->snapshots);
        }
        snapshots_schedule_send(&r->snapshots, effect->id);
        return;
    case RAFT_INSTALL_SNAPSHOT: // raft_driver_step() has already installed the snapshot
        break;
    case RAFT_SAFETY_VIOLATION:
        replica_fail(r, effect->text);
        return;
    case RAFT_LEASE_ACQUIRED:
        objects_become_leader(r->objects, raft_term(r->raft), clock_boottime_ns());
        break;
    case RAFT_LEASE_ENDED:
        objects_become_follower(r->objects);
        break;
    case RAFT_LEASE_RENEWED:
    case RAFT_LEADER:
    case RAFT_READS_READY:
    case RAFT_READS_FAILED:
    case RAFT_MEMBERS_CHANGED:
    case RAFT_REMOVED:
        break;
    }
    queue_event(r, effect);
}

// --- Inputs --------------------------------------------------------------------------------------

// Feeds one input to Raft. Newly committed entries are applied before Raft's other outputs are
// handled, so that their handlers see the current state of the objects.
void raft_driver_step(struct replica *r, struct raft_input input)
{
    if (r->has_failed) {
        return;
    }
    input.now_ns = clock_boottime_ns();
    raft_step(r->raft, &input, &r->effects);
    store_promise(r);
    store_catching_up(r);
    log_disk_stall(r, input.now_ns);
    for (uint32_t i = 0; i < r->effects.count; i++) {
        if (r->effects.items[i].type == RAFT_INSTALL_SNAPSHOT) {
            install(r);
        }
    }
    // If loading a received snapshot has just failed, apply nothing more: Raft has already
    // discarded the log entries that the old state would need next.
    if (r->has_failed) {
        return;
    }
    if (r->applied != raft_committed(r->raft)) {
        objects_set_time(r->objects, clock_boottime_ns());
        raft_driver_apply(r, raft_committed(r->raft));
    }
    for (uint32_t i = 0; i < r->effects.count && !r->has_failed; i++) {
        execute(r, &r->effects.items[i]);
    }
    replica_wake(r);
}

enum raft_result replica_input(struct replica *r, struct raft_input input)
{
    raft_driver_step(r, input);
    return r->has_failed ? RAFT_NOT_LEADER : r->effects.result;
}

enum raft_result replica_propose(struct replica *r, const uint8_t *command, size_t len,
                                 uint64_t *index)
{
    struct raft_entry entry = {.len = (uint32_t)len, .data = command};
    enum raft_result result =
        replica_input(r, (struct raft_input){.type = RAFT_IN_PROPOSE, .entry = entry});
    *index = r->effects.index;
    return result;
}
