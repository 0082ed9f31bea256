// SPDX-License-Identifier: MIT
// Records the failed setters of a configuration. Many applications ignore a setter's result, and
// would silently run with a default. A configuration is therefore unusable until each failed setter
// has been called again with a valid value.
#ifndef LIB_CONFIG_ERROR_H
#define LIB_CONFIG_ERROR_H

enum { ERROR_MESSAGE_MAX = 512, CONFIG_ERRORS_MAX = 32 };

// Zero-initialize before use.
struct config_errors {
    char message[ERROR_MESSAGE_MAX];        // the message of the last failed call
    const char *setters[CONFIG_ERRORS_MAX]; // setters whose last call failed, oldest first
    int count;
    char first_message[ERROR_MESSAGE_MAX]; // the error message for setters[0]; "" if not known
};

// Records a failed setter and its message. With `setter` NULL, records only the message. Returns
// ACTOR_EINVAL.
int config_error(struct config_errors *errors, const char *setter, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
// Like config_error(), for a NULL argument. `errors` is NULL if the configuration itself is NULL.
int config_error_null(struct config_errors *errors, const char *setter);

// Clears the setter's earlier failure. Returns ACTOR_OK.
int config_error_clear(struct config_errors *errors, const char *setter);

// Returns ACTOR_OK, or ACTOR_EINVAL with a `message` that names the first setter that failed.
int config_error_check(struct config_errors *errors);

#endif
