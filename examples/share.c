// SPDX-License-Identifier: MIT
// Shards work: each node selects its share of 100 items from its index and the number of nodes. A
// node without an index stops working.
//
//     cc share.c $(pkg-config --cflags --libs asyncactor) -o share && ./share my-name
#include <asyncactor/actor.h>

#include <stdio.h>

enum { THINGS = 100 };

static void take_share(uint32_t index, uint32_t total)
{
    printf("mine of %d:", THINGS);
    for (uint32_t thing = index; thing <= THINGS; thing += total) {
        printf(" %u", thing);
    }
    printf("\n");
    fflush(stdout);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    if (event->type == ACTOR_EVENT_SETTLED) {
        take_share(event->index, event->total);
    } else if (event->type == ACTOR_EVENT_SETTLING) {
        printf("stopping\n");
        fflush(stdout);
        actor_drained(actor); // the work has stopped, so the other nodes need not wait
    }
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "share");
    actor_config_set_group(group, "work");
    actor_config_set_cycle(group, INT64_C(2000000000));
    actor_config_set_gap(group, INT64_C(200000000));
    actor_config_set_drain(group, INT64_C(10000000000));
    int error = actor_link_new(&link, node);
    error = error == 0 ? actor_new(&actor, link, group, on_event, NULL) : error;
    error = error == 0 ? actor_link_run(link) : error;
    if (error != 0) {
        fprintf(stderr, "share: %s %s\n", actor_link_config_why(node), actor_config_why(group));
    }
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(group);
    actor_link_config_free(node);
    return error == 0 ? 0 : 1;
}
