// SPDX-License-Identifier: MIT
#include "views.h"

#include "sim/world/xalloc.h"

// Number of member lists to remember; more than can be in transit at the same time.
enum { VIEWS_MAX = 64 };

struct published {
    int64_t view; // the member list's sequence number; 0 for an unused entry
    uint64_t publisher;
    int first; // the first node of this member list
    int64_t at_ns;
};

struct views {
    const struct world *world;
    struct published published[VIEWS_MAX];
    int next;
};

struct views *views_new(const struct world *world)
{
    struct views *views = xcalloc(1, sizeof *views);
    views->world = world;
    return views;
}

void views_free(struct views *views)
{
    xfree(views);
}

static int find_node(const struct views *views, struct name name)
{
    int node = world_count(views->world) - 1;
    while (node >= 0 && !name_equal(name_of(world_name(views->world, node)), name)) {
        node--;
    }
    return node;
}

static bool names(const struct views *views, const struct members *members, int node)
{
    bool found = false;
    for (size_t i = 0; i < members->count; i++) {
        found |= name_equal(name_of(world_name(views->world, node)), members->names[i]);
    }
    return found;
}

// Returns whether the configured priorities allow node `second` to replace node `first` at the head
// of the member list (rule S3).
static bool may_follow(const struct views *views, int first, int second)
{
    struct preference before = world_preference(views->world, first),
                      after = world_preference(views->world, second);
    return first == second || before.never || (after.preempt && after.prefer > before.prefer);
}

// Returns the node that this member list wrongly displaces from first place, or -1. The list is
// compared with the previous one. If several lists have the previous sequence number, the change
// need only be legal for one of them.
static int find_displaced(const struct views *views, const struct message *view, int first,
                          int64_t *since_ns)
{
    int displaced = -1;
    for (int i = 0; i < VIEWS_MAX; i++) {
        const struct published *published = &views->published[i];
        if (published->view == 0 || published->view != view->view - 1) {
            continue;
        }
        if (published->first < 0 || !names(views, &view->members, published->first) ||
            may_follow(views, published->first, first)) {
            return -1;
        }
        displaced = published->first;
        *since_ns = published->at_ns;
    }
    return displaced;
}

int views_observe(struct views *views, const struct message *view, int64_t now_ns,
                  int64_t *since_ns)
{
    const struct published now = {view->view, name_hash(view->node),
                                  find_node(views, view->members.names[0]), now_ns};
    for (int i = 0; i < VIEWS_MAX; i++) {
        const struct published *published = &views->published[i];
        if (published->view == now.view && published->publisher == now.publisher &&
            published->first == now.first) {
            return -1;
        }
    }
    int displaced = now.first >= 0 ? find_displaced(views, view, now.first, since_ns) : -1;
    views->published[views->next] = now;
    views->next = (views->next + 1) % VIEWS_MAX;
    return displaced;
}
