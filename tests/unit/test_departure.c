// SPDX-License-Identifier: MIT
// The clauses of the rule of departure that the job simulations do not reach: hooks, shards, drains
// and several groups.
#include "daemon/rules/departure.h"
#include "harness/test.h"

static struct departure state;

static struct departure_effects step(enum departure_input input)
{
    return departure_step(&state, input, (struct departure_facts){0});
}

static void lead_with_hooks(void)
{
    state = (struct departure){0};
    step(DEPARTURE_HOOKS);
    step(DEPARTURE_STEADY);
}

static void end_role(void)
{
    step(DEPARTURE_UNSTEADY);
    step(DEPARTURE_RETAINED);
}

static void become_standby(void)
{
    end_role();
    step(DEPARTURE_RELEASED);
}

FIXTURE(.set_up = lead_with_hooks);
CASE("L7: departure");

TEST(drain_leaves_only_after_the_release)
{
    ck_assert(!step(DEPARTURE_DRAIN).leaves);
    end_role();
    ck_assert(!step(DEPARTURE_DRAIN).leaves);
    ck_assert(state.wants_drain);
    ck_assert(step(DEPARTURE_RELEASED).wakes_now);
    ck_assert(step(DEPARTURE_DRAIN).leaves);
    ck_assert(!state.wants_drain);
}

TEST(waiting_drain_can_be_withdrawn)
{
    step(DEPARTURE_DRAIN);
    ck_assert(!step(DEPARTURE_STAY).leaves);
    ck_assert(!state.wants_drain);
}

TEST(standby_stays_while_it_holds_shards)
{
    const struct departure_facts facts = {.holds_shards = true};
    become_standby();
    ck_assert(departure_must_stop_first(&state, true));
    ck_assert(!departure_step(&state, DEPARTURE_DRAIN, facts).leaves);
    const struct departure_effects effects = departure_step(&state, DEPARTURE_RELOAD, facts);
    ck_assert(effects.disables && !effects.leaves);
}

TEST(standby_is_disabled_while_another_group_stops)
{
    become_standby();
    const struct departure_effects effects = departure_step(
        &state, DEPARTURE_SHUTDOWN, (struct departure_facts){.any_must_stop_first = true});
    ck_assert(effects.disables && !effects.leaves);
}

TEST(strict_standby_is_disabled_as_it_leaves)
{
    const struct departure_facts facts = {.is_strict = true};
    step(DEPARTURE_NO_HOOKS);
    ck_assert(!departure_step(&state, DEPARTURE_SHUTDOWN, facts).disables);
    step(DEPARTURE_UNSTEADY);
    const struct departure_effects effects = departure_step(&state, DEPARTURE_SHUTDOWN, facts);
    ck_assert(effects.disables && effects.leaves);
}

TEST(leader_whose_hooks_are_removed_leaves_at_once)
{
    step(DEPARTURE_NO_HOOKS);
    ck_assert(step(DEPARTURE_RELOAD).leaves);
}

TEST(removal_of_the_hooks_keeps_the_lease_of_a_runner)
{
    step(DEPARTURE_RUNNER);
    step(DEPARTURE_NO_HOOKS);
    ck_assert(state.retains_lease);
}

TEST(removal_of_the_hooks_keeps_the_lease_during_a_stop)
{
    end_role();
    step(DEPARTURE_NO_HOOKS);
    ck_assert(state.retains_lease);
}
