// SPDX-License-Identifier: MIT
// The setting `watch`: which topics belong to devices, and how their names and words are read.
#ifndef DAEMON_DEVICES_RULES_WATCH_SPEC_H
#define DAEMON_DEVICES_RULES_WATCH_SPEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    WATCH_SECTIONS_MAX = 16, // with a `topic`
    WATCHES_MAX = 64,        // with the filters of all families
    WATCH_LIST_MAX = 16,
    WATCH_TEXT_BYTES = 256,
};

struct watch_list {
    const char *items[WATCH_LIST_MAX + 1]; // ends with NULL
};

// One filter. A section with a `family` stands for several.
struct watch {
    char topic[WATCH_TEXT_BYTES];
    const char *name;                          // a pattern; NULL: the first +
    const char *family;                        // or NULL
    const struct family_row *row;              // likewise
    const char *prefix;                        // of a family's filters, or NULL
    struct watch_list names;                   // patterns with *; empty: all names
    struct watch_list online, asleep, offline; // empty: the usual words
    struct watch_list tags;                    // KEY=PATTERN
    uint32_t every_s;                          // 0: the device's reported state stays valid
    bool ignores_wills;
    bool has_bare_words;     // they are never inside JSON
    bool is_optional;        // a refusal of the filter is no fault
    bool is_auto;            // other programs may use its topics
    bool is_named_by_prefix; // a Zigbee gateway in a group that has several
    struct json_t *section;  // owns the texts that the user has written
};

// In the order of precedence: sections with a topic, families with a prefix, other named families,
// and those of `auto`. Sections with `names` come before all others, in the same order.
struct watches {
    struct watch *all;
    int count;
};

extern const char *const watch_keys[];
bool watch_key_is_list(const char *key);

// `text` is a filter, a family, or a JSON object with `watch_keys`. Returns NULL, or a static
// description of what is wrong.
const char *watches_add(struct watches *watches, const char *text);
void watches_free(struct watches *watches);

// Returns the first watch whose filter and `names` match, or NULL.
const struct watch *watches_find(const struct watches *watches, const char *topic);
bool watch_matches(const struct watch *watch, const char *topic); // only the filter
bool watch_has_name(const struct watch *watch, const char *name); // only `names`

// Replaces {1} to {9} by the levels of a matching topic. Returns false if the result is too long.
bool watch_expand(const struct watch *watch, const char *pattern, const char *topic,
                  char text[WATCH_TEXT_BYTES]);

// Writes the name that a matching topic gives. Returns false if it is too long.
bool watch_name(const struct watch *watch, const char *topic, char name[WATCH_TEXT_BYTES]);

bool watch_has_same_prefix(const struct watch *watch, const struct watch *other);

// Whether each message is expected to name the device's state.
bool watch_has_state_topic(const struct watch *watch);

// Whether the watch has the name in `names` or as its `name`, and not only by a wildcard.
bool watch_selects_name(const struct watch *watch, const char *name);

// Covers all that decides about names and states.
uint64_t watch_hash(const struct watch *watch);

#endif
