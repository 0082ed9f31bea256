// SPDX-License-Identifier: MIT
// Stands for src/strict. Announcements arrive at once, and no member is reported to join or leave,
// as on a transport without presence notifications.
#include "cluster_election.h"

#include "cluster_state.h"
#include "sim/world/xalloc.h"
#include "strict/raft/leadership.h"

#include <sys/param.h>

struct voter {
    struct leadership role;
    bool retains_lease, is_disabled, is_unhealthy, is_cut, is_link_down;
    bool must_poll;
    struct raft_effect *news; // handled after the step, as in strict/replica/replica.c
    size_t news_count, news_capacity;
};

struct cluster_election {
    struct job_election base;
    struct cluster *cluster;
    FILE *trace;
    int64_t call_ns, next_call_ns;
    uint64_t calls;
    struct voter voters[];
};

static struct cluster_election *state_of(struct job_election *base)
{
    return (struct cluster_election *)base;
}

static bool is_awake(const struct cluster_election *self, uint32_t node)
{
    return cluster_raft(self->cluster, node) != NULL && !cluster_is_frozen(self->cluster, node);
}

static bool is_reachable(const struct cluster_election *self, uint32_t node)
{
    return !self->voters[node].is_cut && !self->voters[node].is_link_down;
}

static void trace(const struct cluster_election *self, uint32_t node, const char *text, int peer)
{
    if (self->trace != NULL) {
        fprintf(self->trace, "%.6f %s %s%s\n", (double)cluster_now_ns(self->cluster) / 1e9,
                job_host_name((int)node), text, job_host_name(peer));
    }
}

// --- From Raft to the agents ---------------------------------------------------------------------

static void post(struct cluster_election *self, uint32_t node, struct agent_event event,
                 int64_t until_ns)
{
    event.input.epoch = raft_term(cluster_raft(self->cluster, node));
    event.input.until_ns = until_ns != 0 ? cluster_true_ns(self->cluster, node, until_ns) : 0;
    fleet_post(self->base.fleet, (int)node, event);
}

// Returns false if a hand-over is refused.
static bool step_role(struct cluster_election *self, uint32_t node, struct leadership_input input)
{
    struct voter *voter = &self->voters[node];
    const struct member *member = &self->cluster->members[node];
    struct leadership_effects fx;
    input.now_ns = local_ns(self->cluster, member);
    input.retains_lease = voter->retains_lease;
    leadership_step(&voter->role, member->raft, &input, &fx);
    if (fx.changes_retention) {
        cluster_retain(self->cluster, node, fx.is_retained);
        return step_role(self, node, input);
    }
    if (fx.held_ns != 0) {
        post(self, node, (struct agent_event){.input.type = PLACER_STEADY}, fx.held_ns);
    }
    if (fx.begins || fx.ends) {
        trace(self, node, fx.begins ? "steady" : "unsteady", -1);
    }
    if (fx.ends) {
        post(self, node, (struct agent_event){.input.type = PLACER_UNSTEADY}, 0);
    }
    if (fx.reports_stopping) {
        post(self, node, (struct agent_event){.type = AGENT_STOPPING}, fx.stopping_ns);
    }
    if (!fx.transfers) {
        return !fx.is_refused;
    }
    bool is_accepted = cluster_transfer(self->cluster, node, fx.successor) == RAFT_ACCEPTED;
    // The replica polls again only for new input, which the transfer's own step is not.
    voter->must_poll = voter->news_count > 0;
    step_role(self, node, (struct leadership_input){.type = LEADERSHIP_TRANSFERRED});
    return is_accepted;
}

static void follow_effect(struct cluster_election *self, uint32_t node, struct raft_effect effect)
{
    if (effect.type == RAFT_LEASE_ACQUIRED || effect.type == RAFT_LEASE_RENEWED) {
        step_role(self, node,
                  (struct leadership_input){LEADERSHIP_LEASE, .until_ns = effect.until_ns});
    } else if (effect.type == RAFT_LEASE_ENDED) {
        step_role(self, node, (struct leadership_input){.type = LEADERSHIP_END});
    } else if (effect.type == RAFT_LEADER && effect.id != 0 && effect.id != node + 1) {
        post(self, node,
             (struct agent_event){.input.type = PLACER_OTHER_LEADER, .peer = (int)effect.id - 1},
             0);
    }
}

static void poll_voters(struct cluster_election *self)
{
    for (uint32_t node = 0; node < cluster_size(self->cluster); node++) {
        struct voter *voter = &self->voters[node];
        while (voter->must_poll && is_awake(self, node)) {
            voter->must_poll = false;
            for (size_t i = 0; i < voter->news_count; i++) {
                follow_effect(self, node, voter->news[i]);
            }
            voter->news_count = 0;
            step_role(self, node, (struct leadership_input){.type = LEADERSHIP_POLL});
        }
    }
}

static void watch(void *context, const struct cluster *cluster, const struct cluster_event *what)
{
    struct cluster_election *self = context;
    struct voter *voter = &self->voters[what->node];
    (void)cluster;
    if (what->type == CLUSTER_EVENT_STEP) {
        voter->must_poll = true;
    } else if (what->type == CLUSTER_EVENT_EFFECT) {
        if (voter->news_count == voter->news_capacity) {
            voter->news_capacity = voter->news_capacity * 2 + 8;
            voter->news = xreallocarray(voter->news, voter->news_capacity, sizeof *voter->news);
        }
        voter->news[voter->news_count++] = *what->effect;
    } else if (what->type == CLUSTER_EVENT_ELECTED) {
        trace(self, what->node, "is elected", -1);
    } else if (what->type == CLUSTER_EVENT_SEND && what->message->type == RAFT_TIMEOUT_NOW) {
        trace(self, what->node, "transfers to ", (int)what->message->to - 1);
    }
}

// --- From the agents to Raft ---------------------------------------------------------------------

static void update_links(struct cluster_election *self, uint32_t node)
{
    for (uint32_t peer = 0; peer < cluster_size(self->cluster); peer++) {
        bool is_cut = !is_reachable(self, node) || !is_reachable(self, peer);
        cluster_cut(self->cluster, node, peer, is_cut);
        cluster_cut(self->cluster, peer, node, is_cut);
    }
}

static void ask(struct cluster_election *self, uint32_t node, enum leadership_input_type type)
{
    step_role(self, node, (struct leadership_input){.type = type});
    self->voters[node].must_poll = true;
}

// A strict member has no health of its own: the agent disables it.
static void update_enabled(struct cluster_election *self, uint32_t node)
{
    const struct voter *voter = &self->voters[node];
    ask(self, node,
        voter->is_disabled || voter->is_unhealthy ? LEADERSHIP_DISABLE : LEADERSHIP_ENABLE);
}

static void start(struct cluster_election *self, uint32_t node, bool is_disabled)
{
    struct voter *voter = &self->voters[node];
    voter->role = (struct leadership){.election_ns = self->cluster->config.election_ns};
    voter->retains_lease = voter->is_unhealthy = voter->is_link_down = false;
    voter->is_disabled = is_disabled;
    voter->news_count = 0;
    update_links(self, node);
    cluster_start(self->cluster, node);
    update_enabled(self, node);
}

// The connections of a process close when it exits, which its peers notice.
static void end(struct cluster_election *self, uint32_t node, enum election_request how)
{
    if (cluster_raft(self->cluster, node) == NULL) {
        return;
    }
    if (how == ELECTION_STOP) {
        cluster_stop(self->cluster, node);
    }
    cluster_kill(self->cluster, node);
    for (uint32_t peer = 0; how != ELECTION_POWER_OFF && peer < cluster_size(self->cluster);
         peer++) {
        if (is_reachable(self, node) && is_reachable(self, peer)) {
            cluster_hint_gone(self->cluster, peer, node + 1);
        }
    }
}

static void execute(struct cluster_election *self, uint32_t node, enum election_request what)
{
    struct voter *voter = &self->voters[node];
    switch (what) {
    case ELECTION_START:
    case ELECTION_START_DISABLED:
        start(self, node, what == ELECTION_START_DISABLED);
        return;
    case ELECTION_STOP:
    case ELECTION_KILL:
    case ELECTION_POWER_OFF:
        end(self, node, what);
        return;
    case ELECTION_FREEZE:
        cluster_freeze(self->cluster, node);
        return;
    case ELECTION_THAW:
        cluster_thaw(self->cluster, node);
        return;
    case ELECTION_CUT:
    case ELECTION_UNCUT:
        voter->is_cut = what == ELECTION_CUT;
        update_links(self, node);
        return;
    case ELECTION_LINK_DOWN:
    case ELECTION_LINK_UP:
        voter->is_link_down = what == ELECTION_LINK_DOWN;
        update_links(self, node);
        post(self, node,
             (struct agent_event){voter->is_link_down ? AGENT_LINK_DOWN : AGENT_GROUP_EVENT,
                                  .input.type = PLACER_LINK_UP},
             0);
        return;
    case ELECTION_ENABLE:
    case ELECTION_DISABLE:
        voter->is_disabled = what == ELECTION_DISABLE;
        update_enabled(self, node);
        return;
    case ELECTION_HEALTHY:
    case ELECTION_UNHEALTHY:
        voter->is_unhealthy = what == ELECTION_UNHEALTHY;
        update_enabled(self, node);
        return;
    case ELECTION_RETAIN:
        voter->retains_lease = true;
        return;
    case ELECTION_RELEASE:
        ask(self, node, LEADERSHIP_RELEASE);
        return;
    case ELECTION_SUSPEND_PREEMPT:
    case ELECTION_RESUME_PREEMPT:
    case ELECTION_CANCEL_HAND_OVER:
    case ELECTION_SERVING:
    case ELECTION_NOT_SERVING:
        return; // a strict group has neither preemption nor cancellation
    }
}

static void request(struct job_election *base, int host, enum election_request what)
{
    execute(state_of(base), (uint32_t)host, what);
    poll_voters(state_of(base));
}

static bool hand_over(struct job_election *base, int host, int successor)
{
    struct cluster_election *self = state_of(base);
    uint32_t node = (uint32_t)host;
    const struct leadership_input input = {LEADERSHIP_HAND_OVER, .id = (uint64_t)successor + 1};
    bool is_accepted =
        leadership_until_ns(&self->voters[node].role, cluster_raft(self->cluster, node)) != 0 &&
        step_role(self, node, input);
    self->voters[node].must_poll = true;
    poll_voters(self);
    return is_accepted;
}

static void tell(struct job_election *base, int host, const struct placer_input *message)
{
    const struct cluster_election *self = state_of(base);
    const struct agent_event event = {.input = *message, .peer = host};
    for (uint32_t peer = 0; peer < cluster_size(self->cluster); peer++) {
        if ((int)peer != host && is_reachable(self, (uint32_t)host) && is_reachable(self, peer)) {
            fleet_post(base->fleet, (int)peer, event);
        }
    }
}

static int64_t next_ns(const struct job_election *base)
{
    const struct cluster_election *self = (const struct cluster_election *)base;
    const struct event_heap *queue = &self->cluster->queue;
    return MIN(queue->count > 0 ? queue->entries[0].at_ns : RAFT_NEVER, self->next_call_ns);
}

static void run(struct job_election *base, int64_t until_ns)
{
    struct cluster_election *self = state_of(base);
    cluster_run(self->cluster, until_ns);
    if (until_ns >= self->next_call_ns) {
        int leader = cluster_leader(self->cluster);
        self->next_call_ns = until_ns + self->call_ns;
        if (leader >= 0) {
            cluster_call(self->cluster, (uint32_t)leader, ++self->calls);
        }
    }
    poll_voters(self);
}

static void free_election(struct job_election *base)
{
    struct cluster_election *self = state_of(base);
    for (uint32_t node = 0; node < cluster_size(self->cluster); node++) {
        xfree(self->voters[node].news);
    }
    cluster_free(self->cluster);
    xfree(self);
}

struct job_election *cluster_election_new(const struct cluster_config *config, int64_t call_ns,
                                          FILE *trace)
{
    struct cluster_election *self = xcalloc(1, sizeof *self + config->nodes * sizeof(struct voter));
    self->base = (struct job_election){.request = request,
                                       .hand_over = hand_over,
                                       .tell = tell,
                                       .next_ns = next_ns,
                                       .run = run,
                                       .free = free_election,
                                       .is_strict = true};
    self->cluster = cluster_new(config, watch, self);
    self->trace = trace;
    self->call_ns = call_ns;
    self->next_call_ns = call_ns > 0 ? 0 : RAFT_NEVER;
    return &self->base;
}
