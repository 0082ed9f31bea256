// SPDX-License-Identifier: MIT
// The other nodes on a link, as reported by the transport (PROTOCOL.md H1), and this node's own
// metadata.
#ifndef LIB_LINK_PEERS_H
#define LIB_LINK_PEERS_H

#include "asyncactor/transport.h"
#include "core/base/name.h"
#include "lib/config/link_config.h"
#include "local_address.h"

#include <stdbool.h>

struct json_t;

// A presence notification: another node is present or gone.
struct peers_presence {
    const char *name;
    uint64_t incarnation; // 0: unknown
    bool here;
    const char *group;          // the only group concerned; NULL: see `about`
    const struct json_t *about; // lists the groups concerned; NULL: all groups
};

// Callbacks into the link. They are called from the loop, and from the functions below.
struct peers_ops {
    // Announces this node through the transport. Returns 0 or a negative errno.
    int (*announce)(void *context, const char *about);
    // An address of this host has changed, so this node must be announced again.
    void (*addresses_changed)(void *context);
    // Passes a presence notification to the engines.
    void (*presence)(void *context, const struct peers_presence *presence);
    // The transport has had time to report all present nodes: peers_remove_unreported() is due.
    void (*presence_complete)(void *context);
    // Returns the numeric address of the link's other end, or "" if unknown.
    const char *(*other_end)(void *context);
    // A node's metadata has changed. Any presence notification follows this call.
    void (*changed)(void *context, const char *node);
};

struct peers {
    const struct peers_ops *ops;
    void *context;
    const struct actor_link_config *config;
    // These three are set before the transport opens.
    // Presence with encryption (PROTOCOL.md K6): metadata counts only from packets, except for
    // legacy nodes.
    bool is_sealed;
    bool ignores_presence;   // a report does not show that a node is present; only its packets do
    bool needs_confirmation; // a report may be stale, and counts after the node's first packet
    bool has_unconfirmed;    // a reported node may still await its first packet
    struct json_t *known;    // one entry for each node, by name
    struct json_t *sealed;   // the metadata from encrypted packets, by name
    struct json_t *legacy;   // the names of the nodes that send encrypted packets of release 0.2.0
    uint64_t serial;         // counts the changes of `announced`
    uint64_t downs;          // how often the link has gone down
    uv_timer_t timer;
    char *announced; // this node's last announcement
    struct local_address_watcher addresses;
};

// Starts watching this host's addresses. The pointers must stay valid until peers_close().
void peers_open(struct peers *peers, uv_loop_t *loop, const struct actor_link_config *config,
                const struct peers_ops *ops, void *context);
// Frees all entries without callbacks. The loop must run once more to close the handles.
void peers_close(struct peers *peers);

// Announces this node's metadata through ops->announce(), unless the metadata is unchanged. Takes
// ownership of `groups`, an array of group names. Returns 0 or a negative errno.
int peers_announce(struct peers *peers, uint64_t incarnation, struct json_t *groups);

// Returns this node's metadata for an encrypted packet, without the least important fields if the
// text would exceed `max` bytes. The caller frees the result, which is NULL if memory runs out.
char *peers_fit_announcement(const struct peers *peers, size_t max);

// Nodes of release 0.2.0 (PROTOCOL.md K7): records whether a node of an encrypted group runs
// release 0.2.0, whose metadata and departure are known only from the transport.
void peers_set_legacy(struct peers *peers, struct name name, bool is_legacy);
bool peers_is_legacy(const struct peers *peers, struct name name);

// Handles a transport's presence report for one group, or for all groups if `group` is NULL, and
// emits the resulting notifications.
void peers_on_report(struct peers *peers, const char *group,
                     const struct actor_transport_peer *peer);

// Stores metadata that a node has sent in a packet (PROTOCOL.md S6). Emits no presence
// notification.
void peers_store_metadata(struct peers *peers, const char *name, const char *about);

// Records that a process of an encrypted group has been verified. Stored metadata of another
// process of that name stays readable, but counts as missing (PROTOCOL.md H5) until new metadata
// arrives.
void peers_note_verified(struct peers *peers, const char *name, uint64_t incarnation);

// Removes an entry stored by peers_store_metadata(), which the transport will never report as gone.
void peers_remove_metadata(struct peers *peers, struct name name);

// Records that a node's packet has arrived or a view lists the node, and emits the notification
// that was held back. Needed only while `has_unconfirmed` is set.
void peers_confirm(struct peers *peers, struct name name);

// Emits a notification for each known member of a group that this node has just joined.
void peers_replay_presence(struct peers *peers, const char *group);

// Estimates how many members of a group the transport has reported since the link was last down,
// including those that have sent no packet yet (PROTOCOL.md M5).
uint32_t peers_count(const struct peers *peers, const char *group);

// The link is up: the transport reports all present nodes, and presence_complete() follows after a
// delay.
void peers_link_up(struct peers *peers);
// The link is down: each known node must be reported again after the next link-up.
void peers_link_down(struct peers *peers);

// Removes the nodes that were not reported since the link came up, or are in doubt, and emits
// "gone" notifications.
void peers_remove_unreported(struct peers *peers);

// Whether a notification concerns the group.
bool peers_presence_concerns(const struct peers_presence *presence, const char *group);

// Whether peers_get_metadata() has a result for the node that is not known to be stale.
bool peers_has_metadata(const struct peers *peers, const char *node);

// Returns a new reference to a node's metadata, a JSON object, or NULL if the node is unknown.
struct json_t *peers_get_metadata(const struct peers *peers, const char *node);

// Writes a node's metadata as a JSON object. Returns the length, or ACTOR_EINVAL if the node is
// unknown or `size` is too small.
int peers_format_metadata(const struct peers *peers, const char *node, char *json, size_t size);

#endif
