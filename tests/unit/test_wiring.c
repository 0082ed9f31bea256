// SPDX-License-Identifier: MIT
// Tests what the library adds to the election engine: metadata, encryption, redundant transports,
// the witness, and warnings. Up to three whole nodes with the default times share a bus in memory,
// which has the topics of an MQTT broker. The clock and the random numbers are simulated.
#include "asyncactor/client.h"
#include "asyncactor/presence.h"
#include "asyncactor/sharding.h"
#include "asyncactor/voting.h"
#include "base/util/hash.h"
#include "harness/test.h"
#include "lib/group/group.h"
#include "lib/link/link.h"
#include "transports/transports.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define RECORDS "actor/@/"
#define APPEND(text, ...) snprintf((text) + strlen(text), TEXT_MAX - strlen(text), __VA_ARGS__)
#define ASSERT_COUNT(text, part, n) ck_assert_msg(count(text, part) == (n), "%.3000s", text)

enum { NODES = 3, WITNESS = 2, QUEUE_MAX = 64, TEXT_MAX = 1 << 16 };
enum { BROKER, DATAGRAMS, SEALED, REDUNDANT, KINDS };

// A node's connection to the bus 0 or 1, or to the witness.
struct actor_transport {
    uv_idle_t closing; // must come first
    struct actor_transport_config config;
    int bus, error; // `error`: the result of each send
    bool is_up;
    char record[2048];
    const struct transport_lease_ops *lease_ops;
    void *link; // their argument
};

static struct host {
    struct actor_link_config *link_config;
    struct actor_config *config;
    struct actor_link *link;
    struct actor *actor;
    struct actor_transport ports[WITNESS + 1];
    char events[TEXT_MAX], warnings[TEXT_MAX]; // a line for each
} nodes[NODES], *const a = nodes, *const b = nodes + 1, *const c = nodes + 2;

static struct packet {
    struct actor_transport *from;
    int64_t sent_ns;
    size_t len;
    char channel[32], bytes[MESSAGE_MAX_BYTES + 1];
} queue[QUEUE_MAX];

static size_t queued;
static char requests[TEXT_MAX]; // for metadata, on a topic or in a packet that is not encrypted
static const char *lost_text;   // the bus loses each packet that contains this text
static size_t lost_above;       // and each that is longer
static int64_t now_ns;
static uint64_t seed;
static int key_fd;
static size_t fds_before;

// --- Replacements of libc's functions, for the library too ---------------------------------------

int clock_gettime(clockid_t clock, struct timespec *now)
{
    now_ns += 1000; // successive readings must differ
    now->tv_sec = (time_t)(now_ns / NS_PER_S) + (clock == CLOCK_REALTIME ? 1800000000 : 0);
    now->tv_nsec = (long)(now_ns % NS_PER_S);
    return 0;
}

// run_for() makes this descriptor readable. The kernel refuses to set a time on it.
int timerfd_create(int clock, int flags)
{
    (void)clock, (void)flags;
    return eventfd(0, EFD_NONBLOCK);
}

ssize_t getrandom(void *buffer, size_t len, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < len; i++) {
        ((uint8_t *)buffer)[i] = (uint8_t)hash_mix(++seed);
    }
    return (ssize_t)len;
}

// --- The bus -------------------------------------------------------------------------------------

#define HOST(port, call, ...) (port)->config.host_ops->call((port)->config.host, __VA_ARGS__)

static int port_open(struct actor_transport **port, const struct actor_transport_config *config,
                     char *why, size_t why_size)
{
    (void)why, (void)why_size;
    int bus = config->host_ops->message == NULL ? WITNESS : config->port - 1;
    *port = &nodes[config->name[0] - 'a'].ports[bus];
    **port = (struct actor_transport){.config = *config, .bus = bus};
    return 0;
}

static int port_send(struct actor_transport *port, const char *to, const void *bytes, size_t len)
{
    if (port->error == 0 && port->is_up) {
        struct packet *packet = &queue[queued++];
        ck_assert_uint_lt(queued, QUEUE_MAX);
        *packet = (struct packet){.from = port, .sent_ns = clock_boottime_ns(), .len = len};
        snprintf(packet->channel, sizeof packet->channel, "%s", to);
        memcpy(packet->bytes, bytes, len);
    }
    return port->error;
}

static int port_publish(struct actor_transport *port, const char *topic, const void *bytes,
                        size_t len, bool retain)
{
    (void)retain;
    return port_send(port, topic, bytes, len);
}

static int port_announce(struct actor_transport *port, const char *about)
{
    char topic[32];
    snprintf(topic, sizeof topic, RECORDS "%s", port->config.name);
    memmove(port->record, about, strlen(about) + 1);
    return port_send(port, topic, about, strlen(about));
}

static void port_prove(struct actor_transport *port)
{
    port_send(port, "", "", 0);
}

static int port_join(struct actor_transport *port, const char *group)
{
    (void)group;
    if (port->bus == WITNESS) {
        queue[queued++] = (struct packet){.from = port, .channel = "connect"};
    }
    return 0;
}

static void port_leave(struct actor_transport *port, const char *group)
{
    (void)group;
    port->is_up &= port->bus != WITNESS;
}

static void on_closed(uv_handle_t *handle)
{
    const struct actor_transport_config *config = &((struct actor_transport *)handle)->config;
    config->host_ops->closed(config->host);
}

static void port_close(struct actor_transport *port, bool orderly)
{
    (void)orderly;
    port->is_up = false;
    uv_idle_init(port->config.loop, &port->closing);
    uv_close((uv_handle_t *)&port->closing, on_closed);
}

static const char *const schemes[] = {"bus", NULL};
static struct actor_transport_ops ops = {.schemes = schemes,
                                         .echoes = true,
                                         .open = port_open,
                                         .join = port_join,
                                         .leave = port_leave,
                                         .send = port_send,
                                         .prove = port_prove,
                                         .close = port_close};

// The linker's --wrap makes the bus a built-in transport, since only those can be a witness.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
const struct actor_transport_info *__wrap_actor_transport_describe(const char *url);
const struct actor_transport_info *__wrap_actor_transport_describe(const char *url)
{
    static const struct actor_transport_info info = {.ops = &ops, .witness = &ops};
    (void)url;
    return &info;
}

// The library gives these callbacks only to the MQTT transport.
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(transport_watch_leases) __wrap_transport_watch_leases;
void __wrap_transport_watch_leases(const struct actor_transport_ops *port_ops,
                                   struct actor_transport *port,
                                   const struct transport_lease_ops *lease_ops, void *link)
{
    (void)port_ops;
    port->lease_ops = lease_ops;
    port->link = link;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static void set_state(struct actor_transport *port, bool is_up)
{
    port->is_up = is_up;
    if (is_up) {
        port->config.host_ops->up(port->config.host);
    } else {
        HOST(port, down, "no cable");
    }
}

static void deliver_to(struct actor_transport *to, const struct packet *packet)
{
    if (strcmp(packet->channel, "connect") == 0) {
        set_state(to, false); // all voters have one client identifier
    } else if (strcmp(packet->channel, RECORDS) == 0) {
        if (strchr(packet->bytes, to->config.name[0]) != NULL) {
            port_announce(to, to->record);
        }
    } else if (strncmp(packet->channel, RECORDS, strlen(RECORDS)) == 0) {
        const char *name = packet->channel + strlen(RECORDS);
        HOST(to, peer, NULL, &(struct actor_transport_peer){name, 0, true, packet->bytes});
    } else if (packet->len > 0) {
        HOST(to, message, packet->channel, packet->bytes, packet->len);
    }
}

static void deliver(const struct packet *packet)
{
    struct actor_transport *from = packet->from;
    const char *request = memmem(packet->bytes, packet->len, "about?", strlen("about?"));
    if (request != NULL || strcmp(packet->channel, RECORDS) == 0) {
        APPEND(requests, "%s\n", request != NULL ? request : packet->bytes);
    }

    bool is_lost = lost_text && memmem(packet->bytes, packet->len, lost_text, strlen(lost_text));
    is_lost = is_lost || packet->len > lost_above;
    for (struct host *node = nodes; node < nodes + NODES && !is_lost; node++) {
        if (node->ports[from->bus].is_up) {
            deliver_to(&node->ports[from->bus], packet);
        }
    }
    if (strcmp(packet->channel, "connect") == 0) {
        set_state(from, true);
    } else if (ops.proves && from->is_up) {
        HOST(from, proof, packet->sent_ns);
    }
}

// Packets take no time. The timers of libuv have a resolution of 100 ms here.
static void run_for(double seconds)
{
    const int64_t end_ns = now_ns + (int64_t)(seconds * NS_PER_S);
    while (now_ns < end_ns) {
        int64_t next_ns = now_ns + 100 * NS_PER_MS;
        for (struct host *node = nodes; node < nodes + NODES; node++) {
            if (node->link != NULL && node->link->timer.at_ns <= now_ns) {
                eventfd_write(node->link->timer.fd, 1);
            }
            actor_link_dispatch(node->link);
        }
        for (size_t i = 0; i < queued; i++) {
            deliver(&queue[i]);
        }
        queued = 0;
        for (struct host *node = nodes; node < nodes + NODES; node++) {
            next_ns = node->link != NULL ? MIN(next_ns, node->link->timer.at_ns) : next_ns;
        }
        now_ns = MAX(now_ns, next_ns);
    }
}

// --- The nodes -----------------------------------------------------------------------------------

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct host *node = context;
    const char *who = event->member != NULL ? event->member : event->url;
    if (event->type == ACTOR_EVENT_LEAVE) {
        char leader[NAME_MAX_BYTES + 1];
        actor_steady_leader(actor, leader, sizeof leader);
        ck_assert_str_ne(leader, event->member);
    }
    APPEND(node->events, "%s %s %s%s%s\n", actor_event_name(event->type), who != NULL ? who : "-",
           event->reason != NULL ? event->reason : "-", event->again ? " again" : "",
           event->is_tentative ? " tentative" : "");
}

static void on_log(void *context, enum actor_log_level level, const char *line)
{
    (void)level;
    APPEND(((struct host *)context)->warnings, "%s\n", line);
}

static int count(const char *text, const char *part)
{
    const char *found = strstr(text, part);
    return found != NULL ? 1 + count(found + 1, part) : 0;
}

static size_t count_fds(void)
{
    glob_t found;
    ck_assert_int_eq(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    size_t total = found.gl_pathc;
    globfree(&found);
    return total;
}

static void set_up(void)
{
    uv_default_loop(); // libuv's first loop opens descriptors for the whole process
    fds_before = count_fds();
    lost_above = SIZE_MAX;
    now_ns = 1000 * NS_PER_S;
    seed = queued = 0;
    lost_text = NULL;
    requests[0] = '\0';
    key_fd = memfd_create("key", 0);
    dprintf(key_fd, "%064d\n", 1);
    for (struct host *node = nodes; node < nodes + NODES; node++) {
        *node = (struct host){.link_config = actor_link_config_new(), .config = actor_config_new()};
        actor_link_config_set_name(node->link_config, (char[]){(char)('a' + (node - nodes)), 0});
        actor_link_config_set_address(node->link_config, "127.0.0.1");
        actor_link_config_set_log(node->link_config, ACTOR_LOG_WARNING, on_log, node);
        actor_config_set_final_leave(node->config, on_event, node);
    }
}

static void tear_down(void)
{
    for (struct host *node = nodes; node < nodes + NODES; node++) {
        actor_free(node->actor);
        actor_link_free(node->link);
        actor_config_free(node->config);
        actor_link_config_free(node->link_config);
    }
    close(key_fd);
    ck_assert_uint_eq(count_fds(), fds_before);
}

// Connects the node, which joins the group only then, and lets some time pass.
static void start(struct host *node, int kind, double seconds)
{
    char keys[32];
    ops.proves = ops.lingers = kind != DATAGRAMS;
    ops.publish = kind != DATAGRAMS ? port_publish : NULL;
    ops.announce = kind != DATAGRAMS ? port_announce : NULL;
    snprintf(keys, sizeof keys, "/proc/self/fd/%d", key_fd);
    actor_link_config_set_keys(node->link_config, kind >= SEALED ? keys : NULL);
    actor_link_config_set_transport(node->link_config, &ops);
    actor_link_config_set_url(node->link_config, "bus://h:1");
    if (kind == REDUNDANT) {
        actor_link_config_add_url(node->link_config, "bus://h:2");
    }
    ck_assert_int_eq(actor_link_new(&node->link, node->link_config), ACTOR_OK);

    for (int bus = 0; bus <= (kind == REDUNDANT); bus++) {
        set_state(&node->ports[bus], true);
    }
    ck_assert_int_eq(actor_new(&node->actor, node->link, node->config, on_event, node), ACTOR_OK);
    run_for(seconds);
}

// Checks the steady leader that the node reports, and its number of members and of indexes.
static void assert_group(const struct host *node, const char *leader, uint32_t members)
{
    char name[NAME_MAX_BYTES + 1];
    uint32_t total;
    actor_steady_leader(node->actor, name, sizeof name);
    ck_assert_str_eq(name, leader);
    ck_assert_int_eq(actor_steady_until(node->actor) > 0, leader[0] == 'a' + (node - nodes));
    ck_assert_uint_eq(actor_members(node->actor, NULL, NULL), members);
    ck_assert_uint_gt(actor_index(node->actor, &total), 0);
    ck_assert_uint_eq(total, members);
}

static bool has_metadata(const struct host *node, const char *other)
{
    char about[2048];
    return actor_peer_about(node->link, other, about, sizeof about) > 0;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("wiring");

TEST(group_forms_quietly_and_replaces_a_silent_leader, .loops = KINDS)
{
    start(a, _i, 30);
    start(b, _i, 30);
    start(c, _i, 30);
    for (const struct host *node = nodes; node < nodes + NODES; node++) {
        assert_group(node, "a", 3);
        ck_assert(has_metadata(node, node == a ? "c" : "a"));
        ck_assert_str_eq(node->warnings, "");
        ASSERT_COUNT(node->events, "transport-up", _i == REDUNDANT ? 2 : 0);
        for (unsigned reason = 0; reason < actor_drop_reasons(); reason++) {
            ck_assert_uint_eq(actor_dropped(node->actor, reason), 0);
        }
    }
    ASSERT_COUNT(a->events, "\nsteady - -\n", 1); // all renewals have `again`
    ck_assert_int_gt(count(a->events, "\nsteady - - again\n"), 0);

    if (_i == REDUNDANT) { // rule B1
        set_state(&a->ports[0], false);
        run_for(30);
        ASSERT_COUNT(a->events, "transport-down bus://h:1 no cable\n", 1);
        ASSERT_COUNT(a->events, "unsteady", 0);
    }

    a->ports[0].is_up = a->ports[1].is_up = false;
    run_for(70);
    const char *leader = actor_steady_until(b->actor) > 0 ? "b" : "c";
    assert_group(b, leader, 2);
    assert_group(c, leader, 2);
    ASSERT_COUNT(b->events, "leave a expired\n", 1);
    ck_assert_int_eq(has_metadata(b, "a"), _i == BROKER); // its record stays
    ck_assert_uint_eq(actor_index(a->actor, NULL) > 0, _i == DATAGRAMS);
}

// Rule S7. The bus loses a's metadata: always, or in runs 2 and 3 only before the first request.
TEST(missing_metadata_is_requested_up_to_three_times, .loops = 4)
{
    const int kind = _i % 2 == 0 ? BROKER : DATAGRAMS;
    lost_text = "\"uuid\"";
    actor_link_config_set_uuid(a->link_config, "1");
    start(a, kind, 30);
    start(b, kind, 1.45);
    lost_text = _i < 2 ? lost_text : NULL;
    run_for(30);
    ASSERT_COUNT(requests, kind == BROKER ? "[\"a\"]\n" : "about?/a/", _i < 2 ? 3 : 1);
    ck_assert_int_eq(has_metadata(b, "a"), _i >= 2);
}

TEST(encrypted_group_requests_missing_metadata_too)
{
    char text[201] = "";
    lost_above = sizeof text;
    actor_link_config_set_tag(a->link_config, "k", memset(text, 'x', sizeof text - 1));
    start(a, SEALED, 30);
    start(b, SEALED, 3);
    ck_assert(!has_metadata(b, "a"));
    lost_above = SIZE_MAX;
    run_for(5);
    ck_assert(has_metadata(b, "a"));
}

// A transport may repeat its test packet, which must not count as a replay.
TEST(encrypted_test_packets_are_ignored)
{
    char packet[MESSAGE_MAX_BYTES];
    start(a, SEALED, 30);
    start(b, SEALED, 30);
    for (int i = 0; i < 2; i++) {
        const char *channel = i == 0 ? "default" : b->actor->views;
        size_t len = HOST(&b->ports[0], greeting, channel, packet);
        port_send(&b->ports[0], channel, packet, len);
        port_send(&b->ports[0], channel, packet, len);
    }
    run_for(1);
    for (unsigned reason = 0; reason < actor_drop_reasons(); reason++) {
        ck_assert_uint_eq(actor_dropped(a->actor, reason), 0);
    }
}

// Rule K6: the transport's report is not authenticated. Only in run 1 is it true.
TEST(reported_loss_in_an_encrypted_group_is_verified, .loops = 2)
{
    start(b, SEALED, 30); // the steady leader
    start(a, SEALED, 30);
    b->ports[0].is_up = _i == 0;
    HOST(&a->ports[0], peer, NULL, &(struct actor_transport_peer){.name = "b"});
    run_for(5);
    ASSERT_COUNT(a->events, "leave b lost\n", _i);
}

// The time for a response does not run while the broker has not acknowledged the challenge.
TEST(stalled_broker_does_not_confirm_a_reported_loss)
{
    start(a, SEALED, 30);
    start(b, SEALED, 30);
    a->ports[0].is_up = false;
    HOST(&a->ports[0], peer, NULL, &(struct actor_transport_peer){.name = "b"});
    run_for(3);
    a->ports[0].is_up = true;
    run_for(10);
    ASSERT_COUNT(a->events, "leave b", 0);
}

// Rule L3. All errors but the first also occur when only the other nodes are dead.
static const int send_errors[] = {EPERM, EHOSTUNREACH, ENETUNREACH, EDESTADDRREQ, ENOKEY};

TEST(leader_steps_down_only_if_its_own_host_refuses_packets, .loops = 5)
{
    start(a, DATAGRAMS, 30);
    a->ports[0].error = -send_errors[_i];
    run_for(30);
    ASSERT_COUNT(a->events, "unsteady", _i == 0);
}

TEST(voter_that_loses_its_partner_leads_only_with_the_witness, .loops = 2)
{
    for (struct host *node = a; node <= b; node++) {
        actor_config_add_voter(node->config, "a");
        actor_config_add_voter(node->config, "b");
        start(node, BROKER, 30);
    }
    assert_group(b, "a", 2);
    for (int i = 0; i < 2; i++) { // the result allows a move to another address (rule U7)
        ck_assert(HOST(&a->ports[WITNESS], probed, "no route", false));
        ck_assert_str_eq(a->warnings, "default: cannot reach the witness bus://h:1: no route\n");
    }

    a->ports[0].is_up = false;
    a->ports[WITNESS].error = -EIO;
    b->ports[WITNESS].error = _i == 0 ? -EIO : 0;
    run_for(30);
    ck_assert_int_eq(actor_steady_until(a->actor), 0);
    ck_assert_int_eq(actor_steady_until(b->actor) > 0, _i);
    ck_assert(!HOST(&b->ports[WITNESS], probed, "no route", false));
}

static const struct {
    int lease_s, action_s, n_hosts; // of b; a has a lease of 10 s
    const char *warning;            // a part of it
} mistakes[] = {
    {10, 4, 10, ""},
    {10, 5, 10, "action of 5 s, which must fit into the keepalive of 5 s (setting `keepalive`"},
    {10, 10, 10, "must fit into the lease of 10 s and the keepalive of 5 s ("},
    {4, 1, 10, "the steady leader a has a lease of 10 s, and this node one of 4 s"},
    {10, 0, 10, "the agent a leads, and this program has not asked for the role"},
    {10, 1, 7, "with nodes 3, n_hosts 7, but the group uses nodes 5, n_hosts 10 (from a)"},
};

TEST(program_gets_one_warning_for_a_mistake, .loops = sizeof mistakes / sizeof *mistakes)
{
    bool is_same_job = mistakes[_i].lease_s != 10;
    actor_link_config_set_agent(a->link_config, !is_same_job);
    actor_config_set_nodes(b->config, mistakes[_i].n_hosts / 2);
    actor_config_set_n_hosts(b->config, mistakes[_i].n_hosts);
    for (struct host *node = a; node <= b; node++) {
        actor_config_set_lease(node->config, (node == a ? 10 : mistakes[_i].lease_s) * NS_PER_S);
        start(node, BROKER, node == a ? 30 : 0);
    }
    if (is_same_job) {
        actor_may_act(a->actor, ACTOR_ROLE_STEADY, NS_PER_S);
    }
    if (mistakes[_i].action_s > 0) {
        actor_may_act(b->actor, ACTOR_ROLE_STEADY, mistakes[_i].action_s * NS_PER_S);
    }
    run_for(40);
    ASSERT_COUNT(b->warnings, "\n", _i > 0);
    ck_assert_msg(strstr(b->warnings, mistakes[_i].warning) != NULL, "%s", b->warnings);
}

// The manual's advice for actions of up to 10 s.
TEST(long_action_needs_the_keepalive_besides_the_lease, .loops = 2)
{
    bool has_keepalive = _i == 1;
    actor_config_set_lease(a->config, 23 * NS_PER_S);
    if (has_keepalive) {
        actor_link_config_set_keepalive(a->link_config, 23 * NS_PER_S);
    }
    start(a, BROKER, 0);
    actor_may_act(a->actor, ACTOR_ROLE_STEADY, 10 * NS_PER_S);
    run_for(60);
    for (int second = 0; second < 30; second++) {
        ck_assert(actor_may_act(a->actor, ACTOR_ROLE_STEADY, 10 * NS_PER_S) == has_keepalive);
        run_for(1);
    }
    ASSERT_COUNT(a->warnings, "actor_link_config_set_keepalive()", !has_keepalive);
    ASSERT_COUNT(a->warnings, "lease", 0);
}

// Asks for a step every 10 ms. Returns the time from the end of a's last step to b's first one.
static int64_t pause_of_move_ns(uint32_t shard, int64_t step_ns)
{
    int64_t step_end_ns = 0;
    while (!actor_shard_may_act(b->actor, shard, 0)) {
        if (actor_shard_may_act(a->actor, shard, step_ns)) {
            step_end_ns = now_ns + step_ns;
        }
        run_for(0.01);
    }
    ck_assert_int_gt(step_end_ns, 0);
    return now_ns - step_end_ns;
}

TEST(allowed_step_ends_before_the_next_owner_starts, .loops = 2)
{
    start(a, BROKER, 0);
    actor_set_shards(a->actor, "2");
    run_for(10);
    start(b, BROKER, 0);
    actor_set_shards(b->actor, "2");
    int64_t pause_ns = pause_of_move_ns(1, (_i + 1) * NS_PER_S);
    ck_assert_int_ge(pause_ns, 0);
    ck_assert_int_le(pause_ns, 400 * NS_PER_MS);
}

static void disable_on_log(void *context, enum actor_log_level level, const char *line)
{
    on_log(context, level, line);
    actor_disable(a->actor);
}

TEST(line_of_the_transport_reaches_the_log_callback_whose_request_runs_at_once)
{
    actor_link_config_set_log(a->link_config, ACTOR_LOG_WARNING, disable_on_log, a);
    start(a, BROKER, 30);
    HOST(&a->ports[0], log, ACTOR_LOG_WARNING, "100%s");
    ck_assert_str_eq(a->warnings, "100%s\n");
    actor_link_dispatch(a->link);
    ASSERT_COUNT(a->events, "unsteady", 1);
}

// --- The lease -----------------------------------------------------------------------------------

static void ask_for_the_role(struct actor *actor)
{
    actor_may_act(actor, ACTOR_ROLE_STEADY, 0);
}

CASE("L1: the default lease");

static const struct {
    bool is_minimal, is_metered, sets_0;
    int cycle_ms, gap_ms, lease_ms;
} default_leases[] = {
    {false, false, false, 10000, 1500, 10000}, {true, false, false, 10000, 1500, 23000},
    {false, true, false, 10000, 1500, 23000},  {false, false, true, 10000, 1500, 23000},
    {false, false, false, 2000, 300, 4600},    {false, false, false, 60000, 6000, 12000},
};

TEST(program_has_a_lease_of_10_s_unless_it_saves_traffic,
     .loops = sizeof default_leases / sizeof *default_leases)
{
    actor_link_config_set_minimal(a->link_config, default_leases[_i].is_minimal);
    actor_link_config_set_metered(a->link_config, default_leases[_i].is_metered);
    actor_config_set_cycle(a->config, default_leases[_i].cycle_ms * NS_PER_MS);
    actor_config_set_gap(a->config, default_leases[_i].gap_ms * NS_PER_MS);
    if (default_leases[_i].sets_0) {
        actor_config_set_lease(a->config, 0);
    }
    start(a, BROKER, 1);
    ck_assert_int_eq(actor_awaited_lease(a->actor), default_leases[_i].lease_ms * NS_PER_MS);
}

CASE("L1: leases in presence records");

// The keepalive is 5 s.
TEST(node_that_has_asked_states_the_lesser_of_its_lease_and_its_keepalive, .loops = 2)
{
    actor_config_set_lease(a->config, (_i == 0 ? 3 : 10) * NS_PER_S);
    start(a, BROKER, 5);
    ASSERT_COUNT(a->ports[0].record, "leases", 0);
    ask_for_the_role(a->actor);
    run_for(2);
    ASSERT_COUNT(a->ports[0].record, _i == 0 ? "\"leases\":[3000]" : "\"leases\":[5000]", 1);
}

TEST(leases_are_stated_in_the_order_of_the_groups)
{
    struct actor *others[2];
    start(a, BROKER, 0);
    for (int i = 0; i < 2; i++) {
        actor_config_set_group(a->config, i == 0 ? "g" : "h");
        ck_assert_int_eq(actor_new(&others[i], a->link, a->config, on_event, a), ACTOR_OK);
    }
    ask_for_the_role(others[0]);
    run_for(5);
    ASSERT_COUNT(a->ports[0].record, "\"leases\":[0,5000]", 1);
    ASSERT_COUNT(a->ports[0].record, ",\"g\",", 1);
    actor_free(others[0]);
    actor_free(others[1]);
}

// The metadata of run 1 travels in packets, so it ends with the node's connection.
TEST(lease_is_not_stated_by_a_voter_or_without_a_broker, .loops = 2)
{
    char about[2048];
    for (struct host *node = a; node <= b; node++) {
        if (_i == 0) {
            actor_config_add_voter(node->config, "a");
            actor_config_add_voter(node->config, "b");
        }
        start(node, _i == 0 ? BROKER : DATAGRAMS, 0);
        ask_for_the_role(node->actor);
    }
    run_for(30);
    ck_assert_int_gt(actor_peer_about(b->link, "a", about, sizeof about), 0);
    ASSERT_COUNT(about, "leases", 0);
}

// Connects b again. As a broker does, the bus first delivers these records of a and c, or NULL.
static void reconnect_b(const char *of_a, const char *of_c)
{
    set_state(&b->ports[0], false);
    if (of_a != NULL) {
        HOST(&b->ports[0], peer, NULL, &(struct actor_transport_peer){"a", 0, true, of_a});
    }
    if (of_c != NULL) {
        HOST(&b->ports[0], peer, NULL, &(struct actor_transport_peer){"c", 0, true, of_c});
    }
    set_state(&b->ports[0], true);
}

TEST(newcomer_waits_for_the_lease_that_a_silent_leader_has_stated, .loops = 2)
{
    const int kind = _i == 0 ? BROKER : SEALED;
    actor_link_config_set_keepalive(a->link_config, 30 * NS_PER_S);
    actor_config_set_lease(a->config, 20 * NS_PER_S);
    start(a, kind, 0);
    ask_for_the_role(a->actor);
    run_for(30);
    a->ports[0].is_up = false;

    start(b, kind, 0);
    ask_for_the_role(b->actor);
    reconnect_b(a->ports[0].record, NULL);
    run_for(21.4);
    ck_assert_int_eq(actor_steady_until(b->actor), 0);
    run_for(1);
    ck_assert_int_gt(actor_steady_until(b->actor), 0);
}

// The reader is in the group "default", and has a lease of 10 s.
#define RECORD(groups, leases) "{\"incarnation\":7,\"groups\":" groups ",\"leases\":" leases "}"

static const struct {
    const char *of_a, *of_c;
    int awaited_s;
} records[] = {
    {RECORD("[\"default\"]", "[20000]"), RECORD("[\"default\"]", "[15000]"), 20},
    {RECORD("[\"default\"]", "[15000]"), RECORD("[\"default\"]", "[20000]"), 20},
    {RECORD("[\"default\"]", "[5000]"), NULL, 10},
    {RECORD("[\"g\",\"default\"]", "[20000,15000]"), NULL, 15},
    {RECORD("[\"g\",\"default\"]", "[20000]"), NULL, 10},
    {RECORD("[\"g\"]", "[20000]"), NULL, 10},
    {RECORD("[7,\"default\"]", "[20000,15000]"), NULL, 15},
    {RECORD("[\"default\"]", "[9223372036854775807]"), NULL, 23},
    {RECORD("[\"default\"]", "[-9223372036854775807]"), NULL, 10},
    {RECORD("[\"default\"]", "[\"20000\"]"), NULL, 10},
    {RECORD("[\"default\"]", "[20000.5]"), NULL, 10},
    {RECORD("[\"default\"]", "[[20000]]"), NULL, 10},
    {RECORD("[\"default\"]", "20000"), NULL, 10},
    {RECORD("[\"default\"]", "{\"default\":20000}"), NULL, 10},
    {RECORD("\"default\"", "[20000]"), NULL, 10},
    {RECORD("[\"default\"]", "[20000"), NULL, 10},
};

TEST(longest_valid_lease_of_the_own_group_is_awaited, .loops = sizeof records / sizeof *records)
{
    start(b, BROKER, 1);
    reconnect_b(records[_i].of_a, records[_i].of_c);
    ck_assert_int_eq(actor_awaited_lease(b->actor), records[_i].awaited_s * NS_PER_S);
}

TEST(record_from_before_the_connection_states_no_lease)
{
    start(b, BROKER, 1);
    reconnect_b(records[0].of_a, NULL);
    reconnect_b(NULL, NULL);
    ck_assert_int_eq(actor_awaited_lease(b->actor), 10 * NS_PER_S);
}

TEST(group_that_is_joined_later_awaits_the_stated_lease_too)
{
    struct actor *later;
    start(b, BROKER, 1);
    reconnect_b(RECORD("[\"g\"]", "[20000]"), NULL);
    actor_config_set_group(b->config, "g");
    ck_assert_int_eq(actor_new(&later, b->link, b->config, on_event, b), ACTOR_OK);
    run_for(1);
    ck_assert_int_eq(actor_awaited_lease(later), 20 * NS_PER_S);
    actor_free(later);
}

CASE("L3: lost heartbeats");

// Lets a lead with a lease of 3 s, and send one heartbeat that bus 0 loses. Returns its `until`.
static int64_t lose_a_heartbeat(int kind)
{
    actor_config_set_lease(a->config, 3 * NS_PER_S);
    start(a, kind, 30);
    if (kind == REDUNDANT) {
        set_state(&a->ports[1], false);
        run_for(5);
    }

    a->ports[0].is_up = false;
    int64_t until_ns = actor_steady_until(a->actor);
    ck_assert_int_gt(until_ns, 0);
    run_for((double)(until_ns - now_ns) / NS_PER_S - 1.4);
    ck_assert_int_eq(actor_steady_until(a->actor), until_ns);
    return until_ns;
}

// The transport reports a loss on the channel of the heartbeats, or on that of the beacons.
TEST(acknowledgement_does_not_cover_a_heartbeat_that_is_reported_as_lost, .loops = 2)
{
    struct actor_transport *port = &a->ports[0];
    int64_t until_ns = lose_a_heartbeat(BROKER);
    port->lease_ops->lost(port->link, _i == 0 ? a->actor->views : "default", now_ns);
    HOST(port, proof, clock_boottime_ns());
    ck_assert_int_eq(actor_steady_until(a->actor) > until_ns, _i == 1);
}

TEST(transport_that_connects_acknowledges_no_earlier_heartbeat)
{
    int64_t until_ns = lose_a_heartbeat(REDUNDANT);
    set_state(&a->ports[1], true);
    set_state(&a->ports[0], false);
    HOST(&a->ports[1], proof, clock_boottime_ns());
    ck_assert_int_eq(actor_steady_until(a->actor), until_ns);
}

CASE("J1: a leader in a crowd");

TEST(transport_learns_whether_a_lease_outlasts_its_outage)
{
    const struct actor_transport *port = &a->ports[0];
    start(a, BROKER, 1);
    ck_assert(!port->lease_ops->has_role(port->link));
    run_for(30);
    set_state(&a->ports[0], false);
    ck_assert(port->lease_ops->has_role(port->link));
    run_for(10);
    ck_assert(!port->lease_ops->has_role(port->link));
}

CASE("S10: turns go to those who use them");

// Starts a and b as agents that can spare their turns, and c as a program of the full API.
static void start_two_agents_and_a_program(int kind)
{
    for (struct host *node = a; node <= c; node++) {
        actor_link_config_set_minimal(node->link_config, true);
        actor_link_config_set_agent(node->link_config, node != c);
        actor_config_set_confirmed(node->config, false);
        start(node, kind, 0);
        // A broker would have retained the earlier nodes' records.
        for (struct host *other = a; other < node && kind != DATAGRAMS; other++) {
            port_announce(&other->ports[0], other->ports[0].record);
        }
        if (node != c) {
            group_set_turn_need(node->actor, TURNS_SPARE);
        }
        run_for(40);
    }
}

// Runs the group, and returns the turns of both agents in that time.
static int count_agents_turns(double seconds)
{
    a->events[0] = b->events[0] = c->events[0] = '\0';
    run_for(seconds);
    return count(a->events, "\ntag ") + count(b->events, "\ntag ");
}

static void note_unready(void *count, const struct actor_other *other)
{
    *(int *)count += other->is_unready;
}

static int count_unready(const struct host *node)
{
    int unready = 0;
    actor_others(node->actor, note_unready, &unready);
    return unready;
}

TEST(agents_leave_the_turns_to_a_program_only_on_one_broker, .loops = KINDS)
{
    start_two_agents_and_a_program(_i);
    int turns = count_agents_turns(100);
    ck_assert_int_eq(turns == 0, _i == BROKER || _i == SEALED);
    ck_assert_int_ge(turns + count(c->events, "\ntag "), 10);
}

// A silent node is forgotten after 12 minutes here, unless a record or a response keeps it.
TEST(agents_without_turns_stay_members, .loops = 2)
{
    start_two_agents_and_a_program(_i == 0 ? BROKER : SEALED);
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(count_agents_turns(600), 0);
        for (const struct host *node = a; node <= c; node++) {
            ASSERT_COUNT(node->events, "leave", 0);
            ck_assert_str_eq(node->warnings, "");
        }
    }
}

TEST(agent_that_restarts_after_a_long_silence_is_not_new)
{
    start_two_agents_and_a_program(BROKER);
    count_agents_turns(900);
    actor_free(a->actor);
    run_for(30);
    ck_assert_int_eq(actor_new(&a->actor, a->link, a->config, on_event, a), ACTOR_OK);
    run_for(5);
    ASSERT_COUNT(b->events, "join a returned", 1);
}

TEST(agents_return_when_the_program_leaves_or_is_not_ready, .loops = 2)
{
    start_two_agents_and_a_program(BROKER);
    if (_i == 0) {
        actor_free(c->actor);
        c->actor = NULL;
    } else {
        actor_disable(c->actor);
    }
    ck_assert_int_gt(count_agents_turns(8), 0);
    ck_assert_int_ge(count_agents_turns(100), 10);
}

// A station misses the beacons after 27.5 s. The silent program is still a member at the end.
TEST(agents_return_for_good_when_the_program_falls_silent)
{
    start_two_agents_and_a_program(BROKER);
    for (uint64_t beacons = actor_beacons_sent(c->actor);
         beacons == actor_beacons_sent(c->actor);) {
        run_for(0.1);
    }
    run_for(0.1);
    c->ports[0].is_up = false;
    ck_assert_int_gt(count_agents_turns(27), 0);
    count_agents_turns(60);
    ck_assert_int_gt(count(a->events, "\ntag "), 1);
    ck_assert_int_gt(count(b->events, "\ntag "), 1);
    ck_assert_uint_eq(actor_members(a->actor, NULL, NULL), 3);
}

TEST(agent_that_needs_its_turns_returns, .loops = 4)
{
    start_two_agents_and_a_program(BROKER);
    if (_i == 2) {
        actor_set_shards(a->actor, "4");
    } else if (_i == 3) {
        group_seek_python(a->actor, true);
    } else {
        group_set_turn_need(a->actor, _i == 0 ? TURNS_KEPT : TURNS_USED);
    }
    count_agents_turns(100);
    ck_assert_int_ge(count(a->events, "\ntag "), 4);
    ASSERT_COUNT(b->events, "\ntag ", 0);
    ASSERT_COUNT(a->ports[0].record, "\"turns\":true", _i == 1);
}

TEST(program_without_a_use_counts_once_it_asks_for_the_turn)
{
    start_two_agents_and_a_program(BROKER);
    group_set_turn_need(c->actor, TURNS_KEPT);
    ck_assert_int_ge(count_agents_turns(100), 4);
    actor_may_act(c->actor, ACTOR_ROLE_TURN, 0);
    run_for(60);
    ck_assert_int_eq(count_agents_turns(100), 0);
}

TEST(use_of_turns_counts_only_in_its_own_group)
{
    struct actor *other;
    start_two_agents_and_a_program(BROKER);
    actor_config_set_group(c->config, "other");
    ck_assert_int_eq(actor_new(&other, c->link, c->config, NULL, NULL), ACTOR_OK);
    group_set_turn_need(other, TURNS_KEPT);
    ck_assert_int_eq(count_agents_turns(50), 0);
    ASSERT_COUNT(c->ports[0].record, "\"turns\":[1]", 1);

    group_set_turn_need(other, TURNS_USED);
    group_set_turn_need(c->actor, TURNS_KEPT);
    ck_assert_int_ge(count_agents_turns(100), 4);
    ASSERT_COUNT(c->ports[0].record, "\"turns\":[0,1]", 1);
    actor_free(other);
}

TEST(agent_without_turns_counts_as_ready_unless_it_is_unhealthy)
{
    start_two_agents_and_a_program(BROKER);
    ck_assert_int_eq(count_unready(c), 0);
    actor_set_healthy(a->actor, false);
    run_for(1);
    ck_assert_int_eq(count_unready(c), 1);

    actor_free(c->actor);
    c->actor = NULL;
    count_agents_turns(50);
    ASSERT_COUNT(a->events, "\ntag ", 0);
    ck_assert_int_gt(count(b->events, "\ntag "), 0);
}
