// SPDX-License-Identifier: MIT
// Recognizes a command whose container the runner can kill. The agent warns of other clients.
#ifndef BASE_UTIL_CONTAINER_CLIENT_H
#define BASE_UTIL_CONTAINER_CLIENT_H

#include <stddef.h>
#include <string.h>

// Returns the number of words up to and including `run` if they are `docker run` or `docker
// container run`, or the same with podman. Otherwise returns 0. `words` ends in NULL.
static inline size_t container_client_run_words(char *const *words)
{
    const char *slash = strrchr(words[0], '/');
    const char *program = slash != NULL ? slash + 1 : words[0];
    if (strcmp(program, "docker") != 0 && strcmp(program, "podman") != 0) {
        return 0;
    }

    size_t verb = 1;
    if (words[verb] != NULL && strcmp(words[verb], "container") == 0) {
        verb++;
    }
    return words[verb] != NULL && strcmp(words[verb], "run") == 0 ? verb + 1 : 0;
}

#endif
