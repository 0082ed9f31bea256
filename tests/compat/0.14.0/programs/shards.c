// SPDX-License-Identifier: MIT
// A node takes all shards, retains one after its end, and releases it. Also the rules for voters.
#include <asyncactor/sharding.h>
#include <asyncactor/voting.h>

#include <stdio.h>
#include <stdlib.h>

#define MS INT64_C(1000000)
#define SHOW(expression) printf("%s: %lld\n", #expression, (long long)(expression))

static void await(struct actor_link *link, enum actor_event_type type, int count)
{
    const struct actor_event *event = NULL;
    while (count > 0 && actor_link_next(link, &event, -1) == 1) {
        count -= event->type == type;
    }
}

static void show_owner(void *context, uint32_t shard, const char *name, const char *owner)
{
    (void)context;
    printf("shard %u, %s: %s\n", (unsigned)shard, name, owner != NULL ? owner : "vacant");
}

static void show_voting(void)
{
    struct actor_config *group = actor_config_new();
    struct actor_link_config *link = actor_link_config_new();
    actor_link_config_set_name(link, "a");
    puts(actor_redundancy_name(actor_config_redundancy(group, link, NULL, NULL)));
    SHOW(actor_config_add_voter(group, "a"));
    SHOW(actor_config_add_voter(group, "b"));
    SHOW(actor_config_voters(group));
    puts(actor_redundancy_name(actor_config_redundancy(group, link, NULL, NULL)));
    SHOW(actor_config_steady_time(group, ACTOR_TIME_LEASE) / MS);
    actor_config_set_gap(group, 2600 * MS);
    actor_config_set_cycle(group, 60000 * MS);
    SHOW(actor_config_check(group));
    actor_link_config_free(link);
    actor_config_free(group);
}

int main(int argc, char **argv)
{
    struct actor_link_config *config = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_url(config, argv[argc - 1]);
    actor_link_config_set_name(config, "a");
    actor_config_set_cycle(group, 4000 * MS);
    actor_config_set_gap(group, 1000 * MS);
    if (actor_link_new(&link, config) != ACTOR_OK ||
        actor_new(&actor, link, group, actor_keep_event, NULL) != ACTOR_OK ||
        actor_link_start(link) != ACTOR_OK) {
        return EXIT_FAILURE;
    }
    SHOW(actor_shard_of("door", 4, 64));
    SHOW(actor_shards_check("0", NULL) == NULL);
    SHOW(actor_override_quorum(actor));
    SHOW(actor_retain_shards(actor, true));
    SHOW(actor_set_shards(actor, "door,yard"));
    await(link, ACTOR_EVENT_SHARD, 2);
    SHOW(actor_shard_owners(actor, show_owner, NULL));
    SHOW(actor_shard_may_act(actor, 1, 0));
    SHOW(actor_set_shards(actor, "3"));
    SHOW(actor_set_shards(actor, NULL));
    await(link, ACTOR_EVENT_UNSHARD, 2);
    SHOW(actor_release_shard(actor, 1));
    SHOW(actor_release_shard(actor, 2));
    SHOW(actor_shard_may_act(actor, 1, 0));
    actor_link_shutdown(link);
    actor_link_run(link);
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(group);
    actor_link_config_free(config);
    show_voting();
    return EXIT_SUCCESS;
}
