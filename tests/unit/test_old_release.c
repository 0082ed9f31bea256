// SPDX-License-Identifier: MIT
// A node of release 0.2.0 gets one warning in a plain, an encrypted and a strict group (O1, K1,
// Q19). The transport is a fake one.
#include "asyncactor/strict.h"
#include "core/wire/codec.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/link/link.h"
#include "lib/seal/seal.h"
#include "strict/cluster/bootstrap.h"
#include "strict/replica/raft_codec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct actor_transport_ops fake = {
    .schemes = (const char *const[]){"fake", NULL},
    .open = fake_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = fake_send,
    .close = fake_close,
};

static struct actor_link *node;
static struct actor *actor;
static struct actor_strict *strict;
static char warning[512]; // the last one that mentions release 0.2.0
static int warning_count;

static void on_log(void *context, enum actor_log_level level, const char *line)
{
    (void)context;
    if (level == ACTOR_LOG_WARNING && strstr(line, "release 0.2.0") != NULL) {
        snprintf(warning, sizeof warning, "%s", line);
        warning_count++;
    }
}

// Joins the group "g" as node "a". `key_file` may be NULL.
static void join(const char *key_file)
{
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    warning_count = 0;
    strict = NULL;
    ck_assert_int_eq(actor_link_config_set_transport(link_config, &fake), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(link_config, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(link_config, "fake://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_keys(link_config, key_file), ACTOR_OK);
    actor_link_config_set_log(link_config, ACTOR_LOG_WARNING, on_log, NULL);
    ck_assert_int_eq(actor_link_new(&node, link_config), ACTOR_OK);
    ck_assert_int_eq(actor_config_set_group(config, "g"), ACTOR_OK);
    ck_assert_int_eq(actor_new(&actor, node, config, NULL, NULL), ACTOR_OK);
    actor_link_config_free(link_config);
    actor_config_free(config);
}

static void leave(void)
{
    actor_strict_free(strict);
    actor_free(actor);
    actor_link_free(node);
}

static void expect_one_warning(const char *object, const char *remedy)
{
    ck_assert_int_eq(warning_count, 1);
    ck_assert_msg(strstr(warning, object) != NULL && strstr(warning, remedy) != NULL, "%s",
                  warning);
}

// --- Plain and encrypted groups ------------------------------------------------------------------

static size_t encode_old_vers(uint8_t packet[MESSAGE_MAX_BYTES])
{
    const struct message vers = {.type = MESSAGE_VERS,
                                 .node = name_of("old"),
                                 .params = params_default,
                                 .nonce = 7,
                                 .rules = 3};
    return codec_encode(&vers, packet, MESSAGE_MAX_BYTES);
}

CASE("old release");

TEST(plain_group_warns_once)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    join(NULL);
    opened.host_ops->up(opened.host);
    for (int i = 0; i < 3; i++) {
        opened.host_ops->message(opened.host, "g", packet, encode_old_vers(packet));
    }
    expect_one_warning("(old)", "upgrade or stop");
    leave();
}

TEST(encrypted_group_drops_the_packets_and_warns_once)
{
    char path[] = "/tmp/test-old-release-XXXXXX";
    int fd = mkstemp(path);
    ck_assert_int_eq(dprintf(fd, "%064d\n", 1), 65);
    close(fd);
    join(path);
    unlink(path);
    opened.host_ops->up(opened.host);
    for (uint64_t counter = 1; counter <= 3; counter++) {
        const struct seal_context context = {node->config.prefix, "g"};
        const struct seal_header header = {.incarnation = 7, .counter = counter, .is_legacy = true};
        uint8_t packet[MESSAGE_MAX_BYTES];
        size_t len = seal_encrypt(node->seal, &context, &header, packet, encode_old_vers(packet));
        opened.host_ops->message(opened.host, "g", packet, len);
    }
    expect_one_warning("node old ", "upgrade or stop");
    ck_assert_uint_eq(actor_dropped(actor, DROP_OLD_RELEASE - 1), 3);
    leave();
}

// --- Strict groups -------------------------------------------------------------------------------

static void receive_hello(const char *name, uint64_t id, bool is_upgraded)
{
    const struct hello hello = {.id = id, .expect = 3, .is_upgraded = is_upgraded};
    char text[HELLO_MAX];
    uint8_t packet[MESSAGE_MAX_BYTES];
    const struct message tell = {.type = MESSAGE_TELL,
                                 .node = name_of(name),
                                 .nonce = id,
                                 .data = (const uint8_t *)text,
                                 .data_len = discovery_write_hello(&hello, text, sizeof text)};
    opened.host_ops->message(opened.host, "g/@", packet,
                             codec_encode(&tell, packet, sizeof packet));
}

TEST(strict_group_warns_once)
{
    struct actor_strict_config *config = actor_strict_config_new();
    join(NULL);
    ck_assert_int_eq(actor_strict_config_set_listen(config, "127.0.0.1:0"), ACTOR_OK);
    ck_assert_int_eq(actor_strict_new(&strict, actor, config), ACTOR_OK);
    actor_strict_config_free(config);
    opened.host_ops->up(opened.host);
    for (int i = 0; i < 3; i++) {
        receive_hello("old", 7, false);
        receive_hello("new", 8, true);
    }
    expect_one_warning("node old ", "upgrade or stop");
    leave();
}

// Three old nodes could form a cluster of their own, so three new ones are no quorum beside them.
TEST(old_nodes_raise_the_quorum_and_do_not_fill_it)
{
    const struct bootstrap bootstrap = {.id = 1, .expect = 3};
    struct neighbours others = {0};
    for (uint64_t id = 2; id <= 6; id++) {
        const struct hello hello = {.id = id, .expect = 3, .is_upgraded = id <= 3};
        const char name[] = {(char)('a' + id), '\0'};
        discovery_record_hello(&others, name, &hello, 1)->is_up = true;
    }
    struct bootstrap_census census = bootstrap_count(&bootstrap, &others, 1);
    ck_assert_uint_eq(census.quorum, 4);
    ck_assert_uint_eq(census.connected, 3);
    discovery_free(&others);
}

// Release 0.7.0 reads the same flag, and would take this release for 0.2.0 without it.
TEST(raft_messages_are_marked_as_new)
{
    const struct raft_message message = {.type = RAFT_APPEND};
    struct buffer encoded = {0};
    ck_assert(raft_codec_encode(&encoded, NULL, &message));
    uint8_t bytes[100];
    size_t len = buffer_len(&encoded);
    ck_assert_uint_le(len, sizeof bytes);
    memcpy(bytes, buffer_front(&encoded), len);
    ck_assert_uint_eq(bytes[1], 8);
    ck_assert(!raft_codec_is_legacy(bytes, len));
    bytes[1] = 0;
    ck_assert(raft_codec_is_legacy(bytes, len));
    buffer_free(&encoded);
}
