// SPDX-License-Identifier: MIT
// Decides when this agent regards a member as joined or left (rules R1 to R3 and T5). Every agent
// decides that for itself. member_events.c then decides which of them publishes the change.
//
// The engine, which runs the beacon protocol, reports a leave promptly, even if the fault is the
// broker's or this agent's own. Its report therefore only makes the leave "pending". The deadline
// of a pending leave is the member's `leave-after` later, with these exceptions by reason:
//
//    left      The member has sent `left`. If `leave-after` is 0, the leave counts at once.
//    lost      The member's connection has closed, as its will shows. If a broker is the group's
//              only transport, the delay is at least a third of the gap, or 1 s if that is less.
//    expired   The member was silent for too long. The deadline is not within its grace period.
//
// A pending leave counts once its deadline has passed, and the broker has acknowledged a request
// that this agent has sent since then; see review_pending_leave(). A member that returns sooner has
// no event, with the exception in review_leave_at_return().
//
// No deadline counts while this agent has no link. After an "interruption" (a start, a reconnection
// or a stall), each member gets a grace period in which to reconnect and send a message. A joined
// member that the engine does not report again leaves at the end of that period.
//
// The gap, which is the longest delay of a message, is 1.5 s, `leave-after` is 0, and x crashes:
//
//    0.0 s   The broker sends x's will, and the engine reports `lost`. The leave is pending.
//    0.5 s   The deadline passes, and this agent sends a request to the broker.
//    0.6 s   The broker has acknowledged it, so decide_leave() emits the leave to this agent's own
//            hooks, and queues it for member_events.c.
//
// Two other leaves are queued: that of this agent when it stops (leave_group()), and one that
// corrects a false join on the event topic (review_difference()).
//
// `entry->observed` is what this agent itself knows of a member. `entry->row` is what the agents
// agree on, and `row.topic` in it has the member's last event on the topic. The agents send their
// rows to each other. A row is "confirmed" if no later event can be on the topic (rule T8).
// register.h explains `entry->member`, and member_parts.h the other files.
#include "member_parts.h"

#include "base/util/time_units.h"

enum {
    EARLY_GAPS = 8,        // another agent may observe the same change this much sooner
    ACK_POLL_MS = 2,       // the shortest pause between two checks for an acknowledgement
    ACK_BACKOFF_PARTS = 8, // that pause grows by this part of the time waited so far
    WILL_DELAYS_PER_GAP = 3,
};

// Whether a message has caused the leave, as opposed to silence: the member's `left`, or its will.
static bool is_reported(enum name_reason reason)
{
    return reason == NAME_LEFT || reason == NAME_LOST;
}

static bool has_left_by_row(const struct register_entry *entry)
{
    return entry->row.state == NAME_OFFLINE || entry->row.state == NAME_FORGOTTEN;
}

// Returns the time from the engine's leave to the deadline of the pending leave.
static int64_t leave_delay_ns(const struct member_register *m, const struct register_entry *entry)
{
    const int64_t leave_after_ns = leave_after_of(m, &entry->row);
    // Rule R2: a stopping broker sends the wills of living members, and some brokers still
    // acknowledge requests for a moment afterwards.
    if (entry->observed.reason == NAME_LOST && m->facts.has_only_broker) {
        const int64_t will_delay_ns = MIN(m->facts.gap_ns / WILL_DELAYS_PER_GAP, NS_PER_S);
        return MAX(leave_after_ns, will_delay_ns);
    }
    // Rule R3: the operator allows the member this time to return without an event.
    return leave_after_ns;
}

// Rule R3: without a broker, an agent cannot tell a member's failure from a break of its own link.
// Returns by how much its own, longer `leave-after` therefore extends a pending leave.
static int64_t own_break_ns(const struct member_register *m, const struct register_entry *entry)
{
    if (m->facts.has_only_broker || entry->observed.reason == NAME_LEFT) {
        return 0;
    }
    // Another agent has lost the member too.
    if (has_left_by_row(entry)) {
        return 0;
    }
    return MAX(m->facts.leave_after_ns - leave_after_of(m, &entry->row), 0);
}

// Rule R1: returns the time within which a living member reconnects and sends a message. The member
// may have announced longer delays between its connection attempts than this agent has.
static int64_t timeout_of(const struct member_register *m, const struct register_entry *entry)
{
    const int64_t retry_ns = entry->row.retry_s * NS_PER_S;
    return MAX(m->facts.timeout_ns, member_register_timeout_ns(retry_ns, m->facts.discovery_ns));
}

// --- A join or leave that counts -----------------------------------------------------------------

// Queues the observed state for the row, and for member_events.c to publish.
static void queue_change(struct member_register *m, struct register_entry *entry)
{
    enum name_reason reason = entry->observed.reason;
    // The engine forgets members at a restart, and so may call one new whose leave the row has.
    if (name_is_joined(entry->observed.state) && entry->row.state == NAME_OFFLINE) {
        reason = NAME_RETURNED;
    }
    rows_queue_change(m, entry, reason);
}

// Reports the observed state to this agent's own hooks and readers, whichever agent publishes it.
static void emit(struct member_register *m, struct register_entry *entry)
{
    struct change change = {.reason = entry->observed.reason,
                            .is_join = name_is_joined(entry->observed.state),
                            .time = m->facts.now};
    memcpy(change.member, entry->name, sizeof change.member);

    entry->member.has_emitted_join = change.is_join;
    m->is_list_outdated = true;
    // An agent's hooks get only the joins and leaves of the other members.
    if (!is_self(m, entry)) {
        m->ops->emit(m->names.context, &change);
    }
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
    queue_change(m, entry);
}

// --- The engine's joins and leaves ---------------------------------------------------------------

// Decides whether the pending leave of a member that returns still counts, just before its join.
static void review_leave_at_return(struct member_register *m, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    // Rule R1: the silence of a member that turns out to be alive may be this agent's own fault.
    if (!is_reported(observed->reason)) {
        return;
    }
    // Rule R1: without a link, this agent may mistake its own outage for the member's.
    if (!m->is_hearing) {
        return;
    }
    // Rule R3: a member that returns within `leave-after` has no event.
    const int64_t left_ns = observed->deadline_ns - leave_delay_ns(m, entry);
    if (m->facts.now.ns - left_ns < leave_after_of(m, &entry->row) + own_break_ns(m, entry)) {
        return;
    }

    // Rule R2: the return shows that the broker has outlived the will, as an acknowledgement would.
    decide_leave(m, entry);
}

// A join counts at once.
static void on_join(struct member_register *m, const struct member_input *in)
{
    struct register_entry *entry = register_find(&m->names, in->name);
    if (entry != NULL && is_leave_pending(entry)) {
        review_leave_at_return(m, entry);
    }

    entry = register_add(&m->names, in->name);
    if (entry == NULL) {
        m->has_overflowed = true;
        return;
    }
    // Rule T6: a returning agent may not have noticed that it was cut off, and so may not request
    // the rows.
    if ((entry->row.traits & TRAIT_ROWS) != 0 && entry->observed.state == NAME_OFFLINE) {
        member_exchange_reset_interval(m);
    }

    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = m->facts.now.ms,
                                           .state = NAME_ONLINE,
                                           .reason = in->reason,
                                           .is_present = true,
                                           .may_sleep = true};
    entry->member.has_joined = true;
    m->is_list_outdated = true; // the list may lack a name whose leave was pending

    if (!entry->member.has_emitted_join) {
        emit(m, entry);
        queue_change(m, entry);
        if (member_absence_date_join(m, entry)) {
            register_touch(&m->names, entry);
            rows_share(m, entry, agents_response_ns(m));
        }
    } else if (!rows_will_agree(m, entry)) {
        // Rule T5: another agent has made the leave that was only pending here.
        queue_change(m, entry);
    }
}

// Rule T1: a member's own `left` may arrive after it has expired. The leave stays one event, and
// upkeep_correct_reason() corrects the row.
static void on_late_left(struct member_register *m, struct register_entry *entry)
{
    entry->observed.reason = entry->member.reason = NAME_LEFT;
    entry->observed.seen_ms = m->facts.now.ms;
}

// Rule T8: from now on, any member may have a later event on the topic than its row shows.
static void end_confirmation(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        entry->member.is_confirmed = false;
    }
    m->is_complete = false;
}

// Handles another agent that the engine has lost without a `left`.
static void on_agent_lost(struct member_register *m, struct register_entry *agent)
{
    // Rule T4: the lost agent keeps its agent rank only until the broker acknowledges a request.
    // Its successor thus does not wait for `leave-after`.
    agent->member.left_ns = m->facts.now.ns;
    m->ops->request_ack(m->names.context);

    // Rule T8: a broker that is the group's transport loses no row unnoticed.
    if (m->facts.is_ordered) {
        return;
    }
    // Rule T8: the lost agent may have been the first to publish, and the row of its last event may
    // be lost.
    const bool was_before = strcmp(agent->name, m->facts.self) < 0;
    if (was_before && (agent->row.traits & TRAIT_TOPIC) != 0) {
        end_confirmation(m);
    }
}

// Makes the leave pending, and sets its deadline.
static void on_leave(struct member_register *m, struct register_entry *entry,
                     enum name_reason reason)
{
    struct observation *observed = &entry->observed;
    // The engine's second leave of a member can only correct the reason.
    if (!observed->is_present) {
        if (reason == NAME_LEFT && entry->member.has_joined) {
            on_late_left(m, entry);
        }
        return;
    }

    observed->is_present = false;
    observed->reason = reason;
    entry->member.was_lost_unheard = reason == NAME_LOST && entry->member.is_unheard;
    if (reason != NAME_LEFT && entry->row.traits != 0) {
        on_agent_lost(m, entry);
    }

    observed->deadline_ns = m->facts.now.ns + leave_delay_ns(m, entry);
    if (reason == NAME_EXPIRED) {
        // Rule R1: a member that has been silent since the interruption may yet reconnect.
        if (entry->member.is_unheard) {
            observed->deadline_ns = MAX(observed->deadline_ns, entry->member.grace_ns);
        }
        return;
    }

    // Any other reason rests on a message, so this agent knows of the leave at first hand.
    entry->member.is_unheard = false;
    if (reason == NAME_LEFT) {
        observed->seen_ms = m->facts.now.ms;
        // Rule R2: a stopping broker cannot cause a `left`, so it needs no acknowledgement.
        if (leave_after_of(m, &entry->row) == 0) {
            decide_leave(m, entry);
        }
    }
}

// Notes the member's last message, and whether it sleeps. Sleeping and waking are no events.
static void on_status(struct member_register *m, struct register_entry *entry,
                      const struct member_input *in)
{
    struct observation *observed = &entry->observed;
    const struct register_time now = m->facts.now;
    // A member list may show that the name is asleep, although it has never joined here. The name
    // does not leave before that sleep ends.
    if (!observed->is_present) {
        observed->deadline_ns = MAX(observed->deadline_ns, in->back_by_ns);
        return;
    }

    entry->member.is_in_doubt = in->is_in_doubt;
    if (in->heard_ns > entry->member.heard_ns) {
        entry->member.heard_ns = in->heard_ns;
        entry->member.is_unheard = false;
        observed->seen_ms = now.ms - (now.ns - in->heard_ns) / NS_PER_MS;
    }

    const enum name_state state = in->back_by_ns != 0 ? NAME_ASLEEP : NAME_ONLINE;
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

// Rule R1: gives the member a full timeout in which to reconnect, and `leave-after` on top.
static void grant_grace_period(const struct member_register *m, struct register_entry *entry,
                               int64_t outage_ns)
{
    struct observation *observed = &entry->observed;
    const int64_t end_ns = m->facts.now.ns + timeout_of(m, entry) + leave_after_of(m, &entry->row);
    entry->member.grace_ns = end_ns;
    entry->member.heard_ns = m->facts.now.ns;
    entry->member.differs_ns = 0;
    entry->member.is_unheard = true; // until the member's next message
    if (!is_leave_pending(entry)) {
        return;
    }

    // Rule R2: the will may have come from a stopping broker, so only silence counts from now on.
    if (observed->reason == NAME_LOST) {
        observed->reason = NAME_EXPIRED;
    }
    // The deadline moves to the end of the grace period, plus the rest of any sleep. After two
    // grace periods without a message, it moves only by the outage, so that dead members leave.
    register_grant_grace(observed, end_ns + member_sleep_wait_ns(m, observed), outage_ns);
}

// Rule T8: this agent may have missed rows, and the broker may have lost its messages. The agent
// catches up with the others until `caught_up_ns`, and claims no event meanwhile unless it stops.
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

// Rule R1: silence counts only while this agent receives. Notices a start, a reconnection or a
// stall, and then gives every member a grace period.
static void detect_interruption(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    if (!m->facts.is_linked) {
        m->is_hearing = false;
        return;
    }

    if (m->stepped_ns == 0) {
        m->is_starting = true;
        m->started_ns = now_ns;
    }
    const bool has_stalled = now_ns - m->stepped_ns > REGISTER_STALL_GAPS * m->facts.gap_ns;
    m->stepped_ns = now_ns;
    if (m->is_hearing && !has_stalled) {
        m->names.heard_ns = MAX(m->names.heard_ns, m->facts.acked_request_ns);
        return;
    }

    // The outage has begun with the broker's last acknowledgement, which may be long before the
    // link went down.
    const int64_t outage_ns = now_ns - m->names.heard_ns;
    m->names.heard_ns = now_ns;
    // The link has held, so the interruption was a stall.
    if (m->is_hearing) {
        m->stall_ended_ns = now_ns;
    }
    m->is_hearing = true;
    m->resumed_ns = now_ns;
    m->settled_ns = now_ns + m->facts.timeout_ns;

    interrupt(m);
    FOR_ENTRIES (entry, &m->names) {
        grant_grace_period(m, entry, outage_ns);
    }
}

// Handles a retained message by which the broker shows that a member is, or was, connected.
static void on_presence_record(struct member_register *m, const char *name)
{
    struct register_entry *entry = register_add(&m->names, name);
    if (entry == NULL) {
        return;
    }

    // Rule R1: an unknown name is presumed to be online, so that a dead one gets its leave.
    if (entry->observed.state == NAME_UNKNOWN) {
        entry->observed.state = NAME_ONLINE;
        entry->observed.reason = NAME_EXPIRED;
        grant_grace_period(m, entry, 0);
        return;
    }

    // Rule T1: a member that stops in order clears its record, so this one has not.
    if (!entry->member.has_joined) {
        entry->observed.may_sleep = false;
    }

    // The link deletes the presence records of dead nodes. A record that outlasts the timeout thus
    // belongs to a node that only listens, which has never joined and needs no leave.
    const bool has_never_joined =
        entry->row.state == NAME_UNKNOWN && !entry->member.has_emitted_join;
    if (has_never_joined && is_leave_pending(entry)) {
        const int64_t soon_ns = m->facts.now.ns + REGISTER_STALL_GAPS * m->facts.gap_ns;
        entry->observed.deadline_ns = MAX(entry->observed.deadline_ns, soon_ns);
    }
}

// Decides, a timeout after the start, which events this agent must publish again (rule T8).
static void end_start(struct member_register *m)
{
    struct register_entry *own = register_find(&m->names, m->facts.self);
    // Rule R16: this agent may have published any event since its backup was made.
    if (m->is_restored && m->facts.has_topic) {
        member_events_doubt_all(m);
    }
    m->is_starting = m->is_restored = false;
    if (own == NULL || !m->facts.has_topic) {
        return;
    }

    // The rows of a publishing agent that is present show what the topic has.
    if (agents_has_peer(m, TRAIT_TOPIC)) {
        return;
    }
    // An agent that is silent now may have published this one's crash while this one was down.
    if (agents_has_unheard_publisher(m)) {
        member_events_doubt_join(m, own);
    }
}

// Rule T8: whether the rows lack no event from the time of the last interruption.
static bool has_complete_rows(const struct member_register *m)
{
    // Without files, an agent that is present may have restarted, and forgotten its events.
    if (!m->facts.is_stored) {
        return false;
    }

    // An agent that could publish must have sent a message since, or have its leave on the topic.
    FOR_ENTRIES (entry, &m->names) {
        if (agents_is_unheard_publisher(m, entry) && entry->row.topic.is_join) {
            return false;
        }
    }
    return true;
}

// --- The timer -----------------------------------------------------------------------------------

// Whether another agent has already made the member's leave.
static bool has_left_elsewhere(const struct member_register *m, const struct register_entry *entry)
{
    // The member may have returned, although the topic does not have its join yet.
    if (!has_left_by_row(entry)) {
        return false;
    }
    if (!m->facts.has_topic) {
        return true;
    }
    // Rule T8: unless the row is confirmed, a join may have followed its leave on the topic.
    return entry->member.is_confirmed && topic_ends_with(&entry->row.topic, false);
}

// Decides whether a pending leave counts now. Returns when to look again.
static int64_t review_pending_leave(struct member_register *m, struct register_entry *entry)
{
    const int64_t now_ns = m->facts.now.ns, deadline_ns = entry->observed.deadline_ns;
    // A member that has been silent since the interruption needs no grace period if another agent
    // has seen it leave.
    if (entry->member.is_unheard && has_left_elsewhere(m, entry)) {
        decide_leave(m, entry);
        return REGISTER_NEVER;
    }
    // Rules R1 and R3: the member may still return.
    if (deadline_ns > now_ns) {
        return deadline_ns;
    }
    if (now_ns - deadline_ns < own_break_ns(m, entry)) {
        return deadline_ns + own_break_ns(m, entry);
    }
    // Rule R2: the broker still ran at the deadline, so its own stop has not caused the leave. This
    // always holds unless a broker is the group's only transport.
    if (m->facts.acked_request_ns >= deadline_ns) {
        decide_leave(m, entry);
        return REGISTER_NEVER;
    }

    // Rule R2: only a request from after the deadline counts. It is repeated once in a gap.
    if (m->requested_ns < deadline_ns || now_ns - m->requested_ns > m->facts.gap_ns) {
        m->requested_ns = now_ns;
        m->ops->request_ack(m->names.context);
    }
    return now_ns + ACK_POLL_MS * NS_PER_MS + (now_ns - deadline_ns) / ACK_BACKOFF_PARTS;
}

// Rule T5: a member that only another agent's row has is timed like one from a stored row. If the
// row has it as joined, its leave is pending until the end of a grace period.
static void observe_row(struct member_register *m, struct register_entry *entry)
{
    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = entry->row.seen_ms,
                                           .for_s = entry->row.for_s,
                                           .state = entry->row.state,
                                           .reason = NAME_EXPIRED};
    grant_grace_period(m, entry, 0);
}

// Returns the reason for a leave that corrects the row or the topic.
static enum name_reason correction_reason(const struct register_entry *entry)
{
    // Only the topic is wrong, so the event repeats the leave that the agents agree on.
    if (has_left_by_row(entry)) {
        return entry->row.reason;
    }
    // This agent has never met the member, and so has not seen it leave.
    if (!entry->member.has_joined) {
        return NAME_EXPIRED;
    }
    // The member may have returned since this agent saw it leave.
    if (entry->observed.seen_ms < entry->row.since_ms) {
        return NAME_EXPIRED;
    }
    return entry->observed.reason;
}

// Rule T5: a lasting difference between the observation and the row, or the topic, is a change.
static void review_difference(struct member_register *m, struct register_entry *entry)
{
    const int64_t now_ns = m->facts.now.ns, gap_ns = m->facts.gap_ns;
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

    if (entry->observed.state == NAME_UNKNOWN) {
        if (entry->row.state != NAME_UNKNOWN) {
            observe_row(m, entry);
        } else if (age_ns >= m->facts.timeout_ns) {
            // The entry is that of a message's sender, which has never become a member.
            register_remove(&m->names, entry);
        }
        return;
    }

    // A join is false only once the member has had its sleep, and a timeout in which to send. A
    // leave then corrects it.
    if (!name_is_joined(entry->observed.state)) {
        int64_t wait_ns = timeout_of(m, entry) + entry->row.for_s * NS_PER_S;
        // Rule R3: this agent may have missed a return, after which the member's link broke again.
        if (name_is_joined(entry->row.state)) {
            wait_ns += row_leave_after_ns(&entry->row, 0);
        }
        if (age_ns >= wait_ns) {
            rows_queue_change(m, entry, correction_reason(entry));
        }
        return;
    }

    // A leave is false only if the member was alive afterwards. A join then corrects it.
    if (is_self(m, entry) || entry->member.heard_ns > entry->member.differs_ns + gap_ns) {
        queue_change(m, entry);
    }
}

// Writes a queued change into the row's state, which publishes nothing. Returns when to look again.
static int64_t review_queued_change(struct member_register *m, struct register_entry *entry)
{
    if (entry->member.changed_ns == 0) {
        return REGISTER_NEVER;
    }
    // Rule T4: the agents before this one get their time to make the change, and to send its row.
    // An observer sends no rows, so its change cannot compete with theirs.
    const int64_t due_ns = agents_due_ns(m, entry->member.changed_ns);
    if (m->facts.now.ns < due_ns && !m->facts.is_observer) {
        return due_ns;
    }

    rows_apply_change(m, entry);
    rows_share(m, entry, 0);
    return REGISTER_NEVER;
}

static void review_confirmation(const struct member_register *m, struct register_entry *entry)
{
    // Rule T8: once the rows lack nothing, each one shows its name's last event.
    if (m->is_complete && !is_leave_pending(entry)) {
        entry->member.is_confirmed = true;
    }
    // Rule T8: a confirmed row also accounts for the events of this agent's earlier runs.
    if (entry->member.is_confirmed && m->facts.is_stored) {
        entry->member.has_stored_events = true;
    }
}

// Returns when to look again.
static int64_t review_observation(struct member_register *m, struct register_entry *entry)
{
    // Rule R1: no deadline counts while this agent has no link.
    if (!m->is_hearing) {
        return REGISTER_NEVER;
    }
    if (is_leave_pending(entry)) {
        member_sleep_review(m, entry);
        if (member_sleep_presume(m, entry)) {
            rows_copy_sleep(m, entry);
        }
        member_python_review(m, entry);
        return review_pending_leave(m, entry);
    }

    upkeep_copy_sleep(m, entry);
    upkeep_correct_reason(m, entry);
    review_difference(m, entry);
    return REGISTER_NEVER;
}

// Runs at each timer once a timeout has passed since the last interruption. By then, every living
// agent has had the time to send a message.
static void review_settled(struct member_register *m)
{
    if (m->is_starting) {
        end_start(m);
    }
    if (has_complete_rows(m)) {
        m->is_complete = true;
    }
    upkeep_drop_old(m); // the writer that clears the state topics is known by now
}

static int64_t on_timer(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    // An agent steps twice in the time of a stall. Rounding lets all groups share a wake-up.
    const int64_t tick_ns = REGISTER_STALL_GAPS * m->facts.gap_ns / 2;
    int64_t next_ns = (now_ns / tick_ns + 1) * tick_ns;

    if (m->is_hearing && now_ns >= m->settled_ns) {
        review_settled(m);
    }
    agents_update_rank(m);

    FOR_ENTRIES (entry, &m->names) {
        review_confirmation(m, entry);
        const int64_t observation_ns = review_observation(m, entry);
        const int64_t change_ns = review_queued_change(m, entry);
        next_ns = MIN(next_ns, MIN(observation_ns, change_ns));
    }

    // An agent without an event topic only emits its changes, and keeps the rows.
    if (m->facts.has_topic) {
        const int64_t events_ns = member_events_run(m);
        next_ns = MIN(next_ns, events_ns);
    }
    // Rule T9: this agent may become the writer of retained topics as soon as it has caught up.
    if (now_ns < m->caught_up_ns) {
        next_ns = MIN(next_ns, m->caught_up_ns);
    }

    const int64_t exchange_ns = member_exchange_run(m);
    return MIN(next_ns, exchange_ns);
}

// --- Stopping ------------------------------------------------------------------------------------

// Decides whether this agent makes its own leave when it stops (rule T7).
static void leave_group(struct member_register *m, struct register_entry *own,
                        const struct member_input *in)
{
    // An agent that announces its return only sleeps, which is no event.
    if (in->back_by_ns != 0) {
        on_status(m, own, in);
        return;
    }
    // Rule R3: under `leave-after`, a restart is no event. An agent that stays makes the leave if
    // this one does not return, so only the last agent cannot wait.
    const unsigned successor_trait = m->facts.has_topic ? TRAIT_TOPIC : TRAIT_ROWS;
    if (m->facts.leave_after_ns > 0 && agents_has_peer(m, successor_trait)) {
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

    // No timer follows, so the rows get all queued changes without the waits of rule T4.
    FOR_ENTRIES (entry, &m->names) {
        rows_apply_change(m, entry);
        // Rule T1: this agent has lost the member while it could hear, which was no sleep.
        if (m->is_hearing && is_leave_pending(entry) && !entry->member.is_unheard) {
            entry->observed.may_sleep = false;
        }
    }

    if (m->facts.has_topic) {
        member_events_stop(m);
    }
    member_exchange_stop(m);
}

// --- Inputs --------------------------------------------------------------------------------------

int64_t member_register_step(struct member_register *m, const struct member_input *in)
{
    struct name_register *names = &m->names;
    struct register_entry *entry = in->name != NULL ? register_find(names, in->name) : NULL;
    detect_interruption(m);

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
    case MEMBER_INPUT_GATEWAY:
        // Rule T1: a presumed sleep of a gateway would hide the death of its whole site.
        if (entry != NULL && !entry->member.has_joined) {
            entry->observed.may_sleep = false;
        }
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
