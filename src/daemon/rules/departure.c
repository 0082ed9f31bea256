// SPDX-License-Identifier: MIT
// A stopping leader waits for a successor, ends its role, waits until its work has stopped,
// releases its lease, and leaves the group, in this order. The placer limits the first wait, and
// each kind of work has a timeout for the second, after which it no longer counts as running.
#include "departure.h"

// Leaving gives up the lease and the shards, so another node could start work that still runs here.
bool departure_must_stop_first(const struct departure *state, bool holds_shards)
{
    bool leads_with_work = state->is_steady && state->retains_lease;
    return leads_with_work || state->is_stopping || holds_shards;
}

static struct departure_effects release_if_stopped(const struct departure *state, bool work_runs)
{
    // A leader needs its lease, and a standby has none.
    if (!state->is_stopping) {
        return (struct departure_effects){0};
    }
    // The lease keeps the successor from starting. No event reports the work's end, so poll.
    if (work_runs) {
        return (struct departure_effects){.wakes_soon = true};
    }
    // The role has ended, and the work has stopped. A leader without work releases by leaving.
    return (struct departure_effects){.releases = true, .wakes_soon = true};
}

static struct departure_effects shut_down(struct departure *state, struct departure_facts facts)
{
    // The work goes on until a successor has confirmed, so that its pause is short.
    state->is_departing = facts.awaits_successor;
    if (state->is_departing) {
        return (struct departure_effects){.wakes_soon = true};
    }
    // All groups are left together. Until then, the node must not become a leader in any.
    if (facts.any_must_stop_first) {
        return (struct departure_effects){.disables = true};
    }
    // Raft runs until the link has closed. Nothing would wait for work that started meanwhile.
    bool may_be_elected = facts.is_strict && !state->is_steady;
    return (struct departure_effects){.disables = may_be_elected, .leaves = true};
}

struct departure_effects departure_step(struct departure *state, enum departure_input input,
                                        struct departure_facts facts)
{
    bool must_stop_first = departure_must_stop_first(state, facts.holds_shards);
    switch (input) {
    case DEPARTURE_RUNNER:
        state->has_had_runner = state->retains_lease = true;
        break;
    case DEPARTURE_HOOKS:
        state->retains_lease = true;
        break;
    case DEPARTURE_NO_HOOKS: // a runner's command, or a stop in progress, still needs the lease
        if (!state->has_had_runner && !state->is_stopping) {
            state->retains_lease = false;
        }
        break;
    case DEPARTURE_STEADY:
        state->is_steady = true;
        break;
    case DEPARTURE_UNSTEADY: // a node that has handed over for its shutdown must not lead again
        state->is_steady = false;
        return (struct departure_effects){.disables = state->is_departing,
                                          .wakes_now = state->retains_lease};
    case DEPARTURE_RETAINED:
    case DEPARTURE_RELEASED:
        state->is_stopping = input == DEPARTURE_RETAINED;
        return (struct departure_effects){.wakes_now = state->retains_lease};
    case DEPARTURE_WAKE:
        return release_if_stopped(state, facts.work_runs);
    case DEPARTURE_SHUTDOWN:
        return shut_down(state, facts);
    case DEPARTURE_RELOAD: // stops the work at once, without waiting for a successor
        return (struct departure_effects){.disables = must_stop_first, .leaves = !must_stop_first};
    case DEPARTURE_DRAIN: // the operator has already disabled the node, which stops the work
        state->wants_drain = must_stop_first;
        return (struct departure_effects){.leaves = !must_stop_first};
    case DEPARTURE_STAY:
        state->wants_drain = false;
        break;
    }
    return (struct departure_effects){0};
}
