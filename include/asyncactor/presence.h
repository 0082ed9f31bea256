// SPDX-License-Identifier: MIT
// For programs that keep their own list of who is online: confirmed joins and leaves, which nodes
// may be members, and how long it takes to be sure.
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

// Delays each leave by 0 to 604800 s; a return within that time is no event. A delay implies
// actor_config_set_confirmed(). Default: 0.
int actor_config_set_leave_after(struct actor_config *config, int64_t leave_after_ns);

// Sets the silence after which a member is asked whether it is alive; it leaves only if it does not
// respond. The time is 1 ns to 604800 s, and counts as at least 2 gap. With INT64_MAX, a member is
// asked only when it misses its turn. Default: 0, which selects a time for the transport, the
// profile and the size of the group (doc/beacons.md).
int actor_config_set_ask_after(struct actor_config *config, int64_t ask_after_ns);

enum actor_leave_time {
    ACTOR_LEAVE_ASK_AFTER, // the time in force; never, if member heartbeats are more frequent
    ACTOR_LEAVE_CRASH,     // from the death of a process to its leave, at most
    ACTOR_LEAVE_POWER_LOSS,
    ACTOR_LEAVE_UNREPORTED // likewise, if it hangs or dies together with its bridged broker
};

// Returns that time in nanoseconds for a group of `members` with these settings, or INT64_MAX for
// never. Returns 0 for a NULL argument.
int64_t actor_config_leave_time(const struct actor_config *config,
                                const struct actor_link_config *link, enum actor_leave_time which,
                                uint32_t members);

// A steady leader leaves as soon as its lease has ended, although only its heartbeats may have been
// lost. That ACTOR_EVENT_LEAVE has `is_tentative`, and the leader is then asked. If it responds,
// its ACTOR_EVENT_JOIN has the flag too. Otherwise `on_leave` gets the leave again, without it.
// Confirmed events wait for that by themselves, and never have the flag.
void actor_config_set_final_leave(struct actor_config *config, actor_event_fn *on_leave,
                                  void *context);

// Called when a member whose leave had the reason "lost" or "expired" turns out to have left in
// order, as when gossip delays its last message. No second ACTOR_EVENT_LEAVE follows. `name` is
// valid during the call, which runs under the same rules as actor_event_fn. Default: none.
typedef void actor_late_left_fn(void *context, const char *name);
void actor_config_set_late_left(struct actor_config *config, actor_late_left_fn *on_late_left,
                                void *context);

// Marks the program as failed, before it stops its work and leaves the group. Its roles pass at
// once, as at any stop, but the other nodes report its leave as "lost", like that of a crash.
void actor_set_failed(struct actor *actor);

// Calls `tell`, with index 0, for each other node whose presence record names this group. Such a
// node may be dead, since a broker can keep a record without its will. Records are not
// authenticated, so a group with a key has none.
void actor_presences(const struct actor *actor, actor_member_fn *tell, void *context);

// Returns the nanoseconds within which an enabled node becomes a member here, once both are
// connected, in a group of `members`. A node of the Python package may take longer.
int64_t actor_discovery_time(const struct actor *actor, uint32_t members);

// Adds `"agent": true` to this node's announcement. Agents then count the node as missing even
// after an orderly stop, unlike a program that may have a new name in each run. Default: false.
void actor_link_config_set_agent(struct actor_link_config *config, bool is_agent);

#ifdef __cplusplus
}
#endif

#endif
