// SPDX-License-Identifier: MIT
// Maintains one connection to each other member: accepts connections, connects with backoff, and
// closes duplicate connections.
#include "mesh.h"
#include "base/os/ratelimit.h"
#include "base/os/resolver.h"
#include "base/util/hash.h"
#include "conn.h"
#include "mesh_peers.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

enum {
    HANDSHAKES_MAX = 64, // the maximum number of unauthenticated incoming connections
    HANDSHAKE_MS = 5000,
    ACK_TIMEOUT_MS = 1000, // the default of ack_timeout_ms
    ACK_TIMEOUT_MIN_MS = 300,
    BACKOFF_MS = 50,      // the initial reconnect backoff
    ACCEPTS_MAX = 16,     // limits accepts per loop iteration, for fairness
    FULL_PAUSE_MS = 1000, // how long to stop accepting connections when file descriptors run out
    RESOLVED_MS = 3000,   // how long the result of a host name lookup stays valid
    HANDLES = 3,
};

struct mesh {
    struct conn_host host; // must be first: callbacks cast it to the mesh
    // A copy of the configuration; its `key` and `listen` pointers may dangle.
    struct mesh_config config;
    bool has_key;
    struct endpoint endpoint;
    char endpoint_text[ENDPOINT_TEXT_MAX];
    int fd; // the listening socket
    uv_poll_t listener;
    uint64_t listen_ms; // when to resume accepting connections; CONN_NEVER: not paused
    bool is_full; // a failure of accept() has been logged, and no connection was accepted since
    uv_timer_t timer;
    uv_idle_t sender;
    int open_handles;
    struct mesh_peers peers;
    uint64_t drop_counts[MESH_DROPS]; // rejected connections, by reason
    struct ratelimit drop_logs[MESH_DROPS];
    LIST_HEAD(conns, conn) conns;
    LIST_HEAD(unsent, conn) unsent;
    void (*on_freed)(void *context); // non-NULL once mesh_free() has been called
};

__attribute__((format(printf, 3, 4))) static void log_message(const struct mesh *m, int level,
                                                              const char *format, ...)
{
    char line[320];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    m->config.log(m->config.context, level, line);
}

// --- Rejected connections ------------------------------------------------------------------------

static const struct {
    const char *name, *text;
} reasons[MESH_DROPS] = {
    [MESH_DROP_KEY] = {"key", "authentication failed: wrong or missing key"},
    [MESH_DROP_FOREIGN] = {"foreign", "the peer belongs to another cluster"},
    [MESH_DROP_VERSION] = {"version", "the peer uses another protocol version"},
    [MESH_DROP_BROKEN] = {"broken", "invalid handshake or corrupted frame"},
    [MESH_DROP_SLOW] = {"slow", "the peer did not authenticate in time"},
    [MESH_DROP_MANY] = {"many", "too many unauthenticated connections"},
    [MESH_DROP_DUPLICATE] = {"duplicate",
                             "two processes use the same member id; a store was copied"},
};

const char *mesh_drop_name(enum mesh_drop drop)
{
    return reasons[drop].name;
}

// Counts a rejection, and logs each reason at most once a minute.
static void count_drop(struct mesh *m, enum mesh_drop reason, const char *endpoint)
{
    struct ratelimit *limit = &m->drop_logs[reason];
    char others[64] = "";
    m->drop_counts[reason]++;
    if (!ratelimit_allow(limit, (int64_t)conn_now_ms() * NS_PER_MS)) {
        return;
    }
    if (limit->count > 1) {
        snprintf(others, sizeof others, " (%" PRIu64 " similar messages suppressed)",
                 limit->count - 1);
    }
    limit->count = 0;
    log_message(m, LOG_WARNING, "closed the connection with %s: %s%s", endpoint,
                reasons[reason].text, others);
}

// --- Dialling ------------------------------------------------------------------------------------

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void on_timer(uv_timer_t *timer);

// Arms the single timer for the earliest deadline.
static void set_timer(struct mesh *m)
{
    uint64_t due_ms = m->listen_ms, now_ms = conn_now_ms();
    for (const struct conn *c = LIST_FIRST(&m->conns); c != NULL; c = LIST_NEXT(c, link)) {
        due_ms = earlier(due_ms, c->deadline_ms);
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        due_ms = earlier(due_ms, m->peers.list[i]->dial_ms);
    }
    if (due_ms == CONN_NEVER) {
        uv_timer_stop(&m->timer);
    } else {
        uv_timer_start(&m->timer, on_timer, due_ms > now_ms ? due_ms - now_ms : 0, 0);
    }
}

// Returns how long to wait before dialling a peer. The member with the lower id dials first. The
// other member dials later, in case a firewall allows only that direction.
static uint64_t dial_delay_ms(const struct mesh *m, const struct mesh_peer *peer)
{
    return m->host.local.id < peer->id ? peer->backoff.next_ms : 2 * m->host.ack_timeout_ms;
}

// Resets a peer's reconnect backoff and schedules the first connection attempt.
static void schedule_dial(const struct mesh *m, struct mesh_peer *peer)
{
    peer->next = peer->next_address = 0;
    peer->backoff = backoff_make(BACKOFF_MS, m->host.ack_timeout_ms / 2);
    peer->dial_ms = peer->count > 0 ? conn_now_ms() + dial_delay_ms(m, peer) : CONN_NEVER;
}

// Schedules the next connection attempt after a failure. The peer's next address is tried at once.
// When all addresses have failed, the list restarts after a backoff delay, measured from the start
// of the last attempt.
static void schedule_redial(const struct mesh *m, struct mesh_peer *peer)
{
    peer->dial_ms = conn_now_ms();
    if (peer->next < peer->count && ++peer->next_address < peer->targets[peer->next].count) {
        return;
    }
    peer->next_address = 0;
    if (++peer->next >= peer->count) {
        bool is_over = peer->count == 0 || peer->id == m->host.local.id;
        peer->next = 0;
        peer->dial_ms = is_over ? CONN_NEVER : peer->dialled_ms + dial_delay_ms(m, peer);
        backoff_take_ms(&peer->backoff);
    }
}

static void set_failure(struct mesh_peer *peer, const char *endpoint, const char *errmsg)
{
    snprintf(peer->failure, sizeof peer->failure, "%s", errmsg);
    snprintf(peer->failed_endpoint, sizeof peer->failed_endpoint, "%s", endpoint);
}

// Handles a failed connection attempt and schedules the next. Only a failure at the peer's first
// (preferred) endpoint is recorded and logged.
static void on_dial_failed(const struct mesh *m, struct mesh_peer *peer, const char *errmsg)
{
    if (peer->next == 0 && peer->count > 0 && peer->id != m->host.local.id) {
        set_failure(peer, peer->targets[0].text, errmsg);
        if (!peer->is_failure_logged) {
            log_message(m, LOG_INFO, "cannot connect to member %016" PRIx64 " at %s: %s; retrying",
                        peer->id, peer->failed_endpoint, errmsg);
        }
        peer->is_failure_logged = true;
    }
    schedule_redial(m, peer);
}

static void on_resolved(void *context, int error, struct addrinfo *found)
{
    struct mesh_peer *peer = context;
    peer->resolver = NULL;
    mesh_target_resolve(peer->resolving, error, found, peer->mesh->has_key);
    peer->resolving->expires_ms = conn_now_ms() + RESOLVED_MS;
    if (found != NULL) {
        freeaddrinfo(found);
    }
    if (peer->up == NULL && peer->dialling == NULL) {
        peer->dial_ms = conn_now_ms();
        set_timer(peer->mesh);
    }
}

static void resolve(struct mesh *m, struct mesh_peer *peer, struct mesh_target *target)
{
    peer->mesh = m;
    peer->resolving = target;
    peer->resolver = resolver_start(m->host.loop, target->host, target->port, on_resolved, peer);
    if (peer->resolver == NULL) {
        on_resolved(peer, EAI_MEMORY, NULL);
    }
}

static void cancel_lookup(struct mesh_peer *peer)
{
    resolver_cancel(peer->resolver);
    peer->resolver = NULL;
}

static void dial(struct mesh *m, struct mesh_peer *peer)
{
    peer->dial_ms = CONN_NEVER;
    if (peer->resolver != NULL || peer->dialling != NULL || peer->count == 0) {
        return;
    }
    struct mesh_target *target = &peer->targets[peer->next];
    peer->dialled_ms = conn_now_ms();
    if (target->host[0] != '\0' && peer->next_address == 0 &&
        target->expires_ms <= peer->dialled_ms) {
        resolve(m, peer, target);
        return;
    }
    if (target->count == 0) {
        on_dial_failed(m, peer, target->errmsg);
        return;
    }
    peer->dialling = conn_dial(&m->host, &target->addresses[peer->next_address], peer->id);
    if (peer->dialling == NULL) {
        on_dial_failed(m, peer, strerror(errno));
        return;
    }
    LIST_INSERT_HEAD(&m->conns, peer->dialling, link);
    m->open_handles++;
}

// --- Connection events ---------------------------------------------------------------------------

// Decides which of two connections to the same peer process to keep; returns true for the newer.
// Both ends reach the same decision. The newer normally wins, because a peer reconnects only after
// losing the older, as when its address changes. If both ends dialled at about the same time, the
// connection dialled by the lower member id wins.
static bool replaces(const struct mesh *m, const struct conn *newer, const struct conn *older)
{
    bool is_lower = m->host.local.id < newer->remote.id;
    bool is_later =
        newer->established_ms - older->established_ms > 2 * (uint64_t)m->host.ack_timeout_ms;
    return is_later || newer->is_initiator == is_lower || older->is_initiator != is_lower;
}

static void report_duplicate(const struct mesh *m, const struct conn *c)
{
    if (m->config.on_duplicate != NULL) {
        m->config.on_duplicate(m->config.context, c->endpoint);
    }
}

// Closes a connection to another process that has this member's own id, which means that one of the
// two runs on a copy of the store. If this process dialled, it reports that it is the copy: only a
// newly started process dials its own id (rule Q20).
static void refuse_twin(struct mesh *m, struct conn *c)
{
    conn_close(c, MESH_DROP_DUPLICATE, "");
    if (c->is_initiator) {
        report_duplicate(m, c);
    }
}

// Closes a new connection from a second process with the id of an already connected peer, and tests
// the old connection. There are two explanations (rule Q20):
//  - The peer's host has restarted. The test closes the old connection, so the next attempt works.
//  - The second process runs on a copy of the peer's store. This is assumed, and the process is
//    told so, if the old connection still delivers data `ack_timeout_ms` after the first attempt.
static void refuse_rival(struct mesh *m, struct mesh_peer *peer, struct conn *rival)
{
    if (peer->rival_ms == 0 || peer->rival_incarnation != rival->remote.incarnation) {
        peer->rival_ms = conn_now_ms();
        peer->rival_incarnation = rival->remote.incarnation;
    }
    struct conn *first = peer->up;
    bool is_copy = first->received_ms > peer->rival_ms + m->host.ack_timeout_ms;
    if (is_copy && conn_send(rival, MESH_FRAME_DUPLICATE, NULL, 0)) {
        conn_flush(rival);
    }
    conn_close(rival, is_copy ? MESH_DROP_DUPLICATE : MESH_DROPS,
               "another process uses the same member id");
    conn_probe(first);
    if (m->on_freed == NULL) {
        set_timer(m);
    }
}

static bool is_foreign(const struct mesh *m, const struct conn *c)
{
    uint64_t local = m->host.local.cluster;
    return local != 0 && c->remote.cluster != 0 && local != c->remote.cluster;
}

static void refuse_foreign(struct mesh *m, struct conn *c)
{
    const struct identity remote = c->remote;
    conn_close(c, MESH_DROP_FOREIGN, "");
    m->config.on_foreign(m->config.context, remote.id, remote.cluster);
}

static void on_authenticated(struct conn *c)
{
    struct mesh *m = (struct mesh *)c->host;
    if (is_foreign(m, c)) {
        refuse_foreign(m, c);
        return;
    }
    if (c->remote.id == m->host.local.id) {
        refuse_twin(m, c);
        return;
    }
    struct mesh_peer *peer = mesh_peers_find(&m->peers, c->remote.id);
    if (peer != NULL && peer->up != NULL && peer->up->remote.incarnation != c->remote.incarnation) {
        refuse_rival(m, peer, c);
        return;
    }
    if (peer != NULL && peer->up != NULL) {
        bool is_better = replaces(m, c, peer->up);
        conn_close(is_better ? peer->up : c, MESH_DROPS, "duplicate connection");
    }
    // Stop if `c` was closed above, either directly or by the application's on_down() callback.
    if (c->state != CONN_ESTABLISHED) {
        return;
    }
    peer = mesh_peers_add(&m->peers, c->remote.id);
    if (peer == NULL) {
        conn_close(c, MESH_DROP_MANY, "");
        return;
    }
    peer->up = c;
    peer->rival_ms = 0;
    peer->failure[0] = '\0';
    peer->is_failure_logged = false;
    peer->dialling = peer->dialling == c ? NULL : peer->dialling;
    peer->dial_ms = CONN_NEVER;
    set_timer(m);
    m->config.on_up(m->config.context, c->remote.id, c->remote.cluster);
}

static bool on_frame(struct conn *c, uint8_t type, const uint8_t *body, size_t len)
{
    const struct mesh *m = (const struct mesh *)c->host;
    if (type == MESH_FRAME_DUPLICATE && len == 0) {
        report_duplicate(m, c);
        return true;
    }
    return m->config.on_frame(m->config.context, c->remote.id, type, body, len);
}

// Removes a peer that has neither endpoints nor connections.
static void remove_if_unused(struct mesh *m, const struct mesh_peer *peer)
{
    if (peer->targets_hash == 0 && peer->up == NULL && peer->dialling == NULL) {
        mesh_peers_remove(&m->peers, peer);
    }
}

// Returns whether `c` results from this process dialling its own member id at start-up, to check
// for a second process with that id. Such a connection usually reaches this process itself or an
// unrelated node, so rejecting it is not counted as an error.
static bool is_own_search(const struct mesh *m, const struct conn *c)
{
    const struct identity *local = &m->host.local;
    const struct mesh_peer *search = mesh_peers_find(&m->peers, local->id);
    return search != NULL && search->dialling != NULL &&
           (search->dialling == c || c->remote.incarnation == local->incarnation);
}

static void on_ended(struct conn *c, enum mesh_drop reason, const char *text)
{
    struct mesh *m = (struct mesh *)c->host;
    LIST_REMOVE(c, link);
    if (c->is_unsent) {
        LIST_REMOVE(c, unsent);
    }
    if (m->on_freed != NULL) {
        return;
    }
    if (reason != MESH_DROPS && !is_own_search(m, c)) {
        count_drop(m, reason, c->endpoint);
    }
    struct mesh_peer *peer = mesh_peers_find(&m->peers, c->is_initiator ? c->wanted : c->remote.id);
    bool was_up = peer != NULL && peer->up == c;
    if (was_up) {
        peer->up = NULL;
        set_failure(peer, peer->count > 0 && !c->is_initiator ? peer->targets[0].text : c->endpoint,
                    reason == MESH_DROPS ? text : reasons[reason].text);
        schedule_dial(m, peer);
    } else if (peer != NULL && peer->dialling == c) {
        peer->dialling = NULL;
        if (peer->up == NULL) {
            on_dial_failed(m, peer, reason == MESH_DROPS ? text : reasons[reason].text);
        }
    }
    if (peer != NULL) {
        remove_if_unused(m, peer);
    }
    set_timer(m);
    if (was_up) {
        m->config.on_down(m->config.context, c->remote.id);
    }
}

// --- Listening -----------------------------------------------------------------------------------

// Closes the oldest unauthenticated incoming connection if there are HANDSHAKES_MAX of them.
static void evict_handshake(struct mesh *m)
{
    struct conn *oldest = NULL;
    int handshakes = 0;
    for (struct conn *c = LIST_FIRST(&m->conns); c != NULL; c = LIST_NEXT(c, link)) {
        if (!c->is_initiator && c->state < CONN_ESTABLISHED) {
            handshakes++;
            oldest = c; // the list is ordered newest first
        }
    }
    if (handshakes >= HANDSHAKES_MAX) {
        conn_close(oldest, MESH_DROP_MANY, "");
    }
}

static void admit(struct mesh *m, int fd, const struct endpoint *from)
{
    if (!m->has_key && !endpoint_is_local(&from->any)) {
        char text[ENDPOINT_TEXT_MAX];
        close(fd);
        endpoint_format(from, text);
        count_drop(m, MESH_DROP_KEY, text);
        return;
    }
    evict_handshake(m);
    struct conn *c = conn_accept(&m->host, fd, from, HANDSHAKE_MS);
    if (c != NULL) {
        LIST_INSERT_HEAD(&m->conns, c, link);
        m->open_handles++;
    }
}

// Stops accepting connections for a while. A connection that cannot be accepted stays in the
// backlog, so without a pause the loop would spin.
static void pause_listener(struct mesh *m, const char *errmsg)
{
    if (!m->is_full) {
        log_message(m, LOG_ERR, "cannot accept connections: %s; retrying every second", errmsg);
    }
    m->is_full = true;
    uv_poll_stop(&m->listener);
    m->listen_ms = conn_now_ms() + FULL_PAUSE_MS;
}

static void on_accept(uv_poll_t *poll, int status, int events)
{
    struct mesh *m = poll->data;
    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        struct endpoint from = {.len = sizeof from.address};
        int fd = accept4(m->fd, &from.any, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            m->is_full = false;
            admit(m, fd, &from);
        } else if (errno == EAGAIN) {
            break;
        } else if (errno != ECONNABORTED && errno != EINTR) {
            pause_listener(m, strerror(errno));
            break;
        }
    }
    set_timer(m);
}

static void resume_listener(struct mesh *m)
{
    m->listen_ms = CONN_NEVER;
    uv_poll_start(&m->listener, UV_READABLE, on_accept);
}

static void on_timer(uv_timer_t *timer)
{
    struct mesh *m = timer->data;
    uint64_t now_ms = conn_now_ms();
    struct conn *next;
    for (struct conn *c = LIST_FIRST(&m->conns); c != NULL; c = next) {
        next = LIST_NEXT(c, link);
        if (c->deadline_ms <= now_ms) {
            conn_on_deadline(c);
        }
    }
    if (m->on_freed != NULL) { // the mesh was freed by a callback in the loop above
        return;
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.list[i]->dial_ms <= now_ms) {
            dial(m, m->peers.list[i]);
        }
    }
    if (m->listen_ms <= now_ms) {
        resume_listener(m);
    }
    set_timer(m);
}

// --- Sending -------------------------------------------------------------------------------------

// Writes all queued frames. Also runs from an idle handle, so that queued frames are written before
// the loop blocks.
void mesh_flush(struct mesh *m)
{
    struct conn *c;
    bool has_new_deadline = false;
    uv_idle_stop(&m->sender);
    while ((c = LIST_FIRST(&m->unsent)) != NULL) {
        LIST_REMOVE(c, unsent);
        c->is_unsent = false;
        if (c->deadline_ms == CONN_NEVER) {
            c->deadline_ms = conn_now_ms() + m->host.ack_timeout_ms;
            has_new_deadline = true;
        }
        conn_flush(c);
    }
    if (has_new_deadline && m->on_freed == NULL) {
        set_timer(m);
    }
}

static void on_sender(uv_idle_t *idle)
{
    mesh_flush(idle->data);
}

static struct conn *find_conn(const struct mesh *m, uint64_t id)
{
    const struct mesh_peer *peer = mesh_peers_find(&m->peers, id);
    return peer != NULL ? peer->up : NULL;
}

bool mesh_send(struct mesh *m, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count)
{
    struct conn *c = find_conn(m, to);
    if (c == NULL || !conn_send(c, type, parts, count)) {
        return false;
    }
    if (!c->is_unsent) {
        c->is_unsent = true;
        LIST_INSERT_HEAD(&m->unsent, c, unsent);
        uv_idle_start(&m->sender, on_sender);
    }
    return true;
}

size_t mesh_queued_bytes(const struct mesh *m, uint64_t to)
{
    const struct conn *c = find_conn(m, to);
    return c != NULL ? conn_queued_bytes(c) : 0;
}

// --- Members -------------------------------------------------------------------------------------

// Parses endpoints into `to`, which has capacity for `count`. Returns the number of usable
// endpoints.
static size_t parse_endpoints(const struct mesh *m, const char *const *endpoints, size_t count,
                              struct mesh_target *to)
{
    size_t good = 0;
    for (size_t i = 0; i < count; i++) {
        if (!mesh_target_parse(&to[good], endpoints[i])) {
            log_message(m, LOG_WARNING, "ignoring the invalid member endpoint %s", endpoints[i]);
        } else if (!m->has_key && to[good].count > 0 &&
                   !endpoint_is_local(&to[good].addresses[0].any)) {
            log_message(m, LOG_WARNING,
                        "ignoring the member endpoint %s: a connection to another host needs a key",
                        endpoints[i]);
        } else {
            good++;
        }
    }
    return good;
}

static uint64_t hash_endpoints(const char *const *endpoints, size_t count)
{
    uint64_t hash = count;
    for (size_t i = 0; i < count; i++) {
        for (const char *at = endpoints[i]; *at != '\0'; at++) {
            hash = splitmix_mix(hash ^ (uint8_t)*at);
        }
        hash++;
    }
    return hash;
}

// Replaces the endpoints at which a peer is dialled. Does nothing if the list is unchanged, so that
// resolved addresses are kept and warnings are not repeated.
static void replace_targets(const struct mesh *m, struct mesh_peer *peer,
                            const char *const *endpoints, size_t count)
{
    uint64_t hash = hash_endpoints(endpoints, count);
    // One extra element avoids calloc(0).
    struct mesh_target *targets =
        hash != peer->targets_hash ? calloc(count + 1, sizeof *targets) : NULL;
    if (targets == NULL) {
        return;
    }
    cancel_lookup(peer);
    free(peer->targets);
    peer->targets = targets;
    peer->targets_hash = hash;
    peer->count = parse_endpoints(m, endpoints, count, targets);
    peer->next = peer->next_address = 0;
    peer->is_failure_logged = false;
    if (peer->count == 0 && count > 0) {
        set_failure(peer, endpoints[0], "the endpoint is invalid, or needs a key");
    }
}

void mesh_set_endpoints(struct mesh *m, uint64_t id, const char *const *endpoints, size_t count)
{
    struct mesh_peer *peer = mesh_peers_add(&m->peers, id);
    if (peer == NULL) {
        return;
    }
    replace_targets(m, peer, endpoints, count);
    if (peer->up == NULL && peer->dialling == NULL) {
        uint64_t before_ms = peer->dial_ms;
        schedule_dial(m, peer);
        peer->dial_ms = earlier(peer->dial_ms, before_ms); // never postpone a scheduled attempt
        if (m->host.local.id <= id && peer->count > 0) {
            peer->dial_ms = conn_now_ms();
        }
    }
    remove_if_unused(m, peer);
    set_timer(m);
}

void mesh_forget(struct mesh *m, uint64_t id)
{
    struct mesh_peer *peer = mesh_peers_find(&m->peers, id);
    if (peer == NULL) {
        return;
    }
    struct conn *up = peer->up, *dialling = peer->dialling;
    mesh_peers_remove(&m->peers, peer); // remove the peer first, so that on_down() is not called
    if (up != NULL) {
        conn_close(up, MESH_DROPS, "");
    }
    if (dialling != NULL) {
        conn_close(dialling, MESH_DROPS, "");
    }
    set_timer(m);
}

bool mesh_is_up(const struct mesh *m, uint64_t id)
{
    return find_conn(m, id) != NULL;
}

uint64_t mesh_cluster(const struct mesh *m, uint64_t id)
{
    const struct conn *c = find_conn(m, id);
    return c != NULL ? c->remote.cluster : 0;
}

const char *mesh_failure(const struct mesh *m, uint64_t id, const char **endpoint)
{
    const struct mesh_peer *peer = mesh_peers_find(&m->peers, id);
    if (peer == NULL || peer->failure[0] == '\0') {
        return NULL;
    }
    *endpoint = peer->failed_endpoint;
    return peer->failure;
}

uint64_t mesh_silent_ms(const struct mesh *m, uint64_t id)
{
    const struct conn *c = find_conn(m, id);
    return c != NULL ? conn_now_ms() - c->received_ms : 0;
}

// Returns a connection on which the peer has not confirmed this member's current cluster id in its
// handshake, or NULL.
static struct conn *find_unaware(const struct mesh *m)
{
    struct conn *c = LIST_FIRST(&m->conns);
    while (c != NULL &&
           (c->state == CONN_CONNECTING || c->remote.cluster == m->host.local.cluster)) {
        c = LIST_NEXT(c, link);
    }
    return c;
}

void mesh_set_cluster(struct mesh *m, uint64_t cluster)
{
    struct conn *c;
    m->host.local.cluster = cluster;
    while ((c = find_unaware(m)) != NULL) {
        conn_close(c, MESH_DROPS, "this member now belongs to a different cluster");
    }
}

// --- Setup and teardown --------------------------------------------------------------------------

const char *mesh_endpoint(const struct mesh *m)
{
    return m->endpoint_text;
}

uint64_t mesh_dropped(const struct mesh *m, enum mesh_drop reason)
{
    return m->drop_counts[reason];
}

static void set_up_host(struct mesh *m)
{
    const struct mesh_config *config = &m->config;
    uint32_t ack_timeout_ms = config->ack_timeout_ms != 0 ? config->ack_timeout_ms : ACK_TIMEOUT_MS;
    m->host.loop = config->loop;
    m->host.local = (struct identity){.cluster = config->cluster, .id = config->id};
    randombytes_buf(&m->host.local.incarnation, sizeof m->host.local.incarnation);
    m->host.ack_timeout_ms =
        ack_timeout_ms < ACK_TIMEOUT_MIN_MS ? ACK_TIMEOUT_MIN_MS : ack_timeout_ms;
    if (config->key != NULL) { // without a key, all members use the all-zero key
        memcpy(m->host.key, config->key, MESH_KEY_BYTES);
    }
}

static void release(struct conn_host *host)
{
    struct mesh *m = (struct mesh *)host;
    if (--m->open_handles == 0) {
        void (*on_freed)(void *) = m->on_freed;
        void *context = m->config.context;
        mesh_peers_free(&m->peers);
        sodium_memzero(m->host.key, sizeof m->host.key);
        free(m);
        on_freed(context);
    }
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

int mesh_new(struct mesh **mesh, const struct mesh_config *config, char *errmsg, size_t errmsg_size)
{
    struct mesh *m = sodium_init() < 0 ? NULL : calloc(1, sizeof *m);
    if (m == NULL) {
        snprintf(errmsg, errmsg_size, "out of memory");
        return -1;
    }
    m->config = *config;
    m->has_key = config->key != NULL;
    m->host.on_authenticated = on_authenticated;
    m->host.on_frame = on_frame;
    m->host.on_ended = on_ended;
    m->host.on_freed = release;
    m->fd = mesh_listen(config, &m->endpoint, errmsg, errmsg_size);
    if (m->fd < 0) {
        free(m);
        return -1;
    }
    endpoint_format(&m->endpoint, m->endpoint_text);
    set_up_host(m);
    uv_poll_init(config->loop, &m->listener, m->fd);
    uv_timer_init(config->loop, &m->timer);
    uv_idle_init(config->loop, &m->sender);
    m->listener.data = m->timer.data = m->sender.data = m;
    m->open_handles = HANDLES;
    resume_listener(m);
    *mesh = m;
    return 0;
}

void mesh_free(struct mesh *m, void (*on_freed)(void *context))
{
    struct conn *c;
    m->on_freed = on_freed;
    while ((c = LIST_FIRST(&m->conns)) != NULL) {
        conn_close(c, MESH_DROPS, "");
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        cancel_lookup(m->peers.list[i]);
    }
    uv_close((uv_handle_t *)&m->listener, on_closed);
    uv_close((uv_handle_t *)&m->timer, on_closed);
    uv_close((uv_handle_t *)&m->sender, on_closed);
    close(m->fd);
    endpoint_unlink(&m->endpoint);
}
