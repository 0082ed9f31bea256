// SPDX-License-Identifier: MIT
#include "session.h"

#include "canonical.h"
#include "tell.h"

#include <string.h>

enum { ROOM_MIN = 16 };

// --- Lookup ------------------------------------------------------------------------------------

// Returns the position of the first session whose id is at least `id`.
static uint32_t place_of(const struct sessions *sessions, uint64_t id)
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
    uint32_t place = place_of(sessions, id);
    return place < sessions->count && sessions->list[place]->id == id ? sessions->list[place]
                                                                      : NULL;
}

// --- Response cache ----------------------------------------------------------------------------

static struct kept *kept_at(const struct session *session, uint64_t number)
{
    return &session->kept[number & (session->room - 1)];
}

static void set_kept(struct objects *objects, struct session *session, struct kept *to,
                     const struct kept *kept, struct span value)
{
    *to = *kept;
    to->value = cell_new(&objects->memory, value);
    session->bytes += value.len;
    objects->bytes += value.len;
}

static void forget(struct objects *objects, struct session *session, struct kept *kept)
{
    session->bytes -= kept->value.len;
    objects->bytes -= kept->value.len;
    cell_free(&objects->memory, &kept->value);
}

static void make_room(struct objects *objects, struct session *session)
{
    struct kept *old = session->kept;
    uint32_t old_room = session->room;
    session->room = old_room == 0 ? ROOM_MIN : 2 * old_room;
    session->kept =
        objects->memory.resize(objects->memory.context, NULL, session->room * sizeof *old);
    for (uint64_t i = session->confirmed + 1; i <= session->last; i++) {
        *kept_at(session, i) = old[i & (old_room - 1)];
    }
    memory_free(&objects->memory, old);
}

void session_keep(struct objects *objects, struct session *session, const struct kept *kept,
                  struct span value)
{
    if (session->last - session->confirmed == session->room) {
        make_room(objects, session);
    }
    session->last++;
    set_kept(objects, session, kept_at(session, session->last), kept, value);
}

bool session_is_full(const struct session *session)
{
    return session->last - session->confirmed >= OBJECTS_CALLS_MAX ||
           session->bytes >= OBJECTS_KEPT_MAX;
}

static uint32_t late_place(const struct session *session, uint64_t number)
{
    uint32_t place = 0;
    while (place < session->late_count && session->late[place].number < number) {
        place++;
    }
    return place;
}

static bool is_late(const struct session *session, uint32_t place, uint64_t number)
{
    return place < session->late_count && session->late[place].number == number;
}

static void forget_late(struct objects *objects, struct session *session, uint64_t number)
{
    uint32_t place = late_place(session, number);
    if (is_late(session, place, number)) {
        struct late *late = &session->late[place];
        forget(objects, session, &late->kept);
        memmove(late, late + 1, (--session->late_count - place) * sizeof *late);
    }
}

static struct kept *add_late(struct objects *objects, struct session *session, uint64_t number)
{
    uint32_t place = late_place(session, number);
    session->late = memory_room(&objects->memory, session->late, &session->late_room,
                                session->late_count + 1, sizeof *session->late);
    struct late *late = &session->late[place];
    memmove(late + 1, late, (session->late_count++ - place) * sizeof *late);
    late->number = number;
    return &late->kept;
}

void session_confirm(struct objects *objects, struct session *session, uint64_t confirmed,
                     uint64_t heard)
{
    while (session->confirmed < confirmed && session->confirmed < session->last) {
        forget(objects, session, kept_at(session, ++session->confirmed));
    }
    if (heard != 0) {
        forget_late(objects, session, heard);
    }
}

const struct kept *session_kept(const struct session *session, uint64_t number)
{
    if (number > session->confirmed) {
        return kept_at(session, number);
    }
    uint32_t place = late_place(session, number);
    return is_late(session, place, number) ? &session->late[place].kept : NULL;
}

static void begin_lines(struct objects *objects, struct session *session)
{
    session->lines = (struct lease){.ttl_ms = OBJECTS_LINE_S * 1000,
                                    .session = session->id,
                                    .token = session->id,
                                    .signs = &session->signs};
    lease_begin(&objects->leases, &session->lines);
}

void session_wait(struct objects *objects, struct session *session)
{
    if (session->waiting++ == 0) {
        begin_lines(objects, session);
    }
}

void session_wait_anew(struct objects *objects, struct session *session)
{
    if (session->waiting > 0) {
        lease_end(&objects->leases, &session->lines);
        begin_lines(objects, session);
    }
}

void session_answer(struct objects *objects, uint64_t id, uint64_t number, int result,
                    struct span value)
{
    struct session *session = session_find(objects, id);
    if (session == NULL) {
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    if (--session->waiting == 0) {
        lease_end(&objects->leases, &session->lines);
    }
    const struct kept *known = session_kept(session, number);
    if (known != NULL && known->result != OBJECTS_WAITING) {
        return; // a loaded snapshot listed this call both as blocked and as answered
    }
    struct kept *kept =
        number > session->confirmed ? kept_at(session, number) : add_late(objects, session, number);
    set_kept(objects, session, kept, &(struct kept){.index = objects->index, .result = result},
             value);
    tell_answer(objects, &(struct objects_answer){
                             .session = id,
                             .number = number,
                             .result = result,
                             .value = value.at,
                             .len = value.len,
                             .index = objects->index,
                         });
}

// --- Snapshots ---------------------------------------------------------------------------------

static void write_kept(const struct kept *kept, struct buffer *record)
{
    bytes_add_number(record, (uint64_t)(kept->result - KEPT_READ));
    bytes_add_number(record, kept->index);
    bytes_add(record, cell_value(&kept->value));
}

static void write_head(const struct session *session, struct buffer *record)
{
    *bytes_more(record, 1) = RECORD_SESSION;
    bytes_add_number(record, session->id);
    bytes_add_number(record, session->mark);
    bytes_add_number(record, session->confirmed);
    bytes_add_number(record, session->last - session->confirmed);
    bytes_add(record, span_of(session->node));
}

// The cursor *at is 0 for the session record and increases by one for each cached response.
static bool write_session(const struct part *part, uint64_t *at, struct buffer *record)
{
    const struct session *session = (const struct session *)part;
    uint64_t answers = session->last - session->confirmed, place = (*at)++;
    if (place == 0) {
        write_head(session, record);
    } else if (place <= answers) {
        *bytes_more(record, 1) = RECORD_ANSWER;
        write_kept(kept_at(session, session->confirmed + place), record);
    } else if (place - answers <= session->late_count) {
        const struct late *late = &session->late[place - answers - 1];
        *bytes_more(record, 1) = RECORD_LATE;
        bytes_add_number(record, late->number);
        write_kept(&late->kept, record);
    } else {
        return false;
    }
    return true;
}

bool session_load(struct objects *objects, struct span record, uint64_t *answers)
{
    uint64_t id, mark, confirmed;
    const struct sessions *sessions = &objects->sessions;
    if (!span_take_number(&record, &id) || !span_take_number(&record, &mark) ||
        !span_take_number(&record, &confirmed) || !span_take_number(&record, answers) ||
        !text_is_name(record) || id == 0 || id > objects->index || mark == 0 ||
        *answers > OBJECTS_CALLS_MAX || confirmed > UINT64_MAX - *answers ||
        sessions->count == OBJECTS_SESSIONS_MAX ||
        (sessions->count > 0 && sessions->list[sessions->count - 1]->id >= id)) {
        return false;
    }
    struct session *session = session_open(objects, id, mark, record);
    session->last = session->confirmed = confirmed;
    return true;
}

// Parses the result and index of a cached response, leaving the response value in *record.
static bool load_kept(const struct objects *objects, struct span *record, struct kept *kept)
{
    uint64_t result;
    struct span value, rest;
    if (!span_take_number(record, &result) || result > OBJECTS_WAITING - KEPT_READ ||
        !span_take_number(record, &kept->index) || kept->index > objects->index) {
        return false;
    }
    kept->result = (int)result + KEPT_READ;
    rest = *record;
    return record->len == 0 ||
           (record->len <= OBJECTS_ANSWER_MAX && value_take(&rest, &value) && rest.len == 0);
}

bool session_load_answer(struct objects *objects, struct span record)
{
    struct kept kept;
    if (!load_kept(objects, &record, &kept)) {
        return false;
    }
    session_keep(objects, objects->sessions.list[objects->sessions.count - 1], &kept, record);
    return true;
}

bool session_load_late(struct objects *objects, struct span record)
{
    struct session *session = objects->sessions.list[objects->sessions.count - 1];
    uint64_t number;
    struct kept kept;
    if (!span_take_number(&record, &number) || number == 0 || number > session->confirmed ||
        session->late_count == OBJECTS_WAITING_MAX ||
        late_place(session, number) != session->late_count || !load_kept(objects, &record, &kept)) {
        return false;
    }
    set_kept(objects, session, add_late(objects, session, number), &kept, record);
    return true;
}

// --- Opening and closing -----------------------------------------------------------------------

struct session *session_open(struct objects *objects, uint64_t id, uint64_t mark, struct span node)
{
    struct sessions *sessions = &objects->sessions;
    struct session *session = memory_new(&objects->memory, sizeof *session + node.len + 1);
    session->part.write = write_session;
    session->id = id;
    session->mark = mark;
    memcpy(session->node, node.at, node.len);
    session->lease = (struct lease){
        .ttl_ms = OBJECTS_SILENCE_S * 1000, .session = id, .token = id, .signs = &session->signs};
    lease_begin(&objects->leases, &session->lease);
    sessions->list = memory_room(&objects->memory, sessions->list, &sessions->room,
                                 sessions->count + 1, sizeof(struct session *));
    sessions->list[sessions->count++] = session;
    return session;
}

void session_close(struct objects *objects, struct session *session)
{
    struct sessions *sessions = &objects->sessions;
    uint32_t place = place_of(sessions, session->id);
    session_confirm(objects, session, session->last, 0);
    while (session->late_count > 0) {
        forget_late(objects, session, session->late[0].number);
    }
    lease_end(&objects->leases, &session->lease);
    if (session->waiting > 0) {
        lease_end(&objects->leases, &session->lines);
    }
    memmove(sessions->list + place, sessions->list + place + 1,
            (--sessions->count - place) * sizeof(struct session *));
    memory_free(&objects->memory, session->kept);
    memory_free(&objects->memory, session->late);
    memory_free(&objects->memory, session);
}
