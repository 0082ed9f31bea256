// SPDX-License-Identifier: MIT
// The connection mesh: listens, dials with backoff, and resolves duplicate connections.
#include "mesh.h"
#include "conn.h"
#include "drops.h"
#include "mesh_peers.h"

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
    PATIENCE_MS = 1000, // the default of patience_ms
    PATIENCE_LEAST_MS = 300,
    PAUSE_MS = 50,        // the initial reconnect backoff
    ACCEPTS_A_ROUND = 16, // limits accepts per loop iteration, for fairness
    FULL_PAUSE_MS = 1000, // the listener's pause when descriptors run out
    OWN_HANDLES = 3,
};

struct wire {
    struct conn_host host;     // must be first: callbacks cast it to the wire
    struct wire_config config; // `key` and `listen` belong to the caller and may dangle
    bool has_key;
    struct place place;
    char place_text[PLACE_MAX];
    int fd; // the listening socket
    uv_poll_t listener;
    uint64_t listen_ms; // when the paused listener resumes; CONN_NEVER: not paused
    bool is_full;       // the cause of the pause has been logged
    uv_timer_t timer;
    uv_idle_t sender;
    int open_handles;
    struct peers peers;
    struct drops drops;
    LIST_HEAD(conns, conn) conns;
    LIST_HEAD(unsent, conn) unsent;
    void (*on_freed)(void *context); // non-NULL once wire_free() has been called
};

__attribute__((format(printf, 3, 4))) static void tell(const struct wire *w, int level,
                                                       const char *format, ...)
{
    char line[320];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    w->config.log(w->config.context, level, line);
}

static void drop(struct wire *w, enum wire_drop why, const char *place)
{
    char line[256];
    if (drops_count(&w->drops, why, place, conn_now_ms(), line, sizeof line)) {
        tell(w, LOG_WARNING, "%s", line);
    }
}

// --- Dialling ------------------------------------------------------------------------------------

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void on_timer(uv_timer_t *timer);

// Arms the single timer for the earliest deadline.
static void set_timer(struct wire *w)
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
static uint64_t pause_before(const struct wire *w, const struct peer *peer)
{
    return w->host.own.id < peer->id ? peer->pause_ms : 2 * w->host.patience_ms;
}

// Resets the backoff and schedules the first attempt.
static void expect(const struct wire *w, struct peer *peer)
{
    peer->next = 0;
    peer->pause_ms = PAUSE_MS;
    peer->is_told = false;
    peer->dial_ms = peer->count > 0 ? conn_now_ms() + pause_before(w, peer) : CONN_NEVER;
}

// Schedules the attempt after a failure: the next endpoint at once, or after the last endpoint a
// backoff that counts from the start of the failed attempt.
static void expect_elsewhere(const struct wire *w, struct peer *peer)
{
    peer->dial_ms = conn_now_ms();
    peer->next++;
    if (peer->next >= peer->count) {
        peer->next = 0;
        peer->dial_ms = peer->dialled_ms + pause_before(w, peer);
        peer->pause_ms = (uint32_t)earlier(2 * peer->pause_ms, w->host.patience_ms / 2);
    }
}

static void complain(const struct wire *w, struct peer *peer, const char *place, const char *why)
{
    if (!peer->is_told) {
        tell(w, LOG_INFO, "no connection to member %016" PRIx64 " at %s: %s; it is tried again",
             peer->id, place, why);
    }
    peer->is_told = true;
}

static void dial(struct wire *w, struct peer *peer)
{
    const struct place *place = &peer->places[peer->next];
    peer->dial_ms = CONN_NEVER;
    peer->dialled_ms = conn_now_ms();
    peer->dialling = conn_dial(&w->host, place, peer->id);
    if (peer->dialling != NULL) {
        LIST_INSERT_HEAD(&w->conns, peer->dialling, link);
        w->open_handles++;
        return;
    }
    char text[PLACE_MAX];
    const char *why = strerror(errno);
    place_print(place, text);
    complain(w, peer, text, why);
    expect_elsewhere(w, peer);
}

// --- Connection events ---------------------------------------------------------------------------

// Chooses between two connections to one member; both ends reach the same decision. The newer
// connection wins, unless only the older was dialled by the lower id. If the peer has restarted,
// the older connection is dead and always loses.
static bool replaces(const struct wire *w, const struct conn *newer, const struct conn *older)
{
    bool is_lower = w->host.own.id < newer->who.id;
    return newer->who.life != older->who.life || newer->has_dialled == is_lower ||
           older->has_dialled != is_lower;
}

static bool is_foreign(const struct wire *w, const struct conn *c)
{
    uint64_t own = w->host.own.cluster;
    return own != 0 && c->who.cluster != 0 && own != c->who.cluster;
}

static void refuse_foreign(struct wire *w, struct conn *c)
{
    const struct identity who = c->who;
    conn_end(c, WIRE_DROP_FOREIGN, "");
    w->config.on_foreign(w->config.context, who.id, who.cluster);
}

static void on_proven(struct conn *c)
{
    struct wire *w = (struct wire *)c->host;
    if (is_foreign(w, c)) {
        refuse_foreign(w, c);
        return;
    }
    struct peer *peer = peers_find(&w->peers, c->who.id);
    if (peer != NULL && peer->up != NULL) {
        bool is_better = replaces(w, c, peer->up);
        conn_end(is_better ? peer->up : c, WIRE_DROPS, "another connection stays");
    }
    if (c->state != CONN_STANDS) { // the connection lost the choice, or on_down() closed it
        return;
    }
    peer = peers_add(&w->peers, c->who.id);
    if (peer == NULL) {
        conn_end(c, WIRE_DROP_MANY, "");
        return;
    }
    peer->up = c;
    peer->dialling = peer->dialling == c ? NULL : peer->dialling;
    peer->dial_ms = CONN_NEVER;
    set_timer(w);
    w->config.on_up(w->config.context, c->who.id, c->who.cluster);
}

static bool on_frame(struct conn *c, uint8_t type, const uint8_t *body, size_t len)
{
    const struct wire *w = (const struct wire *)c->host;
    return w->config.on_frame(w->config.context, c->who.id, type, body, len);
}

// Removes a peer that has neither endpoints nor connections.
static void forget_stranger(struct wire *w, const struct peer *peer)
{
    if (peer->count == 0 && peer->up == NULL && peer->dialling == NULL) {
        peers_remove(&w->peers, peer);
    }
}

static void on_ended(struct conn *c, enum wire_drop why, const char *text)
{
    struct wire *w = (struct wire *)c->host;
    LIST_REMOVE(c, link);
    if (c->is_unsent) {
        LIST_REMOVE(c, unsent);
    }
    if (w->on_freed != NULL) {
        return;
    }
    if (why != WIRE_DROPS) {
        drop(w, why, c->place);
    }
    struct peer *peer = peers_find(&w->peers, c->has_dialled ? c->wanted : c->who.id);
    bool was_up = peer != NULL && peer->up == c;
    if (was_up) {
        peer->up = NULL;
        expect(w, peer);
    } else if (peer != NULL && peer->dialling == c) {
        peer->dialling = NULL;
        if (peer->up == NULL) {
            complain(w, peer, c->place, why == WIRE_DROPS ? text : "it was refused");
            expect_elsewhere(w, peer);
        }
    }
    if (peer != NULL) {
        forget_stranger(w, peer);
    }
    set_timer(w);
    if (was_up) {
        w->config.on_down(w->config.context, c->who.id);
    }
}

// --- Listening -----------------------------------------------------------------------------------

// Closes the oldest unauthenticated connection if their limit is reached.
static void make_room(struct wire *w)
{
    struct conn *oldest = NULL;
    int strangers = 0;
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = LIST_NEXT(c, link)) {
        if (!c->has_dialled && c->state < CONN_STANDS) {
            strangers++;
            oldest = c; // the list is ordered newest first
        }
    }
    if (strangers >= STRANGERS_MAX) {
        conn_end(oldest, WIRE_DROP_MANY, "");
    }
}

static void admit(struct wire *w, int fd, const struct place *from)
{
    if (!w->has_key && !place_is_local(from)) {
        char text[PLACE_MAX];
        close(fd);
        place_print(from, text);
        drop(w, WIRE_DROP_KEY, text);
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
static void pause_listener(struct wire *w, const char *why)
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
    struct wire *w = poll->data;
    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPTS_A_ROUND; i++) {
        struct place from = {.len = sizeof from.address};
        int fd = accept4(w->fd, (struct sockaddr *)&from.address, &from.len,
                         SOCK_NONBLOCK | SOCK_CLOEXEC);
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

static void listen_on(struct wire *w)
{
    w->listen_ms = CONN_NEVER;
    uv_poll_start(&w->listener, UV_READABLE, on_caller);
}

static void on_timer(uv_timer_t *timer)
{
    struct wire *w = timer->data;
    uint64_t now_ms = conn_now_ms();
    struct conn *next;
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = next) {
        next = LIST_NEXT(c, link);
        if (c->deadline_ms <= now_ms) {
            conn_look(c);
        }
    }
    if (w->on_freed != NULL) { // on_down() has called wire_free()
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
void wire_flush(struct wire *w)
{
    struct conn *c;
    bool has_news = false; // a new deadline was set
    uv_idle_stop(&w->sender);
    while ((c = LIST_FIRST(&w->unsent)) != NULL) {
        LIST_REMOVE(c, unsent);
        c->is_unsent = false;
        if (c->deadline_ms == CONN_NEVER) {
            c->deadline_ms = conn_now_ms() + w->host.patience_ms;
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
    wire_flush(idle->data);
}

static struct conn *find_conn(const struct wire *w, uint64_t id)
{
    const struct peer *peer = peers_find(&w->peers, id);
    return peer != NULL ? peer->up : NULL;
}

bool wire_send(struct wire *w, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count)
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

size_t wire_waiting(const struct wire *w, uint64_t to)
{
    const struct conn *c = find_conn(w, to);
    return c != NULL ? conn_waiting(c) : 0;
}

// --- Members -------------------------------------------------------------------------------------

// Parses endpoints into `to`, which has capacity for `count`. Returns the number of usable
// endpoints.
static size_t read_places(const struct wire *w, const char *const *places, size_t count,
                          struct place *to)
{
    size_t good = 0;
    for (size_t i = 0; i < count; i++) {
        if (!place_read(&to[good], places[i])) {
            tell(w, LOG_WARNING, "%s is no place of a member", places[i]);
        } else if (!w->has_key && !place_is_local(&to[good])) {
            tell(w, LOG_WARNING,
                 "%s is on another host, and without a key only this one is allowed", places[i]);
        } else {
            good++;
        }
    }
    return good;
}

void wire_know(struct wire *w, uint64_t id, const char *const *places, size_t count)
{
    struct place *read = calloc(count + 1, sizeof *read); // + 1 avoids calloc(0)
    struct peer *peer = id != w->host.own.id && read != NULL ? peers_add(&w->peers, id) : NULL;
    if (peer == NULL) {
        free(read);
        return;
    }
    free(peer->places);
    peer->places = read;
    peer->count = read_places(w, places, count, read);
    if (peer->up == NULL && peer->dialling == NULL) {
        uint64_t before_ms = peer->dial_ms;
        expect(w, peer);
        peer->dial_ms = earlier(peer->dial_ms, before_ms); // never postpone a scheduled attempt
        if (w->host.own.id < id && peer->count > 0) {
            peer->dial_ms = conn_now_ms();
        }
    }
    forget_stranger(w, peer);
    set_timer(w);
}

void wire_forget(struct wire *w, uint64_t id)
{
    struct peer *peer = peers_find(&w->peers, id);
    if (peer == NULL) {
        return;
    }
    struct conn *up = peer->up, *dialling = peer->dialling;
    peers_remove(&w->peers, peer); // first, to suppress on_down()
    if (up != NULL) {
        conn_end(up, WIRE_DROPS, "");
    }
    if (dialling != NULL) {
        conn_end(dialling, WIRE_DROPS, "");
    }
    set_timer(w);
}

bool wire_is_up(const struct wire *w, uint64_t id)
{
    return find_conn(w, id) != NULL;
}

uint64_t wire_cluster(const struct wire *w, uint64_t id)
{
    const struct conn *c = find_conn(w, id);
    return c != NULL ? c->who.cluster : 0;
}

// Finds a connection whose peer has not named this member's cluster.
static struct conn *find_unaware(const struct wire *w)
{
    struct conn *c = LIST_FIRST(&w->conns);
    while (c != NULL && (c->state == CONN_DIALS || c->who.cluster == w->host.own.cluster)) {
        c = LIST_NEXT(c, link);
    }
    return c;
}

void wire_set_cluster(struct wire *w, uint64_t cluster)
{
    struct conn *c;
    w->host.own.cluster = cluster;
    while ((c = find_unaware(w)) != NULL) {
        conn_end(c, WIRE_DROPS, "this member is of another cluster now");
    }
}

// --- Setup and teardown --------------------------------------------------------------------------

const char *wire_place(const struct wire *w)
{
    return w->place_text;
}

uint64_t wire_dropped(const struct wire *w, enum wire_drop why)
{
    return w->drops.counts[why];
}

bool wire_read_place(struct place *place, const char *text, bool has_key, char *why,
                     size_t why_size)
{
    if (!place_read(place, text)) {
        snprintf(
            why, why_size,
            "%s is no place; allowed: ADDRESS:PORT, [IPV6]:PORT, unix:PATH, with numeric addresses",
            text);
        return false;
    }
    if (!has_key && !place_is_local(place)) {
        snprintf(
            why, why_size,
            "%s can be reached from other hosts, for which the group needs a key; allowed without: "
            "127.0.0.1:PORT, [::1]:PORT, unix:PATH",
            text);
        return false;
    }
    return true;
}

static bool open_place(struct wire *w, char *why, size_t why_size)
{
    const char *text = w->config.listen;
    if (!wire_read_place(&w->place, text, w->has_key, why, why_size)) {
        return false;
    }
    w->fd = place_open(&w->place);
    if (w->fd < 0) {
        snprintf(why, why_size, "cannot listen at %s: %s", text, strerror(errno));
        return false;
    }
    place_print(&w->place, w->place_text);
    return true;
}

static void set_up_host(struct wire *w)
{
    const struct wire_config *config = &w->config;
    uint32_t patience_ms = config->patience_ms != 0 ? config->patience_ms : PATIENCE_MS;
    w->host.loop = config->loop;
    w->host.own = (struct identity){.cluster = config->cluster, .id = config->id};
    randombytes_buf(&w->host.own.life, sizeof w->host.own.life);
    w->host.patience_ms = patience_ms < PATIENCE_LEAST_MS ? PATIENCE_LEAST_MS : patience_ms;
    if (config->key != NULL) { // without a key, all members use the all-zero key
        memcpy(w->host.key, config->key, WIRE_KEY_BYTES);
    }
}

static void release(struct conn_host *host)
{
    struct wire *w = (struct wire *)host;
    if (--w->open_handles == 0) {
        void (*on_freed)(void *) = w->on_freed;
        void *context = w->config.context;
        peers_free(&w->peers);
        sodium_memzero(w->host.key, sizeof w->host.key);
        free(w);
        on_freed(context);
    }
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

int wire_new(struct wire **wire, const struct wire_config *config, char *why, size_t why_size)
{
    struct wire *w = sodium_init() < 0 ? NULL : calloc(1, sizeof *w);
    if (w == NULL) {
        snprintf(why, why_size, "there is no memory");
        return -1;
    }
    w->config = *config;
    w->has_key = config->key != NULL;
    w->host.on_proven = on_proven;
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
    *wire = w;
    return 0;
}

void wire_free(struct wire *w, void (*on_freed)(void *context))
{
    struct conn *c;
    w->on_freed = on_freed;
    while ((c = LIST_FIRST(&w->conns)) != NULL) {
        conn_end(c, WIRE_DROPS, "");
    }
    uv_close((uv_handle_t *)&w->listener, on_closed);
    uv_close((uv_handle_t *)&w->timer, on_closed);
    uv_close((uv_handle_t *)&w->sender, on_closed);
    close(w->fd);
    place_close(&w->place);
}
