// SPDX-License-Identifier: MIT
#include "voting_mistakes.h"

#include "base/format/url.h"
#include "daemon/config/raw_values.h"

#include "asyncactor/voting.h"

#include <stdio.h>
#include <string.h>

void voting_mistakes_find(const struct settings *settings, const struct group_settings *group,
                          bool has_runner, struct diagnostics *warnings)
{
    char where[80], host[64];
    snprintf(where, sizeof where, "group %s", group->name);
    const char *node = actor_config_non_voter(group->config, settings->link);
    if (node != NULL &&
        (has_runner || raw_values_service_of(settings->raw_values, group->name) != NULL)) {
        diagnostics_add(warnings, where,
                        "this node is named %s, which is not among the voters, so its service "
                        "never runs; put that name in voters on every host",
                        node);
    }
    const char *url = actor_config_witness(group->config, settings->link);
    const char *authority = url != NULL ? strstr(url, "://") : NULL;
    if (authority == NULL) {
        return;
    }
    authority += strlen("://");
    const struct url_span span = url_split_authority(authority, strcspn(authority, "/?")).host;
    if (url_decode(host, sizeof host, span) && settings_is_floating_address(settings, host)) {
        diagnostics_add(warnings, where,
                        "the witness is at the floating address %s, which fails with the leader; "
                        "run the broker on a third device",
                        host);
    }
}
