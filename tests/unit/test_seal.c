// SPDX-License-Identifier: MIT
// Packet encryption: a packet that was changed, moved to another channel or encrypted with another
// key is rejected. test_replay_guard.c covers replays.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/test.h"
#include "lib/seal/seal.h"

#define ONE "1111111111111111111111111111111111111111111111111111111111111111\n"
#define TWO "22222222222222222222222222222222222222222222222222222222222222aB\n"

static struct seal *sender, *hearer;
static const struct seal_context from = {"actor", "g"};
static struct seal_context to;
static struct seal_header sent;
static char why[200];

static int read_text(struct seal **seal, const char *text)
{
    char path[] = "/tmp/test-seal-XXXXXX";
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq((int)write(fd, text, strlen(text)), (int)strlen(text));
    close(fd);
    int error = seal_load_keys(seal, path, why, sizeof why);
    unlink(path);
    return error;
}

static void set_up(void)
{
    to = from;
    sent = (struct seal_header){NONCE_MAX, UINT64_MAX - 1, UINT32_MAX};
    sender = hearer = NULL;
    ck_assert_int_eq(read_text(&sender, ONE), 0);
    ck_assert_int_eq(read_text(&hearer, ONE), 0);
}

static void tear_down(void)
{
    seal_free(sender);
    seal_free(hearer);
}

static size_t seal_word(const char *word, uint8_t packet[MESSAGE_MAX_BYTES])
{
    size_t len = 0;
    for (; word[len] != '\0'; len++) {
        packet[len] = (uint8_t)word[len];
    }
    return seal_encrypt(sender, &from, &sent, packet, len);
}

static enum drop open_packet(const uint8_t *packet, size_t len)
{
    uint8_t opened[MESSAGE_MAX_BYTES];
    size_t opened_len = 0;
    struct seal_header header;
    enum drop drop = seal_decrypt(hearer, &to, packet, len, &header, opened, &opened_len);
    if (drop == DROP_NONE) {
        ck_assert_uint_eq(opened_len, 5);
        ck_assert_mem_eq(opened, "hello", 5);
        ck_assert_uint_eq(header.incarnation, sent.incarnation);
        ck_assert_uint_eq(header.counter, sent.counter);
        ck_assert_int_eq(header.time_s, sent.time_s);
    }
    return drop;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("seal");

TEST(a_packet_is_decrypted_with_its_header)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = seal_word("hello", packet);
    ck_assert_uint_eq(len, 5 + SEAL_OVERHEAD_BYTES);
    ck_assert(seal_is_encrypted(packet, len));
    ck_assert_ptr_null(memmem(packet, len, "hello", 5));
    ck_assert_int_eq(open_packet(packet, len), DROP_NONE);
}

// A forgotten old host drops a packet without the flag, and would run the job too.
TEST(incarnation_carries_the_flag_for_handshakes)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    sent.incarnation = 1;
    seal_word("hello", packet);
    ck_assert_mem_eq(packet + 1, "\x80\0\0\0\0\0\0\1", 8);
}

TEST(each_changed_byte_and_each_shorter_length_is_noticed)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = seal_word("hello", packet);
    for (size_t i = 0; i < len; i++) {
        packet[i] ^= 1;
        ck_assert_int_eq(open_packet(packet, len), i == 0 ? DROP_UNENCRYPTED : DROP_AUTHENTICATION);
        packet[i] ^= 1;
        ck_assert_int_ne(open_packet(packet, i), DROP_NONE);
    }
    ck_assert_int_eq(open_packet(packet, len), DROP_NONE);
}

TEST(it_counts_in_its_own_channel_alone)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = seal_word("hello", packet);
    to.channel = "g/@";
    ck_assert_int_eq(open_packet(packet, len), DROP_AUTHENTICATION);
    to.channel = "g";
    to.prefix = "other";
    ck_assert_int_eq(open_packet(packet, len), DROP_AUTHENTICATION);
}

// First all nodes get the new key behind the old one, then they seal with it.
TEST(keys_are_changed_while_all_go_on)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    ck_assert_int_eq(read_text(&sender, TWO), 0);
    ck_assert_int_eq(open_packet(packet, seal_word("hello", packet)), DROP_AUTHENTICATION);
    ck_assert_int_eq(read_text(&hearer, ONE "# the next one\n" TWO), 0);
    ck_assert_int_eq(open_packet(packet, seal_word("hello", packet)), DROP_NONE);
    ck_assert_int_eq(read_text(&sender, ONE), 0);
    ck_assert_int_eq(open_packet(packet, seal_word("hello", packet)), DROP_NONE);
}

static const char *const bad[] = {
    "",
    "# none\n",
    "11\n",
    ONE "x\n",
    ONE ONE ONE ONE ONE ONE ONE ONE ONE,
    "1111111111111111111111111111111111111111111111111111111111111111 1\n",
    "11111111111111111111111111111111111111111111111111111111111111111\n",
};

TEST(a_bad_file_changes_nothing, .loops = sizeof bad / sizeof *bad)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    ck_assert_int_eq(read_text(&hearer, bad[_i]), -1);
    ck_assert_ptr_nonnull(strstr(why, "64 hexadecimal digits"));
    ck_assert_int_eq(open_packet(packet, seal_word("hello", packet)), DROP_NONE);
}
