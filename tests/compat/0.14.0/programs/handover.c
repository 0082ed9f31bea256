// SPDX-License-Identifier: MIT
// Two nodes in one process. The steady leader hands over, and keeps its lease while its work stops.
#include <asyncactor/actor.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MS INT64_C(1000000)
#define SHOW(expression) printf("%s: %lld\n", #expression, (long long)(expression))

struct node {
    struct actor_link *link;
    struct actor *actor;
};

static struct node join(const char *url, const char *name, struct actor_config *group)
{
    struct node node = {0};
    struct actor_link_config *config = actor_link_config_new();
    actor_link_config_set_url(config, url);
    actor_link_config_set_name(config, name);
    if (actor_link_new(&node.link, config) != ACTOR_OK ||
        actor_new(&node.actor, node.link, group, actor_keep_event, NULL) != ACTOR_OK ||
        actor_link_start(node.link) != ACTOR_OK) {
        fprintf(stderr, "%s%s\n", actor_link_config_why(config), actor_config_why(group));
        exit(EXIT_FAILURE);
    }
    actor_link_config_free(config);
    return node;
}

static void leave(struct node node)
{
    actor_link_shutdown(node.link);
    actor_link_run(node.link);
    actor_free(node.actor);
    actor_link_free(node.link);
}

static const struct actor_event *await(struct node node, enum actor_event_type type)
{
    const struct actor_event *event = NULL;
    while (actor_link_next(node.link, &event, -1) == 1) {
        if (event->type == type) {
            printf("%s: %s\n", event->node, actor_event_name(type));
            return event;
        }
    }
    exit(EXIT_FAILURE);
}

static void show_transport(void *context, const struct actor_transport_state *state)
{
    printf("transport: url %d, up %d\n", strcmp(state->url, context) == 0, state->is_up);
}

static void show_leases(struct actor_config *group)
{
    SHOW(actor_config_steady_time(group, ACTOR_TIME_LEASE) / MS);
    SHOW(actor_config_set_lease(group, ACTOR_LEASE_SHORTEST));
    SHOW(actor_config_steady_time(group, ACTOR_TIME_LEASE) / MS);
    actor_config_set_lease(group, 100 * MS);
    SHOW(actor_config_check(group));
    SHOW(actor_config_set_lease(group, ACTOR_LEASE_LONGEST));
    SHOW(actor_config_prefer(group));
}

static void hand_over(struct node a, struct node b, uint64_t first_epoch)
{
    SHOW(actor_hand_over_steady(b.actor, "a"));
    SHOW(actor_hand_over_steady(a.actor, "absent"));
    SHOW(actor_raise_epoch(b.actor, UINT64_C(1) << 53));
    SHOW(actor_suspend_preempt(b.actor, true));
    SHOW(actor_retain_lease(a.actor, true));
    SHOW(actor_hand_over_steady(a.actor, "b"));
    puts(await(a, ACTOR_EVENT_UNSTEADY)->reason);
    SHOW(await(a, ACTOR_EVENT_STOPPING)->until_ns > 0);
    nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    SHOW(actor_may_act(a.actor, ACTOR_ROLE_STEADY, 0));
    SHOW(actor_may_act(b.actor, ACTOR_ROLE_STEADY, 0));
    SHOW(actor_release_lease(a.actor));
    SHOW(await(b, ACTOR_EVENT_STEADY)->epoch > first_epoch);
    SHOW(actor_may_act(b.actor, ACTOR_ROLE_STEADY, 0));
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        return EXIT_FAILURE;
    }
    struct actor_config *group = actor_config_new();
    actor_config_set_cycle(group, 3000 * MS);
    actor_config_set_gap(group, 750 * MS);
    show_leases(group);

    struct node a = join(argv[1], "a", group);
    uint64_t epoch = await(a, ACTOR_EVENT_STEADY)->epoch;
    SHOW(epoch > 0 && actor_epoch(a.actor) == epoch);
    SHOW(actor_link_transports(a.link, show_transport, argv[1]));
    struct node b = join(argv[1], "b", group);
    await(a, ACTOR_EVENT_JOIN);
    puts(await(b, ACTOR_EVENT_STEADY_PING)->leader);
    hand_over(a, b, epoch);

    leave(a);
    leave(b);
    actor_config_free(group);
    return EXIT_SUCCESS;
}
