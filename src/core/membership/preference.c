// SPDX-License-Identifier: MIT
#include "preference.h"

#include "view_timer.h"

// Views encode a preference as one number: `prefer`, plus NUMBER_PREEMPT for `preempt`, or
// NUMBER_NEVER.
enum { NUMBER_PREEMPT = 128, NUMBER_NEVER = 255 };

static uint32_t number_of(struct wish wish)
{
    return wish.never ? NUMBER_NEVER : wish.prefer + (wish.preempt ? NUMBER_PREEMPT : 0U);
}

static struct wish wish_of(uint32_t number)
{
    uint32_t prefer = number % NUMBER_PREEMPT;
    if (number == NUMBER_NEVER) {
        return (struct wish){.never = true};
    }
    return (struct wish){.prefer = (uint8_t)(prefer < PREFER_MAX ? prefer : PREFER_MAX),
                         .preempt = number >= NUMBER_PREEMPT};
}

struct wish wish_normal(struct wish wish)
{
    return wish_of(number_of(wish));
}

void wishes_heard(struct engine *e, node_id id, struct wish wish)
{
    struct node *node = nodes_get(&e->nodes, id);
    uint32_t before = number_of(node->wish);
    node->wish = wish_normal(wish);
    if (number_of(node->wish) != before) {
        publish_soon(e);
    }
}

bool wishes_take(struct engine *e, const struct members *members)
{
    bool is_wrong = false;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t number = members->wishes != NULL ? members->wishes[i] : 0;
        node_id id = e->places.ids[i];
        if (id == SELF) {
            is_wrong = number != number_of(e->config.wish);
        } else if (id != NODE_ABSENT) {
            wishes_heard(e, id, wish_of(number));
        }
    }
    return is_wrong;
}

const uint32_t *wishes_tell(const struct engine *e, uint32_t numbers[MEMBERS_MAX])
{
    uint32_t any = 0;
    for (uint32_t i = 0; i < e->places.count; i++) {
        numbers[i] = number_of(nodes_get(&e->nodes, e->places.ids[i])->wish);
        any |= numbers[i];
    }
    return any != 0 ? numbers : NULL;
}

bool wishes_any(const struct node *node)
{
    return number_of(node->wish) != 0;
}

uint32_t wishes_first(const struct engine *e, const node_id *ids, uint32_t count, bool is_led)
{
    struct wish leader = nodes_get(&e->nodes, ids[0])->wish;
    bool stays = is_led && !leader.never;
    uint32_t first = stays ? 0 : count;
    int most = stays ? leader.prefer : -1;
    for (uint32_t i = 0; i < count; i++) {
        struct wish wish = nodes_get(&e->nodes, ids[i])->wish;
        bool may = !wish.never && (!stays || wish.preempt);
        if (may && wish.prefer > most) {
            first = i;
            most = wish.prefer;
        }
    }
    return first;
}
