// SPDX-License-Identifier: MIT
// A second link, for events alone: the group meets where there are no topics, and its events are to
// go to a broker.
#ifndef DAEMON_EVENTS_LINK_H
#define DAEMON_EVENTS_LINK_H

#include "sink.h"

struct events_link;

// Opens it, if the settings name a place. `*link` stays NULL if they do not. What is wrong has been
// logged.
enum status events_link_open(struct events_link **link, struct agent *agent);

// The link to publish with: this one, or that of the agent where there is none.
struct actor_link *events_link_of(struct events_link *link, const struct agent *agent);

// Sets a function that is called after each connect.
void events_link_on_up(struct events_link *link, void (*on_up)(void *context), void *context);

// Takes it out of the agent's loop, which ends soon. NULL is allowed, as below.
void events_link_stop(struct events_link *link);

// Delivers what was published, for two seconds at most.
void events_link_free(struct events_link *link);

#endif
