// SPDX-License-Identifier: MIT
// The other agents of the group: the agent rank, which orders who acts first (rule T4), and who
// writes a retained topic (rule T9).
#include "member_parts.h"

enum {
    MEMBERS_PER_GAP = 32, // each so many members add a gap to the unit of the waits, as in rule M5
    RANK_GAPS = 2,        // an agent's time to observe a change, publish it and send the row
    FULL_RANKS = 3,       // only so many agent ranks add RANK_GAPS; each further one adds one step
    STEPS_PER_GAP = 4,
};

// The classes of rule T4. An agent of a lower class acts first.
enum agent_class {
    CLASS_READY,   // the agent publishes, and its own join is on the topic
    CLASS_NEW,     // the agent's join is not on the topic, so it may lack rows, or be unknown
    CLASS_FAILING, // the agent cannot publish at present
    CLASS_OBSERVER,
    CLASS_WITHOUT_TOPIC,
    CLASSES,
};

unsigned agents_own_traits(const struct member_register *m)
{
    unsigned traits = m->facts.traits | TRAIT_ROWS;
    if (!m->facts.has_topic) {
        return traits;
    }
    if (m->events.is_failing || !m->facts.is_connected) {
        traits |= TRAIT_FAILING;
    }
    return traits | TRAIT_TOPIC;
}

bool agents_is_peer(const struct member_register *m, const struct register_entry *entry,
                    unsigned trait)
{
    if ((entry->row.traits & trait) == 0 || is_self(m, entry)) {
        return false;
    }
    if (entry->observed.state != NAME_ONLINE) {
        return false;
    }
    // Rule R2: a stopping broker sends all wills, which would make each agent the first.
    return entry->observed.is_present || m->facts.acked_request_ns < entry->member.left_ns;
}

bool agents_has_peer(const struct member_register *m, unsigned trait)
{
    FOR_ENTRIES (entry, &m->names) {
        if (agents_is_peer(m, entry, trait)) {
            return true;
        }
    }
    return false;
}

bool agents_is_unheard_publisher(const struct member_register *m,
                                 const struct register_entry *entry)
{
    if ((entry->row.traits & TRAIT_TOPIC) == 0 || is_self(m, entry)) {
        return false;
    }
    return entry->member.is_unheard && entry->row.state != NAME_FORGOTTEN;
}

bool agents_has_unheard_publisher(const struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        if (agents_is_unheard_publisher(m, entry)) {
            return true;
        }
    }
    return false;
}

// `entry` is NULL for an observer.
static int class_of(const struct register_entry *entry, unsigned traits)
{
    if ((traits & TRAIT_TOPIC) == 0) {
        return CLASS_WITHOUT_TOPIC;
    }
    if (entry == NULL) {
        return CLASS_OBSERVER;
    }
    if ((traits & TRAIT_FAILING) != 0) {
        return CLASS_FAILING;
    }
    return entry->row.topic.is_join ? CLASS_READY : CLASS_NEW;
}

// A station agent comes first as a writer, because its summary counts the stations.
static int writer_class_of(const struct register_entry *entry, unsigned traits)
{
    if ((traits & TRAIT_PUBLISHES_STATIONS) != 0) {
        return 0;
    }
    const int tier = (traits & TRAIT_STATIONS) != 0 ? 1 : 2;
    return tier * CLASSES + class_of(entry, traits);
}

// Counts the agents with that trait that come before this one: by class, and then by name.
static int count_before(const struct member_register *m, unsigned trait,
                        int (*classify)(const struct register_entry *, unsigned))
{
    const struct register_entry *own = NULL;
    if (!m->facts.is_observer) {
        own = register_find(&m->names, m->facts.self);
    }
    const unsigned traits = agents_own_traits(m);
    const int own_class = (traits & trait) != 0 ? classify(own, traits) : INT16_MAX;
    int count = 0;
    FOR_ENTRIES (entry, &m->names) {
        if (agents_is_peer(m, entry, trait)) {
            const int order = classify(entry, entry->row.traits) - own_class;
            count += order < 0 || (order == 0 && strcmp(entry->name, m->facts.self) < 0);
        }
    }
    return count;
}

void agents_update_rank(struct member_register *m)
{
    m->agent_rank = count_before(m, TRAIT_ROWS, class_of);
}

int64_t agents_gap_ns(const struct member_register *m)
{
    return m->facts.gap_ns * (1 + m->facts.members / MEMBERS_PER_GAP);
}

int64_t agents_due_ns(const struct member_register *m, int agent_rank, int64_t since_ns)
{
    if (agent_rank == 0) {
        return MAX(since_ns, m->caught_up_ns);
    }
    // The wait begins again at another agent's progress, so that agent gets its time for each
    // change.
    const int64_t begin_ns = MAX(MAX(since_ns, m->caught_up_ns), m->peer_progress_ns);
    const int steps =
        MIN(agent_rank, FULL_RANKS) * RANK_GAPS * STEPS_PER_GAP + MAX(agent_rank - FULL_RANKS, 0);
    return begin_ns + steps * agents_gap_ns(m) / STEPS_PER_GAP;
}

int64_t agents_response_ns(const struct member_register *m)
{
    if (m->agent_rank == 0) {
        return 0;
    }
    return agents_gap_ns(m) / 2 + m->agent_rank * m->facts.gap_ns / STEPS_PER_GAP;
}

bool member_register_is_writer(const struct member_register *m, enum agent_trait trait)
{
    if (!m->is_hearing || m->facts.now.ns < m->caught_up_ns) {
        return false;
    }
    return count_before(m, trait, writer_class_of) == 0;
}
