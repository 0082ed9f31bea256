// SPDX-License-Identifier: MIT
#include "sequence.h"

#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

// A stopped resource has this long to come back, because a restart by hand may be a stop and a
// start. A crashed one has longer, because its manager is about to restart it.
#define STOPPED_NS NS_PER_S
#define CRASHED_NS (10 * NS_PER_S)
// SEQUENCE_RESTARTS_MAX automatic restarts within this time are a crash loop.
#define CRASH_LOOP_NS (600 * NS_PER_S)
#define DYING_NS (30 * NS_PER_S) // a command that outlives SIGKILL this long is stuck
#define POLL_MIN_NS (10 * NS_PER_MS)
#define STOP_AGAIN_NS (2 * NS_PER_S)

#define FOR_ITEMS(item, sequence) \
    for ((item) = (sequence)->items; (item) < (sequence)->items + SEQUENCE_ITEMS_MAX; (item)++)

// --- Queries -------------------------------------------------------------------------------------

bool sequence_is_free(const struct item *item)
{
    return !item->is_wanted && item->phase == PHASE_IDLE && item->action == ACTION_NONE;
}

bool sequence_is_idle(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->phase != PHASE_IDLE || item->action != ACTION_NONE) {
            return false;
        }
    }
    return true;
}

static bool is_resource(const struct item *item)
{
    return item->is_wanted && item->type != ITEM_CHECK;
}

const struct item *sequence_find_type(const struct sequence *sequence, enum item_type type)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->is_wanted && item->type == type) {
            return item;
        }
    }
    return NULL;
}

bool sequence_is_probed(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (is_resource(item) && !item->is_probed) {
            return false;
        }
    }
    return true;
}

bool sequence_is_stopped(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->phase != PHASE_IDLE || (is_resource(item) && item->status == RESOURCE_UNKNOWN)) {
            return false;
        }
    }
    return sequence_is_probed(sequence);
}

bool sequence_is_inconclusive(const struct sequence *sequence)
{
    const struct item *item;
    bool has_failed_stop = false;
    FOR_ITEMS(item, sequence)
    {
        if (item->phase == PHASE_IDLE) {
            continue;
        }
        if (item->status != RESOURCE_FAILED) {
            return false;
        }
        has_failed_stop |= item->failures > 0;
    }
    return has_failed_stop;
}

int sequence_find_absent(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (is_resource(item) && item->status == RESOURCE_ABSENT) {
            return (int)(item - sequence->items);
        }
    }
    return -1;
}

int sequence_find_stuck(const struct sequence *sequence, int64_t now_ns)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->is_stuck && now_ns >= sequence->kill_ns) {
            return (int)(item - sequence->items);
        }
    }
    return -1;
}

static bool is_serving(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (is_resource(item) && (item->phase != PHASE_ACTIVE || item->status > RESOURCE_UNKNOWN)) {
            return false;
        }
    }
    return true;
}

void sequence_probe_again(struct sequence *sequence)
{
    struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->phase == PHASE_IDLE) {
            item->is_probed = false;
            item->monitor_ns = 0;
        }
    }
}

void sequence_forget(struct sequence *sequence)
{
    struct item *item;
    FOR_ITEMS(item, sequence)
    {
        item->phase = PHASE_IDLE;
        item->is_probed = item->is_stuck = false;
        item->failures = 0;
        item->monitor_ns = item->stop_ns = 0;
    }
    sequence->kill_ns = 0;
}

// An unmanaged resource counts as active, so that it is stopped when the role ends. Only this
// program adds the addresses.
void sequence_pause(struct sequence *sequence, bool is_paused)
{
    struct item *item;
    if (sequence->mode != SEQUENCE_LEADING || is_paused == sequence->is_paused) {
        return;
    }
    sequence->is_paused = is_paused;
    FOR_ITEMS(item, sequence)
    {
        if (is_resource(item) && (item->type != ITEM_ADDRESSES || item->phase != PHASE_IDLE)) {
            item->is_unmanaged = true;
            item->needs_start = false;
            item->is_probed = item->action == ACTION_NONE;
            item->phase = PHASE_ACTIVE;
            item->monitor_ns = 0;
        }
        item->has_passed &= is_paused;
    }
}

bool sequence_is_managed(const struct sequence *sequence)
{
    const struct item *item;
    FOR_ITEMS(item, sequence)
    {
        if (item->is_wanted && item->is_unmanaged) {
            return false;
        }
    }
    return !sequence->is_paused;
}

// --- Actions -------------------------------------------------------------------------------------

static struct item *last_to_stop(struct sequence *sequence)
{
    struct item *item, *last = NULL;
    FOR_ITEMS(item, sequence)
    {
        bool must_stop = sequence->mode != SEQUENCE_LEADING || !item->is_wanted;
        if (item->phase != PHASE_IDLE && must_stop && (last == NULL || item->rank > last->rank)) {
            last = item;
        }
    }
    return last;
}

static struct item *first_to_start(struct sequence *sequence)
{
    struct item *item, *first = NULL;
    FOR_ITEMS(item, sequence)
    {
        if (item->is_wanted && (item->phase != PHASE_ACTIVE || item->needs_start) &&
            (first == NULL || item->rank < first->rank)) {
            first = item;
        }
    }
    return first;
}

// Returns whether `at_ns` has come. If not, makes it a candidate for the next call.
static bool is_due(int64_t at_ns, int64_t now_ns, struct step *step)
{
    step->next_ns = now_ns < at_ns ? MIN(step->next_ns, at_ns) : step->next_ns;
    return now_ns >= at_ns;
}

// A start is never aborted, because the resource's manager might complete it after the stop.
static enum action stop_action(struct sequence *sequence, const struct item *item, int64_t now_ns,
                               struct step *step)
{
    sequence->kill_ns = sequence->kill_ns != 0 ? sequence->kill_ns : now_ns + sequence->grace_ns;
    bool must_kill = item->type == ITEM_PROCESS &&
                     (item->failures > 0 || is_due(sequence->kill_ns, now_ns, step));
    if (item->type == ITEM_ADDRESSES && sequence->keeps_addresses) {
        step->next_ns = MIN(step->next_ns, now_ns + POLL_MIN_NS);
        return ACTION_NONE;
    }
    if (item->action == ACTION_MONITOR || (item->action == ACTION_STOP && must_kill)) {
        return ACTION_CANCEL;
    }
    if (item->action != ACTION_NONE || !is_due(item->stop_ns, now_ns, step)) {
        return ACTION_NONE;
    }
    return must_kill ? ACTION_KILL : ACTION_STOP;
}

static bool is_monitored(const struct sequence *sequence, const struct item *item)
{
    switch (sequence->mode) {
    case SEQUENCE_STANDBY:
        return is_resource(item) && item->phase == PHASE_IDLE;
    case SEQUENCE_LEADING:
        return item->is_wanted && item->phase != PHASE_IDLE && !item->needs_start &&
               (item->type != ITEM_CHECK ||
                (is_serving(sequence) && sequence_is_managed(sequence)));
    case SEQUENCE_STOPPING:
        break;
    }
    return item->type == ITEM_ADDRESSES && item->phase != PHASE_IDLE &&
           item->status == RESOURCE_RUNNING;
}

static struct step take(struct sequence *sequence, struct item *item, enum action action)
{
    item->action = action != ACTION_CANCEL ? action : ACTION_NONE;
    if (action == ACTION_START) {
        item->phase = PHASE_STARTING;
        item->needs_start = false;
        item->restarts = -1;
    }
    return (struct step){.action = action, .index = (int)(item - sequence->items)};
}

struct step sequence_next(struct sequence *sequence, int64_t now_ns)
{
    struct step step = {.next_ns = INT64_MAX};
    struct item *item = last_to_stop(sequence);
    if (item == NULL) {
        sequence->kill_ns = 0;
        item = sequence->mode == SEQUENCE_LEADING ? first_to_start(sequence) : NULL;
        if (item != NULL && (item->phase == PHASE_IDLE || item->needs_start) &&
            sequence_is_managed(sequence)) {
            return take(sequence, item, ACTION_START);
        }
    } else if (sequence->mode != SEQUENCE_STANDBY || sequence_is_probed(sequence)) {
        enum action action = stop_action(sequence, item, now_ns, &step);
        if (action != ACTION_NONE) {
            return take(sequence, item, action);
        }
    }
    FOR_ITEMS(item, sequence)
    {
        if (item->action == ACTION_NONE && is_monitored(sequence, item) &&
            is_due(item->monitor_ns, now_ns, &step)) {
            return take(sequence, item, ACTION_MONITOR);
        }
    }
    return step;
}

// --- Results -------------------------------------------------------------------------------------

static enum finding after_stop(struct item *item, enum action action, enum resource_status status,
                               int64_t now_ns)
{
    if (status == RESOURCE_STOPPED) {
        item->phase = PHASE_IDLE;
        item->status = RESOURCE_STOPPED;
        item->failures = 0;
        return item->type != ITEM_CHECK ? FINDING_STOPPED : FINDING_NONE;
    }
    if (status == RESOURCE_CHANGING) {
        item->stop_ns = now_ns + POLL_MIN_NS;
        return FINDING_NONE;
    }
    bool may_kill = item->type == ITEM_PROCESS && action == ACTION_STOP;
    item->failures = 1;
    item->stop_ns = may_kill ? now_ns : now_ns + STOP_AGAIN_NS;
    return may_kill ? FINDING_NONE : FINDING_STUCK;
}

// Before a stray resource is stopped, the others are probed again, since they may depend on it.
static enum finding after_probe(struct sequence *sequence, struct item *item, bool is_news)
{
    enum resource_status status = item->status;
    item->is_probed = true;
    if (status == RESOURCE_STOPPED || status == RESOURCE_UNKNOWN || status == RESOURCE_ABSENT) {
        return status == RESOURCE_ABSENT && is_news ? FINDING_ABSENT : FINDING_NONE;
    }
    item->phase = PHASE_ACTIVE;
    struct item *other;
    FOR_ITEMS(other, sequence)
    {
        if (other->phase == PHASE_IDLE && other->rank > item->rank) {
            other->is_probed = false;
            other->monitor_ns = 0;
        }
    }
    return FINDING_STRAY;
}

static enum finding after_check(const struct sequence *sequence, struct item *item, int64_t now_ns)
{
    bool is_excused = !is_serving(sequence) || !sequence_is_managed(sequence) ||
                      (!item->has_passed && now_ns < sequence->started_ns + sequence->startup_ns);
    item->has_passed |= item->status == RESOURCE_RUNNING;
    item->failures = item->status == RESOURCE_RUNNING || is_excused ? 0 : item->failures + 1;
    return item->failures >= item->fall ? FINDING_FAILED : FINDING_NONE;
}

// Gives the checks a new start-up allowance.
static void note_start(struct sequence *sequence, int64_t now_ns)
{
    struct item *item;
    sequence->started_ns = now_ns;
    FOR_ITEMS(item, sequence)
    {
        item->has_passed = false;
    }
}

static bool is_crash_loop(struct item *item, int restarts, int64_t now_ns)
{
    int added = item->restarts >= 0 ? MIN(restarts - item->restarts, SEQUENCE_RESTARTS_MAX) : 0;
    item->restarts = restarts;
    for (int i = 0; i < added; i++) {
        memmove(item->restart_ns, item->restart_ns + 1,
                sizeof item->restart_ns - sizeof *item->restart_ns);
        item->restart_ns[SEQUENCE_RESTARTS_MAX - 1] = now_ns;
    }
    return item->restart_ns[0] != 0 && now_ns - item->restart_ns[0] < CRASH_LOOP_NS;
}

static enum finding after_monitor(struct sequence *sequence, struct item *item, int restarts,
                                  int64_t now_ns)
{
    bool is_starting = item->phase == PHASE_STARTING;
    int64_t age_ns = now_ns - item->changed_ns;
    if (item->status >= RESOURCE_FAILED || (item->status == RESOURCE_STOPPED && is_starting)) {
        return is_starting ? FINDING_NOT_STARTED : FINDING_FAILED;
    }
    if (item->status != RESOURCE_UNKNOWN && is_crash_loop(item, restarts, now_ns)) {
        return FINDING_CRASH_LOOP;
    }
    if (item->status == RESOURCE_STOPPED || item->status == RESOURCE_CRASHED) {
        int64_t limit_ns = item->status == RESOURCE_STOPPED ? STOPPED_NS : CRASHED_NS;
        item->monitor_ns = MIN(item->monitor_ns, item->changed_ns + limit_ns);
        return age_ns >= limit_ns ? FINDING_ENDED : FINDING_NONE;
    }
    if (item->status != RESOURCE_RUNNING) {
        item->monitor_ns = MIN(item->monitor_ns, now_ns + MAX(age_ns / 2, POLL_MIN_NS));
    } else if (age_ns == 0) {
        item->phase = PHASE_ACTIVE;
        note_start(sequence, now_ns);
        return is_starting ? FINDING_STARTED : FINDING_NONE;
    }
    return FINDING_NONE;
}

// After a pause, adopts a resource that runs, and has any other one started. The result of an
// action that began during the pause is out of date.
static void resume(struct sequence *sequence, struct item *item, int64_t now_ns)
{
    if (!item->is_probed) {
        item->is_probed = true;
        item->monitor_ns = 0;
        return;
    }
    item->is_unmanaged = false;
    item->needs_start = item->status >= RESOURCE_CRASHED;
    item->changed_ns = now_ns;
    item->restarts = -1;
    note_start(sequence, now_ns);
}

enum finding sequence_result(struct sequence *sequence, int index, enum resource_status status,
                             int restarts, int64_t now_ns)
{
    struct item *item = &sequence->items[index];
    enum action action = item->action;
    item->action = ACTION_NONE;
    if (action == ACTION_STOP || action == ACTION_KILL) {
        bool is_unkillable = status == RESOURCE_CHANGING && now_ns >= sequence->kill_ns + DYING_NS;
        enum finding finding =
            after_stop(item, action, is_unkillable ? RESOURCE_FAILED : status, now_ns);
        item->is_stuck = finding == FINDING_STUCK;
        return finding;
    }
    if (action == ACTION_START && item->type == ITEM_CHECK) {
        item->phase = PHASE_ACTIVE;
        sequence->started_ns = now_ns;
        return FINDING_NONE;
    }
    bool is_news = action == ACTION_START || status != item->status;
    item->status = status;
    item->changed_ns = is_news ? now_ns : item->changed_ns;
    item->monitor_ns = now_ns + item->interval_ns;
    if (sequence->mode == SEQUENCE_STOPPING || !item->is_wanted) {
        return FINDING_NONE;
    }
    if (sequence->mode == SEQUENCE_STANDBY) {
        return after_probe(sequence, item, is_news);
    }
    if (item->is_unmanaged) {
        if (!sequence->is_paused) {
            resume(sequence, item, now_ns);
        }
        return FINDING_NONE;
    }
    enum finding finding = item->type == ITEM_CHECK
                               ? after_check(sequence, item, now_ns)
                               : after_monitor(sequence, item, restarts, now_ns);
    if (finding >= FINDING_NOT_STARTED) {
        sequence->mode = SEQUENCE_STOPPING;
        sequence->has_failed = true;
    }
    return finding;
}
