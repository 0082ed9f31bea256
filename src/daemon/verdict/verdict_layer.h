// SPDX-License-Identifier: MIT
// The calls by which service failover extends the verdict of a joined group. A module that only has
// causes of its own uses add_causes() of struct module instead.
#ifndef DAEMON_VERDICT_VERDICT_LAYER_H
#define DAEMON_VERDICT_VERDICT_LAYER_H

#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict_rules.h"

struct verdict_layer {
    // Completes the facts. The next three calls refer to these.
    void (*add_facts)(const struct agent_group *group, struct facts *facts);
    // May add and remove causes, and replace the summary of a group without a cause.
    void (*revise)(const struct agent_group *group, struct causes *causes,
                   char summary[SENTENCE_BYTES]);
    // Returns whether the verdict must be published, even if no cause has changed.
    bool (*assessed)(struct agent_group *group, const struct verdict *verdict);
    // Amends `service` and `hosts` in the group's state.
    void (*describe)(const struct agent_group *group, struct json_t *state);
    // Returns the summary as users see it, which is valid until the next call.
    const char *(*headline)(const struct agent_group *group, const char *summary, bool is_ok);
    // Adds fields to the verdict's object.
    void (*describe_verdict)(const struct agent_group *group, struct json_t *verdict);
    // Whether an order causes the voters' weakness with this code.
    bool (*explains)(const struct agent_group *group, const char *weakness);
};

#endif
