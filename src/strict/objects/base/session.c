// SPDX-License-Identifier: MIT
#include "session.h"

#include "canonical.h"
#include "reply.h"

#include <string.h>

enum { CAPACITY_MIN = 16 };

// --- Lookup ------------------------------------------------------------------------------------

// Returns the position of the first session whose id is at least `id`.
static uint32_t position_of(const struct sessions *sessions, uint64_t id)
{
    uint32_t low = 0, high = sessions->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (sessions->list[middle]->id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct session *session_find(const struct objects *objects, uint64_t id)
{
    const struct sessions *sessions = &objects->sessions;
    uint32_t position = position_of(sessions, id);
    return position < sessions->count && sessions->list[position]->id == id
               ? sessions->list[position]
               : NULL;
}

// --- Response cache ----------------------------------------------------------------------------

static struct cached_response *cached_at(const struct session *session, uint64_t number)
{
    return &session->cached[number & (session->capacity - 1)];
}

static void set_cached(struct objects *objects, struct session *session, struct cached_response *to,
                       const struct cached_response *cached, struct span value)
{
    *to = *cached;
    to->value = cell_new(&objects->allocator, value);
    session->bytes += value.len;
    objects->bytes += value.len;
}

static void evict(struct objects *objects, struct session *session, struct cached_response *cached)
{
    session->bytes -= cached->value.len;
    objects->bytes -= cached->value.len;
    cell_free(&objects->allocator, &cached->value);
}

static void grow(struct objects *objects, struct session *session)
{
    struct cached_response *old = session->cached;
    uint32_t old_capacity = session->capacity;
    session->capacity = old_capacity == 0 ? CAPACITY_MIN : 2 * old_capacity;
    session->cached = objects->allocator.resize(objects->allocator.context, NULL,
                                                session->capacity * sizeof *old);
    for (uint64_t i = session->confirmed + 1; i <= session->last; i++) {
        *cached_at(session, i) = old[i & (old_capacity - 1)];
    }
    allocator_free(&objects->allocator, old);
}

void session_cache_response(struct objects *objects, struct session *session,
                            const struct cached_response *cached, struct span value)
{
    if (session->last - session->confirmed == session->capacity) {
        grow(objects, session);
    }
    session->last++;
    set_cached(objects, session, cached_at(session, session->last), cached, value);
}

bool session_is_full(const struct session *session)
{
    return session->last - session->confirmed >= OBJECTS_CALLS_MAX ||
           session->bytes >= OBJECTS_CACHED_BYTES_MAX;
}

static uint32_t late_position(const struct session *session, uint64_t number)
{
    uint32_t position = 0;
    while (position < session->late_count && session->late[position].number < number) {
        position++;
    }
    return position;
}

static bool is_late(const struct session *session, uint32_t position, uint64_t number)
{
    return position < session->late_count && session->late[position].number == number;
}

static void evict_late(struct objects *objects, struct session *session, uint64_t number)
{
    uint32_t position = late_position(session, number);
    if (is_late(session, position, number)) {
        struct late_response *late = &session->late[position];
        evict(objects, session, &late->cached);
        memmove(late, late + 1, (--session->late_count - position) * sizeof *late);
    }
}

static struct cached_response *add_late(struct objects *objects, struct session *session,
                                        uint64_t number)
{
    uint32_t position = late_position(session, number);
    session->late = allocator_reserve(&objects->allocator, session->late, &session->late_capacity,
                                      session->late_count + 1, sizeof *session->late);
    struct late_response *late = &session->late[position];
    memmove(late + 1, late, (session->late_count++ - position) * sizeof *late);
    late->number = number;
    return &late->cached;
}

void session_acknowledge(struct objects *objects, struct session *session, uint64_t confirmed,
                         uint64_t late_ack)
{
    while (session->confirmed < confirmed && session->confirmed < session->last) {
        evict(objects, session, cached_at(session, ++session->confirmed));
    }
    if (late_ack != 0) {
        evict_late(objects, session, late_ack);
    }
}

const struct cached_response *session_cached_response(const struct session *session,
                                                      uint64_t number)
{
    if (number > session->confirmed) {
        return cached_at(session, number);
    }
    uint32_t position = late_position(session, number);
    return is_late(session, position, number) ? &session->late[position].cached : NULL;
}

static void start_wait_ttl(struct objects *objects, struct session *session)
{
    session->wait_ttl = (struct ttl){.ttl_ms = OBJECTS_WAIT_TTL_S * 1000,
                                     .session = session->id,
                                     .token = session->id,
                                     .keepalive = &session->keepalive};
    ttl_begin(&objects->ttls, &session->wait_ttl);
}

void session_wait(struct objects *objects, struct session *session)
{
    if (session->waiting++ == 0) {
        start_wait_ttl(objects, session);
    }
}

void session_restart_wait_ttl(struct objects *objects, struct session *session)
{
    if (session->waiting > 0) {
        ttl_end(&objects->ttls, &session->wait_ttl);
        start_wait_ttl(objects, session);
    }
}

void session_complete_blocked(struct objects *objects, uint64_t id, uint64_t number, int result,
                              struct span value)
{
    struct session *session = session_find(objects, id);
    if (session == NULL) {
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    if (--session->waiting == 0) {
        ttl_end(&objects->ttls, &session->wait_ttl);
    }
    const struct cached_response *previous = session_cached_response(session, number);
    if (previous != NULL && previous->result != OBJECTS_WAITING) {
        // The call already has a final response, so do not send a second. This can happen if a
        // loaded snapshot listed the call as both waiting and completed.
        return;
    }
    struct cached_response *cached = number > session->confirmed
                                         ? cached_at(session, number)
                                         : add_late(objects, session, number);
    set_cached(objects, session, cached,
               &(struct cached_response){.index = objects->index, .result = result}, value);
    reply_emit_response(objects, &(struct objects_response){
                                     .session = id,
                                     .number = number,
                                     .result = result,
                                     .value = value.at,
                                     .len = value.len,
                                     .index = objects->index,
                                 });
}

// --- Snapshots ---------------------------------------------------------------------------------

static void write_cached(const struct cached_response *cached, struct buffer *record)
{
    bytes_add_varint(record, (uint64_t)(cached->result - CACHED_READ));
    bytes_add_varint(record, cached->index);
    bytes_add(record, cell_value(&cached->value));
}

static void write_header(const struct session *session, struct buffer *record)
{
    *bytes_extend(record, 1) = RECORD_SESSION;
    bytes_add_varint(record, session->id);
    bytes_add_varint(record, session->nonce);
    bytes_add_varint(record, session->confirmed);
    bytes_add_varint(record, session->last - session->confirmed);
    bytes_add(record, span_of(session->node));
}

// Encodes the session's next snapshot record. The cursor *at is 0 for the session record and
// increases by one for each cached response.
static bool write_session(const struct snapshot_part *part, uint64_t *at, struct buffer *record)
{
    const struct session *session = (const struct session *)part;
    uint64_t answers = session->last - session->confirmed, position = (*at)++;
    if (position == 0) {
        write_header(session, record);
    } else if (position <= answers) {
        *bytes_extend(record, 1) = RECORD_RESPONSE;
        write_cached(cached_at(session, session->confirmed + position), record);
    } else if (position - answers <= session->late_count) {
        const struct late_response *late = &session->late[position - answers - 1];
        *bytes_extend(record, 1) = RECORD_LATE;
        bytes_add_varint(record, late->number);
        write_cached(&late->cached, record);
    } else {
        return false;
    }
    return true;
}

bool session_load(struct objects *objects, struct span record, uint64_t *answers)
{
    uint64_t id, nonce, confirmed;
    const struct sessions *sessions = &objects->sessions;
    if (!span_take_varint(&record, &id) || !span_take_varint(&record, &nonce) ||
        !span_take_varint(&record, &confirmed) || !span_take_varint(&record, answers) ||
        !text_is_name(record) || id == 0 || id > objects->index || nonce == 0 ||
        *answers > OBJECTS_CALLS_MAX || confirmed > UINT64_MAX - *answers ||
        sessions->count == OBJECTS_SESSIONS_MAX ||
        (sessions->count > 0 && sessions->list[sessions->count - 1]->id >= id)) {
        return false;
    }
    struct session *session = session_open(objects, id, nonce, record);
    session->last = session->confirmed = confirmed;
    return true;
}

// Parses the result and log index of a cached response, leaving the response value in *record.
static bool load_cached(const struct objects *objects, struct span *record,
                        struct cached_response *cached)
{
    uint64_t result;
    struct span value, rest;
    if (!span_take_varint(record, &result) || result > OBJECTS_WAITING - CACHED_READ ||
        !span_take_varint(record, &cached->index) || cached->index > objects->index) {
        return false;
    }
    cached->result = (int)result + CACHED_READ;
    rest = *record;
    return record->len == 0 ||
           (record->len <= OBJECTS_RESPONSE_MAX && canonical_take(&rest, &value) && rest.len == 0);
}

bool session_load_response(struct objects *objects, struct span record)
{
    struct cached_response cached;
    if (!load_cached(objects, &record, &cached)) {
        return false;
    }
    session_cache_response(objects, objects->sessions.list[objects->sessions.count - 1], &cached,
                           record);
    return true;
}

bool session_load_late(struct objects *objects, struct span record)
{
    struct session *session = objects->sessions.list[objects->sessions.count - 1];
    uint64_t number;
    struct cached_response cached;
    if (!span_take_varint(&record, &number) || number == 0 || number > session->confirmed ||
        session->late_count == OBJECTS_WAITING_MAX ||
        late_position(session, number) != session->late_count ||
        !load_cached(objects, &record, &cached)) {
        return false;
    }
    set_cached(objects, session, add_late(objects, session, number), &cached, record);
    return true;
}

// --- Opening and closing -----------------------------------------------------------------------

struct session *session_open(struct objects *objects, uint64_t id, uint64_t nonce, struct span node)
{
    struct sessions *sessions = &objects->sessions;
    struct session *session = allocator_new(&objects->allocator, sizeof *session + node.len + 1);
    session->part.write = write_session;
    session->id = id;
    session->nonce = nonce;
    memcpy(session->node, node.at, node.len);
    session->ttl = (struct ttl){.ttl_ms = OBJECTS_SESSION_TTL_S * 1000,
                                .session = id,
                                .token = id,
                                .keepalive = &session->keepalive};
    ttl_begin(&objects->ttls, &session->ttl);
    sessions->list = allocator_reserve(&objects->allocator, sessions->list, &sessions->capacity,
                                       sessions->count + 1, sizeof(struct session *));
    sessions->list[sessions->count++] = session;
    return session;
}

void session_close(struct objects *objects, struct session *session)
{
    struct sessions *sessions = &objects->sessions;
    uint32_t position = position_of(sessions, session->id);
    session_acknowledge(objects, session, session->last, 0);
    while (session->late_count > 0) {
        evict_late(objects, session, session->late[0].number);
    }
    ttl_end(&objects->ttls, &session->ttl);
    if (session->waiting > 0) {
        ttl_end(&objects->ttls, &session->wait_ttl);
    }
    memmove(sessions->list + position, sessions->list + position + 1,
            (--sessions->count - position) * sizeof(struct session *));
    allocator_free(&objects->allocator, session->cached);
    allocator_free(&objects->allocator, session->late);
    allocator_free(&objects->allocator, session);
}
