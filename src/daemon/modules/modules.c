// SPDX-License-Identifier: MIT
// The table of modules, in the order in which they are called.
#include "modules.h"

const struct module *const all_modules[] = {
    &job_module,
    &job_program_module,
#ifndef WITHOUT_DIRECTORY
    &tracker_module,
    &export_files_module,
    &export_redis_module,
    &export_http_module,
    &legacy_sync_module,
    &legacy_listener_module,
    &peers_route_module,
#endif
    &stdout_module,
    &topics_module,
    &register_module,
    &homeassistant_module,
    &name_sensors_module,
    &systemd_module,
#ifndef WITHOUT_SERVICE
    &holds_module,
#endif
    &hooks_module,
    &alerts_module,
#ifndef WITHOUT_SERVICE
    &shard_holder_module,
#endif
    &health_module,
#ifndef WITHOUT_SERVICE
    &runners_module,
    &cron_module, // before the API, so that `skip` precedes `steady`
    &orders_module,
    &service_api_module,
    &service_monitor_module,
#endif
#ifndef WITHOUT_STRICT
    &strict_api_module,
#endif
    &api_module,
#ifndef WITHOUT_DIRECTORY
    &bloc_module,
#endif
    &epoch_file_module,
    &change_log_module,
    &reaper_module,
    &changed_files_module,
    &certificates_module,
    &state_watch_module,
    &monitor_module,
    &verdict_topic_module,
#ifndef WITHOUT_SERVICE
    &incidents_module,
    &jobs_module,
    &service_review_module,
#endif
    NULL,
};

enum { MODULE_COUNT = sizeof all_modules / sizeof *all_modules - 1 };
_Static_assert((int)MODULE_COUNT <= (int)MODULES_MAX, "MODULES_MAX is too small");

enum status modules_open(struct agent *agent)
{
    enum status status = STATUS_OK;
    for (int i = 0; i < MODULE_COUNT; i++) {
        agent->modules[i].module = all_modules[i];
    }
    for (int i = 0; i < MODULE_COUNT && status == STATUS_OK; i++) {
        if (all_modules[i]->open != NULL) {
            status = all_modules[i]->open(agent, &agent->modules[i].self);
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
        if (self != NULL && all_modules[i]->is_stopping != NULL &&
            all_modules[i]->is_stopping(self, group)) {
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
        if (self != NULL && all_modules[i]->is_busy != NULL && all_modules[i]->is_busy(self)) {
            return true;
        }
    }
    return false;
}

void modules_stop(struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        if (agent->modules[i].self != NULL && all_modules[i]->stop != NULL) {
            all_modules[i]->stop(agent->modules[i].self);
        }
    }
}

void modules_free(struct agent *agent)
{
    for (int i = 0; i < MODULE_COUNT; i++) {
        if (agent->modules[i].self != NULL && all_modules[i]->free != NULL) {
            all_modules[i]->free(agent->modules[i].self);
        }
    }
}
