// SPDX-License-Identifier: MIT
// All settings: what they are called, what they take, what they mean. The command line, the file,
// the help and the manual are made out of this.
#ifndef DAEMON_TABLE_H
#define DAEMON_TABLE_H

#include "settings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum value_type { SWITCH, SECONDS, NUMBER, TEXT, WORD };

struct value {
    const char *text;
    int64_t ns; // SECONDS
    int number; // NUMBER; WORD: its place among those that are allowed
    bool is_on; // SWITCH
};

// Takes a value over. Returns what is wrong with it, or NULL.
typedef const char *take_fn(struct settings *settings, struct group_settings *group,
                            const struct value *value);

struct setting {
    const char *name; // --NAME
    enum value_type type;
    char letter;                // '\0': none
    bool of_group;              // each group may have its own
    bool may_repeat;            // each time it adds something
    bool is_secret;             // its value must not reach a log
    bool is_mqtt_url;           // tcp:// and ssl:// mean mqtt:// and mqtts://
    bool is_live;               // a reload changes it in place: no rejoin, no restart
    bool not_in_files;          // of the command line alone
    const char *within;         // in files: the section that it stands in; NULL: none
    const char *key;            // in files, where that is not its name
    const char *path_for;       // a value that is no number is for that setting; NULL: none
    const char *const *section; // in files: the keys of a section that is one value, then NULL
    const char *argument;       // what it takes, as the help calls it; NULL: nothing
    double least, most;         // both 0: no bounds
    const char *const *words;   // WORD: those that are allowed; TEXT: keywords; then NULL
    const char *help;
    const char *more;     // bounds that depend on other settings; NULL: none
    const char *standard; // the value without it, in words; NULL: none
    // One of these takes it over. What the library takes it checks as well.
    int (*link_text)(struct actor_link_config *config, const char *text);
    int (*link_time)(struct actor_link_config *config, int64_t ns);
    int (*group_time)(struct actor_config *config, int64_t ns);
    int (*group_number)(struct actor_config *config, int number);
    int (*group_switch)(struct actor_config *config, bool on);
    take_fn *take;
};

extern const struct setting settings_table[];
extern const int settings_count;

// The setting of that name or letter, or NULL.
const struct setting *setting_named(const char *name);
const struct setting *setting_lettered(int letter);

// How files call it; NULL: it is not for them. And the setting that they call so, or NULL.
const char *setting_key(const struct setting *setting);
const struct setting *setting_keyed(const char *key);

// The setting that somebody who wrote `name` may have meant, or NULL.
const struct setting *setting_like(const char *name);

// Says what it is, with its bounds and its default.
struct setting_sentence {
    char text[FAULT_MAX_BYTES];
};
struct setting_sentence setting_sentence(const struct setting *setting);

// Reads a value. Returns what is wrong with it, or NULL.
const char *setting_read(const struct setting *setting, const char *text, struct value *value);

// Reads a value and takes it over, for a group where it is of one. Returns what is wrong with it,
// or NULL; valid until the next call.
const char *setting_take(const struct setting *setting, struct settings *settings,
                         struct group_settings *group, const char *text);

#endif
