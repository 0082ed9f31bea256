// SPDX-License-Identifier: MIT
// Runs the protocol core directly on libmosquitto, without a thread or an event library. The
// program takes turns with the actord and libasyncactor nodes of the same group.
//
//     cc core.c $(pkg-config --cflags asyncactor) -lasyncactor-core -lmosquitto -lm -o core
//     ./core my-name localhost 1883
#include <asyncactor/core.h>

#include <mosquitto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#define TOPIC "actor/default"
#define S INT64_C(1000000000)

enum { IN_FLIGHT = 64 };

struct node {
    struct mosquitto *broker;
    struct actor_core *core;
    int64_t sent_ns[IN_FLIGHT]; // send times, indexed by MQTT message ID
};

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * S + now.tv_nsec;
}

// --- Callbacks of the core -----------------------------------------------------------------------

static uint32_t draw(void *context)
{
    uint32_t number = 0;
    (void)context;
    return getrandom(&number, sizeof number, 0) > 0 ? number : 0;
}

static void send(void *context, const void *packet, size_t len)
{
    struct node *node = context;
    int number = 0;
    if (mosquitto_publish(node->broker, &number, TOPIC, (int)len, packet, 1, false) == 0) {
        node->sent_ns[number % IN_FLIGHT] = now_ns();
    }
}

static void tell(void *context, enum actor_core_news news, const char *who, int64_t until_ns)
{
    (void)context;
    if (news == ACTOR_CORE_LEADS) {
        printf("it is me, for %.1f s\n", (double)(until_ns - now_ns()) / 1e9);
    } else if (news == ACTOR_CORE_ENDS) {
        printf("it is not me any longer\n");
    } else if (news == ACTOR_CORE_FOLLOWS) {
        printf("it is %s\n", who);
    }
    fflush(stdout);
}

// --- Callbacks of libmosquitto -------------------------------------------------------------------

static void on_connect(struct mosquitto *broker, void *context, int reason)
{
    (void)context;
    if (reason == 0) {
        mosquitto_subscribe(broker, NULL, TOPIC, 0);
    }
}

static void on_subscribe(struct mosquitto *broker, void *context, int number, int count,
                         const int *granted)
{
    struct node *node = context;
    (void)broker;
    (void)number;
    (void)count;
    (void)granted;
    actor_core_link(node->core, now_ns(), true);
}

static void on_disconnect(struct mosquitto *broker, void *context, int reason)
{
    struct node *node = context;
    (void)broker;
    (void)reason;
    actor_core_link(node->core, now_ns(), false);
}

static void on_message(struct mosquitto *broker, void *context,
                       const struct mosquitto_message *message)
{
    struct node *node = context;
    (void)broker;
    actor_core_hear(node->core, now_ns(), message->payload, (size_t)message->payloadlen);
}

static void on_publish(struct mosquitto *broker, void *context, int number)
{
    struct node *node = context;
    (void)broker;
    actor_core_proven(node->core, now_ns(), node->sent_ns[number % IN_FLIGHT]);
}

int main(int argc, char **argv)
{
    static struct node node;
    const struct actor_core_config config = {.name = argc > 1 ? argv[1] : "core",
                                             .number = ((uint64_t)draw(NULL) << 16) + 1,
                                             .lease_ns = 5 * S,
                                             .hears_itself = true,
                                             .draw = draw,
                                             .send = send,
                                             .tell = tell,
                                             .context = &node};
    mosquitto_lib_init();
    node.broker = mosquitto_new(NULL, true, &node);
    node.core = actor_core_init(malloc(actor_core_bytes(0)), &config);
    mosquitto_connect_callback_set(node.broker, on_connect);
    mosquitto_subscribe_callback_set(node.broker, on_subscribe);
    mosquitto_disconnect_callback_set(node.broker, on_disconnect);
    mosquitto_message_callback_set(node.broker, on_message);
    mosquitto_publish_callback_set(node.broker, on_publish);
    int port = argc > 3 ? (int)strtol(argv[3], NULL, 10) : 1883;
    if (node.core == NULL ||
        mosquitto_connect(node.broker, argc > 2 ? argv[2] : "localhost", port, 5)) {
        fprintf(stderr, "core: the name is not allowed, or there is no broker\n");
        return 1;
    }
    for (;;) {
        int64_t left_ns = actor_core_due_ns(node.core) - now_ns();
        int wait_ms = left_ns < 0 ? 0 : left_ns > S ? 1000 : (int)(left_ns / 1000000) + 1;
        if (mosquitto_loop(node.broker, wait_ms, 1) != 0) {
            mosquitto_reconnect(node.broker);
        }
        if (actor_core_due_ns(node.core) <= now_ns()) {
            actor_core_timer(node.core, now_ns());
        }
    }
}
