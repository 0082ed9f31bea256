// SPDX-License-Identifier: MIT
#include "alert_changes.h"

#include "base/util/time_units.h"
#include "presence/stations/station_absence.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

enum { DESCRIBED_MAX = 5, UNKNOWN_LENGTH = -1 };
enum { ITEMS_MISSING = ALERT_ITEM_NEW | ALERT_ITEM_UNMUTED | ALERT_ITEM_STILL };

// For how long a name was away, and why. For several names, a range and a common cause.
struct account {
    int64_t seconds, longest; // the latter counts only if it is larger
    enum absence_cause cause;
    bool is_mixed;      // the causes differ
    bool began_earlier; // an absence has no known beginning, so `seconds` is only a lower bound
};

struct sentence {
    const struct alert_request *request;
    const struct alert_changes *changes;
    unsigned items;
    struct trait_census census; // `link` counts the names with the trait that are not meant
    struct ranking shared, others;
    struct account accounts[SHARED_SHOWN];
};

// --- Rankings ------------------------------------------------------------------------------------

uint32_t ranking_size(const struct ranking *ranking)
{
    return MIN(ranking->count, (uint32_t)RANKED_MAX);
}

static bool precedes(struct ranked a, struct ranked b)
{
    return a.score != b.score ? a.score > b.score : strverscmp(a.name, b.name) < 0;
}

void ranking_add(struct ranking *ranking, const char *name, int64_t score)
{
    const struct ranked item = {name, score};
    const uint32_t size = ranking_size(ranking);
    uint32_t at = 0, end = size;
    ranking->count++;
    if (size == RANKED_MAX && !precedes(item, ranking->items[size - 1])) {
        return;
    }
    while (at < end) {
        const uint32_t middle = (at + end) / 2;
        if (precedes(item, ranking->items[middle])) {
            end = middle;
        } else {
            at = middle + 1;
        }
    }
    memmove(ranking->items + at + 1, ranking->items + at, (size - at) * sizeof item);
    ranking->items[at] = item;
}

void alert_write_names(struct alert_list list, const struct ranking *names)
{
    uint32_t i = 0;
    while (i < ranking_size(names) &&
           alert_list_add(&list, alert_word(names->items[i].name).text)) {
        i++;
    }
    alert_list_end(&list, names->count - i);
}

// --- One name ------------------------------------------------------------------------------------

static unsigned items_at(const struct alert_request *request, uint32_t index)
{
    const struct alert_name *records = request->names->records;
    unsigned items = 0;
    if (alert_shows_changes(request)) {
        items = alert_items(request->knowledge, records, index, request->times);
    }
    if (records[index].status != ALERT_MISSING && records[index].status != ALERT_STOPPED) {
        return items;
    }
    if ((items & (ALERT_ITEM_NEW | ALERT_ITEM_UNMUTED | ALERT_ITEMS_UNSTABLE)) != 0) {
        return items;
    }
    return items | ALERT_ITEM_STILL;
}

unsigned alert_items_of(const struct alert_request *request, const struct name_view *view)
{
    const struct alert_names *names = request->names;
    const struct alert_name *name = alert_names_find(names, view);
    if (name == NULL) {
        return 0;
    }
    return items_at(request, (uint32_t)(name - names->records));
}

// Returns the period that the sentence is about, or NULL if it gives no length.
static const struct alert_period *period_of(const struct sentence *sentence,
                                            const struct alert_name *name)
{
    const struct alert_request *request = sentence->request;
    if (sentence->items == ALERT_ITEM_WAS_AWAY) {
        return &name->away;
    }
    // After several absences, no single length describes a return.
    const struct alert_period *reported =
        alert_reported_period(request->knowledge, name, request->times);
    return sentence->items == ALERT_ITEM_BACK && reported == &name->periods[0] ? reported : NULL;
}

static struct account account_of(const struct sentence *sentence, const struct alert_name *name,
                                 const struct name_view *view)
{
    const struct alert_period *period = period_of(sentence, name);
    struct account account = {.seconds = UNKNOWN_LENGTH};
    if (period == NULL) {
        return account;
    }
    account.seconds = (period->ended_ns - period->began_ns) / NS_PER_S;
    // No row has an expected name's first absence, and a member's row may lag.
    const struct absence *absence = view->entry != NULL ? &view->entry->row.absences[0] : NULL;
    if (absence == NULL || absence->left_ms == 0) {
        return account;
    }
    if (period->began_ns != name->periods[0].began_ns) {
        return account;
    }
    account.cause = absence->cause;
    // A past absence counts only the time in which the name was missing.
    if (sentence->items != ALERT_ITEM_BACK && period->follows_mute) {
        return account;
    }
    account.began_earlier = absence->began_earlier;
    if (!absence->is_open) {
        account.seconds =
            absence->missing_ms != 0 ? absence->missing_ms / MS_PER_S : UNKNOWN_LENGTH;
    }
    return account;
}

static void add_account(struct account *sum, struct account account)
{
    const bool is_shorter = account.seconds != UNKNOWN_LENGTH && account.seconds < sum->seconds;
    if (is_shorter || sum->seconds == UNKNOWN_LENGTH) {
        sum->seconds = account.seconds;
    }
    sum->longest = MAX(sum->longest, account.seconds);
    if (account.began_earlier) {
        sum->began_earlier = true;
    }
    if (sum->cause == ABSENCE_UNKNOWN) {
        sum->cause = account.cause;
    } else if (account.cause != ABSENCE_UNKNOWN && account.cause != sum->cause) {
        sum->is_mixed = true;
    }
}

static void write_account(struct alert_text *item, unsigned items, struct account account)
{
    if (account.seconds != UNKNOWN_LENGTH) {
        const struct alert_word least = alert_duration(account.seconds);
        const struct alert_word most = alert_duration(MAX(account.seconds, account.longest));
        alert_text_add(item, " %s %s%s", items == ALERT_ITEM_BACK ? "after" : "for",
                       account.began_earlier ? "at least " : "", least.text);
        // A site's devices differ a little anyway, and a lower bound has no upper end.
        const bool has_range = !account.began_earlier && account.longest > account.seconds * 3 / 2;
        if (has_range && strcmp(least.text, most.text) != 0) {
            alert_text_add(item, " to %s", most.text);
        }
    }
    if (account.cause != ABSENCE_UNKNOWN && !account.is_mixed) {
        alert_text_add(item, " (%s)", absence_cause_text(account.cause));
    }
}

static struct alert_text describe_name(const struct sentence *sentence, const char *text)
{
    const struct alert_request *request = sentence->request;
    struct alert_text item = {0};
    struct name_view view;
    alert_text_add(&item, "%s", alert_word(text).text);
    if (!register_look_up(request->group, text, &view)) {
        return item;
    }
    const struct alert_name *name = alert_names_find(request->names, &view);
    write_account(&item, sentence->items, account_of(sentence, name, &view));
    // AL16: the count is that of the labels, since the wills may not have arrived yet.
    if ((sentence->items & ITEMS_MISSING) != 0 && name->site.behind > 0) {
        alert_text_add(&item, " (%" PRIu32 " behind it)", name->site.behind);
    }
    if ((alert_items_of(request, &view) & sentence->items & ALERT_ITEM_STAYS_AWAY) != 0) {
        const int64_t seconds = (request->times->now_ns - name->changed_ns) / NS_PER_S;
        alert_text_add(&item, " (now missing for %s)", alert_duration(seconds).text);
    }
    return item;
}

// --- What the names share ------------------------------------------------------------------------

// Whether the sentence omits the name, because "New" has given it by a trait.
static bool is_given(const struct sentence *sentence, const struct name_view *view)
{
    const struct alert_changes *changes = sentence->changes;
    if (sentence->items != ALERT_ITEM_STILL || changes->given_count == 0) {
        return false;
    }
    struct traits traits;
    traits.rest = view->details;
    while (traits_next(&traits)) {
        for (uint32_t i = 0; i < changes->given_count; i++) {
            if (strcmp(traits.text, changes->given[i]) == 0) {
                return true;
            }
        }
    }
    return false;
}

static bool is_meant(const struct sentence *sentence, const struct name_view *view)
{
    if ((alert_items_of(sentence->request, view) & sentence->items) == 0) {
        return false;
    }
    return !is_given(sentence, view);
}

// Whether a name that the sentence is not about has returned too. The wills of a site spread, so
// some of its names may be back, some were away, and some were missing too briefly for either.
static bool has_returned_too(const struct sentence *sentence, const struct name_view *view)
{
    const struct alert_request *request = sentence->request;
    if (sentence->items != ALERT_ITEM_BACK && sentence->items != ALERT_ITEM_WAS_AWAY) {
        return false;
    }
    const struct alert_name *name = alert_names_find(request->names, view);
    return name != NULL && name->periods[0].ended_ns > request->knowledge->covered_ns;
}

// Yields the names that are meant, without a walk of the whole register. Start with `*index` at 0.
static const struct alert_name *next_meant(const struct sentence *sentence, uint32_t *index,
                                           struct name_view *view)
{
    const struct alert_request *request = sentence->request;
    const struct alert_name *records = request->names->records;
    while (*index < request->names->count) {
        const uint32_t at = (*index)++;
        if ((items_at(request, at) & sentence->items) == 0) {
            continue;
        }
        if (register_look_up(request->group, records[at].text, view) && !is_given(sentence, view)) {
            return &records[at];
        }
    }
    return NULL;
}

// Counts the traits of the names that are meant. Returns how many of them may be shared.
static uint32_t count_meant(struct sentence *sentence)
{
    uint32_t candidates = 0;
    struct name_view view;
    for (uint32_t at = 0; next_meant(sentence, &at, &view) != NULL;) {
        struct traits traits;
        struct trait_count *count;
        traits.rest = view.details;
        while (traits_next(&traits) &&
               (count = trait_census_add(&sentence->census, traits.text)) != NULL) {
            candidates -= trait_is_shared(count);
            count->fresh++;
            count->missing++;
            candidates += trait_is_shared(count);
        }
    }
    return candidates;
}

// Adds the other names, until no candidate is left.
static void count_others(struct sentence *sentence, uint32_t candidates)
{
    struct name_cursor at = {0};
    struct name_view view;
    while (candidates > 0 && register_walk(sentence->request->group, &at, &view)) {
        struct traits traits;
        traits.rest = is_meant(sentence, &view) ? NULL : view.details;
        while (traits_next(&traits)) {
            struct trait_count *count = trait_census_find(&sentence->census, traits.text);
            if (count == NULL || !trait_is_shared(count)) {
                continue;
            }
            // An alarm counts all that are missing, whenever they left.
            if (sentence->items == ALERT_ITEM_NEW && view.is_missing) {
                count->missing++;
            } else if (view.state == NAME_OFFLINE) {
                count->link += !name_has_ended(&view);
            } else if (has_returned_too(sentence, &view)) {
                count->link++;
            } else {
                count->present++;
                candidates--;
            }
        }
    }
}

static void rank_shared(struct sentence *sentence)
{
    const struct trait_count *count;
    count_others(sentence, count_meant(sentence));
    for (size_t i = 0; (count = trait_census_at(&sentence->census, i)) != NULL; i++) {
        if (trait_is_shared(count)) {
            ranking_add(&sentence->shared, count->text, count->missing);
        }
    }
}

// Adds each name to the accounts of the first `shown` shared traits that it has, or else to the
// other names.
static void distribute(struct sentence *sentence, uint32_t shown)
{
    const struct alert_name *name;
    struct name_view view;
    sentence->others.count = 0;
    for (uint32_t i = 0; i < shown; i++) {
        sentence->accounts[i] = (struct account){.seconds = UNKNOWN_LENGTH};
    }
    for (uint32_t at = 0; (name = next_meant(sentence, &at, &view)) != NULL;) {
        struct traits traits;
        bool is_listed = false;
        traits.rest = shown > 0 ? view.details : NULL;
        while (traits_next(&traits)) {
            for (uint32_t i = 0; i < shown; i++) {
                if (strcmp(traits.text, sentence->shared.items[i].name) == 0) {
                    add_account(&sentence->accounts[i], account_of(sentence, name, &view));
                    is_listed = true;
                }
            }
        }
        if (!is_listed) {
            ranking_add(&sentence->others, view.name, view.since_ms);
        }
    }
}

static struct alert_text describe_trait(const struct sentence *sentence, uint32_t number)
{
    const struct ranked trait = sentence->shared.items[number];
    const bool is_all = trait_census_find(&sentence->census, trait.name)->link == 0;
    struct alert_text item = {0};
    json_t *json = trait_json(trait.name);
    const char *key, *value;
    if (json_unpack(json, "{ss ss}", "key", &key, "value", &value) == 0) {
        alert_text_add(&item, "%s%" PRId64 " with %s=%s", is_all ? "all " : "", trait.score,
                       alert_word(key).text, alert_word(value).text);
        write_account(&item, sentence->items, sentence->accounts[number]);
    }
    json_decref(json);
    return item;
}

void alert_write_changes(struct alert_list list, struct alert_changes *changes, unsigned items,
                         uint32_t count)
{
    if (count == 0) {
        return;
    }
    struct sentence sentence = {.request = changes->request, .changes = changes, .items = items};
    if (trait_is_shared(&(struct trait_count){.fresh = count})) {
        rank_shared(&sentence);
    }
    const uint32_t shared = MIN(sentence.shared.count, (uint32_t)SHARED_SHOWN);
    distribute(&sentence, shared);
    while (list.shown < shared &&
           alert_list_add(&list, describe_trait(&sentence, list.shown).bytes)) {
    }
    if (list.shown < shared) {
        distribute(&sentence, list.shown); // the names of the traits that did not fit
    }
    for (uint32_t i = 0; i < list.shown && items == ALERT_ITEM_NEW; i++) {
        snprintf(changes->given[changes->given_count++], TRAIT_BYTES, "%s",
                 sentence.shared.items[i].name);
    }
    const struct ranking *others = &sentence.others;
    const bool are_bare = (items & ITEMS_MISSING) != 0;
    const uint32_t most = are_bare ? RANKED_MAX : DESCRIBED_MAX;
    uint32_t i = 0;
    while (i < MIN(others->count, most) &&
           alert_list_add(&list, describe_name(&sentence, others->items[i].name).bytes)) {
        i++;
    }
    alert_list_end(&list, others->count - i);
    trait_census_free(&sentence.census);
}
