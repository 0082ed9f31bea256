// SPDX-License-Identifier: MIT
// The messages of the wire (M1, S1), decoded. Everything in one is borrowed: from the packet that
// it was read from, or from the engine that wants it sent.
#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

#include "name.h"
#include "params.h"
#include "value.h"

// M2: bounds before anything is stored.
enum {
    MESSAGE_MAX_BYTES = CORE_PACKET_MAX,
    MESSAGE_MAX_DEPTH = 8,
    HISTORY_MAX = RING_MAX,
    MEMBERS_MAX = CORE_MEMBERS_MAX,
};

// The highest nonce: doubles tell all integers up to it apart.
#define NONCE_MAX ((UINT64_C(1) << 53) - 1)

// The most that the number of a view may be.
#define VIEW_MAX (INT64_C(1) << 53)

enum message_type {
    MESSAGE_INIT,
    MESSAGE_VERS,
    MESSAGE_PING,
    MESSAGE_HIST,
    // In a channel of their own, since a Python node ends when it hears one:
    MESSAGE_VIEW,    // S1
    MESSAGE_DRAINED, // S4
    MESSAGE_TELL,    // S6: of programs to each other, and not for the engine
    MESSAGE_CLAIM,   // L2: the sender wants to lead
    MESSAGE_BEAT,    // L3: the leader's heartbeat
    MESSAGE_RELEASE, // the sender neither leads nor claims
    MESSAGE_WAIT,    // L1: the rest of a member's wait for `node`, for newcomers
};

// Whether the type travels in the views' channel, GROUP/@.
static inline bool message_is_beside(enum message_type type)
{
    return type >= MESSAGE_VIEW;
}

static inline bool message_is_of_lease(enum message_type type)
{
    return CORE_HAS_LEASE && type >= MESSAGE_CLAIM;
}

// The highest epoch and sequence number: a double holds all integers up to it.
#define EPOCH_MAX (INT64_C(1) << 53)

// The longest `for`: 2 cycle + 3 gap at their upper bounds, rounded up.
enum { LEASE_MAX_MS = 200000000 };

// What only a claim, beat, release or wait has.
struct lease_fields {
    int64_t seq;        // grows with each such message of one process
    int64_t heard;      // release: the `seq` of the message that it answers; 0: none
    uint32_t for_ms;    // the lease; in a release only beside `heir`
    bool forced;        // claim: L6, the leader is reported as gone
    bool confirm;       // beat: the deputy is to answer
    bool offer;         // release: the sender asks for the role (L5)
    struct name deputy; // beat; or none
};

struct history {
    size_t count;
    struct name names[HISTORY_MAX]; // newest first
};

// S3: what a node wishes of index 1. Who is never to have it prefers nothing.
struct wish {
    uint8_t prefer; // 0 to PREFER_MAX
    bool never;
    bool preempt;
};

enum { PREFER_MAX = 100 };

// The members of a view, in their places, and numbers of each of them; NULL: there are none.
struct members {
    size_t count;
    const struct name *names;
    const uint32_t *wishes; // S3
    // S4, 0 or 1: its word is waited for. One more, the first, stands for all who are not named.
    const uint32_t *waits;
    const uint32_t *away_s; // S5: how long it may still be away
};

enum { AWAY_MAX_S = 604800 }; // a week

// The rules that an actord node follows: 3 prove the turn safe, 4 add the lease. A node that names
// none follows the oldest.
enum { RULES_SAFE_TURN = 3, RULES_LEASE = 4, RULES_PRESENT = RULES_LEASE, RULES_MAX = 1000000 };

// V1: who runs by a set of parameters. A `vers` that does not tell counts as a group's, as those of
// earlier nodes of ours do.
enum use {
    USE_GROUP, // several nodes
    USE_LONE,  // one
    USE_NONE,  // nobody yet: its sender listens
};

// Room for what a message has of each member.
struct members_room {
    struct name names[MEMBERS_MAX];
    uint32_t wishes[MEMBERS_MAX];
    uint32_t waits[MEMBERS_MAX + 1];
    uint32_t away_s[MEMBERS_MAX];
};

struct message {
    enum message_type type;
    struct name node;       // but of hist; view: who has published it, whoever repeats it
    struct params params;   // vers
    enum use use;           // vers of one of ours: who runs by them
    uint64_t nonce;         // vers of one of ours, tell, lease messages: 1 to NONCE_MAX; 0: none
    bool unready;           // vers of one of ours: it cannot lead now
    bool asks;              // the same: whether there are Python nodes (J1); the version is 0 then
    bool left;              // the same: its last word
    bool resigns;           // the same: O2, it has ended its role, since another node is named
    struct name heir;       // the same: H2, the turn goes to this one; release: L5, the role does
    struct name follows;    // the same: W2, whose turn its sender takes for over; or none
    struct wish wish;       // the same
    uint32_t away_s;        // the same: S5, it may be away for so long; 0: not
    uint32_t rules;         // the same: which rules it follows, or 0; view: O1
    struct value value;     // ping, hist
    struct history history; // ping, hist: at least one
    int64_t view;           // view: its number, 1 to VIEW_MAX; drained: up to this one
    bool settled;           // view
    bool shared;            // view: S4, it was settled before
    uint32_t turn;          // view: the place of the holder that tells it; 0: another tells it
    uint32_t steady;        // the same: the place of the steady leader (O1); 0: none
    struct members members; // view: at least one
    const uint8_t *data;    // tell: what it says
    size_t data_len;
#if CORE_HAS_LEASE
    int64_t epoch; // L8. Lease messages: the sender's; vers, view: the highest known; 0: none
    struct lease_fields lease; // unset in other types
#endif
};

// M2: why a packet changed nothing.
enum drop {
    DROP_NONE,
    DROP_TOO_LONG,  // over 4 KiB
    DROP_MALFORMED, // not one whole item of the encoding
    DROP_TRAILING,  // bytes after the map
    DROP_NOT_A_MAP, //
    DROP_KEY,       // a key that is not text, or stands twice; or over 64
    DROP_ENCODING,  // an item of indefinite length, with a tag, or not UTF-8
    DROP_TOO_DEEP,  // nested deeper than 8
    DROP_TYPE,      // `t` missing or unknown, or in the wrong channel
    DROP_MISSING,   // a key that the type needs
    DROP_KIND,      // a value of a kind that the key cannot have
    DROP_BOUNDS,    // a number or a set of parameters out of bounds
    DROP_NAME,      // not a node's name
    DROP_VALUE,     // over 256 bytes, a map, or not finite
    DROP_HISTORY,   // empty, over 64, a name twice, or not headed by the sender
    DROP_MEMBERS,   // none, over 512, a name twice, or more numbers than names
    DROP_LOCKED,    // parameters, while ours are locked
    DROP_OWN_NAME,  // from another node of this node's name
    DROP_OVERRUN,   // not read in time
    DROP_SEALED,    // and this node has no key
    DROP_UNSEALED,  // and this node has one
    DROP_SEAL,      // sealed with another key, or changed
    DROP_AGAIN,     // sealed, and heard before
    DROP_OLD,       // sealed, and too old, or of the future
    DROP_COUNT
};

const char *drop_text(enum drop reason);

#endif
