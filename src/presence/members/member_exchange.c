// SPDX-License-Identifier: MIT
// Decides when this agent sends which rows of members to the other agents (rule T6), and encodes
// those messages. A message is a header, followed by TLV (type, length, value) items.
//
// A digest has a hash for each bucket of rows. A "request" is a digest that is sent to get the rows
// which differ, and a "response" is the digest that follows those rows:
//
//    a has reconnected, and sends its digest as a request.
//    b sends the rows of the buckets that differ, and then its own digest as a response.
//    a sends the rows of the buckets that still differ, which b lacks.
//
// To flush is to send the rows with PENDING_ROW at once, and to share is to send those with
// PENDING_SHARE at a limited rate.
#include "member_parts.h"

#include "base/util/byte_order.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"

static const char prefix[] = "rows:";

enum {
    PREFIX_BYTES = sizeof prefix - 1,
    TRAITS_BYTES = 2,
    FLAGS_AT = PREFIX_BYTES + TRAITS_BYTES,
    HEADER_BYTES = FLAGS_AT + 1,
    TLV_HEADER_BYTES = 2, // an item's type and length
    BUCKETS = 16,
    BUCKET_BYTES = 4,
    DIGEST_BYTES = BUCKETS * BUCKET_BYTES,
    CATCH_UP_GAPS = 3, // the time for a digest request, and the first or second agent's response
    RESET_GAPS = 2,    // the interval of digests after member_exchange_reset_interval()
    MESSAGES_PER_GAP = 8,
    MESSAGES_AT_STOP = 8,
};

#define INTERVAL_MAX_NS (60 * NS_PER_MINUTE)
#define RECENT_NS (60 * NS_PER_MINUTE) // the digest has each row that has ended this recently

// The value of `exchange.traits` when another agent has missed this one's traits. It differs from
// the traits of every agent, so this one sends its own again.
enum { TRAITS_MISSED = UINT16_MAX + 1 };

// The header's flags: more rows follow, the sender's rows lack nothing (rule T8), and they are from
// a backup (rule R16).
enum { HAS_MORE = 1, IS_COMPLETE = 2, IS_RESTORED = 4 };
enum tlv_type { TLV_ROW, TLV_REQUEST, TLV_RESPONSE };

// --- Digests -------------------------------------------------------------------------------------

// Rule T6: agents drop old rows at different times. The digest therefore has only those old rows
// that an operator sees as missing.
static bool is_in_digest(const struct member_register *m, const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    if (row->state == NAME_UNKNOWN) {
        return false;
    }
    // The row is not old.
    if (name_is_joined(row->state) || m->facts.now.ns - entry->ended_ns < RECENT_NS) {
        return true;
    }

    if (row->state == NAME_FORGOTTEN) {
        return false;
    }
    // A member that has failed is missing, and so is an agent that has stopped.
    if (row->reason != NAME_LEFT || row->is_actord) {
        return true;
    }
    // A program that has ended gracefully is missing only if it is expected.
    return m->names.is_kept != NULL && m->names.is_kept(m->names.context, entry->name);
}

static size_t bucket_at(const struct register_entry *entry)
{
    return (size_t)(entry->key >> 32) % BUCKETS * BUCKET_BYTES;
}

static void make_digest(const struct member_register *m, uint8_t digest[DIGEST_BYTES])
{
    memset(digest, 0, DIGEST_BYTES);
    FOR_ENTRIES (entry, &m->names) {
        if (!is_in_digest(m, entry)) {
            continue;
        }

        // Rule T4: only a joined agent can correct its traits, so only those must agree.
        const unsigned traits = name_is_joined(entry->row.state) ? entry->row.traits : 0;
        const uint64_t hash = splitmix_mix(member_row_hash(&entry->row) + entry->key + traits);
        // A sum does not depend on the order of the entries, which differs between agents.
        uint8_t *bucket = digest + bucket_at(entry);
        be_store(bucket, be_load(bucket, BUCKET_BYTES) + hash, BUCKET_BYTES);
    }
}

// Rule T6: the interval doubles as in Trickle (RFC 6206), but the agent rank replaces the random
// delay.
static void postpone_digest(struct member_register *m)
{
    m->exchange.interval_ns = MIN(2 * m->exchange.interval_ns, INTERVAL_MAX_NS);
    // A broker loses nothing unnoticed, so frequent digests would find nothing.
    if (m->facts.is_ordered) {
        m->exchange.interval_ns = INTERVAL_MAX_NS;
    }
    m->exchange.digest_ns = m->facts.now.ns + m->exchange.interval_ns + agents_response_ns(m);
}

void member_exchange_interrupt(struct member_register *m)
{
    m->caught_up_ns = m->facts.now.ns + CATCH_UP_GAPS * agents_gap_ns(m);

    // Rule T6: the request waits until the others have seen this agent join. Like every message, it
    // also brings them this agent's traits.
    m->exchange.interval_ns = m->facts.gap_ns / 2;
    m->exchange.digest_ns = m->facts.now.ns + m->exchange.interval_ns;
    m->exchange.traits = 0;
}

void member_exchange_reset_interval(struct member_register *m)
{
    const int64_t wait_ns = RESET_GAPS * agents_gap_ns(m);
    m->exchange.interval_ns = MIN(m->exchange.interval_ns, wait_ns);
    m->exchange.digest_ns =
        MIN(m->exchange.digest_ns, m->facts.now.ns + wait_ns + agents_response_ns(m));
}

// --- Receiving -----------------------------------------------------------------------------------

static void share_differences(struct member_register *m, const uint8_t *own, const uint8_t *other)
{
    FOR_ENTRIES (entry, &m->names) {
        const size_t at = bucket_at(entry);
        if (memcmp(own + at, other + at, BUCKET_BYTES) != 0 && is_in_digest(m, entry)) {
            rows_share(m, entry, agents_response_ns(m));
        }
    }
}

// Shares the rows that say how long a leave must wait. Neither a sleep (rule T1) nor a new
// `leave-after` (rule R3) changes the serial, so the digest does not show who has missed them.
static void share_waits(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        if (entry->row.state == NAME_ASLEEP || rows_has_fresh_leave_after(entry)) {
            rows_share(m, entry, agents_response_ns(m));
        }
    }
}

// Handles a digest that equals this agent's own. `is_complete` is the sender's flag.
static void on_equal_digest(struct member_register *m, bool is_request, bool is_complete)
{
    // Rule T8: the same rows as those of an agent that has missed nothing are complete too.
    if (is_complete && m->facts.is_stored) {
        m->is_complete = true;
    }

    // Rule T6: one digest serves all agents, so the received one replaces a pending response.
    m->exchange.is_response_pending = false;
    // Rule T8: the requester needs this agent's digest to learn that its own rows are complete.
    if (is_request && m->is_complete && !is_complete) {
        m->exchange.is_response_pending = true;
    }

    // Rule T4: the digest includes the traits of joined agents, so the sender has this agent's
    // traits as they are in the row.
    const struct register_entry *self = register_find(&m->names, m->facts.self);
    if (self != NULL && name_is_joined(self->row.state)) {
        m->exchange.traits = self->row.traits;
    }
}

static void on_digest(struct member_register *m, const uint8_t *other, bool is_request,
                      bool is_complete)
{
    uint8_t own[DIGEST_BYTES];
    make_digest(m, own);
    const bool is_same = memcmp(own, other, DIGEST_BYTES) == 0;
    if (is_same) {
        on_equal_digest(m, is_request, is_complete);
    } else {
        share_differences(m, own, other);
        // Rule T6: the response lets the requester find the rows that this agent lacks. A response
        // gets none in turn, which ends the exchange.
        if (is_request) {
            m->exchange.is_response_pending = true;
        }
    }

    if (is_request) {
        share_waits(m);
    }
    if (m->exchange.is_response_pending) {
        rows_share(m, NULL, agents_response_ns(m));
    }

    // Rule T4: this agent's own request stays due until the others know its traits.
    if (m->exchange.traits == 0) {
        return;
    }
    // Rule T6: one agent's digest serves all, unless it is a response that still differs.
    if (is_same || is_request) {
        postpone_digest(m);
    }
}

// Rule T4: notes which traits another agent's row has for this one. member_exchange_run() sends the
// right ones if they differ.
static void note_own_traits(struct member_register *m, const struct register_row *row)
{
    // The request that follows an interruption will bring the traits anyway.
    if (m->exchange.traits == 0) {
        return;
    }

    if (row->traits != 0) {
        m->exchange.traits = row->traits;
    } else if (name_is_joined(row->state)) {
        // The sender has started after this agent's last message.
        m->exchange.traits = TRAITS_MISSED;
    }
}

static void on_row(struct member_register *m, const uint8_t *bytes, size_t len)
{
    struct wire_row wire;
    if (!member_row_decode(bytes, len, &wire)) {
        return;
    }

    // Rule T4: only this agent knows its traits for certain, so it takes them from no other.
    if (strcmp(wire.name, m->facts.self) == 0) {
        note_own_traits(m, &wire.row);
        wire.row.traits = 0;
    }
    rows_receive(m, &wire);
}

// Handles a message whose sender has more rows to send.
static void await_more(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    // Rule T4: an agent that is catching up waits for those rows, but at most for a timeout.
    if (now_ns < m->caught_up_ns) {
        m->caught_up_ns = MAX(m->caught_up_ns, MIN(now_ns + m->facts.gap_ns, m->settled_ns));
    }
    // Rule T6: the sender's further rows may make this agent's pending ones needless.
    if (m->exchange.share_ns != 0) {
        m->exchange.share_ns = MAX(m->exchange.share_ns, now_ns + agents_response_ns(m));
    }
}

void member_exchange_receive(struct member_register *m, const char *sender, const uint8_t *message,
                             size_t len)
{
    // The group's other application messages arrive here too.
    if (len < HEADER_BYTES || memcmp(message, prefix, PREFIX_BYTES) != 0) {
        return;
    }

    // Rule T4: each message has its sender's traits, and may arrive before the sender's join.
    const unsigned traits = (unsigned)be_load(message + PREFIX_BYTES, TRAITS_BYTES);
    struct register_entry *agent = rows_find_or_add(m, sender);
    if (agent != NULL) {
        rows_set_traits(m, agent, traits);
    }
    // Rule R16: another publishing agent has the events since the backup, unless it is restored
    // too.
    if ((traits & TRAIT_TOPIC) != 0 && (message[FLAGS_AT] & IS_RESTORED) == 0) {
        m->is_restored = false;
    }

    for (size_t at = HEADER_BYTES; at + TLV_HEADER_BYTES <= len;) {
        const uint8_t type = message[at], size = message[at + 1];
        const uint8_t *bytes = message + at + TLV_HEADER_BYTES;
        at += TLV_HEADER_BYTES + size;
        if (at > len) {
            break;
        }
        // An unknown item is skipped, so that a later release can add types.
        if (type == TLV_ROW) {
            on_row(m, bytes, size);
        } else if (type <= TLV_RESPONSE && size == DIGEST_BYTES) {
            on_digest(m, bytes, type == TLV_REQUEST, (message[FLAGS_AT] & IS_COMPLETE) != 0);
        }
    }

    if ((message[FLAGS_AT] & HAS_MORE) != 0) {
        await_more(m);
    }
}

// --- Sending -------------------------------------------------------------------------------------

// Returns false if the item does not fit. The first item of a message always does.
static bool add_tlv(const struct member_register *m, struct member_tell *message,
                    enum tlv_type type, const uint8_t *bytes, size_t len)
{
    const size_t end = message->len + TLV_HEADER_BYTES + len;
    if (message->len > HEADER_BYTES && end > MIN(m->facts.tell_max, sizeof message->bytes)) {
        return false;
    }

    message->bytes[message->len] = (uint8_t)type;
    message->bytes[message->len + 1] = (uint8_t)len;
    memcpy(message->bytes + message->len + TLV_HEADER_BYTES, bytes, len);
    message->len = end;
    return true;
}

static bool add_row(const struct member_register *m, struct member_tell *message,
                    const struct register_entry *entry)
{
    struct wire_row wire = {.row = entry->row,
                            .is_confirmed = entry->member.is_confirmed,
                            .is_claim_fresh = entry->member.is_claim_fresh};
    memcpy(wire.name, entry->name, sizeof wire.name);
    // Rule R9: the receiver counts this age towards `forget`, since it cannot trust the wall clock.
    if (!name_is_joined(entry->row.state)) {
        const int64_t age_s = (m->facts.now.ns - entry->ended_ns) / NS_PER_S;
        wire.age_s = (uint32_t)MIN(age_s, WIRE_AGE_MAX_S);
    }

    uint8_t bytes[WIRE_ROW_MAX_BYTES];
    return add_tlv(m, message, TLV_ROW, bytes, member_row_encode(&wire, bytes));
}

// Returns false if some rows do not fit.
static bool add_rows(struct member_register *m, struct member_tell *message, enum pending_work work)
{
    while (m->names.pending[work] > 0) {
        const struct register_entry *entry = register_next_pending(&m->names, work);
        if (!add_row(m, message, entry)) {
            return false;
        }
        register_clear_pending(&m->names, entry, PENDING_ROW);
        register_clear_pending(&m->names, entry, PENDING_SHARE);
    }
    return true;
}

static bool add_digest(struct member_register *m, struct member_tell *message, enum tlv_type type)
{
    uint8_t digest[DIGEST_BYTES];
    make_digest(m, digest);
    return add_tlv(m, message, type, digest, sizeof digest);
}

static void send_message(struct member_register *m, struct member_tell *message, bool has_more)
{
    uint8_t flags = 0;
    if (has_more) {
        flags |= HAS_MORE;
    }
    if (m->is_complete) {
        flags |= IS_COMPLETE;
    }
    if (m->is_restored) {
        flags |= IS_RESTORED;
    }

    m->exchange.traits = agents_own_traits(m);
    memcpy(message->bytes, prefix, PREFIX_BYTES);
    be_store(message->bytes + PREFIX_BYTES, m->exchange.traits, TRAITS_BYTES);
    message->bytes[FLAGS_AT] = flags;
    m->ops->tell(m->names.context, message->bytes, message->len);
}

// An observer sends nothing, because a message would make it a member (rule J1).
static bool may_send(const struct member_register *m)
{
    return m->is_hearing && !m->facts.is_observer;
}

void member_exchange_flush(struct member_register *m)
{
    while (may_send(m) && m->names.pending[PENDING_ROW] > 0) {
        struct member_tell message = {.len = HEADER_BYTES};
        add_rows(m, &message, PENDING_ROW);
        send_message(m, &message, false);
    }
}

static bool has_pending_share(const struct member_register *m)
{
    return m->names.pending[PENDING_SHARE] > 0 || m->exchange.is_response_pending;
}

// Sends one message with pending rows.
static void share(struct member_register *m)
{
    struct member_tell message = {.len = HEADER_BYTES};
    const bool has_all_rows = add_rows(m, &message, PENDING_SHARE);
    // Rule T6: the response follows the last row, so the requester has all rows when it compares.
    if (has_all_rows && m->exchange.is_response_pending) {
        if (add_digest(m, &message, TLV_RESPONSE)) {
            m->exchange.is_response_pending = false;
        }
    }

    m->exchange.sent_ns = m->facts.now.ns;
    send_message(m, &message, has_pending_share(m));
}

// Returns the earliest time for the next message whose rate is limited.
static int64_t pause_end_ns(const struct member_register *m)
{
    return m->exchange.sent_ns + m->facts.gap_ns / MESSAGES_PER_GAP;
}

static int64_t share_due_ns(const struct member_register *m)
{
    if (!has_pending_share(m)) {
        return REGISTER_NEVER;
    }
    return MAX(m->exchange.share_ns, pause_end_ns(m));
}

// Rule T4: returns when this agent sends a message that only corrects its traits.
static int64_t traits_due_ns(const struct member_register *m)
{
    // The request that follows an interruption will bring the traits anyway.
    if (m->exchange.traits == 0) {
        return REGISTER_NEVER;
    }
    if (m->exchange.traits == agents_own_traits(m)) {
        return REGISTER_NEVER;
    }
    return pause_end_ns(m);
}

static void send_request(struct member_register *m)
{
    struct member_tell message = {.len = HEADER_BYTES};
    add_digest(m, &message, TLV_REQUEST);
    send_message(m, &message, false);
    postpone_digest(m);

    // Rule T1: this agent may have missed the request of one that has started sooner.
    share_waits(m);
}

int64_t member_exchange_run(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    struct register_entry *own = register_find(&m->names, m->facts.self);
    if (!may_send(m)) {
        return REGISTER_NEVER;
    }

    if (own != NULL) {
        rows_set_traits(m, own, agents_own_traits(m));
    }
    member_exchange_flush(m);

    if (now_ns >= m->exchange.digest_ns) {
        send_request(m);
    }
    if (now_ns >= share_due_ns(m)) {
        share(m);
    }
    if (now_ns >= traits_due_ns(m)) {
        m->exchange.sent_ns = now_ns;
        send_message(m, &(struct member_tell){.len = HEADER_BYTES}, false);
    }

    if (!has_pending_share(m)) {
        m->exchange.share_ns = 0;
    }
    return MIN(m->exchange.digest_ns, MIN(share_due_ns(m), traits_due_ns(m)));
}

// Rule T6: a stopping agent may be the last that knows a row, so it does not wait for the others.
void member_exchange_stop(struct member_register *m)
{
    member_exchange_flush(m);
    for (int i = 0; i < MESSAGES_AT_STOP && may_send(m) && has_pending_share(m); i++) {
        share(m);
    }
}
