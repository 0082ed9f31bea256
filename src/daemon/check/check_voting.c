// SPDX-License-Identifier: MIT
#include "check_voting.h"

#include "daemon/base/log.h"

#include "asyncactor/voting.h"

#include <stdio.h>

static void print_weakness(void *context, const struct actor_weakness *weakness)
{
    (void)context;
    printf("  but %s\n", printable_text(weakness->text).text);
}

void check_voting_print(const struct settings *settings, const struct group_settings *group)
{
    unsigned count = actor_config_voters(group->config);
    const char *witness = actor_config_witness(group->config, settings->link);
    if (count == 0) {
        return;
    }
    printf("  voting: %u voter%s%s%s; never two steady leaders, even in a partition\n", count,
           count > 1 ? "s" : "", witness != NULL ? " and the witness " : "",
           witness != NULL ? printable_text(witness).text : "");
    unsigned spare = witness != NULL ? count / 2 : (count - 1) / 2;
    if (spare > 0) {
        printf("  survives the loss or isolation of %u of these %u\n", spare,
               count + (witness != NULL));
    }
    actor_config_redundancy(group->config, settings->link, print_weakness, NULL);
    printf("  the bounds need full redundancy, which takes about 13 s after an agent's start; a "
           "leader that only stops receiving adds a lease\n");
}

static void log_weakness(void *context, const struct actor_weakness *weakness)
{
    const char *const *group = context;
    log_printf(ACTOR_LOG_WARNING, "group %s: %s (%s)", *group, weakness->text, weakness->remedy);
}

void check_voting_warn(const struct settings *settings)
{
    for (int i = 0; i < settings->group_count && settings->log_level >= ACTOR_LOG_WARNING; i++) {
        const struct group_settings *group = &settings->groups[i];
        const char *name = group->name;
        actor_config_redundancy(group->config, settings->link, log_weakness, &name);
        if (group->witness != NULL && actor_config_witness(group->config, settings->link) == NULL) {
            log_printf(ACTOR_LOG_WARNING,
                       "group %s: the witness is not used, because that takes an even number of "
                       "voters, and there are %u",
                       name, actor_config_voters(group->config));
        }
    }
}
