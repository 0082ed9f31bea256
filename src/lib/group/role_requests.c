// SPDX-License-Identifier: MIT
#include "role_requests.h"

#include "asyncactor/voting.h"
#include "group.h"

void role_requests_init(struct role_requests *requests, const struct actor_config *config,
                        const struct actor_link_config *link)
{
    requests->use = requests->engine_use = ROLE_USE_ORDINARY;
    requests->preference = config->preference;
    requests->awaits_request = link->is_minimal && !config->is_never_set;
    requests->is_non_voter = actor_config_non_voter(config, link) != NULL;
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

void role_requests_review(struct actor *actor)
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

// A strict group elects its leader without the engine.
static bool wants_to_lead(const struct actor *actor)
{
    if ((actor->requests.reviewed & ACTOR_ROLE_STEADY) == 0 || actor->election_ops != NULL) {
        return false;
    }
    return obstacle_to(actor, ACTOR_ROLE_STEADY) == NULL;
}

bool role_requests_take_input(struct actor *actor, int64_t now_ns, struct input *input)
{
    struct role_requests *requests = &actor->requests;
    enum role_use use = wants_to_lead(actor) ? ROLE_USE_REQUESTED : requests->use;
    if (use == ROLE_USE_REQUESTED && requests->awaits_request) {
        requests->awaits_request = false;
        *input = (struct input){
            .type = INPUT_PREFERENCE, .now_ns = now_ns, .preference = requests->preference};
        return true;
    }
    if (use == requests->engine_use) {
        return false;
    }
    requests->engine_use = use;
    *input = (struct input){.type = INPUT_WORK, .now_ns = now_ns, .number = use};
    return true;
}
