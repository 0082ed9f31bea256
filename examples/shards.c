// SPDX-License-Identifier: MIT
// Polls this node's part of four cameras. Start it several times, and stop one with Ctrl-C.
//
//     cc shards.c $(pkg-config --cflags --libs asyncactor) -o shards && ./shards my-name
//
// A shard never moves during a poll that actor_shard_may_act() has allowed, even in another thread.
// Work without such steps needs actor_retain_shards(). If it stops slowly, or the gap exceeds the
// default, call actor_set_shards(actor, NULL) and release the last shard before the shutdown.
#include <asyncactor/sharding.h>

#include <poll.h>
#include <signal.h>
#include <stdio.h>

enum { CAMERAS = 4, POLL_MS = 100, WORK_NS = 100000000 };

static volatile sig_atomic_t is_stopping;

static void on_signal(int number)
{
    is_stopping = number;
}

// Report an error here, and try again later. A program that exits would pass the broken camera on,
// and so end every node in turn.
static void poll_camera(uint32_t camera)
{
    printf("camera %u\n", (unsigned)camera);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "shards");
    actor_link_config_set_url(node, argc > 2 ? argv[2] : "local:");
    actor_config_set_group(group, "cameras");
    int error = actor_link_new(&link, node);
    error = error == 0 ? actor_new(&actor, link, group, NULL, NULL) : error;
    error = error == 0 ? actor_set_shards(actor, "door,yard,gate,roof") : error;
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    while (error == 0) {
        for (uint32_t camera = 0; camera < CAMERAS; camera++) {
            if (actor_shard_may_act(actor, camera, WORK_NS)) {
                poll_camera(camera);
            }
        }
        if (is_stopping) {
            actor_link_shutdown(link); // the work goes on until other nodes take it
        }
        int timeout_ms = actor_link_timeout_ms(link);
        struct pollfd input = {.fd = actor_link_fd(link), .events = POLLIN};
        poll(&input, 1, timeout_ms < 0 || timeout_ms > POLL_MS ? POLL_MS : timeout_ms);
        error = actor_link_dispatch(link);
    }
    fprintf(stderr, "shards: %s %s\n", is_stopping ? "stopped" : actor_strerror(error),
            actor_link_config_why(node));
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(group);
    actor_link_config_free(node);
    return is_stopping ? 0 : 1;
}
