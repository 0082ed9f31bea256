// SPDX-License-Identifier: MIT
#include "objects.h"

#include "command.h"
#include "objects/base/registry.h"
#include "objects/base/session.h"
#include "objects/base/tell.h"
#include "objects/base/waiters.h"
#include "objects/types/types.h"
#include "restore.h"

#include <string.h>

#define NS_PER_S INT64_C(1000000000)

// --- Construction and reads --------------------------------------------------------------------

struct objects *objects_new(const struct objects_config *config)
{
    const struct memory memory = {config->resize, config->context};
    struct objects *objects = memory_new(&memory, sizeof *objects);
    objects->config = *config;
    objects->memory = memory;
    objects->leases.memory = &objects->memory;
    objects->reply.memory = &objects->memory;
    objects->request.memory = &objects->memory;
    objects->snapshot.memory = &objects->memory;
    snapshot_end(&objects->snapshot);
    return objects;
}

void objects_free(struct objects *objects)
{
    const struct memory memory = objects->memory;
    objects_load_begin(objects);
    objects_load_end(objects);
    while (objects->registry.oldest != NULL) {
        registry_remove(objects, objects->registry.oldest);
    }
    bytes_free(&objects->reply);
    bytes_free(&objects->request);
    memory_free(&memory, objects->registry.buckets);
    memory_free(&memory, objects->sessions.list);
    memory_free(&memory, objects->leases.heap);
    memory_free(&memory, objects);
}

size_t objects_bytes(const struct objects *objects)
{
    return objects->bytes;
}

uint64_t objects_index(const struct objects *objects)
{
    return objects->index;
}

uint32_t objects_version(const struct objects *objects)
{
    return objects->version;
}

int objects_peek(struct objects *objects, const char *object, const char *operation,
                 const uint8_t *arguments, size_t len, const uint8_t **value, size_t *value_len)
{
    struct request request;
    bool reads;
    objects->request.len = 0;
    uint8_t *bytes = bytes_more(&objects->request, OBJECTS_COMMAND_MAX);
    const uint8_t *end = request_write(bytes, bytes + OBJECTS_COMMAND_MAX, object, operation,
                                       (struct span){arguments, arguments != NULL ? len : 0});
    *value = NULL;
    *value_len = 0;
    if (end == NULL || !request_read((struct span){bytes, (size_t)(end - bytes)}, &request)) {
        return OBJECTS_BAD;
    }
    int result = request_run(objects, NULL, 0, &request, &reads);
    *value = objects->reply.bytes;
    *value_len = objects->reply.len;
    return result;
}

uint64_t objects_token(const struct objects *objects, const char *lock)
{
    const struct object *object = registry_find(objects, span_of(lock));
    return object != NULL && object->kind == &kind_lock ? object->lease.token : 0;
}

// --- Calls -------------------------------------------------------------------------------------

static void tell_result(const struct objects *objects, const struct command *command, int result,
                        struct span value, uint64_t index)
{
    tell_answer(objects, &(struct objects_answer){
                             .session = command->session,
                             .number = command->number,
                             .result = result,
                             .value = value.at,
                             .len = value.len,
                             .index = index,
                         });
}

static struct span reply_of(const struct objects *objects)
{
    return (struct span){objects->reply.bytes, objects->reply.len};
}

static void answer_again(struct objects *objects, const struct session *session,
                         const struct command *command)
{
    const struct kept *kept = session_kept(session, command->number);
    struct request request;
    bool reads;
    if (kept == NULL) {
        return;
    }
    if (kept->result != KEPT_READ) {
        tell_result(objects, command, kept->result, cell_value(&kept->value), kept->index);
    } else if (request_read(command->request, &request)) {
        int result = request_run(objects, NULL, 0, &request, &reads);
        tell_result(objects, command, result, reply_of(objects), objects->index);
    }
}

static void carry_out(struct objects *objects, struct session *session,
                      const struct command *command)
{
    struct request request;
    bool reads = false;
    objects->reply.len = 0;
    int result = request_read(command->request, &request)
                     ? request_run(objects, session, command->number, &request, &reads)
                     : OBJECTS_BAD;
    // At the memory limit, only a successful call may cache a response value, because the call may
    // have removed that value from its object.
    if (!reads && result != OBJECTS_DONE && objects->reply.len > 0 &&
        !has_memory(objects, objects->reply.len)) {
        objects->reply.len = 0;
        result = OBJECTS_FULL;
    }
    const struct kept kept = {.index = objects->index, .result = reads ? KEPT_READ : result};
    const struct span nothing = {0}, reply = reply_of(objects);
    session_keep(objects, session, &kept, reads ? nothing : reply);
    tell_result(objects, command, result, reply, objects->index);
}

static void apply_call(struct objects *objects, const struct command *command)
{
    struct session *session = session_find(objects, command->session);
    int result = session == NULL ? OBJECTS_ENDED : OBJECTS_ORDER;
    if (session == NULL || command->number > session->last + 1) {
        tell_result(objects, command, result, (struct span){0}, objects->index);
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    session_confirm(objects, session, command->confirmed, command->heard);
    if (command->number <= session->last) {
        answer_again(objects, session, command);
    } else if (session_is_full(session)) {
        tell_result(objects, command, OBJECTS_ORDER, (struct span){0}, objects->index);
    } else {
        carry_out(objects, session, command);
    }
}

// --- Sessions ----------------------------------------------------------------------------------

static void tell_session(const struct objects *objects, uint64_t id, uint64_t mark, int result)
{
    tell_answer(objects, &(struct objects_answer){
                             .session = id,
                             .result = result,
                             .index = objects->index,
                             .mark = mark,
                         });
}

static void open_session(struct objects *objects, const struct command *command)
{
    const struct sessions *sessions = &objects->sessions;
    for (uint32_t i = 0; i < sessions->count; i++) {
        const struct session *session = sessions->list[i];
        if (session->mark == command->mark && span_is(command->node, session->node)) {
            tell_session(objects, session->id, session->mark, OBJECTS_DONE);
            return;
        }
    }
    if (sessions->count == OBJECTS_SESSIONS_MAX) {
        tell_session(objects, 0, command->mark, OBJECTS_FULL);
        return;
    }
    session_open(objects, objects->index, command->mark, command->node);
    tell_session(objects, objects->index, command->mark, OBJECTS_DONE);
}

static void end_lease(struct objects *objects, struct lease *lease)
{
    struct object *object = lease->object;
    snapshot_touch(&objects->snapshot, &object->part);
    object->kind->on_lease_over(objects, lease);
    if (registry_is_needless(object)) {
        registry_remove(objects, object);
    }
}

// Removes the session from all wait queues. Must run before the session's locks are released, or a
// lock could pass to the closing session itself.
static void leave_lines(struct objects *objects, const struct session *session)
{
    struct object *next;
    for (struct object *object = objects->registry.oldest; object != NULL; object = next) {
        next = object->newer;
        if (object->waiting > 0) {
            snapshot_touch(&objects->snapshot, &object->part);
            waiters_forget(object, session->id);
            if (registry_is_needless(object)) {
                registry_remove(objects, object);
            }
        }
    }
}

// Cancels the blocked calls up to number `last`. Later calls keep waiting: the session may have
// resumed since the cancellation was proposed.
static void end_lines(struct objects *objects, uint64_t id, uint64_t last)
{
    struct session *session = session_find(objects, id);
    struct object *next;
    if (session == NULL || session->waiting == 0) {
        return;
    }
    for (struct object *object = objects->registry.oldest; object != NULL; object = next) {
        next = object->newer;
        if (object->waiting > 0) {
            snapshot_touch(&objects->snapshot, &object->part);
            waiters_end(objects, object, id, last);
            if (registry_is_needless(object)) {
                registry_remove(objects, object);
            }
        }
    }
    session_wait_anew(objects, session);
}

static void end_session(struct objects *objects, uint64_t id)
{
    struct session *session = session_find(objects, id);
    if (session == NULL) {
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    if (session->waiting > 0) {
        leave_lines(objects, session);
    }
    while (session->signs.first != NULL) {
        end_lease(objects, session->signs.first);
    }
    session_close(objects, session);
    tell_session(objects, id, 0, OBJECTS_ENDED);
}

// --- Leases ------------------------------------------------------------------------------------

// A lease that was replaced or released since the proposal has a different token or no longer
// exists, and the command is then ignored.
static void apply_lease_over(struct objects *objects, const struct command *command)
{
    if (command->object.len == 0) {
        end_session(objects, command->session);
        return;
    }
    struct object *object = registry_find(objects, command->object);
    struct lease *lease = object != NULL && object->kind->find_lease != NULL
                              ? object->kind->find_lease(object, command->key)
                              : NULL;
    if (lease != NULL && lease->token == command->token && command->token != 0) {
        end_lease(objects, lease);
    }
}

void objects_lead(struct objects *objects, uint64_t term, int64_t now_ns)
{
    objects->leases.leads = true;
    lease_set_time(&objects->leases, now_ns);
    lease_begin_all(&objects->leases, term);
}

void objects_follow(struct objects *objects)
{
    objects->leases.leads = false;
}

void objects_set_time(struct objects *objects, int64_t now_ns)
{
    lease_set_time(&objects->leases, now_ns);
}

bool objects_sign(struct objects *objects, uint64_t id, int64_t now_ns)
{
    struct session *session = session_find(objects, id);
    lease_set_time(&objects->leases, now_ns);
    if (!objects->leases.leads || session == NULL || session->signs.ending > 0) {
        return false;
    }
    session->signs.at_ns = objects->leases.now_ns;
    return true;
}

int64_t objects_due_ns(struct objects *objects)
{
    const struct lease *first = objects->leases.leads ? lease_first(&objects->leases) : NULL;
    return first != NULL ? first->due_ns : INT64_MAX;
}

size_t objects_expire(struct objects *objects, int64_t now_ns, uint8_t *buffer, size_t size)
{
    lease_set_time(&objects->leases, now_ns);
    if (objects_due_ns(objects) > now_ns) {
        return 0;
    }
    struct lease *lease = lease_first(&objects->leases);
    const struct session *session = session_find(objects, lease->session);
    const struct object *object = lease->object;
    struct span name = {0}, key = {0};
    if (object != NULL) {
        name = span_of(object->name);
        key = object->kind == &kind_dict ? cell_value(&object->catalog.entries[lease->place].key)
                                         : key;
    }
    size_t len =
        session != NULL && lease == &session->lines
            ? command_write_lines_over(buffer, size, session->id, session->last)
            : command_write_lease_over(buffer, size, lease->session, lease->token, name, key);
    if (len > 0) {
        lease_propose_end(&objects->leases, lease, now_ns + NS_PER_S);
    }
    return len;
}

// --- Applying ----------------------------------------------------------------------------------

void objects_apply(struct objects *objects, uint64_t index, const uint8_t *bytes, size_t len)
{
    if (index <= objects->index) {
        return;
    }
    objects->index = index;
    struct command command;
    command_read((struct span){bytes, len}, &command);
    switch (command.type) {
    case COMMAND_CALL:
        apply_call(objects, &command);
        break;
    case COMMAND_OPEN:
        open_session(objects, &command);
        break;
    case COMMAND_END:
        end_session(objects, command.session);
        break;
    case COMMAND_LEASE_OVER:
        apply_lease_over(objects, &command);
        break;
    case COMMAND_LINES_OVER:
        end_lines(objects, command.session, command.number);
        break;
    case COMMAND_VERSION:
        if (command.version > objects->version && command.version <= INT32_MAX) {
            objects->version = (uint32_t)command.version;
        }
        break;
    case COMMAND_NONE:
        break;
    }
}

// --- Snapshots ---------------------------------------------------------------------------------

void objects_save_begin(struct objects *objects)
{
    struct buffer head = {.memory = &objects->memory};
    bytes_add(&head, span_of(RECORD_HEAD));
    bytes_add_number(&head, objects->index);
    bytes_add_number(&head, objects->version);
    snapshot_begin(&objects->snapshot, (struct span){head.bytes, head.len});
    bytes_free(&head);
    for (uint32_t i = 0; i < objects->sessions.count; i++) {
        snapshot_add(&objects->snapshot, &objects->sessions.list[i]->part);
    }
    for (struct object *object = objects->registry.oldest; object != NULL; object = object->newer) {
        snapshot_add(&objects->snapshot, &object->part);
    }
}

size_t objects_save_next(struct objects *objects, uint8_t *buffer, size_t size)
{
    return snapshot_next(&objects->snapshot, buffer, size);
}

void objects_save_give_up(struct objects *objects)
{
    snapshot_end(&objects->snapshot);
}
