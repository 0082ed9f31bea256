// SPDX-License-Identifier: MIT
// Decides how an agent that has started looks for a member that may be a node of the Python package
// asyncactor (rule X1). Such a node answers no question, and is silent while it is outside the
// ring. Its row is therefore all that the agent knows of it, until the node gets a turn.
#include "member_parts.h"

enum {
    // A Python node on the ring sends before an outsider, which then rarely enters.
    PYTHON_WAIT_CYCLES = 120,
    // An agent must enter a full ring before it can take its turn twice.
    FULL_RING_WAIT_ROUNDS = 3,
    // Each outsider that enters first costs a round. A longer wait would hide dead firmware.
    ENTRY_WAIT_ROUNDS_MAX = 8,
    DOUBLE_TURN_CYCLES = 3, // for both turns and the Python node's beacon
};

// Whether the member is online by its row alone, and may be a Python node. The firmware core has no
// announcement either, and must be reported soon if it is dead.
static bool may_be_python_node(const struct register_entry *entry)
{
    if (entry->row.state != NAME_ONLINE || entry->member.has_joined || !is_leave_pending(entry)) {
        return false;
    }
    return entry->details == NULL && !entry->row.is_actord;
}

void member_python_review(const struct member_register *m, struct register_entry *entry)
{
    const struct python_facts *python = &m->facts.python;
    if (!may_be_python_node(entry)) {
        return;
    }

    const int64_t round_ns = python->cycle_ns * python->full_ring_size;
    int64_t end_ns = m->started_ns + FULL_RING_WAIT_ROUNDS * round_ns;
    if (python->awaits_first_turn) {
        const int64_t last_ns = m->started_ns + ENTRY_WAIT_ROUNDS_MAX * round_ns;
        const int64_t sought_ns = m->facts.now.ns + DOUBLE_TURN_CYCLES * python->cycle_ns;
        end_ns = MAX(end_ns, MIN(sought_ns, last_ns));
    }
    // The deadline moves by one cycle at a time, because any node counts as a Python node until it
    // has introduced itself.
    if (python->is_present) {
        const int64_t last_ns = m->started_ns + python->cycle_ns * PYTHON_WAIT_CYCLES;
        end_ns = MIN(m->facts.now.ns + python->cycle_ns, last_ns);
    }
    entry->observed.deadline_ns = MAX(entry->observed.deadline_ns, end_ns);
}

bool member_register_seeks_python(const struct member_register *m)
{
    // That node's timer would run out before the outsider's.
    if (m->facts.python.is_on_ring) {
        return false;
    }
    FOR_ENTRIES (entry, &m->names) {
        if (may_be_python_node(entry)) {
            return true;
        }
    }
    return false;
}
