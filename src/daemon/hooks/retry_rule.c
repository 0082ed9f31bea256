// SPDX-License-Identifier: MIT
#include "retry_rule.h"

#include "base/util/time_units.h"

#include <sys/param.h>

#define BACKOFF_FIRST_NS (500 * NS_PER_MS)
#define BACKOFF_MAX_NS (30 * NS_PER_S)
#define DOUBT_FIRST_NS (30 * NS_PER_S)

enum { RETRY_AFTER_MAX_S = 3600, DOUBLINGS_MAX = 16 };

// Returns `first_ns`, doubled `*count` times, and advances the count.
static int64_t take_doubled_ns(int64_t first_ns, unsigned *count)
{
    const int64_t pause_ns = first_ns << *count;
    *count = MIN(*count + 1, DOUBLINGS_MAX);
    return pause_ns;
}

static int64_t requested_ns(const struct retry_rule *rule, int64_t retry_after_s)
{
    const int64_t pause_ns = MIN(retry_after_s, RETRY_AFTER_MAX_S) * NS_PER_S;
    // A server that means milliseconds must not hold up an alarm for an hour.
    return rule->is_for_alerts ? MIN(pause_ns, rule->interval_ns) : pause_ns;
}

int64_t retry_rule_fail(struct retry_rule *rule, struct retry_failure failure)
{
    // The backoff is the least pause, so that a short interval causes no flood.
    const int64_t backoff_ns = take_doubled_ns(BACKOFF_FIRST_NS, &rule->failures);
    int64_t pause_ns = MIN(backoff_ns, BACKOFF_MAX_NS);
    if (rule->is_for_alerts && failure.may_have_arrived) {
        const int64_t doubt_ns = take_doubled_ns(DOUBT_FIRST_NS, &rule->doubts);
        pause_ns = MAX(pause_ns, MIN(doubt_ns, rule->interval_ns));
    }
    return MAX(pause_ns, requested_ns(rule, failure.retry_after_s));
}

int64_t retry_rule_end(struct retry_rule *rule, int64_t retry_after_s)
{
    rule->failures = rule->doubts = 0;
    return requested_ns(rule, retry_after_s);
}
