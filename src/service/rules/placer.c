// SPDX-License-Identifier: MIT
#include "placer.h"
#include "base/util/lease_times.h"
#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#define ANNOUNCE_NS (2 * NS_PER_S) // time for a new member's runner to register and be announced
#define POLL_NS \
    (100 * NS_PER_MS) // how often a leader that cannot run its service seeks a successor

#define EXIT_NS (250 * NS_PER_MS) // what a stop takes besides the successor and the grace

// The interval between queries for optional checks doubles while no member is better.
#define QUERY_MIN_NS NS_PER_S
#define QUERY_MAX_NS (8 * NS_PER_S)
#define RESPONSE_NS (250 * NS_PER_MS) // the leader collects responses for this long
#define QUIET_NS (60 * NS_PER_S)      // no query follows a hand-over for this long

enum {
    MEMBERS_PER_CYCLE = 16, // the interval of announcements grows by one cycle per 16 members
    IDLE_PERIODS = 30,      // announcements are this much rarer while the service runs
    RETRY_GAPS = 4,         // a member that has not confirmed a hand-over is left alone this long
    PENDING_GAPS = 6,       // the library pursues a hand-over for less than this (rule L5)
};

void placer_init(struct placer *placer, const char *node, struct host_record *records, int capacity)
{
    *placer = (struct placer){.review_ns = PLACEMENT_NEVER,
                              .announce_ns = PLACEMENT_NEVER,
                              .preempt_ns = PLACEMENT_NEVER};
    placer->placement.hosts = (struct host_table){.list = records, .capacity = capacity};
    placer->placement.self = host_table_add(&placer->placement.hosts, node, NULL);
    placer->placement.self->has_announced = true;
}

static void count_runners(struct placer *placer, const struct runner_table *table,
                          const struct group_view *group)
{
    int count = runner_table_count(table, group->name, placer->placement.self->runners);
    placement_set_runners(&placer->placement, count, group->now_ns);
}

static bool seems_repaired(const struct placer *placer, const struct group_view *group)
{
    // Ignore the signs after a boot, in which `serve` starts and `ready` may recover by themselves.
    if (placer->placement.is_restored) {
        return false;
    }
    // A new `serve` counts, but not the end of the old one, which precedes every reboot.
    if (group->generation != placer->generation) {
        return group->generation != 0;
    }
    bool was_unready = placer->placement.self->condition.unready[0] != '\0';
    return was_unready && group->condition.unready[0] == '\0' && !group->is_steady;
}

// Updates this node's record. A sign that the operator has repaired the host ends its failures.
static void examine_self(struct placer *placer, const struct runner_table *table,
                         const struct group_view *group)
{
    struct host_record *self = placer->placement.self;
    if (seems_repaired(placer, group)) {
        placement_forgive(&placer->placement);
    }
    placer->generation = group->generation;
    self->condition = group->condition;
    self->troubles &= ~TROUBLE_UNRESPONSIVE;
    for (int i = -1; (i = runner_table_next(table, group->name, i)) >= 0;) {
        const struct runner_entry *item = &table->list[i];
        if (!item->is_once && (item->is_unresponsive || item->is_stalled)) {
            self->troubles |= TROUBLE_UNRESPONSIVE;
        }
    }
    count_runners(placer, table, group);
}

static void list_names(const struct runner_table *table, const struct group_view *group,
                       char names[HOST_NAMES_BYTES])
{
    for (int i = -1; (i = runner_table_next(table, group->name, i)) >= 0;) {
        if (table->list[i].connection != NULL && runner_table_is_able(&table->list[i])) {
            host_add_name(names, table->list[i].name);
        }
    }
}

struct host_record placer_describe(const struct placer *placer, const struct runner_table *table,
                                   const struct group_view *group, const char *node)
{
    const struct host_record *member = placement_find(&placer->placement, node);
    struct host_record host = {.is_unknown = placement_is_full(&placer->placement)};
    if (strcmp(node, group->node) == 0) {
        host = *placer->placement.self;
        host.runners = group->is_enabled ? host.runners : 0;
        host.condition = group->condition;
        list_names(table, group, host.names);
    } else if (member != NULL) {
        host = *member;
        host.runners = host_runners(member, group->now_ns);
        if (group->now_ns >= member->expires_ns) {
            host.condition.latent = 0;
        }
    }
    memcpy(host.name, node, MIN(strlen(node), sizeof host.name - 1));
    host.wants_service =
        host.runners > 0 || host.condition.lacks > 0 || host.condition.obstacle[0] != '\0';
    return host;
}

// --- Announcements -------------------------------------------------------------------------------

// A node that has just connected cannot lead for this long (rule L1).
static int64_t newcomer_ns(const struct group_view *group)
{
    return 3 * group->gap_ns;
}

static void announce_now(struct placer *placer)
{
    placer->announce_ns = 0;
    placer->repeats = true;
}

static bool has_news(const struct placer *placer)
{
    return placer->announced > 0 || placer->cause != 0 || placer->troubles != 0;
}

// The leader has forgotten the runners of a member that left, and the member may not know that.
static void ask_member(struct placer *placer, const char *node)
{
    bool is_alone = placer->asks == 0 || strcmp(placer->asked, node) == 0;
    memset(placer->asked, 0, sizeof placer->asked);
    memcpy(placer->asked, node, is_alone ? MIN(strlen(node), sizeof placer->asked - 1) : 0);
    placer->asks = 2;
    announce_now(placer);
}

static bool leader_has_runners(const struct placer *placer, const struct group_view *group)
{
    const struct host_record *leader = placement_find(&placer->placement, group->leader);
    return group->is_steady ||
           (leader != NULL && host_hindrance(leader, 1, group->now_ns) < HINDRANCE_BACKOFF);
}

// Announces the number of local runners, if that is due. A disabled node reports 0. Nothing is sent
// in a group where no node has a runner.
static void announce(struct placer *placer, const struct runner_table *table,
                     const struct group_view *group, uint32_t members, struct placer_effects *fx)
{
    int64_t now_ns = group->now_ns;
    int count = group->is_enabled ? placer->placement.self->runners : 0;
    if (count != placer->announced || group->cause != placer->cause ||
        placer->placement.self->troubles != placer->troubles) {
        announce_now(placer);
    }
    if (now_ns < placer->announce_ns) {
        return;
    }
    int64_t period_ns = group->cycle_ns * (1 + members / MEMBERS_PER_CYCLE);
    int64_t idle_ns = IDLE_PERIODS * period_ns;
    bool is_repetition = placer->announce_ns >= placer->sent_ns + period_ns;
    if (is_repetition && now_ns < placer->sent_ns + idle_ns && leader_has_runners(placer, group)) {
        placer->announce_ns = now_ns + period_ns;
        return;
    }
    placer->raised_ns = count > placer->announced ? now_ns : placer->raised_ns;
    fx->announces = true;
    fx->announcement = (struct announcement){
        .count = count,
        .prefer = group->prefer,
        .backoff_ms = (int)(MAX(placer->placement.self->backoff_end_ns - now_ns, 0) / NS_PER_MS),
        .for_ms = (int)MIN(4 * (idle_ns / NS_PER_MS), ANNOUNCEMENT_NUMBER_MAX),
        .is_new = (now_ns < placer->linked_ns + newcomer_ns(group)),
        .is_settled = now_ns - placer->raised_ns >= RUNNER_START_NS,
        .asks = placer->asks != 0,
        .condition = group->condition,
        .troubles = placer->placement.self->troubles};
    list_names(table, group, fx->announcement.names);
    memcpy(fx->announcement.asked, placer->asked, sizeof placer->asked);
    placer->asks -= placer->asks > 0;
    placer->announced = count;
    placer->cause = group->cause;
    placer->troubles = placer->placement.self->troubles;
    placer->sent_ns = now_ns;
    bool is_periodic = count > 0 || group->condition.latent != 0;
    placer->announce_ns = placer->repeats ? now_ns + group->gap_ns / 2
                          : is_periodic   ? now_ns + period_ns
                                          : PLACEMENT_NEVER;
    placer->repeats = false;
}

static void update_record(struct host_record *member, const struct announcement *heard,
                          const struct group_view *group)
{
    int64_t now_ns = group->now_ns;
    if (host_runners(member, now_ns) == 0) {
        member->known_ns = now_ns;
        member->retry_ns = 0;
    }
    if (heard->count > host_runners(member, now_ns)) {
        member->raised_ns = now_ns;
    }
    // A member that has not confirmed may be asked again at once, but still after the others.
    member->retry_ns = MIN(member->retry_ns, now_ns);
    member->has_announced = true;
    member->runners = heard->count;
    memcpy(member->names, heard->names, sizeof member->names);
    member->condition = heard->condition;
    member->troubles = heard->troubles;
    member->prefer = heard->prefer;
    member->is_settled = heard->is_settled;
    member->is_off_transport = false;
    member->backoff_end_ns = now_ns + heard->backoff_ms * NS_PER_MS;
    member->expires_ns = now_ns + heard->for_ms * NS_PER_MS;
    member->new_until_ns = heard->is_new ? now_ns + newcomer_ns(group) : 0;
}

// Each failure extends its host's backoff by more than a delay of the announcement would.
static void note_failure(struct placer *placer, const char *node, const struct announcement *heard,
                         int64_t now_ns)
{
    const struct host_record *member = placement_find(&placer->placement, node);
    if (member == NULL || !member->has_announced || (heard->troubles & TROUBLE_FAILED_START) != 0) {
        return;
    }
    int64_t known_ns = MAX(member->backoff_end_ns - now_ns, 0);
    if (heard->backoff_ms * NS_PER_MS >= known_ns + SERIES_MERGE_NS) {
        failure_series_note(&placer->placement.series, now_ns);
    }
}

static void receive_announcement(struct placer *placer, const struct group_view *group,
                                 const struct placer_input *input)
{
    const struct announcement *heard = &input->announcement;
    placer->is_elected = false;
    bool had_runners = leader_has_runners(placer, group);
    note_failure(placer, input->node, heard, group->now_ns);
    update_record(placement_add(&placer->placement, input->node, group->now_ns), heard, group);
    placer->placement.others = placement_most_runners(&placer->placement, group->now_ns);
    if (had_runners && !leader_has_runners(placer, group) && placer->announced > 0) {
        // The leader can no longer run the service. Tell it again that this node can, because it
        // may have missed or forgotten the last announcement.
        announce_now(placer);
    }
    if (heard->asks && has_news(placer) &&
        (heard->asked[0] == '\0' || strcmp(heard->asked, group->node) == 0)) {
        announce_now(placer);
    }
}

// --- Optional checks and preemption --------------------------------------------------------------

// Asks the members for their failing optional checks while some fail on this leader. Returns when
// to call again.
static int64_t query(struct placer *placer, const struct group_view *group,
                     struct placer_effects *fx)
{
    struct placement *placement = &placer->placement;
    int64_t now_ns = group->now_ns;
    if (group->optional_failures != placer->optional_failures) {
        placer->optional_failures = group->optional_failures;
        placer->query_ns = placer->pause_ns = 0;
    }
    bool must_ask = group->is_steady && group->optional_failures > 0 && !group->is_drilling;
    if (!must_ask) {
        placer->pause_ns = 0;
    } else if (now_ns >= placer->query_ns) {
        placer->pause_ns = MIN(MAX(2 * placer->pause_ns, QUERY_MIN_NS), QUERY_MAX_NS);
        placer->query_ns = now_ns + placer->pause_ns;
        fx->queries = true;
    }
    FOR_MEMBERS (member, placement) {
        if (fx->queries || placer->pause_ns == 0) {
            member->fewer_failures = 0;
        }
    }
    int64_t ranked_ns = placer->query_ns - placer->pause_ns + RESPONSE_NS;
    placement->is_ranked = now_ns >= ranked_ns;
    if (!must_ask) {
        return PLACEMENT_NEVER;
    }
    return placement->is_ranked ? placer->query_ns : MIN(ranked_ns, placer->query_ns);
}

static bool is_eligible(const struct group_view *group)
{
    return group->is_enabled && group->may_lead && group->optional_failures >= 0;
}

// A response offers this host as a better one, so a host with a hindrance sends none.
static bool must_respond(const struct placer *placer, const struct group_view *group, int failures)
{
    return is_eligible(group) && !group->is_steady && group->optional_failures < failures &&
           host_hindrance(placer->placement.self, 0, group->now_ns) == HINDRANCE_NONE;
}

// Suspends or resumes preemption. Returns when to call again.
static int64_t review_preemption(struct placer *placer, const struct group_view *group,
                                 struct placer_effects *fx)
{
    if (!is_eligible(group) || group->optional_failures > 0) {
        placer->preempt_ns = PLACEMENT_NEVER;
    } else if (placer->preempt_ns == PLACEMENT_NEVER) {
        placer->preempt_ns = group->now_ns;
    }
    bool is_delayed =
        group->preempt_delay_ns > 0 && group->now_ns - group->preempt_delay_ns < placer->preempt_ns;
    fx->is_suspended =
        is_delayed || group->is_drilling || group->optional_failures != 0 ||
        placement_withheld_preemption(&placer->placement, group->now_ns) != HINDRANCE_NONE;
    fx->changes_preemption = fx->is_suspended != placer->is_suspended;
    placer->is_suspended = fx->is_suspended;
    return is_delayed && placer->preempt_ns != PLACEMENT_NEVER
               ? placer->preempt_ns + group->preempt_delay_ns
               : PLACEMENT_NEVER;
}

// --- Hand-over -----------------------------------------------------------------------------------

static const char *hand_over_cause(const struct placer *placer, int64_t now_ns)
{
    if (placer->motive == MOTIVE_DEPARTURE) {
        return "this agent is stopping";
    }
    if (placer->motive == MOTIVE_NOT_READY) {
        return "this node is not ready";
    }
    if (placer->motive == MOTIVE_OPTIONAL_CHECKS) {
        return "an optional check fails on this node";
    }
    if (now_ns < placer->placement.self->backoff_end_ns) {
        return "a command has failed on this node";
    }
    return placer->placement.self->runners > 0
               ? "another node has a runner that this node lacks"
               : "no runner (actorctl serve, run, vip or unit) is connected on this node";
}

// Requests a hand-over to a better member, if there is one and no hand-over is in progress.
static void seek_successor(struct placer *placer, const struct group_view *group,
                           struct placer_effects *fx)
{
    if (group->is_pinned || group->now_ns < placer->move_ns) {
        return;
    }
    const struct choice choice = placement_choose(&placer->placement, group->now_ns);
    if (choice.successor == NULL) {
        fx->hands_over = placer->may_ask_any;
        placer->may_ask_any = false;
        return;
    }
    placer->motive = choice.motive;
    choice.successor->retry_ns = group->now_ns + group->gap_ns;
    fx->hands_over = true;
    fx->cause = hand_over_cause(placer, group->now_ns);
    memcpy(fx->successor, choice.successor->name, sizeof fx->successor);
    if (choice.second != NULL) {
        fx->second = choice.second->name;
        fx->criterion = host_compare(choice.successor, choice.second, group->now_ns).criterion;
    }
}

// Returns how long the leader waits for a confirmation before it asks the next member.
static int64_t confirmation_ns(const struct placer *placer, const struct group_view *group)
{
    // The library gives up after an election timeout (rule Q25), or after 2.125 gap (rule L5).
    if (group->election_ns != 0) {
        return 9 * group->election_ns / 8;
    }
    if (placer->placement.is_departing) {
        return 9 * group->gap_ns / 4;
    }
    // The service may be down, so one round trip must do. A new leader waits even less, because its
    // first choice may have failed together with the previous leader.
    return placer->is_elected ? group->gap_ns / 3 : group->gap_ns / 2;
}

static void await_hand_over(struct placer *placer, const struct group_view *group, const char *node)
{
    struct host_record *member = placement_find(&placer->placement, node);
    placer->move_ns = group->now_ns + confirmation_ns(placer, group);
    // Only a missing runner and a backoff are causes that end and withdraw the request.
    bool may_withdraw = placer->motive == MOTIVE_RUNNERS || placer->motive == MOTIVE_BACKOFF;
    placer->pending_ns = may_withdraw ? group->now_ns + PENDING_GAPS * group->gap_ns : 0;
    if (member != NULL) {
        member->retry_ns = placer->placement.is_departing
                               ? placer->move_ns
                               : group->now_ns + RETRY_GAPS * group->gap_ns;
    }
    if (placer->motive == MOTIVE_OPTIONAL_CHECKS) {
        placer->query_ns = group->now_ns + QUIET_NS;
        placer->pause_ns = 0;
    }
}

static bool has_service(const struct group_view *group)
{
    return group->is_steady && group->retains_lease && group->is_enabled;
}

// Returns how long a stopping agent keeps its service running for a successor to confirm.
static int64_t successor_wait_ns(const struct group_view *group)
{
    int64_t wait_ns = 3 * group->gap_ns / 2 + MAX(3 * group->gap_ns, group->start_wait_ns);

    // The wait gives way to the grace: a longer pause costs less than data that is not saved. If
    // the grace alone exceeds the limit, a shorter wait would gain nothing.
    int64_t room_ns = LEASE_STOP_MAX_NS - EXIT_NS - lease_planned_grace_ns(group->gap_ns);
    if (group->is_stop_limited && room_ns > 0) {
        return MIN(wait_ns, room_ns);
    }
    return wait_ns;
}

static void depart(struct placer *placer, const struct group_view *group, struct placer_effects *fx)
{
    if (!has_service(group)) {
        return;
    }
    if (!placer->placement.is_departing) {
        placer->placement.is_departing = true;
        placer->depart_ns = group->now_ns + successor_wait_ns(group);
    }
    if (group->now_ns < placer->depart_ns) {
        // Without a runner, hooks control the service, so any candidate can take it over.
        placer->may_ask_any = placer->placement.self->runners == 0;
        seek_successor(placer, group, fx);
    }
}

bool placer_awaits_successor(const struct placer *placer, const struct group_view *group)
{
    bool expects_runner =
        placer->placement.self->runners > 0 && group->now_ns < placer->changed_ns + ANNOUNCE_NS;
    return has_service(group) && group->now_ns < placer->depart_ns &&
           (group->now_ns < placer->move_ns || expects_runner);
}

// --- Steps ---------------------------------------------------------------------------------------

// Under voting, a member that only the witness connects can take over, without a hand-over.
static void review_serving(struct placer *placer, const struct group_view *group,
                           struct placer_effects *fx)
{
    bool gives_way = group->start_wait_ns > 0 && !group->is_pinned &&
                     placement_should_give_way(&placer->placement);
    fx->changes_serving = gives_way != placer->gives_way;
    fx->is_serving = !gives_way;
    placer->gives_way = gives_way;
}

static void review(struct placer *placer, struct runner_table *table,
                   const struct group_view *group, uint32_t members, struct placer_effects *fx)
{
    int64_t next_ns = runner_table_expire(table, group, fx->unresponsive);
    examine_self(placer, table, group);
    announce(placer, table, group, members, fx);
    int64_t query_ns = query(placer, group, fx);
    placer->may_ask_any = false;
    seek_successor(placer, group, fx);
    review_serving(placer, group, fx);
    int64_t preempt_ns = review_preemption(placer, group, fx);
    next_ns = MIN(next_ns, MIN(query_ns, preempt_ns));
    if (placement_is_unsettled(&placer->placement, group->now_ns)) {
        next_ns = MIN(next_ns, group->now_ns + POLL_NS);
    } else if (group->now_ns < placer->pending_ns && !placer->placement.is_departing) {
        // The missing runner has returned, and its command must not be stopped for nothing.
        fx->cancels = true;
        placer->move_ns = placer->pending_ns = 0;
    }
    if (!group->is_enabled && placer->placement.self->runners > 0) {
        // No event need follow when this node is enabled, but the leader must learn of its runners.
        next_ns = MIN(next_ns, group->now_ns + group->gap_ns / 2);
    }
    placer->review_ns = MIN(next_ns, placer->announce_ns);
}

static void follow_role(struct placer *placer, struct runner_table *table,
                        const struct group_view *group, int64_t until_ns)
{
    if (group->is_steady && !placer->placement.is_leader) {
        bool is_ready = group->condition.unready[0] == '\0';
        placer->is_elected = true;
        placer->placement.passing_ns = is_ready ? 0 : group->now_ns + group->gap_ns;
    }
    if (group->is_steady) {
        placer->until_ns = until_ns;
    } else {
        placer->move_ns = placer->pending_ns = 0;
    }
    runner_table_follow_role(table, group, placer->until_ns);
    placement_set_leader(&placer->placement, group->is_steady, group->now_ns);
}

// A stopping broker reports all members as gone, but those of a strict group can still lead. A
// disabled member may fall silent on purpose.
static void follow_leave(struct placer *placer, const struct group_view *group, const char *node)
{
    struct host_record *member = placement_find(&placer->placement, node);
    if (member != NULL && (group->election_ns != 0 || member->condition.is_disabled)) {
        member->condition = (struct condition){.is_disabled = member->condition.is_disabled};
        member->is_off_transport = true;
    } else {
        placement_forget(&placer->placement, node);
    }
    if (placer->placement.is_departing) {
        placer->move_ns = 0;
    } else {
        placer->changed_ns = group->now_ns; // the member may be restarting
    }
}

// Tracks the leader, and repeats this node's announcement when others may have missed it. A new
// leader must learn which nodes can run the service, and the other members must learn if the leader
// cannot.
static void follow_event(struct placer *placer, struct runner_table *table,
                         const struct group_view *group, const struct placer_input *event)
{
    bool is_steady = event->type == PLACER_STEADY;
    bool is_new_leader =
        (is_steady || event->type == PLACER_OTHER_LEADER) && event->epoch != placer->epoch;
    bool has_standbys = placement_most_runners(&placer->placement, group->now_ns) > 0;
    if (is_steady || event->type == PLACER_UNSTEADY) {
        follow_role(placer, table, group, event->until_ns);
    } else if (event->type == PLACER_LEAVE) {
        follow_leave(placer, group, event->node);
    } else if (event->type == PLACER_LINK_UP) {
        // The outage has ended any hand-over, and explains why members have not confirmed one.
        placer->linked_ns = group->now_ns;
        placer->move_ns = 0;
        FOR_MEMBERS (member, &placer->placement) {
            member->retry_ns = 0;
        }
    } else if (event->type == PLACER_JOIN) {
        const struct host_record *member = placement_find(&placer->placement, event->node);
        if (member != NULL && member->is_off_transport) { // its agent may be a new one
            placement_forget(&placer->placement, event->node);
        }
        placer->changed_ns = group->now_ns;
        if (group->is_steady && placer->announced > 0) {
            ask_member(placer, event->node);
        }
    }
    if (is_new_leader) {
        placer->epoch = event->epoch;
    }
    bool has_audience = is_new_leader || event->type == PLACER_LINK_UP;
    if ((has_audience && has_news(placer)) || (is_new_leader && is_steady && has_standbys)) {
        announce_now(placer);
    }
    if (has_standbys || runner_table_next(table, group->name, -1) >= 0 || placer->is_suspended ||
        placer->cause != 0 || group->preempt_delay_ns > 0 || group->start_wait_ns > 0) {
        placer->review_ns = 0;
    }
}

void placer_step(struct placer *placer, struct runner_table *table, const struct group_view *group,
                 const struct placer_input *input, struct placer_effects *effects)
{
    *effects = (struct placer_effects){0};
    // Ignore a member that has this node's name, which would overwrite this node's record.
    bool fills_record = input->type == PLACER_ANNOUNCEMENT || input->type == PLACER_RESPONSE;
    if (fills_record && strcmp(input->node, placer->placement.self->name) == 0) {
        return;
    }
    switch (input->type) {
    case PLACER_REVIEW:
        review(placer, table, group, input->members, effects);
        return;
    case PLACER_DEPART:
        depart(placer, group, effects);
        return;
    case PLACER_ACCEPTED:
        await_hand_over(placer, group, input->node);
        return;
    case PLACER_REFUSED:
        seek_successor(placer, group, effects);
        return;
    case PLACER_ANNOUNCEMENT:
        receive_announcement(placer, group, input);
        break;
    case PLACER_QUERY:
        effects->responds = must_respond(placer, group, input->failures);
        return;
    case PLACER_RESPONSE:
        if (group->is_steady && input->failures < group->optional_failures) {
            placement_add(&placer->placement, input->node, group->now_ns)->fewer_failures =
                group->optional_failures - input->failures;
        }
        break;
    case PLACER_ASK:
        ask_member(placer, input->node);
        break;
    case PLACER_RELOAD:
        placement_forgive(&placer->placement);
        break;
    case PLACER_RUNNERS_CHANGED:
        break;
    case PLACER_COMMAND_FINISHED:
    case PLACER_COMMAND_FAILED:
        // A drill that fails counts as a failed start, whatever has ended it.
        placement_command_ended(&placer->placement, input->type == PLACER_COMMAND_FAILED,
                                input->is_external && !group->is_drilling, group->now_ns);
        count_runners(placer, table, group);
        announce_now(placer);
        break;
    case PLACER_STEADY:
    case PLACER_UNSTEADY:
    case PLACER_OTHER_LEADER:
    case PLACER_JOIN:
    case PLACER_LEAVE:
    case PLACER_LINK_UP:
    case PLACER_OTHER_EVENT:
        follow_event(placer, table, group, input);
        return;
    }
    placer->review_ns = 0;
}
