// SPDX-License-Identifier: MIT
#include "alert_nodes.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "daemon/base/shared_traits.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// The nodes exist only during a survey, so that a fleet at rest needs no memory for them.
struct table {
    struct alert_node *nodes;
    struct source {
        const char *name, *details;
        uint64_t via_key; // register_key() of the gateway; 0: there is none
        bool has_past;    // the row has an absence
    } * sources;
    uint32_t count, capacity;
    uint32_t *slots; // twice the capacity; a node's index plus 1, by its key
    uint64_t seed;
};

// --- Labels --------------------------------------------------------------------------------------

// Starts at the labels of the details, and returns their end.
static const char *open_labels(struct traits *traits, const char *details)
{
    size_t len = 0;
    traits->rest = details != NULL ? traits_find_tags(details, &len) : NULL;
    return traits->rest != NULL ? traits->rest + len : NULL;
}

static uint32_t read_labels(void *context, uint32_t index, uint64_t labels[ALERT_LABELS_MAX])
{
    const struct table *table = context;
    struct traits traits;
    const char *end = open_labels(&traits, table->sources[index].details);
    uint32_t count = 0;
    while (count < ALERT_LABELS_MAX && traits_next(&traits) && traits.rest < end) {
        labels[count++] = fnv1a_text(traits.text);
    }
    return count;
}

static uint64_t read_via_key(const char *details)
{
    char gateway[TRAIT_BYTES];
    return traits_read_gateway(details, gateway) ? register_key(gateway) : 0;
}

// --- One name ------------------------------------------------------------------------------------

static enum alert_node_state state_of(const struct name_view *view)
{
    if (view->state == NAME_OFFLINE) {
        return name_has_ended(view) ? ALERT_NODE_ENDED : ALERT_NODE_OFFLINE;
    }
    if (view->state == NAME_ASLEEP) {
        return ALERT_NODE_ASLEEP;
    }
    return alert_is_leave_pending(view) ? ALERT_NODE_LEAVING : ALERT_NODE_ONLINE;
}

static int64_t heard_ns(const struct alert_survey *survey, const struct name_view *view)
{
    const int64_t seen_ns = alert_monotonic_ns(survey, view->entry->observed.seen_ms);
    // A member's `seen_ms` is then the start of the sleep, which may be its will.
    if (!view->is_station && view->state == NAME_ASLEEP) {
        return MIN(seen_ns, view->entry->member.heard_ns);
    }
    return seen_ns;
}

// Returns the will, the last report or the start of the sleep. `noticed_ns` is when the name was
// first known to be absent, which stands for the will of an idle member.
static int64_t began_ns(const struct alert_survey *survey, const struct name_view *view,
                        int64_t noticed_ns)
{
    const struct register_entry *entry = view->entry;
    if (view->is_station && view->state == NAME_OFFLINE) {
        return noticed_ns - entry->row.absences[0].lead_ms * NS_PER_MS;
    }
    // A member's leave has waited for its `leave-after`.
    if (view->state == NAME_OFFLINE) {
        return noticed_ns - row_leave_after_ns(&entry->row, MAX(survey->leave_after_ns, 0));
    }
    if (view->is_station && entry->observed.began_ns != 0) {
        return entry->observed.began_ns;
    }
    if (view->state == NAME_ASLEEP) {
        return alert_monotonic_ns(survey, entry->observed.seen_ms);
    }
    return noticed_ns;
}

static int64_t keepalive_ns(const struct name_view *view)
{
    if (!view->is_station) {
        return view->entry->member.keepalive_s * NS_PER_S;
    }
    // A station reports within its keepalive. A watch's interval is only the device's habit.
    if (view->entry->station.watches != 0) {
        return 0;
    }
    return view->entry->row.for_s * NS_PER_S;
}

// After an interruption, only the row shows when a name has left or returned.
static void recall(struct alert_node *node, const struct alert_survey *survey,
                   const struct name_view *view)
{
    const int64_t since_ns = alert_monotonic_ns(survey, view->since_ms);
    if (view->state == NAME_OFFLINE) {
        node->left_ns = since_ns;
    } else if (node->is_self) {
        node->returned_ns = survey->times->now_ns;
    } else if (view->entry->row.reason == NAME_RETURNED) {
        node->returned_ns = since_ns;
    }
}

static struct alert_node node_of(const struct alert_names *names, const struct alert_survey *survey,
                                 const struct name_view *view)
{
    const struct alert_name *record = alert_names_find(names, view);
    const bool is_member = !view->is_station;
    struct alert_node node = {.key = view->entry->key,
                              .state = state_of(view),
                              .heard_ns = heard_ns(survey, view),
                              .left_ns = survey->times->now_ns,
                              .returned_ns = ALERT_LONG_AGO,
                              .keepalive_ns = keepalive_ns(view),
                              .is_self = is_member && strcmp(view->name, survey->self) == 0,
                              .is_muted = view->is_muted};
    node.can_respond = is_member && !node.is_self && view->entry->row.has_leave_after;
    if (!names->is_current) {
        recall(&node, survey, view);
    }
    node.began_ns = began_ns(survey, view, node.left_ns);

    alert_site_memory_init(&node.memory);
    if (record != NULL) {
        node.memory = record->site;
        node.is_reported = alert_names_is_reported(names, record);
    }
    return node;
}

// --- The table -----------------------------------------------------------------------------------

// Returns the slot of the key, or the empty one for it.
static uint32_t *slot_of(const struct table *table, uint64_t key)
{
    const uint32_t size = 2 * table->capacity;
    uint32_t at = (uint32_t)splitmix_mix(key ^ table->seed) % size;
    while (table->slots[at] != 0 && table->nodes[table->slots[at] - 1].key != key) {
        at = (at + 1) % size;
    }
    return &table->slots[at];
}

// Returns false if out of memory.
static bool fill(struct table *table, const struct alert_names *names,
                 const struct alert_survey *survey)
{
    table->capacity = register_count(survey->group).total + 1;
    table->nodes = malloc(table->capacity * sizeof *table->nodes);
    table->sources = malloc(table->capacity * sizeof *table->sources);
    table->slots = calloc(table->capacity, 2 * sizeof *table->slots);
    if (table->nodes == NULL || table->sources == NULL || table->slots == NULL) {
        return false;
    }

    struct name_view view;
    struct name_cursor at = {0};
    while (table->count < table->capacity && register_walk(survey->group, &at, &view)) {
        // A name that was never seen has no labels, and is no gateway.
        if (view.entry == NULL || name_has_ended(&view)) {
            continue;
        }
        table->nodes[table->count] = node_of(names, survey, &view);
        table->sources[table->count] =
            (struct source){view.name, view.details, read_via_key(view.details),
                            view.entry->row.absences[0].left_ms != 0};
        *slot_of(table, view.entry->key) = ++table->count;
    }

    for (uint32_t i = 0; i < table->count; i++) {
        const uint64_t key = table->sources[i].via_key;
        const uint32_t number = key != 0 ? *slot_of(table, key) : 0;
        table->nodes[i].gateway = number != 0 ? number - 1 : ALERT_NO_NODE;
    }
    return true;
}

// Copies the nodes' memory into the records. Without memory for one, the name is simply missing.
static void keep(const struct table *table, struct alert_names *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        alert_site_memory_init(&names->records[i].site);
    }
    for (uint32_t i = 0; i < table->count; i++) {
        const struct alert_site_memory *memory = &table->nodes[i].memory;
        const bool is_recalled = !names->is_current && table->sources[i].has_past;
        if (!memory->is_needed && !(is_recalled && memory->has_gateway)) {
            continue;
        }
        struct alert_name *record = alert_names_add(names, table->sources[i].name);
        if (record != NULL) {
            record->site = *memory;
        }
    }
}

// --- Surveys -------------------------------------------------------------------------------------

// Whether a step can have an effect. It has none while no name has a gateway, leaves or returns.
static bool needs_step(const struct alert_names *names, const struct alert_survey *survey)
{
    if (names->site_effects.deadline_ns != ALERT_NEVER || names->sites.overheard.count > 0) {
        return true;
    }
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(survey->group, &at, &view);) {
        if (view.entry == NULL) {
            continue;
        }
        if (traits_may_have_gateway(view.details)) {
            return true;
        }

        const struct alert_name *record = alert_names_find(names, &view);
        const bool was_offline = record != NULL && record->site.left_ns != ALERT_NEVER;
        if (was_offline != (view.is_missing || view.is_excused)) {
            return true;
        }
        if (record != NULL && (record->site.has_gateway || record->site.behind > 0)) {
            return true;
        }
    }
    return false;
}

struct alert_question alert_nodes_survey(struct alert_names *names,
                                         const struct alert_survey *survey)
{
    if (!survey->is_caught_up || !needs_step(names, survey)) {
        return (struct alert_question){0};
    }

    struct table table = {.seed = names->seed};
    if (!fill(&table, names, survey)) {
        table.count = 0;
    }
    names->sites.nodes = table.nodes;
    names->sites.count = table.count;
    names->sites.read_labels = read_labels;
    names->sites.context = &table;
    names->site_effects = alert_sites_step(&names->sites, survey->times);
    keep(&table, names);

    names->sites.nodes = names->sites.context = NULL;
    free(table.nodes);
    free(table.sources);
    free(table.slots);
    return names->site_effects.question;
}

void alert_nodes_receive(struct alert_names *names, const struct name_view *sender,
                         const struct alert_question *question, int64_t now_ns)
{
    struct alert_name *record = alert_names_add(names, sender->name);
    if (record != NULL) {
        record->site.responded_ns = now_ns;
        record->site.is_needed = true;
    }

    if (names->sites.overheard.count == 0) {
        names->sites.overheard_ns = now_ns;
    }
    for (uint32_t i = 0; i < question->count; i++) {
        alert_question_add(&names->sites.overheard, question->keys[i]);
    }
}
