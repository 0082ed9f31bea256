// SPDX-License-Identifier: MIT
// A build without service failover refuses the `service` section.
#include "service_section.h"

cfg_opt_t service_section_option(void)
{
    static cfg_opt_t keys[] = {CFG_END()};
    return (cfg_opt_t)CFG_SEC("service", keys, CFGF_MULTI);
}

const char *service_section_keys(const char *name)
{
    (void)name;
    return NULL;
}

char *service_section_json(cfg_t *section, int end_line, struct service_report *report)
{
    (void)section;
    report->error_line = end_line;
    snprintf(report->error, sizeof report->error, "%s", part_absence(PART_SERVICE));
    return NULL;
}

void service_section_forget_lines(void)
{
}
