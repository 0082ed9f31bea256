// SPDX-License-Identifier: MIT
// Other files own the parts of the state (see engine_state.h). This file accesses their fields
// through tables, and writes them only while restoring an engine, before its first step.
#include "checkpoint.h"

#include "checkpoint_field.h"
#include "checkpoint_stream.h"
#include "core/base/engine_state.h"
#include "core/membership/ranks.h"
#include "core/membership/silence.h"
#include "core/shards/shard_data.h"

#include <string.h>

// --- Field tables --------------------------------------------------------------------------------

// NOLINTBEGIN(bugprone-macro-parentheses): a member's name is no expression
#define NUMBER(path, most) ONE(struct engine, path, AS_NUMBER, most, 0)
#define TIME(path) ONE(struct engine, path, AS_SIGNED, 0, 0)
#define DUE(path) ONE(struct engine, path, AS_SIGNED, 0, NEVER)
#define PAST(path) ONE(struct engine, path, AS_SIGNED, 0, INT64_MIN)
#define FLAG(path) ONE(struct engine, path, AS_FLAG, 1, 0)
#define NODE(path) ONE(struct engine, path, AS_NODE, 0, 0)
#define PARAMS(path)                                                              \
    TIME(path.version), TIME(path.cycle_ns), TIME(path.gap_ns), TIME(path.nodes), \
        TIME(path.splits), TIME(path.n_hosts), FLAG(path.force_in)
#define VALUE(path) NUMBER(path.len, VALUE_MAX_BYTES), MANY(struct engine, path.cbor, AS_TEXT)
#define RING(path) NUMBER(path.count, RING_MAX), MANY(struct engine, path.ids, AS_NODE)
#define SENT(path) TIME(path.at_ns), FLAG(path.is_lone), VALUE(path.value)
#define ENTRY(path) NODE(path.who), NUMBER(path.turns_since, 0), FLAG(path.is_observed)
#define RENEWAL(path)                                                                          \
    DUE(path.sent_ns), TIME(path.end_ns), TIME(path.gap_ns), TIME(path.seq), TIME(path.epoch), \
        NODE(path.deputy), FLAG(path.is_late)
#define WAIT(path)                                                                   \
    NODE(path.who), NUMBER(path.nonce, NONCE_MAX), TIME(path.seq), TIME(path.epoch), \
        TIME(path.end_ns), FLAG(path.is_leader)
#define PER_VOTER(path, encoding) \
    NUMBER(config.voter_count, VOTERS_MAX), MANY(struct engine, path, encoding)
#define PER_BALLOT(path, encoding) \
    NUMBER(ballots.count, BALLOTS_MAX), MANY(struct engine, path, encoding)
// NOLINTEND(bugprone-macro-parentheses)

_Static_assert(LEASE_WAITS_MAX == 8, "update the field table when this limit changes");

// The engine fields that a checkpoint stores. The initial settings (config.params, config.value,
// config.enabled) are omitted. The node table and the members' positions have separate memory and
// are serialized separately below.
static const struct field engine_fields[] = {
    NUMBER(config.nonce, NONCE_MAX),
    FLAG(config.locked),
    TIME(config.keepalive_ns),
    TIME(config.steady_lease_ns),
    FLAG(config.reports_sends),
    FLAG(config.echoes),
    FLAG(config.has_unreliable_records),
    FLAG(config.lacks_presence),
    FLAG(config.misses_crashes),
    NUMBER(config.takeover, TAKEOVER_SLOT),
    FLAG(config.has_roster),
    NUMBER(config.reported_nodes, ENGINE_NODES_MAX),
    TIME(config.settle_ns),
    NUMBER(config.preference.prefer, PREFER_MAX),
    FLAG(config.preference.never),
    FLAG(config.preference.preempt),
    TIME(config.drain_ns),
    NUMBER(config.packet_max, MESSAGE_MAX_BYTES),
    NUMBER(config.view_max, MESSAGE_MAX_BYTES),
    PAST(now_ns),
    FLAG(self.enabled),
    FLAG(self.is_unhealthy),
    VALUE(self.value),
    PARAMS(params),
    NUMBER(params_sync.number, 0),
    FLAG(params_sync.is_running),
    FLAG(params_sync.is_shared),
    FLAG(params_sync.logged_locked),
    DUE(suspend.armed_ns),
    TIME(suspend.quiet_until_ns),
    TIME(suspend.backlog_until_ns),
    NUMBER(join.phase, PHASE_SILENT),
    FLAG(join.sent_init),
    FLAG(join.sent_beacon),
    FLAG(join.waits_for_pythons),
    FLAG(join.rival_starts),
    TIME(join.init_echoes),
    TIME(join.listen_start_ns),
    DUE(join.listen_end_ns),
    DUE(join.init_ns),
    DUE(join.probe_ns),
    TIME(join.rival_ns),
    DUE(beacons.due_ns),
    SENT(beacons.last),
    SENT(beacons.previous),
    NUMBER(beacons.contents, 0),
    NUMBER(beacons.slot, 0),
    FLAG(beacons.was_alone),
    DUE(vers.vers_ns),
    DUE(vers.introduce_ns),
    FLAG(vers.introduce),
    TIME(vers.last_vers_ns),
    TIME(vers.last_end_ns),
    NUMBER(reported.slot, 0),
    NUMBER(reported.good_nodes, 0),
    TIME(reported.recover_ns),
    TIME(reported.recovers),

    RING(turn.ring),
    RING(turn.previous_ring),
    TIME(turn.head.learned_ns),
    FLAG(turn.head.by_beacon),
    FLAG(turn.head.is_lone),
    FLAG(turn.head.was_read_promptly),
    FLAG(turn.head.is_repeat),
    NODE(turn.head.follower),
    NUMBER(turn.head.contents, 0),
    VALUE(turn.head.value),
    NUMBER(turn.slot, 0),
    DUE(turn.pending_end_ns),
    ENTRY(schedule.entry),
    ENTRY(schedule.previous_entry),
    NODE(schedule.expected),
    FLAG(schedule.is_certain),
    TIME(schedule.expected_by_ns),
    FLAG(schedule.lost_random_entry),
    NUMBER(own_turn.state, OWN_TURN_RENEWING),
    NUMBER(own_turn.hold_slot, 0),
    DUE(own_turn.hold_end_ns),
    DUE(own_turn.pending_end_ns),
    TIME(own_turn.acked_ns),
    TIME(own_turn.sent_ns),
    FLAG(own_turn.is_late),
    DUE(own_turn.request_ack_ns),
    DUE(own_turn.awake_ns),
    FLAG(own_turn.is_awake),
    FLAG(own_turn.may_inherit),
    FLAG(own_turn.is_successor),
    TIME(minimum_waits.joined_ns),
    NODE(minimum_waits.last.who),
    TIME(minimum_waits.last.received_ns),
    NODE(minimum_waits.previous.who),
    TIME(minimum_waits.previous.received_ns),
    DUE(handover.since_ns),
    NODE(handover.successor),
    DUE(hist.at_ns),
    FLAG(hist.is_after_merge),
    RING(hist.ring),
    VALUE(hist.value),
    PAST(hist.sent_ns),

    TIME(view.number),
    NUMBER(view.publisher_len, NAME_MAX_BYTES),
    MANY(struct engine, view.publisher, AS_TEXT),
    FLAG(view.announced),
    FLAG(view.announced_settled),
    TIME(view.settled_ns),
    FLAG(view.logged_no_view),
    FLAG(view.is_wrong),
    NUMBER(ranks.count, MEMBERS_MAX),
    NUMBER(ranks.seen, 0),
    NUMBER(ranks.named, 0),
    DUE(index.end_ns),
    TIME(index.usable_ns),
    TIME(index.changed_ns),
    TIME(index.gave_up_ns),
    TIME(index.heard_ns),
    TIME(index.stale_until_ns),
    DUE(index.view_due_ns),
    TIME(index.missed_ns),
    NODE(index.view_of),
    FLAG(index.reported_settling),
    TIME(view_timer.sent_ns),
    DUE(view_timer.due_ns),
    DUE(view_timer.response_ns),
    FLAG(drain.was_settled),
    TIME(drain.settled_view),
    FLAG(drain.awaits_unlisted),
    FLAG(drain.undrained),
    FLAG(drain.has_stale_work),
    DUE(drain.due_ns),
    TIME(drain.sent_ns),
    DUE(absence.next_ns),

    NUMBER(lease.state, LEASE_LAPSING),
    TIME(lease.seq),
    TIME(lease.epoch),
    TIME(lease.first_epoch),
    TIME(lease.claimed_ns),
    FLAG(lease.is_successor),
    TIME(lease.sent_ns),
    DUE(lease.send_ns),
    RENEWAL(lease.counted),
    RENEWAL(lease.oldest),
    RENEWAL(lease.newest),
    NODE(lease.confirmed_by),
    TIME(lease.confirmed_seq),
    TIME(lease.confirmed_ns),
    TIME(lease.lost_ns),
    TIME(lease.reported_ns),
    TIME(lease.reported_epoch),
    NODE(lease.successor),
    DUE(lease.confirm_by_ns),
    FLAG(lease.is_extended),
    DUE(lease.release_ns),
    DUE(lease.overtake_ns),
    DUE(lease.allowed_ns),
    FLAG(lease.has_met),
    TIME(lease.alone_ns),
    FLAG(lease.retains),
    NODE(deputy.who),
    DUE(deputy.asked_ns),
    TIME(deputy.confirmed_ns),
    FLAG(deputy.is_ready),
    WAIT(lease_waits.items[0]),
    WAIT(lease_waits.items[1]),
    WAIT(lease_waits.items[2]),
    WAIT(lease_waits.items[3]),
    WAIT(lease_waits.items[4]),
    WAIT(lease_waits.items[5]),
    WAIT(lease_waits.items[6]),
    WAIT(lease_waits.items[7]),
    TIME(lease_waits.overflow_ns),
    TIME(lease_waits.resumed_ns),
    TIME(lease_waits.missed_length_ns),
    TIME(lease_waits.length_ns),
    NODE(lease_waits.leader),
    NUMBER(lease_waits.leader_nonce, NONCE_MAX),
    TIME(lease_waits.leader_epoch),
    NODE(lease_waits.deputy),
    NODE(lease_waits.resumer),
    TIME(standby.blocked_ns),
    DUE(standby.spread_ns),
    TIME(standby.timer_ns),
    TIME(standby.inherit_by_ns),
    DUE(standby.wake_ns),
    DUE(standby.offer_ns),
    DUE(standby.relay_ns),
    TIME(standby.response_seq),
    TIME(standby.response_epoch),
    FLAG(standby.owes_response),
    TIME(doubts.connected_ns),
    DUE(doubts.check_ns),
    DUE(doubts.ask_ns),
    TIME(doubts.sent_ns),
    DUE(doubts.list_ns),
    FLAG(doubts.awaits_ack),
    FLAG(doubts.has_list),
    TIME(liveness.sent_ns),
    NUMBER(liveness.promised_ms, LEASE_MAX_MS),
    DUE(liveness.check_ns),
    DUE(liveness.ask_ns),
    NODE(liveness.suspect),
    NUMBER(liveness.other_groups, 0),
    FLAG(liveness.is_asked),
    FLAG(liveness.has_expired),
    FLAG(liveness.is_volunteer),
    TIME(epoch.highest),
    TIME(epoch.of_heartbeats),
    TIME(epoch.claimed),
    TIME(epoch.clock_offset_us),

    TIME(lease.unheard_ns),
    DUE(lease.linger_ns),
    PER_VOTER(config.voters, AS_NUMBER),
    TIME(promise.first_ns),
    NUMBER(promise.nonce, NONCE_MAX),
    TIME(promise.seq),
    TIME(promise.end_ns),
    PER_BALLOT(ballots.seqs, AS_SIGNED),
    PER_BALLOT(ballots.sent_ns, AS_SIGNED),
    PER_BALLOT(ballots.voted_ns, AS_SIGNED),
    PER_BALLOT(ballots.votes, AS_NUMBER),
    FLAG(ballots.needs_witness),
    FLAG(ballots.is_solo),
    NUMBER(witness.state, WITNESS_OPEN),
    TIME(witness.opened_ns),
    TIME(witness.accepted_ns),
    TIME(witness.requested_ns),
    TIME(witness.answered_ns),
    DUE(witness.unanswered_ns),
    TIME(witness.evicted_ns),
    DUE(witness.suspected_ns),
    FLAG(witness.is_shared),
    FLAG(voter.has_started),
    NUMBER(voter.request.nonce, NONCE_MAX),
    TIME(voter.request.seq),
    TIME(voter.request.epoch),
    TIME(voter.request.read_ns),
    NUMBER(voter.request.for_ms, LEASE_MAX_MS),
    FLAG(voter.request.is_claim),
    TIME(voter.answered_ns),
    PER_VOTER(voter.voted_ns, AS_SIGNED),
    TIME(voter.standby_ns),
    NUMBER(voter.leader_unsafe, 0),
};

// Stored only for an even number of voters, so that other checkpoints keep their format.
static const struct field proof_fields[] = {
    FLAG(witness.is_unreachable),
    FLAG(witness.has_failed),
    FLAG(witness.gives_way),
    TIME(witness.failed_ns),
    NUMBER(witness.attempts, 0),
    NUMBER(proof.phase, PROOF_RETURNING),
    TIME(proof.phase_ns),
    TIME(proof.retry_ns),
    NUMBER(proof.doublings, PROOF_DOUBLINGS_MAX),
    FLAG(proof.has_passed),
    NUMBER(proof.nonce, NONCE_MAX),
    NUMBER(proof.connection, 0),
    NUMBER(proof.taken, 0),
    TIME(proof.sent_ns),
    NUMBER(voter.standby, VOTERS_MAX),
    NUMBER(voter.cut_off, 0),
};

// The state of rule H6 follows a mark, so that checkpoints without it still load.
static const struct field silence_fields[] = {
    NUMBER(config.asking.after_ns, ASK_AFTER_MAX_NS),
    NUMBER(config.asking.cycles_min, UINT8_MAX),
    FLAG(config.asking.has_roll_call),
    FLAG(join.has_joined),
    TIME(silence.since_ns),
    DUE(silence.check_ns),
    TIME(silence.called_ns),
    DUE(silence.response_ns),
    NODE(silence.target),
    NUMBER(silence.suspicions, 0),
    NUMBER(suspicions, 0),
};

static size_t count_proof_fields(const struct engine *e)
{
    bool is_even = e->config.voter_count > 0 && e->config.voter_count % 2 == 0;
    return is_even ? sizeof proof_fields / sizeof *proof_fields : 0;
}

#undef NUMBER
#undef TIME
#undef PAST
#undef FLAG
#define NUMBER(path, most) ONE(struct node, path, AS_NUMBER, most, 0)
#define TIME(path) ONE(struct node, path, AS_SIGNED, 0, 0)
#define PAST(path) ONE(struct node, path, AS_SIGNED, 0, INT64_MIN)
#define FLAG(path) ONE(struct node, path, AS_FLAG, 1, 0)

// The node fields that a checkpoint stores. nodes_restore() recomputes the others.
static const struct field node_fields[] = {
    TIME(seen_ns),
    NUMBER(ready, READY_NO),
    NUMBER(incarnation, 0),
    TIME(gone_ns),
    TIME(last_message_ns),
    FLAG(is_actord),
    FLAG(heard),
    NUMBER(rules, RULES_MAX),
    FLAG(gone),
    FLAG(stays_in_rotation),
    FLAG(has_left),
    FLAG(present),
    FLAG(member),
    FLAG(was_member),
    FLAG(timed_out),
    FLAG(is_end_reported),
    NUMBER(known_slot, 0),
    NUMBER(sent_slot, 0),
    NUMBER(missed, 0),
    TIME(joined_ns),
    TIME(beacon_ns),
    TIME(vers_sent_ns),
    FLAG(is_early),
    TIME(one_way_ns),
    NUMBER(params_number, 0),
    FLAG(is_away),
    PAST(hist_ns),
    NUMBER(rank, MEMBERS_MAX),
    FLAG(seen),
    FLAG(excluded),
    NUMBER(missed_lists, 0),
    NUMBER(preference.prefer, PREFER_MAX),
    FLAG(preference.never),
    FLAG(preference.preempt),
    TIME(back_by_ns),
    TIME(reported_ns),
    TIME(doubted_alive_ns),
    TIME(doubt_due_ns),
    TIME(asked_ns),
    NUMBER(doubt, DOUBT_CLOSED),
    NUMBER(questions, 0),
    NUMBER(undelivered, 0),
    FLAG(lacks_record),
    FLAG(is_long_silent),
    TIME(unconfirmed_ns),
    NUMBER(promised_ms, LEASE_MAX_MS),
    NUMBER(silent_rounds, 0),
    FLAG(has_rejoined),
    FLAG(has_other_voters),
    TIME(drained_view),
    TIME(owned_view),
};

static const struct field silence_node_fields[] = {
    FLAG(can_respond),    FLAG(is_suspect),         FLAG(is_leave_tentative),
    FLAG(has_had_trial),  TIME(inquiry.alive_ns),   TIME(inquiry.asked_ns),
    TIME(inquiry.due_ns), NUMBER(inquiry.count, 0), FLAG(inquiry.is_own),
};

enum {
    ENGINE_FIELDS = sizeof engine_fields / sizeof *engine_fields,
    NODE_FIELDS = sizeof node_fields / sizeof *node_fields,
};

// The shards follow the rest of a checkpoint only if they are in use, and have a format hash of
// their own. Checkpoints without shards therefore keep their format.
#define OF_SHARDS(path, encoding, most) ONE(struct shards, path, encoding, most, NEVER)
#define OF_SHARD(path, encoding) ONE(struct shard, path, encoding, 0, NEVER)
#define OF_RECORD(path, encoding, most) ONE(struct shard_record, path, encoding, most, 0)

static const struct field shards_fields[] = {
    OF_SHARDS(setup.layout, AS_SIGNED, 0),
    OF_SHARDS(setup.count, AS_NUMBER, SHARDS_MAX),
    OF_SHARDS(setup.has_program, AS_FLAG, 1),
    OF_SHARDS(setup.retains, AS_FLAG, 1),
    OF_SHARDS(gap_ns, AS_NUMBER, 3600 * NS_PER_S),
    OF_SHARDS(is_linked, AS_FLAG, 1),
    OF_SHARDS(is_ready, AS_FLAG, 1),
    OF_SHARDS(has_logged_layout, AS_FLAG, 1),
    OF_SHARDS(is_urgent, AS_FLAG, 1),
    OF_SHARDS(has_news, AS_FLAG, 1),
    OF_SHARDS(quit_ns, AS_SIGNED, 0),
    OF_SHARDS(listen_end_ns, AS_SIGNED, 0),
    OF_SHARDS(silence_end_ns, AS_SIGNED, 0),
    OF_SHARDS(until_ns, AS_SIGNED, 0),
    ONE(struct shards, announced_ns, AS_NUMBER, LEASE_MAX_MS *NS_PER_MS, 0),
    OF_SHARDS(voter_count, AS_NUMBER, VOTERS_MAX),
    MANY(struct shards, voters_ns, AS_SIGNED),
    ONE(struct shards, majority_ns, AS_SIGNED, 0, 0),
    OF_SHARDS(seq, AS_NUMBER, EPOCH_MAX),
    OF_SHARDS(epoch, AS_NUMBER, EPOCH_MAX),
    ONE(struct shards, sent_ns, AS_SIGNED, 0, 0),
    ONE(struct shards, counted_ns, AS_SIGNED, 0, 0),
    OF_SHARDS(pending_count, AS_NUMBER, SHARD_PENDING_MAX),
    MANY(struct shards, pending_ns, AS_SIGNED),
    OF_SHARDS(ack_request_ns, AS_SIGNED, 0),
    OF_SHARDS(due_ns, AS_SIGNED, 0),
    OF_SHARDS(report.until_ns, AS_SIGNED, 0),
    OF_SHARDS(records.count, AS_NUMBER, SHARD_RECORDS_MAX),
};
// This field follows the shards only if it is not 0, so that other checkpoints keep their format.
static const struct field step_fields[] = {
    ONE(struct shards, step_ns, AS_NUMBER, LEASE_MAX_MS *NS_PER_MS, 0)};
static const struct field shard_fields[] = {
    OF_SHARD(listed_ns, AS_SIGNED), OF_SHARD(epoch, AS_SIGNED),
    OF_SHARD(taker, AS_NUMBER),     ONE(struct shard, asked_ns, AS_SIGNED, 0, 0),
    OF_SHARD(held_ns, AS_SIGNED),   OF_SHARD(take_ns, AS_SIGNED),
};
static const struct field record_fields[] = {
    OF_RECORD(name_len, AS_NUMBER, NAME_MAX_BYTES),
    MANY(struct shard_record, name, AS_TEXT),
    OF_RECORD(nonce, AS_NUMBER, NONCE_MAX),
    OF_RECORD(seq, AS_SIGNED, 0),
    OF_RECORD(layout, AS_SIGNED, 0),
    OF_RECORD(overdue_ns, AS_SIGNED, 0),
    OF_RECORD(end_ns, AS_SIGNED, 0),
    OF_RECORD(is_ready, AS_FLAG, 1),
};

#define TABLE(fields) (fields), sizeof(fields) / sizeof *(fields)

static uint64_t hash_names(uint64_t hash, const struct field *fields, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        hash = hash_mix(hash ^ name_hash(name_of(fields[i].name)) ^ fields[i].capacity);
    }
    return hash;
}

uint64_t checkpoint_format_hash(void)
{
    return hash_names(hash_names(0, engine_fields, ENGINE_FIELDS), node_fields, NODE_FIELDS);
}

// --- Fields --------------------------------------------------------------------------------------

static uint64_t load(const char *from, size_t size, bool is_signed)
{
    uint8_t small;
    uint16_t middle;
    uint32_t word;
    uint64_t number;
    switch (size) {
    case sizeof small:
        memcpy(&small, from, sizeof small);
        return small;
    case sizeof middle:
        memcpy(&middle, from, sizeof middle);
        return middle;
    case sizeof word:
        memcpy(&word, from, sizeof word);
        return is_signed ? (uint64_t)(int64_t)(int32_t)word : word;
    default:
        memcpy(&number, from, sizeof number);
        return number;
    }
}

// Returns false if the number does not fit into `size` bytes.
static bool store(char *to, size_t size, bool is_signed, uint64_t number)
{
    uint8_t small = (uint8_t)number;
    uint16_t middle = (uint16_t)number;
    uint32_t word = (uint32_t)number;
    switch (size) {
    case sizeof small:
        memcpy(to, &small, sizeof small);
        break;
    case sizeof middle:
        memcpy(to, &middle, sizeof middle);
        break;
    case sizeof word:
        memcpy(to, &word, sizeof word);
        break;
    default:
        memcpy(to, &number, sizeof number);
        break;
    }
    return load(to, size, is_signed) == number;
}

static void put_element(struct out *out, const char *from, const struct field *m)
{
    uint64_t number = load(from, m->size, m->encoding == AS_SIGNED);
    if (m->encoding == AS_SIGNED) {
        number = zigzag_encode((int64_t)number);
    } else if (m->encoding == AS_NODE) {
        number = zigzag_encode((int32_t)number);
    }
    put_number(out, number);
}

static void put_fields(struct out *out, const void *from, const struct field *fields, size_t count)
{
    uint64_t before = 0;
    for (const struct field *m = fields; m < fields + count && !out->is_full; m++) {
        const char *at = (const char *)from + m->offset;
        uint64_t length = m->capacity > 1 ? before : 1;
        if (m->encoding == AS_TEXT) {
            put_text(out, at, (size_t)length);
            continue;
        }
        for (uint64_t i = 0; i < length; i++) {
            put_element(out, at + i * m->size, m);
        }
        before = load(at, m->size, false);
    }
}

// Reads one element and returns whether it is valid. Node ids must be below `used`.
static bool get_element(struct in *in, char *to, const struct field *m, node_id used)
{
    uint64_t number = get_number(in);
    if (m->encoding == AS_SIGNED) {
        int64_t time = zigzag_decode(number);
        return store(to, m->size, true, (uint64_t)time) &&
               ((time > INT64_MIN / 2 && time < INT64_MAX / 2) || time == m->other);
    }
    if (m->encoding == AS_NODE) {
        node_id id = (node_id)zigzag_decode(number);
        return store(to, m->size, false, id) &&
               (id < used || id == NODE_ABSENT || id == NODE_UNKNOWN);
    }
    return store(to, m->size, false, number) && (m->most == 0 || number <= m->most);
}

static void get_fields(struct in *in, void *to, const struct field *fields, size_t count,
                       node_id used)
{
    uint64_t before = 0;
    for (const struct field *m = fields; m < fields + count && !in->is_bad; m++) {
        char *at = (char *)to + m->offset;
        uint64_t length = m->capacity > 1 ? before : 1;
        const char *text = m->encoding == AS_TEXT ? get_text(in, (size_t)length) : NULL;
        if (text != NULL) {
            memcpy(at, text, (size_t)length);
        }
        for (uint64_t i = 0; m->encoding != AS_TEXT && i < length && !in->is_bad; i++) {
            in->is_bad |= !get_element(in, at + i * m->size, m, used);
        }
        before = m->encoding != AS_TEXT ? load(at, m->size, false) : 0;
    }
}

// --- Node table, least recently seen first -------------------------------------------------------

static void put_nodes(struct out *out, const struct nodes *nodes)
{
    put_number(out, nodes->capacity);
    put_number(out, nodes->used);
    put_number(out, nodes->count);
    for (node_id id = nodes->oldest; id != NODE_ABSENT && !out->is_full;
         id = nodes_get(nodes, id)->newer) {
        struct name name = nodes_name(nodes, id);
        put_number(out, id);
        put_number(out, name.len);
        put_text(out, name.text, name.len);
        put_fields(out, nodes_get(nodes, id), node_fields, NODE_FIELDS);
    }
}

static void get_node(struct in *in, struct nodes *nodes)
{
    uint64_t id = get_number(in), len = get_number(in);
    struct name name = {NULL, len <= NAME_MAX_BYTES ? (size_t)len : 0};
    name.text = get_text(in, name.len);
    if (in->is_bad || !name_is_valid(name) || id >= nodes->used ||
        !nodes_restore(nodes, (node_id)id, name)) {
        in->is_bad = true;
        return;
    }
    get_fields(in, nodes_get(nodes, (node_id)id), node_fields, NODE_FIELDS, nodes->used);
}

static void get_nodes(struct in *in, struct nodes *nodes, void *memory)
{
    uint64_t capacity = get_number(in), used = get_number(in), count = get_number(in);
    if (in->is_bad || capacity < ENGINE_NODES_MIN || capacity > ENGINE_NODES_MAX ||
        used > capacity || count > used) {
        in->is_bad = true;
        return;
    }
    nodes_init(nodes, memory, (uint32_t)capacity, (uint32_t)capacity);
    nodes->used = (node_id)used;
    for (uint64_t i = 0; i < count && !in->is_bad; i++) {
        get_node(in, nodes);
    }
    nodes_rebuild_free_list(nodes);
    in->is_bad |= nodes->free == SELF || nodes->used == SELF;
}

// --- Node ids of the member list -----------------------------------------------------------------

static const struct field rank_field = {
    .name = "rank", .encoding = AS_NODE, .size = sizeof(node_id)};

static void put_ranks(struct out *out, const struct engine *e)
{
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        put_element(out, (const char *)&e->ranks.ids[i], &rank_field);
    }
}

static void get_ranks(struct in *in, struct engine *e)
{
    in->is_bad |= e->ranks.count * sizeof(node_id) > ranks_bytes(e->nodes.allocated);
    for (uint32_t i = 0; i < e->ranks.count && !in->is_bad; i++) {
        in->is_bad |= !get_element(in, (char *)&e->ranks.ids[i], &rank_field, e->nodes.used);
    }
}

// --- Shards --------------------------------------------------------------------------------------

// Writes to `out`, or reads from `in` if `out` is NULL.
static void copy_fields(struct out *out, struct in *in, void *object, const struct field *fields,
                        size_t count)
{
    if (out != NULL) {
        put_fields(out, object, fields, count);
    } else {
        get_fields(in, object, fields, count, 0);
    }
}

// A set that is read must have no shard from `limit` on.
static void copy_set(struct out *out, struct in *in, struct shard_set *set, uint32_t limit)
{
    static const struct field word = {.encoding = AS_NUMBER, .size = sizeof *set->words};
    for (int i = 0; i < SHARD_WORDS; i++) {
        copy_fields(out, in, &set->words[i], &word, 1);
    }
    in->is_bad |= shard_set_next(set, limit) < SHARDS_MAX;
}

static void copy_shards(struct out *out, struct in *in, struct shards *s)
{
    struct shard_set *const sets[] = {&s->owns, &s->wants, &s->working, &s->stopping, &s->busy};
    copy_fields(out, in, s, TABLE(shards_fields));
    for (size_t i = 0; i < sizeof sets / sizeof *sets && !in->is_bad; i++) {
        copy_set(out, in, sets[i], s->setup.count);
    }
    for (uint32_t i = 0; i < s->setup.count && !in->is_bad; i++) {
        copy_fields(out, in, &s->items[i], TABLE(shard_fields));
    }
    for (uint32_t i = 0; i < s->records.count && !in->is_bad; i++) {
        copy_fields(out, in, &s->records.items[i], TABLE(record_fields));
        copy_set(out, in, &s->records.items[i].owns, SHARDS_MAX);
        copy_set(out, in, &s->records.items[i].wants, SHARDS_MAX);
    }
    bool has_step = out != NULL ? s->step_ns > 0 : in->at != in->end;
    if (has_step) {
        copy_fields(out, in, s, TABLE(step_fields));
    }
}

static uint64_t shards_format_hash(void)
{
    return hash_names(hash_names(hash_names(0, TABLE(shards_fields)), TABLE(shard_fields)),
                      TABLE(record_fields));
}

// --- Optional fields of nodes --------------------------------------------------------------------

// A mark and a field of each node follow the member list only if that field is in use, so that
// other checkpoints keep their format. The hash that begins the shards has a longer encoding.
enum {
    MINIMAL_MARK = 1,
    WORK_MARK,
    SILENCE_MARK,
    KEEPALIVE_MARK,
    IDLE_MARK,
    GREETING_MARK,
    PYTHON_MARK,
};

static const struct field idle_fields[] = {
    ONE(struct engine, idleness.is_idle, AS_FLAG, 1, 0),
    ONE(struct engine, idleness.has_met_program, AS_FLAG, 1, 0)};
static const struct field greeting_fields[] = {ONE(struct engine, vers.is_greeting, AS_FLAG, 1, 0)};
static const struct field python_fields[] = {
    ONE(struct engine, join.repeats_probe, AS_FLAG, 1, 0),
    ONE(struct engine, schedule.seeks_python, AS_FLAG, 1, 0)};

static void copy_marked(struct out *out, struct in *in, const struct nodes *nodes, uint64_t mark)
{
    static const struct field fields[] = {
        [MINIMAL_MARK] = ONE(struct node, needs_lists, AS_FLAG, 1, 0),
        [WORK_MARK] = ONE(struct node, work, AS_NUMBER, WORK_REQUESTED, 0),
        [KEEPALIVE_MARK] = ONE(struct node, keepalive_s, AS_NUMBER, PEER_KEEPALIVE_MAX_S, 0)};
    for (uint32_t i = 0; i < nodes->count && !in->is_bad; i++) {
        copy_fields(out, in, nodes_get(nodes, nodes->order[i]), &fields[mark], 1);
    }
}

static void put_silence(struct out *out, const struct engine *e)
{
    put_number(out, SILENCE_MARK);
    put_fields(out, e, TABLE(silence_fields));
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        put_fields(out, nodes_get(&e->nodes, e->nodes.order[i]), TABLE(silence_node_fields));
    }
}

static void get_silence(struct in *in, struct engine *e)
{
    silence_init(e);
    if (in->at == in->end || *in->at != SILENCE_MARK) {
        return;
    }
    get_number(in);
    get_fields(in, e, TABLE(silence_fields), e->nodes.used);
    in->is_bad |= e->silence.target == NODE_UNKNOWN;
    for (uint32_t i = 0; i < e->nodes.count && !in->is_bad; i++) {
        get_fields(in, nodes_get(&e->nodes, e->nodes.order[i]), TABLE(silence_node_fields), 0);
    }
}

// --- Whole checkpoint ----------------------------------------------------------------------------

size_t checkpoint_write(const struct engine *e, uint8_t *bytes, size_t size)
{
    struct out out = {.at = bytes, .end = bytes + size};
    put_nodes(&out, &e->nodes);
    put_fields(&out, e, engine_fields, ENGINE_FIELDS);
    put_ranks(&out, e);
    put_fields(&out, e, proof_fields, count_proof_fields(e));
    if (e->config.is_minimal) {
        put_number(&out, MINIMAL_MARK);
        copy_marked(&out, &(struct in){0}, &e->nodes, MINIMAL_MARK);
    }
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        if (nodes_get(&e->nodes, e->nodes.order[i])->work != WORK_UNKNOWN) {
            put_number(&out, WORK_MARK);
            copy_marked(&out, &(struct in){0}, &e->nodes, WORK_MARK);
            break;
        }
    }
    if (e->idleness.is_idle || e->idleness.has_met_program) {
        put_number(&out, IDLE_MARK);
        put_fields(&out, e, TABLE(idle_fields));
    }
    if (e->vers.is_greeting) {
        put_number(&out, GREETING_MARK);
        put_fields(&out, e, TABLE(greeting_fields));
    }
    if (e->join.repeats_probe || e->schedule.seeks_python) {
        put_number(&out, PYTHON_MARK);
        put_fields(&out, e, TABLE(python_fields));
    }
    put_silence(&out, e);
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        if (nodes_get(&e->nodes, e->nodes.order[i])->keepalive_s != 0) {
            put_number(&out, KEEPALIVE_MARK);
            copy_marked(&out, &(struct in){0}, &e->nodes, KEEPALIVE_MARK);
            break;
        }
    }
    if (e->shards != NULL && e->shards->setup.count > 0) {
        put_number(&out, shards_format_hash());
        copy_shards(&out, &(struct in){0}, e->shards);
    }
    return out.is_full ? 0 : (size_t)(out.at - bytes);
}

// Checks that the member list and the node table agree on each node's position in the list.
static bool ranks_are_consistent(const struct engine *e)
{
    uint32_t ranked = 0;
    for (uint32_t position = 0; position < e->nodes.count; position++) {
        node_id id = e->nodes.order[position];
        uint16_t rank = nodes_get(&e->nodes, id)->rank;
        if (rank > e->ranks.count || (rank > 0 && e->ranks.ids[rank - 1] != id)) {
            return false;
        }
        ranked += rank > 0;
    }
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        ranked -= e->ranks.ids[i] != NODE_ABSENT;
    }
    return ranked == 0;
}

struct engine *checkpoint_read(void *memory, void *shards, const uint8_t *bytes, size_t len,
                               uint32_t (*get_random)(void *context), void *random_context)
{
    struct engine *e = memory;
    struct in in = {.at = bytes, .end = bytes + len};
    char *tables = (char *)memory + engine_bytes(0);
    get_nodes(&in, &e->nodes, tables);
    e->ranks.ids = (node_id *)(tables + nodes_bytes(e->nodes.allocated));
    get_fields(&in, e, engine_fields, ENGINE_FIELDS, e->nodes.used);
    get_ranks(&in, e);
    get_fields(&in, e, proof_fields, count_proof_fields(e), 0);
    if (in.at != in.end && *in.at == MINIMAL_MARK) {
        e->config.is_minimal = get_number(&in) == MINIMAL_MARK;
        copy_marked(NULL, &in, &e->nodes, MINIMAL_MARK);
    }
    if (in.at != in.end && *in.at == WORK_MARK) {
        copy_marked(NULL, &in, &e->nodes, get_number(&in));
    }
    if (in.at != in.end && *in.at == IDLE_MARK) {
        get_number(&in);
        get_fields(&in, e, TABLE(idle_fields), 0);
    }
    if (in.at != in.end && *in.at == GREETING_MARK) {
        get_number(&in);
        get_fields(&in, e, TABLE(greeting_fields), 0);
    }
    if (in.at != in.end && *in.at == PYTHON_MARK) {
        get_number(&in);
        get_fields(&in, e, TABLE(python_fields), 0);
    }
    get_silence(&in, e);
    if (in.at != in.end && *in.at == KEEPALIVE_MARK) {
        copy_marked(NULL, &in, &e->nodes, get_number(&in));
    }
    e->shards = shards;
    if (shards != NULL && in.at != in.end) {
        in.is_bad |= get_number(&in) != shards_format_hash();
        copy_shards(NULL, &in, e->shards);
    }
    if (in.is_bad || in.at != in.end || params_validate(&e->params) != NULL ||
        !ranks_are_consistent(e)) {
        return NULL;
    }
    e->config.name = nodes_name(&e->nodes, SELF);
    e->config.capacity = e->nodes.capacity;
    e->config.get_random = get_random;
    e->config.random_context = random_context;
    return e;
}

int64_t checkpoint_time_ns(const struct engine *e)
{
    return e->now_ns;
}
