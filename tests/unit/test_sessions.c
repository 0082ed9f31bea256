// SPDX-License-Identifier: MIT
// Tests the sessions of bloc clients. A client polls any agent, and gets an index from 1 to the
// number of clients once that set has not changed for the settle time. The leader, which is the
// first agent of the member list, broadcasts the table of indexes. Two clients must never hold the
// same index.
//
// The fixture simulates up to four agents and their clients in virtual time, with late and lost
// packets. Each client polls every 0.5 s, and the polls go to the agents in rotation. Every
// response is checked against the indexes of all other clients.
#include "directory/bloc/session_wire.h"
#include "harness/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS INT64_C(1000000)
#define S (1000 * MS)

// --- Simulated agents and clients ----------------------------------------------------------------

enum { NODES_MAX = 4, CLIENTS_MAX = 210, PACKETS_MAX = 4000, PACKET_MAX = 4096 };

#define TIMEOUT (2 * S)
#define SETTLE (INT64_C(3500) * MS)
#define GAP (150 * MS)
#define STEP (5 * MS)

struct packet {
    int64_t at_ns;
    int from, to;
    size_t len;
    uint8_t *bytes;
};

struct client {
    char id[16];
    bool is_polling;
    int64_t interval_ns, next_poll_ns;
    uint32_t index, total; // from the last response; 0: the client has no index
};

static int64_t now_ns;
static struct sessions *nodes[NODES_MAX];
static int64_t cut_until_ns[NODES_MAX]; // the agent is cut off until then
// When each agent learns that the member list is changing, and that it has settled; 0: not due.
static int64_t settling_ns[NODES_MAX], settled_ns[NODES_MAX];
static char names[NODES_MAX][2] = {"a", "b", "c", "d"};
static int order[NODES_MAX], node_count; // the member list
static int64_t view;
static struct client clients[CLIENTS_MAX];
static int client_count, poll_count;
static struct packet packets[PACKETS_MAX];
static int packet_count;
static size_t packet_capacity;
static unsigned loss_percent;
static int64_t latency_max_ns;
static uint64_t random_state;
static int sent_count;

static unsigned random_below(unsigned limit)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)((random_state >> 33) % limit);
}

static int64_t random_time(int64_t limit_ns)
{
    return limit_ns > 0 ? (int64_t)random_below((unsigned)(limit_ns / 1000)) * 1000 : 0;
}

static void on_send(void *context, const uint8_t *bytes, size_t len)
{
    int from = *(int *)context;
    ck_assert_uint_le(len, packet_capacity);
    sent_count++;
    for (int to = 0; to < NODES_MAX; to++) {
        bool is_cut = now_ns < cut_until_ns[from] || now_ns < cut_until_ns[to];
        if (to == from || nodes[to] == NULL || is_cut || random_below(100) < loss_percent) {
            continue;
        }
        ck_assert_int_lt(packet_count, PACKETS_MAX);
        struct packet *packet = &packets[packet_count++];
        *packet = (struct packet){now_ns + random_time(latency_max_ns), from, to, len, malloc(len)};
        memcpy(packet->bytes, bytes, len);
    }
}

static void deliver_all(void)
{
    for (int i = 0; i < packet_count; i++) {
        struct packet packet = packets[i];
        if (packet.at_ns > now_ns) {
            continue;
        }
        packets[i--] = packets[--packet_count];
        if (nodes[packet.to] != NULL) {
            ck_assert(sessions_receive(nodes[packet.to], now_ns, names[packet.from], packet.bytes,
                                       packet.len));
        }
        free(packet.bytes);
    }
}

static void step_node(int node)
{
    sessions_step(nodes[node], now_ns, packet_capacity, on_send, &node);
}

static void report_roster(int node)
{
    const char *roster[NODES_MAX];
    uint32_t index = 0;
    if (settling_ns[node] != 0 && now_ns >= settling_ns[node]) {
        settling_ns[node] = 0;
        sessions_settling(nodes[node], now_ns);
    }
    if (settled_ns[node] == 0 || now_ns < settled_ns[node]) {
        return;
    }
    settled_ns[node] = 0;
    for (int i = 0; i < node_count; i++) {
        roster[i] = names[order[i]];
        index = order[i] == node ? (uint32_t)i + 1 : index;
    }
    sessions_settled(nodes[node], now_ns,
                     &(struct sessions_roster){view, index, (size_t)node_count, roster});
    step_node(node);
}

// Simulates a change of the member list. All agents learn of the change before any of them gets the
// new list.
static void change_roster(void)
{
    view++;
    for (int i = 0; i < node_count; i++) {
        settling_ns[order[i]] = now_ns + random_time(100 * MS);
        settled_ns[order[i]] = now_ns + 1700 * MS + random_time(GAP);
    }
}

static void start_node(int node)
{
    nodes[node] = sessions_new(TIMEOUT, SETTLE);
    sessions_set_gap(nodes[node], GAP);
    order[node_count++] = node;
    change_roster();
}

static void kill_node(int node)
{
    int kept = 0;
    for (int i = 0; i < node_count; i++) {
        if (order[i] != node) {
            order[kept++] = order[i];
        }
    }
    node_count = kept;
    sessions_free(nodes[node]);
    nodes[node] = NULL;
    settling_ns[node] = settled_ns[node] = 0;
    change_roster();
}

static void check_exclusive(const struct client *client)
{
    for (int i = 0; i < client_count; i++) {
        const struct client *other = &clients[i];
        ck_assert_msg(other == client || other->index == 0 || other->index != client->index,
                      "at %.3f s %s and %s have place %u", (double)now_ns / 1e9, client->id,
                      other->id, client->index);
    }
}

static void poll_agent(struct client *client, int node)
{
    struct sessions_response response = sessions_poll(nodes[node], now_ns, client->id);
    bool settled = response.state == SESSIONS_SETTLED;
    client->index = settled ? response.index : 0;
    client->total = settled ? response.total : 0;
    if (settled) {
        ck_assert(client->index >= 1 && client->index <= client->total);
        check_exclusive(client);
    }
}

static void poll_due_clients(void)
{
    for (int i = 0; i < client_count; i++) {
        struct client *client = &clients[i];
        if (client->is_polling && now_ns >= client->next_poll_ns && node_count > 0) {
            poll_agent(client, order[poll_count++ % node_count]);
            client->next_poll_ns += client->interval_ns;
        }
    }
}

static void run_for(int64_t ns)
{
    for (int64_t end_ns = now_ns + ns; now_ns < end_ns; now_ns += STEP) {
        deliver_all();
        for (int node = 0; node < NODES_MAX; node++) {
            if (nodes[node] != NULL) {
                report_roster(node);
            }
            if (nodes[node] != NULL && now_ns >= sessions_due_ns(nodes[node])) {
                step_node(node);
            }
        }
        poll_due_clients();
    }
}

static struct client *start_client(void)
{
    ck_assert_int_lt(client_count, CLIENTS_MAX);
    struct client *client = &clients[client_count];
    *client = (struct client){.is_polling = true, .interval_ns = 500 * MS, .next_poll_ns = now_ns};
    snprintf(client->id, sizeof client->id, "client-%d", client_count++);
    return client;
}

static void start_clients(int count)
{
    while (count-- > 0) {
        start_client()->next_poll_ns += random_time(500 * MS);
    }
}

// Stops a client, which then holds no index.
static void end_client(struct client *client)
{
    client->is_polling = false;
    client->index = client->total = 0;
}

static uint32_t polling_count(void)
{
    uint32_t count = 0;
    for (int i = 0; i < client_count; i++) {
        count += clients[i].is_polling;
    }
    return count;
}

// Returns whether each running client has an index and the right total. check_exclusive() has
// already verified that the indexes differ.
static bool all_have_indexes(void)
{
    uint32_t total = polling_count();
    bool all = true;
    for (int i = 0; i < client_count; i++) {
        all &= !clients[i].is_polling || (clients[i].index > 0 && clients[i].total == total);
    }
    return all;
}

static void set_up(void)
{
    now_ns = 1000 * S;
    view = node_count = client_count = poll_count = packet_count = sent_count = 0;
    packet_capacity = 3900;
    loss_percent = 0;
    latency_max_ns = 50 * MS;
    random_state = 1;
    memset(settling_ns, 0, sizeof settling_ns);
    memset(settled_ns, 0, sizeof settled_ns);
    memset(cut_until_ns, 0, sizeof cut_until_ns);
}

static void tear_down(void)
{
    for (int i = 0; i < NODES_MAX; i++) {
        sessions_free(nodes[i]);
        nodes[i] = NULL;
    }
    while (packet_count > 0) {
        free(packets[--packet_count].bytes);
    }
}

// Starts agents and clients, and runs until each client has an index.
static void start_settled(int node_number, int client_number)
{
    for (int i = 0; i < node_number; i++) {
        start_node(i);
    }
    run_for(3 * S);
    start_clients(client_number);
    run_for(6 * S);
    ck_assert(all_have_indexes());
}

// --- Indexes -------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("sessions");

TEST(client_gets_its_index_after_the_settle_time)
{
    start_node(0);
    run_for(2 * S);
    struct client *first = start_client();
    run_for(SETTLE - 100 * MS);
    ck_assert_uint_eq(first->index, 0);
    run_for(S);
    ck_assert(first->index == 1 && first->total == 1);
}

TEST(new_client_suspends_all_indexes_and_then_gets_the_last)
{
    start_settled(3, 4);
    uint32_t before[4];
    for (int i = 0; i < 4; i++) {
        before[i] = clients[i].index;
    }
    struct client *fifth = start_client();
    run_for(700 * MS);
    for (int i = 0; i < 4; i++) {
        ck_assert_uint_eq(clients[i].index, 0);
    }
    run_for(SETTLE + S);
    for (int i = 0; i < 4; i++) {
        ck_assert_uint_eq(clients[i].index, before[i]);
    }
    ck_assert(fifth->index == 5 && all_have_indexes());
}

TEST(silent_client_is_dropped_only_after_the_timeout)
{
    start_settled(3, 3);
    end_client(&clients[1]);
    run_for(TIMEOUT - 500 * MS);
    ck_assert(clients[0].total == 3 && clients[2].total == 3);
    run_for(S + TIMEOUT / 6 + 2 * GAP + 600 * MS); // includes their next poll
    ck_assert(clients[0].index == 0 && clients[2].index == 0);
    run_for(SETTLE + 600 * MS);
    ck_assert(all_have_indexes());
}

TEST(leaving_client_is_dropped_at_once)
{
    start_settled(3, 3);
    end_client(&clients[0]);
    sessions_leave(nodes[1], now_ns, clients[0].id);
    run_for(700 * MS);
    ck_assert(clients[1].index == 0 && clients[2].index == 0);
    run_for(SETTLE + 600 * MS);
    ck_assert(all_have_indexes());
}

TEST(polling_just_within_the_timeout_keeps_the_index)
{
    start_node(0);
    start_node(1);
    start_node(2);
    start_clients(5);
    loss_percent = 3;
    for (int i = 0; i < client_count; i++) {
        clients[i].interval_ns = TIMEOUT - 20 * MS;
    }
    run_for(10 * S);
    for (int i = 0; i < 20; i++) {
        run_for(S);
        ck_assert(all_have_indexes());
    }
}

TEST(sessions_beyond_the_limit_are_refused_until_others_expire)
{
    char id[16];
    start_node(0);
    for (int i = 0; i < SESSIONS_MAX + 10; i++) {
        snprintf(id, sizeof id, "%d", i);
        struct sessions_response response = sessions_poll(nodes[0], now_ns, id);
        ck_assert_int_eq(response.state, i < SESSIONS_MAX ? SESSIONS_SETTLING : SESSIONS_FULL);
    }
    run_for(3 * TIMEOUT);
    ck_assert_int_eq(sessions_poll(nodes[0], now_ns, "more").state, SESSIONS_SETTLING);
}

// --- Agents that join, leave or stall ------------------------------------------------------------

TEST(clients_get_the_same_indexes_after_the_leader_dies)
{
    start_settled(3, 4);
    uint32_t before[4];
    for (int i = 0; i < 4; i++) {
        before[i] = clients[i].index;
    }
    kill_node(0);
    run_for(S);
    ck_assert(!all_have_indexes());
    run_for(2 * S); // for the new member list, the broadcast and the next poll
    for (int i = 0; i < 4; i++) {
        ck_assert_uint_eq(clients[i].index, before[i]);
    }
}

TEST(new_leader_waits_the_settle_time_if_a_client_has_joined)
{
    start_settled(3, 4);
    kill_node(0);
    run_for(500 * MS);
    start_clients(1);
    run_for(SETTLE);
    for (int i = 0; i < 5; i++) {
        ck_assert_uint_eq(clients[i].index, 0);
    }
    run_for(3 * S);
    ck_assert(all_have_indexes());
}

TEST(new_agent_learns_the_table_and_indexes_return_unchanged)
{
    start_settled(2, 200);
    uint32_t before = clients[7].index;
    packet_capacity = 300;
    start_node(2);
    run_for(2 * S + SETTLE - S);
    // The new agent might come from a partition with another table, so the indexes are withheld.
    ck_assert_uint_eq(clients[7].index, 0);
    run_for(2 * S);
    ck_assert(all_have_indexes());
    ck_assert_uint_eq(clients[7].index, before);
}

TEST(client_that_leaves_and_returns_restarts_the_settle_time)
{
    start_settled(1, 2);
    sessions_settling(nodes[0], now_ns);
    sessions_leave(nodes[0], now_ns, clients[0].id);
    sessions_poll(nodes[0], now_ns, clients[0].id);
    settled_ns[0] = now_ns + S;
    run_for(SETTLE);
    ck_assert(clients[0].index == 0 && clients[1].index == 0);
    run_for(2 * S);
    ck_assert(all_have_indexes());
}

TEST(cut_off_agent_stops_serving_indexes_in_time)
{
    start_settled(2, 1);
    cut_until_ns[1] = now_ns + 60 * S;
    run_for(600 * MS);
    ck_assert_int_eq(sessions_poll(nodes[1], now_ns, clients[0].id).state, SESSIONS_SETTLED);
    // A table expires at settle - timeout - gap - 0.25 s after the leader's last broadcast.
    run_for(600 * MS);
    ck_assert_int_eq(sessions_poll(nodes[1], now_ns, clients[0].id).state, SESSIONS_SETTLING);
}

TEST(agent_with_an_unlisted_client_serves_no_indexes)
{
    start_settled(2, 2);
    ck_assert_int_eq(sessions_poll(nodes[1], now_ns, clients[0].id).state, SESSIONS_SETTLED);
    sessions_poll(nodes[1], now_ns, "more");
    ck_assert_int_eq(sessions_poll(nodes[1], now_ns, clients[0].id).state, SESSIONS_SETTLING);
}

TEST(table_of_another_leader_restarts_the_settle_time)
{
    start_settled(2, 2);
    struct session_packet wire = {.kind = SESSION_WIRE_TABLE, .settled = true};
    uint8_t bytes[SESSION_WIRE_BYTES_MAX];
    size_t len = session_wire_encode(&wire, bytes);
    sessions_receive(nodes[0], now_ns, "x", bytes, len);
    run_for(SETTLE - 500 * MS);
    ck_assert(clients[0].index == 0 && clients[1].index == 0);
    run_for(2 * S);
    ck_assert(all_have_indexes());
}

TEST(resumed_agent_does_not_serve_its_old_table)
{
    start_settled(2, 2);
    int64_t asleep_ns = now_ns;
    struct sessions *sleeper = nodes[1];
    nodes[1] = NULL;
    node_count = 1; // no client polls the suspended agent
    run_for(30 * S);
    ck_assert_int_gt(now_ns, asleep_ns);
    nodes[1] = sleeper;
    ck_assert_int_eq(sessions_poll(sleeper, now_ns, clients[0].id).state, SESSIONS_SETTLING);
    run_for(GAP / 2);
    ck_assert_int_eq(sessions_poll(sleeper, now_ns, clients[0].id).state, SESSIONS_SETTLING);
}

TEST(resumed_leader_does_not_serve_its_old_table)
{
    start_settled(1, 1);
    now_ns += 30 * S; // the first call after the suspension is a poll
    ck_assert_int_eq(sessions_poll(nodes[0], now_ns, clients[0].id).state, SESSIONS_SETTLING);
    step_node(0);
    ck_assert_int_eq(sessions_poll(nodes[0], now_ns, clients[0].id).state, SESSIONS_SETTLING);
}

TEST(table_of_a_leader_with_another_settle_time_is_rejected)
{
    start_settled(2, 1);
    sessions_free(nodes[0]);
    nodes[0] = sessions_new(TIMEOUT, SETTLE + S);
    sessions_set_gap(nodes[0], GAP);
    struct session_packet wire = {
        .kind = SESSION_WIRE_TABLE, .view = view, .timeout_ms = 2000, .settle_ms = 4500};
    uint8_t bytes[SESSION_WIRE_BYTES_MAX];
    size_t len = session_wire_encode(&wire, bytes);
    ck_assert(!sessions_receive(nodes[1], now_ns, "a", bytes, len));
    ck_assert_int_eq(sessions_poll(nodes[1], now_ns, clients[0].id).state, SESSIONS_SETTLING);
}

TEST(leader_whose_table_is_overdue_is_reported_as_silent)
{
    start_settled(2, 1);
    ck_assert_ptr_null(sessions_silent_leader(nodes[1], now_ns));
    ck_assert_ptr_null(sessions_silent_leader(nodes[0], now_ns + 2 * SETTLE));
    ck_assert_str_eq(sessions_silent_leader(nodes[1], now_ns + 2 * SETTLE), "a");
}

TEST(leader_without_clients_is_not_reported_as_silent)
{
    start_node(0);
    start_node(1);
    run_for(10 * SETTLE);
    sessions_poll(nodes[1], now_ns, "first");
    step_node(1);
    ck_assert_ptr_null(sessions_silent_leader(nodes[1], now_ns));
    run_for(SETTLE / 2);
    ck_assert_ptr_null(sessions_silent_leader(nodes[1], now_ns));
}

TEST(traffic_stays_low_with_200_clients)
{
    start_settled(3, 200);
    sent_count = 0;
    run_for(10 * S);
    // The limit allows 14 packets a second for the leader's table, and 8 for each agent's reports
    // of its clients.
    ck_assert_int_lt(sent_count, 10 * (14 + 3 * 8));
    ck_assert(all_have_indexes());
}

TEST(gap_too_long_for_the_settle_time_withholds_indexes_without_extra_traffic)
{
    start_settled(3, 3);
    for (int i = 0; i < 3; i++) {
        ck_assert(sessions_set_gap(nodes[i], GAP));
        ck_assert(!sessions_set_gap(nodes[i], SETTLE / 2));
    }
    sent_count = 0;
    run_for(10 * S);
    ck_assert_int_lt(sent_count, 10 * (14 + 3 * 8));
    ck_assert(clients[0].index + clients[1].index + clients[2].index == 0);
    for (int i = 0; i < 3; i++) {
        ck_assert(sessions_set_gap(nodes[i], GAP));
    }
    run_for(6 * S);
    ck_assert(all_have_indexes());
}

// --- Random faults -------------------------------------------------------------------------------

static void make_random_change(void)
{
    int node = (int)random_below(NODES_MAX);
    struct client *client = &clients[random_below((unsigned)client_count)];
    switch (random_below(8)) {
    case 0:
        if (nodes[node] == NULL) {
            start_node(node);
        } else if (node_count > 1) {
            kill_node(node);
        }
        break;
    case 1:
        if (client_count < 40) {
            start_client();
        }
        break;
    case 2:
        if (polling_count() > 1) {
            end_client(client);
        }
        break;
    case 3:
        if (client->is_polling) {
            sessions_leave(nodes[order[0]], now_ns, client->id); // the client keeps polling
        }
        break;
    case 4:
        change_roster();
        break;
    case 5:
        client->is_polling = true;
        client->next_poll_ns = now_ns;
        break;
    default:
        cut_until_ns[node] = now_ns + random_time(2 * SETTLE);
        break;
    }
}

TEST(clients_never_share_an_index_under_random_faults, .loops = 100)
{
    random_state = (uint64_t)_i * 7919 + 1;
    loss_percent = random_below(30);
    latency_max_ns = random_time(GAP - 20 * MS) + MS;
    packet_capacity = random_below(2) == 0 ? 80 : 3900;
    start_node(0);
    start_node(1);
    start_node(2);
    start_clients(5);
    for (int i = 0; i < 30; i++) {
        run_for(random_time(random_below(3) == 0 ? 8 * S : S) + STEP);
        make_random_change();
    }
    loss_percent = 0;
    run_for(20 * S);
    ck_assert_msg(all_have_indexes(), "world %d ends without places", _i);
}

// --- Packets -------------------------------------------------------------------------------------

static struct session_packet sample_packets[] = {
    {.kind = SESSION_WIRE_POLLED, .key_count = 2, .keys = {1, UINT64_MAX}},
    {.kind = SESSION_WIRE_LEFT, .key_count = 1, .keys = {77}},
    {.kind = SESSION_WIRE_TABLE,
     .view = INT64_C(1) << 53,
     .timeout_ms = 3600000,
     .settle_ms = 1,
     .settled = true,
     .count = 4096,
     .digest = UINT64_MAX - 1},
    {.kind = SESSION_WIRE_PIECE,
     .digest = 5,
     .count = 9,
     .first = 6,
     .key_count = 3,
     .keys = {4, 5, 6}},
    {.kind = SESSION_WIRE_REQUEST, .digest = 5},
};

TEST(packet_round_trips_and_may_be_cut_only_between_keys,
     .loops = sizeof sample_packets / sizeof *sample_packets)
{
    struct session_packet decoded;
    uint8_t bytes[SESSION_WIRE_BYTES_MAX + 1] = {0};
    size_t len = session_wire_encode(&sample_packets[_i], bytes);
    ck_assert_mem_eq(bytes, "blc1", 4);
    ck_assert(session_wire_decode(&decoded, bytes, len));
    uint8_t rewritten[SESSION_WIRE_BYTES_MAX];
    ck_assert_uint_eq(session_wire_encode(&decoded, rewritten), len);
    ck_assert_mem_eq(bytes, rewritten, len);
    for (size_t part = 0; part < len; part++) {
        uint8_t *exact = malloc(part + 1);
        memcpy(exact, bytes, part);
        bool whole_keys = sample_packets[_i].key_count > 0 && (len - part) % 8 == 0 &&
                          len - part <= 8 * sample_packets[_i].key_count;
        ck_assert(session_wire_decode(&decoded, exact, part) == whole_keys);
        free(exact);
    }
    ck_assert(!session_wire_decode(&decoded, bytes, len + 1));
}

TEST(malformed_packets_are_rejected)
{
    static const struct {
        const char *bytes;
        size_t len;
    } bad[] = {
        {"", 0},
        {"blc1", 4},
        {"blc1x", 5},
        {"blc2a", 5},
        {"blc1a\0\0\0\0\0\0\0\0", 13},
        {"blc1t\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x10\x01\0\0\0\0\0\0\0\0", 32},
    };
    struct session_packet wire;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ck_assert(!session_wire_decode(&wire, bad[i].bytes, bad[i].len));
    }
}

TEST(table_is_assembled_from_pieces_in_any_order)
{
    static struct session_table table, copy;
    table.count = 5;
    for (uint32_t i = 0; i < 5; i++) {
        table.keys[i] = i + 10;
    }
    session_table_rehash(&table);
    session_table_begin(&copy, table.count, table.digest);
    ck_assert(!session_table_add_piece(&copy, 3, &table.keys[3], 2));
    ck_assert(!session_table_add_piece(&copy, 4, &table.keys[3], 2)); // past the table's end
    ck_assert(!session_table_add_piece(&copy, 6, &table.keys[3], 0));
    ck_assert(!session_table_add_piece(&copy, 0, &table.keys[1], 3)); // wrong keys
    ck_assert(!session_table_add_piece(&copy, 0, &table.keys[0], 3));
    ck_assert(session_table_add_piece(&copy, 3, &table.keys[3], 2));
    ck_assert(session_sum_equal(&copy.sum, &table.sum));
    ck_assert_uint_eq(session_table_index(&copy, 12), 3);
    ck_assert_uint_eq(session_table_index(&copy, 15), 0);
}

TEST(clients_have_indexes_again_after_random_packets)
{
    start_settled(2, 2);
    for (int i = 0; i < 20000; i++) {
        uint8_t bytes[64] = {'b', 'l', 'c', '1', (uint8_t) "altpw"[random_below(5)]};
        size_t len = 5 + random_below(60);
        for (size_t at = 5; at < sizeof bytes; at++) {
            bytes[at] = (uint8_t)(random_below(3) == 0 ? random_below(256) : 0);
        }
        sessions_receive(nodes[random_below(2)], now_ns, random_below(2) == 0 ? "a" : "x", bytes,
                         len);
        if (i % 100 == 0) {
            run_for(STEP);
        }
    }
    run_for(6 * TIMEOUT + SETTLE);
    ck_assert(all_have_indexes());
}
