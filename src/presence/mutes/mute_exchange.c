// SPDX-License-Identifier: MIT
// Rules MU5 and MU6; "Messages about mutes" in doc/protocol/presence.md has the format. A request
// is a digest that asks for the mutes which differ, and a response is the digest that follows those
// mutes. To share is to send the pending mutes, and then any response.
#include "mute_exchange.h"

#include "base/util/byte_order.h"
#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

static const char prefix[] = "mutes:";

enum {
    TIME_BYTES = 6,
    WORD_BYTES = 4,
    PREFIX_BYTES = sizeof prefix - 1,
    FLAGS_AT = PREFIX_BYTES,
    SENT_AT = FLAGS_AT + 1,
    HEADER_BYTES = SENT_AT + TIME_BYTES,
    TLV_HEADER_BYTES = 2,  // the type and length of a TLV item
    UNTIL_AT = TIME_BYTES, // the offsets in a mute's item, which begins with the stamp
    ORIGIN_AT = UNTIL_AT + TIME_BYTES,
    STATE_AT = ORIGIN_AT + WORD_BYTES,
    MUTE_BYTES = STATE_AT + 1,
    DIGEST_BYTES = MUTE_BUCKETS * WORD_BYTES,
    MESSAGE_MAX_BYTES = 3900,
    MESSAGE_MIN_BYTES = HEADER_BYTES + TLV_HEADER_BYTES + DIGEST_BYTES,
};

enum {
    CATCH_UP_GAPS = 3, // the time for a digest request, and for one of the first agents to respond
    RETRIES_MAX = 8,
    RESET_GAPS = 2,
    RANKS_PER_GAP = 4,
    MESSAGES_PER_GAP = 8,
    MESSAGES_AT_STOP = 32,
};

#define PAUSE_MAX_NS (100 * NS_PER_MS)
#define CATCH_UP_MAX_NS (5 * NS_PER_MINUTE)
#define INTERVAL_MAX_NS (60 * NS_PER_MINUTE)

enum { HAS_MORE = 1 };
enum { HAS_ENDED = 1, IS_ESTIMATED = 2 };
enum tlv_type { TLV_MUTE, TLV_NAME, TLV_REQUEST, TLV_RESPONSE };

// --- When to send a digest request ---------------------------------------------------------------

static bool is_catching_up(const struct mute_exchange *x)
{
    return x->facts.now.ns < x->caught_up_ns;
}

// Returns how long this agent delays a message, so that the agents before it can send first.
static int64_t response_ns(const struct mute_exchange *x)
{
    return x->facts.agent_rank * x->facts.gap_ns / RANKS_PER_GAP;
}

// The request of an agent that is catching up cannot wait for many others.
static int64_t request_time(const struct mute_exchange *x, int64_t wait_ns)
{
    int64_t delay_ns = response_ns(x);
    if (is_catching_up(x)) {
        delay_ns = MIN(delay_ns, x->facts.gap_ns / 2);
    }
    return x->facts.now.ns + wait_ns + delay_ns;
}

static void reset_interval(struct mute_exchange *x, int64_t wait_ns)
{
    x->interval_ns = x->facts.gap_ns;
    x->request_ns = MIN(x->request_ns, request_time(x, wait_ns));
}

// The interval doubles as in Trickle (RFC 6206). A group without mutes is silent.
static void postpone_request(struct mute_exchange *x)
{
    x->interval_ns = MIN(2 * x->interval_ns, INTERVAL_MAX_NS);
    x->request_ns = request_time(x, x->interval_ns);
    if (x->table.count == 0 || (x->table.in_force == 0 && x->interval_ns == INTERVAL_MAX_NS)) {
        x->request_ns = REGISTER_NEVER;
    }
}

static void resume(struct mute_exchange *x)
{
    x->resumed_ns = x->facts.now.ns;
    x->caught_up_ns = x->resumed_ns + CATCH_UP_GAPS * x->facts.gap_ns;
    x->retries = 0;
    x->request_ns = REGISTER_NEVER;
    reset_interval(x, x->facts.gap_ns / 2); // the others first see this agent join
}

// Rule MU6: catching up takes longer while mutes are still arriving. The limit keeps a faulty agent
// from silencing this one's alerts.
static void extend_catch_up(struct mute_exchange *x)
{
    const int64_t caught_up_ns = x->facts.now.ns + CATCH_UP_GAPS * x->facts.gap_ns;
    if (is_catching_up(x)) {
        x->caught_up_ns = MAX(x->caught_up_ns, MIN(caught_up_ns, x->resumed_ns + CATCH_UP_MAX_NS));
    }
}

// --- Receiving -----------------------------------------------------------------------------------

static void on_digest(struct mute_exchange *x, const uint8_t *bytes, size_t len, bool is_request)
{
    uint32_t digest[MUTE_BUCKETS] = {0};
    for (size_t i = 0; i < MUTE_BUCKETS && (i + 1) * WORD_BYTES <= len; i++) {
        digest[i] = (uint32_t)be_load(bytes + i * WORD_BYTES, WORD_BYTES);
    }
    if (!mute_table_compare(&x->table, digest)) {
        // One digest serves all agents that have the same.
        x->is_response_pending = false;
        if (is_request) {
            postpone_request(x);
        }
        return;
    }
    // The response lets the requester find the mutes that this agent lacks. A response gets no
    // response in turn.
    x->is_response_pending |= is_request;
    if (is_catching_up(x) && x->retries < RETRIES_MAX) {
        x->retries++;
        extend_catch_up(x);
        reset_interval(x, x->facts.gap_ns);
    }
}

// Returns false if the item is invalid.
static bool read_mute(const uint8_t *bytes, size_t len, struct mute *mute)
{
    if (len < MUTE_BYTES) {
        return false;
    }
    *mute = (struct mute){.stamp_ms = (int64_t)be_load(bytes, TIME_BYTES),
                          .until_ms = (int64_t)be_load(bytes + UNTIL_AT, TIME_BYTES),
                          .origin = (uint32_t)be_load(bytes + ORIGIN_AT, WORD_BYTES),
                          .has_ended = (bytes[STATE_AT] & HAS_ENDED) != 0,
                          .is_estimated = (bytes[STATE_AT] & IS_ESTIMATED) != 0};
    return mute->stamp_ms > 0 && MAX(mute->stamp_ms, mute->until_ms) <= REGISTER_TIME_MAX_MS;
}

// An agent that catches up waits for the rest, and so do those with the same pending mutes.
static void await_more(struct mute_exchange *x)
{
    extend_catch_up(x);
    x->request_ns = MAX(x->request_ns, request_time(x, x->facts.gap_ns));
    if (x->share_ns != 0 && !x->has_command) {
        x->share_ns = MAX(x->share_ns, x->facts.now.ns + response_ns(x));
    }
}

static void receive(struct mute_exchange *x, const uint8_t *message, size_t len)
{
    if (len < HEADER_BYTES || memcmp(message, prefix, PREFIX_BYTES) != 0) {
        return;
    }
    const int64_t sent_ms = (int64_t)be_load(message + SENT_AT, TIME_BYTES);
    struct mute mute = {0};
    bool has_mute = false;
    for (size_t at = HEADER_BYTES; at + TLV_HEADER_BYTES <= len;) {
        const uint8_t type = message[at], size = message[at + 1];
        const uint8_t *bytes = message + at + TLV_HEADER_BYTES;
        char name[REGISTER_NAME_BYTES];
        at += TLV_HEADER_BYTES + size;
        if (at > len) {
            break;
        }
        if (type == TLV_REQUEST || type == TLV_RESPONSE) {
            on_digest(x, bytes, size, type == TLV_REQUEST);
            break;
        }
        if (type == TLV_MUTE) {
            has_mute = read_mute(bytes, size, &mute);
        } else if (type == TLV_NAME && has_mute &&
                   register_parse_name((const char *)bytes, size, name)) {
            mute_table_merge(&x->table, name, mute, sent_ms);
        }
    }
    if ((message[FLAGS_AT] & HAS_MORE) != 0) {
        await_more(x);
    }
}

// --- Sending -------------------------------------------------------------------------------------

// A message that is being composed.
struct draft {
    size_t len, limit;
    const struct mute *mute; // the mute of the last name that was added
    uint8_t bytes[MESSAGE_MAX_BYTES];
};

static struct draft new_draft(const struct mute_exchange *x)
{
    return (struct draft){.len = HEADER_BYTES, .limit = MIN(x->facts.tell_max, MESSAGE_MAX_BYTES)};
}

// Appends a TLV item, and returns the place for its value.
static uint8_t *add_tlv(struct draft *draft, enum tlv_type type, size_t len)
{
    uint8_t *tlv = draft->bytes + draft->len;
    tlv[0] = (uint8_t)type;
    tlv[1] = (uint8_t)len;
    draft->len += TLV_HEADER_BYTES + len;
    return tlv + TLV_HEADER_BYTES;
}

// Returns false if the entry does not fit. The names of one command share the item of their mute.
static bool add_entry(struct draft *draft, const struct mute_entry *entry)
{
    const struct mute *mute = &entry->mute;
    const size_t name_len = strlen(entry->name);
    const bool is_shared = draft->mute != NULL && mute_equals(draft->mute, mute);
    const size_t mute_len = is_shared ? 0 : TLV_HEADER_BYTES + MUTE_BYTES;
    if (draft->len + mute_len + TLV_HEADER_BYTES + name_len > draft->limit) {
        return false;
    }
    if (!is_shared) {
        uint8_t *bytes = add_tlv(draft, TLV_MUTE, MUTE_BYTES);
        be_store(bytes, (uint64_t)mute->stamp_ms, TIME_BYTES);
        be_store(bytes + UNTIL_AT, (uint64_t)mute->until_ms, TIME_BYTES);
        be_store(bytes + ORIGIN_AT, mute->origin, WORD_BYTES);
        bytes[STATE_AT] =
            (uint8_t)(mute->has_ended * HAS_ENDED + mute->is_estimated * IS_ESTIMATED);
        draft->mute = mute;
    }
    memcpy(add_tlv(draft, TLV_NAME, name_len), entry->name, name_len);
    return true;
}

// Returns false if the digest does not fit. The zeros at its end are left out.
static bool add_digest(const struct mute_exchange *x, struct draft *draft, enum tlv_type type)
{
    size_t count = MUTE_BUCKETS;
    while (count > 0 && x->table.digest[count - 1] == 0) {
        count--;
    }
    if (draft->len + TLV_HEADER_BYTES + count * WORD_BYTES > draft->limit) {
        return false;
    }
    uint8_t *bytes = add_tlv(draft, type, count * WORD_BYTES);
    for (size_t i = 0; i < count; i++) {
        be_store(bytes + i * WORD_BYTES, x->table.digest[i], WORD_BYTES);
    }
    return true;
}

static bool has_pending_share(const struct mute_exchange *x)
{
    return x->table.pending > 0 || x->is_response_pending;
}

static void send_draft(struct mute_exchange *x, struct draft *draft)
{
    memcpy(draft->bytes, prefix, PREFIX_BYTES);
    draft->bytes[FLAGS_AT] = has_pending_share(x) ? HAS_MORE : 0;
    be_store(draft->bytes + SENT_AT, (uint64_t)x->facts.now.ms, TIME_BYTES);
    x->sent_ns = x->facts.now.ns;
    x->tell(x->context, draft->bytes, draft->len);
}

static void share(struct mute_exchange *x)
{
    struct draft draft = new_draft(x);
    const struct mute_entry *entry;
    while ((entry = mute_table_next_pending(&x->table)) != NULL && add_entry(&draft, entry)) {
        mute_table_clear_pending(&x->table, entry);
    }
    if (entry == NULL && x->is_response_pending) {
        x->is_response_pending = !add_digest(x, &draft, TLV_RESPONSE);
    }
    send_draft(x, &draft);
}

// An observer sends no requests, so the requests of the other agents repeat all entries in turn.
static void send_request(struct mute_exchange *x)
{
    struct draft draft = new_draft(x);
    draft.limit -= TLV_HEADER_BYTES + DIGEST_BYTES;
    uint32_t position = x->position;
    const struct mute_entry *entry;
    while ((entry = mute_table_next(&x->table, &position)) != NULL && add_entry(&draft, entry)) {
        x->position = position;
    }
    if (entry == NULL) {
        x->position = 0;
    }
    draft.limit += TLV_HEADER_BYTES + DIGEST_BYTES;
    add_digest(x, &draft, TLV_REQUEST);
    send_draft(x, &draft);
    postpone_request(x);
}

static bool may_send(const struct mute_exchange *x)
{
    // An operator who gives an observer a command wants the others to know.
    if (x->facts.is_observer && !x->was_commanded) {
        return false;
    }
    return x->facts.is_linked && x->facts.tell_max >= MESSAGE_MIN_BYTES;
}

static int64_t send_ns(const struct mute_exchange *x)
{
    if (!may_send(x)) {
        return REGISTER_NEVER;
    }
    const int64_t free_ns = x->sent_ns + MIN(x->facts.gap_ns / MESSAGES_PER_GAP, PAUSE_MAX_NS);
    return MAX(free_ns, has_pending_share(x) ? x->share_ns : x->request_ns);
}

static void send_due(struct mute_exchange *x)
{
    if (x->facts.now.ns < send_ns(x)) {
        return;
    }
    if (has_pending_share(x)) {
        share(x);
        extend_catch_up(x); // this agent's own request has to wait
    } else {
        send_request(x);
    }
}

// --- Steps ---------------------------------------------------------------------------------------

static void notice_interruption(struct mute_exchange *x)
{
    const int64_t now_ns = x->facts.now.ns;
    if (!x->facts.is_linked) {
        x->stepped_ns = 0;
        return;
    }
    if (x->stepped_ns == 0 || now_ns - x->stepped_ns > REGISTER_STALL_GAPS * x->facts.gap_ns) {
        resume(x);
    }
    x->stepped_ns = now_ns;
}

static void on_command(struct mute_exchange *x, const struct mute_input *input)
{
    for (size_t i = 0; i < input->count; i++) {
        if (input->type == MUTE_INPUT_MUTE) {
            mute_table_begin(&x->table, input->names[i], input->for_ms, input->origin);
        } else {
            mute_table_end(&x->table, input->names[i], input->origin);
        }
    }
    x->has_command = x->was_commanded = true;
    x->share_ns = x->facts.now.ns;
}

// Schedules the messages that the step has made necessary.
static void plan(struct mute_exchange *x)
{
    // Some agent may have missed the change.
    if (memcmp(x->digest, x->table.digest, sizeof x->digest) != 0) {
        memcpy(x->digest, x->table.digest, sizeof x->digest);
        reset_interval(x, RESET_GAPS * x->facts.gap_ns);
    }
    if (!has_pending_share(x)) {
        x->share_ns = 0;
        x->has_command = false;
    } else if (x->share_ns == 0) {
        x->share_ns = x->facts.now.ns + response_ns(x);
    }
}

int64_t mute_exchange_step(struct mute_exchange *x, const struct mute_input *input)
{
    mute_table_advance(&x->table, x->facts.now);
    notice_interruption(x);
    switch (input->type) {
    case MUTE_INPUT_TIMER:
        send_due(x);
        break;
    case MUTE_INPUT_TELL:
        receive(x, input->message, input->len);
        break;
    case MUTE_INPUT_JOIN:
        // The joining agent's request may be lost, and after a partition it sends none.
        if (x->table.count > 0) {
            reset_interval(x, x->facts.gap_ns);
        }
        break;
    case MUTE_INPUT_MUTE:
    case MUTE_INPUT_UNMUTE:
        on_command(x, input);
        break;
    case MUTE_INPUT_STOP:
        for (int i = 0; i < MESSAGES_AT_STOP && may_send(x) && has_pending_share(x); i++) {
            share(x);
        }
        break;
    }
    plan(x);
    return MIN(send_ns(x), mute_table_deadline(&x->table));
}
