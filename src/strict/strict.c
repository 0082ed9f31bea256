// SPDX-License-Identifier: MIT
// Opens and closes a member of a strict group, and connects its replica to the other modules.
#include "strict_internal.h"

#include "strict/cluster/bootstrap_driver.h"
#include "strict/cluster/missing.h"
#include "strict/replica/raft_codec.h"

#include <stdlib.h>

// --- Callbacks of the replica --------------------------------------------------------------------

static void on_poll(void *context, int64_t now_ns)
{
    struct actor_strict *s = context;
    s->is_in_callback = true;
    locks_poll(&s->locks, now_ns);
    leader_rpc_poll(&s->rpc);
    member_address_poll(s);
    bootstrap_driver_poll(&s->membership, now_ns);
    membership_poll(&s->membership, now_ns);
    missing_poll(&s->membership, now_ns);
    reads_poll(&s->reads, now_ns);
    calls_poll(&s->calls, now_ns);
    strict_poll_leader(s, now_ns);
    strict_step_role(s, (struct leadership_input){.type = LEADERSHIP_POLL}, "handover");
    admin_poll(s, now_ns);
    strict_poll_create(s, now_ns);
    s->is_in_callback = false;
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    struct actor_strict *s = context;
    switch (type) {
    case FRAME_CALLS:
        return calls_serve(s->replica, from, body, len);
    case FRAME_CALLS_REJECTED:
        return calls_receive_rejection(&s->calls, body, len);
    case FRAME_RPC_REQUEST:
        return leader_rpc_receive_request(&s->rpc, from, body, len);
    case FRAME_RPC_RESPONSE:
        return leader_rpc_receive_response(&s->rpc, body, len);
    case FRAME_BOOTSTRAP_REPORT:
        return bootstrap_driver_receive_report(&s->membership, from, body, len);
    case FRAME_HELLOS:
        return membership_receive_hellos(&s->membership, from, body, len);
    case FRAME_DISMISSAL:
        return membership_receive_dismissal(&s->membership, len);
    default:
        return false;
    }
}

// Handles a connection that has opened or closed. A closed connection is reported to Raft as a sign
// that the peer is down, because the connections of a killed process close at once.
static void on_connected(void *context, uint64_t id, uint64_t cluster, bool is_up)
{
    struct actor_strict *s = context;
    membership_on_connection(&s->membership, id, cluster, is_up);
    if (!is_up) {
        replica_input(s->replica, (struct raft_input){.type = RAFT_IN_PEER_DOWN, .id = id});
        admin_on_disconnect(s, id);
    } else if (id == raft_leader(replica_raft(s->replica))) {
        calls_resend_all(&s->calls);
    }
}

static void on_response(void *context, const struct objects_response *response)
{
    struct actor_strict *s = context;
    calls_on_response(&s->calls, response);
}

static const struct replica_callbacks callbacks = {
    .response = on_response,
    .change = strict_on_change,
    .effect = strict_on_effect,
    .poll = on_poll,
    .frame = on_frame,
    .connected = on_connected,
    .foreign = strict_on_foreign,
    .failed = strict_on_failed,
    .log = strict_log,
};

static bool broadcast(void *context, const char *text, size_t len)
{
    const struct actor_strict *s = context;
    return actor_tell(s->actor, text, len) == ACTOR_OK;
}

static bool admit(void *context, uint64_t id)
{
    struct actor_strict *s = context;
    return membership_admit(&s->membership, id);
}

static void on_rpc_response(void *context, const struct rpc_response *response)
{
    struct actor_strict *s = context;
    if (response->type == RPC_READ_INDEX || response->type == RPC_LEASE_READ) {
        reads_on_response(&s->reads, response);
    } else if (response->type == RPC_KEEPALIVE) {
        locks_on_response(&s->locks, response);
    } else if (response->type >= RPC_RECONFIGURE) {
        admin_on_response(s, response);
    }
}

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

// Returns the highest `version` that any of the application-defined objects declares.
static uint32_t custom_version(const struct actor_strict_config *config)
{
    int version = 0;
    for (int i = 0; i < config->custom_count; i++) {
        version =
            config->custom[i].ops->version > version ? config->custom[i].ops->version : version;
    }
    return (uint32_t)version;
}

static int open_replica(struct actor_strict *s, char *errmsg, size_t errmsg_size)
{
    struct replica_config to = {.loop = &s->actor->link->loop,
                                .file = s->config.store[0] != '\0' ? s->config.store : NULL,
                                .backup = s->config.backup[0] != '\0' ? s->config.backup : NULL,
                                .node = actor_link_name(s->actor->link),
                                .former_node = s->config.former_name,
                                .listen = member_address_listen(&s->config),
                                .key = s->config.has_key ? s->config.key : NULL,
                                .election_ns = s->config.election_ns,
                                .memory = s->config.memory,
                                .make_objects = make_objects,
                                .callbacks = &callbacks,
                                .context = s};
    return replica_open(&s->replica, &to, errmsg, errmsg_size);
}

static void init_membership(struct actor_strict *s)
{
    struct membership_config config = {.replica = s->replica,
                                       .name = actor_link_name(s->actor->link),
                                       .election_ns = s->config.election_ns,
                                       .replace_ns = s->config.replace_ns,
                                       .voters = (uint32_t)s->config.voters,
                                       .expect = (uint32_t)s->config.expect,
                                       .votes = s->config.votes,
                                       .version = custom_version(&s->config),
                                       .broadcast = broadcast,
                                       .log = strict_log,
                                       .context = s};
    membership_init(&s->membership, &config);
    bootstrap_driver_init(&s->membership);
}

// Initializes the modules that use the replica, which must already be open.
static void init_modules(struct actor_strict *s)
{
    int64_t response_timeout_ns = 2 * s->config.election_ns;
    s->role.election_ns = s->config.election_ns;
    init_membership(s);
    calls_init(&s->calls, s->replica, actor_link_name(s->actor->link), response_timeout_ns);
    leader_rpc_init(&s->rpc, s->replica, response_timeout_ns, on_rpc_response, admit, s);
    reads_init(&s->reads, s->replica, &s->rpc, response_timeout_ns);
    locks_init(&s->locks, s->replica, &s->rpc, &s->calls);
    locks_set_observer(&s->locks, strict_on_lock, s);
}

int actor_strict_new(struct actor_strict **result, struct actor *actor,
                     struct actor_strict_config *config)
{
    LINK_LOCK_SCOPE(actor->link);
    if (actor->station != NULL) {
        snprintf(config->errmsg, sizeof config->errmsg,
                 "a station cannot be in a strict group, because it knows no members");
        return ACTOR_EUNSUPPORTED;
    }
    // Voters without a file forget acknowledged calls, which must not happen by an oversight.
    if (config->votes && !config->is_store_chosen) {
        snprintf(config->errmsg, sizeof config->errmsg,
                 "a member that may vote must choose its store, so that acknowledged calls outlast "
                 "a restart: call actor_strict_config_set_store() with a file, or with NULL to "
                 "keep them only in memory (in C++, store() or store_in_memory())");
        return ACTOR_EINVAL;
    }

    struct actor_strict *s = calloc(1, sizeof *s);
    bool is_taken = actor->election_ops != NULL || actor->shards != NULL || actor->voting != NULL;
    if (s == NULL || is_taken) {
        free(s);
        return is_taken ? ACTOR_ESTATE : ACTOR_ENOMEM;
    }
    s->actor = actor;
    s->config = *config;
    config->is_reset = false;
    config->backup[0] = '\0';
    if (!strict_prepare_store(&s->config, config->errmsg, sizeof config->errmsg) ||
        open_replica(s, config->errmsg, sizeof config->errmsg) != 0) {
        free(s);
        return ACTOR_EIO;
    }
    init_modules(s);
    // Turn off the library's default leader election for this node, and route the leadership API to
    // Raft, which elects the leader from now on.
    actor_disable(actor);
    actor->election_ops = &strict_election_ops;
    actor->election_context = s;
    *result = s;
    return ACTOR_OK;
}

static void on_closed(void *context)
{
    struct actor_strict last = *(struct actor_strict *)context;
    free(last.announced);
    free(context);
    last.closing_on->closing_members--;
    if (last.on_closed != NULL) {
        last.on_closed(last.closed_context);
    }
}

void actor_strict_on_closed(struct actor_strict *s, void (*on_closed_fn)(void *context),
                            void *context)
{
    STRICT_LOCK_SCOPE(s);
    s->on_closed = on_closed_fn;
    s->closed_context = context;
}

void actor_strict_keep_leadership(struct actor_strict *s, bool keep)
{
    if (s != NULL) {
        STRICT_LOCK_SCOPE(s);
        s->role.is_kept = keep;
    }
}

static void abort_requests(struct actor_strict *s)
{
    actor_answer_fn *on_created = s->on_created;
    s->on_created = NULL;
    calls_abort_all(&s->calls);
    admin_abort_all(s);
    if (on_created != NULL) {
        on_created(s->created_context, ACTOR_UNKNOWN, NULL, 0, 0);
    }
}

// Shuts the member down: aborts pending requests, ends its leadership and frees the modules. Locks
// that this node holds are not released but left to expire after their TTL, because the work that
// they protect may continue briefly.
static void leave(struct actor_strict *s)
{
    bool holds_locks = locks_stop(&s->locks);
    abort_requests(s);
    locks_free(&s->locks);
    if (!holds_locks) {
        calls_end_session(&s->calls);
    }
    strict_end_role(s, "stop"); // end this member's leadership before a successor can lead
    replica_leave(s->replica);
    reads_free(&s->reads);
    calls_close(&s->calls);
    membership_free(&s->membership);
}

void actor_strict_free(struct actor_strict *s)
{
    if (s == NULL) {
        return;
    }
    STRICT_LOCK_SCOPE(s);
    leave(s);
    s->actor->election_ops = NULL;
    s->closing_on = s->actor->link;
    s->closing_on->closing_members++;
    replica_close(s->replica, on_closed, s);
}
