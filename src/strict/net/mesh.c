// SPDX-License-Identifier: MIT
// The connection mesh: listens, dials with backoff, and resolves duplicate connections.
#include "mesh.h"
#include "conn.h"
#include "mesh_peers.h"
#include "os/ratelimit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

enum {
    HANDSHAKES_MAX = 64, // the maximum of unauthenticated incoming connections
    HANDSHAKE_MS = 5000,
    ACK_TIMEOUT_MS = 1000, // the default of ack_timeout_ms
    ACK_TIMEOUT_MIN_MS = 300,
    BACKOFF_MS = 50,      // the initial reconnect backoff
    ACCEPTS_MAX = 16,     // limits accepts per loop iteration, for fairness
    FULL_PAUSE_MS = 1000, // the listener's pause when descriptors run out
    BACKLOG = 512,
    HANDLES = 3,
};

struct mesh {
    struct conn_host host;     // must be first: callbacks cast it to the mesh
    struct mesh_config config; // `key` and `listen` belong to the caller and may dangle
    bool has_key;
    struct endpoint endpoint;
    char endpoint_text[ENDPOINT_TEXT_MAX];
    int fd; // the listening socket
    uv_poll_t listener;
    uint64_t listen_ms; // when the paused listener resumes; CONN_NEVER: not paused
    bool is_full;       // the cause of the pause has been logged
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

// The member with the lower id dials first. The other member dials later, in case a firewall allows
// only that direction.
static uint64_t dial_delay_ms(const struct mesh *m, const struct mesh_peer *peer)
{
    return m->host.local.id < peer->id ? peer->backoff.next_ms : 2 * m->host.ack_timeout_ms;
}

// Resets the backoff and schedules the first attempt.
static void schedule_dial(const struct mesh *m, struct mesh_peer *peer)
{
    peer->next = 0;
    peer->backoff = backoff_make(BACKOFF_MS, m->host.ack_timeout_ms / 2);
    peer->is_failure_logged = false;
    peer->dial_ms = peer->count > 0 ? conn_now_ms() + dial_delay_ms(m, peer) : CONN_NEVER;
}

// Schedules the attempt after a failure: the next endpoint at once, or after the last endpoint a
// backoff that counts from the start of the failed attempt.
static void schedule_redial(const struct mesh *m, struct mesh_peer *peer)
{
    peer->dial_ms = conn_now_ms();
    peer->next++;
    if (peer->next >= peer->count) {
        peer->next = 0;
        peer->dial_ms = peer->dialled_ms + dial_delay_ms(m, peer);
        backoff_take_ms(&peer->backoff);
    }
}

static void log_dial_failure(const struct mesh *m, struct mesh_peer *peer, const char *endpoint,
                             const char *errmsg)
{
    if (!peer->is_failure_logged) {
        log_message(m, LOG_INFO, "cannot connect to member %016" PRIx64 " at %s: %s; retrying",
                    peer->id, endpoint, errmsg);
    }
    peer->is_failure_logged = true;
}

static void dial(struct mesh *m, struct mesh_peer *peer)
{
    const struct endpoint *endpoint = &peer->endpoints[peer->next];
    peer->dial_ms = CONN_NEVER;
    peer->dialled_ms = conn_now_ms();
    peer->dialling = conn_dial(&m->host, endpoint, peer->id);
    if (peer->dialling != NULL) {
        LIST_INSERT_HEAD(&m->conns, peer->dialling, link);
        m->open_handles++;
        return;
    }
    char text[ENDPOINT_TEXT_MAX];
    const char *errmsg = strerror(errno);
    endpoint_format(endpoint, text);
    log_dial_failure(m, peer, text, errmsg);
    schedule_redial(m, peer);
}

// --- Connection events ---------------------------------------------------------------------------

// Chooses between two connections to one member; both ends reach the same decision. The newer
// connection wins, unless only the older was dialled by the lower id. If the peer has restarted,
// the older connection is dead and always loses.
static bool replaces(const struct mesh *m, const struct conn *newer, const struct conn *older)
{
    bool is_lower = m->host.local.id < newer->remote.id;
    return newer->remote.incarnation != older->remote.incarnation ||
           newer->is_initiator == is_lower || older->is_initiator != is_lower;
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
    struct mesh_peer *peer = mesh_peers_find(&m->peers, c->remote.id);
    if (peer != NULL && peer->up != NULL) {
        bool is_better = replaces(m, c, peer->up);
        conn_close(is_better ? peer->up : c, MESH_DROPS, "duplicate connection");
    }
    if (c->state != CONN_ESTABLISHED) { // the connection lost the choice, or on_down() closed it
        return;
    }
    peer = mesh_peers_add(&m->peers, c->remote.id);
    if (peer == NULL) {
        conn_close(c, MESH_DROP_MANY, "");
        return;
    }
    peer->up = c;
    peer->dialling = peer->dialling == c ? NULL : peer->dialling;
    peer->dial_ms = CONN_NEVER;
    set_timer(m);
    m->config.on_up(m->config.context, c->remote.id, c->remote.cluster);
}

static bool on_frame(struct conn *c, uint8_t type, const uint8_t *body, size_t len)
{
    const struct mesh *m = (const struct mesh *)c->host;
    return m->config.on_frame(m->config.context, c->remote.id, type, body, len);
}

// Removes a peer that has neither endpoints nor connections.
static void remove_if_unused(struct mesh *m, const struct mesh_peer *peer)
{
    if (peer->count == 0 && peer->up == NULL && peer->dialling == NULL) {
        mesh_peers_remove(&m->peers, peer);
    }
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
    if (reason != MESH_DROPS) {
        count_drop(m, reason, c->endpoint);
    }
    struct mesh_peer *peer = mesh_peers_find(&m->peers, c->is_initiator ? c->wanted : c->remote.id);
    bool was_up = peer != NULL && peer->up == c;
    if (was_up) {
        peer->up = NULL;
        schedule_dial(m, peer);
    } else if (peer != NULL && peer->dialling == c) {
        peer->dialling = NULL;
        if (peer->up == NULL) {
            log_dial_failure(m, peer, c->endpoint,
                             reason == MESH_DROPS ? text : "the handshake was rejected");
            schedule_redial(m, peer);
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

// Closes the oldest unauthenticated connection if their limit is reached.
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

// A connection that cannot be accepted stays in the backlog, so without a pause the loop would
// spin.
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
    if (m->on_freed != NULL) { // on_down() has called mesh_free()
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

// Also runs from an idle handle, so that queued frames are written before the loop blocks.
void mesh_flush(struct mesh *m)
{
    struct conn *c;
    bool has_new_deadline = false; // a new deadline was set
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
                              struct endpoint *to)
{
    size_t good = 0;
    for (size_t i = 0; i < count; i++) {
        if (!endpoint_parse(&to[good], endpoints[i])) {
            log_message(m, LOG_WARNING, "ignoring the invalid member endpoint %s", endpoints[i]);
        } else if (!m->has_key && !endpoint_is_local(&to[good].any)) {
            log_message(m, LOG_WARNING,
                        "ignoring the member endpoint %s: a connection to another host needs a key",
                        endpoints[i]);
        } else {
            good++;
        }
    }
    return good;
}

void mesh_set_endpoints(struct mesh *m, uint64_t id, const char *const *endpoints, size_t count)
{
    struct endpoint *read = calloc(count + 1, sizeof *read); // + 1 avoids calloc(0)
    struct mesh_peer *peer =
        id != m->host.local.id && read != NULL ? mesh_peers_add(&m->peers, id) : NULL;
    if (peer == NULL) {
        free(read);
        return;
    }
    free(peer->endpoints);
    peer->endpoints = read;
    peer->count = parse_endpoints(m, endpoints, count, read);
    if (peer->up == NULL && peer->dialling == NULL) {
        uint64_t before_ms = peer->dial_ms;
        schedule_dial(m, peer);
        peer->dial_ms = earlier(peer->dial_ms, before_ms); // never postpone a scheduled attempt
        if (m->host.local.id < id && peer->count > 0) {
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
    mesh_peers_remove(&m->peers, peer); // first, to suppress on_down()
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

// Finds a connection whose peer has not named this member's cluster.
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
        conn_close(c, MESH_DROPS, "this member's cluster has changed");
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

bool mesh_parse_endpoint(struct endpoint *endpoint, const char *text, bool has_key, char *errmsg,
                         size_t errmsg_size)
{
    if (!endpoint_parse(endpoint, text)) {
        snprintf(errmsg, errmsg_size,
                 "%s is not a valid endpoint; use IPV4:PORT, [IPV6]:PORT or unix:PATH", text);
        return false;
    }
    if (!has_key && !endpoint_is_local(&endpoint->any)) {
        snprintf(errmsg, errmsg_size,
                 "%s is reachable from other hosts, so the group needs a key; set a key, or use "
                 "127.0.0.1:PORT, [::1]:PORT or unix:PATH",
                 text);
        return false;
    }
    return true;
}

static bool open_listener(struct mesh *m, char *errmsg, size_t errmsg_size)
{
    const char *text = m->config.listen;
    if (!mesh_parse_endpoint(&m->endpoint, text, m->has_key, errmsg, errmsg_size)) {
        return false;
    }
    m->fd = endpoint_listen(&m->endpoint, BACKLOG);
    if (m->fd < 0 && errno == EADDRINUSE) { // a killed process may have left its Unix socket
        m->fd = endpoint_unlink_stale(&m->endpoint) ? endpoint_listen(&m->endpoint, BACKLOG) : -1;
        errno = EADDRINUSE;
    }
    if (m->fd < 0) {
        snprintf(errmsg, errmsg_size, "cannot listen at %s: %s", text, strerror(errno));
        return false;
    }
    endpoint_format(&m->endpoint, m->endpoint_text);
    return true;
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
    if (!open_listener(m, errmsg, errmsg_size)) {
        free(m);
        return -1;
    }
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
    uv_close((uv_handle_t *)&m->listener, on_closed);
    uv_close((uv_handle_t *)&m->timer, on_closed);
    uv_close((uv_handle_t *)&m->sender, on_closed);
    close(m->fd);
    endpoint_unlink(&m->endpoint);
}
