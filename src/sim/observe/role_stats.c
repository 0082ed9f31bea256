// SPDX-License-Identifier: MIT
#include "role_stats.h"

#include "sim/world/xalloc.h"

#include <string.h>

struct term {
    bool holds;
    int64_t until_ns;
};

static void make_seats(struct terms *t)
{
    int count = world_count(t->world);
    if (count > t->seat_count) {
        size_t added = (size_t)(count - t->seat_count);
        t->seats = grow(t->seats, (size_t)count, sizeof *t->seats);
        t->holders = grow(t->holders, (size_t)count, sizeof *t->holders);
        memset(t->seats + t->seat_count, 0, added * sizeof *t->seats);
        t->seat_count = count;
    }
}

static void count_span(struct terms *t, int64_t until_ns)
{
    if (t->first_ns != NEVER && until_ns > t->counted_ns) {
        t->held_ns[t->holder_count < 2 ? t->holder_count : 2] += until_ns - t->counted_ns;
    }
    t->counted_ns = until_ns > t->counted_ns ? until_ns : t->counted_ns;
}

static void drop_holder(struct terms *t, int place)
{
    t->seats[t->holders[place]].holds = false;
    t->holders[place] = t->holders[--t->holder_count];
}

static int first_to_end(const struct terms *t)
{
    int first = 0;
    for (int i = 1; i < t->holder_count; i++) {
        if (t->seats[t->holders[i]].until_ns < t->seats[t->holders[first]].until_ns) {
            first = i;
        }
    }
    return first;
}

void terms_count(struct terms *t, int64_t now_ns)
{
    make_seats(t);
    while (t->holder_count > 0) {
        int first = first_to_end(t);
        int64_t until_ns = t->seats[t->holders[first]].until_ns;
        if (until_ns > now_ns) {
            break;
        }
        count_span(t, until_ns);
        drop_holder(t, first);
    }
    count_span(t, now_ns);
}

void terms_drop(struct terms *t, int node)
{
    for (int i = 0; i < t->holder_count; i++) {
        if (t->holders[i] == node) {
            drop_holder(t, i);
            return;
        }
    }
}

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

void terms_started(struct terms *t, int64_t now_ns)
{
    if (t->started_ns == NEVER) {
        t->started_ns = now_ns;
    }
}

void terms_take(struct terms *t, int node, int64_t now_ns, int64_t until_ns)
{
    struct term *seat = &t->seats[node];
    if (t->first_ns == NEVER) {
        t->first_ns = t->counted_ns = now_ns;
        samples_add(&t->firsts, seconds(now_ns - t->started_ns));
    }
    if (t->orphaned_ns != NEVER) {
        samples_add(&t->takeovers, seconds(now_ns - t->orphaned_ns));
        t->orphaned_ns = NEVER;
    }
    if (!seat->holds) {
        seat->holds = true;
        t->holders[t->holder_count++] = node;
    }
    seat->until_ns = world_time_of(t->world, node, until_ns);
}

bool terms_orphan(struct terms *t, int node, int64_t now_ns)
{
    bool holds = t->seats[node].holds;
    if (holds) {
        t->orphaned_ns = now_ns;
        terms_drop(t, node);
    }
    return holds;
}

void terms_shares(const struct terms *t, double shares[3])
{
    int64_t all_ns = t->held_ns[0] + t->held_ns[1] + t->held_ns[2];
    for (int i = 0; i < 3; i++) {
        shares[i] = all_ns > 0 ? (double)t->held_ns[i] / (double)all_ns : 0;
    }
}

void terms_begin(struct terms *t, const struct world *world)
{
    t->world = world;
    t->started_ns = t->first_ns = t->orphaned_ns = NEVER;
    t->counted_ns = 0;
}

void terms_end(struct terms *t)
{
    release(t->seats);
    release(t->holders);
    t->seats = NULL;
    t->holders = NULL;
    t->seat_count = t->holder_count = 0;
}

void terms_free(struct terms *t)
{
    terms_end(t);
    samples_free(&t->firsts);
    samples_free(&t->takeovers);
}
