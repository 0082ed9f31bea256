// SPDX-License-Identifier: MIT
// Searches the runtime directories for an agent's socket.
#include "find_socket.h"

#include "base/os/path.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { HTTP_OK = 200 };

static const char system_directory[] = "/run/actord";

struct search {
    const char *directory;
    bool probes;       // count a socket only if its agent responds
    const char *group; // if `probes` is set, the agent must have this group; NULL: any
    int count;
    int error; // errno of opendir(), or 0
    char first[ENDPOINT_MAX_BYTES];
    char names[ERROR_MAX_BYTES / 2];
};

static bool responds(struct agent *agent, const char *group)
{
    char path[ENDPOINT_MAX_BYTES], error_text[ERROR_MAX_BYTES];
    long status = 0;
    char *escaped = group != NULL ? curl_easy_escape(NULL, group, 0) : NULL;
    snprintf(path, sizeof path, "/v1/groups%s%s", escaped != NULL ? "/" : "",
             escaped != NULL ? escaped : "");
    curl_free(escaped);
    agent->response_timeout_s = 1;
    free(http_request_send(agent, "GET", path, NULL, &status, error_text));
    return status == HTTP_OK;
}

static void add_socket(struct search *search, const char *name)
{
    struct agent agent = {0};
    snprintf(agent.endpoint, sizeof agent.endpoint, "%.128s/%.108s", search->directory, name);
    if (search->probes && !responds(&agent, search->group)) {
        return;
    }
    size_t used = strlen(search->names);
    snprintf(search->names + used, sizeof search->names - used, "%s%.108s", used > 0 ? ", " : "",
             name);
    if (search->count++ == 0) {
        memcpy(search->first, agent.endpoint, sizeof search->first);
    }
}

static struct search search_directory(const char *directory, bool probes, const char *group)
{
    DIR *opened = opendir(directory);
    struct search search = {.directory = directory,
                            .probes = probes,
                            .group = group,
                            .error = opened == NULL ? errno : 0};
    const struct dirent *entry;
    while (opened != NULL && (entry = readdir(opened)) != NULL) {
        const char *end = strrchr(entry->d_name, '.');
        if (end != NULL && strcmp(end, ".sock") == 0) {
            add_socket(&search, entry->d_name);
        }
    }
    if (opened != NULL) {
        closedir(opened);
    }
    return search;
}

static void explain_absence(const struct search *search, char error_text[ERROR_MAX_BYTES])
{
    if (search->error == EACCES) {
        snprintf(
            error_text, ERROR_MAX_BYTES,
            "cannot search for an agent's socket in %s: %s (use sudo, or join the group actord)",
            search->directory, strerror(search->error));
    } else if (search->group != NULL) {
        snprintf(error_text, ERROR_MAX_BYTES,
                 "there is no agent's socket for the group %.64s in %s (see --socket)",
                 search->group, search->directory);
    } else {
        snprintf(error_text, ERROR_MAX_BYTES, "there is no agent's socket in %s (see --socket)",
                 search->directory);
    }
}

// Searches $XDG_RUNTIME_DIR/actord for exactly one agent socket. Searches the system service's
// /run/actord only if the user has no such directory, so that a user whose own agent is down does
// not reach the system service by accident.
static bool find_only_one(struct agent *agent, char error_text[ERROR_MAX_BYTES])
{
    char directory[ENDPOINT_MAX_BYTES / 2];
    const char *user = path_from_variable("XDG_RUNTIME_DIR");
    snprintf(directory, sizeof directory, "%s/actord", user != NULL ? user : "/run");
    struct search search = search_directory(directory, false, NULL);
    if (search.error == ENOENT && user != NULL) {
        search = search_directory(system_directory, true, agent->group);
    } else if ((search.count > 1 || agent->is_searched) && agent->group != NULL) {
        search = search_directory(directory, true, agent->group);
    }
    if (search.count == 0) {
        explain_absence(&search, error_text);
    } else if (search.count > 1) {
        snprintf(error_text, ERROR_MAX_BYTES,
                 "choose one of the agents in %s with -g or --socket: %s", search.directory,
                 search.names);
    }
    snprintf(agent->endpoint, sizeof agent->endpoint, "%s", search.first);
    agent->is_searched = true;
    return search.count == 1;
}

bool find_socket(struct agent *agent, const char *requested, char error_text[ERROR_MAX_BYTES])
{
    const char *endpoint = requested != NULL ? requested : getenv("ACTORCTL_SOCKET");
    if (endpoint == NULL || *endpoint == '\0') {
        return find_only_one(agent, error_text);
    }
    bool is_named = strchr(endpoint, '/') != NULL || strchr(endpoint, ':') != NULL;
    int len =
        snprintf(agent->endpoint, sizeof agent->endpoint, "%s%s", is_named ? "" : "./", endpoint);
    if (len >= (int)sizeof agent->endpoint) {
        snprintf(error_text, ERROR_MAX_BYTES, "the socket path or address is longer than %d bytes",
                 ENDPOINT_MAX_BYTES - 1);
        return false;
    }
    return true;
}

bool agent_is_local(const struct agent *agent)
{
    static const char *const loopback[] = {"127.", "localhost:", "[::1]:"};
    bool is_local = strchr(agent->endpoint, '/') != NULL;
    for (size_t i = 0; i < sizeof loopback / sizeof *loopback; i++) {
        is_local |= strncmp(agent->endpoint, loopback[i], strlen(loopback[i])) == 0;
    }
    return is_local;
}
