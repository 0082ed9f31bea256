// SPDX-License-Identifier: MIT
// Decides when a broker's presence record is in doubt, when this node asks its member, and when
// that member expires for lack of a response (rule H4).
#include "doubt.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "failure_detector.h"
#include "node_cache.h"

enum {
    QUESTIONS = 2,     // one question or its response may be lost
    LIST_GAPS = 3,     // gaps for an `init` to bring a member list, or a list to bring a `vers`
    SPARE_PERIODS = 2, // added to a member's longest silence, for collisions and newcomers
    // A member that takes no turns is asked at most once in so many keepalives, so that the
    // questions cost far less than its pings.
    SILENT_KEEPALIVES = 30,
    LISTED_MAX = 256, // members with ordinary names that fit into a list
};

#define ANSWER_MIN_NS NS_PER_S // a transport delays its response by up to half of this

static struct node *node_at(const struct engine *e, uint32_t position)
{
    return nodes_get(&e->nodes, e->nodes.order[position]);
}

static int64_t alive_ns(const struct node *node)
{
    return later(node->last_message_ns, node->reported_ns);
}

// Whether the node is a member with a presence record, which keeps it a member while it is silent.
static bool rests_on_record(const struct node *node)
{
    return node->member && node->present && !node->gone;
}

// Whether the node is a member that would take turns if it were alive.
static bool owes_turns(const struct node *node)
{
    return node->member && !node->gone && node->is_actord && node->ready != READY_NO;
}

static bool may_be_asked(const struct engine *e, const struct node *node)
{
    if (node == nodes_get(&e->nodes, SELF) || node->has_left || node->is_away) {
        return false;
    }
    // A will stands, unless this node has reconnected since and may have missed the return.
    if (node->gone && !node->present) {
        return node->gone_ns <= e->doubts.connected_ns;
    }
    return node->present || node->member || node->rank > 0;
}

// Returns the node's doubt, which ends with any message or response from it.
static enum doubt doubt_of(const struct engine *e, const struct node *node)
{
    return alive_ns(node) == node->doubted_alive_ns && may_be_asked(e, node) ? node->doubt
                                                                             : DOUBT_NONE;
}

static bool is_open(const struct engine *e, const struct node *node)
{
    enum doubt doubt = doubt_of(e, node);
    return doubt != DOUBT_NONE && doubt != DOUBT_CLOSED;
}

static void set_due(struct engine *e, struct node *node, int64_t delay_ns)
{
    node->doubt_due_ns = e->now_ns + delay_ns;
    e->doubts.check_ns = earlier(e->doubts.check_ns, node->doubt_due_ns);
}

// Begins a doubt, unless one is open. The first question is due after `delay_ns`.
static void raise_doubt(struct engine *e, struct node *node, enum doubt doubt, int64_t delay_ns)
{
    if (is_open(e, node)) {
        return;
    }
    node->is_long_silent &= node->last_message_ns <= node->doubted_alive_ns;
    node->doubt = doubt;
    node->doubted_alive_ns = alive_ns(node);
    node->questions = node->undelivered = 0;
    set_due(e, node, delay_ns);
}

static void believe(const struct engine *e, struct node *node)
{
    node->doubt = DOUBT_NONE;
    node->reported_ns = e->now_ns;
}

// Whether the broker had no record of the member when this node reconnected.
static bool has_vanished(const struct node *node)
{
    return node->doubt == DOUBT_RECONNECTED && node->lacks_record;
}

int64_t doubt_keepalive_ns(const struct engine *e, const struct node *node)
{
    return later(e->config.keepalive_ns, node->keepalive_s * NS_PER_S);
}

// Returns how long each question waits for its response.
static int64_t answer_ns(const struct engine *e, const struct node *node)
{
    // If the broker and the member list agree that the member is gone, a round trip is enough.
    if (has_vanished(node) && node->excluded) {
        return later(e->params.gap_ns, ANSWER_MIN_NS) + e->params.gap_ns / 2;
    }
    // Otherwise the questions together outlast the 1.5 keepalives for which a broker tolerates a
    // stalled client. A will, if there is one, then comes first.
    return later(doubt_keepalive_ns(e, node) * 3 / 2 / QUESTIONS, ANSWER_MIN_NS) + e->params.gap_ns;
}

// --- Reasons for doubt ---------------------------------------------------------------------------

bool doubt_has_record(const struct engine *e, const struct node *node)
{
    return e->config.has_unreliable_records && rests_on_record(node);
}

bool doubt_is_open(const struct engine *e, const struct node *node)
{
    return doubt_has_record(e, node) && is_open(e, node);
}

void doubt_raise(struct engine *e, node_id id)
{
    raise_doubt(e, nodes_get(&e->nodes, id), DOUBT_RAISED, 0);
}

static void on_link_down(struct engine *e)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        node_at(e, i)->lacks_record = true;
        node_at(e, i)->is_long_silent = false;
        node_at(e, i)->doubt = DOUBT_NONE;
    }
}

// Doubts all members after a reconnection, because this node may have missed their wills.
static void on_link_up(struct engine *e)
{
    e->doubts = (struct doubts){.connected_ns = e->now_ns,
                                .check_ns = e->now_ns,
                                .ask_ns = NEVER,
                                .sent_ns = LONG_AGO_NS,
                                .list_ns = NEVER};
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        if (rests_on_record(node)) {
            raise_doubt(e, node, DOUBT_RECONNECTED, LIST_GAPS * e->params.gap_ns);
        } else if (node->lacks_record) {
            failure_detector_drop_record(e, e->nodes.order[i]);
        }
    }
}

// Whether the others took turns during this node's outage. The broker has then not restarted, and
// they have read every will.
static bool has_rejoined_running_group(const struct engine *e)
{
    return e->turn.ring.count > 1 &&
           e->now_ns - e->doubts.connected_ns <= LIST_GAPS * e->params.gap_ns;
}

static void compare_with_list(struct engine *e)
{
    int64_t introduction_ns = LIST_GAPS * e->params.gap_ns + left_out_span_ns(e);
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        enum doubt doubt = doubt_of(e, node);
        // Doubt an omitted member, once it has had time to introduce itself (rule S1).
        if (node->excluded && rests_on_record(node)) {
            raise_doubt(e, node, DOUBT_OMITTED, introduction_ns);
        }
        if (node->rank == 0) {
            continue;
        }
        // Ask for a listed node whose record has not come. It may stay silent for a long time.
        if (!node->present && doubt == DOUBT_NONE && !node->member && may_be_asked(e, node)) {
            raise_doubt(e, node, DOUBT_RAISED, 0);
        }
        // The list that omitted the member was only sent before its return was known.
        if (doubt == DOUBT_OMITTED && node->questions == 0) {
            node->doubt = DOUBT_NONE;
        }
    }
}

// A record and the list of a running group confirm each other, which saves the questions.
static void believe_listed(const struct engine *e)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        bool is_unasked = doubt_of(e, node) == DOUBT_RECONNECTED && node->questions == 0;
        if (is_unasked && node->rank > 0 && !node->lacks_record) {
            believe(e, node);
        }
    }
}

static void on_message(struct engine *e, const struct message *m)
{
    if (m->type == MESSAGE_VIEW) {
        e->doubts.list_ns = NEVER;
        e->doubts.has_list = true;
        compare_with_list(e);
    } else if (m->type == MESSAGE_INIT) {
        e->doubts.list_ns = earlier(e->doubts.list_ns, e->now_ns + beacon_period_ns(e));
    }
    if (e->doubts.has_list && has_rejoined_running_group(e)) {
        believe_listed(e);
    }
}

static void note_missed_turn(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (id != e->turn.ring.ids[0] && rests_on_record(node) && node->ready != READY_NO) {
        raise_doubt(e, node, DOUBT_SILENT, 0);
    }
}

// A late turn raises doubt about each node that was ahead of the new head in the schedule
// (rule D1).
void doubt_turn_begins(struct engine *e)
{
    const struct ring *previous_ring = &e->turn.previous_ring;
    if (!e->config.has_unreliable_records || e->now_ns < e->schedule.expected_by_ns) {
        return;
    }
    // The turn only seems late to a node that was disconnected or stalled.
    if (e->turn.head.learned_ns <= e->doubts.connected_ns ||
        e->now_ns < e->suspend.backlog_until_ns) {
        return;
    }
    if (e->schedule.expected != NODE_ABSENT) {
        note_missed_turn(e, e->schedule.expected);
    }
    for (uint32_t i = previous_ring->count;
         i-- > 1 && previous_ring->ids[i] != e->turn.ring.ids[0];) {
        note_missed_turn(e, previous_ring->ids[i]);
    }
}

// Returns the time in which each of `members` nodes enters the ring (rule E1).
static int64_t entries_ns(const struct engine *e, int64_t members)
{
    int64_t periods = (params_ring_size(&e->params) + 1) * (members + SPARE_PERIODS);
    int64_t periods_max = NEVER / 4 / beacon_period_ns(e); // prevents an overflow
    return earlier(periods, periods_max) * beacon_period_ns(e);
}

// Returns the time in which each of `members` ready nodes takes a turn.
static int64_t rotation_ns(const struct engine *e, int64_t members)
{
    if (members > params_ring_size(&e->params)) {
        return entries_ns(e, members);
    }
    return (members + SPARE_PERIODS) * beacon_period_ns(e);
}

static int64_t silence_max_ns(const struct engine *e, const struct node *node, int64_t members)
{
    // A member of unknown readiness that has taken no turn is probably disabled.
    if (node->ready == READY_NO || (node->ready == READY_UNKNOWN && node->is_long_silent)) {
        return later(entries_ns(e, members), SILENT_KEEPALIVES * e->config.keepalive_ns);
    }
    return rotation_ns(e, members);
}

// A member has died without a will, so its whole site may have. The others' turns may be far off.
static void doubt_all_silent(struct engine *e, int64_t since_ns)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        if (rests_on_record(node) && alive_ns(node) < since_ns) {
            raise_doubt(e, node, DOUBT_RAISED, 0);
        }
    }
}

// --- Questions and responses ---------------------------------------------------------------------

// Counts a question that the broker has delivered. All nodes receive the response, so it does not
// matter which node has asked.
static void on_question(struct engine *e, struct name name)
{
    node_id id = nodes_find(&e->nodes, name);
    if (id == NODE_UNKNOWN || !may_be_asked(e, nodes_get(&e->nodes, id))) {
        return;
    }
    struct node *node = nodes_get(&e->nodes, id);
    raise_doubt(e, node, DOUBT_RAISED, answer_ns(e, node));
    node->undelivered = 0;
    if (node->questions == QUESTIONS) {
        return;
    }
    // Questions that several nodes ask at about the same time count as one.
    if (node->questions > 0 && e->now_ns - node->asked_ns < answer_ns(e, node) - e->params.gap_ns) {
        return;
    }
    node->questions++;
    node->asked_ns = e->now_ns;
    set_due(e, node, answer_ns(e, node));
}

bool doubt_accept_record(struct engine *e, const struct peer *peer)
{
    if (!e->config.has_unreliable_records) {
        return true;
    }
    struct node *node = nodes_get(&e->nodes, node_cache_intern(e, peer->name));
    node->lacks_record = false;
    // A record that follows a question is the response.
    if (is_open(e, node) && node->questions > 0) {
        believe(e, node);
        return true;
    }
    // The record of a process that has expired may be the old copy.
    if (node->gone && node->present && node->incarnation == peer->incarnation) {
        raise_doubt(e, node, DOUBT_RAISED, 0);
        return false;
    }
    if (!node->member) {
        believe(e, node);
    }
    return true;
}

static bool is_due(const struct engine *e, const struct node *node)
{
    return is_open(e, node) && e->now_ns >= node->doubt_due_ns;
}

static bool needs_question(const struct node *node)
{
    return node->questions < QUESTIONS && node->undelivered < QUESTIONS;
}

// Whether this node has read every message that the broker had for it at `at_ns`.
static bool has_read_until(const struct engine *e, int64_t at_ns)
{
    return !has_server(e) || e->own_turn.acked_ns >= at_ns;
}

static void ask(struct engine *e, struct effects *fx)
{
    struct question *question = NULL;
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        if (!is_due(e, node) || !needs_question(node)) {
            continue;
        }
        if (question == NULL) {
            question = emit_question(fx);
            e->doubts.sent_ns = e->now_ns;
        }
        node->undelivered++;
        set_due(e, node, answer_ns(e, node));
        question->names[question->count++] = nodes_name(&e->nodes, e->nodes.order[i]);
        if (question->count == QUESTION_NAMES_MAX) {
            break;
        }
    }
}

static void close_unanswered(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    bool is_vanished = has_vanished(node), was_silent = node->doubt == DOUBT_SILENT;
    node->doubt = DOUBT_CLOSED;
    // If the broker delivers no questions, silence proves nothing, and the record no longer counts.
    if (node->questions < QUESTIONS && rests_on_record(node)) {
        failure_detector_drop_record(e, id);
    }
    // A node without a record may be unable to respond, so only its missed turns remove it.
    if (!rests_on_record(node)) {
        if (node->missed >= MISSES_MAX || (node->is_long_silent && owes_turns(node))) {
            failure_detector_silent(e, id, fx);
        }
        return;
    }
    if (is_vanished) {
        failure_detector_vanished(e, id, fx);
    } else {
        failure_detector_timed_out(e, id, fx);
    }
    if (was_silent) {
        doubt_all_silent(e, node->asked_ns - answer_ns(e, node));
    }
}

// --- Time ----------------------------------------------------------------------------------------

// Doubts the members that have been silent for too long. Returns when to look again.
static int64_t check_silence(struct engine *e)
{
    int64_t members = 1, next_ns = e->now_ns + SPARE_PERIODS * beacon_period_ns(e);
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        members += node_at(e, i)->member;
    }
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = node_at(e, i);
        if (!rests_on_record(node) && !owes_turns(node)) {
            continue;
        }
        node->is_long_silent &= node->last_message_ns <= node->doubted_alive_ns;
        int64_t since_ns = later(alive_ns(node), e->doubts.connected_ns);
        int64_t end_ns = since_ns + silence_max_ns(e, node, members);
        if (e->now_ns < end_ns) {
            next_ns = earlier(next_ns, end_ns);
        } else {
            raise_doubt(e, node, DOUBT_SILENT, 0);
            node->is_long_silent = true;
        }
    }
    return next_ns;
}

static void check(struct engine *e, struct effects *fx)
{
    struct doubts *doubts = &e->doubts;
    bool has_question = false, needs_ack = false;
    doubts->check_ns = check_silence(e);
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        const struct node *node = node_at(e, i);
        if (!is_open(e, node)) {
            continue;
        }
        if (!is_due(e, node)) {
            doubts->check_ns = earlier(doubts->check_ns, node->doubt_due_ns);
        } else if (needs_question(node)) {
            has_question = true;
        } else if (!has_read_until(e, node->doubt_due_ns)) {
            needs_ack = true; // the response may be stuck in this node's own connection
        } else {
            close_unanswered(e, e->nodes.order[i], fx);
            doubts->check_ns = e->now_ns; // a step has room for few events
            return;
        }
    }
    // Questions follow the pace of the broker, because each response goes to all nodes.
    if (has_question && !has_read_until(e, doubts->sent_ns)) {
        needs_ack = true;
    } else if (has_question && doubts->ask_ns == NEVER) {
        doubts->ask_ns = later(e->now_ns, doubts->sent_ns + e->params.gap_ns) + random_delay_ns(e);
    }
    doubts->awaits_ack = needs_ack;
    if (needs_ack) {
        emit_ack_request(fx);
    }
}

// Without a member list, a newcomer cannot tell that this node's record is true. This node then
// introduces itself, unless it has done so since the `init` or too many others would too.
static void introduce_without_list(struct engine *e)
{
    e->doubts.list_ns = NEVER;
    if (e->vers.introduce && e->self.enabled && !group_is_large(e)) {
        vers_introduce_soon(e);
    }
}

static void on_timer(struct engine *e, struct effects *fx)
{
    if (e->now_ns < doubt_due_ns(e)) {
        return;
    }
    if (e->now_ns >= e->doubts.list_ns) {
        introduce_without_list(e);
    }
    if (e->now_ns >= e->doubts.ask_ns) {
        e->doubts.ask_ns = NEVER;
        ask(e, fx);
    }
    check(e, fx);
}

void doubt_step(struct engine *e, const struct input *input, struct effects *fx)
{
    // The questions of rule H6 need the keepalive too, also where no record counts.
    if (input->type == INPUT_PEER_KEEPALIVE) {
        node_id id = node_cache_intern(e, input->keepalive.name);
        nodes_get(&e->nodes, id)->keepalive_s = input->keepalive.seconds;
    }
    if (!e->config.has_unreliable_records) {
        return;
    }
    if (input->type == INPUT_LINK_DOWN) {
        on_link_down(e);
    } else if (input->type == INPUT_LINK_UP) {
        on_link_up(e);
    } else if (!is_linked(e)) {
        return;
    } else if (input->type == INPUT_PEER_ASKED) {
        on_question(e, input->name);
    } else if (input->type == INPUT_MESSAGE) {
        on_message(e, input->message);
    } else if (input->type == INPUT_ACK && e->doubts.awaits_ack) {
        e->doubts.check_ns = e->now_ns;
    } else if (input->type == INPUT_TIMER) {
        on_timer(e, fx);
    }
}

int64_t doubt_due_ns(const struct engine *e)
{
    if (!e->config.has_unreliable_records || !is_linked(e)) {
        return NEVER;
    }
    int64_t at_ns = earlier(e->doubts.check_ns, earlier(e->doubts.ask_ns, e->doubts.list_ns));
    return later(at_ns, later(e->suspend.quiet_until_ns, e->now_ns));
}

enum standing doubt_standing(const struct engine *e, struct name name)
{
    node_id id = nodes_find(&e->nodes, name);
    if (!e->config.has_unreliable_records || id == NODE_UNKNOWN) {
        return STANDING_NONE;
    }
    const struct node *node = nodes_get(&e->nodes, id);
    if (!may_be_asked(e, node)) {
        return STANDING_NONE;
    }
    return rests_on_record(node) && !is_open(e, node) ? STANDING_ALIVE : STANDING_UNSURE;
}

int64_t doubt_discovery_ns(const struct engine *e, uint32_t members)
{
    // Even if the whole ring has died, a turn begins and brings its list within this time.
    int64_t list_ns = SPARE_PERIODS * beacon_period_ns(e);
    if (e->liveness.promised_ms > 0) {
        return list_ns + e->liveness.promised_ms * NS_PER_MS; // rule H5
    }
    // Without records or without a list, a member may show itself only in its turn.
    bool may_lack_list = e->config.preference.never && !e->config.is_minimal;
    if (!e->config.has_unreliable_records || members > (may_lack_list ? LARGE_GROUP : LISTED_MAX)) {
        return rotation_ns(e, members);
    }
    int64_t question_ns = (2 + members / LARGE_GROUP) * e->params.gap_ns;
    return list_ns + members / QUESTION_NAMES_MAX * question_ns;
}
