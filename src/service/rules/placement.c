// SPDX-License-Identifier: MIT
// Tracks the members that could take over the service and this node's failed commands, and chooses
// the next leader.
#include "placement.h"
#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

// After a command fails on a node, other members are preferred for this long. The time doubles with
// each further failure, up to 160 s.
#define BACKOFF_NS (10 * NS_PER_S)
// A command that has run for this long counts as working, which resets the backoff.
#define SUCCESS_NS (10 * NS_PER_S)
// A leader in backoff waits this long before it hands over to a member that is in backoff too.
// This limits the rate of hand-overs when the command fails everywhere.
#define LAST_RESORT_NS NS_PER_S

enum { DOUBLINGS_MAX = 4 };

// --- Other members -------------------------------------------------------------------------------

struct host_record *placement_find(const struct placement *placement, const char *node)
{
    struct host_record *member = host_table_find(&placement->hosts, node);
    return member != NULL && member->is_placed ? member : NULL;
}

// A voter keeps its record, because `wait-for-all` must ask it.
static struct host_record *find_worst(const struct placement *placement, int64_t now_ns)
{
    struct host_record *worst = NULL;
    FOR_RECORDS (host, &placement->hosts) {
        if (host == placement->self || host->is_voter) {
            continue;
        }
        if (host_runners(host, now_ns) == 0) {
            return host;
        }
        if (worst == NULL || host_compare(worst, host, now_ns).is_first_better) {
            worst = host;
        }
    }
    return worst;
}

struct host_record *placement_add(struct placement *placement, const char *node, int64_t now_ns)
{
    struct host_record *member =
        host_table_add(&placement->hosts, node, find_worst(placement, now_ns));
    member->is_placed = true;
    return member;
}

void placement_forget(struct placement *placement, const char *node)
{
    struct host_record *member = placement_find(placement, node);
    if (member != NULL) {
        memset(member, 0, offsetof(struct host_record, name));
    }
}

bool placement_is_full(const struct placement *placement)
{
    int count = 0;
    FOR_RECORDS (host, &placement->hosts) {
        count += host != placement->self && (host->is_placed || host->is_voter);
    }
    return count == OTHER_HOSTS_MAX;
}

int placement_most_runners(const struct placement *placement, int64_t now_ns)
{
    int most = 0;
    FOR_MEMBERS (member, placement) {
        most = MAX(most, host_runners(member, now_ns));
    }
    return most;
}

// --- This node -----------------------------------------------------------------------------------

// Whether a member with `runners` can run something that this node cannot. The runner of a command
// that has finished here is not missing.
static bool lacks_runners(const struct placement *placement, int runners)
{
    return runners > placement->self->runners &&
           (runners > placement->self->runners + placement->finished ||
            placement->self->runners < placement->expected);
}

// Whether this node runs the service. A missing runner counts against this node only while another
// member has more of them; otherwise the operator has removed it on purpose.
static bool is_serving(const struct placement *placement, int64_t now_ns)
{
    return !placement->is_broken &&
           !lacks_runners(placement, MAX(placement_most_runners(placement, now_ns), 1));
}

bool placement_has_failed_start(const struct placement *placement)
{
    return (placement->self->troubles & TROUBLE_FAILED_START) != 0;
}

void placement_restore_failed_start(struct placement *placement)
{
    placement->self->troubles |= TROUBLE_FAILED | TROUBLE_FAILED_START;
    placement->is_restored = true;
}

void placement_forgive(struct placement *placement)
{
    placement->self->troubles &= ~(TROUBLE_FAILED | TROUBLE_FAILED_START);
    placement->failures = 0;
    placement->self->backoff_end_ns = 0;
    placement->has_counted = placement->was_interrupted = false;
    placement->is_restored = false;
}

static void forgive_if_stable(struct placement *placement, int64_t now_ns)
{
    if (placement->up_ns != 0 && now_ns - placement->up_ns >= SUCCESS_NS) {
        placement->has_run = true;
        placement_forgive(placement);
    }
}

static void update_times(struct placement *placement, int64_t now_ns)
{
    forgive_if_stable(placement, now_ns);
    if (!placement->is_leader) {
        placement->serving_ns = placement->degraded_ns = 0;
    } else if (is_serving(placement, now_ns)) {
        placement->serving_ns = placement->serving_ns != 0 ? placement->serving_ns : now_ns;
    } else {
        bool had_recovered =
            placement->serving_ns != 0 && now_ns - placement->serving_ns >= LAST_RESORT_NS;
        if (placement->degraded_ns == 0 || had_recovered) {
            placement->degraded_ns = now_ns;
        }
        placement->serving_ns = 0;
    }
    if (placement->serving_ns == 0 || placement->self->condition.is_starting) {
        placement->up_ns = 0;
    } else if (placement->up_ns == 0) {
        placement->up_ns = now_ns;
    }
}

void placement_set_leader(struct placement *placement, bool is_leader, int64_t now_ns)
{
    if (is_leader == placement->is_leader) {
        return;
    }
    placement->is_leader = is_leader;
    placement->is_broken = placement->has_counted = false;
    placement->finished = 0;
    placement->has_run &= !is_leader;
    FOR_MEMBERS (member, placement) {
        member->retry_ns = 0;
    }
    update_times(placement, now_ns);
}

void placement_set_runners(struct placement *placement, int runners, int64_t now_ns)
{
    if (runners > placement->self->runners) {
        placement->is_broken = placement->has_run = false;
        placement->finished = MAX(placement->finished - (runners - placement->self->runners), 0);
    }
    placement->self->runners = runners;
    placement->expected = MAX(placement->expected, runners);
    update_times(placement, now_ns);
}

void placement_command_ended(struct placement *placement, bool has_failed, bool is_external,
                             int64_t now_ns)
{
    forgive_if_stable(placement, now_ns);
    if (!has_failed) {
        placement->finished += placement->is_leader;
        placement->expected = MAX(placement->expected - 1, 0);
        if (!placement->is_broken) {
            placement_forgive(placement);
        }
        return;
    }
    // End the period of service first: its length would otherwise reset the new backoff.
    placement->is_broken = placement->is_leader;
    update_times(placement, now_ns);
    if (!placement->has_counted) {
        placement->failures = MIN(placement->failures + 1, DOUBLINGS_MAX + 1);
    }
    placement->has_counted = true;
    // One early kill or lost cable does not show that the host cannot start the service.
    bool may_start = placement->has_run || (is_external && !placement->was_interrupted);
    if (placement->is_retried) {
        may_start = true;
    }
    placement->was_interrupted = !placement->has_run;
    placement->self->troubles |= TROUBLE_FAILED | (may_start ? 0 : TROUBLE_FAILED_START);
    placement->self->backoff_end_ns = now_ns + (BACKOFF_NS << (placement->failures - 1));
    placement->is_restored = false;
    if (!placement_has_failed_start(placement)) {
        failure_series_note(&placement->series, now_ns);
    }
}

// --- Decisions -----------------------------------------------------------------------------------

// Whether the member's extra runner is so new that this node's own may be about to register.
static bool awaits_own_runner(const struct placement *placement, const struct host_record *member,
                              int64_t now_ns)
{
    const struct host_record *self = placement->self;
    if (placement->is_broken || self->runners < placement->expected ||
        now_ns < self->backoff_end_ns) {
        return false;
    }
    return member->runners > self->runners && !member->is_settled &&
           now_ns - member->raised_ns < RUNNER_START_NS;
}

// Returns why the member would be a better leader than this node. It must have more runners, or as
// many and fewer failures, so the role cannot be passed around forever.
static enum motive motive_for(const struct placement *placement, const struct host_record *member,
                              int64_t now_ns)
{
    int runners = host_runners(member, now_ns);
    enum hindrance hindrance = host_hindrance(member, placement->self->runners, now_ns);
    bool is_in_backoff = now_ns < placement->self->backoff_end_ns;
    if (placement->is_departing) {
        return runners > 0 ? MOTIVE_DEPARTURE : MOTIVE_NONE;
    }
    if (lacks_runners(placement, runners)) {
        bool is_last_resort = is_in_backoff && now_ns < member->backoff_end_ns;
        if (is_last_resort && now_ns - placement->degraded_ns < LAST_RESORT_NS) {
            return MOTIVE_NONE;
        }
        return awaits_own_runner(placement, member, now_ns) ? MOTIVE_NONE : MOTIVE_RUNNERS;
    }
    if (is_in_backoff && !placement->is_broken && runners > 0 && hindrance == HINDRANCE_NONE) {
        return MOTIVE_BACKOFF;
    }
    if (now_ns < placement->passing_ns && runners > 0 && hindrance < HINDRANCE_FAILED_START) {
        return MOTIVE_NOT_READY;
    }
    if (placement->is_ranked && member->fewer_failures > 0 && hindrance == HINDRANCE_NONE) {
        return MOTIVE_OPTIONAL_CHECKS;
    }
    return MOTIVE_NONE;
}

struct choice placement_choose(struct placement *placement, int64_t now_ns)
{
    struct choice choice = {0};
    forgive_if_stable(placement, now_ns);
    FOR_MEMBERS (member, placement) {
        enum motive motive = motive_for(placement, member, now_ns);
        if (!placement->is_leader || motive == MOTIVE_NONE || now_ns < member->retry_ns) {
            continue;
        }
        if (choice.successor == NULL ||
            host_compare(member, choice.successor, now_ns).is_first_better) {
            choice = (struct choice){member, motive, choice.successor};
        } else if (choice.second == NULL ||
                   host_compare(member, choice.second, now_ns).is_first_better) {
            choice.second = member;
        }
    }
    return choice;
}

enum hindrance placement_refusal(const struct placement *placement, const char *node,
                                 int64_t now_ns)
{
    const struct host_record *member = placement_find(placement, node);
    if (!placement->is_leader || placement->self->runners == 0 || placement->is_broken) {
        return HINDRANCE_NONE; // no working service is at stake
    }
    if (member == NULL) {
        return !placement_is_full(placement) || node[0] == '\0' ? HINDRANCE_RUNNERS
                                                                : HINDRANCE_NONE;
    }
    enum hindrance hindrance = host_hindrance(member, placement->self->runners, now_ns);
    return hindrance >= HINDRANCE_BACKOFF ? hindrance : HINDRANCE_NONE;
}

const char *placement_next_substitute(const struct placement *placement, uint64_t *tried,
                                      int64_t now_ns)
{
    _Static_assert(OTHER_HOSTS_MAX <= 64, "each member needs a bit of `tried`");
    const struct host_record *best = NULL;
    FOR_MEMBERS (member, placement) {
        if ((*tried >> (member - placement->self - 1) & 1) == 0 &&
            placement_refusal(placement, member->name, now_ns) == HINDRANCE_NONE &&
            host_is_better_target(member, best, placement->self->runners, now_ns)) {
            best = member;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    *tried |= UINT64_C(1) << (best - placement->self - 1);
    return best->name;
}

bool placement_is_unsettled(const struct placement *placement, int64_t now_ns)
{
    return placement->is_leader && placement_most_runners(placement, now_ns) > 0 &&
           (placement->serving_ns == 0 ||
            now_ns < MAX(placement->self->backoff_end_ns, placement->passing_ns));
}

bool placement_should_give_way(const struct placement *placement)
{
    const struct condition *condition = &placement->self->condition;
    if (!placement->is_leader || condition->needs_lease) {
        return false;
    }
    if (placement->is_broken || condition->lacks > 0 || condition->obstacle[0] != '\0') {
        return true;
    }
    if (placement->has_counted && (placement->self->troubles & TROUBLE_FAILED_START) != 0) {
        return true; // the service may run for a moment between its failures
    }
    return lacks_runners(placement, MAX(placement->others, MIN(placement->expected, 1)));
}

enum hindrance placement_withheld_preemption(const struct placement *placement, int64_t now_ns)
{
    return host_hindrance(placement->self, placement_most_runners(placement, now_ns), now_ns);
}
