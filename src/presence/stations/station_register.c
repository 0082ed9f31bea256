// SPDX-License-Identifier: MIT
// Turns reports, wills and silence into observations (rules R1 to R5, R7 and R15); register.h
// explains struct observation. In function names, a will also stands for a station's own `gone`. A
// replay is a bridge's repetition of retained messages as live ones.
#include "station_register.h"

#include "base/util/time_units.h"
#include "station_observation.h"
#include "station_overdue.h"
#include "station_sessions.h"

#include <sys/param.h>

enum {
    QUIET_S = 2,         // the least time between two changes of a state topic that are no events
    REPLAY_MS = 1000,    // a bridge repeats the retained messages of one device within this time
    OLD_WILL_DELAYS = 5, // a device reconnects to a restarted broker within so many `leave-after`
};

// --- Timeouts ------------------------------------------------------------------------------------

// A station expires after 2.2 times its report interval, so that one report may be lost.
static int64_t silence_ns(uint32_t for_s)
{
    return (for_s != 0 ? for_s : STATION_FOR_DEFAULT_S) * NS_PER_S * 22 / 10;
}

// Returns the deadline of a station that reports at `from_ns`.
static int64_t expiry_ns(const struct station_register *s, const struct observation *observed,
                         int64_t from_ns)
{
    if (observed->for_s == 0) {
        return REGISTER_NEVER;
    }
    if (observed->state == NAME_ASLEEP) {
        return from_ns + observed->for_s * NS_PER_S + station_leave_after_ns(s, observed);
    }
    return from_ns + silence_ns(observed->for_s) + station_leave_after_ns(s, observed);
}

// Returns the deadline of a station that has fallen asleep during an interruption, for about as
// long as before.
static int64_t unheard_sleep_ns(const struct station_register *s,
                                const struct observation *observed)
{
    const int64_t sleep_ns = observed->slept_s * NS_PER_S;
    return s->now.ns + sleep_ns +
           MAX(station_reconnection_ns(observed), sleep_ns / REGISTER_SLACK_PARTS) +
           station_leave_after_ns(s, observed);
}

// Returns the deadline for a retained will, which a broker may have stored while it was stopping.
static int64_t old_will_ns(const struct station_register *s)
{
    return s->now.ns + OLD_WILL_DELAYS * s->leave_after_ns;
}

// Returns the end of a grace period that begins now.
static int64_t grace_ns(const struct station_register *s, const struct observation *observed)
{
    const int64_t connected_ns = s->now.ns + station_reconnection_ns(observed);
    if (observed->for_s == 0) {
        return MAX(connected_ns + station_leave_after_ns(s, observed), old_will_ns(s));
    }
    return MAX(expiry_ns(s, observed, connected_ns), unheard_sleep_ns(s, observed));
}

// Rule R7: a sleeping station that cannot have woken yet has sent nothing that this agent could
// miss.
static bool is_certainly_asleep(const struct station_register *s,
                                const struct observation *observed)
{
    if (!observation_has_due_time(observed)) {
        return false;
    }
    return s->now.ns < station_earliest_waking_ns(observed, station_leave_after_ns(s, observed));
}

static void grant_grace(struct station_register *s, struct register_entry *entry, int64_t outage_ns)
{
    struct observation *observed = &entry->observed;
    observed->is_present = false;
    // Rule R17: the station may have reported meanwhile. Only its own `gone` still dates the
    // beginning of its absence.
    if (observed->reason == NAME_EXPIRED || observed->reason == NAME_LOST) {
        observed->began_ns = 0;
    }
    // A device without regular reports does not repeat itself, so its reported state stays valid.
    if (observed->for_s == 0 && !has_will(observed)) {
        return;
    }
    if (is_certainly_asleep(s, observed)) {
        return;
    }
    // A stopping broker sends the wills of living stations.
    if (observed->for_s != 0 && observed->reason == NAME_LOST) {
        observed->reason = NAME_EXPIRED;
    }
    // The next interruption may hide the waking too, when no grace period is left.
    if (observation_has_due_time(observed)) {
        observed->deadline_ns += observed->for_s * NS_PER_S;
    }
    register_grant_grace(observed, grace_ns(s, observed), outage_ns);
    register_touch(&s->names, entry);
}

void station_register_extend(struct station_register *s, struct register_entry *entry,
                             uint32_t for_s)
{
    struct observation *observed = &entry->observed;
    if (!name_is_joined(observed->state) || has_will(observed)) {
        return;
    }
    if (observed->for_s == 0 || for_s <= observed->for_s) {
        return;
    }
    if (observed->deadline_ns != REGISTER_NEVER) {
        observed->deadline_ns += silence_ns(for_s) - silence_ns(observed->for_s);
    }
    observed->for_s = for_s;
    register_touch(&s->names, entry);
}

static void end_observation(struct observation *observed)
{
    observed->state = NAME_OFFLINE;
    observed->returned_ns = 0;
    observed->ages = (struct station_ages){0};
    observed->deadline_ns = REGISTER_NEVER;
}

// --- Differences between the observation and the row ---------------------------------------------

static bool needs_update(const struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_row *row = &entry->row;
    if (!name_is_joined(observed->state) || !name_is_joined(row->state) || row->is_doubted) {
        return false;
    }
    if (observed->state != row->state || entry->station.has_new_tags) {
        return true;
    }
    // Rule R3: an agent that has not heard the station takes its `leave-after` from the row.
    if (observed->has_leave_after != row->has_leave_after ||
        observed->leave_after_ms != row->leave_after_ms) {
        return true;
    }
    // A sleeping station that has reported again has a new time of return.
    if (observed->state == NAME_ASLEEP) {
        return observed->is_present && observed->seen_ms != row->seen_ms;
    }
    // An agent that has not heard the station takes the timeout from the row's report interval, so
    // that must be about right.
    return observed->for_s > row->for_s || 2 * observed->for_s < row->for_s;
}

int64_t station_change_ns(const struct name_register *names, const struct register_entry *entry)
{
    if (register_awaits_event(names, entry)) {
        return REGISTER_NEVER;
    }
    if (entry->observed.state == NAME_FORGOTTEN && entry->row.state != NAME_FORGOTTEN) {
        return 0;
    }
    if (station_needs_event(entry)) {
        return name_is_joined(entry->observed.state) ? entry->station.replay_ns : 0;
    }
    if (needs_update(entry)) {
        return entry->state_written_ns + QUIET_S * NS_PER_S; // rule R10
    }
    return REGISTER_NEVER;
}

void station_register_note(struct station_register *s, struct register_entry *entry)
{
    const int64_t change_ns = station_change_ns(&s->names, entry);
    int64_t *slice_ns = &s->slices_ns[(entry - s->names.entries) % STATION_SLICES];
    *slice_ns = MIN(*slice_ns, entry->observed.deadline_ns);
    s->earliest_ns = MIN(s->earliest_ns, entry->observed.deadline_ns);
    station_overdue_note(s, entry);
    if (change_ns != REGISTER_NEVER) {
        register_mark_pending(&s->names, entry, PENDING_REVIEW);
        s->review_ns = MIN(s->review_ns, change_ns);
    }
}

void station_register_retag(struct station_register *s, struct register_entry *entry)
{
    // An offline station needs no update, because its next join has the tags.
    if (name_is_joined(entry->row.state)) {
        entry->station.has_new_tags = true;
        station_register_note(s, entry);
    }
}

// --- Fresh messages ------------------------------------------------------------------------------

// Rule R18: whether the station may have returned while this agent could not hear.
static bool may_have_missed_return(const struct station_register *s,
                                   const struct register_entry *entry,
                                   const struct observation *old,
                                   const struct station_message *report)
{
    if (!report->is_later) {
        return false;
    }
    if (entry->has_made_leave && entry->absence_learned.ns > s->resumed_ns) {
        return false;
    }
    // The station was heard after the interruption, and has left since, whichever agent said so.
    if (old->is_present) {
        return false;
    }
    // A station with regular reports would have been heard within its timeout after the
    // interruption.
    return report->for_s == 0 || s->now.ns < s->resumed_ns + silence_ns(report->for_s);
}

static void note_return(const struct station_register *s, struct register_entry *entry,
                        const struct observation *old, const struct station_message *report)
{
    struct observation *observed = &entry->observed;
    if (entry->row.state != NAME_OFFLINE) {
        return;
    }
    // The first evidence dates the return, and reports may follow it before the join.
    if (name_is_joined(old->state)) {
        observed->returned_ns = old->returned_ns;
        observed->ages = old->ages;
        return;
    }
    if (may_have_missed_return(s, entry, old, report)) {
        return;
    }
    observed->returned_ns = s->now.ns;
    observed->ages = report->ages;
    // A battery device boots for each report, so a reboot is no cause of its absence.
    if (report->state == NAME_ASLEEP) {
        observed->ages.uptime_s = 0;
    }
}

// Rule R7: whether the sleep is likely to recur, unlike one planned sleep of a station that is
// otherwise online. Waking renews `since_ms`, but is no event.
static bool is_regular_sleep(const struct station_register *s, const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    const bool has_slept = entry->observed.slept_s != 0 || row->since_ms > row->event_ms;
    if (has_slept || row->state != NAME_ONLINE) {
        return true;
    }
    const int64_t awake_ms = s->now.ms - row->since_ms;
    return awake_ms < entry->observed.for_s * MS_PER_S / 2;
}

static void take_wait(struct observation *observed, const struct station_message *report)
{
    observed->has_leave_after = report->has_wait;
    observed->leave_after_ms = (uint32_t)(report->wait_s * MS_PER_S);
}

static void on_report(struct station_register *s, struct register_entry *entry,
                      const struct station_message *report)
{
    struct observation *observed = &entry->observed;
    const struct observation old = *observed;
    station_sessions_check(s, entry, report, silence_ns(MAX(report->for_s, observed->for_s)));
    entry->station.was_heard = true;
    *observed = (struct observation){.seen_ms = s->now.ms,
                                     .session = report->session,
                                     .for_s = report->for_s,
                                     .slept_s = old.slept_s,
                                     .state = report->state,
                                     .reason = NAME_EXPIRED,
                                     .reported_state = old.reported_state,
                                     .began_ns = s->now.ns,
                                     .source = report->source,
                                     .is_present = true};
    note_return(s, entry, &old, report);
    take_wait(observed, report);
    if (report->keeps_timeout && report->for_s == 0 && old.for_s != 0) {
        observed->for_s = old.for_s;
        observed->source = old.source;
    }
    if (report->state == NAME_ASLEEP && is_regular_sleep(s, entry)) {
        observed->slept_s = observed->for_s;
    }
    if (!report->is_telemetry) {
        observed->reported_state = report->state;
        entry->station.replay_ns = 0;
    }
    observed->deadline_ns = expiry_ns(s, observed, s->now.ns);
    // A report interval from another watch is no announced time of return, so a sleep does not
    // shorten the timeout.
    if (report->for_s == 0 && observed->for_s != 0) {
        observed->deadline_ns =
            s->now.ns + silence_ns(observed->for_s) + station_leave_after_ns(s, observed);
    }
    // The store must learn that the name was heard again, or may be silent for longer.
    if (old.missed_timeouts > 0 || observed->for_s > old.for_s ||
        observed->slept_s != old.slept_s) {
        register_touch(&s->names, entry);
    }
}

// Without both sessions, nothing shows that a will is of another connection.
static bool is_of_other_session(const struct observation *observed,
                                const struct station_message *will)
{
    return observed->session != 0 && will->session != 0 && will->session != observed->session;
}

static bool accepts_will(const struct station_register *s, const struct register_entry *entry,
                         const struct station_message *will)
{
    const struct observation *observed = &entry->observed;
    if (!name_is_joined(observed->state)) {
        return false;
    }
    // A sleeping station may switch off without closing its connection, so only its time of return
    // counts.
    if (observed->state == NAME_ASLEEP && observed->for_s != 0 && will->reason == NAME_LOST) {
        return false;
    }
    // The end of one device says nothing about another with the same name.
    if (s->now.ns < entry->station.duplicate_ns) {
        return false;
    }
    return !observed->is_present || !is_of_other_session(observed, will);
}

static void on_will(const struct station_register *s, struct observation *observed,
                    const struct station_message *will)
{
    int64_t deadline_ns = s->now.ns + station_leave_after_ns(s, observed);
    // The will is that of an earlier connection, or of a later one that began during this agent's
    // interruption. In the first case, the station's next report cancels the leave.
    if (will->reason == NAME_LOST && is_of_other_session(observed, will)) {
        deadline_ns = unheard_sleep_ns(s, observed);
    } else {
        observed->is_present = true;
    }
    // The will may follow the station's own `gone`, which has the better reason.
    if (!has_will(observed)) {
        observed->reason = will->reason;
        observed->follows_report = observed->began_ns != 0;
        observed->began_ns = s->now.ns;
    }
    if (will->reason != NAME_LOST) {
        observed->seen_ms = s->now.ms;
    }
    observed->reported_state = NAME_OFFLINE;
    observed->missed_timeouts = 0; // the station has been connected
    observed->deadline_ns = MIN(observed->deadline_ns, deadline_ns);
}

// Rule R5: a bridge repeats retained messages as live ones, in any order. Returns true if the
// message is part of such a replay. Otherwise, the join after telemetry waits until no replay can
// explain it.
static bool absorbs_replay(const struct station_register *s, struct register_entry *entry,
                           const struct station_message *message)
{
    struct observation *observed = &entry->observed;
    const bool is_near = s->now.ns < entry->station.replay_ns;
    const bool is_will = message->state == NAME_OFFLINE;
    if (!is_will && !message->is_telemetry) {
        return false;
    }
    if (observed->reason == NAME_LOST) {
        if (!is_will && is_near) {
            return true;
        }
        entry->station.replay_ns = s->now.ns + REPLAY_MS * NS_PER_MS;
        return false;
    }
    // The device may have died while the bridge was down. If it has merely replaced its connection,
    // it will report its state as online again.
    if (message->is_device_will && name_is_joined(observed->reported_state)) {
        entry->station.replay_ns = s->now.ns + REPLAY_MS * NS_PER_MS;
    }
    if (!is_will || !is_near || name_is_joined(entry->row.state)) {
        return false;
    }
    end_observation(observed);
    observed->reason = NAME_LOST;
    observed->seen_ms = entry->row.seen_ms;
    observed->began_ns = 0;
    return true;
}

static bool take_fresh(struct station_register *s, struct register_entry *entry,
                       const struct station_message *message)
{
    struct observation *observed = &entry->observed;
    entry->station.retained = NAME_UNKNOWN;
    if (message->state == NAME_FORGOTTEN) {
        entry->station.is_relisted = false;
        *observed = (struct observation){
            .deadline_ns = REGISTER_NEVER,
            .seen_ms = observed->seen_ms,
            .state = NAME_FORGOTTEN,
            .reason = name_is_joined(entry->row.state) ? NAME_LEFT : observed->reason};
        return true;
    }
    if (observed->state == NAME_UNKNOWN) {
        observed->state = NAME_ONLINE; // presumed, so that a will leads to a leave
        observed->reason = NAME_EXPIRED;
        observed->for_s = message->for_s;
    }
    if (absorbs_replay(s, entry, message)) {
        return false;
    }
    if (message->state != NAME_OFFLINE) {
        on_report(s, entry, message);
        return true;
    }
    station_sessions_end(s, entry, message);
    if (!accepts_will(s, entry, message)) {
        // A row may yet show that the name was online, and the will is then its reported state.
        entry->station.retained = message->is_device_will ? NAME_OFFLINE : NAME_UNKNOWN;
        return false;
    }
    on_will(s, observed, message);
    register_touch(&s->names, entry);
    return true;
}

// --- Retained messages (rule R5) -----------------------------------------------------------------

static void start_timeout(struct station_register *s, struct register_entry *entry,
                          const struct station_message *message)
{
    struct observation *observed = &entry->observed;
    observed->for_s = message->for_s;
    observed->source = message->source;
    if (name_is_joined(observed->state) && !has_will(observed)) {
        take_wait(observed, message);
        observed->deadline_ns = REGISTER_NEVER;
        grant_grace(s, entry, 0);
    }
}

// Whether a retained state is all that can be known of the name, and differs from its last reported
// state.
static bool is_new_reported_state(const struct register_entry *entry,
                                  enum name_state reported_state)
{
    const struct observation *observed = &entry->observed;
    if (reported_state == NAME_UNKNOWN || observed->for_s != 0) {
        return false;
    }
    const bool is_removed = entry->row.state == NAME_FORGOTTEN && !entry->station.is_relisted;
    if (is_removed || observed->state == NAME_FORGOTTEN) {
        return false;
    }
    if (observed->state == NAME_OFFLINE) {
        return has_will(observed) && name_is_joined(reported_state);
    }
    return reported_state !=
           (observed->reported_state != NAME_UNKNOWN ? observed->reported_state : observed->state);
}

static void apply_retained_state(struct station_register *s, struct register_entry *entry)
{
    struct observation *observed = &entry->observed;
    const enum name_state reported_state = entry->station.retained;
    // A will that this agent has also received before an interruption must not delay the leave.
    const bool is_will_pending = name_is_joined(observed->state) && has_will(observed);
    if (is_will_pending && reported_state == NAME_OFFLINE && observed->for_s == 0) {
        observed->deadline_ns = MIN(observed->deadline_ns, old_will_ns(s));
    }
    if (!is_new_reported_state(entry, reported_state)) {
        return;
    }
    observed->reported_state = reported_state;
    observed->missed_timeouts = 0;
    observed->began_ns = 0;
    if (reported_state == NAME_OFFLINE) {
        observed->reason = NAME_LOST;
        observed->deadline_ns = old_will_ns(s);
    } else {
        observed->state = reported_state;
        observed->reason = NAME_EXPIRED;
        observed->deadline_ns = REGISTER_NEVER;
    }
    register_touch(&s->names, entry);
}

void station_register_presume_will(struct station_register *s, struct register_entry *entry)
{
    struct observation *observed = &entry->observed;
    if (!name_is_joined(observed->state) || has_will(observed)) {
        return;
    }

    observed->reported_state = NAME_OFFLINE;
    observed->reason = NAME_LOST;
    observed->began_ns = 0;
    observed->deadline_ns = grace_ns(s, observed);
    register_touch(&s->names, entry);
    station_register_note(s, entry);
}

// Applies a retained message to a name of which nothing else is known.
static void introduce(struct register_entry *entry, const struct station_message *message)
{
    struct observation *observed = &entry->observed;
    if (message->state == NAME_OFFLINE) {
        end_observation(observed);
        observed->reason = message->reason;
    } else if (!message->is_telemetry && observed->state != NAME_OFFLINE) {
        observed->state = observed->reported_state = message->state;
    }
}

static bool take_old(struct station_register *s, struct register_entry *entry,
                     const struct station_message *message)
{
    struct observation *observed = &entry->observed;
    // Rule R4: old evidence never overrides fresh evidence.
    if (observed->is_present || message->state == NAME_FORGOTTEN) {
        return false;
    }
    if (observed->state == NAME_UNKNOWN) {
        observed->state = NAME_ONLINE;
        observed->reason = NAME_EXPIRED;
        observed->source = message->source;
    }
    // A retained message may start a timeout. It ends a timeout only if no watch of the name has
    // one any longer.
    if (observed->for_s == 0 && message->for_s != 0) {
        start_timeout(s, entry, message);
    } else if (!message->keeps_timeout && message->for_s == 0 && !has_will(observed)) {
        observed->for_s = 0;
        observed->deadline_ns = REGISTER_NEVER;
    }
    if (!message->is_telemetry) {
        entry->station.retained = message->state;
    }
    if (entry->row.state == NAME_UNKNOWN && observed->seen_ms == 0) {
        introduce(entry, message);
    }
    apply_retained_state(s, entry);
    return entry->row.state != NAME_FORGOTTEN;
}

static bool may_introduce(const struct station_message *message)
{
    if (message->state == NAME_OFFLINE) {
        return message->is_device_will;
    }
    // Neither a join nor a leave could follow from retained telemetry without a timeout.
    if (message->is_old && message->is_telemetry && message->for_s == 0) {
        return false;
    }
    return message->state != NAME_FORGOTTEN;
}

// Gives a forgotten name a pending will, which a return can cancel like any other.
static void relist(const struct station_register *s, struct register_entry *entry,
                   const struct station_message *will)
{
    entry->station.is_relisted = true;
    entry->observed = (struct observation){.deadline_ns = old_will_ns(s),
                                           .state = NAME_ONLINE,
                                           .reason = NAME_LOST,
                                           .reported_state = NAME_OFFLINE,
                                           .source = will->source};
}

struct register_entry *station_register_receive(struct station_register *s, const char *name,
                                                const struct station_message *message)
{
    bool may_add = may_introduce(message);
    struct register_entry *entry =
        may_add ? register_add(&s->names, name) : register_find(&s->names, name);
    if (entry == NULL) {
        if (may_add) {
            s->full_ns = s->now.ns + silence_ns(MIN(message->for_s, STATION_FOR_DEFAULT_S));
        }
        return NULL;
    }
    if (message->relists && !entry->station.is_relisted) {
        relist(s, entry, message);
    }
    bool is_taken = message->is_old ? take_old(s, entry, message) : take_fresh(s, entry, message);
    station_register_note(s, entry);
    return is_taken ? entry : NULL;
}

// --- Rows ----------------------------------------------------------------------------------------

// Whether the last report has run out, or nearly: agents receive it at slightly different times.
static bool has_run_out(const struct station_register *s, const struct observation *observed)
{
    const int64_t slack_ns = observed->for_s * NS_PER_S / REGISTER_SLACK_PARTS;
    return s->now.ns + slack_ns >= observed->deadline_ns - station_leave_after_ns(s, observed);
}

// Rule R4: whether this agent's own evidence stands against the row that the entry has received.
static bool outweighs_row(const struct station_register *s, const struct register_entry *entry,
                          bool is_old)
{
    const struct observation *observed = &entry->observed;
    const bool is_alive = observed->is_present && name_is_joined(observed->state);
    // The user has removed a name that nothing else could end.
    if (entry->row.state == NAME_FORGOTTEN && entry->row.is_event_pending && observed->for_s == 0) {
        return false;
    }
    // The row's leave counts, unless a report contradicts it. A report that has run out does not
    // contradict a new leave, since it is the cause of that leave.
    if (!name_is_joined(entry->row.state)) {
        return station_is_reporting(entry) && (is_old || !has_run_out(s, observed));
    }
    if (is_old) {
        return observed->is_present;
    }
    // A device without a timeout does not repeat a will that has crossed its join.
    bool has_fresh_will = observed->is_present && observed->reason == NAME_LOST;
    return is_alive || (observed->for_s == 0 && has_fresh_will);
}

// Continues the other agent's shared timeout, or starts a grace period. Neither shortens this
// agent's own timeout.
static void presume(struct station_register *s, struct register_entry *entry,
                    const struct shared_timeout *timeout)
{
    struct observation *observed = &entry->observed;
    const struct observation own = *observed;
    const struct register_row *row = &entry->row;
    if (name_is_joined(timeout->observed.state)) {
        *observed = shared_timeout_resume(timeout, s->now.ns);
        // The timeout of an agent that was suspended includes the time of its suspension.
        if (observed->deadline_ns != REGISTER_NEVER) {
            observed->deadline_ns = MIN(observed->deadline_ns, grace_ns(s, observed));
        }
    } else {
        *observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                         .for_s = row->for_s,
                                         .slept_s = own.slept_s,
                                         .state = row->state,
                                         .reason = NAME_EXPIRED,
                                         .source = own.source};
        observation_take_leave_after(observed, row);
        // The row of a name that is online has the time of its join, and not of its last report.
        if (row->state == NAME_ASLEEP) {
            observed->seen_ms = row->seen_ms;
            observed->slept_s = row->for_s;
        }
        grant_grace(s, entry, 0);
    }
    if (own.deadline_ns != REGISTER_NEVER) {
        observed->deadline_ns = MAX(observed->deadline_ns, own.deadline_ns);
    }
}

void station_register_follow(struct station_register *s, struct register_entry *entry,
                             const struct shared_timeout *timeout, bool is_old)
{
    struct observation *observed = &entry->observed;
    entry->ended_ns = s->now.ns - timeout->age_ms * NS_PER_MS;
    if (outweighs_row(s, entry, is_old)) {
        return;
    }
    if (name_is_joined(entry->row.state)) {
        presume(s, entry, timeout);
    } else {
        end_observation(observed);
        observed->reason = entry->row.reason;
        observed->seen_ms = entry->row.seen_ms;
        observed->for_s = entry->row.for_s;
        observation_take_leave_after(observed, &entry->row);
        observed->began_ns = 0;
    }
    // Retained messages arrive before the rows with which they must be compared.
    if (is_old || name_is_joined(entry->row.state)) {
        apply_retained_state(s, entry);
    }
    station_register_note(s, entry);
}

// --- Silence -------------------------------------------------------------------------------------

static void expire(const struct station_register *s, struct observation *observed)
{
    if (has_will(observed) || s->hears == NULL || s->hears(s->names.context, observed->source)) {
        end_observation(observed);
        return;
    }
    // Rule R15: silence does not count without the subscription, whose return gives a grace period.
    observed->missed_timeouts = REGISTER_MISSED_TIMEOUTS_MAX - 1;
    observed->began_ns = 0;
    observed->deadline_ns = grace_ns(s, observed);
}

static void expire_slice(struct station_register *s, uint32_t slice)
{
    int64_t earliest_ns = REGISTER_NEVER;
    for (uint32_t at = slice; at < s->names.used; at += STATION_SLICES) {
        struct register_entry *entry = &s->names.entries[at];
        if (entry->key == 0) {
            continue;
        }
        if (entry->observed.deadline_ns <= s->names.heard_ns) {
            expire(s, &entry->observed);
            station_register_note(s, entry);
        }
        earliest_ns = MIN(earliest_ns, entry->observed.deadline_ns);
    }
    s->slices_ns[slice] = earliest_ns;
}

// A name that the publisher's full register has refused never gets a row, and must not fill this
// agent's table.
static void drop_unpublished(struct station_register *s)
{
    if (s->names.is_writer || s->names.used < s->names.capacity) {
        return;
    }
    if (s->names.counts[NAME_UNKNOWN] == 0 || s->now.ns < s->swept_ns + NS_PER_S) {
        return;
    }
    s->swept_ns = s->now.ns;
    FOR_ENTRIES (entry, &s->names) {
        if (entry->row.state == NAME_UNKNOWN && entry->observed.state == NAME_OFFLINE) {
            register_remove(&s->names, entry);
        }
    }
}

void station_register_expire(struct station_register *s)
{
    if (s->names.heard_ns < s->earliest_ns) {
        return;
    }
    s->earliest_ns = REGISTER_NEVER;
    for (uint32_t slice = 0; slice < MIN(s->names.used, STATION_SLICES); slice++) {
        if (s->slices_ns[slice] <= s->names.heard_ns) {
            expire_slice(s, slice);
        }
        s->earliest_ns = MIN(s->earliest_ns, s->slices_ns[slice]);
    }
    drop_unpublished(s);
}

static void interrupt(struct station_register *s, struct register_entry *entry, int64_t outage_ns)
{
    struct observation *observed = &entry->observed;
    // A leave that is not on the event topic yet is cancelled, since the station may have returned.
    if (observed->state == NAME_OFFLINE && name_is_joined(entry->row.state)) {
        observed->state = entry->row.state;
        observed->deadline_ns = s->now.ns - outage_ns;
    }
    if (name_is_joined(observed->state)) {
        grant_grace(s, entry, outage_ns);
    }
    observed->is_present = false;
    entry->station.retained = NAME_UNKNOWN;
    station_register_note(s, entry);
}

// Rule R1: a will outlasts a stall. Its timer stands still, because the stall may have been the
// broker's, and then the station could not return.
static void delay_will(const struct station_register *s, struct observation *observed,
                       int64_t stall_ns)
{
    if (observed->deadline_ns == REGISTER_NEVER) {
        return;
    }
    const int64_t resumed_ns =
        MIN(observed->deadline_ns + stall_ns, s->now.ns + station_leave_after_ns(s, observed));
    observed->deadline_ns = MAX(observed->deadline_ns, resumed_ns);
    // Rule R17: the beginning of the absence is unknown, since this agent could not hear after the
    // will.
    if (observed->reason == NAME_LOST) {
        observed->began_ns = 0;
    }
}

void station_register_grant_grace(struct station_register *s, int64_t outage_ns, bool doubts_wills)
{
    if (doubts_wills) {
        s->resumed_ns = s->now.ns;
    }
    FOR_ENTRIES (entry, &s->names) {
        if (doubts_wills || !has_will(&entry->observed)) {
            interrupt(s, entry, outage_ns);
        } else {
            delay_will(s, &entry->observed, outage_ns);
        }
    }
}

void station_register_resume(struct station_register *s, uint16_t source, int64_t outage_ns)
{
    s->resumed_ns = s->now.ns;
    FOR_ENTRIES (entry, &s->names) {
        bool may_be_affected = entry->observed.source == source || entry->observed.source == 0;
        if (may_be_affected && !entry->observed.is_present) {
            interrupt(s, entry, outage_ns);
        }
    }
}
