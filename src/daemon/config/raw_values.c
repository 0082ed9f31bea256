// SPDX-License-Identifier: MIT
#include "raw_values.h"

#include "spelling.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- The list ------------------------------------------------------------------------------------

bool givens_add_group(struct givens *givens, const char *group)
{
    for (int i = 0; i < givens->groups; i++) {
        if (strcmp(givens->group[i], group) == 0) {
            return true;
        }
    }
    if (givens->groups > GROUPS_MAX) {
        return true; // make_groups() reports the excess
    }
    givens->group[givens->groups] = strdup(group);
    return givens->group[givens->groups++] != NULL;
}

static bool grow(struct givens *givens)
{
    enum { STEP = 32 };
    if (givens->count % STEP != 0) {
        return true;
    }
    struct given *all = realloc(givens->all, (size_t)(givens->count + STEP) * sizeof *all);
    if (all == NULL) {
        return false;
    }
    givens->all = all;
    return true;
}

// Two settings may share a name: one takes a number, and the other the path of a file.
static const struct setting *find_meant(const struct setting *setting, const char *text)
{
    bool is_number = strchr("+-0123456789", text[0]) != NULL;
    return setting->path_for == NULL || is_number ? setting : setting_named(setting->path_for);
}

bool givens_add(struct givens *givens, const struct setting *setting, enum rank rank,
                const char *group, const char *where, const char *text)
{
    if (!grow(givens) || (group != NULL && !givens_add_group(givens, group))) {
        return false;
    }
    struct given *given = &givens->all[givens->count++];
    *given = (struct given){
        .setting = find_meant(setting, text),
        .rank = rank,
        .group = group != NULL ? strdup(group) : NULL,
        .where = strdup(where),
        .text = spelling_canonical(setting, text),
    };
    return (group == NULL || given->group != NULL) && given->where != NULL && given->text != NULL;
}

void givens_free(struct givens *givens)
{
    if (givens == NULL) {
        return;
    }
    for (int i = 0; i < givens->count; i++) {
        struct given *given = &givens->all[i];
        explicit_bzero(given->text, strlen(given->text)); // may be a password
        free(given->group);
        free(given->where);
        free(given->text);
    }
    for (int i = 0; i < givens->groups; i++) {
        free(givens->group[i]);
    }
    free(givens->all);
    free(givens);
}

// --- Saving -------------------------------------------------------------------------------------

// A record has these fields, each NUL-terminated. A record without a name declares a section.
enum { FIELD_NAME, FIELD_RANK, FIELD_GROUP, FIELD_WHERE, FIELD_TEXT, FIELDS };

static void save_record(FILE *file, const char *name, const struct given *given)
{
    fprintf(file, "%s%c%d%c%s%c%s%c%s%c", name, 0, (int)given->rank, 0,
            given->group != NULL ? given->group : "", 0, given->where != NULL ? given->where : "",
            0, given->text != NULL ? given->text : "", 0);
}

void givens_save(const struct givens *givens, FILE *file)
{
    for (int i = 0; i < givens->groups; i++) {
        save_record(file, "", &(struct given){.group = givens->group[i]});
    }
    for (int i = 0; i < givens->count; i++) {
        save_record(file, givens->all[i].setting->name, &givens->all[i]);
    }
}

static bool load_record(struct givens *givens, char *const *fields)
{
    const struct setting *setting = setting_named(fields[FIELD_NAME]);
    enum rank rank = (enum rank)strtol(fields[FIELD_RANK], NULL, 10);
    if (setting == NULL) {
        return givens_add_group(givens, fields[FIELD_GROUP]);
    }
    return givens_add(givens, setting, rank, rank == BY_SECTION ? fields[FIELD_GROUP] : NULL,
                      fields[FIELD_WHERE], fields[FIELD_TEXT]);
}

bool givens_load(struct givens *givens, FILE *file)
{
    char *fields[FIELDS] = {NULL};
    size_t sizes[FIELDS] = {0};
    int next = 0;
    bool is_valid = true;
    while (is_valid && getdelim(&fields[next], &sizes[next], '\0', file) > 0) {
        next = (next + 1) % FIELDS;
        is_valid = next != 0 || load_record(givens, fields);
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
static void refuse(struct given *given, const char *fault, struct faults *faults)
{
    const struct setting *setting = given->setting;
    bool is_shown = !setting->is_secret && setting->type != SWITCH;
    if (!given->is_refused) {
        char where[2 * SHOWN_MAX_BYTES];
        snprintf(where, sizeof where, "%s%s%s", given->where, is_shown ? " " : "",
                 is_shown ? shown_word(given->text).text : "");
        faults_add(faults, where, "%s", fault);
    }
    given->is_refused = true;
}

// Validates overridden values too.
static void check_all(struct givens *givens, struct faults *faults)
{
    struct value value;
    for (int i = 0; i < givens->count; i++) {
        struct given *given = &givens->all[i];
        const char *fault = setting_read(given->setting, given->text, &value);
        if (fault != NULL) {
            refuse(given, fault, faults);
        }
    }
}

static void take(struct given *given, struct settings *settings, struct group_settings *group,
                 struct faults *faults)
{
    const char *fault =
        given->is_refused ? NULL : setting_take(given->setting, settings, group, given->text);
    if (fault != NULL) {
        refuse(given, fault, faults);
    }
}

// `group` may be NULL.
static bool concerns(const struct given *given, const struct setting *setting, const char *group)
{
    return given->setting == setting &&
           (given->group == NULL || (group != NULL && strcmp(given->group, group) == 0));
}

static bool is_same(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

// Returns the effective value of a single-valued setting, the last of the highest rank, or NULL.
static struct given *find_best(const struct givens *givens, const struct setting *setting,
                               const char *group)
{
    struct given *best = NULL;
    for (int i = 0; i < givens->count; i++) {
        struct given *given = &givens->all[i];
        if (concerns(given, setting, group) && (best == NULL || given->rank >= best->rank)) {
            best = given;
        }
    }
    return best;
}

const char *givens_text(const struct givens *givens, const char *name)
{
    const struct given *best = find_best(givens, setting_named(name), NULL);
    return best != NULL ? best->text : NULL;
}

const char *givens_where(const struct givens *givens, const char *name, const char *text)
{
    for (int i = 0; i < givens->count; i++) {
        const struct given *given = &givens->all[i];
        if (given->text == text) {
            return given->where;
        }
    }
    return name;
}

bool givens_is_effective(const struct givens *givens, const struct given *given, const char *group)
{
    const struct setting *setting = given->setting;
    return setting->of_group == (group != NULL) && concerns(given, setting, group) &&
           (setting->may_repeat || find_best(givens, setting, group) == given);
}

static void apply(const struct givens *givens, const struct setting *setting,
                  struct settings *settings, struct group_settings *group, struct faults *faults)
{
    const char *name = group != NULL ? group->name : NULL;
    struct given *best = setting->may_repeat ? NULL : find_best(givens, setting, name);
    for (int i = 0; i < givens->count && setting->may_repeat; i++) {
        if (concerns(&givens->all[i], setting, name)) {
            take(&givens->all[i], settings, group, faults);
        }
    }
    if (best != NULL) {
        take(best, settings, group, faults);
    }
}

// Creates the groups named on the command line, else those with a section in a file, else the group
// "default".
static void make_groups(const struct givens *givens, struct settings *settings,
                        struct faults *faults)
{
    static const struct value standard = {.text = "default"};
    const struct setting *setting = setting_named("group");
    int found = faults->count;
    apply(givens, setting, settings, NULL, faults);
    bool are_chosen = settings->group_count > 0;
    for (int i = 0; i < givens->groups && !are_chosen; i++) {
        const struct value value = {.text = givens->group[i]};
        const char *fault = setting->take(settings, NULL, &value);
        if (fault != NULL) {
            faults_add(faults, "group", "%s: %s", shown_word(value.text).text, fault);
        }
    }
    if (settings->group_count == 0 && faults->count == found) {
        setting->take(settings, NULL, &standard);
    }
}

// Two groups with the same output file would overwrite each other.
static bool has_file_of_another(const struct settings *settings, const struct group_settings *group)
{
    bool has = false;
    for (const struct group_settings *other = settings->groups; other < group; other++) {
        has |= group->peers_file != NULL && is_same(group->peers_file, other->peers_file);
        has |= group->hosts_file != NULL && is_same(group->hosts_file, other->hosts_file);
    }
    return has;
}

// Checks combinations of settings that are individually valid.
static void check_groups(const struct settings *settings, struct faults *faults)
{
    char where[80];
    for (int i = 0; i < settings->group_count; i++) {
        const struct group_settings *group = &settings->groups[i];
        snprintf(where, sizeof where, "group %s", group->name);
        if (actor_config_check(group->config) != ACTOR_OK) {
            faults_add(faults, where, "%s", actor_config_why(group->config));
        }
        if (has_file_of_another(settings, group)) {
            faults_add(faults, where,
                       "--peers and --hosts must name another file for each group (see sections in "
                       "actord.conf(5))");
        }
    }
}

void givens_apply(struct givens *givens, struct settings *settings, struct faults *faults)
{
    check_all(givens, faults);
    make_groups(givens, settings, faults);
    for (int i = 0; i < settings_count; i++) {
        const struct setting *setting = &settings_table[i];
        if (!setting->of_group && setting != setting_named("group")) {
            apply(givens, setting, settings, NULL, faults);
        }
        for (int j = 0; setting->of_group && j < settings->group_count; j++) {
            apply(givens, setting, settings, &settings->groups[j], faults);
        }
    }
    if (faults->count == 0) {
        check_groups(settings, faults);
    }
}

// --- Comparing -----------------------------------------------------------------------------------

// Returns the next value of a repeatable setting, from position `*at` on, or NULL.
static const char *next_text(const struct givens *givens, const struct setting *setting,
                             const char *group, int *at)
{
    while (*at < givens->count) {
        const struct given *given = &givens->all[(*at)++];
        if (concerns(given, setting, group)) {
            return given->text;
        }
    }
    return NULL;
}

static bool is_same_in(const struct givens *a, const struct givens *b,
                       const struct setting *setting, const char *group)
{
    int in_a = 0, in_b = 0;
    const char *text_a, *text_b;
    if (!setting->may_repeat) {
        const struct given *best_a = find_best(a, setting, group);
        const struct given *best_b = find_best(b, setting, group);
        return is_same(best_a != NULL ? best_a->text : NULL, best_b != NULL ? best_b->text : NULL);
    }
    do {
        text_a = next_text(a, setting, group, &in_a);
        text_b = next_text(b, setting, group, &in_b);
    } while (text_a != NULL && is_same(text_a, text_b));
    return text_a == text_b;
}

const struct setting *givens_differ(const struct givens *a, const struct givens *b,
                                    const char *group)
{
    for (int i = 0; i < settings_count; i++) {
        const struct setting *setting = &settings_table[i];
        bool matters = setting->of_group == (group != NULL) && !setting->is_live &&
                       setting != setting_named("group");
        if (matters && !is_same_in(a, b, setting, group)) {
            return setting;
        }
    }
    return NULL;
}
