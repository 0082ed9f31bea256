// SPDX-License-Identifier: MIT
// Decoded wire messages (M1, S1). A message borrows all its data, from the received packet or from
// the sending engine.
#ifndef CORE_BASE_MESSAGE_H
#define CORE_BASE_MESSAGE_H

#include "name.h"
#include "params.h"
#include "value.h"

// M2: limits that are checked before anything is stored.
enum {
    MESSAGE_MAX_BYTES = CORE_PACKET_MAX,
    MESSAGE_MAX_DEPTH = 8,
    HISTORY_MAX = RING_MAX,
    MEMBERS_MAX = CORE_MEMBERS_MAX,
};

// The highest nonce: a double represents all integers up to this value exactly.
#define NONCE_MAX ((UINT64_C(1) << 53) - 1)

// The highest view number.
#define VIEW_MAX (INT64_C(1) << 53)

enum message_type {
    MESSAGE_INIT,
    MESSAGE_VERS,
    MESSAGE_PING,
    MESSAGE_HIST,
    // The remaining types use a separate channel, because they would make a Python node exit.
    MESSAGE_VIEW,    // S1
    MESSAGE_DRAINED, // S4
    MESSAGE_TELL,    // S6: application data, not handled by the engine
    MESSAGE_CLAIM,   // L2: the sender wants to lead
    MESSAGE_BEAT,    // L3: the leader's heartbeat
    MESSAGE_RELEASE, // the sender neither leads nor claims
    MESSAGE_WAIT,    // L1: the remainder of a member's wait for `node`, for newcomers
};

// Whether the type travels in the view channel, GROUP/@.
static inline bool message_uses_view_channel(enum message_type type)
{
    return type >= MESSAGE_VIEW;
}

static inline bool message_is_lease_type(enum message_type type)
{
    return CORE_HAS_LEASE && type >= MESSAGE_CLAIM;
}

// The highest epoch and sequence number: a double holds all integers up to it.
#define EPOCH_MAX (INT64_C(1) << 53)

// The longest `for`: 2 cycle + 3 gap at their upper bounds, rounded up.
enum { LEASE_MAX_MS = 200000000 };

// Fields specific to `claim`, `beat`, `release` and `wait`.
struct lease_fields {
    int64_t seq;        // grows with each lease message of a process
    int64_t heard;      // release: the `seq` being answered; 0: none
    uint32_t for_ms;    // lease duration; in a release only together with `heir`
    bool forced;        // claim: L6, the leader is reported as gone
    bool confirm;       // beat: the deputy must answer
    bool offer;         // release: the sender asks for the role (L5)
    struct name deputy; // beat: first node to take over, or none
};

struct history {
    size_t count;
    struct name names[HISTORY_MAX]; // newest first
};

// S3: a node's preference for index 1 and the steady role. `never` overrides the other fields.
struct preference {
    uint8_t prefer; // 0 to PREFER_MAX
    bool never;
    bool preempt;
};

enum { PREFER_MAX = 100 };

// The members of a view in rank order, with per-member arrays. A NULL array means all zeros.
struct members {
    size_t count;
    const struct name *names;
    const uint32_t *wishes; // S3: encoded preferences
    // S4: 1 if the member's drain confirmation is outstanding. An extra first element covers all
    // nodes outside the view.
    const uint32_t *waits;
    const uint32_t *away_s; // S5: remaining announced absence
};

enum { AWAY_MAX_S = 604800 }; // a week

// Protocol revisions of actord nodes: 3 makes the turn provably safe, 4 adds the lease. A node that
// sends no revision follows the oldest rules.
enum { RULES_SAFE_TURN = 3, RULES_LEASE = 4, RULES_CURRENT = RULES_LEASE, RULES_MAX = 1000000 };

// V1: how many nodes use a parameter set. A `vers` without this information, as older actord nodes
// send it, counts as USE_GROUP.
enum params_usage {
    USE_GROUP, // several nodes
    USE_LONE,  // only the sender
    USE_NONE,  // no node yet: the sender is still listening
};

// Storage for the arrays of a struct members.
struct members_buffer {
    struct name names[MEMBERS_MAX];
    uint32_t wishes[MEMBERS_MAX];
    uint32_t waits[MEMBERS_MAX + 1];
    uint32_t away_s[MEMBERS_MAX];
};

struct message {
    enum message_type type;
    struct name node;       // all types but hist; view: the original publisher
    struct params params;   // vers
    enum params_usage use;  // vers (actord): how many nodes use `params`
    uint64_t nonce;         // vers (actord), tell, lease messages: 1 to NONCE_MAX; 0: none
    bool unready;           // vers (actord): the sender cannot lead now
    bool asks;              // vers (actord): probe for Python nodes (J1); the version is 0
    bool left;              // vers (actord): the sender leaves the group
    bool resigns;           // vers (actord): the sender has ended its steady role (O2)
    struct name heir;       // successor; vers (actord): for the turn (H2); release: L5
    struct name follows;    // vers (actord): head whose turn the sender ends (W2), or none
    struct preference wish; // vers (actord)
    uint32_t away_s;        // vers (actord): announced absence (S5); 0: none
    uint32_t rules;         // vers (actord): protocol revision, or 0; view: see O1
    struct value value;     // ping, hist
    struct history history; // ping, hist: at least one name
    int64_t view;           // view: number, 1 to VIEW_MAX; drained: last view covered
    bool settled;           // view
    bool shared;            // view: was settled earlier (S4)
    uint32_t turn;          // view: the sender's rank if it has the turn, else 0
    uint32_t steady;        // view: rank of the steady leader (O1); 0: none
    struct members members; // view: at least one member
    const uint8_t *data;    // tell: payload
    size_t data_len;
#if CORE_HAS_LEASE
    int64_t epoch; // L8. Lease messages: the sender's; vers, view: the highest known; 0: none
    struct lease_fields lease; // unset in other types
#endif
};

// Resets the optional fields. Cheaper than zeroing the message, which contains the history array.
void message_clear(struct message *m);

// M2: why a packet was dropped.
enum drop {
    DROP_NONE,
    DROP_TOO_LONG,  // over 4 KiB
    DROP_MALFORMED, // not one whole item of the encoding
    DROP_TRAILING,  // bytes after the map
    DROP_NOT_A_MAP,
    DROP_KEY,            // a non-text or duplicate key, or over 64 keys
    DROP_ENCODING,       // indefinite length, a CBOR tag, or invalid UTF-8
    DROP_TOO_DEEP,       // nested deeper than 8
    DROP_TYPE,           // `t` missing or unknown, or in the wrong channel
    DROP_MISSING,        // a required key is missing
    DROP_VALUE_TYPE,     // a value has the wrong type for its key
    DROP_BOUNDS,         // a number or a set of parameters out of bounds
    DROP_NAME,           // invalid node name
    DROP_VALUE,          // over 256 bytes, a map, or not finite
    DROP_HISTORY,        // empty, over 64 names, a duplicate, or the sender is not first
    DROP_MEMBERS,        // empty, over 512 names, a duplicate, or more numbers than names
    DROP_LOCKED,         // new parameters, but the local set is locked
    DROP_OWN_NAME,       // from another node with this node's name
    DROP_OVERRUN,        // the receive queue overflowed
    DROP_ENCRYPTED,      // encrypted, but this node has no key
    DROP_UNENCRYPTED,    // not encrypted, but this node has a key
    DROP_AUTHENTICATION, // authentication failed: wrong key or modified packet
    DROP_REPLAY,         // replay of an encrypted packet
    DROP_TIMESTAMP,      // encrypted, with a timestamp too far in the past or future
    DROP_COUNT
};

const char *drop_text(enum drop reason);

#endif
