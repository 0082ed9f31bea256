// SPDX-License-Identifier: MIT
// Feeds inputs to a group's election engine, and carries out the actions ("effects") that the
// engine returns.
#include "driver.h"
#include "confirmed_events.h"
#include "group_shards.h"
#include "lib/link/packet.h"
#include "transports/transports.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// --- Effects -----------------------------------------------------------------------------------

void driver_count_drop(struct actor *actor, enum drop reason, uint64_t count)
{
    if (actor->drops == NULL) {
        actor->drops = calloc(1, sizeof *actor->drops);
    }
    if (actor->drops == NULL) {
        return; // out of memory: the dropped packet is not counted
    }
    actor->drops->counts[reason] += count;
    if (!ratelimit_allow(&actor->drops->log_limits[reason], clock_boottime_ns())) {
        return;
    }
    link_log(actor->link, ACTOR_LOG_NOTICE, "%s: dropped a message: %s (%llu so far)", actor->group,
             drop_text(reason), (unsigned long long)actor->drops->counts[reason]);
}

static bool may_need_index(const struct actor *actor)
{
    if (actor->link->config.is_agent) {
        return !actor->link->config.is_minimal && !actor->requests.preference.never;
    }
    return (actor->requests.reviewed & ACTOR_ROLE_INDEX) != 0;
}

// Returns the log level for a diagnostic message of the election engine. Repeated messages about
// missing acknowledgements get debug level, so that an outage causes only one warning.
static enum actor_log_level level_of(struct actor *actor, enum note note)
{
    // A group whose members only watch or take turns lacks indexes by design.
    if (note == NOTE_VIEW_NO_CANDIDATE && !may_need_index(actor)) {
        return ACTOR_LOG_INFO;
    }

    bool is_known = note == NOTE_NO_ACK && actor->is_unacked;
    actor->is_unacked |= note == NOTE_NO_ACK;
    return is_known ? ACTOR_LOG_DEBUG : events_level(note);
}

// Returns whether a program's callback has made the timer late, and logs that once.
static bool blames_callback(struct actor *actor)
{
    const struct actor_link *link = actor->link;
    int64_t half_gap_ns = engine_params(actor->engine)->gap_ns / 2;
    if (link->config.is_agent || link->blocked_for_ns <= half_gap_ns) {
        return false;
    }
    if (clock_boottime_ns() - link->unblocked_ns > half_gap_ns) {
        return false;
    }

    if (!actor->has_blamed_callback) {
        actor->has_blamed_callback = true;
        link_log(link, ACTOR_LOG_WARNING,
                 "%s: a callback has blocked for %.1f s; this node sends nothing meanwhile, and "
                 "loses the steady role when its lease of %g s ends; return from callbacks at "
                 "once, and do the work in another thread",
                 actor->group, (double)link->blocked_for_ns / NS_PER_S,
                 (double)engine_lease_ns(actor->engine) / NS_PER_S);
    }
    return true;
}

static void log_first_wait(struct actor *actor)
{
    bool was_waiting = actor->awaits_silent_leader;
    actor->awaits_silent_leader = engine_awaits_silent_leader(actor->engine);
    if (was_waiting || !actor->awaits_silent_leader) {
        return;
    }

    int64_t lease_ns = engine_awaited_lease_ns(actor->engine);
    link_log(actor->link, ACTOR_LOG_NOTICE,
             "%s: no steady leader has responded, but a silent one may still have its lease of %g "
             "s; this node leads only when it has been connected for %g s",
             actor->group, (double)lease_ns / NS_PER_S,
             (double)(lease_ns + engine_params(actor->engine)->gap_ns) / NS_PER_S);
}

// The text of a note begins with the number of its rule, which only a debug log needs.
static const char *text_for_log(const struct actor *actor, enum note note)
{
    const char *text = note_text(note), *rule_end = strstr(text, ": ");
    if (rule_end != NULL && actor->link->config.log_level < ACTOR_LOG_DEBUG) {
        return rule_end + 2;
    }
    return text;
}

// On an overloaded host almost every timer is late, so repeats within a minute get debug level.
static void log_late_timer(struct actor *actor)
{
    if (blames_callback(actor)) {
        return;
    }

    bool is_due = ratelimit_allow(&actor->late_timer_log, clock_boottime_ns());
    link_log(actor->link, is_due ? events_level(NOTE_SUSPENDED) : ACTOR_LOG_DEBUG,
             "%s: %s (late timers so far: %llu)", actor->group, text_for_log(actor, NOTE_SUSPENDED),
             (unsigned long long)actor->late_timer_log.count);
}

static void log_note(struct actor *actor, enum note note, struct name node)
{
    if (note == NOTE_SUSPENDED) {
        log_late_timer(actor);
        return;
    }

    // No turn holder can make a list then, so the transport is not at fault (rule S3).
    if (note == NOTE_VIEW_MISSED && !engine_has_candidate(actor->engine)) {
        return;
    }

    // Nor is it at fault if the list is too long. Each turn holder would bring that warning again.
    if (note == NOTE_VIEW_MISSED && !engine_list_fits(actor->engine, node)) {
        note = NOTE_VIEW_TOO_LONG;
        node = NAME_NONE;
    }
    if (note == NOTE_VIEW_TOO_LONG) {
        if (actor->has_blamed_names) {
            return;
        }
        actor->has_blamed_names = true;
    }

    const char *text = text_for_log(actor, note);
    link_log(actor->link, level_of(actor, note), "%s: %s%s%.*s%s", actor->group, text,
             name_is_none(node) ? "" : " (", (int)node.len, name_is_none(node) ? "" : node.text,
             name_is_none(node) ? "" : ")");
}

// Logs a warning if the group's protocol parameters differ from this node's configured ones, which
// they override (rule V1).
static void log_params_override(const struct actor *actor, const struct event *setup)
{
    char wanted[EXPLAIN_PARAMS_MAX], adopted[EXPLAIN_PARAMS_MAX];
    explain_params(&actor->wanted, setup->params, wanted);
    explain_params(setup->params, &actor->wanted, adopted);
    if (wanted[0] != '\0') {
        link_log(actor->link, ACTOR_LOG_WARNING,
                 "%s: this node is configured with %s, but the group uses %s (from %.*s); adopting "
                 "the group's parameters (actord --locked prevents this)",
                 actor->group, wanted, adopted, (int)setup->who.len, setup->who.text);
    }
}

static void copy_name(char to[NAME_MAX_BYTES + 1], struct name name)
{
    memcpy(to, name.len > 0 ? name.text : "", name.len);
    to[name.len] = '\0';
}

// Updates what the public getters return: the turn holder, the steady leader, the index and the
// number of members.
static void cache_event(struct actor *actor, const struct event *event)
{
    switch (event->type) {
    case EVENT_PING:
        copy_name(actor->leader, event->who);
        break;
    case EVENT_TAG:
    case EVENT_RENEW:
        copy_name(actor->leader, name_of(actor->link->config.name));
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        actor->leader[0] = '\0';
        break;
    case EVENT_STEADY:
        copy_name(actor->steady_leader, name_of(actor->link->config.name));
        break;
    case EVENT_STEADY_PING:
        copy_name(actor->steady_leader, event->who);
        break;
    case EVENT_UNSTEADY:
        actor->steady_leader[0] = '\0';
        break;
    case EVENT_SETTLED:
        actor->index = event->index;
        actor->total = (uint32_t)event->roster.count;
        break;
    case EVENT_SETTLING:
        actor->index = actor->total = 0;
        break;
    case EVENT_JOIN:
        actor->others++;
        break;
    case EVENT_LEAVE:
        actor->others--;
        if (name_equal(event->who, name_of(actor->leader))) {
            actor->leader[0] = '\0';
        }
        if (name_equal(event->who, name_of(actor->steady_leader))) {
            actor->steady_leader[0] = '\0';
        }
        break;
    case EVENT_NAME_TAKEN:
        link_log(actor->link, ACTOR_LOG_ERROR,
                 "%s: another process already uses the node name %s, so this one has left the "
                 "group; give each process a unique name",
                 actor->group, actor->link->config.name);
        actor->silent = actor->handle.is_name_taken = true;
        announce_soon(actor->link);
        break;
    case EVENT_SETUP:
        log_params_override(actor, event);
        break;
    case EVENT_ROSTER:
        actor->has_blamed_names = false;
        break;
    case EVENT_SLOT:
    case EVENT_GOOD_NODE:
    case EVENT_RECOVER:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_SEND_ONLY:
    case EVENT_SHARDS:
    case EVENT_STOPPING:
        break;
    }
}

static bool is_member_anywhere(const struct actor_link *link, struct name node)
{
    struct link_group *handle = link->group_table.first;
    while (handle != NULL && !peer_events_is_member(&actor_of(handle)->peer_events, node)) {
        handle = handle->next;
    }
    return handle != NULL;
}

// Whether this node and `node` have already exchanged their metadata, which the nodes of an
// encrypted group do right after their handshake (rule K6).
static bool is_introduced(const struct actor *actor, struct name node)
{
    char name[NAME_MAX_BYTES + 1];
    copy_name(name, node);
    return actor->guard != NULL && peers_has_metadata(&actor->link->peers, name);
}

static void doubt_record(const struct actor_link *link, struct name node)
{
    char name[NAME_MAX_BYTES + 1];
    copy_name(name, node);
    if (link_is_open(link)) {
        transport_doubt_record(link->ops, link->transport, name);
    }
}

static void emit_final_leave(struct actor *actor, const struct event *event)
{
    if (actor->confirmed != NULL) {
        confirmed_events_take(actor->confirmed, event);
    } else if (actor->listener.on_event != NULL) {
        struct event_listener listener = actor->listener;
        listener.on_event = actor->on_final_leave;
        listener.context = actor->final_leave_context;
        events_emit(&listener, event, 1 + actor->others, false);
    }
}

static void emit_event(struct actor *actor, const struct event *event)
{
    if (event->type == EVENT_LEAVE_CONFIRMED) {
        emit_final_leave(actor, event);
        return;
    }
    if (event->type == EVENT_SHARDS) {
        group_shards_emit(actor, event->shards);
        return;
    }
    struct event stop;
    if (actor->link->shutdown && event->reason == UNTAG_DISABLED) { // while its shards move
        stop = *event;
        stop.reason = UNTAG_STOP;
        event = &stop;
    }
    bool was_steady = strcmp(actor->steady_leader, actor->link->config.name) == 0;
    actor->is_unacked &= event->type != EVENT_TAG;
    cache_event(actor, event);
    if (actor->leader[0] != '\0' || actor->steady_leader[0] != '\0' || actor->total > 0) {
        actor->unjoined = 0;
    }
    turn_report_event(&actor->turn, &actor->listener, event);
    if (actor->confirmed != NULL && (event->type == EVENT_JOIN || event->type == EVENT_LEAVE)) {
        confirmed_events_take(actor->confirmed, event);
    } else {
        events_emit(&actor->listener, event, 1 + actor->others, was_steady);
    }
    peer_events_on_event(actor, event);
    if (event->type == EVENT_LEAVE && actor->guard != NULL) {
        guard_note_departure(actor->guard, event->who);
    }
    if (event->type == EVENT_LEAVE && event->member_reason != MEMBER_LEFT) {
        doubt_record(actor->link, event->who);
    }
    if (event->type == EVENT_JOIN && !is_introduced(actor, event->who)) {
        announce_to_newcomer(actor->link);
    } else if (event->type == EVENT_LEAVE && !is_member_anywhere(actor->link, event->who)) {
        peers_remove_metadata(&actor->link->peers, event->who);
        peer_query_forget(actor->link, event->who);
    }
}

// The engine renews the hold of a node that also has the next turn (rule D2). The application does
// its work once in each turn, so it gets the end of one turn and the start of the next.
static void emit_engine_event(struct actor *actor, const struct event *event)
{
    if (event->type != EVENT_RENEW || event->slot == actor->turn.slot) {
        emit_event(actor, event);
        return;
    }

    // The callback of `untag` may wait for a worker that runs while actor_may_act() is true.
    atomic_store_explicit(&actor->until_ns[0], 0, memory_order_relaxed);
    emit_event(actor,
               &(struct event){.type = EVENT_UNTAG, .slot = actor->turn.slot, .reason = UNTAG_END});
    driver_publish_roles(actor);

    struct event tag = *event;
    tag.type = EVENT_TAG;
    emit_event(actor, &tag);
}

struct guard_time driver_guard_time(const struct actor *actor)
{
    const struct params *params = engine_params(actor->engine);
    return (struct guard_time){.now_ns = clock_boottime_ns(),
                               .wall_s = (uint32_t)(clock_realtime_ms() / MS_PER_S),
                               .gap_ns = params->gap_ns,
                               .cycle_ns = params->cycle_ns,
                               .pace_ns = actor->pace_ns > params->gap_ns ? actor->pace_ns
                                                                          : params->gap_ns};
}

size_t driver_encrypt(const struct actor *actor, const char *channel, uint8_t *packet, size_t len)
{
    const struct actor_link *link = actor->link;
    if (link->seal == NULL || len == 0 || len + SEAL_OVERHEAD_BYTES > MESSAGE_MAX_BYTES) {
        return link->seal == NULL ? len : 0;
    }
    const struct guard_time time = driver_guard_time(actor);
    const struct seal_header header = guard_next_header(actor->guard, &time);
    const struct seal_context context = {link->config.prefix, channel};
    return seal_encrypt(link->seal, &context, &header, packet, len);
}

// Whether this host has refused a packet, as its firewall may. The excepted errors also occur when
// the peer is dead, and must not keep the survivor from leading.
static bool is_refusal(int error)
{
    return error != 0 && error != -EHOSTUNREACH && error != -ENETUNREACH &&
           error != -EDESTADDRREQ && error != -ENOKEY;
}

// Adds to the engine's `vers` what only the library knows.
static struct message complete_vers(const struct actor *actor, const struct message *from)
{
    struct message vers = *from;
    // A station's parameters must never replace a member's, so it sends them only as a probe, which
    // every release ignores (rule V1).
    if (actor->is_stand_in) {
        vers.asks = true;
    }
    vers.failed = vers.left && actor->has_failed;
    return vers;
}

void driver_send(struct actor *actor, const struct message *message, int64_t now_ns)
{
    const struct actor_link *link = actor->link;
    uint8_t packet[MESSAGE_MAX_BYTES];
    if (actor->withholds_offers && message->type == MESSAGE_RELEASE && message->lease.offer) {
        // Do not send this request to replace the steady leader: actor_suspend_preempt() is in
        // effect.
        return;
    }
    struct message vers;
    if (message->type == MESSAGE_VERS) {
        vers = complete_vers(actor, message);
        message = &vers;
    }
    size_t len = packet_encode(link, message, packet);
    if (len == 0) {
        link_log(link, ACTOR_LOG_ERROR, "%s: a message is too long to send", actor->group);
        return;
    }
    const char *channel = message_uses_view_channel(message->type) ? actor->views : actor->group;
    len = driver_encrypt(actor, channel, packet, len);
    actor->beacons_sent += message->type == MESSAGE_PING;
    bool is_renewal = message->type == MESSAGE_CLAIM || message->type == MESSAGE_BEAT;
    if (message->type == MESSAGE_PING) {
        actor->beacon = (struct send_window){now_ns, clock_boottime_ns()};
    } else if (is_renewal) {
        actor->renewal = (struct send_window){now_ns, clock_boottime_ns()};
    } else if (message->type == MESSAGE_SHARDS) {
        group_shards_note_send(actor, now_ns);
    }
    int error = link->ops->send(link->transport, channel, packet, len);
    if (error != 0) {
        link_log(link, ACTOR_LOG_INFO, "%s: cannot send a packet: %s", actor->group,
                 strerror(-error));
    }
    if (is_renewal && !link->ops->proves && !is_refusal(error)) {
        actor->accepted_ns = now_ns;
    } else if (message->type == MESSAGE_SHARDS && !link->ops->proves && !is_refusal(error)) {
        actor->shards->accepted_ns = now_ns;
    }
}

static void apply_effect(struct actor *actor, const struct effect *effect, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    explain_record(&actor->explain, explain_now(), effect, engine_params(actor->engine)->gap_ns);
    switch (effect->type) {
    case EFFECT_SEND:
        driver_send(actor, &effect->send, now_ns);
        break;
    case EFFECT_EVENT:
        if (effect->event.type == EVENT_SLOT) {
            turn_use_note_slot(actor, &effect->event, now_ns);
        }
        emit_engine_event(actor, &effect->event);
        break;
    case EFFECT_NOTE:
        log_note(actor, effect->noted.note, effect->noted.who);
        break;
    case EFFECT_DROP:
        driver_count_drop(actor, effect->drop, 1);
        break;
    case EFFECT_QUESTION:
        peer_query_ask(link, &effect->question);
        break;
    case EFFECT_WITNESS:
        voting_act(actor->voting, effect->witness);
        break;
    case EFFECT_REQUEST_ACK:
        if (link->ops->prove != NULL) {
            link->ops->prove(link->transport);
        }
        break;
    }
}

// Returns a random number for the election's send delays. On a link with 100 or more groups, only 8
// different numbers are returned within one second, so that the groups send in 8 batches. This is
// safe because delays need only differ between nodes, not between one node's groups.
static uint32_t batched_random(struct actor_link *link)
{
    enum { GROUPS_IN_STEP = 100 };
    const uint32_t group_bits =
        link->group_table.count < GROUPS_IN_STEP ? UINT32_MAX : UINT32_C(7) << 29;
    uint64_t shared = hash_mix(link->nonce + (uint64_t)(clock_boottime_ns() / NS_PER_S));
    return (link_random(link) & group_bits) | ((uint32_t)shared & ~group_bits);
}

// The engine's random source.
static uint32_t next_random(void *context)
{
    const struct actor *actor = context;
    uint32_t number = batched_random(actor->link);
    if (actor->recorder != NULL) {
        recorder_add_random(actor->recorder, number);
    }
    return number;
}

// --- Steps ---------------------------------------------------------------------------------------

void driver_publish_roles(struct actor *actor)
{
    const struct station_ops *station = actor->link->config.station;
    const int64_t until_ns[ROLE_COUNT] = {
        station != NULL ? station->turn_until_ns(actor) : engine_tagged_until_ns(actor->engine),
        engine_steady_until_ns(actor->engine),
        engine_settled_until_ns(actor->engine),
    };
    for (unsigned i = 0; i < ROLE_COUNT; i++) {
        bool is_over = (actor->given_up & 1U << i) != 0;
        atomic_store_explicit(&actor->until_ns[i], is_over ? 0 : until_ns[i], memory_order_relaxed);
    }
    group_shards_publish(actor);
}

enum { INITIAL_CAPACITY = 4 };

// Reallocates the engine so that its table of known nodes has at least `needed` entries
// (rule H4). Returns false if memory runs out.
static bool grow_engine(struct actor *actor, uint32_t needed)
{
    uint32_t capacity = engine_entries_allocated(actor->engine);
    while (capacity < needed) {
        capacity = capacity < ENGINE_NODES_MAX / 3 * 2 ? capacity + capacity / 2 : ENGINE_NODES_MAX;
    }
    void *memory = malloc(engine_bytes(capacity));
    if (memory == NULL) {
        return false;
    }
    struct engine *old = actor->engine;
    actor->engine = engine_relocate(old, memory, capacity);
    free(old);
    return true;
}

static void apply_effects(struct actor *actor, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    bool needs_ack = false;
    bool was_busy = link_begin_callback(link);
    for (uint32_t i = 0; i < link->effects.count; i++) {
        enum effect_type type = link->effects.items[i].type;
        needs_ack |= type == EFFECT_SEND || type == EFFECT_REQUEST_ACK;
        apply_effect(actor, &link->effects.items[i], now_ns);
    }
    turn_report_update(&actor->turn, &actor->listener);
    link_end_callback(link, was_busy);
    if (needs_ack && link->ops->proves) {
        actor->last_send_ns = now_ns;
        link_await_ack(link, &actor->handle, now_ns);
    }
}

// Runs one engine step and applies its effects. `received` is the raw packet if the input is a
// message, and otherwise NULL.
static void step_once(struct actor *actor, const struct input *input,
                      const struct received_packet *received)
{
    struct actor_link *link = actor->link;
    uint32_t needed = engine_entries_needed(actor->engine, input);
    if (needed > engine_entries_allocated(actor->engine) && !grow_engine(actor, needed)) {
        driver_count_drop(actor, DROP_OVERRUN, 1);
        return;
    }
    if (actor->recorder != NULL) {
        recorder_begin(actor->recorder, actor->engine, input, received);
    }
    engine_step(actor->engine, input, &link->effects);
    if (actor->recorder != NULL) {
        recorder_end(actor->recorder, actor->engine, &link->effects);
    }
    driver_publish_roles(actor); // do this first: event callbacks may query the roles
    log_first_wait(actor);
    role_requests_state_lease(actor);
    apply_effects(actor, input->now_ns);
}

// A station's engine only stores the application's settings, and never learns of the network.
static void step_station(struct actor *actor, const struct input *input)
{
    if (input->type != INPUT_LINK_UP && input->type != INPUT_MESSAGE) {
        step_once(actor, input, NULL);
    }
    actor->link->config.station->step(actor, input);
}

// Like step_once(), but also reports a claim or heartbeat that a transport without acknowledgements
// has accepted (rule L3).
static void step_with(struct actor *actor, const struct input *input,
                      const struct received_packet *received)
{
    if (actor->station != NULL) {
        step_station(actor, input);
        return;
    }
    step_once(actor, input, received);
    while (actor->accepted_ns != 0) {
        const struct input ack = {
            .type = INPUT_ACK, .now_ns = input->now_ns, .sent_ns = actor->accepted_ns};
        actor->accepted_ns = 0;
        step_once(actor, &ack, NULL);
    }
    if (actor->shards != NULL && actor->shards->accepted_ns != 0) {
        const struct input sent = {.type = INPUT_SHARDS_SENT,
                                   .now_ns = input->now_ns,
                                   .sent_ns = actor->shards->accepted_ns};
        actor->shards->accepted_ns = 0;
        step_with(actor, &sent, NULL);
    }
}

// An acknowledgement covers all earlier packets, so the engine must first learn which were lost.
static void deliver_loss(struct actor *actor, int64_t now_ns)
{
    int64_t lost_ns = actor->handle.lost_ns;
    if (lost_ns > actor->engine_lost_ns) {
        actor->engine_lost_ns = lost_ns;
        step_with(actor, &(struct input){.type = INPUT_LOST, .now_ns = now_ns, .sent_ns = lost_ns},
                  NULL);
    }
}

// Passes the link's latest acknowledgement to the engine, with the time of its arrival, unless the
// engine has already seen it (rule J3). Called before any other input. Older
// acknowledgements are skipped, because the latest one covers them.
static void deliver_ack(struct actor *actor, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    if (link->acked_ns > actor->acknowledged_ns) {
        struct input ack = {.type = INPUT_ACK};
        actor->acknowledged_ns = link->acked_ns;
        ack.sent_ns = send_window_correct(actor->beacon, link->acked_ns);
        ack.sent_ns = send_window_correct(actor->renewal, ack.sent_ns);
        ack.sent_ns = group_shards_correct_ack(actor, ack.sent_ns);
        ack.now_ns = link->ack_received_ns < now_ns ? link->ack_received_ns : now_ns;
        actor->engine_acked_ns = ack.sent_ns;
        deliver_loss(actor, ack.now_ns);
        step_with(actor, &ack, NULL);
    }
    if (actor->last_send_ns > actor->engine_acked_ns) {
        link_await_ack(link, &actor->handle, actor->last_send_ns);
    }
}

// Passes the engine the offset between the wall clock and CLOCK_BOOTTIME, from which it derives
// epochs (rule L8). The offset rarely changes: only when the wall clock is set.
static void update_wall_clock(struct actor *actor, int64_t now_ns)
{
    enum { TOLERANCE_US = 100000 };
    int64_t offset_us = clock_realtime_ms() * 1000 - clock_boottime_ns() / 1000;
    if (llabs(offset_us - actor->clock_offset_us) > TOLERANCE_US) {
        actor->clock_offset_us = offset_us;
        step_with(actor,
                  &(struct input){.type = INPUT_CLOCK, .now_ns = now_ns, .number = offset_us},
                  NULL);
    }
}

// The engine of a strict group is disabled, but still reports which members are alive.
static void volunteer_if_strict(struct actor *actor, int64_t now_ns)
{
    if (actor->election_ops != NULL && !actor->has_volunteered) {
        actor->has_volunteered = true;
        step_with(actor, &(struct input){.type = INPUT_VOLUNTEER, .now_ns = now_ns}, NULL);
    }
}

// actor_may_act() and actor_shard_may_act() take no lock, so the engine learns of their calls
// before its next input.
static void update_work(struct actor *actor, int64_t now_ns)
{
    struct input input;
    role_requests_review(actor, now_ns);
    while (role_requests_take_input(actor, now_ns, &input)) {
        step_with(actor, &input, NULL);
    }
    if (group_shards_take_input(actor, now_ns, &input)) {
        step_with(actor, &input, NULL);
    }
}

// On Serf, the engine thins its member heartbeats by the link's groups (rule H5).
static void update_groups(struct actor *actor, int64_t now_ns)
{
    uint32_t count = actor->link->group_table.count;
    if (actor->link->ops->ghosts && count > 0 && count - 1 != actor->other_groups) {
        actor->other_groups = count - 1;
        step_with(actor,
                  &(struct input){.type = INPUT_GROUPS, .now_ns = now_ns, .number = count - 1},
                  NULL);
    }
}

static void update_turn_use(struct actor *actor, int64_t now_ns)
{
    if (turn_use_review(actor, now_ns)) {
        const struct input health = turn_use_health(&actor->turn_use, now_ns);
        step_with(actor, &health, NULL);
    }
}

void driver_step(struct actor *actor, const struct input *input)
{
    if (input->type == INPUT_STOP && link_is_open(actor->link)) {
        transport_prepare_leave(actor->link->ops, actor->link->transport, actor->group,
                                actor->has_failed);
    }
    deliver_ack(actor, input->now_ns);
    update_wall_clock(actor, input->now_ns);
    volunteer_if_strict(actor, input->now_ns);
    update_groups(actor, input->now_ns);
    update_work(actor, input->now_ns);
    step_with(actor, input, NULL);
    update_turn_use(actor, input->now_ns);
}

void driver_step_packet(struct actor *actor, const struct received_packet *received)
{
    int64_t now_ns = clock_boottime_ns();
    deliver_ack(actor, now_ns);
    update_work(actor, now_ns);
    step_with(
        actor,
        &(struct input){.type = INPUT_MESSAGE, .now_ns = now_ns, .message = &actor->link->message},
        received);
    update_turn_use(actor, now_ns);
}

void driver_on_input(struct link_group *handle, const struct input *input)
{
    if (input->type == INPUT_ACK) {
        deliver_ack(actor_of(handle), input->now_ns);
    } else {
        driver_step(actor_of(handle), input);
    }
}

enum { MANY_GROUPS = 16 };

// Returns the engine's next deadline. On a link with many groups, the deadline is rounded up by at
// most a quarter of the allowed timer delay ("slack"), so that several groups share one wake-up,
// both in this process and at the receivers.
int64_t driver_deadline_ns(const struct link_group *handle)
{
    const struct actor *actor = (const struct actor *)handle;
    if (actor->station != NULL) {
        return actor->link->config.station->deadline_ns(actor);
    }
    int64_t at_ns = MIN(engine_deadline_ns(actor->engine), turn_use_deadline_ns(&actor->turn_use));
    if (actor->link->group_table.count < MANY_GROUPS || at_ns == NEVER || at_ns <= 0) {
        return at_ns;
    }
    int64_t step_ns = 1, max_ns = params_slack_ns(engine_params(actor->engine)) / 4;
    // Round to a multiple of a power of two, so that the deadlines of different groups coincide.
    while (2 * step_ns <= max_ns) {
        step_ns *= 2;
    }
    return (at_ns + step_ns - 1) & -step_ns;
}

struct engine *driver_new_engine(struct actor *actor, const struct actor_config *config)
{
    struct actor_link *link = actor->link;
    bool has_roster = actor->views[0] != '\0';
    const struct link_kind kind = link_config_kind(&link->config);
    void *memory = malloc(engine_bytes(INITIAL_CAPACITY));
    if (memory == NULL) {
        return NULL;
    }
    struct engine_config to = {
        .name = name_of(link->config.name),
        .nonce = link->nonce,
        .params = config->params,
        .locked = config->locked,
        .enabled = config->enabled,
        .value = {config->value, config->value_len},
        .keepalive_ns = link_keepalive_ns(link),
        .reports_sends = !link->ops->proves,
        .echoes = link->ops->echoes,
        .has_unreliable_records = link->peers.is_checked,
        .lacks_presence = kind.lacks_presence,
        .misses_crashes = link->ops->ghosts,
        .asking = silence_policy(&kind, config->ask_after_ns),
        // On an encrypted link, replace a departed turn holder only when its turn would have ended
        // anyway: the report of its departure is not authenticated, and could be forged.
        .takeover = link->seal != NULL ? TAKEOVER_SLOT : config->takeover,
        .steady_lease_ns = config_requested_lease(config, &link->config),
        .has_roster = has_roster,
        .is_minimal = link->config.is_minimal,
        .settle_ns = config->settle_ns,
        .preference = config->preference,
        .drain_ns = config->drain_ns,
        .packet_max = packet_max(link, config->group),
        .view_max = has_roster ? packet_max(link, actor->views) : 0,
        .capacity = ENGINE_NODES_MAX,
        .initial_capacity = INITIAL_CAPACITY,
        .get_random = next_random,
        .random_context = actor,
    };
    role_requests_init(&actor->requests, config, &link->config);
    to.preference.never |= actor->requests.awaits_request;
    for (unsigned i = 0; i < config->voters.count; i++) {
        to.voters[to.voter_count++] = name_hash(name_of(config->voters.names[i]));
    }
    return engine_init(memory, &to);
}
