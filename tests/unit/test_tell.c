// SPDX-License-Identifier: MIT
// Tests application messages, which a program sends to the other programs of its group with
// actor_tell() (S6), and the metadata that nodes exchange in the same `tell` packets (S7). The
// rules are in doc/protocol/beacons.md. These packets travel on the group's second channel, "g/@".
//
// The fixture is the node a in the group g. Its fake transport keeps the last packet that was sent,
// and the link is down until a test brings it up.
#include "asyncactor/actor.h"
#include "core/wire/codec.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/link/link.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

// --- A transport that keeps the last packet ------------------------------------------------------

static char sent_to[80]; // the channel of the last packet
static uint8_t sent[MESSAGE_MAX_BYTES];
static size_t sent_len, packet_limit;
static int join_result; // the result of joining a group's second channel

static int keeping_join(struct actor_transport *transport, const char *group)
{
    (void)transport;
    return strchr(group, '/') != NULL ? join_result : 0;
}

static size_t keeping_packet_max(const struct actor_transport *transport, const char *group)
{
    (void)transport;
    (void)group;
    return packet_limit;
}

static int keeping_send(struct actor_transport *transport, const char *group, const void *bytes,
                        size_t len)
{
    (void)transport;
    snprintf(sent_to, sizeof sent_to, "%s", group);
    memcpy(sent, bytes, len);
    sent_len = len;
    return 0;
}

static const struct actor_transport_ops keeping = {
    .schemes = (const char *const[]){"keeping", NULL},
    .open = fake_open,
    .join = keeping_join,
    .leave = fake_leave,
    .packet_max = keeping_packet_max,
    .send = keeping_send,
    .close = fake_close,
};

// --- The fixture ---------------------------------------------------------------------------------

static struct actor_link *node; // its name is "a"
static struct actor *actor;     // in the group "g"
static char last_received[256]; // the last message, as "SENDER: PAYLOAD"
static int received_count;

static void on_told(void *context, struct actor *receiver, const char *who, const void *payload,
                    size_t len)
{
    ck_assert_ptr_eq(context, &last_received);
    ck_assert_ptr_eq(receiver, actor);
    snprintf(last_received, sizeof last_received, "%s: %.*s", who, (int)len, (const char *)payload);
    received_count++;
}

static void set_up(void)
{
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    sent_len = 0;
    packet_limit = MESSAGE_MAX_BYTES;
    join_result = received_count = 0;
    last_received[0] = sent_to[0] = '\0';
    ck_assert_int_eq(actor_link_config_set_transport(link_config, &keeping), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(link_config, "a"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(link_config, "keeping://h"), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&node, link_config), ACTOR_OK);
    actor_link_config_free(link_config);
    ck_assert_int_eq(actor_config_set_group(config, "g"), ACTOR_OK);
    actor_config_set_told(config, on_told, &last_received);
    ck_assert_int_eq(actor_new(&actor, node, config, NULL, NULL), ACTOR_OK);
    actor_config_free(config);
}

static void tear_down(void)
{
    actor_free(actor);
    actor_link_free(node);
}

static void bring_link_up(void)
{
    opened.host_ops->up(opened.host);
}

static void receive_tell(const char *channel, const char *who, uint64_t nonce, const char *text)
{
    struct message tell = {.type = MESSAGE_TELL, .nonce = nonce};
    uint8_t packet[MESSAGE_MAX_BYTES];
    tell.node = name_of(who);
    tell.data = (const uint8_t *)text;
    tell.data_len = strlen(text);
    size_t len = codec_encode(&tell, packet, sizeof packet);
    opened.host_ops->message(opened.host, channel, packet, len);
}

static void receive_hello(const char *channel, const char *who, uint64_t nonce)
{
    receive_tell(channel, who, nonce, "hello");
}

static uint64_t dropped(enum drop drop)
{
    return actor_dropped(actor, (unsigned)drop - 1);
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("tell");

TEST(tell_is_sent_on_the_second_channel)
{
    struct members_buffer members;
    struct message m;
    bring_link_up();
    ck_assert_int_eq(actor_tell(actor, "hello", 5), ACTOR_OK);
    ck_assert_str_eq(sent_to, "g/@");
    ck_assert_int_eq(codec_decode_view(sent, sent_len, &members, &m), DROP_NONE);
    ck_assert(m.type == MESSAGE_TELL && name_equal(m.node, name_of("a")));
    ck_assert_uint_eq(m.data_len, 5);
    ck_assert_mem_eq(m.data, "hello", 5);
}

TEST(claim_of_an_agent_reaches_no_program)
{
    bring_link_up();
    receive_tell("g/@", "b", 1, "about?steady");
    ck_assert_int_eq(received_count, 0);
    receive_hello("g/@", "b", 1);
    ck_assert_int_eq(received_count, 1);
}

TEST(tell_fails_while_the_link_is_down)
{
    ck_assert_int_eq(actor_tell(actor, "hello", 5), ACTOR_ESTATE);
    bring_link_up();
    opened.host_ops->down(opened.host, "for a test");
    sent_len = 0;
    ck_assert_int_eq(actor_tell(actor, "hello", 5), ACTOR_ESTATE);
    ck_assert_uint_eq(sent_len, 0);
}

TEST(tell_from_another_node_reaches_only_its_own_group)
{
    bring_link_up();
    receive_hello("g/@", "b", 7);
    ck_assert_str_eq(last_received, "b: hello");
    receive_hello("h/@", "b", 7);
    ck_assert_int_eq(received_count, 1);
}

TEST(tell_under_the_own_name_is_dropped_and_counted_unless_it_is_an_echo)
{
    bring_link_up();
    ck_assert_int_eq(actor_tell(actor, "hello", 5), ACTOR_OK);
    opened.host_ops->message(opened.host, "g/@", sent, sent_len);
    ck_assert_uint_eq(dropped(DROP_OWN_NAME), 0);
    receive_hello("g/@", "a", 7);
    ck_assert_uint_eq(dropped(DROP_OWN_NAME), 1);
    ck_assert_int_eq(received_count, 0);
}

TEST(tell_on_the_main_channel_is_dropped)
{
    bring_link_up();
    receive_hello("g", "b", 7);
    ck_assert_uint_eq(dropped(DROP_TYPE), 1);
    ck_assert_int_eq(received_count, 0);
}

TEST(payload_is_limited_to_what_fits_in_a_packet)
{
    static const size_t limits[] = {4096, 460, 60};
    uint8_t payload[MESSAGE_MAX_BYTES] = {0};
    bring_link_up();
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        packet_limit = limits[i];
        size_t max = actor_tell_max(actor);
        ck_assert_uint_ge(max + 60, packet_limit);
        ck_assert_int_eq(actor_tell(actor, payload, max), ACTOR_OK);
        ck_assert_uint_le(sent_len, packet_limit);
        ck_assert_uint_ge(sent_len + 4, packet_limit < 60 ? 0 : packet_limit - 10);
        ck_assert_int_eq(actor_tell(actor, payload, max + 1), ACTOR_EINVAL);
    }
    packet_limit = 20;
    ck_assert_uint_eq(actor_tell_max(actor), 0);
}

TEST(tell_is_unsupported_without_a_second_channel)
{
    struct actor_config *config = actor_config_new();
    struct actor *other = NULL;
    join_result = -ENOSYS;
    bring_link_up();
    ck_assert_int_eq(actor_new(&other, node, config, NULL, NULL), ACTOR_OK);
    ck_assert_uint_eq(actor_tell_max(other), 0);
    ck_assert_int_eq(actor_tell(other, "hello", 5), ACTOR_EUNSUPPORTED);
    actor_free(other);
    actor_config_free(config);
}

// --- Metadata on a transport that cannot carry it otherwise --------------------------------------

// Asserts that the timer for sending the metadata is due within a second, and fires it now.
static void fire_announcement_timer(void)
{
    uv_timer_t *timer = &node->announcer.timer;
    ck_assert(uv_is_active((uv_handle_t *)timer));
    ck_assert_uint_le(uv_timer_get_due_in(timer), 1000);
    uv_timer_stop(timer);
    sent_len = 0;
    timer->timer_cb(timer);
}

static bool sent_metadata(void)
{
    struct members_buffer members;
    struct message m;
    return sent_len > 0 && codec_decode_view(sent, sent_len, &members, &m) == DROP_NONE &&
           m.type == MESSAGE_TELL && m.data_len > 20 &&
           memcmp(m.data, "about{\"incarnation\":", 20) == 0;
}

TEST(node_sends_its_metadata_three_times_after_connecting)
{
    actor_link_dispatch(node); // the metadata is prepared in the next iteration
    fire_announcement_timer(); // the link is still down
    ck_assert_uint_eq(sent_len, 0);
    bring_link_up();
    for (int i = 0; i < 3; i++) {
        fire_announcement_timer();
        ck_assert(sent_metadata());
    }
    ck_assert(!uv_is_active((uv_handle_t *)&node->announcer.timer));
}

TEST(node_sends_its_metadata_once_more_when_another_node_joins)
{
    static const char init[] = "\xa2\x64node\x61"
                               "b\x61t\x64init";
    bring_link_up();
    for (int i = 0; i < 3; i++) {
        fire_announcement_timer();
    }
    opened.host_ops->message(opened.host, "g", init, sizeof init - 1);
    fire_announcement_timer();
    ck_assert(sent_metadata());
    opened.host_ops->message(opened.host, "g", init, sizeof init - 1);
    ck_assert(!uv_is_active((uv_handle_t *)&node->announcer.timer));
}

TEST(received_metadata_is_stored_and_not_delivered_as_a_message)
{
    char about[64] = "";
    bring_link_up();
    receive_tell("g/@", "b", 7, "about{\"ip\":\"10.0.0.1\"}");
    ck_assert_int_eq(actor_peer_about(node, "b", about, sizeof about), 17);
    ck_assert_str_eq(about, "{\"ip\":\"10.0.0.1\"}");
    receive_tell("g/@", "b", 7, "about nonsense");
    receive_tell("g/@", "a", 7, "about{}");
    ck_assert_int_eq(actor_peer_about(node, "b", about, sizeof about), 17);
    ck_assert_int_eq(actor_peer_about(node, "a", about, sizeof about), ACTOR_EINVAL);
    ck_assert_int_eq(received_count, 0);
}

// This transport never reports a node as gone, so old entries must make room for new ones.
TEST(full_metadata_table_keeps_the_newest_4096_nodes)
{
    char name[16], about[64];
    bring_link_up();
    for (int i = 0; i < 5000; i++) {
        snprintf(name, sizeof name, "n%d", i);
        receive_tell("g/@", name, 7, "about{}");
    }
    ck_assert_int_eq(actor_peer_about(node, "n4999", about, sizeof about), 2);
    ck_assert_int_eq(actor_peer_about(node, "n904", about, sizeof about), 2);
    ck_assert_int_eq(actor_peer_about(node, "n903", about, sizeof about), ACTOR_EINVAL);
}
