// SPDX-License-Identifier: MIT
#include "sessions.h"

#include "session_wire.h"
#include "util/time_units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NEVER INT64_MAX
// The minimum interval between table broadcasts, which the minimum settle time yields. The computed
// interval is shorter only if the group's gap has outgrown the settle time.
#define PERIOD_MIN_NS (200 * NS_PER_MS)

// Each session update is sent twice, to survive the loss of one packet.
enum { TELL_TIMES = 2, NAME_BYTES = 64, MEMBERS_MAX = 512 };

struct session {
    session_key key;
    int64_t heard_ns; // time of the last poll, at any agent
    uint32_t place;   // index in the table; 0: none
    uint32_t owed;    // remaining transmissions of the update
    bool left;        // retained only to announce the departure
    bool hearsay;     // known only from a table
};

// Times that follow from timeout, settle and the group's gap.
struct sessions_times {
    int64_t timeout_ns, settle_ns, gap_ns;
    int64_t late_ns;   // a longer pause between steps means that the process was suspended
    int64_t batch_ns;  // interval between batches of session updates
    int64_t life_ns;   // a session expires after this much silence
    int64_t lapse_ns;  // validity of a table after the leader's broadcast
    int64_t period_ns; // interval between table broadcasts
};

struct sessions {
    struct sessions_times times;
    int64_t step_ns;        // time of the last step
    int64_t quiet_until_ns; // after a suspension, packets received until then may be stale
    uint32_t count;
    struct session_sum living;
    struct session all[SESSIONS_MAX]; // sorted by key
    // The current table, and the table being reassembled.
    struct session_table table, coming;
    bool told_settled;
    int64_t told_ns;
    // The roster.
    bool placed, leads;
    bool kept; // the table was valid when the roster was lost, and nothing has changed since
    int64_t view;
    char leader[NAME_BYTES + 1];
    int64_t leader_told_ns; // last broadcast, leader change or step without sessions
    size_t member_count;
    uint64_t members[MEMBERS_MAX];
    int64_t settled_from_ns; // leader only: when the table becomes settled
    // When each packet type is due, and when it was last sent.
    int64_t batch_due_ns, batch_told_ns, table_due_ns, pieces_due_ns, pieces_told_ns, want_due_ns,
        wanted_ns;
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

// A table assigns indexes for `lapse_ns` after its last broadcast. The broadcast takes up to a gap
// to arrive and may be read late, and a client polls again within a timeout. The sum equals the
// settle time, for which the leader waits before a new table counts.
bool sessions_set_gap(struct sessions *s, int64_t gap_ns)
{
    struct sessions_times *times = &s->times;
    times->gap_ns = gap_ns;
    times->late_ns = lateness_ns(gap_ns);
    times->batch_ns = times->timeout_ns / 12;
    times->life_ns = times->timeout_ns + TELL_TIMES * times->batch_ns + gap_ns + times->late_ns;
    times->lapse_ns = times->settle_ns - times->timeout_ns - gap_ns - times->late_ns;
    times->period_ns = (times->lapse_ns - gap_ns) * 2 / 5;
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
    s->batch_due_ns = s->table_due_ns = s->pieces_due_ns = s->want_due_ns = NEVER;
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

// A change while the roster is settling prevents the reuse of the table.
static void note_change(struct sessions *s)
{
    s->kept = false;
}

// Returns NULL at SESSIONS_MAX.
static struct session *add(struct sessions *s, session_key key)
{
    uint32_t at = find(s, key);
    if (s->count == SESSIONS_MAX) {
        return NULL;
    }
    memmove(&s->all[at + 1], &s->all[at], (s->count - at) * sizeof *s->all);
    s->count++;
    s->all[at] = (struct session){.key = key, .place = session_table_index(&s->table, key)};
    session_sum_add(&s->living, key);
    note_change(s);
    return &s->all[at];
}

static void drop(struct sessions *s, struct session *session)
{
    uint32_t at = (uint32_t)(session - s->all);
    if (!session->left) {
        session_sum_remove(&s->living, session->key);
        note_change(s);
    }
    s->count--;
    memmove(&s->all[at], &s->all[at + 1], (s->count - at) * sizeof *s->all);
}

static void expire(struct sessions *s, int64_t now_ns)
{
    for (uint32_t i = s->count; i-- > 0;) {
        if (!s->all[i].left && now_ns - s->all[i].heard_ns > s->times.life_ns) {
            drop(s, &s->all[i]);
        }
    }
}

// --- Passage of time -----------------------------------------------------------------------------

// Detects a suspension of the process. Sessions do not age during the pause, since no poll could
// arrive, and packets queued meanwhile are stale.
static void note_time(struct sessions *s, int64_t now_ns)
{
    int64_t passed_ns = now_ns - s->step_ns;
    if (s->step_ns != 0 && passed_ns > s->times.late_ns) {
        for (uint32_t i = 0; i < s->count; i++) {
            s->all[i].heard_ns += passed_ns;
        }
        s->quiet_until_ns = now_ns + s->times.gap_ns;
    }
    s->step_ns = now_ns;
}

// Whether the table may be used to assign indexes.
static bool is_good(const struct sessions *s, int64_t now_ns)
{
    return s->placed && s->told_settled && now_ns - s->told_ns <= s->times.lapse_ns &&
           now_ns >= s->quiet_until_ns && times_fit(s) &&
           session_sum_equal(&s->living, &s->table.sum);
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

// Stores the members. Returns true if no member is new.
static bool take_members(struct sessions *s, const struct sessions_roster *roster)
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

// A new leader continues with the shared table if the only changes were departures of members.
// Otherwise the leader waits for the settle time, because another partition may have had a leader.
void sessions_settled(struct sessions *s, int64_t now_ns, const struct sessions_roster *roster)
{
    bool goes_on = take_members(s, roster) && s->kept;
    note_time(s, now_ns);
    s->placed = true;
    s->kept = s->told_settled = false;
    s->leads = roster->index == 1;
    s->view = roster->view;
    snprintf(s->leader, sizeof s->leader, "%s", roster->names[0]);
    s->leader_told_ns = now_ns;
    s->table_due_ns = s->leads ? now_ns : NEVER;
    s->settled_from_ns = goes_on ? now_ns : now_ns + s->times.settle_ns;
}

void sessions_settling(struct sessions *s, int64_t now_ns)
{
    s->kept = is_good(s, now_ns);
    s->placed = s->leads = s->told_settled = false;
    s->table_due_ns = s->pieces_due_ns = s->want_due_ns = NEVER;
}

// --- Clients -------------------------------------------------------------------------------------

static void tell_soon(struct sessions *s, int64_t now_ns, bool at_once)
{
    int64_t due_ns = s->batch_told_ns + s->times.batch_ns;
    if (at_once) {
        due_ns = s->batch_told_ns + 20 * NS_PER_MS;
    }
    due_ns = due_ns > now_ns ? due_ns : now_ns;
    s->batch_due_ns = due_ns < s->batch_due_ns ? due_ns : s->batch_due_ns;
}

struct sessions_response sessions_poll(struct sessions *s, int64_t now_ns, const char *id)
{
    struct sessions_response response = {SESSIONS_SETTLING, 0, 0};
    session_key key = session_key_of(id);
    note_time(s, now_ns);
    struct session *session = get(s, key);
    bool is_new = session == NULL || session->left;
    if (session == NULL) {
        session = add(s, key);
    } else if (session->left) {
        session->left = false;
        session_sum_add(&s->living, key);
        note_change(s);
    }
    if (session == NULL) {
        response.state = SESSIONS_FULL;
        return response;
    }
    session->heard_ns = now_ns;
    session->hearsay = false;
    session->owed = TELL_TIMES;
    tell_soon(s, now_ns, is_new);
    if (is_good(s, now_ns) && session->place > 0) {
        response = (struct sessions_response){SESSIONS_SETTLED, session->place, s->table.count};
    }
    return response;
}

void sessions_leave(struct sessions *s, int64_t now_ns, const char *id)
{
    note_time(s, now_ns);
    struct session *session = get(s, session_key_of(id));
    if (session != NULL && !session->left) {
        session->left = true;
        session->owed = TELL_TIMES;
        session_sum_remove(&s->living, session->key);
        note_change(s);
        tell_soon(s, now_ns, true);
    }
}

// --- The table -----------------------------------------------------------------------------------

static void set_places(struct sessions *s)
{
    for (uint32_t i = 0; i < s->count; i++) {
        s->all[i].place = 0;
    }
    for (uint32_t i = 0; i < s->table.count; i++) {
        struct session *session = get(s, s->table.keys[i]);
        if (session != NULL) {
            session->place = i + 1;
        }
    }
}

// Existing sessions keep their order. New sessions are appended.
static void make_table(struct sessions *s)
{
    struct session_table *table = &s->table;
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct session *session = get(s, table->keys[i]);
        if (session != NULL && !session->left) {
            table->keys[count++] = table->keys[i];
        }
    }
    for (uint32_t i = 0; i < s->count; i++) {
        const struct session *session = &s->all[i];
        if (!session->left && session->place == 0) {
            table->keys[count++] = session->key;
        }
    }
    table->count = count;
    session_table_rehash(table);
    set_places(s);
}

// Adds the table's unknown sessions, and drops sessions known only from an earlier table. A newly
// joined agent learns the sessions this way.
static void adopt_table(struct sessions *s, int64_t now_ns)
{
    s->table = s->coming;
    for (uint32_t i = 0; i < s->table.count; i++) {
        session_key key = s->table.keys[i];
        struct session *session = get(s, key) != NULL ? NULL : add(s, key);
        if (session != NULL) {
            session->heard_ns = now_ns;
            session->hearsay = true;
        }
    }
    set_places(s);
    for (uint32_t i = s->count; i-- > 0;) {
        if (s->all[i].hearsay && s->all[i].place == 0) {
            drop(s, &s->all[i]);
        }
    }
    s->want_due_ns = NEVER;
}

// --- Receiving -----------------------------------------------------------------------------------

static void hear_asked(struct sessions *s, int64_t now_ns, const struct session_packet *wire)
{
    for (uint32_t i = 0; i < wire->key_count; i++) {
        struct session *session = get(s, wire->keys[i]);
        if (session == NULL) {
            session = add(s, wire->keys[i]);
        }
        // A local departure is newer than this packet.
        if (session != NULL && !session->left) {
            session->heard_ns = now_ns;
            session->hearsay = false;
        }
    }
}

static void hear_left(struct sessions *s, const struct session_packet *wire)
{
    for (uint32_t i = 0; i < wire->key_count; i++) {
        struct session *session = get(s, wire->keys[i]);
        if (session != NULL) {
            drop(s, session);
        }
    }
}

static bool is_table(const struct session_table *table, const struct session_packet *wire)
{
    return table->count == wire->count && table->digest == wire->digest;
}

static void want_table(struct sessions *s, int64_t now_ns, const struct session_packet *wire)
{
    int64_t again_ns = s->wanted_ns + s->times.period_ns;
    if (!is_table(&s->coming, wire)) {
        session_table_begin(&s->coming, wire->count, wire->digest);
    }
    if (s->want_due_ns == NEVER) {
        s->want_due_ns = again_ns > now_ns ? again_ns : now_ns;
    }
}

static bool is_leader(const struct sessions *s, const char *who)
{
    return s->placed && !s->leads && strcmp(s->leader, who) == 0;
}

// Another node is or was a leader, and clients may still hold indexes from its table.
static void hear_rival(struct sessions *s, int64_t now_ns, const struct session_packet *wire)
{
    if (s->leads) {
        s->settled_from_ns = now_ns + s->times.settle_ns;
        s->told_settled = false;
        s->table_due_ns = now_ns;
    } else if (!s->placed && !(wire->settled && is_table(&s->table, wire))) {
        s->kept = false;
    }
}

static bool has_my_times(const struct sessions *s, const struct session_packet *wire)
{
    return wire->timeout_ms == (uint32_t)(s->times.timeout_ns / NS_PER_MS) &&
           wire->settle_ms == (uint32_t)(s->times.settle_ns / NS_PER_MS);
}

static bool hear_table(struct sessions *s, int64_t now_ns, const char *who,
                       const struct session_packet *wire)
{
    if (!is_leader(s, who)) {
        hear_rival(s, now_ns, wire);
        return true;
    }
    s->leader_told_ns = now_ns;
    if (wire->view != s->view || now_ns < s->quiet_until_ns) {
        return true;
    }
    s->told_settled = wire->settled && is_table(&s->table, wire) && has_my_times(s, wire);
    s->told_ns = now_ns;
    if (is_table(&s->table, wire)) {
        s->want_due_ns = NEVER;
    } else {
        want_table(s, now_ns, wire);
    }
    return has_my_times(s, wire);
}

static void hear_piece(struct sessions *s, int64_t now_ns, const char *who,
                       const struct session_packet *wire)
{
    if (is_leader(s, who) && s->want_due_ns != NEVER && is_table(&s->coming, wire) &&
        session_table_add_piece(&s->coming, wire->first, wire->keys, wire->key_count)) {
        adopt_table(s, now_ns);
    }
}

static void hear_want(struct sessions *s, int64_t now_ns, const struct session_packet *wire)
{
    int64_t again_ns = s->pieces_told_ns + s->times.period_ns / 2;
    if (s->leads && wire->digest == s->table.digest && s->pieces_due_ns == NEVER) {
        s->pieces_due_ns = again_ns > now_ns ? again_ns : now_ns;
    }
}

bool sessions_receive(struct sessions *s, int64_t now_ns, const char *who, const void *bytes,
                      size_t len)
{
    struct session_packet wire;
    if (!session_wire_decode(&wire, bytes, len)) {
        return true;
    }
    note_time(s, now_ns);
    switch (wire.kind) {
    case SESSION_WIRE_POLLED:
        hear_asked(s, now_ns, &wire);
        break;
    case SESSION_WIRE_LEFT:
        hear_left(s, &wire);
        break;
    case SESSION_WIRE_TABLE:
        return hear_table(s, now_ns, who, &wire);
    case SESSION_WIRE_PIECE:
        hear_piece(s, now_ns, who, &wire);
        break;
    case SESSION_WIRE_REQUEST:
        hear_want(s, now_ns, &wire);
        break;
    }
    return true;
}

// --- Sending -------------------------------------------------------------------------------------

struct teller {
    size_t room;
    sessions_send_fn *tell;
    void *context;
    struct session_packet wire; // the packet that is being filled
};

static void tell_wire(struct teller *to)
{
    uint8_t bytes[SESSION_WIRE_BYTES_MAX];
    size_t len = session_wire_encode(&to->wire, bytes);
    to->tell(to->context, bytes, len);
    to->wire.key_count = 0;
}

static void tell_key(struct teller *to, session_key key)
{
    to->wire.keys[to->wire.key_count++] = key;
    if (to->wire.key_count == session_wire_keys_max(to->room)) {
        tell_wire(to);
    }
}

static void tell_owed(struct sessions *s, struct teller *to, bool left)
{
    to->wire.kind = left ? SESSION_WIRE_LEFT : SESSION_WIRE_POLLED;
    to->wire.key_count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->all[i].owed > 0 && s->all[i].left == left) {
            tell_key(to, s->all[i].key);
        }
    }
    if (to->wire.key_count > 0) {
        tell_wire(to);
    }
}

static void tell_batch(struct sessions *s, int64_t now_ns, struct teller *to)
{
    bool again = false;
    tell_owed(s, to, false);
    tell_owed(s, to, true);
    for (uint32_t i = s->count; i-- > 0;) {
        struct session *session = &s->all[i];
        session->owed = session->owed > 0 ? session->owed - 1 : 0;
        again |= session->owed > 0;
        if (session->left && session->owed == 0) {
            drop(s, session);
        }
    }
    s->batch_told_ns = now_ns;
    s->batch_due_ns = again ? now_ns + s->times.batch_ns : NEVER;
}

static void tell_table(struct sessions *s, int64_t now_ns, struct teller *to)
{
    to->wire.kind = SESSION_WIRE_TABLE;
    to->wire.view = s->view;
    to->wire.timeout_ms = (uint32_t)(s->times.timeout_ns / NS_PER_MS);
    to->wire.settle_ms = (uint32_t)(s->times.settle_ns / NS_PER_MS);
    to->wire.settled = s->told_settled;
    to->wire.count = s->table.count;
    to->wire.digest = s->table.digest;
    tell_wire(to);
    s->table_due_ns = s->table.count > 0 ? now_ns + s->times.period_ns : NEVER;
}

static void tell_pieces(struct sessions *s, int64_t now_ns, struct teller *to)
{
    to->wire.kind = SESSION_WIRE_PIECE;
    to->wire.digest = s->table.digest;
    to->wire.count = s->table.count;
    to->wire.key_count = 0;
    for (uint32_t i = 0; i < s->table.count; i++) {
        if (to->wire.key_count == 0) {
            to->wire.first = i;
        }
        tell_key(to, s->table.keys[i]);
    }
    if (to->wire.key_count > 0 || s->table.count == 0) {
        to->wire.first = s->table.count - to->wire.key_count;
        tell_wire(to);
    }
    s->pieces_told_ns = now_ns;
    s->pieces_due_ns = NEVER;
}

static void tell_want(struct sessions *s, int64_t now_ns, struct teller *to)
{
    to->wire.kind = SESSION_WIRE_REQUEST;
    to->wire.digest = s->coming.digest;
    tell_wire(to);
    s->wanted_ns = now_ns;
    s->want_due_ns = now_ns + s->times.period_ns;
}

// --- Scheduled work ------------------------------------------------------------------------------

static void lead(struct sessions *s, int64_t now_ns)
{
    if (!session_sum_equal(&s->living, &s->table.sum)) {
        make_table(s);
        s->settled_from_ns = now_ns + s->times.settle_ns;
        s->told_settled = false;
        s->table_due_ns = now_ns;
    }
    if (now_ns >= s->settled_from_ns) {
        s->table_due_ns = s->told_settled ? s->table_due_ns : now_ns;
        s->told_settled = times_fit(s);
        s->told_ns = now_ns;
    }
}

void sessions_step(struct sessions *s, int64_t now_ns, size_t room, sessions_send_fn *tell,
                   void *context)
{
    struct teller to = {.room = room, .tell = tell, .context = context};
    note_time(s, now_ns);
    expire(s, now_ns);
    if (s->living.count == 0) {
        s->leader_told_ns = now_ns; // a leader without sessions is rightly silent
    }
    if (s->leads && now_ns >= s->quiet_until_ns) {
        lead(s, now_ns);
    }
    if (room < SESSION_WIRE_BYTES_MIN) {
        return;
    }
    if (now_ns >= s->batch_due_ns) {
        tell_batch(s, now_ns, &to);
    }
    if (now_ns >= s->table_due_ns && now_ns >= s->quiet_until_ns) {
        tell_table(s, now_ns, &to);
    }
    if (now_ns >= s->pieces_due_ns) {
        tell_pieces(s, now_ns, &to);
    }
    if (now_ns >= s->want_due_ns) {
        tell_want(s, now_ns, &to);
    }
}

const char *sessions_silent_leader(const struct sessions *s, int64_t now_ns)
{
    bool should_tell = s->placed && !s->leads && s->living.count > 0;
    return should_tell && now_ns - s->leader_told_ns > s->times.settle_ns ? s->leader : NULL;
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// Steps are frequent enough to distinguish a suspension from a late step.
int64_t sessions_due_ns(const struct sessions *s)
{
    int64_t due_ns = earlier(s->batch_due_ns, s->table_due_ns);
    due_ns = earlier(due_ns, earlier(s->pieces_due_ns, s->want_due_ns));
    return earlier(due_ns, s->step_ns + s->times.late_ns / 2);
}
