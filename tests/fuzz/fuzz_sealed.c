// SPDX-License-Identifier: MIT
// Fuzzes encrypted datagrams, handshakes and the replay guard. The input is a series of records:
//
//   1 byte   flags (enum below)
//   1        the time since the last record, in tenths of a second
//   2        the length of the rest
//   the rest a datagram as it arrives, or with HAS_KEY a packet that the target encrypts: 1 byte of
//            incarnation, 8 of counter and 4 of time, and the plaintext
#include "base/util/time_units.h"
#include "input_lines.h"
#include "lib/seal/replay_guard.h"
#include "transports/udp/datagram.h"

#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { HAS_KEY = 1, IS_DAMAGED = 2, FOLLOWS_OUTAGE = 8, IS_CHECKED = 16 };
enum { OWN_INCARNATION = 1, ACCEPTED_MAX = 1024 };

static const struct seal_context context = {"actor", "g"};
static struct seal *seal;

static struct {
    struct replay_guard *guard;
    struct guard_time time;
    struct seal_header accepted[ACCEPTED_MAX];
    size_t accepted_count;
} node;

static void load_key(void)
{
    char path[] = "/tmp/fuzz-sealed-XXXXXX", error[200];
    const int fd = mkstemp(path);
    assert(fd >= 0);
    dprintf(fd, "%064d\n", 1);
    close(fd);

    const int status = seal_load_keys(&seal, path, error, sizeof error);
    unlink(path);
    assert(status == 0);
}

static uint64_t take_number(struct span *rest, int bytes)
{
    uint64_t number = 0;
    for (int i = 0; i < bytes; i++) {
        number = number << 8 | span_take_byte(rest);
    }
    return number;
}

// --- The receiver --------------------------------------------------------------------------------

// Rule K2: no packet is accepted twice.
static void note_accepted(const struct seal_header *header)
{
    for (size_t i = 0; i < node.accepted_count; i++) {
        const struct seal_header *other = &node.accepted[i];
        assert(other->incarnation != header->incarnation || other->counter != header->counter);
    }
    if (node.accepted_count < ACCEPTED_MAX) {
        node.accepted[node.accepted_count++] = *header;
    }
}

static void receive_plaintext(const struct seal_header *header, struct span plaintext)
{
    uint8_t *bytes = span_copy(plaintext);
    struct guard_packet packet = {.bytes = bytes, .len = plaintext.len, .is_urgent = true};
    struct handshake handshake;
    enum guard_verdict verdict;

    if (handshake_read(&handshake, bytes, plaintext.len)) {
        assert(name_is_valid(name_of(handshake.name)));
        verdict = guard_receive_handshake(node.guard, &node.time, header, &handshake);
    } else {
        verdict = guard_receive(node.guard, &node.time, header, &packet);
    }
    if (verdict == GUARD_ACCEPT) {
        note_accepted(header);
    }
    free(bytes);

    while (guard_release(node.guard, &packet)) {
        assert(packet.len <= MESSAGE_MAX_BYTES);
    }
}

// Returns whether the datagram is authentic.
static bool receive_datagram(struct span arrival)
{
    uint8_t *bytes = span_copy(arrival), plaintext[MESSAGE_MAX_BYTES];
    struct datagram datagram;
    struct seal_header header;
    size_t len = 0;
    enum drop drop = DROP_UNENCRYPTED;

    if (datagram_parse(bytes, arrival.len, &datagram) == ACCEPTED) {
        assert(datagram.packet + datagram.packet_len == bytes + arrival.len);
        drop = seal_decrypt(seal, &context, datagram.packet, datagram.packet_len, &header,
                            plaintext, &len);
    }
    free(bytes);

    if (drop == DROP_NONE) {
        receive_plaintext(&header, (struct span){plaintext, len});
    }
    return drop == DROP_NONE;
}

// Sends the challenges and responses that are due, which another node must be able to read.
static void run_timer(void)
{
    struct guard_failure failure;
    struct handshake sent, read;
    bool is_welcome;
    if (guard_deadline_ns(node.guard) > node.time.now_ns) {
        return;
    }

    while (guard_expire(node.guard, &node.time, &failure)) {
        assert(failure.gone[0] == '\0' || name_is_valid(name_of(failure.gone)));
    }
    if (!guard_write(node.guard, &node.time, HANDSHAKE_ENTRIES_MAX, &sent, &is_welcome)) {
        return;
    }

    uint8_t packet[MESSAGE_MAX_BYTES] = {0xa0}; // an empty map
    const size_t len = handshake_write(&sent, false, packet, 1);
    const bool is_read = handshake_read(&read, packet, len);
    assert(is_read && read.count == sent.count);
    guard_next_header(node.guard, &node.time);
}

// --- The senders ---------------------------------------------------------------------------------

static void send_with_key(unsigned flags, struct span record)
{
    struct seal_header header = {0};
    header.incarnation = take_number(&record, 1);
    header.counter = take_number(&record, 8);
    header.time_s = (int64_t)take_number(&record, 4);
    if (record.len == 0 || record.len > MESSAGE_MAX_BYTES - SEAL_OVERHEAD_BYTES) {
        return;
    }

    struct datagram_header start;
    uint8_t bytes[HEADER_BYTES + MESSAGE_MAX_BYTES];
    datagram_write_header(&start, header.incarnation, context.prefix, context.channel);
    memcpy(bytes, start.bytes, start.len);
    memcpy(bytes + start.len, record.bytes, record.len);
    const size_t len = seal_encrypt(seal, &context, &header, bytes + start.len, record.len);

    const bool is_damaged = (flags & IS_DAMAGED) != 0;
    if (is_damaged) {
        bytes[start.len + header.counter % len] ^= 1;
    }
    const bool is_authentic = receive_datagram((struct span){bytes, start.len + len});
    assert(is_authentic == !is_damaged);
}

static void connect_link(void)
{
    struct handshake hello;
    guard_link_up(node.guard, &node.time, &hello);
    guard_next_header(node.guard, &node.time);
}

static void play(struct span *rest)
{
    const unsigned flags = span_take_byte(rest);
    node.time.now_ns += span_take_byte(rest) * (NS_PER_S / 10);
    node.time.wall_s = node.time.now_ns / NS_PER_S;
    const size_t len = (size_t)take_number(rest, 2);
    const struct span record = {rest->bytes, MIN(len, rest->len)};
    rest->bytes += record.len;
    rest->len -= record.len;

    if ((flags & FOLLOWS_OUTAGE) != 0) {
        guard_link_down(node.guard);
        connect_link();
    }
    if ((flags & IS_CHECKED) != 0) {
        guard_check(node.guard, &node.time, name_of("b"));
    }
    run_timer();

    if ((flags & HAS_KEY) != 0) {
        send_with_key(flags, record);
    } else {
        const bool is_authentic = receive_datagram(record);
        assert(!is_authentic);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint32_t blocks = 0;
    const struct guard_config config = {
        .incarnation = OWN_INCARNATION, .name = "a", .hears_itself = true, .blocks = &blocks};
    if (seal == NULL) {
        load_key();
    }

    node.time = (struct guard_time){.now_ns = 100 * NS_PER_S,
                                    .wall_s = 100,
                                    .gap_ns = NS_PER_S,
                                    .cycle_ns = 10 * NS_PER_S,
                                    .pace_ns = NS_PER_S};
    node.accepted_count = 0;
    node.guard = guard_new(&config, &node.time);
    assert(node.guard != NULL);
    connect_link();

    for (struct span rest = {data, size}; rest.len > 0;) {
        play(&rest);
    }
    guard_free(node.guard);
    return 0;
}
