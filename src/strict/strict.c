// SPDX-License-Identifier: MIT
// The public API of strict groups, and the translation of Raft state into events.
#include "strict_internal.h"

#include "admin.h"
#include "strict/replica/raft_codec.h"
#include "util/time_units.h"

#include <arpa/inet.h>
#include <cbor.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

static struct raft_members members_of(const struct actor_strict *s)
{
    bool is_committed;
    return *raft_members(replica_raft(s->member), &is_committed);
}

static void log_line(void *context, int level, const char *text)
{
    const struct actor_strict *s = context;
    link_log(s->actor->link, (enum actor_log_level)level, "%s: %s", s->actor->group, text);
}

// --- Events --------------------------------------------------------------------------------------

static void tell(struct actor_strict *s, struct actor_event event)
{
    event.term = raft_term(replica_raft(s->member));
    event.slot = event.term;
    group_emit(s->actor, &event);
}

// The Raft leader holds both the turn and the steady role.
static void tell_tag(struct actor_strict *s, bool is_new, int64_t until_ns)
{
    tell(s, (struct actor_event){.type = is_new ? ACTOR_EVENT_TAG : ACTOR_EVENT_RENEW,
                                 .value = "null",
                                 .until_ns = until_ns});
    tell(s, (struct actor_event){.type = ACTOR_EVENT_STEADY, .until_ns = until_ns});
}

static const char *reason_of(enum raft_lease_end why)
{
    switch (why) {
    case RAFT_END_TRANSFER:
    case RAFT_END_TERM:
        return "handover";
    case RAFT_END_REMOVED:
        return "disabled";
    case RAFT_END_NONE:
    case RAFT_END_LEASE:
        break;
    }
    return "lease";
}

static void tell_untag(struct actor_strict *s, const char *reason)
{
    if (s->is_tagged) {
        s->is_tagged = false;
        tell(s, (struct actor_event){.type = ACTOR_EVENT_UNSTEADY, .reason = reason});
        tell(s, (struct actor_event){.type = ACTOR_EVENT_UNTAG, .reason = reason});
    }
}

static void tell_stopping(struct actor_strict *s, int64_t until_ns)
{
    s->is_stopping = until_ns != 0;
    s->is_released &= s->is_stopping;
    tell(s, (struct actor_event){.type = ACTOR_EVENT_STOPPING, .until_ns = until_ns});
}

// Raft may elect a member whose actor is disabled. The application gets no events for that term.
static void extend_role(struct actor_strict *s, int64_t until_ns)
{
    bool is_new = !s->is_tagged;
    if (s->is_stopping) {
        tell_stopping(s, until_ns);
    } else if (!s->is_disabled && raft_lease_until_ns(replica_raft(s->member)) != 0) {
        s->is_tagged = true;
        tell_tag(s, is_new, until_ns);
    }
}

static void end_role(struct actor_strict *s, const char *reason)
{
    s->is_handing_over = false;
    tell_untag(s, reason);
    if (s->is_stopping) {
        tell_stopping(s, 0);
    }
}

// A member's name, or its id if it has not announced a name yet.
struct name_text {
    char text[NODE_NAME_MAX];
};

static struct name_text name_of_member(const struct actor_strict *s, uint64_t id)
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

static void tell_leader(struct actor_strict *s, int64_t now_ns)
{
    struct name_text name = name_of_member(s, s->leader);
    s->ping_ns = now_ns + engine_params(s->actor->engine)->cycle_ns / 2;
    tell(s, (struct actor_event){.type = ACTOR_EVENT_PING, .leader = name.text, .value = "null"});
    tell(s, (struct actor_event){.type = ACTOR_EVENT_STEADY_PING, .leader = name.text});
}

static void tell_members(struct actor_strict *s)
{
    struct raft_members members = members_of(s);
    struct name_text names[RAFT_MEMBERS_MAX];
    const char *voters[RAFT_MEMBERS_MAX], *observers[RAFT_MEMBERS_MAX];
    struct actor_event event = {.type = ACTOR_EVENT_STRICT_MEMBERS};
    membership_on_configuration(&s->membership, &members);
    for (uint32_t i = 0; i < members.count; i++) {
        names[i] = name_of_member(s, members.list[i].id);
        if (members.list[i].votes) {
            voters[event.voters.count++] = names[i].text;
        } else {
            observers[event.roster.count++] = names[i].text;
        }
    }
    event.voters.names = voters;
    event.roster.names = observers;
    tell(s, event);
}

static void follow_leader(struct actor_strict *s, uint64_t id)
{
    s->leader = id == replica_id(s->member) ? 0 : id;
    calls_resend_all(&s->calls);
    if (s->leader != 0) {
        s->heard_ns = replica_now_ns();
        tell_leader(s, s->heard_ns);
    }
}

static void on_told(void *context, const struct raft_effect *effect)
{
    struct actor_strict *s = context;
    switch (effect->type) {
    case RAFT_LEASE_ACQUIRED:
    case RAFT_LEASE_RENEWED:
        extend_role(s, effect->until_ns);
        return;
    case RAFT_LEASE_ENDED:
        end_role(s, reason_of(effect->why));
        return;
    case RAFT_LEADER:
        follow_leader(s, effect->id);
        return;
    case RAFT_READS_READY:
    case RAFT_READS_FAILED:
        leader_rpc_on_effect(&s->rpc, effect);
        return;
    case RAFT_MEMBERS_CHANGED:
        tell_members(s);
        return;
    case RAFT_REMOVED:
        s->membership.is_removed = true;
        membership_schedule_hello(&s->membership);
        return;
    case RAFT_INSTALL_SNAPSHOT:
        calls_resend_all(&s->calls); // the snapshot may have skipped responses
        return;
    case RAFT_SEND:
    case RAFT_SEND_SNAPSHOT:
    case RAFT_SAFETY_VIOLATION:
        return;
    }
}

static void on_failed(void *context, const char *why)
{
    struct actor_strict *s = context;
    s->has_failed = true;
    log_line(s, ACTOR_LOG_ERROR, why);
    end_role(s, "stop");
    tell(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_FAILED, .reason = why});
}

static void on_lock_news(void *context, const char *lock, int64_t until_ns, uint64_t token,
                         const char *reason)
{
    tell(context,
         (struct actor_event){.type = until_ns != 0 ? ACTOR_EVENT_LOCK : ACTOR_EVENT_UNLOCK,
                              .object = lock,
                              .entry = token,
                              .until_ns = until_ns,
                              .reason = reason});
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    struct actor_strict *s = context;
    if (s->config.changes) {
        tell(s, (struct actor_event){
                    .type = ACTOR_EVENT_CHANGE, .object = object, .key = key, .entry = index});
    }
    if (s->on_change != NULL) {
        s->on_change(s->change_context, object, key, index);
    }
}

// --- Loop iterations -----------------------------------------------------------------------------

// Emits `strict-ready`, `strict-lost` and the periodic `ping`.
static void look_at_leader(struct actor_strict *s, int64_t now_ns)
{
    const struct raft *raft = replica_raft(s->member);
    bool has_leader = raft_leader(raft) != 0;
    if (has_leader) {
        s->heard_ns = now_ns;
        s->is_lost = false;
        if (!s->is_ready && raft_committed(raft) > 0) {
            s->is_ready = true;
            tell(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_READY});
        }
    } else if (!s->is_lost && s->is_ready && now_ns - s->heard_ns >= 4 * s->config.election_ns) {
        s->is_lost = true;
        tell(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_LOST});
    }
    if (s->leader != 0 && has_leader && now_ns >= s->ping_ns) {
        tell_leader(s, now_ns);
    }
    if (s->leader != 0 || !has_leader) {
        replica_schedule_poll(s->member, has_leader ? s->ping_ns : now_ns + s->config.election_ns);
    }
}

// Ends the role gracefully. While the lease is retained (L7), this member remains the Raft leader.
static void step_down(struct actor_strict *s)
{
    int64_t end_ns = raft_lease_until_ns(replica_raft(s->member));
    if ((!s->is_disabled && !s->is_handing_over && !s->is_stopping) || end_ns == 0) {
        return;
    }
    if (s->is_tagged) {
        s->is_stopping = s->actor->retains_lease;
        tell_untag(s, "handover");
        if (s->is_stopping) {
            tell_stopping(s, end_ns);
        }
    }
    if (s->is_stopping && !s->is_released) {
        return;
    }
    uint64_t successor = s->is_handing_over ? s->successor : 0;
    s->is_handing_over = false;
    replica_input(s->member, (struct raft_input){.type = RAFT_IN_TRANSFER, .id = successor});
    if (s->is_stopping) {
        tell_stopping(s, 0);
    }
}

static void answer_admin(struct admin_request *admin, int result)
{
    struct admin_request last = *admin;
    admin->ticket = 0;
    if (last.on_answer != NULL) {
        last.on_answer(last.context, result, NULL, 0, 0);
    }
}

static void look_at_admin(struct actor_strict *s, int64_t now_ns)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket != 0 && now_ns >= s->admin[i].until_ns) {
            answer_admin(&s->admin[i], ACTOR_UNKNOWN);
        } else if (s->admin[i].ticket != 0) {
            replica_schedule_poll(s->member, s->admin[i].until_ns);
        }
    }
}

static void look_at_creation(struct actor_strict *s, int64_t now_ns)
{
    actor_answer_fn *on_created = s->on_created;
    if (on_created != NULL && !membership_bootstrap_alone(&s->membership, now_ns)) {
        s->on_created = NULL;
        on_created(s->created_context, s->has_created ? ACTOR_DONE : ACTOR_EXISTS, NULL, 0, 0);
    }
    s->has_created |= s->on_created != NULL && replica_cluster(s->member) != 0;
}

static void on_round(void *context, int64_t now_ns)
{
    struct actor_strict *s = context;
    s->is_in_callback = true;
    locks_poll(&s->locks, now_ns);
    leader_rpc_poll(&s->rpc);
    membership_poll(&s->membership, now_ns);
    reads_poll(&s->reads, now_ns);
    calls_poll(&s->calls, now_ns);
    look_at_leader(s, now_ns);
    step_down(s);
    look_at_admin(s, now_ns);
    look_at_creation(s, now_ns);
    s->is_in_callback = false;
}

// --- Callbacks of the member ---------------------------------------------------------------------

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct actor_strict *s = context;
    switch (type) {
    case FRAME_CALLS:
        return calls_serve(s->member, from, body, len);
    case FRAME_CALLS_REJECTED:
        return calls_receive_rejection(&s->calls, body, len);
    case FRAME_RPC_REQUEST:
        return leader_rpc_receive_request(&s->rpc, from, body, len);
    case FRAME_RPC_RESPONSE:
        return leader_rpc_receive_response(&s->rpc, body, len);
    case FRAME_BOOTSTRAP_VOTE:
        return membership_receive_bootstrap_vote(&s->membership, from, body, len);
    default:
        return false;
    }
}

// A killed process closes its connections, so Raft takes a disconnect as a sign that the peer is
// gone.
static void on_connected(void *context, uint64_t id, uint64_t cluster, bool is_up)
{
    struct actor_strict *s = context;
    membership_on_connection(&s->membership, id, cluster, is_up);
    if (!is_up) {
        replica_input(s->member, (struct raft_input){.type = RAFT_IN_PEER_DOWN, .id = id});
    } else if (id == raft_leader(replica_raft(s->member))) {
        calls_resend_all(&s->calls);
    }
}

static void on_foreign(void *context, uint64_t id, uint64_t cluster)
{
    struct actor_strict *s = context;
    struct name_text name = name_of_member(s, id);
    char text[160];
    snprintf(text, sizeof text, "%s is of another cluster, %016" PRIx64, name.text, cluster);
    log_line(s, ACTOR_LOG_WARNING, text);
    tell(s, (struct actor_event){.type = ACTOR_EVENT_STRICT_FOREIGN, .member = name.text});
}

static void on_answer(void *context, const struct objects_response *answer)
{
    struct actor_strict *s = context;
    calls_on_response(&s->calls, answer);
}

static const struct replica_callbacks callbacks = {
    .answer = on_answer,
    .change = on_change,
    .told = on_told,
    .round = on_round,
    .frame = on_frame,
    .connected = on_connected,
    .foreign = on_foreign,
    .failed = on_failed,
    .log = log_line,
};

static bool tell_group(void *context, const char *text, size_t len)
{
    const struct actor_strict *s = context;
    return actor_tell(s->actor, text, len) == ACTOR_OK;
}

static void on_reply(void *context, const struct rpc_response *reply)
{
    struct actor_strict *s = context;
    if (reply->rpc_type == RPC_READ_INDEX || reply->rpc_type == RPC_LEASE_READ) {
        reads_on_response(&s->reads, reply);
    } else if (reply->rpc_type == RPC_KEEPALIVE) {
        locks_on_response(&s->locks, reply);
    }
    for (int i = 0; i < ADMIN_MAX; i++) {
        bool is_it = reply->rpc_type >= RPC_RECONFIGURE && s->admin[i].ticket == reply->ticket;
        if (is_it && reply->ticket != 0) {
            answer_admin(&s->admin[i], reply->result == RAFT_ACCEPTED     ? ACTOR_DONE
                                       : reply->result == RAFT_NO_CHANGE  ? ACTOR_EXISTS
                                       : reply->result == RAFT_NOT_LEADER ? ACTOR_NO_LEADER
                                       : reply->result == RAFT_CHANGING   ? ACTOR_BUSY
                                       : reply->result == RAFT_BUSY       ? ACTOR_BUSY
                                       : reply->result == RAFT_LAST_VOTER ? ACTOR_BAD
                                                                          : ACTOR_FULL);
        }
    }
}

// --- Callbacks of the actor ----------------------------------------------------------------------

static bool hear_told(void *context, const char *who, const void *bytes, size_t len)
{
    struct actor_strict *s = context;
    return membership_receive_hello(&s->membership, who, bytes, len);
}

static void hear_link(void *context, bool up)
{
    struct actor_strict *s = context;
    if (up) {
        membership_on_link_up(&s->membership);
    }
}

static int64_t until_ns(const void *context)
{
    const struct actor_strict *s = context;
    return !s->is_tagged || s->is_disabled ? 0 : raft_lease_until_ns(replica_raft(s->member));
}

static bool rpc_type(struct actor_strict *s, struct rpc_request request, int64_t timeout_ns,
                     actor_answer_fn *on_done, void *context)
{
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket == 0) {
            request.ticket = ++s->ticket;
            s->admin[i] = (struct admin_request){request.ticket, replica_now_ns() + timeout_ns,
                                                 on_done, context};
            if (!leader_rpc_send(&s->rpc, &request)) {
                answer_admin(&s->admin[i], ACTOR_NO_LEADER);
            }
            replica_schedule_poll(s->member, replica_now_ns());
            return true;
        }
    }
    return false;
}

// An `id` of 0 matches any other voter.
static bool is_other_voter(const struct actor_strict *s, uint64_t id)
{
    struct raft_members members = members_of(s);
    bool is_found = false;
    for (uint32_t i = 0; i < members.count; i++) {
        is_found |= members.list[i].votes && members.list[i].id != replica_id(s->member) &&
                    (id == 0 || members.list[i].id == id);
    }
    return is_found;
}

static int hand_over(void *context, const char *node)
{
    struct actor_strict *s = context;
    uint64_t id = node[0] != '\0' ? membership_id(&s->membership, node) : 0;
    if (until_ns(s) == 0) {
        return ACTOR_ESTATE;
    }
    if (id == 0 && node[0] != '\0') {
        return ACTOR_EINVAL;
    }
    if (s->actor->retains_lease && is_other_voter(s, id)) {
        s->is_handing_over = true;
        s->successor = id;
        replica_schedule_poll(s->member, replica_now_ns());
        return ACTOR_OK;
    }
    struct raft_input input = {.type = RAFT_IN_TRANSFER, .id = id};
    return replica_input(s->member, input) == RAFT_ACCEPTED ? ACTOR_OK : ACTOR_EINVAL;
}

static void enable(void *context, bool enabled)
{
    struct actor_strict *s = context;
    s->is_disabled = !enabled;
    replica_schedule_poll(s->member, replica_now_ns());
}

static void release(void *context)
{
    struct actor_strict *s = context;
    s->is_released = s->is_stopping;
    replica_schedule_poll(s->member, replica_now_ns());
}

static const struct election_ops election_ops = {.told = hear_told,
                                                 .link_changed = hear_link,
                                                 .until_ns = until_ns,
                                                 .hand_over = hand_over,
                                                 .enable = enable,
                                                 .release = release};

// --- Joining and leaving -------------------------------------------------------------------------

static struct objects *make_objects(void *context, const struct objects_config *config)
{
    struct actor_strict *s = context;
    struct objects *objects = objects_new(config);
    for (int i = 0; i < s->config.custom_count; i++) {
        const struct custom_object *custom = &s->config.custom[i];
        s->custom_ops[i] = (struct objects_custom_ops){.version = custom->ops->version,
                                                       .apply = custom->ops->apply,
                                                       .bytes = custom->ops->bytes,
                                                       .save = custom->ops->save,
                                                       .load = custom->ops->load,
                                                       .peek = custom->ops->peek};
        objects_add_custom(objects, custom->name, &s->custom_ops[i], custom->object);
    }
    return objects;
}

// Returns the highest command version among the custom objects.
static uint32_t own_version(const struct actor_strict_config *config)
{
    int version = 0;
    for (int i = 0; i < config->custom_count; i++) {
        version =
            config->custom[i].ops->version > version ? config->custom[i].ops->version : version;
    }
    return (uint32_t)version;
}

// Chooses the endpoints to advertise: the configured endpoint, or for a wildcard listener the
// host's IPv4 addresses with the bound port.
static void choose_places(struct actor_strict *s, struct membership_config *to)
{
    const char *place = mesh_endpoint(replica_mesh(s->member)), *port = strrchr(place, ':');
    uv_interface_address_t *list;
    int count, used = 0;
    if (s->config.address[0] != '\0' || strncmp(place, "unix:", 5) == 0 ||
        (strncmp(place, "0.0.0.0:", 8) != 0 && strncmp(place, "[::]:", 5) != 0)) {
        snprintf(to->endpoints[0], HELLO_ENDPOINT_TEXT_MAX, "%s",
                 s->config.address[0] != '\0' ? s->config.address : place);
        return;
    }
    if (uv_interface_addresses(&list, &count) != 0) {
        return;
    }
    for (int i = 0; i < count && used < HELLO_ENDPOINTS_MAX; i++) {
        if (!list[i].is_internal && list[i].address.address4.sin_family == AF_INET) {
            char address[INET6_ADDRSTRLEN];
            uv_ip4_name(&list[i].address.address4, address, sizeof address);
            snprintf(to->endpoints[used++], HELLO_ENDPOINT_TEXT_MAX, "%s%s", address, port);
        }
    }
    // Loopback serves peers on this host. On other hosts the dial fails or finds the wrong member.
    if (used < HELLO_ENDPOINTS_MAX) {
        snprintf(to->endpoints[used], HELLO_ENDPOINT_TEXT_MAX, "127.0.0.1%s", port);
    }
    uv_free_interface_addresses(list, count);
}

static int open_member(struct actor_strict *s, char *why, size_t why_size)
{
    const char *listen = s->config.listen[0] != '\0' ? s->config.listen
                         : s->config.has_key         ? "0.0.0.0:0"
                                                     : "127.0.0.1:0";
    struct replica_config to = {.loop = &s->actor->link->loop,
                                .file = s->config.store[0] != '\0' ? s->config.store : NULL,
                                .is_backup = s->config.backup[0] != '\0',
                                .listen = listen,
                                .key = s->config.has_key ? s->config.key : NULL,
                                .election_ns = s->config.election_ns,
                                .memory = s->config.memory,
                                .make_objects = make_objects,
                                .callbacks = &callbacks,
                                .context = s};
    return replica_open(&s->member, &to, why, why_size);
}

static void open_company(struct actor_strict *s)
{
    struct membership_config config = {.member = s->member,
                                       .name = actor_link_name(s->actor->link),
                                       .election_ns = s->config.election_ns,
                                       .replace_ns = s->config.replace_ns,
                                       .voters = (uint32_t)s->config.voters,
                                       .expect = (uint32_t)s->config.expect,
                                       .votes = s->config.votes,
                                       .version = own_version(&s->config),
                                       .tell = tell_group,
                                       .log = log_line,
                                       .context = s};
    choose_places(s, &config);
    membership_init(&s->membership, &config);
}

// Takes the link's lock, because any thread may call after actor_link_start(), and wakes the loop
// so that it sees the changes.
#define STRICT_HELD(s)                 \
    LINK_LOCK_SCOPE((s)->actor->link); \
    link_wake(held)

// Initializes the modules that depend on the member.
static void stand_on_member(struct actor_strict *s)
{
    int64_t response_timeout_ns = 2 * s->config.election_ns;
    open_company(s);
    calls_init(&s->calls, s->member, actor_link_name(s->actor->link), response_timeout_ns);
    leader_rpc_init(&s->rpc, s->member, on_reply, s);
    reads_init(&s->reads, s->member, &s->rpc, response_timeout_ns);
    locks_init(&s->locks, s->member, &s->rpc, &s->calls);
    locks_set_observer(&s->locks, on_lock_news, s);
}

int actor_strict_new(struct actor_strict **result, struct actor *actor,
                     struct actor_strict_config *config)
{
    LINK_LOCK_SCOPE(actor->link);
    struct actor_strict *s = calloc(1, sizeof *s);
    if (s == NULL || actor->election_ops != NULL) {
        free(s);
        return actor->election_ops != NULL ? ACTOR_ESTATE : ACTOR_ENOMEM;
    }
    s->actor = actor;
    s->config = *config;
    config->is_reset = false;
    config->backup[0] = '\0';
    if (!admin_prepare_store(&s->config, config->why, sizeof config->why) ||
        open_member(s, config->why, sizeof config->why) != 0) {
        free(s);
        return ACTOR_EIO;
    }
    stand_on_member(s);
    if (s->config.backup[0] != '\0') {
        replica_force_new_cluster(s->member);
    }
    actor_disable(actor); // the beacon engine only listens from now on
    actor->election_ops = &election_ops;
    actor->election_context = s;
    *result = s;
    return ACTOR_OK;
}

static void on_closed(void *context)
{
    struct actor_strict last = *(struct actor_strict *)context;
    free(context);
    last.closing_on->closing_members--;
    if (last.on_closed != NULL) {
        last.on_closed(last.closed_context);
    }
}

void actor_strict_on_closed(struct actor_strict *s, void (*on_closed_fn)(void *context),
                            void *context)
{
    STRICT_HELD(s);
    s->on_closed = on_closed_fn;
    s->closed_context = context;
}

static void answer_all(struct actor_strict *s)
{
    actor_answer_fn *on_created = s->on_created;
    s->on_created = NULL;
    calls_abort_all(&s->calls);
    for (int i = 0; i < ADMIN_MAX; i++) {
        if (s->admin[i].ticket != 0) {
            answer_admin(&s->admin[i], ACTOR_UNKNOWN);
        }
    }
    if (on_created != NULL) {
        on_created(s->created_context, ACTOR_UNKNOWN, NULL, 0, 0);
    }
}

// Completes all requests, ends the role and frees the modules that depend on the member. If locks
// are held, the session stays open and the locks expire with their TTL, because the work that they
// protect may continue briefly.
static void leave(struct actor_strict *s)
{
    answer_all(s);
    bool holds_locks = s->locks.count > 0;
    locks_free(&s->locks);
    if (!holds_locks) {
        calls_end_session(&s->calls);
    }
    end_role(s, "stop"); // before a successor can lead
    replica_leave(s->member);
    reads_free(&s->reads);
    calls_close(&s->calls);
    membership_free(&s->membership);
}

void actor_strict_free(struct actor_strict *s)
{
    if (s == NULL) {
        return;
    }
    STRICT_HELD(s);
    leave(s);
    s->actor->election_ops = NULL;
    s->closing_on = s->actor->link;
    s->closing_on->closing_members++;
    replica_close(s->member, on_closed, s);
}

// --- Calls ---------------------------------------------------------------------------------------

// The application's callback for a pending call.
struct answering {
    actor_answer_fn *on_answer;
    void *context;
};

static void pass_on(void *context, const struct calls_response *answer)
{
    struct answering last = *(struct answering *)context;
    free(context);
    last.on_answer(last.context, answer->result, answer->value, answer->len, answer->index);
}

static struct calls_request prepare(const char *object, const char *operation,
                                    const void *arguments, size_t len, int64_t timeout_ns,
                                    actor_answer_fn *on_done, void *context)
{
    struct answering *answering = malloc(sizeof *answering);
    if (answering != NULL) {
        *answering = (struct answering){on_done, context};
    }
    return (struct calls_request){.object = object,
                                  .operation = operation,
                                  .arguments = arguments,
                                  .len = arguments != NULL ? len : 0,
                                  .timeout_ns = timeout_ns,
                                  .on_answer = pass_on,
                                  .context = answering};
}

int actor_call(struct actor_strict *s, const char *object, const char *operation,
               const void *arguments, size_t len, int64_t timeout_ns, actor_answer_fn *on_done,
               void *context)
{
    STRICT_HELD(s);
    struct calls_request call =
        prepare(object, operation, arguments, len, timeout_ns, on_done, context);
    if (call.context == NULL) {
        return ACTOR_ENOMEM;
    }
    if (!calls_submit(&s->calls, &call)) {
        free(call.context);
        return ACTOR_EINVAL;
    }
    return ACTOR_OK;
}

static bool is_of(const void *answering, const void *context)
{
    return ((const struct answering *)answering)->context == context;
}

void actor_call_cancel(struct actor_strict *s, const void *context)
{
    STRICT_HELD(s);
    calls_expire_matching(&s->calls, pass_on, is_of, context);
}

int actor_read(struct actor_strict *s, enum actor_read level, const char *object,
               const char *operation, const void *arguments, size_t len, int64_t timeout_ns,
               actor_answer_fn *on_done, void *context)
{
    STRICT_HELD(s);
    struct calls_request call =
        prepare(object, operation, arguments, len, timeout_ns, on_done, context);
    if (call.context == NULL || !reads_submit(&s->reads, (enum read_consistency)level, &call)) {
        free(call.context);
        return ACTOR_ENOMEM;
    }
    return ACTOR_OK;
}

int64_t actor_strict_age(const struct actor_strict *s)
{
    STRICT_HELD(s);
    const struct raft *raft = replica_raft(s->member);
    return raft_is_leader(raft) ? 0 : s->heard_ns != 0 ? replica_now_ns() - s->heard_ns : -1;
}

struct waiting {
    int fd; // an eventfd that signals completion; -1: this thread runs the loop
    bool is_over;
    int result;
    uint8_t *to;
    size_t size, len;
    uint64_t index;
};

static void end_waiting(void *context, int result, const void *answer, size_t len, uint64_t index)
{
    struct waiting *waiting = context;
    waiting->is_over = true;
    waiting->result = result;
    waiting->index = index;
    if (len <= waiting->size && len > 0) {
        memcpy(waiting->to, answer, len);
        waiting->len = len;
    }
    if (waiting->fd >= 0) {
        eventfd_write(waiting->fd, 1);
    }
}

static void wait_for_answer(struct actor_link *link, const struct waiting *waiting)
{
    eventfd_t over;
    while (waiting->fd >= 0 && eventfd_read(waiting->fd, &over) != 0) {
    }
    while (waiting->fd < 0 && !waiting->is_over) {
        uv_run(&link->loop, UV_RUN_ONCE);
    }
}

static bool is_within_callback(const struct actor_strict *s)
{
    STRICT_HELD(s);
    return s->is_in_callback || held->busy || held->runs;
}

int actor_call_wait(struct actor_strict *s, const char *object, const char *operation,
                    const void *arguments, size_t len, int64_t timeout_ns, void *answer,
                    size_t *answer_len, uint64_t *index)
{
    struct actor_link *link = s->actor->link;
    struct waiting waiting = {.fd = -1,
                              .result = ACTOR_UNKNOWN,
                              .to = answer,
                              .size = answer_len != NULL ? *answer_len : 0};
    if (is_within_callback(s)) {
        return ACTOR_ESTATE;
    }
    if (link->has_thread && (waiting.fd = eventfd(0, EFD_CLOEXEC)) < 0) {
        return ACTOR_ENOMEM;
    }
    int error = actor_call(s, object, operation, arguments, len, timeout_ns, end_waiting, &waiting);
    if (error == ACTOR_OK) {
        wait_for_answer(link, &waiting);
    }
    if (waiting.fd >= 0) {
        close(waiting.fd);
    }
    if (answer_len != NULL) {
        *answer_len = waiting.len;
    }
    if (index != NULL) {
        *index = waiting.index;
    }
    return error == ACTOR_OK ? waiting.result : error;
}

const char *actor_result_name(int result)
{
    static const char *const above[] = {"done", "none", "exists", "full", "held", "bad"};
    static const char *const below[] = {"", "no-leader", "busy", "denied", "unknown"};
    if (result >= 0) {
        return result <= ACTOR_BAD ? above[result] : "bad";
    }
    return result >= ACTOR_UNKNOWN ? below[-result] : "unknown";
}

// --- Locks ---------------------------------------------------------------------------------------

int actor_lock(struct actor_strict *s, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context)
{
    STRICT_HELD(s);
    if (ttl_ns < NS_PER_S || ttl_ns > 3600 * NS_PER_S) {
        return ACTOR_EINVAL;
    }
    return locks_acquire(&s->locks, lock, ttl_ns, wait, on_lock, context) ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_unlock(struct actor_strict *s, const char *lock)
{
    STRICT_HELD(s);
    return locks_release(&s->locks, lock) ? ACTOR_OK : ACTOR_ESTATE;
}

int64_t actor_locked_until(const struct actor_strict *s, const char *lock)
{
    STRICT_HELD(s);
    return locks_until_ns(&s->locks, lock);
}

void actor_strict_watch(struct actor_strict *s, actor_change_fn *on_change_fn, void *context)
{
    STRICT_HELD(s);
    s->on_change = on_change_fn;
    s->change_context = context;
}

// --- Members -------------------------------------------------------------------------------------

int actor_strict_create(struct actor_strict *s, actor_answer_fn *on_done, void *context)
{
    STRICT_HELD(s);
    if (s->on_created != NULL) {
        return ACTOR_ESTATE;
    }
    s->on_created = on_done;
    s->created_context = context;
    s->has_created = false;
    replica_schedule_poll(s->member, replica_now_ns());
    return ACTOR_OK;
}

int actor_strict_change(struct actor_strict *s, const char *node, enum actor_role role,
                        int64_t timeout_ns, actor_answer_fn *on_done, void *context)
{
    STRICT_HELD(s);
    uint64_t id = membership_id(&s->membership, node);
    if (id == 0) {
        return ACTOR_EINVAL;
    }
    struct rpc_request request = {
        .rpc_type = RPC_RECONFIGURE, .id = id, .role = (enum raft_role)role};
    return rpc_type(s, request, timeout_ns, on_done, context) ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_strict_set_version(struct actor_strict *s, unsigned version, int64_t timeout_ns,
                             actor_answer_fn *on_done, void *context)
{
    STRICT_HELD(s);
    struct raft_members members = members_of(s);
    for (uint32_t i = 0; i < members.count; i++) {
        if (membership_version(&s->membership, members.list[i].id) < version) {
            return ACTOR_EINVAL;
        }
    }
    struct rpc_request request = {.rpc_type = RPC_VERSION, .id = version};
    return rpc_type(s, request, timeout_ns, on_done, context) ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_strict_solo(struct actor_strict *s)
{
    STRICT_HELD(s);
    if (!replica_force_new_cluster(s->member)) {
        return ACTOR_ESTATE;
    }
    end_role(s, "lease"); // the role belonged to the old cluster
    return ACTOR_OK;
}

void actor_strict_snapshot(struct actor_strict *s)
{
    STRICT_HELD(s);
    replica_compact(s->member);
}

static void on_copied(void *context, int error)
{
    struct actor_strict *s = context;
    actor_answer_fn *on_backup = s->on_backup;
    s->on_backup = NULL;
    if (error == 0) {
        on_backup(s->backup_context, ACTOR_DONE, NULL, 0, 0);
        return;
    }
    uint8_t text[STRICT_ERROR_MAX + 9];
    char why[STRICT_ERROR_MAX];
    snprintf(why, sizeof why, "cannot write the backup: %s", replica_backup_error(s->member));
    size_t len = strlen(why);
    size_t head = cbor_encode_string_start(len, text, sizeof text);
    memcpy(text + head, why, len + 1);
    on_backup(s->backup_context, ACTOR_BAD, text, head + len, 0);
}

int actor_strict_backup(struct actor_strict *s, const char *file, actor_answer_fn *on_over,
                        void *context)
{
    STRICT_HELD(s);
    if (s->on_backup != NULL || s->config.store[0] == '\0') {
        return ACTOR_ESTATE;
    }
    s->on_backup = on_over;
    s->backup_context = context;
    replica_backup(s->member, file, on_copied, s);
    return ACTOR_OK;
}
