// SPDX-License-Identifier: MIT
// Decides the order in which the agents of a group act, and how long each waits for those before it
// (rule T4). It also decides which agent writes a retained topic (rule T9).
//
// No messages settle that order. Each agent derives it from the agents that it has as present, and
// from their "traits": the bits in each of their messages that show what they can do.
#include "member_parts.h"

enum {
    MEMBERS_PER_GAP = 32, // the unit of the waits grows by a gap for so many members (rule M5)
    RANK_GAPS = 2,        // an agent's time to observe a change, publish it and send the row
    FULL_RANKS = 3,       // only so many agent ranks add RANK_GAPS; each further one adds one step
    STEPS_PER_GAP = 4,
};

// The classes of rule T4. An agent of a lower class acts first.
enum agent_class {
    CLASS_READY,    // the agent publishes, and its own join is on the topic
    CLASS_NEW,      // the agent's join is not on the topic, so it may lack rows, or be unknown
    CLASS_FAILING,  // the agent cannot publish at present
    CLASS_OBSERVER, // the agent only listens, so the others do not know of it
    CLASS_WITHOUT_TOPIC,
    CLASSES,
};

// The tiers of rule T9. Within a tier, the writers are ordered by their class.
enum { TIER_STATIONS_PUBLISHER, TIER_STATION_AGENT, TIER_OTHER };

unsigned agents_own_traits(const struct member_register *m)
{
    unsigned traits = m->facts.traits | TRAIT_ROWS;
    if (!m->facts.has_topic) {
        return traits;
    }

    // Rule T4: an agent that cannot publish lets the others go first.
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
    // An agent that sleeps or has left cannot act.
    if (entry->observed.state != NAME_ONLINE) {
        return false;
    }
    if (entry->observed.is_present) {
        return true;
    }
    // Rule R2: a stopping broker sends all wills, which would make each agent the first. A lost
    // agent therefore counts until the broker has acknowledged a later request.
    return m->facts.acked_request_ns < entry->member.left_ns;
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
    // Rule R9: a forgotten agent is not expected back, so nothing waits for it.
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

// Returns the agent's class by rule T4. `entry` is NULL for an observer.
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

// Rule T9: returns a number by which the writers of a retained topic are ordered. Station agents
// come first, because their summary counts the stations.
static int writer_class_of(const struct register_entry *entry, unsigned traits)
{
    if ((traits & TRAIT_PUBLISHES_STATIONS) != 0) {
        return TIER_STATIONS_PUBLISHER * CLASSES;
    }
    if ((traits & TRAIT_STATIONS) != 0) {
        return TIER_STATION_AGENT * CLASSES + class_of(entry, traits);
    }
    return TIER_OTHER * CLASSES + class_of(entry, traits);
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
    int own_class = INT16_MAX; // without the trait, this agent comes after all that have it
    if ((traits & trait) != 0) {
        own_class = classify(own, traits);
    }

    int count = 0;
    FOR_ENTRIES (entry, &m->names) {
        if (!agents_is_peer(m, entry, trait)) {
            continue;
        }
        int order = classify(entry, entry->row.traits) - own_class;
        if (order == 0) {
            order = strcmp(entry->name, m->facts.self);
        }
        if (order < 0) {
            count++;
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

int64_t agents_due_ns(const struct member_register *m, int64_t since_ns)
{
    // Rule T4: after an interruption, the others' rows and traits must arrive first.
    const int64_t ready_ns = MAX(since_ns, m->caught_up_ns);
    if (m->agent_rank == 0) {
        return ready_ns;
    }

    // Rule T4: the wait begins again at another agent's progress, so that agent gets its time for
    // each change.
    const int64_t begin_ns = MAX(ready_ns, m->peer_progress_ns);
    const int full_ranks = MIN(m->agent_rank, FULL_RANKS);
    const int steps = full_ranks * RANK_GAPS * STEPS_PER_GAP + (m->agent_rank - full_ranks);
    return begin_ns + steps * agents_gap_ns(m) / STEPS_PER_GAP;
}

int64_t agents_response_ns(const struct member_register *m)
{
    // Rule T6: the first agent responds at once, which normally spares the others their responses.
    if (m->agent_rank == 0) {
        return 0;
    }
    return agents_gap_ns(m) / 2 + m->agent_rank * m->facts.gap_ns / STEPS_PER_GAP;
}

bool member_register_is_writer(const struct member_register *m, enum agent_trait trait)
{
    // Rule T9: until this agent has caught up, it may not know of the agents before it.
    if (!m->is_hearing || m->facts.now.ns < m->caught_up_ns) {
        return false;
    }
    return count_before(m, trait, writer_class_of) == 0;
}
