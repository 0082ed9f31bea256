// SPDX-License-Identifier: MIT
// What the payload of a watched device says (doc/devices.md). Any client may have written it.
#ifndef DAEMON_DEVICES_RULES_WATCH_WORDS_H
#define DAEMON_DEVICES_RULES_WATCH_WORDS_H

#include "presence/register.h"
#include "watch_spec.h"

// Returns online, asleep or offline for a word, forgotten for a payload that only clears its topic,
// and unknown for any other. A payload that is too large is not read, and may be NULL.
enum name_state watch_read_word(const struct watch *watch, const char *topic, const char *payload,
                                size_t len);

// Whether a payload among readings, which is none of the watch's words, still speaks of a death.
bool watch_may_be_will(const struct watch *watch, const char *topic, const char *payload,
                       size_t len);

// Whether the topic's last level can only mean the device's connection, as `LWT` does.
bool watch_is_connection_topic(const char *topic);

// Returns the state that every payload means, as on a topic for deaths, or else unknown.
enum name_state watch_fixed_word(const struct watch *watch);

#endif
