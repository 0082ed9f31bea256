// SPDX-License-Identifier: MIT
#include "host_record.h"

#include <sys/param.h>

int host_runners(const struct host_record *host, int64_t now_ns)
{
    return now_ns < host->expires_ns ? host->runners : 0;
}

enum hindrance host_hindrance(const struct host_record *host, int runners, int64_t now_ns)
{
    if (host_runners(host, now_ns) < runners) {
        return HINDRANCE_RUNNERS;
    }
    return now_ns < host->backoff_end_ns ? HINDRANCE_BACKOFF : HINDRANCE_NONE;
}

// A lower value is better.
static int64_t rate(const struct host_record *host, enum criterion criterion, int64_t now_ns)
{
    switch (criterion) {
    case CRITERION_TRANSPORT:
        return host->is_off_transport;
    case CRITERION_CONFIRMATION: // dead members must not keep a live one from being asked
        return host->retry_ns;
    case CRITERION_NEWCOMER: // it cannot lead yet (rule L1)
        return now_ns < host->new_until_ns;
    case CRITERION_BACKOFF:
        return MAX(host->backoff_end_ns, now_ns);
    case CRITERION_RUNNERS:
        return -host_runners(host, now_ns);
    case CRITERION_OPTIONAL_CHECKS:
        return -host->fewer_failures;
    case CRITERION_PREFER:
        return -host->prefer;
    case CRITERION_SENIORITY: // release 0.3.0 does not say that it is a newcomer
        return host->known_ns;
    case CRITERION_NONE:
        break;
    }
    return 0;
}

struct comparison host_compare(const struct host_record *first, const struct host_record *second,
                               int64_t now_ns)
{
    for (enum criterion criterion = 0; criterion < CRITERION_NONE; criterion++) {
        int64_t a = rate(first, criterion, now_ns), b = rate(second, criterion, now_ns);
        if (a != b && (criterion != CRITERION_NEWCOMER || first->runners == second->runners)) {
            return (struct comparison){criterion, a < b};
        }
    }
    return (struct comparison){CRITERION_NONE, false};
}
