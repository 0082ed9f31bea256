// SPDX-License-Identifier: MIT
// After a change, tests/harness/family_table.py prints the table for doc/devices.md, which also has
// the sources.
#include "watch_families.h"

#include <string.h>

static const struct family_words plain = {.online = {{"online"}}, .offline = {{"offline"}}};
static const struct family_words flag = {.online = {{"true"}}, .offline = {{"false"}}};
static const struct family_words shelly_ht = {.online = {{"true"}},
                                              .offline = {{"false"}},
                                              .names = {{"shellyht*", "shellyplusht-*"}},
                                              .every_s = 43200};
static const struct family_words digit = {.online = {{"1"}}, .offline = {{"0"}}};
static const struct family_words life = {.online = {{"*"}}};
static const struct family_words birth = {.online = {{"*"}}, .has_bd_seq = true};
static const struct family_words death = {.offline = {{"*"}}, .has_bd_seq = true};
static const struct family_words zigbee = {
    .online = {{"online"}}, .offline = {{"offline"}}, .may_be_json = true};
static const struct family_words homie = {.online = {{"init", "ready", "alert"}},
                                          .asleep = {{"sleeping"}},
                                          .offline = {{"lost", "disconnected"}}};
static const struct family_words zwave = {.online = {{"alive", "awake", "true"}},
                                          .asleep = {{"asleep"}},
                                          .offline = {{"dead", "false"}},
                                          .may_be_json = true};

const struct family_row family_rows[] = {
    {"tasmota", "tele/+/LWT", "{1}", &plain, FAMILY_NEEDS, "tele/+/#"},
    {"tasmota", "+/tele/LWT", "{1}", &plain, FAMILY_MAY_USE, "+/tele/#"},
    {"esphome", "+/status", "{1}", &plain, FAMILY_NEEDS, NULL},
    {"zigbee2mqtt", "zigbee2mqtt/bridge/state", "bridge", &zigbee, FAMILY_NEEDS, NULL},
    {"zigbee2mqtt", "zigbee2mqtt/+/availability", "{1}", &zigbee, FAMILY_NEEDS, NULL},
    {"zigbee2mqtt", "zigbee2mqtt/+/+/availability", "{1}-{2}", &zigbee, FAMILY_MAY_USE, NULL},
    {"zigbee2mqtt", "zigbee2mqtt/+/+/+/availability", "{1}-{2}-{3}", &zigbee, FAMILY_MAY_USE, NULL},
    {"zigbee2mqtt", "zigbee2mqtt/+/+/+/+/availability", "{1}-{2}-{3}-{4}", &zigbee, FAMILY_MAY_USE,
     NULL},
    {"zigbee2mqtt", "zigbee2mqtt/+/+/+/+/+/availability", "{1}-{2}-{3}-{4}-{5}", &zigbee,
     FAMILY_MAY_USE, NULL},
    {"shelly", "shellies/+/online", "{1}", &shelly_ht, FAMILY_NEEDS, NULL},
    {"shelly", "+/online", "{1}", &shelly_ht, FAMILY_NEEDS, NULL},
    {"shelly", "shellies/+/online", "{1}", &flag, FAMILY_NEEDS, NULL},
    {"shelly", "+/online", "{1}", &flag, FAMILY_NEEDS, NULL},
    {"wled", "wled/+/status", "{1}", &plain, FAMILY_NEEDS, NULL},
    {"homie", "homie/+/$state", "{1}", &homie, FAMILY_NEEDS, NULL},
    {"homie", "homie/5/+/$state", "{1}", &homie, FAMILY_NEEDS, NULL},
    {"zwave-js-ui", "zwave/_CLIENTS/+/status", "{1}", &zwave, FAMILY_NEEDS, NULL},
    {"zwave-js-ui", "zwave/+/status", "{1}", &zwave, FAMILY_NEEDS, NULL},
    {"zwave-js-ui", "zwave/+/+/status", "{1}-{2}", &zwave, FAMILY_NEEDS, NULL},
    {"sparkplug-b", "spBv1.0/+/NDEATH/+", "{1}-{2}", &death, FAMILY_NEEDS, NULL},
    {"sparkplug-b", "spBv1.0/+/NBIRTH/+", "{1}-{2}", &birth, FAMILY_NEEDS, NULL},
    // A birth is not retained, so only its data show a node that was born before the agent's start.
    {"sparkplug-b", "spBv1.0/+/NDATA/+", "{1}-{2}", &life, FAMILY_MAY_USE, NULL},
    {"sparkplug-b", "spBv1.0/+/DDATA/+/+", "{1}-{2}", &life, FAMILY_MAY_USE, NULL},
    {"mosquitto-bridge", "$SYS/broker/connection/+/state", "{1}", &digit, FAMILY_NEEDS, NULL},
};

enum { ROWS = sizeof family_rows / sizeof *family_rows };
_Static_assert(ROWS + WATCH_SECTIONS_MAX <= WATCHES_MAX, "a group can have every family");
const int family_row_count = ROWS;

const char *family_after_prefix(const struct family_row *row, const char *filter)
{
    // The first level is Zigbee2MQTT's setting `base_topic`.
    return family_is_zigbee(row) ? strchr(filter, '/') + 1 : filter;
}

bool family_is_zigbee(const struct family_row *row)
{
    return row != NULL && row->words == &zigbee;
}

bool family_is_zigbee_gateway(const struct family_row *row)
{
    return family_is_zigbee(row) && strchr(row->topic, '+') == NULL;
}

bool family_is_for_batteries(const struct family_row *row)
{
    return row != NULL && row->words->every_s != 0;
}
