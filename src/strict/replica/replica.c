// SPDX-License-Identifier: MIT
// Opens and closes a replica, dispatches received frames, and does the replica's pending work after
// each I/O phase of the event loop.
#include "replica_internal.h"

#include "base/os/timer.h"
#include "raft_codec.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TIMER_STEPS_MAX = 64, // the maximum number of Raft timer steps per loop iteration
    HANDLES = 3,
    COMMAND_BYTES = 1024, // buffer size for the lease expiry commands that the leader proposes
};

int64_t replica_now_ns(void)
{
    return clock_boottime_ns();
}

// --- Loop iterations -----------------------------------------------------------------------------

static void step_timers(struct replica *r)
{
    for (int i = 0; i < TIMER_STEPS_MAX && raft_deadline_ns(r->raft) <= clock_boottime_ns(); i++) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_TIMER});
    }
}

static void expire(struct replica *r)
{
    uint8_t command[COMMAND_BYTES];
    size_t len;
    uint64_t index;
    int64_t now_ns = clock_boottime_ns();
    while (objects_due_ns(r->objects) <= now_ns &&
           (len = objects_expire(r->objects, now_ns, command, sizeof command)) > 0) {
        replica_propose(r, command, len, &index);
    }
}

static void deliver_events(struct replica *r)
{
    for (size_t i = 0; i < r->event_count && !r->is_closing; i++) {
        struct raft_effect effect = r->events[i]; // copied: the callback may grow the array
        r->config.callbacks->effect(r->config.context, &effect);
    }
    r->event_count = 0;
}

static void arm_timer(struct replica *r)
{
    int64_t at_ns = raft_deadline_ns(r->raft), due_ns = objects_due_ns(r->objects);
    at_ns = due_ns < at_ns ? due_ns : at_ns;
    at_ns = r->wake_ns < at_ns ? r->wake_ns : at_ns;
    at_ns = r->has_failed ? TIMER_NEVER : at_ns;
    if (at_ns != r->timer_ns) {
        r->timer_ns = at_ns;
        timer_set_at(r->timer_fd, at_ns);
    }
}

static void run(struct replica *r)
{
    r->snapshots.term = raft_term(r->raft);
    step_timers(r);
    persist_poll_incoming(r);
    // Do no more work once the replica has failed. In particular, if a received snapshot could not
    // be loaded, the log entries after that snapshot must not be written to disk.
    if (r->has_failed) {
        return;
    }
    compaction_poll(r);
    bool has_more_work = snapshots_run(&r->snapshots);
    if (r->snapshots.error != NULL) {
        replica_fail(r, r->snapshots.error);
        return;
    }
    memory_limit_poll(r);
    persist_save(r);
    expire(r);
    deliver_events(r);
    r->wake_ns = INT64_MAX;
    if (!r->is_closing && !r->has_failed) {
        r->wake_ns = persist_poll_mark(r);
        raft_driver_send_held(r);
        r->config.callbacks->poll(r->config.context, clock_boottime_ns());
    }
    if (has_more_work) {
        replica_wake(r);
    }
}

static void after_io(uv_check_t *check)
{
    struct replica *r = check->data;
    if (!uv_is_active((uv_handle_t *)&r->idle)) {
        return;
    }
    uv_idle_stop(&r->idle);
    if (!r->has_failed) {
        run(r);
    }
    if (r->has_failed && r->errmsg[0] != '\0' && !r->is_closing) {
        char errmsg[sizeof r->errmsg];
        memcpy(errmsg, r->errmsg, sizeof errmsg);
        r->errmsg[0] = '\0';
        r->config.callbacks->failed(r->config.context, errmsg);
    }
    if (!r->is_closing) {
        arm_timer(r);
    }
}

static void on_timer(uv_poll_t *poll, int status, int events)
{
    struct replica *r = poll->data;
    (void)status;
    (void)events;
    if (timer_take_expiry(r->timer_fd)) {
        r->timer_ns = TIMER_NEVER;
        replica_wake(r);
    }
}

void replica_schedule_poll(struct replica *r, int64_t at_ns)
{
    if (at_ns < r->wake_ns) {
        r->wake_ns = at_ns;
    }
    if (at_ns <= clock_boottime_ns()) {
        replica_wake(r);
    }
}

// --- Connections ---------------------------------------------------------------------------------

static bool receive_raft_message(struct replica *r, uint64_t from, const uint8_t *body, size_t len)
{
    struct raft_message message;
    if (!raft_codec_decode(&message, &r->entries, &r->entries_capacity, body, len) ||
        message.from != from) {
        return false;
    }
    if (!replica_join_cluster(r, from)) {
        // Ignore the message: neither node has a cluster id. The sender reconnects once it has one.
        return true;
    }
    message.to = r->me.id;
    raft_driver_step(r, (struct raft_input){.type = RAFT_IN_MESSAGE, .message = &message});
    return true;
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct replica *r = context;
    if (r->has_failed) {
        return true;
    }
    replica_wake(r);
    if (type == FRAME_RAFT) {
        return receive_raft_message(r, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_CHUNK) {
        return !replica_join_cluster(r, from) ||
               snapshots_receive_chunk(&r->snapshots, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_ACK) {
        if (snapshots_receive_ack(&r->snapshots, from, body, len)) {
            raft_driver_step(r, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = from});
        }
        return len == 8;
    }
    return r->config.callbacks->frame(r->config.context, from, type, body, len);
}

static void on_up(void *context, uint64_t id, uint64_t cluster)
{
    struct replica *r = context;
    raft_driver_step(r, (struct raft_input){.type = RAFT_IN_CONNECTED, .id = id});
    r->config.callbacks->connected(r->config.context, id, cluster, true);
    replica_wake(r);
}

static void on_down(void *context, uint64_t id)
{
    struct replica *r = context;
    if (snapshots_cancel_send(&r->snapshots, id)) {
        raft_driver_step(r, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = id});
    }
    raft_driver_step(r, (struct raft_input){.type = RAFT_IN_CONNECTION_LOST, .id = id});
    r->config.callbacks->connected(r->config.context, id, 0, false);
}

static void on_foreign(void *context, uint64_t id, uint64_t cluster)
{
    struct replica *r = context;
    r->config.callbacks->foreign(r->config.context, id, cluster);
}

static void on_log(void *context, int level, const char *text)
{
    struct replica *r = context;
    r->config.callbacks->log(r->config.context, level, text);
}

// --- Opening -------------------------------------------------------------------------------------

static int open_mesh(struct replica *r, char *errmsg, size_t errmsg_size)
{
    struct mesh_config config = {.loop = r->config.loop,
                                 .id = r->me.id,
                                 .cluster = r->me.cluster,
                                 .key = r->config.key,
                                 .listen = r->config.listen,
                                 .preferred_port = identity_port(r),
                                 .ack_timeout_ms = (uint32_t)(r->config.election_ns / NS_PER_MS),
                                 .context = r,
                                 .on_up = on_up,
                                 .on_down = on_down,
                                 .on_frame = on_frame,
                                 .on_foreign = on_foreign,
                                 .on_duplicate = identity_on_duplicate,
                                 .log = on_log};
    config.ack_timeout_ms = config.ack_timeout_ms < 300 ? 300 : config.ack_timeout_ms;
    return mesh_new(&r->mesh, &config, errmsg, errmsg_size);
}

static void *resize(void *context, void *old, size_t len)
{
    (void)context;
    if (len == 0) {
        free(old);
        return NULL;
    }
    void *block = realloc(old, len);
    if (block == NULL) {
        // Continuing without applying an entry would make this replica differ from the others.
        abort();
    }
    return block;
}

static void on_answer(void *context, const struct objects_response *response)
{
    struct replica *r = context;
    if (!r->is_replaying) {
        r->config.callbacks->response(r->config.context, response);
    }
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    struct replica *r = context;
    if (!r->is_replaying) {
        r->config.callbacks->change(r->config.context, object, key, index);
    }
}

static bool allocate(struct replica *r)
{
    struct objects_config config = {.bytes_max = r->config.memory,
                                    .resize = resize,
                                    .on_answer = on_answer,
                                    .on_change = on_change,
                                    .context = r};
    r->raft = malloc(raft_bytes());
    // The OS allocates these pages only when they are first used.
    r->headers = calloc(LOG_ENTRIES, raft_header_bytes());
    r->log = malloc(LOG_BYTES);
    r->to_store = malloc(STORE_ENTRIES * sizeof *r->to_store);
    r->objects = r->config.make_objects(r->config.context, &config);
    return r->raft != NULL && r->headers != NULL && r->log != NULL && r->to_store != NULL &&
           r->objects != NULL;
}

static void free_replica(void *replica)
{
    struct replica *r = replica;
    struct held *held;
    while ((held = STAILQ_FIRST(&r->held)) != NULL) {
        STAILQ_REMOVE_HEAD(&r->held, next);
        free(held);
    }
    if (r->objects != NULL) {
        objects_free(r->objects);
    }
    snapshots_free(&r->snapshots);
    named_values_free(&r->values);
    buffer_free(&r->encoded);
    free(r->events);
    free(r->entries);
    free(r->to_store);
    free(r->log);
    free(r->headers);
    free(r->raft);
    free(r);
}

static void wake(void *replica)
{
    replica_wake(replica);
}

static void open_handles(struct replica *r)
{
    r->timer_ns = TIMER_NEVER;
    uv_poll_init(r->config.loop, &r->timer, r->timer_fd);
    uv_poll_start(&r->timer, UV_READABLE, on_timer);
    uv_check_init(r->config.loop, &r->after_io);
    uv_idle_init(r->config.loop, &r->idle);
    r->after_io.data = r->idle.data = r->timer.data = r;
    uv_check_start(&r->after_io, after_io);
    r->open_handles = HANDLES;
}

int replica_open(struct replica **result, const struct replica_config *config, char *errmsg,
                 size_t errmsg_size)
{
    struct replica *r = calloc(1, sizeof *r);
    if (r == NULL || sodium_init() < 0) {
        free(r);
        snprintf(errmsg, errmsg_size, "out of memory");
        return -1;
    }
    r->config = *config;
    r->wake_ns = INT64_MAX;
    STAILQ_INIT(&r->held);
    snprintf(errmsg, errmsg_size, "out of memory or file descriptors");
    r->timer_fd = timer_open(CLOCK_BOOTTIME);
    // Open the connection mesh last, because the error path below does not close it.
    if (r->timer_fd < 0 || !allocate(r) || persist_open(r, errmsg, errmsg_size) != 0 ||
        !identity_claim_store(r, errmsg, errmsg_size) || open_mesh(r, errmsg, errmsg_size) != 0) {
        if (r->timer_fd >= 0) {
            close(r->timer_fd);
        }
        if (r->store != NULL) {
            // Close synchronously, because the caller may close the event loop right after this
            // failure.
            store_close_now(r->store);
        }
        free_replica(r);
        return -1;
    }
    open_handles(r);
    r->snapshots.objects = r->objects;
    r->snapshots.mesh = r->mesh;
    r->snapshots.id = r->me.id;
    r->snapshots.wake = wake;
    r->snapshots.context = r;
    if (r->is_restored) {
        r->is_replaying = true;
        replica_force_new_cluster(r, 0);
        r->is_replaying = false;
    }
    identity_store_port(r);
    if (r->store != NULL) {
        store_tidy(r->store, compaction_peak_bytes(r));
    }
    *result = r;
    replica_wake(r);
    return 0;
}

// --- Closing -------------------------------------------------------------------------------------

static void count_closed(void *replica)
{
    struct replica *r = replica;
    if (--r->open_handles == 0) {
        void (*on_closed)(void *context) = r->on_closed;
        void *context = r->closed_context;
        free_replica(r);
        on_closed(context);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    count_closed(handle->data);
}

void replica_leave(struct replica *r)
{
    step_timers(r);
    raft_driver_step(r, (struct raft_input){.type = RAFT_IN_STOP});
    raft_driver_send_held(r);
    mesh_flush(r->mesh);
}

void replica_close(struct replica *r, void (*on_closed)(void *context), void *context)
{
    r->is_closing = true;
    r->on_closed = on_closed;
    r->closed_context = context;
    r->open_handles++; // count the connection mesh as a handle that must be closed
    mesh_free(r->mesh, count_closed);
    if (r->store != NULL) {
        r->open_handles++;
        store_close(r->store, count_closed, r);
    }
    uv_poll_stop(&r->timer);
    close(r->timer_fd);
    uv_close((uv_handle_t *)&r->timer, on_handle_closed);
    uv_close((uv_handle_t *)&r->after_io, on_handle_closed);
    uv_close((uv_handle_t *)&r->idle, on_handle_closed);
}

// --- Getters -------------------------------------------------------------------------------------

uint64_t replica_id(const struct replica *r)
{
    return r->me.id;
}

bool replica_has_lost_tail(const struct replica *r)
{
    return r->has_lost_tail;
}

uint64_t replica_cluster(const struct replica *r)
{
    return r->me.cluster;
}

const struct raft *replica_raft(const struct replica *r)
{
    return r->raft;
}

struct objects *replica_objects(struct replica *r)
{
    return r->objects;
}

struct mesh *replica_mesh(struct replica *r)
{
    return r->mesh;
}

uint64_t replica_applied(const struct replica *r)
{
    return r->applied;
}
