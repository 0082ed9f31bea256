// SPDX-License-Identifier: MIT
// Tests which published packet an echo from the broker is matched to (J3).

#include "harness/test.h"
#include "transports/mqtt/echo.h"

static struct mqtt_echo_list all;
static struct mqtt_echoes echoes;

static void set_up(void)
{
    TAILQ_INIT(&all);
    mqtt_echoes_init(&echoes, &all);
}

static void tear_down(void)
{
    mqtt_echoes_clear(&echoes);
}

// Publishes each letter as a packet, at the times 1, 2, 3 and so on.
static void publish(const char *packets)
{
    for (int i = 0; packets[i] != '\0'; i++) {
        ck_assert(mqtt_echoes_expect(&echoes, &packets[i], 1, i + 1));
    }
}

static int64_t receive(char packet)
{
    return mqtt_echoes_match(&echoes, &packet, 1);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("echo");

TEST(a_repeated_packet_does_not_acknowledge_the_one_in_between)
{
    publish("vbv");
    ck_assert_int_eq(receive('v'), 1);
    ck_assert_int_eq(mqtt_echoes_missing_ns(&echoes), 2);
    ck_assert_int_eq(receive('b'), 2);
    ck_assert_int_eq(receive('v'), 3);
    ck_assert_int_eq(mqtt_echoes_missing_of_all_ns(&all), INT64_MAX);
}

TEST(a_lone_node_recovers_from_a_lost_echo)
{
    publish("bb");
    ck_assert_int_eq(receive('b'), 2);
    ck_assert_int_eq(mqtt_echoes_missing_ns(&echoes), INT64_MAX);
    ck_assert_int_eq(receive('b'), 1); // the echo was only late
}

TEST(an_echo_ends_the_wait_for_earlier_packets)
{
    publish("vbp");
    ck_assert_int_eq(receive('x'), 0);
    ck_assert_int_eq(receive('p'), 3);
    ck_assert_int_eq(mqtt_echoes_missing_of_all_ns(&all), INT64_MAX);
}

CASE("L3: lost packets");

TEST(packets_that_come_back_in_order_are_not_lost)
{
    publish("vbp");
    receive('v');
    receive('b');
    ck_assert_int_eq(echoes.lost_ns, 0);
}

TEST(echo_shows_the_loss_of_the_packets_before_it)
{
    publish("vbpq");
    receive('p');
    ck_assert_int_eq(echoes.lost_ns, 2);
    receive('q');
    ck_assert_int_eq(echoes.lost_ns, 2);
}

TEST(first_of_two_equal_packets_counts_as_lost)
{
    publish("bb");
    receive('b');
    ck_assert_int_eq(echoes.lost_ns, 1);
}

TEST(packets_that_are_given_up_are_lost)
{
    publish("vb");
    mqtt_echoes_clear(&echoes);
    ck_assert_int_eq(echoes.lost_ns, 2);
}
