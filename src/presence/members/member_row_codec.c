// SPDX-License-Identifier: MIT
// Encodes a member's row for a `tell`, and decides whether a received one is valid. A row is the
// name's length, the name, and unsigned LEB128 numbers.
#include "member_row.h"

#include "presence/stations/station_register.h"

#include <string.h>
#include <sys/param.h>

// The numbers of an absence. Its kind is twice the reason, plus 1 while it lasts.
enum { ABSENCE_KIND, ABSENCE_LEFT_MS, ABSENCE_JOINED_MS, ABSENCE_MISSING_MS, ABSENCE_NUMBERS };

// The order of the numbers. Those of the event claim or of an absence are left out if there is
// none.
enum {
    STATE,
    REASON,
    FLAGS,
    TRAITS,
    FOR_S,
    AGE_S,
    COUNT,  // the number of the member's events
    SERIAL, // each further time is XORed with the serial, which makes it short
    EXPIRED_SERIAL,
    SINCE_MS,
    SEEN_MS,
    MADE_MS,
    ACKED_MS,
    CLAIM_MADE_MS,
    CLAIM_SENT_MS,
    CLAIM_ID,
    ABSENCES, // the newest first
    RETRY_S = ABSENCES + ROW_ABSENCES * ABSENCE_NUMBERS,
    LEAVE_AFTER_MS,
    NUMBERS
};

enum {
    IS_ACTORD = 1,
    IS_CONFIRMED = 2,
    IS_JOIN = 4,
    IS_DOUBTED = 8,
    HAS_CLAIM = 16,
    CLAIMS_JOIN = 32,
    IS_CLAIM_FRESH = 64,
    HAS_ABSENCE = 128, // the row has its last absence; the next bit stands for the one before
    HAS_RETRY = HAS_ABSENCE << ROW_ABSENCES,
    BEGAN_EARLIER = HAS_RETRY << 1, // a bit for each absence, like HAS_ABSENCE
    HAS_LEAVE_AFTER = BEGAN_EARLIER << ROW_ABSENCES,
};

// The limit leaves room for the later times of the rows that will replace this one.
#define WIRE_TIME_MAX_MS ((uint64_t)REGISTER_TIME_MAX_MS / 2)

// A number of 32 bits takes 5 bytes, a time or a serial 8, and the identifier 10.
_Static_assert(REGISTER_NAME_BYTES + 5 * SERIAL + 8 * (NUMBERS - SERIAL) + 2 <= WIRE_ROW_MAX_BYTES,
               "a row must fit");

// Whether the encoded row has that number. FLAGS comes before all numbers that depend on it.
static bool is_sent(const uint64_t numbers[NUMBERS], int index)
{
    if (index == LEAVE_AFTER_MS) {
        return (numbers[FLAGS] & HAS_LEAVE_AFTER) != 0;
    }
    if (index == RETRY_S) {
        return (numbers[FLAGS] & HAS_RETRY) != 0;
    }
    if (index >= ABSENCES) {
        const int absence = (index - ABSENCES) / ABSENCE_NUMBERS;
        return (numbers[FLAGS] & (uint64_t)HAS_ABSENCE << absence) != 0;
    }
    if (index >= CLAIM_MADE_MS) {
        return (numbers[FLAGS] & HAS_CLAIM) != 0;
    }
    return true;
}

// Whether the number is a time that is XORed with the serial. The two are close, so the result is
// short. That depends only on numbers that come earlier in the row.
static bool is_masked(const uint64_t numbers[NUMBERS], int index)
{
    // A joined row has 0 as its expired serial, which is short without a mask.
    if (index == EXPIRED_SERIAL) {
        return !name_is_joined((enum name_state)numbers[STATE]);
    }
    if (index < ABSENCES || index >= RETRY_S) {
        return index > SERIAL && index < CLAIM_ID;
    }

    const int part = (index - ABSENCES) % ABSENCE_NUMBERS;
    // An absence that still lasts has 0 as the time of its join.
    if (part == ABSENCE_JOINED_MS) {
        const uint64_t kind = numbers[index - part + ABSENCE_KIND];
        return kind % 2 == 0;
    }
    return part == ABSENCE_LEFT_MS;
}

static uint64_t mask_of(const uint64_t numbers[NUMBERS], int index)
{
    return is_masked(numbers, index) ? numbers[SERIAL] : 0;
}

static void add_absences(const struct register_row *row, uint64_t numbers[NUMBERS])
{
    for (size_t i = 0; i < ROW_ABSENCES && row->absences[i].left_ms != 0; i++) {
        const struct absence *absence = &row->absences[i];
        uint64_t *parts = &numbers[ABSENCES + i * ABSENCE_NUMBERS];
        numbers[FLAGS] |= (uint64_t)HAS_ABSENCE << i;
        if (absence->began_earlier) {
            numbers[FLAGS] |= (uint64_t)BEGAN_EARLIER << i;
        }
        parts[ABSENCE_KIND] = 2 * (uint64_t)absence->reason + absence->is_open;
        parts[ABSENCE_LEFT_MS] = (uint64_t)absence->left_ms;
        parts[ABSENCE_JOINED_MS] = (uint64_t)absence->joined_ms;
        parts[ABSENCE_MISSING_MS] = (uint64_t)absence->missing_ms;
    }
}

// Copies the absences into the row. A malformed one is left out, and so is any before it.
static void take_absences(const uint64_t numbers[NUMBERS], struct register_row *row)
{
    for (size_t i = 0; i < ROW_ABSENCES; i++) {
        const uint64_t *parts = &numbers[ABSENCES + i * ABSENCE_NUMBERS];
        const uint64_t largest_ms =
            MAX(parts[ABSENCE_LEFT_MS], MAX(parts[ABSENCE_JOINED_MS], parts[ABSENCE_MISSING_MS]));
        if (parts[ABSENCE_LEFT_MS] == 0 || largest_ms > WIRE_TIME_MAX_MS) {
            return;
        }
        if (parts[ABSENCE_KIND] / 2 >= NAME_REASONS) {
            return;
        }

        row->absences[i] = (struct absence){.left_ms = (int64_t)parts[ABSENCE_LEFT_MS],
                                            .joined_ms = (int64_t)parts[ABSENCE_JOINED_MS],
                                            .missing_ms = (int64_t)parts[ABSENCE_MISSING_MS],
                                            .reason = (enum name_reason)(parts[ABSENCE_KIND] / 2),
                                            .is_open = i == 0 && parts[ABSENCE_KIND] % 2 != 0};
        row->absences[i].began_earlier = (numbers[FLAGS] & (uint64_t)BEGAN_EARLIER << i) != 0;
    }
}

size_t member_row_encode(const struct wire_row *wire, uint8_t bytes[WIRE_ROW_MAX_BYTES])
{
    const struct register_row *row = &wire->row;
    const struct topic_end *topic = &row->topic;
    const int flags = row->is_actord * IS_ACTORD + wire->is_confirmed * IS_CONFIRMED +
                      topic->is_join * IS_JOIN + topic->is_doubted * IS_DOUBTED +
                      (topic->claim.id != 0) * HAS_CLAIM + topic->claim.is_join * CLAIMS_JOIN +
                      wire->is_claim_fresh * IS_CLAIM_FRESH + (row->retry_s != 0) * HAS_RETRY +
                      row->has_leave_after * HAS_LEAVE_AFTER;
    uint64_t numbers[NUMBERS] = {[STATE] = row->state,
                                 [REASON] = row->reason,
                                 [FLAGS] = (uint64_t)flags,
                                 [TRAITS] = row->traits,
                                 [FOR_S] = row->for_s,
                                 [AGE_S] = wire->age_s,
                                 [COUNT] = topic->count,
                                 [SERIAL] = (uint64_t)row->serial,
                                 [EXPIRED_SERIAL] = (uint64_t)row->expired_serial,
                                 [SINCE_MS] = (uint64_t)row->since_ms,
                                 [SEEN_MS] = (uint64_t)row->seen_ms,
                                 [MADE_MS] = (uint64_t)topic->made_ms,
                                 [ACKED_MS] = (uint64_t)topic->acked_ms,
                                 [CLAIM_MADE_MS] = (uint64_t)topic->claim.made_ms,
                                 [CLAIM_SENT_MS] = (uint64_t)topic->claim.sent_ms,
                                 [CLAIM_ID] = topic->claim.id,
                                 [RETRY_S] = row->retry_s,
                                 [LEAVE_AFTER_MS] = row->leave_after_ms};
    add_absences(row, numbers);

    size_t len = strlen(wire->name);
    bytes[0] = (uint8_t)len;
    memcpy(bytes + 1, wire->name, len++);

    for (int i = 0; i < NUMBERS; i++) {
        if (!is_sent(numbers, i)) {
            continue;
        }
        uint64_t number = numbers[i] ^ mask_of(numbers, i);
        for (; number >= 0x80; number >>= 7) {
            bytes[len++] = (uint8_t)(number | 0x80);
        }
        bytes[len++] = (uint8_t)number;
    }
    return len;
}

// Returns false if the row ends too soon, or if a number has too many bytes.
static bool read_numbers(const uint8_t *at, const uint8_t *end, uint64_t numbers[NUMBERS])
{
    for (int i = 0; i < NUMBERS; i++) {
        if (!is_sent(numbers, i)) {
            continue;
        }
        int shift = 0;
        do {
            if (at == end || shift >= 64) {
                return false;
            }
            numbers[i] |= (uint64_t)(*at & 0x7f) << shift;
            shift += 7;
        } while (*at++ >= 0x80);
        numbers[i] ^= mask_of(numbers, i);
    }
    return true;
}

static bool are_valid(const uint64_t numbers[NUMBERS])
{
    for (int i = SERIAL; i < CLAIM_ID; i++) {
        if (numbers[i] > WIRE_TIME_MAX_MS) {
            return false;
        }
    }

    if (numbers[STATE] >= NAME_STATES || numbers[REASON] >= NAME_REASONS) {
        return false;
    }
    // No agent sends a name that has no row yet.
    if (numbers[STATE] == NAME_UNKNOWN || numbers[SERIAL] == 0) {
        return false;
    }
    // The identifier 0 stands for no event claim.
    return (numbers[FLAGS] & HAS_CLAIM) == 0 || numbers[CLAIM_ID] != 0;
}

bool member_row_decode(const uint8_t *bytes, size_t len, struct wire_row *wire)
{
    uint64_t numbers[NUMBERS] = {0};
    if (len == 0 || bytes[0] >= len) {
        return false;
    }
    if (!register_parse_name((const char *)bytes + 1, bytes[0], wire->name)) {
        return false;
    }
    if (!read_numbers(bytes + 1 + bytes[0], bytes + len, numbers) || !are_valid(numbers)) {
        return false;
    }

    const uint64_t flags = numbers[FLAGS];
    wire->age_s = (uint32_t)MIN(numbers[AGE_S], WIRE_AGE_MAX_S);
    wire->is_confirmed = (flags & IS_CONFIRMED) != 0;
    wire->is_claim_fresh = (flags & IS_CLAIM_FRESH) != 0;
    wire->row = (struct register_row){.serial = (int64_t)numbers[SERIAL],
                                      .expired_serial = (int64_t)numbers[EXPIRED_SERIAL],
                                      .since_ms = (int64_t)numbers[SINCE_MS],
                                      .seen_ms = (int64_t)numbers[SEEN_MS],
                                      .for_s = (uint32_t)MIN(numbers[FOR_S], STATION_FOR_MAX_S),
                                      .state = (enum name_state)numbers[STATE],
                                      .reason = (enum name_reason)numbers[REASON],
                                      .traits = (uint16_t)numbers[TRAITS],
                                      .retry_s = (uint16_t)MIN(numbers[RETRY_S], ROW_RETRY_MAX_S),
                                      .is_actord = (flags & IS_ACTORD) != 0};
    wire->row.topic = (struct topic_end){.made_ms = (int64_t)numbers[MADE_MS],
                                         .acked_ms = (int64_t)numbers[ACKED_MS],
                                         .count = (uint32_t)numbers[COUNT],
                                         .is_join = (flags & IS_JOIN) != 0,
                                         .is_doubted = (flags & IS_DOUBTED) != 0,
                                         .claim = {.id = numbers[CLAIM_ID],
                                                   .made_ms = (int64_t)numbers[CLAIM_MADE_MS],
                                                   .sent_ms = (int64_t)numbers[CLAIM_SENT_MS],
                                                   .is_join = (flags & CLAIMS_JOIN) != 0}};

    if ((flags & HAS_LEAVE_AFTER) != 0 && numbers[LEAVE_AFTER_MS] <= LEAVE_AFTER_MAX_MS) {
        row_set_leave_after(&wire->row, (int64_t)numbers[LEAVE_AFTER_MS]);
    }
    topic_normalize(&wire->row.topic);
    take_absences(numbers, &wire->row);
    return true;
}
