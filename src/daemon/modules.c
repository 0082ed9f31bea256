// SPDX-License-Identifier: MIT
// The table of modules, in the order in which they are called.
#include "modules.h"

static const struct module *const modules[] = {
    &tracker_module,       &export_files_module,    &export_redis_module,
    &export_http_module,   &legacy_sync_module,     &legacy_listener_module,
    &stdout_module,        &topics_module,          &register_module,
    &homeassistant_module, &systemd_module,         &holds_module,
    &hooks_module,         &shard_holder_module,    &health_module,
    &runners_module,       &orders_module,          &service_api_module,
    &strict_api_module,    &peers_route_module,     &api_module,
    &bloc_module,          &epoch_file_module,      &change_log_module,
    &reaper_module,        &service_monitor_module, &monitor_module,
    &verdict_topic_module, &incidents_module,
};

enum { MODULE_COUNT = sizeof modules / sizeof *modules };
_Static_assert((int)MODULE_COUNT <= (int)MODULES_MAX, "MODULES_MAX is too small");

enum status modules_open(struct agent *agent)
{
    enum status status = STATUS_OK;
    for (int i = 0; i < MODULE_COUNT; i++) {
        agent->modules[i].module = modules[i];
    }
    for (int i = 0; i < MODULE_COUNT && status == STATUS_OK; i++) {
        if (modules[i]->open != NULL) {
            status = modules[i]->open(agent, &agent->modules[i].self);
        }
    }
    return status;
}

bool modules_join(struct agent_group *group)
{
    bool has_memory = true;
    CALL_MODULES(group->agent, join, group, &has_memory);
    return has_memory;
}

bool modules_are_stopping(const struct agent_group *group)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        const void *self = group->agent->modules[i].self;
        if (self != NULL && modules[i]->is_stopping != NULL &&
            modules[i]->is_stopping(self, group)) {
            return true;
        }
    }
    return false;
}

bool modules_reload(struct agent_group *group, const struct group_settings *old)
{
    bool has_memory = true;
    CALL_MODULES(group->agent, reload, group, old, &has_memory);
    return has_memory;
}

bool modules_are_busy(const struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        const void *self = agent->modules[i].self;
        if (self != NULL && modules[i]->is_busy != NULL && modules[i]->is_busy(self)) {
            return true;
        }
    }
    return false;
}

void modules_stop(struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        if (agent->modules[i].self != NULL && modules[i]->stop != NULL) {
            modules[i]->stop(agent->modules[i].self);
        }
    }
}

void modules_free(struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        if (agent->modules[i].self != NULL && modules[i]->free != NULL) {
            modules[i]->free(agent->modules[i].self);
        }
    }
}
