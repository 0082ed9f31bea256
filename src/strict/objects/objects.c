// SPDX-License-Identifier: MIT
#include "objects.h"

#include "base/util/time_units.h"
#include "command.h"
#include "restore.h"
#include "strict/objects/base/registry.h"
#include "strict/objects/base/reply.h"
#include "strict/objects/base/session.h"
#include "strict/objects/base/waiters.h"
#include "strict/objects/types/types.h"

#include <string.h>

// --- Construction and reads --------------------------------------------------------------------

struct objects *objects_new(const struct objects_config *config)
{
    const struct allocator allocator = {config->resize, config->context};
    struct objects *objects = allocator_new(&allocator, sizeof *objects);
    objects->config = *config;
    objects->allocator = allocator;
    objects->ttls.allocator = &objects->allocator;
    objects->reply.allocator = &objects->allocator;
    objects->request.allocator = &objects->allocator;
    objects->former.allocator = &objects->allocator;
    objects->snapshot.allocator = &objects->allocator;
    snapshot_end(&objects->snapshot);
    return objects;
}

void objects_free(struct objects *objects)
{
    const struct allocator allocator = objects->allocator;
    objects_load_begin(objects);
    objects_load_end(objects);
    while (objects->registry.oldest != NULL) {
        registry_remove(objects, objects->registry.oldest);
    }
    bytes_free(&objects->reply);
    bytes_free(&objects->request);
    bytes_free(&objects->former);
    allocator_free(&allocator, objects->registry.buckets);
    allocator_free(&allocator, objects->sessions.list);
    allocator_free(&allocator, objects->ttls.heap);
    allocator_free(&allocator, objects);
}

size_t objects_bytes(const struct objects *objects)
{
    return objects->bytes;
}

size_t objects_limit(const struct objects *objects)
{
    return objects->limit;
}

void objects_set_default_limit(struct objects *objects, size_t bytes_max)
{
    objects->config.bytes_max = bytes_max;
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
    uint8_t *bytes = bytes_extend(&objects->request, OBJECTS_COMMAND_MAX);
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
    return object != NULL && object->type == &type_lock ? object->ttl.token : 0;
}

// --- Calls -------------------------------------------------------------------------------------

static void emit_result(const struct objects *objects, const struct command *command, int result,
                        struct span value, uint64_t index)
{
    reply_emit_response(objects, &(struct objects_response){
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

static void resend_response(struct objects *objects, const struct session *session,
                            const struct command *command)
{
    const struct cached_response *cached = session_cached_response(session, command->number);
    struct request request;
    bool reads;
    if (cached == NULL) {
        return;
    }
    if (cached->result != CACHED_READ) {
        emit_result(objects, command, cached->result, cell_value(&cached->value), cached->index);
    } else if (request_read(command->request, &request)) {
        int result = request_run(objects, NULL, 0, &request, &reads);
        emit_result(objects, command, result, reply_of(objects), objects->index);
    }
}

static void execute_call(struct objects *objects, struct session *session,
                         const struct command *command)
{
    struct request request;
    bool reads = false;
    objects->reply.len = 0;
    int result = request_read(command->request, &request)
                     ? request_run(objects, session, command->number, &request, &reads)
                     : OBJECTS_BAD;
    // Replace a failed call's response with OBJECTS_FULL if there is no memory left to cache it. A
    // successful call's response is always cached, because it may be the only copy of a removed
    // value. Once a log entry has set the memory limit, short responses (such as a lock holder's
    // name) are always cached too.
    size_t exempt_len = objects->limit != 0 ? OBJECTS_KEY_MAX + VARINT_BYTES_MAX : 0;
    if (!reads && result != OBJECTS_DONE && objects->reply.len > exempt_len &&
        !has_memory(objects, objects->reply.len)) {
        objects->reply.len = 0;
        result = OBJECTS_FULL;
    }
    const struct cached_response cached = {.index = objects->index,
                                           .result = reads ? CACHED_READ : result};
    const struct span nothing = {0}, reply = reply_of(objects);
    session_cache_response(objects, session, &cached, reads ? nothing : reply);
    emit_result(objects, command, result, reply, objects->index);
}

static void apply_call(struct objects *objects, const struct command *command)
{
    struct session *session = session_find(objects, command->session);
    int result = session == NULL ? OBJECTS_ENDED : OBJECTS_ORDER;
    if (session == NULL || command->number > session->last + 1) {
        emit_result(objects, command, result, (struct span){0}, objects->index);
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    session_acknowledge(objects, session, command->confirmed, command->late_ack);
    if (command->number <= session->last) {
        resend_response(objects, session, command);
    } else if (session_is_full(session)) {
        emit_result(objects, command, OBJECTS_ORDER, (struct span){0}, objects->index);
    } else {
        execute_call(objects, session, command);
    }
}

// --- Sessions ----------------------------------------------------------------------------------

static void emit_session_result(const struct objects *objects, uint64_t id, uint64_t nonce,
                                int result)
{
    reply_emit_response(objects, &(struct objects_response){
                                     .session = id,
                                     .result = result,
                                     .index = objects->index,
                                     .nonce = nonce,
                                 });
}

static void open_session(struct objects *objects, const struct command *command)
{
    const struct sessions *sessions = &objects->sessions;
    for (uint32_t i = 0; i < sessions->count; i++) {
        const struct session *session = sessions->list[i];
        if (session->nonce == command->nonce && span_is(command->node, session->node)) {
            emit_session_result(objects, session->id, session->nonce, OBJECTS_DONE);
            return;
        }
    }
    if (sessions->count == OBJECTS_SESSIONS_MAX) {
        emit_session_result(objects, 0, command->nonce, OBJECTS_FULL);
        return;
    }
    session_open(objects, objects->index, command->nonce, command->node);
    emit_session_result(objects, objects->index, command->nonce, OBJECTS_DONE);
}

static void expire_ttl(struct objects *objects, struct ttl *ttl)
{
    struct object *object = ttl->object;
    snapshot_touch(&objects->snapshot, &object->part);
    object->type->on_ttl_expired(objects, ttl);
    if (registry_is_unused(object)) {
        registry_remove(objects, object);
    }
}

// Removes the session from all wait queues. Must run before the session's locks are released, or a
// lock could pass to the closing session itself.
static void cancel_waits(struct objects *objects, const struct session *session)
{
    struct object *next;
    for (struct object *object = objects->registry.oldest; object != NULL; object = next) {
        next = object->newer;
        if (object->waiting > 0) {
            snapshot_touch(&objects->snapshot, &object->part);
            waiters_forget(object, session->id);
            if (registry_is_unused(object)) {
                registry_remove(objects, object);
            }
        }
    }
}

// Cancels the calls of session `id` that wait for a lock or a queue value, because the client had
// stopped sending keepalives. Calls numbered above `last` keep waiting: the client may have come
// back and made them after the leader proposed this command.
static void apply_waits_expired(struct objects *objects, uint64_t id, uint64_t last)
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
            waiters_cancel_session(objects, object, id, last);
            if (registry_is_unused(object)) {
                registry_remove(objects, object);
            }
        }
    }
    session_restart_wait_ttl(objects, session);
}

static void end_session(struct objects *objects, uint64_t id)
{
    struct session *session = session_find(objects, id);
    if (session == NULL) {
        return;
    }
    snapshot_touch(&objects->snapshot, &session->part);
    if (session->waiting > 0) {
        cancel_waits(objects, session);
    }
    while (session->keepalive.first != NULL) {
        expire_ttl(objects, session->keepalive.first);
    }
    session_close(objects, session);
    emit_session_result(objects, id, 0, OBJECTS_ENDED);
}

// --- Leases ------------------------------------------------------------------------------------

// Applies a lease expiry. The command is ignored if the lease was released or replaced after the
// leader proposed it; the lease is then missing or has another token.
static void apply_ttl_expired(struct objects *objects, const struct command *command)
{
    if (command->object.len == 0) {
        end_session(objects, command->session);
        return;
    }
    struct object *object = registry_find(objects, command->object);
    struct ttl *ttl = object != NULL && object->type->find_ttl != NULL
                          ? object->type->find_ttl(object, command->key)
                          : NULL;
    if (ttl != NULL && ttl->token == command->token && command->token != 0) {
        expire_ttl(objects, ttl);
    }
}

void objects_become_leader(struct objects *objects, uint64_t term, int64_t now_ns)
{
    objects->ttls.is_leader = true;
    ttl_set_time(&objects->ttls, now_ns);
    ttl_restart_all(&objects->ttls, term);
}

void objects_become_follower(struct objects *objects)
{
    objects->ttls.is_leader = false;
}

void objects_set_time(struct objects *objects, int64_t now_ns)
{
    ttl_set_time(&objects->ttls, now_ns);
}

bool objects_keepalive(struct objects *objects, uint64_t id, int64_t now_ns)
{
    struct session *session = session_find(objects, id);
    ttl_set_time(&objects->ttls, now_ns);
    if (!objects->ttls.is_leader || session == NULL || session->keepalive.expiring_count > 0) {
        return false;
    }
    session->keepalive.at_ns = objects->ttls.now_ns;
    return true;
}

int64_t objects_shortest_ttl_ns(const struct objects *objects, uint64_t id)
{
    const struct session *session = session_find(objects, id);
    int64_t ttl_ns = session != NULL ? session->keepalive.shortest_ms * NS_PER_MS : 0;
    return ttl_ns != 0 && ttl_ns < OBJECTS_WAIT_TTL_S * NS_PER_S ? ttl_ns
                                                                 : OBJECTS_WAIT_TTL_S * NS_PER_S;
}

int64_t objects_due_ns(struct objects *objects)
{
    const struct ttl *first = objects->ttls.is_leader ? ttl_first(&objects->ttls) : NULL;
    return first != NULL ? first->due_ns : INT64_MAX;
}

size_t objects_expire(struct objects *objects, int64_t now_ns, uint8_t *buffer, size_t size)
{
    ttl_set_time(&objects->ttls, now_ns);
    if (objects_due_ns(objects) > now_ns) {
        return 0;
    }
    struct ttl *ttl = ttl_first(&objects->ttls);
    const struct session *session = session_find(objects, ttl->session);
    const struct object *object = ttl->object;
    struct span name = {0}, key = {0};
    if (object != NULL) {
        name = span_of(object->name);
        key =
            object->type == &type_dict ? cell_value(&object->map.entries[ttl->position].key) : key;
    }
    size_t len = session != NULL && ttl == &session->wait_ttl
                     ? command_write_waits_expired(buffer, size, session->id, session->last)
                     : command_write_ttl_expired(buffer, size, ttl->session, ttl->token, name, key);
    if (len > 0) {
        ttl_mark_expiring(&objects->ttls, ttl, now_ns + NS_PER_S);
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
    case COMMAND_TTL_EXPIRED:
        apply_ttl_expired(objects, &command);
        break;
    case COMMAND_WAITS_EXPIRED:
        apply_waits_expired(objects, command.session, command.number);
        break;
    case COMMAND_VERSION:
        if (command.version > objects->version && command.version <= INT32_MAX) {
            objects->version = (uint32_t)command.version;
        }
        break;
    case COMMAND_LIMIT:
        objects->limit = (size_t)command.limit;
        break;
    case COMMAND_NONE:
        break;
    }
}

// --- Snapshots ---------------------------------------------------------------------------------

void objects_save_begin(struct objects *objects)
{
    struct buffer head = {.allocator = &objects->allocator};
    bytes_add(&head, span_of(RECORD_HEADER));
    bytes_add_varint(&head, objects->index);
    bytes_add_varint(&head, objects->version);
    // Append the memory limit to the snapshot's header only if a log entry has set a limit.
    if (objects->limit != 0) {
        bytes_add_varint(&head, objects->limit);
    }
    objects->has_save_failed = false;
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

bool objects_save_has_failed(const struct objects *objects)
{
    return objects->has_save_failed;
}

void objects_save_abort(struct objects *objects)
{
    snapshot_end(&objects->snapshot);
}
