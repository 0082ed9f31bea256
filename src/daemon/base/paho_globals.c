// SPDX-License-Identifier: MIT
#include "paho_globals.h"

#ifdef HAVE_MQTT
#include <MQTTAsync.h>
#endif

void paho_disable_tracing(void)
{
#ifdef HAVE_MQTT
    MQTTAsync_setTraceLevel(MQTTASYNC_TRACE_ERROR);
#endif
}
