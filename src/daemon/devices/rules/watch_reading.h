// SPDX-License-Identifier: MIT
// Decides which evidence a watched message is. presence/stations/station_register.h then weighs it.
#ifndef DAEMON_DEVICES_RULES_WATCH_READING_H
#define DAEMON_DEVICES_RULES_WATCH_READING_H

#include "daemon/register/store/report_text.h"
#include "watch_words.h"

struct watched {
    const struct watches *watches;
    const struct watch *watch; // the first of them that matches
    const char *topic;
    const char *payload; // NULL if it is too large
    size_t len;
    enum name_state word; // from watch_read_word()
    bool is_retained;
    int64_t now_ms;
    const struct register_entry *entry; // of the name; NULL: it is unknown
};

struct watch_reading {
    struct station_message message; // without `source` and `keeps_timeout`
    bool is_ignored;
    bool is_misunderstood;    // the payload should have been a word
    bool may_be_will;         // such a payload is no sign of life either
    const char *other_family; // that has the name too, or NULL
    bool has_other_prefix;    // a watch of the same family has given the name too
    bool is_too_deep;         // the device's name is in a later level than the family expects
    // The name's details, with the watch's tags and the `topic` of its reported state. "": no
    // change.
    char details[REPORT_MAX_BYTES + 1];
    bool has_new_marks;        // those count even if the register ignores the message
    bool lacks_room;           // for those
    uint32_t birth, old_birth; // for the entry
};

void watch_read(const struct watched *watched, struct watch_reading *reading);

// Notes the message in the name's entry, once the register has had it.
void watch_remember(const struct watched *watched, const struct watch_reading *reading,
                    struct register_entry *entry);

// Writes the topic on which the broker may have a retained word of the name for this watch. Returns
// false if none is known.
bool watch_word_topic(const struct watch *watch, const char *name, const struct json_t *details,
                      char topic[WATCH_TEXT_BYTES]);

#endif
