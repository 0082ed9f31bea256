// SPDX-License-Identifier: MIT
// Recognizes the messages that their sender's `left` has overtaken (rule H1). Serf's gossip prefers
// new events, so the `init` and `vers` of a short-lived process can both follow its `left`, and
// would look like a return. The events of one sender have rising Lamport times, which show the
// order in which they were sent.
#ifndef LIB_GROUP_OVERTAKEN_H
#define LIB_GROUP_OVERTAKEN_H

#include "core/base/message.h"

enum { OVERTAKEN_DEPARTURES = 8 };

// The latest departures from a group. Zero-initialize it.
struct overtaken {
    struct overtaken_departure {
        uint64_t name_hash, nonce;
        uint64_t lamport_time; // of the `left`, or 0 for a farewell
        int64_t until_ns;
    } departures[OVERTAKEN_DEPARTURES];
    unsigned next;
};

// Records a `left`. Its `lamport_time` is 0 if it stands for a farewell (rule J2).
void overtaken_note_left(struct overtaken *overtaken, const struct message *left,
                         uint64_t lamport_time, int64_t now_ns);

// Whether the message only announces its sender, and was sent before a recorded `left`. Messages
// about roles and those of the application never count, because they still have to take effect.
// Nor does a `vers` with parameters above this node's `params_version`.
bool overtaken_is_outdated(const struct overtaken *overtaken, const struct message *m,
                           uint64_t lamport_time, int64_t params_version, int64_t now_ns);

#endif
