// SPDX-License-Identifier: MIT
// Raw setting values from the command line and from files, each with its origin and precedence.
#ifndef DAEMON_GIVENS_H
#define DAEMON_GIVENS_H

#include "options.h"

#include <stdio.h>

// Precedence, from lowest to highest.
enum rank { BY_PROFILE, BY_CREDENTIALS, BY_FILE, BY_SECTION, BY_COMMAND_LINE };

struct given {
    const struct setting *setting;
    enum rank rank;
    char *group; // the section's group for BY_SECTION, otherwise NULL
    char *where; // origin and setting name, for error messages
    bool is_refused;
    char *text;
};

struct givens {
    struct given *all;
    int count;
    int groups;                  // declared by sections, in file order
    char *group[GROUPS_MAX + 1]; // one too many, so that the excess is reported
};

// Copies the strings, and stores the value in its canonical spelling. Returns false if out of
// memory.
bool givens_add(struct givens *givens, const struct setting *setting, enum rank rank,
                const char *group, const char *where, const char *text);
// Declares a group that has a section in a file.
bool givens_add_group(struct givens *givens, const char *group);
void givens_free(struct givens *givens);

// The effective value of a setting of the agent, by its name; NULL if it was not given.
const char *givens_text(const struct givens *givens, const char *name);

// Where a text of the settings was given, as "FILE:LINE: NAME". `name` for any other pointer.
const char *givens_where(const struct givens *givens, const char *name, const char *text);

// Serialize all values, and add serialized values. givens_load() returns false for a corrupt file
// or if out of memory.
void givens_save(const struct givens *givens, FILE *file);
bool givens_load(struct givens *givens, FILE *file);

// Whether this value is in force for a group or (NULL) for the agent.
bool givens_is_effective(const struct givens *givens, const struct given *given, const char *group);

// Fills in `settings` from the raw values. The settings borrow strings from `givens`.
void givens_apply(struct givens *givens, struct settings *settings, struct faults *faults);

// Returns the first setting that differs for a group or (NULL) for the agent, ignoring settings
// that a reload changes in place. Returns NULL if there is no difference.
const struct setting *givens_differ(const struct givens *a, const struct givens *b,
                                    const char *group);

#endif
