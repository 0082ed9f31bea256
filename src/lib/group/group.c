// SPDX-License-Identifier: MIT
#include "group.h"
#include "lib/link/packet.h"
#include "params_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct actor *actor_of(struct link_group *handle)
{
    return (struct actor *)handle;
}

// --- Effects -----------------------------------------------------------------------------------

static void count_drop(struct actor *actor, enum drop reason, uint64_t count)
{
    if (actor->drops == NULL) {
        actor->drops = calloc(1, sizeof *actor->drops);
    }
    if (actor->drops == NULL) {
        return; // the drop goes uncounted
    }
    actor->drops->counts[reason] += count;
    if (!ratelimit_allow(&actor->drops->log_limits[reason], clock_boottime_ns())) {
        return;
    }
    link_log(actor->link, ACTOR_LOG_NOTICE, "%s: dropped a message: %s (%llu so far)", actor->group,
             drop_text(reason), (unsigned long long)actor->drops->counts[reason]);
}

// Logs a missing acknowledgement once per outage, not once per turn.
static enum actor_log_level level_of(struct actor *actor, enum note note)
{
    bool is_known = note == NOTE_NO_ACK && actor->is_unacked;
    actor->is_unacked |= note == NOTE_NO_ACK;
    return is_known ? ACTOR_LOG_DEBUG : events_level(note);
}

static void carry_note(struct actor *actor, enum note note, struct name who)
{
    link_log(actor->link, level_of(actor, note), "%s: %s%s%.*s%s", actor->group, note_text(note),
             name_is_none(who) ? "" : " (", (int)who.len, name_is_none(who) ? "" : who.text,
             name_is_none(who) ? "" : ")");
}

// V1: warns the operator that the group's parameters override the configured values.
static void log_takeover(const struct actor *actor, const struct event *setup)
{
    char wanted[EXPLAIN_PARAMS_MAX], given[EXPLAIN_PARAMS_MAX];
    explain_params(&actor->wanted, setup->params, wanted);
    explain_params(setup->params, &actor->wanted, given);
    if (wanted[0] != '\0') {
        link_log(actor->link, ACTOR_LOG_WARNING,
                 "%s: this node was to use %s; the group uses %s, says %.*s -> that is in force "
                 "(actord --locked refuses it)",
                 actor->group, wanted, given, (int)setup->who.len, setup->who.text);
    }
}

static void keep_name(char to[NAME_MAX_BYTES + 1], struct name name)
{
    memcpy(to, name.len > 0 ? name.text : "", name.len);
    to[name.len] = '\0';
}

// Caches the state that the query functions return.
static void note_event(struct actor *actor, const struct event *event)
{
    switch (event->type) {
    case EVENT_PING:
        keep_name(actor->leader, event->who);
        break;
    case EVENT_TAG:
    case EVENT_RENEW:
        keep_name(actor->leader, name_of(actor->link->config.name));
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        actor->leader[0] = '\0';
        break;
    case EVENT_STEADY:
        keep_name(actor->steady_leader, name_of(actor->link->config.name));
        break;
    case EVENT_STEADY_PING:
        keep_name(actor->steady_leader, event->who);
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
        actor->silent = true;
        break;
    case EVENT_SETUP:
        log_takeover(actor, event);
        break;
    case EVENT_SLOT:
    case EVENT_GOOD_NODE:
    case EVENT_RECOVER:
    case EVENT_SEND_ONLY:
    case EVENT_ROSTER:
    case EVENT_STOPPING:
        break;
    }
}

static void carry_event(struct actor *actor, const struct event *event)
{
    bool was_steady = strcmp(actor->steady_leader, actor->link->config.name) == 0;
    actor->is_unacked &= event->type != EVENT_TAG;
    note_event(actor, event);
    turn_report_event(&actor->turn, &actor->listener, event);
    events_emit(&actor->listener, event, 1 + actor->others, was_steady);
    peer_events_on_event(&actor->peer_events, &actor->listener, &actor->link->peers, event);
    if (event->type == EVENT_JOIN) {
        link_announce_to_newcomer(actor->link);
    } else if (event->type == EVENT_LEAVE) {
        peers_remove_metadata(&actor->link->peers, event->who);
    }
}

static void carry_send(struct actor *actor, const struct message *message, int64_t now_ns)
{
    const struct actor_link *link = actor->link;
    uint8_t packet[MESSAGE_MAX_BYTES];
    if (actor->withholds_offers && message->type == MESSAGE_RELEASE && message->lease.offer) {
        return; // to the engine this is a lost request for the role
    }
    size_t len = packet_encode(link, message, packet);
    if (len == 0) {
        link_log(link, ACTOR_LOG_ERROR, "%s: a message is too long to send", actor->group);
        return;
    }
    const char *channel = message_uses_view_channel(message->type) ? actor->views : actor->group;
    len = packet_encrypt(link, channel, packet, len);
    actor->beacons_sent += message->type == MESSAGE_PING;
    if (message->type == MESSAGE_PING) {
        actor->beacon = (struct send_window){now_ns, clock_boottime_ns()};
    } else if (message->type == MESSAGE_CLAIM || message->type == MESSAGE_BEAT) {
        actor->renewal = (struct send_window){now_ns, clock_boottime_ns()};
    }
    int error = link->ops->send(link->transport, channel, packet, len);
    if (error != 0) {
        link_log(link, ACTOR_LOG_INFO, "%s: not sent: %s", actor->group, strerror(-error));
    }
}

static struct explain_time present_time(void)
{
    return (struct explain_time){clock_realtime_ms(), clock_boottime_ns()};
}

static void carry_effect(struct actor *actor, const struct effect *effect, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    explain_record(&actor->why, present_time(), effect, engine_params(actor->engine)->gap_ns);
    switch (effect->type) {
    case EFFECT_SEND:
        carry_send(actor, &effect->send, now_ns);
        break;
    case EFFECT_EVENT:
        carry_event(actor, &effect->event);
        break;
    case EFFECT_NOTE:
        carry_note(actor, effect->noted.note, effect->noted.who);
        break;
    case EFFECT_DROP:
        count_drop(actor, effect->drop, 1);
        break;
    case EFFECT_REQUEST_ACK:
        if (link->ops->prove != NULL) {
            link->ops->prove(link->transport);
        }
        break;
    }
}

// Random numbers must differ between the nodes of a group, but not between the groups of a node. On
// a link with very many groups, draws within the same second differ only in the top three bits, so
// the groups send in 8 batches.
static uint32_t draw_in_step(struct actor_link *link)
{
    enum { GROUPS_IN_STEP = 100 };
    const uint32_t own_bits =
        link->group_table.count < GROUPS_IN_STEP ? UINT32_MAX : UINT32_C(7) << 29;
    uint64_t shared = hash_mix(link->nonce + (uint64_t)(clock_boottime_ns() / NS_PER_S));
    return (link_random(link) & own_bits) | ((uint32_t)shared & ~own_bits);
}

// The engine's random source.
static uint32_t draw(void *context)
{
    const struct actor *actor = context;
    uint32_t number = draw_in_step(actor->link);
    if (actor->recorder != NULL) {
        recorder_add_random(actor->recorder, number);
    }
    return number;
}

// --- Steps ---------------------------------------------------------------------------------------

// Publishes the roles to all threads. Runs before events are delivered, because a callback may
// query the roles.
static void publish_roles(struct actor *actor)
{
    const int64_t until_ns[ROLE_COUNT] = {
        engine_tagged_until_ns(actor->engine),
        engine_steady_until_ns(actor->engine),
        engine_settled_until_ns(actor->engine),
    };
    for (unsigned i = 0; i < ROLE_COUNT; i++) {
        bool is_over = (actor->given_up & 1U << i) != 0;
        atomic_store_explicit(&actor->until_ns[i], is_over ? 0 : until_ns[i], memory_order_relaxed);
    }
}

enum { ROOM_FIRST = 4 };

// H4: the table of known nodes grows on demand. Returns false if out of memory.
static bool make_room(struct actor *actor, uint32_t needed)
{
    uint32_t room = engine_entries_allocated(actor->engine);
    while (room < needed) {
        room = room < ENGINE_NODES_MAX / 3 * 2 ? room + room / 2 : ENGINE_NODES_MAX;
    }
    void *memory = malloc(engine_bytes(room));
    if (memory == NULL) {
        return false;
    }
    struct engine *old = actor->engine;
    actor->engine = engine_relocate(old, memory, room);
    free(old);
    return true;
}

static void carry_effects(struct actor *actor, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    bool needs_proof = false;
    bool was_busy = link_begin_callback(link);
    for (uint32_t i = 0; i < link->effects.count; i++) {
        enum effect_type type = link->effects.items[i].type;
        needs_proof |= type == EFFECT_SEND || type == EFFECT_REQUEST_ACK;
        carry_effect(actor, &link->effects.items[i], now_ns);
    }
    turn_report_update(&actor->turn, &actor->listener);
    link_end_callback(link, was_busy);
    if (needs_proof && link->ops->proves) {
        actor->last_send_ns = now_ns;
        link_await_ack(link, &actor->handle, now_ns);
    }
}

// `heard` is the packet of a message input, otherwise NULL.
static void step_with(struct actor *actor, const struct input *input,
                      const struct received_packet *heard)
{
    struct actor_link *link = actor->link;
    uint32_t needed = engine_entries_needed(actor->engine, input);
    if (needed > engine_entries_allocated(actor->engine) && !make_room(actor, needed)) {
        count_drop(actor, DROP_OVERRUN, 1);
        return;
    }
    if (actor->recorder != NULL) {
        recorder_begin(actor->recorder, actor->engine, input, heard);
    }
    engine_step(actor->engine, input, &link->effects);
    if (actor->recorder != NULL) {
        recorder_end(actor->recorder, actor->engine, &link->effects);
    }
    publish_roles(actor);
    carry_effects(actor, input->now_ns);
}

// J3: delivers the latest acknowledgement before any other input, dated at its arrival. Earlier
// acknowledgements add no information.
static void tell_proof(struct actor *actor, int64_t now_ns)
{
    struct actor_link *link = actor->link;
    if (link->acked_ns > actor->acknowledged_ns) {
        struct input proof = {.type = INPUT_ACK};
        actor->acknowledged_ns = link->acked_ns;
        proof.sent_ns = send_window_correct(actor->beacon, link->acked_ns);
        proof.sent_ns = send_window_correct(actor->renewal, proof.sent_ns);
        proof.now_ns = link->ack_received_ns < now_ns ? link->ack_received_ns : now_ns;
        actor->engine_acked_ns = proof.sent_ns;
        step_with(actor, &proof, NULL);
    }
    if (actor->last_send_ns > actor->engine_acked_ns) {
        link_await_ack(link, &actor->handle, actor->last_send_ns);
    }
}

// L8: the two clocks drift apart only when the wall clock is set, so this input is rare.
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

static void step_engine(struct actor *actor, const struct input *input)
{
    tell_proof(actor, input->now_ns);
    update_wall_clock(actor, input->now_ns);
    step_with(actor, input, NULL);
}

// --- Link callbacks ------------------------------------------------------------------------------

// S6: the prefix of a node's announcement, where the transport has no announcements of its own.
#define ABOUT_MARK "about"

static void announce(struct link_group *handle, const char *about)
{
    struct actor *actor = actor_of(handle);
    char text[sizeof ABOUT_MARK + MESSAGE_MAX_BYTES];
    int len = snprintf(text, sizeof text, ABOUT_MARK "%s", about);
    const struct message tell = {.type = MESSAGE_TELL,
                                 .node = name_of(actor->link->config.name),
                                 .nonce = actor->link->nonce,
                                 .data = (const uint8_t *)text,
                                 .data_len = (size_t)len};
    if (actor->views[0] != '\0' && !actor->silent) {
        carry_send(actor, &tell, clock_boottime_ns());
    }
}

// Returns whether the message is an announcement.
static bool take_about(struct actor_link *link, const char *who, const struct message *tell)
{
    char about[MESSAGE_MAX_BYTES];
    size_t mark = strlen(ABOUT_MARK);
    if (tell->data_len <= mark || memcmp(tell->data, ABOUT_MARK, mark) != 0) {
        return false;
    }
    snprintf(about, sizeof about, "%.*s", (int)(tell->data_len - mark),
             (const char *)tell->data + mark);
    if (link->ops->announce == NULL) {
        peers_store_metadata(&link->peers, who, about);
    }
    return true;
}

// S6: delivers an application message from another node. This node's own echo is ignored.
static void hear_tell(struct actor *actor, const struct message *tell)
{
    struct actor_link *link = actor->link;
    char who[NAME_MAX_BYTES + 1] = "";
    if (name_equal(tell->node, name_of(link->config.name))) {
        if (tell->nonce != link->nonce) {
            count_drop(actor, DROP_OWN_NAME, 1);
        }
        return;
    }
    memcpy(who, tell->node.text, tell->node.len);
    if (link->peers.has_unconfirmed) {
        peers_confirm(&link->peers, tell->node);
    }
    if (take_about(link, who, tell) ||
        (actor->election_ops != NULL &&
         actor->election_ops->told(actor->election_context, who, tell->data, tell->data_len))) {
        return;
    }
    if (actor->on_told != NULL) {
        bool was_busy = link_begin_callback(link);
        actor->on_told(actor->told_context, actor, who, tell->data, tell->data_len);
        link_end_callback(link, was_busy);
    }
}

// H1: marks the sender, and the members of a view, as heard. A set message does not count, because
// a Python node repeats it under another node's name.
static void meet_those(struct peers *peers, const struct message *m)
{
    bool is_its_own = m->type == MESSAGE_INIT || m->type == MESSAGE_PING ||
                      m->type == MESSAGE_BEAT ||
                      (m->type == MESSAGE_VERS && m->nonce != 0 && !m->left);
    if (is_its_own) {
        peers_confirm(peers, m->node);
    }
    for (size_t i = 0; m->type == MESSAGE_VIEW && i < m->members.count; i++) {
        peers_confirm(peers, m->members.names[i]);
    }
}

static void on_packet(struct link_group *handle, const char *channel, const void *bytes, size_t len)
{
    struct actor *actor = actor_of(handle);
    struct actor_link *link = actor->link;
    bool is_view = strcmp(actor->views, channel) == 0;
    if (!is_view && strcmp(actor->group, channel) != 0) {
        return;
    }
    struct received_packet heard = {.packet = bytes, .len = len, .is_view = is_view};
    enum drop drop = packet_decode(link, channel, &heard, &link->message);
    if (drop != DROP_NONE) {
        count_drop(actor, drop, 1);
        return;
    }
    if (actor->emits_raw) {
        bool was_busy = link_begin_callback(link);
        events_emit_raw(&actor->listener, heard.packet, heard.len);
        link_end_callback(link, was_busy);
    }
    if (link->message.type == MESSAGE_TELL) {
        hear_tell(actor, &link->message);
        return;
    }
    actor->beacons_received += link->message.type == MESSAGE_PING;
    if (link->peers.has_unconfirmed) {
        meet_those(&link->peers, &link->message);
    }
    int64_t now_ns = clock_boottime_ns();
    tell_proof(actor, now_ns);
    step_with(actor,
              &(struct input){.type = INPUT_MESSAGE, .now_ns = now_ns, .message = &link->message},
              &heard);
}

static size_t on_greeting(const struct link_group *handle, const char *channel, uint8_t *packet)
{
    const struct actor *actor = (const struct actor *)handle;
    struct actor_link *link = actor->link;
    bool is_view = strcmp(actor->views, channel) == 0;
    if ((!is_view && strcmp(actor->group, channel) != 0) || !engine_is_enabled(actor->engine)) {
        return 0;
    }
    uint64_t number = (uint64_t)link_random(link) << 21 | link_random(link) >> 11;
    return packet_encrypt(link, channel, packet,
                          packet_encode_probe(link, is_view, number | 1, packet));
}

static void on_overrun(struct link_group *handle, uint64_t count)
{
    count_drop(actor_of(handle), DROP_OVERRUN, count);
}

// The limits may change with each connection, since servers differ.
static struct link_limits limits_of(const struct actor *actor)
{
    const struct actor_link *link = actor->link;
    return (struct link_limits){
        .lease_ns = link_lease_ns(link),
        .packet_max = packet_max(link, actor->group),
        .view_max = actor->views[0] != '\0' ? packet_max(link, actor->views) : 0,
        .crowd = peers_count(&link->peers, actor->group),
    };
}

static void on_link_change(struct link_group *handle, bool up)
{
    struct actor *actor = actor_of(handle);
    struct actor_link *link = actor->link;
    struct input input = {.type = up ? INPUT_LINK_UP : INPUT_LINK_DOWN,
                          .now_ns = clock_boottime_ns()};
    if (up) {
        input.limits = limits_of(actor);
    }
    if (actor->pending_count > 0 && actor->pending[0] == REQUEST_BEGIN) {
        return; // step_first() reads the link's state
    }
    if (!up) {
        actor->leader[0] = actor->steady_leader[0] = '\0';
        explain_record_link_down(&actor->why, present_time(), link->down_reason);
        step_engine(actor, &input);
    }
    bool was_busy = link_begin_callback(link);
    events_emit_link(&actor->listener, up, link->url_text, link->down_reason);
    link_end_callback(link, was_busy);
    if (actor->election_ops != NULL) {
        actor->election_ops->link_changed(actor->election_context, up);
    }
    if (up) {
        step_engine(actor, &input);
    }
}

static void on_peer_changed(struct link_group *handle, const char *node)
{
    const struct actor *actor = actor_of(handle);
    struct actor_link *link = actor->link;
    bool was_busy = link_begin_callback(link);
    peer_events_on_change(&actor->peer_events, &actor->listener, &link->peers, node);
    link_end_callback(link, was_busy);
}

// Deferred from actor_new(), which may be called while the effects of another step are carried out.
static void step_first(struct actor *actor)
{
    struct actor_link *link = actor->link;
    step_engine(actor, &(struct input){.type = INPUT_TIMER, .now_ns = clock_boottime_ns()});
    link_replay_presence(link, &actor->handle);
    if (link->state == LINK_UP) {
        on_link_change(&actor->handle, true);
    }
}

// --- Application requests ------------------------------------------------------------------------

struct request_args *group_request_args(struct actor *actor)
{
    if (actor->args == NULL) {
        actor->args = calloc(1, sizeof *actor->args);
    }
    return actor->args;
}

// Returns the roles that the request ends.
static unsigned ended_by(const struct actor *actor, enum request_type request)
{
    const struct request_args *args = actor->args;
    bool is_unready = request == REQUEST_DISABLE ||
                      (request == REQUEST_VALUE &&
                       value_is_null((struct value){args->value_cbor, args->value_len}));
    return request == REQUEST_LEAVE       ? (unsigned)~0
           : is_unready                   ? ACTOR_ROLE_TURN | ACTOR_ROLE_STEADY
           : request == REQUEST_HAND_OVER ? ACTOR_ROLE_TURN
                                          : 0;
}

void group_request(struct actor *actor, enum request_type request)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < actor->pending_count; i++) {
        if (actor->pending[i] != request) {
            actor->pending[count++] = actor->pending[i];
        }
    }
    actor->pending[count] = (uint8_t)request;
    actor->pending_count = count + 1;
    actor->given_up |= ended_by(actor, request);
    publish_roles(actor);
    link_schedule_requests(actor->link, &actor->handle);
}

static enum request_type take_request(struct actor *actor)
{
    enum request_type request = (enum request_type)actor->pending[0];
    memmove(actor->pending, actor->pending + 1, --actor->pending_count);
    return request;
}

static void run_request(struct actor *actor, enum request_type request)
{
    const struct request_args *args = actor->args;
    struct input input = {.now_ns = clock_boottime_ns()};
    switch (request) {
    case REQUEST_BEGIN:
        step_first(actor);
        return;
    case REQUEST_VALUE:
        input.type = INPUT_VALUE;
        input.value = (struct value){args->value_cbor, args->value_len};
        break;
    case REQUEST_ENABLE:
        input.type = INPUT_ENABLE;
        break;
    case REQUEST_DISABLE:
        input.type = INPUT_DISABLE;
        break;
    case REQUEST_PARAMS:
        input.type = INPUT_PARAMS;
        input.params = &args->params;
        actor->wanted = args->params;
        break;
    case REQUEST_HAND_OVER:
        input.type = INPUT_HAND_OVER_TURN;
        input.name = name_of(args->hand_over_to);
        break;
    case REQUEST_AWAY:
        input.type = INPUT_AWAY;
        input.span_ns = args->away_ns;
        break;
    case REQUEST_DRAINED:
        input.type = INPUT_DRAINED;
        break;
    case REQUEST_MOVE:
        input.type = INPUT_HAND_OVER_STEADY;
        input.name = name_of(args->move_to);
        break;
    case REQUEST_EPOCH:
        input.type = INPUT_EPOCH;
        input.number = args->epoch;
        break;
    case REQUEST_RETAIN:
    case REQUEST_RELEASE:
        input.type = INPUT_RETAIN;
        if (request == REQUEST_RELEASE) {
            step_engine(actor, &input);
        }
        input.number = actor->retains_lease;
        break;
    case REQUEST_LEAVE:
    case REQUEST_COUNT:
        return;
    }
    step_engine(actor, &input);
}

static bool run_requests(struct link_group *handle)
{
    struct actor *actor = actor_of(handle);
    while (actor->pending_count > 0) {
        enum request_type request = take_request(actor);
        if (request == REQUEST_LEAVE) {
            group_close(actor);
            return false;
        }
        run_request(actor, request);
    }
    free(actor->args);
    actor->args = NULL;
    actor->given_up = 0;
    publish_roles(actor);
    return true;
}

static void on_input(struct link_group *handle, const struct input *input)
{
    if (input->type == INPUT_ACK) {
        tell_proof(actor_of(handle), input->now_ns);
    } else {
        step_engine(actor_of(handle), input);
    }
}

enum { MANY_GROUPS = 16 };

// A timer may be late by the slack. With many groups, deadlines are rounded up by at most a quarter
// of the slack, so that this process and its receivers wake once for several groups.
static int64_t deadline_ns(const struct link_group *handle)
{
    const struct actor *actor = (const struct actor *)handle;
    int64_t at_ns = engine_deadline_ns(actor->engine);
    if (actor->link->group_table.count < MANY_GROUPS || at_ns == NEVER || at_ns <= 0) {
        return at_ns;
    }
    int64_t step_ns = 1, most_ns = params_slack_ns(engine_params(actor->engine)) / 4;
    while (2 * step_ns <= most_ns) { // powers of two align across groups
        step_ns *= 2;
    }
    return (at_ns + step_ns - 1) & -step_ns;
}

static int64_t gap_ns(const struct link_group *handle)
{
    return engine_params(((const struct actor *)handle)->engine)->gap_ns;
}

static const struct link_group_ops link_group_callbacks = {
    .deadline_ns = deadline_ns,
    .gap_ns = gap_ns,
    .step = on_input,
    .packet = on_packet,
    .overrun = on_overrun,
    .greeting = on_greeting,
    .changed = on_link_change,
    .announce = announce,
    .peer_changed = on_peer_changed,
    .run_requests = run_requests,
};

// --- Joining and leaving -------------------------------------------------------------------------

static struct engine *new_engine(struct actor *actor, const struct actor_config *config)
{
    struct actor_link *link = actor->link;
    bool has_roster = actor->views[0] != '\0';
    void *memory = malloc(engine_bytes(ROOM_FIRST));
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
        .lease_ns = link_lease_ns(link),
        .echoes = link->ops->echoes,
        .lingers = link->ops->lingers,
        // Anyone with write access to the channel could forge a leader's departure.
        .takeover = link->seal != NULL ? TAKEOVER_SLOT : config->takeover,
        .steady_lease_ns = config->lease_ns,
        .has_roster = has_roster,
        .settle_ns = config->settle_ns,
        .wish = config->wish,
        .drain_ns = config->drain_ns,
        .packet_max = packet_max(link, config->group),
        .view_max = has_roster ? packet_max(link, actor->views) : 0,
        .capacity = ENGINE_NODES_MAX,
        .room = ROOM_FIRST,
        .draw = draw,
        .draw_context = actor,
    };
    return engine_init(memory, &to);
}

// Without a channel for views the node still takes part, but gets no index.
static void join_views(struct actor *actor)
{
    struct actor_link *link = actor->link;
    snprintf(actor->views, sizeof actor->views, "%s" VIEWS_SUFFIX, actor->group);
    int joined = link->ops->join(link->transport, actor->views);
    if (joined != 0) {
        link_log(link, ACTOR_LOG_WARNING,
                 "%s: the transport has no channel for %s: %s -> no roster", actor->group,
                 actor->views, strerror(-joined));
        actor->views[0] = '\0';
    }
}

static void leave_channels(struct actor *actor)
{
    struct actor_link *link = actor->link;
    link->ops->leave(link->transport, actor->group);
    if (actor->views[0] != '\0') {
        link->ops->leave(link->transport, actor->views);
    }
}

static void free_memory(struct actor *actor)
{
    free(actor->engine);
    recorder_free(actor->recorder);
    explain_free(&actor->why);
    free(actor->args);
    free(actor->drops);
    peer_events_free(&actor->peer_events);
}

// A failure undoes everything.
static int take_part(struct actor *actor, struct actor_config *config)
{
    struct actor_link *link = actor->link;
    int joined = link->ops->join(link->transport, actor->group);
    if (joined != 0) {
        return config_error(&config->errors, NULL, "the transport cannot take part in group %s: %s",
                            actor->group, strerror(-joined));
    }
    join_views(actor);
    actor->engine = new_engine(actor, config);
    actor->recorder = config->recorded ? recorder_new() : NULL;
    if (actor->engine == NULL || (config->recorded && actor->recorder == NULL)) {
        leave_channels(actor);
        free_memory(actor);
        return ACTOR_ENOMEM;
    }
    return ACTOR_OK;
}

int group_open(struct actor *actor, struct actor_link *link, struct actor_config *config)
{
    memcpy(actor->group, config->group, sizeof actor->group);
    actor->link = link;
    actor->wanted = config->params;
    actor->why.takeover = config->takeover;
    actor->handle = (struct link_group){.ops = &link_group_callbacks, .group = actor->group};
    int error = take_part(actor, config);
    if (error == ACTOR_OK && !link_add_group(link, &actor->handle)) {
        leave_channels(actor);
        free_memory(actor);
        error = ACTOR_ENOMEM;
    }
    if (error == ACTOR_OK) {
        actor->engine_acked_ns = actor->acknowledged_ns = link->acked_ns;
        actor->pending[actor->pending_count++] = REQUEST_BEGIN;
    }
    return error;
}

static void keep_text(char to[NAME_MAX_BYTES + 1], const char *name)
{
    keep_name(to, name != NULL ? name_of(name) : NAME_NONE);
}

void group_emit(struct actor *actor, struct actor_event *event)
{
    const char *mine = actor->link->config.name;
    actor->term = event->term > actor->term ? event->term : actor->term;
    if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_UNSTEADY ||
        event->type == ACTOR_EVENT_STEADY_PING) {
        event->epoch = event->term;
    }
    if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_PING) {
        keep_text(actor->leader, event->type == ACTOR_EVENT_TAG ? mine : event->leader);
    } else if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_STEADY_PING) {
        keep_text(actor->steady_leader, event->type == ACTOR_EVENT_STEADY ? mine : event->leader);
    } else if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_UNSTEADY) {
        keep_text(event->type == ACTOR_EVENT_UNTAG ? actor->leader : actor->steady_leader, NULL);
    }
    bool was_busy = link_begin_callback(actor->link);
    events_emit_other(&actor->listener, event);
    link_end_callback(actor->link, was_busy);
    link_run_deferred(actor->link);
}

void group_close(struct actor *actor)
{
    struct actor_link *link = actor->link;
    step_engine(actor, &(struct input){.type = INPUT_STOP, .now_ns = clock_boottime_ns()});
    if (link_is_open(link)) {
        leave_channels(actor);
    }
    link_remove_group(link, &actor->handle);
    free_memory(actor);
    free(actor);
}
