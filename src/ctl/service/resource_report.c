// SPDX-License-Identifier: MIT
#include "resource_report.h"

#include "ctl/client/find_socket.h"
#include "ctl/run/runner_registration.h"
#include "os/clock.h"
#include "util/hash.h"

#include <stdio.h>
#include <string.h>

// The agent may have restarted, and it discards a report after 25 s.
#define REPEAT_NS (10 * NS_PER_S)
#define RETRY_NS (2 * NS_PER_S)

enum { NAME_BYTES = 128 }; // the agent's limit

// A check is named by its number, because its command may contain a secret.
static json_t *describe(const struct resource *resource, const char *state, int *checks)
{
    char name[NAME_BYTES];
    if (resource->kind == &check_kind) {
        snprintf(name, sizeof name, "number %d", ++*checks);
    } else {
        snprintf(name, sizeof name, "%.*s", NAME_BYTES - 1, resource->name);
    }
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
    }
    return json_pack("{s:s, s:s, s:s}", "kind", resource->kind->name, "name",
                     name[0] != '\0' ? name : "?", "state", state);
}

static json_t *list_in_order(const struct resource *resources)
{
    json_t *list = json_array();
    int checks = 0;
    for (int rank = 1; rank <= SEQUENCE_ITEMS_MAX; rank++) {
        for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
            const char *state = resources[i].state;
            if (state != NULL && resources[i].rank == rank) {
                json_array_append_new(list, describe(&resources[i], state, &checks));
            }
        }
    }
    return list;
}

// Takes ownership of `list`. Returns whether the agent responded.
static bool send_list(const struct agent *to, json_t *list)
{
    char error_text[ERROR_MAX_BYTES];
    struct agent agent = *to;
    bool is_sent = (agent.endpoint[0] != '\0' || find_socket(&agent, NULL, error_text)) &&
                   runner_registration_resources(&agent, list);
    json_decref(list);
    return is_sent;
}

void resource_report_update(struct resource_report *report, const struct service *service,
                            const struct agent *agent)
{
    const struct resource *resources =
        service_is_locked_by_other(service, LOCK_KEEPER) ? service->leading : service->standing_by;
    uint64_t hash = FNV1A_BASIS;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        const char *state = resources[i].state;
        hash = state != NULL ? fnv1a(hash, state, strlen(state)) : hash;
    }
    if (hash != report->hash || clock_boottime_ns() >= report->due_ns) {
        bool is_sent = send_list(agent, list_in_order(resources));
        *report =
            (struct resource_report){hash, clock_boottime_ns() + (is_sent ? REPEAT_NS : RETRY_NS)};
    }
}

void resource_report_end(const struct agent *agent)
{
    send_list(agent, json_array());
}
