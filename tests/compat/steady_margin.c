// SPDX-License-Identifier: MIT
// A program with the default lease. It reports when it first becomes the steady
// leader, and then samples actor_may_act() with a margin of 5 s: steady_margin URL SECONDS
#include <asyncactor/actor.h>

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define SECOND_NS INT64_C(1000000000)

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){.tv_nsec = SECOND_NS / 50}, NULL);
}

static void sample(const struct actor *actor, double seconds)
{
    int samples = 0, refusals = 0;
    double start_s = now_s();
    while (!actor_may_act(actor, ACTOR_ROLE_STEADY, 0)) {
        pause_briefly();
    }
    printf("leads %.3f\n", now_s() - start_s);
    fflush(stdout);
    for (double end_s = now_s() + seconds; now_s() < end_s; samples++) {
        refusals += !actor_may_act(actor, ACTOR_ROLE_STEADY, 5 * SECOND_NS);
        pause_briefly();
    }
    printf("refused %d of %d\n", refusals, samples);
}

int main(int argc, char **argv)
{
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    bool runs = argc == 3 && actor_link_config_set_url(link_config, argv[1]) == ACTOR_OK &&
                actor_link_config_set_name(link_config, "program") == ACTOR_OK &&
                actor_config_set_group(config, "g") == ACTOR_OK &&
                actor_link_new(&link, link_config) == ACTOR_OK &&
                actor_new(&actor, link, config, NULL, NULL) == ACTOR_OK &&
                actor_link_start(link) == ACTOR_OK;
    if (runs) {
        sample(actor, strtod(argv[2], NULL));
    }
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(config);
    actor_link_config_free(link_config);
    return runs ? EXIT_SUCCESS : EXIT_FAILURE;
}
