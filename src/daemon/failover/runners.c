// SPDX-License-Identifier: MIT
// Registers the local `actorctl run` processes ("runners"), broadcasts their number to the group,
// and hands the leadership to another node when placement.c decides so.
#include "runners.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "os/clock.h"
#include "placement/placement.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define NEVER INT64_MAX

enum {
    RUNNERS_MAX = 32,
    CONFIRM_MIN_MS = 2000,  // minimum time for `actorctl run` to report its command's start
    ANNOUNCE_MS = 2000,     // time for a new member's `actorctl run` to register and be announced
    POLL_MS = 100,          // how often a leader that cannot run its service seeks a successor
    MEMBERS_PER_CYCLE = 16, // the status broadcast interval grows by one --cycle per 16 members
    IDLE_PERIODS = 30,      // the status is sent this much less often while the service runs
    NUMBER_MAX = 2000000000 // upper limit for each number in a status broadcast
};

// Prefix of the messages in which a node broadcasts how many `actorctl run` processes it has. It
// distinguishes them from messages that other programs send through actor_tell().
static const char message_prefix[] = "runners:";

// An `actorctl run` process (or `unit` or `vip`) that has registered with this agent. It refers to
// its group by name, because a reload may leave and rejoin the group.
struct runner {
    char id[RUNNER_ID_MAX + 1]; // "": unused entry
    char group[65];
    int64_t grace_ns;
    bool is_once;
    void *connection; // NULL: disconnected, but the command may run until `expires_ns`
    void (*send)(void *connection, const char *json);
    int64_t expires_ns;
    bool is_engaged;       // the process was told that this node leads; its command may be running
    bool has_started;      // the process has reported that it started its command
    bool is_unresponsive;  // the process did not report the start of its command in time
    int64_t confirm_by_ns; // deadline for reporting the command's start; 0: none is expected
    int64_t stop_by_ns;    // deadline for the command to stop after the leadership ends
};

struct group_runners {
    struct placement placement;
    int64_t until_ns;    // end of this node's lease as the steady leader
    uint64_t epoch;      // fencing token of the last leader seen; a change means a new leader
    int64_t move_ns;     // a hand-over is in progress until then
    int64_t joined_ns;   // when a member last joined
    int64_t depart_ns;   // a stopping agent waits for a successor until then
    int announced;       // number of local `actorctl run` processes, as last broadcast
    int64_t announce_ns; // when this node's next status broadcast is due
    int64_t sent_ns;     // when this node's last status broadcast was sent
    bool repeats;        // a changed status is broadcast a second time, in case of loss
    bool is_suspended;   // this node currently refrains from preempting a lower-priority leader
};

struct runners {
    struct agent *agent;
    struct runner list[RUNNERS_MAX];
    struct group_runners *groups[GROUPS_MAX];
    uv_timer_t timer;
};

static struct actor_params params_of(const struct agent_group *group)
{
    struct actor_params params = {0};
    actor_params(group->actor, &params);
    return params;
}

static bool belongs_to(const struct runner *runner, const struct agent_group *group)
{
    return runner->id[0] != '\0' && strcmp(runner->group, group->settings->name) == 0;
}

// Iterates over the group's registered `actorctl run` processes. Returns the one after `runner`
// (NULL: the first), or NULL.
static struct runner *next_runner(const struct agent_group *group, struct runner *runner)
{
    struct runner *list = group->agent->runners->list;
    for (runner = runner != NULL ? runner + 1 : list; runner < list + RUNNERS_MAX; runner++) {
        if (belongs_to(runner, group)) {
            return runner;
        }
    }
    return NULL;
}

// An `actorctl run` process that has disconnected is still counted, until its entry expires or a
// new process replaces it.
int runners_count(const struct agent_group *group)
{
    const struct group_runners *state = group->agent->runners->groups[group->number];
    int count = 0, connected = 0;
    for (struct runner *item = next_runner(group, NULL); item != NULL;
         item = next_runner(group, item)) {
        bool is_able = !item->is_once && !item->is_unresponsive;
        count += is_able;
        connected += is_able && item->connection != NULL;
    }
    return MAX(connected, MIN(count, state != NULL ? state->placement.runners : 0));
}

bool runners_would_strand(const struct agent_group *group, const char *node)
{
    const struct group_runners *state = group->agent->runners->groups[group->number];
    return state != NULL && placement_would_strand(&state->placement, node, clock_boottime_ns());
}

// --- Announcements -------------------------------------------------------------------------------

static void announce_now(struct group_runners *state)
{
    state->announce_ns = 0;
    state->repeats = true;
}

static bool leader_has_runners(const struct group_runners *state, const struct agent_group *group,
                               int64_t now)
{
    char leader[65];
    return group->is_steady || (actor_steady_leader(group->actor, leader, sizeof leader) > 0 &&
                                placement_is_able(&state->placement, leader, now));
}

// Broadcasts the number of local `actorctl run` processes to the group, if that is due. A disabled
// node reports 0. Nothing is sent in a group where no node has such a process.
static void announce(struct group_runners *state, const struct agent_group *group, int64_t now)
{
    int count = agent_group_is_enabled(group) ? state->placement.runners : 0;
    if (count != state->announced) {
        announce_now(state);
    }
    if (now < state->announce_ns) {
        return;
    }
    const struct actor_params params = params_of(group);
    int64_t period_ns =
        params.cycle_ns * (1 + actor_members(group->actor, NULL, NULL) / MEMBERS_PER_CYCLE);
    int64_t idle_ns = IDLE_PERIODS * period_ns;
    bool is_repetition = state->announce_ns >= state->sent_ns + period_ns; // same status as before
    if (is_repetition && now < state->sent_ns + idle_ns && leader_has_runners(state, group, now)) {
        state->announce_ns = now + period_ns;
        return;
    }
    char text[160];
    int len =
        snprintf(text, sizeof text, "%s{\"count\":%d,\"prefer\":%d,\"backoff\":%d,\"for\":%d}",
                 message_prefix, count, actor_config_prefer(group->settings->config),
                 (int)(MAX(state->placement.backoff_end_ns - now, 0) / NS_PER_MS),
                 (int)MIN(4 * (idle_ns / NS_PER_MS), NUMBER_MAX));
    actor_tell(group->actor, text, (size_t)len);
    state->announced = count;
    state->sent_ns = now;
    state->announce_ns = state->repeats ? now + params.gap_ns / 2
                         : count > 0    ? now + period_ns
                                        : NEVER;
    state->repeats = false;
}

static int number_of(const json_t *object, const char *key)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return (int)MIN(MAX(number, 0), NUMBER_MAX);
}

// --- Reviewing a group ---------------------------------------------------------------------------

// Removes an `actorctl run` process that has stayed disconnected, or marks it unresponsive if it
// has not started its command in time. Returns the time of the next check.
static int64_t review_runner(struct runner *runner, const struct agent_group *group, int64_t now)
{
    if (runner->connection == NULL && now >= runner->expires_ns) {
        *runner = (struct runner){0};
        return NEVER;
    }
    if (runner->connection == NULL) {
        return runner->expires_ns;
    }
    if (!group->is_steady || runner->has_started || runner->is_unresponsive) {
        runner->confirm_by_ns = 0;
        return NEVER;
    }
    if (runner->confirm_by_ns == 0) {
        runner->confirm_by_ns = now + MAX(2 * params_of(group).gap_ns, CONFIRM_MIN_MS * NS_PER_MS);
    } else if (now >= runner->confirm_by_ns) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: runner %s has not started its command: is it frozen?", runner->group,
                   runner->id);
        runner->is_unresponsive = true;
    }
    return runner->confirm_by_ns;
}

static const char *hand_over_cause(const struct placement *placement, int64_t now)
{
    return placement->is_departing ? "this agent is stopping"
           : now < placement->backoff_end_ns
               ? "a command has failed on this node"
               : "no runner (actorctl run, vip or unit) is connected on this node";
}

// Hands the leadership to a better member, if there is one. The next attempt waits until the
// library has given up on this one, which it does if the successor does not answer within 2.125
// times the maximum message latency (`gap_ns`; PROTOCOL.md L5).
static void hand_over(struct group_runners *state, const struct agent_group *group, int64_t now)
{
    int64_t gap_ns = params_of(group).gap_ns;
    struct standby *successor = NULL;
    while (now >= state->move_ns &&
           (successor = placement_successor(&state->placement, now)) != NULL) {
        successor->retry_ns = now + gap_ns;
        if (actor_hand_over_steady(group->actor, successor->node) == ACTOR_OK) {
            log_printf(ACTOR_LOG_NOTICE, "group %s: %s -> handing the steady role to %s",
                       group->settings->name, hand_over_cause(&state->placement, now),
                       successor->node);
            state->move_ns = now + 9 * gap_ns / 4;
            successor->retry_ns = state->placement.is_departing ? state->move_ns : now + 4 * gap_ns;
        }
    }
}

bool runners_await_successor(struct agent_group *group)
{
    struct group_runners *state = group->agent->runners->groups[group->number];
    int64_t now = clock_boottime_ns(), gap_ns = params_of(group).gap_ns;
    if (!group->is_steady || !group->retains_lease || !agent_group_is_enabled(group)) {
        return false;
    }
    if (!state->placement.is_departing) {
        placement_depart(&state->placement);
        state->depart_ns = now + 9 * gap_ns / 2;
    }
    if (now >= state->depart_ns) {
        return false;
    }
    hand_over(state, group, now);
    if (state->placement.runners > 0) {
        return now < state->move_ns || now < state->joined_ns + ANNOUNCE_MS * NS_PER_MS;
    }
    // Hooks control the service, so any candidate can take it over.
    if (now >= state->move_ns && actor_hand_over_steady(group->actor, NULL) == ACTOR_OK) {
        state->move_ns = now + 9 * gap_ns / 4;
    }
    return now < state->move_ns;
}

// Returns the time at which the group must be checked again.
static int64_t review_group(struct group_runners *state, const struct agent_group *group,
                            int64_t now)
{
    int64_t next_ns = NEVER;
    for (struct runner *item = next_runner(group, NULL); item != NULL;
         item = next_runner(group, item)) {
        int64_t item_ns = review_runner(item, group, now);
        next_ns = MIN(next_ns, item_ns);
    }
    placement_set_runners(&state->placement, runners_count(group), now);
    announce(state, group, now);
    hand_over(state, group, now);
    bool is_suspended = !placement_may_preempt(&state->placement, now);
    if (is_suspended != state->is_suspended) {
        state->is_suspended = is_suspended;
        actor_suspend_preempt(group->actor, is_suspended);
    }
    if (placement_is_unsettled(&state->placement, now)) {
        next_ns = MIN(next_ns, now + POLL_MS * NS_PER_MS);
    }
    return MIN(next_ns, state->announce_ns);
}

static void review(uv_timer_t *timer)
{
    struct runners *runners = timer->data;
    int64_t now = clock_boottime_ns(), next_ns = NEVER;
    for (struct agent_group *group = agent_next_group(runners->agent, NULL); group != NULL;
         group = agent_next_group(runners->agent, group)) {
        int64_t item_ns = review_group(runners->groups[group->number], group, now);
        next_ns = MIN(next_ns, item_ns);
    }
    if (next_ns != NEVER && !uv_is_active((uv_handle_t *)timer)) {
        uv_timer_start(timer, review, (uint64_t)(MAX(next_ns - now, 0) / NS_PER_MS + 1), 0);
    }
}

// Schedules review() on a timer, so that it does not run inside a callback of the library.
static void review_soon(struct runners *runners)
{
    if (!uv_is_closing((uv_handle_t *)&runners->timer)) {
        uv_timer_start(&runners->timer, review, 0, 0);
    }
}

// --- Reports from runners ------------------------------------------------------------------------

static struct runner *find(const struct agent_group *group, const char *id)
{
    struct runner *runner = next_runner(group, NULL);
    while (runner != NULL && strcmp(runner->id, id) != 0) {
        runner = next_runner(group, runner);
    }
    return runner;
}

static struct runner *find_free(struct runners *runners)
{
    for (struct runner *item = runners->list; item < runners->list + RUNNERS_MAX; item++) {
        if (item->id[0] == '\0' ||
            (item->connection == NULL && clock_boottime_ns() >= item->expires_ns)) {
            *item = (struct runner){0};
            return item;
        }
    }
    return NULL;
}

bool runners_add(struct agent_group *group, const struct runner_options *options)
{
    struct runner *runner = find(group, options->id);
    runner = runner != NULL ? runner : find_free(group->agent->runners);
    if (runner == NULL) {
        return false;
    }
    snprintf(runner->id, sizeof runner->id, "%s", options->id);
    snprintf(runner->group, sizeof runner->group, "%s", group->settings->name);
    runner->grace_ns = options->grace_ns;
    runner->is_once = options->is_once;
    runner->connection = options->connection;
    runner->send = options->send;
    runner->is_engaged |= group->is_steady;
    runner->is_unresponsive = false;
    agent_group_retain_lease(group);
    review_soon(group->agent->runners);
    return true;
}

// If the disconnected process's command may still be running, its entry is kept for one maximum
// message latency (`gap_ns`). The command can outlive the process, or its connection, by at most
// half that time.
void runners_disconnect(struct agent *agent, const void *connection)
{
    struct runners *runners = agent->runners;
    for (struct runner *item = runners->list; item < runners->list + RUNNERS_MAX; item++) {
        if (item->connection != connection) {
            continue;
        }
        const struct agent_group *group = agent_find_group(agent, item->group);
        if (item->is_engaged && group != NULL) {
            item->connection = NULL;
            item->expires_ns = clock_boottime_ns() + params_of(group).gap_ns;
        } else {
            *item = (struct runner){0};
        }
        review_soon(runners);
    }
}

static void record_outcome(const struct agent_group *group, bool has_failed)
{
    struct group_runners *state = group->agent->runners->groups[group->number];
    if (state == NULL) {
        return;
    }
    placement_command_ended(&state->placement, has_failed, clock_boottime_ns());
    placement_set_runners(&state->placement, runners_count(group), clock_boottime_ns());
    announce_now(state);
}

bool runners_report(struct agent_group *group, const char *id, enum runner_report report)
{
    struct runner *runner = find(group, id);
    if (runner == NULL) {
        return false;
    }
    bool moves_role = !runner->is_once && (report == RUNNER_FINISHED || report == RUNNER_FAILED);
    runner->is_unresponsive = false;
    runner->confirm_by_ns = 0;
    runner->has_started = report == RUNNER_STARTED;
    if (report == RUNNER_STOPPED) {
        runner->is_engaged = group->is_steady; // a new leadership may have restarted the command
    } else if (report != RUNNER_STARTED) {
        *runner = (struct runner){0};
    }
    if (moves_role) {
        record_outcome(group, report == RUNNER_FAILED);
    }
    review_soon(group->agent->runners);
    return true;
}

// --- Module callbacks ----------------------------------------------------------------------------

// Updates the deadline by which each `actorctl run` process must stop its command, when this node
// gains, renews or loses the leadership. A deadline is never before the end of the last lease,
// because the command of a frozen process may run until then.
static void follow_role(struct group_runners *state, const struct agent_group *group,
                        const struct actor_event *event)
{
    int64_t gap_ns = params_of(group).gap_ns;
    state->until_ns = group->is_steady ? event->until_ns : state->until_ns;
    for (struct runner *item = next_runner(group, NULL); item != NULL;
         item = next_runner(group, item)) {
        int64_t grace_ns = item->grace_ns >= 0 ? item->grace_ns : gap_ns;
        item->is_engaged |= group->is_steady;
        item->stop_by_ns =
            MAX(state->until_ns, item->is_unresponsive ? 0 : event->mono_ns + grace_ns + gap_ns);
    }
    if (!group->is_steady) {
        state->move_ns = 0;
    }
    placement_set_leader(&state->placement, group->is_steady, event->mono_ns);
}

// Tracks the leader, and repeats this node's status broadcast when others may have missed it. A new
// leader must learn which nodes can run the service, and the other members must learn if the leader
// cannot.
static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct runners *runners = self;
    struct group_runners *state = runners->groups[group->number];
    bool is_steady = event->type == ACTOR_EVENT_STEADY;
    bool is_new_leader =
        (is_steady || event->type == ACTOR_EVENT_STEADY_PING) && event->epoch != state->epoch;
    bool has_standbys = placement_has_standbys(&state->placement, event->mono_ns);
    (void)json;
    if (is_steady || event->type == ACTOR_EVENT_UNSTEADY) {
        follow_role(state, group, event);
    } else if (event->type == ACTOR_EVENT_LEAVE) {
        placement_forget(&state->placement, event->member);
        state->move_ns = state->placement.is_departing ? 0 : state->move_ns;
    } else if (event->type == ACTOR_EVENT_JOIN) {
        state->joined_ns = event->mono_ns;
    }
    if (is_new_leader) {
        state->epoch = event->epoch;
    }
    bool has_audience = is_new_leader || event->type == ACTOR_EVENT_LINK_UP ||
                        (event->type == ACTOR_EVENT_JOIN && group->is_steady);
    if ((has_audience && state->announced > 0) || (is_new_leader && is_steady && has_standbys)) {
        announce_now(state);
    }
    if (has_standbys || next_runner(group, NULL) != NULL || state->is_suspended) {
        review_soon(runners);
    }
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct runners *runners = self;
    size_t skip = sizeof message_prefix - 1;
    if (len <= skip || memcmp(payload, message_prefix, skip) != 0) {
        return;
    }
    int64_t now = clock_boottime_ns();
    json_t *json = json_loadb((const char *)payload + skip, len - skip, 0, NULL);
    struct standby standby = {.runners = number_of(json, "count"),
                              .prefer = number_of(json, "prefer"),
                              .backoff_end_ns = now + number_of(json, "backoff") * NS_PER_MS,
                              .expires_ns = now + number_of(json, "for") * NS_PER_MS};
    json_decref(json);
    snprintf(standby.node, sizeof standby.node, "%s", sender);
    struct group_runners *state = runners->groups[group->number];
    bool had_runners = leader_has_runners(state, group, now);
    placement_update_standby(&state->placement, &standby, now);
    if (had_runners && !leader_has_runners(state, group, now) && state->announced > 0) {
        // The leader can no longer run the service. Tell it again that this node can, because it
        // may have missed or forgotten the last broadcast.
        announce_now(state);
    }
    review_soon(runners);
}

// Sends each `actorctl run` process a `stopping` event with the deadline for stopping its command.
// The deadline is no later than the end of the process's grace period, because the agent does not
// wait beyond that.
static void on_retained(void *self, struct agent_group *group, int64_t until_ns)
{
    (void)self;
    for (struct runner *item = next_runner(group, NULL); item != NULL;
         item = next_runner(group, item)) {
        if (!item->is_engaged || item->connection == NULL) {
            continue;
        }
        json_t *event = json_pack("{s:s, s:s, s:f}", "event", "stopping", "group", item->group,
                                  "until", (double)MIN(until_ns, item->stop_by_ns) / 1e9);
        char *text = json_dumps(event, 0);
        if (text != NULL) {
            item->send(item->connection, text);
        }
        free(text);
        json_decref(event);
    }
}

static bool is_stopping(const void *self, const struct agent_group *group)
{
    bool is_any = false;
    (void)self;
    for (struct runner *item = next_runner(group, NULL); item != NULL;
         item = next_runner(group, item)) {
        is_any |= item->is_engaged && clock_boottime_ns() < item->stop_by_ns;
    }
    return is_any;
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct runners *runners = self;
    struct group_runners *state = calloc(1, sizeof *state);
    runners->groups[group->number] = state;
    if (state == NULL) {
        *has_memory = false;
        return;
    }
    state->announce_ns = NEVER;
    if (next_runner(group, NULL) != NULL) {
        agent_group_retain_lease(group);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct runners *runners = self;
    free(runners->groups[group->number]);
    runners->groups[group->number] = NULL;
}

static enum status open_runners(struct agent *agent, void **self)
{
    struct runners *runners = calloc(1, sizeof *runners);
    if (runners == NULL) {
        return STATUS_ERROR;
    }
    runners->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &runners->timer);
    runners->timer.data = runners;
    *self = agent->runners = runners;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct runners *runners = self;
    uv_close((uv_handle_t *)&runners->timer, NULL);
}

const struct module runners_module = {.open = open_runners,
                                      .join = on_join,
                                      .event = on_event,
                                      .message = on_message,
                                      .retained = on_retained,
                                      .is_stopping = is_stopping,
                                      .part = on_part,
                                      .stop = stop,
                                      .free = free};
