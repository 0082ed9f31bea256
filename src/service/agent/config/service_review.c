// SPDX-License-Identifier: MIT
// Offers the checks of the `service` sections to the agent.
#include "daemon/agent/module.h"
#include "service_mistakes.h"
#include "services.h"
#include "voting_mistakes.h"

static void find_mistakes(const struct settings *settings, const struct group_settings *group,
                          struct diagnostics *warnings)
{
    voting_mistakes_find(settings, group, false, warnings);
    service_mistakes_find(settings, group, warnings);
}

static void add_takeover_wait(const struct settings *settings, const char *group, int64_t *wait_ns)
{
    *wait_ns += services_takeover_wait_ns(settings, group);
}

static const struct settings_review review = {.check = services_check,
                                              .find_mistakes = find_mistakes,
                                              .inspect = services_inspect,
                                              .print_group = services_describe,
                                              .add_takeover_wait = add_takeover_wait,
                                              .print_services = services_print};

const struct module service_review_module = {.review = &review};
