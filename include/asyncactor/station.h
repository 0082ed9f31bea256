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
// actor_set_healthy() reports the station as gone or back, and actor_away() as asleep.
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

#ifdef __cplusplus
}
#endif
#endif
