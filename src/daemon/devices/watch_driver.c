// SPDX-License-Identifier: MIT
// Connects the watches to the register and its connection.
#include "daemon/register/group_register.h"

#include "daemon/devices/rules/watch_reading.h"
#include "daemon/register/register_query.h"
#include "daemon/register/store/register_text.h"
#include "watch_recall.h"
#include "watch_tally.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { EMPTY_WARNING_S = 30, IDLE_WARNING_S = 300 };

struct watch_driver {
    uint64_t granted;   // a bit for each watch that is subscribed
    uint64_t unchecked; // a bit for each watch whose will check may have ended a connection
    bool has_judged_emptiness, has_judged_idleness;
    bool was_overrun;   // words may have been dropped, and were not asked for yet
    bool has_recalled;  // a retained word that its wildcard did not get
    bool gets_retained; // a wildcard has got a retained message on this connection
    struct log_failure families, depth, recall_refusal, check_refusal;
    struct watch_recall recall, will_check;
    struct watch_tally tallies[];
};

static const struct watches *watches_of(const struct group_register *self)
{
    return &self->group->settings->watches;
}

// --- Messages ------------------------------------------------------------------------------------

// Whether the name's timeout can come from its reports or from a watch that still has `every`.
static bool has_timed_source(const struct group_register *self, const struct register_entry *entry)
{
    const struct watches *watches = watches_of(self);
    if (entry == NULL || entry->observed.for_s == 0) {
        return false;
    }
    const uint16_t source = entry->observed.source;
    for (int i = 0; i < watches->count; i++) {
        const struct watch *watch = &watches->all[i];
        if (watch->every_s == 0 || !watch_has_name(watch, entry->name)) {
            continue;
        }
        if (source == 0 || source == subscription_source(watch->topic)) {
            return true;
        }
    }
    return source == self->reports_source;
}

static void warn(struct group_register *self, const struct watched *watched,
                 struct watch_tally *tally, const char *name, const struct watch_reading *reading)
{
    const struct watch *watch = watched->watch;
    const char *group = self->group->settings->name;
    if (reading->may_be_will && !watch->ignores_wills) {
        log_failure_warn(&tally->log,
                         "group %s: the watch %s does not understand '%s' on %s -> it does not "
                         "count as a will, and lists no new device (list the word in `offline` or "
                         "`online`)",
                         group, watch->topic, tally->payload.text, tally->topic.text);
    }
    if (reading->is_misunderstood && !reading->may_be_will) {
        log_failure_warn(&tally->log,
                         "group %s: the watch %s does not understand '%s' on %s -> it counts as a "
                         "sign of life, so a dead device may stay online (list the words in "
                         "`online` and `offline`, or watch regular messages with `every`)",
                         group, watch->topic, tally->payload.text, tally->topic.text);
    }
    if (reading->other_family != NULL) {
        log_failure_warn(
            &self->watching->families,
            "group %s: the name %s is in the families %s and %s -> a living device can hide a dead "
            "one (rename one, or clear the retained word of one that no longer exists)",
            group, name, reading->other_family, watch->family);
    }
    if (reading->has_other_prefix) {
        log_failure_warn(&self->watching->families,
                         "group %s: the name %s is below two prefixes of the family %s -> a living "
                         "device can hide a dead one (rename one, or give it a watch with `topic` "
                         "and `name`)",
                         group, name, watch->family);
    }
    if (reading->is_too_deep) {
        log_failure_warn(
            &self->watching->depth,
            "group %s: the topic %s is deeper than the family %s expects -> all "
            "devices there become the one name %s, so a living one can hide a dead one "
            "(add a watch whose `topic` has the + at the device's level)",
            group, printable_text(watched->topic).text, watch->family, name);
    }
    if (reading->lacks_room) {
        log_failure_warn(&self->details,
                         "group %s: the watch %s gives %s tags that are too long -> they are left "
                         "out (shorten its `tag`)",
                         group, watch->topic, name);
    }
}

static void note_retained(struct group_register *self, const struct watch *watch, const char *topic)
{
    struct watch_driver *driver = self->watching;
    const bool may_be_asked_for = driver->recall.next != 0 || driver->will_check.count != 0;
    if (!may_be_asked_for && strpbrk(watch->topic, "+#") != NULL) {
        driver->gets_retained = true;
    }

    if (!driver->has_recalled && watch_recall_has(&driver->recall, topic)) {
        driver->has_recalled = true;
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: the wildcard of a watch has not received the retained message on %s "
                   "-> asking the broker for each known device; others appear with their next "
                   "message (list those in `expected`)",
                   self->group->settings->name, printable_text(topic).text);
    }
}

static void remember(struct group_register *self, const struct watched *watched,
                     const struct watch_reading *reading, struct register_entry *entry)
{
    watch_remember(watched, reading, entry);
    if (reading->has_new_marks) {
        station_input_describe(self, entry, reading->details);
    }
    if (entry->station.is_will_unchecked) {
        watch_recall_note_will(&self->watching->will_check, self->station_register.now.ns);
    }
}

const char *watch_driver_message(struct group_register *self,
                                 const struct actor_client_event *event)
{
    const struct name_register *names = &self->station_register.names;
    const struct watch *watch = watches_find(watches_of(self), event->topic);
    if (watch == NULL) {
        return NULL;
    }
    struct watch_tally *tally = &self->watching->tallies[watch - watches_of(self)->all];
    tally->messages++;
    if (event->is_retained) {
        note_retained(self, watch, event->topic);
    }

    char text[WATCH_TEXT_BYTES], name[REGISTER_NAME_BYTES];
    const bool has_name =
        watch_name(watch, event->topic, text) && register_parse_name(text, strlen(text), name);
    const struct register_entry *known = has_name ? register_find(names, name) : NULL;
    const enum name_state word = watch_read_word(watch, event->topic, event->payload, event->len);
    const struct watched watched = {.watches = watches_of(self),
                                    .watch = watch,
                                    .topic = event->topic,
                                    .payload = event->payload,
                                    .len = event->len,
                                    .word = word,
                                    .is_retained = event->is_retained,
                                    .now_ms = self->station_register.now.ms,
                                    .entry = known};
    struct watch_reading reading;
    watch_read(&watched, &reading);
    // The list also explains why `auto` lacks a device.
    if (reading.is_misunderstood || (watch->is_auto && watched.word == NAME_UNKNOWN)) {
        watch_tally_misunderstood(tally, event->topic, event->payload, event->len);
    }
    if (!has_name) {
        return reading.is_ignored ? NULL : BAD_STATION_NAME;
    }
    warn(self, &watched, tally, name, &reading);
    if (reading.is_ignored) {
        return NULL;
    }

    reading.message.source = subscription_source(watch->topic);
    reading.message.keeps_timeout = has_timed_source(self, known);
    const char *error = station_input_receive(self, name, &reading.message, reading.details);
    struct register_entry *entry = register_find(names, name);
    if (entry != NULL) {
        remember(self, &watched, &reading, entry);
        tally->has_found_name = true;
    }
    return error;
}

// --- The connection ------------------------------------------------------------------------------

static void on_granted(struct group_register *self, const char *filter)
{
    const struct watches *watches = watches_of(self);
    for (int i = 0; i < watches->count; i++) {
        if (strcmp(watches->all[i].topic, filter) == 0) {
            self->watching->granted |= UINT64_C(1) << i;
            watch_recall_start(&self->watching->recall, self->station_register.now.ns);
        }
    }
}

// Rule R5: the will of a gateway empties its presence topic, which leaves no retained message. If
// the topic has one, it follows the subscription and cancels the leave.
static void presume_presence_gone(struct group_register *self, const char *topic)
{
    // A broker may keep no retained messages, and RabbitMQ keeps them on one server of a cluster.
    // Neither gives a wildcard any.
    if (!self->watching->gets_retained || !watch_recall_has(&self->watching->recall, topic)) {
        return;
    }
    struct register_entry *entry =
        watch_recall_find_presence(watches_of(self), &self->station_register.names, topic);
    if (entry != NULL) {
        station_register_presume_will(&self->station_register, entry);
    }
}

// Each further disconnection would let a retained `online` cancel the leave of a dead device.
static void stop_denied_checks(struct group_register *self)
{
    const struct watches *watches = watches_of(self);
    const uint64_t suspects = watch_recall_lose_checks(&self->watching->will_check, watches);
    self->watching->unchecked |= suspects;
    for (uint64_t bits = suspects; bits != 0; bits &= bits - 1) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: the connection has ended while checking a will of the watch %s -> "
                   "its wills are no longer checked, and a dead device may be listed as online "
                   "(allow the full topics in the broker's ACL, and restart the agent)",
                   self->group->settings->name, watches->all[__builtin_ctzll(bits)].topic);
    }
}

static void on_check_answered(struct group_register *self, const struct actor_client_event *event)
{
    self->watching->will_check.answers++;
    if (event->type == ACTOR_CLIENT_REFUSED) {
        log_failure_warn(&self->watching->check_refusal,
                         "group %s: %s -> a reconnect may report that dead device as back, unless "
                         "its will is retained (allow the full topics in the broker's ACL)",
                         self->group->settings->name, printable_text(event->reason).text);
    }
}

static void on_down(struct group_register *self)
{
    struct watch_driver *driver = self->watching;
    driver->granted = 0;
    driver->gets_retained = false;
    stop_denied_checks(self);
    if (watch_recall_lose(&driver->recall, self->station_register.now.ns)) {
        log_failure_warn(
            &driver->recall_refusal,
            "group %s: the connection has ended while asking for the retained words of "
            "watched devices -> their states may be outdated until a later attempt "
            "(if this repeats, allow the full topics in the broker's ACL)",
            self->group->settings->name);
    }
}

void watch_driver_event(struct group_register *self, const struct actor_client_event *event)
{
    struct watch_driver *driver = self->watching;
    if (driver == NULL) {
        return;
    }
    if (event->is_subscription && watch_recall_has(&driver->will_check, event->topic)) {
        on_check_answered(self, event);
    }
    if (event->type == ACTOR_CLIENT_DOWN) {
        on_down(self);
    } else if (event->type == ACTOR_CLIENT_OVERRUN) {
        driver->was_overrun = true;
    } else if (event->type == ACTOR_CLIENT_SUBSCRIBED) {
        on_granted(self, event->topic);
        presume_presence_gone(self, event->topic);
    } else if (event->is_subscription && watch_recall_has(&driver->recall, event->topic)) {
        driver->recall.is_refused = driver->recall.has_failed = true;
        log_failure_warn(&driver->recall_refusal,
                         "group %s: %s -> the state of that watched device may be outdated (allow "
                         "the full topics in the broker's ACL)",
                         self->group->settings->name, printable_text(event->reason).text);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

// A recall leaves out topics that are filters themselves, so those are subscribed again.
static void recall_after_overrun(struct group_register *self)
{
    const struct watches *watches = watches_of(self);
    for (int i = 0; i < watches->count; i++) {
        bool is_granted = (self->watching->granted >> i & 1) != 0;
        if (is_granted && strpbrk(watches->all[i].topic, "+#") == NULL) {
            actor_client_subscribe(self->client, watches->all[i].topic);
        }
    }
    self->watching->was_overrun = false;
    watch_recall_start(&self->watching->recall, self->station_register.now.ns);
}

int64_t watch_driver_run(struct group_register *self)
{
    struct watch_driver *driver = self->watching;
    struct station_register *stations = &self->station_register;
    if (driver == NULL) {
        return REGISTER_NEVER;
    }
    if (!driver->has_judged_emptiness && self->hearing.total_ns >= EMPTY_WARNING_S * NS_PER_S) {
        driver->has_judged_emptiness = true;
        watch_tally_warn_empty(driver->tallies, watches_of(self), self->group->settings->name);
    }
    if (!driver->has_judged_idleness && self->hearing.total_ns >= IDLE_WARNING_S * NS_PER_S) {
        driver->has_judged_idleness = true;
        watch_tally_warn_idle(driver->tallies, watches_of(self), self->group->settings->name);
    }
    // A retained word counts only once the register has taken the overrun for an interruption.
    if (driver->was_overrun && !self->stations.has_missed) {
        recall_after_overrun(self);
    }
    const int64_t recall_ns = watch_recall_run(&driver->recall, watches_of(self), driver->granted,
                                               &stations->names, self->client, stations->now.ns);
    const int64_t check_ns = watch_recall_run(&driver->will_check, watches_of(self),
                                              driver->granted & ~driver->unchecked,
                                              &stations->names, self->client, stations->now.ns);
    return MIN(recall_ns, check_ns);
}

bool watch_driver_lacks_words(const struct group_register *self)
{
    return self->watching != NULL && self->watching->recall.has_failed;
}

json_t *register_list_watches(const struct agent_group *group)
{
    const struct group_register *self = group->names;
    if (self == NULL || self->watching == NULL) {
        return NULL;
    }
    return watch_tally_list(self->watching->tallies, watches_of(self), self->watching->granted,
                            &self->station_register.names);
}

uint32_t watch_driver_digest(const struct group_register *self)
{
    const struct watches *watches = watches_of(self);
    uint64_t sum = 0;
    for (int i = 0; i < watches->count; i++) {
        sum += watch_hash(&watches->all[i]);
    }
    return (uint32_t)sum;
}

// Returns the `every` that the name's next message will probably have, or 0. The topic of the last
// message is not stored, but only its filter.
static uint32_t expected_every_s(const struct group_register *self,
                                 const struct register_entry *entry)
{
    const struct watches *watches = watches_of(self);
    const uint16_t source = entry->observed.source;
    uint32_t shortest_s = 0;
    if (source == self->reports_source) {
        return 0;
    }
    for (int i = 0; i < watches->count; i++) {
        const struct watch *watch = &watches->all[i];
        if (watch->every_s == 0 || !watch_has_name(watch, entry->name)) {
            continue;
        }
        if (source == subscription_source(watch->topic) || watch_selects_name(watch, entry->name)) {
            return watch->every_s;
        }
        if (shortest_s == 0 || watch->every_s < shortest_s) {
            shortest_s = watch->every_s;
        }
    }
    // Any watch may have replaced the filter, and an unrelated one must not delay a leave. A name
    // without a source may be no device at all.
    return source != 0 ? shortest_s : 0;
}

bool watch_driver_open(struct group_register *self)
{
    const struct watches *watches = watches_of(self);
    if (watches->count == 0) {
        return true;
    }
    for (int i = 0; i < watches->count; i++) {
        if (!subscriptions_add(&self->subscriptions, watches->all[i].topic,
                               watches->all[i].is_optional)) {
            return false;
        }
    }
    // A reload that changes a watch opens the register again, like a start.
    FOR_ENTRIES (entry, &self->station_register.names) {
        station_register_extend(&self->station_register, entry, expected_every_s(self, entry));
    }

    self->watching =
        calloc(1, sizeof *self->watching + (size_t)watches->count * sizeof(struct watch_tally));
    if (self->watching == NULL) {
        return false;
    }
    self->watching->will_check.is_for_wills = true;
    return true;
}
