// SPDX-License-Identifier: MIT
// The table of all settings: names, types and help texts. The command line, the file schema, the
// help and the manual are derived from this table.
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
    int number; // NUMBER; WORD: the position in `words`
    bool is_on; // SWITCH
};

// Applies a value. Returns an error message, or NULL.
typedef const char *take_fn(struct settings *settings, struct group_settings *group,
                            const struct value *value);

struct setting {
    const char *name; // --NAME
    enum value_type type;
    char letter;                // '\0': none
    bool of_group;              // set per group
    bool may_repeat;            // each occurrence adds a value
    bool is_secret;             // the value must not be logged
    bool is_mqtt_url;           // tcp:// and ssl:// mean mqtt:// and mqtts://
    bool is_live;               // a reload applies it in place: no rejoin, no restart
    bool not_in_files;          // command line only
    const char *within;         // enclosing section in files; NULL: none
    const char *key;            // key in files, if different from `name`
    const char *path_for;       // the setting that gets non-numeric values; NULL: none
    const char *const *section; // NULL-terminated keys, if files give the value as a section
    const char *argument;       // placeholder in the help; NULL: no argument
    double least, most;         // both 0: no bounds
    const char *const *words;   // NULL-terminated; WORD: the allowed values; TEXT: keywords
    const char *help;
    const char *more;     // bounds that depend on other settings; NULL: none
    const char *standard; // the default, as the help describes it; NULL: none
    // Exactly one of these functions applies the value. The library's setters also validate.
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

// setting_key() returns the key in files, or NULL for a command-line-only setting. setting_keyed()
// is the inverse.
const char *setting_key(const struct setting *setting);
const struct setting *setting_keyed(const char *key);

// Returns the setting whose name is most similar to `name`, or NULL if no name is close.
const struct setting *setting_like(const char *name);

// The help text of a setting, with its range and default.
struct setting_sentence {
    char text[FAULT_MAX_BYTES];
};
struct setting_sentence setting_sentence(const struct setting *setting);

// Parses a value. Returns an error message, or NULL.
const char *setting_read(const struct setting *setting, const char *text, struct value *value);

// Parses and applies a value; a per-group setting is applied to `group`. Returns NULL, or an error
// message that is valid until the next call.
const char *setting_take(const struct setting *setting, struct settings *settings,
                         struct group_settings *group, const char *text);

#endif
