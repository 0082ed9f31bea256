// SPDX-License-Identifier: MIT
#include "succession.h"

#include "base/util/watchdog_times.h"

#include <sys/param.h>

// A timeout is remembered far beyond the reset of a host that has fallen silent.
#define MEMORY_NS (60 * NS_PER_MINUTE)
// Shorter than any wait, so no leader can have ended one in this time.
#define PROOF_NS (WATCHDOG_ALLOWANCE_NS + 2 * NS_PER_S * WATCHDOG_TIMEOUT_MIN_S)

static bool is_needed(const struct succession *state)
{
    return state->timeout_s != 0 || state->unmount_ns != 0;
}

int64_t succession_wait_ns(const struct succession *state)
{
    int64_t reset_ns = state->timeout_s != 0 ? watchdog_wait_ns(state->timeout_s) : 0;
    return MAX(reset_ns, state->are_disks_free ? 0 : state->unmount_ns);
}

static bool has_waited(const struct succession *state, int64_t now_ns)
{
    return state->is_cleared || now_ns >= state->since_ns + succession_wait_ns(state);
}

bool succession_must_wait(const struct succession *state, int64_t now_ns)
{
    if (!is_needed(state)) {
        return false;
    }
    return !state->is_leader || !has_waited(state, now_ns);
}

// Whether no other host can be active, unless this node has reported a clean stop to it.
static bool are_others_stopped(const struct succession *state, int64_t now_ns)
{
    if (state->epoch == 0 || !has_waited(state, state->held_ns)) {
        return false;
    }
    // Without a report, any other leader waits for the disks as long as this one would.
    if (state->timeout_s == 0 && !state->has_offered_disks) {
        return now_ns < state->held_ns + state->unmount_ns;
    }
    return now_ns < state->held_ns + PROOF_NS;
}

// Whether the last leader before this node has reported its disks unmounted. After an older report,
// a leader that this node has missed could have mounted them.
static bool has_disk_report(const struct succession *state)
{
    if (state->unmounted_epoch == 0 || state->unmounted_epoch < state->other_epoch) {
        return false;
    }
    return state->since_ns < state->unmounted_ns + PROOF_NS;
}

bool succession_offer_disks(struct succession *state, bool is_active, int64_t now_ns)
{
    if (state->unmount_ns == 0 || state->is_leader || is_active) {
        return false;
    }
    // Only the lease shows that no other host has started meanwhile.
    if (state->heir != 0 || now_ns >= state->until_ns || !has_waited(state, state->held_ns)) {
        return false;
    }
    state->has_offered_disks = true;
    state->unmounted_epoch = state->epoch;
    state->unmounted_ns = now_ns;
    return true;
}

void succession_renew_disk_report(struct succession *state, int64_t now_ns)
{
    if (now_ns < state->unmounted_ns + PROOF_NS) {
        state->unmounted_ns = now_ns;
    }
}

static void note_lease(struct succession *state, int64_t until_ns, int64_t now_ns)
{
    state->until_ns = until_ns;
    state->held_ns = MIN(now_ns, until_ns);
}

uint64_t succession_step(struct succession *state, struct succession_input input, bool is_active,
                         int64_t now_ns)
{
    switch (input.type) {
    case SUCCESSION_STEADY:
        if (!state->is_leader) {
            state->is_cleared = state->heir == 0 && are_others_stopped(state, now_ns);
            state->since_ns = now_ns;
            bool is_first = state->epoch == 0 && state->other_epoch == 0;
            state->are_disks_free = is_first || has_disk_report(state);
            state->has_offered_disks = false;
        }
        state->is_leader = true;
        state->heir = 0;
        state->epoch = input.epoch;
        note_lease(state, input.until_ns, now_ns);
        break;
    case SUCCESSION_UNSTEADY:
        state->is_leader = false;
        note_lease(state, state->until_ns, now_ns);
        break;
    case SUCCESSION_RETAINED:
        note_lease(state, input.until_ns, now_ns);
        break;
    case SUCCESSION_OTHER_LEADER:
        state->other_epoch = MAX(state->other_epoch, input.epoch);
        if (state->heir == 0 && input.epoch > state->epoch) {
            state->heir = input.epoch;
        }
        break;
    case SUCCESSION_TIMEOUT:
        if (input.timeout_s >= state->timeout_s || now_ns >= state->timeout_ns + MEMORY_NS) {
            state->timeout_s = input.timeout_s;
            state->timeout_ns = now_ns;
        }
        break;
    case SUCCESSION_CLEAN_STOP:
        state->is_cleared |= state->is_leader && input.epoch == state->epoch;
        return 0;
    case SUCCESSION_UNMOUNTED:
        state->unmounted_epoch = input.epoch;
        state->unmounted_ns = now_ns;
        if (state->is_leader && has_disk_report(state)) {
            state->are_disks_free = true;
        }
        return 0;
    }
    // Each input repeats the report, in case it is lost.
    if (!is_needed(state) || is_active) {
        return 0;
    }
    return are_others_stopped(state, now_ns) ? state->heir : 0;
}
