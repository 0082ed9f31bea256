// SPDX-License-Identifier: MIT
// A station only receives its group's beacons, and reports to the agents that have `stations`. Its
// traffic does not depend on the size of the fleet. It knows no members, and has no index, shards
// or steady role. It takes the turn only while no other node does, and never while it is disabled.
//
// A station has the events of the link, ACTOR_EVENT_SETUP, ACTOR_EVENT_PING for each beacon, the
// events of its own turns, and two more:
//
// - ACTOR_EVENT_BEACONS_LOST: no beacon has arrived for two cycles and five gaps.
// - ACTOR_EVENT_BEACONS_BACK: a beacon has arrived after that.
//
// actor_set_healthy() reports the station as gone or back, and actor_away() as asleep. A shutdown
// waits for the broker to acknowledge that sleep, within its 2 s, and logs a warning otherwise.
#ifndef ASYNCACTOR_STATION_H
#define ASYNCACTOR_STATION_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// Makes the node a station, with the defaults of actor_link_config_set_minimal(). The link needs
// one MQTT broker and no keys. It takes one group, and connects when it has that. Beacons carry no
// parameters, so give the group its cycle with actor_config_set_cycle(). Default: off.
int actor_link_config_set_station(struct actor_link_config *config, bool station);

// Makes the node a quiet station, which subscribes to nothing. It needs no cycle, never takes the
// turn, and has no events about beacons. Default: off.
int actor_link_config_set_quiet(struct actor_link_config *config, bool quiet);

// Sets the time between a station's reports, from 1 s to a week, rounded down to seconds. MQTT's
// pings fill a time that exceeds the keepalive. Default: 0, which means 11/12 of the keepalive.
int actor_link_config_set_report_every(struct actor_link_config *config, int64_t every_ns);

// Makes a station unhealthy whenever its program has not called actor_alive() for this time, of at
// most a week. It counts from actor_new(), and not during actor_away(). Default: 0, for no limit.
int actor_link_config_set_alive_within(struct actor_link_config *config, int64_t within_ns);

// As actor_report_asleep() of member.h, with the settings of a link, such as its prefix and tags.
// actor_link_config_why() explains an error.
int actor_report_asleep_with(struct actor_link_config *config, const char *group, int64_t sleep_ns,
                             int64_t timeout_ns);

#ifdef __cplusplus
}
#endif
#endif
