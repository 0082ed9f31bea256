// SPDX-License-Identifier: MIT
#include "service_state.h"

#include "util/time_units.h"

#include <stdio.h>
#include <string.h>

#define REPORT_LIFE_NS (25 * NS_PER_S)
#define FAILURE_LIFE_NS (10 * NS_PER_MINUTE)

enum { RESOURCES_MAX = 64, KIND_MAX_BYTES = 16, NAME_MAX_BYTES = 128 };

void service_state_free(struct service_state *state)
{
    json_decref(state->resources);
}

void service_state_add_runner(struct service_state *state)
{
    state->had_runner = true;
    state->failed -= state->failed > 0;
}

void service_state_end_runner(struct service_state *state, bool has_failed, int64_t now_ns)
{
    state->had_runner = has_failed;
    if (has_failed) {
        state->failed += state->failed < RUNNERS_MAX;
        state->failed_ns = now_ns;
    }
}

void service_state_forget(struct service_state *state)
{
    state->had_runner = false;
    state->failed = 0;
}

int service_state_lacks(const struct service_state *state, int runners, bool is_declared)
{
    return state->failed > 0 ? state->failed : runners == 0 && (is_declared || state->had_runner);
}

static const char *text_of(const json_t *resource, const char *key)
{
    return json_string_value(json_object_get(resource, key));
}

static bool is_valid(const json_t *resource)
{
    return json_object_size(resource) == 3 &&
           abilities_is_text(json_object_get(resource, "kind"), KIND_MAX_BYTES) &&
           abilities_is_text(json_object_get(resource, "name"), NAME_MAX_BYTES) &&
           abilities_is_text(json_object_get(resource, "state"), KIND_MAX_BYTES);
}

bool service_state_report(struct service_state *state, const json_t *resources, int64_t now_ns)
{
    const json_t *resource;
    size_t i;
    if (!json_is_array(resources) || json_array_size(resources) > RESOURCES_MAX) {
        return false;
    }
    json_array_foreach(resources, i, resource)
    {
        if (!is_valid(resource)) {
            return false;
        }
    }
    json_decref(state->resources);
    state->resources = json_array_size(resources) > 0 ? json_deep_copy(resources) : NULL;
    state->reported_ns = now_ns;
    state->is_up = state->resources != NULL;
    state->stuck[0] = '\0';
    json_array_foreach(resources, i, resource)
    {
        state->is_up &= strcmp(text_of(resource, "state"), "running") == 0;
        if (strcmp(text_of(resource, "state"), "stuck") == 0) {
            snprintf(state->stuck, sizeof state->stuck, "%s %s", text_of(resource, "kind"),
                     text_of(resource, "name"));
        }
    }
    // A report that was under way when the service failed proves nothing.
    if (state->is_up && state->failed == 0) {
        state->failed_ns = 0;
    }
    return true;
}

bool service_state_is_reported(const struct service_state *state, int64_t now_ns)
{
    return state->resources != NULL && now_ns - state->reported_ns < REPORT_LIFE_NS;
}

bool service_state_has_not_recovered(const struct service_state *state, int64_t now_ns)
{
    return state->failed_ns != 0 && now_ns - state->failed_ns < FAILURE_LIFE_NS &&
           service_state_is_reported(state, now_ns) && !state->is_up;
}
