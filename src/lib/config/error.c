// SPDX-License-Identifier: MIT
// Error strings, the library version, and the record of which configuration setters have failed.
#include "error.h"

#include "asyncactor/actor.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

const char *actor_strerror(int error)
{
    switch ((enum actor_error)error) {
    case ACTOR_OK:
        return "no error";
    case ACTOR_EINVAL:
        return "invalid argument";
    case ACTOR_ENOMEM:
        return "out of memory";
    case ACTOR_ESTATE:
        return "not possible in this state";
    case ACTOR_EIO:
        return "the transport has failed";
    case ACTOR_EUNSUPPORTED:
        return "not supported by this transport";
    }
    return "unknown error";
}

const char *actor_version(void)
{
    return PACKAGE_VERSION;
}

static int find(const struct config_errors *errors, const char *setter)
{
    int i = 0;
    while (i < errors->count && strcmp(errors->setters[i], setter) != 0) {
        i++;
    }
    return i;
}

int config_error(struct config_errors *errors, const char *setter, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(errors->message, sizeof errors->message, format, args);
    va_end(args);
    int at = setter != NULL ? find(errors, setter) : CONFIG_ERRORS_MAX;
    if (at == errors->count && at < CONFIG_ERRORS_MAX) {
        errors->setters[errors->count++] = setter;
    }
    if (at == 0) {
        memcpy(errors->first_message, errors->message, sizeof errors->message);
    }
    return ACTOR_EINVAL;
}

int config_error_null(struct config_errors *errors, const char *setter)
{
    return errors != NULL ? config_error(errors, setter, "an argument is NULL") : ACTOR_EINVAL;
}

int config_error_clear(struct config_errors *errors, const char *setter)
{
    int at = find(errors, setter);
    if (at < errors->count) {
        errors->count--;
        memmove(errors->setters + at, errors->setters + at + 1,
                (size_t)(errors->count - at) * sizeof *errors->setters);
        if (at == 0) {
            errors->first_message[0] = '\0';
        }
    }
    return ACTOR_OK;
}

int config_error_check(struct config_errors *errors)
{
    if (errors->count == 0) {
        return ACTOR_OK;
    }
    const char *because = errors->first_message[0] != '\0' ? ": " : "";
    return config_error(errors, NULL, "%s() was refused%s%.400s", errors->setters[0], because,
                        errors->first_message);
}
