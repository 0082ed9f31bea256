// SPDX-License-Identifier: MIT
// The transport of a station's link: a plain MQTT connection that receives the group's channel and
// carries the reports. It exists only while the group is joined, because its will names the group.
#ifndef LIB_STATION_UPLINK_H
#define LIB_STATION_UPLINK_H

#include "asyncactor/transport.h"
#include "station/station_rules.h"

extern const struct actor_transport_info uplink_info;

// These two need a connection that is up. uplink_reconnect() calls the host's down().
void uplink_report(struct actor_transport *uplink, enum station_report report, int64_t for_s);
void uplink_reconnect(struct actor_transport *uplink, const char *reason);

// The uplink does not finish closing between these two calls, so its link and loop stay.
void uplink_hold(struct actor_transport *uplink);
void uplink_release(struct actor_transport *uplink);

#endif
