// SPDX-License-Identifier: MIT
// Decides when this node asks a silent member whether it is alive, when that member expires, and
// when this node responds to a question or to a newcomer's roll call (rule H6).
#include "silence.h"

#include "core/base/predicates.h"
#include "doubt.h"
#include "failure_detector.h"
#include "liveness.h"
#include "silence_times.h"

enum {
    // A node that has not shown that it can respond is on trial: it gets this many questions, and
    // does not expire for ignoring them.
    TRIAL_QUESTIONS = 3,
    // After this many questions of other nodes, this node asks too. With fewer, the nodes that miss
    // a response would keep each other asking.
    JOINING_QUESTIONS = 4,
    ROUND_TRIP_GAPS = 2,    // the time for a question and its response
    ROLL_CALL_GAPS = 4,     // the least time between two responses of one node to roll calls
    QUESTIONS_PER_GAP = 32, // the most that one node asks, however many members are silent
    SEARCH_CYCLES = 12,     // a member that has expired is asked again in each of these cycles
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
    return silence_round_ns(&e->params, e->config.misses_crashes ? 0 : doubt_keepalive_ns(e, node));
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

// Rule H6: a node that has left is asked again if a blackout explains its leave, because it would
// not soon send unasked.
static bool is_sought(const struct engine *e, const struct node *node)
{
    // Only a node that has left is sought.
    if (node->member || !node->gone) {
        return false;
    }
    // The ordinary questions go on while the leave is tentative.
    if (node->is_leave_tentative) {
        return false;
    }
    // The node's own `left` is no effect of a blackout.
    if (node->has_left) {
        return false;
    }
    // A question is useless unless the node can respond to it.
    if (!node->can_respond) {
        return false;
    }
    // A local node that only listens sends no questions.
    if (!liveness_may_respond(e)) {
        return false;
    }
    // The search ends after SEARCH_CYCLES questions.
    if (e->now_ns > node->gone_ns + (SEARCH_CYCLES + 1) * e->params.cycle_ns) {
        return false;
    }
    // Serf reports the failure of a host, but its return makes no node a member (rule H1). Only a
    // node that has promised heartbeats returns unasked.
    if (e->config.misses_crashes && !node->timed_out) {
        return node->promised_ms == 0;
    }
    // Any other node is sought if it has left because all its questions went without a response.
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

// Questions that several nodes ask at about the same time count as one.
static bool begins_round(const struct engine *e, const struct node *node)
{
    if (node->inquiry.count == 0) {
        return true;
    }
    return e->now_ns - node->inquiry.asked_ns >= round_ns(e, node) / 2;
}

// Rule H6: every node counts the questions that it sends or receives, at most one in half a round.
static void count_question(struct engine *e, struct node *node, struct name asker)
{
    struct member_inquiry *inquiry = inquiry_of(node);
    if (is_sought(e, node)) {
        // A question to a node that has left only postpones the next one.
        inquiry->asked_ns = e->now_ns;
    } else if (inquiry->count >= SILENCE_QUESTIONS) {
        // A question after the last one does not postpone the expiry.
        return;
    } else if (begins_round(e, node)) {
        inquiry->count++;
        inquiry->asked_ns = e->now_ns;
    }
    // Of several askers, the one with the lowest name goes on.
    int order = name_compare(e->config.name, asker);
    if (order >= 0) {
        inquiry->is_own = order == 0;
    }
    // A node that takes part in the questions plans its next step again after this round.
    bool takes_part = inquiry->due_ns != 0 || inquiry->count >= JOINING_QUESTIONS;
    if (takes_part) {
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
    return e->config.misses_crashes || e->liveness.promised_ms * NS_PER_MS <= e->params.cycle_ns;
}

// Whether a lease message directly follows this node's `init`, so that the node is asked even if it
// dies at once. A broker may be busy with a mass start (invariant I18).
static bool shows_ability_at_once(const struct engine *e)
{
    return e->config.lacks_presence && !has_server(e);
}

// Rule H6: a node shows that it can respond after each `init`, including its own, and when it
// ceases to be ready.
static bool is_response_pending(const struct engine *e)
{
    // A node that is no longer ready has sent no lease message since its `vers`.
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

// Whether this node has sent its `init`, and the lease message that directly follows it is due.
static bool is_first_response_due(const struct engine *e)
{
    if (!shows_ability_at_once(e)) {
        return false;
    }
    // One lease message after the `init` is enough.
    if (e->liveness.sent_ns >= e->join.listen_start_ns) {
        return false;
    }
    return e->join.init_ns == NEVER;
}

// Rule H6: every node that has joined responds to a roll call with a lease message.
void silence_schedule_response(struct engine *e)
{
    if (!e->config.asking.has_roll_call) {
        return;
    }
    // One response serves all roll calls up to its time.
    if (e->silence.response_ns != NEVER) {
        return;
    }
    // A node that only listens sends nothing.
    if (!e->join.has_joined) {
        return;
    }
    // Frequent heartbeats replace the response.
    if (has_heartbeats(e)) {
        return;
    }
    if (is_first_response_due(e)) {
        e->silence.response_ns = e->now_ns;
        return;
    }
    // Any other response waits until the listening has ended, so that a mass start gets its turn
    // holder first (invariant I18).
    if (e->join.phase != PHASE_RUNNING) {
        return;
    }
    if (is_response_pending(e)) {
        e->silence.response_ns = later(e->now_ns + random_delay_ns(e),
                                       e->liveness.sent_ns + ROLL_CALL_GAPS * e->params.gap_ns);
    }
}

// Whether this node asks each member that has not responded to a roll call. The roll call or
// the response may have been lost.
static bool completes_roll_calls(const struct engine *e)
{
    if (!e->config.asking.has_roll_call) {
        return false;
    }
    // A node that only listens sends no questions.
    if (!e->join.has_joined) {
        return false;
    }
    // Only a node that has promised no heartbeats (rule H5) asks.
    return e->liveness.promised_ms == 0;
}

static int64_t roll_call_end_ns(const struct engine *e, const struct node *node)
{
    int64_t gaps = ROLL_CALL_GAPS + 1 + e->ranks.seen / LARGE_GROUP;
    int64_t end_ns = later(node->joined_ns, e->silence.since_ns) + gaps * e->params.gap_ns;
    // In a mass start, the others hold their responses back while they listen, as this node does.
    // Questions would only delay the first turn (invariant I18).
    if (e->join.phase == PHASE_LISTENING) {
        return later(end_ns, e->now_ns + gaps * e->params.gap_ns);
    }
    return end_ns;
}

// --- Messages ------------------------------------------------------------------------------------

// Returns the known other node to which a received message puts a question, or NODE_UNKNOWN.
static node_id asked_by(const struct engine *e, const struct message *m)
{
    // Only a lease message with the key `ask` is a question.
    if (!message_is_lease_type(m->type) || name_is_none(m->lease.asked)) {
        return NODE_UNKNOWN;
    }
    // This node's own question has counted when it was sent.
    if (name_equal(m->node, e->config.name)) {
        return NODE_UNKNOWN;
    }
    // A node does not count the questions to itself.
    node_id asked = nodes_find(&e->nodes, m->lease.asked);
    if (asked == SELF) {
        return NODE_UNKNOWN;
    }
    return asked;
}

void silence_received(struct engine *e, const struct message *m)
{
    // An `init` is a roll call, and its sender gets a new trial.
    if (m->type == MESSAGE_INIT) {
        e->silence.called_ns = e->now_ns;
        node_id sender = nodes_find(&e->nodes, m->node);
        if (sender != NODE_UNKNOWN) {
            nodes_get(&e->nodes, sender)->has_had_trial = false;
        }
    }
    // The sender of a `vers` may be a member that has not responded to a roll call.
    if (m->type == MESSAGE_VERS && completes_roll_calls(e)) {
        check_by(e, e->now_ns + e->params.gap_ns);
    }
    node_id asked = asked_by(e, m);
    if (asked != NODE_UNKNOWN) {
        count_question(e, nodes_get(&e->nodes, asked), m->node);
    }
}

void silence_complete(struct engine *e, struct message *m)
{
    struct silence *silence = &e->silence;
    // Any lease message responds to a roll call.
    silence->response_ns = NEVER;
    if (silence->target == NODE_ABSENT) {
        return;
    }
    // A message has room for one question, so this node's waits for the next.
    if (!name_is_none(m->lease.asked)) {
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
    // A question is sent as soon as its target is chosen.
    if (e->silence.target != NODE_ABSENT) {
        return e->now_ns;
    }
    // A node that only listens sends nothing.
    if (!e->join.has_joined) {
        return NEVER;
    }
    // A slow link gets no further load.
    if (link_is_slow(e)) {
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

// Whether the node's silence leads to questions.
static bool is_watched(const struct node *node)
{
    // The questions confirm or refute a tentative leave.
    if (node->is_leave_tentative) {
        return true;
    }
    // Any other node is asked only while it is a member.
    if (!node->member || node->gone) {
        return false;
    }
    // A member that has announced its absence is expected to be silent.
    if (node->is_away) {
        return false;
    }
    // A Python node gets no questions, and each of these facts rules one out.
    return node->is_actord || node->present || node->rank > 0;
}

// Whether a node on trial gets no further question.
static bool is_exempt(const struct node *node)
{
    // The trial is over.
    if (node->inquiry.count >= TRIAL_QUESTIONS) {
        return true;
    }
    // If the response of a node that is not ready arrived without its `vers`, the others could take
    // it for ready, and wait for its turn.
    if (node->ready == READY_NO) {
        return true;
    }
    // A node whose process has sent nothing may also be one that is not ready.
    return !node->heard;
}

// Rule H6: some nodes are asked at once, whatever `ask-after` is.
static bool is_asked_at_once(const struct node *node)
{
    // The node is a suspect of rule H4.
    if (node->is_suspect) {
        return true;
    }
    // The node is a leader whose lease has timed out.
    if (node->is_leave_tentative) {
        return true;
    }
    // The node has left several questions of others without a response.
    return node->inquiry.count >= JOINING_QUESTIONS;
}

// Returns from when the node is to be asked, or NEVER.
static int64_t inquiry_begins_ns(const struct engine *e, const struct node *node, int64_t after_ns)
{
    bool has_record = doubt_has_record(e, node);
    bool is_on_trial = !node->can_respond && !has_record;
    if (is_on_trial && is_exempt(node)) {
        return NEVER;
    }
    if (is_asked_at_once(node)) {
        return LONG_AGO_NS;
    }
    int64_t at_ns = NEVER;
    // A member is asked after `ask-after` of silence. A local node that only listens can ask only
    // through the broker, and so only a member with a presence record.
    bool can_ask = liveness_may_respond(e) || has_record;
    if (after_ns != NEVER && can_ask) {
        at_ns = later(alive_ns(node), e->silence.since_ns) + after_ns;
    }
    // A member that has not responded to a roll call gets one trial when the responses are over.
    bool awaits_trial = is_on_trial && !node->has_had_trial;
    if (awaits_trial && completes_roll_calls(e)) {
        at_ns = earlier(at_ns, roll_call_end_ns(e, node));
    }
    return at_ns;
}

// Returns when the next question or the expiry is due.
static int64_t plan_ns(const struct engine *e, const struct node *node)
{
    const struct member_inquiry *inquiry = &node->inquiry;
    // The first question follows a random delay, so that usually only one node asks.
    if (inquiry->count == 0) {
        return e->now_ns + random_delay_ns(e);
    }
    // A member with a presence record has a round trip to respond, before rule H4 takes over.
    if (doubt_has_record(e, node)) {
        return inquiry->asked_ns + ROUND_TRIP_GAPS * e->params.gap_ns;
    }
    // The asker repeats its question each round.
    if (inquiry->is_own) {
        return inquiry->asked_ns + round_ns(e, node);
    }
    // The member expires a round after the last question.
    if (inquiry->count >= SILENCE_QUESTIONS) {
        return inquiry->asked_ns + round_ns(e, node);
    }
    // Any other node leaves the questions to the asker, even if one of them is lost.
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

// Returns when the next question to the node or its expiry is due, or NEVER. A time is planned
// once, because it may be random.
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
    if (other == NODE_ABSENT) {
        e->silence.target = id;
        return;
    }
    if (nodes_get(&e->nodes, id)->inquiry.due_ns < nodes_get(&e->nodes, other)->inquiry.due_ns) {
        e->silence.target = id;
    }
}

static void expire(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    node->inquiry.due_ns = 0;
    failure_detector_timed_out(e, id, fx);
    // A tentative leave stays open during an announced absence, and the expiry must not repeat.
    if (!is_sought(e, node)) {
        end_inquiry(node);
    }
}

// Takes the step that is due for a silent node. Returns false if the node has expired.
static bool pursue(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    // A node that has left is only asked again.
    if (is_sought(e, node)) {
        choose_target(e, id);
        return true;
    }
    // The questions of rule H4 decide about a member with a presence record, since every release
    // counts and answers those. They come second, because a bridge that does not pass them would
    // cost a living member.
    if (node->inquiry.count > 0 && doubt_has_record(e, node)) {
        doubt_raise(e, id);
        node->inquiry.due_ns = e->now_ns + ROUND_TRIP_GAPS * e->params.gap_ns;
        check_by(e, node->inquiry.due_ns);
        return true;
    }
    // A member that has responded to none of the questions expires.
    if (node->inquiry.count >= SILENCE_QUESTIONS) {
        expire(e, id, fx);
        return false;
    }
    // A local node that only listens sends no question, but lets the same time pass.
    if (!liveness_may_respond(e)) {
        count_question(e, node, e->config.name);
        return true;
    }
    choose_target(e, id);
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
        if (id == SELF) {
            continue;
        }
        int64_t due_ns = review(e, nodes_get(&e->nodes, id), after_ns);
        if (e->now_ns < due_ns) {
            check_by(e, due_ns);
            continue;
        }
        // A step has room for few events, so the nodes after an expiry wait for the next step.
        if (!pursue(e, id, fx)) {
            check_by(e, e->now_ns);
            return;
        }
    }
}

int64_t silence_due_ns(const struct engine *e)
{
    if (!is_linked(e)) {
        return NEVER;
    }
    // The question to the chosen target is sent before another is chosen.
    if (e->silence.target != NODE_ABSENT) {
        return NEVER;
    }
    // A question counts only once the transport has acknowledged it, so an outage of this node's
    // own connection drops no member.
    if (link_ack_is_outstanding(e)) {
        return NEVER;
    }
    int64_t at_ns = e->silence.check_ns;
    // A new suspect is checked at once.
    if (e->silence.suspicions != e->suspicions) {
        at_ns = e->now_ns;
    }
    return later(at_ns, e->suspend.quiet_until_ns);
}
