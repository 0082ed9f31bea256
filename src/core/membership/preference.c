// SPDX-License-Identifier: MIT
#include "preference.h"

#include "view_timer.h"

// Views encode a preference as one number: `prefer`, plus NUMBER_PREEMPT for `preempt`, or
// NUMBER_NEVER.
enum { NUMBER_PREEMPT = 128, NUMBER_NEVER = 255 };

static uint32_t number_of(struct preference wish)
{
    return wish.never ? NUMBER_NEVER : wish.prefer + (wish.preempt ? NUMBER_PREEMPT : 0U);
}

static struct preference wish_of(uint32_t number)
{
    uint32_t prefer = number % NUMBER_PREEMPT;
    if (number == NUMBER_NEVER) {
        return (struct preference){.never = true};
    }
    return (struct preference){.prefer = (uint8_t)(prefer < PREFER_MAX ? prefer : PREFER_MAX),
                               .preempt = number >= NUMBER_PREEMPT};
}

struct preference preference_normalize(struct preference wish)
{
    return wish_of(number_of(wish));
}

void preference_received(struct engine *e, node_id id, struct preference wish)
{
    struct node *node = nodes_get(&e->nodes, id);
    uint32_t before = number_of(node->wish);
    node->wish = preference_normalize(wish);
    if (number_of(node->wish) != before) {
        view_timer_publish_soon(e);
    }
}

bool preference_adopt(struct engine *e, const struct members *members)
{
    bool is_wrong = false;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t number = members->wishes != NULL ? members->wishes[i] : 0;
        node_id id = e->places.ids[i];
        if (id == SELF) {
            is_wrong = number != number_of(e->config.wish);
        } else if (id != NODE_ABSENT) {
            preference_received(e, id, wish_of(number));
        }
    }
    return is_wrong;
}

const uint32_t *preference_encode_all(const struct engine *e, uint32_t numbers[MEMBERS_MAX])
{
    uint32_t any = 0;
    for (uint32_t i = 0; i < e->places.count; i++) {
        numbers[i] = number_of(nodes_get(&e->nodes, e->places.ids[i])->wish);
        any |= numbers[i];
    }
    return any != 0 ? numbers : NULL;
}

bool preference_is_set(const struct node *node)
{
    return number_of(node->wish) != 0;
}

uint32_t preference_choose_first(const struct engine *e, const node_id *ids, uint32_t count,
                                 bool is_led)
{
    struct preference leader = nodes_get(&e->nodes, ids[0])->wish;
    bool stays = is_led && !leader.never;
    uint32_t first = stays ? 0 : count;
    int most = stays ? leader.prefer : -1;
    for (uint32_t i = 0; i < count; i++) {
        struct preference wish = nodes_get(&e->nodes, ids[i])->wish;
        bool may = !wish.never && (!stays || wish.preempt);
        if (may && wish.prefer > most) {
            first = i;
            most = wish.prefer;
        }
    }
    return first;
}
