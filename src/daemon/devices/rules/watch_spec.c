// SPDX-License-Identifier: MIT
#include "watch_spec.h"

#include "base/format/duration.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "watch_families.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { EVERY_MAX_S = 604800, NAME_MAX_BYTES = 64, TAGS_MAX_BYTES = 400, PLACEHOLDER_BYTES = 3 };
enum { PREFIX_MAX_BYTES = 200 }; // leaves room for the filter of any family

const char *const watch_keys[] = {"topic", "family", "every", "online", "offline", "wills",
                                  "name",  "tag",    "names", "prefix", NULL};

bool watch_key_is_list(const char *key)
{
    return strcmp(key, "online") == 0 || strcmp(key, "offline") == 0 || strcmp(key, "tag") == 0 ||
           strcmp(key, "names") == 0;
}

// --- Filters and patterns ------------------------------------------------------------------------

bool watch_matches(const struct watch *watch, const char *topic)
{
    const char *filter = watch->topic;
    if (*topic == '$' && *filter != '$') {
        return false; // as at the broker
    }
    while (*filter != '#') {
        if (*filter == '+') {
            topic += strcspn(topic, "/");
            filter++;
        } else if (*topic == '\0') {
            return *filter == '\0' || strcmp(filter, "/#") == 0;
        } else if (*filter++ != *topic++) {
            return false;
        }
    }
    return true;
}

// A * stands for any text. After a mismatch, only the last * needs to take one more byte.
static bool matches_pattern(const char *pattern, const char *name)
{
    const char *after_star = NULL, *taken = NULL;
    while (*name != '\0') {
        if (*pattern == '*') {
            after_star = ++pattern;
            taken = name;
        } else if (*pattern == *name) {
            pattern++;
            name++;
        } else if (after_star != NULL) {
            pattern = after_star;
            name = ++taken;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

static bool is_limited(const struct watch *watch)
{
    return watch->names.items[0] != NULL;
}

bool watch_has_name(const struct watch *watch, const char *name)
{
    for (const char *const *pattern = watch->names.items; *pattern != NULL; pattern++) {
        if (matches_pattern(*pattern, name)) {
            return true;
        }
    }
    return !is_limited(watch);
}

bool watch_selects_name(const struct watch *watch, const char *name)
{
    if (is_limited(watch)) {
        return watch_has_name(watch, name);
    }
    return watch->name != NULL && strcmp(watch->name, name) == 0;
}

const struct watch *watches_find(const struct watches *watches, const char *topic)
{
    for (int i = 0; i < watches->count; i++) {
        const struct watch *watch = &watches->all[i];
        char name[WATCH_TEXT_BYTES];
        if (!watch_matches(watch, topic)) {
            continue;
        }
        if (!is_limited(watch) || (watch_name(watch, topic, name) && watch_has_name(watch, name))) {
            return watch;
        }
    }
    return NULL;
}

static int count_wildcards(const char *filter)
{
    int count = 0;
    for (; *filter != '\0'; filter++) {
        count += *filter == '+';
    }
    return count;
}

// Returns the number of the placeholder that begins at `at`, or 0.
static int placeholder(const char *at)
{
    bool is_placeholder = at[0] == '{' && at[1] >= '1' && at[1] <= '9' && at[2] == '}';
    return is_placeholder ? at[1] - '0' : 0;
}

// Returns the part of a matching topic that begins at the filter's + of that number.
static const char *find_level(const char *filter, const char *topic, int number)
{
    for (; *filter != '+' || --number > 0; filter++) {
        topic += *filter == '+' ? strcspn(topic, "/") : 1;
    }
    return topic;
}

bool watch_expand(const struct watch *watch, const char *pattern, const char *topic,
                  char text[WATCH_TEXT_BYTES])
{
    size_t used = 0;
    while (*pattern != '\0') {
        const char *part = pattern;
        size_t len = 1;
        if (placeholder(pattern) != 0) {
            part = find_level(watch->topic, topic, placeholder(pattern));
            len = strcspn(part, "/");
            pattern += PLACEHOLDER_BYTES;
        } else {
            pattern += 1;
        }
        if (used + len >= WATCH_TEXT_BYTES) {
            return false;
        }
        memcpy(text + used, part, len);
        used += len;
    }
    text[used] = '\0';
    return true;
}

// Turns PREFIX/bridge/state into PREFIX-bridge.
static void name_gateway(const char *topic, char name[WATCH_TEXT_BYTES])
{
    snprintf(name, WATCH_TEXT_BYTES, "%.*s", (int)(strrchr(topic, '/') - topic), topic);
    for (char *slash = strchr(name, '/'); slash != NULL; slash = strchr(slash, '/')) {
        *slash = '-';
    }
}

// Replaces the end of a name that is too long by a hash of the whole.
static void shorten(char name[WATCH_TEXT_BYTES])
{
    if (strlen(name) <= NAME_MAX_BYTES) {
        return;
    }
    size_t kept = NAME_MAX_BYTES - strlen("-01234567");
    // NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): strlen() has read the byte
    while (kept > 0 && ((uint8_t)name[kept] & 0xc0) == 0x80) { // inside a character of UTF-8
        kept--;
    }
    snprintf(name + kept, WATCH_TEXT_BYTES - kept, "-%08" PRIx32, fnv1a32_text(name));
}

bool watch_name(const struct watch *watch, const char *topic, char name[WATCH_TEXT_BYTES])
{
    if (watch->is_named_by_prefix) {
        name_gateway(watch->topic, name);
    } else if (!watch_expand(watch, watch->name != NULL ? watch->name : "{1}", topic, name)) {
        return false;
    }
    if (family_is_zigbee(watch->row)) {
        shorten(name);
    }
    return true;
}

bool watch_has_same_prefix(const struct watch *watch, const struct watch *other)
{
    if (watch->prefix == NULL || other->prefix == NULL) {
        return watch->prefix == other->prefix;
    }
    return strcmp(watch->prefix, other->prefix) == 0;
}

bool watch_has_state_topic(const struct watch *watch)
{
    return watch->every_s == 0 && strchr(watch->topic, '#') == NULL;
}

static uint64_t hash_list(uint64_t hash, const struct watch_list *list)
{
    for (const char *const *item = list->items; *item != NULL; item++) {
        hash = fnv1a(hash, *item, strlen(*item) + 1);
    }
    return splitmix_mix(hash);
}

uint64_t watch_hash(const struct watch *watch)
{
    char rules[32];
    snprintf(rules, sizeof rules, "%u %d %d", (unsigned)watch->every_s, watch->ignores_wills,
             watch->is_auto);
    const struct watch_list texts = {
        {rules, watch->topic, watch->name != NULL ? watch->name : "{1}"}};
    const uint64_t hash =
        hash_list(hash_list(hash_list(FNV1A_BASIS, &texts), &watch->online), &watch->offline);
    // Without `names`, the hash is that of release 0.7.0.
    return is_limited(watch) ? hash_list(hash, &watch->names) : hash;
}

// --- Checks, which return NULL or what is wrong --------------------------------------------------

static bool is_control(char c)
{
    return (unsigned char)c < ' ' || c == '\x7f';
}

static const char *filter_error(const char *filter)
{
    if (*filter == '\0' || strlen(filter) >= WATCH_TEXT_BYTES) {
        return "the topic must have at least one and at most 255 bytes";
    }
    for (const char *at = filter; *at != '\0'; at++) {
        bool begins_level = at == filter || at[-1] == '/';
        bool ends_level = at[1] == '\0' || at[1] == '/';
        if (is_control(*at)) {
            return "the topic must have no control characters";
        }
        if (*at == '+' && !(begins_level && ends_level)) {
            return "a + must be a whole level of the topic";
        }
        if (*at == '#' && !(begins_level && at[1] == '\0')) {
            return "a # must be the whole last level of the topic";
        }
    }
    return NULL;
}

static const char *pattern_error(const char *pattern, int wildcards)
{
    for (const char *at = pattern; *at != '\0'; at++) {
        if (is_control(*at)) {
            return "`name` and `tag` must have no control characters";
        }
        if (*at == '{' && (placeholder(at) == 0 || placeholder(at) > wildcards)) {
            return "a placeholder is {1} to {9}, and needs a `topic` with that many +";
        }
    }
    return NULL;
}

static const char *name_error(const char *name, int wildcards)
{
    if (name == NULL) {
        return wildcards > 0 ? NULL
                             : "the topic needs a + in the place of the device's name, as in "
                               "tele/+/LWT, or the watch needs a `name`";
    }
    if (*name == '\0' || strlen(name) > NAME_MAX_BYTES || strpbrk(name, "/+#") != NULL) {
        return "`name` must have 1 to 64 bytes, without /, + or #";
    }
    return pattern_error(name, wildcards);
}

// Whether the default name would ignore a + that can tell two devices apart.
static bool is_ambiguous(const struct watch *watch, const char *filter)
{
    int wildcards = count_wildcards(filter);
    // Among readings, the last level is the kind of reading.
    if (watch->every_s != 0 && filter[strlen(filter) - 1] == '+') {
        wildcards--;
    }
    return watch->name == NULL && wildcards > 1;
}

static const char *tags_error(const struct watch *watch, int wildcards)
{
    size_t bytes = 0;
    for (const char *const *tag = watch->tags.items; *tag != NULL; tag++) {
        const size_t key_len = strcspn(*tag, "={");
        if (key_len == 0 || (*tag)[key_len] != '=') {
            return "a `tag` must be KEY=TEXT, as in \"site={1}\"";
        }
        if (watch->family != NULL && strncmp(*tag, "family=", key_len + 1) == 0) {
            return "a family sets the tag `family` itself";
        }
        if (pattern_error(*tag, wildcards) != NULL) {
            return pattern_error(*tag, wildcards);
        }
        bytes += strlen(*tag);
    }
    return bytes > TAGS_MAX_BYTES ? "the tags must have at most 400 bytes together" : NULL;
}

static const char *words_error(const struct watch *watch)
{
    for (const char *const *a = watch->online.items; *a != NULL; a++) {
        for (const char *const *b = watch->offline.items; *b != NULL; b++) {
            if (strcasecmp(*a, *b) == 0) {
                return "a word must not be in both `online` and `offline`";
            }
        }
    }
    return NULL;
}

static const char *names_error(const struct watch *watch)
{
    for (const char *const *pattern = watch->names.items; *pattern != NULL; pattern++) {
        if (**pattern == '\0' || strpbrk(*pattern, "/+#") != NULL) {
            return "`names` has names without /, + or #, in which * is any text, as in "
                   "\"shellyht-*\"";
        }
    }
    return NULL;
}

// --- Sections ------------------------------------------------------------------------------------

// These accept NULL for an absent key, and return false for a bad value.
static bool parse_list(const json_t *value, struct watch_list *list)
{
    if (value == NULL || json_is_string(value)) {
        list->items[0] = json_string_value(value);
        return true;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (i == WATCH_LIST_MAX || !json_is_string(json_array_get(value, i))) {
            return false;
        }
        list->items[i] = json_string_value(json_array_get(value, i));
    }
    return json_array_size(value) > 0;
}

static bool parse_every(const json_t *value, uint32_t *every_s)
{
    double seconds = json_number_value(value);
    int64_t every_ns;
    if (json_is_string(value) && duration_parse(json_string_value(value), &every_ns)) {
        seconds = (double)every_ns / NS_PER_S;
    }
    if (value != NULL && (seconds < 1 || seconds > (double)EVERY_MAX_S)) {
        return false;
    }
    *every_s = (uint32_t)seconds;
    *every_s += *every_s < seconds; // rounded up
    return true;
}

// Sets `*topic` unless the section has a `family`.
static const char *parse_section(struct watch *watch, const char **topic)
{
    json_t *every = NULL, *online = NULL, *offline = NULL, *wills = NULL, *tags = NULL;
    json_t *names = NULL;
    int error = json_unpack(watch->section, "{s?s s?s s?s s?s s?o s?o s?o s?o s?o s?o !}", "topic",
                            topic, "family", &watch->family, "name", &watch->name, "prefix",
                            &watch->prefix, "every", &every, "online", &online, "offline", &offline,
                            "wills", &wills, "tag", &tags, "names", &names);
    if (error != 0 || (*topic == NULL) == (watch->family == NULL)) {
        return "needs a `topic` or else a `family`, and may have `every`, `online`, `offline`, "
               "`wills`, `name`, `tag`, `names` and `prefix`";
    }
    if (!parse_every(every, &watch->every_s)) {
        return "`every` must be 1 to 604800 seconds";
    }
    if (!parse_list(online, &watch->online) || !parse_list(offline, &watch->offline) ||
        !parse_list(tags, &watch->tags) || !parse_list(names, &watch->names)) {
        return "`online`, `offline`, `tag` and `names` must have 1 to 16 strings";
    }
    if (wills != NULL && !json_is_boolean(wills)) {
        return "`wills` must be true or false";
    }
    watch->ignores_wills = json_is_false(wills);
    if (watch->ignores_wills && watch->every_s == 0) {
        return "`wills = false` needs `every`, since no device could leave otherwise";
    }
    if (words_error(watch) != NULL) {
        return words_error(watch);
    }
    if (names_error(watch) != NULL) {
        return names_error(watch);
    }
    return tags_error(watch, *topic != NULL ? count_wildcards(*topic) : 0);
}

// Whether the section has `names`, as opposed to its family's row.
static bool has_own_names(const struct watch *watch)
{
    return is_limited(watch) && !family_is_for_batteries(watch->row);
}

// A lower rank comes first.
static int rank(const struct watch *watch)
{
    enum { TOPIC, PREFIX, FAMILY, AUTO, KINDS };
    const int first = has_own_names(watch) ? 0 : KINDS;
    if (watch->family == NULL) {
        return first + TOPIC;
    }
    if (watch->prefix != NULL) {
        return first + PREFIX;
    }
    return first + (watch->is_auto ? AUTO : FAMILY);
}

static const char *insert(struct watches *watches, const struct watch *watch)
{
    if (watches->count == WATCHES_MAX) {
        return "a group has at most 64 filters; name only the families that you have, or put a + "
               "into a `topic` in the place of several prefixes";
    }
    int at = watches->count++;
    for (; at > 0 && rank(&watches->all[at - 1]) > rank(watch); at--) {
        watches->all[at] = watches->all[at - 1];
    }
    watches->all[at] = *watch;
    json_incref(watch->section);
    return NULL;
}

static int count_topics(const struct watches *watches)
{
    int count = 0;
    for (int i = 0; i < watches->count; i++) {
        count += watches->all[i].family == NULL;
    }
    return count;
}

static const char *add_topic(struct watches *watches, struct watch watch, const char *topic)
{
    const char *error = filter_error(topic);
    if (error == NULL) {
        error = name_error(watch.name, count_wildcards(topic));
    }
    if (error != NULL) {
        return error;
    }
    if (is_ambiguous(&watch, topic)) {
        return "a topic with several + needs a `name`, or a living device could hide a dead one; "
               "set name = \"{1}-{2}\", or \"{1}\" if the first + alone is the device";
    }
    if (watch.prefix != NULL) {
        return "`prefix` needs a `family`; write it into the `topic`";
    }
    if (count_topics(watches) == WATCH_SECTIONS_MAX) {
        return "a group has at most 16 watches, apart from families";
    }
    snprintf(watch.topic, sizeof watch.topic, "%s", topic);
    return insert(watches, &watch);
}

// --- Families ------------------------------------------------------------------------------------

static const char *unknown_family(void)
{
    static char text[2 * WATCH_TEXT_BYTES];
    snprintf(text, sizeof text, "a topic needs a +, as in tele/+/LWT, and a family is one of auto");
    for (int i = 0; i < family_row_count; i++) {
        if (i == 0 || strcmp(family_rows[i].family, family_rows[i - 1].family) != 0) {
            snprintf(text + strlen(text), sizeof text - strlen(text), ", %s",
                     family_rows[i].family);
        }
    }
    return text;
}

// Returns the watch that follows the same devices by the same row, or NULL.
static struct watch *find_twin(const struct watches *watches, const struct watch *watch)
{
    for (int i = 0; i < watches->count && !has_own_names(watch); i++) {
        struct watch *other = &watches->all[i];
        if (other->row == watch->row && !has_own_names(other) &&
            watch_has_same_prefix(watch, other)) {
            return other;
        }
    }
    return NULL;
}

static const char *set_filter(struct watch *watch, const char *filter)
{
    const char *prefix = watch->prefix;
    if (prefix == NULL) {
        snprintf(watch->topic, sizeof watch->topic, "%s", filter);
        return NULL;
    }
    if (*prefix == '\0' || strlen(prefix) > PREFIX_MAX_BYTES || strpbrk(prefix, "+#") != NULL) {
        return "`prefix` must have 1 to 200 bytes, without + or #; a watch with a `topic` takes "
               "those";
    }
    const char *slash = prefix[strlen(prefix) - 1] != '/' ? "/" : "";
    snprintf(watch->topic, sizeof watch->topic, "%s%s%s", prefix, slash,
             family_after_prefix(watch->row, filter));
    return filter_error(watch->topic);
}

// `watch` has the keys of the section.
static const char *add_row(struct watches *watches, struct watch watch,
                           const struct family_row *row)
{
    const bool has_telemetry = watch.every_s != 0 && row->telemetry != NULL;
    if (watch.every_s != 0 && !has_telemetry && !is_limited(&watch)) {
        return "this family has no regular messages; put `every` into a watch with a `topic`, or "
               "list its battery devices in `names`";
    }
    if (family_is_for_batteries(row)) {
        // These rows are for the family as a whole, at its usual place.
        if (watch.prefix != NULL || is_limited(&watch)) {
            return NULL;
        }
        watch.names = row->words->names;
        watch.every_s = row->words->every_s;
        watch.ignores_wills = true;
    }
    watch.row = row;
    const char *error = set_filter(&watch, has_telemetry ? row->telemetry : row->topic);
    if (error != NULL) {
        return error;
    }
    struct watch *old = find_twin(watches, &watch);
    if (old != NULL && old->is_auto == watch.is_auto) {
        return "the group has this family twice";
    }
    // A family's own section takes it out of `auto`.
    if (old != NULL && watch.is_auto) {
        return NULL;
    }
    if (old != NULL) {
        json_decref(old->section);
        watches->count--;
        memmove(old, old + 1, (size_t)(watches->all + watches->count - old) * sizeof *old);
    }
    watch.family = row->family;
    watch.name = row->name;
    watch.asleep = row->words->asleep;
    if (watch.online.items[0] == NULL) {
        watch.online = row->words->online;
    }
    if (watch.offline.items[0] == NULL) {
        watch.offline = row->words->offline;
    }
    watch.has_bare_words = !row->words->may_be_json;
    watch.is_optional = watch.is_auto || row->use == FAMILY_MAY_USE;
    return insert(watches, &watch);
}

static const char *add_family(struct watches *watches, struct watch watch)
{
    const bool has_words = watch.online.items[0] != NULL || watch.offline.items[0] != NULL;
    bool is_known = false;
    watch.is_auto = strcasecmp(watch.family, "auto") == 0;
    if (watch.name != NULL) {
        return "`name` needs a `topic`, since the filters of a family differ in their +";
    }
    if (watch.is_auto && (has_words || watch.every_s != 0 || watch.prefix != NULL)) {
        return "auto takes only `tag` and `names`; add a watch for the family that needs more";
    }
    for (int i = 0; i < family_row_count; i++) {
        if (watch.is_auto || strcasecmp(watch.family, family_rows[i].family) == 0) {
            const char *error = add_row(watches, watch, &family_rows[i]);
            if (error != NULL) {
                return error;
            }
            is_known = true;
        }
    }
    return is_known ? NULL : unknown_family();
}

static bool has_other_gateway(const struct watches *watches, const struct watch *gateway)
{
    for (int i = 0; i < watches->count; i++) {
        const struct watch *other = &watches->all[i];
        if (other->row == gateway->row && strcmp(other->topic, gateway->topic) != 0) {
            return true;
        }
    }
    return false;
}

// Each Zigbee gateway calls itself `bridge`, so a living one would hide a dead one.
static void distinguish_gateways(struct watches *watches)
{
    for (int i = 0; i < watches->count; i++) {
        struct watch *watch = &watches->all[i];
        if (family_is_zigbee_gateway(watch->row) && watch->prefix != NULL) {
            watch->is_named_by_prefix = has_other_gateway(watches, watch);
        }
    }
}

const char *watches_add(struct watches *watches, const char *text)
{
    if (watches->all == NULL) {
        watches->all = calloc(WATCHES_MAX, sizeof *watches->all);
    }
    if (watches->all == NULL) {
        return "out of memory";
    }
    const char *key = strpbrk(text, "/+#") != NULL ? "topic" : "family";
    struct watch watch = {.section = text[0] == '{' ? json_loads(text, 0, NULL)
                                                    : json_pack("{s:s}", key, text)};
    const char *topic = NULL;
    const char *error = parse_section(&watch, &topic);
    if (error == NULL) {
        error = topic != NULL ? add_topic(watches, watch, topic) : add_family(watches, watch);
    }
    distinguish_gateways(watches);
    json_decref(watch.section);
    return error;
}

void watches_free(struct watches *watches)
{
    for (int i = 0; i < watches->count; i++) {
        json_decref(watches->all[i].section);
    }
    free(watches->all);
    *watches = (struct watches){0};
}
