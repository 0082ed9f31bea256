// SPDX-License-Identifier: MIT
// Embeds the link in the program's own poll() loop. Each line on standard input becomes this node's
// value, and "quit" leaves the group gracefully.
//
//     cc poll.c $(pkg-config --cflags --libs asyncactor) -o poll && ./poll my-name
#include <asyncactor/actor.h>

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    char json[ACTOR_EVENT_JSON_MAX];
    (void)context;
    (void)actor;
    if (actor_event_json(event, json, sizeof json) > 0) {
        puts(json);
        fflush(stdout);
    }
}

// Returns false at the end of the input.
static bool read_line(struct actor_link *link, struct actor *actor)
{
    char line[256];
    ssize_t len = read(STDIN_FILENO, line, sizeof line - 1);
    if (len <= 0) {
        return false;
    }
    line[len] = '\0';
    line[strcspn(line, "\n")] = '\0';
    if (strcmp(line, "quit") == 0) {
        actor_link_shutdown(link);
    } else if (actor_set_value(actor, line) != 0) {
        fprintf(stderr, "a value is a JSON number, text or list\n");
    }
    return true;
}

static void run(struct actor_link *link, struct actor *actor)
{
    struct pollfd fds[] = {{.fd = actor_link_fd(link), .events = POLLIN},
                           {.fd = STDIN_FILENO, .events = POLLIN}};
    while (actor_link_dispatch(link) == 0) {
        poll(fds, 2, actor_link_timeout_ms(link));
        if (fds[1].revents != 0 && !read_line(link, actor)) {
            fds[1].fd = -1;
        }
    }
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "poll");
    if (actor_link_new(&link, node) == 0 && actor_new(&actor, link, group, on_event, NULL) == 0) {
        run(link, actor);
    } else {
        fprintf(stderr, "poll: %s %s\n", actor_link_config_why(node), actor_config_why(group));
    }
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(group);
    actor_link_config_free(node);
    return 0;
}
