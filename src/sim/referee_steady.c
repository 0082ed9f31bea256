// SPDX-License-Identifier: MIT
// The steady leader: at most one (I17).
#include "referee_state.h"

// After the first turn in which the islands that met are one: a holder's word ends the other role.
static bool has_met(const struct referee *r, int node, int64_t by_ns)
{
    const struct seat *seat = &r->seats[node];
    int64_t moved_ns = r->islands[seat->at].moved_ns;
    return !is_apart(r, node) && by_ns >= seat->met_ns + pause_ns(r, 1) &&
           (moved_ns == NEVER || by_ns >= moved_ns + meeting_ns(r) + pause_ns(r, 1));
}

static bool counts(const struct referee *r, int node)
{
    const struct seat *seat = &r->seats[node];
    return seat->steady_ns > r->now_ns && r->now_ns >= seat->counts_ns &&
           has_met(r, node, r->now_ns);
}

// Programs beside a frozen leader go by `until`. The successor must have read the leader's name,
// and no transport may have told that the leader is gone.
static bool is_owed_time(const struct referee *r, int frozen, int successor)
{
    const struct seat *seat = &r->seats[frozen], *next = &r->seats[successor];
    int64_t named_ns = seat->named_ns[r->now_ns - seat->named_ns[0] <= gaps_ns(r, 10)];
    bool has_lease = r->config.lease_ns == 0 || r->now_ns < seat->frozen_ns + r->config.lease_ns;
    return seat->steady_ns > r->now_ns && has_lease && seat->at == next->at &&
           (seat->gone_ns == 0 || seat->gone_ns < named_ns - pause_ns(r, 1)) &&
           next->began_ns < named_ns && next->linked_ns < named_ns &&
           has_met(r, frozen, named_ns) && has_met(r, successor, named_ns);
}

static void check_frozen(struct referee *r, int successor)
{
    for (int i = 0; i < r->seat_count && !r->config.lossy && r->config.misled_turns == 0; i++) {
        if (world_is_frozen(r->world, i) && is_owed_time(r, i, successor)) {
            blame(r, INVARIANT_I17, "%s is the steady leader before the role of frozen %s lapses",
                  name_at(r, successor), name_at(r, i));
        }
    }
}

void see_steady(struct referee *r, int node, int64_t until_ns)
{
    if (until_ns > 0 && r->seats[node].steady_ns == 0) {
        r->look_steady = true;
        check_frozen(r, node);
    }
    r->seats[node].steady_ns = until_ns;
}

void see_named(struct referee *r, int node, const struct message *view)
{
    for (int i = 0; i < r->seat_count && view->steady > 0 && !is_apart(r, node); i++) {
        int64_t *named_ns = r->seats[i].named_ns;
        if (name_equal(name_of(name_at(r, i)), view->members.names[view->steady - 1]) &&
            r->now_ns - named_ns[0] > gaps_ns(r, 10)) {
            named_ns[1] = named_ns[0];
            named_ns[0] = r->now_ns;
        }
    }
}

// The next one after that node, or NOBODY.
static int find_leader(const struct referee *r, const struct island *island, int after)
{
    int i = after + 1;
    while (i < r->seat_count && !(is_on(r, i, island) && counts(r, i))) {
        i++;
    }
    return i < r->seat_count ? i : NOBODY;
}

static void check_island(struct referee *r, struct island *island)
{
    int first = find_leader(r, island, NOBODY);
    int second = first != NOBODY ? find_leader(r, island, first) : NOBODY;
    if (second == NOBODY) {
        island->two_ns = NEVER;
        return;
    }
    island->two_ns = island->two_ns != NEVER ? island->two_ns : r->now_ns;
    if (r->now_ns - island->two_ns >= r->config.misled_turns * r->config.params.cycle_ns) {
        blame(r, INVARIANT_I17, "%s and %s are both the steady leader", name_at(r, first),
              name_at(r, second));
        r->seats[second].steady_ns = 0; // once is enough
    }
}

void check_steady_leaders(struct referee *r)
{
    for (int i = 0; i < r->island_count && r->look_steady && !r->config.lossy; i++) {
        check_island(r, &r->islands[i]);
    }
}
