// SPDX-License-Identifier: MIT
// Detects replayed packets. For each process that sends to the group, tracks the packet counters,
// the clock offset, and the challenge that verifies that the process is alive.
#include "replay_guard.h"
#include "base/util/time_units.h"
#include "replay_window.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/queue.h>

enum {
    SENDERS_MAX = 4096,
    SENDER_IDLE_S = 3600, // the entry of a process that has been silent for this long may be reused
    HELD_BYTES_MAX = 256 * 1024,
    MARKS = 64,
    // How often a challenge is sent: at once, then after 1/4, 1/2 and 1 gap.
    CHALLENGES = 4,
    // Challenge timeouts are multiplied by 1 + (number of processes) / CROWD (rule M5).
    CROWD = 16,
    // The pause between two handshakes grows by 1 / PAUSE_STEPS of the retry interval for each
    // process in the group.
    PAUSE_STEPS = 64,
    // The clocks of two hosts may drift apart by 1 part in DRIFT_DIVISOR (rule K4).
    DRIFT_DIVISOR = 1000,
};

#define NOT_DUE INT64_MAX

// A process that sends to the group.
struct sender {
    uint64_t incarnation;
    bool is_verified;  // packets with a counter of at least `floor` are accepted
    bool was_verified; // the sender has been verified at least once
    bool is_retired;   // the node has restarted, or did not answer a challenge in time
    bool has_departed; // the node has left the group, and has sent nothing since
    // The transport has reported the node as gone, and the process has not yet answered the
    // resulting challenge (rule K6).
    bool is_suspect;
    bool is_new; // the process has just connected, and this node has not responded to it yet
    char name[NAME_MAX_BYTES + 1];
    struct replay_window window;
    uint64_t floor;
    int64_t heard_ns;
    // Packets with a counter up to `overtaken` are rejected as too late (rule K2). `pending`
    // is the newest counter seen at `pending_ns`; it becomes `overtaken` once reordered packets
    // have had time to arrive.
    uint64_t overtaken, pending;
    int64_t pending_ns;
    // The estimated offset of the local clock from the sender's clock, and when it was estimated.
    // Used to detect delayed packets (rule K4).
    int64_t offset_ns, offset_at_ns;
    int challenges; // how often the current challenge to this sender has been sent
    // When this node repeats its challenge to the sender, or when the last attempt times out.
    int64_t challenge_ns;
    // A response counts only if it answers a challenge with at least this packet counter.
    uint64_t challenge_floor;
    // Another process with this node name is accepted only if it answers a challenge with at least
    // this packet counter. An answer to an older challenge may come from a dead process.
    uint64_t successor_floor;
    int64_t response_ns; // when this node must respond to the sender's challenge
    // The packet counter of the sender's latest handshake, which this node's response must repeat.
    uint64_t quoted;
    int64_t listening_ns; // when the sender connected
};

// Records when this node sent a range of packets: those from `counter` up to the next mark's
// counter were sent between `first_ns` and `last_ns`.
struct mark {
    uint64_t counter;
    int64_t first_ns, last_ns;
};

struct held {
    TAILQ_ENTRY(held) entry;
    struct seal_header header;
    bool is_view, is_fresh;
    size_t len;
    uint8_t bytes[];
};

struct replay_guard {
    struct guard_config config;
    int64_t up_ns;
    uint64_t first_counter, next_counter;
    struct mark marks[MARKS]; // a ring buffer of this node's recent send times
    uint64_t mark_count;
    struct replay_window echoes;
    struct sender *senders;
    size_t count, capacity;
    TAILQ_HEAD(, held) held; // oldest first
    size_t held_bytes;
    bool has_fresh;        // `held` may contain packets that are ready for delivery
    struct held *released; // the packet last returned by guard_release(); freed by the next call
    int64_t crowd;         // the number of other live processes in the group, as last counted
    int64_t due_ns;        // the earliest time at which a challenge or response is due
    int64_t quiet_ns;      // the earliest time at which the next handshake may be sent
};

static int64_t max_ns(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t min_ns(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// The longest time span that one entry of `marks` covers.
#define MARK_NS (NS_PER_S / 32)

// Returns the longest accepted delay of a packet (rule K4). An older packet is useless,
// because any protocol timeout that it would start has already expired. Two seconds are added
// because time stamps have a resolution of one second.
static int64_t age_max_ns(const struct guard_time *time)
{
    return 2 * time->cycle_ns + 3 * time->gap_ns + 2 * NS_PER_S;
}

// --- This node's counters ------------------------------------------------------------------------

static uint64_t new_block(const struct replay_guard *guard)
{
    return (uint64_t)++ * guard->config.blocks << 32 | 1;
}

struct seal_header guard_next_header(struct replay_guard *guard, const struct guard_time *time)
{
    struct mark *last = &guard->marks[(guard->mark_count - 1) % MARKS];
    uint64_t counter = guard->next_counter;
    guard->next_counter = (uint32_t)counter == UINT32_MAX ? new_block(guard) : counter + 1;
    if (guard->mark_count == 0 || time->now_ns - last->first_ns > MARK_NS) {
        last = &guard->marks[guard->mark_count++ % MARKS];
        *last = (struct mark){.counter = counter, .first_ns = time->now_ns};
    }
    last->last_ns = time->now_ns;
    return (struct seal_header){.incarnation = guard->config.incarnation,
                                .counter = counter,
                                .time_s = (uint32_t)time->wall_s};
}

// Returns the counter of the first packet that this node sent at or after `since_ns`. The search
// goes back only as far as the `marks` ring buffer.
static uint64_t first_counter_since(const struct replay_guard *guard, int64_t since_ns)
{
    uint64_t counter = guard->next_counter;
    for (uint64_t i = 1; i <= guard->mark_count && i <= MARKS; i++) {
        const struct mark *mark = &guard->marks[(guard->mark_count - i) % MARKS];
        if (mark->last_ns < since_ns) {
            break;
        }
        counter = mark->counter;
    }
    return counter;
}

// Handles an echo of this node's own packet, and accepts it at most once. Further copies are
// dropped silently, because they are normal after rejoining or with redundant transports.
static enum guard_verdict receive_own(struct replay_guard *guard, const struct guard_time *time,
                                      const struct seal_header *header)
{
    int64_t age_ns = (time->wall_s - header->time_s) * NS_PER_S;
    bool is_echo = guard->config.hears_itself && header->counter >= guard->first_counter &&
                   age_ns <= age_max_ns(time) && replay_window_add(&guard->echoes, header->counter);
    return is_echo ? GUARD_ACCEPT : GUARD_DEFER;
}

// --- Held packets --------------------------------------------------------------------------------

static struct held *unlink_held(struct replay_guard *guard, struct held *held)
{
    TAILQ_REMOVE(&guard->held, held, entry);
    guard->held_bytes -= sizeof *held + held->len;
    return held;
}

// Buffers a packet until its sender is verified, and evicts the oldest packets if the buffer is
// full. Drops the packet if memory runs out.
static void hold(struct replay_guard *guard, const struct seal_header *header,
                 const struct guard_packet *packet)
{
    struct held *held = malloc(sizeof *held + packet->len), *next;
    if (held == NULL) {
        return;
    }
    *held = (struct held){.header = *header, .is_view = packet->is_view, .len = packet->len};
    memcpy(held->bytes, packet->bytes, packet->len);
    guard->held_bytes += sizeof *held + held->len;
    for (struct held *old = TAILQ_FIRST(&guard->held);
         old != NULL && guard->held_bytes > HELD_BYTES_MAX; old = next) {
        next = TAILQ_NEXT(old, entry);
        free(unlink_held(guard, old));
    }
    TAILQ_INSERT_TAIL(&guard->held, held, entry);
}

// Releases the packets that were buffered while a process was unverified: marks those with a
// counter of at least `floor` as deliverable, and drops the others. Returns the number dropped.
static uint32_t settle_held(struct replay_guard *guard, uint64_t incarnation, uint64_t floor)
{
    uint32_t dropped = 0;
    struct held *next;
    for (struct held *held = TAILQ_FIRST(&guard->held); held != NULL; held = next) {
        next = TAILQ_NEXT(held, entry);
        if (held->header.incarnation == incarnation && held->header.counter >= floor) {
            held->is_fresh = guard->has_fresh = true;
        } else if (held->header.incarnation == incarnation) {
            free(unlink_held(guard, held));
            dropped++;
        }
    }
    return dropped;
}

bool guard_release(struct replay_guard *guard, struct guard_packet *packet)
{
    struct held *held = guard->has_fresh ? TAILQ_FIRST(&guard->held) : NULL;
    while (held != NULL && !held->is_fresh) {
        held = TAILQ_NEXT(held, entry);
    }
    free(guard->released);
    guard->released = held;
    guard->has_fresh = held != NULL;
    if (held != NULL) {
        unlink_held(guard, held);
        *packet =
            (struct guard_packet){.bytes = held->bytes, .len = held->len, .is_view = held->is_view};
    }
    return held != NULL;
}

// --- The table of senders ------------------------------------------------------------------------

static bool grow(struct replay_guard *guard)
{
    if (guard->count < guard->capacity) {
        return true;
    }
    size_t capacity = guard->capacity > 0 ? 2 * guard->capacity : 2;
    struct sender *senders =
        capacity <= SENDERS_MAX ? realloc(guard->senders, capacity * sizeof *senders) : NULL;
    if (senders != NULL) {
        guard->senders = senders;
        guard->capacity = capacity;
    }
    return senders != NULL;
}

// Returns the entry to evict from a full table: the one that has been silent longest. Unverified
// entries go first, because replayed packets can create only those.
static struct sender *least_needed(struct replay_guard *guard)
{
    struct sender *found = NULL;
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        if (found == NULL ||
            (sender->is_verified != found->is_verified ? found->is_verified
                                                       : sender->heard_ns < found->heard_ns)) {
            found = sender;
        }
    }
    return found;
}

// Finds or adds an entry. Returns NULL if memory runs out.
static struct sender *sender_of(struct replay_guard *guard, const struct guard_time *time,
                                const struct seal_header *header)
{
    struct sender *unused = NULL;
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        if (sender->incarnation == header->incarnation) {
            return sender;
        }
        if (time->now_ns - sender->heard_ns > SENDER_IDLE_S * NS_PER_S) {
            unused = sender;
        }
    }
    if (unused == NULL) {
        unused = grow(guard) ? &guard->senders[guard->count++] : least_needed(guard);
    }
    if (unused != NULL) {
        *unused = (struct sender){.incarnation = header->incarnation,
                                  .is_new = true,
                                  .heard_ns = time->now_ns,
                                  .challenge_ns = NOT_DUE,
                                  .response_ns = NOT_DUE};
    }
    return unused;
}

static bool is_recent(const struct sender *sender, uint64_t counter)
{
    return counter >= sender->floor && counter > sender->overtaken;
}

// Records a packet counter, and returns false for a duplicate or a late packet (rule K2). A
// reordered packet is accepted only briefly after a newer one (one to three times `limit_ns`), so
// that an attacker cannot deliver a lost packet much later.
static bool is_unseen(struct sender *sender, const struct guard_time *time, uint64_t counter)
{
    int64_t limit_ns = max_ns(time->gap_ns, NS_PER_S);
    if (time->now_ns - sender->pending_ns > limit_ns) {
        bool is_quiet = time->now_ns - sender->heard_ns > limit_ns;
        sender->overtaken = is_quiet ? sender->window.newest : sender->pending;
        sender->pending = sender->window.newest;
        sender->pending_ns = time->now_ns;
    }
    return is_recent(sender, counter) && replay_window_add(&sender->window, counter);
}

// --- Challenges ----------------------------------------------------------------------------------

// Counts the live processes in the group. Senders of replayed packets are excluded once they have
// failed a challenge. Idle processes are included, because most members of a large group rarely
// send.
static void count_crowd(struct replay_guard *guard)
{
    guard->crowd = 0;
    for (size_t i = 0; i < guard->count; i++) {
        const struct sender *sender = &guard->senders[i];
        guard->crowd += !sender->is_retired && !sender->has_departed;
    }
}

void guard_note_departure(struct replay_guard *guard, struct name name)
{
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        sender->has_departed |= name_equal(name_of(sender->name), name);
    }
    count_crowd(guard);
}

bool guard_is_verifying(const struct replay_guard *guard, uint64_t incarnation)
{
    for (size_t i = 0; i < guard->count; i++) {
        if (guard->senders[i].incarnation == incarnation) {
            return !guard->senders[i].is_verified && !guard->senders[i].is_retired;
        }
    }
    return false;
}

bool guard_is_current(const struct replay_guard *guard, const struct seal_header *header)
{
    for (size_t i = 0; i < guard->count; i++) {
        const struct sender *sender = &guard->senders[i];
        if (sender->incarnation == header->incarnation) {
            return sender->is_verified && is_recent(sender, header->counter);
        }
    }
    return false;
}

bool guard_is_crowded(const struct replay_guard *guard)
{
    return guard->crowd >= CROWD;
}

// Returns a random delay for a handshake, which grows with the group's size, so that the members of
// a large group do not all answer a new node at once (rule M5).
static int64_t spread_ns(const struct replay_guard *guard, const struct guard_time *time)
{
    uint64_t span_ns = (uint64_t)(guard->crowd / CROWD * time->pace_ns / 2);
    uint64_t random = hash_mix(guard->config.incarnation + guard->next_counter);
    return span_ns > 0 ? (int64_t)(random % span_ns) : 0;
}

// Schedules a challenge to `sender`, unless one is in progress. If the sender is already verified,
// only a response to this new challenge will count, because it must prove that it is still alive.
static void challenge(struct replay_guard *guard, struct sender *sender, int64_t at_ns)
{
    if (sender->challenges == 0) {
        sender->challenge_floor =
            sender->is_verified ? guard->next_counter : sender->challenge_floor;
        sender->challenge_ns = min_ns(sender->challenge_ns, at_ns);
        guard->due_ns = min_ns(guard->due_ns, at_ns);
    }
}

// Marks a sender as unverified. A sender that was verified before must then answer a new challenge.
// For a sender that was never verified, a late response to an earlier challenge still counts.
static void distrust(const struct replay_guard *guard, struct sender *sender)
{
    sender->is_verified = sender->is_suspect = false;
    sender->challenge_floor = sender->was_verified ? guard->next_counter : 0;
}

static void end_challenge(struct sender *sender)
{
    sender->challenges = 0;
    sender->challenge_ns = NOT_DUE;
    sender->is_suspect = false;
}

void guard_check(struct replay_guard *guard, const struct guard_time *time, struct name name)
{
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        if (sender->was_verified && !sender->is_retired &&
            name_equal(name_of(sender->name), name)) {
            sender->is_suspect = true;
            challenge(guard, sender, time->now_ns + spread_ns(guard, time));
        }
    }
}

int64_t guard_deadline_ns(const struct replay_guard *guard)
{
    return max_ns(guard->due_ns, guard->quiet_ns);
}

bool guard_expire(struct replay_guard *guard, const struct guard_time *time,
                  struct guard_failure *failure)
{
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        if (sender->challenges == CHALLENGES && time->now_ns >= sender->challenge_ns) {
            failure->incarnation = sender->incarnation;
            failure->dropped = settle_held(guard, sender->incarnation, UINT64_MAX);
            snprintf(failure->gone, sizeof failure->gone, "%s",
                     sender->is_suspect ? sender->name : "");
            sender->is_retired = true;
            distrust(guard, sender);
            end_challenge(sender);
            return true;
        }
    }
    return false;
}

static void write_head(const struct replay_guard *guard, const struct guard_time *time,
                       struct handshake *handshake)
{
    int64_t listening_ns = min_ns(time->now_ns - guard->up_ns, age_max_ns(time));
    snprintf(handshake->name, sizeof handshake->name, "%s", guard->config.name);
    handshake->listening_ms = (uint32_t)(listening_ns / NS_PER_MS);
    handshake->is_hello = false;
    handshake->count = 0;
}

void guard_link_up(struct replay_guard *guard, const struct guard_time *time,
                   struct handshake *hello)
{
    guard->up_ns = time->now_ns;
    write_head(guard, time, hello);
    hello->is_hello = true;
}

// Returns how long to wait for a response after attempt number `challenges`. The last wait is at
// least 0.5 s, so that a briefly stalled process is not declared dead.
static int64_t challenge_wait_ns(const struct guard_time *time, int challenges)
{
    return challenges == CHALLENGES ? max_ns(time->pace_ns, NS_PER_S / 2)
           : challenges > 2         ? time->pace_ns / 2
                                    : time->pace_ns / 4;
}

// Builds the part of a handshake that addresses `sender`: a challenge, a response or both. A
// scheduled response or first challenge is included even if it is not due yet.
static struct handshake_entry write_entry(const struct replay_guard *guard,
                                          const struct guard_time *time, struct sender *sender)
{
    struct handshake_entry entry = {.incarnation = sender->incarnation};
    if (sender->challenge_ns != NOT_DUE && sender->challenges < CHALLENGES &&
        (sender->challenges == 0 || time->now_ns >= sender->challenge_ns)) {
        entry.is_challenge = true;
        int64_t wait_ns = challenge_wait_ns(time, ++sender->challenges);
        sender->challenge_ns = time->now_ns + wait_ns * (1 + guard->crowd / CROWD);
    }
    if (sender->response_ns != NOT_DUE) {
        int64_t since_ns = max_ns(sender->listening_ns, time->now_ns - age_max_ns(time));
        entry.quoted = sender->quoted;
        entry.floor = first_counter_since(guard, since_ns);
        sender->response_ns = NOT_DUE;
    }
    return entry;
}

bool guard_write(struct replay_guard *guard, const struct guard_time *time, size_t capacity,
                 struct handshake *handshake, bool *is_welcome)
{
    count_crowd(guard);
    write_head(guard, time, handshake);
    *is_welcome = false;
    guard->due_ns = NOT_DUE;
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        if (handshake->count < capacity &&
            time->now_ns >= min_ns(sender->challenge_ns, sender->response_ns)) {
            struct handshake_entry entry = write_entry(guard, time, sender);
            *is_welcome |= sender->is_new && entry.quoted != 0;
            sender->is_new &= entry.quoted == 0;
            handshake->entries[handshake->count++] = entry;
        }
        guard->due_ns = min_ns(guard->due_ns, min_ns(sender->challenge_ns, sender->response_ns));
    }
    // Pause before the next handshake. This limits the traffic that replayed packets can trigger,
    // and lets the next handshake address several processes at once.
    if (handshake->count > 0) {
        guard->quiet_ns =
            time->now_ns + time->pace_ns / PAUSE_STEPS * min_ns(guard->crowd, PAUSE_STEPS);
    }
    return handshake->count > 0;
}

void guard_link_down(struct replay_guard *guard)
{
    struct held *next;
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *sender = &guard->senders[i];
        distrust(guard, sender);
        end_challenge(sender);
        sender->response_ns = NOT_DUE;
    }
    for (struct held *held = TAILQ_FIRST(&guard->held); held != NULL; held = next) {
        next = TAILQ_NEXT(held, entry);
        free(unlink_held(guard, held));
    }
    guard->due_ns = NOT_DUE;
}

// --- Handshakes ----------------------------------------------------------------------------------

static int64_t offset_of(const struct guard_time *time, const struct seal_header *header)
{
    return time->now_ns - header->time_s * NS_PER_S;
}

// Marks all earlier processes with this node name as unverified, because the node has apparently
// restarted (rule K5).
static void supersede(struct replay_guard *guard, const char *name)
{
    for (size_t i = 0; i < guard->count; i++) {
        struct sender *other = &guard->senders[i];
        if (other->was_verified && strcmp(other->name, name) == 0) {
            other->is_retired = true;
            distrust(guard, other);
        }
    }
}

static void verify(struct replay_guard *guard, const struct guard_time *time, struct sender *sender,
                   const struct seal_header *header, uint64_t floor)
{
    if (!sender->was_verified) {
        supersede(guard, sender->name);
        sender->successor_floor = guard->next_counter;
    }
    sender->is_verified = sender->was_verified = true;
    sender->is_retired = false;
    sender->floor = floor > sender->floor ? floor : sender->floor;
    sender->offset_ns = offset_of(time, header);
    sender->offset_at_ns = time->now_ns;
    end_challenge(sender);
    settle_held(guard, sender->incarnation, sender->floor);
}

// Whether a response may be a delayed packet from a dead process whose node has since restarted
// (rule K5). That is the case if another process with the same name was first verified after
// this node sent the challenge that the response answers.
static bool may_be_predecessor(const struct replay_guard *guard, const struct sender *sender,
                               uint64_t quoted)
{
    for (size_t i = 0; i < guard->count && !sender->was_verified; i++) {
        const struct sender *other = &guard->senders[i];
        if (quoted < other->successor_floor && strcmp(other->name, sender->name) == 0) {
            return true;
        }
    }
    return false;
}

// Whether a response proves that its sender is alive: it must echo the counter of a packet that
// this node has sent recently (rule K3).
static bool is_proof(const struct replay_guard *guard, const struct guard_time *time,
                     const struct sender *sender, const struct handshake_entry *entry)
{
    return entry->quoted >= first_counter_since(guard, time->now_ns - age_max_ns(time)) &&
           entry->quoted >= sender->challenge_floor && entry->quoted < guard->next_counter;
}

static struct handshake_entry own_entry(const struct replay_guard *guard,
                                        const struct handshake *handshake)
{
    for (size_t i = 0; i < handshake->count; i++) {
        if (handshake->entries[i].incarnation == guard->config.incarnation) {
            return handshake->entries[i];
        }
    }
    return (struct handshake_entry){0};
}

enum guard_verdict guard_receive_handshake(struct replay_guard *guard,
                                           const struct guard_time *time,
                                           const struct seal_header *header,
                                           const struct handshake *handshake)
{
    bool is_other = header->incarnation != guard->config.incarnation;
    struct sender *sender = is_other ? sender_of(guard, time, header) : NULL;
    if (sender == NULL) {
        return GUARD_DEFER;
    }
    if (!is_unseen(sender, time, header->counter)) {
        return GUARD_REPLAY;
    }
    sender->heard_ns = time->now_ns;
    sender->has_departed = false;
    sender->is_new |= handshake->is_hello;
    memcpy(sender->name, handshake->name, sizeof sender->name);
    if (header->counter > sender->quoted) {
        sender->quoted = header->counter;
        sender->listening_ns = time->now_ns - handshake->listening_ms * NS_PER_MS;
    }
    const struct handshake_entry entry = own_entry(guard, handshake);
    bool has_proved = is_proof(guard, time, sender, &entry);
    if (has_proved && may_be_predecessor(guard, sender, entry.quoted)) {
        has_proved = false;
        end_challenge(sender); // discard this challenge; a new one is started below
    } else if (has_proved) {
        verify(guard, time, sender, header, entry.floor);
    }
    if (entry.is_challenge || sender->is_new || !sender->is_verified) {
        int64_t at_ns = time->now_ns + (entry.is_challenge ? 0 : spread_ns(guard, time));
        sender->response_ns = min_ns(sender->response_ns, at_ns);
        guard->due_ns = min_ns(guard->due_ns, at_ns);
        if (!sender->is_verified) {
            challenge(guard, sender, at_ns);
        }
    }
    return has_proved ? GUARD_ACCEPT : GUARD_DEFER;
}

// --- Other packets -------------------------------------------------------------------------------

// Whether a packet has arrived without excessive delay (rule K4). Its time stamp is compared
// with the sender's earlier stamps, so the two hosts' dates need not agree. The clock offset is
// estimated from the least delayed packet.
static bool is_timely(struct sender *sender, const struct guard_time *time,
                      const struct seal_header *header)
{
    int64_t expected_ns = sender->offset_ns + (time->now_ns - sender->offset_at_ns) / DRIFT_DIVISOR;
    int64_t offset_ns = offset_of(time, header);
    if (llabs(offset_ns - expected_ns) > age_max_ns(time)) {
        return false;
    }
    sender->offset_ns = min_ns(offset_ns, expected_ns);
    sender->offset_at_ns = time->now_ns;
    return true;
}

enum guard_verdict guard_receive(struct replay_guard *guard, const struct guard_time *time,
                                 const struct seal_header *header,
                                 const struct guard_packet *packet)
{
    if (header->incarnation == guard->config.incarnation) {
        return receive_own(guard, time, header);
    }
    struct sender *sender = sender_of(guard, time, header);
    if (sender == NULL) {
        return GUARD_DEFER;
    }
    if (!is_unseen(sender, time, header->counter)) {
        // Just after connecting, packets sent before the connection are expected. Drop them without
        // reporting a replay.
        bool is_early = time->now_ns - guard->up_ns < max_ns(2 * time->gap_ns, 2 * NS_PER_S);
        return is_early && header->counter < sender->floor ? GUARD_DEFER : GUARD_REPLAY;
    }
    sender->heard_ns = time->now_ns;
    sender->has_departed = false;
    if (sender->is_verified && is_timely(sender, time, header)) {
        return GUARD_ACCEPT;
    }
    hold(guard, header, packet);
    challenge(guard, sender, time->now_ns + (packet->is_urgent ? 0 : spread_ns(guard, time)));
    return GUARD_DEFER;
}

// --- Life cycle ----------------------------------------------------------------------------------

struct replay_guard *guard_new(const struct guard_config *config, const struct guard_time *time)
{
    struct replay_guard *guard = calloc(1, sizeof *guard);
    if (guard != NULL) {
        guard->config = *config;
        guard->up_ns = time->now_ns;
        guard->first_counter = guard->next_counter = new_block(guard);
        guard->due_ns = NOT_DUE;
        TAILQ_INIT(&guard->held);
    }
    return guard;
}

void guard_free(struct replay_guard *guard)
{
    if (guard != NULL) {
        guard_link_down(guard);
        free(guard->released);
        free(guard->senders);
        free(guard);
    }
}
