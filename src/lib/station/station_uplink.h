// SPDX-License-Identifier: MIT
// The transport of a station's link: a plain MQTT connection that carries the reports, and receives
// the group's channel unless the station is quiet. It exists only while the group is joined,
// because its will names the group.
#ifndef LIB_STATION_STATION_UPLINK_H
#define LIB_STATION_STATION_UPLINK_H

#include "asyncactor/transport.h"
#include "lib/station/rules/station_rules.h"

extern const struct actor_transport_info uplink_info;

// These two need a connection that is up. uplink_reconnect() calls the host's down().
void uplink_report(struct actor_transport *uplink, enum station_report report, int64_t for_s);
void uplink_reconnect(struct actor_transport *uplink, const char *reason);

// Whether the present connection has carried a report.
bool uplink_has_reported(const struct actor_transport *uplink);

// For a station that reports only its sleep, after which a will means nothing. Call before join().
void uplink_omit_will(struct actor_transport *uplink);

// Lets the connection close without waiting for acknowledgements any longer.
void uplink_give_up(struct actor_transport *uplink);

// The uplink does not finish closing between these two calls, so its link and loop stay.
void uplink_hold(struct actor_transport *uplink);
void uplink_release(struct actor_transport *uplink);

#endif
