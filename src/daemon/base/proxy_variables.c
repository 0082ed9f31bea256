// SPDX-License-Identifier: MIT
#include "proxy_variables.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// `environ` points at one of these arrays. Neither is changed or freed, so a concurrent getenv()
// always reads a valid one.
static char **original, **filtered;

static bool is_proxy(const char *variable)
{
    return strncmp(variable, "http_proxy=", strlen("http_proxy=")) == 0 ||
           strncmp(variable, "https_proxy=", strlen("https_proxy=")) == 0;
}

static size_t count_variables(char *const *environment)
{
    size_t count = 0;
    while (environment != NULL && environment[count] != NULL) {
        count++;
    }
    return count;
}

// Copies either the proxy variables or all the others. Returns the end of the copy.
static char **copy_variables(char **to, char *const *from, bool proxies)
{
    for (; from != NULL && *from != NULL; from++) {
        if (is_proxy(*from) == proxies) {
            *to++ = *from;
        }
    }
    return to;
}

bool proxy_variables_hide(void)
{
    if (getenv("http_proxy") == NULL && getenv("https_proxy") == NULL) {
        return true;
    }
    if (filtered == NULL) {
        filtered = calloc(count_variables(environ) + 1, sizeof *filtered);
        if (filtered == NULL) {
            return false;
        }
        original = environ;
        copy_variables(filtered, original, false);
    }
    environ = filtered;
    return true;
}

void proxy_variables_restore(void)
{
    if (original != NULL) {
        environ = original;
    }
}

char **proxy_variables_add_to(char *const *environment)
{
    size_t count = count_variables(environment);
    char **all = calloc(count + count_variables(original) + 1, sizeof *all);
    if (all != NULL) {
        for (size_t i = 0; i < count; i++) {
            all[i] = environment[i];
        }
        copy_variables(all + count, environ == filtered ? original : NULL, true);
    }
    return all;
}
