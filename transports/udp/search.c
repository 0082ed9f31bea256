// SPDX-License-Identifier: MIT
// Two hosts whose routes lead to private networks, and which share a second one:
//
//   0.00 s   b starts, and sends its first packet on the interface of its route.
//   0.25 s   Nobody has responded, so b sends a probe on its other interfaces. a hears it.
//   1.65 s   a has still heard nobody on its own interface. It moves, and joins the group there.
//   3.05 s   b has heard that, and moves too. It has not led yet, because that takes 3 gaps.
#include "search.h"

#include "base/os/backoff.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

enum {
    READS_AT_ONCE = 64,
    // A move waits so long for a member on the interface in use, which has priority. The random
    // part keeps two nodes from exchanging their interfaces.
    MOVE_DELAY_MS = 1200,
    MOVE_JITTER_MS = 400,
    PROMPT_MOVES = 3,
    DOUBLINGS_MAX = 6,
    PROBES = 4,
};

// The last probe outlasts the half minute for which spanning tree may block a new port.
static const uint64_t probe_delays_ms[PROBES] = {250, 750, 1000, 38000};

struct search {
    struct search_owner owner;
    struct udp_indexes interfaces;
    int fd;
    uv_poll_t poll;
    uv_timer_t probe_timer, move_timer;
    int open_handles;
    int probes;              // how many have been scheduled
    unsigned heard_index;    // the interface on which a node was last heard
    union udp_address heard; // that node
};

// --- Probes --------------------------------------------------------------------------------------

static void send_probe(const struct search *search, const char *group)
{
    const struct search_owner *owner = &search->owner;
    struct datagram_header header;
    datagram_write_header(&header, owner->config->incarnation, owner->config->prefix, "");
    uint8_t body[NAME_BYTES + 1 + PACKET_BYTES];
    size_t len = strlen(group) + 1;
    memcpy(body, group, len);
    if (owner->config->is_encrypted) {
        len += owner->config->host_ops->greeting(owner->config->host, group, body + len);
    }
    struct iovec parts[] = {{header.bytes, header.len}, {body, len}};

    for (size_t i = 0; i < search->interfaces.count; i++) {
        if (udp_send_on(search->fd, owner->endpoint, search->interfaces.items[i], parts)) {
            *owner->sent_bytes += udp_header_bytes(&owner->endpoint->address) + header.len + len;
        }
    }
}

static void on_probe_timer(uv_timer_t *timer)
{
    struct search *search = timer->data;
    for (const struct channel_entry *group = *search->owner.groups; group != NULL;
         group = group->next) {
        send_probe(search, group->name);
    }
    if (search->probes < PROBES) {
        uv_timer_start(timer, on_probe_timer, probe_delays_ms[search->probes++], 0);
    }
}

void search_start_probes(struct search *search)
{
    if (search->probes == 0) {
        uv_timer_start(&search->probe_timer, on_probe_timer, probe_delays_ms[search->probes++], 0);
    }
}

// --- Listening -----------------------------------------------------------------------------------

static void on_move_timer(uv_timer_t *timer)
{
    const struct search *search = timer->data;
    struct udp_endpoint there = *search->owner.endpoint;
    struct udp_interface interface;
    char name[IF_NAMESIZE], error_text[HOST_REASON_MAX];

    there.iface = if_indextoname(search->heard_index, name);
    if (there.iface == NULL || !udp_find_interface(&there, &interface, error_text)) {
        return;
    }
    if (udp_is_within_ttl(&there, &interface, &search->heard)) {
        search->owner.found(search->owner.transport, name, &search->heard);
    }
}

static bool is_searched(const struct search *search, unsigned index)
{
    for (size_t i = 0; i < search->interfaces.count; i++) {
        if (search->interfaces.items[i] == index) {
            return true;
        }
    }
    return false;
}

// Takes the group and the packet out of a probe. Returns false if it is malformed.
static bool unwrap_probe(struct datagram *datagram)
{
    size_t name_len = strnlen((const char *)datagram->packet, datagram->packet_len);
    if (name_len == datagram->packet_len) {
        return false;
    }
    datagram->group = datagram->packet;
    datagram->group_len = name_len;
    datagram->packet += name_len + 1;
    datagram->packet_len -= name_len + 1;
    return true;
}

// Whether the datagram is a packet or probe of a joined group, from another host.
static bool shows_member(const struct search *search, const struct arrival *a)
{
    struct datagram datagram;
    if (!is_searched(search, a->index) || datagram_parse(a->bytes, a->len, &datagram) != ACCEPTED) {
        return false;
    }
    if (datagram.group_len == 0 && !unwrap_probe(&datagram)) {
        return false;
    }
    return search->owner.is_from_member(search->owner.transport, &datagram) &&
           !udp_is_own(&a->from);
}

// Packets on two interfaces that lead to no handshake, such as replays, would move the link back
// and forth, and each move ends its roles.
static uint64_t move_delay_ms(unsigned moves)
{
    const uint64_t delay_ms = MOVE_DELAY_MS + jitter_within_ms(MOVE_JITTER_MS);
    if (moves < PROMPT_MOVES) {
        return delay_ms;
    }
    return delay_ms << MIN(moves + 1 - PROMPT_MOVES, DOUBLINGS_MAX);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct search *search = poll->data;
    struct arrival a;
    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_readable); // libuv stops polling after a socket error
    }

    for (int i = 0; i < READS_AT_ONCE && datagram_receive(search->fd, &a); i++) {
        if (!shows_member(search, &a)) {
            continue;
        }
        search->heard_index = a.index;
        search->heard = a.from;
        if (!uv_is_active((uv_handle_t *)&search->move_timer)) {
            const uint64_t delay_ms = move_delay_ms(search->owner.moves);
            uv_timer_start(&search->move_timer, on_move_timer, delay_ms, 0);
        }
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

struct search *search_open(const struct search_owner *owner, const struct udp_indexes *interfaces)
{
    uv_loop_t *loop = owner->config->loop;
    int fd = udp_open_searcher(owner->endpoint, interfaces);
    if (fd < 0) {
        return NULL;
    }
    struct search *search = calloc(1, sizeof *search);
    if (search == NULL || uv_poll_init(loop, &search->poll, fd) != 0) {
        free(search);
        close(fd);
        return NULL;
    }

    search->owner = *owner;
    search->interfaces = *interfaces;
    search->fd = fd;
    uv_timer_init(loop, &search->probe_timer);
    uv_timer_init(loop, &search->move_timer);
    search->poll.data = search->probe_timer.data = search->move_timer.data = search;
    search->open_handles = 3;
    uv_poll_start(&search->poll, UV_READABLE, on_readable);
    return search;
}

bool search_covers(const struct search *search, const struct udp_indexes *interfaces)
{
    return search->interfaces.count == interfaces->count &&
           memcmp(search->interfaces.items, interfaces->items,
                  interfaces->count * sizeof *interfaces->items) == 0;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct search *search = handle->data;
    if (--search->open_handles == 0) {
        free(search);
    }
}

void search_close(struct search *search)
{
    if (search != NULL) {
        uv_close((uv_handle_t *)&search->poll, on_handle_closed);
        uv_close((uv_handle_t *)&search->probe_timer, on_handle_closed);
        uv_close((uv_handle_t *)&search->move_timer, on_handle_closed);
        close(search->fd);
    }
}
