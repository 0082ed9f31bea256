// SPDX-License-Identifier: MIT
// The node table: a bounded table of all known nodes, ordered for least-recently-seen eviction
// (H4).
#ifndef CORE_BASE_NODES_H
#define CORE_BASE_NODES_H

#include "message.h"

#include <assert.h>

typedef uint32_t node_id;

// Sentinel ids. NODE_ABSENT: no node. NODE_UNKNOWN: a name that is not in the table.
#define NODE_ABSENT UINT32_MAX
#define NODE_UNKNOWN (UINT32_MAX - 1)

enum readiness { READY_UNKNOWN, READY_YES, READY_NO };

// O1: whether a node uses the lease. SUPPORT_NO and SUPPORT_YES come from the node itself or from a
// view of rules 4.
enum lease_support { SUPPORT_UNKNOWN, SUPPORT_DOUBTFUL, SUPPORT_NO, SUPPORT_YES };

enum { VIEWLESS_MAX = 3 };

// PART(FILE) marks fields that only FILE.c may write. tests/parts enforces this by defining the
// macro as const for all other files.
#ifndef PART
#define PART(file)
#endif

struct node {
    PART(nodes) struct {
        uint64_t hash;
        int64_t seen_ns;      // when the node last sent a message or was named in one
        node_id older, newer; // LRU list; in a free entry, `older` links the free list
        uint8_t len;
        char text[NAME_MAX_BYTES + 1]; // NUL-terminated name
    };
    PART(failure_detector) struct {
        enum readiness ready;
        uint64_t incarnation; // H1: process id; 0: unknown
        int64_t gone_ns;
        int64_t last_message_ns; // time of the node's last own message
        bool is_actord;          // known to be an actord node
        bool heard;              // the node's current process has sent a message
        bool is_legacy;          // an actord node with rules before RULES_SAFE_TURN
        bool gone;               // H1: left or reported as gone, and silent since
        bool
            stays_in_rotation; // gone only by a lease timeout, which does not affect the turn order
        bool has_left;         // gone by its own leave message
        bool present;          // H1: reported as present by the transport
        bool member, was_member; // as reported in join and leave events
        bool timed_out;          // L1: lease timed out, and no lease message or view came since
    };
    PART(order) struct {
        uint64_t known_slot; // slot of the node's first message
        uint64_t sent_slot;  // slot of the node's last beacon
        uint8_t missed;      // expected turns missed since the node's last message
    };
    PART(beacon_recv) struct {
        int64_t joined_ns; // time of the node's last `init`
        // F6: `beacon_ns` is the time of the node's last beacon, or 0. `vers_sent_ns` is when the
        // local node, being ready, last sent `vers` before that beacon. `is_early`: that beacon
        // came ahead of the regular schedule.
        int64_t beacon_ns, vers_sent_ns;
        bool is_early;
        int64_t send_only_ns; // F6: when the node last proved send-only; 0: not send-only
    };
    PART(params_sync) struct {
        uint32_t
            params_number; // V1: `params_sync.number` when the node last sent the same parameters
    };
    PART(absence) bool is_away; // S5: in an announced absence; placed here to fill padding
    PART(history) struct {
        int64_t hist_ns; // when a hist with this node as head was last received or sent
    };
    PART(ranks) struct {
        uint16_t rank; // rank in the current view (S1), from 1; 0: not in the view
        bool seen;     // counts as a member for the roster
        bool excluded; // missing from a received view, and silent since
    };
    PART(index) struct {
        uint8_t viewless; // S2: consecutive turns without a view, at most VIEWLESS_MAX
    };
    PART(preference) struct {
        struct preference wish; // S3: last received preference
    };
    PART(absence) struct {
        int64_t back_by_ns; // S5: announced return time; 0: none
    };
#if CORE_HAS_LEASE
    PART(legacy_steady) struct {
        enum lease_support lease_support;
        int64_t silent_ns;    // when views stopped naming the node as leader for its silence
        int64_t named_end_ns; // O3: until when the node may lead because a view named it; 0: ended
    };
#endif
    PART(drain) struct {
        int64_t drained_view; // S4: last view that the node has drained
        int64_t owned_view;   // S4: last view in which the node may have had a share; 0: none known
    };
};

struct nodes {
    struct node *entries;
    node_id *order;     // sorted by (hash, name), for look-ups and E1
    uint32_t allocated; // allocated entries
    uint32_t capacity;
    uint32_t count;
    node_id used; // entries ever used; freed entries are on the `free` list
    node_id free;
    node_id oldest, newest;
};

// Returns the memory size in bytes for `allocated` entries. The memory is touched only as nodes are
// added.
size_t nodes_bytes(uint32_t allocated);

// `memory` must be aligned for any type and outlive the table. To grow beyond `allocated`, up to
// `capacity`, call nodes_relocate() first.
void nodes_init(struct nodes *nodes, void *memory, uint32_t allocated, uint32_t capacity);

// Copies the table to new memory. The old memory is no longer used.
void nodes_relocate(struct nodes *nodes, void *memory, uint32_t allocated);

// Returns NODE_UNKNOWN if the name is not in the table.
node_id nodes_find(const struct nodes *nodes, struct name name);

// Adds a name that is not yet in the table. The table must not be full.
node_id nodes_add(struct nodes *nodes, struct name name, int64_t now_ns);
void nodes_remove(struct nodes *nodes, node_id id);

// Restore a table in zeroed memory. Call nodes_restore() for each node, oldest first, with an id
// below `used`; it returns false if the id or name is taken. Then call nodes_rebuild_free_list() to
// rebuild the free list.
bool nodes_restore(struct nodes *nodes, node_id id, struct name name);
void nodes_rebuild_free_list(struct nodes *nodes);

// Marks a node as the most recently seen, and so the last to be evicted.
void nodes_touch(struct nodes *nodes, node_id id, int64_t now_ns);

// Inline because handling one beacon calls this function about sixty times.
inline struct node *nodes_get(const struct nodes *nodes, node_id id)
{
    assert(id < nodes->used);
    return &nodes->entries[id];
}

struct name nodes_name(const struct nodes *nodes, node_id id); // NUL-terminated

// Returns the node's position in `order`.
uint32_t nodes_sorted_position(const struct nodes *nodes, node_id id);

#endif
