// SPDX-License-Identifier: MIT
#include "overtaken.h"
#include "base/util/time_units.h"

// After this time the transport itself drops events that are older than the `left`. A restarted
// Serf agent may count from the start, so an old Lamport time must not be kept.
#define KEEP_NS (3 * NS_PER_S)

void overtaken_note_left(struct overtaken *overtaken, const struct message *left,
                         uint64_t lamport_time, int64_t now_ns)
{
    overtaken->departures[overtaken->next] =
        (struct overtaken_departure){.name_hash = name_hash(left->node),
                                     .nonce = left->nonce,
                                     .lamport_time = lamport_time,
                                     .until_ns = now_ns + KEEP_NS};
    overtaken->next = (overtaken->next + 1) % OVERTAKEN_DEPARTURES;
}

static bool only_announces(const struct message *m, int64_t params_version)
{
    // A `release` without an epoch is a member's heartbeat (rule H5), unless it is a vote.
    if (m->type == MESSAGE_RELEASE) {
        return m->epoch == 0 && !message_is_vote(m);
    }
    // A `vers` may bring parameters that were set just before the sender stopped.
    if (m->type == MESSAGE_VERS) {
        return !m->left && m->params.version <= params_version;
    }
    return m->type == MESSAGE_INIT;
}

static bool precedes(const struct message *m, uint64_t lamport_time,
                     const struct overtaken_departure *departure)
{
    // An `init` has no nonce, so only its time tells it from that of a new process.
    if (m->type == MESSAGE_INIT) {
        return lamport_time < departure->lamport_time;
    }
    if (m->nonce != departure->nonce) {
        return false;
    }

    // A farewell follows all packets of its link, and a new link has a new nonce.
    return departure->lamport_time == 0 || lamport_time < departure->lamport_time;
}

bool overtaken_is_outdated(const struct overtaken *overtaken, const struct message *m,
                           uint64_t lamport_time, int64_t params_version, int64_t now_ns)
{
    if (!only_announces(m, params_version)) {
        return false;
    }
    uint64_t hash = name_hash(m->node);
    for (size_t i = 0; i < OVERTAKEN_DEPARTURES; i++) {
        const struct overtaken_departure *departure = &overtaken->departures[i];
        bool applies = departure->name_hash == hash && now_ns < departure->until_ns;
        if (applies && precedes(m, lamport_time, departure)) {
            return true;
        }
    }
    return false;
}
