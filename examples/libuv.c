// SPDX-License-Identifier: MIT
// Adds the program's own libuv handles to the link's loop. Ctrl-C leaves the group gracefully.
//
//     cc libuv.c $(pkg-config --cflags --libs asyncactor libuv) -o libuv && ./libuv my-name
#include <asyncactor/actor.h>

#include <signal.h>
#include <stdio.h>
#include <uv.h>

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_UNTAG) {
        printf("%s\n", actor_event_name(event->type));
        fflush(stdout);
    }
}

static void on_signal(uv_signal_t *handle, int number)
{
    (void)number;
    actor_link_shutdown(handle->data); // makes actor_link_run() return
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    uv_signal_t interrupt;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "libuv");
    int error = actor_link_new(&link, node);
    error = error == 0 ? actor_new(&actor, link, group, on_event, NULL) : error;
    if (error != 0) {
        fprintf(stderr, "libuv: %s %s\n", actor_link_config_why(node), actor_config_why(group));
        return 1;
    }
    interrupt.data = link;
    uv_signal_init(actor_link_loop(link), &interrupt);
    uv_signal_start(&interrupt, on_signal, SIGINT);
    error = actor_link_run(link);
    uv_close((uv_handle_t *)&interrupt, NULL);
    actor_free(actor);
    actor_link_free(link); // runs the loop once more, which closes the handle
    actor_config_free(group);
    actor_link_config_free(node);
    return error == 0 ? 0 : 1;
}
