// SPDX-License-Identifier: MIT
#include "station_register.h"

#include "util/time_units.h"

#include <sys/param.h>

// A station expires after 2.2 times its promise, so that one report may be lost.
static int64_t silence_ns(uint32_t for_s)
{
    return (for_s != 0 ? for_s : STATION_FOR_DEFAULT_S) * NS_PER_S * 22 / 10;
}

// The longest delay between a station's connection attempts is its keepalive, of which it promises
// 11/12. A sleeper's promise says nothing about its keepalive.
static int64_t retry_ns(const struct observation *observed)
{
    uint32_t for_s = observed->for_s != 0 ? observed->for_s : STATION_FOR_DEFAULT_S;
    if (observed->state == NAME_ASLEEP) {
        for_s = MIN(for_s, STATION_FOR_DEFAULT_S);
    }
    return for_s * NS_PER_S * 12 / 11;
}

static bool has_will(const struct observation *observed)
{
    return observed->reason != NAME_EXPIRED;
}

// Returns the deadline of a station that reports at `from_ns`.
static int64_t expiry_ns(const struct station_register *s, const struct observation *observed,
                         int64_t from_ns)
{
    if (observed->for_s == 0) {
        return has_will(observed) ? from_ns + s->leave_after_ns : REGISTER_NEVER;
    }
    if (observed->state == NAME_ASLEEP) {
        return from_ns + observed->for_s * NS_PER_S + s->leave_after_ns;
    }
    return from_ns + silence_ns(observed->for_s) + s->leave_after_ns;
}

static void note_observation(struct station_register *s, const struct register_entry *entry)
{
    s->earliest_ns = MIN(s->earliest_ns, entry->observed.deadline_ns);
    s->may_differ |= station_differs(entry);
}

bool station_differs(const struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_row *row = &entry->row;
    if (!name_is_joined(observed->state)) {
        return row->is_doubted || (row->state != NAME_OFFLINE && row->state != NAME_FORGOTTEN);
    }
    // A name that is merely presumed to be there has no news, unless an interruption has come
    // between its first report and its join.
    if (!observed->is_present) {
        return row->state == NAME_UNKNOWN && observed->seen_ms != 0;
    }
    if (row->is_doubted || observed->state != row->state) {
        return true;
    }
    // A sleeper that has reported again has a new time of return.
    if (observed->state == NAME_ASLEEP) {
        return observed->seen_ms != row->seen_ms;
    }
    // The stored promise times the name after a restart, so it must be about right.
    return observed->for_s > row->for_s || 2 * observed->for_s < row->for_s;
}

// --- Messages ------------------------------------------------------------------------------------

// A session that reports again after another has replaced it belongs to a second device. One old
// session is enough to find any number of them, if it is kept until it would have expired.
static void check_session(struct station_register *s, struct register_entry *entry,
                          const struct station_message *report)
{
    const struct observation *observed = &entry->observed;
    const int64_t span_ns = silence_ns(MAX(report->for_s, observed->for_s));
    if (!observed->is_present || report->session == 0 || report->session == observed->session) {
        return;
    }
    if (report->session == entry->station.old_session) {
        entry->station.duplicate_ns = s->now.ns + span_ns;
        s->duplicate_ns = MAX(s->duplicate_ns, entry->station.duplicate_ns);
        entry->station.old_session = 0;
    }
    if (entry->station.old_session == 0 || s->now.ns - entry->station.replaced_ns > span_ns) {
        entry->station.old_session = observed->session;
        entry->station.replaced_ns = s->now.ns;
    }
}

static void on_report(struct station_register *s, struct register_entry *entry,
                      const struct station_message *report)
{
    check_session(s, entry, report);
    entry->observed = (struct observation){.seen_ms = s->now.ms,
                                           .session = report->session,
                                           .for_s = report->for_s,
                                           .state = report->state,
                                           .reason = NAME_EXPIRED,
                                           .is_present = true};
    entry->observed.deadline_ns = expiry_ns(s, &entry->observed, s->now.ns);
}

static bool accepts_will(const struct station_register *s, const struct register_entry *entry,
                         const struct station_message *will)
{
    const struct observation *observed = &entry->observed;
    if (!name_is_joined(observed->state)) {
        return false;
    }
    // A sleeper may switch off without closing its connection.
    if (observed->state == NAME_ASLEEP && will->reason == NAME_LOST) {
        return false;
    }
    // The end of one device says nothing about another with the same name.
    if (s->now.ns < entry->station.duplicate_ns) {
        return false;
    }
    // Without both sessions, nothing shows that the will is an old one.
    if (!observed->is_present || observed->session == 0 || will->session == 0) {
        return true;
    }
    return will->session == observed->session;
}

static void on_will(const struct station_register *s, struct observation *observed,
                    enum name_reason reason)
{
    // The will may follow the station's own word, which is the better reason.
    if (!has_will(observed)) {
        observed->reason = reason;
    }
    if (reason != NAME_LOST) {
        observed->seen_ms = s->now.ms;
    }
    observed->graces = 0; // the station has been connected
    observed->deadline_ns = MIN(observed->deadline_ns, s->now.ns + s->leave_after_ns);
}

struct register_entry *station_register_receive(struct station_register *s, const char *name,
                                                const struct station_message *message)
{
    bool is_will = message->state == NAME_OFFLINE;
    bool may_add = !is_will || message->is_last_word;
    struct register_entry *entry =
        may_add ? register_add(&s->names, name) : register_find(&s->names, name);
    if (entry == NULL) {
        if (may_add) {
            s->full_ns = s->now.ns + silence_ns(MIN(message->for_s, STATION_FOR_DEFAULT_S));
        }
        return NULL;
    }
    if (entry->observed.state == NAME_UNKNOWN) {
        entry->observed.state = NAME_ONLINE; // presumed, so that a will takes its usual course
        entry->observed.reason = NAME_EXPIRED;
    }
    if (!is_will) {
        on_report(s, entry, message);
    } else if (accepts_will(s, entry, message)) {
        on_will(s, &entry->observed, message->reason);
    } else {
        return NULL;
    }
    note_observation(s, entry);
    return entry;
}

// --- Silence -------------------------------------------------------------------------------------

static void end_observation(struct observation *observed)
{
    observed->state = NAME_OFFLINE;
    observed->deadline_ns = REGISTER_NEVER;
}

void station_register_expire(struct station_register *s, int64_t heard_ns)
{
    if (heard_ns < s->earliest_ns) {
        return;
    }
    s->earliest_ns = REGISTER_NEVER;
    FOR_ENTRIES (entry, &s->names) {
        if (entry->observed.deadline_ns <= heard_ns) {
            end_observation(&entry->observed);
        }
        note_observation(s, entry);
        // A name that a full publisher has refused never gets a row, and must not fill this table.
        bool is_unpublished = entry->row.state == NAME_UNKNOWN && !s->names.is_writer;
        bool was_full = s->names.used == s->names.capacity;
        if (is_unpublished && was_full && entry->observed.state == NAME_OFFLINE) {
            register_remove(&s->names, entry);
        }
    }
}

static void excuse(struct station_register *s, struct register_entry *entry, int64_t outage_ns)
{
    struct observation *observed = &entry->observed;
    // A device without regular reports does not repeat itself, so its last word stands.
    if (observed->for_s != 0) {
        observed->is_present = false;
        observed->reason = observed->reason == NAME_LOST ? NAME_EXPIRED : observed->reason;
    }
    register_excuse(observed, expiry_ns(s, observed, s->now.ns + retry_ns(observed)), outage_ns);
    note_observation(s, entry);
}

static void presume(struct station_register *s, struct register_entry *entry)
{
    entry->observed = (struct observation){.seen_ms = entry->row.seen_ms,
                                           .session = entry->row.session,
                                           .for_s = entry->row.for_s,
                                           .state = entry->row.state,
                                           .reason = NAME_EXPIRED};
    excuse(s, entry, 0);
}

void station_register_excuse(struct station_register *s, int64_t outage_ns, bool doubts_wills)
{
    FOR_ENTRIES (entry, &s->names) {
        struct observation *observed = &entry->observed;
        if (has_will(observed) && !doubts_wills) {
            continue;
        }
        // Cancel a leave that is not on the topic yet, since the station may have returned.
        if (!name_is_joined(observed->state) && name_is_joined(entry->row.state)) {
            observed->state = entry->row.state;
            observed->deadline_ns = s->now.ns - outage_ns;
        }
        if (name_is_joined(observed->state)) {
            excuse(s, entry, outage_ns);
        }
    }
}

void station_register_follow(struct station_register *s, struct register_entry *entry)
{
    struct observation *observed = &entry->observed;
    bool is_heard = observed->is_present && name_is_joined(observed->state);
    bool has_last_word = observed->for_s == 0 && observed->reason == NAME_LOST;
    if (name_is_joined(entry->row.state)) {
        // A name that this agent has not heard gets a full timeout.
        if (!is_heard && !has_last_word) {
            presume(s, entry);
        }
    } else if (!is_heard || has_will(observed)) {
        // Accept a leave, unless this agent has a report that contradicts it.
        end_observation(observed);
        observed->reason = entry->row.reason;
        observed->seen_ms = entry->row.seen_ms;
    }
    note_observation(s, entry);
}
