// SPDX-License-Identifier: MIT
// The other agents on a link, as its transport tells of them (H1), and what this one announces.
#ifndef LIB_PEERS_H
#define LIB_PEERS_H

#include "addresses.h"
#include "asyncactor/transport.h"
#include "core/name.h"
#include "link_config.h"

#include <stdbool.h>

struct json_t;

// News that another node is there, or gone, for the actors that it concerns.
struct peers_hint {
    const char *name;
    uint64_t incarnation; // 0: not known
    bool here;
    const char *group;          // of this one alone; NULL: see the next
    const struct json_t *about; // of the groups that this says; NULL: of all
};

// Consequences of what the other agents tell. Called from the loop, and from the functions below
// that say so.
struct peers_ops {
    // Announces this node through the transport. Returns 0 or a negative errno.
    int (*announce)(void *context, const char *about);
    // An address of this host has changed: this node is to be announced again.
    void (*addresses_changed)(void *context);
    // A hint for the engines.
    void (*hint)(void *context, const struct peers_hint *hint);
    // All that are there have been told of by now: peers_forget_untold() is due.
    void (*all_told)(void *context);
    // The address of the link's other end, as numbers; "": not known.
    const char *(*other_end)(void *context);
    // A node has announced something else than before; hints of that come later.
    void (*changed)(void *context, const char *node);
};

struct peers {
    const struct peers_ops *ops;
    void *context;
    const struct actor_link_config *config;
    bool ghosts, lingers; // of the transport; set before it is opened
    bool has_unheard;     // some of these were told of, and are not hinted of yet
    struct json_t *known; // by name: what each has announced, and when that was told
    uint64_t downs;
    uv_timer_t timer;
    char *announced; // the last that was
    struct addresses addresses;
};

// Starts to watch the addresses of this host. What is pointed at lives as long.
void peers_open(struct peers *peers, uv_loop_t *loop, const struct actor_link_config *config,
                const struct peers_ops *ops, void *context);
// Forgets all, calling nothing. The loop has to run once more until its handles are closed.
void peers_close(struct peers *peers);

// Announces what this agent is and takes part in, by ops->announce(), unless that is what was
// announced last; after each change. Takes over `groups`, an array of their names. Returns 0 or a
// negative errno.
int peers_announce(struct peers *peers, uint64_t incarnation, struct json_t *groups);

// Takes in what the transport tells: of one group, or of all (NULL). Gives the hints that follow.
void peers_told(struct peers *peers, const char *group, const struct actor_transport_peer *peer);

// Takes what a node has told of itself by a packet, where the transport tells nothing: it is known
// then, and no hint.
void peers_take(struct peers *peers, const char *name, const char *about);

// Forgets one that had told of itself, since nobody else tells that it has gone.
void peers_leave(struct peers *peers, struct name name);

// Takes in that a node was heard, or that others name it; what was told of it gives its hint now.
// Only needed while `has_unheard`.
void peers_heard(struct peers *peers, struct name name);

// Gives hints of all known agents that take part in a group, for an actor that is new there.
void peers_introduce(struct peers *peers, const char *group);

// Estimates how many agents of a group the transport has told of since the link was last down,
// heard or not (M5).
uint32_t peers_count(const struct peers *peers, const char *group);

// The link has come up: the transport tells of all that are there, and all_told() comes soon.
void peers_link_up(struct peers *peers);
// The link has gone down: whoever is known has to be told of again after the next up.
void peers_link_down(struct peers *peers);

// Takes those for gone that were not told of since the link came up, or are in doubt, and gives
// hints of that.
void peers_forget_untold(struct peers *peers);

// Whether a hint is for the actor of that group.
bool peers_hint_concerns(const struct peers_hint *hint, const char *group);

// Reads what a node has announced: a new reference to a JSON object; NULL: nothing is known of it.
struct json_t *peers_read(const struct peers *peers, const char *node);

// Writes what a node has announced, a JSON object. Returns its length, or ACTOR_EINVAL: nothing is
// known of it, or there is no room.
int peers_about(const struct peers *peers, const char *node, char *json, size_t size);

#endif
