// SPDX-License-Identifier: MIT
#include "cron.h"
#include "base/util/time_units.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

// How far apart the hosts may start one period's run. systemd's timers differ by up to a minute.
#define SKEW_NS (90 * NS_PER_S)

#define TAKEOVER_NS (30 * NS_PER_S)  // the longest default lease and an election
#define HAND_OVER_NS (10 * NS_PER_S) // how long a run waits after its claim
#define REPEAT_NS NS_PER_S           // a claim may be lost, or overtake the request for the role

void cron_init(struct cron *cron)
{
    *cron = (struct cron){.first_run_ns = CRON_NEVER,
                          .former_ns = CRON_NEVER,
                          .rival_ns = CRON_NEVER,
                          .granted_ns = CRON_NEVER};
}

static bool is_recent(int64_t at_ns, int64_t span_ns, const struct cron_facts *facts)
{
    return at_ns != CRON_NEVER && facts->now_ns - at_ns < span_ns;
}

static bool has_other_leader(const struct cron_facts *facts)
{
    return facts->leader[0] != '\0';
}

static void skip(struct cron *cron, struct cron_effects *fx)
{
    fx->skips = cron->wait != CRON_NO_WAIT;
    cron->wait = CRON_NO_WAIT;
}

// Notes when another node begins or ceases to lead.
static void follow_leader(struct cron *cron, const struct cron_facts *facts,
                          struct cron_effects *fx)
{
    // A leader that is out of sight may go on running the job.
    if (!facts->is_connected) {
        cron->has_claimed = false;
        skip(cron, fx);
        return;
    }

    if (cron->follows_leader && strcmp(cron->leader, facts->leader) != 0) {
        cron->follows_leader = false;
        cron->former_ns = facts->now_ns;
    }

    // The new leader runs the job. It may have done so, and gone, before the wait would end.
    if (!cron->follows_leader && has_other_leader(facts)) {
        cron->follows_leader = true;
        cron->has_claimed = false;
        snprintf(cron->leader, sizeof cron->leader, "%s", facts->leader);
        skip(cron, fx);
    }
}

static void review_hand_over(struct cron *cron, const struct cron_facts *facts,
                             struct cron_input input, struct cron_effects *fx)
{
    if (cron->wait != CRON_HAND_OVER) {
        return;
    }

    // The leader's own first run has come after all.
    if (facts->leader_has_job) {
        skip(cron, fx);
    }
    // A leader that has failed may have been unable to report such a run.
    if (input.type == CRON_LEAVE && strcmp(input.node, cron->leader) == 0) {
        skip(cron, fx);
    }
    if (facts->now_ns >= cron->give_up_ns) {
        skip(cron, fx);
    }
}

// --- A run on a host that does not lead ----------------------------------------------------------

static bool may_await_election(const struct cron *cron, const struct cron_facts *facts)
{
    // The last leader may have run the job just before its end. Only a host whose clock is so far
    // behind that it leads by then may repeat that run; a wait must not add to those cases.
    return !is_recent(cron->former_ns, TAKEOVER_NS, facts);
}

static bool may_claim(const struct cron *cron, const struct cron_facts *facts)
{
    if (facts->leader_has_job || !facts->is_enabled) {
        return false;
    }
    // A leader that has refused will refuse again, and each claim delays the run's exit.
    if (cron->has_claimed) {
        return false;
    }
    // The leader's own first run may be about to come.
    if (is_recent(cron->first_run_ns, SKEW_NS, facts)) {
        return false;
    }
    // Its predecessor may have run the job of this period.
    return !is_recent(cron->former_ns, SKEW_NS, facts);
}

static void begin_wait(struct cron *cron, const struct cron_facts *facts)
{
    if (facts->is_barred || !facts->is_connected) {
        return;
    }

    if (!has_other_leader(facts)) {
        cron->wait = may_await_election(cron, facts) ? CRON_ELECTION : CRON_NO_WAIT;
    } else if (may_claim(cron, facts)) {
        cron->wait = CRON_HAND_OVER;
        cron->has_claimed = true;
        cron->repeat_ns = facts->now_ns;
        cron->give_up_ns = facts->now_ns + HAND_OVER_NS;
    }
}

static void add_run(struct cron *cron, const struct cron_facts *facts, struct cron_effects *fx)
{
    cron->first_run_ns = MIN(cron->first_run_ns, facts->now_ns);

    if (facts->is_steady || fx->skips) {
        return;
    }

    // The jobs of one group that are due together share a wait.
    if (cron->wait == CRON_NO_WAIT) {
        begin_wait(cron, facts);
    }
    fx->waits = cron->wait != CRON_NO_WAIT;
}

// --- Asking for the role -------------------------------------------------------------------------

// An idle leader gives way as soon as this agent asks. Between two runs, that would skip a period
// on both hosts if the leader's own run is still to come.
static bool must_ask(const struct cron *cron, const struct cron_facts *facts)
{
    if (cron->first_run_ns == CRON_NEVER) {
        return false;
    }
    if (facts->has_job || facts->is_steady || cron->wait == CRON_HAND_OVER) {
        return true;
    }
    // This node may just have given way, and its request would end the wait of the claimant's run.
    if (cron->wait == CRON_ELECTION) {
        return !is_recent(cron->rival_ns, HAND_OVER_NS, facts);
    }
    // With `preempt`, an earlier request could take the role before the leader's run.
    if (is_recent(cron->first_run_ns, SKEW_NS, facts)) {
        return false;
    }
    return has_other_leader(facts) && facts->leader_has_job;
}

// --- The leader ----------------------------------------------------------------------------------

static bool gives_way(const struct cron *cron, const struct cron_facts *facts)
{
    if (!facts->is_steady || facts->is_preferred) {
        return false;
    }
    return !cron->asks && !facts->has_job;
}

static void review_claims(struct cron *cron, const struct cron_facts *facts,
                          struct cron_input input, struct cron_effects *fx)
{
    if (input.type == CRON_CLAIM) {
        cron->rival_ns = facts->now_ns;
    }
    if (input.type == CRON_CLAIM && gives_way(cron, facts)) {
        fx->hands_over = true;
        cron->granted_ns = facts->now_ns;
    }

    // A job has started here before the successor has confirmed, and must not be stopped.
    if (cron->asks && is_recent(cron->granted_ns, HAND_OVER_NS, facts)) {
        fx->cancels = facts->is_steady;
        cron->granted_ns = CRON_NEVER;
    }
}

// --- Steps ---------------------------------------------------------------------------------------

static int64_t deadline_ns(const struct cron *cron, const struct cron_facts *facts)
{
    if (cron->wait == CRON_HAND_OVER) {
        return MIN(cron->repeat_ns, cron->give_up_ns);
    }
    if (!cron->asks && is_recent(cron->first_run_ns, SKEW_NS, facts)) {
        return cron->first_run_ns + SKEW_NS;
    }
    return CRON_NEVER;
}

struct cron_effects cron_step(struct cron *cron, const struct cron_facts *facts,
                              struct cron_input input)
{
    struct cron_effects fx = {0};
    follow_leader(cron, facts, &fx);
    review_hand_over(cron, facts, input, &fx);
    if (facts->is_steady) {
        cron->wait = CRON_NO_WAIT;
    }

    if (input.type == CRON_RUN) {
        add_run(cron, facts, &fx);
    }
    if (input.type == CRON_RUNNER || must_ask(cron, facts)) {
        cron->asks = true;
    }
    review_claims(cron, facts, input, &fx);

    if (cron->wait == CRON_HAND_OVER && facts->now_ns >= cron->repeat_ns) {
        fx.claims = has_other_leader(facts);
        cron->repeat_ns = facts->now_ns + REPEAT_NS;
    }
    fx.deadline_ns = deadline_ns(cron, facts);
    return fx;
}
