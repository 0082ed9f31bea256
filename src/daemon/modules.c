// SPDX-License-Identifier: MIT
// The table of modules, in the order in which they are called.
#include "modules.h"

static const struct module *const modules[] = {
    &tracker_module,       &export_files_module, &export_redis_module,
    &export_http_module,   &legacy_sync_module,  &legacy_listener_module,
    &stdout_module,        &topics_module,       &register_module,
    &homeassistant_module, &systemd_module,      &holds_module,
    &hooks_module,         &shard_holder_module, &health_module,
    &runners_module,       &orders_module,       &api_module,
    &bloc_module,          &epoch_file_module,   &change_log_module,
    &reaper_module,        &monitor_module,      &verdict_topic_module,
    &incidents_module,
};

enum { MODULE_COUNT = sizeof modules / sizeof *modules };
_Static_assert((int)MODULE_COUNT <= (int)MODULES_MAX, "MODULES_MAX is too small");

// Calls `function` of each open module that defines it. `self` is the module's state.
#define CALL_MODULES(agent, function, arguments)            \
    for (int i = 0; i < MODULE_COUNT; i++) {                \
        void *self = (agent)->modules[i];                   \
        if (self != NULL && modules[i]->function != NULL) { \
            modules[i]->function arguments;                 \
        }                                                   \
    }

enum status modules_open(struct agent *agent)
{
    enum status status = STATUS_OK;
    for (int i = 0; i < MODULE_COUNT && status == STATUS_OK; i++) {
        status = modules[i]->open(agent, &agent->modules[i]);
    }
    return status;
}

bool modules_join(struct agent_group *group)
{
    bool has_memory = true;
    CALL_MODULES(group->agent, join, (self, group, &has_memory))
    return has_memory;
}

void modules_event(struct agent_group *group, const struct actor_event *event, const char *json)
{
    CALL_MODULES(group->agent, event, (self, group, event, json))
}

void modules_register_changed(struct agent_group *group, const struct actor_event *event,
                              const char *json, bool is_station)
{
    CALL_MODULES(group->agent, register_changed, (self, group, event, json, is_station))
}

void modules_retained(struct agent_group *group, int64_t until_ns)
{
    CALL_MODULES(group->agent, retained, (self, group, until_ns))
}

bool modules_are_stopping(const struct agent_group *group)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        const void *self = group->agent->modules[i];
        if (self != NULL && modules[i]->is_stopping != NULL &&
            modules[i]->is_stopping(self, group)) {
            return true;
        }
    }
    return false;
}

void modules_message(struct agent_group *group, const char *sender, const void *payload, size_t len)
{
    CALL_MODULES(group->agent, message, (self, group, sender, payload, len))
}

void modules_announced(struct agent *agent, const char *about)
{
    CALL_MODULES(agent, announced, (self, about))
}

void modules_directory_changed(struct agent_group *group)
{
    CALL_MODULES(group->agent, directory_changed, (self, group))
}

void modules_verdict(struct agent_group *group, const char *json)
{
    CALL_MODULES(group->agent, verdict, (self, group, json))
}

void modules_prepare(struct agent *agent, const struct settings *next, struct diagnostics *errors)
{
    CALL_MODULES(agent, prepare, (self, next, errors))
}

bool modules_reload(struct agent_group *group, const struct group_settings *old)
{
    bool has_memory = true;
    CALL_MODULES(group->agent, reload, (self, group, old, &has_memory))
    return has_memory;
}

void modules_reloaded(struct agent *agent, const struct reload_report *report)
{
    CALL_MODULES(agent, reloaded, (self, report))
}

void modules_leave(struct agent_group *group)
{
    CALL_MODULES(group->agent, leave, (self, group))
}

bool modules_are_busy(const struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        const void *self = agent->modules[i];
        if (self != NULL && modules[i]->is_busy != NULL && modules[i]->is_busy(self)) {
            return true;
        }
    }
    return false;
}

void modules_left(struct agent_group *group)
{
    CALL_MODULES(group->agent, part, (self, group))
}

void modules_stop(struct agent *agent)
{
    CALL_MODULES(agent, stop, (self))
}

void modules_free(struct agent *agent)
{
    CALL_MODULES(agent, free, (self))
}
