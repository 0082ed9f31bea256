// SPDX-License-Identifier: MIT
// The entry point of Raft: dispatches inputs, runs the timers and computes the next deadline.
#include "raft.h"

#include "configuration.h"
#include "election.h"
#include "follower.h"
#include "leader.h"
#include "notify.h"
#include "output.h"
#include "read_index.h"
#include "reconfigure.h"
#include "term.h"
#include "transfer.h"

#include <assert.h>

// --- Messages ------------------------------------------------------------------------------------

// Checks that the entries can form a log: terms never decrease, and configurations can be decoded.
static bool is_valid_append(const struct raft_message *m)
{
    struct raft_members members;
    if ((m->index > 0) != (m->index_term > 0)) {
        return false;
    }
    uint64_t term = m->index_term;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct raft_entry *entry = &m->entries[i];
        // No entry has term 0, which stands for a missing entry in the log.
        if (entry->term == 0) {
            return false;
        }
        if (entry->term < term || entry->term > m->term || entry->len > RAFT_ENTRY_MAX ||
            (entry->type == RAFT_MEMBERS &&
             !configuration_decode(&members, entry->data, entry->len))) {
            return false;
        }
        term = entry->term;
    }
    return true;
}

// Returns whether a received message is addressed to this member and has all fields in range. Only
// a vote response may have term 0, because a new member can answer a pre-vote before it has a term.
static bool is_valid(const struct raft *r, const struct raft_message *m)
{
    return m->from != 0 && m->from != r->config.id && m->to == r->config.id &&
           (m->term > 0 || m->type == RAFT_VOTE_RESPONSE) && m->term < RAFT_NUMBER_MAX &&
           m->index < RAFT_NUMBER_MAX && m->index_term <= m->term &&
           m->index_hint < RAFT_NUMBER_MAX && m->commit < RAFT_NUMBER_MAX && m->round_ns >= 0 &&
           m->election_ns >= 0 && (m->type != RAFT_APPEND || is_valid_append(m));
}

// Rejects an append from a stale term, so that its sender learns the current term.
static void reject_stale(const struct raft *r, const struct raft_message *m,
                         struct raft_effects *fx)
{
    if (m->type == RAFT_APPEND) {
        output_message(r, fx, RAFT_APPEND_RESPONSE, m->from)->index = m->index;
    }
}

// Handles the notice that this member was removed from the cluster (rule Q10). A later append from
// a leader that still lists this member reverses the removal.
static void receive_removal_notice(struct raft *r, const struct raft_message *m)
{
    if (m->index > r->configuration.index ||
        configuration_find(&r->configuration.members, r->config.id) == NULL) {
        term_on_removed(r);
    }
}

static void dispatch_message(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    switch (m->type) {
    case RAFT_APPEND:
        follower_receive_append(r, m, fx);
        return;
    case RAFT_APPEND_RESPONSE:
        if (r->term.state == STATE_LEADER) {
            leader_receive_append_response(r, m);
            leader_advance_commit(r, fx);
        }
        return;
    case RAFT_VOTE_RESPONSE:
        election_receive_response(r, m, fx);
        return;
    case RAFT_TIMEOUT_NOW:
        election_campaign_now(r, fx);
        return;
    case RAFT_REMOVAL_NOTICE:
        receive_removal_notice(r, m);
        return;
    case RAFT_REQUEST_VOTE:
    case RAFT_MESSAGE_TYPES:
        return;
    }
}

// Compares the message's term with this member's, and returns whether to process the message. A
// higher term is adopted (rule Q1). A message with a lower term is rejected, unless it answers a
// pre-vote: a voter whose term lags may still grant that (rule Q2).
static bool enter_term(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (m->term < r->term.number) {
        reject_stale(r, m, fx);
        return m->type == RAFT_VOTE_RESPONSE && m->is_pre_vote;
    }
    if (m->term > r->term.number) {
        term_begin(r, m->term);
    }
    return true;
}

static void on_message(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (!is_valid(r, m)) {
        return;
    }
    if (m->type == RAFT_REQUEST_VOTE) {
        election_receive_request(r, m, fx);
    } else if (enter_term(r, m, fx)) {
        dispatch_message(r, m, fx);
    }
}

static void on_snapshot(struct raft *r, const struct raft_input *input, struct raft_effects *fx)
{
    if (is_valid(r, input->message) && enter_term(r, input->message, fx)) {
        follower_receive_snapshot(r, input->message, input->snapshot, fx);
    }
}

// --- Proposals -----------------------------------------------------------------------------------

static enum raft_result propose_command(struct raft *r, const struct raft_entry *entry)
{
    if (r->term.state != STATE_LEADER) {
        return RAFT_NOT_LEADER;
    }
    if (entry->len > RAFT_ENTRY_MAX) {
        return RAFT_TOO_LONG;
    }
    if (r->transfer.to != 0 || !raft_log_has_capacity(&r->durable.log, entry->len, true)) {
        return RAFT_BUSY;
    }
    leader_append(
        r, &(struct raft_entry){.type = RAFT_COMMAND, .len = entry->len, .data = entry->data});
    return RAFT_ACCEPTED;
}

static void on_stored(struct raft *r, const struct raft_save *save, struct raft_effects *fx)
{
    uint64_t term_vote_seq = r->durable.term_vote_seq;
    if (r->durable.stored_seq < term_vote_seq && save->seq >= term_vote_seq) {
        term_on_stored(r);
    }
    raft_log_on_stored(r, save);
    election_on_stored(r);
    follower_on_stored(r, fx);
    if (r->term.state == STATE_LEADER) {
        leader_on_stored(r);
        leader_advance_commit(r, fx);
    }
}

// Discards the log up to `index` after a snapshot was stored. A snapshot may cover only entries
// that are committed and applied.
static void on_compact(struct raft *r, uint64_t index)
{
    assert(index <= r->committed);
    if (index > r->durable.log.base) {
        configuration_on_compact(r, index);
        raft_log_record_compact(r, index);
    }
}

static void handle(struct raft *r, const struct raft_input *input, struct raft_effects *fx)
{
    switch (input->type) {
    case RAFT_IN_TIMER:
        return;
    case RAFT_IN_MESSAGE:
        on_message(r, input->message, fx);
        return;
    case RAFT_IN_STORED:
        on_stored(r, &input->save, fx);
        return;
    case RAFT_IN_PROPOSE:
        fx->result = propose_command(r, &input->entry);
        return;
    case RAFT_IN_READ:
        read_index_request(r, input->ticket, fx);
        return;
    case RAFT_IN_CHANGE:
        fx->result = reconfigure_propose(r, input->change.id, input->change.role);
        return;
    case RAFT_IN_TRANSFER:
        fx->result = transfer_begin(r, input->id);
        return;
    case RAFT_IN_RETAIN:
        transfer_retain(r, input->is_retained);
        return;
    case RAFT_IN_SNAPSHOT:
        on_snapshot(r, input, fx);
        return;
    case RAFT_IN_SNAPSHOT_SENT:
        leader_on_snapshot_sent(r, input->id);
        return;
    case RAFT_IN_COMPACT:
        on_compact(r, input->index);
        return;
    case RAFT_IN_CONNECTED:
        election_on_connected(r, input->id, fx);
        return;
    case RAFT_IN_CONNECTION_LOST:
        leader_on_connection_lost(r, input->id);
        return;
    case RAFT_IN_PEER_DOWN:
        if (r->term.state == STATE_FOLLOWER && r->term.leader == input->id) {
            term_on_leader_down(r);
        }
        return;
    case RAFT_IN_STOP:
        // Send the pending entries first, so that the successor has them when it campaigns.
        if (r->term.state == STATE_LEADER) {
            leader_send(r, false, fx);
            transfer_and_step_down(r, RAFT_END_TRANSFER, fx);
        }
        return;
    }
}

// --- Interface -----------------------------------------------------------------------------------

static void run_timers(struct raft *r, struct raft_effects *fx)
{
    term_poll_leader(r);
    election_poll(r, fx);
    if (r->term.state == STATE_LEADER) {
        leader_check_quorum(r);
    }
    if (r->term.state == STATE_LEADER && leader_is_removed(r)) {
        transfer_and_step_down(r, RAFT_END_REMOVED, fx);
    }
    if (r->term.state == STATE_LEADER && leader_is_disk_stalled(r)) {
        leader_send(r, false, fx);
        transfer_and_step_down(r, RAFT_END_DISK, fx);
    }
    if (r->term.state == STATE_LEADER) {
        leader_poll_catch_ups(r);
        bool round = leader_start_round(r);
        if (round) {
            read_index_on_round(r);
        }
        leader_send(r, round, fx);
    }
}

void raft_step(struct raft *r, const struct raft_input *input, struct raft_effects *fx)
{
    assert(input->now_ns >= r->now_ns);
    r->now_ns = input->now_ns;
    fx->count = 0;
    fx->result = RAFT_ACCEPTED;
    notify_lease_expiry(r, fx);
    handle(r, input, fx);
    fx->index = r->durable.log.last;
    if (input->type == RAFT_IN_TIMER) {
        run_timers(r, fx);
    }
    transfer_poll(r, fx);
    read_index_check(r, fx);
    notify_changes(r, fx);
    raft_log_time_disk(r);
}

bool raft_is_transferring(const struct raft *r)
{
    return r->transfer.to != 0;
}

uint64_t raft_successor(const struct raft *r, uint64_t id, int64_t since_ns)
{
    return r->term.state == STATE_LEADER ? transfer_successor(r, id, since_ns) : 0;
}

size_t raft_bytes(void)
{
    return sizeof(struct raft);
}

size_t raft_header_bytes(void)
{
    return sizeof(struct entry_header);
}

struct raft *raft_init(void *memory, const struct raft_config *config,
                       const struct raft_saved *saved, int64_t now_ns)
{
    struct raft *r = memory;
    assert(config->id != 0 && config->election_ns > 0 && now_ns >= 0 && config->random_u32 != NULL);
    *r = (struct raft){.config = *config, .now_ns = now_ns};
    raft_log_durable_init(r, saved);
    configuration_reset(r, &saved->snapshot);
    raft_log_commit(r, saved->snapshot.index);
    term_init(r, saved);
    follower_init(r);
    return r;
}

bool raft_restore(struct raft *r, const struct raft_entry *entry)
{
    if (entry->term > r->term.number ||
        !raft_log_has_capacity(&r->durable.log, entry->len, false)) {
        return false;
    }
    raft_log_restore(r, entry);
    configuration_on_append(r);
    term_on_configuration(r);
    return true;
}

int64_t raft_deadline_ns(const struct raft *r)
{
    int64_t due_ns = r->term.election_deadline_ns < transfer_due_ns(r)
                         ? r->term.election_deadline_ns
                         : transfer_due_ns(r);
    if (term_leader_timeout_ns(r) < due_ns) {
        due_ns = term_leader_timeout_ns(r);
    }
    if (r->term.state == STATE_LEADER && leader_due_ns(r) < due_ns) {
        due_ns = leader_due_ns(r);
    }
    return r->reported.until_ns != 0 && r->reported.until_ns < due_ns ? r->reported.until_ns
                                                                      : due_ns;
}

bool raft_unsaved(const struct raft *r, struct raft_save *save)
{
    uint64_t from =
        r->durable.stored > r->durable.log.base ? r->durable.stored : r->durable.log.base;
    *save =
        (struct raft_save){.seq = r->durable.seq, .from = from + 1, .last = r->durable.log.last};
    return r->durable.seq > r->durable.stored_seq || save->from <= save->last;
}

uint64_t raft_term(const struct raft *r)
{
    return r->term.number;
}

uint64_t raft_vote(const struct raft *r)
{
    return r->term.vote;
}

uint64_t raft_leader(const struct raft *r)
{
    return r->term.leader;
}

bool raft_is_leader(const struct raft *r)
{
    return r->term.state == STATE_LEADER;
}

uint64_t raft_committed(const struct raft *r)
{
    return r->committed;
}

uint64_t raft_first(const struct raft *r)
{
    return r->durable.log.base + 1;
}

uint64_t raft_last(const struct raft *r)
{
    return r->durable.log.last;
}

uint64_t raft_bytes_used(const struct raft *r)
{
    return raft_log_span(&r->durable.log, r->durable.log.base + 1, r->durable.log.last);
}

struct raft_entry raft_entry(const struct raft *r, uint64_t index)
{
    return raft_log_get(&r->durable.log, index);
}

int64_t raft_lease_until_ns(const struct raft *r)
{
    return r->reported.until_ns;
}

void raft_describe_snapshot(const struct raft *r, uint64_t index, struct raft_snapshot *snapshot)
{
    assert(index >= r->durable.log.base && index <= r->committed);
    snapshot->index = index;
    snapshot->term = raft_log_term(&r->durable.log, index);
    configuration_at(r, index, &snapshot->members);
}

const struct raft_members *raft_members(const struct raft *r, bool *committed)
{
    *committed = r->committed >= r->configuration.index;
    return &r->configuration.members;
}

bool raft_progress(const struct raft *r, uint64_t id, uint64_t *match, int64_t *heard_ns)
{
    const struct progress *peer = r->term.state == STATE_LEADER ? leader_progress(r, id) : NULL;
    if (peer != NULL) {
        *match = peer->awaits_release ? 0 : peer->match;
        *heard_ns = peer->heard_ns;
    }
    return peer != NULL;
}

bool raft_peer(const struct raft *r, uint64_t id, struct raft_peer *result)
{
    const struct progress *peer = r->term.state == STATE_LEADER ? leader_progress(r, id) : NULL;
    if (peer != NULL) {
        *result = (struct raft_peer){.election_ns = peer->election_ns,
                                     .is_catching_up = peer->awaits_release};
    }
    return peer != NULL;
}

int64_t raft_promise_ns(const struct raft *r)
{
    return r->term.promise_ns;
}

bool raft_is_catching_up(const struct raft *r)
{
    return r->term.catch_up != 0;
}

bool raft_is_disk_stalled(const struct raft *r, int64_t now_ns)
{
    return now_ns - r->durable.unsaved_since_ns >= raft_log_stall_ns(r);
}
