// SPDX-License-Identifier: MIT
// Raw setting values from the command line and from files, each with its origin and precedence.
#ifndef DAEMON_CONFIG_RAW_VALUES_H
#define DAEMON_CONFIG_RAW_VALUES_H

#include "options.h"

#include <stdio.h>

// Precedence, from lowest to highest.
enum precedence { FROM_PROFILE, FROM_CREDENTIALS, FROM_FILE, FROM_SECTION, FROM_COMMAND_LINE };

// The gap of the profile lan.
#define LAN_GAP "0.12"
#define LAN_GAP_TCP "0.3"  // a retransmission takes 0.2 s
#define LAN_GAP_SERF "0.8" // an event can need three gossip rounds of 0.2 s

enum { SERVICE_RESOURCES_MAX = 32 };

struct raw_value {
    const struct option_def *setting;
    enum precedence rank;
    char *group; // the only group to which the value applies; NULL: all
    char *where; // origin and setting name, for error messages
    bool is_invalid;
    char *text;
    // The line of each resource of a service; 0: unknown. Not in `text`, because a changed text
    // restarts the service.
    int resource_lines[SERVICE_RESOURCES_MAX];
};

struct raw_values {
    struct raw_value *all;
    int count;
    int groups;                  // number of groups that have a section in a file
    char *group[GROUPS_MAX + 1]; // the groups' names; one spare entry detects too many
    // Set before reading files: only the `service` sections will be used, so an environment
    // variable outside of them need not be set.
    bool is_for_services;
    char unsafe_file[PRINTABLE_MAX_BYTES]; // a file that other users can write; "": none
    struct diagnostics warnings;           // about the syntax of the files
    struct json_t *sources;                // the file and the patterns that it includes, or NULL
    char **command;                        // the words after `--`, borrowed; NULL: none
    bool is_loaded;                        // by raw_values_load(), which restores no `sources`
};

// The setting of a group's `service` section, whose value is JSON (service_section.h). It is not in
// the table of options, because it exists only in files and the agent does not apply it.
extern const struct option_def raw_values_service;

// Copies the strings, and stores the value in its canonical spelling. Returns false if out of
// memory.
bool raw_values_add(struct raw_values *raw_values, const struct option_def *setting,
                    enum precedence rank, const char *group, const char *where, const char *text);
// Declares a group that has a section in a file.
bool raw_values_add_group(struct raw_values *raw_values, const char *group);
void raw_values_free(struct raw_values *raw_values);

// Returns the value in force for an agent-wide setting, or NULL if the setting was not given.
const char *raw_values_text(const struct raw_values *raw_values, const char *name);

// Whether the file has groups, but nothing names a transport. Each host is then alone in its
// groups, probably by mistake. A group that only the command line names is often meant for the
// local bus.
bool raw_values_lack_transport(const struct raw_values *raw_values);

// The end of a refusal, after the name of what would run.
#define NEEDS_TRANSPORT                                                                         \
    " needs `transport` in the agent's settings, such as mqtt://HOST, or every host would run " \
    "it; for a single host, write transport = local:"

// Returns the group's `service` section, or NULL.
const struct raw_value *raw_values_service_of(const struct raw_values *raw_values,
                                              const char *group);

// Returns a new array with the floating addresses of the group's service.
struct json_t *raw_values_addresses_of(const struct raw_values *raw_values, const char *group);

// Returns where the value `text` was given, as "FILE:LINE: NAME". `text` is compared by pointer; if
// it is not one of the raw values, returns `name`.
const char *raw_values_origin(const struct raw_values *raw_values, const char *name,
                              const char *text);

// raw_values_save() writes all values to a file, and raw_values_load() adds the values from such a
// file. raw_values_load() returns false for a corrupt file or if out of memory.
void raw_values_save(const struct raw_values *raw_values, FILE *file);
bool raw_values_load(struct raw_values *raw_values, FILE *file);

// Whether this value is in force for a group or (NULL) for the agent.
bool raw_values_is_effective(const struct raw_values *raw_values, const struct raw_value *raw,
                             const char *group);

// Fills in `settings` from the raw values. The settings borrow strings from `raw_values`.
void raw_values_apply(struct raw_values *raw_values, struct settings *settings,
                      struct diagnostics *diagnostics);

// Returns the first setting that differs for a group or (NULL) for the agent, ignoring settings
// that a reload changes in place. Returns NULL if there is no difference.
const struct option_def *raw_values_first_difference(const struct raw_values *a,
                                                     const struct raw_values *b, const char *group);

// Returns a new reference to one member of the group's `service`, or NULL.
struct json_t *raw_values_service_member(const struct raw_values *raw_values, const char *group,
                                         const char *key);

#endif
