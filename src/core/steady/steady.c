// SPDX-License-Identifier: MIT
// Decides which part of the steady leader's election handles each input, and in which order. The
// election has four messages. With a `claim`, a node announces that it is about to lead. The leader
// renews its lease with heartbeats (`beat`), and gives it up with a `release`. With `wait`, a third
// node passes the leader's lease on to a newcomer. A `release` also carries whatever a node without
// a lease has to send: confirmations, votes, and the heartbeats of ordinary members.
//
// The files read best in this order:
//
//   lease_waits.c   how long this node waits for the leases of others
//   candidates.c    who may lead, and in which order
//   standby.c       when this node claims the role
//   lease.c         when it begins and ends to lead
//   renewal.c       which heartbeats it sends, and which of them extend its lease
//   deputy.c        whether the node that would take over is alive
//   support.c       which of two leaders stays
//
// This file also drives the detection of dead members (liveness.c, silence.c) and voting (voter.c),
// which use the same messages.
#include "steady.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/lease/candidates.h"
#include "core/lease/epoch.h"
#include "core/lease/lease.h"
#include "core/lease/lease_waits.h"
#include "core/lease/renewal.h"
#include "core/lease/standby.h"
#include "core/membership/failure_detector.h"
#include "core/membership/index.h"
#include "core/membership/liveness.h"
#include "core/membership/node_cache.h"
#include "core/membership/silence.h"
#include "core/voting/voter.h"

void steady_init(struct engine *e)
{
    lease_init(e);
    lease_waits_init(e);
    standby_init(e);
    liveness_init(e);
    silence_init(e);
}

void steady_link_up(struct engine *e)
{
    silence_restart(e);
    lease_waits_resume(e);
    // The lease has outlasted the outage (rule L9).
    if (holds_lease(e)) {
        lease_waits_lead(e);
    }
}

void steady_link_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    lease_waits_link_down(e, e->lease.state == LEASE_LEADING);
    lease_link_down(e, reason, fx);
    standby_link_down(e);
}

void steady_step_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    lease_step_down(e, reason, fx);
}

void steady_params_changed(struct engine *e)
{
    lease_params_changed(e);
    silence_restart(e);
}

// --- Messages ----------------------------------------------------------------------------------

// Whether a lease message may be from the sender's current process, rather than an earlier one.
static bool is_of_current_process(const struct node *node, const struct message *m)
{
    // A silent member is asked whether it is alive (rule H6). A new process of its name may
    // respond, whose `vers` has been lost.
    if (silence_is_asked(node)) {
        return true;
    }
    // On Serf, the message can overtake the `vers` of a new process, so any nonce counts once the
    // known process has left (rule H5).
    if (node->is_end_reported) {
        return true;
    }
    return node->incarnation == 0 || node->incarnation == m->nonce;
}

// Records what a lease message shows about its sender, above all that it is alive.
static void note_sender(struct engine *e, node_id sender, const struct message *m,
                        struct effects *fx)
{
    // A `wait` has the leader's name, but comes from another node.
    if (m->type == MESSAGE_WAIT) {
        return;
    }
    // The message is from another process of this node's name, or an earlier one of the sender's.
    if (sender == SELF || !is_of_current_process(nodes_get(&e->nodes, sender), m)) {
        return;
    }

    failure_detector_note_sender(e, m, fx);
    index_channel_works(e, sender);
    liveness_received(e, sender, m);
    voter_note_settings(e, sender, m, fx);
    if (m->type == MESSAGE_BEAT) {
        candidates_note_work(e, sender, m);
    }
}

// Takes the sender of a heartbeat for the leader, and reports a new one to the application.
static void follow(struct engine *e, node_id sender, const struct message *heartbeat,
                   struct effects *fx)
{
    if (holds_lease(e)) {
        return;
    }
    bool is_new = lease_waits_follow(e, sender, heartbeat);
    if (!is_new || sender == SELF) {
        return;
    }

    struct event *event = emit_event(fx, EVENT_STEADY_PING);
    event->who = nodes_name(&e->nodes, sender);
    event->epoch = heartbeat->epoch;
    // A leader that has not asked for the role may be an agent that would give way to this program,
    // but has missed its request (rule L2).
    if (!heartbeat->lease.work) {
        candidates_announce_request(e);
    }
}

// An application forgets the leader at its `leave`, although only its messages may have been lost.
void steady_note_effects(struct engine *e, const struct effects *fx)
{
    if (e->lease_waits.leader == NODE_ABSENT) {
        return;
    }

    // The step's last event about the leader decides.
    bool has_left = false;
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct event *event = &fx->items[i].event;
        if (fx->items[i].type != EFFECT_EVENT) {
            continue;
        }
        if (event->type != EVENT_LEAVE && event->type != EVENT_STEADY_PING) {
            continue;
        }
        if (name_equal(event->who, nodes_name(&e->nodes, e->lease_waits.leader))) {
            has_left = event->type == EVENT_LEAVE;
        }
    }
    if (has_left) {
        lease_waits_forget_epoch(e);
    }
}

// Whether to ignore a heartbeat because its sender is one-way: it sends, but does not receive. Such
// a leader must not keep the other nodes from electing a new one (rules F6, L4).
static bool is_ignored(const struct engine *e, node_id sender, const struct message *m)
{
    if (m->type != MESSAGE_BEAT || nodes_get(&e->nodes, sender)->one_way_ns == 0) {
        return false;
    }
    // Under voting, such a leader loses its lease anyway, unless the witness supports it.
    if (is_voting(e)) {
        return false;
    }
    // A heartbeat that names a deputy shows that its sender does receive from other nodes.
    return name_is_none(m->lease.deputy);
}

static void handle_lease_message(struct engine *e, const struct message *m, struct effects *fx)
{
    if (m->nonce == e->config.nonce && name_equal(m->node, e->config.name)) {
        return; // this node's own message, echoed by the transport
    }
    node_id sender = node_cache_intern(e, m->node);
    if (is_ignored(e, sender, m)) {
        return;
    }

    note_sender(e, sender, m, fx);
    bool is_current = lease_waits_received(e, sender, m);
    if (m->type == MESSAGE_RELEASE && !name_is_none(m->successor)) {
        lease_waits_for_successor(e, node_cache_intern(e, m->successor), m);
    }
    epoch_seen(e, m);

    // A duplicate or overtaken message has no further effect on the election. A `wait` repeats the
    // leader's sequence number, so it may look like one.
    if (is_current || m->type == MESSAGE_WAIT) {
        lease_received(e, sender, m, fx);
        if (m->type == MESSAGE_BEAT) {
            follow(e, sender, m, fx);
        }
        standby_received(e, sender, m);
    }
    voter_received(e, m, is_current, fx);
}

void steady_before_vers(struct engine *e, const struct message *vers)
{
    liveness_vers_received(e, vers);
}

static void handle_init(struct engine *e, const struct message *m)
{
    node_id sender = node_cache_intern(e, m->node);
    // The newcomer must learn of a running lease, and of a program that wants the role.
    lease_schedule_heartbeat(e);
    standby_init_received(e);
    candidates_announce_request(e);

    lease_waits_init_received(e, sender);
    liveness_received(e, sender, m);
    // A restart or reconnection explains the member lists that the sender has failed to publish,
    // so they are no sign of a blocked channel (candidates.c).
    index_forget_misses(e, sender);
    voter_forget(e, m->node);
}

static void handle_vers(struct engine *e, const struct message *m, struct effects *fx)
{
    if (m->left) {
        voter_forget(e, m->node);
    } else if (!is_python_params(m)) {
        candidates_note_work(e, node_cache_intern(e, m->node), m);
        voter_note_settings(e, node_cache_intern(e, m->node), m, fx);
    }
}

void steady_received(struct engine *e, const struct message *m, struct effects *fx)
{
    if (!e->config.has_roster) {
        return; // lease messages travel on the channel of the member lists
    }

    if (message_is_lease_type(m->type)) {
        handle_lease_message(e, m, fx);
    } else if (m->type == MESSAGE_INIT) {
        handle_init(e, m);
    } else if (!is_python_params(m)) {
        // A `vers` or member list has the highest epoch that its sender knows (rule L8).
        lease_epoch_reported(e, m->epoch);
        epoch_raise(e, m->epoch);
    }

    if (m->type == MESSAGE_VERS) {
        handle_vers(e, m, fx);
    } else if (m->type == MESSAGE_VIEW) {
        failure_detector_view_received(e, m);
    }
    silence_received(e, m);
}

// --- Other inputs ------------------------------------------------------------------------------

// Records an epoch that future epochs must exceed (rule L8).
static void raise_epoch(struct engine *e, int64_t epoch, struct effects *fx)
{
    bool is_higher = epoch > highest_epoch(e);
    epoch_raise(e, epoch);
    if (!is_higher || holds_lease(e)) {
        return;
    }
    // A follower sends the epoch in a `vers`, so that the leader takes a higher one.
    if (is_linked(e) && e->self.enabled) {
        vers_send(e, fx);
    }
}

static node_id find_successor(const struct engine *e, struct name name)
{
    node_id id = name_is_none(name) ? best_other_candidate(e) : nodes_find(&e->nodes, name);
    return id != NODE_UNKNOWN && may_succeed(e, id) ? id : NODE_ABSENT;
}

bool steady_may_hand_over(const struct engine *e, struct name successor)
{
    if (e->lease.state != LEASE_LEADING || !is_linked(e)) {
        return false;
    }
    return find_successor(e, successor) != NODE_ABSENT;
}

// This node's own name withdraws an earlier request.
static void request_hand_over(struct engine *e, struct name successor)
{
    if (steady_may_hand_over(e, successor)) {
        lease_hand_over(e, find_successor(e, successor));
    } else if (name_equal(successor, e->config.name)) {
        lease_cancel_hand_over(e);
    }
}

void steady_input(struct engine *e, const struct input *input, struct effects *fx)
{
    if (input->type == INPUT_OVERRUN) {
        lease_waits_resume(e);
    } else if (input->type == INPUT_LOST) {
        renewal_lost(e, input->sent_ns);
    } else if (input->type == INPUT_STATED_LEASE) {
        lease_waits_stated(e, input->span_ns);
    } else if (input->type == INPUT_CLOCK) {
        epoch_set_clock(e, input->number);
    } else if (input->type == INPUT_EPOCH) {
        raise_epoch(e, input->number, fx);
    } else if (input->type == INPUT_HAND_OVER_STEADY) {
        request_hand_over(e, input->name);
    } else if (input->type == INPUT_RETAIN) {
        lease_retain(e, input->number != 0, fx);
    } else if (input->type == INPUT_WORK) {
        candidates_set_use(e, (enum role_use)input->number, fx);
    } else if (input->type == INPUT_VOLUNTEER) {
        liveness_volunteer(e);
    } else if (input->type == INPUT_GROUPS) {
        liveness_set_other_groups(e, (uint32_t)input->number);
    } else if (input->type >= INPUT_WITNESS_UP && input->type <= INPUT_SOLO) {
        voter_input(e, input, fx);
    }
}

// --- Time --------------------------------------------------------------------------------------

void steady_expire(struct engine *e, struct effects *fx)
{
    if (!e->config.has_roster) {
        return;
    }
    voter_begin_step(e);
    standby_note_blocked(e);
    lease_expire(e, fx);
}

// Returns when a silent leader times out. During a pause, its heartbeat may still be waiting in the
// queue (rule J4).
static int64_t timeout_ns(const struct engine *e)
{
    return later(lease_waits_timeout_ns(e), e->suspend.quiet_until_ns);
}

// Lets a leader leave the group whose lease has run out in silence (rule L1).
static void time_out_leader(struct engine *e, struct effects *fx)
{
    if (e->now_ns < timeout_ns(e)) {
        return;
    }
    node_id silent = lease_waits_take_timed_out(e);
    if (silent == NODE_ABSENT || nodes_get(&e->nodes, silent)->gone) {
        return;
    }

    emit_note(fx, NOTE_LEASE_EXPIRED, nodes_name(&e->nodes, silent));
    failure_detector_lease_ended(e, silent, fx);
    // Its failure explains the member lists that it has not published, so they are no sign of a
    // blocked channel (candidates.c).
    index_forget_misses(e, silent);
}

// Returns when this node must show that it is alive, or ask another member to (rules H5, H6). Any
// lease message does that, so a leader uses its next heartbeat, and a claimant sends often enough
// anyway. A node that lets its lease run out must send nothing, since a `release` would end it.
static int64_t member_heartbeat_ns(const struct engine *e)
{
    int64_t at_ns = earlier(liveness_send_ns(e), silence_send_ns(e));
    if (holds_lease(e)) {
        return later(at_ns, lease_next_heartbeat_ns(e));
    }
    return e->lease.state == LEASE_IDLE ? at_ns : NEVER;
}

// Whether a `vers` must precede the member heartbeat. A node that learns of this one from that
// heartbeat must know whether it takes turns (rule H6).
static bool must_introduce(const struct engine *e)
{
    if (!e->join.has_joined) {
        return false;
    }
    // A node that sends heartbeats regularly introduces itself at each `init` instead (rules H5,
    // M1). A message that asks whether another member is alive needs no `vers` either.
    if (has_promised_heartbeat(e) || e->silence.target != NODE_ABSENT) {
        return false;
    }
    return e->vers.introduce || !is_ready(e);
}

static void member_heartbeat_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < member_heartbeat_ns(e)) {
        return;
    }
    if (holds_lease(e)) {
        lease_schedule_heartbeat(e);
        return;
    }
    if (must_introduce(e)) {
        vers_send(e, fx);
    }
    lease_send_member_heartbeat(e, fx);
}

void steady_due(struct engine *e, bool is_timer, struct effects *fx)
{
    if (!e->config.has_roster || !lease_is_linked(e)) {
        return;
    }
    silence_schedule_response(e);
    // These conclude something from silence, so all queued messages must have been read (rule J4).
    if (is_timer) {
        time_out_leader(e, fx);
        candidates_dismiss_silent(e);
        standby_due(e, fx);
        liveness_check(e, fx);
        silence_check(e, fx);
        member_heartbeat_due(e, fx);
    }
    candidates_review_idleness(e);
    lease_due(e, is_timer, fx);
    voter_due(e, is_timer, fx);
}

int64_t steady_due_ns(const struct engine *e)
{
    if (!e->config.has_roster || !lease_is_linked(e)) {
        return lease_due_ns(e);
    }
    int64_t at_ns = earlier(lease_due_ns(e), standby_due_ns(e));
    at_ns = earlier(at_ns, earlier(liveness_due_ns(e), member_heartbeat_ns(e)));
    at_ns = earlier(at_ns, earlier(silence_due_ns(e), voter_due_ns(e)));
    at_ns = earlier(at_ns, candidates_due_ns(e));
    return later(earlier(at_ns, timeout_ns(e)), e->now_ns);
}
