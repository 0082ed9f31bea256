// SPDX-License-Identifier: MIT
#include "legacy_steady.h"

#include "candidates.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/membership/index.h"
#include "lease_waits.h"

void legacy_steady_init(struct engine *e)
{
    struct legacy_steady *legacy = &e->legacy;
    legacy_steady_link_down(e);
    legacy->vers_ns = legacy->since_ns = legacy->last_named_ns = legacy->other_ns = LONG_AGO_NS;
    legacy->limit_ns = legacy->waits_end_ns = LONG_AGO_NS;
}

// Handles a disconnect. A node of an older release, which does not support leases, may join during
// the outage, so one is assumed until a member list shows otherwise. The previous leader skips this
// precaution, so that it can resume leading quickly (rule L9).
void legacy_steady_link_down(struct engine *e)
{
    e->legacy.all_use_lease &= e->lease_waits.resumer == SELF;
    e->legacy.named = NODE_ABSENT;
    e->legacy.report_ns = NEVER;
}

// After an outage, the previous leader may normally resume at once (rule L9). This function cancels
// that when a message shows that the group kept running, because a node of an older release may
// lead by now. A claim that has already started continues, since twice the maximum latency of
// silence preceded it.
void legacy_steady_turn_received(struct engine *e)
{
    if (e->legacy.named == NODE_ABSENT && e->lease_waits.resumer == SELF &&
        e->lease.state == LEASE_IDLE) {
        e->legacy.all_use_lease = false;
    }
}

// Returns how long a node of an older release acts as leader after a member list has named it as
// such.
static int64_t legacy_lease_ns(const struct engine *e)
{
    return 2 * (e->params.cycle_ns + e->params.gap_ns);
}

// Whether the transport reports which nodes are connected. If it does not, only a leader's own
// messages show that the leader is alive.
static bool has_presence(const struct engine *e)
{
    uint32_t position = 0;
    while (position < e->nodes.count && !nodes_get(&e->nodes, e->nodes.order[position])->present) {
        position++;
    }
    return position < e->nodes.count;
}

// --- Which members use the lease (rule O1) -------------------------------------------------------

static bool has_legacy_candidate(const struct engine *e)
{
    bool found = false;
    for (uint32_t i = 0; i < e->ranks.count && !found; i++) {
        node_id id = e->ranks.ids[i];
        enum lease_support support =
            id != NODE_ABSENT ? nodes_get(&e->nodes, id)->lease_support : SUPPORT_UNKNOWN;
        found = (support == SUPPORT_DOUBTFUL || support == SUPPORT_NO) && is_lease_candidate(e, id);
    }
    return found;
}

// Records which members support leases, according to a member list. What a node has said about
// itself takes precedence.
static void adopt_support(struct engine *e, const struct message *view, bool all_support)
{
    for (size_t i = 0; i < view->members.count; i++) {
        node_id id = nodes_find(&e->nodes, view->members.names[i]);
        struct node *node = id != NODE_UNKNOWN && id != SELF ? nodes_get(&e->nodes, id) : NULL;
        if (node != NULL && node->lease_support <= SUPPORT_DOUBTFUL) {
            node->lease_support = all_support ? SUPPORT_YES : SUPPORT_DOUBTFUL;
        }
    }
}

// Whether to trust a member list that says that all members support leases. It is not trusted for
// twice the maximum latency after a node of an older release has appeared, because the list's
// sender may not know of that node yet.
static bool may_trust_rules(const struct engine *e)
{
    return e->now_ns - e->legacy.vers_ns >= 2 * e->params.gap_ns;
}

// Switches to compatibility mode because a node of an older release has joined. The current lease
// is capped so that it ends before that node could start to lead.
static void become_mixed(struct engine *e)
{
    if (e->legacy.all_use_lease) {
        e->legacy.limit_ns = e->now_ns + 2 * e->params.cycle_ns + e->params.gap_ns;
    }
    e->legacy.all_use_lease = false;
    e->legacy.vers_ns = e->now_ns;
}

void legacy_steady_message_received(struct engine *e, node_id sender, const struct message *m)
{
    struct node *node = nodes_get(&e->nodes, sender);
    if (m->type == MESSAGE_INIT || m->resigns || m->unready) {
        node->named_end_ns = 0;
    }
    if (m->type == MESSAGE_VERS && m->rules < RULES_LEASE) {
        node->lease_support = SUPPORT_NO;
        become_mixed(e);
    } else if (m->type != MESSAGE_INIT) {
        node->lease_support = SUPPORT_YES;
    }
}

void legacy_steady_heartbeat_received(struct engine *e, const struct message *heartbeat)
{
    if (e->legacy.named == NODE_ABSENT && name_equal(heartbeat->lease.deputy, e->config.name)) {
        e->legacy.all_use_lease |= may_trust_rules(e) && !has_legacy_candidate(e);
    }
}

// --- Waiting for a leader of an older release (rule O3) ------------------------------------------

// Records until when a node may act as leader now that a member list has named it as such. One
// maximum latency is added, because the list may reach that node later than this one.
void legacy_steady_may_lead(struct engine *e, node_id id)
{
    if (id == NODE_ABSENT || id == NODE_UNKNOWN) {
        return;
    }
    struct node *node = nodes_get(&e->nodes, id);
    node->named_end_ns = e->now_ns + legacy_lease_ns(e) + e->params.gap_ns;
    if (id != SELF && node->lease_support != SUPPORT_YES) {
        e->legacy.waits_end_ns = later(e->legacy.waits_end_ns, node->named_end_ns);
    }
}

// Whether a node of an older release has stopped leading. Its resignation message may be lost, so
// any message from it also counts if it arrives at least twice the maximum latency after a member
// list named another leader. By then the node has seen that list and stepped down.
static bool has_ended(const struct engine *e, node_id id, const struct node *node)
{
    bool has_read_name =
        id != e->legacy.named && node->last_message_ns - e->legacy.since_ns >= 2 * e->params.gap_ns;
    return node->named_end_ns == 0 || node->lease_support == SUPPORT_YES || node->has_left ||
           node->ready == READY_NO || has_read_name;
}

// Returns when a leader that runs an older release has certainly stopped leading. If the transport
// has reported it as gone, the `takeover` setting determines the wait. On a transport without such
// reports, the wait starts at the leader's last message, because a live leader answers every member
// list.
static int64_t role_end_ns(const struct engine *e, const struct node *node, bool uses_presence)
{
    int64_t gap_ns = e->params.gap_ns;
    if (node->gone && e->config.takeover != TAKEOVER_SLOT) {
        int64_t after_ns = e->config.takeover == TAKEOVER_AT_ONCE ? 0 : e->config.lease_ns;
        return earlier(node->named_end_ns, node->gone_ns + after_ns) + gap_ns;
    }
    int64_t read_ns = later(node->last_message_ns, e->holdoff.joined_ns) + gap_ns;
    return earlier(node->named_end_ns, uses_presence ? NEVER : read_ns + legacy_lease_ns(e));
}

int64_t legacy_steady_wait_end_ns(const struct engine *e)
{
    int64_t last_ns = LONG_AGO_NS;
    if (e->now_ns > e->legacy.waits_end_ns + e->params.gap_ns) {
        return last_ns; // no older release can still be leading; skip the table scan
    }
    bool uses_presence = has_presence(e);
    for (uint32_t position = 0; position < e->nodes.count; position++) {
        node_id id = e->nodes.order[position];
        const struct node *node = nodes_get(&e->nodes, id);
        if (id != SELF && !has_ended(e, id, node)) {
            last_ns = later(last_ns, role_end_ns(e, node, uses_presence));
        }
    }
    return last_ns;
}

// --- Choosing the leader to nominate -------------------------------------------------------------

// Whether a node that the member lists name as leader has stopped responding to them. Always false
// if the transport reports it as connected, or if other nodes' messages do not arrive either.
static bool is_silent(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    int64_t since_ns = later(node->last_message_ns, e->legacy.since_ns);
    bool receives_others = e->index.heard_ns - since_ns > e->params.cycle_ns + e->params.gap_ns;
    bool is_due =
        id == e->legacy.named && receives_others && e->now_ns - since_ns > legacy_lease_ns(e);
    bool was_silent = node->silent_ns != 0 && node->last_message_ns <= node->silent_ns;
    return id != SELF && !node->present && (is_due || was_silent);
}

static bool may_be_named(const struct engine *e, node_id id)
{
    bool may_lead = is_lease_candidate(e, id) || (id == SELF && holds_lease(e));
    return may_lead && nodes_get(&e->nodes, id)->rank > 0 && !is_silent(e, id);
}

// Chooses the node that the member list names as leader. Older releases, which have no leases,
// follow that choice, so it changes only when necessary. If all members support leases, the lease
// holder is named, in case a node of an older release joins later.
static node_id choose_name(const struct engine *e)
{
    node_id leader = holds_lease(e)                  ? SELF
                     : lease_waits_leader(e) != NULL ? e->lease_waits.leader
                                                     : NODE_ABSENT;
    bool keeps_name = may_be_named(e, e->legacy.named);
    if (may_be_named(e, leader) && !(keeps_name && group_is_mixed(e))) {
        return leader;
    }
    if (keeps_name) {
        return e->legacy.named;
    }
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        if (may_be_named(e, e->ranks.ids[i])) {
            return e->ranks.ids[i];
        }
    }
    return NODE_ABSENT;
}

bool legacy_steady_name_is_outdated(const struct engine *e)
{
    return group_is_mixed(e) && choose_name(e) != e->legacy.named;
}

// Returns when to resend the member list that names a new leader, or NEVER. A node of an older
// release ignores being named for twice the maximum latency after it starts.
int64_t legacy_steady_repeat_ns(const struct engine *e)
{
    if (!group_is_mixed(e) || e->legacy.named == NODE_ABSENT) {
        return NEVER;
    }
    int64_t since_ns = later(e->legacy.other_ns, nodes_get(&e->nodes, e->legacy.named)->joined_ns);
    int64_t soon_ns = since_ns + e->params.gap_ns * 5 / 4;
    int64_t last_ns = since_ns + e->params.gap_ns * 2;
    return e->now_ns < soon_ns ? soon_ns : e->now_ns < last_ns ? last_ns : NEVER;
}

// --- The most recently nominated leader (rule O2) ------------------------------------------------

// Extends the time for which this node may lead, because a member list has named it as leader
// again. The period normally starts now. It starts earlier if the list may have waited in a queue
// (rule J4), or if the transport does not report disconnects, because peers then count from this
// node's last message.
static void extend_limit(struct engine *e)
{
    int64_t last_message_ns = later(e->beacons.last.at_ns, e->vers.last_vers_ns);
    int64_t awake_ns =
        later(last_message_ns, e->turn.head.in_time ? e->turn.head.heard_ns : LONG_AGO_NS);
    int64_t named_ns = index_may_be_stale(e) ? awake_ns : e->now_ns;
    named_ns = has_presence(e) ? named_ns : earlier(named_ns, last_message_ns + e->params.gap_ns);
    e->legacy.limit_ns =
        later(e->legacy.limit_ns, named_ns + legacy_lease_ns(e) - params_slack_ns(&e->params));
}

// Tells nodes of older releases that this node no longer leads. If a member list named it as leader
// only just now, they might receive the resignation before that list, so the resignation is
// repeated after the next list.
static void resign(struct engine *e)
{
    struct node *self = nodes_get(&e->nodes, SELF);
    int64_t left_ns = self->named_end_ns - e->now_ns;
    if (left_ns > 0 && is_ready(e) && group_is_mixed(e)) {
        vers_schedule_resignation(e);
    }
    if (left_ns <= legacy_lease_ns(e)) {
        self->named_end_ns = 0;
    }
}

static void change_name(struct engine *e, node_id who)
{
    struct legacy_steady *legacy = &e->legacy;
    if (legacy->named != NODE_ABSENT && group_is_mixed(e) && is_silent(e, legacy->named)) {
        nodes_get(&e->nodes, legacy->named)->silent_ns = e->now_ns;
    }
    legacy->named = who;
    legacy->is_sure = false;
    legacy->since_ns = e->now_ns;
    legacy->other_ns = legacy->last_named_ns;
    bool is_legacy = who != NODE_ABSENT && who != SELF &&
                     nodes_get(&e->nodes, who)->lease_support != SUPPORT_YES;
    legacy->report_ns = is_legacy && group_is_mixed(e) ? e->now_ns + e->params.gap_ns : NEVER;
}

// Records which node a member list names as leader. If that is this node, it relies on the list
// only if no list named another node within the last maximum latency, because messages may be
// reordered.
static void adopt_name(struct engine *e, node_id who)
{
    struct legacy_steady *legacy = &e->legacy;
    legacy_steady_may_lead(e, who);
    if (who != legacy->named) {
        change_name(e, who);
    }
    legacy->last_named_ns = e->now_ns;
    if (who == SELF) {
        legacy->is_sure |=
            e->now_ns - legacy->other_ns >= e->params.gap_ns && !index_may_be_stale(e);
        extend_limit(e);
    } else {
        resign(e);
    }
}

void legacy_steady_complete_view(struct engine *e, struct message *view)
{
    node_id who = choose_name(e);
    e->legacy.all_use_lease = may_trust_rules(e) && !has_legacy_candidate(e);
    view->steady = who != NODE_ABSENT ? nodes_get(&e->nodes, who)->rank : 0;
    view->rules = e->legacy.all_use_lease ? RULES_LEASE : 0;
    if (e->legacy.all_use_lease) {
        adopt_support(e, view, true);
    }
    adopt_name(e, who);
}

// Sends a status message in reply to a member list that names this node as leader. If the transport
// does not report disconnects, peers accept a leader only while such replies show that it is alive.
static void respond_to_naming(struct engine *e, node_id turn_leader, struct effects *fx)
{
    bool is_reported = turn_leader != NODE_UNKNOWN && nodes_get(&e->nodes, turn_leader)->present;
    bool may_lead = is_ready(e) || holds_lease(e);
    if (is_reported || !may_lead || e->now_ns - e->vers.last_vers_ns < e->params.gap_ns) {
        return;
    }
    if (e->now_ns < e->suspend.quiet_until_ns || link_is_slow(e)) {
        // Delay the reply, because the process was just suspended or the connection is slow
        // (rules J4, J6).
        vers_introduce_soon(e);
    } else {
        vers_send(e, fx);
    }
}

static node_id member_at(const struct engine *e, const struct message *view, uint32_t rank)
{
    return rank > 0 ? nodes_find(&e->nodes, view->members.names[rank - 1]) : NODE_UNKNOWN;
}

// Processes the leader that a received member list names. A list that does not come from the turn
// holder is a hand-over between nodes of older releases; this node then only records that the named
// node may be leading.
void legacy_steady_view_received(struct engine *e, const struct message *view, bool is_lower,
                                 struct effects *fx)
{
    node_id who = member_at(e, view, view->steady), turn_leader = member_at(e, view, view->turn);
    if (view->turn == 0) {
        legacy_steady_may_lead(e, who);
        return;
    }
    if (turn_leader != NODE_UNKNOWN && nodes_get(&e->nodes, turn_leader)->send_only_ns != 0) {
        return; // ignore a list from a leader that cannot receive (rule F6)
    }
    bool all_support = view->rules >= RULES_LEASE && may_trust_rules(e);
    adopt_support(e, view, all_support);
    e->legacy.all_use_lease = all_support && !has_legacy_candidate(e);
    if (who == SELF && group_is_mixed(e)) {
        respond_to_naming(e, turn_leader, fx);
    }
    if (who == SELF && is_lower) {
        // The list is outdated, so this node does not lead, although older releases may think so.
        legacy_steady_may_lead(e, SELF);
    } else {
        adopt_name(e, who != NODE_UNKNOWN ? who : NODE_ABSENT);
    }
}

bool legacy_steady_allows_lease(const struct engine *e)
{
    return !group_is_mixed(e) || e->legacy.named == SELF;
}

bool legacy_steady_allows_claim(const struct engine *e)
{
    bool has_time = e->legacy.limit_ns - e->now_ns > 2 * e->params.gap_ns;
    return !group_is_mixed(e) || (e->legacy.named == SELF && e->legacy.is_sure && has_time);
}

int64_t legacy_steady_limit_ns(const struct engine *e)
{
    return group_is_mixed(e) ? e->legacy.limit_ns : NEVER;
}

void legacy_steady_due(struct engine *e, struct effects *fx)
{
    struct legacy_steady *legacy = &e->legacy;
    if (e->now_ns < legacy->report_ns) {
        return;
    }
    legacy->report_ns = NEVER;
    if (nodes_get(&e->nodes, legacy->named)->lease_support != SUPPORT_YES && !holds_lease(e)) {
        emit_event(fx, EVENT_STEADY_PING)->who = nodes_name(&e->nodes, legacy->named);
    }
}
