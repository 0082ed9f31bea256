// SPDX-License-Identifier: MIT
#include "ranking.h"

#include "util/time_units.h"

#include <string.h>
#include <sys/param.h>

// The interval between queries doubles while no member is better.
#define PAUSE_MIN_NS NS_PER_S
#define PAUSE_MAX_NS (8 * NS_PER_S)
// The role comes back if the successor's service fails. This limits the rate of such attempts.
#define QUIET_NS (60 * NS_PER_S)

struct ranking_verdict ranking_step(struct ranking *ranking, const struct ranking_facts *facts,
                                    int64_t now_ns)
{
    bool is_fit = facts->is_eligible && facts->failures == 0;
    ranking->eligible_ns = !is_fit ? 0 : ranking->eligible_ns != 0 ? ranking->eligible_ns : now_ns;
    struct ranking_verdict verdict = {
        .may_preempt = facts->failures == 0 &&
                       (facts->preempt_delay_ns == 0 ||
                        (is_fit && now_ns >= ranking->eligible_ns + facts->preempt_delay_ns))};
    if (facts->failures != ranking->failures) {
        ranking->failures = facts->failures;
        ranking->ask_ns = ranking->pause_ns = ranking->quiet_ns = 0;
        ranking->best[0] = '\0';
    }
    if (!facts->is_leader || facts->failures <= 0 || now_ns < ranking->quiet_ns) {
        ranking->ask_ns = ranking->pause_ns = 0;
        ranking->best[0] = '\0';
    } else if (ranking->best[0] != '\0') {
        memcpy(verdict.successor, ranking->best, sizeof verdict.successor);
        ranking->quiet_ns = now_ns + QUIET_NS;
    } else if (now_ns >= ranking->ask_ns) {
        ranking->pause_ns = MIN(MAX(2 * ranking->pause_ns, PAUSE_MIN_NS), PAUSE_MAX_NS);
        ranking->ask_ns = now_ns + ranking->pause_ns;
        verdict.must_ask = true;
    }
    return verdict;
}

bool ranking_must_respond(const struct ranking_facts *facts, int failures)
{
    return facts->is_eligible && !facts->is_leader && facts->failures >= 0 &&
           facts->failures < failures;
}

void ranking_response(struct ranking *ranking, const char *node, int failures)
{
    size_t len = strlen(node);
    int limit = ranking->best[0] != '\0' ? ranking->best_failures : ranking->failures;
    if (failures < limit && len < sizeof ranking->best) {
        memcpy(ranking->best, node, len + 1);
        ranking->best_failures = failures;
    }
}
