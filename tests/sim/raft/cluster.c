// SPDX-License-Identifier: MIT
#include "cluster.h"

#include "cluster_state.h"
#include "core/base/name.h"
#include "sim/world/xalloc.h"

#include <assert.h>
#include <string.h>

static void emit(struct cluster *c, struct cluster_event what)
{
    c->emit(c->context, c, &what);
}

// --- Clocks --------------------------------------------------------------------------------------

// Converts local to true time, rounding up so that the member's clock has reached `at_ns`.
static int64_t true_ns(const struct member *m, int64_t at_ns)
{
    return at_ns == RAFT_NEVER ? RAFT_NEVER
                               : (int64_t)((double)(at_ns - m->offset_ns) / m->rate) + 2;
}

static int64_t drawn(struct cluster *c, struct span span)
{
    return prng_between(&c->prng, span.min_ns, span.max_ns);
}

static uint32_t random_u32(void *context)
{
    struct cluster *c = context;
    double patience = c->members[c->drawing].patience;
    return patience < 0 ? (uint32_t)prng_bits(&c->prng) : (uint32_t)(patience * 4294967295.0);
}

static void arm(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    int64_t at_ns = m->raft != NULL ? true_ns(m, raft_deadline_ns(m->raft)) : RAFT_NEVER;
    at_ns = at_ns > c->now_ns ? at_ns : c->now_ns;
    if (at_ns < m->armed_ns) {
        m->armed_ns = at_ns;
        event_heap_push(
            &c->queue,
            (struct heap_entry){.at_ns = at_ns, .node = node, .incarnation = m->incarnation});
    }
}

// --- Links ---------------------------------------------------------------------------------------

static void post(struct cluster *c, struct parcel *parcel)
{
    uint32_t from = (uint32_t)parcel->message.from - 1, to = (uint32_t)parcel->message.to - 1;
    int64_t at_ns = c->now_ns + drawn(c, c->config.latency) + c->delay_ns[from][to];
    if (c->cut[from][to] || prng_bernoulli(&c->prng, c->config.loss)) {
        xfree(parcel);
        return;
    }
    if (!c->config.shuffled && at_ns < c->last_ns[from][to]) {
        at_ns = c->last_ns[from][to];
    }
    c->last_ns[from][to] = at_ns;
    struct heap_entry entry = {
        .at_ns = at_ns, .packet = parcel, .node = to, .incarnation = c->members[to].incarnation};
    event_heap_push(&c->queue, entry);
}

static struct parcel *copy_of(const struct parcel *parcel)
{
    size_t bytes = sizeof *parcel + parcel->count * sizeof parcel->entries[0];
    struct parcel *copy = xcalloc(1, bytes);
    memcpy(copy, parcel, bytes);
    return copy;
}

static bool is_guarded(const struct cluster *c, const struct member *m)
{
    return c->config.guards_rollbacks && m->disk.is_rolled_back && !raft_is_catching_up(m->raft);
}

static void leave(struct cluster *c, uint32_t node, struct parcel *parcel)
{
    emit(c, (struct cluster_event){CLUSTER_EVENT_SEND, .node = node, .message = &parcel->message});
    if (prng_bernoulli(&c->prng, c->config.twice)) {
        post(c, copy_of(parcel));
    }
    post(c, parcel);
}

static void send(struct cluster *c, uint32_t node, const struct raft_effect *effect)
{
    struct member *m = &c->members[node];
    const struct raft_message *message = &effect->send.message;
    struct parcel *parcel = xcalloc(1, sizeof *parcel + message->count * sizeof parcel->entries[0]);
    parcel->message = *message;
    parcel->count = message->count;
    for (uint32_t i = 0; i < message->count; i++) {
        struct raft_entry entry = raft_entry(m->raft, message->index + 1 + i);
        parcel->entries[i] = disk_entry_copy(&entry);
    }
    if (effect->send.after <= m->stored_seq && m->held_count == 0) {
        leave(c, node, parcel);
        return;
    }
    if (m->held_count == m->held_capacity) {
        m->held_capacity = m->held_capacity * 2 + 8;
        m->held = xreallocarray(m->held, m->held_capacity, sizeof *m->held);
    }
    m->held[m->held_count++] = (struct held){parcel, effect->send.after};
}

static void release_held(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    size_t gone = 0;
    while (gone < m->held_count && m->held[gone].after <= m->stored_seq) {
        leave(c, node, m->held[gone++].parcel);
    }
    m->held_count -= gone;
    if (gone > 0 && m->held_count > 0) {
        memmove(m->held, m->held + gone, m->held_count * sizeof *m->held);
    }
}

// Sends the snapshot that is on the member's disk.
static void send_snapshot(struct cluster *c, uint32_t node, uint64_t to)
{
    struct member *m = &c->members[node];
    struct parcel *parcel = xcalloc(1, sizeof *parcel);
    parcel->has_snapshot = true;
    parcel->snapshot = m->disk.snapshot;
    parcel->message = (struct raft_message){.type = RAFT_APPEND,
                                            .from = m->id,
                                            .to = to,
                                            .term = raft_term(m->raft),
                                            .index = parcel->snapshot.about.index,
                                            .index_term = parcel->snapshot.about.term};
    leave(c, node, parcel);
}

// --- The application -----------------------------------------------------------------------------

uint64_t cluster_hash_entry(uint64_t state, const struct raft_entry *entry)
{
    uint64_t hash = hash_mix(state ^ hash_mix(entry->term * 4 + (uint64_t)entry->type));
    for (uint32_t i = 0; i < entry->len; i++) {
        hash = hash * 31 + entry->data[i];
    }
    return hash_mix(hash);
}

static uint64_t call_of(const struct raft_entry *entry)
{
    uint64_t call = 0;
    if (entry->type == RAFT_COMMAND && entry->len == sizeof call) {
        memcpy(&call, entry->data, sizeof call);
    }
    return call;
}

static void add_request(struct member *m, struct requests requests)
{
    if (m->request_count == m->request_capacity) {
        m->request_capacity = m->request_capacity * 2 + 16;
        m->requests = xreallocarray(m->requests, m->request_capacity, sizeof *m->requests);
    }
    m->requests[m->request_count++] = requests;
}

// Completes the calls whose entry was applied, and drops calls whose entry was overwritten.
static void complete_calls(struct cluster *c, uint32_t node, uint64_t index,
                           const struct raft_entry *entry)
{
    struct member *m = &c->members[node];
    size_t kept = 0;
    for (size_t i = 0; i < m->request_count; i++) {
        struct requests requests = m->requests[i];
        if (requests.is_read || requests.at != index) {
            m->requests[kept++] = requests;
        } else if (call_of(entry) == requests.number) {
            emit(c, (struct cluster_event){CLUSTER_EVENT_CALL_DONE, .node = node,
                                           .number = requests.number, .index = index});
        }
    }
    m->request_count = kept;
}

static void apply(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    while (m->applied < raft_committed(m->raft)) {
        struct raft_entry entry = raft_entry(m->raft, m->applied + 1);
        m->applied++;
        m->state = cluster_hash_entry(m->state, &entry);
        emit(c, (struct cluster_event){CLUSTER_EVENT_APPLY, .node = node, .number = m->applied,
                                       .entry = &entry});
        complete_calls(c, node, m->applied, &entry);
    }
}

// Completes the reads up to `ticket`. Ticket 0 drops all pending reads.
static void complete_reads(struct cluster *c, uint32_t node, uint64_t ticket)
{
    struct member *m = &c->members[node];
    size_t kept = 0;
    for (size_t i = 0; i < m->request_count; i++) {
        struct requests requests = m->requests[i];
        if (!requests.is_read || (ticket != 0 && requests.at > ticket)) {
            m->requests[kept++] = requests;
        } else if (ticket != 0) {
            emit(c, (struct cluster_event){CLUSTER_EVENT_READ_DONE, .node = node,
                                           .number = requests.number, .index = m->applied});
        }
    }
    m->request_count = kept;
}

static void install(struct cluster *c, uint32_t node, const struct disk_snapshot *snapshot)
{
    struct member *m = &c->members[node];
    m->applied = snapshot->about.index;
    m->state = snapshot->state;
    m->has_snapshot = true;
    m->is_own = false;
    m->snapshot = *snapshot;
    emit(c, (struct cluster_event){CLUSTER_EVENT_INSTALL, .node = node, .number = m->applied});
}

void cluster_compact(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    if (m->raft != NULL && !m->is_frozen && m->applied >= raft_first(m->raft) && !m->has_snapshot) {
        raft_describe_snapshot(m->raft, m->applied, &m->snapshot.about);
        m->snapshot.state = m->state;
        m->has_snapshot = m->is_own = true;
    }
}

// --- A member's steps ----------------------------------------------------------------------------

static void step(struct cluster *c, uint32_t node, struct raft_input input,
                 const struct disk_snapshot *snapshot);

static void write_end_of(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    struct disk_write *write = &m->write;
    m->is_writing = false;
    disk_write_end(write, &m->disk);
    m->stored_seq = write->save.seq;
    step(c, node, (struct raft_input){.type = RAFT_IN_STORED, .save = write->save}, NULL);
    release_held(c, node);
    if (write->has_snapshot && write->is_own) {
        uint64_t index = write->snapshot.about.index;
        step(c, node, (struct raft_input){.type = RAFT_IN_COMPACT, .index = index}, NULL);
    }
}

static void write_begin_of(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    struct raft_save save;
    if (m->is_writing || (!raft_unsaved(m->raft, &save) && !m->has_snapshot)) {
        return;
    }
    disk_write_begin(&m->write, m->raft, &save);
    m->write.has_snapshot = m->has_snapshot;
    m->write.is_own = m->is_own;
    m->write.snapshot = m->snapshot;
    m->has_snapshot = false;
    m->is_writing = true;
    struct parcel *parcel = xcalloc(1, sizeof *parcel);
    parcel->is_stored = true;
    int64_t at_ns = c->now_ns + drawn(c, m->flush);
    struct heap_entry entry = {
        .at_ns = at_ns, .packet = parcel, .node = node, .incarnation = m->incarnation};
    event_heap_push(&c->queue, entry);
}

static void apply_effects(struct cluster *c, uint32_t node, const struct disk_snapshot *snapshot)
{
    const struct raft_effects *fx = &c->effects;
    for (uint32_t i = 0; i < fx->count; i++) {
        if (fx->items[i].type == RAFT_INSTALL_SNAPSHOT) {
            assert(snapshot != NULL); // the snapshot is this step's input
            install(c, node, snapshot);
        }
    }
    apply(c, node);
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct raft_effect *effect = &fx->items[i];
        if (effect->type == RAFT_SEND) {
            send(c, node, effect);
        } else if (effect->type == RAFT_SEND_SNAPSHOT) {
            send_snapshot(c, node, effect->id);
        } else if (effect->type == RAFT_READS_READY) {
            complete_reads(c, node, effect->ticket);
        } else if (effect->type == RAFT_READS_FAILED) {
            complete_reads(c, node, 0);
        } else {
            emit(c, (struct cluster_event){CLUSTER_EVENT_EFFECT, .node = node, .effect = effect});
        }
    }
}

// A snapshot counts as sent as soon as it is offered. The next probe shows whether it arrived.
static void end_offers(struct cluster *c, uint32_t node, const uint64_t *offered, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        step(c, node, (struct raft_input){.type = RAFT_IN_SNAPSHOT_SENT, .id = offered[i]}, NULL);
    }
}

static void step(struct cluster *c, uint32_t node, struct raft_input input,
                 const struct disk_snapshot *snapshot)
{
    struct member *m = &c->members[node];
    uint64_t offered[CLUSTER_NODES_MAX];
    uint32_t offers = 0;
    input.now_ns = local_ns(c, m);
    c->drawing = node;
    raft_step(m->raft, &input, &c->effects);
    if (raft_is_leader(m->raft) && m->led_term != raft_term(m->raft)) {
        m->led_term = raft_term(m->raft);
        emit(c, (struct cluster_event){CLUSTER_EVENT_ELECTED, .node = node, .number = m->led_term});
    }
    emit(c, (struct cluster_event){CLUSTER_EVENT_STEP, .node = node});
    for (uint32_t i = 0; i < c->effects.count; i++) {
        if (c->effects.items[i].type == RAFT_SEND_SNAPSHOT) {
            offered[offers++] = c->effects.items[i].id;
        }
    }
    apply_effects(c, node, snapshot);
    end_offers(c, node, offered, offers);
}

// Runs due timers, starts any disk write, and arms the next timer.
static void settle(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    if (is_guarded(c, m)) {
        return;
    }
    for (int i = 0; m->raft != NULL && raft_deadline_ns(m->raft) <= local_ns(c, m); i++) {
        assert(i < 1000); // guards against a timer livelock
        step(c, node, (struct raft_input){.type = RAFT_IN_TIMER}, NULL);
    }
    if (c->config.compact > 0 && !m->is_writing &&
        m->applied - raft_first(m->raft) + 1 >= c->config.compact) {
        cluster_compact(c, node);
    }
    write_begin_of(c, node);
    arm(c, node);
}

static void receive(struct cluster *c, uint32_t node, struct parcel *parcel)
{
    struct member *m = &c->members[node];
    if (parcel->is_stored) {
        m->is_write_due = m->is_hung;
        if (!m->is_hung) {
            write_end_of(c, node);
        }
        return;
    }
    if (is_guarded(c, m) &&
        (parcel->message.type != RAFT_APPEND || parcel->message.index_hint <= raft_last(m->raft))) {
        return;
    }
    struct raft_entry entries[256];
    struct raft_input input = {.type = RAFT_IN_MESSAGE, .message = &parcel->message};
    assert(parcel->count <= 256);
    for (uint32_t i = 0; i < parcel->count; i++) {
        entries[i] = disk_entry_borrow(&parcel->entries[i]);
    }
    parcel->message.entries = entries;
    if (parcel->has_snapshot) {
        input.type = RAFT_IN_SNAPSHOT;
        input.snapshot = &parcel->snapshot.about;
    }
    step(c, node, input, &parcel->snapshot);
}

static void arrive(struct cluster *c, uint32_t node, struct parcel *parcel)
{
    struct member *m = &c->members[node];
    if (m->is_frozen) {
        if (m->inbox_count == m->inbox_capacity) {
            m->inbox_capacity = m->inbox_capacity * 2 + 16;
            m->inbox = xreallocarray(m->inbox, m->inbox_capacity, sizeof(struct parcel *));
        }
        m->inbox[m->inbox_count++] = parcel;
        return;
    }
    receive(c, node, parcel);
    xfree(parcel);
    settle(c, node);
}

static void dispatch(struct cluster *c, const struct heap_entry *entry)
{
    struct member *m = &c->members[entry->node];
    struct parcel *parcel = entry->packet;
    if (m->raft == NULL || m->incarnation != entry->incarnation) {
        xfree(parcel);
    } else if (parcel != NULL) {
        arrive(c, entry->node, parcel);
    } else if (entry->at_ns == m->armed_ns) {
        m->armed_ns = RAFT_NEVER;
        if (!m->is_frozen) {
            settle(c, entry->node);
        }
    }
}

void cluster_run(struct cluster *c, int64_t until_ns)
{
    while (c->queue.count > 0 && c->queue.entries[0].at_ns <= until_ns) {
        struct heap_entry entry = event_heap_pop(&c->queue);
        c->now_ns = entry.at_ns;
        dispatch(c, &entry);
    }
    c->now_ns = until_ns > c->now_ns ? until_ns : c->now_ns;
}

// --- Actions -------------------------------------------------------------------------------------

static bool is_able(const struct member *m)
{
    return m->raft != NULL && !m->is_frozen;
}

static void note_failure(const struct cluster *c, struct member *m)
{
    if (is_able(m)) {
        m->failed_ns = c->now_ns;
    }
}

void cluster_start(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    assert(m->raft == NULL);
    struct raft_config config = {.id = m->id,
                                 .election_ns = m->election_ns,
                                 .headers = m->headers,
                                 .headers_max = c->config.headers,
                                 .bytes = m->bytes,
                                 .bytes_max = c->config.bytes,
                                 .append_max = c->config.append,
                                 .random_u32 = random_u32,
                                 .random_context = c};
    struct raft_saved saved = {.term = m->disk.term,
                               .vote = m->disk.vote,
                               .snapshot = m->disk.snapshot.about,
                               .is_new = !m->was_up && m->disk.snapshot.about.index > 0,
                               .promise_ns = m->disk.promise_ns,
                               .is_catching_up = m->disk.is_catching_up};
    c->drawing = node;
    m->raft = raft_init(m->memory, &config, &saved, local_ns(c, m));
    for (size_t i = 0; i < m->disk.log.count; i++) {
        struct raft_entry entry = disk_entry_borrow(&m->disk.log.items[i]);
        bool restored = raft_restore(m->raft, &entry);
        assert(restored);
        (void)restored;
    }
    m->was_up = true;
    m->running_election_ns = m->election_ns;
    m->applied = m->disk.snapshot.about.index;
    m->state = m->disk.snapshot.state;
    m->led_term = m->stored_seq = m->ticket = 0;
    m->armed_ns = RAFT_NEVER;
    emit(c, (struct cluster_event){CLUSTER_EVENT_START, .node = node});
    settle(c, node);
}

static void empty(struct member *m)
{
    for (size_t i = 0; i < m->held_count; i++) {
        xfree(m->held[i].parcel);
    }
    for (size_t i = 0; i < m->inbox_count; i++) {
        xfree(m->inbox[i]);
    }
    m->held_count = m->inbox_count = m->request_count = 0;
    m->has_snapshot = m->is_writing = m->is_frozen = m->is_hung = m->is_write_due = false;
}

void cluster_stop(struct cluster *c, uint32_t node)
{
    step(c, node, (struct raft_input){.type = RAFT_IN_STOP}, NULL);
}

void cluster_kill(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    if (m->is_writing && prng_bernoulli(&c->prng, c->config.flushed)) {
        disk_write_end(&m->write, &m->disk);
    }
    note_failure(c, m);
    empty(m);
    m->raft = NULL;
    m->incarnation++;
    emit(c, (struct cluster_event){CLUSTER_EVENT_KILLED, .node = node});
}

void cluster_freeze(struct cluster *c, uint32_t node)
{
    note_failure(c, &c->members[node]);
    c->members[node].is_frozen = true;
}

// Delivers the queued input before any timer fires.
void cluster_thaw(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    size_t count = m->inbox_count;
    struct parcel **inbox = m->inbox;
    m->is_frozen = false;
    m->inbox = NULL;
    m->inbox_count = m->inbox_capacity = 0;
    for (size_t i = 0; i < count; i++) {
        receive(c, node, inbox[i]);
        xfree(inbox[i]);
    }
    xfree(inbox);
    m->armed_ns = RAFT_NEVER;
    settle(c, node);
}

void cluster_delay(struct cluster *c, uint32_t from, uint32_t to, int64_t delay_ns)
{
    c->delay_ns[from][to] = delay_ns;
}

void cluster_set_disk_latency(struct cluster *c, uint32_t node, struct span flush)
{
    c->members[node].flush = flush;
}

void cluster_set_election_timeout(struct cluster *c, uint32_t node, double share)
{
    c->members[node].patience = share;
}

void cluster_set_election_ns(struct cluster *c, uint32_t node, int64_t election_ns)
{
    c->members[node].election_ns = election_ns;
}

void cluster_hang_disk(struct cluster *c, uint32_t node)
{
    c->members[node].is_hung = true;
}

void cluster_resume_disk(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    m->is_hung = false;
    if (m->is_write_due) {
        struct parcel *parcel = xcalloc(1, sizeof *parcel);
        parcel->is_stored = true;
        m->is_write_due = false;
        arrive(c, node, parcel);
    }
}

void cluster_copy_disk(struct cluster *c, uint32_t node)
{
    disk_copy(&c->members[node].copy, &c->members[node].disk);
}

void cluster_roll_back_disk(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    assert(m->raft == NULL);
    disk_copy(&m->disk, &m->copy);
    m->disk.is_rolled_back = !m->disk.is_catching_up;
    emit(c, (struct cluster_event){CLUSTER_EVENT_DATA_LOST, .node = node});
}

void cluster_damage_disk(struct cluster *c, uint32_t node)
{
    struct member *m = &c->members[node];
    assert(m->raft == NULL);
    m->disk.log.count = 0;
    m->disk.snapshot = (struct disk_snapshot){0};
    m->disk.is_catching_up = true;
    m->disk.is_rolled_back = false;
    emit(c, (struct cluster_event){CLUSTER_EVENT_DATA_LOST, .node = node});
}

enum raft_result cluster_call(struct cluster *c, uint32_t node, uint64_t call)
{
    struct member *m = &c->members[node];
    if (!is_able(m)) {
        return RAFT_NOT_LEADER;
    }
    struct raft_input input = {.type = RAFT_IN_PROPOSE,
                               .entry = {.len = sizeof call, .data = (const uint8_t *)&call}};
    emit(c, (struct cluster_event){CLUSTER_EVENT_CALL, .node = node, .number = call});
    step(c, node, input, NULL);
    enum raft_result result = c->effects.result;
    if (result == RAFT_ACCEPTED) {
        add_request(m, (struct requests){.number = call, .at = c->effects.index});
    }
    settle(c, node);
    return result;
}

void cluster_read(struct cluster *c, uint32_t node, uint64_t read)
{
    struct member *m = &c->members[node];
    if (is_able(m)) {
        emit(c, (struct cluster_event){CLUSTER_EVENT_READ, .node = node, .number = read});
        add_request(m, (struct requests){.number = read, .at = ++m->ticket, .is_read = true});
        step(c, node, (struct raft_input){.type = RAFT_IN_READ, .ticket = m->ticket}, NULL);
        settle(c, node);
    }
}

static enum raft_result submit(struct cluster *c, uint32_t node, struct raft_input input)
{
    if (!is_able(&c->members[node])) {
        return RAFT_NOT_LEADER;
    }
    step(c, node, input, NULL);
    enum raft_result result = c->effects.result;
    if (input.type == RAFT_IN_CHANGE && result == RAFT_ACCEPTED) {
        emit(c,
             (struct cluster_event){CLUSTER_EVENT_CHANGE, .node = node, .number = input.change.id});
    }
    settle(c, node);
    return result;
}

enum raft_result cluster_change(struct cluster *c, uint32_t node, uint64_t id, enum raft_role role)
{
    return submit(c, node, (struct raft_input){.type = RAFT_IN_CHANGE, .change = {id, role}});
}

enum raft_result cluster_transfer(struct cluster *c, uint32_t node, uint64_t to)
{
    return submit(c, node, (struct raft_input){.type = RAFT_IN_TRANSFER, .id = to});
}

void cluster_retain(struct cluster *c, uint32_t node, bool is_retained)
{
    submit(c, node, (struct raft_input){.type = RAFT_IN_RETAIN, .is_retained = is_retained});
}

void cluster_cut(struct cluster *c, uint32_t from, uint32_t to, bool cut)
{
    bool was_cut = c->cut[from][to];
    c->cut[from][to] = cut;
    if (!was_cut) {
        c->cut_ns[from][to] = c->now_ns;
    } else if (!cut && from != to) {
        submit(c, from, (struct raft_input){.type = RAFT_IN_CONNECTED, .id = to + 1});
    }
}

void cluster_hint_gone(struct cluster *c, uint32_t node, uint64_t id)
{
    submit(c, node, (struct raft_input){.type = RAFT_IN_PEER_DOWN, .id = id});
}

// --- Queries -------------------------------------------------------------------------------------

int64_t cluster_now_ns(const struct cluster *c)
{
    return c->now_ns;
}

uint32_t cluster_size(const struct cluster *c)
{
    return c->config.nodes;
}

const struct raft *cluster_raft(const struct cluster *c, uint32_t node)
{
    return c->members[node].raft;
}

bool cluster_is_frozen(const struct cluster *c, uint32_t node)
{
    return c->members[node].is_frozen;
}

bool cluster_has_long_failed(const struct cluster *c, uint32_t leader, uint32_t node)
{
    const struct member *m = &c->members[leader];
    int64_t before_ns = true_ns(m, local_ns(c, m) - m->running_election_ns);
    if (node == leader) {
        return false;
    }
    if (!is_able(&c->members[node]) && c->members[node].failed_ns < before_ns) {
        return true;
    }
    if (c->cut[leader][node] && c->cut_ns[leader][node] < before_ns) {
        return true;
    }
    return c->cut[node][leader] && c->cut_ns[node][leader] < before_ns;
}

bool cluster_is_rolled_back(const struct cluster *c, uint32_t node)
{
    return c->members[node].disk.is_rolled_back;
}

bool cluster_lacks_data(const struct cluster *c, uint32_t node)
{
    return c->members[node].disk.is_rolled_back || c->members[node].disk.is_catching_up;
}

int64_t cluster_true_ns(const struct cluster *c, uint32_t node, int64_t at_ns)
{
    return true_ns(&c->members[node], at_ns);
}

uint64_t cluster_state_hash(const struct cluster *c, uint32_t node)
{
    return c->members[node].state;
}

uint64_t cluster_applied(const struct cluster *c, uint32_t node)
{
    return c->members[node].applied;
}

int cluster_leader(const struct cluster *c)
{
    int leader = -1;
    uint64_t term = 0;
    for (uint32_t i = 0; i < c->config.nodes; i++) {
        const struct raft *raft = c->members[i].raft;
        if (raft != NULL && raft_is_leader(raft) && raft_term(raft) > term) {
            leader = (int)i;
            term = raft_term(raft);
        }
    }
    return leader;
}

// --- Lifecycle -----------------------------------------------------------------------------------

static void bootstrap(const struct cluster_config *config, struct disk *disk)
{
    struct raft_snapshot *first = &disk->snapshot.about;
    disk->term = first->index = first->term = 1;
    for (uint32_t i = 0; i < config->founders; i++) {
        first->members.list[first->members.count++] = (struct raft_member){i + 1, true};
    }
}

struct cluster *cluster_new(const struct cluster_config *config, cluster_event_fn *tell_fn,
                            void *context)
{
    struct cluster *c = xcalloc(1, sizeof *c);
    assert(config->nodes > 0 && config->nodes <= CLUSTER_NODES_MAX);
    c->config = *config;
    c->emit = tell_fn;
    c->context = context;
    c->prng.state = config->seed;
    for (uint32_t i = 0; i < config->nodes; i++) {
        struct member *m = &c->members[i];
        m->id = i + 1;
        m->memory = xcalloc(1, raft_bytes());
        m->headers = xcalloc(config->headers, raft_header_bytes());
        m->bytes = xcalloc(config->bytes, 1);
        m->offset_ns = prng_between(&c->prng, 1000000000, 1000000000000);
        m->rate = 1 + config->skew * ((double)prng_between(&c->prng, -1000, 1000) / 1000);
        m->flush = config->flush;
        m->patience = -1;
        if (i < config->founders) {
            bootstrap(config, &m->disk);
        }
        m->election_ns = m->disk.promise_ns = config->election_ns;
        cluster_copy_disk(c, i);
    }
    return c;
}

void cluster_free(struct cluster *c)
{
    while (c->queue.count > 0) {
        xfree(event_heap_pop(&c->queue).packet);
    }
    event_heap_free(&c->queue);
    for (uint32_t i = 0; i < c->config.nodes; i++) {
        struct member *m = &c->members[i];
        empty(m);
        disk_entries_free(&m->disk.log);
        disk_entries_free(&m->copy.log);
        disk_entries_free(&m->write.log);
        xfree(m->memory);
        xfree(m->headers);
        xfree(m->bytes);
        xfree(m->requests);
        xfree(m->held);
        xfree(m->inbox);
    }
    xfree(c);
}
