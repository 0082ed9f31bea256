// SPDX-License-Identifier: MIT
#include "follower.h"

#include "configuration.h"
#include "output.h"
#include "term.h"

void follower_init(struct raft *r)
{
    r->follower = (struct follower_state){.matched = r->committed};
}

static void report_violation(struct raft_effects *fx, const char *text)
{
    output_effect(fx, RAFT_SAFETY_VIOLATION)->text = text;
}

// Records the sender of `m` as the current leader; returns false if the message must be ignored.
// With a new leader, only the committed entries are assumed to match its log.
static bool accept_leader(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (r->term.state == STATE_LEADER) {
        report_violation(fx, "two members are leader in the same term");
        return false;
    }
    if (r->term.leader != m->from) {
        follower_init(r);
    }
    if (m->round_ns > r->follower.round_ns) {
        r->follower.round_ns = m->round_ns;
    }
    term_on_leader_contact(r, m->from);
    return true;
}

// --- Log matching --------------------------------------------------------------------------------

static void send_rejection(const struct raft *r, const struct raft_message *m,
                           struct raft_effects *fx)
{
    struct raft_message *response = output_message(r, fx, RAFT_APPEND_RESPONSE, m->from);
    uint64_t before = m->index > 0 ? m->index - 1 : 0;
    response->index = m->index;
    response->index_hint = raft_log_before_term(&r->durable.log, before, m->index_term);
    response->index_term = raft_log_term(&r->durable.log, response->index_hint);
    response->round_ns = m->round_ns;
}

static uint64_t durable_match(const struct raft *r)
{
    return r->follower.matched < r->durable.stored ? r->follower.matched : r->durable.stored;
}

static void send_ack(struct raft *r, uint64_t to, int64_t round_ns, struct raft_effects *fx)
{
    struct raft_message *response = output_message(r, fx, RAFT_APPEND_RESPONSE, to);
    response->ok = true;
    response->index = durable_match(r);
    response->round_ns = round_ns;
    r->follower.acknowledged = response->index;
}

static bool previous_entry_matches(const struct raft *r, const struct raft_message *m)
{
    return m->index <= r->committed || raft_log_term(&r->durable.log, m->index) == m->index_term;
}

// Returns whether this member has lost data: its log lacks an entry that it has acknowledged to the
// current leader. That happens only if its store was replaced with an older copy (rule Q12).
static bool has_lost_entries(const struct raft *r, const struct raft_message *m)
{
    return m->index_hint > r->durable.log.last ||
           (m->index <= m->index_hint && !previous_entry_matches(r, m));
}

static void update_catch_up(struct raft *r, const struct raft_message *m)
{
    if (r->term.catch_up == 0 && has_lost_entries(r, m)) {
        term_begin_catch_up(r);
    } else if (r->term.catch_up != 0 && m->catch_up == r->term.catch_up) {
        term_end_catch_up(r);
    }
}

// Stores one entry at `index`, truncating a conflicting suffix. Returns whether the log now has the
// entry.
static bool store_entry(struct raft *r, uint64_t index, const struct raft_entry *entry,
                        struct raft_effects *fx)
{
    const struct raft_log *log = &r->durable.log;
    if (index <= log->base || raft_log_term(log, index) == entry->term) {
        return true;
    }
    if (index <= r->committed) {
        report_violation(fx, "the leader's log conflicts with a committed entry");
        return false;
    }
    if (index <= log->last) {
        raft_log_record_truncate(r, index - 1);
        configuration_on_truncate(r);
    }
    if (!raft_log_has_capacity(log, entry->len, false)) {
        return false; // the log is full until the next snapshot; the leader will resend the entry
    }
    raft_log_record_append(r, entry);
    configuration_on_append(r);
    return true;
}

void follower_receive_append(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (!accept_leader(r, m, fx)) {
        return;
    }
    update_catch_up(r, m);
    if (!previous_entry_matches(r, m)) {
        send_rejection(r, m, fx);
        return;
    }
    uint64_t match = m->index;
    for (uint32_t i = 0; i < m->count && store_entry(r, match + 1, &m->entries[i], fx); i++) {
        match++;
    }
    r->follower.matched = match > r->follower.matched ? match : r->follower.matched;
    // Adopt the leader's commit index, but only as far as this log is known to match the leader's:
    // later entries may differ (rule Q8).
    raft_log_commit(r, m->commit < match ? m->commit : match);
    term_on_configuration(r);
    if (m->round_ns != 0 && (m->count == 0 || r->durable.stored >= r->follower.matched)) {
        send_ack(r, m->from, m->round_ns, fx);
    }
}

// Acknowledges entries to the leader after each disk write, even if later entries are not durable
// yet (rule Q15).
void follower_on_stored(struct raft *r, struct raft_effects *fx)
{
    if (r->term.state == STATE_FOLLOWER && r->term.leader != 0 &&
        durable_match(r) > r->follower.acknowledged) {
        send_ack(r, r->term.leader, r->follower.round_ns, fx);
    }
}

// --- Snapshots (rule Q8) -------------------------------------------------------------------------

void follower_receive_snapshot(struct raft *r, const struct raft_message *m,
                               const struct raft_snapshot *snapshot, struct raft_effects *fx)
{
    if (!accept_leader(r, m, fx)) {
        return;
    }
    const struct raft_log *log = &r->durable.log;
    if (snapshot->index > r->committed && snapshot->index <= log->last &&
        raft_log_term(log, snapshot->index) == snapshot->term) {
        // The log already has every entry that the snapshot covers.
        raft_log_commit(r, snapshot->index);
    } else if (snapshot->index > r->committed) {
        raft_log_record_reset(r, snapshot->index, snapshot->term);
        configuration_reset(r, snapshot);
        raft_log_commit(r, snapshot->index);
        term_on_configuration(r);
        output_effect(fx, RAFT_INSTALL_SNAPSHOT);
    }
    r->follower.matched = r->follower.matched > r->committed ? r->follower.matched : r->committed;
    send_ack(r, m->from, m->round_ns, fx);
}
