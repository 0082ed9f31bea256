// SPDX-License-Identifier: MIT
// The core of the invariant checker: tracks the state of each simulated node, and passes every
// event and injected fault to the individual checks.
#include "referee_state.h"
#include "sim/world/xalloc.h"

const char *invariant_name(enum invariant invariant)
{
    static const char *const names[] = {"I1",  "I2",  "I3",  "I4",  "I5",  "I6",  "I7",
                                        "I8",  "I10", "I11", "I12", "I13", "I14", "I15",
                                        "I16", "I17", "I18", "I19", "I20", "I24", "I25"};
    return names[invariant];
}

// --- Nodes and partitions ------------------------------------------------------------------------

static void grow_nodes(struct referee *r)
{
    int count = world_count(r->world);
    if (count == r->node_count) {
        return;
    }
    r->nodes = xreallocarray(r->nodes, (size_t)count, sizeof *r->nodes);
    r->tagged = xreallocarray(r->tagged, (size_t)count, sizeof *r->tagged);
    r->holders = xreallocarray(r->holders, (size_t)count, sizeof *r->holders);
    for (; r->node_count < count; r->node_count++) {
        r->nodes[r->node_count] =
            (struct node_state){.ready_ns = NEVER, .cut_ns = NEVER, .drain_start_ns = NEVER};
    }
}

static void grow_partitions(struct referee *r, int partition)
{
    for (; r->partition_count <= partition && r->partition_count < PARTITIONS_MAX;
         r->partition_count++) {
        r->partitions[r->partition_count] = (struct partition){
            .turn_ns = NEVER,
            .disturbed_ns = r->now_ns,
            .moved_ns = NEVER,
            .check_ns = NEVER,
            .merge_by_ns = NEVER,
            .overlap_ns = NEVER,
            .settles_ns = NEVER,
            .converge_by_ns = NEVER,
            .steady_overlap_ns = NEVER,
            .failover_by_ns = NEVER,
            .last_sender = NOBODY,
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

// Checks that the leader rotation that a node reports is not empty, has no duplicates and is not
// too long, and that the member count fits the node table (invariant I7).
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
        add_violation(r, INVARIANT_I7,
                      "%s reports an invalid node count (turn order: %d nodes, members: %u)",
                      name_at(r, node), (int)ring->count, event->members);
    }
}

static void disturb(struct referee *r, struct partition *partition, bool moved)
{
    if (!moved && partition->merge_by_ns != NEVER) {
        end_merge(r, partition);
    }
    partition->disturbed_ns = r->now_ns;
    partition->handover.holder = NOBODY;
    expect_turn(r, partition);
    expect_settled(r, partition);
    for (int i = 0; i < r->node_count; i++) {
        r->nodes[i].slots_seen = partition_of(r, i)->slots.count;
    }
}

// Handles a node's report of new parameters (rule V1). The invariants hold only between nodes with
// the same timing parameters (`cycle_ns` and `gap_ns`), so a node that changes either is exempt
// from some checks until it has had time to synchronize again.
static void on_params(struct referee *r, int node, const struct params *params)
{
    struct node_state *node_state = &r->nodes[node];
    bool changes = node_state->gap_ns > 0 && (node_state->cycle_ns != params->cycle_ns ||
                                              node_state->gap_ns != params->gap_ns);
    observe_params(r, node, params);
    node_state->cycle_ns = params->cycle_ns;
    node_state->gap_ns = params->gap_ns;
    if (changes) {
        node_state->met_ns = r->now_ns + merge_bound_ns(r);
        r->index_check_ns = node_state->met_ns;
        disturb(r, partition_of(r, node), false);
    }
}

static void on_tag(struct referee *r, int node, const struct event *event)
{
    struct node_state *node_state = &r->nodes[node];
    struct partition *partition = partition_of(r, node);
    bool renews = event->type == EVENT_RENEW;
    if (node_state->tagged != renews) {
        add_violation(r, INVARIANT_I5, "%s reports a %s while it is%s the leader", name_at(r, node),
                      renews ? "renewal" : "tag", renews ? " not" : "");
    }
    if (!node_state->tagged) {
        add_tagged(r, node);
    }
    node_state->until_ns = world_time_of(r->world, node, event->until_ns);
    node_state->slots_seen = partition->slots.count;
    node_state->led_ns = r->now_ns;
    partition->handover.holder = node_state->send_only ? partition->handover.holder : NOBODY;
    if (!node_state->send_only) {
        partition->turn_ns = r->now_ns;
        partition->turns++;
        expect_turn(r, partition);
    }
}

static void on_untag(struct referee *r, int node)
{
    if (!r->nodes[node].tagged) {
        add_violation(r, INVARIANT_I5, "%s gives up a leadership turn that it does not hold",
                      name_at(r, node));
    }
    remove_tagged(r, node);
}

static void on_slot(struct referee *r, int node, const struct event *event)
{
    struct node_state *node_state = &r->nodes[node];
    struct partition *partition = partition_of(r, node);
    uint64_t ring = ring_hash(&event->ring);
    // The slot numbers that a node reports must increase. A number may repeat only with another
    // ring, which happens when the node learns late that two beacons collided in that slot.
    if (event->slot < node_state->slot ||
        (event->slot == node_state->slot && ring == node_state->ring)) {
        add_violation(r, INVARIANT_I5, "%s reports the same time slot twice, or an earlier one",
                      name_at(r, node));
    }
    node_state->slot = event->slot;
    node_state->ring = ring;
    node_state->head = name_hash(event->ring.names[0]) | 1;
    node_state->on_ring = is_among(&event->ring, name_of(name_at(r, node)));
    check_ring(r, node, event);
    check_merge(r, partition);
}

static void on_event(struct referee *r, int node, const struct event *event)
{
    check_first_event(r, node, event);
    switch (event->type) {
    case EVENT_TAG:
    case EVENT_RENEW:
        on_tag(r, node, event);
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        on_untag(r, node);
        break;
    case EVENT_SLOT:
        on_slot(r, node, event);
        break;
    case EVENT_RECOVER:
        r->nodes[node].recovered = true;
        check_merge(r, partition_of(r, node));
        break;
    case EVENT_SETTLING:
        observe_settling(r, node);
        break;
    case EVENT_SETTLED:
        observe_settled(r, node, event);
        break;
    case EVENT_LEAVE:
        observe_leave(r, event->who);
        expect_settled(r, partition_of(r, node));
        break;
    case EVENT_JOIN:
        expect_settled(r, partition_of(r, node));
        break;
    case EVENT_SETUP:
        on_params(r, node, event->params);
        break;
    case EVENT_STEADY:
        observe_steady(r, node, world_time_of(r->world, node, event->until_ns), event->epoch);
        check_receive_only_leader(r, node);
        break;
    case EVENT_UNSTEADY:
        observe_unsteady(r, node, event->reason);
        break;
    case EVENT_PING:
    case EVENT_GOOD_NODE:
    case EVENT_SEND_ONLY:
    case EVENT_ROSTER:
    case EVENT_STEADY_PING:
    case EVENT_SHARDS:
    case EVENT_STOPPING:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_NAME_TAKEN:
        break;
    }
}

// --- Injected faults and actions -----------------------------------------------------------------

// Records whether the node is eligible to lead from now on.
static void on_readiness(struct referee *r, int node)
{
    bool ready = is_present(r, node) && world_is_ready(r->world, node);
    r->nodes[node].ready_ns = ready ? r->now_ns : NEVER;
    r->nodes[node].unable = world_is_up(r->world, node) && !world_is_ready(r->world, node) &&
                            !world_is_frozen(r->world, node);
}

static void reset_node(struct referee *r, int node)
{
    struct node_state *node_state = &r->nodes[node];
    int64_t cut_ns = world_is_cut(r->world, node) ? r->now_ns : NEVER;
    *node_state = (struct node_state){
        .counts_ns = r->now_ns,
        .cut_ns = cut_ns,
        .send_only = node_state->send_only,
        .receive_only = node_state->receive_only,
        .cycle_ns = node_state->cycle_ns,
        .gap_ns = node_state->gap_ns,
        .params = node_state->params,
        .at = node_state->at,
        .side = node_state->side,
        .shares = node_state->shares,
        .drain_start_ns = node_state->drain_start_ns,
        .settled_ns = node_state->settled_ns,
        .began_ns = node_state->began_ns,
        .former_met_ns = node_state->met_ns > node_state->former_met_ns ? node_state->met_ns
                                                                        : node_state->former_met_ns,
        .promised_ns = node_state->promised_ns,
        .reported_ns = node_state->reported_ns,
        .epoch = node_state->epoch,
        .epoch_ns = node_state->epoch_ns,
        .linked_ns = node_state->linked_ns};
}

// Updates the tracked state when a node's process starts or dies. The work of a dead node stops at
// once, but its peers cannot know that. They must still wait for the drain timeout (the time
// allowed for stopping work) before they take that work over.
static void on_process(struct referee *r, int node, bool starts)
{
    struct node_state *node_state = &r->nodes[node];
    if (starts) {
        node_state->drain_start_ns = NEVER;
        node_state->began_ns = r->now_ns;
        node_state->cycle_ns = node_state->gap_ns = 0;
    } else if (node_state->index > 0) {
        node_state->drain_start_ns = r->now_ns;
    }
}

static void on_freeze(struct referee *r, int node, bool frozen)
{
    struct node_state *node_state = &r->nodes[node];
    node_state->untag_is_overdue =
        !frozen && node_state->tagged && node_state->until_ns <= r->now_ns;
    *(frozen ? &node_state->frozen_ns : &node_state->thawed_ns) = r->now_ns;
    // A node that resumes from a freeze reads its queued input at once, so it needs no grace
    // period.
    node_state->counts_ns = frozen ? NEVER : r->now_ns;
    r->index_check_ns = r->now_ns;
}

// Records that the node has lost or regained the ability to send or to receive. The node is then
// exempt from some checks until it has had time to synchronize with the others.
static void on_send_only(struct referee *r, int node)
{
    struct node_state *node_state = &r->nodes[node];
    if (!world_is_cut(r->world, node)) {
        node_state->cut_ns = NEVER;
    } else if (node_state->cut_ns == NEVER) {
        node_state->cut_ns = r->now_ns;
    }
    // A node that could send but not receive gets one more turn to recover. Its peers ignore it
    // until one of its broadcasts proves that it receives again (rule F6).
    // A node whose messages were lost may likewise ignore the others.
    bool was_one_way = node_state->send_only || node_state->receive_only;
    int64_t trusted_ns = was_one_way ? r->config.params.cycle_ns + gaps_ns(r, 25) : 0;
    node_state->send_only = world_is_send_only(r->world, node);
    node_state->receive_only = world_is_receive_only(r->world, node);
    node_state->met_ns = r->now_ns + merge_bound_ns(r) + trusted_ns;
    r->index_check_ns = node_state->met_ns;
}

// Returns whether a network partition has lasted for enough leadership turns that the nodes must
// detect the split when it ends. To the nodes, a shorter split looks like a few lost messages.
static bool has_past(const struct referee *r, const struct partition *partition)
{
    return partition->turns > 4 && partition->turns > (uint64_t)r->config.params.splits;
}

// Records that nodes moved between partitions. Moves at the same instant count as one change.
static void change_members(struct referee *r, struct partition *from, struct partition *to)
{
    if (to->moved_ns != r->now_ns) {
        to->can_detect_merge = has_past(r, from) && has_past(r, to);
    }
    if (from->moved_ns != r->now_ns) {
        end_merge(r, from);
        from->can_detect_merge = false; // a split that heals immediately need not be reported
    }
    from->moved_ns = to->moved_ns = r->now_ns;
    from->failover_by_ns = NEVER;
    from->turns = to->turns = 0;
    from->left_slot = from->slots.count + 1;
    to->left_slot = to->slots.count + 1;
    disturb(r, from, true);
}

// Handles a node's move to another network partition, and sets the deadline by which the merged
// nodes must agree on one leader (invariant I4). There is no deadline if one side had no leader, if
// the nodes moved at different times, or if another fault follows.
static void on_move(struct referee *r, int node)
{
    struct partition *partition = partition_of(r, node);
    struct node_state *node_state = &r->nodes[node];
    bool meets = false;
    change_members(r, &r->partitions[node_state->at], partition);
    node_state->met_ns = r->now_ns + merge_bound_ns(r);
    r->index_check_ns = node_state->met_ns;
    node_state->side = node_state->at;
    node_state->at = world_partition(r->world, node);
    for (int i = 0; i < r->node_count; i++) {
        if (is_on(r, i, partition)) {
            r->nodes[i].recovered = false;
            meets |= i != node && has_ring(r, i) && r->nodes[i].side != r->nodes[node].side;
        }
    }
    partition->merge_by_ns = meets && has_ring(r, node)
                                 ? r->now_ns + 2 * r->config.params.cycle_ns + gaps_ns(r, 25) +
                                       r->config.latency_max_ns + tolerance_ns(r)
                                 : NEVER;
}

static void on_change(struct referee *r, const struct world_event *world_event)
{
    const struct handover handover = handover_after(r, world_event);
    grow_partitions(r, world_partition(r->world, world_event->node));
    expect_failover(r, world_event->node);
    switch (world_event->type) {
    case WORLD_STARTED:
    case WORLD_KILLED:
        remove_tagged(r, world_event->node);
        on_process(r, world_event->node, world_event->type == WORLD_STARTED);
        reset_node(r, world_event->node);
        break;
    case WORLD_LINK_UP:
        r->nodes[world_event->node].linked_ns = r->now_ns;
        // Reset the tracked state unless the node is leader: a leader must still report the end of
        // its turn.
        if (!r->nodes[world_event->node].tagged) {
            reset_node(r, world_event->node);
        }
        break;
    case WORLD_LINK_DOWN:
        break;
    case WORLD_FROZEN:
    case WORLD_THAWED:
        on_freeze(r, world_event->node, world_event->type == WORLD_FROZEN);
        break;
    case WORLD_CUT:
    case WORLD_RECONNECTED:
    case WORLD_SEND_ONLY:
    case WORLD_RECEIVES_AGAIN:
    case WORLD_RECEIVE_ONLY:
    case WORLD_SENDS_AGAIN:
        on_send_only(r, world_event->node);
        break;
    case WORLD_VIEW_CHANNEL_SPLIT:
        expect_settled(r, partition_of(r, world_event->node));
        break;
    case WORLD_MOVED:
        on_move(r, world_event->node);
        break;
    case WORLD_VALUE:
    case WORLD_ENABLED:
    case WORLD_DISABLED:
    case WORLD_PARAMS:
    case WORLD_HANDS_OVER:
    case WORLD_AWAY:
    case WORLD_DRAINED:
    case WORLD_PRESENCE_INJECTED:
    case WORLD_NOTIFIED_GONE:
    case WORLD_EFFECT:
        break;
    }
    if (!is_present(r, world_event->node) || !world_is_ready(r->world, world_event->node)) {
        partition_of(r, world_event->node)->left_slot =
            partition_of(r, world_event->node)->slots.count + 1;
    }
    r->nodes[world_event->node].touched_ns = r->now_ns;
    on_readiness(r, world_event->node);
    disturb(r, partition_of(r, world_event->node), world_event->type == WORLD_MOVED);
    expect_params_convergence(r, partition_of(r, world_event->node));
    partition_of(r, world_event->node)->handover = handover;
}

// --- Public interface ----------------------------------------------------------------------------

struct referee *referee_new(const struct world *world, const struct referee_config *config)
{
    struct referee *r = xcalloc(1, sizeof *r);
    r->world = world;
    r->config = *config;
    grow_partitions(r, 0);
    r->partitions[0].disturbed_ns = r->begin_ns = world_now_ns(world);
    r->index_check_ns = NEVER;
    r->views = views_new(world);
    return r;
}

void referee_free(struct referee *r)
{
    if (r != NULL) {
        xfree(r->nodes);
        xfree(r->tagged);
        xfree(r->holders);
        views_free(r->views);
    }
    xfree(r);
}

void referee_check_deadlines(struct referee *r, int64_t now_ns)
{
    if (now_ns > r->now_ns) {
        check_indices(r);
        check_steady_leaders(r);
        // Check for two leaders only when time advances, so that one leader may start in the same
        // instant as another stops.
        check_tagged(r);
        check_ready(r);
    }
    r->now_ns = now_ns;
    check_first_leader(r);
    for (int i = 0; i < r->tagged_count; i++) {
        check_lease(r, r->tagged[i]);
    }
    for (int i = 0; i < r->partition_count; i++) {
        check_leaderless(r, &r->partitions[i]);
        check_settled(r, &r->partitions[i]);
        check_handover(r, &r->partitions[i]);
        check_failover(r, &r->partitions[i]);
        check_params_convergence(r, &r->partitions[i]);
        if (now_ns > r->partitions[i].merge_by_ns) {
            check_merge(r, &r->partitions[i]);
        }
    }
}

static void on_send(struct referee *r, int node, const struct message *message)
{
    if (message->type == MESSAGE_PING) {
        if (!is_apart(r, node)) {
            observe_beacon(r, partition_of(r, node));
            partition_of(r, node)->last_sender = node;
            r->nodes[node].beacon_ns = r->now_ns;
        }
        check_turns(r, partition_of(r, node));
    } else if (message->type == MESSAGE_VIEW) {
        observe_view(r, node, message);
    } else if (message->type == MESSAGE_VERS) {
        if (message->left) {
            // A node that leaves has already stopped its work (rule S4).
            r->nodes[node].drain_start_ns = NEVER;
        }
        observe_vers(r, node, message);
    }
}

void referee_observe(struct referee *r, const struct world_event *world_event)
{
    grow_nodes(r);
    referee_check_deadlines(r, world_event->now_ns);
    if (world_event->type == WORLD_DRAINED) {
        // The node's application has stopped working on its old shard. Unlike a fault, this
        // restarts no deadline, because peers cannot observe it.
        r->nodes[world_event->node].drain_start_ns = NEVER;
    } else if (world_event->type == WORLD_NOTIFIED_GONE) {
        observe_gone_notification(r, world_event->node, world_event->about);
    } else if (world_event->type != WORLD_EFFECT) {
        on_change(r, world_event);
    } else if (world_event->effect->type == EFFECT_EVENT) {
        on_event(r, world_event->node, &world_event->effect->event);
    } else if (world_event->effect->type == EFFECT_SEND) {
        on_send(r, world_event->node, &world_event->effect->send);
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
