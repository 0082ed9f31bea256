// SPDX-License-Identifier: MIT
#include "wire_sizes.h"

#include "base/util/time_units.h"
#include "daemon/config/raw_values.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define KEEPALIVE_DEFAULT_NS (5 * NS_PER_S)

size_t wire_station_topic_bytes(const struct settings *settings, const struct group_settings *group)
{
    char host[HOST_NAME_MAX + 1] = "";
    gethostname(host, sizeof host - 1);
    const char *prefix = raw_values_text(settings->raw_values, "prefix");
    const char *name = raw_values_text(settings->raw_values, "name");
    return strlen(prefix != NULL ? prefix : "actor") + strlen(group->name) + strlen("//station/") +
           (name != NULL ? strlen(name) : strcspn(host, "."));
}

int64_t wire_keepalive_ns(const struct settings *settings)
{
    return settings->keepalive_ns > 0 ? settings->keepalive_ns : KEEPALIVE_DEFAULT_NS;
}
