// SPDX-License-Identifier: MIT
// Acts on the news of the worker: the broker's answers, and messages.
#ifndef TRANSPORTS_MQTT_NEWS_H
#define TRANSPORTS_MQTT_NEWS_H

#include "state.h"

// Acts on one item of the worker, which stays the caller's. The host may leave or close in there.
void mqtt_news_take(struct actor_transport *transport, const struct mqtt_item *item);

#endif
