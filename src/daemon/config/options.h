// SPDX-License-Identifier: MIT
// The table of all settings: names, types and help texts. The command line, the file schema, the
// help and the manual are derived from this table.
#ifndef DAEMON_CONFIG_OPTIONS_H
#define DAEMON_CONFIG_OPTIONS_H

#include "parts.h"
#include "settings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum option_type { SWITCH, SECONDS, NUMBER, TEXT, WORD };

struct option_value {
    struct settings *settings;    // where a setter applies the value
    struct group_settings *group; // NULL for a setting of the agent
    const char *text;
    int64_t ns; // the value of an option of type SECONDS
    int number; // the value of a NUMBER option; for a WORD option, its position in `words`
    bool is_on; // the value of an option of type SWITCH
};

// Applies a value. Returns an error message, or NULL.
typedef const char *option_setter_fn(const struct option_value *value);

struct option_def {
    const char *name; // --NAME
    enum option_type type;
    enum part part;
    char letter; // '\0': none
    bool is_per_group;
    bool may_repeat;   // each occurrence adds a value
    bool is_secret;    // the value must not be logged
    bool is_mqtt_url;  // tcp:// and ssl:// mean mqtt:// and mqtts://
    bool is_live;      // a reload can change the value without rejoining a group or restarting
    bool may_be_never; // a time may be the word `never`, which is INT64_MAX
    bool is_command_line_only;
    const char *within; // enclosing section in files; NULL: none
    const char *key;    // key in files, if different from `name`
    // The option that gets the value instead if the value is not a number, or NULL. For example,
    // --hosts FILE means --hosts-file FILE.
    const char *path_option;
    const char *const *section; // NULL-terminated keys, if files give the value as a section
    const char *argument;       // placeholder in the help; NULL: no argument
    double minimum, maximum;    // both 0: no bounds
    const char *const *words;   // NULL-terminated; WORD: the allowed values; TEXT: keywords
    const char *help;
    const char *more;          // help text on limits that depend on other settings, or NULL
    const char *default_value; // the default, as the help describes it; NULL: none
    // Offset of the member that stores the value, in struct group_settings if `is_per_group`, else
    // in struct settings; 0: none. The member is a bool (SWITCH), int64_t (SECONDS) or const char *
    // (TEXT). Not allowed with a link_* or group_* function.
    size_t field;
    // At most one of these functions applies the value. The library's setters also validate.
    int (*link_text)(struct actor_link_config *config, const char *text);
    int (*link_time)(struct actor_link_config *config, int64_t ns); // also needs `field`
    int (*group_time)(struct actor_config *config, int64_t ns);
    int (*group_number)(struct actor_config *config, int number);
    int (*group_switch)(struct actor_config *config, bool on);
    int (*strict_text)(struct actor_strict_config *config, const char *text);
    int (*strict_time)(struct actor_strict_config *config, int64_t ns);
    int (*strict_number)(struct actor_strict_config *config, int number);
    int (*strict_switch)(struct actor_strict_config *config, bool on);
    option_setter_fn *set_value;
};

extern const struct option_def options_table[];
extern const int options_count;

// A key of a `service` section that concerns the service as a whole. `actord --check` and
// actord.conf(5) are generated from the table of these.
struct service_key {
    const char *key;
    const char *member;   // its name in the service's JSON definition
    const char *argument; // placeholder in the manual
    const char *help;
};

// Ends with a NULL key.
extern const struct service_key service_keys[];

// The setting of that name or letter, or NULL.
const struct option_def *option_by_name(const char *name);
const struct option_def *option_by_letter(int letter);

// option_key() returns the key in files, or NULL for a command-line-only setting. option_by_key()
// is the inverse.
const char *option_key(const struct option_def *setting);
const struct option_def *option_by_key(const char *key);

// Returns the setting whose name is most similar to `name`, or NULL if no name is close.
const struct option_def *option_most_similar(const char *name);

// The help text of a setting, with its range and default.
struct option_help {
    char text[DIAGNOSTIC_MAX_BYTES];
};
struct option_help option_help(const struct option_def *setting);

// Parses a value. Returns NULL or an error message.
const char *option_parse(const struct option_def *setting, const char *text,
                         struct option_value *value);

// Parses and applies a value; a per-group setting is applied to `group`. Returns NULL, or an error
// message that is valid until the next call.
const char *option_apply(const struct option_def *setting, struct settings *settings,
                         struct group_settings *group, const char *text);

#endif
