// SPDX-License-Identifier: MIT
// The node table: a bounded table of all known nodes, ordered for least-recently-seen eviction
// (rule H4).
#ifndef CORE_BASE_NODES_H
#define CORE_BASE_NODES_H

#include "message.h"

#include <assert.h>

typedef uint32_t node_id;

// Sentinel ids. NODE_ABSENT: no node. NODE_UNKNOWN: a name that is not in the table.
#define NODE_ABSENT UINT32_MAX
#define NODE_UNKNOWN (UINT32_MAX - 1)

enum readiness { READY_UNKNOWN, READY_YES, READY_NO };

// Why a node is asked whether it is alive (rule H4).
enum doubt {
    DOUBT_NONE,
    DOUBT_RECONNECTED, // this node may have missed its will
    DOUBT_SILENT,      // it has missed a turn, or been silent for a whole rotation
    DOUBT_OMITTED,     // a member list lacks it
    DOUBT_RAISED,      // by its record or the lack of one, a question, a death, or rule H6
    DOUBT_CLOSED,      // it has not responded
};

// Without presence notifications, a node counts as gone after it has missed this many turns.
enum { MISSES_MAX = 2 };

enum { MISSED_LISTS_MAX = 3 };

// PART(FILE) marks fields that only FILE.c may write. tests/lint/parts enforces this by
// defining the macro as const for all other files.
#ifndef PART
#define PART(file)
#endif

// Whether a node has work for the steady role (rule L2).
enum work { WORK_UNKNOWN, WORK_NONE, WORK_SOME, WORK_REQUESTED };

// The questions that a node has left without a response (rule H6).
struct member_inquiry {
    int64_t alive_ns; // the node's last message before them
    int64_t asked_ns; // when the last one counted
    int64_t due_ns;   // when the next one or the verdict is due; 0: not planned yet
    uint8_t count;
    bool is_own; // the local node is the one that asks
};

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
        uint32_t rules;       // the node's protocol version, or 0 if unknown (rule O1)
        uint64_t incarnation; // id of the node's current process, or 0 if unknown (rule H1)
        int64_t gone_ns;
        int64_t last_message_ns; // time of the node's last own message
        bool is_actord;          // known to be an actord node, not a Python node
        bool heard;              // the node's current process has sent a message
        bool needs_lists;        // has sent a `vers` without `minimal` (rule S9)
        bool gone; // has left or was reported as gone, and has been silent since (rule H1)
        bool
            // The node is gone only because its lease or the questions to it timed out, so it keeps
            // its turns (rules L1, H6).
            stays_in_rotation;
        bool has_left; // has announced its own departure
        bool present;  // reported as present by the transport (rule H1)
        // `member`: the last membership event for this node was a join. `was_member`: the node has
        // joined at some time.
        bool member, was_member;
        bool is_end_reported; // a leave event has followed the last message with `incarnation`
        // The node's lease or the questions to it timed out, and no lease message or member list
        // has come from it since (rules L1, H6).
        bool timed_out;
        // The node's current process has sent a lease message, and so responds to `ask` (rule H6).
        bool can_respond;
        bool is_suspect;         // the member would have expired if it could not respond
        bool is_leave_tentative; // its last event is a leave that the questions have yet to confirm
    };
    PART(schedule) struct {
        uint64_t known_slot; // the slot in which the node's first message arrived
        uint64_t sent_slot;  // the slot from which its time without a beacon counts (rule X1)
        uint8_t missed;      // how many turns the node has missed since its last message
    };
    PART(beacon_recv) struct {
        int64_t joined_ns; // time of the node's last `init`
        // Evidence that the node is one-way (rule F6). `beacon_ns`: when its last beacon arrived,
        // or 0. `vers_sent_ns`: when, before that, the local node last sent `vers` while ready.
        // `is_early`: that beacon came early, which shows that the node believes that it is alone.
        int64_t beacon_ns, vers_sent_ns;
        bool is_early;
        // When the node last proved to be one-way, or 0 (rule F6).
        int64_t one_way_ns;
    };
    PART(params_sync) struct {
        uint32_t
            // Equals `params_sync.number` if the node is known to use the local node's current
            // parameters. That counter grows whenever the local parameters change (rule V1).
            params_number;
    };
    // The node is in a planned absence (rule S5). The field is placed here to fill padding.
    PART(absence) bool is_away;
    PART(hist_send) struct {
        // When a `hist` with this node as its head was last sent or received.
        int64_t hist_ns;
    };
    PART(ranks) struct {
        uint16_t rank; // position in the current member list, from 1; 0 if not listed (rule S1)
        bool seen;     // counts as present when a member list is built or checked
        // The node was missing from a received member list, and has sent no message since.
        bool excluded;
    };
    PART(index) struct {
        // Number of consecutive turns in which the node published no member list; at most
        // MISSED_LISTS_MAX (rule S2).
        uint8_t missed_lists;
    };
    PART(preference) struct {
        // The node's preference for index 1 and the steady role, as last reported (rule S3).
        struct preference preference;
    };
    PART(absence) struct {
        int64_t back_by_ns; // the announced end of the node's planned absence, or 0 (rule S5)
    };
#if CORE_HAS_LEASE
    PART(doubt) struct {
        int64_t reported_ns;      // when a presence record last showed that the node is alive
        int64_t doubted_alive_ns; // when the node was last known alive, as of the start of `doubt`
        int64_t doubt_due_ns;     // when to ask again, or to decide
        int64_t asked_ns;         // when the last of the `questions` was delivered
        enum doubt doubt;
        uint8_t questions;    // of any node, that the broker has delivered during this doubt
        uint8_t undelivered;  // this node's own questions since then
        bool lacks_record;    // no presence record has come since the local node's last outage
        bool is_long_silent;  // the node has been silent for a whole rotation
        uint16_t keepalive_s; // as the node has announced it, or 0
    };
    PART(liveness) struct {
        uint32_t promised_ms;  // the node's longest silence, as it has promised, or 0 (rule H5)
        uint8_t silent_rounds; // for how many checks the node has been overdue
    };
    PART(silence) struct member_inquiry inquiry;
    // The node has been asked, since its last `init`, to show that it can respond (rule H6).
    PART(silence) bool has_had_trial;
    PART(candidates) uint8_t work; // an enum work; only a passive node records WORK_SOME
    // The node has joined again since its last claim or heartbeat (rule L1).
    PART(lease_waits) bool has_rejoined;
    PART(voter) bool has_other_voters; // does not use this node's list of voters (rule U1)
    PART(deputy) struct {
        int64_t unconfirmed_ns; // when the node last failed to confirm as deputy, or 0 (rule L11)
    };
#endif
    PART(drain) struct {
        // The node has confirmed that it stopped all work assigned by the member lists up to this
        // sequence number (rule S4).
        int64_t drained_view;
        // Number of the last member list that may have given the node an index, or 0 (rule S4).
        int64_t owned_view;
    };
};

struct nodes {
    struct node *entries;
    // Node ids sorted by (hash, name). Used for binary search, and to choose the outsider that
    // enters the ring next (rule E1).
    node_id *order;
    uint32_t allocated; // number of entries that have memory
    uint32_t capacity;
    uint32_t count;
    node_id used; // highest id ever assigned, plus 1; freed ids are on the `free` list
    node_id free;
    node_id oldest, newest;
};

// Returns the memory size in bytes for `allocated` entries. The memory is touched only as nodes are
// added.
size_t nodes_bytes(uint32_t allocated);

// Initializes an empty table. `memory` must be aligned for any type and outlive the table. It holds
// `allocated` entries; call nodes_relocate() to grow the table, up to `capacity` entries.
void nodes_init(struct nodes *nodes, void *memory, uint32_t allocated, uint32_t capacity);

// Copies the table to new memory. The old memory is no longer used.
void nodes_relocate(struct nodes *nodes, void *memory, uint32_t allocated);

// Returns NODE_UNKNOWN if the name is not in the table.
node_id nodes_find(const struct nodes *nodes, struct name name);

// Adds a name that is not yet in the table. The table must not be full.
node_id nodes_add(struct nodes *nodes, struct name name, int64_t now_ns);
void nodes_remove(struct nodes *nodes, node_id id);

// These two functions restore a saved table into zeroed memory. Call nodes_restore() for each node,
// oldest first, with an id below `used`; it returns false if the id or name is taken. Then call
// nodes_rebuild_free_list() once.
bool nodes_restore(struct nodes *nodes, node_id id, struct name name);
void nodes_rebuild_free_list(struct nodes *nodes);

// Marks a node as the most recently seen, and so the last to be evicted.
void nodes_touch(struct nodes *nodes, node_id id, int64_t now_ns);

// Returns a node's table entry. Inline, because handling one message can take sixty calls.
inline struct node *nodes_get(const struct nodes *nodes, node_id id)
{
    assert(id < nodes->used);
    return &nodes->entries[id];
}

// The returned name is NUL-terminated.
struct name nodes_name(const struct nodes *nodes, node_id id);

// Returns the node's position in `order`.
uint32_t nodes_sorted_position(const struct nodes *nodes, node_id id);

#endif
