// SPDX-License-Identifier: MIT
#include "silence.h"

#include "core/base/predicates.h"
#include "core/membership/doubt.h"
#include "core/membership/failure_detector.h"
#include "liveness.h"
#include "silence_times.h"

enum {
    // A node that has not shown that it can respond gets this many questions, and no verdict.
    TRIAL_QUESTIONS = 3,
    // After this many, a node that has only heard them asks too. With fewer, the nodes that miss a
    // response would keep each other asking.
    JOINING_QUESTIONS = 4,
    ROUND_TRIP_GAPS = 2,
    ROLL_CALL_GAPS = 4,     // between two responses of one node to roll calls
    QUESTIONS_PER_GAP = 32, // of one node, however many members are silent
    SEARCH_CYCLES = 12,     // in each of which a member that has expired is asked again
};

void silence_init(struct engine *e)
{
    e->silence = (struct silence){.since_ns = LONG_AGO_NS,
                                  .check_ns = NEVER,
                                  .called_ns = LONG_AGO_NS,
                                  .response_ns = NEVER,
                                  .target = NODE_ABSENT};
}

static int64_t ask_after_ns(const struct engine *e)
{
    return silence_ask_after_ns(&e->config.asking, &e->params, e->ranks.seen);
}

static int64_t round_ns(const struct engine *e, const struct node *node)
{
    return silence_round_ns(&e->params, e->config.has_ghosts ? 0 : doubt_keepalive_ns(e, node));
}

static void check_by(struct engine *e, int64_t at_ns)
{
    e->silence.check_ns = earlier(e->silence.check_ns, at_ns);
}

// --- Counting questions --------------------------------------------------------------------------

static int64_t alive_ns(const struct node *node)
{
    return later(node->last_message_ns, node->reported_ns);
}

static void end_inquiry(struct node *node)
{
    node->inquiry = (struct member_inquiry){.alive_ns = alive_ns(node)};
}

// Any message responds to all earlier questions.
static struct member_inquiry *inquiry_of(struct node *node)
{
    if (node->inquiry.alive_ns != alive_ns(node)) {
        end_inquiry(node);
    }
    return &node->inquiry;
}

bool silence_is_asked(const struct node *node)
{
    return node->inquiry.count > 0 && node->inquiry.alive_ns == alive_ns(node);
}

// Whether the node has left in a way that a blackout explains, and would not soon send unasked.
static bool is_sought(const struct engine *e, const struct node *node)
{
    if (node->member || node->is_leave_tentative || !node->gone || node->has_left) {
        return false;
    }
    if (!node->can_respond || !liveness_may_respond(e)) {
        return false;
    }
    if (e->now_ns > node->gone_ns + (SEARCH_CYCLES + 1) * e->params.cycle_ns) {
        return false;
    }
    // Serf reports the failure of a host, but its return makes no node a member (rule H1).
    if (e->config.has_ghosts && !node->timed_out) {
        return node->promised_ms == 0;
    }
    return silence_is_asked(node) && node->inquiry.count >= SILENCE_QUESTIONS;
}

void silence_restart(struct engine *e)
{
    e->silence.since_ns = e->now_ns;
    e->silence.target = NODE_ABSENT;
    if (ask_after_ns(e) != NEVER) {
        check_by(e, e->now_ns + ask_after_ns(e));
    }
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        end_inquiry(node);
        if (node->is_suspect || node->is_leave_tentative) {
            check_by(e, e->now_ns);
        }
    }
}

static void count_question(struct engine *e, struct node *node, struct name asker)
{
    struct member_inquiry *inquiry = inquiry_of(node);
    if (is_sought(e, node)) {
        inquiry->asked_ns = e->now_ns;
    } else if (inquiry->count >= SILENCE_QUESTIONS) {
        return;
    } else if (inquiry->count == 0 || e->now_ns - inquiry->asked_ns >= round_ns(e, node) / 2) {
        // Questions that several nodes ask at about the same time count as one.
        inquiry->count++;
        inquiry->asked_ns = e->now_ns;
    }
    // Of several askers, the one with the lowest name goes on.
    int order = name_compare(e->config.name, asker);
    if (order >= 0) {
        inquiry->is_own = order == 0;
    }
    if (inquiry->due_ns != 0 || inquiry->count >= JOINING_QUESTIONS) {
        check_by(e, inquiry->asked_ns + round_ns(e, node));
    }
    inquiry->due_ns = 0;
}

// --- The roll call -------------------------------------------------------------------------------

// Whether heartbeats introduce the members soon enough (rule H5).
static bool has_heartbeats(const struct engine *e)
{
    if (e->liveness.promised_ms == 0) {
        return false;
    }
    return e->config.has_ghosts || e->liveness.promised_ms * NS_PER_MS <= e->params.cycle_ns;
}

// Whether a lease message directly follows this node's `init`, so that the node is asked even if it
// dies at once. A broker may be busy with a mass start (invariant I18).
static bool shows_ability_at_once(const struct engine *e)
{
    return e->config.lacks_presence && e->config.lease_ns == 0;
}

// A node also shows that it can respond after its own `init`, and when it is no longer ready.
static bool owes_response(const struct engine *e)
{
    if (!is_ready(e) && e->liveness.sent_ns < e->vers.last_end_ns) {
        return true;
    }
    // The message that directly follows the `init` may overtake it, and then shows nothing.
    int64_t joined_ns = e->join.listen_start_ns;
    if (shows_ability_at_once(e)) {
        joined_ns += e->params.gap_ns;
    }
    return e->liveness.sent_ns <= later(e->silence.called_ns, joined_ns);
}

// The response waits for a turn, so that a mass start gets its turn holder first (invariant I18).
void silence_schedule_response(struct engine *e)
{
    if (!e->config.asking.has_roll_call || e->silence.response_ns != NEVER) {
        return;
    }
    if (!e->join.has_joined || has_heartbeats(e)) {
        return;
    }
    bool has_sent = e->liveness.sent_ns >= e->join.listen_start_ns;
    if (shows_ability_at_once(e) && !has_sent && e->join.init_ns == NEVER) {
        e->silence.response_ns = e->now_ns;
    } else if (e->join.phase == PHASE_RUNNING && owes_response(e)) {
        e->silence.response_ns = later(e->now_ns + random_delay_ns(e),
                                       e->liveness.sent_ns + ROLL_CALL_GAPS * e->params.gap_ns);
    }
}

// Whether this node asks those by name that have not responded to a roll call. Release 0.7.0 knows
// no roll call, and a response may be lost.
static bool completes_roll_calls(const struct engine *e)
{
    return e->config.asking.has_roll_call && e->join.has_joined && e->liveness.promised_ms == 0;
}

static int64_t roll_call_end_ns(const struct engine *e, const struct node *node)
{
    int64_t gaps = ROLL_CALL_GAPS + 1 + e->ranks.seen / LARGE_GROUP;
    return later(node->joined_ns, e->silence.since_ns) + gaps * e->params.gap_ns;
}

// --- Messages ------------------------------------------------------------------------------------

void silence_received(struct engine *e, const struct message *m)
{
    if (m->type == MESSAGE_INIT) {
        e->silence.called_ns = e->now_ns;
        node_id sender = nodes_find(&e->nodes, m->node);
        if (sender != NODE_UNKNOWN) {
            nodes_get(&e->nodes, sender)->has_had_trial = false;
        }
    }
    // The sender may be a member that has not responded.
    if (m->type == MESSAGE_VERS && completes_roll_calls(e)) {
        check_by(e, e->now_ns + e->params.gap_ns);
    }
    // A node's own question has counted when it was sent.
    if (!message_is_lease_type(m->type) || name_is_none(m->lease.asked) ||
        name_equal(m->node, e->config.name)) {
        return;
    }
    node_id asked = nodes_find(&e->nodes, m->lease.asked);
    if (asked != NODE_UNKNOWN && asked != SELF) {
        count_question(e, nodes_get(&e->nodes, asked), m->node);
    }
}

void silence_complete(struct engine *e, struct message *m)
{
    struct silence *silence = &e->silence;
    silence->response_ns = NEVER;
    if (silence->target == NODE_ABSENT || !name_is_none(m->lease.asked)) {
        return;
    }
    m->lease.asked = nodes_name(&e->nodes, silence->target);
    count_question(e, nodes_get(&e->nodes, silence->target), e->config.name);
    silence->target = NODE_ABSENT;
    silence->check_ns = e->now_ns + e->params.gap_ns / QUESTIONS_PER_GAP;
}

int64_t silence_send_ns(const struct engine *e)
{
    if (!is_linked(e)) {
        return NEVER;
    }
    if (e->silence.target != NODE_ABSENT) {
        return e->now_ns;
    }
    if (!e->join.has_joined || link_is_slow(e)) {
        return NEVER;
    }
    int64_t at_ns = e->silence.response_ns, after_ns = ask_after_ns(e);
    // One message just before `ask-after` costs half as much as a question and its response.
    if (after_ns != NEVER) {
        int64_t sent_ns = later(e->liveness.sent_ns, e->join.listen_start_ns);
        sent_ns = later(sent_ns, later(e->beacons.last.at_ns, e->vers.last_vers_ns));
        at_ns = earlier(at_ns, sent_ns + after_ns - e->params.gap_ns);
    }
    return later(at_ns, e->suspend.quiet_until_ns);
}

// --- Whom to ask, and when -----------------------------------------------------------------------

static bool is_watched(const struct node *node)
{
    if (node->is_leave_tentative) {
        return true;
    }
    if (!node->member || node->gone || node->is_away) {
        return false;
    }
    return node->is_actord || node->present || node->rank > 0; // not a Python node
}

// Whether a node that has not shown that it can respond gets no further question. One of release
// 0.7.0 that is not ready would respond without a `vers`. Nodes of that release would then wait for
// its turn, miss their own, and be dropped for that.
static bool is_exempt(const struct node *node)
{
    return node->inquiry.count >= TRIAL_QUESTIONS || !node->heard || node->ready == READY_NO;
}

// Returns from when the node is to be asked, or NEVER.
static int64_t inquiry_begins_ns(const struct engine *e, const struct node *node, int64_t after_ns)
{
    bool has_record = doubt_has_record(e, node);
    bool is_on_trial = !node->can_respond && !has_record;
    if (is_on_trial && is_exempt(node)) {
        return NEVER;
    }
    if (node->is_suspect || node->is_leave_tentative || node->inquiry.count >= JOINING_QUESTIONS) {
        return LONG_AGO_NS;
    }
    int64_t at_ns = NEVER;
    // A node that only listens can ask only through the broker.
    if (after_ns != NEVER && (liveness_may_respond(e) || has_record)) {
        at_ns = later(alive_ns(node), e->silence.since_ns) + after_ns;
    }
    if (is_on_trial && !node->has_had_trial && completes_roll_calls(e)) {
        at_ns = earlier(at_ns, roll_call_end_ns(e, node));
    }
    return at_ns;
}

// Returns when the next question or the verdict is due.
static int64_t plan_ns(const struct engine *e, const struct node *node)
{
    const struct member_inquiry *inquiry = &node->inquiry;
    if (inquiry->count == 0) {
        return e->now_ns + random_delay_ns(e);
    }
    if (doubt_has_record(e, node)) {
        return inquiry->asked_ns + ROUND_TRIP_GAPS * e->params.gap_ns;
    }
    if (inquiry->is_own || inquiry->count >= SILENCE_QUESTIONS) {
        return inquiry->asked_ns + round_ns(e, node);
    }
    // Leave the questions to the asker, even if one of them is lost.
    return inquiry->asked_ns + round_ns(e, node) * 9 / 4 + random_up_to_ns(e, round_ns(e, node));
}

// Returns when a node that has left is asked again. The last asker goes on, if it can.
static int64_t search_ns(const struct engine *e, const struct node *node)
{
    int64_t at_ns = later(node->inquiry.asked_ns, node->gone_ns) + e->params.cycle_ns;
    if (node->inquiry.is_own) {
        return at_ns;
    }
    return at_ns + 2 * e->params.gap_ns + random_up_to_ns(e, e->params.cycle_ns / 2);
}

// Returns when something is due for the node, or NEVER.
static int64_t review(const struct engine *e, struct node *node, int64_t after_ns)
{
    if (is_sought(e, node)) {
        if (inquiry_of(node)->due_ns == 0) {
            node->inquiry.due_ns = search_ns(e, node);
        }
        return node->inquiry.due_ns;
    }
    if (!is_watched(node)) {
        end_inquiry(node);
        return NEVER;
    }
    struct member_inquiry *inquiry = inquiry_of(node);
    node->has_had_trial |= inquiry->count >= TRIAL_QUESTIONS;
    int64_t begins_ns = inquiry_begins_ns(e, node, after_ns);
    if (e->now_ns < begins_ns) {
        return begins_ns;
    }
    if (inquiry->due_ns == 0) {
        inquiry->due_ns = plan_ns(e, node);
    }
    return inquiry->due_ns;
}

// The member that has waited longest is asked first.
static void choose_target(struct engine *e, node_id id)
{
    node_id other = e->silence.target;
    if (other == NODE_ABSENT ||
        nodes_get(&e->nodes, id)->inquiry.due_ns < nodes_get(&e->nodes, other)->inquiry.due_ns) {
        e->silence.target = id;
    }
}

// Returns false if the node has expired.
static bool pursue(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (is_sought(e, node)) {
        choose_target(e, id);
        return true;
    }
    // With a record, the questions of rule H4 decide, since every release counts and answers those.
    // They come second, because a bridge that does not pass them would cost a living member.
    if (node->inquiry.count > 0 && doubt_has_record(e, node)) {
        doubt_raise(e, id);
        node->inquiry.due_ns = e->now_ns + ROUND_TRIP_GAPS * e->params.gap_ns;
        check_by(e, node->inquiry.due_ns);
    } else if (node->inquiry.count >= SILENCE_QUESTIONS) {
        node->inquiry.due_ns = 0;
        failure_detector_timed_out(e, id, fx);
        // A tentative leave stays open during an announced absence, and the verdict must not
        // repeat.
        if (!is_sought(e, node)) {
            end_inquiry(node);
        }
        return false;
    } else if (liveness_may_respond(e)) {
        choose_target(e, id);
    } else {
        count_question(e, node, e->config.name); // a node that only listens waits as long
    }
    return true;
}

void silence_check(struct engine *e, struct effects *fx)
{
    if (e->now_ns < silence_due_ns(e)) {
        return;
    }
    int64_t after_ns = ask_after_ns(e);
    e->silence.suspicions = e->suspicions;
    e->silence.check_ns = after_ns != NEVER ? e->now_ns + after_ns : NEVER;
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        node_id id = e->nodes.order[i];
        int64_t due_ns = id != SELF ? review(e, nodes_get(&e->nodes, id), after_ns) : NEVER;
        if (e->now_ns < due_ns) {
            check_by(e, due_ns);
        } else if (!pursue(e, id, fx)) {
            check_by(e, e->now_ns); // a step has room for few events
            return;
        }
    }
}

// A question counts only once the transport has acknowledged it, so an outage of this node's own
// connection drops no member.
int64_t silence_due_ns(const struct engine *e)
{
    if (!is_linked(e) || e->silence.target != NODE_ABSENT || link_ack_is_outstanding(e)) {
        return NEVER;
    }
    int64_t at_ns = e->silence.suspicions != e->suspicions ? e->now_ns : e->silence.check_ns;
    return later(at_ns, e->suspend.quiet_until_ns);
}
