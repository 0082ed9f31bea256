// SPDX-License-Identifier: MIT
// The replica's event loop: runs one iteration after each I/O phase, routes frames, opens and
// closes.
#include "replica_internal.h"

#include "os/timer.h"
#include "raft_codec.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ROUNDS_MAX = 64, // the maximum of Raft timer steps per loop iteration
    HANDLES = 3,
    COMMAND_BYTES = 1024, // buffer size for the member's own expiry commands
};

int64_t replica_now_ns(void)
{
    return clock_boottime_ns();
}

// --- Loop iterations -----------------------------------------------------------------------------

static void step_timers(struct replica *m)
{
    for (int i = 0; i < ROUNDS_MAX && raft_deadline_ns(m->raft) <= clock_boottime_ns(); i++) {
        raft_driver_step(m, (struct raft_input){.type = RAFT_IN_TIMER});
    }
}

static void expire(struct replica *m)
{
    uint8_t command[COMMAND_BYTES];
    size_t len;
    uint64_t index;
    int64_t now_ns = clock_boottime_ns();
    while (objects_due_ns(m->objects) <= now_ns &&
           (len = objects_expire(m->objects, now_ns, command, sizeof command)) > 0) {
        replica_propose(m, command, len, &index);
    }
}

static void tell_news(struct replica *m)
{
    for (size_t i = 0; i < m->news_count && !m->is_closing; i++) {
        struct raft_effect effect = m->news[i]; // copied: the callback may grow the array
        m->config.callbacks->told(m->config.context, &effect);
    }
    m->news_count = 0;
}

static void arm(struct replica *m)
{
    int64_t at_ns = raft_deadline_ns(m->raft), due_ns = objects_due_ns(m->objects);
    at_ns = due_ns < at_ns ? due_ns : at_ns;
    at_ns = m->wake_ns < at_ns ? m->wake_ns : at_ns;
    at_ns = m->has_failed ? TIMER_NEVER : at_ns;
    if (at_ns != m->timer_ns) {
        m->timer_ns = at_ns;
        timer_set_at(m->timer_fd, at_ns);
    }
}

static void run(struct replica *m)
{
    m->snapshots.term = raft_term(m->raft);
    step_timers(m);
    persist_poll_incoming(m);
    persist_poll_compaction(m);
    bool goes_on = snapshots_run(&m->snapshots);
    if (m->snapshots.has_failed) {
        replica_fail(m, store_error(m->store));
    }
    persist_save(m);
    expire(m);
    tell_news(m);
    m->wake_ns = INT64_MAX;
    if (!m->is_closing && !m->has_failed) {
        raft_driver_send_held(m);
        m->config.callbacks->round(m->config.context, clock_boottime_ns());
    }
    if (goes_on) {
        replica_wake(m);
    }
}

static void after_reading(uv_check_t *check)
{
    struct replica *m = check->data;
    if (!uv_is_active((uv_handle_t *)&m->stay_awake)) {
        return;
    }
    uv_idle_stop(&m->stay_awake);
    if (!m->has_failed) {
        run(m);
    }
    if (m->has_failed && m->why[0] != '\0' && !m->is_closing) {
        char why[sizeof m->why];
        memcpy(why, m->why, sizeof why);
        m->why[0] = '\0';
        m->config.callbacks->failed(m->config.context, why);
    }
    if (!m->is_closing) {
        arm(m);
    }
}

static void on_timer(uv_poll_t *poll, int status, int events)
{
    struct replica *m = poll->data;
    (void)status;
    (void)events;
    if (timer_take_expiry(m->timer_fd)) {
        m->timer_ns = TIMER_NEVER;
        replica_wake(m);
    }
}

void replica_schedule_poll(struct replica *m, int64_t at_ns)
{
    if (at_ns < m->wake_ns) {
        m->wake_ns = at_ns;
    }
    if (at_ns <= clock_boottime_ns()) {
        replica_wake(m);
    }
}

// --- Connections ---------------------------------------------------------------------------------

static bool hear_letter(struct replica *m, uint64_t from, const uint8_t *body, size_t len)
{
    struct raft_message message;
    if (!raft_codec_decode(&message, &m->entries, &m->entries_room, body, len) ||
        message.from != from) {
        return false;
    }
    if (!replica_join_cluster(m, from)) {
        return true; // ignored; the sender reconnects once it has a cluster
    }
    message.to = m->me.id;
    raft_driver_step(m, (struct raft_input){.type = RAFT_IN_MESSAGE, .message = &message});
    return true;
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct replica *m = context;
    if (m->has_failed) {
        return true;
    }
    replica_wake(m);
    if (type == FRAME_RAFT) {
        return hear_letter(m, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_CHUNK) {
        return !replica_join_cluster(m, from) ||
               snapshots_receive_chunk(&m->snapshots, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_ACK) {
        if (snapshots_receive_ack(&m->snapshots, from, body, len)) {
            raft_driver_step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = from});
        }
        return len == 8;
    }
    return m->config.callbacks->frame(m->config.context, from, type, body, len);
}

static void on_up(void *context, uint64_t id, uint64_t cluster)
{
    struct replica *m = context;
    m->config.callbacks->connected(m->config.context, id, cluster, true);
    replica_wake(m);
}

static void on_down(void *context, uint64_t id)
{
    struct replica *m = context;
    if (snapshots_cancel_send(&m->snapshots, id)) {
        raft_driver_step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = id});
    }
    raft_driver_step(m, (struct raft_input){.type = RAFT_IN_CONNECTION_LOST, .id = id});
    m->config.callbacks->connected(m->config.context, id, 0, false);
}

static void on_foreign(void *context, uint64_t id, uint64_t cluster)
{
    struct replica *m = context;
    m->config.callbacks->foreign(m->config.context, id, cluster);
}

static void on_log(void *context, int level, const char *text)
{
    struct replica *m = context;
    m->config.callbacks->log(m->config.context, level, text);
}

// --- Opening -------------------------------------------------------------------------------------

static int open_wire(struct replica *m, char *why, size_t why_size)
{
    struct mesh_config config = {.loop = m->config.loop,
                                 .id = m->me.id,
                                 .cluster = m->me.cluster,
                                 .key = m->config.key,
                                 .listen = m->config.listen,
                                 .ack_timeout_ms = (uint32_t)(m->config.election_ns / NS_PER_MS),
                                 .context = m,
                                 .on_up = on_up,
                                 .on_down = on_down,
                                 .on_frame = on_frame,
                                 .on_foreign = on_foreign,
                                 .log = on_log};
    config.ack_timeout_ms = config.ack_timeout_ms < 300 ? 300 : config.ack_timeout_ms;
    return mesh_new(&m->mesh, &config, why, why_size);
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
        abort(); // a member that cannot apply an entry must not go on
    }
    return block;
}

static void on_answer(void *context, const struct objects_response *answer)
{
    struct replica *m = context;
    m->config.callbacks->answer(m->config.context, answer);
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    struct replica *m = context;
    m->config.callbacks->change(m->config.context, object, key, index);
}

static bool make_parts(struct replica *m)
{
    struct objects_config config = {.bytes_max = m->config.memory,
                                    .resize = resize,
                                    .on_answer = on_answer,
                                    .on_change = on_change,
                                    .context = m};
    m->raft = malloc(raft_bytes());
    m->headers = calloc(LOG_ENTRIES, raft_header_bytes()); // unused pages stay unmapped
    m->log = malloc(LOG_BYTES);
    m->to_store = malloc(STORE_ENTRIES * sizeof *m->to_store);
    m->objects = m->config.make_objects(m->config.context, &config);
    return m->raft != NULL && m->headers != NULL && m->log != NULL && m->to_store != NULL &&
           m->objects != NULL;
}

static void free_parts(void *replica)
{
    struct replica *m = replica;
    struct held *held;
    while ((held = STAILQ_FIRST(&m->held)) != NULL) {
        STAILQ_REMOVE_HEAD(&m->held, next);
        free(held);
    }
    if (m->objects != NULL) {
        objects_free(m->objects);
    }
    snapshots_free(&m->snapshots);
    buffer_free(&m->letter);
    free(m->news);
    free(m->entries);
    free(m->to_store);
    free(m->log);
    free(m->headers);
    free(m->raft);
    free(m);
}

static bool open_handles(struct replica *m)
{
    m->timer_ns = TIMER_NEVER;
    m->timer_fd = timer_open(CLOCK_BOOTTIME);
    if (m->timer_fd < 0) {
        return false;
    }
    uv_poll_init(m->config.loop, &m->timer, m->timer_fd);
    uv_poll_start(&m->timer, UV_READABLE, on_timer);
    uv_check_init(m->config.loop, &m->after_reading);
    uv_idle_init(m->config.loop, &m->stay_awake);
    m->after_reading.data = m->stay_awake.data = m->timer.data = m;
    uv_check_start(&m->after_reading, after_reading);
    m->open_handles = HANDLES;
    return true;
}

int replica_open(struct replica **result, const struct replica_config *config, char *why,
                 size_t why_size)
{
    struct replica *m = calloc(1, sizeof *m);
    if (m == NULL || sodium_init() < 0) {
        free(m);
        snprintf(why, why_size, "there is no memory");
        return -1;
    }
    m->config = *config;
    m->wake_ns = INT64_MAX;
    STAILQ_INIT(&m->held);
    snprintf(why, why_size, "there is no memory, or no descriptor left");
    if (!make_parts(m) || persist_open(m, why, why_size) != 0 || open_wire(m, why, why_size) != 0 ||
        !open_handles(m)) {
        if (m->store != NULL) {
            store_close(m->store, free_parts, m);
        } else {
            free_parts(m);
        }
        return -1;
    }
    m->snapshots.objects = m->objects;
    m->snapshots.mesh = m->mesh;
    m->snapshots.id = m->me.id;
    m->snapshots.bytes_max = 2 * config->memory + COMPACT_BYTES;
    *result = m;
    replica_wake(m);
    return 0;
}

// --- Closing -------------------------------------------------------------------------------------

static void count_closed(void *replica)
{
    struct replica *m = replica;
    if (--m->open_handles == 0) {
        void (*on_closed)(void *context) = m->on_closed;
        void *context = m->closed_context;
        free_parts(m);
        on_closed(context);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    count_closed(handle->data);
}

void replica_leave(struct replica *m)
{
    step_timers(m);
    raft_driver_step(m, (struct raft_input){.type = RAFT_IN_STOP});
    raft_driver_send_held(m);
    mesh_flush(m->mesh);
}

void replica_close(struct replica *m, void (*on_closed)(void *context), void *context)
{
    m->is_closing = true;
    m->on_closed = on_closed;
    m->closed_context = context;
    m->open_handles++; // for the connection mesh
    mesh_free(m->mesh, count_closed);
    if (m->store != NULL) {
        m->open_handles++;
        store_close(m->store, count_closed, m);
    }
    uv_poll_stop(&m->timer);
    close(m->timer_fd);
    uv_close((uv_handle_t *)&m->timer, on_handle_closed);
    uv_close((uv_handle_t *)&m->after_reading, on_handle_closed);
    uv_close((uv_handle_t *)&m->stay_awake, on_handle_closed);
}

// --- Getters -------------------------------------------------------------------------------------

uint64_t replica_id(const struct replica *m)
{
    return m->me.id;
}

uint64_t replica_cluster(const struct replica *m)
{
    return m->me.cluster;
}

const struct raft *replica_raft(const struct replica *m)
{
    return m->raft;
}

struct objects *replica_objects(struct replica *m)
{
    return m->objects;
}

struct mesh *replica_mesh(struct replica *m)
{
    return m->mesh;
}

uint64_t replica_applied(const struct replica *m)
{
    return m->applied;
}
