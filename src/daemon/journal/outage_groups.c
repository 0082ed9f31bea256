// SPDX-License-Identifier: MIT
#include "outage_groups.h"

#include "base/os/clock.h"
#include "daemon/base/shared_traits.h"
#include "presence/stations/station_absence.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    // The wills and expiries of one site are spread over up to 242 s, and so are its returns.
    TOGETHER_MS = 5 * 60 * 1000,
    REPEAT_MS = 60 * 60 * 1000,
    DAY_MS = 24 * 60 * 60 * 1000,
    OPEN_GROUPS_MAX = 16, // an outage without a trait is compared with so many of the latest groups
    NAMES_DEFAULT = 20,
};

// Groups, links and items are numbered from 1, so that 0 means none.
struct item {
    struct outage outage;
    uint32_t group;
    // A series is a name's outages, of which each has followed the last within REPEAT_MS.
    uint32_t series_length; // only in the first item of a series
    struct item *series;    // that first item; NULL: the outage has no known end
    bool is_flap;           // the outage belongs in its name's own line
};

enum standing { STANDING_UNKNOWN, STANDING_PRESENT, STANDING_MISSING };

struct name {
    const char *text, *tags;
    bool is_muted;
    enum standing standing;
    uint32_t item;          // its outage, while it is missing
    uint32_t repeats_group; // of its last outage, if no other name was in that
    const struct item *last_in_series;
};

// A change of one name's standing.
struct step {
    int64_t time_ms;
    uint32_t order, name, item;
    enum standing standing;
    const char *tags;
};

// An element of a trait's list of outages, which begins with the latest.
struct link {
    uint32_t item, next;
};

struct group {
    const char *trait;  // or NULL
    uint32_t holders;   // of the trait
    uint32_t count;     // of items
    bool repeats;       // all are outages of one name
    bool began_earlier; // only for a group by time: no outage has a known beginning
    int64_t last_leave_ms, first_end_ms, last_end_ms;
    // Set at the end:
    struct item **items; // the first to begin comes first
    const struct outage *last_to_end;
    int64_t until_ms;
};

struct outage_groups {
    struct buffer names, items, steps, links, groups;
    struct trait_census census;
    size_t names_max; // that the page lists for each group
    bool lacks_memory;
};

#define ITEMS(buffer, type) ((struct type *)(void *)(buffer).bytes)
#define COUNT(buffer, type) (buffer_len(&(buffer)) / sizeof(struct type))
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

// Returns the new element's number, or 0 if out of memory.
static uint32_t append(struct outage_groups *g, struct buffer *buffer, const void *element,
                       size_t size)
{
    if (!buffer_add(buffer, element, size)) {
        g->lacks_memory = true;
        return 0;
    }
    return (uint32_t)(buffer_len(buffer) / size);
}

static struct item *item_at(const struct outage_groups *g, uint32_t number)
{
    return &ITEMS(g->items, item)[number - 1];
}

static struct group *group_at(const struct outage_groups *g, uint32_t number)
{
    return &ITEMS(g->groups, group)[number - 1];
}

static struct name *name_of(const struct outage_groups *g, uint32_t number)
{
    return &ITEMS(g->names, name)[number];
}

// For comparisons, each kind of end other than a return is one time, long after every return.
static int64_t end_of(const struct outage *outage)
{
    switch (outage->end) {
    case OUTAGE_RETURNED:
        break;
    case OUTAGE_FORGOTTEN:
        return INT64_MAX / 8;
    case OUTAGE_END_UNKNOWN:
        return INT64_MAX / 4;
    case OUTAGE_LASTS:
        return INT64_MAX / 2;
    }
    return outage->until_ms;
}

// --- Input ---------------------------------------------------------------------------------------

static void add_step(struct outage_groups *g, struct step step)
{
    step.order = (uint32_t)COUNT(g->steps, step);
    append(g, &g->steps, &step, sizeof step);
}

void outage_groups_add_arrival(struct outage_groups *g, uint32_t name, int64_t time_ms)
{
    add_step(g, (struct step){.time_ms = time_ms, .name = name, .standing = STANDING_PRESENT});
}

void outage_groups_add(struct outage_groups *g, const struct outage *outage)
{
    const struct item item = {.outage = *outage};
    add_step(g, (struct step){.time_ms = outage->from_ms,
                              .name = outage->name,
                              .item = append(g, &g->items, &item, sizeof item),
                              .standing = STANDING_MISSING,
                              .tags = outage->tags});
    if (outage->end == OUTAGE_RETURNED) {
        outage_groups_add_arrival(g, outage->name, outage->until_ms);
    } else if (outage_lacks_end(outage)) {
        add_step(g, (struct step){.time_ms = outage->until_ms, .name = outage->name});
    }
}

void outage_groups_add_name(struct outage_groups *g, const char *name, const char *tags,
                            bool is_muted)
{
    const struct name added = {.text = name, .tags = tags, .is_muted = is_muted};
    append(g, &g->names, &added, sizeof added);
}

// --- Names that share a trait --------------------------------------------------------------------

// Visits the trait's open outages that have followed each other closely, except those that a trait
// with as many holders explains. Moves them to `group` unless that is 0. Returns their number.
static uint32_t take_fresh(struct outage_groups *g, const struct trait_count *trait, int64_t now_ms,
                           uint32_t group)
{
    uint32_t count = 0;
    int64_t later_ms = now_ms;
    for (uint32_t at = trait->link; at != 0; at = ITEMS(g->links, link)[at - 1].next) {
        const uint32_t number = ITEMS(g->links, link)[at - 1].item;
        struct item *item = item_at(g, number);
        if (later_ms - item->outage.from_ms > TOGETHER_MS) {
            break;
        }
        if (name_of(g, item->outage.name)->item != number) {
            continue; // it has ended
        }
        if (item->group != 0 && group_at(g, item->group)->holders >= trait->missing) {
            continue;
        }
        later_ms = item->outage.from_ms;
        count++;
        if (group != 0) {
            item->group = group;
        }
    }
    return count;
}

static void note_leave(struct outage_groups *g, struct trait_count *trait, const struct step *step)
{
    const struct link link = {step->item, trait->link};
    trait->link = append(g, &g->links, &link, sizeof link);
    // Counting the fresh names takes long, and they are at most all that are missing.
    trait->fresh = trait->missing;
    if (!trait_is_shared(trait)) {
        return;
    }
    trait->fresh = take_fresh(g, trait, step->time_ms, 0);
    if (trait_is_shared(trait)) {
        const struct group group = {.trait = trait->text, .holders = trait->missing};
        take_fresh(g, trait, step->time_ms, append(g, &g->groups, &group, sizeof group));
    }
}

static void take_step(struct outage_groups *g, const struct step *step)
{
    struct name *name = name_of(g, step->name);
    struct traits old = {.rest = name->standing != STANDING_UNKNOWN ? name->tags : NULL};
    while (traits_next(&old)) {
        struct trait_count *trait = trait_census_find(&g->census, old.text);
        trait->present -= name->standing == STANDING_PRESENT;
        trait->missing -= name->standing == STANDING_MISSING;
    }
    name->standing = step->standing;
    name->tags = step->tags;
    name->item = step->item;
    for (struct traits traits = {.rest = name->tags}; traits_next(&traits);) {
        struct trait_count *trait = trait_census_add(&g->census, traits.text);
        if (trait == NULL) {
            g->lacks_memory = true;
            return;
        }
        trait->present += name->standing == STANDING_PRESENT;
        trait->missing += name->standing == STANDING_MISSING;
        if (name->standing == STANDING_MISSING) {
            note_leave(g, trait, step);
        }
    }
}

static int compare_steps(const void *left, const void *right)
{
    const struct step *a = left, *b = right;
    return a->time_ms != b->time_ms ? COMPARE(a->time_ms, b->time_ms) : COMPARE(a->order, b->order);
}

// Replays the history, and applies the alerts' rule at each leave.
static void group_by_traits(struct outage_groups *g)
{
    struct step *steps = ITEMS(g->steps, step);
    const size_t count = COUNT(g->steps, step);
    // No line says when tags change, so a name has those of its next outage, or its latest.
    for (size_t i = count; i-- > 0;) {
        struct name *name = name_of(g, steps[i].name);
        if (steps[i].tags != NULL) {
            name->tags = steps[i].tags;
        }
        steps[i].tags = name->tags;
    }
    qsort(steps, count, sizeof *steps, compare_steps);
    for (size_t i = 0; i < count && !g->lacks_memory; i++) {
        take_step(g, &steps[i]);
    }
}

// --- Names that left and returned together -------------------------------------------------------

static int compare_beginnings(const void *left, const void *right)
{
    const struct item *a = *(struct item *const *)left, *b = *(struct item *const *)right;
    if (a->group != b->group) {
        return COMPARE(a->group, b->group);
    }
    if (a->outage.from_ms != b->outage.from_ms) {
        return COMPARE(a->outage.from_ms, b->outage.from_ms);
    }
    return COMPARE(a, b);
}

static int compare_ends(const void *left, const void *right)
{
    const struct item *a = *(struct item *const *)left, *b = *(struct item *const *)right;
    if (a->group != b->group) {
        return COMPARE(a->group, b->group);
    }
    return COMPARE(end_of(&a->outage), end_of(&b->outage));
}

// Returns how many of the sorted items are in the first one's group.
static size_t run_length(struct item *const *items, size_t count)
{
    size_t len = 1;
    while (len < count && items[len]->group == items[0]->group) {
        len++;
    }
    return len;
}

// A site is back when most of its names are. One that stays away much longer has its own trouble.
static void release_stragglers(struct item **items, size_t count)
{
    qsort(items, count, sizeof(struct item *), compare_ends);
    for (size_t first = 0, end; first < count; first = end) {
        end = first + run_length(items + first, count - first);
        size_t next = (first + end) / 2 + 1;
        while (next < end &&
               end_of(&items[next]->outage) - end_of(&items[next - 1]->outage) <= TOGETHER_MS) {
            next++;
        }
        while (next < end) {
            items[next++]->group = 0;
        }
    }
}

static bool fits(const struct group *group, const struct outage *outage)
{
    if (group->trait != NULL || outage->from_ms - group->last_leave_ms > TOGETHER_MS) {
        return false;
    }
    // A name that was dead at the first start has not failed with one whose time is known.
    if (outage->began_earlier != group->began_earlier) {
        return false;
    }
    // All were missing at one time, or a busy fleet's whole week would be one group.
    if (outage->from_ms >= group->first_end_ms) {
        return false;
    }
    if (end_of(outage) < group->first_end_ms - TOGETHER_MS) {
        return false;
    }
    return end_of(outage) <= group->last_end_ms + TOGETHER_MS;
}

static void group_by_time(struct outage_groups *g, struct item *item)
{
    const struct outage *outage = &item->outage;
    const uint32_t last = (uint32_t)COUNT(g->groups, group);
    for (uint32_t i = 0; i < MIN(last, OPEN_GROUPS_MAX) && item->group == 0; i++) {
        if (fits(group_at(g, last - i), outage)) {
            item->group = last - i;
        }
    }
    if (item->group == 0) {
        const struct group empty = {.began_earlier = outage->began_earlier,
                                    .first_end_ms = end_of(outage)};
        item->group = append(g, &g->groups, &empty, sizeof empty);
    }
    if (item->group != 0) {
        struct group *group = group_at(g, item->group);
        group->count++;
        group->last_leave_ms = outage->from_ms;
        group->first_end_ms = MIN(group->first_end_ms, end_of(outage));
        group->last_end_ms = MAX(group->last_end_ms, end_of(outage));
    }
}

// --- Names that keep leaving ---------------------------------------------------------------------

static void add_to_series(struct outage_groups *g, struct item *item)
{
    struct name *name = name_of(g, item->outage.name);
    const struct item *last = name->last_in_series;
    if (item->outage.end != OUTAGE_RETURNED) {
        return;
    }

    item->series = item;
    if (last != NULL && item->outage.from_ms - last->outage.until_ms <= REPEAT_MS) {
        item->series = last->series;
    }
    item->series->series_length++;
    name->last_in_series = item;
}

// The outages of unrelated flapping names often overlap, and so do those of all names behind a
// failing router. A trial grouping by time tells the two apart: an outage is a flap if its series
// has more outages than its group has names.
static void mark_flaps(struct outage_groups *g, struct item **items, size_t count)
{
    const struct buffer real_groups = g->groups;
    g->groups = (struct buffer){0};
    for (size_t i = 0; i < count; i++) {
        group_by_time(g, items[i]);
        add_to_series(g, items[i]);
    }

    for (size_t i = 0; i < count && !g->lacks_memory; i++) {
        struct item *item = items[i];
        if (item->series != NULL) {
            item->is_flap = item->series->series_length > group_at(g, item->group)->count;
        }
        item->group = 0;
    }

    buffer_free(&g->groups);
    g->groups = real_groups;
}

static void group_alone(struct outage_groups *g, struct item *item)
{
    const struct group group = {.count = 1, .last_end_ms = item->outage.until_ms};
    item->group = append(g, &g->groups, &group, sizeof group);
}

// A name that keeps leaving would otherwise push all others off the page.
static void group_repeats(struct outage_groups *g, struct item *item)
{
    struct name *name = name_of(g, item->outage.name);
    if (group_at(g, item->group)->count > 1 || item->outage.end != OUTAGE_RETURNED) {
        return;
    }
    struct group *last = name->repeats_group != 0 ? group_at(g, name->repeats_group) : NULL;
    if (last != NULL && item->outage.from_ms - last->last_end_ms <= REPEAT_MS) {
        last->repeats = true;
        last->last_end_ms = item->outage.until_ms;
        item->group = name->repeats_group;
    }
    name->repeats_group = item->group;
}

// --- All groups ----------------------------------------------------------------------------------

// Groups the items that share no trait, which are sorted by their beginnings.
static void group_rest(struct outage_groups *g, struct item **items, size_t count)
{
    mark_flaps(g, items, count);
    for (size_t i = 0; i < count && !g->lacks_memory; i++) {
        if (!items[i]->is_flap) {
            group_by_time(g, items[i]);
        }
    }

    // The flaps get their groups last, so that no other outage can join one.
    for (size_t i = 0; i < count && !g->lacks_memory; i++) {
        if (items[i]->is_flap) {
            group_alone(g, items[i]);
        }
    }
    for (size_t i = 0; i < count && !g->lacks_memory; i++) {
        group_repeats(g, items[i]);
    }
}

// Gives every item a group, and every group its items. A group may be left without any.
static void form_groups(struct outage_groups *g, struct item **items, size_t count)
{
    group_by_traits(g);
    release_stragglers(items, count);
    qsort(items, count, sizeof(struct item *), compare_beginnings);
    if (items[0]->group == 0) {
        group_rest(g, items, run_length(items, count));
    }
    if (g->lacks_memory) {
        return;
    }
    qsort(items, count, sizeof(struct item *), compare_beginnings);
    for (size_t i = 0; i < count; i++) {
        struct group *group = group_at(g, items[i]->group);
        const struct outage *outage = &items[i]->outage;
        if (group->items == NULL) {
            group->items = items + i;
            group->count = (uint32_t)run_length(items + i, count - i);
            group->last_to_end = outage;
        } else if (end_of(outage) > end_of(group->last_to_end)) {
            group->last_to_end = outage;
        }
        group->until_ms = MAX(group->until_ms, outage->until_ms);
    }
}

// --- The page ------------------------------------------------------------------------------------

static uint32_t count_names(const struct group *group)
{
    return group->repeats ? 1 : group->count;
}

static int compare_texts(const void *a, const void *b)
{
    return strverscmp(*(const char *const *)a, *(const char *const *)b);
}

static json_t *names_json(const struct outage_groups *g, const struct group *group)
{
    const uint32_t count = count_names(group);
    const char **texts = calloc(count + 1, sizeof *texts);
    if (texts == NULL) {
        return NULL;
    }
    for (uint32_t i = 0; i < count; i++) {
        texts[i] = name_of(g, group->items[i]->outage.name)->text;
    }
    qsort(texts, count, sizeof *texts, compare_texts);
    json_t *names = json_array();
    for (uint32_t i = 0; i < MIN(count, g->names_max); i++) {
        json_array_append_new(names, json_string(texts[i]));
    }
    free(texts);
    return names;
}

// Only an outage that lasts can count, since the journal has no mutes.
static int count_muted(const struct outage_groups *g, const struct group *group)
{
    int count = 0;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct outage *outage = &group->items[i]->outage;
        count += outage->end == OUTAGE_LASTS && name_of(g, outage->name)->is_muted;
    }
    return count;
}

static void count_word(json_t *counts, const char *word)
{
    if (word != NULL && word[0] != '\0') {
        const json_int_t count = json_integer_value(json_object_get(counts, word));
        json_object_set_new(counts, word, json_integer(count + 1));
    }
}

static json_t *group_json(const struct outage_groups *g, const struct group *group)
{
    static const char *const ends[] = {[OUTAGE_RETURNED] = "returned",
                                       [OUTAGE_END_UNKNOWN] = "unknown",
                                       [OUTAGE_FORGOTTEN] = "unknown",
                                       [OUTAGE_LASTS] = "lasts"};
    const struct outage *first = &group->items[0]->outage;
    const enum outage_end end = group->last_to_end->end;
    const struct utc_text from = utc_text(first->from_ms), until = utc_text(group->until_ms);
    json_t *causes = json_object(), *reasons = json_object();
    json_t *shared = group->trait != NULL ? trait_json(group->trait) : NULL;
    const int64_t length_ms =
        group->count == 1 ? first->length_ms : group->until_ms - first->from_ms;
    int missing = 0;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct outage *outage = &group->items[i]->outage;
        count_word(causes, absence_cause_text(outage->cause));
        count_word(reasons, outage->reason);
        missing += outage->end == OUTAGE_LASTS;
    }
    json_object_set_new(shared, "total", json_integer(group->holders));
    return json_pack("{s:s, s:b, s:s?, s:s, s:f, s:i, s:i, s:i, s:i, s:o, s:o?, s:o, s:o, s:o*}",
                     "from", from.text, "earlier", first->began_earlier, "until",
                     end == OUTAGE_RETURNED ? until.text : NULL, "end", ends[end], "length_s",
                     (double)length_ms / (double)MS_PER_S, "count", (int)group->count, "total",
                     (int)count_names(group), "missing", missing, "muted", count_muted(g, group),
                     "names", names_json(g, group), "shared", shared, "causes", causes, "reasons",
                     reasons, "forgotten", end == OUTAGE_FORGOTTEN ? json_true() : NULL);
}

static int compare_newest_first(const void *left, const void *right)
{
    const struct item *a = ((const struct group *)left)->items[0];
    const struct item *b = ((const struct group *)right)->items[0];
    if (a->outage.from_ms != b->outage.from_ms) {
        return COMPARE(b->outage.from_ms, a->outage.from_ms);
    }
    return COMPARE(b, a);
}

// Moves the groups that touch the period to the front, the newest first. Returns their number.
static size_t select_groups(struct outage_groups *g, int64_t from_ms)
{
    struct group *groups = ITEMS(g->groups, group);
    size_t count = 0;
    for (size_t i = 0; i < COUNT(g->groups, group); i++) {
        if (groups[i].items != NULL && groups[i].until_ms >= from_ms) {
            groups[count++] = groups[i];
        }
    }
    if (count > 0) {
        qsort(groups, count, sizeof *groups, compare_newest_first);
    }
    return count;
}

static json_t *page_json(struct outage_groups *g, const struct outage_page *page, size_t matches)
{
    const struct group *largest = NULL;
    json_t *list = json_array();
    for (size_t i = 0; i < matches; i++) {
        const struct group *group = &ITEMS(g->groups, group)[i];
        const bool is_on_page = i >= page->offset && i - page->offset < page->limit;
        if (is_on_page && json_array_append_new(list, group_json(g, group)) != 0) {
            g->lacks_memory = true;
        }
        if (group->until_ms < page->until_ms - DAY_MS) {
            continue;
        }
        if (largest == NULL || count_names(group) > count_names(largest)) {
            largest = group;
        }
    }
    return json_pack("{s:I, s:o, s:o}", "matches", (json_int_t)matches, "outages", list, "largest",
                     largest != NULL ? group_json(g, largest) : json_null());
}

json_t *outage_groups_page(struct outage_groups *g, const struct outage_page *page, size_t *matches)
{
    const size_t count = COUNT(g->items, item);
    struct item **items = calloc(count + 1, sizeof(struct item *));
    if (items == NULL || g->lacks_memory) {
        free(items);
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        items[i] = &ITEMS(g->items, item)[i];
    }
    if (count > 0) {
        form_groups(g, items, count);
    }
    g->names_max = page->names_max != 0 ? page->names_max : NAMES_DEFAULT;
    *matches = select_groups(g, page->from_ms);
    json_t *result = page_json(g, page, *matches);
    free(items);
    if (g->lacks_memory) {
        json_decref(result);
        return NULL;
    }
    return result;
}

// --- Life cycle ----------------------------------------------------------------------------------

struct outage_groups *outage_groups_new(void)
{
    return calloc(1, sizeof(struct outage_groups));
}

void outage_groups_free(struct outage_groups *g)
{
    if (g == NULL) {
        return;
    }
    buffer_free(&g->names);
    buffer_free(&g->items);
    buffer_free(&g->steps);
    buffer_free(&g->links);
    buffer_free(&g->groups);
    trait_census_free(&g->census);
    free(g);
}
