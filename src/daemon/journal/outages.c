// SPDX-License-Identifier: MIT
#include "outages.h"

#include "base/os/buffer.h"
#include "base/os/clock.h"
#include "base/util/utf8.h"
#include "daemon/base/shared_traits.h"
#include "outage_groups.h"
#include "presence/stations/station_absence.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    UNKNOWN_SPANS_MAX = 1000,
    CAUSE_BYTES = 16,
    SAME_LEAVE_MS = 5000,             // two agents may have made one leave this far apart
    AMENDED_ITEMS = 2 * ROW_ABSENCES, // a line can amend this many of a name's last outages
};

// A time after the beginning of the query's window in which the agent has heard a source. Periods
// are in the journal's order, so those of a wrong clock may overlap others.
struct period {
    int64_t from_ms, until_ms;
    int64_t earlier_ms; // the length of all earlier periods
};

// A part of a source's periods, by the lengths of all that they have before its ends.
struct stretch {
    int64_t from_ms, until_ms;
    enum journal_source source;
};

enum phase { PHASE_UNREAD, PHASE_UNKNOWN, PHASE_THERE, PHASE_MISSING };

// An outage. Items are numbered from 1, and 0 is none.
struct item {
    struct outage outage;
    int64_t heard_ms;    // the part in which this agent has heard
    int64_t recorded_ms; // the length in its `absence` line; 0: there is none
    uint32_t absent_s;
    uint32_t previous; // of the same name
    bool is_station;
    bool lacks_length; // its line has a join, but a wrong clock lies between the two times
    bool is_recorded;  // by an absence's line, as opposed to the events of release 0.7.0
};

struct tally {
    char name[REGISTER_NAME_BYTES];
    bool may_end, has_ended, is_dropped, is_station, is_muted;
    size_t details_at;  // in the `details` of all subjects, from 1; 0: it has none
    const char *tags;   // of its last line that had some; only for the groups
    const char *reason; // the subject's present state
    int64_t since_ms;
    bool has_left_earlier;
    enum phase phase;
    int64_t phase_ms;    // how long the agent had heard the source when that began
    uint32_t open, last; // items
    uint32_t count;
    int64_t online_ms, missing_ms;
};

struct outages {
    struct outage_query query;
    struct buffer tallies, items, periods[JOURNAL_SOURCES];
    struct buffer known; // the stretches in which the only subject was there or missing
    json_t *numbers;     // of the first `indexed` tallies, by name
    size_t indexed;
    // Only for OUTAGES_RECENT:
    struct outage_groups *groups;
    struct buffer details;
    json_t *tag_sets;                  // its keys are the different `tags` of the lines
    int64_t first_ms, now_ms;          // of the first and the latest line; negative: there was none
    int64_t started_ms;                // when the agent last started
    int64_t heard_ms[JOURNAL_SOURCES]; // the length of all periods
    int64_t heard_at_start_ms;         // that of the members at `started_ms`
    int64_t deaf_ms[JOURNAL_SOURCES];  // when the agent last ceased to hear
    bool hears[JOURNAL_SOURCES];
    bool lacks_memory;
};

#define ITEMS(buffer, type) ((struct type *)(void *)(buffer).bytes)
#define COUNT(buffer, type) (buffer_len(&(buffer)) / sizeof(struct type))

static void append(struct outages *o, struct buffer *buffer, const void *item, size_t size)
{
    if (!buffer_add(buffer, item, size)) {
        o->lacks_memory = true;
    }
}

// --- Time ----------------------------------------------------------------------------------------

static void add_period(struct outages *o, int source, int64_t from_ms, int64_t until_ms)
{
    struct buffer *periods = &o->periods[source];
    const struct period period = {MAX(from_ms, o->query.from_ms), until_ms, o->heard_ms[source]};
    if (period.from_ms >= period.until_ms) {
        return;
    }
    o->heard_ms[source] += period.until_ms - period.from_ms;
    o->first_ms = MIN(o->first_ms, from_ms); // the first line may have had a clock that was ahead
    if (buffer_len(periods) > 0) {
        struct period *last = &ITEMS(*periods, period)[COUNT(*periods, period) - 1];
        if (last->until_ms == period.from_ms) {
            last->until_ms = period.until_ms;
            return;
        }
    }
    append(o, periods, &period, sizeof period);
}

static void advance(struct outages *o, int64_t time_ms)
{
    if (time_ms <= o->now_ms) {
        return;
    }
    if (o->first_ms < 0) {
        o->first_ms = o->now_ms = time_ms;
    }
    for (int source = 0; source < JOURNAL_SOURCES; source++) {
        if (o->hears[source]) {
            add_period(o, source, o->now_ms, time_ms);
        }
    }
    o->now_ms = time_ms;
}

static void set_hearing(struct outages *o, const bool hears[JOURNAL_SOURCES])
{
    for (int source = 0; source < JOURNAL_SOURCES; source++) {
        if (o->hears[source] && !hears[source]) {
            o->deaf_ms[source] = o->now_ms;
        }
        o->hears[source] = hears[source];
    }
}

static void stop_hearing(struct outages *o)
{
    set_hearing(o, (const bool[JOURNAL_SOURCES]){false});
}

// Returns for how long the agent had heard the source when its clock first showed that time.
static int64_t heard_before(const struct outages *o, enum journal_source source, int64_t time_ms)
{
    const struct period *periods = ITEMS(o->periods[source], period);
    for (size_t i = 0; i < COUNT(o->periods[source], period); i++) {
        if (time_ms < periods[i].until_ms) {
            return periods[i].earlier_ms + MAX(time_ms - periods[i].from_ms, 0);
        }
    }
    return o->heard_ms[source];
}

static enum journal_source source_of(bool is_station)
{
    return is_station ? JOURNAL_STATIONS : JOURNAL_MEMBERS;
}

// --- A name's phases and outages -----------------------------------------------------------------

static uint32_t number_of(const struct outages *o, const struct tally *tally)
{
    return (uint32_t)(tally - ITEMS(o->tallies, tally));
}

static struct item *item_at(const struct outages *o, uint32_t number)
{
    return number != 0 ? &ITEMS(o->items, item)[number - 1] : NULL;
}

// Returns the number of a new outage that lasts, or 0 if out of memory.
static uint32_t add_outage(struct outages *o, struct tally *tally, int64_t from_ms,
                           const char *reason)
{
    const struct item item = {.outage = {.name = number_of(o, tally),
                                         .from_ms = from_ms,
                                         .until_ms = from_ms,
                                         .end = OUTAGE_LASTS,
                                         .reason = reason,
                                         .tags = tally->tags},
                              .previous = tally->last,
                              .is_station = tally->is_station};
    if (!buffer_add(&o->items, &item, sizeof item)) {
        o->lacks_memory = true;
        return 0;
    }
    tally->last = (uint32_t)COUNT(o->items, item);
    return tally->last;
}

// Counts the time of the present phase, and begins another. `open` is the outage that lasts in it.
static void set_phase(struct outages *o, struct tally *tally, enum phase phase, uint32_t open)
{
    const enum journal_source source = source_of(tally->is_station);
    const struct stretch stretch = {tally->phase_ms, o->heard_ms[source], source};
    if (tally->phase == PHASE_THERE) {
        tally->online_ms += stretch.until_ms - stretch.from_ms;
    } else if (tally->open != 0) {
        item_at(o, tally->open)->heard_ms += stretch.until_ms - stretch.from_ms;
    }
    if (o->query.view == OUTAGES_OF_SUBJECT && tally->phase >= PHASE_THERE) {
        append(o, &o->known, &stretch, sizeof stretch);
    }
    if (o->groups != NULL && phase == PHASE_THERE && tally->phase < PHASE_THERE) {
        outage_groups_add_arrival(o->groups, number_of(o, tally), o->now_ms);
    }
    tally->phase = phase;
    tally->phase_ms = stretch.until_ms;
    tally->open = open;
}

// Ends the outage that lasts, if there is one, and leaves the phase to the caller.
static void end_outage(const struct outages *o, const struct tally *tally, enum outage_end end,
                       int64_t until_ms)
{
    struct item *item = item_at(o, tally->open);
    if (item != NULL && item->outage.end == OUTAGE_LASTS) {
        item->outage.end = end;
        item->outage.until_ms = MAX(until_ms, item->outage.from_ms);
    }
}

// The name has been there since before its first line.
static void presume_there(struct outages *o, struct tally *tally, bool is_since_start)
{
    tally->phase = PHASE_THERE;
    tally->phase_ms = is_since_start ? o->heard_at_start_ms : 0;
    if (o->groups != NULL) {
        outage_groups_add_arrival(o->groups, number_of(o, tally),
                                  is_since_start ? o->started_ms : 0);
    }
}

// The name has been missing since `from_ms`, which is before its first line.
static void presume_missing(struct outages *o, struct tally *tally, int64_t from_ms,
                            const char *reason)
{
    tally->phase = PHASE_MISSING;
    tally->phase_ms = heard_before(o, source_of(tally->is_station), from_ms);
    tally->open = add_outage(o, tally, MIN(MAX(from_ms, o->first_ms), o->now_ms), reason);
    if (tally->open != 0) {
        item_at(o, tally->open)->outage.began_earlier = from_ms < o->first_ms;
    }
}

// A station may become a member, or the reverse.
static void set_source(struct outages *o, struct tally *tally, bool is_station)
{
    if (tally->is_station != is_station && tally->phase != PHASE_UNREAD) {
        end_outage(o, tally, OUTAGE_RETURNED, o->now_ms);
        set_phase(o, tally, PHASE_UNKNOWN, 0);
        tally->phase_ms = o->heard_ms[source_of(is_station)];
    }
    tally->is_station = is_station;
}

// --- Lines ---------------------------------------------------------------------------------------

// Returns a text that lasts as long as `o`, or `otherwise` if the JSON has no tags.
static const char *keep_tags(struct outages *o, const char *json, const char *otherwise)
{
    char text[JOURNAL_MORE_BYTES];
    size_t len;
    const char *tags = traits_find_tags(json, &len);
    if (tags == NULL || len >= sizeof text) {
        return otherwise;
    }
    memcpy(text, tags, len);
    text[len] = '\0';
    if (otherwise != NULL && strcmp(text, otherwise) == 0) {
        return otherwise;
    }
    if (json_object_set_new_nocheck(o->tag_sets, text, json_null()) != 0) {
        o->lacks_memory = true;
    }
    return json_object_iter_key(json_object_iter_at(o->tag_sets, text));
}

// Returns what follows the key in a join's further fields, or "". A tag may have that name too.
static const char *skim_field(const char *more, const char *key)
{
    size_t len;
    const char *tags = traits_find_tags(more, &len), *found = strstr(more, key);
    if (found != NULL && tags != NULL && found > tags) {
        found = strstr(tags + len, key);
    }
    return found != NULL ? found + strlen(key) : "";
}

// In the lines of release 0.7.0, an outage lasts from a leave to the next join.
static void add_old_leave(struct outages *o, struct tally *tally,
                          const struct journal_change *change)
{
    if (tally->phase == PHASE_UNREAD && change->type == JOURNAL_LEAVE && !change->is_initial) {
        presume_there(o, tally, !change->is_station);
    }
    if (tally->phase == PHASE_MISSING) {
        return;
    }
    const uint32_t open = add_outage(o, tally, o->now_ms, name_reason_text(change->reason));
    if (open != 0) {
        item_at(o, open)->outage.began_earlier =
            change->is_initial || change->type == JOURNAL_MISSING;
    }
    set_phase(o, tally, PHASE_MISSING, open);
}

static void end_old_outage(const struct outages *o, const struct tally *tally, const char *more)
{
    struct item *item = item_at(o, tally->open);
    const char *cause = skim_field(more, "\"cause\":\"");
    char word[CAUSE_BYTES] = "";
    memcpy(word, cause, MIN(strcspn(cause, "\""), sizeof word - 1));
    item->outage.cause = (enum absence_cause)absence_cause_parse(word);
    item->absent_s = (uint32_t)strtoul(skim_field(more, "\"absent\":"), NULL, 10);
    end_outage(o, tally, OUTAGE_RETURNED, o->now_ms);
}

static void add_join(struct outages *o, struct tally *tally, const struct journal_change *join)
{
    if (tally->phase == PHASE_UNREAD && join->reason == NAME_RETURNED && !join->is_initial) {
        // The absence's line says what was before.
        if (join->is_recorded) {
            return;
        }
        presume_missing(o, tally, -1, NULL);
    }
    if (tally->open != 0) {
        if (join->is_recorded && item_at(o, tally->open)->is_recorded) {
            return;
        }
        end_old_outage(o, tally, join->more);
    }
    set_phase(o, tally, PHASE_THERE, 0);
}

static void add_change(struct outages *o, struct tally *tally, const struct journal_change *change)
{
    if (o->groups != NULL) {
        tally->tags = keep_tags(o, change->more, tally->tags);
    }
    if (change->type == JOURNAL_REMOVAL) {
        // A station that has become a member, or the reverse, is then removed from its old table.
        const bool is_new = tally->is_dropped && tally->phase == PHASE_UNREAD;
        if (change->is_station == tally->is_station || is_new) {
            end_outage(o, tally, OUTAGE_FORGOTTEN, o->now_ms);
            set_phase(o, tally, PHASE_UNKNOWN, 0);
        }
        return;
    }
    set_source(o, tally, change->is_station);
    if (change->type == JOURNAL_JOIN) {
        add_join(o, tally, change);
    } else if (!change->is_recorded) {
        add_old_leave(o, tally, change);
    }
}

// Two agents that have not heard each other may each have written a version of one absence.
static bool is_same_absence(const struct item *item, const struct absence *absence)
{
    const struct outage *outage = &item->outage;
    if (absence->left_ms > outage->from_ms + SAME_LEAVE_MS) {
        return false;
    }
    if (!absence->is_open && absence->joined_ms <= outage->from_ms) {
        return false;
    }
    if (outage->end == OUTAGE_LASTS) {
        return true;
    }
    if (item->is_recorded && absence->left_ms < outage->from_ms - SAME_LEAVE_MS) {
        return false;
    }
    return absence->left_ms < outage->until_ms;
}

static uint32_t find_outage(const struct outages *o, const struct tally *tally,
                            const struct absence *absence)
{
    uint32_t similar = 0, number = tally->last;
    for (int i = 0; i < AMENDED_ITEMS && number != 0; i++) {
        const struct item *item = item_at(o, number);
        if (item->outage.from_ms == absence->left_ms) {
            return number;
        }
        if (similar == 0 && is_same_absence(item, absence)) {
            similar = number;
        }
        number = item->previous;
    }
    return similar;
}

static void copy_absence(struct item *item, const struct absence *absence)
{
    struct outage *outage = &item->outage;
    item->is_recorded = true;
    outage->from_ms = absence->left_ms;
    outage->began_earlier = absence->began_earlier;
    outage->reason = name_reason_text(absence->reason);
    if (absence->is_open) {
        outage->end = OUTAGE_LASTS;
    } else if (absence->joined_ms != 0) {
        outage->end = OUTAGE_RETURNED;
        outage->until_ms = absence->joined_ms;
        outage->cause = absence->cause;
        item->recorded_ms = absence->missing_ms;
        item->lacks_length = absence->missing_ms == 0;
        item->absent_s = absence->absent_s;
    }
}

static void add_absence(struct outages *o, struct tally *tally,
                        const struct journal_absence *record)
{
    const struct absence *absence = &record->absence;
    set_source(o, tally, record->is_station);
    if (tally->phase == PHASE_UNREAD && !record->is_initial) {
        // A leave's own line would be there, unless it is older than the journal.
        if (absence->is_open || absence->left_ms >= o->first_ms) {
            presume_there(o, tally, !record->is_station);
        } else if (record->is_last) {
            presume_missing(o, tally, absence->left_ms, NULL);
        }
    }
    uint32_t number = find_outage(o, tally, absence);
    if (number == 0) {
        number = add_outage(o, tally, absence->left_ms, NULL);
    }
    if (number == 0) {
        return;
    }
    struct item *item = item_at(o, number);
    copy_absence(item, absence);
    if (!absence->is_open && number != tally->open && item->outage.end == OUTAGE_LASTS) {
        item->outage.end = OUTAGE_END_UNKNOWN;
    }
    if (!record->is_last) {
        return;
    }
    // Rule R19: the name has returned while this agent could not hear, and no row says when.
    if (number != tally->open || !absence->is_open) {
        end_outage(o, tally, OUTAGE_END_UNKNOWN, o->deaf_ms[source_of(tally->is_station)]);
    }
    if (absence->is_open) {
        set_phase(o, tally, PHASE_MISSING, number);
        return;
    }
    if (o->groups != NULL && absence->joined_ms == 0) {
        outage_groups_add_arrival(o->groups, number_of(o, tally), o->now_ms);
    }
    set_phase(o, tally, PHASE_THERE, 0);
}

// Skimming a damaged line may yield any bytes.
static bool is_name(const char *text)
{
    size_t len = strlen(text), step = 0;
    while (len > 0 && (step = utf8_char_len((const uint8_t *)text, len)) > 0) {
        text += step;
        len -= step;
    }
    return step > 0;
}

// The subjects are indexed only here, because they are added on the agent's loop.
static struct tally *find_tally(struct outages *o, const char *name)
{
    struct tally *tallies = ITEMS(o->tallies, tally);
    for (; o->indexed < COUNT(o->tallies, tally); o->indexed++) {
        json_t *number = json_integer((json_int_t)o->indexed);
        if (json_object_set_new_nocheck(o->numbers, tallies[o->indexed].name, number) != 0) {
            o->lacks_memory = true;
        }
    }
    const json_t *found = json_object_get(o->numbers, name);
    return found != NULL ? &tallies[json_integer_value(found)] : NULL;
}

static void add_hearing(struct outages *o, const struct journal_hearing *hearing)
{
    if (hearing->is_start) {
        stop_hearing(o);
    }
    advance(o, hearing->time_ms);
    // The clock may have gone back.
    if (hearing->is_start) {
        o->now_ms = o->started_ms = hearing->time_ms;
        o->heard_at_start_ms = o->heard_ms[JOURNAL_MEMBERS];
    }
    set_hearing(o, hearing->hears);
}

// Sets `*tally` to NULL if the name does not count. Returns false if the line is damaged.
static bool begin_line(struct outages *o, int64_t time_ms, const char *name, struct tally **tally)
{
    advance(o, time_ms);
    *tally = find_tally(o, name);
    if (*tally == NULL && o->query.view != OUTAGES_OF_SUBJECT) {
        if (!is_name(name)) {
            return false;
        }
        outages_add_subject(o, &(struct outage_subject){.name = name, .is_dropped = true});
        *tally = find_tally(o, name);
    }
    return true;
}

// Returns false if the line is damaged.
static bool add_line(struct outages *o, struct journal_text line)
{
    const enum journal_type type = journal_line_type(line);
    struct journal_hearing hearing;
    struct journal_absence record;
    struct journal_change change;
    struct tally *tally = NULL;
    if (type == JOURNAL_HEARING) {
        if (!journal_parse_hearing(line, &hearing)) {
            return false;
        }
        add_hearing(o, &hearing);
    } else if (type == JOURNAL_ABSENCE) {
        if (!journal_parse_absence(line, &record) ||
            !begin_line(o, record.time_ms, record.name, &tally)) {
            return false;
        }
        if (tally != NULL) {
            add_absence(o, tally, &record);
        }
    } else if (journal_is_change(type) || type == JOURNAL_MISSING) {
        if (!journal_skim_change(line, &change) ||
            !begin_line(o, change.time.ms, change.name, &tally)) {
            return false;
        }
        if (tally != NULL) {
            add_change(o, tally, &change);
        }
    }
    return type != JOURNAL_UNREADABLE;
}

void outages_add_line(void *outages, struct journal_text line)
{
    if (!add_line(outages, line)) {
        stop_hearing(outages);
    }
}

// --- The page ------------------------------------------------------------------------------------

static int64_t window_start(const struct outages *o)
{
    return MIN(MAX(o->query.from_ms, o->first_ms), o->query.until_ms);
}

// The times of a wrong clock may overlap, so that more is known than the window is long.
static int64_t unknown_ms(const struct outages *o, int64_t known_ms)
{
    return MAX(o->query.until_ms - window_start(o) - known_ms, 0);
}

static bool is_counted(const struct outages *o, const struct item *item)
{
    const struct tally *tally = &ITEMS(o->tallies, tally)[item->outage.name];
    if (o->query.view == OUTAGES_OF_SUBJECT) {
        return true;
    }
    if (tally->has_ended && item->outage.end == OUTAGE_LASTS) {
        return false;
    }
    if (item->is_station || item->outage.reason != name_reason_text(NAME_LEFT)) {
        return true;
    }
    // No line says whether a dropped member was a program.
    return !tally->may_end && !tally->is_dropped;
}

static bool is_in_window(const struct outages *o, const struct item *item)
{
    return item->outage.end == OUTAGE_LASTS || item->heard_ms > 0 ||
           item->outage.until_ms >= window_start(o);
}

static json_t *time_json(int64_t time_ms)
{
    return json_string(utc_text(time_ms).text);
}

static double to_seconds(int64_t ms)
{
    return (double)ms / (double)MS_PER_S;
}

static void add_item(struct outages *o, json_t *list, json_t *item)
{
    if (json_array_append_new(list, item) != 0) {
        o->lacks_memory = true;
    }
}

static json_t *tally_json(const struct outages *o, const struct tally *tally)
{
    const int64_t known_ms = tally->online_ms + tally->missing_ms;
    json_t *availability = json_null();
    if (known_ms > 0) {
        availability = json_real((double)tally->online_ms / (double)known_ms);
    }
    const bool is_missing =
        tally->phase == PHASE_MISSING && !tally->is_dropped && !tally->has_ended;
    return json_pack("{s:s, s:b, s:b, s:b, s:I, s:f, s:f, s:f, s:o}", "name", tally->name,
                     "station", tally->is_station, "missing", is_missing, "dropped",
                     tally->is_dropped, "count", (json_int_t)tally->count, "online_s",
                     to_seconds(tally->online_ms), "missing_s", to_seconds(tally->missing_ms),
                     "unknown_s", to_seconds(unknown_ms(o, known_ms)), "availability",
                     availability);
}

static int compare_ranks(const void *left, const void *right)
{
    const struct tally *a = left, *b = right;
    if (a->count != b->count) {
        return a->count > b->count ? -1 : 1;
    }
    if (a->missing_ms != b->missing_ms) {
        return a->missing_ms > b->missing_ms ? -1 : 1;
    }
    return strverscmp(a->name, b->name);
}

static bool is_on_page(const struct outages *o, size_t number)
{
    return number >= o->query.offset && number - o->query.offset < o->query.limit;
}

static json_t *ranking_json(struct outages *o, size_t *total)
{
    struct tally *tallies = ITEMS(o->tallies, tally);
    const size_t count = COUNT(o->tallies, tally);
    json_t *names = json_array();
    if (count > 0) {
        qsort(tallies, count, sizeof *tallies, compare_ranks);
    }
    for (*total = 0; *total < count && tallies[*total].count > 0; ++*total) {
        if (is_on_page(o, *total)) {
            add_item(o, names, tally_json(o, &tallies[*total]));
        }
    }
    json_int_t known = (json_int_t)*total;
    for (size_t i = *total; i < count; i++) {
        known += !tallies[i].has_ended && !tallies[i].is_dropped;
    }
    return json_pack("{s:I, s:o}", "total", known, "names", names);
}

// Returns NULL for false, so that the field is left out.
static json_t *flag_json(bool is_set)
{
    return is_set ? json_true() : NULL;
}

static json_t *outage_json(const struct item *item)
{
    const struct outage *outage = &item->outage;
    const char *cause = absence_cause_text(outage->cause);
    return json_pack(
        "{s:o, s:o, s:f, s:f, s:s?, s:o*, s:s*, s:o*, s:o*, s:o*}", "from",
        time_json(outage->from_ms), "until",
        outage->end == OUTAGE_LASTS ? json_null() : time_json(outage->until_ms), "length_s",
        to_seconds(outage->length_ms), "missing_s", to_seconds(item->heard_ms), "reason",
        outage->reason, "absent", item->absent_s != 0 ? json_integer(item->absent_s) : NULL,
        "cause", cause[0] != '\0' ? cause : NULL, "dropped", flag_json(outage_lacks_end(outage)),
        "forgotten", flag_json(outage->end == OUTAGE_FORGOTTEN), "earlier",
        flag_json(outage->began_earlier));
}

static void add_unknown(struct outages *o, json_t *list, int64_t from_ms, int64_t until_ms)
{
    if (from_ms < until_ms) {
        add_item(o, list,
                 json_pack("{s:o, s:o}", "from", time_json(from_ms), "until", time_json(until_ms)));
    }
}

// Adds the periods, or their parts, that the subject's stretches of one source consist of.
static void collect_known(struct outages *o, enum journal_source source, struct buffer *parts)
{
    const struct period *periods = ITEMS(o->periods[source], period);
    size_t k = 0;
    for (size_t i = 0; i < COUNT(o->known, stretch); i++) {
        const struct stretch *stretch = &ITEMS(o->known, stretch)[i];
        for (; stretch->source == source && k < COUNT(o->periods[source], period); k++) {
            const int64_t shift_ms = periods[k].from_ms - periods[k].earlier_ms;
            const struct period part = {MAX(periods[k].from_ms, stretch->from_ms + shift_ms),
                                        MIN(periods[k].until_ms, stretch->until_ms + shift_ms), 0};
            if (part.from_ms < part.until_ms) {
                append(o, parts, &part, sizeof part);
            }
            if (part.until_ms < periods[k].until_ms) {
                break;
            }
        }
    }
}

static int compare_ends(const void *left, const void *right)
{
    const struct period *a = left, *b = right;
    return (a->until_ms < b->until_ms) - (a->until_ms > b->until_ms);
}

// Lists, newest first, the times in which the subject was neither there nor missing. If there are
// too many, the last item covers all older ones.
static json_t *unknown_json(struct outages *o)
{
    json_t *list = json_array();
    struct buffer parts = {0};
    int64_t until_ms = o->query.until_ms;
    collect_known(o, JOURNAL_MEMBERS, &parts);
    collect_known(o, JOURNAL_STATIONS, &parts);
    if (buffer_len(&parts) > 0) {
        qsort(parts.bytes, COUNT(parts, period), sizeof(struct period), compare_ends);
    }
    for (size_t i = 0; i < COUNT(parts, period) && json_array_size(list) < UNKNOWN_SPANS_MAX; i++) {
        const struct period *part = &ITEMS(parts, period)[i];
        add_unknown(o, list, part->until_ms, until_ms);
        until_ms = MIN(until_ms, part->from_ms);
    }
    add_unknown(o, list, window_start(o), until_ms);
    buffer_free(&parts);
    return list;
}

static json_t *subject_json(struct outages *o, size_t *total)
{
    json_t *list = json_array(), *page = tally_json(o, ITEMS(o->tallies, tally));
    *total = 0;
    for (size_t i = COUNT(o->items, item); i-- > 0;) {
        const struct item *item = &ITEMS(o->items, item)[i];
        if (is_in_window(o, item) && is_on_page(o, (*total)++)) {
            add_item(o, list, outage_json(item));
        }
    }
    json_t *lists = json_pack("{s:o, s:o}", "outages", list, "unknown", unknown_json(o));
    if (json_object_update_new(page, lists) != 0) {
        o->lacks_memory = true;
    }
    return page;
}

static json_t *recent_json(struct outages *o, size_t *total)
{
    for (size_t i = 0; i < COUNT(o->tallies, tally); i++) {
        const struct tally *tally = &ITEMS(o->tallies, tally)[i];
        const char *tags = tally->tags;
        if (tally->details_at != 0) {
            tags = keep_tags(o, (const char *)o->details.bytes + tally->details_at - 1, tags);
        }
        outage_groups_add_name(o->groups, tally->name, tags, tally->is_muted);
    }
    const struct outage_page range = {window_start(o), o->query.until_ms, o->query.offset,
                                      o->query.limit, o->query.names_max};
    json_t *page = outage_groups_page(o->groups, &range, total);
    const double unknown_s = to_seconds(unknown_ms(o, o->heard_ms[JOURNAL_MEMBERS]));
    if (json_object_set_new(page, "unknown_s", json_real(unknown_s)) != 0) {
        o->lacks_memory = true;
    }
    return page;
}

static json_t *content_json(struct outages *o, size_t *total)
{
    switch (o->query.view) {
    case OUTAGES_OF_SUBJECT:
        return subject_json(o, total);
    case OUTAGES_RANKING:
        return ranking_json(o, total);
    case OUTAGES_RECENT:
        break;
    }
    return recent_json(o, total);
}

bool outages_lacks_subject(const struct outages *o)
{
    if (o->query.view != OUTAGES_OF_SUBJECT || COUNT(o->tallies, tally) == 0) {
        return false;
    }
    const struct tally *only = ITEMS(o->tallies, tally);
    return only->is_dropped && only->phase == PHASE_UNREAD;
}

// A name without lines has had its present state all along.
static void end_tally(struct outages *o, struct tally *tally)
{
    if (tally->phase == PHASE_UNREAD && tally->reason != NULL) {
        presume_missing(o, tally, tally->since_ms, tally->reason);
        if (tally->open != 0 && tally->has_left_earlier) {
            item_at(o, tally->open)->outage.began_earlier = true;
        }
    } else if (tally->phase == PHASE_UNREAD) {
        presume_there(o, tally, false);
    }
    if (tally->is_dropped) {
        end_outage(o, tally, OUTAGE_END_UNKNOWN, o->now_ms);
    }
    set_phase(o, tally, tally->phase, tally->open);
}

// Sets the length, and makes the two times fit it. They identify the outage until the last line has
// been read, and may come from different clocks.
static void measure_outage(const struct outages *o, struct item *item)
{
    struct outage *outage = &item->outage;
    if (outage->end == OUTAGE_LASTS) {
        outage->until_ms = o->query.until_ms;
    }
    const bool has_length = outage->end == OUTAGE_RETURNED && item->recorded_ms != 0;
    if (has_length &&
        time_distance(outage->until_ms - outage->from_ms, item->recorded_ms) > REGISTER_STEP_MS) {
        outage->from_ms = MAX(outage->until_ms - item->recorded_ms, 0);
    }
    outage->until_ms = MAX(outage->until_ms, outage->from_ms);
    outage->length_ms = has_length ? item->recorded_ms : outage->until_ms - outage->from_ms;
    if (outage->end == OUTAGE_RETURNED && item->lacks_length) {
        outage->end = OUTAGE_END_UNKNOWN;
        outage->length_ms = item->heard_ms;
    }
    // An unknown end is dated by this agent's last loss of hearing, which may precede the leave.
    if (outage_lacks_end(outage)) {
        outage->length_ms = MAX(outage->length_ms, item->heard_ms);
    }
}

static void add_to_groups(struct outages *o, const struct item *item)
{
    struct outage outage = item->outage;
    // The groups are selected and measured by their ends. `heard_ms` counts only within the period.
    if (outage_lacks_end(&outage) && item->heard_ms > 0) {
        const int64_t heard_until_ms = MAX(outage.from_ms, o->query.from_ms) + item->heard_ms;
        outage.until_ms = MAX(outage.until_ms, heard_until_ms);
    }
    outage_groups_add(o->groups, &outage);
}

static void count_outage(struct outages *o, const struct item *item)
{
    struct tally *tally = &ITEMS(o->tallies, tally)[item->outage.name];
    if (is_in_window(o, item)) {
        tally->missing_ms += item->heard_ms;
        tally->count++;
    }
    // Outages before the period count for the groups, which must not depend on its length.
    if (o->groups != NULL) {
        add_to_groups(o, item);
    }
}

json_t *outages_finish(struct outages *o, bool *has_more)
{
    advance(o, o->query.until_ms);
    for (size_t i = 0; i < COUNT(o->tallies, tally); i++) {
        end_tally(o, &ITEMS(o->tallies, tally)[i]);
    }
    for (size_t i = 0; i < COUNT(o->items, item); i++) {
        measure_outage(o, &ITEMS(o->items, item)[i]);
        if (is_counted(o, &ITEMS(o->items, item)[i])) {
            count_outage(o, &ITEMS(o->items, item)[i]);
        }
    }
    if (o->lacks_memory) {
        return NULL;
    }
    size_t total = 0;
    json_t *page = json_pack("{s:o, s:o, s:o}", "from", time_json(window_start(o)), "until",
                             time_json(o->query.until_ms), "known_since", time_json(o->first_ms));
    if (json_object_update_new(page, content_json(o, &total)) != 0 || o->lacks_memory) {
        json_decref(page);
        return NULL;
    }
    *has_more = total > o->query.offset && total - o->query.offset > o->query.limit;
    return page;
}

// --- Life cycle ----------------------------------------------------------------------------------

struct outages *outages_new(const struct outage_query *query)
{
    struct outages *o = calloc(1, sizeof *o);
    if (o == NULL) {
        return NULL;
    }
    o->query = *query;
    o->query.from_ms = MAX(query->from_ms, 0);
    o->first_ms = o->now_ms = -1;
    o->numbers = json_object();
    if (query->view == OUTAGES_RECENT) {
        o->groups = outage_groups_new();
        o->tag_sets = json_object();
        o->lacks_memory = o->groups == NULL;
    }
    return o;
}

void outages_add_subject(struct outages *o, const struct outage_subject *subject)
{
    struct tally tally = {.may_end = subject->may_end,
                          .has_ended = subject->has_ended,
                          .is_dropped = subject->is_dropped,
                          .is_station = subject->is_station,
                          .is_muted = subject->is_muted,
                          .reason = subject->reason,
                          .since_ms = subject->since_ms,
                          .has_left_earlier = subject->has_left_earlier};
    if (o->groups != NULL && subject->details != NULL) {
        const size_t at = buffer_len(&o->details);
        if (buffer_add(&o->details, subject->details, strlen(subject->details) + 1)) {
            tally.details_at = at + 1;
        } else {
            o->lacks_memory = true;
        }
    }
    memcpy(tally.name, subject->name, strnlen(subject->name, sizeof tally.name - 1));
    append(o, &o->tallies, &tally, sizeof tally);
}

void outages_free(struct outages *o)
{
    if (o == NULL) {
        return;
    }
    for (int source = 0; source < JOURNAL_SOURCES; source++) {
        buffer_free(&o->periods[source]);
    }
    buffer_free(&o->tallies);
    buffer_free(&o->items);
    buffer_free(&o->known);
    json_decref(o->numbers);
    outage_groups_free(o->groups);
    buffer_free(&o->details);
    json_decref(o->tag_sets);
    free(o);
}
