// SPDX-License-Identifier: MIT
// Fuzzes the decoder of packets (rule M2 and invariant I7 of doc/protocol). Each input is used
// twice: as a packet, and as three of the values that break ties between beacons. For the values,
// the first two bytes give the lengths of the first two, and the third takes the rest.
#include "base/format/cbor_json.h"
#include "core/wire/codec.h"
#include "lib/config/value_json.h"
#include "message_checks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { JSON_MAX = 4096 }; // the library's buffer size for a value's JSON text

// --- The input as a packet ---------------------------------------------------------------------

// Decodes a packet into a message that is first filled with `junk`, which must not affect the
// result. Junk 0 has its own buffer for member lists, so that its message can be compared with one
// decoded over other junk.
static enum drop decode_over(int junk, const uint8_t *bytes, size_t len, struct message *message)
{
    static struct members_buffer member_lists[2];
    struct members_buffer *member_list = &member_lists[junk == 0];
    memset(message, junk, sizeof *message);
    memset(member_list, junk, sizeof *member_list);
    return decode_any(bytes, len, member_list, message);
}

static void check_refused(const uint8_t *bytes, size_t len, enum drop drop)
{
    struct message redecoded;
    assert(drop < DROP_COUNT && drop_text(drop) != NULL);
    assert(decode_over(0xff, bytes, len, &redecoded) == drop);
}

// Checks that encoding into a slightly shorter buffer fails, and does not overrun it.
static void check_short_buffers(const struct message *message, size_t needed)
{
    for (size_t size = needed < 16 ? 0 : needed - 16; size < needed; size++) {
        uint8_t *buffer = exact_copy((const uint8_t[MESSAGE_MAX_BYTES]){0}, size);
        assert(codec_encode(message, buffer, size) == 0);
        free(buffer);
    }
}

// Checks that a packet is exactly one message: neither a byte less nor a byte more is accepted.
static void check_whole(const uint8_t *bytes, size_t len)
{
    struct message message;
    static struct members_buffer member_list;
    uint8_t longer[MESSAGE_MAX_BYTES + 1];
    memcpy(longer, bytes, len);
    longer[len] = 0xf6;
    assert(decode_any(bytes, len - 1, &member_list, &message) != DROP_NONE);
    assert(decode_any(longer, len + 1, &member_list, &message) != DROP_NONE);
}

static void check_accepted(const uint8_t *bytes, size_t len, const struct message *message)
{
    struct message redecoded;
    uint8_t written[MESSAGE_MAX_BYTES], rewritten[MESSAGE_MAX_BYTES];

    assert(legal_message(message));
    assert(decode_over(0xff, bytes, len, &redecoded) == DROP_NONE &&
           same_message(message, &redecoded));
    size_t size = codec_encode(message, written, sizeof written);
    assert(size > 0);
    assert(decode_over(0x55, written, size, &redecoded) == DROP_NONE &&
           same_message(message, &redecoded));
    assert(codec_encode(&redecoded, rewritten, sizeof rewritten) == size);
    assert(memcmp(written, rewritten, size) == 0);
    check_short_buffers(message, size);
    check_whole(bytes, len);
}

static void check_packet(const uint8_t *bytes, size_t len)
{
    struct message message;
    enum drop drop = decode_over(0, bytes, len, &message);
    if (drop == DROP_NONE) {
        check_accepted(bytes, len, &message);
    } else {
        check_refused(bytes, len, drop);
    }
}

// --- The input as values -----------------------------------------------------------------------

// Checks that an accepted value converts to JSON, and that this JSON converts back to a value that
// is valid or merely too long.
static void check_json(struct value value)
{
    char json[JSON_MAX], why[256];
    uint8_t cbor[4 * VALUE_MAX_BYTES]; // a half float of 3 bytes comes back with 5 or 9
    size_t len;
    assert(cbor_json_decode(value.cbor, value.len, CBOR_JSON_VALUE, json, sizeof json) >= 0);
    assert(json_value_to_cbor(json, cbor, sizeof cbor, &len, why, sizeof why) == 0);
    enum drop drop = codec_check_value(cbor, len);
    assert(drop == DROP_NONE || (drop == DROP_VALUE && len > VALUE_MAX_BYTES));
}

static int sign(int order)
{
    return (order > 0) - (order < 0);
}

// Checks, even for invalid values, that each equals itself and that swapping two reverses their
// order.
static void check_pairs(const struct value values[3])
{
    for (int i = 0; i < 3; i++) {
        struct value a = values[i], b = values[(i + 1) % 3];
        assert(value_compare(a, a) == 0);
        assert(sign(value_compare(a, b)) == -sign(value_compare(b, a)));
        (void)value_is_null(a);
    }
}

// Checks that the order of valid values is transitive, as rule P1 requires.
static void check_order(const struct value values[3])
{
    const struct value a = values[0], b = values[1], c = values[2];
    int first = sign(value_compare(a, b)), second = sign(value_compare(b, c));
    if (first * second >= 0) { // in order, or one pair is equal
        assert(sign(value_compare(a, c)) == (first != 0 ? first : second));
    }
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void check_values(const uint8_t *bytes, size_t len)
{
    if (len < 2) {
        return;
    }
    size_t first = smaller(bytes[0], len - 2), second = smaller(bytes[1], len - 2 - first);
    const size_t lengths[3] = {first, second, len - 2 - first - second};
    struct value values[3];
    uint8_t *copies[3];
    bool all = true;
    bytes += 2;
    for (int i = 0; i < 3; i++) {
        copies[i] = exact_copy(bytes, lengths[i]);
        values[i] = (struct value){copies[i], lengths[i]};
        bytes += lengths[i];
        bool accepted = codec_check_value(copies[i], lengths[i]) == DROP_NONE;
        if (accepted) {
            check_json(values[i]);
        }
        all = all && accepted;
    }
    check_pairs(values);
    if (all) {
        check_order(values);
    }
    for (int i = 0; i < 3; i++) {
        free(copies[i]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    check_packet(bytes, len);
    check_values(bytes, len);
    return 0;
}
