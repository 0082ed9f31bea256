// SPDX-License-Identifier: MIT
#include "sessions.h"

#include "base/util/time_units.h"
#include "session_wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NEVER INT64_MAX
// The shortest interval at which the leader broadcasts the table of client indexes. The computed
// interval is shorter only if --bloc-settle is too short for the gap.
#define PERIOD_MIN_NS (200 * NS_PER_MS)

// A client's poll or departure is broadcast twice, to survive the loss of one packet.
enum { SEND_COUNT = 2, NAME_BYTES = 64, MEMBERS_MAX = 512 };

struct session {
    session_key key;
    int64_t polled_ns;   // when the client last sent a request, to any agent
    uint32_t index;      // the client's shard index, from 1; 0: none
    uint32_t sends_left; // how many more times to broadcast the client's poll or departure
    bool has_left;       // the client has left; kept until the other agents have been told
    bool is_from_table;  // known only from the leader's index table, not from a client request
};

// The configured times (--bloc-timeout, --bloc-settle and the gap), and the times derived from
// them.
struct sessions_times {
    int64_t timeout_ns, settle_ns, gap_ns;
    int64_t late_ns;     // a longer pause between calls means that the process was suspended
    int64_t batch_ns;    // interval at which client polls and departures are broadcast
    int64_t expiry_ns;   // a session expires after this time without a request from its client
    int64_t validity_ns; // how long the index table stays valid after the leader's broadcast
    int64_t period_ns;   // interval between the leader's broadcasts of the index table
};

struct sessions {
    struct sessions_times times;
    int64_t step_ns;        // when advance_time() was last called
    int64_t quiet_until_ns; // after a suspension, packets received until then may be stale
    uint32_t count;
    struct session_sum live_sum;
    struct session all[SESSIONS_MAX]; // sorted by key
    // The table of client indexes in use, and a newer one being reassembled from packets.
    struct session_table table, incoming;
    bool is_table_settled;
    int64_t broadcast_ns;
    // Whether the group has an agreed member list, and whether this agent builds the index table.
    bool has_roster, is_leading;
    // The next leader may keep the index table: it was valid when the group's membership began to
    // change, and since then no client has come or gone, and no other table has been received.
    bool can_reuse_table;
    int64_t view;
    char leader[NAME_BYTES + 1];
    int64_t leader_seen_ns; // since when this agent has waited for the leader's next broadcast
    size_t member_count;
    uint64_t members[MEMBERS_MAX];
    int64_t settled_from_ns; // leader only: when the newest index table takes effect
    // When each packet type is due, and when it was last sent.
    int64_t batch_due_ns, batch_sent_ns, table_due_ns, pieces_due_ns, pieces_sent_ns,
        request_due_ns, request_sent_ns;
};

// --- Times ---------------------------------------------------------------------------------------

static int64_t lateness_ns(int64_t gap_ns)
{
    return gap_ns > 250 * NS_PER_MS ? gap_ns : 250 * NS_PER_MS;
}

int64_t sessions_settle_min_ns(int64_t timeout_ns, int64_t gap_ns)
{
    return timeout_ns + 2 * gap_ns + lateness_ns(gap_ns) + 500 * NS_PER_MS;
}

static bool times_fit(const struct sessions *s)
{
    return s->times.settle_ns >= sessions_settle_min_ns(s->times.timeout_ns, s->times.gap_ns);
}

// Sets the gap, and derives the other times from it. The wait before a new index table takes effect
// (`settle_ns`) is the sum of four times, so that all old indexes have expired by then: an agent
// uses a table for `validity_ns` after the leader's last broadcast, the broadcast may be delayed by
// `gap_ns` plus `late_ns`, and a client keeps its index for up to `timeout_ns`.
bool sessions_set_gap(struct sessions *s, int64_t gap_ns)
{
    struct sessions_times *times = &s->times;
    times->gap_ns = gap_ns;
    times->late_ns = lateness_ns(gap_ns);
    times->batch_ns = times->timeout_ns / 12;
    times->expiry_ns = times->timeout_ns + SEND_COUNT * times->batch_ns + gap_ns + times->late_ns;
    times->validity_ns = times->settle_ns - times->timeout_ns - gap_ns - times->late_ns;
    times->period_ns = (times->validity_ns - gap_ns) * 2 / 5;
    if (times->period_ns > times->timeout_ns / 3) {
        times->period_ns = times->timeout_ns / 3;
    }
    if (times->period_ns < PERIOD_MIN_NS) {
        times->period_ns = PERIOD_MIN_NS;
    }
    return times_fit(s);
}

struct sessions *sessions_new(int64_t timeout_ns, int64_t settle_ns)
{
    struct sessions *s = calloc(1, sizeof *s);
    if (s == NULL) {
        return NULL;
    }
    s->times.timeout_ns = timeout_ns;
    s->times.settle_ns = settle_ns;
    s->batch_due_ns = s->table_due_ns = s->pieces_due_ns = s->request_due_ns = NEVER;
    session_table_rehash(&s->table);
    return s;
}

void sessions_free(struct sessions *s)
{
    free(s);
}

// --- Session list --------------------------------------------------------------------------------

// Returns the position of `key`, or its insertion point.
static uint32_t find(const struct sessions *s, session_key key)
{
    uint32_t low = 0, high = s->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (s->all[middle].key < key) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct session *get(struct sessions *s, session_key key)
{
    uint32_t at = find(s, key);
    return at < s->count && s->all[at].key == key ? &s->all[at] : NULL;
}

// Call when a client session is added or removed. The table of client indexes is then outdated, so
// the next leader must not reuse it.
static void invalidate_reuse(struct sessions *s)
{
    s->can_reuse_table = false;
}

// Adds a session. Returns NULL if there are already SESSIONS_MAX sessions.
static struct session *add(struct sessions *s, session_key key)
{
    uint32_t at = find(s, key);
    if (s->count == SESSIONS_MAX) {
        return NULL;
    }
    memmove(&s->all[at + 1], &s->all[at], (s->count - at) * sizeof *s->all);
    s->count++;
    s->all[at] = (struct session){.key = key, .index = session_table_index(&s->table, key)};
    session_sum_add(&s->live_sum, key);
    invalidate_reuse(s);
    return &s->all[at];
}

static void drop(struct sessions *s, struct session *session)
{
    uint32_t at = (uint32_t)(session - s->all);
    if (!session->has_left) {
        session_sum_remove(&s->live_sum, session->key);
        invalidate_reuse(s);
    }
    s->count--;
    memmove(&s->all[at], &s->all[at + 1], (s->count - at) * sizeof *s->all);
}

static void expire(struct sessions *s, int64_t now_ns)
{
    for (uint32_t i = s->count; i-- > 0;) {
        if (!s->all[i].has_left && now_ns - s->all[i].polled_ns > s->times.expiry_ns) {
            drop(s, &s->all[i]);
        }
    }
}

// --- Passage of time -----------------------------------------------------------------------------

// Records the current time, and detects whether the process was suspended since the last call. Such
// a pause does not count toward the clients' timeouts, since no request could arrive, and packets
// queued meanwhile are treated as stale.
static void advance_time(struct sessions *s, int64_t now_ns)
{
    int64_t passed_ns = now_ns - s->step_ns;
    if (s->step_ns != 0 && passed_ns > s->times.late_ns) {
        for (uint32_t i = 0; i < s->count; i++) {
            s->all[i].polled_ns += passed_ns;
        }
        s->quiet_until_ns = now_ns + s->times.gap_ns;
    }
    s->step_ns = now_ns;
}

// Whether clients may be given their indexes from the current index table.
static bool is_table_valid(const struct sessions *s, int64_t now_ns)
{
    return s->has_roster && s->is_table_settled &&
           now_ns - s->broadcast_ns <= s->times.validity_ns && now_ns >= s->quiet_until_ns &&
           times_fit(s) && session_sum_equal(&s->live_sum, &s->table.sum);
}

// --- The roster ----------------------------------------------------------------------------------

static bool was_member(const struct sessions *s, uint64_t member)
{
    size_t i = 0;
    while (i < s->member_count && s->members[i] != member) {
        i++;
    }
    return i < s->member_count;
}

// Stores the group's member list. Returns true if all its members were in the previous list too.
static bool set_members(struct sessions *s, const struct sessions_roster *roster)
{
    uint64_t members[MEMBERS_MAX] = {0};
    size_t count = 0;
    bool all_known = true;
    while (count < roster->count && count < MEMBERS_MAX) {
        members[count] = session_key_of(roster->names[count]);
        all_known &= was_member(s, members[count]);
        count++;
    }
    memcpy(s->members, members, count * sizeof *members);
    s->member_count = count;
    return all_known;
}

// Called when the group has agreed on a member list. The leader keeps the existing client indexes
// if no member has joined and no client has come or gone. Otherwise it first waits for `settle_ns`,
// because clients may hold indexes from another leader on the other side of a partition.
void sessions_settled(struct sessions *s, int64_t now_ns, const struct sessions_roster *roster)
{
    bool reuses_table = set_members(s, roster) && s->can_reuse_table;
    advance_time(s, now_ns);
    s->has_roster = true;
    s->can_reuse_table = s->is_table_settled = false;
    s->is_leading = roster->index == 1;
    s->view = roster->view;
    snprintf(s->leader, sizeof s->leader, "%s", roster->names[0]);
    s->leader_seen_ns = now_ns;
    s->table_due_ns = s->is_leading ? now_ns : NEVER;
    s->settled_from_ns = reuses_table ? now_ns : now_ns + s->times.settle_ns;
}

void sessions_settling(struct sessions *s, int64_t now_ns)
{
    s->can_reuse_table = is_table_valid(s, now_ns);
    s->has_roster = s->is_leading = s->is_table_settled = false;
    s->table_due_ns = s->pieces_due_ns = s->request_due_ns = NEVER;
}

// --- Clients -------------------------------------------------------------------------------------

static void schedule_batch(struct sessions *s, int64_t now_ns, bool at_once)
{
    int64_t due_ns = s->batch_sent_ns + s->times.batch_ns;
    if (at_once) {
        due_ns = s->batch_sent_ns + 20 * NS_PER_MS;
    }
    due_ns = due_ns > now_ns ? due_ns : now_ns;
    s->batch_due_ns = due_ns < s->batch_due_ns ? due_ns : s->batch_due_ns;
}

struct sessions_response sessions_poll(struct sessions *s, int64_t now_ns, const char *id)
{
    struct sessions_response response = {SESSIONS_SETTLING, 0, 0};
    session_key key = session_key_of(id);
    advance_time(s, now_ns);
    struct session *session = get(s, key);
    bool is_new = session == NULL || session->has_left;
    if (session == NULL) {
        session = add(s, key);
    } else if (session->has_left) {
        session->has_left = false;
        session_sum_add(&s->live_sum, key);
        invalidate_reuse(s);
    }
    if (session == NULL) {
        response.state = SESSIONS_FULL;
        return response;
    }
    session->polled_ns = now_ns;
    session->is_from_table = false;
    session->sends_left = SEND_COUNT;
    schedule_batch(s, now_ns, is_new);
    if (is_table_valid(s, now_ns) && session->index > 0) {
        response = (struct sessions_response){SESSIONS_SETTLED, session->index, s->table.count};
    }
    return response;
}

void sessions_leave(struct sessions *s, int64_t now_ns, const char *id)
{
    advance_time(s, now_ns);
    struct session *session = get(s, session_key_of(id));
    if (session != NULL && !session->has_left) {
        session->has_left = true;
        session->sends_left = SEND_COUNT;
        session_sum_remove(&s->live_sum, session->key);
        invalidate_reuse(s);
        schedule_batch(s, now_ns, true);
    }
}

// --- The table -----------------------------------------------------------------------------------

static void assign_indexes(struct sessions *s)
{
    for (uint32_t i = 0; i < s->count; i++) {
        s->all[i].index = 0;
    }
    for (uint32_t i = 0; i < s->table.count; i++) {
        struct session *session = get(s, s->table.keys[i]);
        if (session != NULL) {
            session->index = i + 1;
        }
    }
}

// Rebuilds the table of client indexes from the live sessions. Existing clients keep their order,
// and new clients are appended.
static void make_table(struct sessions *s)
{
    struct session_table *table = &s->table;
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct session *session = get(s, table->keys[i]);
        if (session != NULL && !session->has_left) {
            table->keys[count++] = table->keys[i];
        }
    }
    for (uint32_t i = 0; i < s->count; i++) {
        const struct session *session = &s->all[i];
        if (!session->has_left && session->index == 0) {
            table->keys[count++] = session->key;
        }
    }
    table->count = count;
    session_table_rehash(table);
    assign_indexes(s);
}

// Switches to the index table received from the leader. Adds the clients that it lists and this
// agent does not know, which is how a newly joined agent learns of them, and drops clients known
// only from an earlier table.
static void adopt_table(struct sessions *s, int64_t now_ns)
{
    s->table = s->incoming;
    for (uint32_t i = 0; i < s->table.count; i++) {
        session_key key = s->table.keys[i];
        struct session *session = get(s, key) != NULL ? NULL : add(s, key);
        if (session != NULL) {
            session->polled_ns = now_ns;
            session->is_from_table = true;
        }
    }
    assign_indexes(s);
    for (uint32_t i = s->count; i-- > 0;) {
        if (s->all[i].is_from_table && s->all[i].index == 0) {
            drop(s, &s->all[i]);
        }
    }
    s->request_due_ns = NEVER;
}

// --- Receiving -----------------------------------------------------------------------------------

static void receive_polled(struct sessions *s, int64_t now_ns, const struct session_packet *packet)
{
    for (uint32_t i = 0; i < packet->key_count; i++) {
        struct session *session = get(s, packet->keys[i]);
        if (session == NULL) {
            session = add(s, packet->keys[i]);
        }
        // Ignore this relayed poll if the client has since ended its session at this agent.
        if (session != NULL && !session->has_left) {
            session->polled_ns = now_ns;
            session->is_from_table = false;
        }
    }
}

static void receive_left(struct sessions *s, const struct session_packet *packet)
{
    for (uint32_t i = 0; i < packet->key_count; i++) {
        struct session *session = get(s, packet->keys[i]);
        if (session != NULL) {
            drop(s, session);
        }
    }
}

static bool is_table(const struct session_table *table, const struct session_packet *packet)
{
    return table->count == packet->count && table->digest == packet->digest;
}

static void schedule_request(struct sessions *s, int64_t now_ns,
                             const struct session_packet *packet)
{
    int64_t again_ns = s->request_sent_ns + s->times.period_ns;
    if (!is_table(&s->incoming, packet)) {
        session_table_begin(&s->incoming, packet->count, packet->digest);
    }
    if (s->request_due_ns == NEVER) {
        s->request_due_ns = again_ns > now_ns ? again_ns : now_ns;
    }
}

static bool is_leader(const struct sessions *s, const char *sender)
{
    return s->has_roster && !s->is_leading && strcmp(s->leader, sender) == 0;
}

// Handles a table of client indexes from a node that is not the known leader. Clients may hold
// indexes from that table, so if this node leads, it restarts its wait before assigning its own.
static void receive_rival_table(struct sessions *s, int64_t now_ns,
                                const struct session_packet *packet)
{
    if (s->is_leading) {
        s->settled_from_ns = now_ns + s->times.settle_ns;
        s->is_table_settled = false;
        s->table_due_ns = now_ns;
    } else if (!s->has_roster && !(packet->settled && is_table(&s->table, packet))) {
        s->can_reuse_table = false;
    }
}

static bool has_same_times(const struct sessions *s, const struct session_packet *packet)
{
    return packet->timeout_ms == (uint32_t)(s->times.timeout_ns / NS_PER_MS) &&
           packet->settle_ms == (uint32_t)(s->times.settle_ns / NS_PER_MS);
}

static bool receive_table(struct sessions *s, int64_t now_ns, const char *sender,
                          const struct session_packet *packet)
{
    if (!is_leader(s, sender)) {
        receive_rival_table(s, now_ns, packet);
        return true;
    }
    s->leader_seen_ns = now_ns;
    if (packet->view != s->view || now_ns < s->quiet_until_ns) {
        return true;
    }
    s->is_table_settled =
        packet->settled && is_table(&s->table, packet) && has_same_times(s, packet);
    s->broadcast_ns = now_ns;
    if (is_table(&s->table, packet)) {
        s->request_due_ns = NEVER;
    } else {
        schedule_request(s, now_ns, packet);
    }
    return has_same_times(s, packet);
}

static void receive_piece(struct sessions *s, int64_t now_ns, const char *sender,
                          const struct session_packet *packet)
{
    if (is_leader(s, sender) && s->request_due_ns != NEVER && is_table(&s->incoming, packet) &&
        session_table_add_piece(&s->incoming, packet->first, packet->keys, packet->key_count)) {
        adopt_table(s, now_ns);
    }
}

static void receive_request(struct sessions *s, int64_t now_ns, const struct session_packet *packet)
{
    int64_t again_ns = s->pieces_sent_ns + s->times.period_ns / 2;
    if (s->is_leading && packet->digest == s->table.digest && s->pieces_due_ns == NEVER) {
        s->pieces_due_ns = again_ns > now_ns ? again_ns : now_ns;
    }
}

bool sessions_receive(struct sessions *s, int64_t now_ns, const char *sender, const void *bytes,
                      size_t len)
{
    struct session_packet packet;
    if (!session_wire_decode(&packet, bytes, len)) {
        return true;
    }
    advance_time(s, now_ns);
    switch (packet.kind) {
    case SESSION_WIRE_POLLED:
        receive_polled(s, now_ns, &packet);
        break;
    case SESSION_WIRE_LEFT:
        receive_left(s, &packet);
        break;
    case SESSION_WIRE_TABLE:
        return receive_table(s, now_ns, sender, &packet);
    case SESSION_WIRE_PIECE:
        receive_piece(s, now_ns, sender, &packet);
        break;
    case SESSION_WIRE_REQUEST:
        receive_request(s, now_ns, &packet);
        break;
    }
    return true;
}

// --- Sending -------------------------------------------------------------------------------------

struct output {
    size_t capacity;
    sessions_send_fn *send;
    void *context;
    struct session_packet packet; // the packet that is being filled
};

static void send_packet(struct output *to)
{
    uint8_t bytes[SESSION_WIRE_BYTES_MAX];
    size_t len = session_wire_encode(&to->packet, bytes);
    to->send(to->context, bytes, len);
    to->packet.key_count = 0;
}

static void add_key(struct output *to, session_key key)
{
    to->packet.keys[to->packet.key_count++] = key;
    if (to->packet.key_count == session_wire_keys_max(to->capacity)) {
        send_packet(to);
    }
}

static void send_updates(struct sessions *s, struct output *to, bool has_left)
{
    to->packet.kind = has_left ? SESSION_WIRE_LEFT : SESSION_WIRE_POLLED;
    to->packet.key_count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->all[i].sends_left > 0 && s->all[i].has_left == has_left) {
            add_key(to, s->all[i].key);
        }
    }
    if (to->packet.key_count > 0) {
        send_packet(to);
    }
}

static void send_batch(struct sessions *s, int64_t now_ns, struct output *to)
{
    bool again = false;
    send_updates(s, to, false);
    send_updates(s, to, true);
    for (uint32_t i = s->count; i-- > 0;) {
        struct session *session = &s->all[i];
        session->sends_left = session->sends_left > 0 ? session->sends_left - 1 : 0;
        again |= session->sends_left > 0;
        if (session->has_left && session->sends_left == 0) {
            drop(s, session);
        }
    }
    s->batch_sent_ns = now_ns;
    s->batch_due_ns = again ? now_ns + s->times.batch_ns : NEVER;
}

static void send_table(struct sessions *s, int64_t now_ns, struct output *to)
{
    to->packet.kind = SESSION_WIRE_TABLE;
    to->packet.view = s->view;
    to->packet.timeout_ms = (uint32_t)(s->times.timeout_ns / NS_PER_MS);
    to->packet.settle_ms = (uint32_t)(s->times.settle_ns / NS_PER_MS);
    to->packet.settled = s->is_table_settled;
    to->packet.count = s->table.count;
    to->packet.digest = s->table.digest;
    send_packet(to);
    s->table_due_ns = s->table.count > 0 ? now_ns + s->times.period_ns : NEVER;
}

static void send_pieces(struct sessions *s, int64_t now_ns, struct output *to)
{
    to->packet.kind = SESSION_WIRE_PIECE;
    to->packet.digest = s->table.digest;
    to->packet.count = s->table.count;
    to->packet.key_count = 0;
    for (uint32_t i = 0; i < s->table.count; i++) {
        if (to->packet.key_count == 0) {
            to->packet.first = i;
        }
        add_key(to, s->table.keys[i]);
    }
    if (to->packet.key_count > 0 || s->table.count == 0) {
        to->packet.first = s->table.count - to->packet.key_count;
        send_packet(to);
    }
    s->pieces_sent_ns = now_ns;
    s->pieces_due_ns = NEVER;
}

static void send_request(struct sessions *s, int64_t now_ns, struct output *to)
{
    to->packet.kind = SESSION_WIRE_REQUEST;
    to->packet.digest = s->incoming.digest;
    send_packet(to);
    s->request_sent_ns = now_ns;
    s->request_due_ns = now_ns + s->times.period_ns;
}

// --- Scheduled work ------------------------------------------------------------------------------

static void update_table(struct sessions *s, int64_t now_ns)
{
    if (!session_sum_equal(&s->live_sum, &s->table.sum)) {
        make_table(s);
        s->settled_from_ns = now_ns + s->times.settle_ns;
        s->is_table_settled = false;
        s->table_due_ns = now_ns;
    }
    if (now_ns >= s->settled_from_ns) {
        s->table_due_ns = s->is_table_settled ? s->table_due_ns : now_ns;
        s->is_table_settled = times_fit(s);
        s->broadcast_ns = now_ns;
    }
}

void sessions_step(struct sessions *s, int64_t now_ns, size_t capacity, sessions_send_fn *send,
                   void *context)
{
    struct output to = {.capacity = capacity, .send = send, .context = context};
    advance_time(s, now_ns);
    expire(s, now_ns);
    if (s->live_sum.count == 0) {
        // Without clients the leader broadcasts nothing, so its silence must not count as a
        // failure.
        s->leader_seen_ns = now_ns;
    }
    if (s->is_leading && now_ns >= s->quiet_until_ns) {
        update_table(s, now_ns);
    }
    if (capacity < SESSION_WIRE_BYTES_MIN) {
        return;
    }
    if (now_ns >= s->batch_due_ns) {
        send_batch(s, now_ns, &to);
    }
    if (now_ns >= s->table_due_ns && now_ns >= s->quiet_until_ns) {
        send_table(s, now_ns, &to);
    }
    if (now_ns >= s->pieces_due_ns) {
        send_pieces(s, now_ns, &to);
    }
    if (now_ns >= s->request_due_ns) {
        send_request(s, now_ns, &to);
    }
}

const char *sessions_silent_leader(const struct sessions *s, int64_t now_ns)
{
    bool expects_broadcast = s->has_roster && !s->is_leading && s->live_sum.count > 0;
    return expects_broadcast && now_ns - s->leader_seen_ns > s->times.settle_ns ? s->leader : NULL;
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// Asks for a call of sessions_step() at least every `late_ns` / 2, so that a pause longer than
// `late_ns` reliably means that the process was suspended.
int64_t sessions_due_ns(const struct sessions *s)
{
    int64_t due_ns = earlier(s->batch_due_ns, s->table_due_ns);
    due_ns = earlier(due_ns, earlier(s->pieces_due_ns, s->request_due_ns));
    return earlier(due_ns, s->step_ns + s->times.late_ns / 2);
}
