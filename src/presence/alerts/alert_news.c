// SPDX-License-Identifier: MIT
// Rules AL8 to AL12 of doc/protocol/alerts.md. An item is one thing that a message says of a name
// (enum alert_item), and a survey visits all names to find when their items are due. Here a name is
// present if it is there, whether or not this agent has live evidence of it.
#include "alert_news.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

#define WEEK_NS (NS_PER_S * 86400 * 7)

static const struct alert_period no_period = {.began_ns = ALERT_LONG_AGO,
                                              .ended_ns = ALERT_LONG_AGO};

static bool is_missing(enum alert_status status)
{
    return status == ALERT_MISSING || status == ALERT_STOPPED;
}

static bool is_present(enum alert_status status)
{
    return status == ALERT_PRESENT || status == ALERT_LEAVE_PENDING;
}

// Whether a message holds a name with this status: it calls the name neither missing nor back.
static bool is_held(enum alert_status status)
{
    return status == ALERT_MUTED || status == ALERT_LEAVE_PENDING || status == ALERT_BEHIND;
}

// --- A name's history ----------------------------------------------------------------------------

void alert_name_init(struct alert_name *name, const char *text)
{
    *name = (struct alert_name){.hash = alert_name_hash(text),
                                .changed_ns = ALERT_LONG_AGO,
                                .periods = {no_period, no_period},
                                .away = no_period,
                                .hold = no_period,
                                .flapping_ns = ALERT_LONG_AGO};
    alert_site_memory_init(&name->site);
    memcpy(name->text, text, strnlen(text, sizeof name->text - 1));
}

// Whether the period began with a failure, as opposed to an orderly stop or the end of a mute.
static bool is_fault(const struct alert_period *period)
{
    return period->status == ALERT_MISSING && !period->follows_mute;
}

// AL10: a name flaps from its third leave within the flap window.
static bool is_third_leave(const struct alert_name *name, const struct alert_times *times,
                           int64_t at_ns)
{
    if (!is_fault(&name->periods[0]) || !is_fault(&name->periods[1])) {
        return false;
    }
    return at_ns - name->periods[1].began_ns < alert_flap_window_ns(times);
}

static void begin_period(struct alert_name *name, const struct alert_times *times,
                         enum alert_status status, int64_t at_ns)
{
    const struct alert_period period = {at_ns, ALERT_NEVER, status, name->status == ALERT_MUTED};
    if (is_fault(&period) && !name->is_flapping && is_third_leave(name, times, at_ns)) {
        name->is_flapping = true;
        name->flapping_ns = at_ns;
        name->away = no_period; // the news "keeps leaving" includes that absence
    }
    name->periods[1] = name->periods[0];
    name->periods[0] = period;
}

static void end_period(struct alert_name *name, const struct alert_times *times,
                       enum alert_status status, int64_t at_ns)
{
    struct alert_period *period = &name->periods[0];
    period->ended_ns = at_ns;
    // AL16: the gateway's absence explains this leave, which thus does not count as flapping.
    if (status == ALERT_BEHIND) {
        period->status = ALERT_BEHIND;
        if (name->flapping_ns == period->began_ns) {
            name->is_flapping = false;
            name->flapping_ns = ALERT_LONG_AGO;
        }
    }
    if (!is_present(status) || period->status != ALERT_MISSING || name->is_flapping) {
        return;
    }
    // AL9: an absence is news afterwards if it was longer than `alert-wait`.
    if (at_ns - period->began_ns > times->wait_ns) {
        name->away = *period;
    }
}

void alert_name_note(struct alert_name *name, const struct alert_times *times,
                     enum alert_status status, int64_t at_ns)
{
    if (is_held(status) && !is_held(name->status)) {
        name->hold = (struct alert_period){.began_ns = at_ns, .ended_ns = ALERT_NEVER};
    } else if (!is_held(status) && is_held(name->status)) {
        name->hold.ended_ns = at_ns;
    }
    if (is_missing(status) && is_missing(name->status)) {
        name->status = name->periods[0].status = status; // the reason may be corrected
        return;
    }
    if (status == name->status || (is_present(status) && is_present(name->status))) {
        name->status = status;
        return;
    }
    at_ns = MAX(at_ns, name->changed_ns);
    if (at_ns - name->changed_ns >= alert_flap_window_ns(times)) {
        name->is_flapping = false;
    }
    if (is_missing(name->status)) {
        end_period(name, times, status, at_ns);
    }
    if (is_missing(status)) {
        begin_period(name, times, status, at_ns);
    }
    // AL11: a name that the operator has muted or forgotten has no news of its past.
    if (status == ALERT_MUTED || status == ALERT_FORGOTTEN) {
        name->away = no_period;
        name->flapping_ns = ALERT_LONG_AGO;
        name->is_flapping = false;
    }
    name->status = status;
    name->changed_ns = at_ns;
}

static void note_past_absence(struct alert_name *name, const struct alert_times *times,
                              const struct alert_period *absence, int64_t unmuted_ns)
{
    if (absence->status == ALERT_PRESENT) {
        return;
    }
    // An absence whose end this agent has observed is noted already.
    const bool has_returned = is_present(name->status) && absence->began_ns <= name->changed_ns;
    if (has_returned || absence->ended_ns <= name->changed_ns + alert_precision_ns(times)) {
        return;
    }
    // This agent may have seen the leave a moment late, but takes the return from the row.
    struct alert_period *open = &name->periods[0];
    if (is_missing(name->status) && is_fault(open) &&
        open->began_ns - absence->began_ns <= alert_precision_ns(times)) {
        open->began_ns = MIN(open->began_ns, absence->began_ns);
    }
    if (absence->ended_ns > unmuted_ns) {
        alert_name_note(name, times, absence->status, MAX(absence->began_ns, unmuted_ns));
    } else {
        alert_name_note(name, times, ALERT_MUTED, absence->began_ns);
    }
    alert_name_note(name, times, ALERT_PRESENT, absence->ended_ns);
}

// AL16: a row does not show whether an absence was behind the gateway, so only one that this agent
// has seen begin counts.
static bool may_have_been_behind(const struct alert_name *name, const struct alert_times *times,
                                 const struct alert_period *absence)
{
    if (!name->site.has_gateway) {
        return false;
    }
    if (!is_missing(name->status)) {
        return true;
    }
    return absence->began_ns > name->changed_ns + alert_precision_ns(times);
}

void alert_name_catch_up(struct alert_name *name, const struct alert_times *times,
                         const struct alert_register_view *view, int64_t since_ns)
{
    // The row has dropped the absence that this agent takes to be lasting, so that one has ended.
    const struct alert_period *oldest = &view->absences[ROW_ABSENCES - 1];
    const bool is_later = oldest->began_ns > name->changed_ns + alert_precision_ns(times);
    if (is_missing(name->status) && oldest->status != ALERT_PRESENT && is_later) {
        alert_name_note(name, times, ALERT_PRESENT, oldest->began_ns - 1);
    }
    for (int i = ROW_ABSENCES - 1; i >= 0 && view->status != ALERT_MUTED; i--) {
        const struct alert_period *absence = &view->absences[i];
        if (absence->ended_ns > since_ns && !may_have_been_behind(name, times, absence)) {
            note_past_absence(name, times, absence, view->unmuted_ns);
        }
    }
    if (!is_missing(view->status)) {
        // The hold has ended with the mute, so another agent's later message has had the return.
        const bool was_unmuted = name->status == ALERT_MUTED && view->status == ALERT_PRESENT;
        if (was_unmuted && view->unmuted_ns > name->changed_ns) {
            alert_name_note(name, times, ALERT_PRESENT, view->unmuted_ns);
        }
        alert_name_note(name, times, view->status, times->now_ns);
        return;
    }
    if (view->unmuted_ns > MAX(since_ns, view->since_ns)) {
        alert_name_note(name, times, ALERT_MUTED, view->unmuted_ns);
    }
    alert_name_note(name, times, view->status, MAX(view->since_ns, view->unmuted_ns));
}

int64_t alert_horizon_ns(const struct alert_times *times, int64_t covered_ns)
{
    return MIN(covered_ns, times->now_ns - alert_flap_window_ns(times));
}

bool alert_name_is_idle(const struct alert_name *name, int64_t horizon_ns)
{
    if (name->status == ALERT_FORGOTTEN) {
        return true;
    }
    if (is_missing(name->status) || name->site.is_needed) {
        return false;
    }
    return name->changed_ns <= horizon_ns;
}

// --- What a receiver knows (AL12) ----------------------------------------------------------------

// Whether the name was missing at that time. Returns `otherwise` if its history does not reach back
// so far.
static bool was_missing(const struct alert_name *name, int64_t at_ns, bool otherwise)
{
    for (int i = 0; i < 2; i++) {
        if (name->periods[i].began_ns <= at_ns) {
            return at_ns < name->periods[i].ended_ns;
        }
    }
    return otherwise;
}

// Returns the hash of the set at that time.
static uint64_t hash_at(const struct alert_knowledge *knowledge, const struct alert_name *names,
                        uint32_t count, int64_t at_ns)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (was_missing(&names[i], at_ns, knowledge->reported[i] == ALERT_LISTED)) {
            hash += names[i].hash;
        }
    }
    return hash;
}

static void adopt(const struct alert_knowledge *knowledge, const struct alert_name *names,
                  uint32_t count, int64_t at_ns, int64_t margin_ns)
{
    for (uint32_t i = 0; i < count; i++) {
        enum alert_reported *reported = &knowledge->reported[i];
        if (was_missing(&names[i], at_ns, *reported == ALERT_LISTED)) {
            *reported = ALERT_LISTED;
        } else if (*reported != ALERT_UNREPORTED && names[i].hold.began_ns <= at_ns - margin_ns) {
            *reported = ALERT_HELD;
        } else {
            *reported = ALERT_UNREPORTED;
        }
    }
}

bool alert_knowledge_update(struct alert_knowledge *knowledge, const struct alert_name *names,
                            uint32_t count, const struct alert_delivery *last,
                            const struct alert_times *times)
{
    // Another sender may have seen a hold begin later or end sooner, and so have reported the
    // return.
    const int64_t margin_ns = last->is_own ? 0 : alert_precision_ns(times);
    bool is_new = knowledge->covered_ns != last->covered_ns;
    knowledge->is_doubted = !last->is_known;
    if (is_new) {
        // The sender may have seen a change later than this agent. A change in doubt is reported
        // again.
        int64_t at_ns = last->covered_ns;
        if (hash_at(knowledge, names, count, at_ns) != last->set.hash) {
            at_ns -= alert_precision_ns(times);
        }
        adopt(knowledge, names, count, at_ns, margin_ns);
        knowledge->covered_ns = last->covered_ns;
    }
    // The sender may also have seen a change earlier than this agent. No history reaches back to
    // INT64_MIN, so the first hash is that of `reported`.
    const bool differs =
        last->is_known && hash_at(knowledge, names, count, INT64_MIN) != last->set.hash;
    if (differs && hash_at(knowledge, names, count, times->now_ns) == last->set.hash) {
        adopt(knowledge, names, count, times->now_ns, 0);
        is_new = true;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (knowledge->reported[i] == ALERT_HELD &&
            names[i].hold.ended_ns <= last->covered_ns + margin_ns) {
            knowledge->reported[i] = ALERT_UNREPORTED;
        }
    }
    return is_new;
}

const struct alert_period *alert_reported_period(const struct alert_knowledge *knowledge,
                                                 const struct alert_name *name,
                                                 const struct alert_times *times)
{
    for (int i = 0; i < 2 && name->periods[i].status != ALERT_PRESENT; i++) {
        if (name->periods[i].began_ns <= knowledge->covered_ns + alert_precision_ns(times)) {
            return &name->periods[i];
        }
    }
    return NULL;
}

// --- News ----------------------------------------------------------------------------------------

// AL8, AL10: returns when the leave of a missing name begins to count as an alarm.
static int64_t counts_ns(const struct alert_name *name, const struct alert_times *times)
{
    if (name->is_flapping) {
        return name->changed_ns + MAX(times->interval_ns - times->wait_ns, 0);
    }
    return name->changed_ns;
}

// AL9: whether the name has had an absence that has ended, and that no message has reported.
static bool has_unreported_absence(const struct alert_name *name, bool is_reported,
                                   int64_t covered_ns, const struct alert_times *times)
{
    if (name->away.ended_ns <= covered_ns) {
        return false;
    }
    // The last message has what began before it, unless its sender had not seen that yet.
    if (is_reported) {
        return name->away.began_ns > covered_ns + alert_precision_ns(times);
    }
    return name->away.began_ns > covered_ns - alert_precision_ns(times);
}

// AL10: returns when the name stops flapping, or ALERT_LONG_AGO.
static int64_t flapping_until_ns(const struct alert_name *name, const struct alert_times *times)
{
    return name->is_flapping ? name->changed_ns + alert_flap_window_ns(times) : ALERT_LONG_AGO;
}

// AL10: returns when a message about the name's flapping was last due.
static int64_t named_ns(const struct alert_name *name, const struct alert_times *times)
{
    if (times->repeat_ns == 0 || times->now_ns >= flapping_until_ns(name, times)) {
        return name->flapping_ns;
    }
    return times->now_ns - (times->now_ns - name->flapping_ns) % times->repeat_ns;
}

static unsigned items_of_missing(const struct alert_name *name, enum alert_reported reported,
                                 int64_t covered_ns, const struct alert_times *times)
{
    const int64_t from_ns = counts_ns(name, times);
    unsigned items = reported == ALERT_UNREPORTED ? ALERT_ITEM_NEW : 0;
    if (reported == ALERT_HELD) {
        items = ALERT_ITEM_AGAIN;
    }
    if (from_ns <= covered_ns || from_ns > times->now_ns) {
        return items;
    }
    if (name->is_flapping) {
        items |= ALERT_ITEM_STAYS_AWAY;
    } else if (name->periods[0].follows_mute && reported != ALERT_UNREPORTED) {
        items |= ALERT_ITEM_UNMUTED;
    }
    return items;
}

unsigned alert_items(const struct alert_knowledge *knowledge, const struct alert_name *names,
                     uint32_t index, const struct alert_times *times)
{
    const struct alert_name *name = &names[index];
    const bool is_reported = knowledge->reported[index] != ALERT_UNREPORTED;
    unsigned items = 0;
    // AL9: a receiver that misses the name needs no further absence of it, until it is back.
    const bool is_away = is_missing(name->status) || name->status == ALERT_LEAVE_PENDING;
    const bool is_missed = is_reported && is_away && !knowledge->is_doubted;
    if (!is_missed && has_unreported_absence(name, is_reported, knowledge->covered_ns, times)) {
        items |= ALERT_ITEM_WAS_AWAY;
    }
    if (named_ns(name, times) > knowledge->covered_ns) {
        items |= ALERT_ITEM_KEEPS_LEAVING;
    }
    switch (name->status) {
    case ALERT_MISSING:
    case ALERT_STOPPED:
        return items |
               items_of_missing(name, knowledge->reported[index], knowledge->covered_ns, times);
    case ALERT_PRESENT:
        return items | (is_reported ? ALERT_ITEM_BACK : 0);
    case ALERT_ENDED:
        return items | (is_reported ? ALERT_ITEM_ENDED : 0);
    case ALERT_FORGOTTEN:
        return items | (is_reported ? ALERT_ITEM_FORGOTTEN : 0);
    case ALERT_LEAVE_PENDING:
    case ALERT_MUTED:
    case ALERT_BEHIND:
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
    bool has_prompt_alarm; // some alarm does not wait for its site (AL15)
    int64_t released_ns;   // when the first alarm stopped being behind its gateway (AL16)
    struct alert_news news;
};

static void gather(struct gathering *gathering, int64_t at_ns)
{
    gathering->first_ns = MIN(gathering->first_ns, at_ns);
    gathering->last_ns = MAX(gathering->last_ns, at_ns);
}

// AL8: returns when the changes have gathered, or ALERT_NEVER if there are none.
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
        return;
    }
    if ((items & ALARMS) == 0) {
        return;
    }

    gather(&survey->leaves, from_ns);
    if (!name->site.waits) {
        survey->has_prompt_alarm = true;
    }
    if (name->site.release_ns != ALERT_NEVER) {
        survey->released_ns = MIN(survey->released_ns, from_ns);
    }
}

// Returns when the alarms have gathered, or ALERT_NEVER if there are none.
static int64_t alarm_ns(const struct survey *survey)
{
    const struct alert_times *times = survey->times;
    if (survey->leaves.first_ns == ALERT_NEVER) {
        return ALERT_NEVER;
    }
    // AL15: the rest of a silent site will leave within the gather time.
    if (!survey->has_prompt_alarm) {
        return survey->leaves.first_ns + alert_gather_ns(times);
    }

    const int64_t due_ns = gathered_ns(&survey->leaves, times);
    // AL16: a name has had its gather time since the gateway's return, so no later leave adds to
    // it.
    if (survey->released_ns != ALERT_NEVER) {
        return MIN(due_ns, survey->released_ns + times->wait_ns);
    }
    return due_ns;
}

static void survey_name(struct survey *survey, const struct alert_name *name,
                        enum alert_reported reported, unsigned items)
{
    struct alert_news *news = &survey->news;
    if (reported == ALERT_LISTED) {
        news->reported_hash += name->hash;
        news->reported_muted += name->status == ALERT_MUTED;
    }
    if (reported != ALERT_UNREPORTED && name->status == ALERT_LEAVE_PENDING) {
        // A report that cancels the leave changes no row.
        review_at(survey, survey->times->now_ns + NS_PER_S);
    }
    if (is_missing(name->status)) {
        survey_missing(survey, name, items);
    }
    const int64_t stable_ns = flapping_until_ns(name, survey->times);
    if (survey->times->now_ns < stable_ns) {
        news->has_flapping = true;
        review_at(survey, stable_ns);
    } else if ((items & ALERT_ITEM_BACK) != 0) {
        gather(&survey->returns, name->changed_ns);
        news->has_past |= reported == ALERT_HELD;
    }
    if ((items & ALERT_ITEM_WAS_AWAY) != 0) {
        gather(&survey->returns, name->away.ended_ns);
        news->has_past = true;
    }
    if (name->flapping_ns > survey->covered_ns) {
        news->other_ns = MIN(news->other_ns, name->flapping_ns);
    }
    if ((items & (ALERT_ITEM_ENDED | ALERT_ITEM_FORGOTTEN)) != 0) {
        news->other_ns = MIN(news->other_ns, name->changed_ns);
    }
    news->items_hash += items * name->hash;
}

struct alert_news alert_news_survey(const struct alert_knowledge *knowledge,
                                    const struct alert_name *names, uint32_t count,
                                    int64_t muted_ns, const struct alert_times *times)
{
    const struct gathering none = {ALERT_NEVER, ALERT_LONG_AGO};
    const int64_t reminder_ns = alert_reminder_ns(muted_ns, times->now_ns);
    struct survey survey = {.times = times,
                            .covered_ns = knowledge->covered_ns,
                            .leaves = none,
                            .returns = none,
                            .released_ns = ALERT_NEVER,
                            .news = {.other_ns = ALERT_NEVER, .review_ns = ALERT_NEVER}};
    for (uint32_t i = 0; i < count; i++) {
        survey_name(&survey, &names[i], knowledge->reported[i],
                    alert_items(knowledge, names, i, times));
    }
    if (reminder_ns > knowledge->covered_ns) {
        survey.news.other_ns = MIN(survey.news.other_ns, reminder_ns + alert_precision_ns(times));
    }
    if (muted_ns != ALERT_NEVER) {
        review_at(&survey, MAX(muted_ns, reminder_ns) + WEEK_NS);
    }
    survey.news.alarm_ns = alarm_ns(&survey);
    if (survey.returns.first_ns != ALERT_NEVER) {
        survey.news.other_ns = gathered_ns(&survey.returns, times);
    }
    return survey.news;
}
