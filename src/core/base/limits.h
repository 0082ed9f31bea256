// SPDX-License-Identifier: MIT
// Size limits, which bound memory use. The defaults are those of doc/protocol. Firmware for small
// groups may lower them (-DCORE_RING_MAX=8, ...), and then drops messages that exceed them.
#ifndef CORE_BASE_LIMITS_H
#define CORE_BASE_LIMITS_H

#ifndef CORE_RING_MAX
#define CORE_RING_MAX 64 // maximum number of nodes on the ring
#endif
#ifndef CORE_MEMBERS_MAX
#define CORE_MEMBERS_MAX 512 // maximum number of members in a member list
#endif
#ifndef CORE_VALUE_MAX
#define CORE_VALUE_MAX 256 // maximum size of a node's value, in bytes
#endif
#ifndef CORE_PACKET_MAX
#define CORE_PACKET_MAX 4096
#endif
#ifndef CORE_NODES_MIN
#define CORE_NODES_MIN 256 // minimum node table capacity; must exceed 3 * CORE_RING_MAX
#endif
#ifndef CORE_NAME_MAX
#define CORE_NAME_MAX 64 // maximum length of a node name, in bytes
#endif
#ifndef CORE_EFFECTS_MAX
// Maximum number of outputs (messages, events, log entries) of one engine step. 8 is enough for a
// build without member lists and logging.
#define CORE_EFFECTS_MAX (CORE_HAS_LEASE ? 41 : 26)
#endif
#ifndef CORE_HAS_LEASE
// Define as 0 to build without the steady leader and the shards, which both use leases.
#define CORE_HAS_LEASE 1
#endif
#ifndef CORE_HAS_PRESENCE
#define CORE_HAS_PRESENCE true // whether a transport may list the present members when it connects
#endif
#ifndef CORE_HAS_NOTES
#define CORE_HAS_NOTES true // whether the engine reports its decisions for logging
#endif

#endif
