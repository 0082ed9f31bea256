// SPDX-License-Identifier: MIT
// Tracks this node's leadership or lock from the agent's events, and decides when to start the
// command, extend its deadline or stop it.
#include "role.h"
#include "base/util/lease_times.h"
#include "base/util/time_units.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum { ROUNDING_NS = NS_PER_MS }; // tolerance for the rounding of times in JSON

// Returns 0 if the key is missing or its value is not a valid time.
static int64_t time_of(const json_t *object, const char *key)
{
    double seconds = json_number_value(json_object_get(object, key));
    return seconds > 0 && seconds < 9e9 ? (int64_t)llround(seconds * 1e9) : 0;
}

static int64_t number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static void shorten(struct role *role, int64_t now_ns)
{
    role->until_ns = MIN(role->until_ns, now_ns + role_gap_ns(role) / 2);
}

// Applies the "state" event, which starts every stream and holds the group's complete state.
static void apply_state(struct role *role, const json_t *event, int64_t now_ns)
{
    const json_t *group = json_array_get(json_object_get(event, "groups"), 0);
    const char *name = json_string_value(json_object_get(group, "group"));
    int64_t until_ns = time_of(group, role->kind == ROLE_TURN ? "until" : "steady_until");
    int64_t gap_ns = time_of(json_object_get(group, "parameters"), "gap");
    (void)now_ns;
    if (name != NULL) { // an agent that is stopping lists no group
        snprintf(role->group, sizeof role->group, "%s", name);
    }
    role->is_strict = json_is_object(json_object_get(group, "strict"));
    role->is_held = until_ns != 0;
    role->until_ns = role->is_held ? until_ns : role->until_ns;
    role->gap_ns = gap_ns != 0 ? gap_ns : role->gap_ns;
    role->ends_ns = MAX(role->until_ns, time_of(group, "ends"));
    role->span_ns = role->turn_ns = 0;
    role->slot = number_of(group, "slot");
    role->view = number_of(group, "view");
    role->fence = number_of(json_object_get(group, "strict"), "term");
    role->epoch = role->kind == ROLE_STEADY ? number_of(group, "epoch") : 0;
}

static void apply_slot(struct role *role, const json_t *event, int64_t now_ns)
{
    (void)now_ns;
    role->slot = MAX(role->slot, number_of(event, "slot"));
}

static void begin(struct role *role, const json_t *event, int64_t now_ns)
{
    int64_t until_ns = time_of(event, "until");
    int64_t fence = number_of(event, role->kind == ROLE_LOCK ? "token" : "term");
    if (until_ns == 0) {
        return;
    }
    role->is_held = true;
    role->until_ns = until_ns;
    role->ends_ns = MAX(until_ns, time_of(event, "ends"));
    role->span_ns = MAX(role->span_ns, until_ns - now_ns);
    role->turn_ns = MAX(role->turn_ns, role->ends_ns - now_ns);
    role->notice_ns = time_of(event, "notice");
    role->fence = fence != 0 ? fence : role->fence;
    role->epoch = role->kind == ROLE_STEADY ? number_of(event, "epoch") : 0;
    apply_slot(role, event, now_ns);
}

static bool has_reason(const json_t *event, const char *wanted)
{
    const char *reason = json_string_value(json_object_get(event, "reason"));
    return reason != NULL && strcmp(reason, wanted) == 0;
}

static bool is_planned_end(const json_t *event)
{
    if (json_is_string(json_object_get(event, "by"))) {
        return false;
    }
    return has_reason(event, "handover") || has_reason(event, "disabled") ||
           has_reason(event, "stop");
}

static void end(struct role *role, const json_t *event, int64_t now_ns)
{
    bool agent_stops = has_reason(event, "stop");
    role->is_held = role->is_retained = false;
    role->is_lost = !is_planned_end(event);
    // Another node can get a released lock at once, so the command must die now. The exception is
    // an agent that is stopping: it lets the lock expire instead, so the existing deadline still
    // holds.
    if (role->kind == ROLE_LOCK && !agent_stops) {
        role->until_ns = MIN(role->until_ns, now_ns);
    }
}

// Applies the "stopping" event: the agent is giving up the leadership, but extends the deadline
// while the command stops.
static void apply_stopping(struct role *role, const json_t *event, int64_t now_ns)
{
    int64_t until_ns = time_of(event, "until");
    (void)now_ns;
    role->until_ns = until_ns != 0 ? until_ns : role->until_ns;
    role->is_retained = until_ns != 0;
}

// Handles the agent's loss of its network connection by shortening the command's deadline, as if
// the agent had died. The other nodes may learn that this node is gone, and take over early. Where
// they cannot, the agent has not ended the steady role (rule L9).
static void apply_link_down(struct role *role, const json_t *event, int64_t now_ns)
{
    (void)event;
    // A lease that is kept for a stopping command outlasts the outage too, unless the agent has
    // just reported its end.
    if (role->is_retained && role->notice_ns > 0) {
        return;
    }
    if (!role->is_strict && !(role->kind == ROLE_STEADY && role->is_held)) {
        shorten(role, now_ns);
    }
}

static void apply_view(struct role *role, const json_t *event, int64_t now_ns)
{
    (void)now_ns;
    role->view = number_of(event, "view");
}

static void apply_setup(struct role *role, const json_t *event, int64_t now_ns)
{
    int64_t gap_ns = time_of(event, "gap");
    (void)now_ns;
    role->gap_ns = gap_ns != 0 ? gap_ns : role->gap_ns;
}

enum {
    STEADY = 1 << ROLE_STEADY,
    TURN = 1 << ROLE_TURN,
    LOCK = 1 << ROLE_LOCK,
    GROUP = STEADY | TURN
};

static const struct {
    const char *event;
    int kinds;
    void (*apply)(struct role *role, const json_t *event, int64_t now_ns);
} changes[] = {
    {"state", GROUP, apply_state},
    {"slot", GROUP, apply_slot},
    {"settled", GROUP, apply_view},
    {"settling", GROUP, apply_view},
    {"setup", GROUP, apply_setup},
    {"link-down", GROUP, apply_link_down},
    {"tag", TURN, begin},
    {"renew", TURN, begin},
    {"untag", TURN, end},
    {"detag", TURN, end},
    {"steady", STEADY, begin},
    {"unsteady", STEADY, end},
    {"lock", LOCK, begin},
    {"unlock", LOCK, end},
    {"stopping", STEADY, apply_stopping},
};

void role_event(struct role *role, const json_t *event, int64_t now_ns)
{
    const char *name = json_string_value(json_object_get(event, "event"));
    const char *group = json_string_value(json_object_get(event, "group"));
    bool is_foreign = role->kind != ROLE_LOCK && group != NULL && strcmp(group, role->group) != 0;
    if (name == NULL || is_foreign) {
        return;
    }
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        if ((changes[i].kinds & 1 << role->kind) != 0 && strcmp(changes[i].event, name) == 0) {
            changes[i].apply(role, event, now_ns);
        }
    }
}

void role_disconnect(struct role *role, int64_t now_ns)
{
    if (role->kind != ROLE_LOCK) {
        shorten(role, now_ns);
    } else if (role->is_held) {
        end(role, NULL, now_ns);
    }
}

int64_t role_gap_ns(const struct role *role)
{
    // Return the gap, but at most 3/5 of the lease. An ordinary lease lasts at least two gaps, so
    // the limit affects only unusually short leases.
    return role->span_ns > 0 ? MIN(role->gap_ns, role->span_ns / 5 * 3) : role->gap_ns;
}

bool role_shares_clock(const json_t *response, int64_t requested_ns, int64_t now_ns)
{
    int64_t mono_ns = time_of(response, "mono");
    return mono_ns >= requested_ns - ROUNDING_NS && mono_ns <= now_ns + ROUNDING_NS;
}

// --- Orders for the supervisor -------------------------------------------------------------------

// Whether the agent makes the successor wait for a command that is stopped now (rule L7).
static bool is_awaited(const struct role *role)
{
    if (role->kind != ROLE_STEADY) {
        return false;
    }
    return role->is_held || (role->is_retained && !role->is_lost);
}

// Until the runner orders a stop, the default grace is the gap. That is what the supervisor grants
// when it stops the command by itself, as in an outage.
static struct deadline deadline_of(const struct role_control *control, const struct role *role)
{
    struct deadline deadline = {.until_ns = role->until_ns,
                                .gap_ns = role_gap_ns(role),
                                .grace_ns =
                                    control->grace_ns >= 0 ? control->grace_ns : role->gap_ns};
    // A turn holder leads for a fixed time. Send SIGTERM one grace period before the planned end of
    // that time, or halfway through if the grace period does not fit.
    if (role->kind == ROLE_TURN && !role->is_strict) {
        bool fits = role->turn_ns == 0 || deadline.grace_ns < role->turn_ns - deadline.gap_ns / 4;
        int64_t notice_ns = fits ? deadline.grace_ns : role->turn_ns / 2;
        deadline.notice_ns = notice_ns - (role->ends_ns - role->until_ns);
    } else {
        // A longer notice would stop the command before an ordinary renewal (rule L9).
        deadline.notice_ns = MIN(deadline.grace_ns, role->notice_ns);
    }

    if (control->grace_ns < 0 && control->is_ending && is_awaited(role)) {
        deadline.grace_ns = lease_planned_grace_ns(role->gap_ns);
    }
    return deadline;
}

bool role_control_has_lapsed(const struct role_control *control, const struct role *role,
                             int64_t now_ns)
{
    const struct deadline deadline = deadline_of(control, role);
    return !control->is_running && now_ns >= deadline_term_ns(&deadline);
}

struct directive role_control_next(struct role_control *control, const struct role *role,
                                   int64_t now_ns)
{
    struct directive directive = {.deadline = deadline_of(control, role),
                                  .is_lock = role->kind == ROLE_LOCK,
                                  .slot = role->slot,
                                  .view = role->view,
                                  .fence = role->fence,
                                  .epoch = role->epoch};
    bool may_run = role->is_held && !control->is_leaving && !control->is_restarting;
    // Restart the command when the epoch (fencing token) changes, because other systems would
    // reject requests that carry the old one.
    bool is_stale = control->epoch != 0 && role->epoch != 0 && role->epoch != control->epoch;
    if (!control->is_running) {
        if (may_run && !role_control_has_lapsed(control, role, now_ns)) {
            directive.kind = DIRECTIVE_START;
            control->is_running = true;
            control->epoch = role->epoch;
        }
    } else if (!control->is_ending && (!may_run || is_stale)) {
        directive.kind = DIRECTIVE_STOP;
        control->is_ending = true;
        directive.deadline = deadline_of(control, role);
        directive.is_planned = role->is_held || !role->is_lost;
    } else if (role->until_ns != control->deadline.until_ns ||
               directive.deadline.grace_ns != control->deadline.grace_ns) {
        directive.kind = DIRECTIVE_RENEW;
    }
    if (directive.kind != DIRECTIVE_NONE) {
        control->deadline = directive.deadline;
    }
    return directive;
}

void role_control_ended(struct role_control *control)
{
    control->is_running = control->is_ending = false;
}
