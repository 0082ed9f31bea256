// SPDX-License-Identifier: MIT
// Bounds on what is kept, and so on memory. Those of PROTOCOL.md; firmware for small groups may be
// compiled with less (-DCORE_RING_MAX=8, ...), and then hears no more than that from others.
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#ifndef CORE_RING_MAX
#define CORE_RING_MAX 64 // the most that `nodes` and `splits` may be
#endif
#ifndef CORE_MEMBERS_MAX
#define CORE_MEMBERS_MAX 512 // of a view
#endif
#ifndef CORE_VALUE_MAX
#define CORE_VALUE_MAX 256 // bytes of a value
#endif
#ifndef CORE_PACKET_MAX
#define CORE_PACKET_MAX 4096
#endif
#ifndef CORE_NODES_MIN
#define CORE_NODES_MIN 256 // that a table has to have room for, and more than three rings
#endif
#ifndef CORE_NAME_MAX
#define CORE_NAME_MAX 64 // bytes of a node's name
#endif
#ifndef CORE_EFFECTS_MAX
#define CORE_EFFECTS_MAX 26 // more than one step can cause; without views and notes 8 are
#endif
#ifndef CORE_HAS_LEASE
#define CORE_HAS_LEASE 1 // 0 leaves the steady leader's state and messages out
#endif
#ifndef CORE_HAS_PRESENCE
#define CORE_HAS_PRESENCE true // a transport may announce members at link-up
#endif
#ifndef CORE_HAS_NOTES
#define CORE_HAS_NOTES true // decisions are told, for a log
#endif

#endif
