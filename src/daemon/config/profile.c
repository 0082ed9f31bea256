// SPDX-License-Identifier: MIT
#include "profile.h"

#include <string.h>

static const struct {
    const char *profile, *setting, *value;
    const char *tcp_value; // NULL: the same on every transport
} values[] = {
    {"lan", "cycle", "5", NULL},
    {"lan", "gap", "0.12", "0.3"}, // a TCP retransmission takes 0.2 s
    {"metered", "lease", "longest", NULL},
    {"metered", "keepalive", "30", NULL},
    {"metered", "topics", "group", NULL},
};

static bool uses_tcp(const struct raw_values *raw_values)
{
    const char *url = raw_values_text(raw_values, "transport");
    return url != NULL && strncmp(url, "udp:", 4) != 0 && strncmp(url, "local:", 6) != 0;
}

bool profile_expand(struct raw_values *raw_values)
{
    const char *profile = raw_values_text(raw_values, "profile");
    bool is_tcp = uses_tcp(raw_values);
    for (size_t i = 0; profile != NULL && i < sizeof values / sizeof *values; i++) {
        const char *value =
            is_tcp && values[i].tcp_value != NULL ? values[i].tcp_value : values[i].value;
        if (strcmp(values[i].profile, profile) == 0 &&
            !raw_values_add(raw_values, option_by_name(values[i].setting), FROM_PROFILE, NULL,
                            "--profile", value)) {
            return false;
        }
    }
    return true;
}
