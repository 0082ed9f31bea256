// SPDX-License-Identifier: MIT
#include "raw_values.h"

#include "spelling.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct option_def raw_values_service = {.name = "service",
                                              .type = TEXT,
                                              .argument = "SECTION",
                                              .is_secret = true,
                                              .is_per_group = true};

// --- The list ------------------------------------------------------------------------------------

bool raw_values_add_group(struct raw_values *raw_values, const char *group)
{
    for (int i = 0; i < raw_values->groups; i++) {
        if (strcmp(raw_values->group[i], group) == 0) {
            return true;
        }
    }
    if (raw_values->groups > GROUPS_MAX) {
        return true; // create_groups() reports the excess
    }
    raw_values->group[raw_values->groups] = strdup(group);
    return raw_values->group[raw_values->groups++] != NULL;
}

static bool grow(struct raw_values *raw_values)
{
    enum { STEP = 32 };
    if (raw_values->count % STEP != 0) {
        return true;
    }
    struct raw_value *all =
        realloc(raw_values->all, (size_t)(raw_values->count + STEP) * sizeof *all);
    if (all == NULL) {
        return false;
    }
    raw_values->all = all;
    return true;
}

// Returns the option that receives the value. That is `setting`, unless its name doubles as an
// alias for a file option and the value is not a number: --hosts FILE means --hosts-file FILE.
static const struct option_def *resolve_option(const struct option_def *setting, const char *text)
{
    bool is_number = strchr("+-0123456789", text[0]) != NULL;
    return setting->path_option == NULL || is_number ? setting
                                                     : option_by_name(setting->path_option);
}

bool raw_values_add(struct raw_values *raw_values, const struct option_def *setting,
                    enum precedence rank, const char *group, const char *where, const char *text)
{
    bool has_section = group != NULL && rank == FROM_SECTION;
    if (!grow(raw_values) || (has_section && !raw_values_add_group(raw_values, group))) {
        return false;
    }
    struct raw_value *raw = &raw_values->all[raw_values->count++];
    *raw = (struct raw_value){
        .setting = resolve_option(setting, text),
        .rank = rank,
        .group = group != NULL ? strdup(group) : NULL,
        .where = strdup(where),
        .text = spelling_canonical(setting, text),
    };
    return (group == NULL || raw->group != NULL) && raw->where != NULL && raw->text != NULL;
}

void raw_values_free(struct raw_values *raw_values)
{
    if (raw_values == NULL) {
        return;
    }
    for (int i = 0; i < raw_values->count; i++) {
        struct raw_value *raw = &raw_values->all[i];
        explicit_bzero(raw->text, strlen(raw->text)); // may be a password
        free(raw->group);
        free(raw->where);
        free(raw->text);
    }
    for (int i = 0; i < raw_values->groups; i++) {
        free(raw_values->group[i]);
    }
    diagnostics_clear(&raw_values->warnings);
    free(raw_values->all);
    json_decref(raw_values->sources);
    free(raw_values);
}

// --- Saving -------------------------------------------------------------------------------------

// The fields of a saved record, each NUL-terminated. A record with an empty name declares a group.
enum { FIELD_NAME, FIELD_RANK, FIELD_GROUP, FIELD_WHERE, FIELD_TEXT, FIELDS };

static void save_record(FILE *file, const char *name, const struct raw_value *raw)
{
    fprintf(file, "%s%c%d%c%s%c%s%c%s%c", name, 0, (int)raw->rank, 0,
            raw->group != NULL ? raw->group : "", 0, raw->where != NULL ? raw->where : "", 0,
            raw->text != NULL ? raw->text : "", 0);
}

void raw_values_save(const struct raw_values *raw_values, FILE *file)
{
    for (int i = 0; i < raw_values->groups; i++) {
        save_record(file, "", &(struct raw_value){.group = raw_values->group[i]});
    }
    for (int i = 0; i < raw_values->count; i++) {
        save_record(file, raw_values->all[i].setting->name, &raw_values->all[i]);
    }
}

static bool load_record(struct raw_values *raw_values, char *const *fields)
{
    const struct option_def *setting = strcmp(fields[FIELD_NAME], raw_values_service.name) == 0
                                           ? &raw_values_service
                                           : option_by_name(fields[FIELD_NAME]);
    enum precedence rank = (enum precedence)strtol(fields[FIELD_RANK], NULL, 10);
    if (setting == NULL) {
        return raw_values_add_group(raw_values, fields[FIELD_GROUP]);
    }
    return raw_values_add(raw_values, setting, rank,
                          fields[FIELD_GROUP][0] != '\0' ? fields[FIELD_GROUP] : NULL,
                          fields[FIELD_WHERE], fields[FIELD_TEXT]);
}

bool raw_values_load(struct raw_values *raw_values, FILE *file)
{
    char *fields[FIELDS] = {NULL};
    size_t sizes[FIELDS] = {0};
    int next = 0;
    bool is_valid = true;
    raw_values->is_loaded = true;
    while (is_valid && getdelim(&fields[next], &sizes[next], '\0', file) > 0) {
        next = (next + 1) % FIELDS;
        is_valid = next != 0 || load_record(raw_values, fields);
    }
    for (int i = 0; i < FIELDS; i++) {
        if (fields[i] != NULL) {
            explicit_bzero(fields[i], sizes[i]);
        }
        free(fields[i]);
    }
    return is_valid && next == 0 && feof(file);
}

// --- Applying the values -------------------------------------------------------------------------

// Reports an invalid value only once, even if the value applies to every group.
static void report_error(struct raw_value *raw, const char *error, struct diagnostics *diagnostics)
{
    const struct option_def *setting = raw->setting;
    bool is_shown = !setting->is_secret && setting->type != SWITCH;
    if (!raw->is_invalid) {
        char where[2 * PRINTABLE_MAX_BYTES];
        snprintf(where, sizeof where, "%s%s%s", raw->where, is_shown ? " " : "",
                 is_shown ? printable_text(raw->text).text : "");
        diagnostics_add(diagnostics, where, "%s", error);
    }
    raw->is_invalid = true;
}

// Checks the syntax of all values, including those that another value overrides.
static void check_all(struct raw_values *raw_values, struct diagnostics *diagnostics)
{
    struct option_value value;
    for (int i = 0; i < raw_values->count; i++) {
        struct raw_value *raw = &raw_values->all[i];
        const char *error = option_parse(raw->setting, raw->text, &value);
        if (error != NULL) {
            report_error(raw, error, diagnostics);
        }
    }
}

static void set_value(struct raw_value *raw, struct settings *settings,
                      struct group_settings *group, struct diagnostics *diagnostics)
{
    const char *error =
        raw->is_invalid ? NULL : option_apply(raw->setting, settings, group, raw->text);
    if (error != NULL) {
        report_error(raw, error, diagnostics);
    }
}

// Whether `raw` is a value of `setting` that applies to `group` (NULL: to the agent).
static bool applies_to(const struct raw_value *raw, const struct option_def *setting,
                       const char *group)
{
    return raw->setting == setting &&
           (raw->group == NULL || (group != NULL && strcmp(raw->group, group) == 0));
}

static bool is_same(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

// Returns the value in force for a single-valued setting, or NULL. The highest precedence wins, and
// among equals the last value.
static struct raw_value *find_effective(const struct raw_values *raw_values,
                                        const struct option_def *setting, const char *group)
{
    struct raw_value *best = NULL;
    for (int i = 0; i < raw_values->count; i++) {
        struct raw_value *raw = &raw_values->all[i];
        if (applies_to(raw, setting, group) && (best == NULL || raw->rank >= best->rank)) {
            best = raw;
        }
    }
    return best;
}

const char *raw_values_text(const struct raw_values *raw_values, const char *name)
{
    const struct raw_value *best = find_effective(raw_values, option_by_name(name), NULL);
    return best != NULL ? best->text : NULL;
}

bool raw_values_lack_transport(const struct raw_values *raw_values)
{
    return raw_values->groups > 0 && raw_values_text(raw_values, "transport") == NULL &&
           raw_values_text(raw_values, "link") == NULL;
}

const struct raw_value *raw_values_service_of(const struct raw_values *raw_values,
                                              const char *group)
{
    for (int i = raw_values->count - 1; i >= 0; i--) {
        const struct raw_value *raw = &raw_values->all[i];
        if (raw->setting == &raw_values_service && strcmp(raw->group, group) == 0) {
            return raw;
        }
    }
    return NULL;
}

json_t *raw_values_addresses_of(const struct raw_values *raw_values, const char *group)
{
    const struct raw_value *section = raw_values_service_of(raw_values, group);
    json_t *service = section != NULL ? json_loads(section->text, 0, NULL) : NULL;
    json_t *resources = json_object_get(service, "resources"), *addresses = json_array();
    for (size_t i = 0; i < json_array_size(resources); i++) {
        json_array_extend(addresses, json_object_get(json_array_get(resources, i), "addresses"));
    }
    json_decref(service);
    return addresses;
}

const char *raw_values_origin(const struct raw_values *raw_values, const char *name,
                              const char *text)
{
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        if (raw->text == text) {
            return raw->where;
        }
    }
    return name;
}

bool raw_values_is_effective(const struct raw_values *raw_values, const struct raw_value *raw,
                             const char *group)
{
    const struct option_def *setting = raw->setting;
    return setting->is_per_group == (group != NULL) && applies_to(raw, setting, group) &&
           (setting->may_repeat || find_effective(raw_values, setting, group) == raw);
}

static void apply(const struct raw_values *raw_values, const struct option_def *setting,
                  struct settings *settings, struct group_settings *group,
                  struct diagnostics *diagnostics)
{
    const char *name = group != NULL ? group->name : NULL;
    struct raw_value *best = setting->may_repeat ? NULL : find_effective(raw_values, setting, name);
    for (int i = 0; i < raw_values->count && setting->may_repeat; i++) {
        if (applies_to(&raw_values->all[i], setting, name)) {
            set_value(&raw_values->all[i], settings, group, diagnostics);
        }
    }
    if (best != NULL) {
        set_value(best, settings, group, diagnostics);
    }
}

// Creates the groups named on the command line, else those with a section in a file, else the group
// "default".
static void create_groups(const struct raw_values *raw_values, struct settings *settings,
                          struct diagnostics *diagnostics)
{
    const struct option_def *setting = option_by_name("group");
    int error_count = diagnostics->count;
    apply(raw_values, setting, settings, NULL, diagnostics);
    bool are_chosen = settings->group_count > 0;
    for (int i = 0; i < raw_values->groups && !are_chosen; i++) {
        const struct option_value value = {.settings = settings, .text = raw_values->group[i]};
        const char *error = setting->set_value(&value);
        if (error != NULL) {
            diagnostics_add(diagnostics, "group", "%s: %s", printable_text(value.text).text, error);
        }
    }
    if (settings->group_count == 0 && diagnostics->count == error_count) {
        setting->set_value(&(struct option_value){.settings = settings, .text = "default"});
    }
}

// Whether an earlier group has the same --peers or --hosts-file path. The groups would overwrite
// each other's file.
static bool shares_output_file(const struct settings *settings, const struct group_settings *group)
{
    bool is_shared = false;
    for (const struct group_settings *other = settings->groups; other < group; other++) {
        is_shared |= group->peers_file != NULL && is_same(group->peers_file, other->peers_file);
        is_shared |= group->hosts_file != NULL && is_same(group->hosts_file, other->hosts_file);
    }
    return is_shared;
}

// Checks combinations of settings that are individually valid.
static bool uses_scheme(const struct settings *settings, const char *scheme)
{
    const char *url = raw_values_text(settings->raw_values, "transport");
    bool uses = url != NULL && strncmp(url, scheme, strlen(scheme)) == 0;
    for (int i = 0; i < settings->added_link_count; i++) {
        uses |= strncmp(settings->added_links[i], scheme, strlen(scheme)) == 0;
    }
    return uses;
}

json_t *raw_values_service_member(const struct raw_values *raw_values, const char *group,
                                  const char *key)
{
    const struct raw_value *raw = raw_values_service_of(raw_values, group);
    json_t *service = raw != NULL ? json_loads(raw->text, 0, NULL) : NULL;
    json_t *member = json_incref(json_object_get(service, key));
    json_decref(service);
    return member;
}

static bool service_has(const struct settings *settings, const char *group, const char *key)
{
    json_t *member = raw_values_service_member(settings->raw_values, group, key);
    bool has = member != NULL && !json_is_false(member);
    json_decref(member);
    return has;
}

// The user's cycle, lease or settle may be too short for the gap that the profile lan has on Serf.
// The group then gets the gap of the other TCP transports, of which mistakes.c warns.
static void fit_profile_gap(struct settings *settings, struct group_settings *group,
                            struct diagnostics *diagnostics)
{
    struct raw_values *raw_values = settings->raw_values;
    const struct option_def *setting = option_by_name("gap");
    const struct raw_value *gap = find_effective(raw_values, setting, group->name);
    if (gap == NULL || gap->rank != FROM_PROFILE || strcmp(gap->text, LAN_GAP_SERF) != 0) {
        return;
    }
    if (actor_config_check(group->config) == ACTOR_OK) {
        return;
    }

    if (!raw_values_add(raw_values, setting, FROM_PROFILE, group->name, gap->where, LAN_GAP_TCP)) {
        diagnostics_add(diagnostics, "settings", "out of memory");
        return;
    }
    apply(raw_values, setting, settings, group, diagnostics);
}

// A hook on `*` may only log, so it does not count.
static bool has_steady_hook(const struct group_settings *group)
{
    for (int i = 0; i < group->hook_count; i++) {
        uint64_t events = group->hooks[i].events;
        if ((events & 1U << ACTOR_EVENT_STEADY) != 0 && !hook_spec_is_wildcard(events)) {
            return true;
        }
    }
    return false;
}

// Refuses work that each host would do alone. A runner is refused when it registers.
static void check_transport(const struct settings *settings, const struct group_settings *group,
                            const char *where, struct diagnostics *diagnostics)
{
    if (raw_values_service_of(settings->raw_values, group->name) != NULL &&
        raw_values_text(settings->raw_values, "transport") == NULL) {
        diagnostics_add(diagnostics, where, "a service" NEEDS_TRANSPORT);
    }
    if (!raw_values_lack_transport(settings->raw_values)) {
        return;
    }

    if (group->shards != NULL) {
        diagnostics_add(diagnostics, where, "`shards`" NEEDS_TRANSPORT);
    }
    if (has_steady_hook(group) && !group->never_leads) {
        diagnostics_add(diagnostics, where, "a hook on `steady`" NEEDS_TRANSPORT);
    }
}

static void check_groups(struct settings *settings, struct diagnostics *diagnostics)
{
    char where[80];
    for (int i = 0; i < settings->group_count; i++) {
        struct group_settings *group = &settings->groups[i];
        snprintf(where, sizeof where, "group %s", group->name);
        group->waits_for_all = service_has(settings, group->name, "wait_for_all");
        if (group->waits_for_all && actor_config_voters(group->config) == 0) {
            diagnostics_add(diagnostics, where, "wait-for-all needs `voters`, to know the hosts");
        }
        fit_profile_gap(settings, group, diagnostics);
        if (actor_config_check(group->config) != ACTOR_OK) {
            diagnostics_add(diagnostics, where, "%s", actor_config_why(group->config));
        }
        group->declares_shards = service_has(settings, group->name, "shards");
        check_transport(settings, group, where, diagnostics);
        if (group->declares_shards && group->shards != NULL) {
            diagnostics_add(diagnostics, where,
                            "`shards` outside the service is for hooks; remove it");
        }
        if ((group->shards != NULL || group->declares_shards) &&
            (group->is_strict || uses_scheme(settings, "serf:"))) {
            diagnostics_add(diagnostics, where, "%s",
                            group->is_strict
                                ? "a strict group has no shards; use its locks, or another group"
                                : "Serf cannot carry shards; use MQTT or UDP");
        }
        if (group->is_strict && actor_config_voters(group->config) > 0) {
            diagnostics_add(diagnostics, where,
                            "--voters and --strict exclude each other; a strict group has "
                            "--strict-voters");
        }
        const char *error =
            register_settings_complete(settings, raw_values_text(settings->raw_values, "transport"),
                                       raw_values_text(settings->raw_values, "prefix"), group);
        if (error != NULL) {
            diagnostics_add(diagnostics, where, "%s", error);
        }
        if (shares_output_file(settings, group)) {
            diagnostics_add(diagnostics, where,
                            "--peers and --hosts must name a different file for each group (set "
                            "them in each group's section; see actord.conf(5))");
        }
    }
}

// Lists add up, but a sum of voters has another majority than each of its parts.
static void check_voters(const struct raw_values *raw_values, const char *group,
                         struct diagnostics *diagnostics)
{
    const struct option_def *setting = option_by_name("voters");
    const struct raw_value *first = NULL;
    for (int i = 0; i < raw_values->count; i++) {
        struct raw_value *raw = &raw_values->all[i];
        if (!applies_to(raw, setting, group)) {
            continue;
        }
        if (first == NULL) {
            first = raw;
        }
        if (raw->rank != first->rank) {
            char error[DIAGNOSTIC_MAX_BYTES / 2];
            snprintf(error, sizeof error,
                     "the group %s also has the voters at %s; set each group's voters in one place",
                     group, first->where);
            report_error(raw, error, diagnostics);
            return;
        }
    }
}

void raw_values_apply(struct raw_values *raw_values, struct settings *settings,
                      struct diagnostics *diagnostics)
{
    check_all(raw_values, diagnostics);
    create_groups(raw_values, settings, diagnostics);
    for (int i = 0; i < settings->group_count; i++) {
        check_voters(raw_values, settings->groups[i].name, diagnostics);
    }
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        if (!setting->is_per_group && setting != option_by_name("group")) {
            apply(raw_values, setting, settings, NULL, diagnostics);
        }
        for (int j = 0; setting->is_per_group && j < settings->group_count; j++) {
            apply(raw_values, setting, settings, &settings->groups[j], diagnostics);
        }
    }
    if (diagnostics->count == 0) {
        check_groups(settings, diagnostics);
    }
}

// --- Comparing -----------------------------------------------------------------------------------

// Returns the next value of a repeatable setting, from position `*at` on, or NULL.
static const char *next_text(const struct raw_values *raw_values, const struct option_def *setting,
                             const char *group, int *at)
{
    while (*at < raw_values->count) {
        const struct raw_value *raw = &raw_values->all[(*at)++];
        if (applies_to(raw, setting, group)) {
            return raw->text;
        }
    }
    return NULL;
}

static bool is_same_in(const struct raw_values *a, const struct raw_values *b,
                       const struct option_def *setting, const char *group)
{
    int in_a = 0, in_b = 0;
    const char *text_a, *text_b;
    if (!setting->may_repeat) {
        const struct raw_value *best_a = find_effective(a, setting, group);
        const struct raw_value *best_b = find_effective(b, setting, group);
        return is_same(best_a != NULL ? best_a->text : NULL, best_b != NULL ? best_b->text : NULL);
    }
    do {
        text_a = next_text(a, setting, group, &in_a);
        text_b = next_text(b, setting, group, &in_b);
    } while (text_a != NULL && is_same(text_a, text_b));
    return text_a == text_b;
}

const struct option_def *raw_values_first_difference(const struct raw_values *a,
                                                     const struct raw_values *b, const char *group)
{
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        bool is_relevant = setting->is_per_group == (group != NULL) && !setting->is_live &&
                           setting != option_by_name("group");
        if (is_relevant && !is_same_in(a, b, setting, group)) {
            return setting;
        }
    }
    return NULL;
}
