// SPDX-License-Identifier: MIT
// Records the failed setters of a configuration. Many applications ignore a setter's result, and
// would silently run with a default. A configuration is therefore unusable until each failed setter
// has been called again with a valid value.
#ifndef LIB_REFUSALS_H
#define LIB_REFUSALS_H

enum { WHY_MAX = 512, REFUSALS_MAX = 32 };

// Zero-initialize before use.
struct refusals {
    char why[WHY_MAX];                 // the message of the last failed call
    const char *setters[REFUSALS_MAX]; // setters whose last call failed, oldest first
    int count;
    char first_why[WHY_MAX]; // the message of setters[0]; "": no longer known
};

// Records a failed setter and its message. With `setter` NULL, records only the message. Returns
// ACTOR_EINVAL.
int refuse(struct refusals *refusals, const char *setter, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
// Like refuse(), for a NULL argument. `refusals` is NULL if the configuration itself is NULL.
int refuse_null(struct refusals *refusals, const char *setter);

// Clears the setter's earlier failure. Returns ACTOR_OK.
int accept_setting(struct refusals *refusals, const char *setter);

// Returns ACTOR_OK, or ACTOR_EINVAL with a `why` that names the first setter that failed.
int refusals_check(struct refusals *refusals);

#endif
