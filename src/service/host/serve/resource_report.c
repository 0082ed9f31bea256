// SPDX-License-Identifier: MIT
#include "resource_report.h"

#include "base/os/clock.h"
#include "base/util/hash.h"
#include "ctl/client/find_socket.h"
#include "ctl/run/runner_registration.h"

#include <stdio.h>
#include <string.h>

// The agent may have restarted, and after 10 s without a report it considers this process frozen.
#define REPEAT_NS (3 * NS_PER_S)

enum {
    NAME_BYTES = 128, // the agent's limit
    // A keeper that has been silent for so many reports is doubted, and then given up. Reports are
    // counted instead of seconds, so that a pause of the whole host proves nothing.
    DOUBT_REPORTS = 2,
    FROZEN_REPORTS = 4
};

// A check is named by its number, because its command may contain a secret.
static json_t *describe(const struct resource *resource, const char *state, int *checks)
{
    char name[NAME_BYTES];
    if (resource->kind == &check_kind) {
        snprintf(name, sizeof name, "number %d", ++*checks);
    } else {
        snprintf(name, sizeof name, "%.*s", NAME_BYTES - 1, resource->name);
    }
    return json_pack("{s:s, s:o, s:s}", "kind", resource->kind->name, "name",
                     service_plain_text(name), "state", state);
}

static json_t *list_in_order(const struct resource *resources, bool is_watched)
{
    json_t *list = json_array();
    int checks = 0;
    for (int rank = 1; rank <= SEQUENCE_ITEMS_MAX; rank++) {
        for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
            const char *state = resources[i].state;
            if (state != NULL && resources[i].rank == rank) {
                json_array_append_new(
                    list, describe(&resources[i], is_watched ? state : "unwatched", &checks));
            }
        }
    }
    return list;
}

// Takes ownership of `body`. Returns the response, which the caller owns, or NULL.
static json_t *request(const struct agent *to, json_t *body)
{
    char error_text[ERROR_MAX_BYTES];
    struct agent agent = *to;
    bool is_found = agent.endpoint[0] != '\0' || find_socket(&agent, NULL, error_text);
    json_t *response = is_found ? runner_registration_resources(&agent, body) : NULL;
    json_decref(body);
    return response;
}

bool resource_report_activity(const struct executor *executor, bool is_active)
{
    const struct service *service = executor->service;
    const struct watchdog *watchdog = &executor->watchdog;
    if (service->agent == NULL) {
        return true;
    }
    json_t *body = json_pack("{s:b, s:i, s:f}", "active", is_active, "watchdog",
                             watchdog_timeout_s(watchdog), "unmount", executor->unmount_s);
    struct feeder_slot *slot = watchdog->slot;
    if (slot != NULL && !slot->has_reported_reset && watchdog->table->last_reset[0] != '\0') {
        json_object_set_new(body, "reset", service_plain_text(watchdog->table->last_reset));
    }
    json_t *response = request(service->agent, body);
    double until_s = 0;
    int waits = false;
    bool is_valid = json_unpack(response, "{s:F, s:b}", "until", &until_s, "waits", &waits) == 0;
    bool is_old_agent = response != NULL && watchdog->timeout_s == 0;
    json_decref(response);
    if (!is_valid) {
        return is_old_agent;
    }
    if (slot != NULL) {
        slot->has_reported_reset = true;
    }
    watchdog_renew(watchdog, (int64_t)(until_s * 1e9));
    return !is_active || !waits;
}

void resource_report_update(struct resource_report *report, struct service *service,
                            const struct inspection *inspection, int watchdog_s)
{
    bool has_keeper = service_is_locked_by_other(service, LOCK_KEEPER);
    bool is_due = clock_boottime_ns() >= report->due_ns;
    // A keeper waits for the resources while the standby process is stopping one, and for the
    // watchdog of the previous leader.
    bool is_leading =
        has_keeper && service->is_admitted && service_is_locked_by_other(service, LOCK_RESOURCES);
    const struct resource *resources = is_leading ? service->leading : service->standing_by;
    bool is_paused = service->is_paused;
    uint64_t hash = FNV1A_BASIS + 2 * (uint64_t)(inspection->results + service->terms) + is_paused;
    hash = fnv1a(hash, &service->probed, sizeof service->probed);
    bool is_inconclusive = service->is_inconclusive && !is_leading;
    hash = fnv1a(hash, &is_inconclusive, sizeof is_inconclusive);
    int count = 0, running = 0;
    bool has_policy = false;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        const char *state = resources[i].state;
        hash = state != NULL ? fnv1a(hash, state, strlen(state)) : hash;
        count += state != NULL;
        has_policy |= state != NULL && resources[i].kind == &container_kind &&
                      resources[i].container.has_policy;
        running += state != NULL && strcmp(state, "running") == 0;
    }
    if (count == 0 || (hash == report->hash && !is_due)) {
        return;
    }
    unsigned unanswered = has_keeper ? atomic_fetch_add(&service->unanswered, is_due) + is_due : 0;
    char unready[SERVICE_FINDING_BYTES];
    memcpy(unready, inspection->unready, sizeof unready);
    json_t *response = request(
        service->agent,
        json_pack(
            "{s:i, s:b, s:b, s:o, s:I, s:i, s:o*, s:O*, s:O*, s:b, s:I, s:b}", "watchdog",
            watchdog_s, "paused", is_paused, "broken", inspection->is_broken && running == count,
            "resources", list_in_order(resources, unanswered < DOUBT_REPORTS), "generation",
            (json_int_t)inspection->generation, "tests", inspection->tests, "unready",
            unready[0] != '\0' ? service_plain_text(unready) : NULL, "digests", inspection->digests,
            "secret", json_object_get(inspection->definition, "secret"), "autostart", has_policy,
            "probed", (json_int_t)service->probed, "inconclusive", is_inconclusive));
    // A host that cannot run the service has no runner to receive the event.
    json_int_t probe = json_integer_value(json_object_get(response, "probe"));
    if (probe != 0) {
        service->view.probe = probe;
    }
    json_decref(response);
    *report = (struct resource_report){hash, clock_boottime_ns() + REPEAT_NS, running == count,
                                       unanswered >= FROZEN_REPORTS};
}

void resource_report_end(const struct agent *agent)
{
    json_decref(request(agent, json_array()));
}
