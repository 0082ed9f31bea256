// SPDX-License-Identifier: MIT
// Runs the protocol core on a bare-metal Cortex-M4. Three nodes exchange packets in the memory of
// one board, on a simulated clock. The program prints the leader of each of 100 turns. `make` in
// this directory builds the image, and `make run` runs it in QEMU. A real board would run one node,
// use its own clock, and pass packets from send() to a radio or a cable.
#include <asyncactor/core.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// These values must fit the limits in the Makefile.
enum { NODES = 3, TURNS = 100, PACKETS = 64, PACKET_BYTES = 512 };

static struct board {
    struct actor_core *core;
    char name[2];
    uint32_t chance;
    int leads;
} boards[NODES];

// Packets in flight: sent during a step, and delivered after that step.
static struct {
    const struct board *from;
    size_t len;
    unsigned char bytes[PACKET_BYTES];
} air[PACKETS];
static int in_air, turns, both;

static uint32_t draw(void *context)
{
    struct board *board = context;
    board->chance = board->chance * 1664525 + 1013904223;
    return board->chance;
}

static void send(void *context, const void *packet, size_t len)
{
    if (in_air < PACKETS) {
        air[in_air].from = context;
        air[in_air].len = len;
        memcpy(air[in_air++].bytes, packet, len);
    }
}

static void tell(void *context, enum actor_core_news news, const char *who, int64_t until_ns)
{
    struct board *board = context;
    (void)who;
    (void)until_ns;
    if (news == ACTOR_CORE_LEADS) {
        board->leads++;
        turns++;
        printf("%s%s", board->name, turns % 50 == 0 ? "\n" : "");
    }
}

static void hear_all(int64_t now_ns)
{
    for (int next = 0; next < in_air; next++) {
        for (int i = 0; i < NODES; i++) {
            if (&boards[i] != air[next].from) {
                actor_core_hear(boards[i].core, now_ns, air[next].bytes, air[next].len);
            }
        }
    }
    in_air = 0;
}

static struct board *next_due(void)
{
    struct board *next = boards;
    for (int i = 1; i < NODES; i++) {
        if (actor_core_due_ns(boards[i].core) < actor_core_due_ns(next->core)) {
            next = &boards[i];
        }
    }
    return next;
}

static void count_leaders(int64_t now_ns)
{
    int leaders = 0;
    for (int i = 0; i < NODES; i++) {
        leaders += actor_core_leads_until_ns(boards[i].core) > now_ns;
    }
    both += leaders > 1;
}

int main(void)
{
    for (int i = 0; i < NODES; i++) {
        struct board *board = &boards[i];
        board->name[0] = (char)('a' + i);
        board->chance = (uint32_t)i;
        const struct actor_core_config config = {.name = board->name,
                                                 .number = (uint64_t)i + 1,
                                                 .draw = draw,
                                                 .send = send,
                                                 .tell = tell,
                                                 .context = board};
        board->core = actor_core_init(malloc(actor_core_bytes(0)), &config);
        actor_core_link(board->core, 0, true);
    }
    printf("%u bytes a node\n", (unsigned)actor_core_bytes(0));
    hear_all(0);
    while (turns < TURNS) {
        struct board *board = next_due();
        int64_t now_ns = actor_core_due_ns(board->core);
        actor_core_timer(board->core, now_ns);
        hear_all(now_ns);
        count_leaders(now_ns);
    }
    printf("a led %d times, b %d, c %d; two at once: %d\n", boards[0].leads, boards[1].leads,
           boards[2].leads, both);
    return boards[0].leads > 20 && boards[1].leads > 20 && boards[2].leads > 20 && both == 0 ? 0
                                                                                             : 1;
}
