// SPDX-License-Identifier: MIT
// Tracks the members that could take over the service and this node's failed commands, and chooses
// the next leader.
#include "placement.h"
#include "util/time_units.h"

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

static bool is_valid(const struct standby *standby, int64_t now_ns)
{
    return standby->runners > 0 && now_ns < standby->expires_ns;
}

static bool precedes(const struct standby *a, const struct standby *b, int64_t now_ns)
{
    int64_t a_free_ns = MAX(a->backoff_end_ns, now_ns), b_free_ns = MAX(b->backoff_end_ns, now_ns);
    if (a_free_ns != b_free_ns) {
        return a_free_ns < b_free_ns;
    }
    return a->runners != b->runners ? a->runners > b->runners : a->prefer > b->prefer;
}

static const struct standby *find(const struct placement *placement, const char *node,
                                  int64_t now_ns)
{
    for (int i = 0; i < STANDBYS_MAX; i++) {
        const struct standby *standby = &placement->standbys[i];
        if (is_valid(standby, now_ns) && strcmp(standby->node, node) == 0) {
            return standby;
        }
    }
    return NULL;
}

bool placement_is_able(const struct placement *placement, const char *node, int64_t now_ns)
{
    const struct standby *standby = find(placement, node, now_ns);
    return standby != NULL && now_ns >= standby->backoff_end_ns;
}

void placement_forget(struct placement *placement, const char *node)
{
    for (int i = 0; i < STANDBYS_MAX; i++) {
        if (strcmp(placement->standbys[i].node, node) == 0) {
            placement->standbys[i] = (struct standby){0};
        }
    }
}

void placement_mark_absent(struct placement *placement, const char *node)
{
    for (int i = 0; i < STANDBYS_MAX; i++) {
        placement->standbys[i].is_absent |= strcmp(placement->standbys[i].node, node) == 0;
    }
}

void placement_mark_present(struct placement *placement, const char *node, int64_t now_ns)
{
    const struct standby *standby = find(placement, node, now_ns);
    if (standby != NULL && standby->is_absent) {
        placement_forget(placement, node);
    }
}

// If the table is full, the member that is least suitable as a successor is dropped.
void placement_update_standby(struct placement *placement, const struct standby *standby,
                              int64_t now_ns)
{
    struct standby *worst = placement->standbys;
    const struct standby *before = find(placement, standby->node, now_ns);
    int64_t known_ns = before != NULL ? before->known_ns : now_ns;
    int64_t raised_ns =
        before != NULL && before->runners >= standby->runners ? before->raised_ns : now_ns;
    // A member that has not confirmed may be asked again at once, but still after the others.
    int64_t retry_ns = before != NULL ? MIN(before->retry_ns, now_ns) : 0;
    placement_forget(placement, standby->node);
    for (int i = 1; i < STANDBYS_MAX && is_valid(worst, now_ns); i++) {
        struct standby *other = &placement->standbys[i];
        if (!is_valid(other, now_ns) || precedes(worst, other, now_ns)) {
            worst = other;
        }
    }
    if (is_valid(standby, now_ns) &&
        (!is_valid(worst, now_ns) || precedes(standby, worst, now_ns))) {
        *worst = *standby;
        worst->known_ns = known_ns;
        worst->raised_ns = raised_ns;
        worst->retry_ns = retry_ns;
    }
}

static int most_runners(const struct placement *placement, int64_t now_ns)
{
    int limit = 0;
    for (int i = 0; i < STANDBYS_MAX; i++) {
        if (is_valid(&placement->standbys[i], now_ns)) {
            limit = MAX(limit, placement->standbys[i].runners);
        }
    }
    return limit;
}

bool placement_has_standbys(const struct placement *placement, int64_t now_ns)
{
    return most_runners(placement, now_ns) > 0;
}

// --- This node -----------------------------------------------------------------------------------

// Whether a member with `runners` can run something that this node cannot. The runner of a command
// that has finished here is not missing.
static bool lacks_runners(const struct placement *placement, int runners)
{
    return runners > placement->runners && (runners > placement->runners + placement->finished ||
                                            placement->runners < placement->expected);
}

// Whether this node runs the service. A missing runner counts against this node only while another
// member has more of them; otherwise the operator has removed it on purpose.
static bool is_serving(const struct placement *placement, int64_t now_ns)
{
    return !placement->has_failed &&
           !lacks_runners(placement, MAX(most_runners(placement, now_ns), 1));
}

static void reset_backoff(struct placement *placement)
{
    placement->failures = 0;
    placement->backoff_end_ns = 0;
    placement->has_counted = false;
}

static void reset_backoff_if_stable(struct placement *placement, int64_t now_ns)
{
    if (placement->serving_ns != 0 && now_ns - placement->serving_ns >= SUCCESS_NS) {
        reset_backoff(placement);
    }
}

static void update_times(struct placement *placement, int64_t now_ns)
{
    reset_backoff_if_stable(placement, now_ns);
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
}

void placement_set_leader(struct placement *placement, bool is_leader, int64_t now_ns)
{
    if (is_leader == placement->is_leader) {
        return;
    }
    placement->is_leader = is_leader;
    placement->has_failed = placement->has_counted = false;
    placement->finished = 0;
    placement_end_deferrals(placement);
    update_times(placement, now_ns);
}

void placement_set_runners(struct placement *placement, int runners, int64_t now_ns)
{
    if (runners > placement->runners) {
        placement->has_failed = false;
        placement->finished = MAX(placement->finished - (runners - placement->runners), 0);
    }
    placement->runners = runners;
    placement->expected = MAX(placement->expected, runners);
    update_times(placement, now_ns);
}

void placement_command_ended(struct placement *placement, bool has_failed, int64_t now_ns)
{
    reset_backoff_if_stable(placement, now_ns);
    if (!has_failed) {
        placement->finished += placement->is_leader;
        placement->expected = MAX(placement->expected - 1, 0);
        if (!placement->has_failed) {
            reset_backoff(placement);
        }
        return;
    }
    // End the period of service first: its length would otherwise reset the new backoff.
    placement->has_failed = placement->is_leader;
    update_times(placement, now_ns);
    if (!placement->has_counted) {
        placement->failures = MIN(placement->failures + 1, DOUBLINGS_MAX + 1);
    }
    placement->has_counted = true;
    placement->backoff_end_ns = now_ns + (BACKOFF_NS << (placement->failures - 1));
}

void placement_depart(struct placement *placement)
{
    placement->is_departing = true;
}

// --- Verdicts ------------------------------------------------------------------------------------

// Whether the member `standby` would be a better leader than this node. The member must have more
// runners, or as many while this node is in backoff and the member not. The leadership therefore
// cannot be passed around forever.
static bool is_improvement(const struct placement *placement, const struct standby *standby,
                           int64_t now_ns)
{
    bool is_healthy = now_ns >= standby->backoff_end_ns;
    if (placement->is_departing) {
        return true;
    }
    bool has_lost = placement->has_failed || placement->runners < placement->expected;
    if (!has_lost && standby->runners > placement->runners && !standby->is_settled &&
        now_ns - standby->raised_ns < RUNNER_START_NS && now_ns >= placement->backoff_end_ns) {
        return false;
    }
    if (lacks_runners(placement, standby->runners)) {
        return is_healthy || now_ns >= placement->backoff_end_ns ||
               now_ns - placement->degraded_ns >= LAST_RESORT_NS;
    }
    return is_healthy && !placement->has_failed && now_ns < placement->backoff_end_ns &&
           standby->runners >= placement->runners;
}

// A member that has not confirmed a hand-over comes after those that were not asked since, so that
// dead members cannot keep a live one from being asked. A newcomer cannot lead yet, so it comes
// after the others with as many runners. Release 0.3.0 does not say that it is new, so of two equal
// members the one that has been known longer comes first.
static bool is_asked_before(const struct standby *a, const struct standby *b, int64_t now_ns)
{
    bool is_new = now_ns < a->new_until_ns;
    if (a->is_absent != b->is_absent) {
        return b->is_absent;
    }
    if (a->retry_ns != b->retry_ns) {
        return a->retry_ns < b->retry_ns;
    }
    if (a->runners == b->runners && is_new != (now_ns < b->new_until_ns)) {
        return !is_new;
    }
    return precedes(a, b, now_ns) || (!precedes(b, a, now_ns) && a->known_ns < b->known_ns);
}

struct standby *placement_successor(struct placement *placement, int64_t now_ns)
{
    struct standby *best = NULL;
    reset_backoff_if_stable(placement, now_ns);
    for (int i = 0; i < STANDBYS_MAX && placement->is_leader; i++) {
        struct standby *standby = &placement->standbys[i];
        if (is_valid(standby, now_ns) && now_ns >= standby->retry_ns &&
            is_improvement(placement, standby, now_ns) &&
            (best == NULL || is_asked_before(standby, best, now_ns))) {
            best = standby;
        }
    }
    return best;
}

void placement_defer(struct placement *placement, const char *node, int64_t retry_ns)
{
    for (int i = 0; i < STANDBYS_MAX; i++) {
        if (strcmp(placement->standbys[i].node, node) == 0) {
            placement->standbys[i].retry_ns = retry_ns;
        }
    }
}

void placement_end_deferrals(struct placement *placement)
{
    for (int i = 0; i < STANDBYS_MAX; i++) {
        placement->standbys[i].retry_ns = 0;
    }
}

// Returns false if the `standbys` array is full, because `node` may then be able to run the service
// although it has no entry.
bool placement_would_strand(const struct placement *placement, const char *node, int64_t now_ns)
{
    int others = 0;
    for (int i = 0; i < STANDBYS_MAX; i++) {
        others += is_valid(&placement->standbys[i], now_ns);
    }
    const struct standby *standby = find(placement, node, now_ns);
    return placement->is_leader && placement->runners > 0 && !placement->has_failed &&
           (standby != NULL ? standby->runners < placement->runners
                            : others < STANDBYS_MAX || node[0] == '\0');
}

const char *placement_next_substitute(const struct placement *placement, uint32_t *tried,
                                      int64_t now_ns)
{
    _Static_assert(STANDBYS_MAX <= 32, "each standby needs a bit of `tried`");
    const struct standby *best = NULL;
    for (int i = 0; i < STANDBYS_MAX; i++) {
        const struct standby *standby = &placement->standbys[i];
        if ((*tried >> i & 1) == 0 && is_valid(standby, now_ns) &&
            standby->runners >= placement->runners &&
            (best == NULL || is_asked_before(standby, best, now_ns))) {
            best = standby;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    *tried |= UINT32_C(1) << (best - placement->standbys);
    return best->node;
}

bool placement_is_unsettled(const struct placement *placement, int64_t now_ns)
{
    return placement->is_leader && placement_has_standbys(placement, now_ns) &&
           (placement->serving_ns == 0 || now_ns < placement->backoff_end_ns);
}

bool placement_may_preempt(const struct placement *placement, int64_t now_ns)
{
    return placement->failures == 0 && !lacks_runners(placement, most_runners(placement, now_ns));
}
