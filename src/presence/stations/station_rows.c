// SPDX-License-Identifier: MIT
// How the rows of stations change: by this agent's observations, by the rows of other agents, and
// by the state topics.
//
// This file uses the terms of doc/protocol/presence.md, and its rules R4, R6, R8 and R16.
// register.h explains the fields of a row and of `entry->station`, and the kinds of pending work
// (PENDING_*). station_publisher.h explains those of `p`, and station_parts.h the functions that
// other files call.
//
// A row is live if the publisher has sent it as a change, and old if it is for catching up or comes
// from another agent. To verify a row is to wait until the station's own report, or its silence,
// shows whether the row is still true. A hold keeps the row's state topic from being repeated.
#include "station_parts.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "station_observation.h"

#include <sys/param.h>

enum { RECENT_LEAVE_S = 60 };

// Returns the serial that the row had at its last event. Sleeping and waking have raised the serial
// since a join, whose own serial was its time, unless a clock was wrong.
static int64_t event_serial(const struct register_row *row)
{
    if (row->is_event_pending || !name_is_joined(row->state)) {
        return row->serial;
    }
    return MAX(row->since_ms, row->seen_ms) > row->event_ms ? row->event_ms : row->serial;
}

uint64_t station_event_id(const struct register_entry *entry)
{
    uint64_t id = splitmix_mix(entry->key ^ splitmix_mix((uint64_t)event_serial(&entry->row)));
    return splitmix_mix(id ^
                        ((uint64_t)entry->row.event_nonce << 1 | name_is_joined(entry->row.state)));
}

static bool is_event(enum name_state old, enum name_state state)
{
    if (old == NAME_UNKNOWN) {
        return state != NAME_FORGOTTEN;
    }
    return name_is_joined(old) != name_is_joined(state);
}

// Rule R5: whether the row lists a forgotten name again as offline, which is a leave.
static bool is_relisting(const struct register_row *old, const struct register_row *row)
{
    return old->state == NAME_FORGOTTEN && row->state == NAME_OFFLINE && row->is_event_pending;
}

// Rule R4: the first row of a name may have a leave that a fresh report has already ended.
static bool is_outdated_leave(const struct register_entry *entry, const struct register_row *row)
{
    if (entry->row.state != NAME_UNKNOWN || name_is_joined(row->state) || row->is_event_pending) {
        return false;
    }
    return station_is_reporting(entry);
}

// Rule R16: an event leaves nothing to verify.
static void end_verification(struct name_register *names, struct register_entry *entry)
{
    entry->station.is_unverified = entry->station.may_lack_join = false;
    state_topics_hold(names, entry, false);
}

// Every agent emits a station's event to its own hooks, whichever agent has published it. An agent
// that has started without stored rows (`p->is_new`) marks a name's first event as `initial`, since
// it only learns the fleet. The exception is news: an event that is still being published, of a
// station that was heard live.
static void set_row(struct station_publisher *p, struct register_entry *entry,
                    const struct register_row *row)
{
    struct name_register *names = &p->stations->names;
    const bool has_event = is_event(entry->row.state, row->state) || is_relisting(&entry->row, row);
    if (row->state != NAME_FORGOTTEN) {
        entry->station.is_relisted = false;
    }
    if (has_event && !is_outdated_leave(entry, row)) {
        bool is_news = row->is_event_pending && row->seen_ms != 0;
        bool is_initial = p->is_new && entry->row.state == NAME_UNKNOWN && !is_news;
        // A name that is removed leaves first.
        struct register_row emitted = *row;
        emitted.state = row->state == NAME_FORGOTTEN ? NAME_OFFLINE : row->state;
        register_set_row(names, entry, &emitted, p->stations->now);
        p->ops->emit(names->context, entry, is_initial);
        end_verification(names, entry);
    }
    register_set_row(names, entry, row, p->stations->now);
    station_register_note(p->stations, entry);
}

// --- This agent's changes ------------------------------------------------------------------------

static void change_row(struct station_publisher *p, struct register_entry *entry,
                       const struct register_row *row)
{
    set_row(p, entry, row);
    register_mark_pending(&p->stations->names, entry, PENDING_ROW);
    register_mark_pending(&p->stations->names, entry, PENDING_STATE);
}

// A serial follows the wall clock where it can, so that a change wins over earlier ones of which
// its agent knows nothing.
static int64_t serial_after(const struct station_publisher *p, int64_t serial)
{
    return MIN(MAX(serial + 1, p->stations->now.ms), REGISTER_SERIAL_MAX);
}

static void begin_event(struct station_publisher *p, struct register_row *row)
{
    row->is_event_pending = true;
    row->event_ms = MAX(p->stations->now.ms, MIN(row->event_ms + 1, REGISTER_TIME_MAX_MS));
    // Rule R8: a restored file and a wrong clock can bring a serial back, but not a random number.
    p->seed += SPLITMIX_GAMMA;
    row->event_nonce = (uint32_t)splitmix_mix(p->seed);
}

// Returns whether the observation ends an absence.
static bool update_absence(const struct station_publisher *p, struct register_entry *entry)
{
    const bool was_open = entry->row.absences[0].is_open;
    if (name_is_joined(entry->observed.state)) {
        station_absence_end(entry, p->stations->now);
        entry->observed.returned_ns = 0;
        return was_open;
    }
    // Rule R9: a name that is removed while it is online gets a leave, but has not failed.
    if (entry->observed.state == NAME_FORGOTTEN) {
        return false;
    }
    if (entry->station.is_relisted) {
        entry->row.absences[0].is_open = false; // the device has outlived its removal
        station_absence_begin(entry, p->stations->now);
    } else if (entry->row.state != NAME_FORGOTTEN &&
               is_event(entry->row.state, entry->observed.state)) {
        station_absence_begin(entry, p->stations->now);
    }
    return false;
}

// Changes the row to say what this agent observes, and begins an event if that is a join or a
// leave, or the row was in doubt. A join has the reason `new` if the name was unknown or forgotten,
// and the cause of the absence that it ends.
static void adopt_observation(struct station_publisher *p, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const bool is_return = update_absence(p, entry);
    const struct register_row old = entry->row;
    struct register_row row = old;
    bool is_new = old.state == NAME_UNKNOWN || old.state == NAME_FORGOTTEN;
    row.serial =
        serial_after(p, old.state != NAME_UNKNOWN ? old.serial : p->stations->names.first_serial);
    row.is_doubted = false;
    if (name_is_joined(old.state) || name_is_joined(observed->state)) {
        bool is_unheard = observed->state == NAME_OFFLINE && !entry->station.was_heard;
        row.expired_serial = is_unheard ? old.serial : 0;
    }
    row.seen_ms = observed->seen_ms;
    row.for_s = observed->for_s;
    row.has_leave_after = observed->has_leave_after;
    row.leave_after_ms = observed->leave_after_ms;
    const bool is_relisted = entry->station.is_relisted;
    if (old.state != NAME_FORGOTTEN || name_is_joined(observed->state) || is_relisted) {
        row.state = observed->state;
    }
    if (row.state != old.state) {
        row.since_ms = p->stations->now.ms;
    }
    if (old.is_doubted || is_event(old.state, row.state) || is_relisted) {
        begin_event(p, &row);
        row.reason = observed->reason;
        row.absent_s = is_return ? row.absences[0].absent_s : 0;
        row.cause = is_return ? row.absences[0].cause : ABSENCE_UNKNOWN;
        if (name_is_joined(row.state)) {
            row.reason = is_new ? NAME_NEW : NAME_RETURNED;
        }
        entry->station.has_published_event = true;
    }
    entry->state_written_ns = now_of(p);
    entry->station.has_new_tags = false;
    change_row(p, entry, &row);
}

void station_rows_review(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    int64_t next_ns = REGISTER_NEVER;
    int count = 0;
    for (uint32_t left = names->pending[PENDING_REVIEW]; left > 0; left--) {
        struct register_entry *entry = register_next_pending(names, PENDING_REVIEW);
        const int64_t at_ns = station_change_ns(names, entry);
        if (at_ns <= now_of(p)) {
            register_clear_pending(names, entry, PENDING_REVIEW);
            adopt_observation(p, entry);
            if (++count == STATION_BATCH_MAX) {
                return;
            }
        } else if (at_ns == REGISTER_NEVER) {
            register_clear_pending(names, entry, PENDING_REVIEW);
        } else {
            next_ns = MIN(next_ns, at_ns);
        }
    }
    p->stations->review_ns = next_ns;
}

void station_rows_repeat(struct station_publisher *p, struct register_entry *entry)
{
    end_verification(&p->stations->names, entry);
    entry->row.is_doubted = true;
    adopt_observation(p, entry);
}

void station_rows_acknowledge(struct station_publisher *p, struct register_entry *entry)
{
    struct register_row row = entry->row;
    row.is_event_pending = false;
    change_row(p, entry, &row);
}

bool station_may_be_forgotten(const struct register_entry *entry)
{
    if (name_is_joined(entry->row.state)) {
        return entry->observed.for_s == 0;
    }
    return entry->row.state == NAME_OFFLINE;
}

void station_publisher_forget(struct station_publisher *p, struct register_entry *entry)
{
    const struct station_message removal = {.state = NAME_FORGOTTEN};
    station_register_receive(p->stations, entry->name, &removal);
    adopt_observation(p, entry);
}

// --- Rows of other agents ------------------------------------------------------------------------

// Whether two agents have published the name without knowing of each other. In one sequence of
// changes, the time of the last event grows with the serial.
static bool have_diverged(const struct register_row *lower, const struct register_row *higher)
{
    if (lower->serial == higher->serial) {
        return lower->state != higher->state;
    }
    if (lower->event_ms != higher->event_ms) {
        return lower->event_ms > higher->event_ms;
    }
    return name_is_joined(lower->state) != name_is_joined(higher->state);
}

// Whether an agent that has missed a removal has let the name expire once more.
static bool has_missed_removal(const struct register_row *lower, const struct register_row *higher)
{
    if (lower->state != NAME_FORGOTTEN || higher->state != NAME_OFFLINE) {
        return false;
    }
    // A name that has reported after its removal is missing again.
    if (higher->seen_ms > lower->since_ms) {
        return false;
    }
    return higher->expired_serial != 0 && higher->expired_serial < lower->serial;
}

// Rule R4: the higher serial wins, and then the later event. A row in doubt makes the publisher
// repeat the name's present state.
static struct register_row merged(const struct register_row *own, const struct register_row *other,
                                  bool is_old)
{
    bool is_later = other->serial == own->serial && other->event_ms > own->event_ms;
    const struct register_row *higher = other->serial > own->serial || is_later ? other : own;
    const struct register_row *lower = higher == own ? other : own;
    struct register_row row = *higher;
    absences_merge(&row, lower, higher == other && !is_old);
    if (lower->state == NAME_UNKNOWN) {
        return row;
    }
    row.event_ms = MAX(own->event_ms, other->event_ms);
    row.is_doubted |= have_diverged(lower, higher);
    if (own->serial == other->serial) {
        row.is_doubted |= lower->is_doubted;
        // One agent's acknowledgement of an event is enough.
        if (lower->event_ms == higher->event_ms && !lower->is_event_pending) {
            row.is_event_pending = false;
        }
    }
    if (has_missed_removal(lower, higher)) {
        row.state = NAME_FORGOTTEN;
        row.serial = MIN(row.serial + 1, REGISTER_SERIAL_MAX);
    }
    return row;
}

// Rule R4: an old row does not undo an event that this publisher has published itself, whatever
// clock has dated the row.
static bool contradicts_own_event(const struct station_publisher *p,
                                  const struct register_entry *entry,
                                  const struct register_row *row)
{
    if (!p->publishes || !entry->station.has_published_event) {
        return false;
    }
    // Any agent may remove a name.
    if (row->state == NAME_FORGOTTEN && row->is_event_pending) {
        return false;
    }
    return name_is_joined(row->state) != name_is_joined(entry->row.state);
}

// Rule R4: an agent that was alone may have published the event of a stored row after that of the
// newer `row`. The rows do not show this, because a stored event keeps its time.
static bool has_published_after(const struct register_entry *entry, const struct register_row *row)
{
    if (row->event_ms >= entry->station.resumed_ms) {
        return false;
    }
    return name_is_joined(row->state) != name_is_joined(entry->row.state);
}

// The publisher repeats the present state, with a serial above that of `row`.
static void overrule(struct station_publisher *p, struct register_entry *entry,
                     const struct register_row *row)
{
    struct register_row own = entry->row;
    own.serial = serial_after(p, row->serial);
    own.event_ms = row->event_ms;
    begin_event(p, &own);
    change_row(p, entry, &own);
}

struct register_entry *station_publisher_admit(struct station_publisher *p, const char *name,
                                               const struct register_row *row)
{
    struct name_register *names = &p->stations->names;
    if (row->state == NAME_UNKNOWN) {
        return NULL;
    }
    // The tombstone of a forgotten name is not worth the room of another name.
    if (row->state == NAME_FORGOTTEN && register_is_full(names)) {
        return register_find(names, name);
    }
    return register_add(names, name);
}

void station_publisher_merge(struct station_publisher *p, struct register_entry *entry,
                             const struct station_header *header, const struct register_row *other,
                             const struct shared_timeout *timeout)
{
    struct name_register *names = &p->stations->names;
    const bool is_old = header->is_old || !header->publishes;
    const struct register_row old = entry->row;
    struct register_row row = merged(&old, other, is_old);
    if (has_published_after(entry, &row)) {
        row.is_doubted = true;
        entry->station.resumed_ms = 0;
        register_mark_pending(names, entry, PENDING_SHARE);
    }
    if (is_old && contradicts_own_event(p, entry, &row)) {
        overrule(p, entry, &row);
    } else if (row.serial != old.serial || row.state != old.state) {
        set_row(p, entry, &row);
        entry->station.has_new_tags &= is_old; // a live row has the new tags
        station_register_follow(p->stations, entry, timeout, is_old);
        register_mark_pending(names, entry, p->publishes ? PENDING_STATE : PENDING_STATE_REPEAT);
    } else if (row.is_doubted != old.is_doubted || row.event_ms != old.event_ms ||
               row.is_event_pending != old.is_event_pending) {
        set_row(p, entry, &row);
        register_mark_pending(names, entry, PENDING_STATE_REPEAT);
    } else if (absences_differ(&row, &old)) {
        set_row(p, entry, &row);
    }
    // The sender is behind, and may have written the state topic while it was alone.
    if (entry->row.serial > other->serial && entry->row.state != other->state) {
        register_mark_pending(names, entry, PENDING_STATE_REPEAT);
        register_mark_pending(names, entry, PENDING_SHARE);
    }
}

// --- State topics --------------------------------------------------------------------------------

// Completes a state topic that has no serial. Returns false unless it is a later change of a known
// station.
static bool complete_state(const struct register_entry *entry, struct register_row *state)
{
    if (entry == NULL || entry->row.state == NAME_UNKNOWN) {
        return false;
    }
    state->serial = MIN(entry->row.serial + 1, REGISTER_SERIAL_MAX);
    state->for_s = MAX(state->for_s, entry->row.for_s);
    return state->since_ms > entry->row.since_ms;
}

// Rule R6: the state topic of a recent leave was probably never written, as when the agent has
// stopped in a mass failure.
static bool has_just_left(const struct station_publisher *p, const struct register_entry *entry)
{
    return time_distance(p->stations->now.ms, entry->row.since_ms) < RECENT_LEAVE_S * MS_PER_S;
}

// Rule R6: an agent takes the later changes from the state topics, and writes the others again.
void station_publisher_read(struct station_publisher *p, const char *name,
                            const struct register_row *state)
{
    static const struct shared_timeout no_timeout;
    struct name_register *names = &p->stations->names;
    struct register_entry *entry = register_find(names, name);
    struct register_row row = *state;
    if (p->progress != STATIONS_READ_STATES) {
        return;
    }
    p->progress_ns = now_of(p);
    if (row.serial == 0 && !complete_state(entry, &row)) {
        return;
    }
    if (entry != NULL && row.serial <= entry->row.serial) {
        bool is_current = row.serial == entry->row.serial && row.state == entry->row.state;
        if (is_current) {
            register_clear_pending(names, entry, PENDING_STATE_REPEAT);
        } else {
            register_mark_pending(names, entry, PENDING_STATE_REPEAT);
        }
        // The station may have returned during the outage; station_recovery.c ends the hold. A
        // broker that refuses state topics, and so has slowed their pace, gets no hold, because
        // that fault must be reported soon.
        const bool lacks_leave = name_is_joined(row.state) && entry->row.state == NAME_OFFLINE;
        if (lacks_leave && !has_just_left(p, entry) && names->states.pace.slowness == 0) {
            state_topics_hold(names, entry, true);
        }
        return;
    }
    // A running publisher sends the row itself, with more than the state topic has.
    if (p->follows || (entry == NULL && register_is_full(names))) {
        return;
    }
    entry = register_add(names, name);
    row.event_ms = MAX(row.since_ms, MIN(entry->row.event_ms + 1, REGISTER_TIME_MAX_MS));
    absences_merge(&row, &entry->row, false);
    // Rule R3: a state topic lacks the station's `leave-after`.
    row.has_leave_after = entry->row.has_leave_after;
    row.leave_after_ms = entry->row.leave_after_ms;
    // Rule R16: a broker that has crashed may have older states than the hooks were given.
    if (p->is_new && entry->row.state == NAME_UNKNOWN) {
        register_set_row(names, entry, &row, p->stations->now);
        entry->station.is_unverified = true;
    }
    set_row(p, entry, &row);
    station_register_follow(p->stations, entry, &no_timeout, true);
    register_mark_pending(names, entry, PENDING_SHARE);
    if (state->serial != 0) {
        register_clear_pending(names, entry, PENDING_STATE_REPEAT);
    }
}
