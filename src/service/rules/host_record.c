// SPDX-License-Identifier: MIT
#include "host_record.h"

#include <string.h>
#include <sys/param.h>

int host_runners(const struct host_record *host, int64_t now_ns)
{
    return host->expires_ns == 0 || now_ns < host->expires_ns ? host->runners : 0;
}

void host_add_name(char names[HOST_NAMES_BYTES], const char *name)
{
    size_t used = strlen(names), len = strlen(name);
    if (len > 0 && used + len + 2 <= HOST_NAMES_BYTES) {
        memcpy(names + used, name, len + 1);
        memcpy(names + used + len, "\n", 2);
    }
}

// Counts the names that begin with the first `len` bytes of `wanted`.
static int count_names(const char *names, const char *wanted, size_t len)
{
    int count = 0;
    for (const char *name = names; *name != '\0'; name += strcspn(name, "\n") + 1) {
        count += strncmp(name, wanted, len) == 0;
    }
    return count;
}

const char *host_missing_runner(const struct host_record *host, const struct host_record *leader)
{
    if (host->runners > count_names(host->names, "", 0)) {
        return NULL;
    }
    for (const char *name = leader->names; *name != '\0'; name += strcspn(name, "\n") + 1) {
        size_t len = strcspn(name, "\n") + 1;
        if (count_names(host->names, name, len) < count_names(leader->names, name, len)) {
            return name;
        }
    }
    return NULL;
}

enum hindrance host_hindrance(const struct host_record *host, int runners, int64_t now_ns)
{
    const bool applies[] = {
        [HINDRANCE_NONE] = true,
        [HINDRANCE_FAILED] = (host->troubles & TROUBLE_FAILED) != 0,
        [HINDRANCE_FAILED_START] = (host->troubles & TROUBLE_FAILED_START) != 0,
        [HINDRANCE_BACKOFF] = (now_ns < host->backoff_end_ns),
        [HINDRANCE_NOT_READY] = host->condition.unready[0] != '\0',
        [HINDRANCE_UNHEARD] = host->is_unheard && !host->has_announced,
        [HINDRANCE_DISABLED] = host->is_unready,
        [HINDRANCE_RUNNERS] = !host->is_unknown && host_runners(host, now_ns) < runners,
        [HINDRANCE_UNRESPONSIVE] = (host->troubles & TROUBLE_UNRESPONSIVE) != 0,
        [HINDRANCE_OBSTACLE] = host->condition.obstacle[0] != '\0',
        [HINDRANCE_CHECK] = host->condition.check > 0,
        [HINDRANCE_OBSERVER] = host->is_observer,
        [HINDRANCE_ABSENT] = host->presence != HOST_PRESENT,
    };
    enum hindrance hindrance = HINDRANCE_ABSENT;
    while (!applies[hindrance]) {
        hindrance--;
    }
    return hindrance;
}

// A lower value is better.
static int64_t rate(const struct host_record *host, enum criterion criterion, int64_t now_ns)
{
    switch (criterion) {
    case CRITERION_TRANSPORT:
        return host->is_off_transport;
    case CRITERION_CONFIRMATION: // dead members must not keep a live one from being asked
        return host->retry_ns;
    case CRITERION_READINESS:
        return host->condition.unready[0] != '\0';
    case CRITERION_BACKOFF:
        return MAX(host->backoff_end_ns, now_ns);
    case CRITERION_RUNNERS:
        return -host_runners(host, now_ns);
    case CRITERION_FAILED_START:
        return host->troubles & TROUBLE_FAILED_START;
    case CRITERION_NEWCOMER: // it cannot lead yet (rule L1)
        return now_ns < host->new_until_ns;
    case CRITERION_OPTIONAL_CHECKS:
        return -host->fewer_failures;
    case CRITERION_PREFER:
        return -host->prefer;
    case CRITERION_SENIORITY:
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
        if (a != b) {
            return (struct comparison){criterion, a < b};
        }
    }
    return (struct comparison){CRITERION_NONE, false};
}

bool host_is_better_target(const struct host_record *host, const struct host_record *best,
                           int runners, int64_t now_ns)
{
    if (best == NULL) {
        return true;
    }
    // Standbys that the verdict counts come first, and rank as in a failover.
    enum hindrance own = host_hindrance(host, runners, now_ns);
    enum hindrance other = host_hindrance(best, runners, now_ns);
    if (own != other && MAX(own, other) >= HINDRANCE_FAILED_START) {
        return own < other;
    }
    return host_compare(host, best, now_ns).is_first_better;
}

const char *criterion_text(enum criterion criterion)
{
    static const char *const texts[] = {
        [CRITERION_TRANSPORT] = "has left the transport",
        [CRITERION_CONFIRMATION] = "has not confirmed a hand-over",
        [CRITERION_READINESS] = "is not ready",
        [CRITERION_BACKOFF] = "is in backoff",
        [CRITERION_RUNNERS] = "has fewer runners",
        [CRITERION_FAILED_START] = "has failed to start the service",
        [CRITERION_NEWCOMER] = "has only just connected",
        [CRITERION_OPTIONAL_CHECKS] = "fails more optional checks",
        [CRITERION_PREFER] = "has a lower priority",
        [CRITERION_SENIORITY] = "has been a standby for a shorter time",
        [CRITERION_NONE] = "is no better",
    };
    return texts[criterion];
}
