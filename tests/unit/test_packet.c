// SPDX-License-Identifier: MIT
// Tests that a node checks its configuration against the transport before it takes part. A name or
// value whose beacon would exceed the transport's packet size is refused, and so are an unknown URL
// option and an encoding that the build lacks.
//
// The fixture is a fake transport, "never", which does not connect. Its packets have 460 bytes,
// less the length of the group's name.
#include "asyncactor/actor.h"
#include "asyncactor/transport.h"
#include "harness/test.h"
#include "lib/link/packet.h"

#include <string.h>

// --- A transport that never connects -------------------------------------------------------------

static struct actor_transport_config opened;
static uv_timer_t only_handle;

static int never_open(struct actor_transport **transport, const struct actor_transport_config *to,
                      char *why, size_t why_size)
{
    (void)transport;
    (void)why;
    (void)why_size;
    opened = *to;
    return uv_timer_init(to->loop, &only_handle);
}

static int never_join(struct actor_transport *transport, const char *group)
{
    (void)transport;
    (void)group;
    return 0;
}

static void never_leave(struct actor_transport *transport, const char *group)
{
    (void)transport;
    (void)group;
}

static int never_send(struct actor_transport *transport, const char *group, const void *bytes,
                      size_t len)
{
    (void)transport;
    (void)group;
    (void)bytes;
    (void)len;
    return -1;
}

static void on_closed(uv_handle_t *handle)
{
    (void)handle;
    opened.host_ops->closed(opened.host);
}

static void never_close(struct actor_transport *transport, bool orderly)
{
    (void)transport;
    (void)orderly;
    uv_close((uv_handle_t *)&only_handle, on_closed);
}

static size_t packet_limit; // for the packet and the group's name together

static size_t never_packet_max(const struct actor_transport *transport, const char *group)
{
    (void)transport;
    return packet_limit - strlen(group);
}

static struct actor_transport_ops never = {
    .schemes = (const char *const[]){"never", NULL},
    .options = (const char *const[]){"iface", "ttl", NULL},
    .open = never_open,
    .join = never_join,
    .leave = never_leave,
    .packet_max = never_packet_max,
    .send = never_send,
    .close = never_close,
};

// --- The fixture ---------------------------------------------------------------------------------

static struct actor_link *node;
static struct actor_config *config;
static char logged[512];

static void on_log(void *context, enum actor_log_level level, const char *line)
{
    (void)context;
    (void)level;
    snprintf(logged, sizeof logged, "%s", line);
}

// Opens the link `node`. Returns NULL on success, and otherwise the error message.
static const char *open_link(const char *name, const char *url)
{
    static char why[512];
    struct actor_link_config *to = actor_link_config_new();
    ck_assert_int_eq(actor_link_config_set_transport(to, &never), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_name(to, name), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_set_url(to, url), ACTOR_OK);
    actor_link_config_set_log(to, ACTOR_LOG_ERROR, on_log, NULL);
    int error = actor_link_new(&node, to);
    snprintf(why, sizeof why, "%s", actor_link_config_why(to));
    actor_link_config_free(to);
    return error == ACTOR_OK ? NULL : why;
}

// Joins the default group with this value. Returns NULL if that is refused.
static struct actor *join(const char *value)
{
    struct actor *actor = NULL;
    ck_assert_int_eq(actor_config_set_value(config, value), ACTOR_OK);
    return actor_new(&actor, node, config, NULL, NULL) == ACTOR_OK ? actor : NULL;
}

static void setup(void)
{
    packet_limit = 460;
    config = actor_config_new();
    logged[0] = '\0';
    never.encoding = ACTOR_TRANSPORT_CBOR;
}

static void teardown(void)
{
    actor_config_free(config);
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown);
CASE("packet");

#define NAME_OF_64 "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// The group "default" allows 453 bytes. A beacon's map, keys and type take 28. The sender's name
// and four names in the history take 66 each. That leaves 453 - 358 = 95 bytes for the value, of
// which a text's header takes two.
TEST(oversized_value_is_refused_with_the_needed_and_allowed_sizes)
{
    char value[128] = "\"";
    memset(value + 1, 'x', 94);
    ck_assert_ptr_null(open_link(NAME_OF_64, "never://h"));
    value[95] = '"';
    ck_assert_ptr_null(join(value));
    const char *why = actor_config_why(config);
    ck_assert_msg(strstr(why, "454 bytes would not fit") != NULL, "%s", why);
    ck_assert_msg(strstr(why, "group default allows 453") != NULL, "%s", why);
    value[95] = '\0';
    value[94] = '"';
    struct actor *actor = join(value);
    ck_assert_msg(actor != NULL, "%s", actor_config_why(config));
    actor_free(actor);
    actor_link_free(node);
}

TEST(oversized_new_value_is_refused_and_logged)
{
    char value[128] = "\"";
    memset(value + 1, 'x', 110);
    value[111] = '"';
    ck_assert_ptr_null(open_link(NAME_OF_64, "never://h"));
    struct actor *actor = join("1");
    ck_assert_int_eq(actor_set_value(actor, value), ACTOR_EINVAL);
    ck_assert_msg(strstr(logged, "shorten the name or the value") != NULL, "%s", logged);
    ck_assert_int_eq(actor_set_value(actor, "2"), ACTOR_OK);
    actor_free(actor);
    actor_link_free(node);
}

TEST(name_that_is_too_long_for_a_packet_is_refused)
{
    packet_limit = 200;
    ck_assert_ptr_null(open_link(NAME_OF_64, "never://h"));
    ck_assert_ptr_null(join("1"));
    ck_assert_ptr_nonnull(strstr(actor_config_why(config), "shorten the name"));
    actor_link_free(node);
}

TEST(url_options_reach_the_transport_and_unknown_ones_are_refused)
{
    ck_assert_ptr_null(open_link("a", "never://h?ttl=3&iface=eth0"));
    ck_assert_str_eq(opened.options[0].key, "ttl");
    ck_assert_str_eq(opened.options[1].value, "eth0");
    ck_assert_ptr_null(opened.options[2].key);
    actor_link_free(node);
    ck_assert_str_eq(open_link("a", "never://h?ttl=3&mtu=9"),
                     "URL never: unknown option mtu; allowed: iface ttl hold");
}

TEST(messagepack_transport_is_refused_only_in_a_build_without_messagepack)
{
    never.encoding = ACTOR_TRANSPORT_MSGPACK;
    const char *why = open_link("a", "never://h");
    if (transcode_is_available()) {
        ck_assert_ptr_null(why);
        struct actor *actor = join("1.5");
        ck_assert_ptr_nonnull(actor);
        actor_free(actor);
        actor_link_free(node);
    } else {
        ck_assert_ptr_nonnull(strstr(why, "no MessagePack"));
    }
}
