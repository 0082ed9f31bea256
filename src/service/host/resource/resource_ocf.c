// SPDX-License-Identifier: MIT
// A resource that an OCF resource agent controls (Open Cluster Framework, resource agent API 1.1).
#include "resource.h"

#include "base/os/subprocess.h"
#include "base/util/time_units.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OCF_SUCCESS = 0,
    OCF_ERR_ARGS = 2,
    OCF_ERR_UNIMPLEMENTED = 3,
    OCF_ERR_INSTALLED = 5,
    OCF_ERR_CONFIGURED = 6,
    OCF_NOT_RUNNING = 7,
    OCF_PROMOTED = 8,
    OCF_DEGRADED = 190
};

static void set_milliseconds(const char *name, int64_t ns)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, ns / NS_PER_MS);
    setenv(name, text, 1);
}

// Agents recognize a probe, in which a stopped resource is no error, by an interval of 0.
static void set_environment(const struct resource *resource, const char *action,
                            int64_t interval_ns)
{
    const char *name;
    json_t *value;
    setenv("OCF_ROOT", resource_text(resource, "root"), 1);
    setenv("OCF_RA_VERSION_MAJOR", "1", 1);
    setenv("OCF_RA_VERSION_MINOR", "1", 1);
    setenv("OCF_RESOURCE_INSTANCE", resource->name, 1);
    setenv("OCF_RESOURCE_PROVIDER", resource_text(resource, "provider"), 1);
    setenv("OCF_RESOURCE_TYPE", resource_text(resource, "type"), 1);
    set_milliseconds("OCF_RESKEY_CRM_meta_timeout", resource_timeout_ns(resource, action));
    set_milliseconds("OCF_RESKEY_CRM_meta_interval", interval_ns);
    json_object_foreach(json_object_get(resource->definition, "params"), name, value)
    {
        char variable[160];
        snprintf(variable, sizeof variable, "OCF_RESKEY_%s", name);
        setenv(variable, json_string_value(value), 1);
    }
}

static int run_agent(struct resource *resource, const char *action, int64_t interval_ns)
{
    const char *words[] = {resource_text(resource, "path"), action, NULL};
    bool is_probe = strcmp(action, "monitor") == 0 && interval_ns == 0;
    bool is_quiet = is_probe || strcmp(action, "validate-all") == 0; // a standby repeats these
    set_environment(resource, action, interval_ns);
    int code = subprocess_run(&(struct subprocess){.words = words, .is_quiet = is_quiet});
    if (code != OCF_SUCCESS) {
        resource_explain(resource, RESOURCE_FAILED, "`%s %s` has returned %d", words[0], action,
                         code);
    }
    return code;
}

static bool is_missing(int code)
{
    return code == SUBPROCESS_NOT_STARTED || code == SUBPROCESS_NOT_FOUND;
}

// These codes mean that the agent has not touched the resource.
static bool is_refusal(int code)
{
    return code == OCF_ERR_ARGS || code == OCF_ERR_INSTALLED || code == OCF_ERR_CONFIGURED ||
           is_missing(code);
}

static void init(struct resource *resource)
{
    resource->interval_ns = resource_time_ns(resource, "interval");
    resource->timeout_ns = resource_time_ns(resource, "timeout");
}

static enum resource_status start(struct resource *resource)
{
    return run_agent(resource, "start", 0) == OCF_SUCCESS ? RESOURCE_RUNNING : RESOURCE_FAILED;
}

static enum resource_status monitor(struct resource *resource)
{
    int code = run_agent(resource, "monitor", resource->interval_ns);
    return code == OCF_SUCCESS || code == OCF_DEGRADED ? RESOURCE_RUNNING : RESOURCE_FAILED;
}

// Some agents fail to stop a resource that has never started, or that was stopped by hand, so a
// probe has the last word.
static enum resource_status stop(struct resource *resource)
{
    int code = run_agent(resource, "stop", 0);
    if (code == OCF_SUCCESS || (is_refusal(code) && !resource->has_run)) {
        return RESOURCE_STOPPED;
    }
    int state = run_agent(resource, "monitor", 0);
    if (state == OCF_NOT_RUNNING || (is_refusal(state) && !resource->has_run)) {
        return RESOURCE_STOPPED;
    }
    return resource_explain(resource, RESOURCE_FAILED, "`%s stop` has returned %d",
                            resource_text(resource, "path"), code);
}

// A refusal is normal on a standby, where a device or program may lie on an earlier resource.
static enum resource_status probe(struct resource *resource)
{
    int code = run_agent(resource, "monitor", 0);
    if (is_missing(code)) {
        return RESOURCE_ABSENT;
    }
    if (code == OCF_NOT_RUNNING || is_refusal(code)) {
        return RESOURCE_STOPPED;
    }
    bool is_active = code == OCF_SUCCESS || code == OCF_PROMOTED || code == OCF_DEGRADED;
    return is_active ? RESOURCE_RUNNING : RESOURCE_FAILED;
}

static enum resource_status validate(struct resource *resource)
{
    int code = run_agent(resource, "validate-all", 0);
    bool is_valid = code == OCF_SUCCESS || code == OCF_ERR_UNIMPLEMENTED;
    return code == OCF_ERR_INSTALLED
               ? resource_explain(resource, RESOURCE_ABSENT, "a program or file is not installed")
               : resource_explain(resource, is_valid ? RESOURCE_STOPPED : RESOURCE_FAILED,
                                  "`validate-all` has returned %d", code);
}

const struct resource_kind ocf_kind = {.name = "ocf",
                                       .type = ITEM_EXTERNAL,
                                       .init = init,
                                       .start = start,
                                       .monitor = monitor,
                                       .stop = stop,
                                       .probe = probe,
                                       .test = validate};
