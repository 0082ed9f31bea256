// SPDX-License-Identifier: MIT
#include "alert_names.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { CAPACITY_MIN = 16 };

// --- The table -----------------------------------------------------------------------------------

// Returns the slot of the name, or the empty one for it. `key` is that of register_key(), which
// the register's entries have at hand.
static uint32_t *slot_of(const struct alert_names *names, uint64_t key, const char *name)
{
    const uint32_t mask = 2 * names->capacity - 1;
    uint32_t at = (uint32_t)splitmix_mix((key | REGISTER_KEY_FLAGS) ^ names->seed) & mask;
    while (names->slots[at] != 0 && strcmp(names->records[names->slots[at] - 1].text, name) != 0) {
        at = (at + 1) & mask;
    }
    return &names->slots[at];
}

static void index_records(struct alert_names *names)
{
    memset(names->slots, 0, sizeof *names->slots * 2 * names->capacity);
    for (uint32_t i = 0; i < names->count; i++) {
        *slot_of(names, names->records[i].hash, names->records[i].text) = i + 1;
    }
}

// A failure leaves the capacity as it is.
static bool grow(struct alert_names *names)
{
    const uint32_t capacity = MAX(2 * names->capacity, (uint32_t)CAPACITY_MIN);
    for (struct alert_follower *at = names->followers; at != NULL; at = at->next) {
        enum alert_reported *reported =
            realloc(at->knowledge.reported, capacity * sizeof *reported);
        if (reported == NULL) {
            return false;
        }
        at->knowledge.reported = reported;
    }
    struct alert_name *records = reallocarray(names->records, capacity, sizeof *records);
    if (records == NULL) {
        return false;
    }
    names->records = records;
    uint32_t *slots = realloc(names->slots, sizeof *slots * 2 * capacity);
    if (slots == NULL) {
        return false;
    }
    names->slots = slots;
    names->capacity = capacity;
    index_records(names);
    return true;
}

static struct alert_name *find(const struct alert_names *names, uint64_t key, const char *name)
{
    const uint32_t number = names->count > 0 ? *slot_of(names, key, name) : 0;
    return number != 0 ? &names->records[number - 1] : NULL;
}

struct alert_name *alert_names_find(const struct alert_names *names, const struct name_view *view)
{
    return find(names, view->entry != NULL ? view->entry->key : register_key(view->name),
                view->name);
}

struct alert_name *alert_names_add(struct alert_names *names, const char *name)
{
    const uint64_t key = register_key(name);
    struct alert_name *record = find(names, key, name);
    if (record != NULL || (names->count == names->capacity && !grow(names))) {
        return record;
    }
    for (struct alert_follower *at = names->followers; at != NULL; at = at->next) {
        at->knowledge.reported[names->count] = ALERT_UNREPORTED;
    }
    record = &names->records[names->count];
    alert_name_init(record, name);
    *slot_of(names, key, name) = ++names->count;
    return record;
}

bool alert_names_is_reported(const struct alert_names *names, const struct alert_name *record)
{
    for (const struct alert_follower *at = names->followers; at != NULL; at = at->next) {
        if (at->knowledge.reported[record - names->records] != ALERT_UNREPORTED) {
            return true;
        }
    }
    return false;
}

static void delete_idle(struct alert_names *names, int64_t horizon_ns)
{
    const uint32_t before = names->count;
    for (uint32_t i = 0; i < names->count;) {
        const struct alert_name *record = &names->records[i];
        if (!alert_name_is_idle(record, horizon_ns) || alert_names_is_reported(names, record)) {
            i++;
            continue;
        }
        names->records[i] = names->records[--names->count];
        for (struct alert_follower *at = names->followers; at != NULL; at = at->next) {
            at->knowledge.reported[i] = at->knowledge.reported[names->count];
        }
    }
    if (names->count < before) {
        index_records(names);
    }
}

void alert_names_init(struct alert_names *names, uint64_t seed)
{
    *names = (struct alert_names){.seed = seed,
                                  .sites.seed = seed,
                                  .site_effects.deadline_ns = ALERT_NEVER,
                                  .muted_ns = ALERT_NEVER};
}

void alert_names_free(struct alert_names *names)
{
    free(names->records);
    free(names->slots);
}

bool alert_names_attach(struct alert_names *names, struct alert_follower *follower)
{
    follower->knowledge.reported =
        calloc(names->capacity + 1, sizeof *follower->knowledge.reported);
    follower->next = names->followers;
    names->followers = follower;
    return follower->knowledge.reported != NULL;
}

void alert_names_detach(struct alert_names *names, struct alert_follower *follower)
{
    struct alert_follower **at = &names->followers;
    while (*at != follower) {
        at = &(*at)->next;
    }
    *at = follower->next;
    free(follower->knowledge.reported);
}

// --- Reading the register ------------------------------------------------------------------------

static enum alert_status status_of_leave(const struct alert_survey *survey,
                                         const struct name_view *view, bool has_left)
{
    if (view->is_station || !has_left) {
        return ALERT_MISSING;
    }
    if (view->entry->row.is_actord) {
        return ALERT_STOPPED;
    }
    return settings_expects(survey->group->settings, view->name) ? ALERT_MISSING : ALERT_ENDED;
}

bool alert_is_leave_pending(const struct name_view *view)
{
    const struct observation *observed = &view->entry->observed;
    if (view->is_station) {
        // An interruption turns a will into a grace, which does not show that the station runs.
        if (observed->missed_timeouts > 0 && observed->reported_state == NAME_OFFLINE) {
            return true;
        }
        return observed->state == NAME_OFFLINE || observed->reason != NAME_EXPIRED;
    }
    return !observed->is_present && observed->deadline_ns != REGISTER_NEVER;
}

// `record` may be NULL.
static bool is_behind(const struct alert_name *record)
{
    return record != NULL && record->site.is_behind;
}

static enum alert_status status_of(const struct alert_survey *survey, const struct name_view *view,
                                   const struct alert_name *record)
{
    if (view->is_muted) {
        return ALERT_MUTED;
    }
    if (is_behind(record)) {
        return ALERT_BEHIND;
    }
    if (view->is_missing) {
        return status_of_leave(survey, view, !view->is_station && !strcmp(view->reason, "left"));
    }
    if (view->state == NAME_OFFLINE) {
        return ALERT_ENDED;
    }
    return alert_is_leave_pending(view) ? ALERT_LEAVE_PENDING : ALERT_PRESENT;
}

int64_t alert_monotonic_ns(const struct alert_survey *survey, int64_t wall_ms)
{
    const int64_t age_ms = MIN(MAX(survey->now_ms - wall_ms, 0), ALERT_AGE_MAX_NS / NS_PER_MS);
    return survey->times->now_ns - age_ms * NS_PER_MS;
}

// Returns when one of the row's absences has ended, or 0. If the last return has no time (rule
// R18), it is still news from the row's join on.
static int64_t absence_end_ms(const struct register_row *row, int index)
{
    const struct absence *absence = &row->absences[index];
    if (absence->joined_ms != 0 || absence->left_ms == 0 || index > 0) {
        return absence->joined_ms;
    }
    if (!name_is_joined(row->state) || row->reason != NAME_RETURNED) {
        return 0;
    }
    // A station's sleeping and waking change `since_ms`.
    return row->event_ms != 0 ? MIN(row->event_ms, row->since_ms) : row->since_ms;
}

static struct alert_register_view read_past(const struct alert_survey *survey,
                                            const struct name_view *view,
                                            const struct alert_name *record)
{
    struct alert_register_view past = {.status = status_of(survey, view, record),
                                       .since_ns = alert_monotonic_ns(survey, view->since_ms),
                                       .unmuted_ns = alert_monotonic_ns(survey, view->unmuted_ms)};
    for (int i = 0; i < ROW_ABSENCES && view->entry != NULL; i++) {
        const struct absence *absence = &view->entry->row.absences[i];
        const int64_t end_ms = absence_end_ms(&view->entry->row, i);
        // Its end is unknown, or comes from a clock that was ahead.
        if (end_ms == 0 || end_ms > survey->now_ms + REGISTER_STEP_MS) {
            continue;
        }
        const int64_t begin_ms =
            absence->missing_ms != 0 ? end_ms - absence->missing_ms : MIN(absence->left_ms, end_ms);
        past.absences[i] = (struct alert_period){
            .began_ns = alert_monotonic_ns(survey, begin_ms),
            .ended_ns = alert_monotonic_ns(survey, end_ms),
            .status = status_of_leave(survey, view, absence->reason == NAME_LEFT)};
    }
    return past;
}

static bool has_returned_since(const struct alert_survey *survey, const struct name_view *view,
                               int64_t since_ns)
{
    if (view->entry == NULL || view->is_muted) {
        return false;
    }
    const struct register_row *row = &view->entry->row;
    return alert_monotonic_ns(survey, MAX(absence_end_ms(row, 0), absence_end_ms(row, 1))) >
           since_ns;
}

// `recalled_ns` is the time from which on the rows may have news, or ALERT_NEVER.
static void follow(struct alert_names *names, const struct alert_survey *survey,
                   const struct name_view *view, int64_t recalled_ns)
{
    const bool is_recalling = recalled_ns != ALERT_NEVER;
    struct alert_name *record = alert_names_find(names, view);
    if (record == NULL) {
        if (!view->is_missing && !(is_recalling && has_returned_since(survey, view, recalled_ns))) {
            return;
        }
        record = alert_names_add(names, view->name);
    }
    if (record == NULL) {
        names->is_incomplete = true;
        return;
    }
    record->is_seen = true;
    if (is_recalling) {
        const struct alert_register_view past = read_past(survey, view, record);
        alert_name_catch_up(record, survey->times, &past, recalled_ns);
    } else {
        alert_name_note(record, survey->times, status_of(survey, view, record),
                        survey->times->now_ns);
    }
}

// Whether the name's present timeout is a grace of rule R1.
static bool is_in_grace(const struct alert_survey *survey, const struct name_view *view)
{
    const struct observation *observed = &view->entry->observed;
    if (!view->is_station) {
        // A will does not show that the member runs, and may only delete a stale presence record.
        if (view->entry->member.was_lost_unheard && !observed->is_present) {
            return true;
        }
        if (!view->entry->member.is_unheard || strcmp(view->name, survey->self) == 0) {
            return false;
        }
        // The questions to a silent member may outlast its grace.
        if (view->entry->member.is_in_doubt) {
            return true;
        }
        return !observed->is_present || survey->times->now_ns < view->entry->member.grace_ns;
    }
    // A device without regular reports does not repeat itself, so its reported state stays valid.
    if (observed->for_s == 0) {
        return false;
    }
    // Rule R7: a will resets the missed timeouts, but is no report.
    if (observed->reason == NAME_LOST && (!observed->is_present || !observed->follows_report)) {
        return true;
    }
    return observed->missed_timeouts > 0;
}

// Rule AL13.
static void count_unheard(struct alert_names *names, const struct alert_survey *survey,
                          const struct name_view *view)
{
    const int64_t now_ns = survey->times->now_ns;
    if (view->state == NAME_OFFLINE || !is_in_grace(survey, view)) {
        return;
    }
    const struct register_row *row = &view->entry->row;
    const int64_t sleep_ms = row->seen_ms + row->for_s * MS_PER_S - survey->now_ms;
    if (view->state == NAME_ASLEEP && sleep_ms > 0) {
        const int64_t sleep_ns = MIN(sleep_ms, row->for_s * MS_PER_S) * NS_PER_MS;
        names->review_ns = MIN(names->review_ns, now_ns + sleep_ns);
        return;
    }
    names->missing.unheard++;
    if (!view->is_station) {
        names->review_ns = MIN(names->review_ns, now_ns + NS_PER_S); // a beacon changes no row
    }
}

// Rule AL14. An orderly end is no surprise, and a sleep may last for days.
static bool may_soon_be_missing(const struct name_view *view)
{
    if (view->state != NAME_ONLINE || view->is_muted || !alert_is_leave_pending(view)) {
        return false;
    }
    return view->entry->observed.reason != NAME_LEFT;
}

static void count_agent(struct alert_names *names, const struct alert_survey *survey,
                        const struct name_view *view)
{
    const bool is_station_agent = (view->entry->row.traits & TRAIT_STATIONS) != 0;
    const int order = strcmp(view->name, survey->self);
    names->sees_station_agent |= is_station_agent;
    if (order == 0 || view->is_muted) {
        return;
    }

    names->station_agents += is_station_agent;
    if (view->entry->row.is_actord) {
        blind_order_add(&names->blind_order, order < 0, row_leave_after_ns(&view->entry->row, -1));
    }
}

static void count_name(struct alert_names *names, const struct alert_survey *survey,
                       const struct name_view *view)
{
    if (view->is_missing && !is_behind(alert_names_find(names, view))) {
        alert_set_add(&names->missing, view->name);
    }
    if (view->is_muted && view->muted_until_ms == 0) {
        // Unlike an absence, a mute may be of any age.
        const int64_t age_ms = MAX(survey->now_ms - view->muted_since_ms, 0);
        names->muted_ns = MIN(names->muted_ns, survey->times->now_ns - age_ms * NS_PER_MS);
    }
    if (!view->is_station && view->state == NAME_ONLINE) {
        count_agent(names, survey, view);
    }
    if (may_soon_be_missing(view)) {
        names->has_pending_leave = true;
    }
    count_unheard(names, survey, view);
}

void alert_names_survey(struct alert_names *names, const struct alert_survey *survey)
{
    const int64_t horizon_ns = alert_horizon_ns(survey->times, survey->covered_ns);
    const int64_t recalled_ns = names->is_current ? ALERT_NEVER : horizon_ns;
    struct name_view view;
    names->missing = (struct alert_set){.has_stations = register_has_stations(survey->group)};
    names->muted_ns = names->review_ns = ALERT_NEVER;
    names->station_agents = 0;
    // An announcement has whole milliseconds.
    const int64_t leave_after_ms = MAX(survey->leave_after_ns, 0) / NS_PER_MS;
    names->blind_order = (struct blind_order){.leave_after_ns = leave_after_ms * NS_PER_MS};
    names->sees_station_agent = names->has_pending_leave = names->is_incomplete = false;
    names->is_current = survey->is_caught_up;
    for (struct name_cursor at = {0}; register_walk(survey->group, &at, &view);) {
        count_name(names, survey, &view);
        if (survey->is_caught_up) {
            follow(names, survey, &view, recalled_ns);
        }
    }
    // A return that cancels the leave changes no row.
    if (names->has_pending_leave && names->missing.count == 0) {
        names->review_ns = MIN(names->review_ns, survey->times->now_ns + NS_PER_S);
    }
    if (!survey->is_caught_up) {
        return;
    }
    names->review_ns = MIN(names->review_ns, names->site_effects.deadline_ns);
    if (names->site_effects.has_reconnecting) {
        names->has_pending_leave = true;
    }
    for (uint32_t i = 0; i < names->count; i++) {
        struct alert_name *record = &names->records[i];
        if (!record->is_seen) {
            alert_name_note(record, survey->times, ALERT_FORGOTTEN, survey->times->now_ns);
        }
        record->is_seen = false;
    }
    delete_idle(names, horizon_ns);
}
