// SPDX-License-Identifier: MIT
// Steps Raft, applies committed entries to the objects and executes the other effects.
#include "os/clock.h"
#include "raft_codec.h"
#include "replica_internal.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { APPEND_BYTES = 256 * 1024 }; // the maximum of entry bytes per message

static void do_nothing(uv_idle_t *idle)
{
    (void)idle; // an active idle handle keeps the loop from blocking
}

// Schedules run() for after the loop's next I/O phase.
void replica_wake(struct replica *m)
{
    if (!m->is_closing) {
        uv_idle_start(&m->stay_awake, do_nothing);
    }
}

// Stops the member for good. after_reading() reports the failure.
void replica_fail(struct replica *m, const char *why)
{
    if (!m->has_failed) {
        m->has_failed = true;
        snprintf(m->why, sizeof m->why, "%s", why);
        replica_wake(m);
    }
}

static uint32_t random_u32(void *context)
{
    (void)context;
    return randombytes_random();
}

void raft_driver_init(struct replica *m, const struct raft_snapshot *snapshot, bool is_new)
{
    struct raft_config config = {.id = m->me.id,
                                 .election_ns = m->config.election_ns,
                                 .headers = m->headers,
                                 .headers_max = LOG_ENTRIES,
                                 .bytes = m->log,
                                 .bytes_max = LOG_BYTES,
                                 .append_max = APPEND_BYTES,
                                 .random_u32 = random_u32};
    struct raft_saved saved = {
        .term = m->me.term, .vote = m->me.vote, .snapshot = *snapshot, .is_new = is_new};
    m->raft = raft_init(m->raft, &config, &saved, clock_boottime_ns());
    m->applied = m->stored_snapshot = snapshot->index;
    m->stored_seq = 0;
}

// --- Effects -------------------------------------------------------------------------------------

static void send_or_hold(struct replica *m, const struct raft_effect *effect)
{
    uint64_t to = effect->send.message.to;
    m->letter.from = m->letter.to = 0;
    if (!raft_codec_encode(&m->letter, m->raft, &effect->send.message)) {
        return; // Raft treats this as a lost message
    }
    size_t len = buffer_len(&m->letter);
    // The successor may lead at once, so the program must first learn that its own role has ended.
    bool follows_events = effect->send.message.type == RAFT_TIMEOUT_NOW;
    if (effect->send.after <= m->stored_seq && STAILQ_EMPTY(&m->held) && !follows_events) {
        uv_buf_t body = uv_buf_init((char *)m->letter.bytes, (unsigned)len);
        mesh_send(m->mesh, to, FRAME_RAFT, &body, 1);
        return;
    }
    struct held *held = malloc(sizeof *held + len);
    if (held != NULL) {
        held->after = effect->send.after;
        held->to = to;
        held->len = len;
        memcpy(held->body, m->letter.bytes, len);
        STAILQ_INSERT_TAIL(&m->held, held, next);
    }
}

void raft_driver_send_held(struct replica *m)
{
    struct held *held;
    while ((held = STAILQ_FIRST(&m->held)) != NULL && held->after <= m->stored_seq) {
        uv_buf_t body = uv_buf_init((char *)held->body, (unsigned)held->len);
        mesh_send(m->mesh, held->to, FRAME_RAFT, &body, 1);
        STAILQ_REMOVE_HEAD(&m->held, next);
        free(held);
    }
}

static void add_news(struct replica *m, const struct raft_effect *effect)
{
    if (m->news_count == m->news_room) {
        size_t capacity = m->news_room * 2 + 16;
        struct raft_effect *news = realloc(m->news, capacity * sizeof *news);
        if (news == NULL) {
            replica_fail(m, "there is no memory");
            return;
        }
        m->news = news;
        m->news_room = capacity;
    }
    m->news[m->news_count++] = *effect;
}

void raft_driver_apply(struct replica *m, uint64_t index)
{
    while (m->applied < index) {
        struct raft_entry entry = raft_entry(m->raft, ++m->applied);
        if (entry.type == RAFT_COMMAND) {
            objects_apply(m->objects, m->applied, entry.data, entry.len);
        }
    }
}

static bool load(struct replica *m, const uint8_t *bytes, size_t len)
{
    objects_load_begin(m->objects);
    return objects_load_next(m->objects, bytes, len) && objects_load_end(m->objects);
}

static void install(struct replica *m)
{
    struct snapshots_incoming *incoming = &m->snapshots.incoming;
    if (!load(m, buffer_front(&incoming->bytes), buffer_len(&incoming->bytes))) {
        replica_fail(m, "the leader's snapshot is no state that this version knows");
        return;
    }
    m->applied = incoming->metadata.index;
    snapshots_install(&m->snapshots, &incoming->metadata, &incoming->bytes);
}

static void carry_out(struct replica *m, const struct raft_effect *effect)
{
    switch (effect->type) {
    case RAFT_SEND:
        send_or_hold(m, effect);
        return;
    case RAFT_SEND_SNAPSHOT:
        if (m->snapshots.metadata.index + 1 < raft_first(m->raft)) {
            snapshots_invalidate(&m->snapshots);
        }
        snapshots_schedule_send(&m->snapshots, effect->id);
        return;
    case RAFT_INSTALL_SNAPSHOT: // raft_driver_step() has already installed the snapshot
        break;
    case RAFT_SAFETY_VIOLATION:
        replica_fail(m, effect->text);
        return;
    case RAFT_LEASE_ACQUIRED:
        objects_become_leader(m->objects, raft_term(m->raft), clock_boottime_ns());
        break;
    case RAFT_LEASE_ENDED:
        objects_become_follower(m->objects);
        break;
    case RAFT_LEASE_RENEWED:
    case RAFT_LEADER:
    case RAFT_READS_READY:
    case RAFT_READS_FAILED:
    case RAFT_MEMBERS_CHANGED:
    case RAFT_REMOVED:
        break;
    }
    add_news(m, effect);
}

// --- Inputs --------------------------------------------------------------------------------------

// Applies all committed entries before handling the other effects, so that they see current state.
void raft_driver_step(struct replica *m, struct raft_input input)
{
    if (m->has_failed) {
        return;
    }
    input.now_ns = clock_boottime_ns();
    raft_step(m->raft, &input, &m->effects);
    for (uint32_t i = 0; i < m->effects.count; i++) {
        if (m->effects.items[i].type == RAFT_INSTALL_SNAPSHOT) {
            install(m);
        }
    }
    if (m->applied != raft_committed(m->raft)) {
        objects_set_time(m->objects, clock_boottime_ns());
        raft_driver_apply(m, raft_committed(m->raft));
    }
    for (uint32_t i = 0; i < m->effects.count && !m->has_failed; i++) {
        carry_out(m, &m->effects.items[i]);
    }
    replica_wake(m);
}

enum raft_result replica_input(struct replica *m, struct raft_input input)
{
    raft_driver_step(m, input);
    return m->has_failed ? RAFT_NOT_LEADER : m->effects.result;
}

enum raft_result replica_propose(struct replica *m, const uint8_t *command, size_t len,
                                 uint64_t *index)
{
    struct raft_entry entry = {.len = (uint32_t)len, .data = command};
    enum raft_result result =
        replica_input(m, (struct raft_input){.type = RAFT_IN_PROPOSE, .entry = entry});
    *index = m->effects.index;
    return result;
}
