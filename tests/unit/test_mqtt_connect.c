// SPDX-License-Identifier: MIT
// Tests which of a broker's addresses the MQTT transport uses, and which brokers no_proxy exempts
// from a proxy. No connection is made.
#include "harness/test.h"
#include "transports/mqtt/negotiation.h"
#include "transports/mqtt/net/connect.h"

#include <stdlib.h>

CASE("no_proxy");

static const struct {
    const char *list, *host;
    bool is_exempt; // at port 1883
} exemptions[] = {
    {"", "broker.example", false},
    {"*", "broker.example", true},
    {"BROKER.example", "broker.example", true},
    {"example", "broker.example", true},
    {".example", "broker.example", true},
    {"*.example", "broker.example", true},
    {"ample", "broker.example", false},
    {"my.broker.example", "broker.example", false},
    {"one, two,,broker.example ", "broker.example", true},
    {"one, two,,", "broker.example", false},
    {"broker.example:1883", "broker.example", true},
    {"broker.example:8883", "broker.example", false},
    {"10.0.0.0/8", "broker.example", false},
    {"10.0.0.0/8", "10.255.0.1", true},
    {"10.0.0.0/8", "11.0.0.1", false},
    {"10.0.0.0/9", "10.127.0.1", true},
    {"10.0.0.0/9", "10.128.0.1", false},
    {"10.0.0.1/32", "10.0.0.1", true},
    {"10.0.0.1/32", "10.0.0.0", false},
    {"10.0.0.1/33", "10.0.0.1", false},
    {"10.0.0.1/x", "10.0.0.1", false},
    {"0.0.0.0/0", "192.0.2.1", true},
    {"0.0.0.0/0", "::1", false},
    {"::1", "::1", true},
    {"[::1]:1883", "::1", true},
    {"fd00::/8", "fdff::1", true},
    {"fd00::/8", "fc00::1", false},
    {"::1/128", "::1", true},
    {"::1/129", "::1", false},
};

TEST(no_proxy_lists_hosts_domains_and_networks, .loops = sizeof exemptions / sizeof *exemptions)
{
    setenv("no_proxy", exemptions[_i].list, 1);
    ck_assert_int_eq(mqtt_connect_is_proxy_exempt(exemptions[_i].host, 1883),
                     exemptions[_i].is_exempt);
}

TEST(upper_case_variable_applies_only_without_the_lower_case_one)
{
    setenv("NO_PROXY", "broker", 1);
    setenv("no_proxy", "other", 1);
    ck_assert(!mqtt_connect_is_proxy_exempt("broker", 1883));
    unsetenv("no_proxy");
    ck_assert(mqtt_connect_is_proxy_exempt("broker", 1883));
}

CASE("refusals");

enum { NOT_AUTHORIZED = 0x87, SERVER_BUSY = 0x89 };

static void refuse(struct mqtt_addresses *addresses, int code, int times)
{
    for (int i = 0; i < times; i++) {
        mqtt_connect_record_refusal(addresses, mqtt_is_server_refusal(code));
    }
}

// "Server unavailable" in both versions, "Server busy", "Use another server" and "Server moved".
static const int about_the_server[] = {3, 0x88, SERVER_BUSY, 0x9c, 0x9d};

TEST(sixth_refusal_in_a_row_leads_to_the_next_address,
     .loops = sizeof about_the_server / sizeof *about_the_server)
{
    struct mqtt_addresses addresses = {.count = 3};
    refuse(&addresses, about_the_server[_i], 5);
    refuse(&addresses, NOT_AUTHORIZED, 1);
    refuse(&addresses, about_the_server[_i], 5);
    ck_assert_uint_eq(addresses.chosen, 0);
    refuse(&addresses, about_the_server[_i], 1);
    ck_assert_uint_eq(addresses.chosen, 1);
}

TEST(displaced_client_counts_any_refusal_until_it_has_connected)
{
    struct mqtt_addresses addresses = {.count = 3};
    refuse(&addresses, SERVER_BUSY, 6);
    refuse(&addresses, NOT_AUTHORIZED, 5);
    ck_assert_uint_eq(addresses.chosen, 1);
    refuse(&addresses, NOT_AUTHORIZED, 1);
    ck_assert_uint_eq(addresses.chosen, 2);
    mqtt_connect_record_result(&addresses, true);
    refuse(&addresses, NOT_AUTHORIZED, 20);
    ck_assert_uint_eq(addresses.chosen, 2);
}
