// SPDX-License-Identifier: MIT
// Rules R18 and R19, for struct absence in register.h. `absences[0]` is a row's last absence, which
// is open while it lasts. The author of a row is the agent that has made its leave or join.
#include "row_absences.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

// --- Beginning and ending an absence -------------------------------------------------------------

static void push(struct register_row *row, enum name_reason reason, int64_t left_ms)
{
    row->absences[1] = row->absences[0];
    row->absences[1].is_open = false;
    row->absences[0] =
        (struct absence){.left_ms = MAX(left_ms, 1), .reason = reason, .is_open = true};
}

void absence_begin(struct register_entry *entry, enum name_reason reason, struct register_time at)
{
    if (!entry->row.absences[0].is_open) {
        push(&entry->row, reason, at.ms);
        entry->absence_learned = at;
        entry->has_made_leave = true;
    }
}

// Rule R18: returns the time from the leave to `at`, or 0 if it is unknown.
static int64_t measure_ms(const struct register_entry *entry, struct register_time at)
{
    const int64_t monotonic_ms = (at.ns - entry->absence_learned.ns) / NS_PER_MS;
    if (entry->has_made_leave) {
        return MAX(monotonic_ms, 1);
    }
    // The wall clock has stepped since this process learned of the leave.
    if (time_distance(at.ms - entry->absence_learned.ms, monotonic_ms) > REGISTER_STEP_MS) {
        return 0;
    }
    // Agents have run for longer than the wall clock says.
    const int64_t wall_ms = at.ms - entry->row.absences[0].left_ms;
    if (wall_ms + REGISTER_STEP_MS < (at.ns - entry->ended_ns) / NS_PER_MS) {
        return 0;
    }
    return MAX(wall_ms, 1);
}

void absence_end(struct register_entry *entry, struct register_time at)
{
    struct absence *absence = &entry->row.absences[0];
    if (absence->is_open && entry->row.state != NAME_FORGOTTEN) {
        absence->joined_ms = MAX(at.ms, 1);
        absence->missing_ms = measure_ms(entry, at);
    }
    absence->is_open = false;
}

// --- Merging (rule R19) --------------------------------------------------------------------------

// Whether `copy` has facts that `than` lacks. Both describe the same absence.
static bool knows_more(const struct absence *copy, const struct absence *than)
{
    if (than->is_open) {
        return copy->is_open && than->lead_ms == 0;
    }
    return than->joined_ms == 0 && copy->joined_ms != 0;
}

bool absences_end_alike(const struct register_row *old, const struct register_row *row)
{
    const struct absence *a = old->absences, *b = row->absences;
    if (a[0].left_ms == b[0].left_ms) {
        return true;
    }
    if (!a[0].is_open || !b[0].is_open || a[1].left_ms != b[1].left_ms) {
        return false;
    }
    // Two leaves begin one absence if the author of `row` has not heard the name since the other
    // leave.
    return row->seen_ms <= a[0].left_ms;
}

static bool lacks_last_absence(const struct register_row *row, const struct register_row *loser)
{
    const struct absence *own = row->absences, *other = loser->absences;
    if (other[0].left_ms == 0 || own[0].left_ms == other[0].left_ms) {
        return false;
    }
    if (own[0].left_ms == 0 || own[0].left_ms == other[1].left_ms) {
        return true;
    }
    // Of two versions of one absence, the one with the earlier leave counts.
    return other[0].left_ms < own[0].left_ms && absences_end_alike(loser, row);
}

// Ends the open absence of a row whose join was made by an agent that did not know the absence.
static void follow_join(struct register_row *row, bool is_next)
{
    struct absence *absence = &row->absences[0];
    // A station's sleeping and waking change `since_ms`.
    const int64_t joined_ms =
        row->event_ms != 0 ? MIN(row->event_ms, row->since_ms) : row->since_ms;
    const int64_t missing_ms = joined_ms - absence->left_ms;
    const bool is_explained = row->absent_s != 0 && missing_ms <= (row->absent_s + 1LL) * MS_PER_S;
    absence->is_open = false;
    if (missing_ms >= 0 && (is_next || is_explained)) {
        absence->joined_ms = joined_ms;
        absence->missing_ms = MAX(missing_ms, 1);
        absence->absent_s = row->absent_s;
        absence->cause = row->cause;
    }
}

void absences_merge(struct register_row *row, const struct register_row *loser, bool is_next)
{
    struct absence *last = &row->absences[0];
    const bool is_adopted = lacks_last_absence(row, loser);
    if (is_adopted) {
        memcpy(row->absences, loser->absences, sizeof row->absences);
    }
    if (last->left_ms == loser->absences[0].left_ms && row->absences[1].left_ms == 0) {
        row->absences[1] = loser->absences[1];
    }
    for (int i = 0; i < ROW_ABSENCES * ROW_ABSENCES; i++) {
        struct absence *own = &row->absences[i / ROW_ABSENCES];
        const struct absence *copy = &loser->absences[i % ROW_ABSENCES];
        if (own->left_ms != copy->left_ms) {
            continue;
        }
        // A copy lacks the mark if it has passed through a release that does not know it.
        const bool began_earlier = own->began_earlier || copy->began_earlier;
        if (knows_more(copy, own)) {
            *own = *copy;
        }
        own->began_earlier = began_earlier;
    }
    if (name_is_joined(row->state) && last->is_open) {
        follow_join(row, is_next);
    }
    if (row->state != NAME_OFFLINE || last->left_ms == row->since_ms) {
        return;
    }
    // A name that was heard after the absence from `loser` has begun another one.
    const bool is_later = is_adopted && row->seen_ms > last->left_ms;
    if (!last->is_open || is_later) {
        push(row, row->reason, row->since_ms);
    }
}

uint32_t absence_hash(const struct absence *absence)
{
    const int64_t facts[] = {absence->left_ms,      absence->joined_ms, absence->missing_ms,
                             absence->absent_s,     absence->reason,    absence->is_open,
                             absence->began_earlier};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        hash = splitmix_mix(hash + (uint64_t)facts[i] + 1);
    }
    return absence->left_ms != 0 ? (uint32_t)hash | 1 : 0;
}

bool absences_differ(const struct register_row *a, const struct register_row *b)
{
    for (int i = 0; i < ROW_ABSENCES; i++) {
        if (absence_hash(&a->absences[i]) != absence_hash(&b->absences[i])) {
            return true;
        }
    }
    return a->absences[0].lead_ms != b->absences[0].lead_ms;
}
