// SPDX-License-Identifier: MIT
// What actord --check says about a station: its traffic, and when its failures are noticed.
#ifndef DAEMON_CHECK_CHECK_STATION_H
#define DAEMON_CHECK_CHECK_STATION_H

#include "daemon/config/settings.h"

void check_station_print(const struct settings *settings, const struct group_settings *group);

#endif
