// SPDX-License-Identifier: MIT
// Voting: a steady leader that needs a majority, so that there are never two, even in a network
// partition (rules U1 to U9). The turn and the index are not affected.
#ifndef ASYNCACTOR_VOTING_H
#define ASYNCACTOR_VOTING_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// A voter neither votes nor leads for this long after it has joined the group.
#define ACTOR_VOTING_WAIT_NS INT64_C(5000000000)

// Adds a node to the voters, of which there may be 7, and so turns voting on. All members need the
// same voters, and only voters lead. The lease is then at most 5 s, and the gap must not exceed
// 2.5 s. A failed call makes actor_new() fail even if a later call succeeds.
int actor_config_add_voter(struct actor_config *config, const char *name);

// Sets the MQTT broker that decides between two halves of an even number of voters. All voters need
// the same one. The URL has the form of actor_link_config_add_url(). If it names the link's broker
// and has neither login nor options, it gets those of the link. Default, and NULL: the link's
// broker, if it has exactly one and that is not on loopback.
int actor_config_set_witness(struct actor_config *config, const char *url);

enum actor_redundancy {
    ACTOR_REDUNDANCY_OFF,     // the group does not vote
    ACTOR_REDUNDANCY_FULL,    // the steady role would survive any single fault
    ACTOR_REDUNDANCY_REDUCED, // one more fault may leave the group without a leader
    ACTOR_REDUNDANCY_UNSAFE   // two leaders are possible
};

// Returns "off", "full", "reduced" or "unsafe", as a static string.
const char *actor_redundancy_name(enum actor_redundancy redundancy);

// A reason why the redundancy is not full. Only the library allocates this struct.
struct actor_weakness {
    enum actor_redundancy redundancy;
    const char *code; // a stable identifier; doc/failover/failures.md lists them
    const char *text; // the cause and its consequence
    const char *remedy;
};

// The weakness and its strings are valid during the call.
typedef void actor_weakness_fn(void *context, const struct actor_weakness *weakness);

// Returns the redundancy as this node sees it now, and reports each weakness to `callback`, which
// may be NULL.
enum actor_redundancy actor_redundancy(const struct actor *actor, actor_weakness_fn *callback,
                                       void *context);

// The same for a configuration: reports the weaknesses that no running group could make up for.
enum actor_redundancy actor_config_redundancy(const struct actor_config *config,
                                              const struct actor_link_config *link,
                                              actor_weakness_fn *callback, void *context);

// Lets this voter lead on its own vote, until a majority votes for it, it receives another leader's
// heartbeat, or it leaves the group. The caller guarantees that no other voter can lead meanwhile.
// Returns ACTOR_EUNSUPPORTED if this node is not a voter.
int actor_override_quorum(struct actor *actor);

#ifdef __cplusplus
}
#endif
#endif
