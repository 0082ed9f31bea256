// SPDX-License-Identifier: MIT
// Measures what many groups on one link cost: CPU time and memory on a real transport, or a packet
// alone. Prints numbers for people, and asserts nothing.
//
//     groups URL COUNT SECONDS      a process that is in so many groups, once it leads all of them
//     groups packet COUNT PACKETS   packets of one group beside so many others, to be counted by
//                                   callgrind (--toggle-collect=deliver_packet)
#include "asyncactor/actor.h"
#include "asyncactor/transport.h"
#include "core/wire/codec.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <uv.h>

static unsigned leads;
static struct actor_link *node; // its name is "a"
static struct actor **actors;

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    leads += event->type == ACTOR_EVENT_TAG;
    leads -= event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG;
}

static bool join_groups(unsigned count)
{
    struct actor_config *config = actor_config_new();
    char group[24];
    int error = ACTOR_OK;
    actors = calloc(count, sizeof *actors);
    for (unsigned i = 0; i < count && error == ACTOR_OK; i++) {
        snprintf(group, sizeof group, "group-%u", i);
        actor_config_set_group(config, group);
        error = actor_new(&actors[i], node, config, on_event, NULL);
    }
    if (error != ACTOR_OK) {
        fprintf(stderr, "groups: %s\n", actor_config_why(config));
    }
    actor_config_free(config);
    return error == ACTOR_OK;
}

static void on_log(void *context, enum actor_log_level level, const char *line)
{
    (void)context;
    (void)level;
    fprintf(stderr, "groups: %s\n", line);
}

static bool open_link(struct actor_link_config *config)
{
    actor_link_config_set_log(config, ACTOR_LOG_NOTICE, on_log, NULL);
    actor_link_config_set_name(config, "a");
    int error = actor_link_new(&node, config);
    if (error != ACTOR_OK) {
        fprintf(stderr, "groups: %s\n", actor_link_config_why(config));
    }
    actor_link_config_free(config);
    return error == ACTOR_OK;
}

// --- On a real transport -------------------------------------------------------------------------

static double cpu_s(void)
{
    struct rusage used;
    getrusage(RUSAGE_SELF, &used);
    return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
           (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

static void on_over(uv_timer_t *timer)
{
    (void)timer;
    actor_link_stop(node);
}

static void run_for(double seconds)
{
    static uv_timer_t timer;
    uv_timer_init(actor_link_loop(node), &timer);
    uv_timer_start(&timer, on_over, (uint64_t)(seconds * 1000), 0);
    actor_link_run(node);
    uv_close((uv_handle_t *)&timer, NULL);
    actor_link_dispatch(node);
}

static bool measure(const char *url, unsigned count, double seconds)
{
    struct actor_link_config *config = actor_link_config_new();
    actor_link_config_set_url(config, url);
    if (!open_link(config)) {
        return false;
    }
    run_for(1);
    struct mallinfo2 before = mallinfo2();
    if (!join_groups(count)) {
        return false;
    }
    for (int i = 0; i < 60 && leads < count; i++) {
        run_for(1);
    }
    run_for(20); // until each has settled, which costs one more view
    double start_s = cpu_s();
    run_for(seconds);
    double share = (cpu_s() - start_s) / seconds;
    struct mallinfo2 after = mallinfo2();
    printf("%u groups, of which it leads %u: %.1f %% of a core, %zu bytes each\n", count, leads,
           100 * share, (after.uordblks + after.hblkhd - before.uordblks - before.hblkhd) / count);
    return true;
}

// --- A packet ------------------------------------------------------------------------------------

static struct actor_transport_config opened;

static int bare_open(struct actor_transport **transport,
                     const struct actor_transport_config *config, char *why, size_t why_size)
{
    (void)transport;
    (void)why;
    (void)why_size;
    opened = *config;
    return 0;
}

static int bare_join(struct actor_transport *transport, const char *group)
{
    (void)transport;
    (void)group;
    return 0;
}

static void bare_leave(struct actor_transport *transport, const char *group)
{
    (void)transport;
    (void)group;
}

static int bare_send(struct actor_transport *transport, const char *group, const void *bytes,
                     size_t len)
{
    (void)transport;
    (void)group;
    (void)bytes;
    (void)len;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    (void)handle;
    opened.host_ops->closed(opened.host);
}

static void bare_close(struct actor_transport *transport, bool orderly)
{
    static uv_idle_t handle;
    (void)transport;
    (void)orderly;
    uv_idle_init(opened.loop, &handle);
    uv_close((uv_handle_t *)&handle, on_closed);
}

static const struct actor_transport_ops bare = {
    .schemes = (const char *const[]){"bare", NULL},
    .open = bare_open,
    .join = bare_join,
    .leave = bare_leave,
    .send = bare_send,
    .close = bare_close,
};

static size_t make_beacon(uint8_t *packet)
{
    static const uint8_t zero = 0;
    struct message m = {.type = MESSAGE_PING, .node = name_of("b"), .value = {&zero, 1}};
    m.history.count = 1;
    m.history.names[0] = m.node;
    return codec_encode(&m, packet, MESSAGE_MAX_BYTES);
}

// A name that callgrind finds: neither static nor inlined.
void deliver_packet(const uint8_t *packet, size_t len);

__attribute__((noinline)) void deliver_packet(const uint8_t *packet, size_t len)
{
    opened.host_ops->message(opened.host, "group-0", packet, len);
}

static bool deliver(unsigned count, int packets)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = make_beacon(packet);
    struct actor_link_config *config = actor_link_config_new();
    actor_link_config_set_transport(config, &bare);
    actor_link_config_set_url(config, "bare://h");
    if (!open_link(config) || !join_groups(count)) {
        return false;
    }
    opened.host_ops->up(opened.host);
    for (int i = 0; i < packets; i++) {
        deliver_packet(packet, len);
    }
    return true;
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: groups URL|packet COUNT SECONDS|PACKETS\n");
        return 2;
    }
    unsigned count = (unsigned)strtoul(argv[2], NULL, 10);
    bool is_done = strcmp(argv[1], "packet") == 0 ? deliver(count, (int)strtol(argv[3], NULL, 10))
                                                  : measure(argv[1], count, strtod(argv[3], NULL));
    for (unsigned i = 0; i < count && actors != NULL; i++) {
        actor_free(actors[i]);
    }
    actor_link_free(node);
    free(actors);
    return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}
