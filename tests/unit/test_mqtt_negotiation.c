// SPDX-License-Identifier: MIT
// Tests what is asked of a broker after each refusal, and for how long that is remembered.

#include "harness/test.h"
#include "transports/mqtt/negotiation.h"

#include <string.h>

enum { REFUSED_VERSION = 0x84, REFUSED_RETAINED = 0x9a, TOO_LARGE = 0x95, UNANSWERED = 0 };

static const int64_t minute_ns = INT64_C(60000000000), prompt_ns = 1000000000;
static struct mqtt_negotiation negotiation;

static void set_up(void)
{
    mqtt_negotiation_init(&negotiation, 60);
    mqtt_negotiation_begin(&negotiation, minute_ns);
}

static void take(void)
{
    char text[256];
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
}

FIXTURE(.set_up = set_up);
CASE("terms");

TEST(mqtt_5_is_asked_for_again_ten_minutes_later, .first = UNANSWERED, .loops = 2 - UNANSWERED)
{
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, _i));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
    take();
    mqtt_negotiation_begin(&negotiation, 11 * minute_ns);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
    mqtt_negotiation_begin(&negotiation, 11 * minute_ns + 1);
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
}

// It hangs, or is about to end.
TEST(one_that_has_spoken_mqtt_5_is_asked_for_it_again_when_it_is_silent)
{
    take();
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_5);
    ck_assert_ptr_nonnull(
        mqtt_negotiation_refused(&negotiation, UNANSWERED)); // it may be another by now
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1);
}

TEST(limits_that_were_found_out_are_forgotten_then)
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

TEST(a_larger_limit_changes_no_smaller_one)
{
    struct mqtt_limits limits = {.packet_max = 100};
    ck_assert(mqtt_negotiation_learn_limit(&negotiation, TOO_LARGE, 1000));
    ck_assert(!mqtt_negotiation_learn_limit(&negotiation, TOO_LARGE, 501));
    mqtt_negotiation_merge_limits(&negotiation, &limits);
    ck_assert_uint_eq(limits.packet_max, 100);
}

// So a wrong port is told of as well.
TEST(one_that_never_answers_is_told_of_after_each_round)
{
    ck_assert_ptr_nonnull(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_ptr_null(mqtt_negotiation_refused(&negotiation, UNANSWERED));
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_EMPTY);
    mqtt_negotiation_refused(&negotiation, UNANSWERED);
    mqtt_negotiation_refused(&negotiation, UNANSWERED);
    ck_assert_int_eq(negotiation.connect_params.will, MQTT_WILL_NONE);
}

// Many may ask it at once. One that does not know MQTT 5 is asked in 3.1.1 as soon as ever.
TEST(a_silent_one_gets_more_time)
{
    static const int timeout_s[] = {3, 3, 6, 6, 12, 12, 24, 24, 24};
    for (size_t i = 0; i < sizeof timeout_s / sizeof *timeout_s; i++) {
        ck_assert_int_eq(negotiation.connect_params.version, i % 2 == 0 ? MQTT_5 : MQTT_3_1_1);
        ck_assert_int_eq(negotiation.connect_params.timeout_s, timeout_s[i]);
        mqtt_negotiation_refused(&negotiation, UNANSWERED);
        mqtt_negotiation_begin(&negotiation, minute_ns);
    }
    take();
    mqtt_negotiation_begin(&negotiation, minute_ns);
    ck_assert_int_eq(negotiation.connect_params.timeout_s, 3);
}

TEST(a_busy_one_is_asked_for_all_again)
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
    ck_assert_int_eq(negotiation.connect_params.version, MQTT_3_1_1); // unless it is silent again
}

TEST(only_a_shorter_keepalive_is_taken_over)
{
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 0));
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 61));
    ck_assert(mqtt_negotiation_shorten_keepalive(&negotiation, 10));
    ck_assert_int_eq(negotiation.connect_params.keepalive_s, 10);
    ck_assert(!mqtt_negotiation_shorten_keepalive(&negotiation, 10));
}

TEST(the_log_hears_of_each_thing_once)
{
    char text[256];
    mqtt_negotiation_refused(&negotiation, REFUSED_VERSION);
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "the broker supports MQTT 3.1.1 but not MQTT 5");
    mqtt_negotiation_accepted(&negotiation, prompt_ns, text, sizeof text);
    ck_assert_str_eq(text, "");
}
