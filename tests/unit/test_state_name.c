// SPDX-License-Identifier: MIT
// The names of the default state folders: which URLs share one, and what release 0.14.0 called it.
#include "daemon/base/state_name.h"
#include "harness/test.h"

#include <string.h>

// The names are the output of release 0.14.0.
static const struct {
    const char *url, *name;
} released[] = {
    {"local:", "local--actor-e80f487f"},
    {"local:/run/Bus/", "local-run-Bus--actor-254ba722"},
    {"local:a:b@c?hold=true", "local-c-actor-69ac6eb0"},
    {"mqtt://broker", "mqtt-broker-actor-97a3c507"},
    {"mqtts://ann:p@ss@Broker:8883/?ca=/ca.pem", "mqtts-Broker-8883--actor-e28dd70a"},
    {"mqtt://[::1]", "mqtt----1--actor-43ed7385"},
    {"wss://[FD00::1]:443/MQTT/", "wss--FD00--1--443-MQTT--actor-ef7a0e17"},
    {"serf://:key@127.0.0.1:7373", "serf-127.0.0.1-7373-actor-b4bba429"},
    {"udp://0.0.0.0:7777?peer=a", "udp-0.0.0.0-7777-actor-6adbccab"},
    {"mqtts://A1b2c3d4e5f6g7-ats.iot.eu-central-1.amazonaws.COM",
     "mqtts-A1b2c3d4e5f6g7-ats.iot.eu-central-1.amazon-6f8ef65c"},
};

TEST(literal_name_is_that_of_the_release, .loops = sizeof released / sizeof *released)
{
    char name[STATE_NAME_BYTES];
    state_name_literal(name, released[_i].url, "actor");
    ck_assert_str_eq(name, released[_i].name);
}

// The URLs of a row share a folder, and no two rows do. Each row ends with NULL.
static const char *const rows[][8] = {
    {"mqtt://broker", "mqtt://BROKER/", "mqtt://broker:1883", "mqtts://Broker",
     "mqtts://ann:secret@broker:8883/?ca=/ca.pem", "mqtts://broker:1883"},
    {"mqtt://broker:1884", "mqtts://Broker:1884/"},
    {"mqtt://broker:8883"},
    {"mqtt://broker:7373"},
    {"mqtt://broker2"},
    {"mqtt://a-b"},
    {"mqtt://a_b"},
    {"mqtt://[fd00::1]", "mqtts://[FD00::1]:8883/"},
    {"mqtt://[fd00::1:1883]"},
    {"mqtt://a1b2c3d4e5f6g7-ats.iot.eu-central-1.amazonaws.com",
     "mqtts://A1B2C3D4E5F6G7-ats.iot.eu-central-1.amazonaws.com:8883"},
    {"ws://broker", "ws://broker:80/", "wss://broker:443"},
    {"ws://broker/site", "wss://Broker/site/"},
    {"ws://broker/Site"},
    {"serf://broker", "serf://:key@broker:7373"},
    {"udp://0.0.0.0?peer=a", "udp://0.0.0.0:7777/?peer=b"},
    {"local:"},
    {"local:/run/bus", "local:/run/bus/"},
    {"local:/Run/bus"},
};
enum { ROWS = sizeof rows / sizeof *rows };

static void compare(const char *url, const char *other, bool is_same)
{
    char name[STATE_NAME_BYTES], canonical[STATE_NAME_BYTES], literal[STATE_NAME_BYTES];
    state_name_canonical(name, url, "actor");
    state_name_canonical(canonical, other, "actor");
    state_name_literal(literal, other, "actor");

    ck_assert_msg((strcmp(name, canonical) == 0) == is_same, "%s and %s", url, other);
    ck_assert_msg(state_name_matches(canonical, url, "actor") == is_same, "%s and %s", url, other);
    ck_assert_msg(state_name_matches(literal, url, "actor") == is_same, "%s and %s", url, other);
    ck_assert(!state_name_matches(literal, url, "Actor"));
}

TEST(only_spellings_of_one_url_share_a_folder, .loops = ROWS)
{
    for (const char *const *url = rows[_i]; *url != NULL; url++) {
        for (int row = 0; row < ROWS; row++) {
            for (const char *const *other = rows[row]; *other != NULL; other++) {
                compare(*url, *other, row == _i);
            }
        }
    }
}
