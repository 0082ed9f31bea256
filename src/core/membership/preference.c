// SPDX-License-Identifier: MIT
// Decides which member is first in the member list, from the settings `prefer`, `preempt` and
// `never` of all members (rule S3).
#include "preference.h"

#include "core/base/predicates.h"
#include "view_timer.h"

// Member lists encode a node's preference as one number: NUMBER_NEVER if `never` is set, otherwise
// `prefer`, plus NUMBER_PREEMPT if `preempt` is set.
enum { NUMBER_PREEMPT = 128, NUMBER_NEVER = 255 };

static uint32_t encode_preference(struct preference preference)
{
    return preference.never ? NUMBER_NEVER
                            : preference.prefer + (preference.preempt ? NUMBER_PREEMPT : 0U);
}

static struct preference decode_preference(uint32_t number)
{
    uint32_t prefer = number % NUMBER_PREEMPT;
    if (number == NUMBER_NEVER) {
        return (struct preference){.never = true};
    }
    return (struct preference){.prefer = (uint8_t)(prefer < PREFER_MAX ? prefer : PREFER_MAX),
                               .preempt = number >= NUMBER_PREEMPT};
}

struct preference preference_normalize(struct preference preference)
{
    return decode_preference(encode_preference(preference));
}

void preference_received(struct engine *e, node_id id, struct preference preference)
{
    struct node *node = nodes_get(&e->nodes, id);
    uint32_t before = encode_preference(node->preference);
    node->preference = preference_normalize(preference);
    if (encode_preference(node->preference) != before) {
        view_timer_publish_soon(e);
    }
}

// In a mass start, every node delays its `vers` at random (rule M5). The first lists can precede
// it, and then state no preference for that node.
static bool is_mass_start(const struct engine *e)
{
    return e->drain.settled_view == 0 && group_is_large(e);
}

static bool has_introduced_itself(const struct engine *e, node_id id)
{
    return id == SELF || nodes_get(&e->nodes, id)->rules != 0;
}

bool preference_adopt(struct engine *e, const struct members *members)
{
    bool is_wrong = false;
    bool may_be_outdated = is_mass_start(e);
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t number = members->preferences != NULL ? members->preferences[i] : 0;
        node_id id = e->ranks.ids[i];
        if (id == SELF) {
            is_wrong = number != encode_preference(e->config.preference);
        } else if (id != NODE_ABSENT && !(may_be_outdated && has_introduced_itself(e, id))) {
            preference_received(e, id, decode_preference(number));
        }
    }
    return is_wrong;
}

const uint32_t *preference_encode_all(const struct engine *e, uint32_t numbers[MEMBERS_MAX])
{
    uint32_t any = 0;
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        numbers[i] = encode_preference(nodes_get(&e->nodes, e->ranks.ids[i])->preference);
        any |= numbers[i];
    }
    return any != 0 ? numbers : NULL;
}

bool preference_is_set(const struct node *node)
{
    return encode_preference(node->preference) != 0;
}

uint32_t preference_choose_first(const struct engine *e, const node_id *ids, uint32_t count,
                                 bool is_led)
{
    struct preference leader = nodes_get(&e->nodes, ids[0])->preference;
    bool stays = is_led && !leader.never;
    // Its `prefer` may be higher than it seems.
    if (stays && !has_introduced_itself(e, ids[0]) && is_mass_start(e)) {
        return 0;
    }

    uint32_t first = stays ? 0 : count;
    int most = stays ? leader.prefer : -1;
    for (uint32_t i = 0; i < count; i++) {
        struct preference preference = nodes_get(&e->nodes, ids[i])->preference;
        bool may = !preference.never && (!stays || preference.preempt);
        if (may && preference.prefer > most) {
            first = i;
            most = preference.prefer;
        }
    }
    return first;
}
