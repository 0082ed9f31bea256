// SPDX-License-Identifier: MIT
// The format of the claims and receipts of rule S8.
#ifndef PRESENCE_NOTICE_H
#define PRESENCE_NOTICE_H

#include "publisher.h"
#include "util/byte_order.h"

#include <string.h>
#include <sys/param.h>

// A key is the hash of a member's name, with flags in the lowest bits.
enum {
    KEY_JOIN = 1,
    KEY_QUERY = 2,  // the change may have been published before the claimant saw it
    KEY_LATE = 4,   // the change has waited through an outage, so the topic may have newer ones
    KEY_REPEAT = 8, // its identifier was claimed before, so a subscriber may drop the event
    KEY_SUMMARY = KEY_JOIN | KEY_QUERY, // without a name: a query about all members together
};

static const char claim_prefix[] = "changes?", receipt_prefix[] = "changes!";

enum {
    PREFIX_BYTES = sizeof claim_prefix - 1,
    NUMBER_BYTES = 8,
    ITEM_BYTES = 2 * NUMBER_BYTES, // a key and an identifier
};

struct notice {
    size_t len;
    uint8_t bytes[NOTICE_MAX_BYTES];
};

static inline bool has_flag(uint64_t key, uint64_t flag)
{
    return (key & flag) != 0;
}

static inline bool is_same_member(uint64_t a, uint64_t b)
{
    return (a | REGISTER_KEY_FLAGS) == (b | REGISTER_KEY_FLAGS);
}

static inline void begin_notice(struct notice *notice, const char *prefix)
{
    memcpy(notice->bytes, prefix, PREFIX_BYTES);
    notice->len = PREFIX_BYTES;
}

static inline void add_number(struct notice *notice, uint64_t number)
{
    be_store(notice->bytes + notice->len, number, NUMBER_BYTES);
    notice->len += NUMBER_BYTES;
}

static inline void add_item(struct notice *notice, uint64_t key, uint64_t id)
{
    add_number(notice, key);
    add_number(notice, id);
}

// A query or an answer may end with the time of its sender's knowledge. Returns that, or 0.
static inline int64_t date_of(const uint8_t *items, size_t len)
{
    if (len % ITEM_BYTES != NUMBER_BYTES) {
        return 0;
    }
    uint64_t date_ms = be_load(items + len - NUMBER_BYTES, NUMBER_BYTES);
    return (int64_t)MIN(date_ms, (uint64_t)REGISTER_TIME_MAX_MS);
}

#endif
