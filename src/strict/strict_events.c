// SPDX-License-Identifier: MIT
// Turns Raft's state changes (leader, lease, members) into events for the application.
#include "strict_internal.h"

#include <inttypes.h>
#include <stdio.h>

enum { NAME_WAIT_S = 3, NAME_POLL_MS = 20 };

struct raft_members strict_members(const struct actor_strict *s)
{
    bool is_committed;
    return *raft_members(replica_raft(s->replica), &is_committed);
}

void strict_log(void *context, int level, const char *text)
{
    const struct actor_strict *s = context;
    link_log(s->actor->link, (enum actor_log_level)level, "%s: %s", s->actor->group, text);
}

void strict_emit(struct actor_strict *s, struct actor_event event)
{
    event.term = raft_term(replica_raft(s->replica));
    event.slot = event.term;
    group_emit(s->actor, &event);
}

// --- This member's role --------------------------------------------------------------------------

// Tells the application that this member is the leader until `until_ns`. The public API has events
// for two kinds of leader: TAG and RENEW for a turn holder, and STEADY for a steady leader. The
// Raft leader fills both roles, so one event of each kind is emitted.
static void emit_tag(struct actor_strict *s, bool is_new, int64_t until_ns)
{
    strict_emit(s, (struct actor_event){.type = is_new ? ACTOR_EVENT_TAG : ACTOR_EVENT_RENEW,
                                        .value = "null",
                                        .until_ns = until_ns});
    strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_STEADY, .until_ns = until_ns});
}

static const char *reason_of(enum raft_lease_end cause)
{
    switch (cause) {
    case RAFT_END_TRANSFER:
    case RAFT_END_TERM:
    case RAFT_END_DISK:
        return "handover";
    case RAFT_END_REMOVED:
        return "disabled";
    case RAFT_END_NONE:
    case RAFT_END_LEASE:
        break;
    }
    return "lease";
}

bool strict_step_role(struct actor_strict *s, struct leadership_input input, const char *reason)
{
    struct leadership_effects fx;
    input.now_ns = replica_now_ns();
    input.retains_lease = s->actor->retains_lease;
    leadership_step(&s->role, replica_raft(s->replica), &input, &fx);
    if (fx.changes_retention) {
        replica_input(s->replica,
                      (struct raft_input){.type = RAFT_IN_RETAIN, .is_retained = fx.is_retained});
        return strict_step_role(s, input, reason);
    }
    if (fx.is_cancelled) {
        strict_log(s, ACTOR_LOG_WARNING,
                   "the successor does not respond, so this member stays the leader (see actorctl "
                   "strict status)");
    }
    if (fx.held_ns != 0) {
        emit_tag(s, fx.begins, fx.held_ns);
    }
    if (fx.ends) {
        strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_UNSTEADY, .reason = reason});
        strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_UNTAG, .reason = reason});
    }
    if (fx.reports_stopping) {
        strict_emit(s,
                    (struct actor_event){.type = ACTOR_EVENT_STOPPING, .until_ns = fx.stopping_ns});
    }
    if (!fx.transfers) {
        return !fx.is_refused;
    }
    enum raft_result result = replica_input(
        s->replica, (struct raft_input){.type = RAFT_IN_TRANSFER, .id = fx.successor});
    strict_step_role(s, (struct leadership_input){.type = LEADERSHIP_TRANSFERRED}, reason);
    return result == RAFT_ACCEPTED;
}

void strict_end_role(struct actor_strict *s, const char *reason)
{
    strict_step_role(s, (struct leadership_input){.type = LEADERSHIP_END}, reason);
}

// --- The cluster ---------------------------------------------------------------------------------

struct name_text strict_member_name(const struct actor_strict *s, uint64_t id)
{
    struct name_text name;
    const char *known = membership_name(&s->membership, id);
    if (known != NULL) {
        snprintf(name.text, sizeof name.text, "%s", known);
    } else {
        snprintf(name.text, sizeof name.text, "%016" PRIx64, id);
    }
    return name;
}

// Emits the periodic `ping` event, which tells the application the leader's name. The event is
// postponed while the leader is disconnected or its name is unknown, so that the application does
// not see a false change of leader. The name is unknown if the leader's first Raft message
// arrives before its announcement.
static void emit_ping(struct actor_strict *s, int64_t now_ns)
{
    if (!membership_has_leader(&s->membership)) {
        s->ping_ns = now_ns + s->config.election_ns / 10;
        return;
    }
    if (membership_name(&s->membership, s->leader) == NULL && now_ns < s->unnamed_until_ns) {
        s->ping_ns = now_ns + NAME_POLL_MS * NS_PER_MS;
        return;
    }
    struct name_text name = strict_member_name(s, s->leader);
    s->ping_ns = now_ns + engine_params(s->actor->engine)->cycle_ns / 2;
    strict_emit(
        s, (struct actor_event){.type = ACTOR_EVENT_PING, .leader = name.text, .value = "null"});
    strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_STEADY_PING, .leader = name.text});
}

static void emit_members(struct actor_strict *s)
{
    struct raft_members members = strict_members(s);
    struct name_text names[RAFT_MEMBERS_MAX];
    const char *voters[RAFT_MEMBERS_MAX], *observers[RAFT_MEMBERS_MAX];
    struct actor_event event = {.type = ACTOR_EVENT_STRICT_MEMBERS};
    membership_on_configuration(&s->membership, &members);
    for (uint32_t i = 0; i < members.count; i++) {
        names[i] = strict_member_name(s, members.list[i].id);
        if (members.list[i].votes) {
            voters[event.voters.count++] = names[i].text;
        } else {
            observers[event.roster.count++] = names[i].text;
        }
    }
    event.voters.names = voters;
    event.roster.names = observers;
    strict_emit(s, event);
}

static void follow_leader(struct actor_strict *s, uint64_t id)
{
    s->leader = id == replica_id(s->replica) ? 0 : id;
    calls_resend_all(&s->calls);
    if (s->leader != 0) {
        s->heard_ns = replica_now_ns();
        s->unnamed_until_ns = s->heard_ns + NAME_WAIT_S * NS_PER_S;
        emit_ping(s, s->heard_ns);
    }
}

// Tells the application whether the cluster has a leader, with these events:
//  - `strict-ready` once, when there is a leader for the first time;
//  - `strict-lost` after four election timeouts without a leader;
//  - `ping` periodically, with the leader's name.
void strict_poll_leader(struct actor_strict *s, int64_t now_ns)
{
    const struct raft *raft = replica_raft(s->replica);
    bool has_leader = raft_leader(raft) != 0;
    if (has_leader) {
        s->heard_ns = now_ns;
        s->is_lost = false;
        if (!s->is_ready && raft_committed(raft) > 0) {
            s->is_ready = true;
            strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_READY});
        }
    } else if (!s->is_lost && s->is_ready && now_ns - s->heard_ns >= 4 * s->config.election_ns) {
        s->is_lost = true;
        strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_LOST});
    }
    if (s->leader != 0 && has_leader && now_ns >= s->ping_ns) {
        emit_ping(s, now_ns);
    }
    if (s->leader != 0 || !has_leader) {
        replica_schedule_poll(s->replica, has_leader ? s->ping_ns : now_ns + s->config.election_ns);
    }
}

// --- Callbacks of the replica --------------------------------------------------------------------

void strict_on_effect(void *context, const struct raft_effect *effect)
{
    struct actor_strict *s = context;
    switch (effect->type) {
    case RAFT_LEASE_ACQUIRED:
    case RAFT_LEASE_RENEWED:
        strict_step_role(
            s, (struct leadership_input){LEADERSHIP_LEASE, .until_ns = effect->until_ns}, NULL);
        return;
    case RAFT_LEASE_ENDED:
        strict_end_role(s, reason_of(effect->why));
        return;
    case RAFT_LEADER:
        follow_leader(s, effect->id);
        return;
    case RAFT_READS_READY:
    case RAFT_READS_FAILED:
        leader_rpc_on_effect(&s->rpc, effect);
        return;
    case RAFT_MEMBERS_CHANGED:
        emit_members(s);
        return;
    case RAFT_REMOVED:
        membership_on_removed(&s->membership);
        return;
    case RAFT_INSTALL_SNAPSHOT:
        // A snapshot has replaced the local state, so resend all pending calls. This member never
        // applies the calls that the snapshot covers, and would otherwise not get their responses.
        calls_resend_all(&s->calls);
        return;
    case RAFT_SEND:
    case RAFT_SEND_SNAPSHOT:
    case RAFT_SAFETY_VIOLATION:
        return;
    }
}

void strict_on_failed(void *context, const char *errmsg)
{
    struct actor_strict *s = context;
    strict_log(s, ACTOR_LOG_ERROR, errmsg);
    strict_end_role(s, "stop");
    strict_emit(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_FAILED, .reason = errmsg});
}

// Returns the record of a foreign node. A new node replaces the one that has been silent longest.
static struct foreign_node *record_foreign(struct actor_strict *s, uint64_t id)
{
    struct foreign_node *oldest = s->foreign;
    for (struct foreign_node *node = s->foreign; node < s->foreign + RAFT_MEMBERS_MAX; node++) {
        if (node->id == id) {
            return node;
        }
        if (node->seen_ns < oldest->seen_ns) {
            oldest = node;
        }
    }
    *oldest = (struct foreign_node){.id = id};
    return oldest;
}

void strict_on_foreign(void *context, uint64_t id, uint64_t cluster)
{
    struct actor_strict *s = context;
    struct foreign_node *node = record_foreign(s, id);
    node->seen_ns = replica_now_ns();

    struct name_text name = strict_member_name(s, id);
    if (ratelimit_allow(&s->foreign_log, replica_now_ns())) {
        char text[256];
        snprintf(text, sizeof text,
                 "member %s belongs to another cluster, %016" PRIx64
                 "; run `actorctl strict reset --delete` on the nodes whose data is obsolete",
                 name.text, cluster);
        strict_log(s, ACTOR_LOG_WARNING, text);
    }
    if (ratelimit_allow(&node->events, replica_now_ns())) {
        strict_emit(s,
                    (struct actor_event){.type = ACTOR_EVENT_STRICT_FOREIGN, .member = name.text});
    }
}

void strict_on_change(void *context, const char *object, const char *key, uint64_t index)
{
    struct actor_strict *s = context;
    if (s->config.changes) {
        strict_emit(s,
                    (struct actor_event){
                        .type = ACTOR_EVENT_CHANGE, .object = object, .key = key, .entry = index});
    }
    if (s->on_change != NULL) {
        s->on_change(s->change_context, object, key, index);
    }
}
