// SPDX-License-Identifier: MIT
// Turns the engine's joins and leaves into observations, and runs the other files of this folder
// (member_parts.h). To submit a change is to note it for the row and the event topic, and to adopt
// it is to write it into the row. The first agent is the one with agent rank 0. register.h explains
// the fields of `entry->member`.
#include "member_parts.h"

#include "base/util/time_units.h"

enum {
    EARLY_GAPS = 8, // another agent may observe the same change this much sooner
    ACK_POLL_MS = 2,
};

// Whether a message has caused the leave, as opposed to silence: the member's `left`, or its will.
static bool is_reported(enum name_reason reason)
{
    return reason == NAME_LEFT || reason == NAME_LOST;
}

// Returns how long after the engine's leave the register's leave is due.
static int64_t leave_delay_ns(const struct member_facts *facts, enum name_reason reason)
{
    if (reason != NAME_LOST || !facts->has_only_broker) {
        return facts->leave_after_ns;
    }
    // Rule R2: some brokers still acknowledge requests for a moment after the wills of their stop.
    const int64_t will_delay_ns = MIN(facts->gap_ns / 3, NS_PER_S);
    return MAX(facts->leave_after_ns, will_delay_ns);
}

// Returns the time within which this member, if it is alive, reconnects and is heard (rule R1).
static int64_t timeout_of(const struct member_register *m, const struct register_entry *entry)
{
    const int64_t retry_ns = entry->row.retry_s * NS_PER_S;
    return MAX(m->facts.timeout_ns, member_register_timeout_ns(retry_ns, m->facts.discovery_ns));
}

// --- Changes -------------------------------------------------------------------------------------

static void submit(struct member_register *m, struct register_entry *entry)
{
    enum name_reason reason = entry->observed.reason;
    if (name_is_joined(entry->observed.state) && entry->row.state == NAME_OFFLINE) {
        reason = NAME_RETURNED;
    }
    rows_queue_change(m, entry, reason);
}

static void emit(struct member_register *m, struct register_entry *entry)
{
    struct change change = {.reason = entry->observed.reason,
                            .is_join = name_is_joined(entry->observed.state),
                            .time = m->facts.now};
    memcpy(change.member, entry->name, sizeof change.member);
    entry->member.has_emitted_join = change.is_join;
    m->is_list_outdated = true;
    if (!is_self(m, entry)) {
        m->ops->emit(m->names.context, &change);
    }
}

static bool has_left_by_row(const struct register_entry *entry)
{
    return entry->row.state == NAME_OFFLINE || entry->row.state == NAME_FORGOTTEN;
}

static void decide_leave(struct member_register *m, struct register_entry *entry)
{
    entry->observed.state = NAME_OFFLINE;
    entry->observed.deadline_ns = REGISTER_NEVER;
    // Another agent has observed the leave during this one's interruption, so the row has the
    // better reason.
    if (entry->member.is_unheard && entry->member.changed_ns == 0 && has_left_by_row(entry)) {
        entry->observed.reason = entry->row.reason;
    }
    emit(m, entry);
    submit(m, entry);
}

// Whether a member whose leave is pending has been gone for `leave-after`.
static bool has_outlasted_leave_after(const struct member_register *m,
                                      const struct observation *observed)
{
    const int64_t left_ns = observed->deadline_ns - leave_delay_ns(&m->facts, observed->reason);
    return m->facts.now.ns - left_ns >= m->facts.leave_after_ns;
}

static void on_join(struct member_register *m, const struct member_input *in)
{
    struct register_entry *entry = register_find(&m->names, in->name);
    // A return shows that the broker has outlived the will, just as an acknowledgement would (rule
    // R2).
    if (entry != NULL && is_leave_pending(entry) && is_reported(entry->observed.reason)) {
        if (m->is_hearing && has_outlasted_leave_after(m, &entry->observed)) {
            decide_leave(m, entry);
        }
    }
    entry = register_add(&m->names, in->name);
    if (entry == NULL) {
        m->has_overflowed = true;
        return;
    }
    // A returning agent may not have noticed that it was cut off, and so may not request the rows.
    if ((entry->row.traits & TRAIT_ROWS) != 0 && entry->observed.state == NAME_OFFLINE) {
        member_exchange_reset_interval(m);
    }
    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = m->facts.now.ms,
                                           .state = NAME_ONLINE,
                                           .reason = in->reason,
                                           .is_present = true};
    entry->member.has_joined = true;
    m->is_list_outdated = true; // the list may lack a name whose leave was pending
    if (!entry->member.has_emitted_join) {
        emit(m, entry);
        submit(m, entry);
    } else if (!rows_will_agree(m, entry)) {
        submit(m, entry); // another agent has not waited for this return
    }
}

// A member's own `left` may arrive after it has expired. The leave stays one event, and
// upkeep_correct_reason() corrects the row.
static void on_late_left(struct member_register *m, struct register_entry *entry)
{
    entry->observed.reason = entry->member.reason = NAME_LEFT;
    entry->observed.seen_ms = m->facts.now.ms;
}

static void end_confirmation(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        entry->member.is_confirmed = false;
    }
    m->is_complete = false;
}

static void on_leave(struct member_register *m, struct register_entry *entry,
                     enum name_reason reason)
{
    struct observation *observed = &entry->observed;
    if (!observed->is_present) {
        if (reason == NAME_LEFT && entry->member.has_joined) {
            on_late_left(m, entry);
        }
        return;
    }
    observed->is_present = false;
    observed->reason = reason;
    // Even under `leave-after`, an agent loses its agent rank as soon as the broker has
    // acknowledged a request.
    if (reason != NAME_LEFT && entry->row.traits != 0) {
        entry->member.left_ns = m->facts.now.ns;
        m->ops->request_ack(m->names.context);
        // Rule T8: the lost agent may have been the first, and the row of its last event may be
        // lost.
        const bool was_before = strcmp(entry->name, m->facts.self) < 0;
        if (!m->facts.is_ordered && was_before && (entry->row.traits & TRAIT_TOPIC) != 0) {
            end_confirmation(m);
        }
    }
    observed->deadline_ns = m->facts.now.ns + leave_delay_ns(&m->facts, reason);
    if (reason == NAME_EXPIRED) {
        // Silence proves nothing while the member may still be waiting to reconnect.
        if (entry->member.is_unheard) {
            observed->deadline_ns = MAX(observed->deadline_ns, entry->member.grace_ns);
        }
        return;
    }
    entry->member.is_unheard = false;
    // Rule R2: a member's own `left` needs no acknowledgement from the broker.
    if (reason == NAME_LEFT) {
        observed->seen_ms = m->facts.now.ms;
        if (m->facts.leave_after_ns == 0) {
            decide_leave(m, entry);
        }
    }
}

static void on_status(struct member_register *m, struct register_entry *entry,
                      const struct member_input *in)
{
    struct observation *observed = &entry->observed;
    const struct register_time now = m->facts.now;
    if (!observed->is_present) {
        // A member list may show that the name is asleep, although it has never joined here.
        observed->deadline_ns = MAX(observed->deadline_ns, in->back_by_ns);
        return;
    }
    entry->member.is_in_doubt = in->is_in_doubt;
    if (in->heard_ns > entry->member.heard_ns) {
        entry->member.heard_ns = in->heard_ns;
        entry->member.is_unheard = false;
        observed->seen_ms = now.ms - (now.ns - in->heard_ns) / NS_PER_MS;
    }
    enum name_state state = in->back_by_ns != 0 ? NAME_ASLEEP : NAME_ONLINE;
    if (state == observed->state) {
        return;
    }
    observed->state = state;
    observed->seen_ms = now.ms;
    observed->for_s = (uint32_t)(MAX(in->back_by_ns - now.ns + NS_PER_S / 2, 0) / NS_PER_S);
    m->is_list_outdated = true;
    upkeep_copy_sleep(m, entry);
}

// --- Interruptions -------------------------------------------------------------------------------

static void grant_grace(const struct member_register *m, struct register_entry *entry,
                        int64_t outage_ns)
{
    struct observation *observed = &entry->observed;
    int64_t full_ns = m->facts.now.ns + timeout_of(m, entry) + m->facts.leave_after_ns;
    entry->member.grace_ns = full_ns;
    entry->member.heard_ns = m->facts.now.ns;
    entry->member.differs_ns = 0;
    entry->member.is_unheard = true;
    if (!is_leave_pending(entry)) {
        return;
    }
    // A stopping broker sends the wills of living members.
    if (observed->reason == NAME_LOST) {
        observed->reason = NAME_EXPIRED;
    }
    register_grant_grace(observed, full_ns + member_sleep_wait_ns(m, observed), outage_ns);
}

// This agent may have missed rows, and the broker may have lost its messages.
static void interrupt(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        entry->member.is_claim_own = entry->member.is_claim_fresh = false;
    }
    end_confirmation(m);
    m->is_list_outdated = true;
    member_exchange_interrupt(m);
    member_events_interrupt(m);
}

// Silence counts only while this agent can hear.
static void check_hearing(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns, pause_ns = now_ns - m->stepped_ns;
    if (!m->facts.is_linked) {
        m->is_hearing = false;
        return;
    }
    m->is_starting |= m->stepped_ns == 0;
    m->stepped_ns = now_ns;
    if (m->is_hearing && pause_ns <= REGISTER_STALL_GAPS * m->facts.gap_ns) {
        m->names.heard_ns = MAX(m->names.heard_ns, m->facts.acked_request_ns);
        return;
    }
    // The outage has begun with the broker's last acknowledgement, which may be long before the
    // link went down.
    const int64_t outage_ns = now_ns - m->names.heard_ns;
    m->names.heard_ns = now_ns;
    if (m->is_hearing) {
        m->stall_ended_ns = now_ns;
    }
    m->is_hearing = true;
    m->resumed_ns = now_ns;
    m->settled_ns = now_ns + m->facts.timeout_ns;
    interrupt(m);
    FOR_ENTRIES (entry, &m->names) {
        grant_grace(m, entry, outage_ns);
    }
}

// Takes an unknown name in the broker's presence records as online, so that a dead one gets its
// leave.
static void on_presence_record(struct member_register *m, const char *name)
{
    struct register_entry *entry = register_add(&m->names, name);
    if (entry == NULL) {
        return;
    }
    if (entry->observed.state == NAME_UNKNOWN) {
        entry->observed.state = NAME_ONLINE;
        entry->observed.reason = NAME_EXPIRED;
        grant_grace(m, entry, 0);
        return;
    }
    // The link deletes the presence records of dead nodes. A presence record that outlasts the
    // timeout belongs to a node that only listens, and so has never joined.
    bool is_presumed = entry->row.state == NAME_UNKNOWN && !entry->member.has_emitted_join;
    int64_t soon_ns = m->facts.now.ns + REGISTER_STALL_GAPS * m->facts.gap_ns;
    if (is_presumed && is_leave_pending(entry)) {
        entry->observed.deadline_ns = MAX(entry->observed.deadline_ns, soon_ns);
    }
}

// Rule T8: an agent that is unheard now may have run, and reported this agent's crash, since this
// agent last saw it.
static void end_start(struct member_register *m)
{
    struct register_entry *own = register_find(&m->names, m->facts.self);
    m->is_starting = false;
    if (own == NULL || !m->facts.has_topic || agents_has_peer(m, TRAIT_TOPIC)) {
        return;
    }
    if (agents_has_unheard_publisher(m)) {
        member_events_doubt_join(m, own);
    }
}

// Rule T8: the rows lack nothing once each agent that could publish was heard, or has left. Without
// files, an agent that was heard may have restarted, and forgotten its events.
static bool has_complete_rows(const struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        if (agents_is_unheard_publisher(m, entry) && entry->row.topic.is_join) {
            return false;
        }
    }
    return m->facts.is_stored;
}

// --- The timer -----------------------------------------------------------------------------------

// Rule R2: a leave counts only once the broker has acknowledged a request that was sent after it.
// Returns when to look again.
static int64_t review_pending_leave(struct member_register *m, struct register_entry *entry)
{
    const int64_t now_ns = m->facts.now.ns, deadline_ns = entry->observed.deadline_ns;
    // A silent member leaves at once if another agent has published its leave.
    bool has_left = has_left_by_row(entry);
    if (m->facts.has_topic) {
        has_left = entry->member.is_confirmed && topic_ends_with(&entry->row.topic, false);
    }
    if (has_left && entry->member.is_unheard) {
        decide_leave(m, entry);
        return REGISTER_NEVER;
    }
    if (deadline_ns > now_ns) {
        return deadline_ns;
    }
    if (m->facts.acked_request_ns >= deadline_ns) {
        decide_leave(m, entry);
        return REGISTER_NEVER;
    }
    if (m->requested_ns < deadline_ns || now_ns - m->requested_ns > m->facts.gap_ns) {
        m->requested_ns = now_ns;
        m->ops->request_ack(m->names.context);
    }
    return now_ns + ACK_POLL_MS * NS_PER_MS + (now_ns - deadline_ns) / EARLY_GAPS;
}

// A member that only another agent's row has gets a grace period, like one from a stored row.
static void presume_row(struct member_register *m, struct register_entry *entry)
{
    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = entry->row.seen_ms,
                                           .for_s = entry->row.for_s,
                                           .state = entry->row.state,
                                           .reason = NAME_EXPIRED};
    grant_grace(m, entry, 0);
}

// Returns the reason for a leave that corrects the row or the topic.
static enum name_reason correction_reason(const struct register_entry *entry)
{
    if (has_left_by_row(entry)) {
        return entry->row.reason;
    }
    // The member may have returned since this agent saw it leave.
    const bool is_current = entry->observed.seen_ms >= entry->row.since_ms;
    return is_current && entry->member.has_joined ? entry->observed.reason : NAME_EXPIRED;
}

// Rule T5: a lasting difference between the row and the observation is a change.
static void review_difference(struct member_register *m, struct register_entry *entry)
{
    const int64_t now_ns = m->facts.now.ns, gap_ns = m->facts.gap_ns;
    const bool is_unseen = entry->observed.state == NAME_UNKNOWN;
    const bool is_joined = name_is_joined(entry->observed.state);
    if (rows_will_agree(m, entry)) {
        entry->member.differs_ns = 0;
        return;
    }
    if (entry->member.differs_ns == 0) {
        entry->member.differs_ns = now_ns;
    }
    // Another agent may merely have seen a change sooner.
    const int64_t age_ns = now_ns - entry->member.differs_ns;
    if (age_ns < EARLY_GAPS * gap_ns) {
        return;
    }
    if (is_unseen && entry->row.state == NAME_UNKNOWN) {
        // The sender of a message has never become a member.
        if (age_ns >= m->facts.timeout_ns) {
            register_remove(&m->names, entry);
        }
    } else if (is_unseen) {
        presume_row(m, entry);
    } else if (!is_joined) {
        // A join is contradicted only once the member has had a timeout in which to be heard.
        if (age_ns >= timeout_of(m, entry) + entry->row.for_s * NS_PER_S) {
            rows_queue_change(m, entry, correction_reason(entry));
        }
    } else if (is_self(m, entry) || entry->member.heard_ns > entry->member.differs_ns + gap_ns) {
        // A leave is contradicted only if the member was heard afterwards.
        submit(m, entry);
    }
}

// Rule T1: the agents change the state in the order of their agent ranks. Returns when to look
// again.
static int64_t review_change(struct member_register *m, struct register_entry *entry)
{
    if (entry->member.changed_ns == 0) {
        return REGISTER_NEVER;
    }
    const int64_t due_ns = agents_due_ns(m, entry->member.changed_ns);
    if (m->facts.now.ns < due_ns && !m->facts.is_observer) {
        return due_ns;
    }
    rows_apply_change(m, entry);
    rows_share(m, entry, 0);
    return REGISTER_NEVER;
}

// Returns when to look again.
static int64_t review(struct member_register *m, struct register_entry *entry)
{
    if (is_leave_pending(entry)) {
        member_sleep_review(m, entry);
        return review_pending_leave(m, entry);
    }
    upkeep_copy_sleep(m, entry);
    upkeep_correct_reason(m, entry);
    review_difference(m, entry);
    return REGISTER_NEVER;
}

static int64_t on_timer(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    // An agent steps twice in the time of a stall. Rounding lets all groups share a wake-up.
    const int64_t tick_ns = REGISTER_STALL_GAPS * m->facts.gap_ns / 2;
    int64_t next_ns = (now_ns / tick_ns + 1) * tick_ns;
    if (m->is_hearing && now_ns >= m->settled_ns) {
        if (m->is_starting) {
            end_start(m);
        }
        m->is_complete |= has_complete_rows(m);
        upkeep_drop_old(m); // the writer that clears the state topics is known by now
    }
    agents_update_rank(m);
    FOR_ENTRIES (entry, &m->names) {
        entry->member.is_confirmed |= m->is_complete && !is_leave_pending(entry);
        entry->member.has_stored_events |= entry->member.is_confirmed && m->facts.is_stored;
        const int64_t review_ns = m->is_hearing ? review(m, entry) : REGISTER_NEVER;
        const int64_t change_ns = review_change(m, entry);
        next_ns = MIN(next_ns, MIN(review_ns, change_ns));
    }
    if (m->facts.has_topic) {
        const int64_t events_ns = member_events_run(m);
        next_ns = MIN(next_ns, events_ns);
    }
    if (now_ns < m->caught_up_ns) {
        next_ns = MIN(next_ns, m->caught_up_ns);
    }
    const int64_t exchange_ns = member_exchange_run(m);
    return MIN(next_ns, exchange_ns);
}

// --- Inputs --------------------------------------------------------------------------------------

static void leave_group(struct member_register *m, struct register_entry *own,
                        const struct member_input *in)
{
    if (in->back_by_ns != 0) {
        on_status(m, own, in);
        return;
    }
    // Under `leave-after`, a restart is no event. Only the last agent cannot wait.
    const unsigned successors = m->facts.has_topic ? TRAIT_TOPIC : TRAIT_ROWS;
    if (m->facts.leave_after_ns > 0 && agents_has_peer(m, successors)) {
        return;
    }
    own->observed = (struct observation){.seen_ms = m->facts.now.ms, .reason = NAME_LEFT};
    decide_leave(m, own);
}

static void on_stop(struct member_register *m, const struct member_input *in)
{
    struct register_entry *own = register_find(&m->names, m->facts.self);
    if (own != NULL && own->observed.is_present) {
        leave_group(m, own, in);
    }
    agents_update_rank(m);
    FOR_ENTRIES (entry, &m->names) {
        rows_apply_change(m, entry);
    }
    if (m->facts.has_topic) {
        member_events_stop(m);
    }
    member_exchange_stop(m);
}

int64_t member_register_step(struct member_register *m, const struct member_input *in)
{
    struct name_register *names = &m->names;
    struct register_entry *entry = in->name != NULL ? register_find(names, in->name) : NULL;
    check_hearing(m);
    switch (in->type) {
    case MEMBER_INPUT_TIMER:
        return on_timer(m);
    case MEMBER_INPUT_JOIN:
        on_join(m, in);
        break;
    case MEMBER_INPUT_LEAVE:
        if (entry != NULL) {
            on_leave(m, entry, in->reason);
        }
        break;
    case MEMBER_INPUT_STATUS:
        if (entry != NULL) {
            on_status(m, entry, in);
        }
        break;
    case MEMBER_INPUT_PRESENCE_RECORD:
        on_presence_record(m, in->name);
        break;
    case MEMBER_INPUT_STATION:
        if (entry != NULL) {
            m->is_list_outdated = true;
            register_remove(names, entry);
        }
        break;
    case MEMBER_INPUT_FORGET:
        if (entry != NULL) {
            upkeep_forget(m, entry);
        }
        break;
    case MEMBER_INPUT_TELL:
        member_exchange_receive(m, in->name, in->message, in->len);
        break;
    case MEMBER_INPUT_OUTAGE:
        interrupt(m);
        break;
    case MEMBER_INPUT_STOP:
        on_stop(m, in);
        break;
    }
    return m->facts.now.ns;
}
