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
    STRANGERS_MAX = 64, // the maximum of unauthenticated incoming connections
    STRANGER_MS = 5000,
    PATIENCE_MS = 1000, // the default of ack_timeout_ms
    PATIENCE_LEAST_MS = 300,
    PAUSE_MS = 50,        // the initial reconnect backoff
    ACCEPTS_A_ROUND = 16, // limits accepts per loop iteration, for fairness
    FULL_PAUSE_MS = 1000, // the listener's pause when descriptors run out
    BACKLOG = 512,
    OWN_HANDLES = 3,
};

struct mesh {
    struct conn_host host;     // must be first: callbacks cast it to the wire
    struct mesh_config config; // `key` and `listen` belong to the caller and may dangle
    bool has_key;
    struct endpoint place;
    char place_text[ENDPOINT_TEXT_MAX];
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

__attribute__((format(printf, 3, 4))) static void tell(const struct mesh *w, int level,
                                                       const char *format, ...)
{
    char line[320];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    w->config.log(w->config.context, level, line);
}

// --- Rejected connections ------------------------------------------------------------------------

static const struct {
    const char *name, *why;
} reasons[MESH_DROPS] = {
    [MESH_DROP_KEY] = {"key", "it has another key, or none"},
    [MESH_DROP_FOREIGN] = {"foreign", "it is of another cluster"},
    [MESH_DROP_VERSION] = {"version", "it speaks another version of the protocol"},
    [MESH_DROP_BROKEN] = {"broken", "what came is not from a member, or was changed on its way"},
    [MESH_DROP_SLOW] = {"slow", "it has not proven its key in time"},
    [MESH_DROP_MANY] = {"many", "too many others are there that have proven no key"},
};

const char *mesh_drop_name(enum mesh_drop drop)
{
    return reasons[drop].name;
}

// Counts a rejection, and logs each reason at most once a minute.
static void drop(struct mesh *w, enum mesh_drop reason, const char *place)
{
    struct ratelimit *limit = &w->drop_logs[reason];
    char others[64] = "";
    w->drop_counts[reason]++;
    if (!ratelimit_allow(limit, (int64_t)conn_now_ms() * NS_PER_MS)) {
        return;
    }
    if (limit->count > 1) {
        snprintf(others, sizeof others, " (as were %" PRIu64 " others since the last line)",
                 limit->count - 1);
    }
    limit->count = 0;
    tell(w, LOG_WARNING, "the connection with %s was closed: %s%s", place, reasons[reason].why,
         others);
}

// --- Dialling ------------------------------------------------------------------------------------

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void on_timer(uv_timer_t *timer);

// Arms the single timer for the earliest deadline.
static void set_timer(struct mesh *w)
{
    uint64_t due_ms = w->listen_ms, now_ms = conn_now_ms();
    for (const struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = LIST_NEXT(c, link)) {
        due_ms = earlier(due_ms, c->deadline_ms);
    }
    for (size_t i = 0; i < w->peers.count; i++) {
        due_ms = earlier(due_ms, w->peers.list[i]->dial_ms);
    }
    if (due_ms == CONN_NEVER) {
        uv_timer_stop(&w->timer);
    } else {
        uv_timer_start(&w->timer, on_timer, due_ms > now_ms ? due_ms - now_ms : 0, 0);
    }
}

// The member with the lower id dials first. The other member dials later, in case a firewall allows
// only that direction.
static uint64_t pause_before(const struct mesh *w, const struct mesh_peer *peer)
{
    return w->host.local.id < peer->id ? peer->backoff.next_ms : 2 * w->host.ack_timeout_ms;
}

// Resets the backoff and schedules the first attempt.
static void expect(const struct mesh *w, struct mesh_peer *peer)
{
    peer->next = 0;
    peer->backoff = backoff_make(PAUSE_MS, w->host.ack_timeout_ms / 2);
    peer->is_failure_logged = false;
    peer->dial_ms = peer->count > 0 ? conn_now_ms() + pause_before(w, peer) : CONN_NEVER;
}

// Schedules the attempt after a failure: the next endpoint at once, or after the last endpoint a
// backoff that counts from the start of the failed attempt.
static void expect_elsewhere(const struct mesh *w, struct mesh_peer *peer)
{
    peer->dial_ms = conn_now_ms();
    peer->next++;
    if (peer->next >= peer->count) {
        peer->next = 0;
        peer->dial_ms = peer->dialled_ms + pause_before(w, peer);
        backoff_take_ms(&peer->backoff);
    }
}

static void complain(const struct mesh *w, struct mesh_peer *peer, const char *place,
                     const char *why)
{
    if (!peer->is_failure_logged) {
        tell(w, LOG_INFO, "no connection to member %016" PRIx64 " at %s: %s; it is tried again",
             peer->id, place, why);
    }
    peer->is_failure_logged = true;
}

static void dial(struct mesh *w, struct mesh_peer *peer)
{
    const struct endpoint *place = &peer->endpoints[peer->next];
    peer->dial_ms = CONN_NEVER;
    peer->dialled_ms = conn_now_ms();
    peer->dialling = conn_dial(&w->host, place, peer->id);
    if (peer->dialling != NULL) {
        LIST_INSERT_HEAD(&w->conns, peer->dialling, link);
        w->open_handles++;
        return;
    }
    char text[ENDPOINT_TEXT_MAX];
    const char *why = strerror(errno);
    endpoint_format(place, text);
    complain(w, peer, text, why);
    expect_elsewhere(w, peer);
}

// --- Connection events ---------------------------------------------------------------------------

// Chooses between two connections to one member; both ends reach the same decision. The newer
// connection wins, unless only the older was dialled by the lower id. If the peer has restarted,
// the older connection is dead and always loses.
static bool replaces(const struct mesh *w, const struct conn *newer, const struct conn *older)
{
    bool is_lower = w->host.local.id < newer->remote.id;
    return newer->remote.incarnation != older->remote.incarnation ||
           newer->is_initiator == is_lower || older->is_initiator != is_lower;
}

static bool is_foreign(const struct mesh *w, const struct conn *c)
{
    uint64_t local = w->host.local.cluster;
    return local != 0 && c->remote.cluster != 0 && local != c->remote.cluster;
}

static void refuse_foreign(struct mesh *w, struct conn *c)
{
    const struct identity remote = c->remote;
    conn_close(c, MESH_DROP_FOREIGN, "");
    w->config.on_foreign(w->config.context, remote.id, remote.cluster);
}

static void on_authenticated(struct conn *c)
{
    struct mesh *w = (struct mesh *)c->host;
    if (is_foreign(w, c)) {
        refuse_foreign(w, c);
        return;
    }
    struct mesh_peer *peer = mesh_peers_find(&w->peers, c->remote.id);
    if (peer != NULL && peer->up != NULL) {
        bool is_better = replaces(w, c, peer->up);
        conn_close(is_better ? peer->up : c, MESH_DROPS, "another connection stays");
    }
    if (c->state != CONN_ESTABLISHED) { // the connection lost the choice, or on_down() closed it
        return;
    }
    peer = mesh_peers_add(&w->peers, c->remote.id);
    if (peer == NULL) {
        conn_close(c, MESH_DROP_MANY, "");
        return;
    }
    peer->up = c;
    peer->dialling = peer->dialling == c ? NULL : peer->dialling;
    peer->dial_ms = CONN_NEVER;
    set_timer(w);
    w->config.on_up(w->config.context, c->remote.id, c->remote.cluster);
}

static bool on_frame(struct conn *c, uint8_t type, const uint8_t *body, size_t len)
{
    const struct mesh *w = (const struct mesh *)c->host;
    return w->config.on_frame(w->config.context, c->remote.id, type, body, len);
}

// Removes a peer that has neither endpoints nor connections.
static void forget_stranger(struct mesh *w, const struct mesh_peer *peer)
{
    if (peer->count == 0 && peer->up == NULL && peer->dialling == NULL) {
        mesh_peers_remove(&w->peers, peer);
    }
}

static void on_ended(struct conn *c, enum mesh_drop why, const char *text)
{
    struct mesh *w = (struct mesh *)c->host;
    LIST_REMOVE(c, link);
    if (c->is_unsent) {
        LIST_REMOVE(c, unsent);
    }
    if (w->on_freed != NULL) {
        return;
    }
    if (why != MESH_DROPS) {
        drop(w, why, c->place);
    }
    struct mesh_peer *peer = mesh_peers_find(&w->peers, c->is_initiator ? c->wanted : c->remote.id);
    bool was_up = peer != NULL && peer->up == c;
    if (was_up) {
        peer->up = NULL;
        expect(w, peer);
    } else if (peer != NULL && peer->dialling == c) {
        peer->dialling = NULL;
        if (peer->up == NULL) {
            complain(w, peer, c->place, why == MESH_DROPS ? text : "it was refused");
            expect_elsewhere(w, peer);
        }
    }
    if (peer != NULL) {
        forget_stranger(w, peer);
    }
    set_timer(w);
    if (was_up) {
        w->config.on_down(w->config.context, c->remote.id);
    }
}

// --- Listening -----------------------------------------------------------------------------------

// Closes the oldest unauthenticated connection if their limit is reached.
static void make_room(struct mesh *w)
{
    struct conn *oldest = NULL;
    int strangers = 0;
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = LIST_NEXT(c, link)) {
        if (!c->is_initiator && c->state < CONN_ESTABLISHED) {
            strangers++;
            oldest = c; // the list is ordered newest first
        }
    }
    if (strangers >= STRANGERS_MAX) {
        conn_close(oldest, MESH_DROP_MANY, "");
    }
}

static void admit(struct mesh *w, int fd, const struct endpoint *from)
{
    if (!w->has_key && !endpoint_is_local(&from->any)) {
        char text[ENDPOINT_TEXT_MAX];
        close(fd);
        endpoint_format(from, text);
        drop(w, MESH_DROP_KEY, text);
        return;
    }
    make_room(w);
    struct conn *c = conn_accept(&w->host, fd, from, STRANGER_MS);
    if (c != NULL) {
        LIST_INSERT_HEAD(&w->conns, c, link);
        w->open_handles++;
    }
}

// A connection that cannot be accepted stays in the backlog, so without a pause the loop would
// spin.
static void pause_listener(struct mesh *w, const char *why)
{
    if (!w->is_full) {
        tell(w, LOG_ERR, "no connections can be taken: %s; it is tried again each second", why);
    }
    w->is_full = true;
    uv_poll_stop(&w->listener);
    w->listen_ms = conn_now_ms() + FULL_PAUSE_MS;
}

static void on_caller(uv_poll_t *poll, int status, int events)
{
    struct mesh *w = poll->data;
    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPTS_A_ROUND; i++) {
        struct endpoint from = {.len = sizeof from.address};
        int fd = accept4(w->fd, &from.any, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            w->is_full = false;
            admit(w, fd, &from);
        } else if (errno == EAGAIN) {
            break;
        } else if (errno != ECONNABORTED && errno != EINTR) {
            pause_listener(w, strerror(errno));
            break;
        }
    }
    set_timer(w);
}

static void listen_on(struct mesh *w)
{
    w->listen_ms = CONN_NEVER;
    uv_poll_start(&w->listener, UV_READABLE, on_caller);
}

static void on_timer(uv_timer_t *timer)
{
    struct mesh *w = timer->data;
    uint64_t now_ms = conn_now_ms();
    struct conn *next;
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = next) {
        next = LIST_NEXT(c, link);
        if (c->deadline_ms <= now_ms) {
            conn_on_deadline(c);
        }
    }
    if (w->on_freed != NULL) { // on_down() has called mesh_free()
        return;
    }
    for (size_t i = 0; i < w->peers.count; i++) {
        if (w->peers.list[i]->dial_ms <= now_ms) {
            dial(w, w->peers.list[i]);
        }
    }
    if (w->listen_ms <= now_ms) {
        listen_on(w);
    }
    set_timer(w);
}

// --- Sending -------------------------------------------------------------------------------------

// Also runs from an idle handle, so that queued frames are written before the loop blocks.
void mesh_flush(struct mesh *w)
{
    struct conn *c;
    bool has_news = false; // a new deadline was set
    uv_idle_stop(&w->sender);
    while ((c = LIST_FIRST(&w->unsent)) != NULL) {
        LIST_REMOVE(c, unsent);
        c->is_unsent = false;
        if (c->deadline_ms == CONN_NEVER) {
            c->deadline_ms = conn_now_ms() + w->host.ack_timeout_ms;
            has_news = true;
        }
        conn_flush(c);
    }
    if (has_news && w->on_freed == NULL) {
        set_timer(w);
    }
}

static void on_sender(uv_idle_t *idle)
{
    mesh_flush(idle->data);
}

static struct conn *find_conn(const struct mesh *w, uint64_t id)
{
    const struct mesh_peer *peer = mesh_peers_find(&w->peers, id);
    return peer != NULL ? peer->up : NULL;
}

bool mesh_send(struct mesh *w, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count)
{
    struct conn *c = find_conn(w, to);
    if (c == NULL || !conn_send(c, type, parts, count)) {
        return false;
    }
    if (!c->is_unsent) {
        c->is_unsent = true;
        LIST_INSERT_HEAD(&w->unsent, c, unsent);
        uv_idle_start(&w->sender, on_sender);
    }
    return true;
}

size_t mesh_queued_bytes(const struct mesh *w, uint64_t to)
{
    const struct conn *c = find_conn(w, to);
    return c != NULL ? conn_queued_bytes(c) : 0;
}

// --- Members -------------------------------------------------------------------------------------

// Parses endpoints into `to`, which has capacity for `count`. Returns the number of usable
// endpoints.
static size_t read_places(const struct mesh *w, const char *const *endpoints, size_t count,
                          struct endpoint *to)
{
    size_t good = 0;
    for (size_t i = 0; i < count; i++) {
        if (!endpoint_parse(&to[good], endpoints[i])) {
            tell(w, LOG_WARNING, "%s is no place of a member", endpoints[i]);
        } else if (!w->has_key && !endpoint_is_local(&to[good].any)) {
            tell(w, LOG_WARNING,
                 "%s is on another host, and without a key only this one is allowed", endpoints[i]);
        } else {
            good++;
        }
    }
    return good;
}

void mesh_set_endpoints(struct mesh *w, uint64_t id, const char *const *endpoints, size_t count)
{
    struct endpoint *read = calloc(count + 1, sizeof *read); // + 1 avoids calloc(0)
    struct mesh_peer *peer =
        id != w->host.local.id && read != NULL ? mesh_peers_add(&w->peers, id) : NULL;
    if (peer == NULL) {
        free(read);
        return;
    }
    free(peer->endpoints);
    peer->endpoints = read;
    peer->count = read_places(w, endpoints, count, read);
    if (peer->up == NULL && peer->dialling == NULL) {
        uint64_t before_ms = peer->dial_ms;
        expect(w, peer);
        peer->dial_ms = earlier(peer->dial_ms, before_ms); // never postpone a scheduled attempt
        if (w->host.local.id < id && peer->count > 0) {
            peer->dial_ms = conn_now_ms();
        }
    }
    forget_stranger(w, peer);
    set_timer(w);
}

void mesh_forget(struct mesh *w, uint64_t id)
{
    struct mesh_peer *peer = mesh_peers_find(&w->peers, id);
    if (peer == NULL) {
        return;
    }
    struct conn *up = peer->up, *dialling = peer->dialling;
    mesh_peers_remove(&w->peers, peer); // first, to suppress on_down()
    if (up != NULL) {
        conn_close(up, MESH_DROPS, "");
    }
    if (dialling != NULL) {
        conn_close(dialling, MESH_DROPS, "");
    }
    set_timer(w);
}

bool mesh_is_up(const struct mesh *w, uint64_t id)
{
    return find_conn(w, id) != NULL;
}

uint64_t mesh_cluster(const struct mesh *w, uint64_t id)
{
    const struct conn *c = find_conn(w, id);
    return c != NULL ? c->remote.cluster : 0;
}

// Finds a connection whose peer has not named this member's cluster.
static struct conn *find_unaware(const struct mesh *w)
{
    struct conn *c = LIST_FIRST(&w->conns);
    while (c != NULL &&
           (c->state == CONN_CONNECTING || c->remote.cluster == w->host.local.cluster)) {
        c = LIST_NEXT(c, link);
    }
    return c;
}

void mesh_set_cluster(struct mesh *w, uint64_t cluster)
{
    struct conn *c;
    w->host.local.cluster = cluster;
    while ((c = find_unaware(w)) != NULL) {
        conn_close(c, MESH_DROPS, "this member is of another cluster now");
    }
}

// --- Setup and teardown --------------------------------------------------------------------------

const char *mesh_endpoint(const struct mesh *w)
{
    return w->place_text;
}

uint64_t mesh_dropped(const struct mesh *w, enum mesh_drop why)
{
    return w->drop_counts[why];
}

bool mesh_parse_endpoint(struct endpoint *place, const char *text, bool has_key, char *why,
                         size_t why_size)
{
    if (!endpoint_parse(place, text)) {
        snprintf(
            why, why_size,
            "%s is no place; allowed: ADDRESS:PORT, [IPV6]:PORT, unix:PATH, with numeric addresses",
            text);
        return false;
    }
    if (!has_key && !endpoint_is_local(&place->any)) {
        snprintf(
            why, why_size,
            "%s can be reached from other hosts, for which the group needs a key; allowed without: "
            "127.0.0.1:PORT, [::1]:PORT, unix:PATH",
            text);
        return false;
    }
    return true;
}

static bool open_place(struct mesh *w, char *why, size_t why_size)
{
    const char *text = w->config.listen;
    if (!mesh_parse_endpoint(&w->place, text, w->has_key, why, why_size)) {
        return false;
    }
    w->fd = endpoint_listen(&w->place, BACKLOG);
    if (w->fd < 0 && errno == EADDRINUSE) { // a killed process may have left its Unix socket
        w->fd = endpoint_unlink_stale(&w->place) ? endpoint_listen(&w->place, BACKLOG) : -1;
        errno = EADDRINUSE;
    }
    if (w->fd < 0) {
        snprintf(why, why_size, "cannot listen at %s: %s", text, strerror(errno));
        return false;
    }
    endpoint_format(&w->place, w->place_text);
    return true;
}

static void set_up_host(struct mesh *w)
{
    const struct mesh_config *config = &w->config;
    uint32_t ack_timeout_ms = config->ack_timeout_ms != 0 ? config->ack_timeout_ms : PATIENCE_MS;
    w->host.loop = config->loop;
    w->host.local = (struct identity){.cluster = config->cluster, .id = config->id};
    randombytes_buf(&w->host.local.incarnation, sizeof w->host.local.incarnation);
    w->host.ack_timeout_ms =
        ack_timeout_ms < PATIENCE_LEAST_MS ? PATIENCE_LEAST_MS : ack_timeout_ms;
    if (config->key != NULL) { // without a key, all members use the all-zero key
        memcpy(w->host.key, config->key, MESH_KEY_BYTES);
    }
}

static void release(struct conn_host *host)
{
    struct mesh *w = (struct mesh *)host;
    if (--w->open_handles == 0) {
        void (*on_freed)(void *) = w->on_freed;
        void *context = w->config.context;
        mesh_peers_free(&w->peers);
        sodium_memzero(w->host.key, sizeof w->host.key);
        free(w);
        on_freed(context);
    }
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

int mesh_new(struct mesh **mesh, const struct mesh_config *config, char *why, size_t why_size)
{
    struct mesh *w = sodium_init() < 0 ? NULL : calloc(1, sizeof *w);
    if (w == NULL) {
        snprintf(why, why_size, "there is no memory");
        return -1;
    }
    w->config = *config;
    w->has_key = config->key != NULL;
    w->host.on_authenticated = on_authenticated;
    w->host.on_frame = on_frame;
    w->host.on_ended = on_ended;
    w->host.on_freed = release;
    if (!open_place(w, why, why_size)) {
        free(w);
        return -1;
    }
    set_up_host(w);
    uv_poll_init(config->loop, &w->listener, w->fd);
    uv_timer_init(config->loop, &w->timer);
    uv_idle_init(config->loop, &w->sender);
    w->listener.data = w->timer.data = w->sender.data = w;
    w->open_handles = OWN_HANDLES;
    listen_on(w);
    *mesh = w;
    return 0;
}

void mesh_free(struct mesh *w, void (*on_freed)(void *context))
{
    struct conn *c;
    w->on_freed = on_freed;
    while ((c = LIST_FIRST(&w->conns)) != NULL) {
        conn_close(c, MESH_DROPS, "");
    }
    uv_close((uv_handle_t *)&w->listener, on_closed);
    uv_close((uv_handle_t *)&w->timer, on_closed);
    uv_close((uv_handle_t *)&w->sender, on_closed);
    close(w->fd);
    endpoint_unlink(&w->place);
}
