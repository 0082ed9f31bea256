// SPDX-License-Identifier: MIT
#include "role_requests.h"

#include "asyncactor/voting.h"
#include "base/util/lease_times.h"
#include "group.h"

#include <stdio.h>

void role_requests_init(struct role_requests *requests, const struct actor_config *config,
                        const struct actor_link_config *link)
{
    requests->use = requests->engine_use = ROLE_USE_ORDINARY;
    // A program that only watches must not take the role from a job. An agent decides for itself.
    if (!link->is_agent && config->preference.prefer == 0 && !config->preference.preempt) {
        requests->use = ROLE_USE_IDLE;
    }
    requests->preference = config->preference;
    requests->leads_on_request = link->is_minimal && !config->is_never_set;
    requests->awaits_request = requests->leads_on_request;
    requests->is_non_voter = actor_config_non_voter(config, link) != NULL;
    requests->has_broker = link_config_kind(link).has_broker;
    // A lease in seconds shows that the program means to lead; a profile selects only a limit.
    if (config->lease_ns > 0 && !link->is_agent) {
        requests->started_ns = clock_boottime_ns();
    }
}

// Returns why this node can never get the role, and the remedy; or NULL.
static const char *obstacle_to(const struct actor *actor, enum actor_roles role)
{
    const struct actor_link_config *link = &actor->link->config;
    if (role == ACTOR_ROLE_TURN) {
        return link->is_quiet ? "a quiet station takes no turns; omit `quiet`" : NULL;
    }
    if (actor->station != NULL) {
        return "a station is no member; join without `station` and `quiet`";
    }
    if (actor->views[0] == '\0') {
        return "the transport has refused the group's second channel; see the earlier warning";
    }
    if (role == ACTOR_ROLE_INDEX) {
        return link->is_minimal ? "a group of minimal nodes has no indexes; omit `minimal`" : NULL;
    }
    if (actor->requests.preference.never) {
        return "this node has the setting `never`; remove it";
    }
    if (actor->requests.is_non_voter) {
        return "only a voter can lead; add this node's name to the voters on every host";
    }
    return NULL;
}

void role_requests_add(struct actor *actor, unsigned roles, int64_t for_ns)
{
    struct role_requests *requests = &actor->requests;
    if ((roles & ACTOR_ROLE_STEADY) != 0 &&
        for_ns > atomic_load_explicit(&requests->longest_ns, memory_order_relaxed)) {
        atomic_store_explicit(&requests->longest_ns, for_ns, memory_order_relaxed);
    }

    unsigned fresh = roles & ~atomic_load_explicit(&requests->asked, memory_order_relaxed);
    if (fresh == 0) {
        return;
    }
    atomic_fetch_or(&requests->asked, roles);

    // The job waits while the link is down, so a metered link must not slow its attempts down.
    if ((fresh & ACTOR_ROLE_STEADY) != 0 && obstacle_to(actor, ACTOR_ROLE_STEADY) == NULL) {
        atomic_store(&actor->link->becomes_urgent, true);
        uv_async_send(&actor->link->wakeup);
    }
}

void role_requests_withdraw(struct role_requests *requests)
{
    atomic_fetch_and(&requests->asked, ~(unsigned)ACTOR_ROLE_STEADY);
    requests->reviewed &= ~(unsigned)ACTOR_ROLE_STEADY;
}

static void warn_of_obstacles(struct actor *actor)
{
    static const char *const names[ROLE_COUNT] = {"the turn", "the steady role", "an index"};
    struct role_requests *requests = &actor->requests;
    unsigned fresh =
        atomic_load_explicit(&requests->asked, memory_order_relaxed) & ~requests->reviewed;
    requests->reviewed |= fresh;
    if (fresh == 0 || actor->election_ops != NULL) {
        return;
    }
    for (unsigned i = 0; i < ROLE_COUNT; i++) {
        const char *obstacle = (fresh & 1U << i) != 0 ? obstacle_to(actor, 1U << i) : NULL;
        if (obstacle != NULL) {
            link_log(actor->link, ACTOR_LOG_WARNING, "%s: the program asks for %s, but %s",
                     actor->group, names[i], obstacle);
        }
    }
}

// No `until` lies further ahead than the lease less its margin (rule L3), or than the keepalive
// (rule J3), which does not apply under voting.
static void warn_of_long_action(struct actor *actor)
{
    struct role_requests *requests = &actor->requests;
    int64_t for_ns = atomic_load_explicit(&requests->longest_ns, memory_order_relaxed);
    if (for_ns == 0 || requests->has_refused_time) {
        return;
    }
    int64_t lease_ns = engine_lease_ns(actor->engine);
    int64_t keepalive_ns = actor->voting == NULL ? link_keepalive_ns(actor->link) : 0;
    bool exceeds_lease = for_ns >= lease_less_margin_ns(lease_ns);
    bool exceeds_keepalive = keepalive_ns > 0 && for_ns >= keepalive_ns;
    if (!exceeds_lease && !exceeds_keepalive) {
        return;
    }

    char lease[48] = "", keepalive[160] = "";
    if (exceeds_lease) {
        snprintf(lease, sizeof lease, "the lease of %g s", (double)lease_ns / NS_PER_S);
    }
    if (exceeds_keepalive) {
        snprintf(keepalive, sizeof keepalive,
                 "%sthe keepalive of %g s (setting `keepalive`; in C, call "
                 "actor_link_config_set_keepalive(), with actor_join() from `configure`)",
                 exceeds_lease ? " and " : "", (double)keepalive_ns / NS_PER_S);
    }
    requests->has_refused_time = true;
    link_log(actor->link, ACTOR_LOG_WARNING,
             "%s: actor_may_act() can never be true for an action of %g s, which must fit into "
             "%s%s; check between shorter steps, or raise %s to over twice that time",
             actor->group, (double)for_ns / NS_PER_S, lease, keepalive,
             exceeds_lease && exceeds_keepalive ? "both" : "that setting");
}

// An idle agent gives way only to a program that has asked (rule L2).
static void warn_of_missing_request(struct actor *actor, int64_t now_ns)
{
    enum { CYCLES = 2 };
    struct role_requests *requests = &actor->requests;
    if (requests->started_ns == 0 || requests->reviewed != 0 || actor->shards != NULL) {
        return;
    }
    if (now_ns - requests->started_ns < CYCLES * engine_params(actor->engine)->cycle_ns) {
        return;
    }
    if (peers_kind(&actor->link->peers, actor->steady_leader) != PEER_AGENT ||
        obstacle_to(actor, ACTOR_ROLE_STEADY) != NULL) {
        return;
    }

    requests->started_ns = 0;
    link_log(actor->link, ACTOR_LOG_WARNING,
             "%s: the agent %s leads, and this program has not asked for the role; to get it, call "
             "actor_may_act() with ACTOR_ROLE_STEADY at the program's start (in Python, "
             "may_act(Role.STEADY)); a program that only watches sets `never`",
             actor->group, actor->steady_leader);
}

void role_requests_review(struct actor *actor, int64_t now_ns)
{
    warn_of_obstacles(actor);
    // Once a leader is known, this node has the group's parameters, which limit the lease.
    if (actor->election_ops == NULL && actor->steady_leader[0] != '\0') {
        warn_of_long_action(actor);
        warn_of_missing_request(actor, now_ns);
    }
}

// A strict group elects its leader without the engine.
static bool wants_to_lead(const struct actor *actor)
{
    if ((actor->requests.reviewed & ACTOR_ROLE_STEADY) == 0 || actor->election_ops != NULL) {
        return false;
    }
    return obstacle_to(actor, ACTOR_ROLE_STEADY) == NULL;
}

// A leader that is cut off from its broker stops when its lease or its keepalive ends (rule J3).
static int64_t stated_lease_ns(const struct actor *actor)
{
    if (actor->requests.engine_use != ROLE_USE_REQUESTED || actor->voting != NULL) {
        return 0;
    }
    if (!actor->requests.has_broker) {
        return 0;
    }
    int64_t lease_ns = engine_lease_ns(actor->engine);
    int64_t keepalive_ns = link_keepalive_ns(actor->link);
    return keepalive_ns > 0 && keepalive_ns < lease_ns ? keepalive_ns : lease_ns;
}

void role_requests_state_lease(struct actor *actor)
{
    uint32_t lease_ms = (uint32_t)((stated_lease_ns(actor) + NS_PER_MS - 1) / NS_PER_MS);
    if (lease_ms != actor->handle.stated_lease_ms) {
        actor->handle.stated_lease_ms = lease_ms;
        announce_soon(actor->link);
    }
}

static enum role_use use_of(const struct actor *actor)
{
    const struct role_requests *requests = &actor->requests;
    if (wants_to_lead(actor)) {
        return ROLE_USE_REQUESTED;
    }
    // A node that is no candidate has nothing to give up, and saves the packet that would say so.
    bool is_candidate = !requests->awaits_request && actor->election_ops == NULL &&
                        obstacle_to(actor, ACTOR_ROLE_STEADY) == NULL;
    if (requests->use == ROLE_USE_IDLE && !is_candidate) {
        return ROLE_USE_ORDINARY;
    }
    return requests->use;
}

bool role_requests_take_input(struct actor *actor, int64_t now_ns, struct input *input)
{
    struct role_requests *requests = &actor->requests;
    bool awaits_request = requests->leads_on_request && !wants_to_lead(actor);
    if (awaits_request != requests->awaits_request) {
        requests->awaits_request = awaits_request;
        *input = (struct input){
            .type = INPUT_PREFERENCE, .now_ns = now_ns, .preference = requests->preference};
        input->preference.never |= awaits_request;
        return true;
    }

    enum role_use use = use_of(actor);
    if (use == requests->engine_use) {
        return false;
    }
    requests->engine_use = use;
    *input = (struct input){.type = INPUT_WORK, .now_ns = now_ns, .number = use};
    return true;
}
