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

static bool uses_tcp(const struct givens *givens)
{
    const char *url = givens_text(givens, "transport");
    return url != NULL && strncmp(url, "udp:", 4) != 0 && strncmp(url, "local:", 6) != 0;
}

bool profile_expand(struct givens *givens)
{
    const char *profile = givens_text(givens, "profile");
    bool is_tcp = uses_tcp(givens);
    for (size_t i = 0; profile != NULL && i < sizeof values / sizeof *values; i++) {
        const char *value =
            is_tcp && values[i].tcp_value != NULL ? values[i].tcp_value : values[i].value;
        if (strcmp(values[i].profile, profile) == 0 &&
            !givens_add(givens, setting_named(values[i].setting), BY_PROFILE, NULL, "--profile",
                        value)) {
            return false;
        }
    }
    return true;
}
