// SPDX-License-Identifier: MIT
// What somebody has set, as it was written: by the command line or by a file.
#ifndef DAEMON_GIVENS_H
#define DAEMON_GIVENS_H

#include "table.h"

#include <stdio.h>

// The later one beats the earlier.
enum rank { BY_PROFILE, BY_CREDENTIALS, BY_FILE, BY_SECTION, BY_COMMAND_LINE };

struct given {
    const struct setting *setting;
    enum rank rank;
    char *group; // BY_SECTION: that group alone; else NULL
    char *where; // for people, with the setting's name
    bool is_refused;
    char *text;
};

struct givens {
    struct given *all;
    int count;
    int groups;                  // named by sections, in their order
    char *group[GROUPS_MAX + 1]; // one too many, so that the excess is reported
};

// Takes copies, the value in its canonical spelling. False: there is no memory.
bool givens_add(struct givens *givens, const struct setting *setting, enum rank rank,
                const char *group, const char *where, const char *text);
// Names a group that a file has a section for.
bool givens_add_group(struct givens *givens, const char *group);
void givens_free(struct givens *givens);

// The effective value of a setting of the agent, by its name; NULL if it was not given.
const char *givens_text(const struct givens *givens, const char *name);

// Where a text of the settings was given, as "FILE:LINE: NAME". `name` for any other pointer.
const char *givens_where(const struct givens *givens, const char *name, const char *text);

// Writes all values to a file, and adds those of such a file. False: no memory, or a broken file.
void givens_save(const struct givens *givens, FILE *file);
bool givens_load(struct givens *givens, FILE *file);

// Whether this value is in force for a group or (NULL) for the agent.
bool givens_is_effective(const struct givens *givens, const struct given *given, const char *group);

// Makes the settings out of what was given, which they need for as long as they live.
void givens_apply(struct givens *givens, struct settings *settings, struct faults *faults);

// The first setting that is not the same in both, of a group or (NULL) of the agent; those that may
// change while it runs do not count. NULL: none.
const struct setting *givens_differ(const struct givens *a, const struct givens *b,
                                    const char *group);

#endif
