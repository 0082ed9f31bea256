// SPDX-License-Identifier: MIT
#include "turn_use.h"

#include "group.h"

#include <sys/param.h>

// A turn has no holder if it has not begun this long after the last one. That is later than any
// scheduled beacon (rule D1), and early enough for stations to miss no beacons.
enum { OVERDUE_CYCLES = 1, OVERDUE_GAPS = 5 };

void turn_use_init(struct actor *actor)
{
    const struct actor_link_config *link = &actor->link->config;
    bool is_program = !link->is_agent && link->station == NULL;
    actor->turn_use = (struct turn_use){.need = is_program ? TURNS_USED : TURNS_KEPT};
}

void turn_use_note_slot(struct actor *actor, const struct event *slot, int64_t now_ns)
{
    struct turn_use *use = &actor->turn_use;
    const struct params *params = engine_params(actor->engine);
    use->overdue_ns = now_ns + OVERDUE_CYCLES * params->cycle_ns + OVERDUE_GAPS * params->gap_ns;
    if (name_is_none(slot->who)) {
        use->vacant_ns = now_ns;
    } else if (!name_equal(slot->who, name_of(actor->link->config.name))) {
        use->saw_other_holder = true;
    }
}

// --- The facts -----------------------------------------------------------------------------------

static bool uses_turns(const struct actor *actor)
{
    bool has_asked = (actor->requests.reviewed & ACTOR_ROLE_TURN) != 0;
    return has_asked || actor->turn_use.need == TURNS_USED;
}

// Whether this node would take turns for which it has no use.
static bool has_spare_turns(const struct actor *actor)
{
    if (actor->turn_use.need != TURNS_SPARE || uses_turns(actor)) {
        return false;
    }
    // Elsewhere, its turns are a node's signs of life.
    if (!actor->requests.has_broker || actor->link->config.transport_count != 1) {
        return false;
    }
    // Only a turn that is taken twice lets an unknown Python node send (rule X1).
    if (actor->seeks_python) {
        return false;
    }
    // A node that withholds its value takes no shards.
    if (actor->shards != NULL) {
        return false;
    }
    if (actor->turn_use.is_unhealthy || !engine_is_enabled(actor->engine)) {
        return false;
    }
    return !value_is_null(engine_value(actor->engine));
}

static bool is_ready_user(const struct actor *actor, const struct member_status *other)
{
    if (other->is_unready || other->back_by_ns != 0) {
        return false;
    }
    // A member that has lost power stays one for minutes. One that was never heard may be disabled.
    if (other->heard_ns <= actor->turn_use.vacant_ns) {
        return false;
    }
    return other->is_python ||
           peers_has_flag(&actor->link->peers, other->name.text, PEER_USES_TURNS, actor->group);
}

static bool has_ready_user(const struct actor *actor)
{
    struct member_status other;
    for (uint32_t at = 0; engine_next_member(actor->engine, &at, &other);) {
        if (is_ready_user(actor, &other)) {
            return true;
        }
    }
    return false;
}

// --- The rule ------------------------------------------------------------------------------------

static bool begins_to_withhold(const struct actor *actor)
{
    // Waiting for another node's turn cuts none short, and leaves no turn without a holder.
    if (!actor->turn_use.saw_other_holder || engine_tagged_until_ns(actor->engine) != 0) {
        return false;
    }
    return has_spare_turns(actor) && has_ready_user(actor);
}

static bool goes_on_withholding(struct actor *actor, int64_t now_ns)
{
    struct turn_use *use = &actor->turn_use;
    if (!has_spare_turns(actor)) {
        return false;
    }
    if (now_ns >= use->overdue_ns) {
        use->vacant_ns = now_ns;
        use->overdue_ns = NEVER;
    }

    // All agents notice at the same moment that the last user has gone. Without a random delay,
    // they would all send a beacon.
    if (has_ready_user(actor)) {
        use->return_ns = NEVER;
    } else if (use->return_ns == NEVER) {
        int64_t gap_ms = engine_params(actor->engine)->gap_ns / NS_PER_MS;
        use->return_ns = now_ns + link_random(actor->link) % gap_ms * NS_PER_MS;
    }
    return now_ns < use->return_ns;
}

static void update_record(struct actor *actor)
{
    unsigned flags = 0;
    // Only an agent on a broker reads the flag, and Serf has little room for a record.
    if (uses_turns(actor) && actor->requests.has_broker) {
        flags = 1U << PEER_USES_TURNS;
    }
    // This flag stays while the agent takes turns again, which saves a record at each change.
    if (actor->turn_use.has_withheld && has_spare_turns(actor)) {
        flags = 1U << PEER_SPARES_TURNS;
    }

    if (flags != actor->handle.peer_flags) {
        actor->handle.peer_flags = flags;
        announce_soon(actor->link);
    }
}

bool turn_use_review(struct actor *actor, int64_t now_ns)
{
    struct turn_use *use = &actor->turn_use;
    const bool withheld = use->withholds;
    if (withheld) {
        use->withholds = goes_on_withholding(actor, now_ns);
    } else if (begins_to_withhold(actor)) {
        use->withholds = use->has_withheld = true;
        use->return_ns = NEVER;
    }
    use->saw_other_holder = false;
    update_record(actor);

    if (use->withholds == withheld) {
        return false;
    }
    link_log(actor->link, ACTOR_LOG_INFO, "%s: this node %s", actor->group,
             use->withholds ? "leaves the turns to the members that use them"
                            : "no longer leaves the turns to other members");
    return true;
}

struct input turn_use_health(const struct turn_use *use, int64_t now_ns)
{
    return (struct input){
        .type = INPUT_HEALTH, .now_ns = now_ns, .number = !use->is_unhealthy && !use->withholds};
}

int64_t turn_use_deadline_ns(const struct turn_use *use)
{
    return use->withholds ? MIN(use->overdue_ns, use->return_ns) : NEVER;
}
