// SPDX-License-Identifier: MIT
// The replica's event loop: steps Raft, applies committed entries, persists the log, takes
// snapshots and routes frames.
#include "replica.h"

#include "os/timer.h"
#include "raft_codec.h"
#include "snapshots.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

enum {
    LOG_BYTES = 6 * 1024 * 1024,
    LOG_ENTRIES = 128 * 1024,
    APPEND_BYTES = 256 * 1024, // the maximum of entry bytes per message
    STORE_ENTRIES = 8192,      // the maximum of entries per transaction
    COMPACT_BYTES = 1024 * 1024,
    TAIL_BYTES = 1024 * 1024, // the log tail that survives compaction
    ROUNDS_MAX = 64,          // the maximum of Raft timer steps per loop iteration
    HANDLES = 3,
    COMMAND_BYTES = 1024, // buffer size for the member's own expiry commands
};

// A frame that must wait until the state that it reveals is durable (doc/strict.md, Q1).
struct held {
    STAILQ_ENTRY(held) next;
    uint64_t after, to;
    size_t len;
    uint8_t body[];
};

struct replica {
    struct replica_config config;
    struct store_metadata me;
    struct raft *raft;
    void *headers;
    uint8_t *log;
    struct raft_effects effects;
    struct objects *objects;
    uint64_t applied;
    struct store *store;
    struct mesh *mesh;
    struct snapshots snapshots;

    bool is_writing, has_failed, is_closing, wants_snapshot;
    char why[256]; // the failure message; "" once reported
    struct raft_save save;
    uint64_t stored_seq, stored_promise;
    bool has_news_of_me;      // `me` has changes that are not in the file
    uint64_t stored_snapshot; // the index of the snapshot in the file
    STAILQ_HEAD(held_list, held) held;
    struct raft_effect *news; // effects queued for the `told` callback
    size_t news_count, news_room;

    struct buffer letter;
    struct raft_entry *entries;
    uint32_t entries_room;
    struct store_entry *to_store;

    int timer_fd; // on CLOCK_BOOTTIME: libuv's timers stop while the host is suspended
    uv_poll_t timer;
    int64_t timer_ns; // the expiry that the timer is set to
    uv_check_t after_reading;
    uv_idle_t stay_awake;
    int64_t wake_ns;
    int open_handles;
    void (*on_closed)(void *context);
    void *closed_context;
};

int64_t replica_now_ns(void)
{
    return clock_boottime_ns();
}

static void do_nothing(uv_idle_t *idle)
{
    (void)idle; // an active idle handle keeps the loop from blocking
}

// Schedules run() for after the loop's next I/O phase.
static void be_due(struct replica *m)
{
    if (!m->is_closing) {
        uv_idle_start(&m->stay_awake, do_nothing);
    }
}

// Stops the member for good. after_reading() reports the failure.
static void fail(struct replica *m, const char *why)
{
    if (!m->has_failed) {
        m->has_failed = true;
        snprintf(m->why, sizeof m->why, "%s", why);
        be_due(m);
    }
}

// --- Raft effects --------------------------------------------------------------------------------

static void step(struct replica *m, struct raft_input input);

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

static void send_held(struct replica *m)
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
            fail(m, "there is no memory");
            return;
        }
        m->news = news;
        m->news_room = capacity;
    }
    m->news[m->news_count++] = *effect;
}

static void apply(struct replica *m)
{
    if (m->applied == raft_committed(m->raft)) {
        return;
    }
    objects_set_time(m->objects, clock_boottime_ns());
    while (m->applied < raft_committed(m->raft)) {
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
        fail(m, "the leader's snapshot is no state that this version knows");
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
    case RAFT_INSTALL_SNAPSHOT: // step() has already installed the snapshot
        break;
    case RAFT_SAFETY_VIOLATION:
        fail(m, effect->text);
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

// Applies all committed entries before handling the other effects, so that they see current state.
static void step(struct replica *m, struct raft_input input)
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
    apply(m);
    for (uint32_t i = 0; i < m->effects.count && !m->has_failed; i++) {
        carry_out(m, &m->effects.items[i]);
    }
    be_due(m);
}

// --- Persistence ---------------------------------------------------------------------------------

// Discards the log up to `index`, except for a tail that lagging members can catch up from.
static void compact(struct replica *m, uint64_t index)
{
    uint64_t kept = 0, first = raft_first(m->raft);
    for (uint64_t bytes = 0; index >= first && bytes < TAIL_BYTES && kept < LOG_ENTRIES / 8;
         kept++) {
        bytes += raft_entry(m->raft, index--).len + 1;
    }
    if (index >= first) {
        step(m, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index});
    }
}

static void note_stored(struct replica *m)
{
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_STORING;
    uint64_t index = m->snapshots.metadata.index;
    m->is_writing = false;
    m->stored_seq = m->save.seq;
    m->stored_snapshot = has_snapshot ? index : m->stored_snapshot;
    step(m, (struct raft_input){.type = RAFT_IN_STORED, .save = m->save});
    send_held(m);
    if (has_snapshot) {
        bool is_local = m->snapshots.is_local;
        snapshots_on_stored(&m->snapshots);
        if (is_local) {
            compact(m, index);
        }
    }
}

static void on_stored(void *context, int error)
{
    struct replica *m = context;
    if (error != 0) {
        fail(m, store_error(m->store));
        return;
    }
    m->stored_promise = m->me.bootstrap_vote;
    note_stored(m);
}

// Collects the entries for the next transaction, starting at `first`. Returns their count.
static size_t choose_entries(struct replica *m, uint64_t first)
{
    size_t count = 0;
    for (uint64_t i = first; i <= m->save.last && count < STORE_ENTRIES; i++) {
        struct raft_entry entry = raft_entry(m->raft, i);
        m->to_store[count++] = (struct store_entry){.index = i,
                                                    .term = entry.term,
                                                    .type = (uint8_t)entry.type,
                                                    .data = entry.data,
                                                    .len = entry.len};
    }
    if (count == STORE_ENTRIES) {
        m->save.last = first + count - 1;
    }
    return count;
}

// Starts a transaction. Entries that the snapshot covers are skipped.
static void write_file(struct replica *m)
{
    struct store_snapshot snapshot; // store_write() copies it
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_PREPARED;
    uint64_t done = has_snapshot ? m->snapshots.metadata.index : m->stored_snapshot;
    struct store_batch batch = {.me = &m->me, .entries = m->to_store};
    batch.from = m->save.from > done ? m->save.from : done + 1;
    batch.count = choose_entries(m, batch.from);
    if (has_snapshot) {
        snapshot.index = m->snapshots.metadata.index;
        snapshot.term = m->snapshots.metadata.term;
        snapshot.members_len =
            raft_codec_encode_members(&m->snapshots.metadata.members, snapshot.members);
        batch.snapshot = &snapshot;
        snapshots_on_store_begin(&m->snapshots);
    }
    m->is_writing = true;
    m->has_news_of_me = false;
    store_write(m->store, &batch, on_stored, m);
}

static void save(struct replica *m)
{
    bool has_snapshot = m->snapshots.stage == SNAPSHOTS_PREPARED;
    if (m->is_writing || snapshots_block_log_writes(&m->snapshots)) {
        return;
    }
    bool is_unsaved = raft_unsaved(m->raft, &m->save);
    if (!is_unsaved && !has_snapshot && !m->has_news_of_me) {
        return;
    }
    m->me.term = raft_term(m->raft);
    m->me.vote = raft_vote(m->raft);
    if (m->store != NULL) {
        write_file(m);
        return;
    }
    if (has_snapshot) {
        snapshots_on_store_begin(&m->snapshots);
    }
    m->has_news_of_me = false;
    m->stored_promise = m->me.bootstrap_vote;
    note_stored(m);
}

// --- Snapshots -----------------------------------------------------------------------------------

// Returns whether the log is due for compaction, relative to the size of the objects and to the
// log's capacity. The tail that compaction retains is not counted.
static bool is_log_long(const struct replica *m)
{
    uint64_t most = 4 * objects_bytes(m->objects);
    most = most < COMPACT_BYTES ? COMPACT_BYTES : most < LOG_BYTES / 3 ? most : LOG_BYTES / 3;
    return raft_bytes_used(m->raft) > TAIL_BYTES + most ||
           raft_last(m->raft) - raft_first(m->raft) > LOG_ENTRIES / 2;
}

static void look_at_log(struct replica *m)
{
    bool is_wanted = snapshots_are_wanted(&m->snapshots);
    bool is_long = m->wants_snapshot || is_log_long(m);
    is_long = is_long && m->applied >= raft_first(m->raft);
    if (m->snapshots.stage != SNAPSHOTS_IDLE || !(is_wanted || is_long)) {
        return;
    }
    m->wants_snapshot = false;
    if (m->store == NULL && !is_wanted) {
        compact(m, m->applied); // without a store, snapshots exist only to be sent
        return;
    }
    struct raft_snapshot metadata;
    raft_describe_snapshot(m->raft, m->applied, &metadata);
    snapshots_begin(&m->snapshots, &metadata);
}

// Installs a received snapshot once no other snapshot or write is in progress.
static void look_at_arrival(struct replica *m)
{
    struct snapshots_incoming *incoming = &m->snapshots.incoming;
    if (snapshots_has_arrived(&m->snapshots) && m->snapshots.stage == SNAPSHOTS_IDLE &&
        !m->is_writing) {
        step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT,
                                    .message = &incoming->message,
                                    .snapshot = &incoming->metadata});
        incoming->from = 0;
        buffer_free(&incoming->bytes);
    }
}

// --- Loop iterations -----------------------------------------------------------------------------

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
    for (int i = 0; i < ROUNDS_MAX && raft_deadline_ns(m->raft) <= clock_boottime_ns(); i++) {
        step(m, (struct raft_input){.type = RAFT_IN_TIMER});
    }
    look_at_arrival(m);
    look_at_log(m);
    bool goes_on = snapshots_run(&m->snapshots);
    if (m->snapshots.has_failed) {
        fail(m, store_error(m->store));
    }
    save(m);
    expire(m);
    tell_news(m);
    m->wake_ns = INT64_MAX;
    if (!m->is_closing && !m->has_failed) {
        send_held(m);
        m->config.callbacks->round(m->config.context, clock_boottime_ns());
    }
    if (goes_on) {
        be_due(m);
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
        be_due(m);
    }
}

void replica_schedule_poll(struct replica *m, int64_t at_ns)
{
    if (at_ns < m->wake_ns) {
        m->wake_ns = at_ns;
    }
    if (at_ns <= clock_boottime_ns()) {
        be_due(m);
    }
}

// --- Connections ---------------------------------------------------------------------------------

// A member without a cluster joins the sender's cluster, because a leader sends Raft traffic only
// to nodes that it has added. Returns whether both are now in the same cluster.
static bool enter_cluster(struct replica *m, uint64_t from)
{
    uint64_t cluster = mesh_cluster(m->mesh, from);
    if (m->me.cluster == 0 && cluster != 0 &&
        (m->me.bootstrap_vote == 0 || m->me.bootstrap_vote == cluster)) {
        m->me.cluster = cluster;
        m->has_news_of_me = true;
        mesh_set_cluster(m->mesh, cluster);
    }
    return m->me.cluster != 0 && (cluster == 0 || cluster == m->me.cluster);
}

static bool hear_letter(struct replica *m, uint64_t from, const uint8_t *body, size_t len)
{
    struct raft_message message;
    if (!raft_codec_decode(&message, &m->entries, &m->entries_room, body, len) ||
        message.from != from) {
        return false;
    }
    if (!enter_cluster(m, from)) {
        return true; // ignored; the sender reconnects once it has a cluster
    }
    message.to = m->me.id;
    step(m, (struct raft_input){.type = RAFT_IN_MESSAGE, .message = &message});
    return true;
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct replica *m = context;
    if (m->has_failed) {
        return true;
    }
    be_due(m);
    if (type == FRAME_RAFT) {
        return hear_letter(m, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_CHUNK) {
        return !enter_cluster(m, from) || snapshots_receive_chunk(&m->snapshots, from, body, len);
    }
    if (type == FRAME_SNAPSHOT_ACK) {
        if (snapshots_receive_ack(&m->snapshots, from, body, len)) {
            step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = from});
        }
        return len == 8;
    }
    return m->config.callbacks->frame(m->config.context, from, type, body, len);
}

static void on_up(void *context, uint64_t id, uint64_t cluster)
{
    struct replica *m = context;
    m->config.callbacks->connected(m->config.context, id, cluster, true);
    be_due(m);
}

static void on_down(void *context, uint64_t id)
{
    struct replica *m = context;
    if (snapshots_cancel_send(&m->snapshots, id)) {
        step(m, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = id});
    }
    step(m, (struct raft_input){.type = RAFT_IN_CONNECTION_LOST, .id = id});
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

static uint32_t random_u32(void *context)
{
    (void)context;
    return randombytes_random();
}

static void begin_raft(struct replica *m, const struct raft_snapshot *snapshot, bool is_new)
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

struct restoring {
    struct replica *member;
    bool is_bad;
};

static void restore_entry(void *context, const struct store_entry *entry)
{
    struct restoring *r = context;
    struct raft_entry one = {.term = entry->term,
                             .type = (enum raft_entry_type)entry->type,
                             .len = (uint32_t)entry->len,
                             .data = entry->data};
    r->is_bad |= entry->type > RAFT_MEMBERS || entry->index != raft_last(r->member->raft) + 1 ||
                 !raft_restore(r->member->raft, &one);
}

static void restore_part(void *context, const uint8_t *bytes, size_t len)
{
    struct restoring *r = context;
    r->is_bad |= !objects_load_next(r->member->objects, bytes, len);
}

static int read_store(struct replica *m, const struct store_snapshot *snapshot, char *why,
                      size_t size)
{
    struct restoring restoring = {.member = m};
    struct raft_snapshot metadata = {.index = snapshot->index, .term = snapshot->term};
    bool is_good =
        raft_codec_decode_members(&metadata.members, snapshot->members, snapshot->members_len);
    if (snapshot->index > 0) {
        objects_load_begin(m->objects);
        is_good = is_good && store_read_snapshot(m->store, restore_part, &restoring) == 0 &&
                  objects_load_end(m->objects);
    }
    begin_raft(m, &metadata, false);
    is_good = is_good && store_read_log(m->store, restore_entry, &restoring) == 0;
    if (!is_good || restoring.is_bad) {
        snprintf(why, size, "%s holds nothing that this version can go on with", m->config.file);
        return -1;
    }
    return 0;
}

static int open_store(struct replica *m, char *why, size_t why_size)
{
    static const struct raft_snapshot nothing;
    struct store_snapshot snapshot = {0};
    if (m->config.file == NULL) {
        randombytes_buf(&m->me.id, sizeof m->me.id);
        begin_raft(m, &nothing, false);
        return 0;
    }
    if (store_open(&m->store, m->config.loop, m->config.file, &m->me, &snapshot, why, why_size) !=
        0) {
        return -1;
    }
    m->snapshots.store = m->store;
    m->stored_promise = m->me.bootstrap_vote;
    if (m->me.id == 0 || m->config.is_backup) {
        randombytes_buf(&m->me.id, sizeof m->me.id);
        m->has_news_of_me = true;
    }
    return read_store(m, &snapshot, why, why_size);
}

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

static void free_parts(struct replica *m)
{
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

static void store_gone(void *context)
{
    free_parts(context);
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
    if (!make_parts(m) || open_store(m, why, why_size) != 0 || open_wire(m, why, why_size) != 0 ||
        !open_handles(m)) {
        if (m->store != NULL) {
            store_close(m->store, store_gone, m);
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
    be_due(m);
    return 0;
}

// --- Closing -------------------------------------------------------------------------------------

static void count_closed(struct replica *m)
{
    if (--m->open_handles == 0) {
        void (*on_closed)(void *context) = m->on_closed;
        void *context = m->closed_context;
        free_parts(m);
        on_closed(context);
    }
}

static void on_part_closed(void *context)
{
    count_closed(context);
}

static void on_handle_closed(uv_handle_t *handle)
{
    count_closed(handle->data);
}

void replica_leave(struct replica *m)
{
    for (int i = 0; i < ROUNDS_MAX && raft_deadline_ns(m->raft) <= clock_boottime_ns(); i++) {
        step(m, (struct raft_input){.type = RAFT_IN_TIMER});
    }
    step(m, (struct raft_input){.type = RAFT_IN_STOP});
    send_held(m);
    mesh_flush(m->mesh);
}

void replica_close(struct replica *m, void (*on_closed)(void *context), void *context)
{
    m->is_closing = true;
    m->on_closed = on_closed;
    m->closed_context = context;
    m->open_handles++; // for the connection mesh
    mesh_free(m->mesh, on_part_closed);
    if (m->store != NULL) {
        m->open_handles++;
        store_close(m->store, on_part_closed, m);
    }
    uv_poll_stop(&m->timer);
    close(m->timer_fd);
    uv_close((uv_handle_t *)&m->timer, on_handle_closed);
    uv_close((uv_handle_t *)&m->after_reading, on_handle_closed);
    uv_close((uv_handle_t *)&m->stay_awake, on_handle_closed);
}

// --- Getters and commands ------------------------------------------------------------------------

uint64_t replica_id(const struct replica *m)
{
    return m->me.id;
}

uint64_t replica_cluster(const struct replica *m)
{
    return m->me.cluster;
}

uint64_t replica_bootstrap_vote(const struct replica *m)
{
    return m->me.bootstrap_vote;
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

enum raft_result replica_propose(struct replica *m, const uint8_t *command, size_t len,
                                 uint64_t *index)
{
    struct raft_entry entry = {.len = (uint32_t)len, .data = command};
    step(m, (struct raft_input){.type = RAFT_IN_PROPOSE, .entry = entry});
    *index = m->effects.index;
    return m->has_failed ? RAFT_NOT_LEADER : m->effects.result;
}

enum raft_result replica_input(struct replica *m, struct raft_input input)
{
    step(m, input);
    return m->has_failed ? RAFT_NOT_LEADER : m->effects.result;
}

void replica_cast_bootstrap_vote(struct replica *m, uint64_t cluster)
{
    m->me.bootstrap_vote = cluster;
    m->has_news_of_me = true;
    be_due(m);
}

bool replica_is_bootstrap_vote_durable(const struct replica *m, uint64_t cluster)
{
    return m->stored_promise == cluster;
}

bool replica_bootstrap(struct replica *m, uint64_t cluster, const uint64_t *ids, uint32_t count)
{
    struct raft_snapshot first = {.index = 1, .term = 1};
    assert(m->me.cluster == 0 && count <= RAFT_VOTERS_MAX);
    if (m->is_writing || m->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        first.members.list[first.members.count++] = (struct raft_member){ids[i], true};
    }
    m->me.cluster = cluster;
    m->me.term = 1;
    m->me.vote = 0;
    m->has_news_of_me = true;
    begin_raft(m, &first, true);
    m->stored_snapshot = 0;
    snapshots_install(&m->snapshots, &first, NULL);
    mesh_set_cluster(m->mesh, cluster);
    be_due(m);
    return true;
}

// The commit index is never stored, so a restarted member does not know it. The whole log is
// therefore applied, which may include calls that were never acknowledged.
static void apply_all(struct replica *m)
{
    while (m->applied < raft_last(m->raft)) {
        struct raft_entry entry = raft_entry(m->raft, ++m->applied);
        if (entry.type == RAFT_COMMAND) {
            objects_apply(m->objects, m->applied, entry.data, entry.len);
        }
    }
}

bool replica_force_new_cluster(struct replica *m)
{
    if (m->me.cluster == 0 || m->is_writing || m->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    apply_all(m);
    struct raft_snapshot metadata = {.index = m->applied, .term = raft_term(m->raft)};
    metadata.members = (struct raft_members){.count = 1, .list = {{m->me.id, true}}};
    m->me.term = raft_term(m->raft) + 1;
    m->me.vote = 0;
    randombytes_buf(&m->me.cluster, sizeof m->me.cluster);
    m->has_news_of_me = true;
    begin_raft(m, &metadata, true);
    m->stored_snapshot = 0;
    snapshots_install(&m->snapshots, &metadata, NULL);
    mesh_set_cluster(m->mesh, m->me.cluster);
    be_due(m);
    return true;
}

void replica_compact(struct replica *m)
{
    m->wants_snapshot = true;
    be_due(m);
}

void replica_backup(struct replica *m, const char *file, store_stored_fn *on_over, void *context)
{
    assert(m->store != NULL);
    store_backup(m->store, file, on_over, context);
}

const char *replica_backup_error(const struct replica *m)
{
    return store_error(m->store);
}
