// SPDX-License-Identifier: MIT
// The keys and types of messages on the wire (rule M1), shared by the decoder and the encoder.
#ifndef CORE_WIRE_SCHEMA_H
#define CORE_WIRE_SCHEMA_H

#include "core/base/message.h"

enum key {
    KEY_TYPE,
    KEY_NODE,
    KEY_VALUE,
    KEY_HISTORY,
    KEY_VERSION,
    KEY_CYCLE,
    KEY_GAP,
    KEY_NODES,
    KEY_SPLITS,
    KEY_N_HOSTS,
    KEY_FORCE_IN,
    KEY_OVERRIDE,
    KEY_NONCE,
    KEY_READY,
    KEY_LEFT,
    KEY_SUCCESSOR,
    KEY_FOLLOWS,
    KEY_PREFER,
    KEY_NEVER,
    KEY_PREEMPT,
    KEY_MINIMAL,
    KEY_AWAY,
    KEY_RULES,
    KEY_USED,
    KEY_VIEW,
    KEY_SETTLED,
    KEY_MEMBERS,
    KEY_PREFERENCES,
    KEY_WAITS,
    KEY_SHARED,
    KEY_TURN,
    KEY_DATA,
    KEY_EPOCH,
    KEY_SEQ,
    KEY_FOR,
    KEY_LAYOUT,
    KEY_OWNS,
    KEY_WANTS,
    KEY_DEPUTY,
    KEY_LATE,
    KEY_HEARD,
    KEY_OFFER,
    KEY_ALONE,
    KEY_BACKED,
    KEY_PASSIVE,
    KEY_WORK,
    KEY_NEXT,
    KEY_ASK,
    KEY_VOTERS,
    KEY_TO,
    KEY_WITNESS,
    KEY_UNSAFE,
    KEY_PROOF,
    KEY_CONNECTION,
    KEY_FAILED, // of `vers`; a build without leases reports no reason for a leave
    KEY_COUNT
};

// The number of message types and keys in this build. The lease types and keys come last in their
// enums, so that a build without leases can omit them.
enum {
    TYPES = CORE_HAS_LEASE ? MESSAGE_WAIT + 1 : MESSAGE_SHARDS,
    KEYS_NAMED = CORE_HAS_LEASE ? KEY_COUNT : KEY_EPOCH,
};

// The parameter version sent to discover Python nodes. It is lower than any real version, so they
// respond with their own parameters (rule J1).
enum { VERSION_PROBE = -1 };

extern const struct name schema_key_names[KEYS_NAMED];
extern const struct name schema_type_names[TYPES];
// The required keys of each message type, in the order in which they are written; the type key `t`
// is written last. Each list ends with KEY_COUNT.
extern const enum key *const schema_required_keys[TYPES];

// Returns the length of `numbers` without trailing zeros; 0 for NULL.
static inline size_t count_numbers(const uint32_t *numbers, size_t count)
{
    if (numbers == NULL) {
        return 0;
    }
    while (count > 0 && numbers[count - 1] == 0) {
        count--;
    }
    return count;
}

#endif
