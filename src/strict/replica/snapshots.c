// SPDX-License-Identifier: MIT
// Creates, sends and receives snapshots in chunks.
#include "snapshots.h"

#include "base/util/byte_order.h"
#include "raft_codec.h"

#include <assert.h>
#include <string.h>

enum {
    // Snapshot bytes serialized per loop iteration, which takes about 1 ms.
    SLICE_BYTES = 256 * 1024,
    CHUNK_BYTES = 64 * 1024,
    WINDOW_BYTES = 512 * 1024, // the maximum number of unacknowledged snapshot bytes per receiver
    CHUNK_HEAD_BYTES = 16, // size of a chunk's header: its offset and the snapshot's total length
    // Size of a snapshot's header: term, log index, that entry's term, sender, receiver and member
    // list length.
    METADATA_BYTES = 5 * 8 + 2,
};

// The maximum size of a received snapshot. It is based on the highest memory limit that any cluster
// can have, because the cluster's limit may exceed the one configured on this member.
#define RECEIVED_BYTES_MAX (2 * OBJECTS_LIMIT_MAX + SLICE_BYTES)

void snapshots_free(struct snapshots *s)
{
    buffer_free(&s->bytes);
    buffer_free(&s->incoming.bytes);
}

// --- Creating a snapshot -------------------------------------------------------------------------

static void discard_bytes(struct snapshots *s)
{
    if (s->count == 0 && s->stage == SNAPSHOTS_IDLE) {
        buffer_free(&s->bytes);
        s->is_complete = false;
    }
}

static void end(struct snapshots *s)
{
    s->stage = SNAPSHOTS_IDLE;
    discard_bytes(s);
}

static void begin(struct snapshots *s, const struct raft_snapshot *metadata, bool is_local)
{
    assert(s->stage == SNAPSHOTS_IDLE);
    s->metadata = *metadata;
    s->is_local = is_local;
    s->is_for_store = true;
    s->objects_bytes = objects_bytes(s->objects);
    s->is_complete = false;
    s->bytes.from = s->bytes.to = 0;
    s->stage = SNAPSHOTS_SERIALIZING;
    for (uint32_t i = 0; i < s->count; i++) {
        s->receivers[i].sent = s->receivers[i].acked = 0;
    }
}

void snapshots_begin(struct snapshots *s, const struct raft_snapshot *metadata, bool is_for_store)
{
    begin(s, metadata, true);
    s->is_for_store = is_for_store;
    objects_save_begin(s->objects);
}

static void on_prepared(void *context, int error)
{
    struct snapshots *s = context;
    if (error != 0) {
        s->error = store_error(s->store);
    } else {
        s->stage = SNAPSHOTS_PREPARED;
    }
    s->wake(s->context);
}

// Passes the complete snapshot data to the store.
static void prepare(struct snapshots *s)
{
    s->is_complete = true;
    if (!s->is_for_store) {
        end(s);
        return;
    }
    if (s->store == NULL) {
        s->stage = SNAPSHOTS_PREPARED;
        return;
    }
    s->stage = SNAPSHOTS_PREPARING;
    store_prepare_snapshot(s->store, buffer_front(&s->bytes), buffer_len(&s->bytes), on_prepared,
                           s);
}

// Aborts a snapshot because serializing the objects has failed. Normally the snapshot is retried
// later. If it was to be a new cluster's initial state, the error is fatal, because the cluster has
// nothing else to start from.
static void abandon(struct snapshots *s)
{
    objects_save_abort(s->objects);
    end(s);
    s->is_abandoned = s->is_local;
    if (!s->is_local) {
        s->error = "cannot create the cluster's first snapshot: a custom object's save function "
                   "failed, or memory ran out";
    }
}

static void save_slice(struct snapshots *s)
{
    for (size_t left = SLICE_BYTES; left > 0;) {
        uint8_t *to = buffer_extend(&s->bytes, CHUNK_BYTES);
        size_t len = to != NULL ? objects_save_next(s->objects, to, CHUNK_BYTES) : 0;
        if (to == NULL || objects_save_has_failed(s->objects)) {
            abandon(s);
            return;
        }
        s->bytes.to -= CHUNK_BYTES - len;
        if (len < CHUNK_BYTES) {
            prepare(s);
            return;
        }
        left -= len < left ? len : left;
    }
}

void snapshots_install(struct snapshots *s, const struct raft_snapshot *metadata,
                       struct buffer *bytes)
{
    begin(s, metadata, false);
    if (bytes != NULL) {
        buffer_free(&s->bytes);
        s->bytes = *bytes;
        *bytes = (struct buffer){0};
        prepare(s);
        return;
    }
    objects_save_begin(s->objects);
    while (s->stage == SNAPSHOTS_SERIALIZING) {
        save_slice(s);
    }
}

bool snapshots_block_log_writes(const struct snapshots *s)
{
    return !s->is_local && (s->stage == SNAPSHOTS_SERIALIZING || s->stage == SNAPSHOTS_PREPARING);
}

void snapshots_on_store_begin(struct snapshots *s)
{
    s->stage = SNAPSHOTS_STORING;
}

void snapshots_on_stored(struct snapshots *s)
{
    end(s);
}

// --- Sending a snapshot --------------------------------------------------------------------------

void snapshots_invalidate(struct snapshots *s)
{
    s->is_complete = s->is_complete && s->stage != SNAPSHOTS_IDLE;
}

const struct snapshots_receiver *snapshots_find_receiver(const struct snapshots *s, uint64_t id)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->receivers[i].id == id) {
            return &s->receivers[i];
        }
    }
    return NULL;
}

void snapshots_schedule_send(struct snapshots *s, uint64_t id)
{
    if (snapshots_find_receiver(s, id) == NULL && s->count < RAFT_MEMBERS_MAX) {
        s->receivers[s->count++] = (struct snapshots_receiver){.id = id};
    }
}

bool snapshots_are_wanted(const struct snapshots *s)
{
    return s->count > 0 && !s->is_complete && s->stage == SNAPSHOTS_IDLE;
}

static void remove_receiver(struct snapshots *s, uint32_t position)
{
    s->receivers[position] = s->receivers[--s->count];
    discard_bytes(s);
}

bool snapshots_cancel_send(struct snapshots *s, uint64_t id)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->receivers[i].id == id) {
            remove_receiver(s, i);
            return true;
        }
    }
    return false;
}

bool snapshots_receive_ack(struct snapshots *s, uint64_t id, const uint8_t *body, size_t len)
{
    for (uint32_t i = 0; i < s->count && len == 8; i++) {
        struct snapshots_receiver *to = &s->receivers[i];
        if (to->id == id && be_load(body, 8) <= to->sent) {
            to->acked = be_load(body, 8);
            if (s->is_complete && to->acked == buffer_len(&s->bytes)) {
                remove_receiver(s, i);
                return true;
            }
        }
    }
    return false;
}

// Writes the metadata at the start of the first chunk.
static size_t encode_metadata(const struct snapshots *s, uint64_t to, uint8_t *head)
{
    const uint64_t numbers[] = {s->term, s->metadata.index, s->metadata.term, s->id, to};
    for (int i = 0; i < 5; i++) {
        be_store(head + 8 * i, numbers[i], 8);
    }
    size_t len = raft_codec_encode_members(&s->metadata.members, head + METADATA_BYTES);
    be_store(head + 40, len, 2);
    return METADATA_BYTES + len;
}

static bool send_chunk(struct snapshots *s, struct snapshots_receiver *to)
{
    uint8_t head[CHUNK_HEAD_BYTES + METADATA_BYTES + 9 * RAFT_MEMBERS_MAX];
    size_t total = buffer_len(&s->bytes), head_len = CHUNK_HEAD_BYTES;
    size_t len = total - to->sent < CHUNK_BYTES ? (size_t)(total - to->sent) : CHUNK_BYTES;
    be_store(head, to->sent, 8);
    be_store(head + 8, total, 8);
    if (to->sent == 0) {
        head_len += encode_metadata(s, to->id, head + CHUNK_HEAD_BYTES);
    }
    uv_buf_t parts[] = {
        uv_buf_init((char *)head, (unsigned)head_len),
        uv_buf_init((char *)s->bytes.bytes + s->bytes.from + to->sent, (unsigned)len)};
    if (!mesh_send(s->mesh, to->id, FRAME_SNAPSHOT_CHUNK, parts, 2)) {
        return false;
    }
    to->sent += len;
    return true;
}

static void send_to(struct snapshots *s, struct snapshots_receiver *to)
{
    while (to->sent < buffer_len(&s->bytes) && to->sent - to->acked < WINDOW_BYTES) {
        if (!send_chunk(s, to)) {
            return;
        }
    }
}

bool snapshots_run(struct snapshots *s)
{
    if (s->stage == SNAPSHOTS_SERIALIZING) {
        save_slice(s);
    }
    for (uint32_t i = 0; s->is_complete && i < s->count; i++) {
        send_to(s, &s->receivers[i]);
    }
    return s->stage == SNAPSHOTS_SERIALIZING;
}

// --- Receiving a snapshot ------------------------------------------------------------------------

static size_t decode_metadata(struct snapshots_incoming *a, const uint8_t *bytes, size_t len)
{
    if (len < METADATA_BYTES || be_load(bytes + 40, 2) > len - METADATA_BYTES) {
        return 0;
    }
    size_t members = (size_t)be_load(bytes + 40, 2);
    a->metadata.index = be_load(bytes + 8, 8);
    a->metadata.term = be_load(bytes + 16, 8);
    a->message = (struct raft_message){.type = RAFT_APPEND,
                                       .from = be_load(bytes + 24, 8),
                                       .to = be_load(bytes + 32, 8),
                                       .term = be_load(bytes, 8),
                                       .index = a->metadata.index,
                                       .index_term = a->metadata.term};
    return raft_codec_decode_members(&a->metadata.members, bytes + METADATA_BYTES, members)
               ? METADATA_BYTES + members
               : 0;
}

static bool begin_receive(struct snapshots *s, uint64_t from, uint64_t total, const uint8_t **body,
                          size_t *len)
{
    struct snapshots_incoming *a = &s->incoming;
    size_t head = decode_metadata(a, *body, *len);
    if (head == 0 || total > RECEIVED_BYTES_MAX || a->message.from != from) {
        return false;
    }
    *body += head;
    *len -= head;
    a->from = from;
    a->total = total;
    a->bytes.from = a->bytes.to = 0;
    return true;
}

// Tells the sender how many snapshot bytes have arrived. An acknowledgement is lost only if the
// connection breaks, and the transfer then restarts.
static void send_ack(const struct snapshots *s)
{
    uint8_t acked[8];
    be_store(acked, buffer_len(&s->incoming.bytes), sizeof acked);
    uv_buf_t body = uv_buf_init((char *)acked, sizeof acked);
    mesh_send(s->mesh, s->incoming.from, FRAME_SNAPSHOT_ACK, &body, 1);
}

bool snapshots_receive_chunk(struct snapshots *s, uint64_t from, const uint8_t *body, size_t len)
{
    struct snapshots_incoming *a = &s->incoming;
    uint64_t offset = len >= CHUNK_HEAD_BYTES ? be_load(body, 8) : UINT64_MAX;
    uint64_t total = len >= CHUNK_HEAD_BYTES ? be_load(body + 8, 8) : 0;
    if (total == 0) {
        return false;
    }
    body += CHUNK_HEAD_BYTES;
    len -= CHUNK_HEAD_BYTES;
    if (offset == 0 && !begin_receive(s, from, total, &body, &len)) {
        return false;
    }
    if (a->from != from || offset != buffer_len(&a->bytes) || len > a->total - offset) {
        return true; // ignore a chunk of an abandoned snapshot transfer
    }
    if (!buffer_add(&a->bytes, body, len)) {
        return false;
    }
    send_ack(s);
    return true;
}

bool snapshots_has_arrived(const struct snapshots *s)
{
    return s->incoming.from != 0 && buffer_len(&s->incoming.bytes) == s->incoming.total;
}
