// SPDX-License-Identifier: MIT
// Tests the conversion between CBOR, which the codec uses, and MessagePack, which travels on Serf.
// Packets from Python nodes must be understood, actord's packets must have the form that Python
// nodes read, and an invalid packet must be rejected for the same reason as in CBOR (rule M2 in
// doc/protocol/beacons.md).
#include <stdlib.h>
#include <string.h>

#include "core/wire/codec.h"
#include "core/wire/transcode.h"
#include "harness/test.h"

#define BYTES(text) (const uint8_t *)(text), sizeof(text) - 1

static enum drop decode(const uint8_t *bytes, size_t len, struct message *m)
{
    static uint8_t cbor[TRANSCODE_CBOR_MAX];
    // A block of the exact size lets the address sanitizer catch a read beyond the end.
    uint8_t *copy = malloc(len > 0 ? len : 1);
    memcpy(copy, bytes, len);
    enum drop drop = transcode_to_cbor(copy, len, cbor, &len);
    free(copy);
    return drop == DROP_NONE ? codec_decode(cbor, len, m) : drop;
}

static size_t encode(const struct message *m, uint8_t *packet, size_t size)
{
    uint8_t cbor[MESSAGE_MAX_BYTES];
    return transcode_from_cbor(cbor, codec_encode(m, cbor, sizeof cbor), packet, size);
}

// --- Packets recorded on Serf from Python nodes of asyncactor 0.24 ------------------------------

CASE("transcode");

#define PYTHON_INIT "\x82\xa1t\xa4init\xa4node\xa1\x61"
#define PYTHON_VERS                                                                     \
    "\x89\xa1t\xa4vers\xa4node\xa1\x61\xa5"                                             \
    "cycle\xcb\x40\0\0\0\0\0\0\0\xa3gap\xcb\x3f\xe0\0\0\0\0\0\0\xa5nodes\x05\xa6splits" \
    "\x04\xa7n_hosts\x0a\xa7version\0\xa8"                                              \
    "force_in\0"
#define PYTHON_PING "\x84\xa1t\xa4ping\xa4node\xa1\x62\xa5value\0\xa7history\x91\xa1\x62"
#define PYTHON_HIST "\x83\xa1t\xa4hist\xa5value\0\xa7history\x92\xa1\x62\xa1\x61"

static const struct {
    const uint8_t *bytes;
    size_t len;
} recorded[] = {
    {BYTES(PYTHON_INIT)}, {BYTES(PYTHON_VERS)}, {BYTES(PYTHON_PING)}, {BYTES(PYTHON_HIST)}};
enum { RECORDED = sizeof recorded / sizeof *recorded };

TEST(recorded_python_packets_are_decoded_into_their_fields)
{
    struct message m;
    ck_assert_int_eq(decode(BYTES(PYTHON_INIT), &m), DROP_NONE);
    ck_assert(m.type == MESSAGE_INIT && name_equal(m.node, name_of("a")));
    ck_assert_int_eq(decode(BYTES(PYTHON_VERS), &m), DROP_NONE);
    ck_assert_int_eq(m.params.cycle_ns, 2000000000);
    ck_assert_int_eq(m.params.gap_ns, 500000000);
    ck_assert_int_eq(m.params.n_hosts, 10);
    ck_assert(!m.params.force_in);
    ck_assert_int_eq(decode(BYTES(PYTHON_PING), &m), DROP_NONE);
    ck_assert(m.type == MESSAGE_PING && m.value.len == 1 && m.value.cbor[0] == 0);
    ck_assert_int_eq(decode(BYTES(PYTHON_HIST), &m), DROP_NONE);
    ck_assert_uint_eq(m.history.count, 2);
    ck_assert(name_equal(m.history.names[1], name_of("a")));
}

TEST(truncated_packet_is_rejected, .loops = RECORDED)
{
    struct message m;
    for (size_t len = 0; len < recorded[_i].len; len++) {
        ck_assert_int_eq(decode(recorded[_i].bytes, len, &m), DROP_MALFORMED);
    }
}

TEST(packet_with_a_changed_byte_is_rejected_or_still_valid, .loops = RECORDED)
{
    struct message m, again;
    uint8_t packet[MESSAGE_MAX_BYTES], changed[128];
    memcpy(changed, recorded[_i].bytes, recorded[_i].len);
    for (size_t at = 0; at < recorded[_i].len; at++) {
        for (unsigned byte = 0; byte < 256; byte++) {
            changed[at] = (uint8_t)byte;
            if (decode(changed, recorded[_i].len, &m) == DROP_NONE) {
                size_t len = encode(&m, packet, sizeof packet);
                ck_assert_uint_gt(len, 0);
                ck_assert_int_eq(decode(packet, len, &again), DROP_NONE);
            }
        }
        changed[at] = recorded[_i].bytes[at];
    }
}

// --- Packets that actord sends -------------------------------------------------------------------

// The keys are in the order of rule M1, which Python nodes accept. All else is as they write it.
TEST(a_beacon_is_written_as_messagepack)
{
    static const char expected[] =
        "\x84\xa4node\xa1\x62\xa5value\x2a\xa7history\x92\xa1\x62\xa1\x61\xa1t\xa4ping";
    const struct message m = {.type = MESSAGE_PING,
                              .node = name_of("b"),
                              .value = {(const uint8_t *)"\x18\x2a", 2},
                              .history = {2, {name_of("b"), name_of("a")}}};
    uint8_t packet[64];
    ck_assert_uint_eq(encode(&m, packet, sizeof packet), sizeof expected - 1);
    ck_assert_mem_eq(packet, expected, sizeof expected - 1);
    for (size_t size = 0; size < sizeof expected - 1; size++) {
        ck_assert_uint_eq(encode(&m, packet, size), 0);
    }
}

TEST(vers_encodes_times_as_doubles_and_the_parameter_force_in_as_a_boolean)
{
    const struct message m = {
        .type = MESSAGE_VERS, .node = name_of("a"), .params = params_default, .nonce = NONCE_MAX};
    struct message again;
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = encode(&m, packet, sizeof packet);
    ck_assert_ptr_nonnull(memmem(packet, len, BYTES("\xa3gap\xcb\x3f\xf8")));
    ck_assert_ptr_nonnull(memmem(packet, len, BYTES("force_in\xc2")));
    ck_assert_int_eq(decode(packet, len, &again), DROP_NONE);
    ck_assert_uint_eq(again.nonce, NONCE_MAX);
    ck_assert_int_eq(params_compare(&again.params, &m.params), 0);
}

// CBOR values of every type, some at the limits of their range or encoding. The test converts each
// to MessagePack and back.
static const struct {
    const uint8_t *cbor;
    size_t len;
} values[] = {
    {BYTES("\xf6")},
    {BYTES("\xf5")},
    {BYTES("\x17")},
    {BYTES("\x1b\xff\xff\xff\xff\xff\xff\xff\xff")},
    {BYTES("\x20")},
    {BYTES("\x3b\x7f\xff\xff\xff\xff\xff\xff\xff")},
    {BYTES("\xfb\x3f\xb9\x99\x99\x99\x99\x99\x9a")},
    {BYTES("\x43\x01\x02\x03")},
    {BYTES("\x78\x1f"
           "0123456789012345678901234567890")},
    {BYTES("\x84\x01\x82\x61x\xf4\x80\x40")},
};

TEST(value_survives_a_round_trip_through_messagepack, .loops = sizeof values / sizeof *values)
{
    const struct message m = {.type = MESSAGE_HIST,
                              .value = {values[_i].cbor, values[_i].len},
                              .history = {1, {name_of("a")}}};
    struct message again;
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = encode(&m, packet, sizeof packet);
    ck_assert_int_eq(decode(packet, len, &again), DROP_NONE);
    ck_assert_uint_eq(again.value.len, m.value.len);
    ck_assert_mem_eq(again.value.cbor, m.value.cbor, m.value.len);
}

TEST(integer_below_the_range_of_messagepack_is_not_encoded)
{
    const struct message m = {.type = MESSAGE_HIST,
                              .value = {(const uint8_t *)"\x3b\x80\x00\x00\x00\x00\x00\x00\x00", 9},
                              .history = {1, {name_of("a")}}};
    uint8_t packet[MESSAGE_MAX_BYTES];
    ck_assert_uint_eq(encode(&m, packet, sizeof packet), 0);
}

// --- Invalid packets ----------------------------------------------------------------------------

#define HIST(value) "\x83\xa1t\xa4hist\xa5value" value "\xa7history\x91\xa1\x61"

static const struct {
    const uint8_t *bytes;
    size_t len;
    enum drop reason;
} refused[] = {
    {BYTES(""), DROP_MALFORMED},
    {BYTES("\xc1"), DROP_MALFORMED},
    {BYTES("\xc0"), DROP_NOT_A_MAP},
    {BYTES(PYTHON_INIT "\0"), DROP_TRAILING},
    {BYTES("\xdd\xff\xff\xff\xff"), DROP_MALFORMED}, // 4 billion items
    {BYTES("\xdf\xff\xff\xff\xff"), DROP_MALFORMED},
    {BYTES("\xdb\xff\xff\xff\xff"), DROP_MALFORMED},
    {BYTES(HIST("\xd4\x01\x01")), DROP_ENCODING}, // an extension type
    {BYTES(HIST("\xa1\xff")), DROP_ENCODING},     // not UTF-8
    {BYTES(HIST("\xcb\x7f\xf8\0\0\0\0\0\0")), DROP_VALUE},
    {BYTES(HIST("\x80")), DROP_VALUE},
    {BYTES(HIST("\x91\x91\x91\x91\x91\x91\x91\x91\x91\x01")), DROP_TOO_DEEP},
    {BYTES("\x82\xa1t\xa4init\x01\x02"), DROP_KEY},
    {BYTES("\x82\xa1t\xa4init\xa1t\xa4init"), DROP_KEY},
};

TEST(invalid_packet_is_rejected_with_the_right_reason, .loops = sizeof refused / sizeof *refused)
{
    struct message m;
    ck_assert_int_eq(decode(refused[_i].bytes, refused[_i].len, &m), refused[_i].reason);
}

TEST(packet_above_4_KiB_is_rejected_as_too_long)
{
    static const uint8_t zeros[MESSAGE_MAX_BYTES + 1];
    struct message m;
    ck_assert_int_eq(decode(zeros, sizeof zeros - 1, &m), DROP_TRAILING);
    ck_assert_int_eq(decode(zeros, sizeof zeros, &m), DROP_TOO_LONG);
}

// An item grows by at most one byte in CBOR, so an array of one-byte items is the worst case.
TEST(longest_packet_fits_in_the_cbor_buffer)
{
    static uint8_t packet[MESSAGE_MAX_BYTES] = "\xdc\x0f\xfd", cbor[TRANSCODE_CBOR_MAX];
    size_t len = 0;
    memset(packet + 3, 0x7f, sizeof packet - 3); // the numbers 24 to 127 take two bytes in CBOR
    ck_assert_int_eq(transcode_to_cbor(packet, sizeof packet, cbor, &len), DROP_NONE);
    ck_assert_uint_eq(len, 3 + 2 * (sizeof packet - 3));
}
