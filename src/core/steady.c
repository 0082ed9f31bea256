// SPDX-License-Identifier: MIT
#include "steady.h"

#include "effects.h"
#include "facts.h"
#include "index.h"
#include "places.h"
#include "predecessor.h"
#include "say.h"
#include "wishes.h"

void steady_init(struct engine *e)
{
    e->steady.who = NODE_ABSENT;
    e->steady.stands_ns = e->steady.end_ns = NEVER;
    e->steady.named_ns = e->steady.told_ns = e->steady.other_ns = LONG_AGO_NS;
}

// --- Who is appointed ----------------------------------------------------------------------------

// Where no transport tells that it is there the steady leader answers each turn. A node that hears
// nobody is no judge of that.
static bool is_silent(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    int64_t since_ns = later(node->word_ns, e->steady.since_ns);
    bool hears_others = e->index.heard_ns - since_ns > e->params.cycle_ns + e->params.gap_ns;
    bool is_due =
        id == e->steady.who && hears_others && e->now_ns - since_ns > predecessor_lapse_ns(e);
    bool was_silent = node->silent_ns != 0 && node->word_ns <= node->silent_ns;
    return !node->present && (is_due || was_silent);
}

// A member that has said nothing since it came may only listen (J1). Where others have appointed it
// they know better.
static bool may_lead(const struct engine *e, node_id id)
{
    if (id == SELF) {
        return is_ready(e) && !e->config.wish.never;
    }
    const struct node *node = id != NODE_ABSENT ? nodes_get(&e->nodes, id) : NULL;
    return node != NULL && node->seen && (node->heard || id == e->steady.who) && !node->gone &&
           node->ready != READY_NO && !node->wish.never && !is_silent(e, id);
}

// S2: whether a turn has brought no view, so that others may hear other views, and have a steady
// leader of their own. When none of those has taken a turn for so long its role has lapsed.
static bool may_be_elsewhere(const struct engine *e)
{
    bool may_be = false;
    for (uint32_t i = 0; i < e->places.count; i++) {
        node_id id = e->places.ids[i];
        const struct node *node = id != NODE_ABSENT ? nodes_get(&e->nodes, id) : NULL;
        may_be |= node != NULL && node->ready != READY_NO && node->viewless > 0 &&
                  e->now_ns - node->word_ns <=
                      predecessor_lapse_ns(e) + e->params.cycle_ns + e->params.gap_ns;
    }
    return may_be;
}

// The present one stays until a member with a place before it can lead that has spoken since:
// others may know better why it was passed over. A newcomer first has to read whom it follows.
static bool is_before(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    return e->steady.who == NODE_ABSENT || !may_lead(e, e->steady.who) || id == SELF ||
           (node->word_ns > e->steady.since_ns && node->came_ns <= e->steady.told_ns);
}

// Appoints nobody anew while there may be one elsewhere.
uint32_t steady_place(const struct engine *e)
{
    for (uint32_t i = 0; i < e->places.count; i++) {
        node_id id = e->places.ids[i];
        if (may_lead(e, id) && (id == e->steady.who || is_before(e, id))) {
            return id != e->steady.who && may_be_elsewhere(e) ? 0 : i + 1;
        }
    }
    return 0;
}

// The one that the next view has first. A view that names a forgotten node cannot be told. One that
// no turn has confirmed may have been away, and followed.
uint32_t steady_heir_place(const struct engine *e)
{
    const node_id *ids = e->places.ids;
    uint32_t count = e->places.count;
    bool is_confirmed = e->now_ns - e->steady.told_ns <= cycle_max_ns(e);
    if (!e->steady.leads || !is_confirmed || count < 2 || !places_are_known(e)) {
        return 0;
    }
    uint32_t at = ids[0] == SELF ? 1 + wishes_first(e, ids + 1, count - 1, false) : 0;
    return at < count && may_lead(e, ids[at]) ? at + 1 : 0;
}

bool steady_is_outdated(const struct engine *e)
{
    uint32_t place = steady_place(e);
    return e->steady.who != (place > 0 ? e->places.ids[place - 1] : NODE_ABSENT);
}

// --- For how long --------------------------------------------------------------------------------

// Returns the time from which the last name counts. A name that may have waited (J4) has come after
// the last beacon that was read in time. Without hints the others count from this node's last word.
static int64_t named_ns(const struct engine *e)
{
    int64_t word_ns = later(e->own.last.at_ns, e->say.last_vers_ns);
    int64_t awake_ns = later(word_ns, e->turn.head.in_time ? e->turn.head.heard_ns : LONG_AGO_NS);
    int64_t at_ns = earlier(e->steady.told_ns, index_may_be_stale(e) ? awake_ns : NEVER);
    return predecessor_has_hints(e) ? at_ns : earlier(at_ns, word_ns + e->params.gap_ns);
}

static void set_end(struct engine *e)
{
    e->steady.end_ns = e->steady.named_ns + predecessor_lapse_ns(e) - params_slack_ns(&e->params);
}

static void prolong(struct engine *e)
{
    e->steady.named_ns = later(e->steady.named_ns, named_ns(e));
    set_end(e);
}

// --- The role ------------------------------------------------------------------------------------

void steady_forget(struct engine *e)
{
    e->steady.leads = false;
    e->steady.who = NODE_ABSENT;
    e->steady.stands_ns = e->steady.end_ns = NEVER;
}

void steady_give_up(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    if (e->steady.leads) {
        emit_event(fx, EVENT_UNSTEADY)->reason = reason;
    }
    if (e->steady.who == SELF) {
        steady_forget(e);
    }
}

static void report_role(struct engine *e, struct effects *fx)
{
    e->steady.said_end_ns = e->steady.end_ns;
    emit_event(fx, EVENT_STEADY)->until_ns = e->steady.end_ns;
}

// Programs hear of it once a turn, not with each view.
static void confirm_role(struct engine *e, struct effects *fx)
{
    if (index_is_divided(e)) {
        steady_give_up(e, UNTAG_LINK, fx); // others may have another one
        return;
    }
    prolong(e);
    if (e->steady.leads && e->steady.end_ns - e->steady.said_end_ns >= e->params.cycle_ns / 2) {
        report_role(e, fx);
    }
}

static void appoint(struct engine *e, node_id who, struct effects *fx)
{
    bool is_followed = e->steady.who != NODE_ABSENT && e->steady.who != SELF;
    if (is_followed && is_silent(e, e->steady.who)) {
        nodes_get(&e->nodes, e->steady.who)->silent_ns = e->now_ns;
    }
    steady_give_up(e, UNTAG_HANDOVER, fx);
    e->steady.who = who;
    e->steady.is_sure = false;
    e->steady.since_ns = e->now_ns;
    e->steady.other_ns = e->steady.told_ns;
    e->steady.stands_ns = NEVER;
}

// Two names that are heard within a gap may have been told in the other order.
static bool may_be_older(const struct engine *e)
{
    return e->now_ns - e->steady.other_ns < e->params.gap_ns || index_may_be_stale(e);
}

// A node that cannot lead has said so already. A resignation within a gap of the name may overtake
// that name, and is said again at the next view.
static void resign(struct engine *e)
{
    int64_t left_ns = nodes_get(&e->nodes, SELF)->steady_ns - e->now_ns;
    if (left_ns > 0 && is_ready(e)) {
        say_resigns(e);
    }
    if (left_ns <= predecessor_lapse_ns(e)) {
        predecessor_ended(e, SELF);
    }
}

void steady_told(struct engine *e, node_id who, struct effects *fx)
{
    if (who == SELF && !may_lead(e, SELF)) {
        who = NODE_ABSENT; // the teller does not know that yet
    }
    if (who != e->steady.who) {
        appoint(e, who, fx);
    }
    e->steady.told_ns = e->now_ns;
    bool may_count = who != NODE_ABSENT && (who != SELF || !may_be_older(e));
    if (may_count && !e->steady.is_sure) {
        e->steady.is_sure = true;
        e->steady.stands_ns = e->now_ns + e->params.gap_ns;
    }
    if (who == SELF) {
        confirm_role(e, fx);
    } else {
        resign(e);
    }
}

// A holder that has not read that yet may still name this node. Such a name can be two gaps old
// (may_be_older()).
void steady_gave(struct engine *e)
{
    e->steady.told_ns = e->now_ns + e->params.gap_ns;
}

// An earlier process of this name may have given the role away right before it ended.
void steady_link_up(struct engine *e)
{
    steady_gave(e);
}

// A name that was told meanwhile would have been heard by now. The role lapses when the giver's
// would.
void steady_given(struct engine *e)
{
    bool is_followed = e->steady.who != NODE_ABSENT && e->steady.who != SELF;
    int64_t changed_ns = later(e->steady.since_ns, e->steady.other_ns);
    bool was_alone = e->now_ns - changed_ns >= 2 * e->params.gap_ns;
    if (is_followed && was_alone && may_lead(e, SELF) && !index_may_be_stale(e)) {
        e->steady.who = SELF;
        e->steady.is_sure = true;
        e->steady.since_ns = e->now_ns;
        e->steady.stands_ns = e->now_ns + 1; // A2: what waits is read first
        e->steady.other_ns = e->steady.told_ns;
        prolong(e);
    }
}

// The first is heard in time by most, the second by all. One that has begun anew takes no name that
// is older than that, see steady_link_up().
int64_t steady_again_ns(const struct engine *e)
{
    if (e->steady.who == NODE_ABSENT) {
        return NEVER;
    }
    int64_t since_ns = later(e->steady.other_ns, nodes_get(&e->nodes, e->steady.who)->came_ns);
    int64_t soon_ns = since_ns + e->params.gap_ns * 5 / 4;
    int64_t last_ns = since_ns + e->params.gap_ns * 2;
    if (e->now_ns >= last_ns) {
        return NEVER;
    }
    return e->now_ns < soon_ns ? soon_ns : last_ns;
}

static int64_t stands_ns(const struct engine *e)
{
    return e->now_ns < e->steady.stands_ns ? e->steady.stands_ns : predecessors_end_ns(e);
}

// J4: what waits is read first. J3: an appointed node that nobody hears has no role. S2: nor
// has one where others may hear other views.
void steady_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < stands_ns(e)) {
        return;
    }
    if (e->now_ns < e->wake.quiet_until_ns) {
        e->steady.stands_ns = e->wake.quiet_until_ns;
        return;
    }
    e->steady.stands_ns = NEVER;
    if (e->steady.who != SELF) {
        emit_event(fx, EVENT_STEADY_PING)->who = nodes_name(&e->nodes, e->steady.who);
    } else if (proof_is_stale(e) || may_be_elsewhere(e)) {
        steady_forget(e);
    } else {
        e->steady.leads = true;
        report_role(e, fx);
    }
}

void steady_expire(struct engine *e, struct effects *fx)
{
    if (e->steady.leads && proof_is_stale(e)) {
        steady_give_up(e, UNTAG_LEASE, fx);
    } else if (e->now_ns >= e->steady.end_ns) {
        bool has_overslept = e->now_ns - e->steady.end_ns > params_slack_ns(&e->params);
        steady_give_up(e, has_overslept ? UNTAG_SUSPEND : UNTAG_END, fx);
    }
}

void steady_fit(struct engine *e)
{
    if (e->steady.who == SELF) {
        set_end(e);
    }
}

int64_t steady_due_ns(const struct engine *e)
{
    return later(earlier(stands_ns(e), e->steady.end_ns), e->now_ns);
}
