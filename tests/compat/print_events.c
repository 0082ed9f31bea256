// SPDX-License-Identifier: MIT
// Prints one event of each type as JSON, with every member set. Agents format
// their events with the same function, but many types are hard to provoke.
#include <asyncactor/actor.h>

#include <stdio.h>
#include <stdlib.h>

#ifndef LAST_EVENT // case_library.py finds it in the header
#define LAST_EVENT ACTOR_EVENT_BEACONS_BACK
#endif

int main(void)
{
    static char json[ACTOR_EVENT_JSON_MAX];
    static const char *const names[] = {"a"};
    const struct actor_names list = {1, names};
    struct actor_event event = {
        .group = "g",
        .node = "a",
        .url = "local:",
        .reason = "end",
        .member = "b",
        .by = "b",
        .leader = "b",
        .value = "1",
        .ring = list,
        .remote = list,
        .roster = list,
        .voters = list,
        .ip = "192.0.2.1",
        .uuid = "b",
        .addresses = "[]",
        .tags = "{}",
        .object = "o",
        .key = "k",
        .time_ms = 1,
        .mono_ns = 1,
        .until_ns = 1,
        .since_ms = 1,
        .slot = 1,
        .term = 1,
        .entry = 1,
        .epoch = 1,
        .ends_ns = 1,
        .shard = "s",
    };
    for (int type = 0; type <= LAST_EVENT; type++) {
        event.type = (enum actor_event_type)type;
        if (actor_event_json(&event, json, sizeof json) < 0) {
            return EXIT_FAILURE;
        }
        puts(json);
    }
    return EXIT_SUCCESS;
}
