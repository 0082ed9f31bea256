// SPDX-License-Identifier: MIT
// Tests which options a node requests in its next MQTT connection attempt, after a broker has
// refused an attempt or has not responded, and how long it remembers a broker's limits. The
// fallbacks are MQTT 3.1.1 instead of MQTT 5, and a connection without a will, the message that the
// broker publishes when the connection is lost.
//
// No broker takes part: the tests report each outcome to the negotiation themselves. Each test
// starts with a first attempt at the time of one minute, with a keepalive of 60 s.

#include "harness/test.h"
#include "transports/mqtt/negotiation.h"

#include <string.h>

enum {
    UNANSWERED = 0,
    REFUSED_VERSION = 0x84,
    UNAVAILABLE = 0x88,
    TOO_LARGE = 0x95,
    REFUSED_RETAINED = 0x9a,
    REFUSED_QOS = 0x9b
};

static const int64_t minute_ns = INT64_C(60000000000), prompt_ns = 1000000000;
static struct mqtt_negotiation negotiation;

static void set_up(void)
{
    mqtt_negotiation_init(&negotiation, 60);
    mqtt_negotiation_begin(&negotiation, minute_ns);
}

static void accept_promptly(void)
{
    char text[256];
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
}

FIXTURE(.set_up = set_up);
CASE("terms");

// In run 0 the broker does not respond. In run 1 it refuses the version with MQTT 3.1.1's code 1.
TEST(mqtt_5_is_tried_again_ten_minutes_after_a_fallback, .first = UNANSWERED,
     .loops = 2 - UNANSWERED)
{
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, _i));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
    accept_promptly();
    mqtt_negotiation_begin(&negotiation, 11 * minute_ns);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
    mqtt_negotiation_begin(&negotiation, 11 * minute_ns + 1);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
}

// A broker that has accepted MQTT 5 and then is silent probably hangs, or is shutting down. After
// three attempts, however, another broker may have taken its place.
TEST(broker_that_accepted_mqtt_5_gets_three_attempts_before_the_fallback)
{
    accept_promptly();
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
}

// Refusals lead to the next address of the broker's name, where a proxy may just close.
TEST(refusal_in_mqtt_5_shows_that_the_broker_speaks_that_version)
{
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNAVAILABLE));
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
}

TEST(learned_limits_are_forgotten_after_ten_minutes)
{
    struct mqtt_limits limits = {.packet_max = 4096, .retains = true};
    ck_assert(mqtt_negotiation_learn_limit(&negotiation, REFUSED_RETAINED, 0));
    ck_assert(!mqtt_negotiation_learn_limit(&negotiation, REFUSED_RETAINED, 0));
    ck_assert(mqtt_negotiation_learn_limit(&negotiation, TOO_LARGE, 1000));
    mqtt_negotiation_merge_limits(&negotiation, &limits);
    ck_assert(!limits.retains);
    ck_assert_uint_eq(limits.packet_max, 500);
    mqtt_negotiation_begin(&negotiation, 12 * minute_ns);
    limits = (struct mqtt_limits){.packet_max = 4096, .retains = true};
    mqtt_negotiation_merge_limits(&negotiation, &limits);
    ck_assert(limits.retains);
    ck_assert_uint_eq(limits.packet_max, 4096);
}

TEST(learned_packet_limit_does_not_raise_a_smaller_one)
{
    struct mqtt_limits limits = {.packet_max = 100};
    ck_assert(mqtt_negotiation_learn_limit(&negotiation, TOO_LARGE, 1000));
    ck_assert(!mqtt_negotiation_learn_limit(&negotiation, TOO_LARGE, 501));
    mqtt_negotiation_merge_limits(&negotiation, &limits);
    ck_assert_uint_eq(limits.packet_max, 100);
}

// NULL means that the caller must report the failure. That happens once both versions have been
// tried, so that the user also learns of a wrong port.
TEST(silent_broker_is_reported_after_both_versions_and_then_tried_without_a_will)
{
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_EMPTY);
    mqtt_negotiation_refused(&negotiation, UNANSWERED);
    mqtt_negotiation_refused(&negotiation, UNANSWERED);
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_NONE);
}

// A silent broker may be overloaded by many clients. The timeout grows only after both versions
// have been tried, so that it does not delay the fallback to MQTT 3.1.1.
TEST(timeout_doubles_for_a_silent_broker_and_resets_after_a_success)
{
    static const int timeout_s[] = {3, 3, 6, 6, 12, 12, 24, 24, 24};
    for (size_t i = 0; i < sizeof timeout_s / sizeof *timeout_s; i++) {
        ck_assert_int_eq(negotiation.connect_params.version, i % 2 == 0 ? MQTT_5 : MQTT_3_1_1);
        ck_assert_int_eq(negotiation.connect_params.timeout_s, timeout_s[i]);
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
        mqtt_negotiation_begin(&negotiation, minute_ns);
    }
    accept_promptly();
    mqtt_negotiation_begin(&negotiation, minute_ns);
    ck_assert_int_eq(negotiation.connect_params.timeout_s, 3);
}

// A slow success after unanswered attempts shows that the broker was busy, and may support more.
TEST(busy_broker_is_asked_for_mqtt_5_and_a_will_again)
{
    char text[256];
    for (int i = 0; i < 5; i++) {
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
    }
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_NONE);
    mqtt_negotiation_accepted(&negotiation, prompt_ns + 1, text, sizeof text);
    ck_assert_ptr_nonnull(strstr(
        text, "the broker is busy, and answered the MQTT 3.1.1 attempt before the MQTT 5 attempt"));
    mqtt_negotiation_begin(&negotiation, minute_ns);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_EMPTY);
    mqtt_negotiation_refused(&negotiation, UNANSWERED);
    mqtt_negotiation_begin(&negotiation, minute_ns);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1); // the fallback still works
}

TEST(second_connection_doubles_its_timeout_after_each_silence, .first = MQTT_3_1_1,
     .loops = MQTT_5 + 1 - MQTT_3_1_1)
{
    static const int timeout_s[] = {3, 6, 12, 24, 24};
    struct mqtt_negotiation second;
    negotiation.connect_params.version = (enum mqtt_version)_i;
    mqtt_negotiation_init(&second, 60);
    for (size_t i = 0; i < sizeof timeout_s / sizeof *timeout_s; i++) {
        mqtt_negotiation_follow(&second, &negotiation);
        mqtt_negotiation_begin(&second, minute_ns);
        ck_assert_int_eq(second.connect_params.version, _i);
        ck_assert_int_eq(second.connect_params.timeout_s, timeout_s[i]);
        mqtt_negotiation_refused(&second, UNANSWERED);
    }
}

// Only the first connection can change the version. The second gives it one quick retry to do so,
// and then reports each failure, which makes it back off.
TEST(second_connection_awaits_a_fallback_once_after_each_success, .loops = 2)
{
    const int reason = _i == 0 ? UNANSWERED : REFUSED_VERSION;
    struct mqtt_negotiation second;
    char text[256];
    mqtt_negotiation_init(&second, 60);
    for (int outage = 0; outage < 2; outage++) {
        int quick_retries = 0;
        for (int attempt = 0; attempt < 10; attempt++) {
            mqtt_negotiation_follow(&second, &negotiation);
            mqtt_negotiation_begin(&second, minute_ns);
            quick_retries += mqtt_negotiation_refused(&second, reason) != NULL;
        }
        ck_assert_int_eq(quick_retries, 1);
        mqtt_negotiation_follow(&second, &negotiation);
        mqtt_negotiation_accepted(&second, prompt_ns, text, sizeof text);
    }
}

TEST(keepalive_of_the_broker_is_adopted_only_if_it_is_shorter)
{
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 0));
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 61));
    ck_assert(mqtt_negotiation_shorten_keepalive(&negotiation, 10));
    ck_assert_int_eq(negotiation.connect_params.keepalive_s, 10);
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 10));
}

TEST(missing_mqtt_5_support_is_logged_once)
{
    char text[256];
    mqtt_negotiation_refused(&negotiation, REFUSED_VERSION);
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "the broker supports MQTT 3.1.1 but not MQTT 5");
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "");
}

// A proxy accepts connections and closes them while its broker is down, so the versions alternate,
// and either may be the first to get a response. In run 0 the outage precedes the first success.
TEST(outage_behind_a_proxy_is_not_logged_as_a_lack_of_mqtt_5, .loops = 2)
{
    struct mqtt_negotiation second;
    char text[256];
    if (_i == 1) {
        accept_promptly();
    }
    for (int i = 0; i < 3; i++) {
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
    }
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "connected with MQTT 3.1.1, after several attempts without a response");

    mqtt_negotiation_init(&second, 60);
    mqtt_negotiation_follow(&second, &negotiation);
    mqtt_negotiation_accepted(&second, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "");
}

TEST(refusal_of_mqtt_5_after_an_outage_is_logged)
{
    char text[256];
    for (int i = 0; i < 2; i++) {
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
    }
    mqtt_negotiation_refused(&negotiation, REFUSED_VERSION);
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "the broker supports MQTT 3.1.1 but not MQTT 5");
}

CASE("wills");

TEST(will_gives_up_only_what_the_broker_has_refused, .loops = 2)
{
    bool refuses_retained = _i;
    int code = refuses_retained ? REFUSED_RETAINED : REFUSED_QOS;
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, code));
    ck_assert_int_eq(negotiation.connect_params.retains, !refuses_retained);
    ck_assert_int_eq(negotiation.connect_params.qos, refuses_retained);
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_EMPTY);
}

static void ignore_until_the_will_is_omitted(void)
{
    for (int i = 0; negotiation.connect_params.will != MQTT_WILL_NONE; i++) {
        ck_assert_int_lt(i, 10);
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
    }
}

enum outage { AT_THE_START, AFTER_A_CONNECTION, THEN_UNREACHABLE, THEN_UNAVAILABLE, OUTAGES };

// During an outage behind a proxy, the attempt that happens to succeed may be one without a will.
TEST(will_is_restored_after_an_outage, .loops = OUTAGES)
{
    if (_i == AFTER_A_CONNECTION) {
        ck_assert(!mqtt_negotiation_restore_will(&negotiation));
        accept_promptly();
    }
    ignore_until_the_will_is_omitted();
    if (_i == THEN_UNREACHABLE) {
        mqtt_negotiation_unreachable(&negotiation);
    } else if (_i == THEN_UNAVAILABLE) {
        mqtt_negotiation_refused(&negotiation, UNAVAILABLE);
    }
    ck_assert(mqtt_negotiation_restore_will(&negotiation));
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_EMPTY);
}

TEST(will_is_restored_only_once_for_a_broker_that_ignores_it)
{
    ignore_until_the_will_is_omitted();
    ck_assert(mqtt_negotiation_restore_will(&negotiation));
    ignore_until_the_will_is_omitted();
    ck_assert(!mqtt_negotiation_restore_will(&negotiation));
}

TEST(connection_that_wants_no_will_is_not_repeated)
{
    mqtt_negotiation_set_plain(&negotiation, false);
    ignore_until_the_will_is_omitted();
    mqtt_negotiation_begin(&negotiation, minute_ns);
    ck_assert(!mqtt_negotiation_restore_will(&negotiation));
}
