// SPDX-License-Identifier: MIT
#include "watch_reading.h"

#include "base/util/time_units.h"
#include "sparkplug.h"
#include "watch_families.h"
#include "watch_json.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

// A device that was unplugged before its topic was cleared has had its will within this time.
enum { UNPLUGGED_S = 120 };

// What the register has stored of the name, as far as the present watches can have caused it.
struct origin {
    const char *topic;  // of its reported state, or NULL
    const char *family; // or NULL
};

static bool is_same(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

static const char *text_at(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

// A change of the settings may have given the topic to another name.
static bool is_topic_of_name(const struct watched *w, const char *topic)
{
    const struct watch *watch = watches_find(w->watches, topic);
    char name[WATCH_TEXT_BYTES], own_name[WATCH_TEXT_BYTES];
    if (watch == NULL || !watch_name(watch, topic, name)) {
        return false;
    }
    return watch_name(w->watch, w->topic, own_name) && is_same(name, own_name);
}

static struct origin find_origin(const struct watched *w, const json_t *details)
{
    const struct watches *watches = w->watches;
    const char *topic = text_at(details, "topic");
    const char *family = text_at(json_object_get(details, "tags"), "family");
    struct origin origin = {0};
    if (topic != NULL && is_topic_of_name(w, topic)) {
        origin.topic = topic;
    }
    for (int i = 0; i < watches->count && origin.family == NULL; i++) {
        if (is_same(watches->all[i].family, family)) {
            origin.family = watches->all[i].family;
        }
    }
    return origin;
}

// --- Marks (rule R5) -----------------------------------------------------------------------------

static bool has_mark(const struct watched *w, const char *mark)
{
    return w->entry != NULL && details_have_mark(w->entry->details, mark);
}

static bool is_forgotten(const struct watched *w)
{
    return w->entry != NULL && w->entry->row.state == NAME_FORGOTTEN;
}

// Whether the last that is known of the device is its will.
static bool follows_will(const struct watched *w)
{
    return w->entry != NULL && w->entry->observed.reason == NAME_LOST;
}

// Whether the broker retains a sign of life on the topic of the device's will, from before it.
static bool is_stale(const struct watched *w, struct origin origin)
{
    if (!w->is_retained || w->word == NAME_OFFLINE || w->word == NAME_FORGOTTEN) {
        return false;
    }
    if (!follows_will(w) || !is_same(origin.topic, w->topic)) {
        return false;
    }
    // A return after a live will would have been heard.
    return w->entry->observed.is_present || has_mark(w, MARK_STALE);
}

static bool stays_stale(const struct watched *w, struct origin origin)
{
    if (!has_mark(w, MARK_STALE)) {
        return false;
    }
    if (w->is_retained) {
        return !is_same(origin.topic, w->topic);
    }
    return w->word == NAME_OFFLINE; // a bridge may repeat the will
}

// Whether the will shows that an empty payload has removed a device that was still in use. A name
// that was offline at its removal has another reason.
static bool relists(const struct watched *w)
{
    if (w->word != NAME_OFFLINE || !is_forgotten(w) || !has_mark(w, MARK_CLEARED)) {
        return false;
    }
    const struct register_row *row = &w->entry->row;
    return row->reason == NAME_LEFT && w->now_ms - row->since_ms > UNPLUGGED_S * MS_PER_S;
}

static bool is_cleared(const struct watched *w)
{
    if (w->entry == NULL) {
        return false;
    }
    const bool is_joined = name_is_joined(w->entry->observed.state);
    if (w->word == NAME_FORGOTTEN && is_joined) {
        return !follows_will(w);
    }
    if (w->word == NAME_OFFLINE) {
        return relists(w);
    }
    // Only a join ends the mark, and a retained word revives no name that is just forgotten.
    const bool may_join = w->word != NAME_FORGOTTEN && (is_joined || !w->is_retained);
    return has_mark(w, MARK_CLEARED) && !may_join;
}

// Whether the message is the will of a sleeper that has never sent anything else.
static bool has_only_wills(const struct watched *w)
{
    if (!w->watch->ignores_wills || w->word != NAME_OFFLINE) {
        return false;
    }
    if (w->entry == NULL || (is_forgotten(w) && w->entry->row.seen_ms == 0)) {
        return true;
    }
    return has_mark(w, MARK_WILLS_ONLY);
}

static bool set_mark(json_t *details, const char *mark, bool is_set)
{
    if (!is_set) {
        return json_object_del(details, mark) == 0;
    }
    return json_object_get(details, mark) == NULL &&
           json_object_set_new(details, mark, json_true()) == 0;
}

// Returns whether it has changed the object.
static bool set_marks(const struct watched *w, struct origin origin, json_t *details)
{
    const bool stale = set_mark(details, MARK_STALE, is_stale(w, origin) || stays_stale(w, origin));
    const bool cleared = set_mark(details, MARK_CLEARED, is_cleared(w));
    const bool wills_only = set_mark(details, MARK_WILLS_ONLY, has_only_wills(w));
    return stale || cleared || wills_only;
}

// --- Evidence ------------------------------------------------------------------------------------

static bool is_word(enum name_state word)
{
    return word != NAME_UNKNOWN && word != NAME_FORGOTTEN;
}

static bool is_of_other_family(const struct watched *w, struct origin origin)
{
    return w->watch->family != NULL && origin.family != NULL &&
           !is_same(w->watch->family, origin.family);
}

static bool has_other_prefix(const struct watched *w)
{
    uint64_t bits = w->entry != NULL ? w->entry->station.watches : 0;
    for (; bits != 0; bits &= bits - 1) {
        const struct watch *other = &w->watches->all[__builtin_ctzll(bits)];
        if (is_same(other->family, w->watch->family) && !watch_has_same_prefix(other, w->watch)) {
            return true;
        }
    }
    return false;
}

static bool is_on_other_topic(const struct watched *w, struct origin origin)
{
    return origin.topic != NULL && !is_same(origin.topic, w->topic);
}

static bool ignores_will(const struct watched *w, struct origin origin)
{
    // A retained one still shows that the device exists, and so starts its timeout.
    if (w->watch->ignores_wills) {
        return !w->is_retained && !has_only_wills(w);
    }
    if (!w->is_retained || w->entry == NULL || !name_is_joined(w->entry->observed.state)) {
        return false;
    }
    // A return replaces neither a message on a topic for deaths, nor the will of former firmware.
    return watch_fixed_word(w->watch) == NAME_OFFLINE || is_of_other_family(w, origin);
}

static bool is_ignored(const struct watched *w, struct origin origin)
{
    // Under `auto`, anything but a word may come from an unrelated program.
    if (w->watch->is_auto && !is_word(w->word) && !is_same(origin.topic, w->topic)) {
        return true;
    }
    // Only the topic that has the name's state can remove it.
    if (w->word == NAME_FORGOTTEN) {
        return !watch_has_state_topic(w->watch) || is_on_other_topic(w, origin);
    }
    return w->word == NAME_OFFLINE && ignores_will(w, origin);
}

// Whether the payload would list a new name as online for good, although it may be a will.
static bool is_doubtful_birth(const struct watched *w)
{
    if (w->word != NAME_UNKNOWN || w->watch->every_s != 0 || w->watch->is_auto) {
        return false;
    }
    const bool is_new = w->entry == NULL || (is_forgotten(w) && !has_mark(w, MARK_CLEARED));
    return is_new && watch_is_connection_topic(w->topic);
}

// Whether telemetry leaves the device's reported state as it is.
static bool is_telemetry(const struct watched *w, struct origin origin)
{
    // The device will report by itself if it lives.
    if (w->is_retained && w->watch->every_s != 0) {
        return true;
    }
    // Nothing else would ever list this name.
    if (w->is_retained && w->entry == NULL) {
        return false;
    }
    // Whatever replaces the reported state on its topic is the new one.
    if (w->word == NAME_UNKNOWN) {
        return origin.topic != NULL ? is_on_other_topic(w, origin)
                                    : !watch_has_state_topic(w->watch);
    }
    // A will on one topic leaves a retained "online" on another.
    return w->is_retained && is_on_other_topic(w, origin) && !is_of_other_family(w, origin);
}

// Whether a device sends this message when it connects, as opposed to a reading.
static bool announces_connection(const struct watched *w)
{
    if (w->word == NAME_UNKNOWN) {
        return false;
    }
    if (watch_fixed_word(w->watch) != NAME_ONLINE) {
        return true;
    }
    // Any payload counts here, so only the topic tells the two apart.
    if (w->watch->row != NULL) {
        return w->watch->row->words->has_bd_seq;
    }
    return watch_has_state_topic(w->watch);
}

static struct station_message message_of(const struct watched *w, struct origin origin)
{
    struct station_message message = {
        .state = w->word, .for_s = w->watch->every_s, .is_old = w->is_retained};
    // A stale word stands for the will that has failed to replace it.
    if ((w->word == NAME_OFFLINE && !w->watch->ignores_wills) || is_stale(w, origin)) {
        message.state = NAME_OFFLINE;
        message.reason = NAME_LOST;
        message.is_device_will = true;
        message.relists = relists(w);
    } else if (w->word != NAME_FORGOTTEN) {
        // The register would take `every` for a time of return, and tolerate no lost message.
        const bool is_asleep = w->word == NAME_ASLEEP && w->watch->every_s == 0;
        message.state = is_asleep ? NAME_ASLEEP : NAME_ONLINE;
        message.is_telemetry = is_telemetry(w, origin);
        message.is_later = !announces_connection(w);
    }
    return message;
}

// Without `every`, nothing else would show that a filter with # misses the will.
static bool expects_word(const struct watched *w)
{
    static const char *const levels[] = {"/LWT", "/online", "/connected", "/availability"};
    const char *last = strrchr(w->topic, '/');
    for (size_t i = 0; last != NULL && i < sizeof levels / sizeof *levels; i++) {
        if (strcasecmp(last, levels[i]) == 0) {
            return w->watch->every_s == 0;
        }
    }
    return watch_has_state_topic(w->watch);
}

static int count_levels(const char *topic)
{
    int count = 1;
    for (; *topic != '\0'; topic++) {
        count += *topic == '/';
    }
    return count;
}

// The # of a family's filter stands for one level in a device's own topics. Those of the sensors
// behind a gateway may have more.
static bool is_too_deep(const struct watched *w)
{
    const char *last = strrchr(w->topic, '/');
    if (w->watch->row == NULL || last == NULL) {
        return false;
    }
    if (strcmp(last, "/LWT") != 0 && strcmp(last, "/STATE") != 0) {
        return false;
    }
    return count_levels(w->topic) > count_levels(w->watch->topic);
}

// --- Numbered connections ------------------------------------------------------------------------

static bool has_bd_seq(const struct watched *w)
{
    return w->watch->row != NULL && w->watch->row->words->has_bd_seq && !w->is_retained;
}

// Returns the payload's bdSeq, counted from 1, or 0 without one.
static uint32_t birth_of(const struct watched *w)
{
    uint64_t bd_seq;
    if (w->payload == NULL || !sparkplug_read_bd_seq(w->payload, w->len, &bd_seq)) {
        return 0;
    }
    return (uint32_t)(bd_seq % UINT32_MAX) + 1;
}

// Returns the `versionNumber` of a lifecycle event of AWS IoT Core, counted from 1, or else 0.
static uint32_t version_of(const struct watched *w)
{
    static const char key[] = "\"versionNumber\"";
    if (w->payload == NULL || w->is_retained || !is_word(w->word)) {
        return 0;
    }
    if (memmem(w->payload, w->len, key, strlen(key)) == NULL) {
        return 0;
    }
    // The session tells such an event from a message with the version of some firmware.
    json_t *event = watch_json_parse(w->payload, w->len);
    const char *session;
    double version;
    const int error =
        json_unpack(event, "{sf ss}", "versionNumber", &version, "sessionIdentifier", &session);
    json_decref(event);
    return error == 0 && version >= 0 && version < UINT32_MAX ? (uint32_t)version + 1 : 0;
}

// These numbers grow with each connection, so the earlier one need not have been heard.
static void pair_versions(const struct watched *w, struct watch_reading *reading)
{
    // During an interruption of this agent, the numbers may have begun again.
    if (w->entry != NULL && !w->entry->observed.is_present) {
        reading->birth = 0;
    }
    const uint32_t version = version_of(w);
    if (version == 0) {
        return;
    }
    if (w->word == NAME_OFFLINE) {
        reading->is_ignored |= version < reading->birth;
    } else {
        reading->birth = version;
    }
}

// A broker may send the will of a node's former connection after the birth of the next. Any other
// bdSeq counts, since nodes restart theirs, and births can be missed.
static void pair_births(const struct watched *w, struct watch_reading *reading)
{
    if (w->entry != NULL) {
        reading->birth = w->entry->station.birth;
        // During an interruption of this agent, the node may have been born with the old number.
        reading->old_birth = w->entry->observed.is_present ? w->entry->station.old_birth : 0;
    }
    if (w->watch->row == NULL) {
        pair_versions(w, reading);
    }
    if (!has_bd_seq(w)) {
        return;
    }
    const uint32_t birth = birth_of(w);
    if (w->word == NAME_OFFLINE) {
        reading->is_ignored |= birth != 0 && birth == reading->old_birth;
        return;
    }
    // A node repeats its birth on request, with the same number. One without a number may be
    // either.
    if (birth != reading->birth) {
        reading->old_birth = birth != 0 ? reading->birth : 0;
        reading->birth = birth;
    }
}

// --- Details -------------------------------------------------------------------------------------

static bool is_configured_tag(const struct watches *watches, const char *key)
{
    const size_t len = strlen(key);
    for (int i = 0; i < watches->count; i++) {
        if (watches->all[i].family != NULL && strcmp(key, "family") == 0) {
            return true;
        }
        for (const char *const *tag = watches->all[i].tags.items; *tag != NULL; tag++) {
            if (strncmp(*tag, key, len) == 0 && (*tag)[len] == '=') {
                return true;
            }
        }
    }
    return false;
}

// These functions return whether they have changed the object.
static bool drop_former_tags(const struct watches *watches, json_t *tags)
{
    const size_t count = json_object_size(tags);
    for (void *at = json_object_iter(tags); at != NULL;) {
        const char *key = json_object_iter_key(at);
        at = json_object_iter_next(tags, at);
        if (!is_configured_tag(watches, key)) {
            json_object_del(tags, key);
        }
    }
    return json_object_size(tags) != count;
}

static bool set_text(json_t *object, const char *key, const char *text)
{
    return !is_same(text_at(object, key), text) &&
           json_object_set_new(object, key, json_string(text)) == 0;
}

static bool set_tag(json_t *details, const char *key, const char *text)
{
    if (json_object_get(details, "tags") == NULL) {
        json_object_set_new(details, "tags", json_object());
        json_object_set_new(details, "watch_tags", json_true());
    }
    return set_text(json_object_get(details, "tags"), key, text);
}

static bool has_last_word(const struct watched *w, const struct station_message *message)
{
    if (w->watch->every_s != 0 || message->is_telemetry || strlen(w->topic) >= WATCH_TEXT_BYTES) {
        return false;
    }
    // No will can follow there.
    if (watch_fixed_word(w->watch) == NAME_ONLINE) {
        return false;
    }
    return is_word(w->word) || watch_has_state_topic(w->watch);
}

static void describe(const struct watched *w, json_t *details, struct watch_reading *reading)
{
    bool has_changed = reading->has_new_marks;
    // Tags that have come with a report are the station's own.
    if (json_is_true(json_object_get(details, "watch_tags"))) {
        has_changed |= drop_former_tags(w->watches, json_object_get(details, "tags"));
    }
    if (w->watch->family != NULL) {
        has_changed |= set_tag(details, "family", w->watch->family);
    }
    for (const char *const *tag = w->watch->tags.items; *tag != NULL; tag++) {
        const size_t key_len = strcspn(*tag, "=");
        char text[WATCH_TEXT_BYTES];
        if (watch_expand(w->watch, *tag, w->topic, text)) {
            text[key_len] = '\0';
            has_changed |= set_tag(details, text, text + key_len + 1);
        } else {
            reading->lacks_room = true;
        }
    }
    if (has_last_word(w, &reading->message)) {
        has_changed |= set_text(details, "topic", w->topic);
    }
    if (has_changed) {
        size_t len = json_dumpb(details, reading->details, REPORT_MAX_BYTES, JSON_COMPACT);
        reading->details[len <= REPORT_MAX_BYTES ? len : 0] = '\0';
        reading->lacks_room |= len > REPORT_MAX_BYTES;
    }
}

// Most messages are further readings of a known device, and need no look at its details.
static bool is_routine(const struct watched *w)
{
    if (w->entry == NULL || !w->entry->observed.is_present || w->word != NAME_UNKNOWN) {
        return false;
    }
    // A tag may change with the topic.
    if (w->watch->every_s == 0 || w->watch->tags.items[0] != NULL) {
        return false;
    }
    if (has_mark(w, MARK_WILLS_ONLY)) {
        return false;
    }
    return w->entry->station.watches == UINT64_C(1) << (w->watch - w->watches->all);
}

static void read_message(const struct watched *w, struct watch_reading *reading)
{
    const bool may_be_will =
        w->word == NAME_UNKNOWN && watch_may_be_will(w->watch, w->topic, w->payload, w->len);
    // Like any retained message, it may still start the timeout that finds a dead device.
    const bool starts_timeout = w->is_retained && w->watch->every_s != 0;
    if ((may_be_will && !starts_timeout) || is_doubtful_birth(w)) {
        *reading = (struct watch_reading){
            .is_ignored = true, .is_misunderstood = true, .may_be_will = true};
        return;
    }
    if (!may_be_will && is_routine(w)) {
        *reading = (struct watch_reading){.message = message_of(w, (struct origin){0})};
        return;
    }
    const bool has_details = w->entry != NULL && w->entry->details != NULL;
    json_t *details = has_details ? json_loads(w->entry->details, 0, NULL) : json_object();
    struct origin origin = {0};
    if (has_details && w->entry->row.state != NAME_FORGOTTEN) {
        origin = find_origin(w, details);
    }
    *reading =
        (struct watch_reading){.is_ignored = is_ignored(w, origin), .may_be_will = may_be_will};
    if (is_word(w->word) && is_of_other_family(w, origin)) {
        reading->other_family = origin.family;
    }
    reading->has_other_prefix = is_word(w->word) && has_other_prefix(w);
    if (!reading->is_ignored) {
        reading->message = message_of(w, origin);
        reading->is_misunderstood = may_be_will || (w->word == NAME_UNKNOWN && expects_word(w));
        reading->has_new_marks = set_marks(w, origin, details);
        describe(w, details, reading);
    }
    json_decref(details);
}

void watch_read(const struct watched *w, struct watch_reading *reading)
{
    read_message(w, reading);
    pair_births(w, reading);
    reading->is_too_deep = is_too_deep(w);
}

void watch_remember(const struct watched *w, const struct watch_reading *reading,
                    struct register_entry *entry)
{
    entry->station.birth = reading->birth;
    entry->station.old_birth = reading->old_birth;
    entry->station.watches |= UINT64_C(1) << (w->watch - w->watches->all);
    // A retained word cannot revive a name that has a timeout.
    if (!w->is_retained) {
        entry->station.is_will_unchecked = w->word == NAME_OFFLINE && entry->observed.for_s == 0;
    }
}

bool watch_word_topic(const struct watch *watch, const char *name, const json_t *details,
                      char topic[WATCH_TEXT_BYTES])
{
    const char *stored = text_at(details, "topic");
    const char *plus = strchr(watch->topic, '+');
    if (watch->every_s != 0 || watch_fixed_word(watch) != NAME_UNKNOWN) {
        return false;
    }
    if (stored != NULL) {
        return watch_matches(watch, stored) &&
               snprintf(topic, WATCH_TEXT_BYTES, "%s", stored) < WATCH_TEXT_BYTES;
    }
    // A row of release 0.6.0 has no topic, but its name is the first +.
    if (watch->name != NULL || plus == NULL || strpbrk(plus + 1, "+#") != NULL) {
        return false;
    }
    return snprintf(topic, WATCH_TEXT_BYTES, "%.*s%s%s", (int)(plus - watch->topic), watch->topic,
                    name, plus + 1) < WATCH_TEXT_BYTES;
}
