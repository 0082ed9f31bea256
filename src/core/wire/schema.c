// SPDX-License-Identifier: MIT
#include "schema.h"

const struct name schema_key_names[KEYS_NAMED] = {
    [KEY_TYPE] = {"t", 1},
    [KEY_NODE] = {"node", 4},
    [KEY_VALUE] = {"value", 5},
    [KEY_HISTORY] = {"history", 7},
    [KEY_VERSION] = {"version", 7},
    [KEY_CYCLE] = {"cycle", 5},
    [KEY_GAP] = {"gap", 3},
    [KEY_NODES] = {"nodes", 5},
    [KEY_SPLITS] = {"splits", 6},
    [KEY_N_HOSTS] = {"n_hosts", 7},
    [KEY_FORCE_IN] = {"force_in", 8},
    [KEY_NONCE] = {"nonce", 5},
    [KEY_LEFT] = {"left", 4},
    [KEY_SUCCESSOR] = {"heir", 4},
    [KEY_FOLLOWS] = {"follows", 7},
    [KEY_READY] = {"ready", 5},
    [KEY_PREFER] = {"prefer", 6},
    [KEY_NEVER] = {"never", 5},
    [KEY_PREEMPT] = {"preempt", 7},
    [KEY_MINIMAL] = {"minimal", 7},
    [KEY_AWAY] = {"away", 4},
    [KEY_RULES] = {"rules", 5},
    [KEY_USED] = {"used", 4},
    [KEY_OVERRIDE] = {"override", 8},
    [KEY_VIEW] = {"view", 4},
    [KEY_SETTLED] = {"settled", 7},
    [KEY_MEMBERS] = {"members", 7},
    [KEY_PREFERENCES] = {"wishes", 6},
    [KEY_WAITS] = {"waits", 5},
    [KEY_SHARED] = {"shared", 6},
    [KEY_TURN] = {"turn", 4},
    [KEY_DATA] = {"data", 4},
#if CORE_HAS_LEASE
    [KEY_EPOCH] = {"epoch", 5},
    [KEY_SEQ] = {"seq", 3},
    [KEY_FOR] = {"for", 3},
    [KEY_LAYOUT] = {"layout", 6},
    [KEY_OWNS] = {"owns", 4},
    [KEY_WANTS] = {"wants", 5},
    [KEY_DEPUTY] = {"deputy", 6},
    [KEY_LATE] = {"late", 4},
    [KEY_HEARD] = {"heard", 5},
    [KEY_OFFER] = {"offer", 5},
    [KEY_ALONE] = {"alone", 5},
    [KEY_BACKED] = {"backed", 6},
    [KEY_PASSIVE] = {"passive", 7},
    [KEY_WORK] = {"work", 4},
    [KEY_NEXT] = {"next", 4},
    [KEY_ASK] = {"ask", 3},
    [KEY_VOTERS] = {"voters", 6},
    [KEY_TO] = {"to", 2},
    [KEY_WITNESS] = {"witness", 7},
    [KEY_UNSAFE] = {"unsafe", 6},
    [KEY_PROOF] = {"proof", 5},
    [KEY_CONNECTION] = {"conn", 4},
    [KEY_FAILED] = {"failed", 6},
#endif
};

const struct name schema_type_names[TYPES] = {
    [MESSAGE_INIT] = {"init", 4},     [MESSAGE_VERS] = {"vers", 4},
    [MESSAGE_PING] = {"ping", 4},     [MESSAGE_HIST] = {"hist", 4},
    [MESSAGE_VIEW] = {"view", 4},     [MESSAGE_DRAINED] = {"drained", 7},
    [MESSAGE_TELL] = {"tell", 4},
#if CORE_HAS_LEASE
    [MESSAGE_SHARDS] = {"shards", 6}, [MESSAGE_CLAIM] = {"claim", 5},
    [MESSAGE_BEAT] = {"beat", 4},     [MESSAGE_RELEASE] = {"release", 7},
    [MESSAGE_WAIT] = {"wait", 4},
#endif
};

static const enum key init_keys[] = {KEY_NODE, KEY_COUNT};
static const enum key vers_keys[] = {KEY_NODE,   KEY_VERSION, KEY_CYCLE,    KEY_GAP,  KEY_NODES,
                                     KEY_SPLITS, KEY_N_HOSTS, KEY_FORCE_IN, KEY_COUNT};
static const enum key ping_keys[] = {KEY_NODE, KEY_VALUE, KEY_HISTORY, KEY_COUNT};
static const enum key hist_keys[] = {KEY_VALUE, KEY_HISTORY, KEY_COUNT};
static const enum key view_keys[] = {KEY_NODE, KEY_VIEW, KEY_SETTLED, KEY_MEMBERS, KEY_COUNT};
static const enum key drained_keys[] = {KEY_NODE, KEY_VIEW, KEY_COUNT};
static const enum key tell_keys[] = {KEY_NODE, KEY_NONCE, KEY_DATA, KEY_COUNT};
#if CORE_HAS_LEASE
static const enum key shards_keys[] = {KEY_NODE, KEY_NONCE,  KEY_SEQ,  KEY_EPOCH,
                                       KEY_FOR,  KEY_LAYOUT, KEY_COUNT};
static const enum key lease_keys[] = {KEY_NODE, KEY_NONCE, KEY_SEQ, KEY_EPOCH, KEY_FOR, KEY_COUNT};
static const enum key release_keys[] = {KEY_NODE, KEY_NONCE, KEY_SEQ, KEY_EPOCH, KEY_COUNT};
#endif
const enum key *const schema_required_keys[TYPES] = {
    [MESSAGE_INIT] = init_keys,     [MESSAGE_VERS] = vers_keys,
    [MESSAGE_PING] = ping_keys,     [MESSAGE_HIST] = hist_keys,
    [MESSAGE_VIEW] = view_keys,     [MESSAGE_DRAINED] = drained_keys,
    [MESSAGE_TELL] = tell_keys,
#if CORE_HAS_LEASE
    [MESSAGE_SHARDS] = shards_keys, [MESSAGE_CLAIM] = lease_keys,
    [MESSAGE_BEAT] = lease_keys,    [MESSAGE_RELEASE] = release_keys,
    [MESSAGE_WAIT] = lease_keys,
#endif
};
