// SPDX-License-Identifier: MIT
// Prints each event and the turn's leader. Run two copies with different names.
//     cc hello.c $(pkg-config --cflags --libs asyncactor) -o hello && ./hello my-name
#include <asyncactor/actor.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    const struct actor_event *event;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "hello");
    if (actor_link_new(&link, node) == 0 &&
        actor_new(&actor, link, group, actor_keep_event, NULL) == 0) {
        while (actor_link_next(link, &event, -1) == 1) {
            printf("%s %s\n", actor_event_name(event->type), event->leader ? event->leader : "");
            fflush(stdout);
        }
    }
    fprintf(stderr, "%s %s\n", actor_link_config_why(node), actor_config_why(group));
    return 1;
}
