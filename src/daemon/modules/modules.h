// SPDX-License-Identifier: MIT
// Each function calls the corresponding callback of all modules; agent/module.h has the contracts.
#ifndef DAEMON_MODULES_MODULES_H
#define DAEMON_MODULES_MODULES_H

#include "daemon/agent/module.h"

// In the order in which they are called. Ends with NULL.
extern const struct module *const all_modules[];

// Calls `function` of each struct settings_review that defines it.
#define CALL_REVIEWS(function, ...)                                                         \
    do {                                                                                    \
        for (const struct module *const *called = all_modules; *called != NULL; called++) { \
            if ((*called)->review != NULL && (*called)->review->function != NULL) {         \
                (*called)->review->function(__VA_ARGS__);                                   \
            }                                                                               \
        }                                                                                   \
    } while (false)

enum status modules_open(struct agent *agent);
bool modules_join(struct agent_group *group);
bool modules_are_stopping(const struct agent_group *group);
bool modules_reload(struct agent_group *group, const struct group_settings *old);
bool modules_are_busy(const struct agent *agent);
void modules_stop(struct agent *agent);
void modules_free(struct agent *agent);

#endif
