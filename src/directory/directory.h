// SPDX-License-Identifier: MIT
// The directory of a group: its present and former nodes with their addresses. A "legacy node" runs
// an older program, the P2P consumer scheduler, instead of actord. Does no I/O, and takes times as
// arguments.
#ifndef DIRECTORY_DIRECTORY_H
#define DIRECTORY_DIRECTORY_H

#include "asyncactor/actor.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_t;

// The maximum number of other nodes in the list, and how many of them may be nodes without actord.
enum { DIRECTORY_MAX = 4096, DIRECTORY_LEGACY_MAX = 1024 };

struct directory_node {
    char name[65];
    char uuid[65];
    char ip[46];    // "": not known
    bool available; // the node is believed to be present
    bool is_member; // the node runs actord; false: it runs the older scheduler program
    // The node was available when a previous run saved this entry, or when the link went down, but
    // has not been seen since.
    bool is_unconfirmed;
    int64_t since_ms;
    int64_t contact_ms; // last contact with a node without actord, on a monotonic clock
    // When the node's connection was reported as lost, on a monotonic clock; 0: it has not been
    // since it last joined. `earlier_since_ms` is the value that `since_ms` had until then.
    int64_t lost_ms, earlier_since_ms;
    char *json; // the entry as JSON, for the API and the exports
};

struct directory {
    struct directory_node self;    // `json` is NULL before this node has announced anything
    struct directory_node **nodes; // sorted by name
    size_t count, capacity;
    bool link_is_up;
    // Lists that other programs have written to Redis; NULL: none.
    struct json_t *receivers;    // the keys are URLs that receive this node's address
    struct json_t *legacy_nodes; // maps the UUID of each node without actord to "IP[:PORT]"
};

// NULL: out of memory.
struct directory *directory_new(void);
void directory_free(struct directory *directory);

// Each of the following updates returns whether the content visible to readers has changed.

// Updates this node's own entry from `about`, the JSON object with its addresses and tags.
bool directory_set_self(struct directory *directory, const char *name, const char *about,
                        int64_t now_ms);
bool directory_set_link(struct directory *directory, bool is_up);

// Records a `peer` event. An event without addresses and tags keeps the stored values.
bool directory_update_peer(struct directory *directory, const struct actor_event *peer);

// Notes that a member's connection was lost, before the `peer` event that makes it absent.
void directory_note_lost(struct directory *directory, const char *name, int64_t clock_ms);
// Makes the members that were lost at `clock_ms` or later available again, as they were before,
// until directory_expire_unconfirmed().
bool directory_restore_lost(struct directory *directory, int64_t clock_ms);

// Both functions record a node without actord that is listed in Redis, unless the UUID belongs to a
// group member. directory_touch_legacy() also marks the node available, and stores `clock_ms` as
// the time of the last contact. `ip` may be NULL.
bool directory_add_legacy(struct directory *directory, const char *uuid, const char *ip,
                          int64_t now_ms);
bool directory_touch_legacy(struct directory *directory, const char *uuid, const char *ip,
                            int64_t now_ms, int64_t clock_ms);
// Records a node without an agent from an unauthenticated HTTP request. The request is
// ignored if it uses the name or UUID of a present or former member, or gives another address than
// the one that Redis lists for the node.
bool directory_touch_caller(struct directory *directory, const char *uuid, const char *ip,
                            int64_t now_ms, int64_t clock_ms);
// Whether the node's name and address are trusted: the node is a group member, or is listed in
// Redis. Other entries come from unauthenticated requests.
bool directory_is_vouched(const struct directory *directory, const struct directory_node *node);
// Marks each node without actord as absent if there has been no contact with it for `after_ms`.
bool directory_expire_legacy(struct directory *directory, int64_t now_ms, int64_t clock_ms,
                             int64_t after_ms);
// Returns when directory_expire_legacy() will next mark a node as absent, on the same clock as its
// `clock_ms`. INT64_MAX: never.
int64_t directory_legacy_due_ms(const struct directory *directory, int64_t after_ms);

// Adds another node from the JSON entry that a previous run saved, unless the node is already
// known. A node saved as available stays available until directory_expire_unconfirmed().
bool directory_restore(struct directory *directory, const struct json_t *node);

// Replaces `receivers` and `legacy_nodes` with JSON objects read from Redis, and takes ownership of
// them. NULL keeps the old value.
bool directory_set_external(struct directory *directory, struct json_t *receivers,
                            struct json_t *legacy_nodes);

// Marks nodes as absent that were restored, as from a previous run, and have not been seen since.
// Call once the transport has reported all present nodes.
bool directory_expire_unconfirmed(struct directory *directory, int64_t now_ms);

// Removes the nodes that have been absent for `after_ms`.
bool directory_forget(struct directory *directory, int64_t now_ms, int64_t after_ms);
// Returns when directory_forget() will next remove a node. INT64_MAX: no node is absent.
int64_t directory_forget_due_ms(const struct directory *directory, int64_t after_ms);

// Finds a node by UUID, then by name. Returns NULL if there is none.
const struct directory_node *directory_find(const struct directory *directory, const char *uuid);

#endif
