// SPDX-License-Identifier: MIT
// Decoded wire messages (rules M1, S1). A message borrows all its data, from the received packet or
// from the sending engine.
#ifndef CORE_BASE_MESSAGE_H
#define CORE_BASE_MESSAGE_H

#include "name.h"
#include "params.h"
#include "value.h"

// Limits that are checked before anything is stored (rule M2).
enum {
    MESSAGE_MAX_BYTES = CORE_PACKET_MAX,
    MESSAGE_MAX_DEPTH = 8,
    HISTORY_MAX = RING_MAX,
    MEMBERS_MAX = CORE_MEMBERS_MAX,
};

// The highest process id (nonce). A double represents all integers up to this value exactly.
#define NONCE_MAX ((UINT64_C(1) << 53) - 1)

// The highest member list number.
#define VIEW_MAX (INT64_C(1) << 53)

enum message_type {
    MESSAGE_INIT,
    MESSAGE_VERS,
    MESSAGE_PING,
    MESSAGE_HIST,
    // The following types are sent on a separate channel, because Python nodes exit on an unknown
    // message type (rule X1).
    MESSAGE_VIEW,    // the member list (rule S1)
    MESSAGE_DRAINED, // the sender has stopped the work of its old index (rule S4)
    MESSAGE_TELL,    // application data, not handled by the engine (rule S6)
    MESSAGE_SHARDS,  // the shards that the sender owns and wants (rule N0)
    MESSAGE_CLAIM,   // the sender claims the steady role (rule L2)
    MESSAGE_BEAT,    // the leader's heartbeat (rule L3)
    MESSAGE_RELEASE, // the sender gives up its lease or claim, or responds to the leader
    MESSAGE_WAIT,    // relays the rest of the leader's lease to newcomers (rule L1)
};

// Whether the message type travels on the group's second channel, GROUP/@, which Python nodes do
// not read.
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

// The longest lease that a message may contain: two cycles and three gaps at their upper bounds,
// rounded up.
enum { LEASE_MAX_MS = 200000000 };

// The fields of the lease messages (`claim`, `beat`, `release` and `wait`).
struct lease_fields {
    int64_t seq;   // grows with each lease message of a process
    int64_t heard; // in a response: the `seq` of the message that it responds to, or 0
    // Lease duration. A `release` has it if it names a successor, or if it is the response of a
    // node that cannot lead at once (rule L5).
    uint32_t for_ms;
    bool confirm; // in a heartbeat: the deputy must confirm it
    bool offer;   // in a `release` message: the sender asks the leader to hand over to it (rule L5)
    // In a heartbeat: the leader has only just met its first other member, or a member has
    // confirmed a heartbeat (rule L4).
    bool alone, backed;
    bool passive; // in a heartbeat or `vers`: the sender has no work for the role (rule L2)
    bool work;    // in a heartbeat or `vers`: the sender's program has asked for the role (rule L2)
    // In a `release`: the sender's next lease message follows within this time, or 0 (rule H5).
    uint32_t next_ms;
    struct name asked;  // an overdue member that is asked to respond; may be empty (rule H5)
    struct name deputy; // in a heartbeat: the node that takes over first; may be empty
    // The remaining fields are used only under voting. A `vers` has `voters` too.
    uint64_t to;     // in a vote: the process whose message `heard` gets the vote (rule U2)
    uint32_t voters; // the hash of the sender's list of voters (rule U1)
    uint32_t unsafe; // in a heartbeat: the UNSAFE_* flags
    // In a heartbeat: the leader needs the witness. In a vote: the sender's connection to the
    // witness could support a claim (rule U5).
    bool witness;
    uint32_t proof;      // in a heartbeat or vote: the PROOF_* flags (rule U7)
    uint32_t connection; // in a vote: the number of the sender's connection to the witness, or 0
};

enum {
    PROOF_SUPPORTED = 1,   // part of the format: always set, so that the field is never 0
    PROOF_PASSED = 2,      // no test is outstanding
    PROOF_UNREACHABLE = 4, // the sender cannot use the witness
};

// Why voting does not exclude a second leader: the override (rule U8), or a witness that has failed
// its check (rule U7).
enum { UNSAFE_SOLO = 1, UNSAFE_WITNESS = 2 };

// A layout up to SHARDS_MAX is the number of shards, and a higher one is a hash of their names.
enum { SHARDS_MAX = 1024, SHARD_BITMAP_MAX = SHARDS_MAX / 8 };

struct shard_bitmap {
    const uint8_t *bytes; // shard s is bit s % 8 of byte s / 8
    size_t len;           // at most SHARD_BITMAP_MAX
};

// Fields that only `shards` has. It also uses `seq` and `for_ms` of struct lease_fields.
struct shard_fields {
    int64_t layout;
    struct shard_bitmap owns, wants;
};

struct history {
    size_t count;
    struct name names[HISTORY_MAX]; // newest first
};

// A node's configured priority for becoming the steady leader and for being first in the member
// list (rule S3). `never` overrides the other fields.
struct preference {
    uint8_t prefer; // 0 to PREFER_MAX
    bool never;
    bool preempt;
};

enum { PREFER_MAX = 100 };

// The nodes of a member list in order, with per-member arrays. A NULL array means all zeros.
struct members {
    size_t count;
    const struct name *names;
    const uint32_t *preferences; // each member's preference, as a number (rule S3)
    // One flag per member: 1 if the member has not yet confirmed that it has stopped its old work
    // (rule S4). Element 0 is an extra flag for all nodes that are not in the member list.
    const uint32_t *waits;
    const uint32_t *away_s; // each member's remaining planned absence, in seconds (rule S5)
};

enum { AWAY_MAX_S = 604800 }; // longest absence that a node may announce: a week

// Protocol versions (rule O1).
enum { RULES_CURRENT = 5, RULES_MAX = 1000000 };

// How many nodes use a parameter set (rule V1). A `vers` without this information counts as
// USE_GROUP.
enum params_usage {
    USE_GROUP, // several nodes
    USE_LONE,  // only the sender
    USE_NONE,  // the sender knows of no beacon that was sent with the set
};

// Storage for the arrays of a struct members.
struct members_buffer {
    struct name names[MEMBERS_MAX];
    uint32_t preferences[MEMBERS_MAX];
    uint32_t waits[MEMBERS_MAX + 1];
    uint32_t away_s[MEMBERS_MAX];
};

struct message {
    enum message_type type;
    // The sender's name. In a member list this is the list's publisher, and a `hist` leaves it
    // unset.
    struct name node;
    // The sender's group parameters. This and the following fields belong to `vers`, unless noted.
    struct params params;
    enum params_usage use; // how many nodes use `params`
    // Random id of the sending process, from 1 to NONCE_MAX, or 0 if absent. Application and lease
    // messages carry it too.
    uint64_t nonce;
    bool unready; // the sender is not ready
    // The message is a query, which discovers Python nodes: its outdated parameter version makes
    // them respond (rule X1).
    bool asks;
    bool left;    // the sender leaves the group
    bool failed;  // with `left`: the sender's program has failed (rule J2)
    bool minimal; // the sender needs member lists only after a change (rule S9)
    // The sender's chosen successor, if any: for the turn in a `vers` (rule H2), or for the steady
    // role in a `release` (rule L5).
    struct name successor;
    struct name follows; // the head that the sender is about to replace early, if any (rule W2)
    struct preference preference; // the sender's own (rule S3)
    uint32_t away_s;              // seconds for which the sender may be absent, or 0 (rule S5)
    // The sender's protocol version, or 0. A turn holder's member list carries it too (rule O1).
    uint32_t rules;
    // In a beacon or `hist`: the head's value, which breaks ties (rule P1).
    struct value value;
    // In a beacon or `hist`: the latest beacon senders, newest first. Never empty.
    struct history history;
    // The member list's sequence number, 1 to VIEW_MAX. In a `drained` message: the sender has
    // stopped all work that was assigned by the lists up to this number.
    int64_t view;
    bool settled; // membership is stable, so each member may take its index (rule S2)
    // The member list was settled before, although it is not in this message. Members may therefore
    // still be working under the indexes that it gave (rule S4).
    bool shared;
    // The sender's position in the member list, if it is pending or holds the turn; otherwise 0.
    uint32_t turn;
    struct members members; // the member list's nodes, at least one
    const uint8_t *data;    // payload of an application (`tell`) message
    size_t data_len;
#if CORE_HAS_LEASE
    // The epoch (fencing token), or 0 (rule L8). Lease messages carry the sender's own epoch;
    // `vers` and member lists carry the highest epoch that the sender knows.
    int64_t epoch;
    struct lease_fields lease; // for lease messages; `vers` and `shards` use a few of its fields
    struct shard_fields shards;
#endif
};

// Whether the message is a `release` that carries a vote (rule U2).
static inline bool message_is_vote(const struct message *m)
{
#if CORE_HAS_LEASE
    return m->type == MESSAGE_RELEASE && m->lease.to != 0;
#else
    (void)m;
    return false;
#endif
}

// Resets the optional fields. Cheaper than zeroing the message, which contains the history array.
void message_clear(struct message *m);

// Why a packet was dropped (rule M2).
enum drop {
    DROP_NONE,
    DROP_TOO_LONG,  // over 4 KiB
    DROP_MALFORMED, // not exactly one complete CBOR or MessagePack item
    DROP_TRAILING,  // bytes after the map
    DROP_NOT_A_MAP,
    DROP_KEY,        // a non-text or duplicate key, or over 64 keys
    DROP_ENCODING,   // indefinite length, a CBOR tag, or invalid UTF-8
    DROP_TOO_DEEP,   // nested deeper than 8
    DROP_TYPE,       // the type key `t` is missing or unknown, or the type is on the wrong channel
    DROP_MISSING,    // a required key is missing
    DROP_VALUE_TYPE, // a value has the wrong type for its key
    DROP_BOUNDS,     // a number or a set of parameters out of bounds
    DROP_NAME,       // invalid node name
    DROP_VALUE,      // the node's value is over 256 bytes, a map, or not finite
    // The history is empty, has over 64 names or a duplicate, or in a beacon does not begin with
    // the sender.
    DROP_HISTORY,
    // The member list is empty, has over 512 names or a duplicate, or has more per-member numbers
    // than names.
    DROP_MEMBERS,
    DROP_LOCKED,         // the message has other group parameters, but the local ones are locked
    DROP_OWN_NAME,       // from another node with this node's name
    DROP_OVERRUN,        // the receive queue overflowed
    DROP_ENCRYPTED,      // the packet is encrypted, but this node has no key
    DROP_UNENCRYPTED,    // the packet is not encrypted, but this node requires encryption
    DROP_AUTHENTICATION, // authentication failed: wrong key or modified packet
    DROP_REPLAY,         // replay of an encrypted packet
    DROP_COUNT
};

const char *drop_text(enum drop reason);

#endif
