// SPDX-License-Identifier: MIT
// For programs that keep their own list of who is online: confirmed joins and leaves, and when
// a silent member counts as gone.
#ifndef ASYNCACTOR_PRESENCE_H
#define ASYNCACTOR_PRESENCE_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// Gives ACTOR_EVENT_JOIN and ACTOR_EVENT_LEAVE the rules of the agents' event topic: an outage of
// the broker or of this node causes no leave of a member that is still running. Roles, indexes,
// actor_members() and all other events stay prompt, so a leave may follow the change of leader that
// it has caused. Needs no agent. With false, these two events are prompt too. Default: true.
int actor_config_set_confirmed(struct actor_config *config, bool confirmed);

// Delays each leave by 0 to 604800 s, or by a leaving agent's own `leave-after` if that is longer;
// a return within that time is no event. A delay implies actor_config_set_confirmed(). Default: 0.
int actor_config_set_leave_after(struct actor_config *config, int64_t leave_after_ns);

// Sets the silence after which a member is asked whether it is alive; it leaves only if it does not
// respond. The time is 1 ns to 604800 s, and counts as at least 2 gap. With INT64_MAX, a member is
// asked only when it misses its turn. Default: 0, which selects a time for the transport, the
// profile and the size of the group (doc/beacons.md).
int actor_config_set_ask_after(struct actor_config *config, int64_t ask_after_ns);

// Marks the program as failed, before it stops its work and leaves the group. Its roles pass at
// once, as at any stop, but the other nodes report its leave as "lost", like that of a crash.
void actor_set_failed(struct actor *actor);

#ifdef __cplusplus
}
#endif

#endif
