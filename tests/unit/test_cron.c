// SPDX-License-Identifier: MIT
// Rule L13: when a cron run waits for the steady role, and when a leader gives way to it.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "service/rules/cron.h"

static struct cron cron;
static struct cron_facts facts;

static void set_up(void)
{
    cron_init(&cron);
    facts = (struct cron_facts){.leader = "", .is_connected = true, .is_enabled = true};
}

static struct cron_effects step(int second, enum cron_input_type type)
{
    facts.now_ns = second * NS_PER_S;
    return cron_step(&cron, &facts, (struct cron_input){type, .node = "a"});
}

static struct cron_effects lead(int second, const char *leader)
{
    facts.leader = leader;
    return step(second, CRON_REVIEW);
}

// The node a leads without a job, and this node's second run has claimed the role at 100.
static void claim(void)
{
    lead(0, "a");
    step(10, CRON_RUN);
    const struct cron_effects fx = step(100, CRON_RUN);
    ck_assert(fx.waits && fx.claims && cron.asks);
}

FIXTURE(.set_up = set_up);
CASE("L13: election");

TEST(first_run_waits_and_asks_for_the_role)
{
    ck_assert(step(1, CRON_RUN).waits);
    ck_assert(cron.asks);
    facts.is_steady = true;
    ck_assert(!step(25, CRON_REVIEW).skips);
    ck_assert(!step(26, CRON_RUN).waits);
}

TEST(run_does_not_wait_on_a_host_that_is_barred_or_disconnected, .loops = 2)
{
    facts.is_barred = _i == 0;
    facts.is_connected = _i == 0;
    ck_assert(!step(1, CRON_RUN).waits);
}

TEST(another_leader_or_a_disconnection_ends_the_wait, .loops = 2)
{
    step(1, CRON_RUN);
    facts.is_connected = _i == 0;
    ck_assert(lead(2, _i == 0 ? "a" : "").skips);
}

TEST(run_does_not_wait_for_30_s_after_the_end_of_another_leader)
{
    lead(0, "a");
    lead(100, "");
    ck_assert(!step(129, CRON_RUN).waits);
    ck_assert(!cron.asks);
    ck_assert(step(130, CRON_RUN).waits);
}

TEST(leader_that_was_out_of_sight_counts_until_the_reconnection)
{
    lead(0, "a");
    facts.is_connected = false;
    lead(100, "");
    facts.is_connected = true;
    lead(500, "");
    ck_assert(!step(501, CRON_RUN).waits);
}

TEST(former_leader_waits_for_its_own_return)
{
    facts.is_steady = true;
    step(1, CRON_RUN);
    facts.is_steady = false;
    step(100, CRON_REVIEW);
    ck_assert(step(101, CRON_RUN).waits);
}

CASE("L13: claim");

TEST(standby_claims_only_at_a_run_90_s_after_its_first)
{
    lead(0, "a");
    ck_assert(!step(10, CRON_RUN).waits);
    ck_assert(!step(99, CRON_RUN).waits);
    ck_assert(!step(5000, CRON_REVIEW).claims);
    ck_assert(!cron.asks);
    ck_assert(step(5001, CRON_RUN).claims);
}

TEST(standby_of_a_leader_with_a_job_asks_after_90_s_and_never_waits)
{
    facts.leader_has_job = true;
    lead(0, "a");
    ck_assert_int_eq(step(10, CRON_RUN).deadline_ns, 100 * NS_PER_S);
    ck_assert(!cron.asks);
    step(100, CRON_REVIEW);
    ck_assert(cron.asks);
    ck_assert(!step(200, CRON_RUN).waits);
}

// Its runner may have registered before the group was joined again.
TEST(run_does_not_withdraw_the_request_of_another_job)
{
    facts.has_job = true;
    lead(0, "a");
    step(10, CRON_RUN);
    ck_assert(cron.asks);
}

TEST(disabled_standby_keeps_its_claim_for_later)
{
    lead(0, "a");
    step(10, CRON_RUN);
    facts.is_enabled = false;
    ck_assert(!step(100, CRON_RUN).waits);
    facts.is_enabled = true;
    ck_assert(step(200, CRON_RUN).claims);
}

TEST(wait_outlasts_the_release_and_is_shared)
{
    claim();
    ck_assert(!lead(100, "").skips);
    ck_assert(step(100, CRON_RUN).waits);
    facts.is_steady = true;
    ck_assert(!step(101, CRON_REVIEW).skips);
}

TEST(refused_claim_is_repeated_for_10_s_and_then_only_to_a_new_leader)
{
    claim();
    ck_assert(step(101, CRON_REVIEW).claims);
    ck_assert(!step(109, CRON_REVIEW).skips);
    ck_assert(step(110, CRON_REVIEW).skips);
    ck_assert(!step(200, CRON_RUN).waits);

    lead(300, "c");
    ck_assert(!step(389, CRON_RUN).waits); // a may have run the job
    ck_assert(step(390, CRON_RUN).claims);
}

// The role comes in the same step.
TEST(run_is_skipped_if_the_leader_may_have_run_the_job, .loops = 2)
{
    claim();
    facts.leader = "";
    facts.is_steady = true;
    facts.leader_has_job = _i == 0;
    ck_assert(step(103, _i == 0 ? CRON_REVIEW : CRON_LEAVE).skips);
}

TEST(run_is_skipped_if_a_third_host_gets_the_role)
{
    claim();
    ck_assert(lead(101, "c").skips);
}

CASE("L13: leader");

TEST(only_a_leader_without_a_use_for_the_role_gives_way, .loops = 6)
{
    facts.is_steady = _i != 1;
    facts.has_job = _i == 2;
    facts.is_preferred = _i == 3;
    if (_i >= 4) {
        step(1, _i == 4 ? CRON_RUN : CRON_RUNNER);
    }
    ck_assert_int_eq(step(2, CRON_CLAIM).hands_over, _i == 0);
}

TEST(standby_that_has_had_a_run_keeps_the_role_once_it_leads)
{
    lead(0, "a");
    step(10, CRON_RUN);
    facts.is_steady = true;
    lead(20, "");
    ck_assert(!step(21, CRON_CLAIM).hands_over);
}

TEST(own_run_cancels_a_pending_hand_over)
{
    facts.is_steady = true;
    step(1, CRON_CLAIM);
    ck_assert(step(1, CRON_RUN).cancels);
    ck_assert(!step(2, CRON_RUN).cancels);
}

TEST(own_run_does_not_compete_with_the_claimant_after_the_hand_over)
{
    step(1, CRON_CLAIM);
    ck_assert(step(1, CRON_RUN).waits);
    ck_assert(!cron.asks);
    ck_assert(lead(2, "b").skips);
}
