// SPDX-License-Identifier: MIT
// The other nodes on a link, as reported by the transport (rule H1), and this node's own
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
    const char *group; // the group to notify; NULL: the groups listed in `about`
    // The node's metadata, which lists its groups; NULL: notify all groups.
    const struct json_t *about;
};

// Callbacks into the link. They are called from the loop, and from the functions below.
struct peers_ops {
    // Announces this node through the transport. Returns 0 or a negative errno.
    int (*announce)(void *context, const char *about);
    // An address of this host has changed, so this node must be announced again.
    void (*addresses_changed)(void *context);
    // Tells the affected groups that a node is present or gone.
    void (*presence)(void *context, const struct peers_presence *presence);
    // The transport has had time to report all present nodes. The link must now call
    // peers_remove_unreported().
    void (*presence_complete)(void *context);
    // Returns the numeric address of the link's server, or "" if unknown.
    const char *(*other_end)(void *context);
    // A node's metadata has changed. Any presence notification follows this call.
    void (*changed)(void *context, const char *node);
    // Returns whether a group takes the node for a member, or is asking it.
    bool (*is_watched)(void *context, const char *node);
    // Returns whether an announcement, which may be NULL, lists one of the link's groups.
    bool (*shares_group)(void *context, const struct json_t *about);
};

struct peers {
    const struct peers_ops *ops;
    void *context;
    const struct actor_link_config *config;
    // True if the link is encrypted. Metadata is then accepted only from authenticated packets
    // (rule K6). This flag and the next two are set before the transport opens.
    bool is_sealed;
    bool ignores_presence;   // the transport's reports that a node is present are ignored
    bool needs_confirmation; // a node counts as present only after its first packet has arrived
    bool is_checked;         // the groups ask a node whose record is in doubt (rule H4)
    bool has_unconfirmed;    // some node was reported present, but may have sent no packet yet
    char doubted[NAME_MAX_BYTES + 1]; // the last node put in doubt, until `timer` expires
    struct json_t *known;             // one entry for each node, by name
    struct json_t *sealed;            // the metadata from encrypted packets, by name
    struct json_t *asked; // the names of the nodes whose next announcement answers a question
    uint64_t serial;      // counts the changes of `announced`
    uint64_t downs;       // how often the link has gone down
    int64_t away_s;       // the absence that this node will announce when it stops; 0: none
    struct json_t *wait;  // the announcement's field of that name (wait_field.h), or NULL
    uv_timer_t timer;
    char *announced; // this node's last announcement
    struct local_address_watcher addresses;
    // During a confirmed event, the last announcements of nodes that have left; borrowed, or NULL.
    const struct json_t *departed;
};

// Starts watching this host's addresses. The pointers must stay valid until peers_close().
void peers_open(struct peers *peers, uv_loop_t *loop, const struct actor_link_config *config,
                const struct peers_ops *ops, void *context);
// Frees all entries without callbacks. The loop must run once more to close the handles.
void peers_close(struct peers *peers);

// What a presence record may say about its node in each group (rule S10).
enum peer_flag { PEER_USES_TURNS, PEER_SPARES_TURNS };

// The fields of an announcement that describe this node's groups. All but the first may be NULL.
struct peers_groups {
    struct json_t *names;
    struct json_t *leases;        // an array in the order of `names`
    struct json_t *turns, *spare; // such an array of 0 and 1, or true for all groups
};

// Announces this node's metadata through ops->announce(), unless the metadata is unchanged. Takes
// ownership of the values in `groups`. Returns 0 or a negative errno.
int peers_announce(struct peers *peers, uint64_t incarnation, struct peers_groups groups);

// Returns this node's metadata for an encrypted packet, without the least important fields if the
// text would exceed `max` bytes. The labels go last, one by one, and `labels_cut` gets their
// number. The caller frees the result, which is NULL if memory runs out.
char *peers_fit_announcement(const struct peers *peers, size_t max, int *labels_cut);

// Handles a transport's presence report for one group, or for all groups if `group` is NULL, and
// emits the resulting notifications.
void peers_on_report(struct peers *peers, const char *group,
                     const struct actor_transport_peer *peer);

// Stores metadata that a node has sent in a packet (rule S6). Emits no presence
// notification.
void peers_store_metadata(struct peers *peers, const char *name, const char *about);

// Records which process (`incarnation`) of a node has passed the encrypted handshake. Metadata from
// another process of that node stays readable, but is requested again (rule S7).
void peers_note_verified(struct peers *peers, const char *name, uint64_t incarnation);

// Forgets the metadata of a node that has left, if it came in a packet or on an earlier connection.
// The transport will not report such a node as gone.
void peers_remove_metadata(struct peers *peers, struct name name);

// Marks a node as alive, because its packet has arrived or a member list names it. If the transport
// has already reported the node as present, the groups are now told. Needed only while
// `has_unconfirmed` is set.
void peers_confirm(struct peers *peers, struct name name);

// Makes the node's next announcement count as an answer, which needs no confirmation.
void peers_note_asked(struct peers *peers, const char *name);

// Emits a notification for each known member of a group that this node has just joined.
void peers_replay_presence(struct peers *peers, const char *group);

// Calls `tell` for each node that the transport has reported in the group since the link was last
// down, confirmed or not.
void peers_list(const struct peers *peers, const char *group, actor_member_fn *tell, void *context);

// Whether the transport has reported the node since the link was last down, in any group.
bool peers_has_record(const struct peers *peers, const char *node);

// Estimates how many members of a group the transport has reported since the link was last down,
// including those that have sent no packet yet (rule M5).
uint32_t peers_count(const struct peers *peers, const char *group);

// Returns the longest lease in the group that the transport's announcements have stated since the
// link was last down, or 0 (rule L1).
int64_t peers_longest_lease_ns(const struct peers *peers, const char *group);

// Call when the link comes up. Gives the transport time to report all present nodes, and then calls
// presence_complete().
void peers_link_up(struct peers *peers);
// Call when the link goes down. Each known node must then be reported again after the reconnect.
void peers_link_down(struct peers *peers);

// Removes the nodes that the transport should have reported again but has not, and tells the groups
// that they are gone. A new report is due after a reconnect, and when one of two processes with the
// same name has left. With `is_checked`, a reconnect removes no member: the groups ask it.
void peers_remove_unreported(struct peers *peers);

// Whether a notification concerns the group.
bool peers_presence_concerns(const struct peers_presence *presence, const char *group);

// Returns the keepalive that the node has announced, in seconds, or 0.
uint16_t peers_keepalive_s(const struct peers *peers, const char *node);

// Whether the node's presence record has the flag for the group.
bool peers_has_flag(const struct peers *peers, const char *node, enum peer_flag flag,
                    const char *group);

enum peer_kind { PEER_UNKNOWN, PEER_PROGRAM, PEER_AGENT };

// Returns what the node's announcement says about its process.
enum peer_kind peers_kind(const struct peers *peers, const char *node);

// Whether metadata of the node is stored, and is not known to be outdated.
bool peers_has_metadata(const struct peers *peers, const char *node);

// Whether the record of a node that was heard in `group` lists none of the link's groups. Another
// process of that name may have written it (rule J5).
bool peers_has_foreign_record(const struct peers *peers, const char *node, const char *group);

// Returns a new reference to a node's metadata, a JSON object, or NULL if the node is unknown.
struct json_t *peers_get_metadata(const struct peers *peers, const char *node);

// Writes a node's metadata as a JSON object. Returns the length, or ACTOR_EINVAL if the node is
// unknown or `size` is too small.
int peers_format_metadata(const struct peers *peers, const char *node, char *json, size_t size);

#endif
