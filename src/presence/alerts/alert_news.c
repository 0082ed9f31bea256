// SPDX-License-Identifier: MIT
#include "alert_news.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

#define WEEK_NS (NS_PER_S * 86400 * 7)

static const struct alert_spell no_spell = {.began_ns = ALERT_LONG_AGO, .ended_ns = ALERT_LONG_AGO};

static bool is_missing(enum alert_status status)
{
    return status == ALERT_MISSING || status == ALERT_STOPPED;
}

static bool is_there(enum alert_status status)
{
    return status == ALERT_THERE || status == ALERT_WAVERING;
}

// Whether a message calls such a name neither missing nor back.
static bool is_held(enum alert_status status)
{
    return status == ALERT_MUTED || status == ALERT_WAVERING;
}

// --- A name's past -------------------------------------------------------------------------------

void alert_name_init(struct alert_name *name, const char *text)
{
    *name = (struct alert_name){.hash = alert_name_hash(text),
                                .changed_ns = ALERT_LONG_AGO,
                                .spells = {no_spell, no_spell},
                                .away = no_spell,
                                .hold = no_spell,
                                .flagged_ns = ALERT_LONG_AGO};
    memcpy(name->text, text, strnlen(text, sizeof name->text - 1));
}

static bool is_fault(const struct alert_spell *spell)
{
    return spell->status == ALERT_MISSING && !spell->follows_mute;
}

// AL10
static bool is_third_leave(const struct alert_name *name, const struct alert_times *times,
                           int64_t at_ns)
{
    if (!is_fault(&name->spells[0]) || !is_fault(&name->spells[1])) {
        return false;
    }
    return at_ns - name->spells[1].began_ns < alert_calm_ns(times);
}

static void begin_spell(struct alert_name *name, const struct alert_times *times,
                        enum alert_status status, int64_t at_ns)
{
    const struct alert_spell spell = {at_ns, ALERT_NEVER, status, name->status == ALERT_MUTED};
    if (is_fault(&spell) && !name->is_unstable && is_third_leave(name, times, at_ns)) {
        name->is_unstable = true;
        name->flagged_ns = at_ns;
        name->away = no_spell; // "keeps leaving" includes it
    }
    name->spells[1] = name->spells[0];
    name->spells[0] = spell;
}

static void end_spell(struct alert_name *name, const struct alert_times *times,
                      enum alert_status status, int64_t at_ns)
{
    struct alert_spell *spell = &name->spells[0];
    spell->ended_ns = at_ns;
    if (!is_there(status) || spell->status != ALERT_MISSING || name->is_unstable) {
        return;
    }
    // AL9
    if (at_ns - spell->began_ns > times->wait_ns) {
        name->away = *spell;
    }
}

void alert_name_note(struct alert_name *name, const struct alert_times *times,
                     enum alert_status status, int64_t at_ns)
{
    if (is_held(status) && !is_held(name->status)) {
        name->hold = (struct alert_spell){.began_ns = at_ns, .ended_ns = ALERT_NEVER};
    } else if (!is_held(status) && is_held(name->status)) {
        name->hold.ended_ns = at_ns;
    }
    if (is_missing(status) && is_missing(name->status)) {
        name->status = name->spells[0].status = status; // the reason may be corrected
        return;
    }
    if (status == name->status || (is_there(status) && is_there(name->status))) {
        name->status = status;
        return;
    }
    at_ns = MAX(at_ns, name->changed_ns);
    if (at_ns - name->changed_ns >= alert_calm_ns(times)) {
        name->is_unstable = false;
    }
    if (is_missing(name->status)) {
        end_spell(name, times, status, at_ns);
    }
    if (is_missing(status)) {
        begin_spell(name, times, status, at_ns);
    }
    // AL11: the operator knows.
    if (status == ALERT_MUTED || status == ALERT_FORGOTTEN) {
        name->away = no_spell;
        name->flagged_ns = ALERT_LONG_AGO;
        name->is_unstable = false;
    }
    name->status = status;
    name->changed_ns = at_ns;
}

static void recall_absence(struct alert_name *name, const struct alert_times *times,
                           const struct alert_spell *absence, int64_t unmuted_ns)
{
    if (absence->status == ALERT_THERE) {
        return;
    }
    // This agent has seen it end.
    const bool has_returned = is_there(name->status) && absence->began_ns <= name->changed_ns;
    if (has_returned || absence->ended_ns <= name->changed_ns + alert_precision_ns(times)) {
        return;
    }
    // This agent may have seen the leave a moment late, but takes the return from the row.
    struct alert_spell *open = &name->spells[0];
    if (is_missing(name->status) && is_fault(open) &&
        open->began_ns - absence->began_ns <= alert_precision_ns(times)) {
        open->began_ns = MIN(open->began_ns, absence->began_ns);
    }
    if (absence->ended_ns > unmuted_ns) {
        alert_name_note(name, times, absence->status, MAX(absence->began_ns, unmuted_ns));
    } else {
        alert_name_note(name, times, ALERT_MUTED, absence->began_ns);
    }
    alert_name_note(name, times, ALERT_THERE, absence->ended_ns);
}

void alert_name_recall(struct alert_name *name, const struct alert_times *times,
                       const struct alert_sighting *sighting, int64_t since_ns)
{
    // The row has dropped the absence that this agent takes to be lasting, so that one has ended.
    const struct alert_spell *oldest = &sighting->absences[ROW_ABSENCES - 1];
    const bool is_later = oldest->began_ns > name->changed_ns + alert_precision_ns(times);
    if (is_missing(name->status) && oldest->status != ALERT_THERE && is_later) {
        alert_name_note(name, times, ALERT_THERE, oldest->began_ns - 1);
    }
    for (int i = ROW_ABSENCES - 1; i >= 0 && sighting->status != ALERT_MUTED; i--) {
        if (sighting->absences[i].ended_ns > since_ns) {
            recall_absence(name, times, &sighting->absences[i], sighting->unmuted_ns);
        }
    }
    if (!is_missing(sighting->status)) {
        alert_name_note(name, times, sighting->status, times->now_ns);
        return;
    }
    if (sighting->unmuted_ns > MAX(since_ns, sighting->since_ns)) {
        alert_name_note(name, times, ALERT_MUTED, sighting->unmuted_ns);
    }
    alert_name_note(name, times, sighting->status, MAX(sighting->since_ns, sighting->unmuted_ns));
}

int64_t alert_horizon_ns(const struct alert_times *times, int64_t covered_ns)
{
    return MIN(covered_ns, times->now_ns - alert_calm_ns(times));
}

bool alert_name_is_idle(const struct alert_name *name, int64_t horizon_ns)
{
    if (name->status == ALERT_FORGOTTEN) {
        return true;
    }
    return !is_missing(name->status) && name->changed_ns <= horizon_ns;
}

// --- What a receiver knows (AL12) ----------------------------------------------------------------

// Returns `otherwise` if the record does not reach back to that time.
static bool was_missing(const struct alert_name *name, int64_t at_ns, bool otherwise)
{
    for (int i = 0; i < 2; i++) {
        if (name->spells[i].began_ns <= at_ns) {
            return at_ns < name->spells[i].ended_ns;
        }
    }
    return otherwise;
}

// Returns the hash of the set at that time.
static uint64_t hash_at(const struct alert_reader *reader, const struct alert_name *names,
                        uint32_t count, int64_t at_ns)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (was_missing(&names[i], at_ns, reader->told[i] == ALERT_LISTED)) {
            hash += names[i].hash;
        }
    }
    return hash;
}

static void adopt(const struct alert_reader *reader, const struct alert_name *names, uint32_t count,
                  int64_t at_ns, int64_t margin_ns)
{
    for (uint32_t i = 0; i < count; i++) {
        enum alert_told *told = &reader->told[i];
        if (was_missing(&names[i], at_ns, *told == ALERT_LISTED)) {
            *told = ALERT_LISTED;
        } else if (*told != ALERT_UNTOLD && names[i].hold.began_ns <= at_ns - margin_ns) {
            *told = ALERT_HELD;
        } else {
            *told = ALERT_UNTOLD;
        }
    }
}

bool alert_reader_follow(struct alert_reader *reader, const struct alert_name *names,
                         uint32_t count, const struct alert_delivery *last,
                         const struct alert_times *times)
{
    // Another sender may have seen a hold begin later or end sooner, and so have told the return.
    const int64_t margin_ns = last->is_own ? 0 : alert_precision_ns(times);
    bool is_new = reader->covered_ns != last->covered_ns;
    reader->is_doubted = !last->is_known;
    if (is_new) {
        // The sender may have seen a change later than this agent. If in doubt, tell it again.
        int64_t at_ns = last->covered_ns;
        if (hash_at(reader, names, count, at_ns) != last->set.hash) {
            at_ns -= alert_precision_ns(times);
        }
        adopt(reader, names, count, at_ns, margin_ns);
        reader->covered_ns = last->covered_ns;
    }
    // Or it has seen the change earlier. No record reaches back so far, so the first is `told`.
    const bool differs =
        last->is_known && hash_at(reader, names, count, INT64_MIN) != last->set.hash;
    if (differs && hash_at(reader, names, count, times->now_ns) == last->set.hash) {
        adopt(reader, names, count, times->now_ns, 0);
        is_new = true;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (reader->told[i] == ALERT_HELD &&
            names[i].hold.ended_ns <= last->covered_ns + margin_ns) {
            reader->told[i] = ALERT_UNTOLD;
        }
    }
    return is_new;
}

const struct alert_spell *alert_told_spell(const struct alert_reader *reader,
                                           const struct alert_name *name,
                                           const struct alert_times *times)
{
    for (int i = 0; i < 2 && name->spells[i].status != ALERT_THERE; i++) {
        if (name->spells[i].began_ns <= reader->covered_ns + alert_precision_ns(times)) {
            return &name->spells[i];
        }
    }
    return NULL;
}

// --- News ----------------------------------------------------------------------------------------

// AL8, AL10: when the leave of a missing name begins to count.
static int64_t counts_ns(const struct alert_name *name, const struct alert_times *times)
{
    if (name->is_unstable) {
        return name->changed_ns + MAX(times->interval_ns - times->wait_ns, 0);
    }
    return name->changed_ns;
}

// AL9
static bool was_away_untold(const struct alert_name *name, bool is_told, int64_t covered_ns,
                            const struct alert_times *times)
{
    if (name->away.ended_ns <= covered_ns) {
        return false;
    }
    // The last message has what began before it, unless its sender had not seen that yet.
    if (is_told) {
        return name->away.began_ns > covered_ns + alert_precision_ns(times);
    }
    return name->away.began_ns > covered_ns - alert_precision_ns(times);
}

// AL10: returns when the name will have calmed, or ALERT_LONG_AGO.
static int64_t unstable_until_ns(const struct alert_name *name, const struct alert_times *times)
{
    return name->is_unstable ? name->changed_ns + alert_calm_ns(times) : ALERT_LONG_AGO;
}

// AL10: returns when the name was last to be named as one that keeps leaving.
static int64_t named_ns(const struct alert_name *name, const struct alert_times *times)
{
    if (times->repeat_ns == 0 || times->now_ns >= unstable_until_ns(name, times)) {
        return name->flagged_ns;
    }
    return times->now_ns - (times->now_ns - name->flagged_ns) % times->repeat_ns;
}

static unsigned items_of_missing(const struct alert_name *name, enum alert_told told,
                                 int64_t covered_ns, const struct alert_times *times)
{
    const int64_t from_ns = counts_ns(name, times);
    unsigned items = told == ALERT_UNTOLD ? ALERT_ITEM_NEW : 0;
    if (told == ALERT_HELD) {
        items = ALERT_ITEM_AGAIN;
    }
    if (from_ns <= covered_ns || from_ns > times->now_ns) {
        return items;
    }
    if (name->is_unstable) {
        items |= ALERT_ITEM_STAYS_AWAY;
    } else if (name->spells[0].follows_mute && told != ALERT_UNTOLD) {
        items |= ALERT_ITEM_UNMUTED;
    }
    return items;
}

unsigned alert_items(const struct alert_reader *reader, const struct alert_name *names,
                     uint32_t index, const struct alert_times *times)
{
    const struct alert_name *name = &names[index];
    const bool is_told = reader->told[index] != ALERT_UNTOLD;
    unsigned items = 0;
    // AL9: a receiver that misses the name needs no further absence of it, until it is back.
    const bool is_away = is_missing(name->status) || name->status == ALERT_WAVERING;
    const bool is_missed = is_told && is_away && !reader->is_doubted;
    if (!is_missed && was_away_untold(name, is_told, reader->covered_ns, times)) {
        items |= ALERT_ITEM_WAS_AWAY;
    }
    if (named_ns(name, times) > reader->covered_ns) {
        items |= ALERT_ITEM_KEEPS_LEAVING;
    }
    switch (name->status) {
    case ALERT_MISSING:
    case ALERT_STOPPED:
        return items | items_of_missing(name, reader->told[index], reader->covered_ns, times);
    case ALERT_THERE:
        return items | (is_told ? ALERT_ITEM_BACK : 0);
    case ALERT_ENDED:
        return items | (is_told ? ALERT_ITEM_ENDED : 0);
    case ALERT_FORGOTTEN:
        return items | (is_told ? ALERT_ITEM_FORGOTTEN : 0);
    case ALERT_WAVERING:
    case ALERT_MUTED:
        break;
    }
    return items;
}

int64_t alert_reminder_ns(int64_t muted_ns, int64_t now_ns)
{
    if (muted_ns > now_ns - WEEK_NS) {
        return ALERT_LONG_AGO;
    }
    return now_ns - (now_ns - muted_ns) % WEEK_NS;
}

// Changes that go into one message.
struct gathering {
    int64_t first_ns, last_ns;
};

struct survey {
    const struct alert_times *times;
    int64_t covered_ns;
    struct gathering leaves, returns;
    struct alert_news news;
};

static void gather(struct gathering *gathering, int64_t at_ns)
{
    gathering->first_ns = MIN(gathering->first_ns, at_ns);
    gathering->last_ns = MAX(gathering->last_ns, at_ns);
}

// AL8
static int64_t gathered_ns(const struct gathering *gathering, const struct alert_times *times)
{
    if (gathering->first_ns == ALERT_NEVER) {
        return ALERT_NEVER;
    }
    return MIN(gathering->last_ns + times->wait_ns, gathering->first_ns + alert_gather_ns(times));
}

static void review_at(struct survey *survey, int64_t at_ns)
{
    survey->news.review_ns = MIN(survey->news.review_ns, at_ns);
}

static void survey_missing(struct survey *survey, const struct alert_name *name, unsigned items)
{
    enum {
        ALARMS = ALERT_ITEM_NEW | ALERT_ITEM_AGAIN | ALERT_ITEM_STAYS_AWAY | ALERT_ITEM_UNMUTED
    };
    const int64_t from_ns = counts_ns(name, survey->times);
    if (from_ns > survey->times->now_ns) {
        review_at(survey, from_ns);
    } else if ((items & ALARMS) != 0) {
        gather(&survey->leaves, from_ns);
    }
}

static void survey_name(struct survey *survey, const struct alert_name *name, enum alert_told told,
                        unsigned items)
{
    struct alert_news *news = &survey->news;
    if (told == ALERT_LISTED) {
        news->told_hash += name->hash;
        news->told_muted += name->status == ALERT_MUTED;
    }
    if (told != ALERT_UNTOLD && name->status == ALERT_WAVERING) {
        review_at(survey, survey->times->now_ns + NS_PER_S); // a report changes no row
    }
    if (is_missing(name->status)) {
        survey_missing(survey, name, items);
    }
    const int64_t calm_ns = unstable_until_ns(name, survey->times);
    if (survey->times->now_ns < calm_ns) {
        news->has_unstable = true;
        review_at(survey, calm_ns);
    } else if ((items & ALERT_ITEM_BACK) != 0) {
        gather(&survey->returns, name->changed_ns);
        news->has_past |= told == ALERT_HELD;
    }
    if ((items & ALERT_ITEM_WAS_AWAY) != 0) {
        gather(&survey->returns, name->away.ended_ns);
        news->has_past = true;
    }
    if (name->flagged_ns > survey->covered_ns) {
        news->other_ns = MIN(news->other_ns, name->flagged_ns);
    }
    if ((items & (ALERT_ITEM_ENDED | ALERT_ITEM_FORGOTTEN)) != 0) {
        news->other_ns = MIN(news->other_ns, name->changed_ns);
    }
    news->items_hash += items * name->hash;
}

struct alert_news alert_news_survey(const struct alert_reader *reader,
                                    const struct alert_name *names, uint32_t count,
                                    int64_t muted_ns, const struct alert_times *times)
{
    const struct gathering none = {ALERT_NEVER, ALERT_LONG_AGO};
    const int64_t reminder_ns = alert_reminder_ns(muted_ns, times->now_ns);
    struct survey survey = {
        times, reader->covered_ns, none, none, {.other_ns = ALERT_NEVER, .review_ns = ALERT_NEVER}};
    for (uint32_t i = 0; i < count; i++) {
        survey_name(&survey, &names[i], reader->told[i], alert_items(reader, names, i, times));
    }
    if (reminder_ns > reader->covered_ns) {
        survey.news.other_ns = MIN(survey.news.other_ns, reminder_ns + alert_precision_ns(times));
    }
    if (muted_ns != ALERT_NEVER) {
        review_at(&survey, MAX(muted_ns, reminder_ns) + WEEK_NS);
    }
    survey.news.alarm_ns = gathered_ns(&survey.leaves, times);
    if (survey.returns.first_ns != ALERT_NEVER) {
        survey.news.other_ns = gathered_ns(&survey.returns, times);
    }
    return survey.news;
}
