// SPDX-License-Identifier: MIT
// Tracks the state of each node, and dispatches every event and injected fault to the checks.
#include "referee_state.h"
#include "sim/world/xalloc.h"

const char *invariant_name(enum invariant invariant)
{
    static const char *const names[] = {"I1",  "I2",  "I3",  "I4",  "I5",  "I6",  "I7",
                                        "I8",  "I10", "I11", "I12", "I13", "I14", "I15",
                                        "I16", "I17", "I18", "I19", "I20"};
    return names[invariant];
}

// --- Nodes and partitions ------------------------------------------------------------------------

static void make_seats(struct referee *r)
{
    int count = world_count(r->world);
    if (count == r->seat_count) {
        return;
    }
    r->seats = grow(r->seats, (size_t)count, sizeof *r->seats);
    r->tagged = grow(r->tagged, (size_t)count, sizeof *r->tagged);
    r->holders = grow(r->holders, (size_t)count, sizeof *r->holders);
    for (; r->seat_count < count; r->seat_count++) {
        r->seats[r->seat_count] =
            (struct seat){.ready_ns = NEVER, .cut_ns = NEVER, .owes_ns = NEVER};
    }
}

static void make_islands(struct referee *r, int island)
{
    for (; r->island_count <= island && r->island_count < ISLANDS_MAX; r->island_count++) {
        r->islands[r->island_count] = (struct island){
            .turn_ns = NEVER,
            .disturbed_ns = r->now_ns,
            .moved_ns = NEVER,
            .check_ns = NEVER,
            .met_by_ns = NEVER,
            .overlap_ns = NEVER,
            .settles_ns = NEVER,
            .one_set_ns = NEVER,
            .two_ns = NEVER,
            .failover_by_ns = NEVER,
            .speaker = NOBODY,
            .handover = {.holder = NOBODY},
        };
    }
}

// --- Events --------------------------------------------------------------------------------------

static uint64_t ring_hash(const struct history *ring)
{
    uint64_t hash = 1;
    for (size_t i = 0; i < ring->count; i++) {
        hash = hash_mix(hash ^ name_hash(ring->names[i]));
    }
    return hash | 1;
}

static bool is_among(const struct history *ring, struct name name)
{
    size_t i = 0;
    while (i < ring->count && !name_equal(ring->names[i], name)) {
        i++;
    }
    return i < ring->count;
}

// I7
static void check_ring(struct referee *r, int node, const struct event *event)
{
    const struct history *ring = &event->ring;
    bool twice = false;
    for (size_t i = 0; i < ring->count; i++) {
        for (size_t j = 0; j < i; j++) {
            twice |= name_equal(ring->names[i], ring->names[j]);
        }
    }
    if (twice || ring->count == 0 || ring->count > (size_t)params_ring_size(&r->config.params) ||
        event->members > r->config.capacity) {
        blame(r, INVARIANT_I7, "%s has a ring of %d, and knows %u nodes", name_at(r, node),
              (int)ring->count, event->members);
    }
}

static void disturb(struct referee *r, struct island *island, bool moved)
{
    if (!moved && island->met_by_ns != NEVER) {
        end_meeting(r, island);
    }
    island->disturbed_ns = r->now_ns;
    island->handover.holder = NOBODY;
    expect_turn(r, island);
    expect_settled(r, island);
    for (int i = 0; i < r->seat_count; i++) {
        r->seats[i].slots_seen = island_of(r, i)->slots.count;
    }
}

// V1. The guarantees hold between nodes with the same cycle and gap. A node that changes either
// must converge with the other nodes again.
static void see_setup(struct referee *r, int node, const struct params *params)
{
    struct seat *seat = &r->seats[node];
    bool changes =
        seat->gap_ns > 0 && (seat->cycle_ns != params->cycle_ns || seat->gap_ns != params->gap_ns);
    see_set(r, node, params);
    seat->cycle_ns = params->cycle_ns;
    seat->gap_ns = params->gap_ns;
    if (changes) {
        seat->met_ns = r->now_ns + meeting_ns(r);
        r->look_ns = seat->met_ns;
        disturb(r, island_of(r, node), false);
    }
}

static void see_tag(struct referee *r, int node, const struct event *event)
{
    struct seat *seat = &r->seats[node];
    struct island *island = island_of(r, node);
    bool renews = event->type == EVENT_RENEW;
    if (seat->tagged != renews) {
        blame(r, INVARIANT_I5, "%s reports a %s while it is%s tagged", name_at(r, node),
              renews ? "renewal" : "tag", renews ? " not" : "");
    }
    if (!seat->tagged) {
        add_tagged(r, node);
    }
    seat->until_ns = world_time_of(r->world, node, event->until_ns);
    seat->slots_seen = island->slots.count;
    seat->led_ns = r->now_ns;
    island->handover.holder = seat->deaf ? island->handover.holder : NOBODY;
    if (!seat->deaf) {
        island->turn_ns = r->now_ns;
        island->turns++;
        expect_turn(r, island);
    }
}

static void see_untag(struct referee *r, int node)
{
    if (!r->seats[node].tagged) {
        blame(r, INVARIANT_I5, "%s gives up a tag that it does not hold", name_at(r, node));
    }
    remove_tagged(r, node);
}

static void see_slot(struct referee *r, int node, const struct event *event)
{
    struct seat *seat = &r->seats[node];
    struct island *island = island_of(r, node);
    uint64_t ring = ring_hash(&event->ring);
    // The same slot with a different ring is a correction after a collision that was detected late.
    if (event->slot < seat->slot || (event->slot == seat->slot && ring == seat->ring)) {
        blame(r, INVARIANT_I5, "%s reports a slot twice", name_at(r, node));
    }
    seat->slot = event->slot;
    seat->ring = ring;
    seat->head = name_hash(event->ring.names[0]) | 1;
    seat->on_ring = is_among(&event->ring, name_of(name_at(r, node)));
    check_ring(r, node, event);
    check_meeting(r, island);
}

static void see_event(struct referee *r, int node, const struct event *event)
{
    check_first_word(r, node, event);
    switch (event->type) {
    case EVENT_TAG:
    case EVENT_RENEW:
        see_tag(r, node, event);
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        see_untag(r, node);
        break;
    case EVENT_SLOT:
        see_slot(r, node, event);
        break;
    case EVENT_RECOVER:
        r->seats[node].recovered = true;
        check_meeting(r, island_of(r, node));
        break;
    case EVENT_SETTLING:
        see_settling(r, node);
        break;
    case EVENT_SETTLED:
        see_settled(r, node, event);
        break;
    case EVENT_LEAVE:
        see_leave(r, event->who);
        expect_settled(r, island_of(r, node));
        break;
    case EVENT_JOIN:
        expect_settled(r, island_of(r, node));
        break;
    case EVENT_SETUP:
        see_setup(r, node, event->params);
        break;
    case EVENT_STEADY:
        see_steady(r, node, world_time_of(r->world, node, event->until_ns), event->epoch);
        break;
    case EVENT_UNSTEADY:
        see_unsteady(r, node);
        break;
    case EVENT_PING:
    case EVENT_GOOD_NODE:
    case EVENT_DEAF:
    case EVENT_ROSTER:
    case EVENT_STEADY_PING:
    case EVENT_STOPPING:
    case EVENT_NAME_TAKEN:
        break;
    }
}

// --- Injected faults and actions -----------------------------------------------------------------

// Records whether the node is eligible to lead from now on.
static void see_readiness(struct referee *r, int node)
{
    bool ready = is_present(r, node) && world_is_ready(r->world, node);
    r->seats[node].ready_ns = ready ? r->now_ns : NEVER;
    r->seats[node].unable = world_is_up(r->world, node) && !world_is_ready(r->world, node) &&
                            !world_is_frozen(r->world, node);
}

static void begin_anew(struct referee *r, int node)
{
    struct seat *seat = &r->seats[node];
    int64_t cut_ns = world_is_cut(r->world, node) ? r->now_ns : NEVER;
    *seat = (struct seat){.counts_ns = r->now_ns,
                          .cut_ns = cut_ns,
                          .deaf = seat->deaf,
                          .cycle_ns = seat->cycle_ns,
                          .gap_ns = seat->gap_ns,
                          .params = seat->params,
                          .at = seat->at,
                          .side = seat->side,
                          .shares = seat->shares,
                          .owes_ns = seat->owes_ns,
                          .settled_ns = seat->settled_ns,
                          .began_ns = seat->began_ns,
                          .gone_ns = seat->gone_ns,
                          .promised_ns = seat->promised_ns,
                          .reported_ns = seat->reported_ns,
                          .epoch = seat->epoch,
                          .epoch_ns = seat->epoch_ns,
                          .linked_ns = seat->linked_ns};
}

// A node that dies stops working at once, but the other nodes cannot know that and must still wait
// for it to drain.
static void see_process(struct referee *r, int node, bool starts)
{
    struct seat *seat = &r->seats[node];
    if (starts) {
        seat->owes_ns = NEVER;
        seat->began_ns = r->now_ns;
        seat->cycle_ns = seat->gap_ns = 0;
    } else if (seat->index > 0) {
        seat->owes_ns = r->now_ns;
    }
}

static void see_freeze(struct referee *r, int node, bool frozen)
{
    struct seat *seat = &r->seats[node];
    seat->owes_untag = !frozen && seat->tagged && seat->until_ns <= r->now_ns;
    *(frozen ? &seat->frozen_ns : &seat->thawed_ns) = r->now_ns;
    seat->counts_ns = frozen ? NEVER : r->now_ns; // queued input is read at the instant of the thaw
    r->look_ns = r->now_ns;
}

// Records whether the node can receive and send. After a change the node must converge with the
// other nodes again.
static void see_hearing(struct referee *r, int node)
{
    struct seat *seat = &r->seats[node];
    if (!world_is_cut(r->world, node)) {
        seat->cut_ns = NEVER;
    } else if (seat->cut_ns == NEVER) {
        seat->cut_ns = r->now_ns;
    }
    // F6: the other nodes treat this node as send-only until its beacon names one of them, which
    // may take another turn.
    int64_t trusted_ns = seat->deaf ? r->config.params.cycle_ns + gaps_ns(r, 25) : 0;
    seat->deaf = world_is_deaf(r->world, node);
    seat->met_ns = r->now_ns + meeting_ns(r) + trusted_ns;
    r->look_ns = seat->met_ns;
}

// Returns whether a partition has taken enough turns to be recognized as one. With fewer turns, it
// looks as if it had only missed the other side's turns.
static bool has_past(const struct referee *r, const struct island *island)
{
    return island->turns > 4 && island->turns > (uint64_t)r->config.params.splits;
}

// Moves at the same instant count as one change.
static void change_members(struct referee *r, struct island *from, struct island *to)
{
    if (to->moved_ns != r->now_ns) {
        to->tells = has_past(r, from) && has_past(r, to);
    }
    if (from->moved_ns != r->now_ns) {
        end_meeting(r, from);
        from->tells = false; // nodes that return at once need not report a merge
    }
    from->moved_ns = to->moved_ns = r->now_ns;
    from->failover_by_ns = NEVER;
    from->turns = to->turns = 0;
    from->left_slot = from->slots.count + 1;
    to->left_slot = to->slots.count + 1;
    disturb(r, from, true);
}

// I4 applies only if both partitions had a ring, merged at one instant, and see no further faults.
static void see_move(struct referee *r, int node)
{
    struct island *island = island_of(r, node);
    struct seat *seat = &r->seats[node];
    bool meets = false;
    change_members(r, &r->islands[seat->at], island);
    seat->met_ns = r->now_ns + meeting_ns(r);
    r->look_ns = seat->met_ns;
    seat->side = seat->at;
    seat->at = world_island(r->world, node);
    for (int i = 0; i < r->seat_count; i++) {
        if (is_on(r, i, island)) {
            r->seats[i].recovered = false;
            meets |= i != node && has_ring(r, i) && r->seats[i].side != r->seats[node].side;
        }
    }
    island->met_by_ns = meets && has_ring(r, node)
                            ? r->now_ns + 2 * r->config.params.cycle_ns + gaps_ns(r, 25) +
                                  r->config.latency_max_ns + spare_ns(r)
                            : NEVER;
}

static void see_change(struct referee *r, const struct news *news)
{
    const struct handover handover = handover_after(r, news);
    make_islands(r, world_island(r->world, news->node));
    expect_failover(r, news->node);
    switch (news->type) {
    case NEWS_STARTED:
    case NEWS_KILLED:
        remove_tagged(r, news->node);
        see_process(r, news->node, news->type == NEWS_STARTED);
        begin_anew(r, news->node);
        break;
    case NEWS_LINK_UP:
        r->seats[news->node].linked_ns = r->now_ns;
        if (!r->seats[news->node].tagged) { // a tagged node has yet to report its untag
            begin_anew(r, news->node);
        }
        break;
    case NEWS_LINK_DOWN:
        break;
    case NEWS_FROZEN:
    case NEWS_THAWED:
        see_freeze(r, news->node, news->type == NEWS_FROZEN);
        break;
    case NEWS_CUT:
    case NEWS_BACK:
    case NEWS_DEAF:
    case NEWS_HEARS:
        see_hearing(r, news->node);
        break;
    case NEWS_PARTED:
        expect_settled(r, island_of(r, news->node));
        break;
    case NEWS_MOVED:
        see_move(r, news->node);
        break;
    case NEWS_VALUE:
    case NEWS_ENABLED:
    case NEWS_DISABLED:
    case NEWS_PARAMS:
    case NEWS_GIVES:
    case NEWS_AWAY:
    case NEWS_DRAINED:
    case NEWS_HINTED:
    case NEWS_TOLD:
    case NEWS_EFFECT:
        break;
    }
    if (!is_present(r, news->node) || !world_is_ready(r->world, news->node)) {
        island_of(r, news->node)->left_slot = island_of(r, news->node)->slots.count + 1;
    }
    r->seats[news->node].touched_ns = r->now_ns;
    see_readiness(r, news->node);
    disturb(r, island_of(r, news->node), news->type == NEWS_MOVED);
    expect_one_set(r, island_of(r, news->node));
    island_of(r, news->node)->handover = handover;
}

// --- Public interface ----------------------------------------------------------------------------

struct referee *referee_new(const struct world *world, const struct referee_config *config)
{
    struct referee *r = make(1, sizeof *r);
    r->world = world;
    r->config = *config;
    make_islands(r, 0);
    r->islands[0].disturbed_ns = r->begin_ns = world_now_ns(world);
    r->look_ns = NEVER;
    r->views = views_new(world);
    return r;
}

void referee_free(struct referee *r)
{
    if (r != NULL) {
        release(r->seats);
        release(r->tagged);
        release(r->holders);
        views_free(r->views);
    }
    release(r);
}

void referee_settle(struct referee *r, int64_t now_ns)
{
    if (now_ns > r->now_ns) {
        check_indices(r);
        check_steady_leaders(r);
        check_tagged(r); // ignores overlaps that begin and end within one instant
        check_ready(r);
    }
    r->now_ns = now_ns;
    check_first_leader(r);
    for (int i = 0; i < r->tagged_count; i++) {
        check_lease(r, r->tagged[i]);
    }
    for (int i = 0; i < r->island_count; i++) {
        check_pause(r, &r->islands[i]);
        check_settled(r, &r->islands[i]);
        check_handover(r, &r->islands[i]);
        check_failover(r, &r->islands[i]);
        check_sets(r, &r->islands[i]);
        if (now_ns > r->islands[i].met_by_ns) {
            check_meeting(r, &r->islands[i]);
        }
    }
}

static void see_send(struct referee *r, int node, const struct message *message)
{
    if (message->type == MESSAGE_PING) {
        if (!is_apart(r, node)) {
            hear_beacon(r, island_of(r, node));
            island_of(r, node)->speaker = node;
            r->seats[node].spoke_ns = r->now_ns;
        }
        check_turns(r, island_of(r, node));
    } else if (message->type == MESSAGE_VIEW) {
        see_view(r, node, message);
    } else if (message->type == MESSAGE_VERS) {
        if (message->left) {
            r->seats[node].owes_ns = NEVER; // S4: a leaving node has finished draining
        }
        see_word(r, node, message);
    }
}

void referee_news(struct referee *r, const struct news *news)
{
    make_seats(r);
    referee_settle(r, news->now_ns);
    if (news->type == NEWS_DRAINED) {
        r->seats[news->node].owes_ns = NEVER; // invisible to other nodes, so not a disturbance
    } else if (news->type == NEWS_TOLD) {
        see_told(r, news->node, news->about);
    } else if (news->type != NEWS_EFFECT) {
        see_change(r, news);
    } else if (news->effect->type == EFFECT_EVENT) {
        see_event(r, news->node, &news->effect->event);
    } else if (news->effect->type == EFFECT_SEND) {
        see_send(r, news->node, &news->effect->send);
    }
}

uint64_t referee_violations(const struct referee *r)
{
    return r->violations;
}

const struct violation *referee_first(const struct referee *r)
{
    return r->violations > 0 ? &r->first : NULL;
}

uint64_t referee_violations_of(const struct referee *r, enum invariant invariant)
{
    return r->violations_of[invariant];
}

const struct violation *referee_first_of(const struct referee *r, enum invariant invariant)
{
    return r->violations_of[invariant] > 0 ? &r->first_of[invariant] : NULL;
}
